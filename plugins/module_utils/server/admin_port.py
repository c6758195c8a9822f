# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The address of a server's admin port, which has no TLS and no login. Standard library, Python 3.8."""

from __future__ import annotations

import ipaddress
import re
import socket
from typing import NamedTuple

LOOPBACK = "127.0.0.1"
EVERYWHERE = "0.0.0.0"
"""Dropwizard's default. It is written as no ``bindHost``, so that naming it restarts no server."""

_CONNECTORS = re.compile(r"^( *)adminConnectors:.*(?:\n\1[- ].*)*", re.MULTILINE)
_BIND_HOST = re.compile(r"""^[^#\n]*\bbindHost: *["']?([\w.:%-]+)""", re.MULTILINE)


class AdminPort(NamedTuple):
    """The ``address`` that a server is to have; whether that is only what it had, and open; why it cannot be bound."""

    address: str
    is_left_open: bool = False
    problem: str | None = None


def admin_port(configuration: str, wanted: str | None) -> AdminPort:
    """The address ``wanted``, else that in the text of the server's ``configuration``, else loopback."""
    if wanted:
        return AdminPort(wanted, problem=_cannot_bind(wanted))
    connectors = _CONNECTORS.search(configuration)
    if not connectors:
        return AdminPort(LOOPBACK)
    bound = _BIND_HOST.search(connectors.group())
    address = bound.group(1) if bound else EVERYWHERE
    return AdminPort(address, is_left_open=not _is_loopback(address))


def _is_loopback(address: str) -> bool:
    try:
        return ipaddress.ip_address(address).is_loopback
    except ValueError:
        return address == "localhost"


def _cannot_bind(address: str) -> str | None:
    try:
        family, kind, _protocol, _name, place = socket.getaddrinfo(address, 0, type=socket.SOCK_STREAM)[0]
        with socket.socket(family, kind) as trial:
            trial.bind(place)
    except OSError as error:
        return error.strerror
    except ValueError:
        return "it is no host name"
    return None
