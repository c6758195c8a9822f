# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What logical replication needs, so that no change of the record or the timestamp table fails or stops a subscriber.

A subscriber stops at a row of a table, or with a column, that it lacks. No statement that makes or renames one is
replicated. The publisher cannot see a subscriber's tables, so whoever has prepared them names their slots in a comment
on the bound's column. The comment stays with the column through its renames.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING

from ...findings import NOTE, Finding
from ..interface import ANY_RUN, THE_STORE, WAY_BACK
from . import record as postgres_record
from .table import LEGACY, LIVE
from .withheld import rows_of

if TYPE_CHECKING:
    from psycopg import Cursor

PUBLISHED = "kvs-published"

_PREPARED = "atlasdb.timelock: prepared are the subscribers of "
_RECORD = f"{postgres_record.SCHEMA}.record"
_SCHEMAS_SINCE = 150000


@dataclass(frozen=True)
class _Publication:
    """A publication of a table. ``name`` is quoted for a statement."""

    name: str
    inserts: bool
    updates: bool
    lists_columns: bool


@dataclass(frozen=True)
class _Table:
    """The timestamp table. ``name`` is quoted for a statement, and ``column`` is the one with the bound."""

    name: str
    column: str
    comment: str
    has_identity: bool
    publications: list[_Publication]

    @property
    def refuses_updates(self) -> bool:
        return not self.has_identity and any(one.updates for one in self.publications)

    @property
    def identify(self) -> str:
        return f"ALTER TABLE {self.name} REPLICA IDENTITY FULL"

    @property
    def unlist_columns(self) -> list[str]:
        """The statements that must come with ``identify``, since that identity allows no list of columns."""
        listing = [one.name for one in self.publications if one.updates and one.lists_columns and self.refuses_updates]
        return [f"ALTER PUBLICATION {name} {verb} TABLE {self.name}" for name in listing for verb in ("DROP", "ADD")]


def _publications(cursor: Cursor, schema: str, oid: int | None) -> list[_Publication]:
    """Those that have the table ``oid``; if that is None, those that would have a new table in ``schema``."""
    of_schema = (
        " OR p.oid IN (SELECT pnpubid FROM pg_publication_namespace JOIN pg_namespace n ON n.oid = pnnspid"
        " WHERE n.nspname = %(schema)s)"
    )
    rows = rows_of(
        cursor,
        # Lists of columns came with version 15, and so did prattrs.
        "SELECT quote_ident(p.pubname), p.pubinsert, p.pubupdate, to_jsonb(r)->>'prattrs' IS NOT NULL"
        " FROM pg_publication p LEFT JOIN pg_publication_rel r ON r.prpubid = p.oid AND r.prrelid = %(oid)s::oid"
        " WHERE p.puballtables OR r.prrelid IS NOT NULL"
        f"{of_schema if cursor.connection.info.server_version >= _SCHEMAS_SINCE else ''} ORDER BY 1",
        {"schema": schema, "oid": oid},
    )
    return [_Publication(*row) for row in rows or []]


def _table(cursor: Cursor, oid: int | None) -> _Table | None:
    cursor.execute(
        "SELECT n.nspname, format('%%I.%%I', n.nspname, c.relname), a.attname,"
        " coalesce(col_description(c.oid, a.attnum), ''),"
        " c.relreplident = 'f' OR EXISTS (SELECT FROM pg_index i WHERE i.indrelid = c.oid AND i.indimmediate"
        "  AND (c.relreplident = 'd' AND i.indisprimary OR c.relreplident = 'i' AND i.indisreplident))"
        " FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace JOIN pg_attribute a ON a.attrelid = c.oid"
        " WHERE c.oid = %s::oid AND c.relpersistence = 'p' AND a.attname IN (%s, %s) ORDER BY a.attnum LIMIT 1",
        (oid, LIVE, LEGACY),
    )
    for schema, name, column, comment, has_identity in cursor.fetchall():
        return _Table(name, column, comment, has_identity, _publications(cursor, schema, oid))
    return None


def allow_updates(cursor: Cursor, oid: int | None) -> None:
    """Give the table of a live bound a replica identity if it is published without one, and so refuses updates."""
    table = _table(cursor, oid)
    if table and table.column == LIVE and table.refuses_updates and not table.unlist_columns:
        cursor.execute(table.identify)


def before_update(cursor: Cursor, oid: int | None) -> list[str]:
    """The statement that ``allow_updates`` would run once the bound is live, if any. Writes nothing."""
    table = _table(cursor, oid)
    return [table.identify] if table and table.refuses_updates and not table.unlist_columns else []


def findings(cursor: Cursor, oid: int | None, is_empty: bool = False) -> list[Finding]:
    """What a plan must say of the publications; ``oid`` is the timestamp table's. Writes nothing."""
    table, record = _table(cursor, oid), postgres_record.oid(cursor)
    of_record = [one for one in _publications(cursor, postgres_record.SCHEMA, record) if one.inserts or one.updates]
    of_table = [one for one in table.publications if one.updates or (one.inserts and is_empty)] if table else []
    if not of_record and not of_table:
        return []
    slots = _slots(cursor)
    prepared = table.comment[len(_PREPARED) :].split(", ") if table and table.comment.startswith(_PREPARED) else []
    unprepared = [slot for slot in slots if slot not in prepared]
    on_subscribers = list(postgres_record.MAKE) if of_record else []
    on_publisher = postgres_record.making(cursor) if of_record and not record else []
    if table and of_table:
        on_subscribers += _both_columns(table.name)
        on_publisher += [*table.unlist_columns, table.identify] if table.refuses_updates else []
    if table and slots:
        on_publisher.append(f"COMMENT ON COLUMN {table.name}.{table.column} IS '{_PREPARED}{', '.join(slots)}'")
    do = f"On each subscriber run: {'; '.join(on_subscribers)}."
    do += f" Then on the publisher run: {'; '.join(on_publisher)}." if on_publisher else ""
    if of_record and not record and slots:
        found = f"The publication {_names(of_record)} would send the new table {_RECORD}"
        found += f" to {_subscribers(list(slots))}, which stops without it."
        return [Finding(PUBLISHED, found, do, concerns=ANY_RUN)]
    said = []
    idle = [slot for slot in unprepared if not slots[slot]]
    if of_record and idle:
        found = f"{_RECORD} is published, and {_subscribers(idle)} is not connected."
        said.append(Finding("", f"{found} It has stopped if it lacks that table.", do, NOTE, THE_STORE))
    if table and of_table and unprepared:
        found = (
            f"The publication {_names(of_table)} sends {table.name} to {_subscribers(unprepared)}. In a rollback its"
            f" rows have the columns {LIVE} and {LEGACY}, and a subscriber stops without both."
        )
        said.append(Finding(PUBLISHED, found, do, concerns=WAY_BACK))
    if of_record and not record and not slots:
        found = f"The publication {_names(of_record)} has no subscriber at this server. One of a standby is not seen."
        said.append(Finding("", f"{found} If there is one, it needs the table {_RECORD}.", do, NOTE, ANY_RUN))
    return said + (_of_identity(table) if table and table.refuses_updates else [])


def _of_identity(table: _Table) -> list[Finding]:
    found = f"{table.name} is published without a replica identity, so that no embedded service can raise its bound."
    if table.unlist_columns:
        do = f"Run: {'; '.join([*table.unlist_columns, table.identify])}."
        return [Finding(PUBLISHED, found, do, concerns=WAY_BACK)]
    return [Finding("", found, f"A run that needs the bound fixes that itself: {table.identify}.", NOTE, ANY_RUN)]


def _slots(cursor: Cursor) -> dict[str, bool]:
    """The slots of this database's subscribers, and whether each is in use. A table's first copy has one of its own."""
    cursor.execute(
        "SELECT slot_name::text, active FROM pg_replication_slots WHERE database = current_database()"
        " AND plugin = 'pgoutput' AND NOT temporary AND slot_name !~ '^pg_[0-9]+_sync_' ORDER BY 1"
    )
    return dict(cursor.fetchall())


def _both_columns(table: str) -> list[str]:
    """What a subscriber needs, whether it was set up before the invalidation or after."""
    return [
        f"ALTER TABLE {table} ADD COLUMN IF NOT EXISTS {LIVE} int8, ADD COLUMN IF NOT EXISTS {LEGACY} int8",
        f"ALTER TABLE {table} ALTER {LEGACY} DROP NOT NULL",
        # An update finds its row by all of the row's old values.
        f"UPDATE {table} SET {LIVE} = {LEGACY}, {LEGACY} = NULL WHERE {LIVE} IS NULL",
    ]


def _names(publications: list[_Publication]) -> str:
    return ", ".join(one.name for one in publications)


def _subscribers(slots: list[str]) -> str:
    return f"the subscriber of the slot {', '.join(slots)}"
