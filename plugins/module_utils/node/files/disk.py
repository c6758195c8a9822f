# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Atomic, crash-safe file writes.

Only the functions named by a bare verb (``create``, ``fill``, ...) change a node's files, its lock aside. Each is
one step, and the module may be killed between any two.
"""

from __future__ import annotations

import contextlib
import errno
import hashlib
import json
import os
import stat
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any

from ... import sizes
from ...refusal import Refusal
from .names import Beside

FREE_SPACE = "Free space on that disk."
REMOUNT = "Remount that file system read-write. If the kernel has made it read-only, dmesg says why."
BECOME = "Let Ansible write in the file's folder: set ansible_become, or correct the permissions."
_REMEDIES = {
    errno.ENOSPC: FREE_SPACE,
    errno.EDQUOT: "Free space on that disk, or raise the quota.",
    errno.EROFS: REMOUNT,
    errno.EACCES: BECOME,
    errno.EPERM: "If lsattr shows the flag i on the file or its folder, run chattr -i. Otherwise set ansible_become.",
    errno.EIO: "Repair that disk: dmesg on the node says what is wrong.",
}
_DAMAGED = "Restore that file from a backup: only this collection's playbooks may write it."


@dataclass(frozen=True)
class Ownership:
    """Who may do what with a file: ``mode`` (permission bits), ``uid``, ``gid``, and its extended attributes."""

    mode: int
    uid: int
    gid: int
    attributes: dict = field(default_factory=dict)

    @classmethod
    def of(cls, path: str) -> Ownership:
        found = os.lstat(path)
        return cls(stat.S_IMODE(found.st_mode), found.st_uid, found.st_gid, _attributes(path))


def _attributes(path: str) -> dict:
    try:
        names = os.listxattr(path, follow_symlinks=False)
        return {name: os.getxattr(path, name, follow_symlinks=False) for name in names}
    except OSError:
        return {}


def private() -> Ownership:
    """The ownership of the collection's own files."""
    return Ownership(0o600, os.geteuid(), os.getegid())


def sha256(data: bytes) -> str:
    """The hash, in hexadecimal, by which files are recognised."""
    return hashlib.sha256(data).hexdigest()


def create(path: str) -> int:
    """Create an empty file that only its owner can read, and return its descriptor."""
    return os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL | os.O_NOFOLLOW | os.O_CLOEXEC, 0o600)


def fill(descriptor: int, data: bytes) -> None:
    while data:
        data = data[os.write(descriptor, data) :]


_ACL = "system.posix_acl_access"


def adopt(descriptor: int, ownership: Ownership) -> None:
    """Set an open file's owner, attributes and mode.

    The mode comes last, since the meaning of its group bits depends on the ACL. The file may have inherited a default
    ACL from the folder, which the original never had.
    """
    found = os.fstat(descriptor)
    if (found.st_uid, found.st_gid) != (ownership.uid, ownership.gid):
        os.fchown(descriptor, ownership.uid, ownership.gid)
    if _ACL in ownership.attributes:
        os.setxattr(descriptor, _ACL, ownership.attributes[_ACL])
    else:
        with contextlib.suppress(OSError):  # the file has no ACL
            os.removexattr(descriptor, _ACL)
    for name, value in ownership.attributes.items():
        if name != _ACL:
            with contextlib.suppress(OSError):  # a label that only the kernel may set; the folder's default applies
                os.setxattr(descriptor, name, value)
    os.fchmod(descriptor, ownership.mode)


def flush(descriptor: int) -> None:
    os.fsync(descriptor)


def rename(source: str, target: str) -> None:
    os.replace(source, target)


def remove(path: str) -> None:
    os.unlink(path)


def make_folder(path: str) -> None:
    os.mkdir(path, 0o755)


def remove_folder(path: str) -> None:
    os.rmdir(path)


def flush_folder(path: str) -> None:
    descriptor = os.open(path, os.O_RDONLY | os.O_DIRECTORY | os.O_CLOEXEC)
    try:
        os.fsync(descriptor)
    finally:
        os.close(descriptor)


def read(path: str, most: int = -1) -> bytes | None:
    """The bytes of a regular file, or the first ``most``; None if there is none. Raises Refusal config-missing if it
    cannot be read, config-invalid if it is to be read whole and is larger than a configuration may be."""
    try:
        with sizes.open_regular_file(path, sizes.CONFIG_LIMIT if most < 0 else None) as file:
            return file.read(most)
    except FileNotFoundError:
        return None
    except sizes.NotRegularFile:
        raise Refusal("config-missing", f"{path} is not a regular file.") from None
    except sizes.FileTooLarge as error:
        do = "Check that atlasdb_config_path and atlasdb_runtime_config_path name the service's configuration files."
        raise Refusal("config-invalid", f"{path} was not read: {error.strerror}.", do) from None
    except OSError as error:
        raise not_readable(path, error) from error


def not_readable(path: str, error: OSError) -> Refusal:
    """The Refusal for a failed read. A broken disk has the code of one that cannot be written to."""
    found = f"{path} cannot be read: {error.strerror}."
    if error.errno == errno.EIO:
        return Refusal("config-not-writable", found, _REMEDIES[errno.EIO])
    return Refusal("config-missing", found)


def peek(path: str, most: int = -1) -> str:
    """What ``read`` gives, as text; empty if there is no such file, or it cannot be read."""
    try:
        return (read(path, most) or b"").decode("utf-8", "replace")
    except Refusal:
        return ""


def changed_at(path: str) -> float:
    """The Unix time when the file at this path was last changed or replaced; 0 if there is no file.

    This uses ctime, because moving an old file into place does not change its mtime.
    """
    try:
        return max(os.stat(path).st_ctime, os.lstat(path).st_ctime)
    except OSError:
        return 0.0


def read_json(path: str, keys: tuple) -> Any:
    """One of the collection's own files; None if there is none. Raises Refusal config-changed if ``keys`` are not in
    it."""
    data = read(path)
    if data is None:
        return None
    try:
        found = json.loads(data)
    except ValueError as error:
        raise Refusal("config-changed", f"{path} is damaged: it is not valid JSON.", _DAMAGED) from error
    if not isinstance(found, dict) or not set(keys) <= set(found):
        raise Refusal("config-changed", f"{path} is damaged: it needs the keys {', '.join(keys)}.", _DAMAGED)
    return found


def prepare(path: str, data: bytes, ownership: Ownership) -> None:
    """Write and sync the temporary file ``path``, replacing any file of that name. A failure leaves no file."""
    try:
        if os.path.lexists(path):
            remove(path)
        descriptor = create(path)
        try:
            fill(descriptor, data)
            adopt(descriptor, ownership)
            flush(descriptor)
        finally:
            os.close(descriptor)
    except OSError as error:
        if os.path.lexists(path):
            remove(path)
        raise not_writable(path, error) from error


@contextlib.contextmanager
def prepared(path: str, data: bytes, ownership: Ownership) -> Iterator[None]:
    """``prepare`` for a block that ends by moving ``path`` into place. A Refusal in the block removes ``path``."""
    prepare(path, data, ownership)
    try:
        yield
    except Refusal:
        discard(path)
        raise


def move(source: str, target: str) -> None:
    """Rename durably within a folder. Raises Refusal config-not-writable."""
    try:
        rename(source, target)
        flush_folder(os.path.dirname(target))
    except OSError as error:
        raise not_writable(target, error) from error


def write(path: str, data: bytes, ownership: Ownership) -> None:
    """Create or replace ``path`` atomically. Raises Refusal config-not-writable, which leaves ``path`` unchanged."""
    unfinished = Beside.unfinished(path)
    prepare(unfinished, data, ownership)
    move(unfinished, path)


def write_json(path: str, value: Mapping) -> None:
    write(path, (json.dumps(value, indent=1, sort_keys=True) + "\n").encode(), private())


def discard(path: str) -> bool:
    """Remove ``path``, and return whether it existed. Raises Refusal config-not-writable."""
    try:
        remove(path)
        flush_folder(os.path.dirname(path))
    except FileNotFoundError:
        return False
    except OSError as error:
        raise not_writable(path, error) from error
    return True


@contextlib.contextmanager
def cleaning_up(warnings: list[str]) -> Iterator[None]:
    """Run a block that the service does not need. A Refusal in it only adds to the ``warnings``."""
    try:
        yield
    except Refusal as refusal:
        warnings.append(f"The clean-up is incomplete: {refusal.found} Fix that, and remove the leftover file.")


def not_writable(path: str, error: OSError) -> Refusal:
    """The Refusal for a failed write."""
    if error.errno in (errno.ENOENT, errno.ENOTDIR):
        return Refusal("config-missing", f"{path} cannot be written: there is no folder {os.path.dirname(path)}.")
    return Refusal("config-not-writable", f"{path} cannot be written: {error.strerror}.", _REMEDIES.get(error.errno))
