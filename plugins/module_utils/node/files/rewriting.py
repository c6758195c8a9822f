# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Notices a start that writes the configuration anew, such as a unit that renders it from a template."""

from __future__ import annotations

import os
import re
from collections.abc import Iterable
from typing import NamedTuple

from ...snapshot import ConfigRewrittenAtStart
from ..node import LocalNode
from . import disk, hold, switching
from .names import Beside

SAME = "same"
CHANGED = "changed"
UNDONE = "undone"
"""What a start has written into a configuration file: the same settings, others, or those from before the switch."""
REWRITE_ADJECTIVES = {SAME: "the same", CHANGED: "other", UNDONE: "the previous"}

_COMMENT = re.compile(rb"(?m)(?:^|[ \t])#.*")
_TIMELOCK_KEYS = {b"timelock", b"timelockRuntime"}
_WORD = re.compile(rb"[\w.-]+")


class _FileBeforeStart(NamedTuple):
    beside: Beside
    content: bytes
    ownership: disk.Ownership
    write_stamp: tuple[int, int] | None


class ConfigRewriteDetector:
    """Remembers a node's configuration files just before a start, to detect and undo a rewrite by that start."""

    def __init__(self, node: LocalNode):
        self._node = node
        self._originals = [
            _FileBeforeStart(
                beside, content, disk.Ownership.of(os.path.realpath(beside.path)), _read_inode_and_mtime(beside.path)
            )
            for beside in node.files
            if (content := disk.read(beside.path)) is not None
        ]

    def find_rewritten_files(self) -> list[ConfigRewrittenAtStart]:
        """Return the configuration files written since just before the start, each with the kind of change."""
        written = [file for file in self._originals if _read_inode_and_mtime(file.beside.path) != file.write_stamp]
        return [ConfigRewrittenAtStart(path=file.beside.path, how=self._classify_change(file)) for file in written]

    def _classify_change(self, placed: _FileBeforeStart) -> str:
        # A node that never left its embedded timestamps is not harmed by a former file for them.
        stays = (switching.read_record(self._node.install) or {}).get("how") == switching.PUT_BACK
        stays = stays and not any(_TIMELOCK_KEYS.intersection(_split_words(file.content)) for file in self._originals)
        former = [] if stays else [disk.read(path) or b"" for path in placed.beside.all_kept()]
        return classify_rewrite(placed.content, disk.read(placed.beside.path) or b"", former)

    def restore_files(self) -> None:
        """Restore the configuration files that the node was to start with, and save the rewritten ones beside them."""
        for file in self._originals:
            current = disk.read(file.beside.path)
            if current == file.content:
                continue
            if current is not None:
                hold.keep(file.beside, current, file.ownership)
            with disk.prepared(file.beside.next, file.content, file.ownership):
                disk.move(file.beside.next, file.beside.path)

    def record_rewrites(self, rewritten: list[ConfigRewrittenAtStart]) -> None:
        """Save which files this start has rewritten in the node's switch record, where plan and status read it."""
        record = switching.read_record(self._node.install)
        if record is not None and record.get("rewritten", []) != rewritten:
            switching.note(self._node.install, {"rewritten": rewritten})


def classify_rewrite(placed: bytes, now: bytes, former: Iterable[bytes]) -> str:
    """Classify how a start has rewritten a configuration file: same settings, other settings, or the switch undone.

    ``placed`` is what the run had put there, and ``former`` are the files that the node had earlier. A node cannot
    parse YAML, and a template may spell the same settings otherwise. So this goes by words: a file is undone if
    TimeLock has come or gone, or if it agrees with a former file where that differs from the placed one.
    """
    if _split_words(placed) == _split_words(now):
        return SAME
    wanted, found = set(_split_words(placed)), set(_split_words(now))
    if _TIMELOCK_KEYS.isdisjoint(wanted) != _TIMELOCK_KEYS.isdisjoint(found):
        return UNDONE
    differences = (wanted ^ set(_split_words(text)) for text in former)
    return UNDONE if any(2 * len(words & (wanted ^ found)) > len(words) for words in differences) else CHANGED


def _split_words(text: bytes) -> list[bytes]:
    return _WORD.findall(_COMMENT.sub(b"", text))


def _read_inode_and_mtime(path: str) -> tuple[int, int] | None:
    """Return a file's inode and mtime, which differ after any write, even of the same bytes; None if it is missing.

    The ctime would also count a chown in a start script.
    """
    try:
        found = os.stat(path)
    except OSError:
        return None
    return found.st_ino, found.st_mtime_ns
