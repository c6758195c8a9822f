# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Whether a configuration file can be replaced by renaming another over it, and who can read it."""

from __future__ import annotations

import array
import fcntl
import os
import shlex
import stat

from ...findings import Finding
from ...refusal import Refusal
from ...snapshot import ProcessUser
from ..commands import program
from ..processes.procfs import Processes
from . import disk
from .file_view import parse_mountinfo

# From linux/fs.h, for architectures with the generic ioctl numbers. Elsewhere the call fails and gives no flags.
_FS_IOC_GETFLAGS = 0x80086601
_ATTRIBUTES = {0x10: ("immutable", "i"), 0x20: ("append-only", "a")}
_SPARE_BYTES = 65536
_NOT_WRITABLE = "config-not-writable"


def is_mount(path: str, mountinfo: str = "/proc/self/mountinfo") -> bool:
    """Whether something is mounted on ``path`` itself, a file included."""
    with open(mountinfo, encoding="utf-8", errors="surrogateescape") as file:
        return os.path.realpath(path) in {mount.point for mount in parse_mountinfo(file.read())}


def require_plain(path: str) -> None:
    """Raise Refusal hold-impossible, or config-missing, unless ``path`` is a regular file and no link or mount."""
    try:
        found = os.lstat(path)
    except OSError as error:
        raise disk.not_readable(path, error) from error
    if stat.S_ISLNK(found.st_mode):
        raise Refusal("hold-impossible", f"{path} is a symbolic link to {os.readlink(path)}.")
    if not stat.S_ISREG(found.st_mode):
        raise Refusal("config-missing", f"{path} is not a regular file.")
    if is_mount(path):
        raise Refusal("hold-impossible", f"{path} is a mount point, so a run cannot replace it.")


def why_not_writable(path: str) -> Finding | None:
    """Why a file of this size could not be put beside ``path`` and renamed over it, as part of a sentence."""
    folder = os.path.dirname(path)
    found = os.stat(path)
    for name in (path, folder):
        for flag, (what, letter) in _ATTRIBUTES.items():
            if _flags(name) & flag:
                do = f"As root on the node, run: chattr -{letter} {shlex.quote(name)}. Set it again after the run."
                return Finding(_NOT_WRITABLE, f"{name} is {what} (chattr +{letter})", do)
    if not os.access(folder, os.W_OK | os.X_OK):
        if os.statvfs(folder).f_flag & os.ST_RDONLY:
            return Finding(_NOT_WRITABLE, f"{folder} is mounted read-only", disk.REMOUNT)
        return Finding(_NOT_WRITABLE, f"{folder} is not writable for Ansible's user", disk.BECOME)
    if os.geteuid() not in (0, found.st_uid):
        detail = f"{path} belongs to uid {found.st_uid}, and Ansible's user cannot create files for that owner"
        return Finding(_NOT_WRITABLE, detail, "Let Ansible become root, or the file's owner: set ansible_become.")
    full = why_full(folder, 2 * found.st_size)
    return Finding(_NOT_WRITABLE, full, disk.FREE_SPACE) if full else None


def why_full(folder: str, needed: int = 0) -> str | None:
    """Why the disk of ``folder`` has no room for ``needed`` bytes and a few more; None if it has, or does not tell."""
    try:
        space = os.statvfs(folder)
    except OSError:
        return None
    if not space.f_blocks or space.f_flag & os.ST_RDONLY:
        return None
    if space.f_bavail * space.f_frsize < needed + _SPARE_BYTES:
        return f"{folder} has only {space.f_bavail * space.f_frsize} bytes left"
    if space.f_files and not space.f_favail:
        return f"{folder} has no inode left"
    return None


def _flags(path: str) -> int:
    flags = array.array("L", [0])
    try:
        descriptor = os.open(path, os.O_RDONLY | os.O_NONBLOCK | os.O_CLOEXEC)
    except OSError:
        return 0
    try:
        fcntl.ioctl(descriptor, _FS_IOC_GETFLAGS, flags)
    except OSError:
        return 0
    finally:
        os.close(descriptor)
    return flags[0]


_TIMEOUT_SECONDS = 10


def unreadable(paths: list[str], user: ProcessUser | None) -> list[str]:
    """The existing ``paths`` that ``user`` (from ``Processes.user``) cannot read.

    The list is empty if the user is unknown, or if this login is neither root nor that user and so cannot check.
    """
    if user is None or (os.geteuid() != 0 and Processes().user(os.getpid()) != user):
        return []
    return [path for path in paths if os.path.isfile(path) and _is_shut(path, user)]


def _is_shut(path: str, user: ProcessUser) -> bool:
    """Whether ``user`` cannot read ``path``. The kernel checks modes, groups, ACLs and parent folders."""
    try:
        return program.ask(["test", "-r", path], _TIMEOUT_SECONDS, user).status == 1
    except OSError:  # the check could not run
        return False
