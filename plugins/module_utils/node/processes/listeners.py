# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the processes that serve on a host's ports, and the outgoing connections that they have opened."""

from __future__ import annotations

import os
from typing import NamedTuple

from ...refusal import Refusal
from .procfs import Processes
from .sockets import Sockets, Table, Waiting, look

_POSTGRES_NAME_PREFIXES = ("postgres:", "postmaster")
"""How the names of a PostgreSQL server's processes begin."""

_INIT_PID = 1
"""The pid of systemd, which with socket units holds the listeners of many servers, and serves none of them."""


class ServerProcess(NamedTuple):
    """A process that serves on TCP ports, such as a pooler or a proxy, with its outgoing connections.

    ``onward`` are the local ends of those connections. Only a process that runs ``beside_postgres`` can have others, by
    a local socket.
    """

    program: str
    ports: list[int]
    onward: list[str]
    beside_postgres: bool


def inspect_sockets_and_servers(
    sockets: Sockets, ports: list[int], waiting: Waiting
) -> tuple[dict[str, object], float]:
    """Return a snapshot of the server processes that listen on ``ports`` and of their sockets, and when it was read.

    The sockets are those on all ports of these processes.

    It waits and returns as ``sockets.look`` does, and adds the key ``servers``.
    """
    _first, read_at = look(sockets, ports, waiting)
    found = find_server_processes(Processes(), sockets.table(), ports)
    wider = sorted({*ports}.union(*(server.ports for server in found))) if ports else []
    snapshot, _later = look(sockets, wider, Waiting(0.0, [], []))
    return {**snapshot, "servers": [server._asdict() for server in found]}, read_at


def find_server_processes(processes: Processes, table: Table, ports: list[int]) -> list[ServerProcess]:
    """Return the processes that serve on one of ``ports``, or on any if it is empty, as far as the login sees them.

    After a reload, a proxy's old process keeps its clients and listens no more. It still counts.
    """
    served = {socket.inode: socket.port for socket in table.listening}
    listeners = set(served)
    served.update({socket.inode: socket.port for socket in table.incoming(list(set(served.values())))})
    outgoing = {socket.inode: socket.local for socket in table.outgoing()}
    beside_postgres = any(
        os.path.basename(processes.program(pid)).startswith(_POSTGRES_NAME_PREFIXES) for pid in processes.pids()
    )
    found = []
    for pid in sorted(set(processes.pids()) - {_INIT_PID}):
        try:
            inodes = processes.sockets(pid)
        except Refusal:
            continue
        own = {served[inode] for inode in inodes if inode in served}
        onward = sorted(outgoing[inode] for inode in inodes if inode in outgoing)
        if own and (not ports or own & set(ports)) and (onward or inodes & listeners):
            found.append(ServerProcess(os.path.basename(processes.program(pid)), sorted(own), onward, beside_postgres))
    return found
