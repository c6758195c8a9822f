# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads the source addresses that NAT gives to connections that leave this host from a container's network.

The kernel's connection tracking knows them. It is asked over netlink (linux/netfilter/nfnetlink_conntrack.h), since not
every kernel shows it in /proc.
"""

from __future__ import annotations

import ipaddress
import socket
import struct
from collections.abc import Iterator

from .sockets import endpoint

_NETLINK_NETFILTER = 12
_CONNTRACK_GET, _DUMP_FLAGS = 0x0101, 0x0301
_NLMSG_ERROR, _NLMSG_DONE = 2, 3
_MESSAGE_HEADER = struct.Struct("=IHHII")
_ATTRIBUTE_HEADER = struct.Struct("=HH")
_FAMILY_BYTES = 4
_TUPLE_ORIGINAL, _TUPLE_REPLY = 1, 2
_TUPLE_IP, _TUPLE_PROTO = 1, 2
_PROTO_NUMBER, _SOURCE_PORT, _TARGET_PORT = 1, 2, 3
_TIMEOUT_SECONDS = 10


def read_nat_translations() -> dict[tuple[str, str], str]:
    """Map the local and remote end of each TCP connection under NAT to the source address that its peer sees.

    The result is empty if this login may not read the kernel's table.
    """
    found = {}
    try:
        for entry in _dump_conntrack_table():
            protocol = _parse_attributes(_parse_attributes(entry[_TUPLE_ORIGINAL])[_TUPLE_PROTO])[_PROTO_NUMBER][0]
            if protocol == socket.IPPROTO_TCP:
                local, remote = _parse_endpoints(entry[_TUPLE_ORIGINAL])
                _server, translated = _parse_endpoints(entry[_TUPLE_REPLY])
                if translated != local:
                    found[local, remote] = translated
    except OSError:
        return {}
    return found


def _dump_conntrack_table() -> Iterator[dict[int, bytes]]:
    with socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, _NETLINK_NETFILTER) as kernel:
        kernel.settimeout(_TIMEOUT_SECONDS)
        header = _MESSAGE_HEADER.pack(_MESSAGE_HEADER.size + _FAMILY_BYTES, _CONNTRACK_GET, _DUMP_FLAGS, 1, 0)
        kernel.send(header + bytes(_FAMILY_BYTES))
        while data := kernel.recv(1 << 16):
            while data:
                length, kind = _MESSAGE_HEADER.unpack_from(data)[:2]
                if kind in (_NLMSG_ERROR, _NLMSG_DONE):
                    return
                yield _parse_attributes(data[_MESSAGE_HEADER.size + _FAMILY_BYTES : length])
                data = data[_align_to_four(length) :]


def _parse_attributes(data: bytes) -> dict[int, bytes]:
    found = {}
    while data:
        length, kind = _ATTRIBUTE_HEADER.unpack_from(data)
        found[kind & 0x3FFF] = data[_ATTRIBUTE_HEADER.size : length]  # the two highest bits are flags
        data = data[_align_to_four(length) :]
    return found


def _align_to_four(length: int) -> int:
    return (length + 3) & ~3


def _parse_endpoints(direction: bytes) -> tuple[str, str]:
    """Return the source and target ``address:port`` of one direction of a tracked connection."""
    parts = _parse_attributes(direction)
    addresses = _parse_attributes(parts[_TUPLE_IP])
    source, target = (str(ipaddress.ip_address(raw)) for _kind, raw in sorted(addresses.items()))
    ports = {kind: int.from_bytes(number, "big") for kind, number in _parse_attributes(parts[_TUPLE_PROTO]).items()}
    return endpoint(source, ports[_SOURCE_PORT]), endpoint(target, ports[_TARGET_PORT])
