# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The addresses under which connections from a container's network leave this host.

The kernel's connection tracking knows them. It is asked over netlink (linux/netfilter/nfnetlink_conntrack.h), since not
every kernel shows it in /proc.
"""

from __future__ import annotations

import ipaddress
import socket
import struct
from collections.abc import Iterator

from .sockets import endpoint

_NETFILTER = 12
_GET, _DUMP = 0x0101, 0x0301
_ERROR, _DONE = 2, 3
_MESSAGE = struct.Struct("=IHHII")
_ATTRIBUTE = struct.Struct("=HH")
_FAMILY_BYTES = 4
_ORIGINAL, _REPLY = 1, 2
_ADDRESSES, _PROTOCOL = 1, 2
_NUMBER, _SOURCE_PORT, _TARGET_PORT = 1, 2, 3
_SECONDS = 10


def translations() -> dict[tuple[str, str], str]:
    """For the local and the remote end of each translated TCP connection, the end that the other side sees.

    It is empty if the kernel does not tell this login.
    """
    found = {}
    try:
        for entry in _entries():
            if _attributes(_attributes(entry[_ORIGINAL])[_PROTOCOL])[_NUMBER][0] == socket.IPPROTO_TCP:
                (local, remote), (_server, seen) = _ends(entry[_ORIGINAL]), _ends(entry[_REPLY])
                if seen != local:
                    found[local, remote] = seen
    except OSError:
        return {}
    return found


def _entries() -> Iterator[dict[int, bytes]]:
    with socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, _NETFILTER) as kernel:
        kernel.settimeout(_SECONDS)
        kernel.send(_MESSAGE.pack(_MESSAGE.size + _FAMILY_BYTES, _GET, _DUMP, 1, 0) + bytes(_FAMILY_BYTES))
        while data := kernel.recv(1 << 16):
            while data:
                length, kind = _MESSAGE.unpack_from(data)[:2]
                if kind in (_ERROR, _DONE):
                    return
                yield _attributes(data[_MESSAGE.size + _FAMILY_BYTES:length])
                data = data[_aligned(length):]


def _attributes(data: bytes) -> dict[int, bytes]:
    found = {}
    while data:
        length, kind = _ATTRIBUTE.unpack_from(data)
        found[kind & 0x3FFF] = data[_ATTRIBUTE.size:length]  # the two highest bits are flags
        data = data[_aligned(length):]
    return found


def _aligned(length: int) -> int:
    return (length + 3) & ~3


def _ends(direction: bytes) -> tuple[str, str]:
    """The source and the target of one direction of a connection."""
    parts = _attributes(direction)
    source, target = (str(ipaddress.ip_address(one)) for _kind, one in sorted(_attributes(parts[_ADDRESSES]).items()))
    ports = {kind: int.from_bytes(number, "big") for kind, number in _attributes(parts[_PROTOCOL]).items()}
    return endpoint(source, ports[_SOURCE_PORT]), endpoint(target, ports[_TARGET_PORT])
