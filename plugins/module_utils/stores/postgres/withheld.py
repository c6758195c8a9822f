# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The functions and views that a managed PostgreSQL may withhold, and without which the data is still safe.

A server withholds one by a missing right, by not having it, or by an error of its own. So only a call tells.
"""

from __future__ import annotations

from contextlib import suppress
from typing import TYPE_CHECKING, Any

from ...findings import NOT_CHECKED, UNCHECKED, Finding
from ..interface import ANY_RUN

if TYPE_CHECKING:
    from psycopg import Cursor

# The store was opened before, which refuses without the library.
with suppress(ImportError):
    import psycopg

SYSTEM = "SELECT system_identifier::text FROM pg_control_system()"
TIMELINE = "SELECT ('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)::bigint"
"""From the current WAL file: after a failover the control file names the old timeline for a while."""
POSITION = "SELECT (pg_current_wal_flush_lsn() - '0/0')::bigint"
STARTED = "SELECT extract(epoch FROM pg_postmaster_start_time())::text"

_NOT_READY = "55000"
_WITHHELD = ("42501", "42883", "42P01", "0A000", _NOT_READY)
"""The SQLSTATEs for: no right, no such function, no such view, not supported, not in this state of the server."""

_BY_ITS_START = "The run goes by the server's start time instead, and takes a restart for another server"
_OF_STANDBYS = "A commit still waits for the synchronous ones, and no other is waited for"
_OF_SUBSCRIBERS = "If the database has a subscriber, prepare it as the page on replication says"
_OF_THE_PATH = "A table is taken only if no other schema has one of its name"

_UNSEEN = {
    ("which server this is", _BY_ITS_START): {"pg_control_system()": SYSTEM},
    ("the server's timeline and position", _BY_ITS_START): {
        "pg_walfile_name(pg_current_wal_lsn())": TIMELINE,
        "pg_current_wal_flush_lsn()": POSITION,
    },
    ("which standbys have a change of the bound", _OF_STANDBYS): {
        "pg_current_wal_flush_lsn()": POSITION,
        "pg_stat_replication": "SELECT FROM pg_stat_replication",
        "pg_replication_slots": "SELECT FROM pg_replication_slots",
    },
    ("whether a change stops a subscriber", _OF_SUBSCRIBERS): {
        "pg_publication": "SELECT FROM pg_publication",
        "pg_publication_rel": "SELECT FROM pg_publication_rel",
    },
    ("who has a lock on the timestamp table", "A lock that lasts ends the run, and the nodes are put back"): {
        "pg_locks": "SELECT FROM pg_locks LIMIT 1",
    },
    ("the service's search path", _OF_THE_PATH): {
        "pg_db_role_setting": "SELECT FROM pg_db_role_setting LIMIT 1",
        "pg_settings": "SELECT FROM pg_settings LIMIT 1",
    },
}
"""What is not seen and what follows from that, with each thing that it takes and a statement that tries it."""


def rows_of(cursor: Cursor, statement: str, parameters: Any = None) -> list[tuple[Any, ...]] | None:
    """The rows of a query, or None if the server withholds something that it needs. The transaction goes on."""
    # This cursor can send several statements at once.
    asking = psycopg.ClientCursor(cursor.connection)
    try:
        asking.execute(f"SAVEPOINT asked; {statement}; RELEASE asked", parameters)
    except psycopg.Error as error:
        if error.sqlstate not in _WITHHELD:
            raise
        cursor.execute("ROLLBACK TO asked; RELEASE asked")
        if error.sqlstate == _NOT_READY and is_standby(cursor):
            raise
        return None
    asking.nextset()
    return asking.fetchall()


def value_of(cursor: Cursor, statement: str) -> Any:
    """The one value of a query, or None if it is withheld."""
    rows = rows_of(cursor, statement)
    return rows[0][0] if rows else None


def is_standby(cursor: Cursor) -> bool:
    """Since version 14 a setting tells that too."""
    ((told,),) = cursor.execute("SELECT current_setting('in_hot_standby', true)").fetchall()
    return told == "on" if told else cursor.execute("SELECT pg_is_in_recovery()").fetchone() == (True,)


def findings(cursor: Cursor) -> list[Finding]:
    """What a plan must say of all that is withheld. Writes nothing."""
    statements = dict.fromkeys(statement for needs in _UNSEEN.values() for statement in needs.values())
    if rows_of(cursor, "; ".join(statements)) is not None:
        return []
    refused = [statement for statement in statements if rows_of(cursor, statement) is None]
    found = []
    for (unseen, then), needs in _UNSEEN.items():
        names = ", ".join(name for name, statement in needs.items() if statement in refused)
        if names:
            said = f"{NOT_CHECKED}{unseen}, since the database withholds {names}."
            found.append(Finding("", said, f"{then}.", UNCHECKED, ANY_RUN))
    return found
