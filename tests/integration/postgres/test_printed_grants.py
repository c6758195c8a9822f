# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The statements that refusals print work as printed, and give nobody more than a run needs.

Each case draws who owns the database, the schema and the tables, who logs in, and their names. The administrator who
runs the statements is a superuser, or that of a hosted database. Roles have changed with version 16,
so Debian's server is tried too. LAB_POSTGRES may name the folder of another PostgreSQL's programs instead.
"""

from __future__ import annotations

import os
import time
from contextlib import closing, suppress
from dataclasses import replace
from pathlib import Path
from threading import Thread

import psycopg
import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.operations.fleet_plan import fence_look
from ansible_collections.atlasdb.timelock.plugins.module_utils.operations.timestamp_info import describe_store
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.checks import fence
from ansible_collections.atlasdb.timelock.plugins.module_utils.proofs import Guard
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores import interface
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.opening import open_store
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.postgres import store as postgres_store

from lab.postgres import SUPERUSER, temporary_server
from support.databases.arrangements import BOUND, PARTS, TABLES, ArrangedDatabase, Arrangement
from support.databases.printed import find_statements
from support.fleets.fleet import wait_for

FIRST_SEED = int(os.environ["FIRST_SEED"])
IN_CI = 3
SEEDS = [
    *range(FIRST_SEED, FIRST_SEED + IN_CI),
    *(
        pytest.param(FIRST_SEED + IN_CI + number, marks=pytest.mark.long("draws"))
        for number in range(int(os.environ.get("DRAWS", "12")))
    ),
]
PLAIN_NAMES = {**{part: part for part in PARTS}, "group": "team", "service": "orders", "schema": "shop"}
LOADED_BY_ADMINISTRATOR = Arrangement(
    {**PLAIN_NAMES, "administrator": SUPERUSER}, table_owners=("administrator",) * len(TABLES)
)
"""As after pg_restore --no-owner."""

_POWERS = """
SELECT rolname, ARRAY(
    SELECT 'member of ' || other.rolname FROM pg_roles other
        WHERE pg_has_role(r.oid, other.oid, 'MEMBER') AND other.rolname <> 'pg_database_owner'
    UNION SELECT key FROM jsonb_each_text(to_jsonb(r)) WHERE value = 'true' AND key <> 'rolinherit'
    UNION SELECT 'creates schemas' WHERE has_database_privilege(r.oid, current_database(), 'CREATE')
    UNION SELECT 'reads ' || relname FROM pg_class c WHERE relkind = 'r' AND c.oid >= 16384 AND relname <> 'record'
        AND has_table_privilege(r.oid, c.oid, 'SELECT')
) FROM pg_roles r WHERE oid >= 16384 OR rolsuper
"""
ORIGINS = ["the named one"] if "LAB_POSTGRES" in os.environ else ["the wheel's", "Debian's"]


def find_programs(origin: str) -> Path | None:
    if origin == "the wheel's":
        return None
    if origin == "the named one":
        return Path(os.environ["LAB_POSTGRES"])
    return min(Path("/usr/lib/postgresql").glob("*/bin"), default=None) or pytest.skip("needs Debian's postgresql")


@pytest.fixture(scope="module", params=ORIGINS)
def server(request):
    """A server of its own, since the advice depends on all of a server's roles."""
    with temporary_server(find_programs(request.param)) as running:
        yield running


class Operator:
    """Plans, and follows the advice of each refusal word for word, until there is none."""

    def __init__(self, database: ArrangedDatabase) -> None:
        self.database = database
        self.runner = database.arrangement.runner
        self.has_fence = database.arrangement.has_fence
        self.followed: list[str] = []
        self._old = database.names[database.arrangement.service]

    def plan(self) -> list[str]:
        """Return the advice of each refusal."""
        kvs = self.database.kvs(self.runner)
        try:
            with closing(open_store(kvs)) as store:
                view = describe_store(store)
                findings = store.hindrances() + store.check_start(interface.StartingClients(1))
                if self.has_fence:
                    new = {"username": self.database.names["new"], "password": kvs["password"]}
                    look = fence_look(store, kvs, self._old, new)
                    findings += fence._of_old(look, False) + fence._of_new(look, view)
        except Refusal as refusal:
            return [refusal.do]
        missing = ["; ".join(view["missing_rights"])] if view["missing_rights"] else []
        return missing + [Refusal(one.code, one.found, one.do).do for one in findings if one.is_refusal]

    def follow_advice(self) -> None:
        while advice := self.plan():
            assert not set(advice) & set(self.followed), f"No further after {self.followed}"
            for do in advice:
                self._follow(do)

    def _follow(self, do: str) -> None:
        if found := find_statements(do):
            (statements,), login = found, "administrator"
            self.followed.append(do)
            if statements.startswith("GRANT CONNECT ") and "; " not in statements:
                owner = self.database.arrangement.database_owner
                login = "service" if owner == "group" else owner
            with self.database.log_in(login) as session:
                session.execute("SET ROLE NONE")
                session.execute(statements)
        elif "atlasdb_kvs_overrides" in do and self.runner != "administrator":
            self.runner = "administrator"
        else:
            # The service itself has the only administrator's login.
            assert self.has_fence and self.database.arrangement.service == "administrator", do
            self.has_fence = False

    def migrate_and_roll_back(self) -> None:
        service = self.database.arrangement.service
        with closing(open_store(self.database.kvs(self.runner))) as store:
            guard = Guard("one", store.take_lock({"run_id": "one"}, "orders", None).epoch)
            assert store.rows_at([int(time.time() * 1000)], 1) and store.session_view() and store.sessions()
            assert store.try_changes(interface.Trial((interface.INVALIDATE, interface.RESTORE), BOUND + 1)) is None
            if self.has_fence:
                assert store.put_login(self._old, False, guard).ended
            assert store.invalidate(BOUND, guard).after.backup == BOUND
            self.database.start_client("new" if self.has_fence else service)
            if self.has_fence:
                new = self.database.names["new"]
                assert all(session["address"] for session in store.sessions() if session["user"] == new)
            assert store.restore(BOUND + 1, guard, guarded=True).after.guarded
            assert store.open_up(guard).after.bound == BOUND + 1
            if self.has_fence:
                store.put_login(self._old, True, guard)
            store.note(guard, {}, True)
        self.database.start_client(service)


def read_powers(database: ArrangedDatabase) -> dict[str, set[str]]:
    by_name = dict(database.superuser.execute(_POWERS).fetchall())
    return {part: set(by_name[name]) for part, name in database.names.items() if name in by_name}


def list_allowed_gains(database: ArrangedDatabase, before: dict[str, set[str]]) -> dict[str, set[str]]:
    """Return what each role may gain. The tables of the service count, but not whether it owns them."""
    arrangement = database.arrangement
    reading = {f"reads {table}" for table in database.tables}
    new = {f"member of {database.names['new']}"} if arrangement.has_fence else set()
    ordinary = before["service"] | before["deployer"] | reading | new
    # Of an administrator that is the service, others get only the service's tables.
    services = reading if arrangement.service == "administrator" else before["service"]
    runners = services | new | ({"rolcreaterole"} if arrangement.has_fence else set())
    return {
        "service": set(),
        "deployer": set(),
        "group": set(),
        "new": services if arrangement.has_fence else set(),
        "plain": runners if arrangement.runner == "plain" else set(),
        "dba": runners,
        # It may join any ordinary role at any time.
        "administrator": ordinary | {f"member of {database.names[part]}" for part in ("plain", "dba")},
    }


@pytest.mark.parametrize("seed", SEEDS)
def test_the_printed_statements_lead_to_a_run_and_nobody_gains_more_than_that_needs(server, seed, monkeypatch):
    monkeypatch.setattr(postgres_store, "QUIET_LOOKS", 1)
    with ArrangedDatabase(server, Arrangement.draw(seed)) as database:
        operator, before = Operator(database), read_powers(database)
        print(database.arrangement)
        operator.follow_advice()
        print(*operator.followed, sep="\n")
        after, allowed = read_powers(database), list_allowed_gains(database, before)
        for part in before:
            assert after[part] - before[part] <= allowed[part], part
            assert before[part] <= after[part], f"{part} has lost a right"
        operator.migrate_and_roll_back()


@pytest.mark.parametrize(
    ("arrangement", "statements"),
    [
        (LOADED_BY_ADMINISTRATOR, ["ALTER TABLE shop._timestamp OWNER TO orders"]),
        (
            replace(LOADED_BY_ADMINISTRATOR, database_owner="administrator"),
            [
                "ALTER TABLE shop._timestamp OWNER TO orders",
                "CREATE SCHEMA IF NOT EXISTS atlasdb_timelock AUTHORIZATION orders",
            ],
        ),
        (
            replace(LOADED_BY_ADMINISTRATOR, runner="plain"),
            ["ALTER TABLE shop._timestamp OWNER TO orders", "GRANT orders TO plain"],
        ),
        (
            replace(LOADED_BY_ADMINISTRATOR, names=PLAIN_NAMES, is_hosted=True),
            [
                "GRANT orders TO CURRENT_USER",
                "ALTER TABLE shop._timestamp OWNER TO orders",
                "GRANT SELECT, INSERT, UPDATE, DELETE ON shop._timestamp TO administrator",
            ],
        ),
    ],
    ids=["own login", "in the administrator's database", "a login of the run", "hosted"],
)
def test_an_administrators_table_goes_to_the_service(server, arrangement, statements):
    with ArrangedDatabase(server, arrangement) as database:
        assert find_statements(Operator(database).plan()[0]) == ["; ".join(statements)]


def test_no_login_is_made_a_superuser_to_fence_one(server):
    arrangement = replace(LOADED_BY_ADMINISTRATOR, service="administrator", runner="dba", has_fence=True)
    with ArrangedDatabase(server, arrangement) as database:
        database.run(database.superuser, "GRANT ALL ON ALL TABLES IN SCHEMA {schema} TO {dba}")
        advice = Operator(database).plan()
    assert any("atlasdb_kvs_overrides" in do for do in advice)
    assert not any("SUPERUSER" in do or f"GRANT {SUPERUSER}" in do for do in advice)


def test_the_grant_for_a_withheld_function_works_although_others_have_its_name(server):
    with ArrangedDatabase(server, Arrangement(LOADED_BY_ADMINISTRATOR.names)) as database:
        for signature in ("current_setting(text)", "current_setting(text, boolean)"):
            database.superuser.execute(f"REVOKE EXECUTE ON FUNCTION {signature} FROM PUBLIC")
        (do,) = Operator(database).plan()
        database.superuser.execute(*find_statements(do))
        assert Operator(database).plan() == []


def test_the_workers_of_a_parallel_query_are_no_clients(server):
    workers = "SELECT FROM pg_stat_activity WHERE application_name = 'report' AND backend_type <> 'client backend'"
    with ArrangedDatabase(server, Arrangement(LOADED_BY_ADMINISTRATOR.names)) as database:
        session = database.log_in("service")
        session.execute(
            "SET application_name = report; SET max_parallel_workers_per_gather = 2;"
            " SELECT set_config(name, 'on', false) FROM pg_settings"
            " WHERE name IN ('force_parallel_mode', 'debug_parallel_query')"
        )
        query = Thread(target=sleep_until_cancelled, args=(session,))
        query.start()
        try:
            wait_for(lambda: database.superuser.execute(workers).rowcount, "no worker")
            with closing(open_store(database.kvs("service"))) as store:
                assert [one["application"] for one in store.sessions()].count("report") == 1
        finally:
            session.cancel()
            query.join()


def sleep_until_cancelled(session) -> None:
    with suppress(psycopg.errors.QueryCanceled):
        session.execute("SELECT pg_sleep(600)")
