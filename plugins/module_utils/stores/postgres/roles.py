# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads PostgreSQL's roles, and writes the statements with which an administrator gives one of them what it lacks.

A role's members get all that it has, on the whole server. So no statement here makes anybody a member of an
administrator. An administrator's table changes its owner instead.
"""

from __future__ import annotations

from typing import NamedTuple

from .driver import Cursor
from .search_path import find_effective_role
from .settings import read_login_settings
from .sql_text import as_one_line

_MEMBERSHIP_OPTIONS_SINCE = 160000
"""Since that version a membership has the options INHERIT and SET, and CREATEROLE needs its option ADMIN."""

_IS_ADMINISTRATOR = """EXISTS (
    SELECT FROM pg_roles above WHERE pg_has_role(r.oid, above.oid, 'MEMBER') AND (
        above.rolsuper OR above.rolcreaterole OR above.rolname IN (
            'pg_read_server_files', 'pg_write_server_files', 'pg_execute_server_program', 'pg_write_all_data',
            'rds_superuser', 'cloudsqlsuperuser', 'azure_pg_admin'
        )
    )
)"""
_ROLES = f"SELECT oid::bigint, rolname, quote_ident(rolname), rolsuper, {_IS_ADMINISTRATOR}, rolinherit FROM pg_roles r"

_LACKED_BY_ADMINISTRATOR = """
WITH needed AS (
    SELECT * FROM pg_roles WHERE oid IN (
        SELECT CASE rolname WHEN 'pg_database_owner' THEN datdba ELSE pg_roles.oid END FROM pg_roles, pg_database
        WHERE pg_roles.oid = ANY(%(roles)s::oid[]) AND datname = current_database()
    )
), hosted AS (
    SELECT oid FROM pg_roles WHERE rolcanlogin AND rolcreaterole AND NOT rolsuper
    AND (rolcreatedb OR oid IN (SELECT datdba FROM pg_database))
)
SELECT quote_ident(rolname) FROM needed r WHERE NOT EXISTS (SELECT FROM needed WHERE rolsuper)
AND NOT EXISTS (SELECT FROM hosted WHERE pg_has_role(r.oid, hosted.oid, 'MEMBER'))
AND EXISTS (
    SELECT FROM hosted WHERE NOT (pg_has_role(oid, r.oid, 'USAGE') AND pg_has_role(oid, r.oid, %(may_become)s))
) ORDER BY 1
"""
"""The roles that a hosted database's administrator must join first. What a superuser owns needs a superuser."""

_TABLES = """
SELECT c.oid::bigint, relname, format('%%I.%%I', nspname, relname), relowner::bigint
FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
WHERE nspname = %(schema)s AND relkind IN ('r', 'p') AND (%(all)s OR relname = %(name)s) ORDER BY relname
"""


class CatalogRole(NamedTuple):
    """A role of PostgreSQL. ``quoted`` is its name in a statement."""

    oid: int
    name: str
    quoted: str
    is_superuser: bool
    is_administrator: bool
    """Whether it, or a role that it is a member of, has power over other roles or over the server."""
    inherits: bool


class CatalogSchema(NamedTuple):
    """A schema, its name in a statement, and the oid of its owner."""

    oid: int
    name: str
    quoted: str
    owner: int


class CatalogTable(NamedTuple):
    """A table, its qualified name in a statement, and the oid of its owner."""

    oid: int
    name: str
    quoted: str
    owner: int
    schema: CatalogSchema


class Catalog:
    """Answers who owns what, and who may do what. It writes nothing, and needs no right on what it is asked about."""

    def __init__(self, cursor: Cursor) -> None:
        self.cursor = cursor
        self.has_membership_options = cursor.connection.info.server_version >= _MEMBERSHIP_OPTIONS_SINCE
        self.may_become_option = "SET" if self.has_membership_options else "MEMBER"
        self._roles: dict[int, CatalogRole] = {}

    def role(self, oid: int) -> CatalogRole:
        if oid not in self._roles:
            (row,) = self.cursor.execute(f"{_ROLES} WHERE oid = %s::oid", (oid,)).fetchall()
            self._roles[oid] = CatalogRole(*row)
        return self._roles[oid]

    def find_role(self, name: str | None) -> CatalogRole | None:
        row = self.cursor.execute(f"{_ROLES} WHERE rolname = %s", (name,)).fetchone()
        return CatalogRole(*row) if row else None

    def own_login(self) -> CatalogRole:
        (row,) = self.cursor.execute(f"{_ROLES} WHERE rolname = session_user").fetchall()
        return CatalogRole(*row)

    def own_role(self) -> CatalogRole:
        """Return the role that this session acts as."""
        (row,) = self.cursor.execute(f"{_ROLES} WHERE rolname = current_user").fetchall()
        return CatalogRole(*row)

    def read_default_role(self, login: str) -> str:
        """Return the ``role`` setting of ``login``."""
        return (read_login_settings(self.cursor, login) or {}).get("role", "none")

    def find_acting_role(self, login: str) -> CatalogRole | None:
        """Return the role that sessions of ``login`` act as; None if there is no such login."""
        return self.find_role(find_effective_role(self.cursor, login, self.read_default_role(login)))

    def find_schema(self, name: str | None) -> CatalogSchema | None:
        query = "SELECT oid::bigint, nspname, quote_ident(nspname), nspowner::bigint FROM pg_namespace"
        row = self.cursor.execute(f"{query} WHERE nspname = %s", (name,)).fetchone()
        return CatalogSchema(*row) if row else None

    def list_tables(self, schema: CatalogSchema, name: str | None = None) -> list[CatalogTable]:
        """Return all tables of the ``schema``, or only the one with that ``name``."""
        rows = self.cursor.execute(_TABLES, {"schema": schema.name, "name": name, "all": name is None}).fetchall()
        return [CatalogTable(oid, table, quoted, owner, schema) for oid, table, quoted, owner in rows]

    def read_database(self) -> tuple[str, int]:
        """Return this database's name in a statement, and the oid of its owner."""
        query = "SELECT quote_ident(datname), datdba::bigint FROM pg_database WHERE datname = current_database()"
        ((quoted, owner),) = self.cursor.execute(query).fetchall()
        return quoted, owner

    def is_member(self, member: CatalogRole, role: CatalogRole) -> bool:
        """Return whether ``member`` is in ``role`` in any way. Two roles cannot be members of each other."""
        return self._holds("pg_has_role", member, role.oid, "MEMBER")

    def has_rights_of(self, member: CatalogRole, role: CatalogRole) -> bool:
        return self._holds("pg_has_role", member, role.oid, "USAGE")

    def may_become(self, member: CatalogRole, role: CatalogRole) -> bool:
        return self._holds("pg_has_role", member, role.oid, self.may_become_option)

    def may_administer(self, member: CatalogRole, role: CatalogRole) -> bool:
        return self._holds("pg_has_role", member, role.oid, "MEMBER WITH ADMIN OPTION")

    def may_make_temporary_tables(self, role: CatalogRole) -> bool:
        query = "SELECT has_database_privilege(%s::oid, current_database(), 'TEMPORARY')"
        return self.cursor.execute(query, (role.oid,)).fetchone() == (True,)

    def list_lacking(self, roles: list[CatalogRole], on: CatalogSchema | CatalogTable, *privileges: str) -> list[str]:
        """Return those ``privileges`` that none of the ``roles`` has."""
        function = "has_table_privilege" if isinstance(on, CatalogTable) else "has_schema_privilege"
        return [one for one in privileges if not any(self._holds(function, role, on.oid, one) for role in roles)]

    def list_lacking_on_all_columns(self, role: CatalogRole, table: CatalogTable, *privileges: str) -> list[str]:
        """Return those ``privileges`` that the ``role`` has neither on the ``table`` nor on any of its columns."""
        return [one for one in privileges if not self._holds("has_any_column_privilege", role, table.oid, one)]

    def _holds(self, function: str, role: CatalogRole, oid: int, privilege: str) -> bool:
        query = f"SELECT {function}(%s::oid, %s::oid, %s)"
        return self.cursor.execute(query, (role.oid, oid, privilege)).fetchone() == (True,)


class SqlRemedy:
    """Collects statements for an administrator, in the order in which they must run."""

    def __init__(self, catalog: Catalog) -> None:
        self._catalog = catalog
        self._joined: set[tuple[CatalogRole, CatalogRole]] = set()
        self.statements: list[str] = []

    def add(self, statement: str, *needed_roles: int) -> None:
        """Add a ``statement`` that needs the rights of the roles with these oids.

        A hosted database's administrator is no superuser, and has them only once it has joined these roles.
        """
        values = {"roles": list(needed_roles), "may_become": self._catalog.may_become_option}
        lacked = self._catalog.cursor.execute(_LACKED_BY_ADMINISTRATOR, values).fetchall() if needed_roles else []
        for text in map(as_one_line, [*(f"GRANT {role} TO CURRENT_USER" for (role,) in lacked), statement]):
            if text not in self.statements:
                self.statements.append(text)

    def grant(self, privileges: list[str], on: CatalogSchema | CatalogTable, role: CatalogRole) -> None:
        """Give the ``role`` these ``privileges``, if there are any."""
        if not privileges:
            return
        if isinstance(on, CatalogTable):
            self.add(f"GRANT {', '.join(privileges)} ON {on.quoted} TO {role.quoted}", *self._list_owners(on))
        else:
            self.add(f"GRANT {', '.join(privileges)} ON SCHEMA {on.quoted} TO {role.quoted}", on.owner)

    def join(self, member: CatalogRole, role: CatalogRole) -> None:
        """Give ``member`` the rights of ``role``."""
        self._joined.add((member, role))
        grant = f"GRANT {role.quoted} TO {member.quoted}"
        is_member = self._catalog.is_member(member, role)
        if self._catalog.has_membership_options:
            self.add(grant if member.inherits and not is_member else f"{grant} WITH INHERIT TRUE")
            return
        if member.inherits or not is_member:
            self.add(grant)
        if not member.inherits:
            self.add(f"ALTER ROLE {member.quoted} INHERIT")

    def hand_over(self, table: CatalogTable, role: CatalogRole) -> None:
        """Make the ``role`` the owner of the ``table``. Whoever has used it as its owner can still read and write."""
        owner = self._catalog.role(table.owner)
        if not owner.is_superuser:
            # Only a superuser may give a table to a role that could not have made it.
            self.grant(self._catalog.list_lacking([role], table.schema, "CREATE"), table.schema, role)
        self.add(f"ALTER TABLE {table.quoted} OWNER TO {role.quoted}", *self._list_owners(table), role.oid)
        if self._loses_table(owner, role):
            self.add(f"GRANT SELECT, INSERT, UPDATE, DELETE ON {table.quoted} TO {owner.quoted}")

    def _loses_table(self, owner: CatalogRole, successor: CatalogRole) -> bool:
        if owner.is_superuser:  # Its members are no superusers.
            members = self._catalog.cursor.execute("SELECT FROM pg_auth_members WHERE roleid = %s::oid", (owner.oid,))
            return bool(members.rowcount)
        return (owner, successor) not in self._joined and not self._catalog.has_rights_of(owner, successor)

    def _list_owners(self, table: CatalogTable) -> list[int]:
        """Return the roles whose rights it takes to name the ``table`` and to change it."""
        lacks_schema = self._catalog.list_lacking([self._catalog.role(table.owner)], table.schema, "USAGE")
        return [table.owner, table.schema.owner] if lacks_schema else [table.owner]
