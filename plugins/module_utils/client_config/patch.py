# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The change that a run has made to a node's configuration, as a patch for the place that the files come from."""

from __future__ import annotations

import contextlib
import difflib
import io
import re
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import NamedTuple

from ..masking import MASK
from ..refusal import Refusal
from .documents import parse
from .hunks import ADDED, KEPT, REMOVED, Row, build_diffs, indent_of
from .redaction import mask, mask_change

_WITHOUT_FREE_TEXT = re.compile(r"\s*(#.*|---|type: \w+|[\w.-]+:( +(true|false|\d{1,5}|\{\}))?)?\s*")
_WORD = r"(?:(?:[A-Z]?[a-z]{1,12}|[A-Z]{1,8}|\d{1,5}[a-zA-Z]{0,3})(?![^\W_])|\$\{\w+\})"
_PLAIN_WORDS = re.compile(rf"(?:{_WORD}[-_ ]?){{0,2}}|(?=.*[./])(?:{_WORD}|[-./_]){{1,30}}")
"""Two words or small numbers, a path or a host. A masked line matches nothing, so a patch may show such a neighbour."""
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
    if lines:
        lines.insert(0, "# A line that is removed and added again only anchors the change.\n")
    if any(MASK in line for line in lines):
        lines.insert(0, f"# Replace each {MASK} with the real value.\n")
    if len(changed) > 1:
        lines.insert(0, "# This changes two files. Apply it in their folder with: patch -p1 < PATCH\n")
    return "".join(line if line.endswith("\n") else f"{line}\n\\ No newline at end of file\n" for line in lines)


def _diff_file(change: FileChange) -> Iterator[str]:
    """Yield the lines of one file's diff. The real lines are compared, so a changed secret is a change too."""
    old_text, new_text = (text.decode(errors="surrogateescape") for text in (change.before, change.after))
    try:
        masked = mask_change(parse(old_text), parse(new_text), _PLAIN_WORDS.fullmatch)
    except Refusal:
        masked, change = (mask(old_text), mask(new_text)), change._replace(is_secret=True)
    before, after = _split_lines(old_text), _split_lines(new_text)
    shown_before, shown_after = _align_lines(before, masked[0]), _align_lines(after, masked[1])
    matcher = difflib.SequenceMatcher(None, _with_parent_keys(before), _with_parent_keys(after))
    rows: list[Row] = []
    for kind, start, end, new_start, new_end in matcher.get_opcodes():
        old = zip(before[start:end], shown_before[start:end])
        if kind == "equal":
            rows += [Row(KEPT, line, _mask_free_text(shown) if change.is_secret else shown) for line, shown in old]
        else:
            rows += [Row(REMOVED, *pair) for pair in old]
            rows += [Row(ADDED, *pair) for pair in zip(after[new_start:new_end], shown_after[new_start:new_end])]
    name = f"{change.name}\t" if " " in change.name else change.name
    yield f"# {change.title}\n"
    for diff in build_diffs(rows):
        is_unified = diff[0].startswith("@@")
        yield from (f"--- a/{name}\n", f"+++ b/{name}\n") if is_unified else (f"Index: a/{name}\n",)
        yield from diff


def _with_parent_keys(lines: list[str]) -> list[tuple[str, ...]]:
    """Return each line after the keys that it stands under. Under other keys, the same text is another line."""
    parents: list[tuple[int, str]] = []
    placed: list[tuple[str, ...]] = []
    for line in lines:
        indent = indent_of(line)
        if indent is None:
            placed.append((line,))
            continue
        parents = [parent for parent in parents if parent[0] < indent]
        placed.append((*(key for _indent, key in parents), line))
        parents.append((indent, line.partition(":")[0]))
    return placed


def _mask_free_text(line: str) -> str:
    return line if _WITHOUT_FREE_TEXT.fullmatch(line) else _VALUE.sub(rf"\g<1>{MASK}", line, count=1)


def _split_lines(text: str) -> list[str]:
    """Split ``text`` as the program patch does: only at line feeds."""
    return io.StringIO(text, newline="\n").readlines()


def _align_lines(lines: list[str], masked_text: str) -> list[str]:
    """Return a file's ``lines`` as its ``masked_text`` has them, each at its own line number.

    Masking joins the lines of a secret that has several. Each of those is then hidden whole.
    """
    masked = _split_lines(masked_text)
    if len(masked) == len(lines):
        return masked
    shown: list[str] = []
    for _kind, start, end, masked_start, masked_end in difflib.SequenceMatcher(None, lines, masked).get_opcodes():
        if end - start == masked_end - masked_start:
            shown += masked[masked_start:masked_end]
        else:
            shown += [MASK + line[len(line.rstrip("\r\n")) :] for line in lines[start:end]]
    return shown
