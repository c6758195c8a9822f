# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compares two lists of lines, in a time that grows with their length, and writes the hunks of a unified diff.

This is the patience diff. Python's difflib may compare each line with every other, and that repeatedly.
"""

from __future__ import annotations

import bisect
from collections import defaultdict
from collections.abc import Iterator, Sequence
from typing import NamedTuple

CONTEXT_LINES = 3
NO_FINAL_NEWLINE = "\\ No newline at end of file\n"

_MAX_ROUNDS = 8
"""How often a stretch is divided further. Each round reads it again; what is left then counts as changed."""


class LineEdit(NamedTuple):
    """The old lines from ``old_start`` up to ``old_end`` give way to the new ones from ``new_start`` to ``new_end``."""

    old_start: int
    old_end: int
    new_start: int
    new_end: int


class Hunk(NamedTuple):
    """The old lines from ``start`` up to ``end``, which are the ``changes`` and their context."""

    start: int
    end: int
    changes: list[LineEdit]


def find_changes(old: Sequence[str], new: Sequence[str]) -> list[LineEdit]:
    """Return the changes that turn the lines ``old`` into ``new``, in their order."""
    return list(_narrow_down(old, new, LineEdit(0, len(old), 0, len(new)), _MAX_ROUNDS))


def group_into_hunks(changes: Sequence[LineEdit], old_length: int) -> list[Hunk]:
    """Return the ``changes`` of a file with ``old_length`` lines, with the usual context."""
    hunks: list[Hunk] = []
    for change in changes:
        start = max(change.old_start - CONTEXT_LINES, 0)
        hunk = Hunk(start, min(change.old_end + CONTEXT_LINES, old_length), [change])
        if hunks and start <= hunks[-1].end:
            hunk = join_hunks(hunks.pop(), hunk)
        hunks.append(hunk)
    return hunks


def join_hunks(first: Hunk, second: Hunk) -> Hunk:
    """Return one hunk for two that overlap. It takes over the list of ``first``, since a copy would cost its length."""
    first.changes.extend(second.changes)
    return first._replace(end=max(first.end, second.end))


def format_hunk(hunk: Hunk, old: Sequence[str], new: Sequence[str]) -> Iterator[str]:
    """Yield the header of the ``hunk``, and its lines as ``old`` and ``new`` spell them, with their endings."""
    first = hunk.changes[0]
    last = hunk.changes[-1]
    new_start = hunk.start + first.new_start - first.old_start
    new_end = hunk.end + last.new_end - last.old_end
    yield f"@@ -{_format_range(hunk.start, hunk.end)} +{_format_range(new_start, new_end)} @@\n"

    position = hunk.start
    for change in hunk.changes:
        yield from (f" {line}" for line in old[position : change.old_start])
        yield from (f"-{line}" for line in old[change.old_start : change.old_end])
        yield from (f"+{line}" for line in new[change.new_start : change.new_end])
        position = change.old_end
    yield from (f" {line}" for line in old[position : hunk.end])


def index_lines(lines: Sequence[str], start: int, end: int) -> dict[str, list[int]]:
    """Return the numbers at which each of the ``lines`` from ``start`` up to ``end`` stands, in rising order."""
    numbers = defaultdict(list)
    for number in range(start, end):
        numbers[lines[number]].append(number)
    return dict(numbers)


def _format_range(start: int, end: int) -> str:
    """Return a slice of lines as a hunk's header has it. An empty one is named by the line before it."""
    if end - start == 1:
        return str(end)
    first = start + 1 if end > start else start
    return f"{first},{end - start}"


def _narrow_down(old: Sequence[str], new: Sequence[str], stretch: LineEdit, rounds: int) -> Iterator[LineEdit]:
    """Yield the changes within ``stretch``: pair lines that both sides have, and compare what lies between them."""
    stretch = _strip_equal_ends(old, new, stretch)
    if stretch.old_start == stretch.old_end and stretch.new_start == stretch.new_end:
        return
    pairs = _find_longest_rising_sequence(_pair_lines(old, new, stretch)) if rounds else []
    if not pairs:
        yield stretch
        return

    old_start = stretch.old_start
    new_start = stretch.new_start
    for old_end, new_end in [*pairs, (stretch.old_end, stretch.new_end)]:
        if old_start < old_end or new_start < new_end:
            yield from _narrow_down(old, new, LineEdit(old_start, old_end, new_start, new_end), rounds - 1)
        old_start = old_end + 1
        new_start = new_end + 1


def _strip_equal_ends(old: Sequence[str], new: Sequence[str], stretch: LineEdit) -> LineEdit:
    old_start, old_end, new_start, new_end = stretch
    while old_start < old_end and new_start < new_end and old[old_start] == new[new_start]:
        old_start += 1
        new_start += 1
    while old_start < old_end and new_start < new_end and old[old_end - 1] == new[new_end - 1]:
        old_end -= 1
        new_end -= 1
    return LineEdit(old_start, old_end, new_start, new_end)


def _pair_lines(old: Sequence[str], new: Sequence[str], stretch: LineEdit) -> list[tuple[int, int]]:
    """Return the old and the new number of each line that both sides of ``stretch`` have once, in the old order.

    If there is no such line, the first of several equal lines is paired with the first, and so on.
    """
    in_old = index_lines(old, stretch.old_start, stretch.old_end)
    in_new = index_lines(new, stretch.new_start, stretch.new_end)
    common = [line for line in in_old if line in in_new]
    unique = [line for line in common if len(in_old[line]) == len(in_new[line]) == 1]
    return sorted(pair for line in unique or common for pair in zip(in_old[line], in_new[line]))


def _find_longest_rising_sequence(pairs: list[tuple[int, int]]) -> list[tuple[int, int]]:
    """Return the longest subsequence of ``pairs`` whose second numbers increase."""
    lowest_ends: list[int] = []
    lengths = []
    for _old, new in pairs:
        length = bisect.bisect_left(lowest_ends, new)
        lowest_ends[length : length + 1] = [new]
        lengths.append(length)
    chosen: list[tuple[int, int]] = []
    for pair, length in zip(reversed(pairs), reversed(lengths)):
        if length == len(lowest_ends) - 1 - len(chosen):
            chosen.append(pair)
    return chosen[::-1]
