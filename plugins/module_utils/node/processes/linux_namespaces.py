# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Enter the network and the files of another process. Only root can."""

from __future__ import annotations

import contextlib
import functools
import os
import re
from collections.abc import Iterator
from typing import Any

from ..files import disk
from ..files.file_view import FileView
from .procfs import Processes

_CLONE_NEWNET = 0x40000000
_LOADED_LATE = ("libnss_files.so.2", "libnss_dns.so.2", "libgcc_s.so.1")
"""What glibc loads at its first use: for the hosts file and DNS before version 2.34, and to end a thread."""
_SOURCES = re.compile(r"(?m)^\s*hosts:([^#\n]*)")
_RESOLVER_VARIABLES = ("LOCALDOMAIN", "RES_OPTIONS", "HOSTALIASES")


def enter(pid: int) -> None:
    """Take the network, the root directory and the names of ``pid`` for good, where they are not ours.

    Raises OSError.
    """
    processes = Processes()
    view = FileView(processes, pid)
    if processes.is_apart(pid, "net"):
        with open(f"/proc/{pid}/ns/net", "rb") as network:
            _join(network.fileno())
    if not view.is_apart:
        return
    _descriptors(os.getpid())
    libc = _libc() if view.has_own_root else None
    os.chroot(processes.root_folder(pid))
    if libc is not None:
        _resolve_as_here(libc)


def _resolve_as_here(libc: Any) -> None:
    """Have glibc forget the host's sources of names, its cache and its servers. musl remembers none of them."""
    listed = _SOURCES.search(disk.peek("/etc/nsswitch.conf", 1 << 16))
    # Any other source is a library of the image, which does not fit our C library and must not run as root.
    sources = [word for word in (listed[1].split() if listed else []) if word in ("files", "dns")]
    for name in _RESOLVER_VARIABLES:
        os.environ.pop(name, None)
    with contextlib.suppress(AttributeError):
        libc["__nss_configure_lookup"](b"hosts", " ".join(sources or ["files", "dns"]).encode())
        libc["__res_init"]()


def path_of_descriptor(descriptor: int) -> str:
    """A path for an open file. Where /proc is a container's and lacks us, this changes the working directory."""
    if os.path.exists("/proc/self/fd"):
        return f"/proc/self/fd/{descriptor}"
    os.fchdir(_descriptors(os.getpid()))
    return str(descriptor)


@functools.lru_cache(maxsize=None)
def _descriptors(pid: int) -> int:
    return os.open(f"/proc/{pid}/fd", os.O_RDONLY | os.O_DIRECTORY)


@contextlib.contextmanager
def network_of(pid: int) -> Iterator[None]:
    """The calling thread is in the network of ``pid`` within the block. Raises OSError."""
    with open("/proc/self/ns/net", "rb") as ours, open(f"/proc/{pid}/ns/net", "rb") as its:
        _join(its.fileno())
        try:
            yield
        finally:
            _join(ours.fileno())


def _join(network: int) -> None:
    # Python has os.setns since 3.12.
    ctypes = _ctypes()
    if ctypes.CDLL(None, use_errno=True).setns(network, _CLONE_NEWNET):
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))


def _libc() -> Any:
    """The C library, with all that it would otherwise look for in a container's files later."""
    ctypes = _ctypes()
    for name in _LOADED_LATE:
        with contextlib.suppress(OSError):  # this C library has no such part
            ctypes.CDLL(name)
    return ctypes.CDLL(None)


def _ctypes() -> Any:
    """It is slow to import, and a small Python may lack it."""
    try:
        import ctypes
    except ImportError as error:
        raise OSError(0, "this Python has no ctypes") from error
    return ctypes
