# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Tests a run's statements on PostgreSQL without committing them, and names the triggers that may block them.

They take an exclusive lock on the timestamp table. Where a standby may replay that (see replayed_locks.py), they are
tried on a temporary copy of the table, which nobody reads.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any, NamedTuple

from ...bound import INVALIDATED
from ...findings import NOTE, Finding
from ...printable import brief
from ...refusal import Refusal
from ..interface import (
    ANY_RUN,
    INVALIDATE,
    LET_IN,
    OPEN,
    REJECTED,
    RESTORE,
    SHUT_OUT,
    STORE_AWAY,
    Obstacle,
    Trial,
    Untried,
)
from . import login as postgres_login, publications as postgres_publications, table as postgres_table
from .connection import PostgresConnection
from .driver import Cursor, psycopg, sql
from .replayed_locks import may_standby_replay_locks
from .table import LEGACY, LIVE, Place
from .table_writer import TableWriter, choose_writer
from .withheld import query_rows_if_allowed

_TEMPORARY_SCHEMA = Place("pg_temp")
_NO_OP_ALTER_SQL = f"ALTER TABLE IF EXISTS pg_temp._timestamp RENAME {LIVE} TO {LEGACY}"
"""An ALTER TABLE of no table. It fires only event triggers that run before a statement, which see no table name."""


class PreflightStatement(NamedTuple):
    """An SQL statement to test in the preflight check, and the ``change`` that it is a part of.

    ``text`` is the statement as a message shows it, and ``sent`` what runs it: see table_writer.py.
    One that ``may_differ`` can fail for the table's copy, although the change would work on the table itself.
    """

    change: str
    text: str
    sent: str
    may_differ: bool = False


class _RecordingCursor:
    """A stand-in for a database cursor that collects SQL statements instead of running them."""

    def __init__(self, cursor: Cursor) -> None:
        self._cursor = cursor
        self._as_text = psycopg.ClientCursor(cursor.connection).mogrify
        self.change = ""
        self.may_differ = False
        self.statements: list[PreflightStatement] = []

    def execute(self, statement: Any, parameters: Sequence[object] | None = None) -> None:
        text = self._as_text(statement, parameters)
        self.statements.append(PreflightStatement(self.change, text, text, self.may_differ))

    def write(self, writer: TableWriter, statement: sql.Composed) -> None:
        """Collect a ``statement`` that writes rows, and so may run the service's code."""
        sent = self._as_text(writer.confine(self._cursor, statement))
        self.statements.append(PreflightStatement(self.change, self._as_text(statement), sent, self.may_differ))


def build_preflight_statements(cursor: Cursor, place: Place, name: str, trial: Trial) -> list[PreflightStatement]:
    """Return the SQL statements that a run would execute, for the preflight check to test. Writes nothing.

    They are recorded from the functions that run them later.
    """
    recorder, state = _RecordingCursor(cursor), postgres_table.state(cursor, place, name)
    login = postgres_login.state(cursor, trial.login) if trial.login else None
    is_enabled, is_guarded = login is None or login.enabled, state.guarded
    needs_copy, has_table_aware_trigger = may_standby_replay_locks(cursor), False
    has_table_changes = any(change not in (SHUT_OUT, LET_IN) for change in trial.changes)
    writer = choose_writer(cursor, place.schema, name) if has_table_changes else TableWriter()
    for change in trial.changes:
        recorder.change, is_on_table = change, change not in (SHUT_OUT, LET_IN)
        if needs_copy and is_on_table and place != _TEMPORARY_SCHEMA:
            _add_table_copy_statements(recorder, writer, place, name)
            place, has_table_aware_trigger = _TEMPORARY_SCHEMA, _has_post_ddl_event_trigger(cursor)
        recorder.may_differ = is_on_table and has_table_aware_trigger
        if change == (SHUT_OUT if is_enabled else LET_IN):
            is_enabled = not is_enabled
            postgres_login.put(recorder, trial.login or "", is_enabled)
        elif change == INVALIDATE:
            postgres_table.invalidate(recorder, place, name, is_guarded)
        elif change == RESTORE:
            if state.state == INVALIDATED or INVALIDATE in trial.changes:
                postgres_table.rename(recorder, place, name, LEGACY, LIVE)
            for statement in postgres_publications.plan_replica_identity(cursor, place.oid):
                recorder.execute(statement)
            recorder.write(writer, postgres_table.build_write(place, name, trial.bound, state.empty_table))
            postgres_table.guard(recorder, place, name)
            # A deferred trigger would run at the commit.
            recorder.execute("SET CONSTRAINTS ALL IMMEDIATE")
            recorder.execute(sql.SQL(f"SELECT {LIVE} FROM {{}}").format(sql.Identifier(place.schema or "", name)))
        elif change == OPEN:
            postgres_table.open_up(recorder, place, name)
            is_guarded = False
    return recorder.statements


def _add_table_copy_statements(recorder: _RecordingCursor, writer: TableWriter, place: Place, name: str) -> None:
    """Record the statements that make a temporary copy of the table, with its row and constraints but no triggers."""
    copy, table = (sql.Identifier(location.schema or "", name) for location in (_TEMPORARY_SCHEMA, place))
    recorder.may_differ = True
    recorder.execute(sql.SQL("CREATE TABLE {} (LIKE {} INCLUDING CONSTRAINTS INCLUDING DEFAULTS)").format(copy, table))
    if writer.role:
        recorder.execute(sql.SQL("GRANT ALL ON {} TO {}").format(copy, sql.Identifier(writer.role)))
    recorder.write(writer, sql.SQL("INSERT INTO {} TABLE {}").format(copy, table))


def _has_post_ddl_event_trigger(cursor: Cursor) -> bool:
    """Return whether the database may have an event trigger that fires after DDL, and so sees the table's name.

    Such a trigger may reject only the temporary copy of the table.
    """
    after_statements = "evtenabled IN ('O', 'A') AND evtevent IN ('ddl_command_end', 'sql_drop')"
    return query_rows_if_allowed(cursor, f"SELECT FROM pg_event_trigger WHERE {after_statements}") != []


def find_first_failure(
    connection: PostgresConnection, statements: list[PreflightStatement], bound: int
) -> Obstacle | None:
    """Test ``statements`` without committing, and return the first that fails as an Obstacle; None if all work.

    See Store.try_changes. An error does not name its statement, so ever more of them are tested then.
    """
    if _test_statements(connection, statements, bound) is None:
        return None
    for count, last in enumerate(statements, 1):
        refusal = _test_statements(connection, statements[:count], bound)
        if refusal:
            return _explain_failure(connection, last, refusal, bound)
    return None


def _explain_failure(
    connection: PostgresConnection, failed: PreflightStatement, refusal: Refusal, bound: int
) -> Obstacle:
    """Return an Obstacle that explains why an SQL statement has failed in the preflight check.

    Raises Untried if it may fail only on the table's temporary copy.
    """
    if failed.may_differ:
        for_any_table = PreflightStatement(failed.change, _NO_OP_ALTER_SQL, _NO_OP_ALTER_SQL)
        general = _test_statements(connection, [for_any_table], bound)
        if general is None:
            found = f"To avoid blocking standbys, the run tested {failed.text} on a copy of the table. {refusal.found}"
            raise Untried(refusal.code, found)
        failed, refusal = for_any_table, general
    found = f"The run tested the statement {failed.text} without committing, and it failed. {refusal.found}"
    return Obstacle(failed.change, Refusal(refusal.code, found, refusal.do))


def _test_statements(
    connection: PostgresConnection, statements: list[PreflightStatement], bound: int
) -> Refusal | None:
    """Run SQL ``statements`` without committing; return a Refusal if they fail, or do not read ``bound`` back."""
    try:
        rows = connection.try_out([statement.sent for statement in statements])
    except Refusal as refusal:
        if isinstance(refusal, Untried) or refusal.code == STORE_AWAY:
            raise
        return refusal
    if rows in ([], [(bound,)]):
        return None
    read = ", ".join(str(value) for (value,) in rows)
    return Refusal(REJECTED, f"The test wrote the bound {bound} but read back {read}: a trigger or rule interferes.")


def check_triggers(cursor: Cursor, oid: int | None) -> list[Finding]:
    """Return a note that names the enabled event triggers and the triggers of the table ``oid``. Writes nothing."""
    event_triggers = query_rows_if_allowed(
        cursor,
        "SELECT 'the event trigger ' || evtname FROM pg_event_trigger WHERE evtenabled IN ('O', 'A')"
        " AND evtevent IN ('ddl_command_start', 'ddl_command_end', 'sql_drop')"
        " AND (evttags IS NULL OR evttags && ARRAY['ALTER TABLE', 'CREATE TABLE', 'CREATE SCHEMA', 'GRANT'])"
        " ORDER BY 1",
    )
    table_triggers = query_rows_if_allowed(
        cursor,
        "SELECT 'the trigger ' || tgname FROM pg_trigger WHERE tgrelid = %s::oid AND tgenabled IN ('O', 'A')"
        " AND NOT tgisinternal ORDER BY 1",
        (oid,),
    )
    names = ", ".join(name for (name,) in (event_triggers or []) + (table_triggers or []))
    if not names:
        return []
    do = "A run or a rehearsal tests its statements before it stops a node." + (
        " To avoid blocking standbys, that test uses a copy of the timestamp table. It misses triggers that are on the"
        " table or depend on its name: check that they allow ALTER TABLE and UPDATE."
        if may_standby_replay_locks(cursor)
        else " No action is needed."
    )
    return [Finding("", f"The run's statements may fire {brief(names)}.", do, NOTE, ANY_RUN)]
