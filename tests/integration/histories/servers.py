# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The world's store and TimeLock, behind the interfaces by which the product reaches the real ones."""

from __future__ import annotations

import json
from dataclasses import replace

from support.databases.fake_cassandra import REPLICAS, FakeCassandra

from .product import (
    PUNCH_TABLE,
    CassandraConnection,
    CassandraStore,
    HandoverRecord,
    PunchTimeAndTimestamp,
    Refusal,
    bound,
    bound_rules,
    create_timelock_client,
    interface,
    lock,
    open_store,
    read_pgbouncer_connections,
    require_guard,
    row,
)
from .world import CLOSED, INVALIDATED, NEW_LOGIN, OLD_LOGIN, OPEN, POOLED, POOLER, POSTGRES_SERVER

_PORT_OF_POOLER = 40_000
_IDLE_SECONDS = 600
"""PgBouncer's default server_idle_timeout."""
_IDENTITY = {
    "type": "postgres", "system_identifier": "7", "database": "orders", "database_oid": 1,
    "schema": "public", "table": "_timestamp", "position": 1,
}  # fmt: skip


def list_stand_ins_for_servers(get_world):
    """Return what stands in for each name by which the product connects to a store or to TimeLock."""

    def open_simulated_store(kvs):
        stores = {"postgres": lambda _kvs: Store(get_world()), "cassandra": _StoreOnCassandra}
        return stores.get(kvs["type"], open_store)(kvs)  # The product refuses any other type.

    def connect_to_cassandra(kvs, every_datacentre=False):
        """Only the trial of the service's own login needs every datacentre."""
        cassandra = Cassandra.of(get_world())
        return cassandra.as_the_service(kvs) if every_datacentre else cassandra

    return {
        open_store: open_simulated_store,
        CassandraConnection: connect_to_cassandra,
        read_pgbouncer_connections: _deny_console,
        create_timelock_client: lambda options: TimeLock(get_world(), options["servers"]),
    }


def _deny_console(*_arguments, **_named):
    raise Refusal("kvs-denied", "The login is not among the pooler's stats_users.")


class Store(interface.Store):
    """A store with transactions and a list of sessions, as PostgreSQL is. The rules for a change are the product's."""

    ends_sessions = True

    def __init__(self, world):
        if not world.store_answers:
            raise Refusal(interface.STORE_AWAY, "The store does not answer.")
        self._world = world

    def close(self):
        pass

    def identity(self):
        return {**_IDENTITY, "timeline": self._world.timeline, "table_oid": self._world.table_oid}

    def read(self):
        world = self._world
        if world.store == INVALIDATED:
            return bound.StoreState(bound.INVALIDATED, backup=world.bound)
        return bound.StoreState(bound.ACTIVE, bound=world.bound, guarded=world.store == CLOSED)

    def corroboration(self):
        return [{"source": PUNCH_TABLE, "number": max(number for _at, number in self._world.punches)}]

    def punches(self, times):
        return [
            next((PunchTimeAndTimestamp(*punch) for punch in self._world.punches if punch[0] <= until), None)
            for until in times
        ]

    def punch_rows(self, until):
        return [PunchTimeAndTimestamp(*punch) for punch in self._world.punches if punch[0] <= until]

    def missing_rights(self):
        return []

    def missing_use(self, old, looker):
        return []

    def try_changes(self, trial):
        return None

    def sessions(self):
        world = self._world
        clients = [
            (host.client.configuration.login, f"127.0.1.{host.number}", host.client.pid, host.client.started)
            for host in world.connected
        ]
        if world.setup == POOLED:  # The pooler has one session for all its clients, and keeps it for a while.
            login = OLD_LOGIN if world.old_login_works else NEW_LOGIN
            is_open = world.now < world.last_used + _IDLE_SECONDS
            clients = [(login, world.store_hosts[0].address, _PORT_OF_POOLER, 0)] * is_open
        return [
            {
                "user": login, "application": "PostgreSQL JDBC Driver", "address": address, "port": port,
                "since": "2027-01-15T08:00:00Z", "seconds": world.now - started, "pid": port,
            }
            for login, address, port, started in clients
        ]  # fmt: skip

    def session_view(self):
        entry = POOLER if self._world.setup == POOLED else POSTGRES_SERVER
        server = {"address": POSTGRES_SERVER.partition(":")[0], "entries": [entry], "straight": [POSTGRES_SERVER]}
        return {"complete": True, "server": {**server, "locks": [], "writable_for": None}}

    def _admit(self, guard):
        """Apply the product's rule for the lock, and raise Violation if that admits a run which has lost it."""
        require_guard(self.record(), guard)
        # A plan's note of a TimeLock that is behind has no lock.
        if guard and guard.run_id != self._world.last_to_lock:
            self._world.report_danger("a run that has lost its lock changes the store")

    def _change(self, guard, state, number):
        self._admit(guard)
        before = self.read()
        self._world.change_store(state, number)
        return interface.Change(self.read() != before, before, self.read())

    def invalidate(self, expected_bound, guard):
        if self._world.bound != expected_bound:
            raise bound.another_number(self._world.bound, expected_bound)
        return self._change(guard, INVALIDATED, expected_bound)

    def invalidate_higher(self, expected, guard):
        bound_rules.require_unchanged(self.read(), expected)
        return self._change(guard, INVALIDATED, bound_rules.next_bound(expected, 0, self.record()))

    def restore(self, at_least, guard, raise_only=False, guarded=False):
        before = self.read()
        bound_rules.require_restorable(before, raise_only, guarded)
        state = CLOSED if guarded or before.guarded else OPEN
        return self._change(guard, state, bound_rules.next_bound(before, at_least, self.record()))

    def open_up(self, guard):
        bound_rules.require_openable(self.read())
        return self._change(guard, OPEN, self._world.bound)

    def record(self):
        return self._world.record

    def _write(self, record):
        self._world.change_record(replace(record, document=json.loads(json.dumps(record.document))))
        return self.record()

    def take_lock(self, holder, service, take_over, above=0, planned=None, claim=None):
        if not lock.must_take(self.record(), service, holder["run_id"], take_over, planned):
            return self.record()
        return self._write(lock.taken(self.record(), holder, above, claim))

    def note(self, guard, changes, release):
        if release and lock.is_released_by(self.record(), guard):
            return self.record()
        self._admit(guard)
        return self._write(lock.noted(self.record(), guard, changes, release))

    def login(self, login):
        return interface.LoginState(self._world.old_login_works, not self._world.old_login_works, False, [], [])

    def put_login(self, login, enabled, guard):
        self._admit(guard)
        if enabled:
            bound_rules.require_openable(self.read())
        before, self._world.old_login_works = self._world.old_login_works, enabled
        return interface.LoginChange(before, enabled, [])


class _StoreOnCassandra(CassandraStore):
    def other_ports(self, used):
        """No server of Thrift is simulated."""
        return []


class Cassandra(FakeCassandra):
    """The world's bound and record as rows, on which the product's own store for Cassandra works."""

    def __init__(self, world):
        super().__init__(world.bound)
        self._world = world

    @classmethod
    def of(cls, world):
        world.cassandra = world.cassandra or cls(world)
        return world.cassandra

    def moved_to(self, world):
        self._world = world
        return self

    def _reach(self, *arguments, **named):
        world = self._world
        self.away = [host.address for host in world.store_hosts if not host.serves] if world.store_answers else REPLICAS
        self._follow_clients()
        super()._reach(*arguments, **named)

    def _follow_clients(self):
        bound, self.punches = row.encode(self._world.bound), self._world.punches
        is_live = self._world.store != INVALIDATED
        self.cells.update({row.LIVE: bound} if is_live else {row.LIVE: row.INVALID, row.BACKUP: bound})

    def apply(self, statement, parameters):
        self._follow_clients()
        if not super().apply(statement, parameters):
            return False
        live, backup = (row.decode(self.cells.get(column)) for column in (row.LIVE, row.BACKUP))
        if parameters:
            epoch, holder, document = self.record
            self._world.change_record(HandoverRecord(epoch, holder and json.loads(holder), json.loads(document)))
        else:
            state = INVALIDATED if live is None else OPEN if backup is None else CLOSED
            self._world.change_store(state, live or backup)
        return True

    def define(self, statement):
        super().define(statement)
        self._world.old_login_works = self.may_log_in and bool(self.rights)


def list_sockets(world, host):
    """Return what kvs_sockets_info finds on a ``host`` of Cassandra or of the pooler."""
    clients = [one for one in world.connected if host.endpoint in world.endpoints_of(one)]
    pooler = {"program": "pgbouncer", "ports": [6432], "onward": [f"{host.address}:{_PORT_OF_POOLER}"]}
    return {
        "sockets": [{"local": host.endpoint, "remote": f"127.0.1.{one.number}:{one.client.pid}"} for one in clients],
        "listening": [host.endpoint] * host.serves,
        "addresses": [host.address],
        "servers": [{**pooler, "beside_postgres": False}] * (host.endpoint == POOLER),
    }


class TimeLock:
    """The client of the world's TimeLock. Asking for a namespace creates it."""

    quorum, requests = 2, 1

    def __init__(self, world, urls):
        if not (world.timelock_answers and world.has_timelock):
            raise Refusal("timelock-unreachable", "No server of TimeLock answers.")
        self._world, self.urls, self.leader = world, urls, urls[world.timelock_leader]

    def nodes(self):
        return [
            {
                "url": url, "code": None, "reachable": True, "is_leader": url == self.leader, "clock_ahead": 0,
                "uuid": f"{url} {self._world.timelock_restarts}",
            }
            for url in self.urls
        ]  # fmt: skip

    def namespaces(self):
        return list(self._world.namespaces)

    def find_servers_that_may_be_old(self, _urls):
        return {}

    def ping(self, namespace):
        self._world.namespaces.setdefault(namespace, 0)
        return {"leader": self.leader, "answers": [{"url": url, "leader": self.leader} for url in self.urls]}

    def fresh_timestamp(self, namespace):
        self._world.namespaces[namespace] += 1
        return self._world.namespaces[namespace]

    def fast_forward(self, namespace, timestamp):
        self._world.namespaces[namespace] = max(self._world.namespaces[namespace], timestamp)
