# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Names of the collection's own files, which are kept beside their configuration file."""

from __future__ import annotations

import glob
import os
from dataclasses import dataclass

HOLD_FIRST_LINE = "# held by atlasdb.timelock"
"""The first line of a hold: the file that replaces a configuration and keeps its node down."""


def is_hold(data: bytes) -> bool:
    """Whether a configuration file is a hold, of any run. An editor may have added a byte order mark."""
    return data.split(b"\n", 1)[0].decode("utf-8-sig", "replace").rstrip() == HOLD_FIRST_LINE


@dataclass(frozen=True)
class Beside:
    """The names beside the configuration file ``path`` (absolute)."""

    path: str

    @property
    def folder(self) -> str:
        return os.path.dirname(self.path)

    @property
    def _prefix(self) -> str:
        return os.path.join(self.folder, f".{os.path.basename(self.path)}.timelock-")

    @property
    def lock(self) -> str:
        """The file that a module with effects locks. It is never removed: a lock on a removed file guards nothing."""
        return self._prefix + "lock"

    @property
    def epoch(self) -> str:
        """The highest epoch that this node has obeyed."""
        return self._prefix + "epoch"

    @property
    def marker(self) -> str:
        """The file that exists while the node is held."""
        return self._prefix + "held"

    @property
    def switched(self) -> str:
        """The record of the last time that a file was switched in, or put back."""
        return self._prefix + "switched"

    @property
    def heritage(self) -> str:
        """What the stopped process leaves to the next one, its secrets included. It is there until the node serves."""
        return self._prefix + "heritage"

    @property
    def staged(self) -> str:
        return self._prefix + "staged"

    @property
    def staged_about(self) -> str:
        return self._prefix + "staged.json"

    @property
    def next(self) -> str:
        """The file that is about to be renamed over the configuration file."""
        return self._prefix + "next"

    def kept(self, sha256: str) -> str:
        """The original with this hash."""
        return self._prefix + "kept-" + sha256[:16]

    def all_kept(self) -> list[str]:
        return glob.glob(glob.escape(self.kept("")) + "*")

    @staticmethod
    def unfinished(target: str) -> str:
        """The temporary file that is written and then renamed to ``target``."""
        return target + ".new"

    def leftovers(self) -> list[str]:
        """The files that a killed module may have left half written."""
        return sorted(glob.glob(glob.escape(self._prefix) + "*.new") + glob.glob(glob.escape(self.next)))
