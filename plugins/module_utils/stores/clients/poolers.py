# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The clients of a PostgreSQL database behind a pooler: the pooler's clients, and whoever goes past it."""

from __future__ import annotations

import ipaddress
from collections.abc import Sequence
from typing import NamedTuple, TypedDict

from ...addresses import split
from ...look import Ends
from ...proofs import Stamp
from ..session_names import DatabaseServer, Session

GROUP = "postgres_poolers"
PGBOUNCER = "pgbouncer"
_LOCAL_SOCKET = -1


class Pooler(TypedDict, total=False):
    """Where a pooler's clients are seen. The record holds one, so each field names the release that brought it."""

    ports: dict[str, list[int]]
    """The ports that it serves on each of its hosts. Since 0.3.0."""
    idle: list[dict[str, str]]
    """The sessions, by ``user`` and perhaps ``application``, that it may keep though nobody looks. Since 0.3.0."""
    consoles: list[str]
    """The endpoints at which it lists its clients itself, if it does. Since 0.3.0."""
    spare: Pooler
    """The ``ports`` and ``consoles`` of the database's other poolers, which no node is seen to use. Since 0.4.0."""


class Listener(TypedDict):
    """A process that serves on a host's ports, as kvs_sockets_info describes it among its ``servers``."""

    program: str
    ports: list[int]
    onward: list[str]
    beside_postgres: bool


class HostProbe(TypedDict, total=False):
    """What kvs_sockets_info has seen on a ``host`` of the inventory, or why it has ``failed``."""

    host: str
    address: str
    """That in the inventory."""
    failed: str | None
    sockets: list[Ends]
    listening: list[str]
    addresses: list[str]
    taken: Stamp
    pooler: bool
    """Whether the host is one of PostgreSQL's poolers. Only such a one has ``servers``."""
    servers: list[Listener]
    is_local: bool
    """Whether such a host is the controller itself."""


class PoolerHost(NamedTuple):
    """The probe of a host, and the ports that a pooler serves there."""

    probe: HostProbe
    ports: list[int]

    @property
    def processes(self) -> list[Listener]:
        return [one for one in self.probe["servers"] if set(one["ports"]) & set(self.ports)]

    @property
    def is_closed(self) -> bool:
        """Whether something listens on the ports, and the login does not see which process."""
        return not self.processes and any(split(end)[1] in self.ports for end in self.probe["listening"])

    @property
    def clients(self) -> list[Session]:
        """The connections to the pooler, as sessions. Any port of its processes may lead to the database."""
        ports = {*self.ports}.union(*(one["ports"] for one in self.processes))
        ends = [
            (split(one["remote"]), one["local"]) for one in self.probe["sockets"] if split(one["local"])[1] in ports
        ]
        return [{"user": "", "application": "", "address": end[0], "port": end[1], "at": at} for end, at in ends]

    def owns(self, session: Session, server: DatabaseServer) -> bool:
        """Whether ``session`` is the pooler's. It opens sessions at any time, and a probe shows no younger one."""
        if any(is_held_by(one, self.probe, session, server) for one in self.processes):
            return True
        address, seconds = session["address"], session.get("seconds")
        from_there = bool(address) and (address in self.probe["addresses"] or is_loopback(address))
        return from_there and seconds is not None and seconds < server["taken"]["boot"] - self.probe["taken"]["boot"]


class Clients(NamedTuple):
    """The ``sessions``, the ``hosts`` that were looked at, and sentences on those ``unseen``."""

    sessions: list[Session]
    hosts: list[PoolerHost]
    unseen: list[str]


def ports_of(pooler: Pooler) -> dict[str, list[int]]:
    """The ports of ``pooler`` and of its spare ones, by their hosts."""
    own, spare = pooler["ports"], pooler.get("spare", {}).get("ports", {})
    return {host: sorted({*own.get(host, []), *spare.get(host, [])}) for host in {**own, **spare}}


def without_spare_poolers(pooler: Pooler | None) -> Pooler | None:
    """``pooler`` without its spare ones; None if the nodes use none."""
    own = (pooler or Pooler()).copy()
    own.pop("spare", None)
    return own if any(own.values()) else None


def clients_behind(
    pooler: Pooler, told: Sequence[Session], probes: Sequence[HostProbe], server: DatabaseServer
) -> Clients:
    """The sessions among ``told`` that are not the pooler's own, and the connections to the pooler."""
    by_name = {probe["host"]: probe for probe in probes if probe.get("pooler")}
    hosts, unseen = [], []
    for name, ports in ports_of(pooler).items():
        if name not in by_name:
            unseen.append(f"Nobody has looked at the sockets of {name}, where the database has a pooler.")
        elif by_name[name]["failed"]:
            unseen.append(f"{name}, in {GROUP}, could not be looked at: {by_name[name]['failed']}.")
        else:
            hosts.append(PoolerHost(by_name[name], ports))
    unseen += [
        f"The login on {host.probe['host']} is not root, and does not see which process serves port {host.ports[0]}."
        for host in hosts
        if host.is_closed
    ]
    direct = [
        one
        for one in told
        if not any(entry.items() <= one.items() for entry in pooler["idle"])
        and not any(host.owns(one, server) for host in hosts)
    ]
    # One pooler may be the client of the next.
    onward = {split(end) for host in hosts for one in host.processes for end in one["onward"]}
    pooled = [one for host in hosts for one in host.clients if (one["address"], one["port"]) not in onward]
    return Clients(direct + pooled, hosts, unseen)


def is_held_by(process: Listener, probe: HostProbe, session: Session, server: DatabaseServer) -> bool:
    """Whether ``session`` is one that the ``process`` on the host of ``probe`` has opened.

    A local socket has no address to compare. AtlasDB's driver cannot use one, and PgBouncer on the database's host can.
    """
    if session["port"] == _LOCAL_SOCKET:
        may_be_anywhere = not server["address"] or is_loopback(server["address"])
        is_here = process["beside_postgres"] if may_be_anywhere else server["address"] in probe["addresses"]
        return is_here and process["program"] == PGBOUNCER
    return (session["address"], session["port"]) in map(split, process["onward"])


def is_loopback(address: str) -> bool:
    """Whether every host has this address, so that it names none."""
    return ipaddress.ip_address(address).is_loopback
