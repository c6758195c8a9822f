# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The unified diff of two texts, in a time that grows with their length and not with its square."""

from __future__ import annotations

import bisect
import difflib
from collections import Counter
from collections.abc import Iterator, Sequence

_MOST_PAIRS = 1_000_000
"""difflib may compare each line with every other, more than once. It gets the texts that have at most so many pairs."""


def diff_of(name: str, before: str, after: str) -> str:
    """The unified diff of two texts that hold no secret."""
    old, new = before.splitlines(), after.splitlines()
    matcher = difflib.SequenceMatcher if len(old) * len(new) <= _MOST_PAIRS else _ByUniqueLines
    lines = [line for hunk in matcher(None, old, new).get_grouped_opcodes() for line in _lines(hunk, old, new)]
    return "".join(f"{line}\n" for line in (f"--- {name} before", f"+++ {name} after", *lines)) if lines else ""


def _lines(hunk: Sequence[tuple[str, int, int, int, int]], old: list[str], new: list[str]) -> Iterator[str]:
    yield f"@@ -{_span(hunk[0][1], hunk[-1][2])} +{_span(hunk[0][3], hunk[-1][4])} @@"
    for how, old_start, old_end, new_start, new_end in hunk:
        yield from (f"{' ' if how == 'equal' else '-'}{line}" for line in old[old_start:old_end])
        if how != "equal":
            yield from (f"+{line}" for line in new[new_start:new_end])


def _span(start: int, end: int) -> str:
    return str(end) if end - start == 1 else f"{start + (end > start)},{end - start}"


class _ByUniqueLines(difflib.SequenceMatcher):  # type: ignore[type-arg]  # Python 3.8 takes no argument here
    """Matches the lines that each text has once, and the equal lines around them: one round of the patience diff."""

    a: list[str]
    b: list[str]

    def get_matching_blocks(self) -> list[difflib.Match]:
        old, new = self.a, self.b
        blocks, old_at, new_at = [], 0, 0
        for old_end, new_end in [(0, 0), *_in_order(_unique_pairs(old, new)), (len(old), len(new))]:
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


def _unique_pairs(old: list[str], new: list[str]) -> list[tuple[int, int]]:
    """The two numbers of each line that both texts have once, in the order of ``old``."""
    in_old, in_new = Counter(old), Counter(new)
    numbers = {line: number for number, line in enumerate(new) if in_old[line] == in_new[line] == 1}
    return [(number, numbers[line]) for number, line in enumerate(old) if line in numbers]


def _in_order(pairs: list[tuple[int, int]]) -> list[tuple[int, int]]:
    """The most ``pairs`` whose second numbers rise too."""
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
