# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Tries the statements of a run on PostgreSQL, and names the triggers that may stand in their way.

They take an exclusive lock on the timestamp table. Where a standby may replay that (see replayed_locks.py), they are
tried on a temporary copy of the table, which nobody reads.
"""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from typing import TYPE_CHECKING, Any, NamedTuple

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
from .replayed_locks import may_be_replayed
from .table import LEGACY, LIVE, Place
from .withheld import rows_of

if TYPE_CHECKING:
    from psycopg import Cursor

# The store was opened before, which refuses without the library.
with suppress(ImportError):
    import psycopg
    from psycopg import sql

_TEMPORARY = Place("pg_temp")
_ALTERS_NO_TABLE = f"ALTER TABLE IF EXISTS pg_temp._timestamp RENAME {LIVE} TO {LEGACY}"
"""Sets off only the event triggers that fire before a statement, and so cannot tell one table from another."""


class Statement(NamedTuple):
    """The ``text`` of a statement, and the ``change`` that it is a part of.

    One that ``may_differ`` can fail for the table's copy, although the change would work on the table itself.
    """

    change: str
    text: str
    may_differ: bool = False


class _Script:
    """Stands in for a cursor, and writes down what it is given as the statements of the current ``change``."""

    def __init__(self, cursor: Cursor) -> None:
        self._as_text = psycopg.ClientCursor(cursor.connection).mogrify
        self.change = ""
        self.may_differ = False
        self.statements: list[Statement] = []

    def execute(self, statement: Any, parameters: Sequence[object] | None = None) -> None:
        self.statements.append(Statement(self.change, self._as_text(statement, parameters), self.may_differ))


def statements_of(cursor: Cursor, place: Place, name: str, trial: Trial) -> list[Statement]:
    """The statements of the ``trial``, from the functions that run them later. Writes nothing."""
    script, state = _Script(cursor), postgres_table.state(cursor, place, name)
    login = postgres_login.state(cursor, trial.login) if trial.login else None
    is_enabled, is_guarded = login is None or login.enabled, state.guarded
    needs_copy, has_choosy_trigger = may_be_replayed(cursor), False
    for change in trial.changes:
        script.change, is_on_table = change, change not in (SHUT_OUT, LET_IN)
        if needs_copy and is_on_table and place != _TEMPORARY:
            _copy_table(script, place, name)
            place, has_choosy_trigger = _TEMPORARY, _may_tell_tables_apart(cursor)
        script.may_differ = is_on_table and has_choosy_trigger
        if change == (SHUT_OUT if is_enabled else LET_IN):
            is_enabled = not is_enabled
            postgres_login.put(script, trial.login or "", is_enabled)
        elif change == INVALIDATE:
            postgres_table.invalidate(script, place, name, is_guarded)
        elif change == RESTORE:
            if state.state == INVALIDATED or INVALIDATE in trial.changes:
                postgres_table.rename(script, place, name, LEGACY, LIVE)
            for statement in postgres_publications.before_update(cursor, place.oid):
                script.execute(statement)
            postgres_table.write(script, place, name, trial.bound, state.empty_table)
            postgres_table.guard(script, place, name)
            # A deferred trigger would run at the commit.
            script.execute("SET CONSTRAINTS ALL IMMEDIATE")
            script.execute(sql.SQL(f"SELECT {LIVE} FROM {{}}").format(sql.Identifier(place.schema or "", name)))
        elif change == OPEN:
            postgres_table.open_up(script, place, name)
            is_guarded = False
    return script.statements


def _copy_table(script: _Script, place: Place, name: str) -> None:
    """Add the statements that make a temporary copy of the table, with its row and constraints but no triggers."""
    copy, table = (sql.Identifier(one.schema or "", name) for one in (_TEMPORARY, place))
    script.may_differ = True
    script.execute(sql.SQL("CREATE TABLE {} (LIKE {} INCLUDING CONSTRAINTS INCLUDING DEFAULTS)").format(copy, table))
    script.execute(sql.SQL("INSERT INTO {} TABLE {}").format(copy, table))


def _may_tell_tables_apart(cursor: Cursor) -> bool:
    """Return whether an event trigger may see which table a statement has changed, and so reject only the copy."""
    after_statements = "evtenabled IN ('O', 'A') AND evtevent IN ('ddl_command_end', 'sql_drop')"
    return rows_of(cursor, f"SELECT FROM pg_event_trigger WHERE {after_statements}") != []


def first_obstacle(connection: PostgresConnection, statements: list[Statement], bound: int) -> Obstacle | None:
    """See Store.try_changes. An error does not say which statement it is of, so ever more of them are tried then."""
    if _refusal_of(connection, statements, bound) is None:
        return None
    for count, last in enumerate(statements, 1):
        refusal = _refusal_of(connection, statements[:count], bound)
        if refusal:
            return _judge_failure(connection, last, refusal, bound)
    return None


def _judge_failure(connection: PostgresConnection, failed: Statement, refusal: Refusal, bound: int) -> Obstacle:
    """Return the obstacle that the ``failed`` statement shows. Raises Untried if only the copy may have it."""
    if failed.may_differ:
        for_any_table = Statement(failed.change, _ALTERS_NO_TABLE)
        general = _refusal_of(connection, [for_any_table], bound)
        if general is None:
            found = f"For the standbys' sake the run has tried only a copy of the table: {failed.text}. {refusal.found}"
            raise Untried(refusal.code, found)
        failed, refusal = for_any_table, general
    found = f"The run has tried {failed.text}, and kept nothing. {refusal.found}"
    return Obstacle(failed.change, Refusal(refusal.code, found, refusal.do))


def _refusal_of(connection: PostgresConnection, statements: list[Statement], bound: int) -> Refusal | None:
    """Why the ``statements`` fail, or do not leave the ``bound`` that they write; None if they work."""
    try:
        rows = connection.try_out([one.text for one in statements])
    except Refusal as refusal:
        if isinstance(refusal, Untried) or refusal.code == STORE_AWAY:
            raise
        return refusal
    if rows in ([], [(bound,)]):
        return None
    read = ", ".join(str(value) for (value,) in rows)
    return Refusal(REJECTED, f"It has written {bound} and read back {read}: a trigger or a rule interferes.")


def findings(cursor: Cursor, oid: int | None) -> list[Finding]:
    """A note on the enabled event triggers, and the triggers of the timestamp table ``oid``. Writes nothing."""
    of_events = rows_of(
        cursor,
        "SELECT 'the event trigger ' || evtname FROM pg_event_trigger WHERE evtenabled IN ('O', 'A')"
        " AND evtevent IN ('ddl_command_start', 'ddl_command_end', 'sql_drop')"
        " AND (evttags IS NULL OR evttags && ARRAY['ALTER TABLE', 'CREATE TABLE', 'CREATE SCHEMA']) ORDER BY 1",
    )
    of_table = rows_of(
        cursor,
        "SELECT 'the trigger ' || tgname FROM pg_trigger WHERE tgrelid = %s::oid AND tgenabled IN ('O', 'A')"
        " AND NOT tgisinternal ORDER BY 1",
        (oid,),
    )
    names = ", ".join(name for (name,) in (of_events or []) + (of_table or []))
    if not names:
        return []
    do = "A run or a rehearsal tries them before it stops a node."
    if may_be_replayed(cursor):
        do += (
            " For the standbys' sake it uses a copy of the table, which misses the table's own triggers and those that"
            " go by its name: see that these allow the statements."
        )
    return [Finding("", f"The run's statements may set off {brief(names)}.", do, NOTE, ANY_RUN)]
