# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Makes a closed timestamp table explain itself, and keep its bound in both of its columns.

AtlasDB's migration refuses a closed table with "last_allocated column still exists", which invites dropping that
column. It then takes the other column for the final bound, and NULL for 0 (InvalidationRunner.java). With a copy of the
bound there, the drop is a correct invalidation. The embedded service writes only ``last_allocated``, so a foreign key
from the row to itself keeps the copy. Unlike a trigger's function, that is part of every dump of the table. The table
is closed without all that too, so a statement that the database rejects is skipped.
"""

from __future__ import annotations

from ...refusal import Refusal
from .driver import Cursor, sql
from .table import CLOSED_COMMENT, LEGACY, LIVE, MIRROR_KEY, Place, has_mirror_key, state
from .table_writer import TableWriter, choose_writer
from .withheld import execute_if_accepted

_EXPLANATION = (
    f"{CLOSED_COMMENT} While this table has both {LIVE} and {LEGACY}, AtlasDB's own migration to TimeLock refuses it,"
    f" on purpose. {LIVE} is the live timestamp bound: do not drop it. To migrate, run the playbook"
    " atlasdb.timelock.migrate. Without that, stop every node, also one that is up and does not serve, and then drop"
    f" {LEGACY}. See 'A closed store' in the manual of the Ansible collection atlasdb.timelock."
)
_COPY_SQL = "UPDATE {table} SET {legacy} = {live} WHERE ({legacy} OPERATOR(pg_catalog.=) {live}) IS NOT TRUE"
_EMPTY_SQL = "UPDATE {table} SET {legacy} = NULL WHERE {legacy} IS NOT NULL"


def add(cursor: Cursor, place: Place, name: str) -> None:
    """Give a closed table the comment, the key and the copy of its bound.

    Takes no lock that a reader waits for, or a standby replays.
    """
    comment = "SELECT col_description(attrelid, attnum) FROM pg_attribute WHERE attrelid = %s::oid AND attname = %s"
    if cursor.execute(comment, (place.oid, LEGACY)).fetchone() == (None,):
        _attempt(cursor, place, name, "COMMENT ON COLUMN {table}.{legacy} IS {text}")
    writer = _find_writer(cursor, place, name)
    # The key's copying runs the table's triggers as its owner, who must not lend a service's code any rights.
    if writer is None or (writer.role and not writer.is_owner):
        return
    _attempt(
        cursor, place, name,
        # A block that a client is taking just now would deadlock with the weaker lock of CREATE INDEX.
        "LOCK TABLE {table} IN EXCLUSIVE MODE",
        "CREATE UNIQUE INDEX IF NOT EXISTS {index} ON {table} ({live})",
        "ALTER TABLE {table} ADD CONSTRAINT {key} FOREIGN KEY ({legacy}) REFERENCES {table} ({live})"
        " ON UPDATE CASCADE NOT VALID",
        writer.confine(cursor, _fill_in(_COPY_SQL, place, name)),
    )  # fmt: skip


def add_if_closed(cursor: Cursor, place: Place, name: str) -> None:
    """Bring a table up to date that release 0.6.0 has closed, with an empty column alone. Locks no other table."""
    columns = "SELECT FROM pg_attribute WHERE attrelid = %s::oid AND attname IN (%s, %s)"
    cursor.execute(columns, (place.oid, LIVE, LEGACY))
    if cursor.rowcount == 2 and not has_mirror_key(cursor, place) and state(cursor, place, name).guarded:
        add(cursor, place, name)


def remove(cursor: Cursor, place: Place, name: str) -> None:
    """Undo ``add`` in a closed table that is about to lose its second column, and the comment with it."""
    if has_mirror_key(cursor, place):
        _attempt(cursor, place, name, "ALTER TABLE {table} DROP CONSTRAINT {key}")
        _attempt(cursor, place, name, "DROP INDEX {schema}.{index}")
    # A subscriber keeps the column, and would not find the row of a later update unless that column is empty.
    if writer := _find_writer(cursor, place, name):
        _attempt(cursor, place, name, writer.confine(cursor, _fill_in(_EMPTY_SQL, place, name)))


def _find_writer(cursor: Cursor, place: Place, name: str) -> TableWriter | None:
    """Return how to write to the table; None if the run may not, which skips the write as a rejection does."""
    try:
        return choose_writer(cursor, place.schema, name)
    except Refusal:
        return None


def _attempt(cursor: Cursor, place: Place, name: str, *statements: str | sql.Composed) -> None:
    """Run all ``statements`` or none, with the names filled into each text. The transaction goes on in either case."""
    filled = [_fill_in(each, place, name) if isinstance(each, str) else each for each in statements]
    # A deferred trigger of the user's would fail the commit, or a later ALTER TABLE.
    execute_if_accepted(cursor, *filled, "SET CONSTRAINTS ALL IMMEDIATE")


def _fill_in(statement: str, place: Place, name: str) -> sql.Composed:
    schema = place.schema or ""
    names = {
        "schema": sql.Identifier(schema), "table": sql.Identifier(schema, name), "text": sql.Literal(_EXPLANATION),
        "index": sql.Identifier(f"{name}_closed"), "key": sql.Identifier(MIRROR_KEY),
        "live": sql.Identifier(LIVE), "legacy": sql.Identifier(LEGACY),
    }  # fmt: skip
    return sql.SQL(statement).format(**names)
