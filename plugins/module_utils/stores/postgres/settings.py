# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The settings with which a service's sessions begin, whichever login we connect with, and what they mean for a run."""

from __future__ import annotations

from typing import TYPE_CHECKING

from ...findings import NOTE, Finding
from ..interface import ANY_RUN, IDLE_SESSIONS, REJECTED
from .withheld import rows_of

if TYPE_CHECKING:
    from psycopg import Cursor

_READ_ONLY = "default_transaction_read_only"
_IDLE = "idle_session_timeout"
JUDGED = (_READ_ONLY, _IDLE)


def settings_of(cursor: Cursor, login: str) -> dict[str, str] | None:
    """What is set for ``login`` and for this database; None if the server withholds that."""
    rows = rows_of(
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


def of_server(cursor: Cursor, name: str) -> str | None:
    """A setting in the server's configuration, or None if our login's own setting or the server hides it."""
    own = "source IN ('user', 'database user')"
    rows = rows_of(cursor, f"SELECT reset_val FROM pg_settings WHERE name = %s AND NOT {own}", (name,))
    return rows[0][0] if rows else None


def findings(cursor: Cursor, login: str, own: dict[str, str]) -> list[Finding]:
    """What a plan must say of the settings of the service's ``login``; the service's ``own`` win. Writes nothing."""
    settings = settings_of(cursor, login)
    if settings is None:
        return []
    read_only, idle = (own.get(name) or settings.get(name) or of_server(cursor, name) or "0" for name in JUDGED)
    said = []
    # These are all the ways in which PostgreSQL lets one spell true.
    if read_only.lower().startswith(("on", "t", "y", "1")):
        found = (
            f"The sessions of the login {login} have {_READ_ONLY} on, as in a managed database whose disk is full."
            " A node that is stopped would not start again."
        )
        do = "Free space if that is the cause, and have the setting turned off."
        said.append(Finding(REJECTED, found, do, concerns=ANY_RUN))
    if any(digit in idle for digit in "123456789"):
        found = (
            f"The database ends idle sessions of the login {login} after {idle}{'ms' if idle.isdecimal() else ''}"
            f" ({_IDLE}), and so does not show an idle client."
        )
        role, database = ('"' + name.replace('"', '""') + '"' for name in (login, cursor.connection.info.dbname))
        do = (
            f"For the time of the run, set: ALTER ROLE {role} IN DATABASE {database} SET {_IDLE} = 0. That counts for"
            " new sessions, so wait until each node has opened one."
        )
        said.append(Finding("", found, do, NOTE, IDLE_SESSIONS))
    return said
