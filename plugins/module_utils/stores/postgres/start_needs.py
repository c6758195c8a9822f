# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds what PostgreSQL would deny AtlasDB at its next start, although it lets the open sessions go on.

Each start runs CREATE TABLE for tables that exist, CREATE INDEX on _metadata, and an INSERT into dual. It ignores only
the error that these exist already (PostgresTableInitializer, InDbTimestampBoundStore; 0.49.0 to 0.905.0).
"""

from __future__ import annotations

from typing import NamedTuple

from ...findings import WOULD_NOT_START, Finding
from ...node.postgres.client import APPLICATION_NAME
from ..interface import StartingClients
from .driver import Cursor
from .roles import Catalog, CatalogRole, CatalogSchema, SqlRemedy
from .settings import read_login_settings
from .withheld import query_rows_if_allowed

_LOGIN_SQL = """
WITH login AS (
    SELECT r.*, least(sessions, %(clients)s) AS needed FROM pg_roles r, LATERAL (
        SELECT count(*) AS sessions FROM pg_stat_activity WHERE usesysid = r.oid AND datname = current_database()
        AND strpos(application_name, %(own)s) <> 1
    ) counted WHERE rolname = %(login)s AND (sessions > 0 OR %(is_fenced)s)
)
SELECT quote_ident(rolname), rolcanlogin OR %(is_fenced)s, rolconnlimit BETWEEN 0 AND needed - 1 AND NOT rolsuper,
    datconnlimit BETWEEN 0 AND needed - 1 AND NOT rolsuper, has_database_privilege(login.oid, datname, 'CONNECT')
FROM login, pg_database WHERE datname = current_database()
"""
"""A login without a session may be only a pooler's name, and clients that outnumber their sessions share them."""


class _LoginLimits(NamedTuple):
    quoted: str
    may_log_in: bool
    is_limited: bool
    is_database_limited: bool
    may_connect: bool


def check_rights_for_start(
    cursor: Cursor, present: str, schema_name: str | None, table: str, clients: StartingClients
) -> list[Finding]:
    """Return a refusal if the ``clients``, with their ``present`` or fenced login, could not start."""
    login, is_fenced = clients.fenced_login or present, bool(clients.fenced_login)
    values = {"login": login, "clients": clients.count, "own": APPLICATION_NAME, "is_fenced": is_fenced}
    rows = query_rows_if_allowed(cursor, _LOGIN_SQL, values)
    if not rows:
        return []
    catalog = Catalog(cursor)
    remedy = SqlRemedy(catalog)
    _get_connection(catalog, remedy, _LoginLimits(*rows[0]))
    schema = catalog.find_schema(schema_name)
    role = None if read_login_settings(cursor, login) is None else catalog.find_acting_role(login)
    if schema and role:
        _get_tables(catalog, remedy, schema, table, role)
        if remedy.statements and is_fenced:
            remedy = _join_successor(catalog, schema, table, role, present) or remedy
    found = f"The login {login} lacks database privileges that AtlasDB needs at each start."
    do = f"As a database administrator, run: {'; '.join(remedy.statements)}."
    return [Finding(WOULD_NOT_START, found, do)] if remedy.statements else []


def _get_connection(catalog: Catalog, remedy: SqlRemedy, login: _LoginLimits) -> None:
    database, owner = catalog.read_database()
    if not login.may_log_in:
        remedy.add(f"ALTER ROLE {login.quoted} LOGIN")
    if login.is_limited:
        remedy.add(f"ALTER ROLE {login.quoted} CONNECTION LIMIT -1")
    if login.is_database_limited:
        remedy.add(f"ALTER DATABASE {database} CONNECTION LIMIT -1", owner)
    if not login.may_connect:
        remedy.add(f"GRANT CONNECT ON DATABASE {database} TO {login.quoted}", owner)


def _get_tables(
    catalog: Catalog, remedy: SqlRemedy, schema: CatalogSchema, timestamp_table: str, role: CatalogRole
) -> None:
    remedy.grant(catalog.list_lacking([role], schema, "CREATE"), schema, role)
    # With a table prefix, _metadata may be another service's.
    for table in catalog.list_tables(schema, "_metadata") if timestamp_table == "_timestamp" else []:
        if not catalog.has_rights_of(role, catalog.role(table.owner)):
            remedy.hand_over(table, role)
    needs = {
        timestamp_table: ("SELECT", "UPDATE"),
        "dual": ("SELECT", "INSERT"),
        "pt_retriable_txn_log_v1": ("INSERT",),
    }
    for name, privileges in needs.items():
        for table in catalog.list_tables(schema, name):
            remedy.grant(catalog.list_lacking_on_all_columns(role, table, *privileges), table, role)


def _join_successor(
    catalog: Catalog, schema: CatalogSchema, table: str, fenced: CatalogRole, present: str
) -> SqlRemedy | None:
    """Return the remedy for a ``fenced`` login whose tables were given to its successor, unless that has more power."""
    successor = catalog.find_role(present)
    if successor is None or successor.is_administrator or catalog.has_rights_of(fenced, successor):
        return None
    if successor.oid not in [found.owner for found in catalog.list_tables(schema, table)]:
        return None
    remedy = SqlRemedy(catalog)
    if catalog.is_member(successor, fenced):
        remedy.add(f"REVOKE {fenced.quoted} FROM {successor.quoted}")
    remedy.join(fenced, successor)
    return remedy
