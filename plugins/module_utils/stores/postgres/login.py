# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads the state of a PostgreSQL login, and shuts it out of a service's database.

A role is shared by all databases of a server. NOLOGIN blocks new sessions, but does not end existing ones. It also
blocks connections for replication.
"""

from __future__ import annotations

from ..interface import LoginState
from .driver import sql
from .withheld import query_rows_if_allowed

_ALTERS_REPLICATION_SINCE = 160000
"""Before that version, only a superuser may alter a role that has REPLICATION."""


def state(cursor, login: str) -> LoginState | None:
    """The state of ``login``, or None if there is no such role. Writes nothing."""
    cursor.execute(
        "SELECT r.rolcanlogin, r.rolname = session_user, quote_ident(r.rolname), quote_ident(current_user),"
        " r.rolreplication, me.rolsuper, r.rolsuper, me.rolcreaterole,"
        # Since version 16, CREATEROLE covers only the roles granted with ADMIN OPTION.
        " current_setting('server_version_num')::int < 160000 OR pg_has_role(r.oid, 'MEMBER WITH ADMIN OPTION'),"
        " pg_has_role(r.oid, 'USAGE') OR pg_has_role('pg_signal_backend', 'USAGE'),"
        " ARRAY(SELECT DISTINCT datname::text FROM pg_stat_activity"
        "  WHERE usesysid = r.oid AND datname <> current_database() ORDER BY 1)"
        " FROM pg_roles r JOIN pg_roles me ON me.rolname = current_user WHERE r.rolname = %s",
        (login,),
    )
    row = cursor.fetchone()
    if row is None:
        return None
    enabled, own, name, user, replicates, is_super, of_super, *rights, elsewhere = row
    ending = "pg_terminate_backend"
    cursor.execute("SELECT bool_or(has_function_privilege(oid, 'EXECUTE')) FROM pg_proc WHERE proname = %s", (ending,))
    to_end = [] if cursor.fetchone()[0] else [f"GRANT EXECUTE ON FUNCTION {ending} TO {user}"]
    missing = _missing(name, user, is_super, of_super, *rights) + to_end
    if replicates and not (is_super or of_super) and cursor.connection.info.server_version < _ALTERS_REPLICATION_SINCE:
        missing.append(f"ALTER ROLE {name} NOREPLICATION")
    replicas = _replicas(cursor, login) if replicates or of_super else None
    return LoginState(enabled, not enabled, own, missing, elsewhere, replicas)


def _replicas(cursor, login: str) -> list:
    """The names of those to whom the server sends its log by ``login``. A standby's session is in no database."""
    rows = query_rows_if_allowed(
        cursor, "SELECT DISTINCT application_name FROM pg_stat_replication WHERE usename = %s", (login,)
    )
    return sorted(name or "an unnamed client" for (name,) in rows or [])


def _missing(name: str, user: str, is_super: bool, of_super: bool, may_alter: bool, rules: bool, ends: bool) -> list:
    """The statements that would let the collection's login alter the role and end its sessions."""
    if is_super:
        return []
    if of_super:
        return [f"ALTER ROLE {user} SUPERUSER"]
    missing = [] if may_alter else [f"ALTER ROLE {user} CREATEROLE"]
    return missing + ([] if rules and ends else [f"GRANT {name} TO {user} WITH ADMIN OPTION"])


def put(cursor, login: str, enabled: bool) -> None:
    """Allow or forbid the role to log in."""
    statement = sql.SQL("ALTER ROLE {} LOGIN" if enabled else "ALTER ROLE {} NOLOGIN")
    cursor.execute(statement.format(sql.Identifier(login)))


def missing_use(cursor, schema: str, old: str, looker: str) -> list:
    """The statements that would let this login use the tables in ``schema`` as their owner does, and make others there.

    AtlasDB creates, alters and drops tables, so read and write rights are not enough. ``old`` must be able to use new
    tables too, since the service may go back to it. The login ``looker`` must see where this login connects from.
    """
    cursor.execute(
        "SELECT DISTINCT"
        " format('GRANT %%s TO %%s', quote_ident(pg_get_userbyid(c.relowner)), quote_ident(session_user))"
        " FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace"
        " WHERE n.nspname = %s AND c.relkind IN ('r', 'p', 'S') AND NOT pg_has_role(c.relowner, 'USAGE')"
        " UNION ALL SELECT format('GRANT USAGE, CREATE ON SCHEMA %%s TO %%s', quote_ident(n.nspname),"
        " quote_ident(session_user)) FROM pg_namespace n WHERE n.nspname = %s"
        " AND NOT (has_schema_privilege(n.oid, 'USAGE') AND has_schema_privilege(n.oid, 'CREATE'))"
        " UNION ALL SELECT format('ALTER ROLE %%s SET role TO %%s', quote_ident(session_user), quote_ident(rolname))"
        " FROM pg_roles WHERE rolname = %s AND NOT pg_has_role(oid, current_user, 'USAGE')"
        " UNION ALL SELECT format('GRANT %%s TO %%s', quote_ident(session_user), quote_ident(rolname)) FROM pg_roles"
        " WHERE rolname = %s AND NOT (pg_has_role(oid, session_user, 'USAGE')"
        "  OR pg_has_role(oid, 'pg_read_all_stats', 'USAGE'))",
        (schema, schema, old, looker),
    )
    return [statement for (statement,) in cursor.fetchall()]
