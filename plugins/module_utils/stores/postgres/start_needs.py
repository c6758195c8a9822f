# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds what PostgreSQL would deny AtlasDB at its next start, although it lets the open sessions go on.

Each start runs CREATE TABLE for tables that exist, CREATE INDEX on _metadata, and an INSERT into dual. It ignores only
the error that these exist already (PostgresTableInitializer, InDbTimestampBoundStore; 0.49.0 to 0.905.0).
"""

from __future__ import annotations

from ...findings import WOULD_NOT_START, Finding
from ...node.postgres.client import APPLICATION_NAME
from ..interface import StartingClients
from .driver import Cursor
from .search_path import find_effective_role
from .settings import read_login_settings
from .withheld import query_rows_if_allowed

_MISSING = """
WITH login AS (
    SELECT r.*, least(sessions, %(clients)s) AS needed FROM pg_roles r, LATERAL (
        SELECT count(*) AS sessions FROM pg_stat_activity WHERE usesysid = r.oid AND datname = current_database()
        AND strpos(application_name, %(own)s) <> 1
    ) counted WHERE rolname = %(login)s AND (sessions > 0 OR %(is_fenced)s)
), acting AS (SELECT r.oid, r.rolname FROM pg_roles r, login WHERE r.rolname = %(role)s
), place AS (SELECT oid, nspname FROM pg_namespace WHERE nspname = %(schema)s)
SELECT format('ALTER ROLE %%I LOGIN', rolname) FROM login WHERE NOT (rolcanlogin OR %(is_fenced)s)
UNION ALL SELECT format('ALTER ROLE %%I CONNECTION LIMIT -1', rolname) FROM login
    WHERE rolconnlimit BETWEEN 0 AND needed - 1 AND NOT rolsuper
UNION ALL SELECT format('ALTER DATABASE %%I CONNECTION LIMIT -1', datname) FROM login, pg_database
    WHERE datname = current_database() AND datconnlimit BETWEEN 0 AND needed - 1 AND NOT rolsuper
UNION ALL SELECT format('GRANT CONNECT ON DATABASE %%I TO %%I', current_database(), rolname) FROM login
    WHERE NOT has_database_privilege(oid, current_database(), 'CONNECT')
UNION ALL SELECT format('GRANT CREATE ON SCHEMA %%I TO %%I', nspname, rolname) FROM acting, place
    WHERE NOT has_schema_privilege(acting.oid, place.oid, 'CREATE')
UNION ALL SELECT format('ALTER TABLE %%I._metadata OWNER TO %%I', nspname, rolname) FROM acting, place, pg_class
    WHERE relnamespace = place.oid AND relname = '_metadata' AND %(table)s = '_timestamp'
    AND NOT pg_has_role(acting.oid, relowner, 'USAGE')
UNION ALL SELECT format('GRANT %%s ON %%I.%%I TO %%I', privilege, nspname, relname, rolname)
    FROM acting, place, pg_class c JOIN (VALUES
        (%(table)s, 'SELECT'), (%(table)s, 'UPDATE'), ('dual', 'SELECT'), ('dual', 'INSERT'),
        ('pt_retriable_txn_log_v1', 'INSERT')
    ) AS needed (name, privilege) ON c.relname = needed.name
    WHERE relnamespace = place.oid AND NOT has_any_column_privilege(acting.oid, c.oid, privilege)
"""
"""A login without a session may be only a pooler's name, and clients that outnumber their sessions share them. With a
table prefix, _metadata may be another service's."""
_JOIN_OWNER = """
SELECT format('GRANT %%s TO %%I', relowner::regrole, r.rolname), pg_has_role(relowner, r.oid, 'MEMBER'),
    format('REVOKE %%I FROM %%s', r.rolname, relowner::regrole)
FROM pg_roles r, pg_namespace n JOIN pg_class c ON c.relnamespace = n.oid
WHERE r.rolname = %(role)s AND nspname = %(schema)s AND relname = %(table)s
AND NOT pg_has_role(r.oid, relowner, 'USAGE') AND relowner = (SELECT oid FROM pg_roles WHERE rolname = %(present)s)
"""
"""For a fenced login whose tables were given to its successor. Two roles cannot be members of each other."""


def check_rights_for_start(
    cursor: Cursor, present: str, schema: str | None, table: str, clients: StartingClients
) -> list[Finding]:
    """Return a refusal if the ``clients``, with their ``present`` or fenced login, could not start."""
    login, is_fenced = clients.fenced_login or present, bool(clients.fenced_login)
    settings = read_login_settings(cursor, login)
    role = None if settings is None else find_effective_role(cursor, login, settings.get("role", "none"))
    values = {"login": login, "role": role, "schema": schema, "table": table, "clients": clients.count}
    rows = query_rows_if_allowed(cursor, _MISSING, {**values, "own": APPLICATION_NAME, "is_fenced": is_fenced})
    if rows and is_fenced and (joining := cursor.execute(_JOIN_OWNER, {**values, "present": present}).fetchone()):
        grant, is_circular, revoke = joining
        rows = [(revoke,)] * is_circular + [(grant,)]
    found = f"The login {login} lacks database privileges that AtlasDB needs at each start."
    do = f"As a database administrator, run: {'; '.join(row[0] for row in rows or ())}."
    return [Finding(WOULD_NOT_START, found, do)] if rows else []
