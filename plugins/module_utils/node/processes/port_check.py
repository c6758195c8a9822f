# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds out whether a process answers at its listening ports, whatever protocol they speak.

The kernel completes a connection to a listening port by itself, so that shows nothing of the process. This check sends
no byte, and closes its own half. Only a process that has accepted the connection can then greet it, or close it too.
"""

from __future__ import annotations

import contextlib
import socket
import time
from collections.abc import Iterable

from ...addresses import split
from .sockets import Socket

_LOOPBACK_FOR = {"0.0.0.0": "127.0.0.1", "::": "::1"}
_SHORTEST_WAIT_SECONDS = 0.05


def ask_ports(listeners: Iterable[Socket], timeout: float) -> dict[int, bool]:
    """Return by port whether it answers within ``timeout`` seconds. A port that cannot be asked is left out."""
    answers, connections = {}, {}
    with contextlib.ExitStack() as stack:
        for listener in {one.port: one for one in listeners}.values():
            try:
                connections[listener] = stack.enter_context(_connect(listener, timeout))
            except OSError:
                if listener.unaccepted:  # Its queue is full. Otherwise a firewall is in the way.
                    answers[listener.port] = False
        deadline = time.monotonic() + timeout
        for listener, connection in connections.items():
            remaining = max(deadline - time.monotonic(), _SHORTEST_WAIT_SECONDS)
            answers[listener.port] = _is_answered(connection, listener, remaining)
    return answers


def _connect(listener: Socket, timeout: float) -> socket.socket:
    address, port = split(listener.local)
    if address == "::":  # Java listens there for both families, also on a host without an address of IPv6.
        with contextlib.suppress(ConnectionRefusedError):
            return socket.create_connection(("127.0.0.1", port), timeout)
    return socket.create_connection((_LOOPBACK_FOR.get(address, address), port), timeout)


def _is_answered(connection: socket.socket, listener: Socket, timeout: float) -> bool:
    connection.settimeout(timeout)
    try:
        connection.shutdown(socket.SHUT_WR)
        connection.recv(1)
    except socket.timeout:
        return False
    except OSError:
        # A reset is the process's own way to close, unless the process has ended.
        with contextlib.suppress(OSError), _connect(listener, timeout):
            return True
        return False
    return True
