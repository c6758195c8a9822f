# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Local listening ports for the routes that tunnel connections through SSH or Kubernetes.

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

KEEPALIVE_SECONDS, KEEPALIVE_COUNT = 3, 3
"""The keepalive interval and count after which a route is lost. Without them a connection could wait forever."""
CLOSE_TIMEOUT_SECONDS = 2.0
"""How many seconds a tunnelled connection that is closed locally may take to close at the remote end."""
_LOOPBACK_ADDRESS = "127.0.0.1"

ConnectionForwarder = Callable[[socket.socket], None]
"""A function that forwards an accepted local connection to its destination.

The socket is closed when it returns, as a server that goes down would close it.
"""


class LoopbackListeners:
    """Listening sockets on the loopback address, one for each remote destination that is tunnelled to."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._listeners: dict[Hashable, socket.socket] = {}

    def ensure_listener(self, destination: Hashable, forwarder: ConnectionForwarder) -> tuple[str, int]:
        """Return the local address and port that lead to ``destination``, and start listening there on first use.

        Each connection there goes to ``forwarder``, in a thread of its own.
        """
        with self._lock:
            if destination not in self._listeners:
                listener = self._listeners[destination] = socket.create_server((_LOOPBACK_ADDRESS, 0))
                threading.Thread(target=_accept_connections, args=(listener, forwarder), daemon=True).start()
            address, port = self._listeners[destination].getsockname()
            return address, port

    def close(self) -> None:
        for listener in self._listeners.values():
            # Without a shutdown, a closed listener keeps accepting in its thread.
            with suppress(OSError):
                listener.shutdown(socket.SHUT_RDWR)
            listener.close()


def _accept_connections(listener: socket.socket, forwarder: ConnectionForwarder) -> None:
    while True:
        try:
            client, peer = listener.accept()
        except OSError:
            return
        threading.Thread(target=_forward_if_from_this_process, args=(client, peer, forwarder), daemon=True).start()


def _forward_if_from_this_process(client: socket.socket, peer: tuple[str, int], forwarder: ConnectionForwarder) -> None:
    with client, suppress(OSError):
        if _is_from_this_process(peer):
            forwarder(client)


def _is_from_this_process(peer: tuple[str, int]) -> bool:
    """Whether the connection from ``peer`` comes from this process. Any local user can connect to a local port."""
    for name in os.listdir("/dev/fd"):
        with suppress(OSError):
            if stat.S_ISSOCK(os.fstat(int(name)).st_mode):
                with socket.socket(fileno=os.dup(int(name))) as own_socket:
                    if own_socket.getsockname() == peer:
                        return True
    return False
