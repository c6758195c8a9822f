# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Cuts a change of a YAML file into hunks that ``patch`` and ``git apply`` put in the right place, or not at all.

The lines around a change decide under which key it lands. The usual three lines of context cannot hold it there:

- A secret may be among them, and a masked line matches nothing.
- ``patch`` ignores up to two lines of context at each end. So a hunk removes and adds again the outermost lines that
  must match.
- ``git apply`` takes a hunk without a last line of context for the end of the file. ``patch`` does so only if the hunk
  begins with three such lines, and only then does it insist on a single line of context at the end.
- The ``patch`` of macOS takes a hunk without a first line of context for the start of the file, unless it has context
  between two changes. It ignores as many lines at both ends as that context has, also lines that it removes.

So a hunk has one line of context at each end wherever no secret forbids that. Any other shape comes with a check in the
normal format of ``diff``, of which ``patch`` ignores nothing, and which ``git apply`` skips.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from typing import NamedTuple

KEPT, REMOVED, ADDED = " ", "-", "+"
_FULL_CONTEXT = 3
_MIN_CHECKED = 5
"""The rows that a check needs: a full context, one that it rewrites, and one that follows."""


class Row(NamedTuple):
    """A ``line`` of the old file, the new one or both, as its ``sign`` says, and how it may be ``shown``."""

    sign: str
    line: str
    shown: str

    @property
    def is_hidden(self) -> bool:
        """Whether a hunk that has this row needs a secret which the change itself does not need."""
        return self.sign == KEPT and self.shown != self.line

    @property
    def indent(self) -> int | None:
        return indent_of(self.line)


def indent_of(line: str) -> int | None:
    """Return the depth of a ``line`` in the YAML; None for a comment or an empty line."""
    text = line.lstrip()
    return len(line) - len(text) if text and not text.startswith("#") else None


class _Check(NamedTuple):
    """The rows before ``end`` must be in the old or the new file, as ``signs`` allows.

    They are ``length`` or more, besides the ``trail`` of context.
    """

    end: int
    trail: int
    signs: str = REMOVED + ADDED
    length: int = 2


class _Hunk(NamedTuple):
    """The rows from ``start`` up to ``end``. The first ``lead`` and the last ``trail`` of them are context."""

    start: int
    end: int
    lead: int = 0
    trail: int = 0
    check: _Check | None = None
    """Set if ``patch`` would apply the hunk although other lines follow it in the file."""

    @property
    def needs_trail(self) -> bool:
        """Whether its last line of context must be in the old file."""
        return bool(self.trail and (self.lead == _FULL_CONTEXT or (self.check and REMOVED in self.check.signs)))


def build_diffs(rows: Sequence[Row]) -> list[list[str]]:
    """Return the lines of the diffs that make the change of ``rows``, when they are applied one after the other.

    A diff before or after the main one changes nothing. It fails in a file in which a hunk would be misplaced.
    """
    hunks = _plan_hunks(rows, spare_secrets=True)
    bodies = [_side(rows[hunk.start + hunk.lead : hunk.end - hunk.trail], REMOVED) for hunk in hunks]
    if all(_count(body, _side(rows, ADDED)) for body in bodies):
        # These hunks might apply a second time.
        hunks = _plan_hunks(rows, spare_secrets=False)
    checks: dict[str, list[list[str]]] = {REMOVED: [], ADDED: []}
    for check in (hunk.check for hunk in hunks if hunk.check and not hunk.needs_trail):
        if options := [one for sign in check.signs if (one := _build_check(rows, check, sign))]:
            _is_masked, sign, lines = min(options, key=lambda option: option[0])
            checks[sign].append(lines)
    exact = [lines for hunk in hunks if (lines := _build_exact_check(rows, hunk))]
    return [*exact, *checks[REMOVED], [line for hunk in hunks for line in _format(rows, hunk)], *checks[ADDED]]


def _plan_hunks(rows: Sequence[Row], spare_secrets: bool) -> list[_Hunk]:
    hunks: list[_Hunk] = []
    for start, end in _merge(rows, sorted(_find_anchored_changes(rows, spare_secrets))):
        ends_file = _ends_file(rows, end)
        precedes_secret = _MIN_CHECKED <= end < len(rows) and rows[end].is_hidden and not rows[end - 1].is_hidden
        trail = int(end < len(rows))
        end += trail and not precedes_secret
        first = max(start + 1 - _FULL_CONTEXT, hunks[-1].end if hunks else 0)
        context, check = rows[first : start + 1], _Check(end, trail)
        if spare_secrets and (added_until := _find_addition_after_secret(rows, first, start, end)):
            # The first hunk gives patch the line number, at which it applies the second without its context.
            follows = int(added_until < len(rows))
            hunks.append(_Hunk(first, start, trail=1))
            check = _Check(end, trail, ADDED, max(2, end - trail - added_until + 1))
            hunks.append(_Hunk(start, added_until + follows, 1, follows, check))
        elif not (ends_file or precedes_secret):
            hunks.append(_Hunk(start, end, trail=trail))
        elif all(row.sign == KEPT for row in context) and not (spare_secrets and any(row.is_hidden for row in context)):
            is_short = len(context) < _FULL_CONTEXT
            lead = 0 if is_short and spare_secrets else len(context)
            hunks.append(_Hunk(first, end, lead, trail, check if is_short else None))
        else:
            hunks.append(_Hunk(start, end, trail=trail, check=check))
    for at, hunk in enumerate(hunks):
        following = hunks[at + 1].start if hunks[at + 1 :] else len(rows)
        hunks[at] = _add_leading_context(rows, hunk, range(hunks[at - 1].end if at else 0, following))
    return hunks


def _add_leading_context(rows: Sequence[Row], hunk: _Hunk, free: range) -> _Hunk:
    """Return the ``hunk`` in a shape that macOS takes, within the ``free`` rows, and without a secret if possible."""
    if hunk.lead or not hunk.start:
        return hunk
    led = hunk._replace(start=hunk.start - 1, lead=1) if hunk.start - 1 in free else hunk
    if led.lead and (not rows[led.start].is_hidden or any(row.is_hidden for row in rows[hunk.start : hunk.end])):
        return led
    for shape in (hunk, hunk._replace(end=hunk.end + 1), hunk._replace(trail=0)):
        is_free = shape.end - 1 in free and not (shape.end > hunk.end and rows[hunk.end].is_hidden)
        has_inner_context = any(row.sign == KEPT for row in rows[shape.start + 1 : shape.end - shape.trail - 1])
        if is_free and (has_inner_context if shape.trail else shape.end == len(rows)):
            return shape
    return led


def _build_exact_check(rows: Sequence[Row], hunk: _Hunk) -> list[str]:
    """Return a diff in the normal format that changes nothing, and needs the old lines of an unusual ``hunk``."""
    ends_file = hunk.lead == _FULL_CONTEXT and not hunk.trail
    if ends_file or (hunk.lead == hunk.trail == 1 and not hunk.needs_trail):
        return []
    start = hunk.start + min(hunk.lead, _FULL_CONTEXT - 1)
    end = hunk.end - (0 if hunk.needs_trail else hunk.trail)
    lines, before = [row.shown for row in rows[start:end] if row.sign != ADDED], len(_side(rows[:start], REMOVED))
    span = f"{before + 1},{before + len(lines)}"
    return lines and [f"{span}c{span}\n", *(f"< {line}" for line in lines), "---\n", *(f"> {line}" for line in lines)]


def _find_addition_after_secret(rows: Sequence[Row], first: int, start: int, end: int) -> int | None:
    """Return where the added rows end, if the rows from ``start`` only add some after a secret.

    The rows from ``first`` must show where that secret is. Only ``git apply`` then needs it written in.
    """
    before = rows[first:start]
    signs = "".join(row.sign for row in rows[first:end])
    found = re.fullmatch(rf" {{{_FULL_CONTEXT}}}(\+{{{_FULL_CONTEXT + 1},}}) *", signs)
    if not found or not rows[start].is_hidden or len(before) != 2 or any(row.is_hidden for row in before):
        return None
    return first + found.end(1) if _count([before[0].line], _side(rows, REMOVED)) == 1 else None


def _find_anchored_changes(rows: Sequence[Row], spare_secrets: bool) -> Iterator[tuple[int, int]]:
    """Yield each change with the YAML lines before and after it, and with more until they fit in one place only."""
    anchors = [at for at, row in enumerate(rows) if row.sign == KEPT and row.indent is not None]
    old = _side(rows, REMOVED)
    for before, after in zip([-1, *anchors], [*anchors, len(rows)]):
        changed = [at for at in range(before + 1, after) if rows[at].sign != KEPT]
        if not changed:
            continue
        start, end = max(before, 0), min(after + 1, len(rows))
        secrets = [at for at in range(start, changed[0]) if rows[at].is_hidden]
        if spare_secrets and secrets and _begins_at_same_depth(rows[changed[0] : end]):
            start = secrets[-1] + 1
        while (lines := _side(rows[start:end], REMOVED)) and _count(lines, old) > 1:
            if start and (end == len(rows) or not rows[start - 1].is_hidden):
                start -= 1
            else:
                end += 1
        while start and not (spare_secrets and rows[start - 1].is_hidden) and _fits_new_file(rows, start, end):
            start -= 1
        yield start, end


def _fits_new_file(rows: Sequence[Row], start: int, end: int) -> bool:
    """Return whether a hunk of these rows would apply a second time."""
    lines, new = _side(rows[start:end], REMOVED), _side(rows, ADDED)
    return bool(_count(lines, new[-len(lines) :] if _ends_file(rows, end) else new))


def _ends_file(rows: Sequence[Row], end: int) -> bool:
    """Return whether only the end of the file, and no line of YAML, follows the change in the rows before ``end``."""
    return end == len(rows) and (rows[-1].sign != KEPT or rows[-1].indent is None)


def _begins_at_same_depth(rows: Sequence[Row]) -> bool:
    """Return whether the new lines have the parent key of the old ones, whatever stands before both."""
    old, new = (
        next((row.indent for row in rows if row.sign in (KEPT, sign) and row.indent is not None), 0)
        for sign in (REMOVED, ADDED)
    )
    return new in (old, 0)


def _merge(rows: Sequence[Row], spans: Sequence[tuple[int, int]]) -> list[tuple[int, int]]:
    """Join the ``spans`` that leave too few rows between them for the context of both."""
    merged: list[tuple[int, int]] = []
    for start, end in spans:
        if merged and start <= merged[-1][1] + (not rows[start - 1].is_hidden):
            merged[-1] = merged[-1][0], max(end, merged[-1][1])
        else:
            merged.append((start, end))
    return merged


def _build_check(rows: Sequence[Row], check: _Check, sign: str) -> tuple[bool, str, list[str]] | None:
    """Return a hunk that changes nothing, and applies only if the old or the new file passes the ``check``.

    Before it stand whether it has a masked line, and the ``sign`` of that file. None if the file is too short.
    """
    file = [row._replace(sign=KEPT) for row in rows if row.sign in (KEPT, sign)]
    lines, end = _side(rows, sign), len(_side(rows[: check.end], sign))
    start = end - check.trail - check.length
    while start > 0 and _count(lines[start:end], lines) > 1:
        start -= 1
    start -= _FULL_CONTEXT - 1
    if start < 0:
        return None
    is_masked = any(row.is_hidden for row in file[start:end])
    return is_masked, sign, list(_format(file, _Hunk(start, end, _FULL_CONTEXT, check.trail)))


def _format(rows: Sequence[Row], hunk: _Hunk) -> Iterator[str]:
    old, new = (
        _format_range(len(_side(rows[: hunk.start], sign)), len(_side(rows[: hunk.end], sign)))
        for sign in (REMOVED, ADDED)
    )
    yield f"@@ -{old} +{new} @@\n"
    outermost = hunk.start + hunk.lead, hunk.end - hunk.trail - 1
    for at in range(hunk.start, hunk.end):
        row = rows[at]
        signs = (REMOVED, ADDED) if row.sign == KEPT and at in outermost else (row.sign,)
        yield from (sign + row.shown for sign in signs)


def _format_range(start: int, end: int) -> str:
    """Return a slice of lines as a hunk's header has it. An empty one is named by the line before it."""
    return f"{start + (end > start)},{end - start}"


def _side(rows: Sequence[Row], sign: str) -> list[str]:
    """Return the lines of the old file for REMOVED, and those of the new one for ADDED."""
    return [row.line for row in rows if row.sign in (KEPT, sign)]


def _count(part: list[str], lines: list[str]) -> int:
    return sum(lines[at : at + len(part)] == part for at in range(len(lines) + 1))
