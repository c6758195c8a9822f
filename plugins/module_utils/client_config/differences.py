# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds the unified diff of two texts, in a time that grows with their length and not with its square."""

from __future__ import annotations

import bisect
import difflib
from collections import Counter
from collections.abc import Iterator, Sequence

_MAX_LINE_PAIRS = 1_000_000
"""The largest product of two texts' line counts that is left to difflib, which may compare all pairs repeatedly."""


def build_unified_diff(name: str, before: str, after: str) -> str:
    """Return the unified diff of two texts, which must hold no secret."""
    old, new = before.splitlines(), after.splitlines()
    matcher = difflib.SequenceMatcher if len(old) * len(new) <= _MAX_LINE_PAIRS else _PatienceMatcher
    lines = [line for hunk in matcher(None, old, new).get_grouped_opcodes() for line in _format_hunk(hunk, old, new)]
    return "".join(f"{line}\n" for line in (f"--- {name} before", f"+++ {name} after", *lines)) if lines else ""


def _format_hunk(hunk: Sequence[tuple[str, int, int, int, int]], old: list[str], new: list[str]) -> Iterator[str]:
    yield f"@@ -{_format_hunk_range(hunk[0][1], hunk[-1][2])} +{_format_hunk_range(hunk[0][3], hunk[-1][4])} @@"
    for operation, old_start, old_end, new_start, new_end in hunk:
        yield from (f"{' ' if operation == 'equal' else '-'}{line}" for line in old[old_start:old_end])
        if operation != "equal":
            yield from (f"+{line}" for line in new[new_start:new_end])


def _format_hunk_range(start: int, end: int) -> str:
    return str(end) if end - start == 1 else f"{start + (end > start)},{end - start}"


class _PatienceMatcher(difflib.SequenceMatcher):  # type: ignore[type-arg]  # Python 3.8 takes no argument here
    """A fast matcher for large diffs: it pairs the lines that each text has once, and the equal lines around them.

    This is one round of the patience diff.
    """

    a: list[str]
    b: list[str]

    def get_matching_blocks(self) -> list[difflib.Match]:
        old, new = self.a, self.b
        blocks, old_at, new_at = [], 0, 0
        for old_end, new_end in [
            (0, 0),
            *_find_longest_increasing_subsequence(_pair_unique_lines(old, new)),
            (len(old), len(new)),
        ]:
            if old_end < old_at or new_end < new_at:
                continue
            back = 0
            while back < min(old_end - old_at, new_end - new_at) and old[old_end - back - 1] == new[new_end - back - 1]:
                back += 1
            old_at, new_at = old_end, new_end
            while old_at < len(old) and new_at < len(new) and old[old_at] == new[new_at]:
                old_at, new_at = old_at + 1, new_at + 1
            if size := old_at - old_end + back:
                blocks.append(difflib.Match(old_end - back, new_end - back, size))
        return [*blocks, difflib.Match(len(old), len(new), 0)]


def _pair_unique_lines(old: list[str], new: list[str]) -> list[tuple[int, int]]:
    """Return the old and the new line number of each line that occurs once in both texts, in the order of ``old``."""
    in_old, in_new = Counter(old), Counter(new)
    numbers = {line: number for number, line in enumerate(new) if in_old[line] == in_new[line] == 1}
    return [(number, numbers[line]) for number, line in enumerate(old) if line in numbers]


def _find_longest_increasing_subsequence(pairs: list[tuple[int, int]]) -> list[tuple[int, int]]:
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
