# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Enters the network namespace and the root directory of another process. Only root can."""

from __future__ import annotations

import contextlib
import functools
import os
import re
from collections.abc import Iterator
from typing import Any

from ..files import disk
from ..files.file_view import ProcessFileView
from .procfs import Processes

_CLONE_NEWNET = 0x40000000
_LAZY_GLIBC_LIBRARIES = ("libnss_files.so.2", "libnss_dns.so.2", "libgcc_s.so.1")
"""The libraries that glibc loads at first use: for the hosts file and DNS before 2.34, and to end a thread."""
_NSSWITCH_HOSTS_LINE = re.compile(r"(?m)^\s*hosts:([^#\n]*)")
_RESOLVER_VARIABLES = ("LOCALDOMAIN", "RES_OPTIONS", "HOSTALIASES")


def enter_namespaces(pid: int) -> None:
    """Switch this process for good to the network namespace, root directory and name resolution of ``pid``.

    Raises OSError.
    """
    processes = Processes()
    view = ProcessFileView(processes, pid)
    if processes.is_apart(pid, "net"):
        with open(f"/proc/{pid}/ns/net", "rb") as network:
            _set_network_namespace(network.fileno())
    if not view.has_own_root_or_mounts:
        return
    _open_fd_folder(os.getpid())
    libc = _preload_libc() if view.has_own_root else None
    os.chroot(processes.root_folder(pid))
    if libc is not None:
        _reset_resolver(libc)


def _reset_resolver(libc: Any) -> None:
    """Reset glibc's name resolution after a chroot, so that it forgets the host's sources, cache and DNS servers.

    musl remembers none of them.
    """
    listed = _NSSWITCH_HOSTS_LINE.search(disk.peek("/etc/nsswitch.conf", 1 << 16))
    # Any other source is a library of the image, which does not fit our C library and must not run as root.
    sources = [word for word in (listed[1].split() if listed else []) if word in ("files", "dns")]
    for name in _RESOLVER_VARIABLES:
        os.environ.pop(name, None)
    with contextlib.suppress(AttributeError):
        libc["__nss_configure_lookup"](b"hosts", " ".join(sources or ["files", "dns"]).encode())
        libc["__res_init"]()


def get_descriptor_path(descriptor: int) -> str:
    """Return a path to an open file descriptor.

    Where /proc is a container's and lacks this process, this changes the working directory.
    """
    if os.path.exists("/proc/self/fd"):
        return f"/proc/self/fd/{descriptor}"
    os.fchdir(_open_fd_folder(os.getpid()))
    return str(descriptor)


@functools.cache
def _open_fd_folder(pid: int) -> int:
    return os.open(f"/proc/{pid}/fd", os.O_RDONLY | os.O_DIRECTORY)


@contextlib.contextmanager
def enter_netns_temporarily(pid: int) -> Iterator[None]:
    """Put the calling thread into the network namespace of ``pid`` for the ``with`` block. Raises OSError."""
    with open("/proc/self/ns/net", "rb") as original, open(f"/proc/{pid}/ns/net", "rb") as target:
        _set_network_namespace(target.fileno())
        try:
            yield
        finally:
            _set_network_namespace(original.fileno())


def _set_network_namespace(network: int) -> None:
    # Python has os.setns since 3.12.
    ctypes = _import_ctypes()
    if ctypes.CDLL(None, use_errno=True).setns(network, _CLONE_NEWNET):
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))


def _preload_libc() -> Any:
    """Load and return the C library, with its lazily loaded parts, before a chroot into a container.

    It would otherwise look for these parts in the container's files later.
    """
    ctypes = _import_ctypes()
    for name in _LAZY_GLIBC_LIBRARIES:
        with contextlib.suppress(OSError):  # this C library has no such part
            ctypes.CDLL(name)
    return ctypes.CDLL(None)


def _import_ctypes() -> Any:
    """Import and return ctypes, which is slow to import. Raises OSError if this Python lacks it."""
    try:
        import ctypes
    except ImportError as error:
        raise OSError(0, "this Python has no ctypes") from error
    return ctypes
