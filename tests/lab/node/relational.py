# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The timestamp table of a relational key-value service, with AtlasDB's own statements.

Sources: InDbTimestampBoundStore, LegacyPhysicalBoundStoreStrategy, CreateTimestampTableQueries, InvalidationRunner and
DbTimestampStoreInvalidator (AtlasDB 0.905.0, the invalidation since 0.253.2), and the statements of the real client as
PostgreSQL logged them.
"""

from __future__ import annotations

import contextlib

import psycopg

from lab.node import punch
from lab.node.failures import IllegalState, MultipleRunningTimestampService, StoreFailure
from lab.node.relational_sessions import Sessions
from lab.node.store import INITIAL_BOUND, NO_OP_FAST_FORWARD

BOUND_TABLE = "CREATE TABLE IF NOT EXISTS {0} ( last_allocated int8 NOT NULL )"
PUNCH_TABLE = (
    "CREATE TABLE IF NOT EXISTS {0} (row_name bytea NOT NULL, col_name bytea NOT NULL, ts int8 NOT NULL, val bytea,"
    " CONSTRAINT pk_{0} PRIMARY KEY (row_name, col_name, ts))"
)
PUNCH = "INSERT INTO {0} (row_name, col_name, ts, val) VALUES (%s, %s, %s, %s)"


class RelationalBoundStore:
    """The bound in the table `<prefix>_timestamp`, moved by compare-and-set."""

    def __init__(self, sessions: Sessions, table_prefix: str):
        self._sessions = sessions
        self._table = f"{table_prefix}_timestamp"
        self._punch_table = f"{table_prefix}{punch.TABLE}"
        self._in_memory: int | None = None
        self.open = sessions.open
        self.replace_broken = sessions.replace_broken
        self.close = sessions.close

    def load(self) -> int:
        """Create what is missing and read the bound, 10000 where there is none yet.

        Raises StoreFailure, as on a store that is invalidated: the column is not there.
        """
        self._create_table(BOUND_TABLE.format(self._table))
        self._in_memory = self._sessions.transaction(self._read_or_insert)
        return self._in_memory

    def _create_table(self, statement: str) -> None:
        """PostgreSQL may fail where another node creates the same one at that moment, in spite of IF NOT EXISTS."""
        by_another = (psycopg.errors.UniqueViolation, psycopg.errors.DuplicateObject, psycopg.errors.DuplicateTable)
        try:
            with contextlib.suppress(*by_another), self._sessions.session() as session:
                session.execute(statement)
        except psycopg.Error as error:
            raise StoreFailure(f"ERROR: {str(error).strip()}") from error

    def _read(self, session: psycopg.Connection) -> int | None:
        row = session.execute(f"SELECT last_allocated FROM {self._table} FOR UPDATE").fetchone()
        return None if row is None else row[0]

    def _read_or_insert(self, session: psycopg.Connection) -> int:
        bound = self._read(session)
        if bound is None:
            session.execute(f"INSERT INTO {self._table} (last_allocated) VALUES (%s)", [INITIAL_BOUND])
            return INITIAL_BOUND
        return bound

    def move(self, bound: int) -> None:
        """Store a new bound, on condition that the store still holds the one in memory.

        Raises MultipleRunningTimestampService, IllegalState (no row any more), StoreFailure.
        """

        def compare_and_set(session: psycopg.Connection) -> None:
            found = self._read(session)
            if found is None:
                raise IllegalState(
                    "Unable to retrieve a timestamp when expected. This service is in a dangerous state and should be"
                    " taken down until a new safe timestamp value can be established in the KVS."
                )
            if found != self._in_memory:
                raise MultipleRunningTimestampService(
                    f"Timestamp limit changed underneath us (limit in memory: {self._in_memory}, limit in DB:"
                    f" OptionalLong[{found}]). This may indicate that another timestamp service is running against"
                    " this database!"
                )
            session.execute(f"UPDATE {self._table} SET last_allocated = %s", [bound])

        self._sessions.transaction(compare_and_set)
        self._in_memory = bound

    def backup_and_invalidate(self) -> int:
        """AtlasDB's automated migration of the store; returns the bound to fast-forward TimeLock to.

        NO_OP_FAST_FORWARD when it finds nothing to back up, be it by mistake. Raises IllegalState when both
        columns are there.
        """
        self._create_table(BOUND_TABLE.format(self._table))
        return self._sessions.transaction(self._rename_column)

    def _rename_column(self, session: psycopg.Connection) -> int:
        cursor = session.execute(f"SELECT * FROM {self._table} FOR UPDATE")
        names = [column.name for column in cursor.description]
        row = cursor.fetchone()
        columns = {} if row is None else dict(zip(names, row, strict=True))
        if "legacy_last_allocated" in columns:
            if "last_allocated" in columns:
                raise IllegalState(
                    "We detected the table has been poisoned but last_allocated column still exists.This is"
                    " unexpected. Please contact support."
                )
            return columns["legacy_last_allocated"]
        if "last_allocated" in names:
            session.execute(f"ALTER TABLE {self._table} RENAME last_allocated TO legacy_last_allocated")
        return columns.get("last_allocated", NO_OP_FAST_FORWARD)

    def create_punch_table(self) -> None:
        self._create_table(PUNCH_TABLE.format(self._punch_table))

    def read_punch(self, seconds: float) -> int:
        latest = f"SELECT ts FROM {self._punch_table} WHERE row_name >= %s ORDER BY row_name LIMIT 1"
        try:
            with self._sessions.session() as session:
                return (session.execute(latest, [punch.row_name(seconds)]).fetchone() or [-1])[0]
        except psycopg.Error as error:
            raise StoreFailure(f"ERROR: {str(error).strip()}") from error

    def punch(self, seconds: float, timestamp: int) -> None:
        try:
            with self._sessions.session() as session:
                session.execute(PUNCH.format(self._punch_table), punched(seconds, timestamp))
        except psycopg.Error as error:
            raise StoreFailure(f"ERROR: {str(error).strip()}") from error


def punched(seconds: float, timestamp: int) -> tuple[bytes, bytes, int, bytes]:
    """The row for PUNCH."""
    return punch.row_name(seconds), punch.COLUMN, timestamp, punch.encode(timestamp)
