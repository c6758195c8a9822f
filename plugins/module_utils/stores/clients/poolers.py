# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the clients of a PostgreSQL database that has a connection pooler: the pooler's, and those that bypass it."""

from __future__ import annotations

import ipaddress
from collections import Counter
from collections.abc import Sequence
from typing import NamedTuple, TypedDict

from ...addresses import split
from ...proofs import Stamp
from ...snapshot import SocketEndpoints
from ..session_names import ServerEndpointsAndLocks, StoreSession

POOLER_GROUP = "postgres_poolers"
PGBOUNCER = "pgbouncer"
_UNIX_SOCKET_PORT = -1


class Pooler(TypedDict, total=False):
    """A database's connection pooler, described by the hosts, ports and admin consoles that show its clients.

    The record holds one, so each field names the release that brought it.
    """

    ports: dict[str, list[int]]
    """The ports that the pooler serves on each of its hosts. Since 0.3.0."""
    idle: list[dict[str, str]]
    """The sessions, by ``user`` and perhaps ``application``, that the pooler may keep open unchecked. Since 0.3.0."""
    consoles: list[str]
    """The endpoints of the pooler's admin consoles, which list its clients, if it has any. Since 0.3.0."""
    spare: Pooler
    """The ``ports`` and ``consoles`` of the database's other poolers, which no node is seen to use. Since 0.4.0."""


class ListenerProcessInfo(TypedDict):
    """A process that listens on a host's ports, with its outgoing connections, as kvs_sockets_info reports it."""

    program: str
    ports: list[int]
    onward: list[str]
    beside_postgres: bool


class HostSocketSnapshot(TypedDict, total=False):
    """The sockets that kvs_sockets_info has read on a ``host`` of the inventory, or the reason why it ``failed``."""

    host: str
    address: str
    """The host's address in the inventory."""
    failed: str | None
    sockets: list[SocketEndpoints]
    listening: list[str]
    addresses: list[str]
    taken: Stamp
    pooler: bool
    """Whether the host is one of PostgreSQL's poolers. Only such a one has ``servers``."""
    servers: list[ListenerProcessInfo]
    is_local: bool
    """Whether this pooler host is the controller itself."""


class PoolerHost(NamedTuple):
    """A host of a connection pooler: the snapshot of its sockets, and the ports that the pooler serves there."""

    snapshot: HostSocketSnapshot
    ports: list[int]

    @property
    def pooler_processes(self) -> list[ListenerProcessInfo]:
        return [process for process in self.snapshot["servers"] if set(process["ports"]) & set(self.ports)]

    @property
    def has_unidentified_listener(self) -> bool:
        """Whether a process listens on the pooler's ports, but the login on that host cannot see which one."""
        return not self.pooler_processes and any(split(end)[1] in self.ports for end in self.snapshot["listening"])

    @property
    def client_sessions(self) -> list[StoreSession]:
        """The client connections to the pooler, as sessions. Any port of its processes may lead to the database."""
        ports = {*self.ports}.union(*(process["ports"] for process in self.pooler_processes))
        ends = [
            (split(socket["remote"]), socket["local"])
            for socket in self.snapshot["sockets"]
            if split(socket["local"])[1] in ports
        ]
        return [
            {"user": "", "application": "", "address": end[0], "port": end[1], "at": local_end}
            for end, local_end in ends
        ]

    def owns_session(self, session: StoreSession, server: ServerEndpointsAndLocks) -> bool:
        """Return whether a database ``session`` belongs to the pooler on this host.

        A pooler opens sessions at any time, so one from this host that is newer than the snapshot counts too.
        """
        if any(is_session_opened_by(process, self.snapshot, session, server) for process in self.pooler_processes):
            return True
        address, seconds = session["address"], session.get("seconds")
        is_from_host = bool(address) and (address in self.snapshot["addresses"] or is_loopback(address))
        return (
            is_from_host and seconds is not None and seconds < server["taken"]["boot"] - self.snapshot["taken"]["boot"]
        )


class DatabaseClients(NamedTuple):
    """The clients of a database behind a pooler, the pooler hosts that were read, and what could not be checked."""

    sessions: list[StoreSession]
    hosts: list[PoolerHost]
    unseen: list[str]


def collect_pooler_ports(pooler: Pooler) -> dict[str, list[int]]:
    """Return, by host, the ports of all of a database's connection poolers, including those that no node uses."""
    own, spare = pooler["ports"], pooler.get("spare", {}).get("ports", {})
    return {host: sorted({*own.get(host, []), *spare.get(host, [])}) for host in {**own, **spare}}


def exclude_unused_poolers(pooler: Pooler | None) -> Pooler | None:
    """Return the description of a database's poolers without those that no node uses; None if none is left."""
    own = (pooler or Pooler()).copy()
    own.pop("spare", None)
    return own if any(own.values()) else None


def resolve_pooled_clients(
    pooler: Pooler,
    sessions: Sequence[StoreSession],
    snapshots: Sequence[HostSocketSnapshot],
    server: ServerEndpointsAndLocks,
) -> DatabaseClients:
    """Return a database's real clients: its ``sessions``, with the pooler's own replaced by the pooler's clients."""
    by_name = {snapshot["host"]: snapshot for snapshot in snapshots if snapshot.get("pooler")}
    hosts, unseen = [], []
    for name, ports in collect_pooler_ports(pooler).items():
        if name not in by_name:
            unseen.append(f"The run has not checked the connections on {name}, which runs a pooler for the database.")
        elif by_name[name]["failed"]:
            unseen.append(f"The run could not check {name}, in {POOLER_GROUP}: {by_name[name]['failed']}.")
        else:
            hosts.append(PoolerHost(by_name[name], ports))
    unseen += [
        f"The run is not root on {host.snapshot['host']}, so it cannot see which process has port {host.ports[0]}."
        for host in hosts
        if host.has_unidentified_listener
    ]
    direct = [
        session
        for session in sessions
        if not any(entry.items() <= session.items() for entry in pooler["idle"])
        and not any(host.owns_session(session, server) for host in hosts)
    ]
    relayed = _find_relaying_endpoints(hosts, sessions)
    clients = [client for host in hosts for client in host.client_sessions]
    pooled = [client for client in clients if (client["address"], client["port"]) not in relayed]
    return DatabaseClients(direct + pooled, hosts, unseen)


def _find_relaying_endpoints(
    hosts: Sequence[PoolerHost], sessions: Sequence[StoreSession]
) -> set[tuple[str, int | None]]:
    """Return the source address and port of each connection by which one pooler may be the client of the next.

    Linux gives one source port to connections with different destinations. So a pooler's session in the database may
    have the very address and port of a client on the pooler's host, and must not hide that client.
    """
    processes = [process for host in hosts for process in host.pooler_processes]
    onward: Counter[tuple[str, int | None]] = Counter(split(end) for process in processes for end in process["onward"])
    to_database = Counter((session["address"], session["port"]) for session in sessions)
    return set(onward - to_database)


def is_session_opened_by(
    process: ListenerProcessInfo, snapshot: HostSocketSnapshot, session: StoreSession, server: ServerEndpointsAndLocks
) -> bool:
    """Return whether a database ``session`` was opened by ``process``, on the host of ``snapshot``.

    A local socket has no address to compare. AtlasDB's driver cannot use one, and PgBouncer on the database's host can.
    """
    if session["port"] == _UNIX_SOCKET_PORT:
        may_be_anywhere = not server["address"] or is_loopback(server["address"])
        is_here = process["beside_postgres"] if may_be_anywhere else server["address"] in snapshot["addresses"]
        return is_here and process["program"] == PGBOUNCER
    return (session["address"], session["port"]) in map(split, process["onward"])


def is_loopback(address: str) -> bool:
    """Return whether ``address`` is a loopback address, which every host has and which so identifies none."""
    return ipaddress.ip_address(address).is_loopback
