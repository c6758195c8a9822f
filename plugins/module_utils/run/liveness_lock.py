# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The liveness lock: a file that stays locked for as long as any process of a run is alive.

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

from ..stores.record import RunLivenessLockFile


class LivenessLockKeeper:
    """Keeps files locked until the process that created the keeper, and all its forks, have ended.

    Only a worker of Ansible knows the folder, and it ends with its task. So it sends the open file into a socket that
    all processes of the run have inherited, and that nobody reads. The kernel closes the file with that socket.
    """

    def __init__(self) -> None:
        # A worker's own socket would be closed while the run goes on.
        self._socket_pair = None if parent_process() else [end.detach() for end in socket.socketpair()]

    def create_lock(self, path: str) -> RunLivenessLockFile | None:
        """Lock the file ``path`` until this run ends, and return its path and identity; None if that is impossible.

        No other run may use ``path``.
        """
        if self._socket_pair is None:
            return None
        path = os.path.abspath(os.path.expanduser(os.path.expandvars(path)))
        try:
            if not os.path.exists(path):
                with socket.socket(fileno=os.dup(self._socket_pair[0])) as keeper:
                    _create_locked_file(path, keeper)
            return {"path": path, "file": _format_device_and_inode(os.stat(path))}
        except OSError:
            return None


def _create_locked_file(path: str, keeper: socket.socket) -> None:
    """Create ``path`` as a locked file, and keep it open by sending its descriptor into the ``keeper`` socket.

    The file gets its name only after that, so that a concurrent service can rely on it.
    """
    with tempfile.NamedTemporaryFile(dir=os.path.dirname(path), prefix=".") as file:
        fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        rights = (socket.SOL_SOCKET, socket.SCM_RIGHTS, array("i", [file.fileno()]))
        keeper.sendmsg([b"\0"], [rights], socket.MSG_DONTWAIT)
        with contextlib.suppress(FileExistsError):
            os.link(file.name, path)


def _format_device_and_inode(status: os.stat_result) -> str:
    return f"{status.st_dev}:{status.st_ino}"


def is_lock_held(lock: RunLivenessLockFile | None) -> bool:
    """Return whether a run's liveness lock file is on this machine and still locked, so that the run is alive."""
    return _is_locked(lock) is True


def is_lock_released(lock: RunLivenessLockFile | None) -> bool:
    """Return whether a run's liveness lock file is on this machine and unlocked, which shows that the run has ended.

    Only the kernel that locked it knows for sure.
    """
    return _is_locked(lock) is False


def _is_locked(lock: RunLivenessLockFile | None) -> bool | None:
    """Return whether a run's liveness lock file is locked, or None if this machine does not have that very file."""
    if not isinstance(lock, dict):
        return None
    try:
        with open(os.open(lock["path"], os.O_RDONLY | os.O_NONBLOCK), "rb") as file:
            if _format_device_and_inode(os.fstat(file.fileno())) != lock["file"]:
                return None
            try:
                fcntl.flock(file, fcntl.LOCK_SH | fcntl.LOCK_NB)
            except BlockingIOError:
                return True
            return False
    except (KeyError, OSError, TypeError, ValueError):
        return None
