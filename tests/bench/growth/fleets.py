# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fleets of any size, which the operation fleet_plan reads as it reads real ones. Stores and TimeLock are in memory."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Any
from unittest import mock

from ansible_collections.atlasdb.timelock.plugins.module_utils.bound import ACTIVE, INVALIDATED, StoreState
from ansible_collections.atlasdb.timelock.plugins.module_utils.operations import fleet_plan
from ansible_collections.atlasdb.timelock.plugins.module_utils.run.operation import Caller, Result
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.interface import Store
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.punch import encode_time_as_punch_key
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.record import HandoverRecord

from unit.plugins.module_utils.planning import fleets as usual

BOUND = 2_000_000
RUN_ID = "20261122T180454Z-1046d7"
SERVICES_OF_A_CASSANDRA = 10


def get_address(number: int, network: int = 10) -> str:
    return f"{network}.{number >> 16}.{number >> 8 & 255}.{number & 255}"


@dataclass
class MemoryStore(Store):
    """The store of the service ``name``: PostgreSQL, or a Cassandra on the host ``cassandra``."""

    name: str
    cassandra: str | None = None
    is_migrated: bool = False
    nodes: list[str] = field(default_factory=list)
    listed: list[Result] = field(default_factory=list)
    skipped: list[list[str]] = field(default_factory=list)

    def close(self) -> None:
        pass

    def identity(self) -> Any:
        if self.cassandra:
            cluster = {"cluster_name": self.cassandra, "host_ids": [self.cassandra]}
            return {"type": "cassandra", **cluster, "keyspace": self.name, "table": "_timestamp", "table_id": self.name}
        return {**usual.IDENTITY, "database": self.name, "database_oid": self.name}

    def read(self) -> StoreState:
        return StoreState(INVALIDATED, backup=BOUND) if self.is_migrated else StoreState(ACTIVE, bound=BOUND)

    def record(self) -> HandoverRecord | None:
        if not self.is_migrated:
            return None
        document: Any = usual.finished(
            service=self.name, namespace=self.name, nodes=self.nodes, sessions_seen=self.nodes, identity=self.identity()
        )
        document["skipped"] = self.skipped
        return HandoverRecord(document.pop("epoch"), document.pop("holder"), document)

    def corroboration(self) -> list[Any]:
        return []

    def rows_at(self, times: list[int], count: int) -> list[Any]:
        timestamp = BOUND + 1 if self.is_migrated else BOUND - 1
        return [[(encode_time_as_punch_key(millis - 1000), timestamp)] for millis in times]

    def missing_rights(self) -> list[Any]:
        return []

    def sessions(self) -> list[Any]:
        return [] if self.cassandra else self.listed

    def session_view(self) -> Any:
        if self.cassandra:
            return {"complete": False, "own": [], "addresses": [self.cassandra], "ports": [9160]}
        return {"complete": True, "server": {"address": "10.0.9.9", "entries": [], "straight": [], "locks": []}}


class Fleet:
    """The services that were added, with all that a plan reads of them."""

    def __init__(self) -> None:
        self.nodes: list[Result] = []
        self.stores: dict[str, MemoryStore] = {}
        self.namespaces: list[str] = []
        self.cassandra_hosts: dict[str, Result] = {}

    def add_service(
        self, nodes: int = 3, sessions: int = 1, is_migrated: bool = False, cassandra: str | None = None
    ) -> list[Result]:
        """Add a healthy service whose ``nodes`` have so many ``sessions`` each, and return those nodes."""
        name = f"service{len(self.stores)}"
        store = self.stores[name] = MemoryStore(name, cassandra, is_migrated)
        if is_migrated:
            self.namespaces.append(name)
        return [self._add_node(store, sessions) for _node in range(nodes)]

    def _add_node(self, store: MemoryStore, sessions: int) -> Result:
        number = len(self.nodes) + 1
        address = get_address(number)
        server = f"{store.cassandra}:9160" if store.cassandra else "10.0.9.9:5432"
        ports = range(1024, 1024 + sessions)

        look = usual.look(number, "timelock" if store.is_migrated else "leader")
        look["config"].update(namespace=store.name, login=store.name)
        look["config"]["shared"].update(namespace=store.name, kvs={"database": store.name, "keyspace": store.name})
        look["probe"]["process"]["sockets"] = [{"local": f"{address}:{port}", "remote": server} for port in ports]
        look["probe"]["process"]["connected"] = [server]
        if not store.is_migrated:
            look["planned"]["diff"] = "--- install before\n+++ install after\n-  leader: {}\n+  timelock: {}\n"
        node = usual.node(number, store.name, host=address, look=look, group=store.name)

        self.nodes.append(node)
        store.nodes.append(node["name"])
        for port in ports:
            self.connect(store, address, port)
        return node

    def connect(self, store: MemoryStore, address: str, port: int, application: str = "PostgreSQL JDBC Driver") -> None:
        """Open a session at the ``store``."""
        if not store.cassandra:
            session = {"user": store.name, "application": application, "address": address, "port": port}
            store.listed.append({**session, "since": "2026-01-01T00:00:00Z", "seconds": 3600.0, "pid": port})
            return
        host, server = store.cassandra, f"{store.cassandra}:9160"
        empty = {"host": host, "address": host, "addresses": [host], "failed": None, "listening": [server]}
        look = self.cassandra_hosts.setdefault(host, {**empty, "sockets": []})
        look["sockets"].append({"local": server, "remote": f"{address}:{port}"})

    def plan(self, **options: Any) -> Result:
        """Return the result of fleet_plan, with the id of a run."""
        stores = [{"service": name, "kvs": _describe_kvs(store)} for name, store in self.stores.items()]
        arguments: Result = {"nodes": self.nodes, "stores": stores, "playing": [node["name"] for node in self.nodes]}
        arguments.update(servers=usual.SERVERS, host_looks=list(self.cassandra_hosts.values()), fresh_timestamps=True)
        with self._as_the_world():
            return {**fleet_plan.fleet_plan(Caller(), **{**arguments, **options}), "run_id": RUN_ID}

    @contextlib.contextmanager
    def _as_the_world(self) -> Iterator[None]:
        with mock.patch.multiple(
            fleet_plan,
            open_store=lambda kvs: self.stores[kvs["database"]],
            create_timelock_client=lambda _params: _TimeLock(),
            inspect_cluster=lambda _client: {"nodes": [], "namespaces": self.namespaces},
        ):
            yield


class _TimeLock:
    urls: tuple[str, ...] = ()

    def find_servers_that_may_be_old(self, _urls: object) -> dict[str, str]:
        return {}

    def ping(self, _namespace: str) -> None:
        pass

    def fresh_timestamp(self, _namespace: str) -> int:
        return 2 * BOUND


def _describe_kvs(store: MemoryStore) -> Result:
    kind = "cassandra" if store.cassandra else "postgres"
    return {"type": kind, "hosts": ["db"], "database": store.name, "user": store.name}


def build_embedded_fleet(services: int) -> Fleet:
    fleet = Fleet()
    for _service in range(services):
        fleet.add_service()
    return fleet


def build_migrated_fleet(services: int) -> Fleet:
    fleet = Fleet()
    for _service in range(services):
        fleet.add_service(is_migrated=True)
    return fleet


def build_mixed_fleet(services: int) -> Fleet:
    """Return a fleet in which every other service is on PostgreSQL, and the rest on several clusters of Cassandra."""
    fleet = Fleet()
    for number in range(services // 2):
        fleet.add_service()
        fleet.add_service(cassandra=get_address(1 + number // SERVICES_OF_A_CASSANDRA, network=172))
    return fleet


def build_busy_timelock(namespaces: int) -> Fleet:
    fleet = build_migrated_fleet(20)
    fleet.namespaces[:0] = [f"other{number}" for number in range(namespaces)]
    return fleet


def build_fleet_with_dependents(services: int) -> Fleet:
    """Return a fleet in which every other service takes its timestamps from the one before."""
    fleet = Fleet()
    for _pair in range(services // 2):
        urls = [f"https://{node['host']}:8080" for node in fleet.add_service()]
        for node in fleet.add_service():
            node["look"]["config"]["shared"]["remote_timestamp_servers"] = urls
    return fleet


def build_wide_service(nodes: int, is_migrated: bool = False) -> Fleet:
    fleet = Fleet()
    fleet.add_service(nodes, sessions=5, is_migrated=is_migrated)
    return fleet


def build_service_with_sessions(sessions: int, cassandra: str | None = None) -> Fleet:
    """Return a service whose store has so many ``sessions``: of its nodes, of a monitor, and of strangers."""
    fleet = Fleet()
    fleet.add_service(sessions=sessions // 6, cassandra=cassandra)
    for port in range(1024, 1024 + sessions // 4):
        fleet.connect(fleet.stores["service0"], "192.0.2.1", port, "monitor")
        fleet.connect(fleet.stores["service0"], "192.0.2.2", port)
    return fleet
