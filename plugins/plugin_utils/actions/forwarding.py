# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the routes share that forward each connection.

Libraries connect to a port of the loopback network, which takes connections of this process alone, and keep the
server's name for its certificate.
"""

from __future__ import annotations

import os
import socket
import stat
import threading
from collections.abc import Callable, Hashable
from contextlib import suppress

SILENT_SECONDS, SILENCES = 3, 3
"""The keepalive interval and count after which a route is lost. Without them a connection could wait forever."""
END_SECONDS = 2.0
"""How long a connection that is closed here may take to close at the other end."""
_LOCAL = "127.0.0.1"

Carrier = Callable[[socket.socket], None]
"""Forwards a connection. That is closed when it returns, as a server that goes down would close it."""


class Listeners:
    """A local port for each place that is connected to."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._listeners: dict[Hashable, socket.socket] = {}

    def end_of(self, place: Hashable, carry: Carrier) -> tuple[str, int]:
        """The address and port for ``place``. Each connection there goes to ``carry``, in a thread of its own."""
        with self._lock:
            if place not in self._listeners:
                listener = self._listeners[place] = socket.create_server((_LOCAL, 0))
                threading.Thread(target=_serve, args=(listener, carry), daemon=True).start()
            address, port = self._listeners[place].getsockname()
            return address, port

    def close(self) -> None:
        for listener in self._listeners.values():
            # Without a shutdown, a closed listener keeps accepting in its thread.
            with suppress(OSError):
                listener.shutdown(socket.SHUT_RDWR)
            listener.close()


def _serve(listener: socket.socket, carry: Carrier) -> None:
    while True:
        try:
            end, peer = listener.accept()
        except OSError:
            return
        threading.Thread(target=_admit, args=(end, peer, carry), daemon=True).start()


def _admit(end: socket.socket, peer: tuple[str, int], carry: Carrier) -> None:
    with end, suppress(OSError):
        if _is_ours(peer):
            carry(end)


def _is_ours(peer: tuple[str, int]) -> bool:
    """Whether the connection from ``peer`` comes from this process. Any local user can connect to a local port."""
    for name in os.listdir("/dev/fd"):
        with suppress(OSError):
            if stat.S_ISSOCK(os.fstat(int(name)).st_mode):
                with socket.socket(fileno=os.dup(int(name))) as one:
                    if one.getsockname() == peer:
                        return True
    return False
