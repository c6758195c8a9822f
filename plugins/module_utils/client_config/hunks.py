# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Chooses the context of a patch's hunks, so that ``git apply`` puts each in the right place of a YAML file, or fails.

A masked line matches nothing, so a hunk leaves out the lines that may be secrets, as far as these rules allow:

- The next line of YAML must follow a change. Otherwise lines that only a copy has could end up under another key. And
  ``git apply`` takes a hunk without context after its change for the end of the file.
- The last line of YAML must precede a change that adds lines at the end of a block, since only it shows which block.
- A hunk's old lines must stand in the file only once, and the patch must not apply a second time.
- ``patch`` takes a hunk with less context after its change than before it for the end of the file.
"""

from __future__ import annotations

import bisect
from collections.abc import Sequence

from .differences import CONTEXT_LINES, Hunk, LineEdit, find_changes, index_lines, join_hunks

_NEAREST_PLACES = 20
"""At how many places above and below its own a hunk is tried. ``git apply`` takes the nearest place that fits."""


def cut_into_hunks(old: Sequence[str], new: Sequence[str], is_masked: Sequence[bool]) -> list[Hunk]:
    """Return the hunks that turn the lines ``old`` into ``new``. ``is_masked`` says that of each old line."""
    return _Cutter(old, new, is_masked).cut()


def has_masked_context(hunks: Sequence[Hunk], is_masked: Sequence[bool]) -> bool:
    removed = {number for hunk in hunks for one in hunk.changes for number in range(one.old_start, one.old_end)}
    return any(is_masked[number] and number not in removed for hunk in hunks for number in range(hunk.start, hunk.end))


def cut_without_context(old: Sequence[str], new: Sequence[str], is_masked: Sequence[bool]) -> list[Hunk] | None:
    """Return a hunk for each change, without the lines around it; None if they could land in a wrong place.

    ``git apply`` without its option takes each such hunk for the end of the file. So one of them must have a line that
    stands nowhere else, and keeps the patch from applying so. A hunk that only adds lines finds its place by
    replacing a neighbour with itself: the line above, or the next key of the same block. Top-level keys at the end
    need none.
    """
    hunks: list[Hunk] = []
    for change in find_changes(old, new):
        at = change.old_end
        if change.old_start == at and (at < len(old) or _measure_depth(new[change.new_start]) > 0):
            if at > (hunks[-1].end if hunks else 0) and not is_masked[at - 1]:
                change = change._replace(old_start=at - 1, new_start=change.new_start - 1)
            elif at < len(old) and not is_masked[at] and _are_siblings(old[at], new[change.new_start]):
                change = change._replace(old_end=at + 1, new_end=change.new_end + 1)
            else:
                return None
        hunks.append(Hunk(change.old_start, change.old_end, [change]))
    places = index_lines(old, 0, len(old))
    is_pinned = any(len(places[line]) == 1 for one in hunks if one.end < len(old) for line in old[one.start : one.end])
    return hunks if is_pinned else None


def _are_siblings(line: str, other: str) -> bool:
    return bool(line.strip()) and _measure_depth(line) == _measure_depth(other)


class _Outline:
    """The ``lines`` of one file, and what their indentation says about them."""

    def __init__(self, lines: Sequence[str], paths: dict[tuple[int, str], int]) -> None:
        """``paths`` numbers the chains of keys, by the parent's number and the last key. Two files share it."""
        self.lines = lines
        self.parents: dict[int, int] = {}
        """For each line of YAML, the number of the chain of keys that it stands under."""
        open_keys = [(-1, -1)]
        for number, line in enumerate(lines):
            if not line.strip() or line.lstrip().startswith("#"):
                continue
            depth = _measure_depth(line)
            while open_keys[-1][0] >= depth:
                open_keys.pop()
            parent = open_keys[-1][1]
            self.parents[number] = parent
            open_keys.append((depth, paths.setdefault((parent, line.partition(":")[0]), len(paths))))
        self._yaml_lines = list(self.parents)
        self._places = index_lines(lines, 0, len(lines))

    def measure_next_depth(self, number: int) -> int:
        """Return the depth of the first line of YAML from the line ``number`` on; 0 if there is none."""
        position = bisect.bisect_left(self._yaml_lines, number)
        if position == len(self._yaml_lines):
            return 0
        return _measure_depth(self.lines[self._yaml_lines[position]])

    def find_fits(self, hunk: Hunk, old: Sequence[str]) -> list[int]:
        """Return by how many lines ``git apply`` could shift the ``hunk`` of the file ``old``, to apply it here."""
        part = old[hunk.start : hunk.end]
        if hunk.end == hunk.changes[-1].old_end:
            starts = [len(self.lines) - len(part)]
        elif hunk.start == 0:
            starts = [0]
        else:
            rarest = min(range(len(part)), key=lambda offset: len(self._places.get(part[offset], ())))
            places = self._places.get(part[rarest], [])
            own = bisect.bisect_left(places, hunk.start + rarest)
            starts = [place - rarest for place in places[max(own - _NEAREST_PLACES, 0) : own + _NEAREST_PLACES]]
        return [start - hunk.start for start in starts if start >= 0 and self.lines[start : start + len(part)] == part]

    def has_line(self, number: int, line: str) -> bool:
        return 0 <= number < len(self.lines) and self.lines[number] == line


class _Cutter:
    """Applies the rules of this module to one file."""

    def __init__(self, old: Sequence[str], new: Sequence[str], is_masked: Sequence[bool]) -> None:
        paths: dict[tuple[int, str], int] = {}
        self._old = _Outline(old, paths)
        self._new = _Outline(new, paths)
        self._length = len(old)
        self._is_masked = is_masked
        self._changes = find_changes(old, new)
        self._anchors = self._list_anchors()

    def cut(self) -> list[Hunk]:
        hunks: list[Hunk] = []
        for hunk in self._anchor_changes():
            free_from = hunks[-1].end if hunks else 0
            if hunk.start < free_from:
                self._append(hunks, hunk)
            else:
                self._append(hunks, self._make_unique(self._add_usual_lead(hunk, free_from), free_from))
        if not all(self._new.find_fits(hunk, self._old.lines) for hunk in hunks):
            return hunks

        # One hunk that does not fit the new file is enough: git applies all hunks or none.
        once: list[Hunk] = []
        for hunk in hunks:
            self._append(once, hunk if once else self._prevent_second_fit(hunk))
        return once

    def _list_anchors(self) -> list[int]:
        """Return the numbers of the old lines of YAML that stay as they are, under the same keys."""
        anchors = []
        start = 0
        end_of_file = LineEdit(self._length, self._length, len(self._new.lines), len(self._new.lines))
        for change in [*self._changes, end_of_file]:
            shift = change.new_start - change.old_start
            for number in range(start, change.old_start):
                if number in self._old.parents and self._old.parents[number] == self._new.parents[number + shift]:
                    anchors.append(number)
            start = change.old_end
        return anchors

    def _anchor_changes(self) -> list[Hunk]:
        """Return the changes with the lines that hold them in place, and the usual context after them."""
        hunks: list[Hunk] = []
        for change in self._changes:
            hunk = Hunk(self._find_start(change), self._find_end(change), [change])
            if hunks and self._skip_plain_lines_up(hunk.start, change.old_start - CONTEXT_LINES) <= hunks[-1].end:
                hunk = join_hunks(hunks.pop(), hunk)
            hunks.append(hunk)
        return hunks

    def _find_start(self, change: LineEdit) -> int:
        old_depth = self._old.measure_next_depth(change.old_start)
        continues_block = self._new.measure_next_depth(change.new_start) > old_depth
        if not continues_block:
            return change.old_start
        position = bisect.bisect_left(self._anchors, change.old_start)
        return self._anchors[position - 1] if position else 0

    def _find_end(self, change: LineEdit) -> int:
        position = bisect.bisect_left(self._anchors, change.old_end)
        end = self._anchors[position] + 1 if position < len(self._anchors) else self._length
        while end < min(change.old_end + CONTEXT_LINES, self._length) and not self._is_masked[end]:
            end += 1
        return end

    def _skip_plain_lines_up(self, start: int, limit: int) -> int:
        """Return ``start``, moved up over lines without a possible secret, but not above the line ``limit``."""
        while start > max(limit, 0) and not self._is_masked[start - 1]:
            start -= 1
        return start

    def _add_usual_lead(self, hunk: Hunk, free_from: int) -> Hunk:
        lead = CONTEXT_LINES
        if hunk.end < self._length:
            lead = min(lead, hunk.end - hunk.changes[-1].old_end)
        first_changed = hunk.changes[0].old_start
        # A hunk with the file's first line does not apply to a copy with another header. So only a neighbour has it.
        top = 1 if first_changed > 1 else 0
        limit = max(first_changed - lead, free_from, top)
        return hunk._replace(start=self._skip_plain_lines_up(hunk.start, limit))

    def _make_unique(self, hunk: Hunk, free_from: int) -> Hunk:
        """Return the ``hunk`` with more context, until it fits nowhere else or overlaps the hunk before it."""
        shifts = [shift for shift in self._old.find_fits(hunk, self._old.lines) if shift]
        while shifts and hunk.start >= max(free_from, 1):
            if hunk.end < self._length and self._is_masked[hunk.end] <= self._is_masked[hunk.start - 1]:
                added = hunk.end
                hunk = hunk._replace(end=added + 1)
            else:
                added = hunk.start - 1
                hunk = hunk._replace(start=added)
            shifts = [shift for shift in shifts if self._old.has_line(added + shift, self._old.lines[added])]
        return hunk

    def _prevent_second_fit(self, hunk: Hunk) -> Hunk:
        """Return the ``hunk`` with more context before it, until the new file lacks its old lines."""
        shifts = self._new.find_fits(hunk, self._old.lines)
        start = hunk.start
        while shifts and start > 0:
            start -= 1
            shifts = [shift for shift in shifts if self._new.has_line(start + shift, self._old.lines[start])]
        return hunk._replace(start=start)

    def _append(self, hunks: list[Hunk], hunk: Hunk) -> None:
        """Add ``hunk`` to the ``hunks``, with at least as much context after its changes as before them."""
        if hunks and hunk.start < hunks[-1].end:
            hunk = join_hunks(hunks.pop(), hunk)
        lead = hunk.changes[0].old_start - hunk.start
        balanced_end = min(hunk.changes[-1].old_end + lead, self._length)
        hunks.append(hunk._replace(end=max(hunk.end, balanced_end)))


def _measure_depth(line: str) -> int:
    """Return the indentation of a ``line`` of YAML. An item of a list is deeper than a key in the same column."""
    text = line.lstrip()
    return len(line) - len(text) + text.startswith("- ")
