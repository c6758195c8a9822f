# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""On a real PostgreSQL: what a closed table tells whoever looks at it, and what their statements leave of its bound."""

from __future__ import annotations

import psycopg
import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.bound import ACTIVE, INVALIDATED, StoreState
from ansible_collections.atlasdb.timelock.plugins.module_utils.proofs import Guard

from support.databases.stores import opened
from support.fleets.fleet import dump

__all__ = ["opened"]

BOUND, RESTORED, RAISED = 1010001, 12010001, 2**53 + 1
TAKE_A_BLOCK = ("SELECT last_allocated FROM _timestamp FOR UPDATE", f"UPDATE _timestamp SET last_allocated = {RAISED}")
THE_MISTAKE = "ALTER TABLE _timestamp DROP COLUMN last_allocated CASCADE"
CLOSE_AS_0_6_0 = (
    f"UPDATE _timestamp SET last_allocated = {RESTORED}", "ALTER TABLE _timestamp ADD COLUMN legacy_last_allocated int8"
)  # fmt: skip
COMMENTS = "SELECT description FROM pg_description WHERE objoid = '_timestamp'::regclass"
OURS = "SELECT FROM pg_index WHERE indrelid = '_timestamp'::regclass"


def roll_back(store) -> None:
    store.invalidate(store.read().bound, None)
    store.restore(RESTORED, None, guarded=True)


@pytest.fixture(params=["now", "by 0.6.0, and locked since"])
def closed(request, database, opened):
    store = opened(database.kvs)
    if request.param == "now":
        roll_back(store)
    else:
        database.run(*CLOSE_AS_0_6_0)
        store.note(Guard("next", store.take_lock({"run_id": "next"}, "orders", None).epoch), {}, release=True)
    assert store.read() == StoreState(ACTIVE, bound=RESTORED, guarded=True)
    return store


def test_a_closed_table_says_what_to_do_and_no_plan_warns_of_its_key(database, closed):
    ((comment,),) = database.run(COMMENTS)
    assert "atlasdb.timelock.migrate" in comment
    assert closed.hindrances() == []
    with pytest.raises(psycopg.errors.DependentObjectsStillExist, match="read_its_comment"):
        database.run(THE_MISTAKE.removesuffix("CASCADE"))


@pytest.mark.parametrize(("before", "bound"), [((), RESTORED), (TAKE_A_BLOCK, RAISED)], ids=["at once", "later"])
def test_dropping_the_column_that_atlasdb_complains_of_loses_no_number(database, closed, before, bound):
    database.run(*before, THE_MISTAKE)
    assert closed.read() == StoreState(INVALIDATED, backup=bound)
    assert closed.restore(1, None, guarded=True).after == StoreState(ACTIVE, bound=bound + 1, guarded=True)
    assert database.run("TABLE _timestamp") == [(bound + 1, bound + 1)]


def test_the_embedded_service_goes_on_after_the_other_column_was_dropped_as_the_comment_says(database, closed):
    database.run("ALTER TABLE _timestamp DROP COLUMN legacy_last_allocated", *TAKE_A_BLOCK)
    assert closed.read() == StoreState(ACTIVE, bound=RAISED)


@pytest.mark.parametrize("by_0_6_0", [False, True])
@pytest.mark.parametrize("is_migrated", [False, True])
def test_a_table_that_is_opened_or_migrated_is_atlasdbs_own_again(database, opened, by_0_6_0, is_migrated):
    store = opened(database.kvs)
    database.run(*CLOSE_AS_0_6_0) if by_0_6_0 else roll_back(store)
    database.run(*TAKE_A_BLOCK)
    after = (store.invalidate(RAISED, None) if is_migrated else store.open_up(None)).after
    assert after == (StoreState(INVALIDATED, backup=RAISED) if is_migrated else StoreState(ACTIVE, bound=RAISED))
    assert database.run("TABLE _timestamp") == [(RAISED,)] and database.run(OURS) == []


@pytest.mark.parametrize("options", [(), ("--no-comments",), ("--table", "_timestamp")])
def test_the_service_restores_a_dump_of_a_table_that_an_administrator_has_closed(database, opened, options):
    roll_back(opened({**database.kvs, "user": "postgres", "password": database.server.settings["password"]}))
    dumped = dump("pg_dump", database.server, "--inserts", *options, database.name)
    database.empty()
    database.run(dumped)
    assert opened(database.kvs).read() == StoreState(ACTIVE, bound=RESTORED, guarded=True)
    assert database.run(*TAKE_A_BLOCK, THE_MISTAKE, "TABLE _timestamp") == [(RAISED,)]


def test_a_login_that_may_make_no_index_closes_the_table_all_the_same(database, opened):
    database.run("REVOKE CREATE ON SCHEMA public FROM pg_database_owner")
    store = opened(database.kvs)
    roll_back(store)
    assert database.run(*TAKE_A_BLOCK, "TABLE _timestamp") == [(RAISED, None)]
    assert len(database.run(COMMENTS)) == 1
    assert store.open_up(None).after == StoreState(ACTIVE, bound=RAISED)


def test_a_long_reader_does_not_hold_up_the_update_of_a_table_that_0_6_0_has_closed(database, opened):
    database.run(*CLOSE_AS_0_6_0)
    database.session(autocommit=False).execute("TABLE _timestamp")
    opened(database.kvs).take_lock({"run_id": "next"}, "orders", None)
    assert database.run("TABLE _timestamp") == [(RESTORED, RESTORED)]
