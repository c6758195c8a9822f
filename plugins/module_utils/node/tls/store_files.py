# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The files in which a client looks for its trust store and its key store."""

from __future__ import annotations

import contextlib
import os
from abc import ABC, abstractmethod
from typing import ContextManager

from ...refusal import Refusal
from ..commands.as_service import Place
from ..files import disk


class Unseen(Exception):
    """Nobody has seen what a file holds. The text says what is therefore not checked."""


class StoreFiles(ABC):
    """As the service sees them."""

    where: str
    """Where a person changes them, as words of an advice."""
    largest: int
    """No more bytes of a file are read."""
    knows_folder = False
    """Whether a relative path means what it means to the service."""
    user: int | None = None
    """The service's user, if the files are read with its rights."""

    @abstractmethod
    def exists(self, path: str) -> bool: ...

    @abstractmethod
    def is_folder(self, path: str) -> bool: ...

    @abstractmethod
    def names(self, folder: str) -> list[str]:
        """Raises OSError."""

    @abstractmethod
    def content(self, path: str) -> bytes | None:
        """None if there is no such file. Raises OSError or Unseen."""

    @abstractmethod
    def for_a_program(self, path: str) -> ContextManager[str]:
        """A path at which another program can read that file during the block."""


class OnDisk(StoreFiles):
    """Those of a process that has entered the service's ``place``."""

    where, largest = "on the node", 16 << 20

    def __init__(self, place: Place) -> None:
        self.knows_folder = place.folder is not None
        self.user = os.geteuid() if place.is_its_user() else None

    def exists(self, path: str) -> bool:
        return os.path.lexists(path)

    def is_folder(self, path: str) -> bool:
        return os.path.isdir(path)

    def names(self, folder: str) -> list[str]:
        return os.listdir(folder)

    def content(self, path: str) -> bytes | None:
        try:
            return disk.read(path, self.largest)
        except Refusal as refusal:
            raise (refusal.__cause__ if isinstance(refusal.__cause__, OSError) else OSError()) from None

    def for_a_program(self, path: str) -> ContextManager[str]:
        return contextlib.nullcontext(os.path.abspath(path))
