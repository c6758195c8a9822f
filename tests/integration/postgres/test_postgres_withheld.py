# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""On a real PostgreSQL that withholds one of its functions or views, as managed ones do."""

from __future__ import annotations

import re
from pathlib import Path

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.identity import require_same_store
from ansible_collections.atlasdb.timelock.plugins.module_utils.operations.timestamp_info import describe_store
from ansible_collections.atlasdb.timelock.plugins.module_utils.proofs import Guard
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.clients.sessions import sessions_of
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.interface import INVALIDATE, OPEN, RESTORE, Trial
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.postgres import store as postgres

from support.databases.printed import find_statements
from support.databases.stores import opened, refused, withheld

__all__ = ["opened"]

START_TIME = "pg_postmaster_start_time"
SOURCES = "".join(path.read_text() for path in sorted(Path(postgres.__file__).parent.glob("*.py")))
WORDS = sorted(set(re.findall(r"\b(?:pg_[a-z_]+|[a-z_]+(?=\())", SOURCES)))
SAID = {
    "pg_control_system", "pg_walfile_name", "pg_current_wal_lsn", "pg_current_wal_flush_lsn", "pg_stat_replication",
    "pg_replication_slots", "pg_publication", "pg_publication_rel", "pg_locks", "pg_db_role_setting", "pg_settings",
}  # fmt: skip
"""The plan names these, and goes on."""
SPARED = {
    "pg_is_in_recovery", "pg_postmaster_start_time", "pg_advisory_xact_lock", "hashtext", "pg_terminate_backend",
    "inet_server_addr", "inet_server_port",
}  # fmt: skip
"""No proof is lost without one of these."""


def planned(store) -> dict:
    """What the plan reads."""
    return {**sessions_of(store, [], []), **describe_store(store)}


def there_and_back(store, before: dict) -> None:
    guard = Guard("one", store.take_lock({"run_id": "one"}, "orders", None).epoch)
    assert store.hindrances() == []
    assert store.try_changes(Trial((INVALIDATE, RESTORE, OPEN), before["bound"] + 5)) is None
    assert store.invalidate(before["bound"], guard).after.backup == before["bound"]
    store.await_standbys()
    assert store.restore(before["bound"] + 5, guard, guarded=True).after.guarded
    assert store.open_up(guard).after.bound == before["bound"] + 5
    store.note(guard, {}, release=True)
    require_same_store(before["identity"], store.identity())


@pytest.mark.long("draws")
def test_whatever_is_withheld_the_bound_moves_or_the_plan_names_the_grant_that_helps(database, opened):
    """Each word of the store's code that is a function, view or table of the server's is tried."""
    database.run("CREATE TABLE _punch (row_name bytea, ts int8)")
    names = database.run_as_superuser(
        f"SELECT proname FROM pg_proc WHERE proname = ANY(ARRAY{WORDS})"
        f" UNION SELECT relname FROM pg_class WHERE relname = ANY(ARRAY{WORDS}) ORDER BY 1"
    )
    accepted, told = set(), set()
    for (name,) in names:
        with withheld(database, name):
            store = opened(database.kvs)
            try:
                plan = planned(store)
                grants = plan["missing_rights"]
            except Refusal as refusal:
                assert refusal.code == "kvs-denied" and name in refusal.do, refusal
                database.run_as_superuser(*find_statements(refusal.do))
                planned(store)
                grants = [refusal.do]
            assert all(name in grant for grant in grants)
            if not grants:
                accepted.add(name)
                told |= {name} if any(name in one["found"] for one in plan["replication"]) else set()
            if name in (*SAID, START_TIME):
                there_and_back(store, plan)
                database.run("DROP SCHEMA atlasdb_timelock CASCADE")
            store.close()
    assert told == SAID and accepted >= SPARED and "pg_stat_activity" not in accepted

    # The start time stands in for what identifies the server.
    database.session("forgotten")
    with withheld(database, *accepted - {START_TIME}):
        store = opened(database.kvs)
        plan = planned(store)
        assert "forgotten" in [one["application"] for one in plan["sessions"]]
        assert all(not one["code"] for one in plan["replication"])
        there_and_back(store, plan)


@pytest.mark.parametrize("state", ["feature_not_supported", "object_not_in_prerequisite_state", "undefined_function"])
def test_a_function_may_be_withheld_by_an_error_of_the_servers_own(own_database, opened, state):
    database = own_database
    database.run("CREATE TABLE _timestamp (last_allocated int8 NOT NULL)", "INSERT INTO _timestamp VALUES (1010001)")
    database.run_as_superuser(
        "ALTER FUNCTION pg_current_wal_lsn RENAME TO hidden",
        "CREATE FUNCTION pg_catalog.pg_current_wal_lsn() RETURNS pg_lsn LANGUAGE plpgsql"
        f" AS $$ BEGIN RAISE {state}; END $$",
    )
    store = opened(database.kvs)
    plan = planned(store)
    assert ["pg_current_wal_lsn()" in one["found"] for one in plan["replication"]] == [True]
    there_and_back(store, plan)


def test_a_server_that_withholds_its_timeline_is_another_one_after_a_restart(database, opened):
    with withheld(database, "pg_current_wal_lsn", "pg_walfile_name"):
        before = opened(database.kvs).identity()
        database.server.stop()
        database.server.start()
        refusal = refused(require_same_store, before, opened(database.kvs).identity())
    assert refusal.code == "kvs-identity"


def test_a_fence_that_could_end_no_session_is_known_before_it_is_put_up(database, opened):
    with withheld(database, "pg_terminate_backend"):
        missing = opened(database.kvs).login(database.name).missing_rights
    assert f"GRANT EXECUTE ON FUNCTION pg_terminate_backend TO {database.name}" in missing
