# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Access to the files of a client's trust store and key store: the interface, and its implementation on a node."""

from __future__ import annotations

import contextlib
import os
from abc import ABC, abstractmethod
from contextlib import AbstractContextManager

from ...refusal import Refusal
from ..commands.as_service import ExecutionContext
from ..files import disk


class FileContentUnknown(Exception):
    """Raised when the content of a trust store or key store file cannot be obtained, so that it goes unchecked.

    The message says what is not checked.
    """


class TlsStoreFiles(ABC):
    """Read access to the files of a trust store and a key store, as the service sees them."""

    location_phrase: str
    """The phrase for an advice that says where a person changes the files, such as "on the node"."""
    max_file_bytes: int
    """The most bytes that are read of a file."""
    knows_working_folder = False
    """Whether the service's working directory is known, so that a relative path resolves as it does there."""
    user: int | None = None
    """The service's user, if the files are read with its rights."""

    @abstractmethod
    def exists(self, path: str) -> bool: ...

    @abstractmethod
    def is_folder(self, path: str) -> bool: ...

    @abstractmethod
    def list_folder(self, folder: str) -> list[str]:
        """Return the names of the entries in ``folder``. Raises OSError."""

    @abstractmethod
    def read_file(self, path: str) -> bytes | None:
        """Return a file's bytes; None if there is no such file. Raises OSError or FileContentUnknown."""

    @abstractmethod
    def provide_real_path(self, path: str) -> AbstractContextManager[str]:
        """Provide, for the ``with`` block, a path at which another program such as openssl can read the file."""


class LocalTlsStoreFiles(TlsStoreFiles):
    """The trust store's and key store's files on a node's disk, read by a process that runs as the service."""

    location_phrase, max_file_bytes = "on the node", 16 << 20

    def __init__(self, context: ExecutionContext) -> None:
        self.knows_working_folder = context.folder is not None
        self.user = os.geteuid() if context.runs_as_service_user() else None

    def exists(self, path: str) -> bool:
        return os.path.lexists(path)

    def is_folder(self, path: str) -> bool:
        return os.path.isdir(path)

    def list_folder(self, folder: str) -> list[str]:
        return os.listdir(folder)

    def read_file(self, path: str) -> bytes | None:
        try:
            return disk.read(path, self.max_file_bytes)
        except Refusal as refusal:
            raise (refusal.__cause__ if isinstance(refusal.__cause__, OSError) else OSError()) from None

    def provide_real_path(self, path: str) -> AbstractContextManager[str]:
        return contextlib.nullcontext(os.path.abspath(path))
