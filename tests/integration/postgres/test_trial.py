# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a database does to a run's statements is found before the stop, and told in the server's own words."""

from __future__ import annotations

import re
import time
from types import SimpleNamespace

import psycopg
import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.procedures import coordinator
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.interface import IDLE_SESSIONS

from support.databases.fence_logins import as_superuser
from support.databases.printed import find_statements
from support.databases.store_contract import V
from support.databases.stores import opened, refused
from support.faults.samples import some
from support.fleets.fleet import fleet, lab
from support.fleets.steps_here import InMemory, Real, Run, after_a_rollback, begun

__all__ = ["lab", "opened"]


@pytest.fixture
def world(database, monkeypatch):
    """The real PostgreSQL, with TimeLock in memory, and no waiting."""
    monkeypatch.setattr(coordinator, "time", SimpleNamespace(time=time.time, monotonic=time.monotonic, sleep=int))
    return Real(database, SimpleNamespace(urls=InMemory(monkeypatch).timelock["servers"]))


def event_trigger(event: str = "ddl_command_start WHEN TAG IN ('ALTER TABLE')", body: str = "RAISE 'frozen'") -> list:
    return [
        f"CREATE FUNCTION freeze_it() RETURNS event_trigger LANGUAGE plpgsql AS $$ BEGIN {body}; END $$",
        f"CREATE EVENT TRIGGER frozen ON {event} EXECUTE FUNCTION freeze_it()",
    ]


def row_trigger(kind: str, body: str) -> list:
    return [
        f"CREATE FUNCTION on_row() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN {body}; END $$",
        f"CREATE {kind} FOR EACH ROW EXECUTE FUNCTION on_row()",
    ]


def trial_of(run: Run) -> dict:
    """The result of the step that prepares, with the cautions of its trial."""
    perform, cautions = run.perform, []

    def noting(call) -> dict:
        result = perform(call)
        cautions.extend(result.get("cautions", []))
        return result

    run.perform = noting
    return {**run.take("prepare"), "cautions": " ".join(cautions)}


OF_THE_WAY_BACK = {
    "nothing may be dropped": (event_trigger("sql_drop"), "DROP COLUMN", "freeze_it"),
    "a constraint": ([f"ALTER TABLE _timestamp ADD CHECK (%s <= {V})"], "UPDATE", "check constraint"),
    "a lost update": (row_trigger("TRIGGER t BEFORE UPDATE ON _timestamp", "RETURN NULL"), "SELECT", str(V)),
    "a deferred trigger": (
        row_trigger("CONSTRAINT TRIGGER t AFTER UPDATE ON _timestamp INITIALLY DEFERRED", "RETURN NULL"),
        "ADD COLUMN",
        "pending trigger events",
    ),
}


@pytest.mark.parametrize(
    ("way", "obstacle"), [(way, one) for way in ("migrate", "reverse") for one in some(list(OF_THE_WAY_BACK), 2)]
)
def test_what_hinders_only_a_rollback_refuses_that_and_warns_a_migration(world, database, way, obstacle):
    statements, tried, words = OF_THE_WAY_BACK[obstacle]
    run = begun(world, way, "prepare")
    run.known["reverse_opens_store"] = True
    column = "last_allocated" if way == "migrate" else "legacy_last_allocated"
    database.run_as_superuser(*(one.replace("%s", column) for one in statements))
    before = database.run("TABLE _timestamp")
    result = trial_of(run)
    assert result.get("code") == (None if way == "migrate" else "kvs-rejected"), result
    said = result.get("found") or result["cautions"]
    assert tried in said and words in said
    assert database.run("TABLE _timestamp") == before


@pytest.mark.parametrize(
    ("way", "plan", "trigger", "code"),
    [
        ("migrate", {}, event_trigger(), "kvs-rejected"),
        ("rehearse", {}, event_trigger(), None),
        ("reverse", {"down": True}, event_trigger(), "kvs-rejected"),
        ("reverse", {"down": True}, event_trigger("sql_drop"), None),
    ],
)
def test_a_run_is_refused_only_for_what_it_cannot_do_without(world, database, way, plan, trigger, code):
    run = begun(world, way, "prepare")
    run.plan.update(plan)
    run.known["reverse_opens_store"] = True
    database.run_as_superuser(*trigger)
    result = trial_of(run)
    assert result.get("code") == code and "frozen" in (result.get("found") or result["cautions"])


def test_a_closed_store_whose_column_cannot_be_dropped_refuses_each_migration_and_no_rollback(world, database):
    database.run_as_superuser(*event_trigger("sql_drop"))
    run = after_a_rollback(world, "migrate", "prepare")
    for migration, login in (("manual", None), ("automated", None), ("automated", "postgres")):
        run.plan["migration"], run.known["kvs"] = migration, {**world.kvs, "service_user": login}
        result = run.take("prepare")
        assert result.get("code") == "kvs-rejected" and "DROP COLUMN" in result["found"], result
    assert world.store()["guarded"]


def test_a_trial_gives_way_to_a_transaction_of_the_service(world, database):
    run = begun(world, "migrate", "prepare")
    database.session(autocommit=False).execute("TABLE _timestamp")
    result = trial_of(run)
    assert not result.get("failed") and "lock timeout" in result["cautions"]


def test_aurora_is_known_by_a_function_that_its_catalog_does_not_list(world, database, request):
    run = begun(world, "migrate", "prepare")
    database.run_as_superuser(
        "CREATE FUNCTION pg_catalog.aurora_version() RETURNS text LANGUAGE sql AS 'SELECT 1::text'",
        "CREATE VIEW public.pg_proc AS SELECT * FROM pg_catalog.pg_proc WHERE proname <> 'aurora_version'",
        "GRANT SELECT ON public.pg_proc TO PUBLIC",
        f"ALTER ROLE {database.name} SET search_path = public, pg_catalog",
    )
    request.addfinalizer(lambda: database.run_as_superuser("DROP FUNCTION pg_catalog.aurora_version"))
    database.session(autocommit=False).execute("TABLE _timestamp")
    result = trial_of(run)
    assert not result.get("failed") and not result["cautions"]


def test_a_trial_takes_no_exclusive_lock_on_a_server_that_does_not_list_its_readers(world, database):
    run = begun(world, "migrate", "prepare")
    database.run_as_superuser("CREATE FUNCTION aurora_version() RETURNS text LANGUAGE sql AS 'SELECT 1::text'")
    database.session(autocommit=False).execute("TABLE _timestamp")
    result = trial_of(run)
    assert not result.get("failed") and not result["cautions"]


def test_a_trial_leaves_no_change_and_no_lock_even_if_its_client_hangs_and_commits(database, opened, monkeypatch):
    connection, seen = opened(database.kvs)._connection, []

    def commit_instead(cursor) -> None:
        seen.append(database.run("SET lock_timeout = '60s'", "SELECT last_allocated FROM _timestamp"))
        cursor.execute("COMMIT")

    monkeypatch.setattr(psycopg.Cursor, "nextset", commit_instead)
    connection.try_out(["ALTER TABLE _timestamp RENAME last_allocated TO legacy_last_allocated"])
    assert seen == [[(V,)]] and database.run("SELECT last_allocated FROM _timestamp") == [(V,)]


@pytest.mark.parametrize(
    ("condition", "code"),
    [
        *((one, "kvs-unreachable") for one in ("serialization_failure", "out_of_memory", "query_canceled")),
        *((one, "kvs-rejected") for one in ("disk_full", "read_only_sql_transaction", "feature_not_supported")),
        *((one, "kvs-rejected") for one in ("object_not_in_prerequisite_state", "data_corrupted", "SQLSTATE 'ZZ123'")),
    ],
)
def test_only_an_error_that_may_pass_by_itself_counts_as_a_store_that_is_away(database, opened, condition, code):
    database.run_as_superuser(*event_trigger(body=f"RAISE {condition} USING MESSAGE = 'its own words'"))
    refusal = refused(opened(database.kvs).invalidate, V, None)
    assert refusal.code == code and "its own words" in refusal.found


def test_a_transaction_timeout_does_not_end_a_change_that_takes_longer(database, opened):
    slow = event_trigger(body="PERFORM pg_sleep(2)")
    database.run_as_superuser(*slow, "ALTER ROLE orders SET transaction_timeout = '1500ms'")
    assert opened(database.kvs).invalidate(V, None).changed


def test_the_plan_names_the_triggers_that_are_enabled(database, opened):
    store = opened(database.kvs)
    assert store.hindrances() == []
    database.run_as_superuser(*event_trigger(), *row_trigger("TRIGGER t BEFORE UPDATE ON _timestamp", "RETURN NEW"))
    (finding,) = store.hindrances()
    assert {"frozen", "t"} <= set(re.findall(r"\w+", finding.found)) and not finding.is_refusal
    database.run_as_superuser("ALTER EVENT TRIGGER frozen DISABLE", "ALTER TABLE _timestamp DISABLE TRIGGER t")
    assert store.hindrances() == []


@pytest.mark.parametrize(("value", "codes"), [("on", ["kvs-rejected"]), ("'Yes'", ["kvs-rejected"]), ("off", [])])
def test_the_plan_refuses_if_the_sessions_of_the_service_are_read_only(database, opened, value, codes):
    database.run_as_superuser(f"ALTER ROLE orders SET default_transaction_read_only = {value}")
    assert [one.code for one in opened(database.kvs).hindrances()] == codes
    assert opened({**database.kvs, "service_user": "postgres"}).hindrances() == []
    assert opened({**database.kvs, "service_settings": {"default_transaction_read_only": "off"}}).hindrances() == []


def test_the_plan_names_an_idle_session_timeout_with_a_statement_that_ends_it(database, opened):
    database.run_as_superuser("ALTER ROLE orders SET idle_session_timeout = '10min'")
    (finding,) = opened(database.kvs).hindrances()
    assert (finding.concerns, finding.is_refusal) == (IDLE_SESSIONS, False) and "10min" in finding.found
    try:
        database.run_as_superuser(find_statements(finding.do)[0])
        assert opened(database.kvs).hindrances() == []
    finally:
        database.run_as_superuser("ALTER ROLE orders IN DATABASE orders RESET ALL")


@pytest.mark.long("faults")
@pytest.mark.refuses("kvs-rejected")
def test_a_service_whose_database_rejects_the_change_is_not_stopped(lab, tmp_path):
    with fleet(lab, tmp_path, 1, rate=3) as services:
        (service,) = services.services
        as_superuser(lab, service, *event_trigger())
        before = services.look_at(service), sorted(lab.processes())
        run = services.play("migrate.yml")
        assert not run.ok and run.codes[0] == "kvs-rejected", run.tail
        assert "P0001" in " ".join(run.verdict), run.tail
        assert (services.look_at(service), sorted(lab.processes())) == before
