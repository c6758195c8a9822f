# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The store on a real PostgreSQL: what it says of every state, and what it does when things go wrong underneath it."""

from __future__ import annotations

import contextlib
import socket
import threading
import time
from types import SimpleNamespace

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.bound import LARGEST_BOUND, MAX_LONG
from ansible_collections.atlasdb.timelock.plugins.module_utils.proofs import Guard
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.clients.sessions import sessions_of
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.opening import open_store
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.postgres import (
    connection as postgres_connection,
    parameters as postgres_parameters,
    punch as postgres_punch,
    table as postgres_table,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.punch import (
    PunchTimeAndTimestamp,
    encode_time_as_punch_key,
    find_max_time_and_timestamp,
)

from support.databases import documented_statements
from support.databases.printed import find_statements
from support.databases.store_contract import HOLDER, Contract
from support.databases.stores import give_up_on, opened, refused, withheld
from support.fleets.fleet import wait_for

pytestmark = pytest.mark.quick

__all__ = ["opened"]

TABLE = "CREATE TABLE _timestamp ( last_allocated int8 NOT NULL )"


@pytest.fixture
def place(database):
    return SimpleNamespace(kvs=database.kvs, everything=database.dump)


class TestPostgres(Contract):
    pass


def hasten(monkeypatch):
    """Wait a moment where the product would wait for seconds."""
    monkeypatch.setattr(postgres_connection, "ANSWER_SECONDS", 0.5)
    monkeypatch.setattr(postgres_connection, "SETTLE_SECONDS", 1)
    monkeypatch.setattr(postgres_parameters, "CONNECT_TIMEOUT_SECONDS", 2)


@pytest.fixture
def short_lock_timeout(monkeypatch):
    short = postgres_connection._BEGIN.replace("lock_timeout = '5s'", "lock_timeout = '300ms'")
    assert short != postgres_connection._BEGIN
    monkeypatch.setattr(postgres_connection, "_BEGIN", short)


# States


def holding(values: object, columns: str = "last_allocated int8 NOT NULL") -> list[str]:
    return [f"CREATE TABLE _timestamp ({columns})", f"INSERT INTO _timestamp VALUES ({values})"]


NULLABLE = "CREATE TABLE _timestamp (last_allocated int8, legacy_last_allocated int8)"
INVALIDATED = "CREATE TABLE _timestamp (legacy_last_allocated int8)"
RENAME = "ALTER TABLE _timestamp RENAME last_allocated TO "
PARTITIONED = [f"{TABLE} PARTITION BY RANGE (last_allocated)", "CREATE TABLE part PARTITION OF _timestamp DEFAULT"]
STATES = {
    ("absent", None, None, "bound-absent"): [[], [TABLE]],
    ("active", 7, None, None): [holding(7), holding(7, "last_allocated numeric")],
    **{("active", bound, None, None): [holding(bound)] for bound in (0, LARGEST_BOUND)},
    **{("active", bound, None, "bound-out-of-range"): [holding(bound)] for bound in (-1, LARGEST_BOUND + 1, MAX_LONG)},
    ("invalidated", None, 7, None): [[*holding(7), f"{RENAME}{old}_last_allocated"] for old in ("legacy", "LEGACY")],
    ("invalidated", None, None, "bound-unreadable"): [[INVALIDATED], holding("NULL", "legacy_last_allocated int8")],
    ("ambiguous", None, None, "bound-renamed"): [[*holding(7), RENAME + name] for name in ("was", '"LAST_ALLOCATED"')],
    ("ambiguous", None, None, "bound-ambiguous"): [
        holding("7), (8"),
        holding("7), (7"),
        holding("NULL", "last_allocated int8"),
        [NULLABLE, "INSERT INTO _timestamp VALUES (7, 7)"],
        ["CREATE VIEW _timestamp AS SELECT 7::int8 AS last_allocated"],
        [*PARTITIONED, "INSERT INTO _timestamp VALUES (7)"],
    ],
    ("ambiguous", None, None, "bound-out-of-range"): [
        *(holding(value, "last_allocated numeric") for value in (MAX_LONG + 1, 7.5, "'NaN'")),
        holding("'7'", "last_allocated text"),
    ],
}


@pytest.mark.parametrize(("state", "statements"), [(state, one) for state in STATES for one in STATES[state]])
def test_a_state_is_told_by_what_atlasdb_would_make_of_it(empty_database, opened, state, statements):
    empty_database.run(*statements)
    before = empty_database.dump()
    found = opened(empty_database.kvs).read()
    assert (found.state, found.bound, found.backup, found.code) == state
    assert bool(found.reason) == bool(found.code)
    assert empty_database.dump() == before


SEEN = "INSERT INTO _timestamp (last_allocated) VALUES (1010001)"
SEEN_ABOVE = "INSERT INTO _timestamp (last_allocated) VALUES (2010001)"
NUMBER = documented_statements.NUMBER


@pytest.mark.parametrize(
    ("code", "found", "typed", "state"),
    [
        ("bound-ambiguous", [TABLE, SEEN, SEEN_ABOVE], slice(0, 5), ("active", NUMBER, None)),
        ("bound-ambiguous", [NULLABLE, SEEN, SEEN_ABOVE], slice(0, 5), ("active", NUMBER, None)),
        ("bound-renamed", [TABLE, SEEN, RENAME + "old_allocated"], slice(0, 3), ("active", 1_010_001, None)),
        ("bound-unreadable", holding("NULL", "legacy_last_allocated int8"), slice(0, 1), ("invalidated", None, NUMBER)),
        ("bound-unreadable", [INVALIDATED], slice(1, 2), ("invalidated", None, NUMBER)),
    ],
)
def test_what_is_to_be_typed_for_a_table_that_tells_no_number_leaves_one(
    empty_database, opened, code, found, typed, state
):
    empty_database.run(*found)
    assert opened(empty_database.kvs).read().code == code
    statements = documented_statements.statements(code, cassandra=False)[typed]
    empty_database.run("; ".join([*(text.rstrip(";") for text in statements), "COMMIT"]))
    now = opened(empty_database.kvs).read()
    assert (now.state, now.bound, now.backup) == state and now.code is None


def test_a_state_that_is_not_usable_is_refused_by_both_effects_and_left_as_it_is(empty_database, opened):
    empty_database.run(TABLE, "INSERT INTO _timestamp VALUES (7), (8)")
    before = empty_database.dump()
    store = opened(empty_database.kvs)
    assert refused(store.invalidate, 7, None).code == "bound-ambiguous"
    assert refused(store.restore, 100, None).code == "bound-ambiguous"
    assert empty_database.dump() == before


def test_a_row_hidden_from_the_login_is_an_error_and_no_empty_table(database, opened):
    database.run("ALTER TABLE _timestamp ENABLE ROW LEVEL SECURITY", "ALTER TABLE _timestamp FORCE ROW LEVEL SECURITY")
    assert database.run("SELECT * FROM _timestamp") == []
    assert refused(opened(database.kvs).read).code == "kvs-denied"


@pytest.mark.parametrize(
    ("path", "schemas", "state", "code"),
    [
        ("aside, public", ["public"], "ambiguous", "bound-ambiguous"),
        ("aside, public", ["aside"], "active", None),
        ("aside, public", ["aside", "public"], "active", None),
        ("public", ["aside"], "absent", "bound-absent"),
        ("public", ["aside", "public"], "active", None),
        ("nowhere", ["public"], "absent", "bound-absent"),
        ("nowhere, public", ["public"], "active", None),
    ],
)
def test_the_search_path_of_the_login_decides_which_table_is_meant(empty_database, opened, path, schemas, state, code):
    empty_database.run("CREATE SCHEMA aside", f"ALTER ROLE {empty_database.name} SET search_path = {path}")
    for schema in schemas:
        empty_database.run(f"CREATE TABLE {schema}._timestamp (last_allocated int8 NOT NULL)")
        empty_database.run(f"INSERT INTO {schema}._timestamp VALUES (7)")
    found = opened(empty_database.kvs).read()
    assert (found.state, found.code) == (state, code)
    if (path, schemas) == ("public", ["aside"]):
        assert "aside" in found.reason


@pytest.mark.parametrize("prefix", ["Orders_", "a_", "p$"])
def test_a_table_prefix_is_folded_as_postgresql_folds_it(empty_database, opened, prefix):
    empty_database.run(
        f"CREATE TABLE {prefix}_timestamp (last_allocated int8 NOT NULL)", f"INSERT INTO {prefix}_timestamp VALUES (7)"
    )
    store = opened({**empty_database.kvs, "table_prefix": prefix})
    assert store.read().bound == 7
    assert store.invalidate(7, None).after.backup == 7
    assert opened(empty_database.kvs).read().state == "absent"


def test_a_table_prefix_that_could_not_stand_unquoted_is_refused(database):
    kvs = {**database.kvs, "table_prefix": 'x"; DROP TABLE y; --'}
    assert refused(open_store, kvs).code == "config-invalid"


# Witnesses, identity, sessions


PUNCH = "CREATE TABLE _punch (row_name bytea, col_name bytea, ts int8, val bytea, PRIMARY KEY (row_name, col_name, ts))"


def punched(database, rows: list) -> None:
    """Write rows of AtlasDB's table of timestamps by wall clock: milliseconds since 1970, and a timestamp."""
    with database.session() as session, session.cursor().copy("COPY _punch FROM STDIN") as copy:
        for millis, timestamp in rows:
            copy.write_row((encode_time_as_punch_key(millis), b"t", timestamp, b""))


def test_the_puncher_table_is_a_witness_where_there_is_one(database, opened):
    store = opened(database.kvs)
    assert store.corroboration() == []
    assert store.punches([1]) == [None]
    database.run(PUNCH)
    assert store.corroboration() == []
    assert store.punches([1, 2]) == [None, None]
    punched(database, [(5, 5), (6, 9007199254740993), (7, 7)])
    assert store.corroboration() == [{"source": "punch table", "number": 9007199254740993}]


def test_of_the_puncher_table_the_newest_rows_are_read_and_not_those_of_years_or_of_a_wrong_clock(database, opened):
    minute, now = 60_000, int(time.time() * 1000)
    database.run(PUNCH)
    punched(database, [(now - minute * ago, 200_000 - ago) for ago in range(100_000)])
    punched(database, [(now + minute * ahead, ahead) for ahead in range(1, 20_000)])
    database.run("ANALYZE _punch")
    cursor = database.session(autocommit=False).cursor()
    assert postgres_punch.read_highest_timestamp(cursor, postgres_table.Place("public"), "_timestamp") == 200_000
    times = [now, now - 90 * minute, 0]
    found = postgres_punch.read_punch_rows_up_to(cursor, postgres_table.Place("public"), "_timestamp", times, 3)
    assert list(map(find_max_time_and_timestamp, found)) == [
        PunchTimeAndTimestamp(now, 200_000),
        PunchTimeAndTimestamp(now - 90 * minute, 199_910),
        None,
    ]
    cursor.execute("SELECT seq_scan FROM pg_stat_xact_user_tables WHERE relname = '_punch'")
    assert cursor.fetchone() == (0,)


def test_a_store_is_empty_only_where_no_table_has_a_row_that_anybody_may_see(empty_database, opened):
    store = opened(empty_database.kvs)
    assert store.filled_table() is None
    empty_database.run(TABLE, "CREATE TABLE accounts (id int8)")
    assert store.filled_table() is None
    empty_database.run("INSERT INTO accounts VALUES (1)")
    assert store.filled_table() == "public.accounts"
    empty_database.run("DELETE FROM accounts", "INSERT INTO _timestamp VALUES (7)")
    assert store.filled_table() == "public._timestamp"
    empty_database.run("DELETE FROM _timestamp")
    empty_database.run_as_superuser("CREATE TABLE hidden (id int8)")
    assert store.filled_table() == "public.hidden"


def test_the_identity_names_server_timeline_database_and_table_and_its_position_grows(database, opened):
    store = opened(database.kvs)
    first = store.identity()
    (system,) = database.run_as_superuser("SELECT system_identifier::text FROM pg_control_system()")[0]
    (oid,) = database.run_as_superuser("SELECT oid::bigint FROM pg_database WHERE datname = current_database()")[0]
    (table_oid,) = database.run_as_superuser("SELECT 'public._timestamp'::regclass::oid::bigint")[0]
    assert {**first, "position": 0} == {
        "type": "postgres",
        "system_identifier": system,
        "timeline": 1,
        "database": database.name,
        "database_oid": oid,
        "schema": "public",
        "table": "_timestamp",
        "table_oid": table_oid,
        "position": 0,
    }
    store.invalidate(1010001, None)
    assert store.identity()["position"] > first["position"] > 0


def test_a_login_that_may_ask_neither_which_server_this_is_nor_since_when_it_runs_is_told_a_grant(database, opened):
    with withheld(database, "pg_control_system", "pg_postmaster_start_time"):
        store = opened(database.kvs)
        refusal = refused(store.identity)
        assert refusal.code == "kvs-denied"
        database.run_as_superuser(*find_statements(refusal.do))
        assert store.missing_rights() == []
        assert store.identity()["database"] == database.name


@pytest.mark.parametrize(
    ("closing", "opening", "do"),
    [
        ("ROLE {} CONNECTION LIMIT 0", "ROLE {} CONNECTION LIMIT -1", "ALTER ROLE ... CONNECTION LIMIT"),
        ("DATABASE {} CONNECTION LIMIT 0", "DATABASE {} CONNECTION LIMIT -1", "ALTER DATABASE ... CONNECTION LIMIT"),
        ("DATABASE {} ALLOW_CONNECTIONS false", "DATABASE {} ALLOW_CONNECTIONS true", "ALLOW_CONNECTIONS"),
        ("ROLE {} NOLOGIN", "ROLE {} LOGIN", "ALTER ROLE ... LOGIN"),
        ("ROLE {} VALID UNTIL '2001-01-01'", "ROLE {} VALID UNTIL 'infinity'", "VALID UNTIL"),
    ],
)
def test_a_server_that_turns_the_login_down_gets_the_remedy_of_its_reason(_database, opened, closing, opening, do):
    with _database.server.connect() as session:
        session.execute("ALTER " + closing.format(_database.name))
        try:
            assert do in refused(opened, _database.kvs).do
        finally:
            session.execute("ALTER " + opening.format(_database.name))


@pytest.mark.parametrize("form", ["{}\n", " {}"], ids=["line break", "blank"])
def test_a_password_with_white_space_around_it_is_called_that(_database, opened, form, snapshot):
    refusal = refused(opened, {**_database.kvs, "password": form.format(_database.password)})
    assert refusal.code == "kvs-denied" and "trim" in refusal.do
    assert refusal.found.rpartition(". ")[2] == snapshot
    assert _database.password not in str(refusal)


def await_alone(database):
    """The server ends its process for a session some time after the client has closed it."""
    count = "SELECT count(*) FROM pg_stat_activity WHERE datname = %s AND application_name <> 'atlasdb.timelock'"
    with database.server.connect() as session:
        wait_for(lambda: session.execute(count, (database.name,)).fetchone() == (0,), "closed sessions stay")


def test_sessions_of_the_service_are_seen_with_their_addresses_and_our_own_are_not(database, opened):
    await_alone(database)
    session = database.session()
    store = opened(database.kvs)
    opened(database.kvs)
    (found,) = store.sessions()
    assert found["user"] == database.name
    assert found["application"] == "PostgreSQL JDBC Driver"
    assert found["address"] == "127.0.0.1"
    assert found["port"] == int(session.execute("SELECT inet_client_port()").fetchone()[0])
    assert found["since"].endswith("Z") and 0 <= found["seconds"] < 60
    (again,) = sessions_of(store, [{"user": database.name, "application": "other"}], [])["sessions"]
    assert again["port"] == found["port"]
    assert sessions_of(store, [{"user": database.name, "application": "PostgreSQL JDBC Driver"}], [])["sessions"] == []
    session.close()
    await_alone(database)
    with database.server.connect():  # Another database does not count.
        assert store.sessions() == []


def test_a_session_of_another_role_is_seen_without_its_address_even_when_it_takes_our_name(database, opened, postgres):
    await_alone(database)
    with postgres.connect(database.name) as session:
        session.execute("SET application_name = 'atlasdb.timelock'")
        (found,) = opened(database.kvs).sessions()
        pid = session.info.backend_pid
    hidden = {"address": "", "port": None, "since": None, "seconds": None}
    assert found == {"user": "postgres", "application": "atlasdb.timelock", "pid": pid, **hidden}


@pytest.fixture
def with_a_role(database):
    """The login works as another role, as the new one of a fence does."""
    database.run_as_superuser(
        "CREATE ROLE keeper",
        "GRANT keeper TO orders",
        "GRANT USAGE, CREATE ON SCHEMA public TO keeper",
        "ALTER TABLE _timestamp OWNER TO keeper",
        "ALTER ROLE orders SET role TO keeper",
    )
    yield database
    database.close()
    database.run_as_superuser("ALTER ROLE orders RESET role", "DROP OWNED BY keeper", "DROP ROLE keeper")


def test_a_login_that_works_as_another_role_sees_where_its_own_sessions_come_from(with_a_role, opened):
    await_alone(with_a_role)
    with_a_role.session()
    (session,) = opened(with_a_role.kvs).sessions()
    assert (session["user"], session["address"]) == ("orders", "127.0.0.1")


# Invalidation


def atlasdb_migrates(session) -> tuple:
    """AtlasDB's own migration as recorded from client 0.905.0: (value, whether it renamed)."""
    session.execute("CREATE TABLE IF NOT EXISTS _timestamp ( last_allocated int8 NOT NULL )")
    with session.transaction():
        cursor = session.execute("SELECT * FROM _timestamp FOR UPDATE")
        columns = [column.name for column in cursor.description]
        (row,) = cursor.fetchall()
        if columns == ["legacy_last_allocated"]:
            return row[0], False
        session.execute("ALTER TABLE _timestamp RENAME last_allocated TO legacy_last_allocated")
        return row[0], True


def test_invalidation_leaves_the_very_bytes_that_atlasdb_leaves_and_atlasdb_accepts_them(database, opened):
    twin = "CREATE TABLE twin (legacy_last_allocated int8 NOT NULL)"
    database.run(twin)
    change = opened(database.kvs).invalidate(1010001, None)
    assert (change.changed, change.before.bound, change.after.backup) == (True, 1010001, 1010001)
    dump = database.dump()
    assert dump["rows"]["public", "_timestamp"] == [("(1010001)",)]
    ours, theirs = (
        next(relation[2:] for relation in dump["relations"] if relation[1] == name) for name in ("_timestamp", "twin")
    )
    assert ours == theirs
    assert atlasdb_migrates(database.session()) == (1010001, False)
    assert database.dump() == dump


@pytest.mark.parametrize("setting", ["client_encoding = 'SQL_ASCII'", "datestyle = 'German'"])
def test_how_the_login_is_told_text_and_time_changes_nothing(database, opened, setting):
    database.run_as_superuser(f"ALTER ROLE {database.name} SET {setting}")
    assert opened(database.kvs).invalidate(1010001, None).after.backup == 1010001


def test_a_change_is_on_disk_before_it_is_told_also_where_the_login_does_not_wait_for_that(
    database, opened, monkeypatch
):
    database.run_as_superuser(f"ALTER ROLE {database.name} SET synchronous_commit = off")
    told, rename = [], postgres_table.rename

    def look_and_rename(cursor, *arguments):
        told.append(cursor.execute("SHOW synchronous_commit").fetchone()[0])
        rename(cursor, *arguments)

    monkeypatch.setattr(postgres_table, "rename", look_and_rename)
    opened(database.kvs).invalidate(1010001, None)
    assert told == ["on"]


def test_our_invalidation_accepts_what_atlasdb_did_and_changes_nothing(database, opened):
    assert atlasdb_migrates(database.session()) == (1010001, True)
    before = database.dump()
    change = opened(database.kvs).invalidate(1010001, None)
    assert (change.changed, change.after.backup) == (False, 1010001)
    assert database.dump() == before


def test_a_bound_that_a_client_moves_meanwhile_is_either_refused_or_was_kept_out(database, opened):
    """A client's update waits for our lock or we for its: never is a number lost."""
    client = database.session(autocommit=False)
    client.execute("SELECT last_allocated FROM _timestamp FOR UPDATE")
    client.execute("UPDATE _timestamp SET last_allocated = 2010001")
    store = opened(database.kvs)
    timer = threading.Timer(0.2, client.commit)
    timer.start()
    refusal = refused(store.invalidate, 1010001, None)
    timer.join()
    assert refusal.code == "bound-moved"
    assert store.read().bound == 2010001


def test_a_lock_that_somebody_holds_is_refused_in_time_with_his_name(database, opened, short_lock_timeout):
    holder = database.session("psql of bob", autocommit=False)
    holder.execute("SELECT * FROM _timestamp")
    store = opened(database.kvs)
    began = time.monotonic()
    refusal = refused(store.invalidate, 1010001, None)
    assert refusal.code == "kvs-lock-held"
    for word in (str(holder.info.backend_pid), database.name, "psql of bob", "127.0.0.1", "idle in transaction"):
        assert word in refusal.found
    assert time.monotonic() - began < postgres_connection.ANSWER_SECONDS
    holder.rollback()
    assert store.invalidate(1010001, None).changed


def test_a_reader_that_is_kept_out_is_refused_in_time(database, opened, short_lock_timeout):
    holder = database.session(autocommit=False)
    holder.execute("LOCK TABLE _timestamp IN ACCESS EXCLUSIVE MODE")
    assert refused(opened(database.kvs).read).code == "kvs-lock-held"


# Lost connections


class Wire:
    """A proxy before the server that cuts the connection at the first COMMIT of a transaction that writes.

    ``how``: "before" the server has it; "after" the server has answered; "late", the client is cut off at once and the
    server gets it by ``deliver``; "silent", the answer never comes, and the connection stays.
    """

    def __init__(self, port: int, how: str):
        self.how = how
        self._target = ("127.0.0.1", port)
        self._listener = socket.create_server(("127.0.0.1", 0))
        self.port = self._listener.getsockname()[1]
        self._swallowing = None
        self.answered = threading.Event()
        self._late = []
        self._sockets = [self._listener]
        self._start(self._accept)

    def close(self):
        for made in self._sockets:
            _end(made)
            made.close()

    def deliver(self):
        """Send the COMMIT that is late, and give the server a moment for it."""
        for server, data in self._late:
            with contextlib.suppress(OSError):
                server.sendall(data)
        time.sleep(0.3)

    def _start(self, work, *arguments):
        threading.Thread(target=work, args=arguments, daemon=True).start()

    def _accept(self):
        with contextlib.suppress(OSError):
            while True:
                client, _address = self._listener.accept()
                server = socket.create_connection(self._target)
                self._sockets += [client, server]
                self._start(self._forward, client, server)
                self._start(self._back, server, client)

    def _forward(self, client, server):
        writes = False
        with contextlib.suppress(OSError):
            while data := client.recv(65536):
                writes = writes or b"READ WRITE" in data
                if self.how and writes and b"COMMIT\0" in data:
                    return self._cut(client, server, data)
                server.sendall(data)
        _end(server)
        return None

    def _cut(self, client, server, data):
        how, self.how = self.how, None
        if how == "before":
            _end(server)
        elif how == "late":
            self._late.append((server, data))
        else:
            self._swallowing = server
            server.sendall(data)
            self.answered.wait(120)
            if how == "after":
                _end(client)
            else:
                with contextlib.suppress(OSError):
                    client.recv(1)
            _end(server)
        _end(client)

    def _back(self, server, client):
        with contextlib.suppress(OSError):
            while data := server.recv(65536):
                if self._swallowing is server:
                    self.answered.set()
                else:
                    client.sendall(data)
        _end(client)


def _end(connection):
    with contextlib.suppress(OSError):
        connection.shutdown(socket.SHUT_RDWR)


@pytest.fixture
def wired(database, opened):
    """Makes a store behind a wire, which is its ``wire`` then."""
    with contextlib.ExitStack() as stack:

        def make(how):
            wire = make.wire = Wire(database.server.port, how)
            stack.callback(wire.close)
            return opened({**database.kvs, "port": wire.port})

        yield make


@pytest.mark.parametrize("how", ["after", "silent"])
def test_a_commit_whose_answer_is_lost_is_read_back_as_done(database, wired, monkeypatch, how):
    store = wired(how)
    if how == "silent":
        give_up_on(monkeypatch, lambda: ["the commit"] * wired.wire.answered.is_set())
    change = store.invalidate(1010001, None)
    assert (change.changed, change.before.bound, change.after.backup) == (True, 1010001, 1010001)


def assert_not_made(change, *arguments):
    result = refused(change, *arguments).result()
    assert result["code"] == "kvs-unreachable" and "fate_unknown" not in result


@pytest.mark.parametrize("how", ["before", "late"])
def test_a_commit_that_never_arrived_is_read_back_as_not_done_and_cannot_come_late(database, opened, wired, how):
    assert_not_made(wired(how).invalidate, 1010001, None)
    wired.wire.deliver()
    assert opened(database.kvs).read().bound == 1010001


def test_a_lost_session_is_ended_also_where_the_login_works_as_another_role(with_a_role, opened, wired):
    assert_not_made(wired("late").invalidate, 1010001, None)
    wired.wire.deliver()
    assert opened(with_a_role.kvs).read().bound == 1010001


@pytest.mark.parametrize("how", ["before", "after", "late"])
def test_a_restore_whose_answer_is_lost_says_the_truth(database, opened, wired, how):
    opened(database.kvs).invalidate(1010001, None)
    store = wired(how)
    if how == "after":
        assert store.restore(2000000, None).after.bound == 2000000
    else:
        assert_not_made(store.restore, 2000000, None)
        assert opened(database.kvs).read().backup == 1010001


def test_a_change_that_nobody_could_read_back_is_not_told_as_refused(database, opened, monkeypatch):
    def gone():
        raise Refusal("kvs-unreachable", "The server went down.")

    store = opened(database.kvs)
    monkeypatch.setattr(store, "read", gone)
    assert refused(store.invalidate, 1010001, None).result()["fate_unknown"]
    assert opened(database.kvs).read().backup == 1010001
    assert "fate_unknown" not in refused(store.invalidate, 1010001, None).result()


@pytest.mark.parametrize("how", ["before", "after", "late"])
def test_a_lock_whose_answer_is_lost_is_taken_once(database, wired, how):
    record = wired(how).take_lock({**HOLDER, "run_id": "one"}, "orders", None)
    assert (record.epoch, record.holder["run_id"]) == (1, "one")


@pytest.mark.parametrize("how", ["before", "after", "late"])
def test_a_release_whose_answer_is_lost_is_done_once(database, opened, wired, how):
    opened(database.kvs).take_lock({**HOLDER, "run_id": "one"}, "orders", None)
    record = wired(how).note(Guard("one", 1), {"numbers": {"bound": 5}}, True)
    assert (record.epoch, record.holder, record.get_highest_timestamp()) == (1, None, 5)


def test_a_session_that_the_server_ends_in_the_middle_leaves_nothing_behind(database, opened, monkeypatch):
    store = opened(database.kvs)
    victim = {}

    def end_own_session(cursor, place, name, before, after):
        victim["pid"] = cursor.connection.info.backend_pid
        rename(cursor, place, name, before, after)
        database.run_as_superuser(f"SELECT pg_terminate_backend({victim['pid']})")

    rename = postgres_table.rename
    monkeypatch.setattr(postgres_table, "rename", end_own_session)
    assert_not_made(store.invalidate, 1010001, None)
    assert store.read().bound == 1010001


def test_a_read_survives_the_end_of_its_session(database, opened):
    store = opened(database.kvs)
    database.run_as_superuser(
        "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = 'atlasdb.timelock'"
    )
    assert store.read().bound == 1010001


def test_a_server_that_has_stopped_answering_is_given_up_in_time(database, opened, monkeypatch):
    store = opened(database.kvs)
    database.server.pause()
    try:
        began = time.monotonic()
        with monkeypatch.context() as meanwhile:
            hasten(meanwhile)
            refusal = refused(store.invalidate, 1010001, None)
        assert refusal.code == "kvs-unreachable"
        assert time.monotonic() - began < postgres_connection.ANSWER_SECONDS
    finally:
        database.server.resume()
    assert opened(database.kvs).read().bound == 1010001


def test_nothing_that_is_refused_tells_the_password(database):
    for change in ({"port": 1}, {"password": "another-secret"}, {"user": "nobody-here"}, {"database": "nowhere"}):
        kvs = {**database.kvs, **change}
        refusal = refused(open_store, kvs)
        assert refusal.code == ("kvs-unreachable" if "port" in change else "kvs-denied")
        assert kvs["password"] not in str(refusal.result()) and "\t" not in refusal.found


def test_a_password_that_a_message_repeats_is_taken_out_of_it(database):
    kvs = {**database.kvs, "user": "nobody-here", "password": "nobody-here"}
    assert "nobody-here" not in refused(open_store, kvs).found.split("nobody-here:", 1)[1]


@pytest.mark.parametrize("change", [{"user": None}, {"database": None}, {"hosts": []}, {"hosts": ["a:b"]}])
def test_what_postgresql_needs_to_be_told_is_asked_for(database, change):
    assert refused(open_store, {**database.kvs, **change}).code == "config-invalid"


def test_a_server_that_does_not_tell_enough_of_itself_is_refused(database, monkeypatch):
    monkeypatch.setattr("psycopg.ConnectionInfo.server_version", 90624)
    refusal = refused(open_store, database.kvs)
    assert refusal.code == "config-store-unsupported"
    assert "9.6" in refusal.found


def test_a_store_that_is_not_built_is_refused(database):
    assert refused(open_store, {**database.kvs, "type": "oracle"}).code == "config-store-unsupported"


# Restoring


def test_a_service_that_migrated_with_an_empty_table_gets_a_row(empty_database, opened):
    empty_database.run(TABLE, "ALTER TABLE _timestamp RENAME last_allocated TO legacy_last_allocated")
    change = opened(empty_database.kvs).restore(500, None)
    assert (change.changed, change.after.bound) == (True, 500)
    assert empty_database.run("SELECT last_allocated FROM _timestamp") == [(500,)]


def test_a_table_that_was_lost_is_made_as_its_refusal_says_and_gets_its_number(empty_database, opened):
    empty_database.run(*documented_statements.statements("bound-absent", cassandra=False))
    change = opened(empty_database.kvs).restore(NUMBER, None)
    assert (change.before.code, change.after.state, change.after.bound) == ("bound-absent", "active", NUMBER)
    assert empty_database.run("SELECT last_allocated FROM _timestamp") == [(NUMBER,)]


def test_a_restored_table_is_the_very_one_that_atlasdb_makes(database, opened):
    store = opened(database.kvs)
    store.invalidate(1010001, None)
    store.restore(5000000, None)
    dump = database.dump()
    assert dump["rows"]["public", "_timestamp"] == [("(5000000)",)]
    assert [r[6] for r in dump["relations"] if r[1] == "_timestamp"] == [["(last_allocated,bigint,t,1)"]]


def test_no_table_is_made_where_there_is_none(empty_database, opened):
    before = empty_database.dump()
    assert refused(opened(empty_database.kvs).restore, 500, None).code == "bound-absent"
    assert empty_database.dump() == before


def test_a_value_that_a_trigger_puts_in_place_of_ours_is_noticed(database, opened):
    database.run(
        "CREATE FUNCTION lower_it() RETURNS trigger LANGUAGE plpgsql AS"
        " 'BEGIN NEW.last_allocated := 3; RETURN NEW; END'",
        "CREATE TRIGGER t BEFORE UPDATE ON _timestamp FOR EACH ROW EXECUTE FUNCTION lower_it()",
    )
    assert refused(opened(database.kvs).restore, 2000000, None).code == "bound-moved"


@pytest.mark.parametrize(
    "statement",
    ["UPDATE _timestamp SET legacy_last_allocated = 3", "ALTER TABLE _timestamp RENAME legacy_last_allocated TO other"],
)
def test_an_invalidation_that_is_read_back_as_anything_else_is_not_done(database, opened, monkeypatch, statement):
    store = opened(database.kvs)
    read = store.read

    def changed_meanwhile():
        database.run(statement)
        return read()

    monkeypatch.setattr(store, "read", changed_meanwhile)
    assert refused(store.invalidate, 1010001, None).code == "bound-moved"


# Record


def test_a_lock_cannot_be_taken_over_in_the_middle_of_an_effect(database, opened, short_lock_timeout, monkeypatch):
    slow, quick = opened(database.kvs), opened(database.kvs)
    slow.take_lock({**HOLDER, "run_id": "slow"}, "orders", None)
    rename = postgres_table.rename
    refusals = []

    def take_over_meanwhile(*arguments):
        refusals.append(refused(quick.take_lock, {**HOLDER, "run_id": "quick"}, "orders", "slow"))
        rename(*arguments)

    monkeypatch.setattr(postgres_table, "rename", take_over_meanwhile)
    assert slow.invalidate(1010001, Guard("slow", 1)).changed
    assert [refusal.code for refusal in refusals] == ["kvs-lock-held"]


def test_a_login_that_may_not_make_the_record_is_told_the_grant_that_helps(database, opened):
    database.run_as_superuser(f"ALTER DATABASE {database.name} OWNER TO postgres")
    store = opened(database.kvs)
    before = database.dump()
    refusal = refused(store.take_lock, {**HOLDER, "run_id": "one"}, "orders", None)
    grant = f"CREATE SCHEMA IF NOT EXISTS atlasdb_timelock AUTHORIZATION {database.name}"
    assert (refusal.code, grant in refusal.do) == ("kvs-denied", True)
    assert store.missing_rights() == [grant]
    assert database.dump() == before
    database.run_as_superuser(grant)
    assert store.take_lock({**HOLDER, "run_id": "one"}, "orders", None).epoch == 1


def test_a_record_made_by_another_login_is_named_with_the_grants_that_help(database, opened):
    database.run_as_superuser(
        "CREATE SCHEMA atlasdb_timelock",
        "CREATE TABLE atlasdb_timelock.record (bound text PRIMARY KEY, epoch bigint NOT NULL, holder jsonb,"
        " document jsonb NOT NULL)",
    )
    store = opened(database.kvs)
    grants = [
        f"GRANT USAGE ON SCHEMA atlasdb_timelock TO {database.name}",
        f"GRANT SELECT, INSERT, UPDATE ON atlasdb_timelock.record TO {database.name}",
    ]
    assert store.missing_rights() == grants
    for call in (store.record, lambda: store.take_lock({**HOLDER, "run_id": "one"}, "orders", None)):
        refusal = refused(call)
        assert refusal.code == "kvs-denied"
        assert all(grant in refusal.do for grant in grants)
    database.run_as_superuser(*grants)
    assert store.take_lock({**HOLDER, "run_id": "one"}, "orders", None).epoch == 1


def test_two_services_in_one_database_have_two_records(database, opened):
    database.run("CREATE TABLE b__timestamp (last_allocated int8 NOT NULL)", "INSERT INTO b__timestamp VALUES (7)")
    one, other = opened(database.kvs), opened({**database.kvs, "table_prefix": "b_"})
    assert one.take_lock({**HOLDER, "run_id": "one"}, "orders", None).epoch == 1
    assert other.take_lock({**HOLDER, "run_id": "two"}, "billing", None).epoch == 1
    assert other.identity()["table"] == "b__timestamp"
