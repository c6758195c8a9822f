# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Draws and builds a PostgreSQL database: who owns what, who logs in, and by what names."""

from __future__ import annotations

import random
from contextlib import suppress
from dataclasses import dataclass

import psycopg
from psycopg import sql

from lab.postgres import SUPERUSER, Postgres
from support.databases.drawn_names import draw_names

BOUND = 1010001
TABLES = {
    "_timestamp": "last_allocated int8 NOT NULL",
    "_punch": "row_name bytea, ts int8",
    "_metadata": "table_name varchar(2000) NOT NULL",
    "_data": "row_name bytea",
}
OWNERS = ("service", "administrator", "deployer", "group")
"""The service is a member of the group. The deployer is an ordinary login, and also owns other tables."""
PARTS = (*OWNERS, "plain", "dba", "new", "database", "schema")


@dataclass(frozen=True)
class Arrangement:
    """Owners and logins are named by their parts, and ``names`` has what PostgreSQL calls each."""

    names: dict[str, str]
    is_hosted: bool = False
    """Whether the administrator is no superuser."""
    database_owner: str = "service"
    schema_owner: str = "service"
    table_owners: tuple[str, ...] = ("service",) * len(TABLES)
    service: str = "service"
    """The login in the service's file."""
    acts_as_group: bool = False
    runner: str = "service"
    """The login of the run."""
    runner_inherits: bool = True
    has_fence: bool = False
    is_locked_down: bool = False
    """Whether PUBLIC has no right in the database."""
    prefix: str = ""

    @classmethod
    def draw(cls, seed: int) -> Arrangement:
        draw = random.Random(seed)
        names = dict(zip(PARTS, draw_names(draw, len(PARTS)), strict=True))
        is_hosted, has_fence = draw.random() < 0.5, draw.random() < 0.5
        service = "administrator" if draw.random() < 0.15 else "service"
        usual_owner = draw.choice(OWNERS)
        return cls(
            names=names if is_hosted else {**names, "administrator": SUPERUSER},
            is_hosted=is_hosted,
            database_owner=draw.choice(OWNERS),
            schema_owner=draw.choice(OWNERS),
            table_owners=tuple(usual_owner if draw.random() < 0.8 else draw.choice(OWNERS) for _table in TABLES),
            service=service,
            acts_as_group=service == "service" and draw.random() < 0.2,
            runner=draw.choice((service, "plain", "dba", "administrator") + (() if has_fence else (service,) * 2)),
            runner_inherits=draw.random() < 0.8,
            has_fence=has_fence,
            is_locked_down=draw.random() < 0.3,
            prefix=draw.choice(("", "", "", "Shop$", "select")),
        )


class ArrangedDatabase:
    """An arrangement on a server of which it is the only user. The service can read and write, and is connected."""

    def __init__(self, server: Postgres, arrangement: Arrangement) -> None:
        self.server = server
        self.arrangement = arrangement
        self.names = arrangement.names
        self.tables = [f"{arrangement.prefix}{table}".lower() for table in TABLES]
        self._sessions: list[psycopg.Connection] = []

    def __enter__(self) -> ArrangedDatabase:
        self._make_roles()
        self.superuser = self.server.connect(self.names["database"])
        self._sessions.append(self.superuser)
        self._make_tables()
        self.log_in(self.arrangement.service)
        return self

    def __exit__(self, *_error: object) -> None:
        for session in self._sessions:
            session.close()

    def log_in(self, part: str) -> psycopg.Connection:
        kvs = self.kvs(part)
        session = psycopg.connect(
            host=self.server.host, port=kvs["port"], dbname=kvs["database"], user=kvs["user"], password=kvs["password"],
            autocommit=True,
        )  # fmt: skip
        self._sessions.append(session)
        return session

    def kvs(self, part: str) -> dict:
        return {
            "type": "postgres", "hosts": [self.server.host], "port": self.server.port,
            "database": self.names["database"], "user": self.names[part], "password": self.server.settings["password"],
            "service_user": self.names[self.arrangement.service], "table_prefix": self.arrangement.prefix,
        }  # fmt: skip

    def run(self, session: psycopg.Connection, statement: str, **more: str) -> None:
        """Run a statement in which each part, and each of ``more``, stands in braces for its name."""
        names = {part: sql.Identifier(name) for part, name in {**self.names, **more}.items()}
        session.execute(sql.SQL(statement).format(**names, password=sql.Literal(self.server.settings["password"])))

    def start_client(self, part: str) -> None:
        """Do what AtlasDB does when it starts, and write to each table."""
        session = self.log_in(part)
        for table, columns in zip(self.tables, TABLES.values(), strict=True):
            self.run(session, f"CREATE TABLE IF NOT EXISTS {{table}} ({columns})", table=table)
            self.run(session, "SELECT FROM {table} FOR UPDATE", table=table)
        if not self.arrangement.prefix:
            with suppress(psycopg.errors.DuplicateTable):
                session.execute("CREATE UNIQUE INDEX lower_case ON _metadata (lower(table_name))")
        session.execute("CREATE TABLE IF NOT EXISTS made_by_a_client (n int); INSERT INTO made_by_a_client VALUES (1)")

    def _make_roles(self) -> None:
        arrangement = self.arrangement
        inherit = "INHERIT" if arrangement.runner_inherits else "NOINHERIT"
        with self.server.connect() as session:
            clear(session)
            if arrangement.is_hosted:
                self.run(session, "CREATE ROLE {administrator} LOGIN CREATEROLE CREATEDB PASSWORD {password}")
                self.run(session, "SET ROLE {administrator}")
            for part in ("service", "deployer", "new"):
                self.run(session, f"CREATE ROLE {{{part}}} LOGIN PASSWORD {{password}}")
            self.run(session, f"CREATE ROLE {{plain}} LOGIN {inherit} PASSWORD {{password}}")
            if arrangement.runner == "dba":
                self.run(session, f"CREATE ROLE {{dba}} LOGIN CREATEROLE {inherit} PASSWORD {{password}}")
            self.run(session, "CREATE ROLE {group} ROLE {service}; RESET ROLE")
            if arrangement.acts_as_group:
                self.run(session, "ALTER ROLE {service} SET role TO {group}")
            self.run(session, f"CREATE DATABASE {{database}} OWNER {{{arrangement.database_owner}}}")
            self.run(session, "ALTER DATABASE {database} SET search_path = {schema}")

    def _make_tables(self) -> None:
        arrangement, session = self.arrangement, self.superuser
        user = "{group}" if arrangement.acts_as_group else f"{{{arrangement.service}}}"
        self.run(session, f"CREATE SCHEMA {{schema}} AUTHORIZATION {{{arrangement.schema_owner}}}")
        self.run(session, f"GRANT USAGE ON SCHEMA {{schema}} TO {user}")
        for table, columns, owner in zip(self.tables, TABLES.values(), arrangement.table_owners, strict=True):
            self.run(
                session, f"CREATE TABLE {{table}} ({columns}); ALTER TABLE {{table}} OWNER TO {{{owner}}}", table=table
            )
            self.run(session, f"GRANT ALL ON {{table}} TO {user}", table=table)
        self.run(session, f"INSERT INTO {{table}} VALUES ({BOUND})", table=self.tables[0])
        self.run(session, "INSERT INTO {table} VALUES ('row', 1000000)", table=self.tables[1])
        for owner in ("administrator", "deployer"):
            self.run(session, f"CREATE TABLE public.of_{owner} (); ALTER TABLE public.of_{owner} OWNER TO {{{owner}}}")
        if arrangement.is_locked_down:
            self.run(session, "REVOKE ALL ON DATABASE {database} FROM PUBLIC")
            self.run(session, f"GRANT CONNECT ON DATABASE {{database}} TO {{administrator}}, {{{arrangement.service}}}")
        else:
            self.run(session, "GRANT USAGE ON SCHEMA {schema} TO PUBLIC")


def clear(session: psycopg.Connection) -> None:
    """Drop the databases and roles that an earlier arrangement has left on the server."""
    made = "oid >= 16384"
    session.execute(
        f"SELECT pg_terminate_backend(pid) FROM pg_stat_activity JOIN pg_database d ON datid = d.oid AND {made}"
    )
    for kind, query in (("DATABASE", "datname FROM pg_database"), ("ROLE", "rolname FROM pg_roles")):
        # A role cannot be dropped before those to which it has granted something.
        for (name,) in session.execute(f"SELECT {query} WHERE {made} ORDER BY oid DESC").fetchall():
            session.execute(sql.SQL(f"DROP {kind} {{}}").format(sql.Identifier(name)))
