# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The change that a run has made to a node's configuration, as a patch for the place that the files come from."""

from __future__ import annotations

import contextlib
import io
import re
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import NamedTuple

from ..masking import MASK
from ..refusal import Refusal
from .differences import NO_FINAL_NEWLINE, find_changes, format_hunk
from .documents import parse
from .hunks import cut_into_hunks
from .redaction import MaskedChange, mask
from .secrecy import Secrecy

_WITHOUT_FREE_TEXT = re.compile(r"\s*(?:#.*\s*|(?:---|type: \w+|[\w.-]+:(?: +(?:true|false|\d{1,5}|\{\}))?)\s*)?")
_VALUE = re.compile(r"(\s*(?:[\w.-]+: +)?)[^\r\n]*")


class FileChange(NamedTuple):
    """A file's ``name`` in the patch, a ``title`` that says where it is, and its content ``before`` and ``after``.

    In a file that ``is_secret``, any text may be a secret, whatever its key.
    """

    name: str
    title: str
    before: bytes
    after: bytes
    is_secret: bool = False


class _ShownLines(NamedTuple):
    """The lines of the ``old`` and the ``new`` file as a patch shows them.

    ``old_if_optional`` also lacks the values that merely may be secrets. Such lines are left out wherever possible.
    """

    old: list[str]
    old_if_optional: list[str]
    new: list[str]


def write_patch(path: str, changes: Sequence[FileChange]) -> None:
    """Write the patch for the ``changes``, readable only by its owner. If they change nothing, remove the file.

    A folder that cannot be written fails no run: the plan has warned of it, and the report says so.
    """
    file = Path(path)
    with contextlib.suppress(OSError):
        file.unlink(missing_ok=True)
        if patch := build_patch(changes):
            file.touch(0o600)
            try:
                file.write_bytes(patch.encode(errors="surrogateescape"))
            except OSError:
                file.unlink()  # A part of a patch would apply, and give a wrong file.


def build_patch(changes: Sequence[FileChange]) -> str:
    """Return a unified diff of the ``changes`` without secrets."""
    changed = [change for change in changes if change.before != change.after]
    lines = [line for change in changed for line in _diff_file(change)]
    if any(MASK in line for line in lines):
        lines.insert(0, f"# Replace each {MASK} with the real value.\n")
    if len(changed) > 1:
        lines.insert(0, "# This changes two files. Apply it in their folder with: git apply PATCH\n")
    return "".join(line if line.endswith("\n") else f"{line}\n{NO_FINAL_NEWLINE}" for line in lines)


def _diff_file(change: FileChange) -> Iterator[str]:
    """Yield the lines of one file's diff. The true lines are compared, so a changed secret is a change too."""
    old_text = change.before.decode(errors="surrogateescape")
    new_text = change.after.decode(errors="surrogateescape")
    old = _split_lines(old_text)
    shown = _mask_file(old_text, new_text, change.is_secret)
    secrecy = [_judge_line(*spellings) for spellings in zip(old, shown.old_if_optional, shown.old)]

    name = f"{change.name}\t" if " " in change.name else change.name
    yield f"# {change.title}\n"
    yield f"--- a/{name}\n"
    yield f"+++ b/{name}\n"
    for hunk in cut_into_hunks(old, _split_lines(new_text), secrecy):
        yield from format_hunk(hunk, shown.old, shown.new)


def _mask_file(old_text: str, new_text: str, is_secret: bool) -> _ShownLines:
    try:
        masked = MaskedChange(parse(old_text), parse(new_text))
    except Refusal:
        old = _mask_kept_text(_split_lines(mask(old_text)), old_text, new_text)
        return _ShownLines(old, old, _split_lines(mask(new_text)))
    old = _split_lines(masked.show_before(Secrecy.LIKELY))
    return _ShownLines(
        _mask_kept_text(old, old_text, new_text) if is_secret else old,
        _split_lines(masked.show_before(Secrecy.POSSIBLE)),
        _split_lines(masked.show_after(Secrecy.LIKELY)),
    )


def _mask_kept_text(shown: list[str], old_text: str, new_text: str) -> list[str]:
    """Return the ``shown`` lines of the old file without any free text, except in the lines that the patch removes."""
    changes = find_changes(_split_lines(old_text), _split_lines(new_text))
    removed = {number for change in changes for number in range(change.old_start, change.old_end)}
    return [
        line if number in removed or _WITHOUT_FREE_TEXT.fullmatch(line) else _VALUE.sub(rf"\g<1>{MASK}", line, count=1)
        for number, line in enumerate(shown)
    ]


def _judge_line(line: str, shown_if_optional: str, shown: str) -> Secrecy:
    if shown != line:
        return Secrecy.LIKELY
    return Secrecy.NONE if shown_if_optional == line else Secrecy.POSSIBLE


def _split_lines(text: str) -> list[str]:
    """Split ``text`` as git and patch do: only at line feeds."""
    return io.StringIO(text, newline="\n").readlines()
