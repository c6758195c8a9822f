# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Writes to the timestamp table so that the service's code on it, such as a trigger, gets none of our login's rights.

Where a write would run no such code, it is the plain statement. Otherwise it is confined: it runs as a role of the
service's, in what PostgreSQL calls a security-restricted operation. That is how PostgreSQL protects an administrator
who builds an index on somebody else's table: the index's expression runs as the table's owner, and can neither change
its role nor leave anything behind in the session. So the write is the expression of an index on a temporary table.

The plainer ways do not confine. Code undoes SET ROLE with RESET ROLE. From a SECURITY DEFINER function it can leave a
deferred trigger or a held cursor, which runs at the commit with the rights of the login. PostgreSQL has
rejected both in a restricted operation since its minor releases of November 2020 (CVE-2020-25695).
"""

from __future__ import annotations

from typing import NamedTuple

from ...findings import NOTE, Finding
from ...refusal import Refusal
from ..interface import ANY_RUN, BOUND_CHANGE, FOREIGN_CODE, REJECTED
from .attached_code import find_code_on_writes
from .driver import Cursor, sql
from .roles import Catalog, CatalogRole, SqlRemedy

_CONFINED_SQL = """
SET CONSTRAINTS ALL IMMEDIATE;
CREATE FUNCTION pg_temp.atlasdb_timelock_write() RETURNS boolean LANGUAGE plpgsql
    SET search_path FROM CURRENT SET row_security = on AS {body};
CREATE FUNCTION pg_temp.atlasdb_timelock_key(boolean) RETURNS boolean LANGUAGE plpgsql IMMUTABLE
    AS 'BEGIN RETURN pg_temp.atlasdb_timelock_write(); END';
GRANT EXECUTE ON FUNCTION pg_temp.atlasdb_timelock_write(), pg_temp.atlasdb_timelock_key(boolean) TO {role};
CREATE TABLE pg_temp.atlasdb_timelock_once AS SELECT true AS once;
ALTER TABLE pg_temp.atlasdb_timelock_once OWNER TO {role};
CREATE INDEX ON pg_temp.atlasdb_timelock_once (pg_temp.atlasdb_timelock_key(once));
DROP TABLE pg_temp.atlasdb_timelock_once;
DROP FUNCTION pg_temp.atlasdb_timelock_write(), pg_temp.atlasdb_timelock_key(boolean)
"""
"""The table has one row, so the write runs once.

An index needs an immutable function, which may not write, but may call one that does. The first statement lets a
deferred trigger run with the write: a restricted operation rejects one that would wait for the commit.
"""

_UPDATERS_SQL = """
SELECT lesser::bigint, lesser = relowner
FROM unnest(%(lesser)s::oid[]) lesser, pg_class c JOIN pg_namespace n ON n.oid = relnamespace
WHERE nspname = %(schema)s AND relname = %(table)s
AND has_schema_privilege(lesser, n.oid, 'USAGE') AND has_table_privilege(lesser, c.oid, 'UPDATE') ORDER BY 2 DESC, 1
"""
"""Those of the lesser roles that may update the table, and whether they own it. The owner comes first."""


class TableWriter(NamedTuple):
    """How the run writes to a table. ``code`` names the service's code that a write runs, if there is any."""

    code: str = ""
    role: str | None = None
    """The role that a write is confined to; None for the plain statement."""
    is_owner: bool = False
    """Whether that role owns the table."""

    def confine(self, cursor: Cursor, write: sql.Composed) -> sql.Composed:
        """Return what to execute for the statement ``write``, under ``usual_search_path``."""
        if self.role is None:
            return write
        body = f"BEGIN {write.as_string(cursor)}; RETURN true; END"
        return sql.SQL(_CONFINED_SQL).format(body=sql.Literal(body), role=sql.Identifier(self.role))


def choose_writer(cursor: Cursor, schema: str | None, table: str) -> TableWriter:
    """Return how to write to the ``table``. Writes nothing.

    Raises Refusal ``kvs-rejected`` or ``kvs-denied`` if a service's code would have to run as an administrator.
    """
    code = find_code_on_writes(cursor, schema, table)
    if not code.names:
        return TableWriter()
    catalog = Catalog(cursor)
    try:
        role, is_owner = _choose_role(catalog, code.lesser_roles, schema, table)
        _require_rights(catalog, role)
    except Refusal as refusal:
        login = catalog.own_login()
        if not login.is_administrator:
            return TableWriter(code.names)
        found = f"A write to {schema}.{table} runs {code.names}, which must not get the rights of {login.name}."
        raise Refusal(refusal.code, f"{found} {refusal.found}", refusal.do) from None
    return TableWriter(code.names, role.name, is_owner)


def check_writer(cursor: Cursor, schema: str | None, table: str) -> list[Finding]:
    """Return what a plan must say of the service's code that a write to the ``table`` runs. Writes nothing."""
    try:
        writer = choose_writer(cursor, schema, table)
    except Refusal as refusal:
        return [Finding(refusal.code, refusal.found, refusal.do, concerns=BOUND_CHANGE)]
    if not writer.code:
        return []
    found = f"A run writes to {schema}.{table}, if only as a test. That runs {writer.code}."
    if writer.role:
        found += f" The run makes the write as the role {writer.role}, and not as its own login."
        return [Finding("", found, "No action is needed.", NOTE, ANY_RUN)]
    found += f" Another role can change that code, and it runs as the login {cursor.connection.info.user}."
    do = "Connect as the table's owner. Or read that code, and say so in a sentence in timelock_accept_unproven."
    return [Finding("proof-missing", found, do, NOTE, FOREIGN_CODE)]


def _choose_role(catalog: Catalog, lesser_roles: list[int], schema: str | None, table: str) -> tuple[CatalogRole, bool]:
    """Return a role whose own updates of the table run the same code, and whether it is the owner."""
    rows = catalog.cursor.execute(_UPDATERS_SQL, {"lesser": lesser_roles, "schema": schema, "table": table}).fetchall()
    updaters = [(catalog.role(oid), is_owner) for oid, is_owner in rows]
    if not updaters:
        found = "No role with fewer rights may update the table in its place."
        raise Refusal(REJECTED, found, "If that code is the site's own, make an administrator its owner.")
    # An administrator is chosen only if the service is one itself.
    return next(((role, is_owner) for role, is_owner in updaters if not role.is_administrator), updaters[0])


def _require_rights(catalog: Catalog, role: CatalogRole) -> None:
    """Raise Refusal ``kvs-denied`` unless we may make a temporary table, give it to the ``role``, and still use it."""
    own_role = catalog.own_role()
    if own_role.is_superuser:
        return
    remedy = SqlRemedy(catalog)
    if not catalog.has_rights_of(own_role, role):
        remedy.join(own_role, role)
    if catalog.has_membership_options and catalog.is_member(own_role, role) and not catalog.may_become(own_role, role):
        remedy.add(f"GRANT {role.quoted} TO {own_role.quoted} WITH SET TRUE")
    # We have, or get, all rights of the role.
    if not catalog.may_make_temporary_tables(role):
        database, database_owner = catalog.read_database()
        remedy.add(f"GRANT TEMPORARY ON DATABASE {database} TO {role.quoted}", database_owner)
    if remedy.statements:
        found = f"The run lacks the rights to make the write as the role {role.name}."
        raise Refusal("kvs-denied", found, f"As a database administrator, run: {'; '.join(remedy.statements)}.")
