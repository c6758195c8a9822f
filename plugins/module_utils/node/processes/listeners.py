# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The processes that serve on a host's ports, and the connections that they have opened themselves."""

from __future__ import annotations

import os
from typing import NamedTuple

from ...refusal import Refusal
from .procfs import Processes
from .sockets import Sockets, Table, Waiting, look

_POSTGRES = ("postgres:", "postmaster")
"""How the names of a server's processes begin."""

_INIT = 1
"""With socket units, systemd holds the listeners of many servers, and serves none of them."""


class Server(NamedTuple):
    """One process. ``onward`` are the local ends of the connections that it has opened. Only one that runs
    ``beside_postgres`` can have others, by a local socket.
    """

    program: str
    ports: list[int]
    onward: list[str]
    beside_postgres: bool


def probe_with_servers(sockets: Sockets, ports: list[int], waiting: Waiting) -> tuple[dict[str, object], float]:
    """As sockets.look, with the ``servers`` on ``ports``, and with the sockets on all the ports that these serve."""
    _seen, looked_at = look(sockets, ports, waiting)
    found = servers(Processes(), sockets.table(), ports)
    wider = sorted({*ports}.union(*(one.ports for one in found))) if ports else []
    seen, _later = look(sockets, wider, Waiting(0.0, [], []))
    return {**seen, "servers": [one._asdict() for one in found]}, looked_at


def servers(processes: Processes, table: Table, ports: list[int]) -> list[Server]:
    """The processes that serve on one of ``ports``, or on any port if there are none, as far as the login sees them.

    After a reload, a proxy's old process keeps its clients and listens no more. It still counts.
    """
    served = {one.inode: one.port for one in table.listening}
    listeners = set(served)
    served.update({one.inode: one.port for one in table.incoming(list(set(served.values())))})
    outgoing = {one.inode: one.local for one in table.outgoing()}
    beside_postgres = any(os.path.basename(processes.program(pid)).startswith(_POSTGRES) for pid in processes.pids())
    found = []
    for pid in sorted(set(processes.pids()) - {_INIT}):
        try:
            inodes = processes.sockets(pid)
        except Refusal:
            continue
        own = {served[inode] for inode in inodes if inode in served}
        onward = sorted(outgoing[inode] for inode in inodes if inode in outgoing)
        if own and (not ports or own & set(ports)) and (onward or inodes & listeners):
            found.append(Server(os.path.basename(processes.program(pid)), sorted(own), onward, beside_postgres))
    return found
