# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A file that is locked while any process of a run lives.

Another container that sees the file can tell from the lock whether the run has ended.
"""

from __future__ import annotations

import contextlib
import fcntl
import os
import socket
import tempfile
from array import array
from multiprocessing import parent_process

from ..stores.record import LifeSign


class Keeper:
    """Keeps files locked until the process that created the keeper, and all its forks, have ended.

    Only a worker of Ansible knows the folder, and it ends with its task. So it sends the open file into a socket that
    all processes of the run have inherited, and that nobody reads. The kernel closes the file with that socket.
    """

    def __init__(self) -> None:
        # A worker's own socket would be closed while the run goes on.
        self._ends = None if parent_process() else [end.detach() for end in socket.socketpair()]

    def sign(self, path: str) -> LifeSign | None:
        """Lock ``path``, which no other run uses, and return the life sign for a holder; None if that is impossible."""
        if self._ends is None:
            return None
        path = os.path.abspath(os.path.expanduser(os.path.expandvars(path)))
        try:
            if not os.path.exists(path):
                with socket.socket(fileno=os.dup(self._ends[0])) as keeper:
                    _lock(path, keeper)
            return {"path": path, "file": _identity(os.stat(path))}
        except OSError:
            return None


def _lock(path: str, keeper: socket.socket) -> None:
    """The file gets its name only after it is locked and kept, so that a concurrent service can rely on it."""
    with tempfile.NamedTemporaryFile(dir=os.path.dirname(path), prefix=".") as file:
        fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        rights = (socket.SOL_SOCKET, socket.SCM_RIGHTS, array("i", [file.fileno()]))
        keeper.sendmsg([b"\0"], [rights], socket.MSG_DONTWAIT)
        with contextlib.suppress(FileExistsError):
            os.link(file.name, path)


def _identity(status: os.stat_result) -> str:
    return f"{status.st_dev}:{status.st_ino}"


def is_kept(sign: LifeSign | None) -> bool:
    """Whether the same file as in ``sign`` is here and still locked."""
    return _is_locked(sign) is True


def has_ceased(sign: LifeSign | None) -> bool:
    """Whether the same file as in ``sign`` is here and unlocked. Only the kernel that locked it knows for sure."""
    return _is_locked(sign) is False


def _is_locked(sign: LifeSign | None) -> bool | None:
    """None if the file of ``sign`` is not here."""
    if not isinstance(sign, dict):
        return None
    try:
        with open(os.open(sign["path"], os.O_RDONLY | os.O_NONBLOCK), "rb") as file:
            if _identity(os.fstat(file.fileno())) != sign["file"]:
                return None
            try:
                fcntl.flock(file, fcntl.LOCK_SH | fcntl.LOCK_NB)
            except BlockingIOError:
                return True
            return False
    except (KeyError, OSError, TypeError, ValueError):
        return None
