# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The change that a run has made to a node's configuration, as a patch for the place that the files come from."""

from __future__ import annotations

import contextlib
import io
import re
from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple

from ..masking import MASK
from ..refusal import Refusal
from .differences import NO_FINAL_NEWLINE, find_changes, format_hunk
from .documents import parse
from .hunks import cut_into_hunks, cut_without_context, has_masked_context
from .redaction import MaskedChange, mask

_WITHOUT_CONTEXT = (
    "# The lines around a change may be secrets, and are left out. So apply this only to an exact copy of the node's\n"
    "# former files, and only once: git apply --unidiff-zero PATCH\n"
)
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


class _FileDiff(NamedTuple):
    """The ``lines`` of one file's diff. Unless it ``has_context``, git needs an option to apply it."""

    lines: list[str]
    has_context: bool


def write_patch(path: str, changes: Sequence[FileChange]) -> None:
    """Write the patch for the ``changes``, readable only by its owner. If they change nothing, remove the file.

    A folder that cannot be written fails no run: the plan has warned of it, and the run's last lines say so.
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
    diffs = [_diff_file(change) for change in changed]
    lines = [line for diff in diffs for line in diff.lines]
    if any(MASK in line for line in lines):
        lines.insert(0, f"# Replace each {MASK} with the real value.\n")
    if not all(diff.has_context for diff in diffs):
        lines.insert(0, _WITHOUT_CONTEXT)
    elif len(changed) > 1:
        lines.insert(0, "# This changes two files. Apply it in their folder with: git apply PATCH\n")
    return "".join(line if line.endswith("\n") else f"{line}\n{NO_FINAL_NEWLINE}" for line in lines)


def _diff_file(change: FileChange) -> _FileDiff:
    """Return one file's diff. The true lines are compared, so a changed secret is a change too."""
    old_text = change.before.decode(errors="surrogateescape")
    new_text = change.after.decode(errors="surrogateescape")
    old, new = _split_lines(old_text), _split_lines(new_text)
    shown_old, shown_new = _mask_file(old_text, new_text, change.is_secret)
    is_masked = [line != shown for line, shown in zip(old, shown_old)]

    hunks = cut_into_hunks(old, new, is_masked)
    # A masked line matches nothing. Where the context needs one, the patch rather does without any.
    bare = cut_without_context(old, new, is_masked) if has_masked_context(hunks, is_masked) else None

    name = f"{change.name}\t" if " " in change.name else change.name
    lines = [f"# {change.title}\n", f"--- a/{name}\n", f"+++ b/{name}\n"]
    lines += [line for hunk in bare or hunks for line in format_hunk(hunk, shown_old, shown_new)]
    return _FileDiff(lines, has_context=not bare)


def _mask_file(old_text: str, new_text: str, is_secret: bool) -> tuple[list[str], list[str]]:
    """Return the lines of the old and the new file as a patch shows them."""
    try:
        masked = MaskedChange(parse(old_text), parse(new_text))
    except Refusal:
        return _mask_kept_text(_split_lines(mask(old_text)), old_text, new_text), _split_lines(mask(new_text))
    old = _split_lines(masked.show_before())
    return _mask_kept_text(old, old_text, new_text) if is_secret else old, _split_lines(masked.show_after())


def _mask_kept_text(shown: list[str], old_text: str, new_text: str) -> list[str]:
    """Return the ``shown`` lines of the old file without any free text, except in the lines that the patch removes."""
    changes = find_changes(_split_lines(old_text), _split_lines(new_text))
    removed = {number for change in changes for number in range(change.old_start, change.old_end)}
    return [
        line if number in removed or _WITHOUT_FREE_TEXT.fullmatch(line) else _VALUE.sub(rf"\g<1>{MASK}", line, count=1)
        for number, line in enumerate(shown)
    ]


def _split_lines(text: str) -> list[str]:
    """Split ``text`` as git and patch do: only at line feeds."""
    return io.StringIO(text, newline="\n").readlines()
