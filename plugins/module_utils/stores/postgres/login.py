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
from .roles import Catalog, CatalogRole, SqlRemedy
from .withheld import query_rows_if_allowed


def state(cursor, login: str) -> LoginState | None:
    """The state of ``login``, or None if there is no such role. Writes nothing."""
    catalog = Catalog(cursor)
    role, own_role = catalog.find_role(login), catalog.own_role()
    if role is None:
        return None
    cursor.execute(
        "SELECT rolcanlogin, rolname = session_user, rolreplication,"
        " ARRAY(SELECT DISTINCT datname::text FROM pg_stat_activity"
        "  WHERE usesysid = r.oid AND datname <> current_database() ORDER BY 1)"
        " FROM pg_roles r WHERE rolname = %s",
        (login,),
    )
    enabled, own, replicates, elsewhere = cursor.fetchone()
    replicas = _replicas(cursor, login) if replicates or role.is_superuser else None
    missing = [] if own_role.is_superuser else _missing(catalog, role, own_role, replicates)
    if why := _explain_need_of_other_login(catalog, role, own_role, bool(missing)):
        return LoginState(enabled, not enabled, own, [], elsewhere, replicas, why)
    return LoginState(enabled, not enabled, own, missing, elsewhere, replicas)


def _replicas(cursor, login: str) -> list:
    """The names of those to whom the server sends its log by ``login``. A standby's session is in no database."""
    rows = query_rows_if_allowed(
        cursor, "SELECT DISTINCT application_name FROM pg_stat_replication WHERE usename = %s", (login,)
    )
    return sorted(name or "an unnamed client" for (name,) in rows or [])


def _missing(catalog: Catalog, role: CatalogRole, own_role: CatalogRole, replicates: bool) -> list:
    """The statements that would let the collection's login, which is no superuser, alter the role and end sessions."""
    remedy = SqlRemedy(catalog)
    catalog.cursor.execute(
        "SELECT rolcreaterole, pg_has_role('pg_signal_backend', 'USAGE'),"
        " (SELECT bool_or(has_function_privilege(oid, 'EXECUTE')) FROM pg_proc WHERE proname = 'pg_terminate_backend')"
        " FROM pg_roles WHERE rolname = current_user"
    )
    ((may_alter_roles, may_signal_all, may_call),) = catalog.cursor.fetchall()
    if not may_alter_roles:
        remedy.add(f"ALTER ROLE {own_role.quoted} CREATEROLE")
    if catalog.has_membership_options and not catalog.may_administer(own_role, role):
        inheriting = "" if own_role.inherits and not catalog.is_member(own_role, role) else ", INHERIT TRUE"
        remedy.add(f"GRANT {role.quoted} TO {own_role.quoted} WITH ADMIN OPTION{inheriting}")
    elif not may_signal_all and not catalog.has_rights_of(own_role, role):
        remedy.join(own_role, role)
    if not may_call:
        remedy.add(f"GRANT EXECUTE ON FUNCTION pg_terminate_backend TO {own_role.quoted}")
    # Before version 16, only a superuser may alter a role that has REPLICATION.
    if replicates and not catalog.has_membership_options:
        remedy.add(f"ALTER ROLE {role.quoted} NOREPLICATION")
    return remedy.statements


def _explain_need_of_other_login(
    catalog: Catalog, role: CatalogRole, own_role: CatalogRole, lacks_rights: bool
) -> str | None:
    """Why the collection's login should not be given what it lacks to shut the role out; None if it may."""
    if role.is_superuser and not own_role.is_superuser:
        return f"{role.name} is a superuser, which only a superuser can disable."
    if not lacks_rights or role == own_role:
        return None
    if role.is_administrator:
        return f"{role.name} is an administrator, so use a superuser for that."
    if catalog.is_member(role, own_role):
        return f"{role.name} is a member of {own_role.name}, and would become an administrator with it."
    return None


def put(cursor, login: str, enabled: bool) -> None:
    """Allow or forbid the role to log in."""
    statement = sql.SQL("ALTER ROLE {} LOGIN" if enabled else "ALTER ROLE {} NOLOGIN")
    cursor.execute(statement.format(sql.Identifier(login)))
