# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The store on a real Cassandra: what it says of every state, what it leaves, and what it makes of lost answers."""

from __future__ import annotations

import asyncio
import contextlib
import functools
import hashlib
import itertools
import os
import socket
import ssl
import subprocess
import sys
import threading
import time
import uuid
from concurrent.futures import Future, ThreadPoolExecutor
from pathlib import Path
from types import SimpleNamespace

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.bound import LARGEST_BOUND
from ansible_collections.atlasdb.timelock.plugins.module_utils.findings import REFUSAL
from ansible_collections.atlasdb.timelock.plugins.module_utils.proofs import Guard
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.plugins.module_utils.route import get_current_route
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores import interface
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.cassandra import (
    connection as cassandra_connection,
    record as cassandra_record,
    row as cassandra_row,
    store as cassandra,
    thrift as cassandra_thrift,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.cassandra.row import encode
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.clients.sessions import StoreHosts, sessions_of
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.interface import INVALIDATE, Trial
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.opening import open_store
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.punch import (
    PunchTimeAndTimestamp,
    encode_time_as_punch_key,
)

from lab import ports
from lab.cassandra import certificates, distribution
from lab.cassandra.cluster import Cassandra
from support.databases import documented_rights, documented_statements, store_contract
from support.databases.store_contract import HOLDER, Contract, at_once
from support.databases.stores import opened, refused
from support.machine import cassandra_here

__all__ = ["opened"]

driver = pytest.importorskip("cassandra")
ConnectionShutdown = pytest.importorskip("cassandra.connection").ConnectionShutdown
ServerError = pytest.importorskip("cassandra.protocol").ServerError
SimpleStatement = pytest.importorskip("cassandra.query").SimpleStatement
is_long = pytest.mark.long("cassandra")

KEYSPACE = "Orders"
V, W = 1_010_000, 3_010_007
VX, WX = f"0x{encode(V).hex()}", f"0x{encode(W).hex()}"


class Service:
    """A keyspace with AtlasDB's table, on a cluster of one node, as its service and its superuser see it."""

    def __init__(self, cluster: Cassandra, keyspace: str):
        self.cluster = cluster
        self.keyspace = keyspace
        self.password = cluster.create_keyspace(keyspace)
        cluster.create_timestamp_table(keyspace)
        self.session = cluster.connect()

    @property
    def kvs(self) -> dict:
        return {
            "type": "cassandra",
            "hosts": self.cluster.addresses[:1],
            "port": self.cluster.port,
            "keyspace": self.keyspace,
            "user": self.keyspace,
            "password": self.password,
        }

    @property
    def release(self) -> tuple[int, int]:
        return distribution.VERSIONS[self.cluster.version].release

    def cql(self, text: str) -> list:
        statement = SimpleStatement(text.replace("TABLE", f'"{self.keyspace}"."_timestamp"'))
        return list(self.session.execute(statement).current_rows or [])

    def put(self, column: str, value: str, column2: int = -1, more: str = "") -> None:
        self.cql(
            f"INSERT INTO TABLE (key, column1, column2, value) VALUES (0x7473, {column}, {column2}, {value}) {more}"
        )

    def rows(self) -> dict:
        return {(row.column1, row.column2): row.value for row in self.cql("SELECT * FROM TABLE")}

    def empty(self) -> None:
        self.cql("DELETE FROM TABLE WHERE key = 0x7473")
        with contextlib.suppress(driver.InvalidRequest):  # no run has made it yet
            self.cql(f"""DELETE FROM atlasdb_timelock."{self.keyspace}" WHERE bound = '{self.keyspace}._timestamp'""")


TS, OLD, TR = "0x7473", "0x6f6c645473", "0x7472"
LIVE, BACKUP = (b"ts", -1), (b"oldTs", -1)

every_version = pytest.mark.parametrize("cluster", cassandra_here.VERSIONS, indirect=True)
"""This mark runs a test on every version: it is for the contract, and for what differs from 4.0 on."""


@pytest.fixture(scope="module", params=cassandra_here.OF_ATLASDB)
def cluster(request, tmp_path_factory):
    made = Cassandra(tmp_path_factory.mktemp("cassandra"), {})
    made.create(cassandra_here.require(request.param))
    try:
        made.start()
        yield made
    finally:
        made.stop()


@pytest.fixture(scope="module")
def orders(cluster):
    made = Service(cluster, KEYSPACE)
    yield made
    made.session.cluster.shutdown()


@pytest.fixture
def service(orders):
    orders.empty()
    return orders


class Orders:
    """The keyspace of a service as the contract of all stores looks at it."""

    def __init__(self, service: Service):
        self.kvs = service.kvs
        self._service = service

    def everything(self) -> list[str]:
        found = self._service.cql("SELECT key, column1, column2, value, writetime(value) FROM TABLE")
        with contextlib.suppress(driver.InvalidRequest):  # no run has made it yet
            found += self._service.cql(f'SELECT * FROM atlasdb_timelock."{KEYSPACE}"')
        return sorted(map(str, found))


@pytest.fixture
def place(service):
    service.put(TS, f"0x{encode(store_contract.V).hex()}")
    return Orders(service)


@every_version
class TestCassandra(Contract):
    loses_answers = True


@pytest.fixture
def hasty(monkeypatch):
    """Waits a moment where the product would wait for half a minute."""
    # The time is up after some attempts, however long they take.
    readings = itertools.count(0, cassandra.SETTLE_SECONDS / 4)
    monkeypatch.setattr(cassandra, "time", SimpleNamespace(monotonic=readings.__next__, sleep=time.sleep))
    monkeypatch.setattr(cassandra_record, "SETTLE_SECONDS", 1)
    monkeypatch.setattr(cassandra_connection, "LOOK_SECONDS", 1)


# States


@pytest.mark.parametrize(
    ("rows", "state", "bound", "backup", "code"),
    [
        pytest.param([], "absent", None, None, "bound-absent", id="B"),
        pytest.param([(TS, VX)], "active", V, None, None, id="C"),
        pytest.param([(TS, VX), (OLD, "0x")], "active", V, None, None, id="D"),
        pytest.param([(OLD, "0x")], "absent", None, None, "bound-absent", id="E"),
        pytest.param([(TS, "0x00"), (OLD, VX)], "invalidated", None, V, None, id="F"),
        pytest.param([(TS, "0x"), (OLD, VX)], "invalidated", None, V, None, id="F emptied"),
        pytest.param([(TS, VX), (OLD, WX)], "ambiguous", None, None, "bound-ambiguous", id="G both"),
        pytest.param([(OLD, WX)], "ambiguous", None, None, "bound-ambiguous", id="G a backup alone"),
        pytest.param([(TS, "0x00")], "invalidated", None, None, "bound-unreadable", id="H"),
        pytest.param([(TS, "0x00"), (TR, WX)], "invalidated", None, W, "bound-manual-backup", id="H by hand"),
        pytest.param([(TS, VX + 16 * "ab")], "ambiguous", None, None, "bound-length", id="24 bytes"),
        pytest.param([(TS, VX), (TS, WX, -2)], "ambiguous", None, None, "bound-ambiguous", id="I"),
        pytest.param([(TS, VX, -12_346)], "ambiguous", None, None, "bound-ambiguous", id="another column2"),
        pytest.param([(TS, VX), ("0x78", "0x01")], "active", V, None, None, id="J"),
        pytest.param([(TS, "0x8000000000000000")], "active", -(2**63), None, "bound-out-of-range", id="negative"),
    ],
)
def test_each_state_is_told_and_one_that_is_no_usable_number_is_refused_by_the_effects(
    service, opened, rows, state, bound, backup, code
):
    for row in rows:
        service.put(*row)
    store = opened(service.kvs)
    now = store.read()
    assert (now.state, now.bound, now.backup, now.code) == (state, bound, backup, code)
    if code:
        before = service.rows()
        assert refused(store.invalidate, V, None).code == code
        if state != "absent":
            assert refused(store.restore, V, None).code == code
        assert service.rows() == before


@pytest.mark.parametrize("keyspace", ["nowhere", "system"])
def test_a_keyspace_or_table_that_is_not_there_is_absent_and_nothing_is_made(service, opened, keyspace):
    store = opened({**service.kvs, "keyspace": keyspace, "user": "cassandra", "password": "cassandra"})
    assert store.read().code == "bound-absent"
    assert store.identity()["table_id"] is None
    assert refused(store.invalidate, V, None).code == "bound-absent"
    assert store.read().code == "bound-absent"


def test_a_table_of_another_shape_is_not_taken_for_atlasdbs(service, opened):
    service.session.execute(
        "CREATE KEYSPACE IF NOT EXISTS other WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}"
    )
    service.session.execute('CREATE TABLE IF NOT EXISTS other."_timestamp" (id int PRIMARY KEY)')
    state = opened({**service.kvs, "keyspace": "other", "user": "cassandra", "password": "cassandra"}).read()
    assert state.code == "bound-ambiguous"


def _documented(code: str) -> list[str]:
    lines = documented_statements.statements(code, cassandra=True)
    return [line.replace('"orders"', f'"{KEYSPACE}"') for line in lines]


SEEN, SEEN_OLD = "0x00000000000f6951", "0x00000000001eab91"


def _ambiguous() -> list[tuple[list, list[str]]]:
    begin, raise_it, empty_old, apply, make_it, delete_it = _documented("bound-ambiguous")
    whole = [(OLD, SEEN_OLD)]
    return [
        ([(TS, SEEN), *whole], [begin, raise_it, empty_old, apply]),
        (whole, [begin, make_it, empty_old, apply]),
        ([(TS, SEEN), (TS, SEEN, 0), *whole], [begin, raise_it, empty_old, delete_it, apply]),
    ]


def test_what_is_to_be_typed_for_a_table_that_tells_no_number_leaves_one_and_only_where_it_finds_what_was_seen(
    service, opened
):
    number = documented_statements.NUMBER
    for rows, typed in _ambiguous():
        service.empty()
        for row in rows:
            service.put(*row)
        assert opened(service.kvs).read().code == "bound-ambiguous"
        assert service.cql("\n".join(typed))[0].applied
        now = opened(service.kvs).read()
        assert (now.state, now.bound, now.code) == ("active", number, None)
        before = service.rows()
        assert not service.cql("\n".join(typed))[0].applied
        assert service.rows() == before


def test_what_is_to_be_typed_for_a_backup_that_was_never_written_or_a_number_that_is_too_long_leaves_it(
    service, opened
):
    number = documented_statements.NUMBER
    make_it, fill_it = _documented("bound-unreadable")
    (shorten,) = _documented("bound-length")
    for rows, typed, state in (
        ([(TS, "0x00")], make_it, ("invalidated", None, number)),
        ([(TS, "0x00"), (OLD, "0x")], fill_it, ("invalidated", None, number)),
        ([(TS, SEEN + 16 * "aa")], shorten, ("active", number, None)),
    ):
        service.empty()
        for row in rows:
            service.put(*row)
        assert opened(service.kvs).read().code in ("bound-unreadable", "bound-length")
        assert service.cql(typed)[0].applied
        now = opened(service.kvs).read()
        assert (now.state, now.bound, now.backup) == state and now.code is None
        assert not service.cql(typed)[0].applied


def test_a_bound_that_would_vanish_is_refused_and_stays_once_what_is_to_be_typed_has_written_it(service, opened):
    service.put(TS, SEEN, more="USING TTL 600")
    store = opened(service.kvs)
    assert store.read().code == "bound-ambiguous"
    assert service.cql(_documented("bound-ambiguous")[1])[0].applied
    now = store.read()
    assert (now.state, now.bound, now.code) == ("active", documented_statements.NUMBER, None)


# Invalidation


@every_version
def test_invalidation_leaves_the_very_bytes_that_atlasdb_leaves(service, opened):
    service.put(TS, VX)
    change = opened(service.kvs).invalidate(V, None)
    assert (change.changed, change.before.bound, change.after.backup) == (True, V, V)
    assert service.rows() == {LIVE: b"\0", BACKUP: encode(V)}


def _move(store) -> set[int]:
    """A client that moves its bound on and on, by compare-and-set; the last one that it stored.

    That is one of two if its last write timed out, as contended ones do on a busy machine.
    """
    bound, table = V, f'"{KEYSPACE}"."_timestamp"'
    for _attempt in range(40):
        after = bound + 1_000_000
        try:
            moved = store._connection.compare_and_set(
                f"UPDATE {table} SET value = 0x{encode(after).hex()} WHERE key = 0x7473 AND column1 = 0x7473"
                f" AND column2 = -1 IF value = 0x{encode(bound).hex()}"
            )
        except cassandra_connection.Unsettled:
            return {bound, after}
        if not moved:
            break
        bound = after
    return {bound}


def _invalidate_what_is_there(store) -> int:
    while True:
        state = store.read()
        try:
            store.invalidate(state.bound or state.backup, None)
        except Refusal as refusal:
            assert refusal.code == "bound-moved"
            continue
        return store.read().backup


def _each_at_once(service, opened, *works) -> list:
    """What each returns that is done with a store of its own."""
    return at_once([functools.partial(work, opened(service.kvs)) for work in works])


def test_invalidation_while_a_client_moves_the_bound_keeps_the_highest_that_was_stored(service, opened):
    service.put(TS, VX)
    stored, *backups = _each_at_once(service, opened, _move, *[_invalidate_what_is_there] * 3)
    assert len(set(backups)) == 1 and backups[0] in stored
    assert service.rows() == {LIVE: b"\0", BACKUP: encode(backups[0])}


def test_the_bound_and_the_record_are_read_at_serial(service, opened, monkeypatch):
    store = opened(service.kvs)
    store.take_lock({**HOLDER, "run_id": "r1"}, "orders", None)
    whole, levels = cassandra_connection.CassandraConnection._execute, {}

    def execute(self, statement, parameters, level, host):
        levels.setdefault(next((word for word in ("_timestamp", "atlasdb_timelock") if word in statement), ""), level)
        return whole(self, statement, parameters, level, host)

    monkeypatch.setattr(cassandra_connection.CassandraConnection, "_execute", execute)
    store.read()
    store.record()
    assert levels["_timestamp"] == levels["atlasdb_timelock"] == driver.ConsistencyLevel.SERIAL


# Restore


@pytest.mark.parametrize(
    ("rows", "at_least", "bound", "left"),
    [
        pytest.param([(TS, "0x00"), (OLD, VX)], V, V + 1, b"", id="above the backup"),
        pytest.param([(TS, "0x00"), (OLD, VX)], W, W, b"", id="as high as asked"),
        pytest.param([(TS, "0x"), (OLD, VX)], W, W, b"", id="of an emptied row"),
        pytest.param([(TS, VX)], W, W, None, id="a live one is raised"),
        pytest.param([(TS, VX), (OLD, "0x")], W, W, b"", id="a live one beside an emptied backup"),
        pytest.param([], W, W, None, id="no row"),
        pytest.param([(OLD, "0x")], W, W, b"", id="an emptied backup alone"),
    ],
)
def test_a_restored_bound_is_live_above_its_backup_and_can_be_migrated_again(
    service, opened, rows, at_least, bound, left
):
    for row in rows:
        service.put(*row)
    store = opened(service.kvs)
    change = store.restore(at_least, None)
    assert (change.changed, change.after.state, change.after.bound) == (True, "active", bound)
    assert service.rows() == {LIVE: encode(bound), **({BACKUP: left} if left is not None else {})}
    assert not store.restore(at_least, None).changed
    assert store.invalidate(bound, None).changed
    assert service.rows() == {LIVE: b"\0", BACKUP: encode(bound)}


def test_an_invalidation_that_applies_under_a_raise_is_not_taken_back(service, opened, monkeypatch):
    service.put(TS, VX)
    store, other = opened(service.kvs), opened(service.kvs)
    send = store._connection.compare_and_set

    def after_the_late_one(statement, *parameters):
        other.invalidate(V, None)
        return send(statement, *parameters)

    monkeypatch.setattr(store._connection, "compare_and_set", after_the_late_one)
    refusal = refused(store.restore, W, None, True)
    assert refusal.code == "bound-moved"
    assert "fate_unknown" not in refusal.result()
    assert service.rows() == {LIVE: b"\0", BACKUP: encode(V)}


def test_a_bound_without_headroom_is_not_restored(service, opened):
    service.put(TS, "0x00")
    service.put(OLD, f"0x{encode(LARGEST_BOUND).hex()}")
    assert refused(opened(service.kvs).restore, V, None).code == "bound-out-of-range"
    assert service.rows() == {LIVE: b"\0", BACKUP: encode(LARGEST_BOUND)}


def test_of_many_restores_at_once_all_find_one_number_above_the_backup(service, opened):
    service.put(TS, "0x00")
    service.put(OLD, VX)
    answers = _each_at_once(service, opened, *[lambda store: store.restore(V, None).after.bound] * 6)
    assert set(answers) == {V + 1}
    assert service.rows() == {LIVE: encode(V + 1), BACKUP: b""}


def _forward_and_back(store) -> list[int]:
    """Invalidates and restores what is there, again and again; the bounds that it made live, in order."""
    made = []
    for turn in range(8):
        state = store.read()
        try:
            if turn % 2:
                change = store.restore((state.backup or state.bound) + 1, None)
                made += [change.after.bound] if change.changed else []
            else:
                store.invalidate(state.bound or state.backup, None)
        except Refusal as refusal:
            assert refusal.code == "bound-moved"
    return made


@is_long
def test_invalidations_and_restores_at_once_leave_a_well_defined_state_and_never_a_lower_number(service, opened):
    service.put(TS, f"0x{encode(W).hex()}")
    answers = _each_at_once(service, opened, *[_forward_and_back] * 4)
    for made in answers:
        assert made == sorted(set(made)), "a number came back"
    store = opened(service.kvs)
    state = store.read()
    assert state.code is None
    assert (state.bound or state.backup) >= max([W, *(number for made in answers for number in made)])
    assert store.restore(V, None).after.bound > W - 1


# What was done by hand


def test_a_backup_made_by_hand_is_put_where_atlasdb_looks_only_by_a_repair(service, opened):
    service.put(TS, "0x00")
    service.put(TR, WX)
    store = opened(service.kvs)
    assert refused(store.invalidate, W, None).code == "bound-manual-backup"
    assert refused(store.repair, V, None).code == "bound-moved"
    change = store.repair(W, None)
    assert (change.changed, change.after.backup, change.after.code) == (True, W, None)
    assert service.rows() == {LIVE: b"\0", BACKUP: encode(W), (b"tr", -1): encode(W)}
    assert not store.repair(W, None).changed
    assert not store.invalidate(W, None).changed


PUNCHED_SINCE = 1_790_000_000_000


@pytest.fixture
def punch(service):
    """AtlasDB's table of timestamps by wall clock; it is called with a number of minutes and a timestamp."""
    table = f'"{service.keyspace}"."_punch"'
    columns = "key blob, column1 blob, column2 bigint, value blob, PRIMARY KEY (key, column1, column2)"
    service.session.execute(f"CREATE TABLE {table} ({columns})")

    def write(minute: int, timestamp: int) -> None:
        key = encode_time_as_punch_key(PUNCHED_SINCE + 60_000 * minute).hex()
        service.session.execute(
            f"INSERT INTO {table} (key, column1, column2, value)"
            f" VALUES (0x{key}, 0x74, {~timestamp}, 0x{encode(timestamp).hex()})"
        )

    yield write
    service.session.execute(f"DROP TABLE {table}")


def test_a_store_is_empty_only_where_no_table_has_a_row(service, opened, punch):
    store = opened(service.kvs)
    assert store.filled_table() is None
    service.put(OLD, "0x")
    assert store.filled_table() == f"{service.keyspace}._timestamp"
    service.empty()
    punch(1, 5_000)
    assert store.filled_table() == f"{service.keyspace}._punch"


def test_a_login_that_may_only_read_the_bound_finds_no_empty_store_no_witness_and_fails_the_trial(
    service, opened, punch
):
    service.cql("CREATE ROLE IF NOT EXISTS narrow WITH LOGIN = true AND PASSWORD = 'secret'")
    service.cql("GRANT SELECT ON TABLE TO narrow")
    narrow = opened({**service.kvs, "user": "narrow", "password": "secret"})
    assert narrow.filled_table() == f"{service.keyspace}._punch"
    punch(1, 5_000)
    assert narrow.corroboration() == []
    service.put(TS, VX)
    obstacle = narrow.try_changes(Trial((INVALIDATE,), W))
    assert obstacle.refusal.code == "kvs-denied" and "MODIFY" in obstacle.refusal.found


def test_what_was_written_down_last_bears_witness_from_any_page_and_no_wrong_clock_hides_it(service, opened, punch):
    store, paged = opened(service.kvs), opened(service.kvs)
    paged._connection._session.default_fetch_size = 7
    assert store.corroboration() == [] and store.punches([PUNCHED_SINCE]) == [None]
    for minute in range(40):
        punch(minute, 1_000 * (minute + 1))
    store.forget_punch_scan()
    assert store.corroboration() == paged.corroboration() == [{"source": "punch table", "number": 40_000}]
    for minute in (10**6, 10**6 + 1, 10**6 + 2):
        punch(minute, 5)
    store.forget_punch_scan()
    times = [PUNCHED_SINCE + 60_000 * minute + 1 for minute in (39, 20, -1)]
    assert store.punches(times) == [
        PunchTimeAndTimestamp(times[0] - 1, 40_000),
        PunchTimeAndTimestamp(times[1] - 1, 21_000),
        None,
    ]


def test_when_the_live_bound_was_written_is_told_by_the_ballot_of_its_write(service, opened):
    store = opened(service.kvs)
    assert store.bound_written() is None
    service.put(TS, VX)
    before = store.bound_written()
    store.restore(V + 5, None)
    assert before <= store.bound_written() == pytest.approx(time.time() * 1000, abs=60_000)


def test_what_stands_in_the_column_of_a_manual_backup_bears_witness(service, opened):
    service.put(TS, VX)
    service.put(TR, WX)
    assert [witness["number"] for witness in opened(service.kvs).corroboration()] == [W]


# Lost answers


def _losing(monkeypatch, how: str) -> list:
    """The next conditional statement loses its answer: made, or never arrived. The list has it from then on."""
    whole, lost = cassandra_connection.CassandraConnection._execute, []
    serial, quorum = driver.ConsistencyLevel.SERIAL, driver.ConsistencyLevel.QUORUM
    errors = {
        "write timeout of the round": driver.WriteTimeout(
            "lost", consistency=serial, write_type=driver.WriteType.CAS, required_responses=1
        ),
        "write timeout of the commit": driver.WriteTimeout(
            "lost", consistency=quorum, write_type=driver.WriteType.SIMPLE, required_responses=1
        ),
        "read timeout": driver.ReadTimeout("lost", consistency=serial, required_responses=1),
        "no answer": driver.OperationTimedOut("lost"),
        "connection lost": ConnectionShutdown("lost"),
        "error of the server": ServerError(0, "lost", None),
        "too few for the commit": driver.Unavailable("lost", consistency=quorum, required_replicas=2, alive_replicas=1),
    }
    error, made = errors[how.rpartition(", ")[0]], how.endswith(", made")

    def execute(self, statement, *arguments):
        if " IF " not in statement or "CREATE" in statement or lost:
            return whole(self, statement, *arguments)
        lost.append(statement)
        if made:
            whole(self, statement, *arguments)
        raise error

    monkeypatch.setattr(cassandra_connection.CassandraConnection, "_execute", execute)
    return lost


HOWS = [
    "write timeout of the round, made",
    "write timeout of the round, not made",
    "write timeout of the commit, made",
    "read timeout, made",
    "read timeout, not made",
    "no answer, made",
    "no answer, not made",
    "connection lost, made",
    "connection lost, not made",
    "error of the server, not made",
    "too few for the commit, made",
]


@pytest.mark.parametrize("how", HOWS)
def test_each_write_of_a_run_whose_answer_is_lost_is_read_back_and_made_once(service, opened, monkeypatch, how):
    for module in (cassandra, cassandra_record):
        monkeypatch.setattr(module, "_PAUSE_SECONDS", 0)

    def unanswered(write, *arguments):
        with monkeypatch.context() as meanwhile:
            lost = _losing(meanwhile, how)
            result = write(*arguments)
        assert len(lost) == 1
        return result

    service.put(TS, VX)
    store, guard = opened(service.kvs), Guard("r1", 2)
    store.note(Guard("r0", store.take_lock({**HOLDER, "run_id": "r0"}, "orders", None).epoch), {}, True)
    record = unanswered(store.take_lock, {**HOLDER, "run_id": "r1"}, "orders", None)
    assert (record.epoch, record.holder["run_id"]) == (2, "r1")
    assert unanswered(store.note, guard, {"unfinished": True}, False).document["unfinished"]
    change = unanswered(store.invalidate, V, guard)
    assert (change.changed, change.before.bound, change.after.backup) == (True, V, V)
    assert service.rows() == {LIVE: b"\0", BACKUP: encode(V)}
    assert unanswered(store.restore, W, guard).after.bound == W
    assert service.rows() == {LIVE: encode(W), BACKUP: b""}
    assert unanswered(store.note, guard, {}, True).holder is None
    assert store.record().document["unfinished"]


@pytest.mark.parametrize("answered", [False, True])
def test_an_invalidation_of_which_nothing_can_be_seen_any_more_is_neither_success_nor_failure(
    service, opened, monkeypatch, hasty, answered
):
    service.put(TS, VX)
    store = opened(service.kvs)
    whole = cassandra_connection.CassandraConnection._execute

    def execute(self, statement, *arguments):
        if " IF " in statement:
            monkeypatch.setattr(cassandra_connection.CassandraConnection, "_execute", _silent)
            if not answered:
                raise driver.OperationTimedOut("lost")
        return whole(self, statement, *arguments)

    def _silent(self, *arguments):
        raise driver.OperationTimedOut("lost")

    monkeypatch.setattr(cassandra_connection.CassandraConnection, "_execute", execute)
    refusal = refused(store.invalidate, V, None)
    assert refusal.result()["fate_unknown"]


def _meanwhile(monkeypatch, happens) -> None:
    """``happens()`` when the next batch on the bound is sent, which is neither made nor answered."""
    whole = cassandra_connection.CassandraConnection._execute

    def execute(self, statement, *arguments):
        if " IF " not in statement:
            return whole(self, statement, *arguments)
        monkeypatch.setattr(cassandra_connection.CassandraConnection, "_execute", whole)
        happens()
        raise driver.OperationTimedOut("lost")

    monkeypatch.setattr(cassandra_connection.CassandraConnection, "_execute", execute)


def test_a_lost_invalidation_of_a_run_that_lost_the_lock_meanwhile_is_unknown(service, opened, monkeypatch):
    service.put(TS, VX)
    store, other = opened(service.kvs), opened(service.kvs)
    guard = Guard("r1", store.take_lock({**HOLDER, "run_id": "r1"}, "orders", None).epoch)
    _meanwhile(monkeypatch, lambda: other.take_lock({**HOLDER, "run_id": "r2"}, "orders", "r1"))
    refusal = refused(store.invalidate, V, guard)
    assert (refusal.code, refusal.result().get("fate_unknown")) == ("operator-lock-lost", True)


def test_a_lost_invalidation_of_a_bound_that_moved_meanwhile_was_not_made(service, opened, monkeypatch):
    service.put(TS, VX)
    store, other = opened(service.kvs), opened(service.kvs)
    _meanwhile(monkeypatch, lambda: other.restore(W, None))
    refusal = refused(store.invalidate, V, None)
    assert (refusal.code, "fate_unknown" in refusal.result()) == ("bound-moved", False)


def test_too_few_replicas_for_a_moment_before_a_batch_are_waited_for(service, opened, monkeypatch):
    service.put(TS, VX)
    whole, tries = cassandra_connection.CassandraConnection._execute, []

    def execute(self, statement, *arguments):
        if " IF " in statement and not tries:
            tries.append(statement)
            raise driver.Unavailable("few", driver.ConsistencyLevel.SERIAL, required_replicas=2, alive_replicas=1)
        return whole(self, statement, *arguments)

    monkeypatch.setattr(cassandra_connection.CassandraConnection, "_execute", execute)
    assert opened(service.kvs).invalidate(V, None).after.backup == V


def test_a_late_copy_of_a_lost_invalidation_finds_a_raised_bound_and_does_nothing(service, opened):
    service.put(TS, VX)
    store = opened(service.kvs)
    late = cassandra_row.invalidating(KEYSPACE, cassandra_row.Cells(encode(V), None, None))
    store.restore(V + 1, None)
    assert not store._connection.compare_and_set(late)
    assert service.rows() == {LIVE: encode(V + 1)}


# The record


class Tagged(str):
    """As Ansible hands on what stands in an inventory."""


def test_a_text_of_ansibles_own_kind_is_quoted_as_any_other(service, opened):
    store = opened({**service.kvs, "keyspace": Tagged(KEYSPACE), "user": Tagged(KEYSPACE)})
    assert store.read().code == "bound-absent"
    assert store.identity()["table_id"]
    assert store._connection.look("SELECT * FROM system.peers WHERE peer = %s", (Tagged("127.0.0.1"),)) == []


@is_long
def test_the_first_lock_waits_for_the_keyspace_that_another_run_is_still_making(service, opened, monkeypatch):
    service.session.execute("DROP KEYSPACE IF EXISTS atlasdb_timelock")
    create, others = cassandra_record.CassandraRecord._create_keyspace, []

    def leave_it_to_another(record, replication):
        if not others:
            others.append(threading.Timer(1, create, (record, replication)))
            others[0].start()
        else:
            others[0].join()

    monkeypatch.setattr(cassandra_record.CassandraRecord, "_create_keyspace", leave_it_to_another)
    assert opened(service.kvs).take_lock({**HOLDER, "run_id": "r1"}, "orders", None).epoch == 1
    others[0].join()
    service.session.cluster.refresh_schema_metadata()
    ours, record = map(service.session.cluster.metadata.keyspaces.get, (KEYSPACE, "atlasdb_timelock"))
    assert record.replication_strategy.export_for_schema() == ours.replication_strategy.export_for_schema()
    assert record.durable_writes


@is_long
def test_two_services_of_a_cluster_have_two_records(service, cluster, opened):
    users = Service(cluster, "users")
    try:
        opened(service.kvs).take_lock({**HOLDER, "run_id": "r1"}, "orders", None)
        store = opened(users.kvs)
        assert store.record() is None
        assert store.take_lock({**HOLDER, "run_id": "r2"}, "users", None).epoch == 1
    finally:
        users.session.cluster.shutdown()


# Who may, and who is there


@every_version
def test_a_login_is_told_the_grants_that_it_lacks(service, opened):
    service.cql("CREATE ROLE IF NOT EXISTS reader WITH LOGIN = true AND PASSWORD = 'secret'")
    store = opened({**service.kvs, "user": "reader", "password": "secret"})
    table = f'TABLE "{KEYSPACE}"."_timestamp"'
    missing = store.missing_rights()
    assert missing[:2] == [f'GRANT SELECT ON {table} TO "reader"', f'GRANT MODIFY ON {table} TO "reader"']
    assert refused(store.read).code == "kvs-denied"
    for statement in missing:
        service.session.execute(statement)
    assert store.missing_rights() == []


def _listed(service: Service, without: int | None = None) -> dict:
    """A login with what docs/privileges.md lists, or with all but one of it; no run has made a keyspace yet."""
    service.session.execute("DROP KEYSPACE IF EXISTS atlasdb_timelock")
    service.cql("DROP ROLE IF EXISTS listed")
    service.cql("CREATE ROLE listed WITH LOGIN = true AND PASSWORD = 'secret'")
    statements = [statement.rstrip(";").removesuffix(" TO orders") for statement in documented_rights.CASSANDRA]
    statements += [documented_rights.SINCE_4_0] if service.release >= (4, 0) else []
    for number, statement in enumerate(statements):
        if number != without:
            table = statement.replace('orders."_timestamp"', f'"{KEYSPACE}"."_timestamp"')
            service.session.execute(f"{table} TO listed")
    return {**service.kvs, "user": "listed", "password": "secret"}


@is_long
@every_version
def test_the_rights_as_listed_are_enough_to_migrate_and_to_go_back(service, opened, request):
    # The record that this login makes is closed to the service's own.
    request.addfinalizer(lambda: service.session.execute("DROP KEYSPACE IF EXISTS atlasdb_timelock"))
    service.put(TS, VX)
    store = opened(_listed(service))
    assert store.missing_rights() == [] and store.read().bound == V
    store.sessions()
    guard = Guard("r1", store.take_lock({**HOLDER, "run_id": "r1"}, "orders", None).epoch)
    assert store.missing_rights() == []
    assert store.invalidate(V, guard).after.backup == V
    assert store.restore(W, guard).after.bound >= W
    store.note(guard, {"unfinished": False}, True)


@is_long
@every_version
def test_the_printed_statements_let_a_login_make_its_record_and_no_table_of_another_service(service, opened, request):
    request.addfinalizer(lambda: service.session.execute("DROP KEYSPACE IF EXISTS atlasdb_timelock"))
    service.session.execute("DROP KEYSPACE IF EXISTS atlasdb_timelock")
    service.cql("DROP ROLE IF EXISTS least")
    service.cql("CREATE ROLE least WITH LOGIN = true AND PASSWORD = 'secret'")
    store = opened({**service.kvs, "user": "least", "password": "secret"})
    missing = store.missing_rights()
    assert missing[-1] == 'GRANT CREATE ON KEYSPACE atlasdb_timelock TO "least"'
    assert missing[-1] in refused(store.check_first_lock).do
    assert not any("ALL KEYSPACES" in statement for statement in missing)
    for statement in missing:
        service.session.execute(statement)
    assert store.missing_rights() == [] and store.record_at_risk() is None
    guard = Guard("r1", store.take_lock({**HOLDER, "run_id": "r1"}, "orders", None).epoch)
    store.note(guard, {"unfinished": False}, True)


@is_long
@every_version
@pytest.mark.parametrize("number", range(len(documented_rights.CASSANDRA) + 1))
def test_without_any_one_of_the_listed_rights_the_plan_sees_it(service, opened, number):
    if number == len(documented_rights.CASSANDRA) and service.release < (4, 0):
        pytest.skip("does not apply: Cassandra has a table of its clients since 4.0")
    assert opened(_listed(service, without=number)).missing_rights()


@is_long
@every_version
@pytest.mark.parametrize(
    "resource", ["ALL KEYSPACES", f'KEYSPACE "{KEYSPACE}"', f'ALL TABLES IN KEYSPACE "{KEYSPACE}"']
)
def test_rights_that_are_held_on_more_than_the_table_count(service, opened, resource):
    if "ALL TABLES" in resource and service.release < (4, 1):
        pytest.skip("does not apply: Cassandra knows this resource since 4.1")
    service.cql("DROP ROLE IF EXISTS wide")
    service.cql("CREATE ROLE wide WITH LOGIN = true AND PASSWORD = 'secret'")
    for right in ("SELECT", "MODIFY"):
        service.session.execute(f"GRANT {right} ON {resource} TO wide")
    missing = opened({**service.kvs, "user": "wide", "password": "secret"}).missing_rights()
    assert [statement for statement in missing if "_timestamp" in statement] == []


def test_rights_that_a_role_of_the_login_holds_count(service, opened):
    service.cql("CREATE ROLE IF NOT EXISTS member WITH LOGIN = true AND PASSWORD = 'secret'")
    service.cql(f'GRANT "{KEYSPACE}" TO member')
    assert opened({**service.kvs, "user": "member", "password": "secret"}).missing_rights() == []


def test_a_wrong_password_is_denied_and_not_told_and_a_line_break_at_its_end_is_called_that(service):
    refusal = refused(open_store, {**service.kvs, "password": "hush-hush"})
    assert refusal.code == "kvs-denied"
    assert "hush-hush" not in str(refusal)
    assert "trim" in refused(open_store, {**service.kvs, "password": f"{service.password}\n"}).do


def test_a_connection_that_is_slow_once_is_tried_again(service, opened, monkeypatch):
    connect, tried = cassandra_connection.Cluster.connect, []

    def slow_at_first(cluster, **options):
        tried.append(cluster)
        if len(tried) > 1:
            return connect(cluster, **options)
        cluster.connect_timeout = 0.5
        service.cluster.pause(0)
        try:
            return connect(cluster, **options)
        finally:
            service.cluster.resume(0)

    monkeypatch.setattr(cassandra_connection.Cluster, "connect", slow_at_first)
    assert opened(service.kvs).identity()["keyspace"] == KEYSPACE and len(tried) == 2


@is_long
def test_a_connection_that_failed_leaves_nothing_open_and_nothing_on_the_terminal(service):
    script = (
        "import gc, os, sys, threading\n"
        "from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal\n"
        "from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.opening import open_store\n"
        "counts = []\n"
        "for _attempt in range(4):\n"
        f"    for change in ({{'port': 1}}, {{'password': 'wrong'}}, {{'hosts': ['-nowhere.invalid']}}):\n"
        "        try:\n"
        f"            open_store({{**{service.kvs!r}, **change}})\n"
        "        except Refusal as refusal:\n"
        "            codes = refusal.code\n"
        "    gc.collect()\n"
        "    counts.append((threading.active_count(), len(os.listdir('/proc/self/fd'))))\n"
        "print(counts[0] == counts[-1], counts)\n"
    )
    environment = {**os.environ, "PYTHONPATH": os.pathsep.join(filter(None, sys.path))}
    result = subprocess.run(
        [sys.executable, "-c", script], env=environment, capture_output=True, text=True, timeout=120, check=True
    )
    assert result.stderr == ""
    assert result.stdout.startswith("True"), result.stdout


def test_a_name_without_an_address_and_a_closed_port_are_unreachable(service):
    for options in ({**service.kvs, "hosts": ["-nowhere.invalid"]}, {**service.kvs, "port": 1}):
        assert options["hosts"][0] in unreachable(options).found


def test_where_cql_is_not_found_on_its_usual_port_its_own_is_asked_for():
    """No configuration names it, and who has moved Thrift may have moved CQL."""
    options = {"type": "cassandra", "hosts": ["127.90.42.1"], "keyspace": KEYSPACE}
    socket.create_server(("127.90.42.1", 9042)).close()
    assert "9161" in unreachable({**options, "thrift_port": 9161}).do
    assert "enablebinary" in unreachable({**options, "thrift_port": 9160}).do


@every_version
def test_a_disabled_login_shows_whether_its_password_is_right(service):
    service.cql("CREATE ROLE fenced WITH LOGIN = false AND PASSWORD = 'right'")
    denials = [refused(open_store, {**service.kvs, "user": "fenced", "password": one}) for one in ("right", "rotated")]
    assert [interface.judge_denial_of_disabled_login(one.found) for one in denials] == [None, REFUSAL]


@pytest.mark.parametrize("keyspace", ["", None, "a-b", 'a"b', "x" * 49])
def test_what_no_keyspace_can_be_called_is_refused(service, keyspace):
    assert refused(open_store, {**service.kvs, "keyspace": keyspace}).code == "config-invalid"


@every_version
def test_the_identity_names_cluster_nodes_keyspace_and_table(service, opened):
    identity = opened(service.kvs).identity()
    assert (identity["type"], identity["keyspace"], identity["table"]) == ("cassandra", KEYSPACE, "_timestamp")
    assert identity["table_id"] == str(cassandra_table_id(KEYSPACE))
    assert len(identity["host_ids"]) == 1
    assert opened(service.kvs).identity() == identity


def cassandra_table_id(keyspace: str):
    """AtlasDB gives the table the MD5 name UUID of its name (CassandraTableCreator.java)."""
    return uuid.UUID(bytes=hashlib.md5(f"{keyspace}._timestamp".encode()).digest(), version=3)


def test_our_own_connections_are_known_and_the_view_is_not_called_complete(service, opened):
    view = opened(service.kvs).session_view()
    assert not view["complete"]
    assert view["addresses"] == service.cluster.addresses
    assert view["ports"] == [service.cluster.port, 9160]
    assert view["own"]


@every_version
def test_the_cql_sessions_of_others_are_listed_from_4_0_on_and_our_own_are_not(service, opened):
    store = opened(service.kvs)
    found = store.sessions()
    if service.release < (4, 0):
        assert found == []
        return
    assert {session["user"] for session in found} == {"lab"}
    told = {(session["address"], session["port"]) for session in found}
    control = service.session.cluster.control_connection.get_connections()
    assert {connection._socket.getsockname() for connection in control} <= told
    ignore = [{"user": "lab", "application": found[0]["application"]}]
    assert sessions_of(store, ignore, StoreHosts([]))["sessions"] == []


def test_thrift_and_cql_are_shown_to_be_one_cluster_or_the_plan_says_that_they_were_not(service, opened):
    port, closed = service.cluster.thrift_port, ports.free_port()
    store = opened({**service.kvs, "thrift_port": closed})
    (finding,) = store.other_ports({closed})
    assert not finding.is_refusal and "atlasdb_kvs_overrides" in finding.do
    assert store.other_ports({service.cluster.port}) == []
    if port:
        name, versions = cassandra_thrift._identify_cluster_by_thrift(None, service.cluster.addresses[0], port)
        ((own_name, version),) = service.cql("SELECT cluster_name, schema_version FROM system.local")
        assert name == own_name and str(version).encode() in versions
        assert opened(service.kvs).other_ports({port}) == []


@is_long
@pytest.mark.parametrize("cluster", cassandra_here.USUAL, indirect=True)
def test_thrift_of_another_cluster_of_the_same_name_is_refused(service, opened, tmp_path, monkeypatch):
    port = service.cluster.thrift_port or pytest.skip("does not apply: this version has no Thrift")
    (tmp_path / service.cluster.folder.name).mkdir()
    other = Cassandra(tmp_path / service.cluster.folder.name, {})
    other.create(service.cluster.version)
    store = opened(service.kvs)
    monkeypatch.setattr(
        get_current_route(), "get_connect_address", lambda host, to: (other.addresses[0] if to == port else host, to)
    )
    try:
        other.start()
        refusal = refused(store.other_ports, {port})
    finally:
        other.stop()
    assert refusal.code == "kvs-identity" and "atlasdb_kvs_overrides" in refusal.do


# TLS


def unreachable(options: dict) -> Refusal:
    began, refusal = time.monotonic(), refused(open_store, options)
    assert time.monotonic() - began < cassandra_connection.LOOK_SECONDS, "it is not tried again and again"
    assert refusal.code == "kvs-unreachable" and options.get("password", "nothing") not in str(refusal)
    return refusal


@pytest.fixture(scope="module")
def issued(tmp_path_factory):
    """Returns a folder with an authority of its own, and its certificate for a name."""

    @functools.cache
    def issue(name: str) -> Path:
        folder = tmp_path_factory.mktemp("tls") / "files"
        certificates.write(folder, [name])
        return folder

    return issue


def trusting(files: Path, name: str = certificates.AUTHORITY) -> dict:
    return {"ca_path": str(files / name)}


def showing(files: Path) -> dict:
    return {"client_cert": str(files / certificates.CLIENT), "client_key": str(files / certificates.CLIENT_KEY)}


@contextlib.contextmanager
def behind_tls(service: Service, files: Path):
    """The service's options for a port of 127.0.0.1 where its node answers with the certificate in ``files``."""
    server = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
    server.load_cert_chain(files / certificates.CLIENT, files / certificates.CLIENT_KEY)
    port, enough = Future(), asyncio.Event()

    async def pass_on(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.closing(writer), contextlib.suppress(OSError):
            while data := await reader.read(65536):
                writer.write(data)

    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        behind = await asyncio.open_connection(service.cluster.addresses[0], service.cluster.port)
        await asyncio.gather(pass_on(reader, behind[1]), pass_on(behind[0], writer))

    async def listen() -> None:
        async with await asyncio.start_server(serve, "127.0.0.1", 0, ssl=server) as listening:
            port.set_result(listening.sockets[0].getsockname()[1])
            await enough.wait()

    with asyncio.Runner() as runner, ThreadPoolExecutor(1) as thread:
        ended = thread.submit(runner.run, listen())
        try:
            yield {**service.kvs, "hosts": ["127.0.0.1"], "port": port.result(120)}
        finally:
            runner.get_loop().call_soon_threadsafe(enough.set)
            ended.result(120)


def assert_both_certificates_count(kvs: dict, own: Path, others: Path) -> None:
    untrusted = {**kvs, **trusting(others), **showing(own)}
    for options in ({**untrusted, **trusting(own), "tls": False}, {**untrusted, "validate_certs": False}):
        open_store(options).close()
    with pytest.MonkeyPatch.context() as hasty:  # The driver may sit out its timeout if the server hangs up.
        hasty.setattr(cassandra_connection, "CONNECT_SECONDS", 1)
        for options in (kvs, {**kvs, **trusting(own)}, {**kvs, **trusting(own), **showing(others)}):
            assert kvs["hosts"][0] in unreachable(options).found
    for options in (untrusted, {**untrusted, "verify_names": False}, {**kvs, "tls": True}):
        refusal = unreachable(options)
        assert "certificate verify failed" in refusal.found
        assert "ca_path" in refusal.do and "validate_certs" not in refusal.do
    for option in ("ca_path", "client_cert"):
        assert "No such file" in unreachable({**untrusted, option: "/nowhere/file.pem"}).found


@is_long
@pytest.mark.parametrize("cluster", cassandra_here.USUAL, indirect=True)
def test_cassandras_own_tls_does_the_same(cluster, issued, tmp_path):
    own = Cassandra(tmp_path, {})
    own.create(cluster.version, tls=True, client_certificates=True)
    try:
        own.start()
        login = {"keyspace": "orders", "user": "orders", "password": own.create_keyspace("orders")}
        kvs = {"type": "cassandra", "hosts": own.addresses, **login}
        assert_both_certificates_count(kvs, own.tls_files, issued("localhost"))
    finally:
        own.stop()


@is_long
@pytest.mark.parametrize(
    ("host", "name", "trusted", "verify_names", "is_accepted"),
    [
        ("localhost", "localhost", certificates.AUTHORITY, None, True),
        ("localhost", "localhost", certificates.CLIENT, None, True),  # as in a trust store of Java
        ("localhost", "127.0.0.1", certificates.AUTHORITY, None, True),
        ("127.0.0.1", "localhost", certificates.AUTHORITY, None, False),
        ("localhost", "cassandra-1.example", certificates.AUTHORITY, True, False),
        ("localhost", "cassandra-1.example", certificates.AUTHORITY, False, True),  # AtlasDB's default
    ],
)
def test_a_certificate_is_held_against_the_name_and_the_address_of_its_host(
    service, issued, host, name, trusted, verify_names, is_accepted
):
    with behind_tls(service, issued(name)) as kvs:
        kvs |= {"hosts": [host], "verify_names": verify_names, **trusting(issued(name), trusted)}
        if is_accepted:
            with contextlib.closing(open_store(kvs)) as store:
                assert store.read().state == "absent"
        else:
            refusal = unreachable(kvs)
            assert "certificate is not valid for" in refusal.found
            assert "verify_names" in refusal.do and "validate_certs" not in refusal.do
