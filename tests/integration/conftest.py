# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A real PostgreSQL for a whole run of the tests, with a database that each test finds empty."""

from __future__ import annotations

import secrets
import signal
from collections import Counter
from contextlib import ExitStack

import psycopg
import pytest
from psycopg import sql

from lab.postgres import Postgres, temporary_server
from tools import leftovers

pytest.register_assert_rewrite("support.fleets.fleet", "support.databases.store_contract", "support.fleets.workloads")

PARTS = ("slow", "hosts", "kubernetes", "cassandra", "faults", "kills", "draws", "pairs", "lab", "oldest")
"""Of `make test-long`, the dearest first. docs/development.md describes them."""

ALL = "all"
DEAR_FOLDERS = ("on_hosts", "kubernetes", "procedures", "failures", "ansible_runs", "releases", "timelock", "plan")
TEMPORARY = pytest.StashKey[str]()


def pytest_addoption(parser):
    parser.addoption(
        "--long", choices=[*PARTS, ALL], help="run the tests of this part of `make test-long`, and not the others"
    )


def pytest_configure(config):
    # A job in a shell's background ignores Ctrl-C, and so would the runs that tests interrupt.
    signal.signal(signal.SIGINT, signal.default_int_handler)
    # Under nohup they would ignore a closed terminal too.
    signal.signal(signal.SIGHUP, signal.SIG_DFL)
    from support.fleets.fleet import Fleet  # only now are its assertions rewritten

    # CI tells each story with the README's inventory. The long parts repeat them with health URLs and ports.
    Fleet.names_health = bool(config.getoption("long"))
    if not hasattr(config, "workerinput"):
        stack = ExitStack()
        config.stash[TEMPORARY] = stack.enter_context(leftovers.own_temporary_folder())
        config.add_cleanup(stack.close)


@pytest.hookimpl(trylast=True)
def pytest_sessionfinish(session):
    if TEMPORARY in session.config.stash and (running := leftovers.end_processes(session.config.stash[TEMPORARY])):
        pytest.exit(f"The tests have left {len(running)} processes running, such as: {running[0]}", returncode=1)


def _part(item: pytest.Item) -> str | None:
    """None for a test of CI. A parameter's mark counts before that of its test, and that before the file's."""
    own = [mark for mark in item.own_markers if mark.name == "long"]
    mark = own[-1] if own else item.get_closest_marker("long")
    if mark is None:
        return None
    if len(mark.args) != 1 or mark.args[0] not in PARTS:
        raise pytest.UsageError(f"{item.nodeid} would never run: mark it long with one of {', '.join(PARTS)}")
    return mark.args[0]


# After syrupy has seen all tests: it would take the recordings of the deselected ones for unused.
@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(config, items):
    wanted = set(PARTS) if config.getoption("long") == ALL else {config.getoption("long")}
    config.hook.pytest_deselected(items=[item for item in items if _part(item) not in wanted])
    items[:] = [item for item in items if _part(item) in wanted]
    # Files run side by side: a dear one that came last would leave the other processes with nothing to do.
    order = {name: place for place, name in enumerate(PARTS if config.getoption("long") else DEAR_FOLDERS)}
    items.sort(key=lambda item: order.get(_part(item) or item.path.parent.name, len(order)))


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
    with temporary_server() as server:
        yield server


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
def own_database(postgres):
    """An empty database with a login that no other test uses, so that this one may break it."""
    made = Database(postgres, f"orders_{secrets.token_hex(4)}")
    yield made
    with postgres.connect() as session:
        session.execute(f"DROP DATABASE {made.name} WITH (FORCE)")


@pytest.fixture
def database(empty_database):
    """A database with AtlasDB's timestamp table and the bound 1010001."""
    empty_database.run(
        "CREATE TABLE IF NOT EXISTS _timestamp ( last_allocated int8 NOT NULL )",
        "INSERT INTO _timestamp (last_allocated) VALUES (1010001)",
    )
    return empty_database
