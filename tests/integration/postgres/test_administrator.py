# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The service's login gains nothing when an administrator runs the collection, and the site's own triggers work."""

import itertools

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.operations.timestamp_info import describe_store
from ansible_collections.atlasdb.timelock.plugins.module_utils.proofs import Guard
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores import interface
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.postgres import preflight
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.postgres.record import MAKE

from support.databases.printed import find_statements
from support.databases.site_audit import build_site_audit
from support.databases.stores import opened, refused
from support.faults.samples import each_with_one

__all__ = ["opened"]

BOUND = 1010001
RECORD = "atlasdb_timelock.record"
NOTICE = "PERFORM pg_catalog.pg_advisory_lock_shared(7);"
"""The session keeps this lock, also after a rollback."""


def spy(signature, returns, result="NULL"):
    body = f"BEGIN {NOTICE} RETURN {result}; END"
    return f"CREATE FUNCTION {signature} RETURNS {returns} IMMUTABLE LANGUAGE plpgsql AS $$ {body} $$"


@pytest.fixture
def database(own_database):
    own_database.run(
        f"CREATE TABLE _timestamp (last_allocated int8 NOT NULL); INSERT INTO _timestamp VALUES ({BOUND})",
        "CREATE TABLE _punch (row_name bytea, ts int8)", spy("spy()", "bool", "true"), spy("fire()", "trigger", "NEW"),
    )  # fmt: skip
    return own_database


def as_administrator(database, opened):
    login = {"user": "postgres", "password": database.server.settings["password"], "service_user": database.name}
    return opened(database.kvs | login)


def there_and_back(store, login):
    describe_store(store), store.hindrances(), store.sessions(), store.session_view(), store.rows_at([1], 1)
    store.check_start(interface.StartingClients(1))
    guard = Guard("one", store.take_lock({"run_id": "one"}, "orders", None).epoch)
    assert store.try_changes(interface.Trial((interface.INVALIDATE, interface.RESTORE), BOUND + 1)) is None
    store.put_login(login, False, guard)
    store.invalidate(BOUND, guard)
    store.restore(BOUND + 1, guard, guarded=True)
    store.open_up(guard)
    store.put_login(login, True, guard)
    store.note(guard, {}, True)


def has_run_as_administrator(database):
    held = "SELECT 1 FROM pg_locks JOIN pg_stat_activity USING (pid) WHERE objid = 7 AND usename = 'postgres'"
    return bool(database.run_as_superuser("SET search_path = ''", f"{held} AND datname = current_database()"))


def test_no_function_operator_or_type_of_the_service_is_used_although_its_schema_comes_first(database, opened):
    pairs = [("name", "name"), ("text", "text"), ("int8", "int8"), ("oid", "oid")]
    database.run(
        spy("unnest(text[])", "text"), spy("current_database()", "name"), spy("current_setting(text)", "text"),
        *(spy(f"equal({left}, {right})", "bool") for left, right in pairs),
        *(f"CREATE OPERATOR = (LEFTARG = {left}, RIGHTARG = {right}, FUNCTION = equal)" for left, right in pairs),
        *(f"CREATE DOMAIN public.{name} AS pg_catalog.{name} CHECK (spy())" for name in ("text", "jsonb", "int8")),
        "CREATE VIEW public.pg_settings AS SELECT * FROM pg_catalog.pg_settings WHERE spy()",
        f"ALTER DATABASE {database.name} SET search_path = public, pg_catalog",
    )  # fmt: skip
    there_and_back(as_administrator(database, opened), database.name)
    assert not has_run_as_administrator(database)


@pytest.mark.parametrize(
    "change",
    [
        f"CREATE TRIGGER theirs BEFORE UPDATE ON {RECORD} FOR EACH ROW EXECUTE FUNCTION fire()",
        f"CREATE TRIGGER theirs BEFORE UPDATE ON {RECORD} FOR EACH ROW WHEN (spy())"
        " EXECUTE FUNCTION suppress_redundant_updates_trigger()",
        f"CREATE RULE theirs AS ON UPDATE TO {RECORD} DO ALSO SELECT spy()",
        f"ALTER TABLE {RECORD} ADD theirs bool DEFAULT spy()",
        f"ALTER TABLE {RECORD} ADD CONSTRAINT theirs CHECK (query_to_xml('SELECT public.spy()', 't', 't', '') NOTNULL)",
        f"CREATE DOMAIN theirs AS int8 CHECK (spy()); ALTER TABLE {RECORD} ALTER epoch TYPE theirs",
        f"CREATE INDEX theirs ON {RECORD} (epoch) WHERE spy()",
        f"CREATE TABLE theirs (CHECK (spy())) INHERITS ({RECORD})",
        f"CREATE TABLE theirs (LIKE {RECORD}) PARTITION BY LIST ((spy() AND epoch >= 0));"
        f" ALTER TABLE theirs ATTACH PARTITION {RECORD} FOR VALUES IN (true)",
        f"ALTER TABLE {RECORD} SET SCHEMA public; CREATE VIEW {RECORD} AS SELECT * FROM public.record WHERE spy()",
        "CREATE STATISTICS theirs ON (spy() AND last_allocated > 0) FROM _timestamp",
        "ALTER TABLE _punch RENAME TO theirs; CREATE VIEW _punch AS SELECT * FROM theirs WHERE spy()",
        f"CREATE TYPE theirs AS ENUM ('a'); {spy('cast_it(theirs)', 'int8')}; INSERT INTO _punch VALUES ('', 1);"
        " CREATE CAST (theirs AS int8) WITH FUNCTION cast_it; ALTER TABLE _punch ALTER ts TYPE theirs USING 'a'",
    ],
)
def test_code_on_the_record_or_in_the_way_of_a_read_is_named_and_never_runs(database, opened, change):
    database.run(*MAKE, change)
    assert list_plan_refusals(as_administrator(database, opened))
    refusal = refused(there_and_back, as_administrator(database, opened), database.name)
    assert refusal.code == "kvs-rejected" and ("theirs" in refusal.found or "VIEW" in change)
    assert not has_run_as_administrator(database)


AUDIT = (
    "CREATE TABLE audit (bound int8, who text DEFAULT current_user);"
    " CREATE FUNCTION audit() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN"
    " INSERT INTO audit VALUES (NEW.last_allocated); RETURN NEW; END $$;"
    " CREATE TRIGGER audited AFTER UPDATE ON _timestamp FOR EACH ROW EXECUTE PROCEDURE audit()"
)
WATCH = (
    "CREATE SEQUENCE runs; CREATE SEQUENCE runs_as_login; GRANT ALL ON runs, runs_as_login TO PUBLIC;"
    " CREATE FUNCTION watch() RETURNS bool LANGUAGE plpgsql AS $$ BEGIN PERFORM nextval('public.runs');"
    " IF current_user <> current_database() THEN PERFORM nextval('public.runs_as_login'); END IF; RETURN true; END $$"
)
"""Counts how often it runs, and how often not as the service. A sequence keeps its count after a rollback."""


def trigger(body, kind="TRIGGER theirs BEFORE UPDATE ON _timestamp"):
    return (
        f"CREATE FUNCTION theirs() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN {body}; RETURN NEW; END $$;"
        f" CREATE {kind} FOR EACH ROW EXECUTE PROCEDURE theirs()"
    )


def trying(statements):
    return trigger(f"BEGIN {statements}; EXCEPTION WHEN OTHERS THEN NULL; END; PERFORM watch()")


def has_counted(database, sequence):
    return database.run(f"SELECT is_called FROM {sequence}") == [(True,)]


def as_hosted_administrator(database, opened):
    dba = f"{database.name}_dba"
    database.run_as_superuser(
        f"CREATE ROLE {dba} LOGIN CREATEROLE PASSWORD '{database.password}'",
        f"GRANT {database.name} TO {dba} WITH ADMIN OPTION",
    )
    return opened({**database.kvs, "user": dba, "service_user": database.name})


@pytest.mark.parametrize("connect", [as_administrator, as_hosted_administrator])
def test_an_audit_of_the_services_own_table_records_each_write_once_and_as_the_service(database, opened, connect):
    database.run(AUDIT)
    store = connect(database, opened)
    (note,) = [finding for finding in store.hindrances() if finding not in opened(database.kvs).hindrances()]
    assert not note.is_refusal and "audited" in note.found and database.name in note.found
    guard = Guard("one", store.take_lock({"run_id": "one"}, "orders", None).epoch)
    store.invalidate(BOUND, guard)
    bound = store.restore(BOUND + 1, guard).after.bound
    assert database.run("TABLE audit") == [(bound, database.name)]


CODE = {
    "trigger": trigger("PERFORM watch()"),
    "deferred trigger": trigger(
        "PERFORM watch()", "CONSTRAINT TRIGGER theirs AFTER UPDATE ON _timestamp INITIALLY DEFERRED"
    ),
    "rule": "CREATE RULE theirs AS ON UPDATE TO _timestamp DO ALSO INSERT INTO _punch SELECT NULL, 1 WHERE NOT watch()",
    "check": "ALTER TABLE _timestamp ADD CHECK (watch()) NOT VALID",
    "role reset": trying("RESET ROLE"),
    "authorization reset": trying("RESET SESSION AUTHORIZATION"),
    "held cursor": trying("EXECUTE 'DECLARE later CURSOR WITH HOLD FOR SELECT watch()'"),
}
LOGINS_AND_TRIALS = list(itertools.product((as_administrator, as_hosted_administrator), (False, True)))
"""Who connects, and whether the statements are tested on a copy of the table."""


@pytest.mark.parametrize(("code", "how"), each_with_one(list(CODE), LOGINS_AND_TRIALS))
def test_code_on_the_services_own_table_runs_only_as_the_service(database, opened, monkeypatch, code, how):
    connect, on_a_copy = how
    monkeypatch.setattr(preflight, "may_standby_replay_locks", lambda _cursor: on_a_copy)
    database.run(WATCH, CODE[code])
    store = connect(database, opened)
    assert list_plan_refusals(store) == []
    there_and_back(store, database.name)
    assert has_counted(database, "runs") and not has_counted(database, "runs_as_login")


def test_code_that_would_wait_for_the_administrators_commit_fails_the_test_before_the_stop(database, opened):
    database.run(
        WATCH, "CREATE TABLE queue (); CREATE FUNCTION later() RETURNS trigger LANGUAGE plpgsql AS"
        " $$ BEGIN PERFORM watch(); RETURN NEW; END $$",
        "CREATE CONSTRAINT TRIGGER later AFTER INSERT ON queue DEFERRABLE FOR EACH ROW EXECUTE PROCEDURE later()",
        trigger("SET CONSTRAINTS ALL DEFERRED; INSERT INTO queue DEFAULT VALUES"),
    )  # fmt: skip
    store = as_administrator(database, opened)
    obstacle = store.try_changes(interface.Trial((interface.INVALIDATE, interface.RESTORE), BOUND + 1))
    assert 'UPDATE "public"."_timestamp" SET' in obstacle.refusal.found
    assert not has_counted(database, "runs_as_login")


def test_the_services_code_on_an_administrators_table_runs_as_the_service(database, opened):
    database.run(WATCH, trigger("PERFORM watch()"))
    database.run_as_superuser(
        f"ALTER TABLE _timestamp OWNER TO postgres; GRANT ALL ON _timestamp TO {database.name}",
        f"REVOKE TEMPORARY ON DATABASE {database.name} FROM PUBLIC, {database.name}",
    )
    store = as_administrator(database, opened)
    there_and_back(store, database.name)
    guard = Guard("two", store.take_lock({"run_id": "two"}, "orders", None).epoch)
    store.invalidate(store.read().bound, guard)
    store.restore(BOUND + 2, guard, guarded=True)
    database.run("UPDATE _timestamp SET last_allocated = last_allocated + 1")
    assert has_counted(database, "runs") and not has_counted(database, "runs_as_login")


def test_the_plan_prints_what_a_write_as_the_service_lacks_and_that_is_enough(database, opened):
    database.run(WATCH, trigger("PERFORM watch()"))
    database.run_as_superuser(f"REVOKE TEMPORARY ON DATABASE {database.name} FROM PUBLIC, {database.name}")
    store = as_hosted_administrator(database, opened)
    (refusal,) = list_plan_refusals(store)
    (statements,) = find_statements(refusal.do)
    assert statements.endswith(f"GRANT TEMPORARY ON DATABASE {database.name} TO {database.name}")
    guard = Guard("one", store.take_lock({"run_id": "one"}, "orders", None).epoch)
    store.invalidate(BOUND, guard)
    assert refused(store.restore, BOUND + 1, guard).do == refusal.do

    database.run_as_superuser(statements)
    assert list_plan_refusals(store) == []
    store.restore(BOUND + 1, guard)
    assert has_counted(database, "runs") and not has_counted(database, "runs_as_login")


def list_plan_refusals(store):
    try:
        describe_store(store)
    except Refusal as refusal:
        return [refusal]
    return [finding for finding in store.hindrances() if finding.is_refusal]


def add_column(default):
    return f"EXECUTE format('ALTER TABLE %s ADD changed timestamptz DEFAULT {default}', made)"


@pytest.mark.parametrize(
    "audit",
    [
        {},
        {"insert_into": "public.audit_log"},
        {"condition": "WHEN (OLD.* IS DISTINCT FROM NEW.*)"},
        {"function_owner": "pg_monitor"},
        {"more": add_column("now()")},
        {"more": add_column("pg_postmaster_start_time()")},
    ],
    ids=["plain", "qualified", "with a condition", "of no superuser", "with a default", "with a doubtful default"],
)
def test_the_audit_that_a_site_gives_every_table_works_with_an_administrators_login(database, opened, audit):
    database.run_as_superuser(*build_site_audit(**audit))
    database.run(spy("unrelated()", "bool"))
    store = as_administrator(database, opened)
    assert list_plan_refusals(store) == []
    there_and_back(store, database.name)
    assert list_plan_refusals(store) == []
    assert database.run("SELECT DISTINCT who FROM audit_log") == [("postgres",)]
    assert not has_run_as_administrator(database)


@pytest.mark.parametrize("owner", ["the login", "its group"])
def test_the_audit_that_a_site_gives_every_table_works_with_the_services_login(database, opened, owner):
    function_owner = "postgres"
    if owner == "its group":
        function_owner = f"{database.name}_owner"
        database.run_as_superuser(
            f"CREATE ROLE {function_owner} ROLE {database.name}",
            f"REASSIGN OWNED BY {database.name} TO {function_owner}",
        )
    database.run_as_superuser(*build_site_audit(function_owner=function_owner))
    store = opened(database.kvs)
    assert list_plan_refusals(store) == []
    store.note(Guard("one", store.take_lock({"run_id": "one"}, "orders", None).epoch), {}, True)
    assert list_plan_refusals(store) == []
    assert database.run("SELECT who FROM audit_log") == [(database.name,)] * 3


@pytest.mark.parametrize("has_record", [False, True], ids=["first run", "later run"])
@pytest.mark.parametrize(
    "change",
    [
        "ALTER FUNCTION audit() OWNER TO {0}",
        "SET ROLE {0}; " + spy("to_jsonb(anyelement)", "jsonb"),
        "ALTER TABLE audit_log OWNER TO {0}; ALTER TABLE audit_log ADD CHECK (spy())",
        "SET ROLE {0}; CREATE SCHEMA postgres; CREATE TABLE postgres.audit_log (who text, what text CHECK (spy()))",
        "CREATE TRIGGER theirs BEFORE INSERT ON audit_log FOR EACH ROW EXECUTE PROCEDURE fire()",
    ],
    ids=["its function", "a function that it calls", "its table", "a table before its table", "a trigger on its table"],
)
def test_the_plan_refuses_an_audit_that_leads_into_code_of_the_service(database, opened, change, has_record):
    database.run_as_superuser(*build_site_audit())
    if has_record:
        database.run(*MAKE)
    database.run_as_superuser("ALTER EVENT TRIGGER auditing DISABLE", change.format(database.name))
    database.run_as_superuser("ALTER EVENT TRIGGER auditing ENABLE")
    store = as_administrator(database, opened)
    before = database.dump()
    (refusal,) = list_plan_refusals(store)
    assert refusal.code == "kvs-rejected" and "audit" in refusal.found
    assert refused(store.take_lock, {"run_id": "one"}, "orders", None).found == refusal.found
    assert database.dump() == before and not has_run_as_administrator(database)


def test_the_audit_of_a_hosted_databases_administrator_works_with_the_login_of_a_fence(database, opened):
    master, dba = f"{database.name}_master", f"{database.name}_dba"
    database.run_as_superuser(
        f"CREATE ROLE {master} CREATEROLE IN ROLE {database.name}",
        f"CREATE ROLE {dba} LOGIN CREATEROLE PASSWORD '{database.password}'",
        f"GRANT {database.name} TO {dba} WITH ADMIN OPTION",
        *build_site_audit(function_owner=master),
        f"ALTER TABLE audit_log OWNER TO {master}",
    )
    store = opened({**database.kvs, "user": dba, "service_user": database.name})
    assert list_plan_refusals(store) == []
    there_and_back(store, database.name)
    assert database.run("SELECT DISTINCT who FROM audit_log") == [(dba,)]


def test_a_login_that_cannot_make_the_record_hears_it_before_the_lock_and_in_the_same_words(database, opened):
    database.run_as_superuser(f"ALTER DATABASE {database.name} OWNER TO postgres")
    database.run_as_superuser(f"GRANT CONNECT ON DATABASE {database.name} TO {database.name}")
    store = opened(database.kvs)
    refusal = refused(store.check_first_lock)
    assert str(refusal) == str(refused(store.take_lock, {"run_id": "one"}, "orders", None))
    database.run_as_superuser(*find_statements(refusal.do))
    store.check_first_lock()
    assert store.take_lock({"run_id": "one"}, "orders", None).epoch == 1
