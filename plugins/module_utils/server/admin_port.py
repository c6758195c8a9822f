# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Chooses the address of a TimeLock server's admin port, which has no TLS or login. Standard library, Python 3.9."""

from __future__ import annotations

import ipaddress
import re
import socket
from typing import NamedTuple

LOOPBACK = "127.0.0.1"
ALL_INTERFACES = "0.0.0.0"
"""Dropwizard's default bind address. It is written as no ``bindHost``, so that naming it restarts no server."""

_ADMIN_CONNECTORS_BLOCK = re.compile(r"^( *)adminConnectors:.*(?:\n\1[- ].*)*", re.MULTILINE)
_BIND_HOST = re.compile(r"""^[^#\n]*\bbindHost: *["']?([\w.:%-]+)""", re.MULTILINE)


class AdminPortBinding(NamedTuple):
    """The ``address`` on which a TimeLock server's admin port is to listen.

    It ``is_left_open`` if it is only the server's present one, and not loopback. ``problem`` is why it cannot be bound.
    """

    address: str
    is_left_open: bool = False
    problem: str | None = None


def choose_admin_address(configuration: str, wanted: str | None) -> AdminPortBinding:
    """Choose the admin port's bind address: ``wanted``, else the one in the ``configuration`` text, else loopback."""
    if wanted:
        return AdminPortBinding(wanted, problem=_find_bind_error(wanted))
    connectors = _ADMIN_CONNECTORS_BLOCK.search(configuration)
    if not connectors:
        return AdminPortBinding(LOOPBACK)
    bound = _BIND_HOST.search(connectors.group())
    address = bound.group(1) if bound else ALL_INTERFACES
    return AdminPortBinding(address, is_left_open=not _is_loopback(address))


def _is_loopback(address: str) -> bool:
    try:
        return ipaddress.ip_address(address).is_loopback
    except ValueError:
        return address == "localhost"


def _find_bind_error(address: str) -> str | None:
    try:
        family, kind, _protocol, _name, socket_address = socket.getaddrinfo(address, 0, type=socket.SOCK_STREAM)[0]
        with socket.socket(family, kind) as test_socket:
            test_socket.bind(socket_address)
    except OSError as error:
        return error.strerror
    except ValueError:
        return "it is not a valid host name"
    return None
