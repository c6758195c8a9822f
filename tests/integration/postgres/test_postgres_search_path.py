# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""On a real PostgreSQL: the table that the service's own login finds, whoever the collection logs in as."""

from __future__ import annotations

import re
from concurrent.futures import ThreadPoolExecutor

import psycopg
import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.proofs import Guard
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.postgres.search_path import resolve_search_path

from support.databases.store_contract import HOLDER
from support.databases.stores import opened, refused
from support.fleets.fleet import wait_for

__all__ = ["opened"]

RIGHT, WRONG = 52_010_001, 1_010_001


@pytest.fixture
def roles(empty_database):
    """A plain login that only looks, a group that the service belongs to, and one that it does not."""
    made = ("CREATE ROLE watcher LOGIN PASSWORD 'w'", "CREATE ROLE app", "CREATE ROLE stranger", "GRANT app TO orders")
    empty_database.run_as_superuser(*made, *(f"CREATE SCHEMA {name}" for name in ("app", "aside", "orders", "hidden")))
    empty_database.run_as_superuser(*(f"GRANT USAGE ON SCHEMA {name} TO app" for name in ("app", "aside", "orders")))
    yield empty_database
    empty_database.close()
    empty_database.empty()
    for of in ("ROLE ALL", "DATABASE orders", "ROLE orders IN DATABASE orders"):
        empty_database.run_as_superuser(f"ALTER {of} RESET ALL")
    empty_database.run_as_superuser("DROP ROLE watcher, app, stranger")


def login(database, user: str, password: str, **more) -> psycopg.Connection:
    made = psycopg.connect(
        host="127.0.0.1", port=database.server.port, dbname="orders", user=user, password=password, **more
    )
    database.sessions.append(made)
    return made


@pytest.mark.parametrize(
    ("settings", "at_start"),
    [
        ([], None),
        (["ALTER ROLE orders SET search_path = aside, public"], None),
        (["ALTER DATABASE orders SET search_path = aside"], None),
        (["ALTER DATABASE orders SET search_path = aside", "ALTER ROLE orders SET search_path = app"], None),
        (
            [
                "ALTER ROLE orders SET search_path = aside",
                "ALTER ROLE orders IN DATABASE orders SET search_path = app, \"$user\"",
            ],
            None,
        ),
        (["ALTER ROLE ALL SET search_path = app", "ALTER DATABASE orders SET search_path = aside"], None),
        (["ALTER ROLE ALL SET search_path = app"], None),
        (["ALTER ROLE orders SET search_path = nowhere, hidden, pg_catalog, public, public"], None),
        (["ALTER ROLE orders SET role = app"], None),
        (["ALTER ROLE orders SET role = stranger"], None),
        (["ALTER ROLE orders SET search_path = ''"], None),
        (['CREATE SCHEMA "Odd "" name" AUTHORIZATION orders'], ' ASIDE,"Odd "" name" ,$user'),
    ],
)  # fmt: skip
def test_any_login_can_tell_which_schemas_the_sessions_of_the_service_look_into(roles, settings, at_start):
    roles.run_as_superuser(*settings)
    started = {} if at_start is None else {"options": f"-c search_path={at_start.replace(' ', chr(92) + ' ')}"}
    own = login(roles, "orders", roles.password, **started).execute("SELECT current_schemas(false)").fetchone()[0]
    assert resolve_search_path(login(roles, "watcher", "w").cursor(), "orders", at_start) == own


def test_what_a_login_of_its_own_settings_hides_or_nobody_knows_is_not_guessed(roles):
    assert resolve_search_path(login(roles, "watcher", "w").cursor(), "orders", "") is None
    roles.run_as_superuser("ALTER ROLE watcher SET search_path = aside")
    assert resolve_search_path(login(roles, "watcher", "w").cursor(), "orders", None) is None
    assert resolve_search_path(login(roles, "watcher", "w").cursor(), "nobody", "public") is None


def table(schema: str, bound: int) -> tuple[str, str]:
    name = f"{schema}._timestamp"
    return f"CREATE TABLE {name} (last_allocated int8 NOT NULL)", f"INSERT INTO {name} VALUES ({bound})"


@pytest.fixture
def two_tables(empty_database):
    """The service's, in the schema of its login, and an old one, which any other login finds first."""
    empty_database.run("CREATE SCHEMA orders", *table("orders", RIGHT), *table("public", WRONG))
    return empty_database


def as_dba(database, **more) -> dict:
    """The key-value service as of an inventory that gives the collection the superuser."""
    password = database.server.settings["password"]
    return {**database.kvs, "user": "postgres", "password": password, "service_user": "orders", **more}


@pytest.mark.quick
def test_every_effect_is_on_the_table_of_the_service_whatever_the_login_itself_finds(two_tables, opened):
    store = opened(as_dba(two_tables))
    assert store.read().bound == RIGHT
    assert store.identity()["schema"] == "orders"
    record = store.take_lock({**HOLDER, "run_id": "one"}, "orders", None)
    guard = Guard("one", record.epoch)
    store.note(guard, {"identity": store.identity()}, release=False)
    assert store.invalidate(RIGHT, guard).after.backup == RIGHT
    assert store.restore(1, guard, guarded=True).after.bound == RIGHT + 1
    assert store.open_up(guard).after.state == "active"
    assert two_tables.run("SELECT * FROM orders._timestamp") == [(RIGHT + 1,)]
    assert two_tables.run("SELECT last_allocated FROM public._timestamp") == [(WRONG,)]
    assert two_tables.run_as_superuser("SELECT bound FROM atlasdb_timelock.record") == [("orders._timestamp",)]


@pytest.mark.quick
def test_where_nobody_can_tell_the_table_both_are_named_with_their_bounds(two_tables, opened):
    two_tables.run_as_superuser("ALTER ROLE postgres SET search_path = public")
    try:
        refusal = refused(opened(as_dba(two_tables)).read)
        assert refusal.code == "kvs-identity"
        assert re.search(rf"orders\._timestamp\D+{RIGHT}\D+public\._timestamp\D+{WRONG}", refusal.found)
        assert opened(as_dba(two_tables, search_path="orders")).read().bound == RIGHT
        two_tables.run("DROP TABLE public._timestamp")
        assert opened(as_dba(two_tables)).read().bound == RIGHT
    finally:
        two_tables.run_as_superuser("ALTER ROLE postgres RESET search_path")


def test_a_store_is_empty_where_the_service_itself_would_make_its_tables(empty_database, opened):
    empty_database.run("CREATE SCHEMA orders", "CREATE TABLE public.other AS SELECT 1")
    assert opened(as_dba(empty_database)).filled_table() is None
    empty_database.run("CREATE TABLE orders.accounts AS SELECT 1")
    assert opened(as_dba(empty_database)).filled_table() == "orders.accounts"


REPLACED = ("ALTER TABLE orders._timestamp RENAME TO gone", *table("orders", RIGHT))


@pytest.mark.quick
def test_a_table_that_came_in_the_place_of_the_one_that_was_read_is_not_touched(two_tables, opened):
    store = opened(as_dba(two_tables))
    assert store.read().bound == RIGHT
    two_tables.run(*REPLACED)
    for call, *arguments in ((store.read,), (store.record,), (store.invalidate, RIGHT, None), (store.restore, 1, None)):
        assert refused(call, *arguments).code == "kvs-identity"
    assert two_tables.run("SELECT last_allocated FROM orders._timestamp") == [(RIGHT,)]


def test_a_table_that_comes_in_its_place_while_an_effect_waits_for_the_lock_is_not_touched(two_tables, opened):
    store = opened(as_dba(two_tables))
    other = two_tables.session(autocommit=False)
    for statement in REPLACED:
        other.execute(statement)
    with ThreadPoolExecutor(1) as pool:
        effect = pool.submit(refused, store.invalidate, RIGHT, None)
        waiting = "SELECT count(*) FROM pg_locks WHERE NOT granted AND relation = 'orders._timestamp'::regclass"
        wait_for(lambda: two_tables.run(waiting) == [(1,)], "an effect that waits for the table")
        other.commit()
        assert effect.result().code == "kvs-identity"
    assert two_tables.run("SELECT last_allocated FROM orders._timestamp") == [(RIGHT,)]


@pytest.mark.quick
def test_no_effect_of_a_run_is_on_another_table_than_the_one_on_its_record(two_tables, opened):
    store = opened(as_dba(two_tables))
    record = store.take_lock({**HOLDER, "run_id": "one"}, "orders", None)
    guard = Guard("one", record.epoch)
    store.note(guard, {"identity": store.identity()}, release=False)
    two_tables.run(*REPLACED)
    two_tables.run_as_superuser("CREATE ROLE former LOGIN")
    try:
        for call in (
            lambda store: store.invalidate(RIGHT, guard),
            lambda store: store.restore(RIGHT + 5, guard),
            lambda store: store.open_up(guard),
            lambda store: store.put_login("former", False, guard),
        ):
            assert refused(call, opened(as_dba(two_tables))).code == "kvs-identity"
    finally:
        two_tables.run_as_superuser("DROP ROLE former")
    # A run of before did not write down which table it was.
    store = opened(as_dba(two_tables))
    known = {key: value for key, value in store.identity().items() if key != "table_oid"}
    store.note(guard, {"identity": known}, release=False)
    assert store.invalidate(RIGHT, guard).changed
