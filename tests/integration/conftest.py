# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A real PostgreSQL for a whole run of the tests, with a database that each test finds empty."""

from __future__ import annotations

import shutil
import signal
import sys
import tempfile
from collections import Counter
from pathlib import Path

import psycopg
import pytest
from psycopg import sql

from lab.postgres import Postgres
from tools.checks.parts import PARTS

# What the tests share lies in support/, and pytest imports a file without its folder.
sys.path.insert(0, str(Path(__file__).parent))
pytest.register_assert_rewrite("support.fleets.fleet", "support.databases.store_contract", "support.fleets.workloads")

LONGEST_FIRST = (
    "test_migrate_window",
    "test_timelock_servers",
    "test_via_on_hosts",
    "test_end_to_end_on_hosts",
    "test_kubernetes_story",
    "test_start_on_hosts",
    "test_left_by_the_release",
    "test_as_released",
    "test_migrate_killed",
    "test_reverse",
    "test_migrate_fence",
    "test_failed_start",
    "test_endings",
    "test_server_list",
    "test_drawn_faults",
    "test_migrate_cassandra_cluster",
    "test_fence_cassandra",
    "test_cassandra_store",
    "test_cassandra_cluster",
    "test_failures_on_hosts",
    "test_timelock_servers_sls",
    "test_partitions_on_hosts",
    "test_rehearsal",
    "test_migrate",
    "test_rename",
    "test_kubernetes_draws",
    "test_migrate_refusals",
    "test_migrate_timelock_refusals",
    "test_repair",
    "test_automated",
    "test_migrate_replaced_cassandra",
    "test_migrate_fence_cassandra",
    "test_migrate_cassandra_refusals",
    "test_migrate_mixed",
    "test_hold_on_hosts",
    "test_node_gone_for_good",
    "test_restored_backup",
    "test_manager_contract",
    "test_migrate_moved_tables",
    "test_node_modules",
    "test_migrate_two_operators",
    "test_migrate_unfinished_refusals",
    "test_migrate_at_rest",
    "test_migrate_plan_file",
    "test_status",
    "test_hooks",
    "test_side_by_side",
    "test_option_pairs",
    "test_managers_on_hosts",
    "test_jobs_in_containers",
    "test_awx_workflow",
    "test_chaos",
    "test_migrate_losses",
    "test_steps",
    "test_own_playbooks",
    "test_interrupted",
    "test_resume_and_abort",
    "test_replayed_histories",
    "test_one_bad_node",
    "test_before_the_outage",
    "test_timelock_clock",
    "test_timelock_servers_plan",
    "test_wide_service",
    "test_lab_node_cassandra",
    "test_lab_node",
    "test_lab_cassandra",
    "test_checker_catches_wrong_migrations",
    "test_guards",
)
"""Files are run side by side: one that takes minutes and comes last would leave the other processes with nothing.

Those of Kubernetes stand apart, since one would wait for the other's cluster to end.
"""

ALL = "all"


def pytest_addoption(parser):
    parser.addoption(
        "--long", choices=[*PARTS, ALL], help="run the tests of this part of `make test-long`, and not the others"
    )


def pytest_configure(config):
    # A job in a shell's background ignores Ctrl-C, and so would the runs that tests interrupt.
    signal.signal(signal.SIGINT, signal.default_int_handler)
    # Under nohup they would ignore a closed terminal too.
    signal.signal(signal.SIGHUP, signal.SIG_DFL)
    config.addinivalue_line(
        "markers",
        "refuses(code, ...): a test that makes mistakes of these codes, and looks at the whole world before and after",
    )
    config.addinivalue_line(
        "markers", "kills_at(task, ...): a test that kills runs before and after these tasks, which few runs come to"
    )
    from support.fleets.fleet import Fleet  # only now are its assertions rewritten

    # CI tells each story with the README's inventory. The long parts repeat them with health URLs and ports.
    Fleet.names_health = bool(config.getoption("long"))
    config.addinivalue_line("markers", "long(part): a test of this part of `make test-long`, and not of CI")


def _part(item: pytest.Item) -> str | None:
    """None for a test of CI. A parameter's mark counts before that of its test, and that before the file's."""
    own = [mark for mark in item.own_markers if mark.name == "long"]
    mark = own[-1] if own else item.get_closest_marker("long")
    if mark is None:
        return None
    if len(mark.args) != 1 or mark.args[0] not in PARTS:
        raise pytest.UsageError(f"{item.nodeid} would never run: mark it long with one of {', '.join(PARTS)}")
    return mark.args[0]


def pytest_collection_modifyitems(config, items):
    wanted = set(PARTS) if config.getoption("long") == ALL else {config.getoption("long")}
    config.hook.pytest_deselected(items=[item for item in items if _part(item) not in wanted])
    items[:] = [item for item in items if _part(item) in wanted]
    order = {name: position for position, name in enumerate(LONGEST_FIRST)}
    items.sort(key=lambda item: order.get(item.path.stem, len(order)))


def pytest_terminal_summary(terminalreporter):
    """How often each outcome came, of the tests that record one. A test's last one counts."""
    reports = [report for result in ("passed", "failed") for report in terminalreporter.stats.get(result, [])]
    told = [(last, report.outcome) for report in reports if (last := dict(report.user_properties).get("outcome"))]
    for (outcome, result), count in Counter(told).most_common():
        terminalreporter.write_line(f"{count:4} {result}: {outcome}")


class Database:
    """A database whose login owns it, as AtlasDB's does; ``kvs`` is that login as the modules' option."""

    def __init__(self, server: Postgres, name: str):
        self.server = server
        self.name = name
        self.password = server.create_database(name)
        self.sessions = []

    @property
    def kvs(self) -> dict:
        return {
            "type": "postgres",
            "hosts": ["127.0.0.1"],
            "port": self.server.port,
            "database": self.name,
            "user": self.name,
            "password": self.password,
        }

    def session(self, application: str = "PostgreSQL JDBC Driver", autocommit: bool = True) -> psycopg.Connection:
        """A session of the login, closed after the test."""
        made = psycopg.connect(
            host="127.0.0.1", port=self.server.port, dbname=self.name, user=self.name, password=self.password,
            application_name=application, autocommit=autocommit,
        )  # fmt: skip
        self.sessions.append(made)
        return made

    def run(self, *statements: str) -> list:
        """Run statements as the login; the rows of the last."""
        with self.session() as session:
            return _rows(session, statements)

    def run_as_superuser(self, *statements: str) -> list:
        with self.server.connect(self.name) as session:
            return _rows(session, statements)

    def dump(self) -> dict:
        """Everything that tells one state of the database from another: relations, columns, owners, rights, rows."""
        with self.server.connect(self.name) as session:
            relations = session.execute(
                "SELECT n.nspname, c.relname, c.relkind, pg_get_userbyid(c.relowner), c.relacl::text, c.relrowsecurity,"
                " (SELECT array_agg((a.attname, a.atttypid::regtype, a.attnotnull, a.attnum)::text ORDER BY a.attnum)"
                "  FROM pg_attribute a WHERE a.attrelid = c.oid AND a.attnum > 0 AND NOT a.attisdropped)"
                " FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace"
                " WHERE n.nspname !~ '^pg_' AND n.nspname <> 'information_schema' ORDER BY 1, 2"
            ).fetchall()
            rows = {
                (schema, name): session.execute(
                    sql.SQL("SELECT r::text FROM {} r ORDER BY 1").format(sql.Identifier(schema, name))
                ).fetchall()
                for schema, name, kind, *_rest in relations
                if kind in ("r", "v")
            }
            schemas = session.execute(
                "SELECT nspname, pg_get_userbyid(nspowner), nspacl::text FROM pg_namespace ORDER BY 1"
            ).fetchall()
        return {"schemas": schemas, "relations": relations, "rows": rows}

    def close(self) -> None:
        while self.sessions:
            self.sessions.pop().close()

    def empty(self) -> None:
        """Take back everything that a test can have done here."""
        name = sql.Identifier(self.name)
        with self.server.connect(self.name) as session:
            session.execute(
                "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = %s AND pid <> pg_backend_pid()",
                (self.name,),
            )
            # Before all else: they would fire at the statements below.
            for (trigger,) in session.execute("SELECT evtname FROM pg_event_trigger").fetchall():
                session.execute(sql.SQL("DROP EVENT TRIGGER {}").format(sql.Identifier(trigger)))
            schemas = session.execute(
                "SELECT nspname FROM pg_namespace WHERE nspname !~ '^pg_' AND nspname <> 'information_schema'"
            ).fetchall()
            for (schema,) in schemas:
                session.execute(sql.SQL("DROP SCHEMA {} CASCADE").format(sql.Identifier(schema)))
            session.execute(sql.SQL("ALTER DATABASE {0} OWNER TO postgres").format(name))
            session.execute(sql.SQL("DROP OWNED BY {0}").format(name))
            session.execute(sql.SQL("ALTER DATABASE {0} OWNER TO {0}").format(name))
            session.execute(sql.SQL("ALTER ROLE {0} RESET ALL").format(name))
            session.execute(sql.SQL("REVOKE postgres FROM {0}").format(name))
            session.execute("CREATE SCHEMA public AUTHORIZATION pg_database_owner")
            session.execute("GRANT USAGE ON SCHEMA public TO PUBLIC")
            session.execute("GRANT EXECUTE ON FUNCTION pg_control_system() TO PUBLIC")
            session.execute("GRANT USAGE ON LANGUAGE plpgsql TO PUBLIC")


def _rows(session: psycopg.Connection, statements: tuple) -> list:
    cursor = session.cursor()
    for statement in statements:
        cursor.execute(statement)
    return cursor.fetchall() if cursor.description else []


@pytest.fixture(scope="session")
def postgres():
    """The server. Whoever pauses or breaks it mends it again."""
    folder = Path(tempfile.mkdtemp(prefix="pg-"))
    folder.chmod(0o755)
    server = Postgres(folder, {})
    try:
        server.create(100)
        server.start()
        yield server
    finally:
        server.stop()
        shutil.rmtree(folder, ignore_errors=True)


@pytest.fixture(scope="session")
def _database(postgres):
    return Database(postgres, "orders")


@pytest.fixture
def empty_database(_database):
    """A database without any table."""
    _database.empty()
    yield _database
    _database.close()


@pytest.fixture
def database(empty_database):
    """A database with AtlasDB's timestamp table and the bound 1010001."""
    empty_database.run(
        "CREATE TABLE IF NOT EXISTS _timestamp ( last_allocated int8 NOT NULL )",
        "INSERT INTO _timestamp (last_allocated) VALUES (1010001)",
    )
    return empty_database
