# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Notices a start that writes the configuration anew, such as a unit that renders it from a template."""

from __future__ import annotations

import os
import re
from collections.abc import Iterable
from typing import NamedTuple

from ...look import Rewritten
from ..node import Node
from . import disk, hold, switching
from .names import Beside

SAME = "same"
CHANGED = "changed"
UNDONE = "undone"
"""What a start has made of a file: the same settings, other settings, or those that the node was to leave."""
SETTINGS = {SAME: "the same", CHANGED: "other", UNDONE: "former"}

_COMMENT = re.compile(rb"(?m)(?:^|[ \t])#.*")
_TIMELOCK = {b"timelock", b"timelockRuntime"}
_WORD = re.compile(rb"[\w.-]+")


class _Placed(NamedTuple):
    beside: Beside
    content: bytes
    ownership: disk.Ownership
    writing: tuple[int, int] | None


class Watch:
    """The node's files as they are just before a start."""

    def __init__(self, node: Node):
        self._node = node
        self._placed = [
            _Placed(beside, content, disk.Ownership.of(os.path.realpath(beside.path)), _writing(beside.path))
            for beside in node.files
            if (content := disk.read(beside.path)) is not None
        ]

    def rewritten(self) -> list[Rewritten]:
        """The files that were written since."""
        written = [one for one in self._placed if _writing(one.beside.path) != one.writing]
        return [Rewritten(path=one.beside.path, how=self._judge(one)) for one in written]

    def _judge(self, placed: _Placed) -> str:
        # A node that never left its embedded timestamps is not harmed by a former file for them.
        stays = (switching.read_record(self._node.install) or {}).get("how") == switching.PUT_BACK
        stays = stays and not any(_TIMELOCK.intersection(_describe(one.content)) for one in self._placed)
        former = [] if stays else [disk.read(path) or b"" for path in placed.beside.all_kept()]
        return classify_rewrite(placed.content, disk.read(placed.beside.path) or b"", former)

    def restore(self) -> None:
        """Put the files there again that the node was to start with. What the start made of them is kept beside."""
        for one in self._placed:
            current = disk.read(one.beside.path)
            if current == one.content:
                continue
            if current is not None:
                hold.keep(one.beside, current, one.ownership)
            with disk.prepared(one.beside.next, one.content, one.ownership):
                disk.move(one.beside.next, one.beside.path)

    def note(self, rewritten: list[Rewritten]) -> None:
        """Write into the record of the last switch what this start did, where the plan and the status read it."""
        record = switching.read_record(self._node.install)
        if record is not None and record.get("rewritten", []) != rewritten:
            switching.note(self._node.install, {"rewritten": rewritten})


def classify_rewrite(placed: bytes, now: bytes, former: Iterable[bytes]) -> str:
    """What a start has made of the file ``placed``. ``former`` are the files that the node had earlier.

    A node cannot parse YAML, and a template may spell the same settings otherwise. So this goes by words: a file is
    undone if TimeLock has come or gone, or if it sides with a former file where that differs from the placed one.
    """
    if _describe(placed) == _describe(now):
        return SAME
    wanted, found = set(_describe(placed)), set(_describe(now))
    if _TIMELOCK.isdisjoint(wanted) != _TIMELOCK.isdisjoint(found):
        return UNDONE
    differences = (wanted ^ set(_describe(text)) for text in former)
    return UNDONE if any(2 * len(words & (wanted ^ found)) > len(words) for words in differences) else CHANGED


def _describe(text: bytes) -> list[bytes]:
    return _WORD.findall(_COMMENT.sub(b"", text))


def _writing(path: str) -> tuple[int, int] | None:
    """What differs after any writing, even of the same bytes. The ctime would also count a chown in a start script."""
    try:
        found = os.stat(path)
    except OSError:
        return None
    return found.st_ino, found.st_mtime_ns
