# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The change that a run has made to a node's configuration, as a patch for the place that the files come from."""

from __future__ import annotations

import contextlib
import difflib
import io
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import NamedTuple

from ..masking import MASK
from .redaction import mask


class FileChange(NamedTuple):
    """A file's ``name`` in the patch, a ``title`` that says where it is, and its content ``before`` and ``after``."""

    name: str
    title: str
    before: bytes
    after: bytes


def write_patch(path: str, changes: Sequence[FileChange]) -> None:
    """Write the patch for the ``changes``, readable only by its owner. If they change nothing, remove the file.

    A folder that cannot be written fails no run: the plan has warned of it, and the report says so.
    """
    file = Path(path)
    with contextlib.suppress(OSError):
        file.unlink(missing_ok=True)
        if patch := _build_patch(changes):
            file.touch(0o600)
            try:
                file.write_bytes(patch.encode())
            except OSError:
                file.unlink()  # A part of a patch would apply, and give a wrong file.


def _build_patch(changes: Sequence[FileChange]) -> str:
    """Return a unified diff of the ``changes`` without secrets. It has only the changed lines."""
    changed = [change for change in changes if change.before != change.after]
    lines = [line for change in changed for line in _diff_file(change)]
    if any(MASK in line for line in lines):
        lines.insert(0, f"# Write the real value in the place of each {MASK}\n")
    if len(changed) > 1:
        lines.insert(0, "# This changes two files. Apply it in their folder with: patch -p1 < PATCH\n")
    return "".join(line if line.endswith("\n") else f"{line}\n\\ No newline at end of file\n" for line in lines)


def _diff_file(change: FileChange) -> Iterator[str]:
    """Yield the lines of one file's diff. The real lines are compared, so a changed secret is a change too."""
    before, after = (_split_lines(content.decode(errors="replace")) for content in (change.before, change.after))
    shown_before, shown_after = _mask_lines(before), _mask_lines(after)
    name = f"{change.name}\t" if " " in change.name else change.name
    yield from (f"# {change.title}\n", f"--- a/{name}\n", f"+++ b/{name}\n")
    for kind, start, end, new_start, new_end in difflib.SequenceMatcher(None, before, after).get_opcodes():
        if kind != "equal":
            yield f"@@ -{_format_range(start, end)} +{_format_range(new_start, new_end)} @@\n"
            yield from (f"-{line}" for line in shown_before[start:end])
            yield from (f"+{line}" for line in shown_after[new_start:new_end])


def _split_lines(text: str) -> list[str]:
    """Split ``text`` as the program patch does: only at line feeds."""
    return io.StringIO(text, newline="\n").readlines()


def _mask_lines(lines: list[str]) -> list[str]:
    """Return a file's ``lines`` without secrets, each at its own line number.

    Masking joins the lines of a secret that has several. Each of those is then hidden whole.
    """
    masked = _split_lines(mask("".join(lines)))
    if len(masked) == len(lines):
        return masked
    shown: list[str] = []
    for _kind, start, end, masked_start, masked_end in difflib.SequenceMatcher(None, lines, masked).get_opcodes():
        if end - start == masked_end - masked_start:
            shown += masked[masked_start:masked_end]
        else:
            shown += [MASK + line[len(line.rstrip("\r\n")) :] for line in lines[start:end]]
    return shown


def _format_range(start: int, end: int) -> str:
    """Return a slice of lines as a hunk's header has it. An empty one is named by the line before it."""
    return f"{start + (end > start)},{end - start}"
