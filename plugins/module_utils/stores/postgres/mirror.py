# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Makes a closed timestamp table explain itself, and keep its bound in both of its columns.

AtlasDB's migration refuses a closed table with "last_allocated column still exists", which invites dropping that
column. It then takes the other column for the final bound, and NULL for 0 (InvalidationRunner.java). With a copy of the
bound there, the drop is a correct invalidation. The embedded service writes only ``last_allocated``, so a trigger keeps
the copy. The table is closed without all that too, so a statement that the database rejects is skipped.
"""

from __future__ import annotations

from contextlib import suppress
from typing import TYPE_CHECKING

from .table import CLOSED_COMMENT, LEGACY, LIVE, MIRROR_TRIGGER, Place, has_mirror_trigger, state
from .withheld import execute_if_accepted

if TYPE_CHECKING:
    from psycopg import Cursor

# The store was opened before, which refuses without the library.
with suppress(ImportError):
    from psycopg import sql

_EXPLANATION = (
    f"{CLOSED_COMMENT} While this table has both {LIVE} and {LEGACY}, AtlasDB's own migration to TimeLock refuses it,"
    f" on purpose. {LIVE} is the live timestamp bound: do not drop it. To migrate, run the playbook"
    " atlasdb.timelock.migrate. Without that, stop every node, also one that is up and does not serve, and then drop"
    f" {LEGACY}. See 'A closed store' in the runbook of the Ansible collection atlasdb.timelock."
)
_FUNCTION_BODY = (
    f"BEGIN IF to_jsonb(NEW) ?& ARRAY['{LIVE}', '{LEGACY}'] THEN"
    f" NEW := jsonb_populate_record(NEW, jsonb_build_object('{LEGACY}', to_jsonb(NEW) -> '{LIVE}'));"
    " END IF; RETURN NEW; END"
)
"""Names the columns only as text, so that the table can still be written after either was dropped or renamed."""


def add(cursor: Cursor, place: Place, name: str) -> None:
    """Give a closed table the comment, the trigger and the copy of its bound, as far as it lacks them.

    Takes no lock that a reader waits for, or a standby replays.
    """
    cursor.execute(
        "SELECT pg_get_userbyid(c.relowner), col_description(c.oid, a.attnum) IS NOT NULL FROM pg_class c"
        " JOIN pg_attribute a ON a.attrelid = c.oid WHERE c.oid = %s::oid AND a.attname = %s",
        (place.oid, LEGACY),
    )
    ((owner, has_comment),) = cursor.fetchall()
    if not has_comment:
        _attempt(cursor, place, name, "COMMENT ON COLUMN {table}.{legacy} IS {text}", text=sql.Literal(_EXPLANATION))
    # A block that a client is taking just now would deadlock with the weaker lock of CREATE TRIGGER.
    statements = ["LOCK TABLE {table} IN EXCLUSIVE MODE"]
    if not has_mirror_trigger(cursor, place):
        statements += [
            "CREATE OR REPLACE FUNCTION {function}() RETURNS trigger LANGUAGE plpgsql AS {body}",
            # Whoever could restore a dump of the table still can.
            "ALTER FUNCTION {function}() OWNER TO {owner}",
            "CREATE TRIGGER {trigger} BEFORE INSERT OR UPDATE ON {table} FOR EACH ROW EXECUTE PROCEDURE {function}()",
        ]
    statements.append("UPDATE {table} SET {legacy} = {live} WHERE {legacy} IS DISTINCT FROM {live}")
    _attempt(cursor, place, name, *statements, body=sql.Literal(_FUNCTION_BODY), owner=sql.Identifier(owner))


def add_if_closed(cursor: Cursor, place: Place, name: str) -> None:
    """Bring a table up to date that release 0.6.0 has closed, with an empty column alone. Locks no other table."""
    columns = "SELECT FROM pg_attribute WHERE attrelid = %s::oid AND attname IN (%s, %s)"
    cursor.execute(columns, (place.oid, LIVE, LEGACY))
    if cursor.rowcount == 2 and not has_mirror_trigger(cursor, place) and state(cursor, place, name).guarded:
        add(cursor, place, name)


def remove(cursor: Cursor, place: Place, name: str) -> None:
    """Undo ``add`` in a closed table that is about to lose its second column, and the comment with it."""
    if has_mirror_trigger(cursor, place):
        _attempt(cursor, place, name, "DROP TRIGGER {trigger} ON {table}")
        _attempt(cursor, place, name, "DROP FUNCTION {function}()")
    # A subscriber keeps the column, and would not find the row of a later update unless that column is empty.
    _attempt(cursor, place, name, "UPDATE {table} SET {legacy} = NULL WHERE {legacy} IS NOT NULL")


def _attempt(cursor: Cursor, place: Place, name: str, *statements: str, **values: sql.Composable) -> None:
    """Run all ``statements`` or none. The transaction goes on in either case."""
    schema = place.schema or ""
    names = {
        "table": sql.Identifier(schema, name), "function": sql.Identifier(schema, f"{name}_copy_bound"),
        "trigger": sql.Identifier(MIRROR_TRIGGER), "live": sql.Identifier(LIVE), "legacy": sql.Identifier(LEGACY),
    }  # fmt: skip
    # A deferred trigger of the user's would fail the commit, or a later ALTER TABLE.
    statements += ("SET CONSTRAINTS ALL IMMEDIATE",)
    execute_if_accepted(cursor, *(sql.SQL(statement).format(**names, **values) for statement in statements))
