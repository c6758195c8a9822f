# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""On real servers: a change of the bound counts when a failover would not lose it, and a report says who had it."""

from __future__ import annotations

import contextlib
import threading
from pathlib import Path
from types import SimpleNamespace

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.operations import (
    handover_record,
    timestamp_info,
    timestamp_invalidate,
    timestamp_restore,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.postgres import (
    connection as postgres_connection,
    store as postgres,
    table as postgres_table,
)

from lab.postgres import Postgres
from support.databases.printed import find_statements
from support.databases.stores import give_up_on
from support.fleets.fleet import fleet, lab, wait_for
from support.fleets.module_calls import call

__all__ = ["lab"]

BOUND = 1010001
LIVE, INVALID = ["last_allocated"], ["legacy_last_allocated"]
WAITING = (
    "SELECT pid, query_start FROM pg_stat_activity"
    " WHERE wait_event = 'SyncRep' AND application_name = 'atlasdb.timelock'"
)


@pytest.fixture(scope="module")
def servers(lab):
    """The lab's server, with the standby ``near`` and the standby ``far``, which has a slot."""
    with contextlib.ExitStack() as stack:
        rows(lab.postgres, "SELECT pg_create_physical_replication_slot('of_far', true)")
        made, password = {}, lab.postgres.create_database("orders")
        for name, host, slot in (("near", "127.0.0.2", None), ("far", "127.0.0.3", "of_far")):
            folder = Path(lab.settings.temporary) / name
            folder.mkdir(mode=0o755)
            made[name] = lab.postgres.standby(folder, host, name, slot)
            stack.callback(made[name].stop)
        yield SimpleNamespace(primary=lab.postgres, password=password, **made)


def rows(server: Postgres, statement: str, database: str = "postgres") -> list:
    with server.connect(database) as session:
        session.execute("SET synchronous_commit = local")
        cursor = session.execute(statement)
        return cursor.fetchall() if cursor.description else []


def streaming(servers, *names: str) -> None:
    seen = "SELECT application_name FROM pg_stat_replication WHERE state = 'streaming' AND replay_lsn IS NOT NULL"
    wait_for(lambda: {name for (name,) in rows(servers.primary, seen)} == set(names), f"{names} do not stream")


def columns(server: Postgres) -> list:
    of_table = "SELECT attname::text FROM pg_attribute WHERE attrelid = to_regclass('_timestamp') AND attnum > 0"
    return [name for (name,) in rows(server, of_table, "orders")]


@pytest.fixture
def kvs(servers, monkeypatch):
    """A live bound that both standbys have, for a login without any special right. ``near`` is synchronous."""
    servers.primary.configure(synchronous_standby_names="near")
    streaming(servers, "near", "far")
    rows(
        servers.primary,
        "ALTER ROLE orders RESET ALL; SET ROLE orders; DROP TABLE IF EXISTS"
        f" _timestamp; CREATE TABLE _timestamp AS SELECT {BOUND}::int8 AS last_allocated",
        "orders",
    )
    wait_for(lambda: columns(servers.near) == columns(servers.far) == LIVE, "the standbys lack the table")
    monkeypatch.setattr(postgres_connection, "STANDBY_SECONDS", 0.3)
    monkeypatch.setattr(postgres, "ASYNCHRONOUS_SECONDS", 60)
    login = {"database": "orders", "user": "orders", "password": servers.password}
    return {"type": "postgres", "hosts": ["127.0.0.1"], "port": servers.primary.port, **login}


@contextlib.contextmanager
def away(servers, name: str):
    getattr(servers, name).stop()
    try:
        streaming(servers, *{"near", "far"} - {name})
        yield
    finally:
        getattr(servers, name).start()
        streaming(servers, "near", "far")


@contextlib.contextmanager
def silent(standby: Postgres):
    """It stays connected, and takes nothing."""
    standby.pause()
    try:
        yield
    finally:
        standby.resume()


def invalidate(kvs: dict, check_mode: bool = False) -> dict:
    return call(timestamp_invalidate, check_mode, kvs=kvs, expected_bound=str(BOUND), accept_unproven="no nodes")


def restore(kvs: dict) -> dict:
    return call(timestamp_restore, kvs=kvs, at_least=str(2 * BOUND), timelock_lost=True, accept_unproven="no nodes")


def having(result: dict) -> dict:
    assert not result.get("failed"), result
    return {one["name"]: (one["synchronous"], one["has_it"]) for one in result["standbys"]}


def findings(kvs: dict) -> list:
    return call(timestamp_info, kvs=kvs)["replication"]


def test_each_change_of_the_bound_tells_which_standbys_have_it(kvs):
    assert findings(kvs) == []
    for change in (invalidate, restore):
        assert having(change(kvs)) == {"far": (False, True), "near": (True, True)}
    assert having(call(timestamp_info, kvs=kvs, await_standbys=True)) == {"far": (False, True), "near": (True, True)}


def test_nothing_is_changed_while_a_synchronous_standby_is_away(servers, kvs, snapshot):
    settings = ("near", 'FIRST 2 (far, "NEAR")', "any 2 (near, far)", "2 (*)")
    for names in settings:
        servers.primary.configure(synchronous_standby_names=names)
        assert findings(kvs) == []
    with away(servers, "near"):
        for names in settings:
            servers.primary.configure(synchronous_standby_names=names)
            for result in (*findings(kvs), invalidate(kvs, check_mode=True), invalidate(kvs)):
                assert result["code"] == "kvs-standby-away" and "fate_unknown" not in result
            (finding,) = findings(kvs)
            assert finding["found"] == snapshot
            assert columns(servers.primary) == LIVE
        servers.primary.configure(synchronous_standby_names="ANY 1 (near, far)")
        assert findings(kvs) == []
        assert having(invalidate(kvs)) == {"far": (True, True)}


def test_a_synchronous_standby_that_comes_back_is_waited_for(servers, kvs, monkeypatch):
    monkeypatch.setattr(postgres_connection, "STANDBY_SECONDS", 120)
    results = []
    with away(servers, "near"):
        thread = threading.Thread(target=lambda: results.append(invalidate(kvs)))
        thread.start()
        tried = "SELECT 1 FROM pg_stat_activity WHERE usename = 'orders' AND query = 'ROLLBACK'"
        wait_for(lambda: rows(servers.primary, tried), "nothing is tried")
    thread.join()
    assert having(results[0])["near"] == (True, True)


@pytest.mark.parametrize("change", [invalidate, restore])
def test_what_only_the_primary_has_is_not_done_and_no_later_run_takes_it_for_done(servers, kvs, monkeypatch, change):
    """Also for a login whose own commits wait for nobody."""
    rows(servers.primary, "ALTER ROLE orders SET synchronous_commit = local")
    if change is restore:
        having(invalidate(kvs))
    with silent(servers.near), monkeypatch.context() as hasty:
        give_up_on(hasty, lambda: rows(servers.primary, WAITING))
        for _run in range(2):
            result = change(kvs)
            assert (result["code"], result["fate_unknown"]) == ("kvs-standby-away", True)
            assert "near" in result["found"]
            assert columns(servers.primary) == (LIVE if change is restore else INVALID)
    with away(servers, "near"):
        assert change(kvs)["code"] == "kvs-standby-away"
    result = change(kvs)
    assert (result["changed"], having(result)["near"]) == (False, (True, True))


def test_a_standby_that_is_connected_and_confirms_nothing_is_found_when_the_lock_is_taken(servers, kvs, monkeypatch):
    give_up_on(monkeypatch, lambda: rows(servers.primary, WAITING))
    with silent(servers.near):
        result = call(handover_record, kvs=kvs, service="orders", state="taken", run_id="first")
    rows(servers.primary, "DROP SCHEMA atlasdb_timelock CASCADE", "orders")
    assert result["code"] == "kvs-standby-away" and "near" in result["found"]


@pytest.mark.parametrize("how", ["pg_cancel_backend", "pg_terminate_backend"])
def test_a_wait_for_the_standby_that_somebody_ends_is_no_confirmation(servers, kvs, monkeypatch, how):
    rows(servers.primary, "ALTER ROLE orders SET client_min_messages = error")
    ended = []
    give_up_on(monkeypatch, lambda: set(rows(servers.primary, WAITING)) - set(ended) if ended else ())

    def end_it() -> None:
        ended.extend(wait_for(lambda: rows(servers.primary, WAITING), "no commit waits"))
        ((pid, _since),) = ended
        rows(servers.primary, f"SELECT {how}({pid})")

    with silent(servers.near):
        thread = threading.Thread(target=end_it)
        thread.start()
        result = invalidate(kvs)
        thread.join()
    assert (result["code"], result["fate_unknown"], columns(servers.primary)) == ("kvs-standby-away", True, INVALID)


def test_an_asynchronous_standby_is_waited_for_and_one_that_stays_behind_is_named(servers, kvs, monkeypatch):
    with silent(servers.far):
        thread = threading.Thread(
            target=lambda: (wait_for(lambda: columns(servers.near) == INVALID, "no change"), servers.far.resume())
        )
        thread.start()
        assert having(invalidate(kvs))["far"] == (False, True)
        thread.join()
    monkeypatch.setattr(postgres, "ASYNCHRONOUS_SECONDS", 0.2)
    with silent(servers.far):
        assert having(restore(kvs)) == {"far": (False, False), "near": (True, True)}


def test_a_standby_that_is_away_is_named_by_its_slot(servers, kvs):
    with away(servers, "far"):
        assert having(invalidate(kvs)) == {"near": (True, True), "slot of_far": (False, False)}


def test_a_login_that_is_not_shown_how_far_a_standby_is_learns_the_right_that_it_lacks(servers, kvs):
    servers.primary.configure(synchronous_standby_names="")
    (finding,) = findings(kvs)
    assert finding["code"] is None and "near" in finding["found"]
    assert having(invalidate(kvs)) == {"far": (False, True), "near": (False, None)}
    assert "GRANT" not in finding["do"]

    rows(servers.primary, f"CREATE ROLE migrator LOGIN PASSWORD '{servers.password}' IN ROLE orders")
    of_the_run = {**kvs, "user": "migrator", "service_user": "orders"}
    (finding,) = findings(of_the_run)
    rows(servers.primary, *find_statements(finding["do"]))
    assert findings(of_the_run) == []
    assert having(restore(of_the_run)) == {"far": (False, True), "near": (False, True)}


def test_the_transaction_that_waits_for_the_standbys_holds_up_no_node(servers, kvs):
    with servers.primary.connect("orders") as session, session.transaction():
        postgres_table.touch(session.cursor(), postgres_table.Place("public"), "_timestamp")
        rows(servers.primary, "SET lock_timeout = '5s'; UPDATE _timestamp SET last_allocated = 5", "orders")


@pytest.mark.long("faults")
@pytest.mark.refuses("kvs-standby-away")
def test_without_its_synchronous_standby_a_migration_stops_and_starts_no_node_and_then_reports_who_had_it(
    lab, servers, kvs, tmp_path
):
    with fleet(lab, tmp_path, 1) as services:
        services.rest()
        with away(servers, "near"):
            (reason,) = services.refused().reasons
        assert "kvs-standby-away" in reason and "near" in reason
        services.load()
        try:
            with services.paused("begin-invalidate") as run:
                servers.near.pause()
        finally:
            servers.near.resume()
        assert not run.ok and "kvs-standby-away" in " ".join(run.verdict), run.tail
        assert list(services.modes().values()) == [None] and "read_back" not in run.begun()
        services.migrate()
        services.assert_migrated()
        report, _page = services.report()
    ((_name, service),) = report["services"].items()
    assert having(service["end"]) == {"far": (False, True), "near": (True, True)}
