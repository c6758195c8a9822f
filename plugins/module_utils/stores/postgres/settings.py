# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads and checks the PostgreSQL settings with which a service's sessions begin, whichever login we connect with."""

from __future__ import annotations

from ...findings import NOTE, Finding
from ..interface import ANY_RUN, IDLE_SESSIONS, REJECTED
from .driver import Cursor
from .sql_text import quote_name
from .trusted_path import usual_search_path
from .withheld import query_rows_if_allowed

_READ_ONLY_SETTING = "default_transaction_read_only"
_IDLE_TIMEOUT_SETTING = "idle_session_timeout"
CHECKED_SETTINGS = (_READ_ONLY_SETTING, _IDLE_TIMEOUT_SETTING)


def read_login_settings(cursor: Cursor, login: str) -> dict[str, str] | None:
    """Return the settings that ALTER ROLE and ALTER DATABASE give ``login`` here; None if the server withholds them."""
    rows = query_rows_if_allowed(
        cursor,
        "SELECT split_part(setting, '=', 1), substr(setting, strpos(setting, '=') + 1)"
        " FROM pg_db_role_setting s CROSS JOIN unnest(s.setconfig) setting"
        " WHERE s.setdatabase IN (0, (SELECT oid FROM pg_database WHERE datname = current_database()))"
        " AND s.setrole IN (0, (SELECT oid FROM pg_roles WHERE rolname = %s))"
        # What comes later wins: all roles, all in this database, the role, the role in this database.
        " ORDER BY s.setrole = 0 DESC, s.setdatabase = 0 DESC",
        (login,),
    )
    return None if rows is None else dict(rows)


def read_server_setting(cursor: Cursor, name: str) -> str | None:
    """Return the server-wide value of a PostgreSQL setting; None if it is unreadable or our login overrides it."""
    query = "SELECT reset_val, source FROM pg_catalog.pg_settings WHERE name OPERATOR(pg_catalog.=) %s"
    with usual_search_path(cursor):  # The pinned path hides where the usual one comes from.
        rows = query_rows_if_allowed(cursor, query, (name,))
    return rows[0][0] if rows and rows[0][1] not in ("user", "database user") else None


def check_session_settings(cursor: Cursor, login: str, client_settings: dict[str, str]) -> list[Finding]:
    """Return a finding if PostgreSQL makes the sessions of ``login`` read-only, and one if it ends idle ones.

    The ``client_settings``, which the service itself asks for, win. Writes nothing.
    """
    settings = read_login_settings(cursor, login)
    if settings is None:
        return []
    read_only, idle = (
        client_settings.get(name) or settings.get(name) or read_server_setting(cursor, name) or "0"
        for name in CHECKED_SETTINGS
    )
    findings = []
    # These are all the ways in which PostgreSQL lets one spell true.
    if read_only.lower().startswith(("on", "t", "y", "1")):
        found = (
            f"New database sessions of the login {login} are read-only ({_READ_ONLY_SETTING} is on), so a stopped node"
            " would not start again."
        )
        do = "Turn that setting off. A managed database turns it on when its disk is full: free space first."
        findings.append(Finding(REJECTED, found, do, concerns=ANY_RUN, predicts_start=True))
    if any(digit in idle for digit in "123456789"):
        found = (
            f"The database ends idle sessions of the login {login} after {idle}{'ms' if idle.isdecimal() else ''}"
            f" ({_IDLE_TIMEOUT_SETTING}), so the run may miss an idle client."
        )
        role, database = map(quote_name, (login, cursor.connection.info.dbname))
        do = (
            f"Until the run has ended, set: ALTER ROLE {role} IN DATABASE {database} SET {_IDLE_TIMEOUT_SETTING} = 0."
            " That applies only to new sessions, so wait until each node has opened one."
        )
        findings.append(Finding("", found, do, NOTE, IDLE_SESSIONS))
    return findings
