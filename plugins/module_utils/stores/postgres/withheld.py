# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Queries the functions and views that a managed PostgreSQL may withhold, and without which the data is still safe.

A server withholds one by a missing right, by not having it, or by an error of its own. So only a call tells.
"""

from __future__ import annotations

from typing import Any

from ...findings import NOT_CHECKED_PREFIX, UNCHECKED, Finding
from ..interface import ANY_RUN
from .driver import Cursor, psycopg
from .trusted_path import usual_search_path

SYSTEM_IDENTIFIER_SQL = "SELECT system_identifier::text FROM pg_control_system()"
TIMELINE_SQL = "SELECT ('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)::bigint"
"""The query for the timeline of the current WAL file. After a failover the control file names the old one for a while.
"""
WAL_POSITION_SQL = "SELECT (pg_current_wal_flush_lsn() - '0/0')::bigint"
START_TIME_SQL = "SELECT extract(epoch FROM pg_postmaster_start_time())::text"

_WRONG_STATE_SQLSTATE = "55000"
_WITHHELD_SQLSTATES = ("42501", "42883", "42P01", "0A000", _WRONG_STATE_SQLSTATE)
"""The SQLSTATEs for: no right, no such function, no such view, not supported, not in this state of the server."""

_START_TIME_FALLBACK = "The run identifies the server by its start time instead, so do not restart it during the run"
_STANDBY_FALLBACK = "The run still waits for synchronous standbys, but not for asynchronous ones: promote none of those"
_SUBSCRIBER_FALLBACK = "If the database has a logical subscriber, prepare it first: see 'Subscribers' in the manual"
_SEARCH_PATH_FALLBACK = "No action is needed: the run refuses if it cannot identify the timestamp table"

_OPTIONAL_CHECKS = {
    ("the database server's identity", _START_TIME_FALLBACK): {"pg_control_system()": SYSTEM_IDENTIFIER_SQL},
    ("the database server's timeline and WAL position", _START_TIME_FALLBACK): {
        "pg_walfile_name(pg_current_wal_lsn())": TIMELINE_SQL,
        "pg_current_wal_flush_lsn()": WAL_POSITION_SQL,
    },
    ("which standbys have a change of the bound", _STANDBY_FALLBACK): {
        "pg_current_wal_flush_lsn()": WAL_POSITION_SQL,
        "pg_stat_replication": "SELECT FROM pg_stat_replication",
        "pg_replication_slots": "SELECT FROM pg_replication_slots",
    },
    ("whether the run breaks logical replication", _SUBSCRIBER_FALLBACK): {
        "pg_publication": "SELECT FROM pg_publication",
        "pg_publication_rel": "SELECT FROM pg_publication_rel",
    },
    ("who has a lock on the timestamp table", "No action is needed: a blocked run restores the nodes"): {
        "pg_locks": "SELECT FROM pg_locks LIMIT 1",
    },
    ("the service's search path", _SEARCH_PATH_FALLBACK): {
        "pg_db_role_setting": "SELECT FROM pg_db_role_setting LIMIT 1",
        "pg_settings": "SELECT FROM pg_settings LIMIT 1",
    },
}
"""Each check that may be impossible and its fallback, with the views and functions it needs and a test query for each.
"""


def query_rows_if_allowed(cursor: Cursor, statement: str, parameters: Any = None) -> list[tuple[Any, ...]] | None:
    """Return the rows of a query, or None if PostgreSQL denies or lacks a view or function that it uses.

    The transaction goes on.
    """
    # This cursor can send several statements at once.
    client_cursor = psycopg.ClientCursor(cursor.connection)
    try:
        client_cursor.execute(f"SAVEPOINT asked; {statement}; RELEASE asked", parameters)
    except psycopg.Error as error:
        if error.sqlstate not in _WITHHELD_SQLSTATES:
            raise
        cursor.execute("ROLLBACK TO asked; RELEASE asked")
        if error.sqlstate == _WRONG_STATE_SQLSTATE and is_standby(cursor):
            raise
        return None
    client_cursor.nextset()
    return client_cursor.fetchall()


def query_value_if_allowed(cursor: Cursor, statement: str) -> Any:
    """Return the single value of a query, or None if PostgreSQL denies or lacks a view or function that it uses."""
    rows = query_rows_if_allowed(cursor, statement)
    return rows[0][0] if rows else None


def execute_if_accepted(cursor: Cursor, *statements: Any) -> bool:
    """Run all ``statements`` or none, and return whether PostgreSQL has accepted them. The transaction goes on.

    They must be fit for ``usual_search_path``.
    """
    cursor.execute("SAVEPOINT attempted")
    try:
        with usual_search_path(cursor):
            for statement in statements:
                cursor.execute(statement)
    except psycopg.Error:
        cursor.execute("ROLLBACK TO attempted; RELEASE attempted")
        return False
    cursor.execute("RELEASE attempted")
    return True


def is_standby(cursor: Cursor) -> bool:
    """Return whether the server is a standby: by ``in_hot_standby`` since version 14, else by pg_is_in_recovery()."""
    ((setting,),) = cursor.execute("SELECT current_setting('in_hot_standby', true)").fetchall()
    return setting == "on" if setting else cursor.execute("SELECT pg_is_in_recovery()").fetchone() == (True,)


def list_unavailable_checks(cursor: Cursor) -> list[Finding]:
    """Return a finding for each check that needs a view or function that PostgreSQL denies or lacks. Writes nothing."""
    statements = dict.fromkeys(statement for needs in _OPTIONAL_CHECKS.values() for statement in needs.values())
    if query_rows_if_allowed(cursor, "; ".join(statements)) is not None:
        return []
    refused = [statement for statement in statements if query_rows_if_allowed(cursor, statement) is None]
    findings = []
    for (check, fallback), needs in _OPTIONAL_CHECKS.items():
        names = ", ".join(name for name, statement in needs.items() if statement in refused)
        if names:
            message = f"{NOT_CHECKED_PREFIX}{check}, because the database denies access to {names}."
            findings.append(Finding("", message, f"{fallback}.", UNCHECKED, ANY_RUN))
    return findings
