# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks logical replication, so that no change of the record or the timestamp table fails or stops a subscriber.

A subscriber stops at a row of a table, or with a column, that it lacks. No statement that makes or renames one is
replicated. The publisher cannot see a subscriber's tables, so whoever has prepared them names their slots in a comment
on the bound's column. The comment stays with the column through its renames.
"""

from __future__ import annotations

from dataclasses import dataclass

from ...findings import NOTE, Finding
from ..interface import ANY_RUN, THE_STORE, WAY_BACK
from . import record as postgres_record
from .driver import Cursor
from .sql_text import as_one_line
from .table import LEGACY, LIVE
from .trusted_path import usual_search_path
from .withheld import query_rows_if_allowed

PUBLISHED_CODE = "kvs-published"

_PREPARED_COMMENT_PREFIX = "atlasdb.timelock: prepared are the subscribers of "
_RECORD_TABLE = f"{postgres_record.SCHEMA}.record"
_SCHEMA_PUBLICATIONS_SINCE = 150000


@dataclass(frozen=True)
class _Publication:
    """A logical replication publication that includes a table. ``name`` is quoted for use in SQL."""

    name: str
    inserts: bool
    updates: bool
    lists_columns: bool


@dataclass(frozen=True)
class _PublishedTable:
    """The timestamp table with its publications. ``name`` is quoted for SQL, and ``column`` holds the bound."""

    name: str
    column: str
    comment: str
    has_identity: bool
    publications: list[_Publication]

    @property
    def needs_replica_identity(self) -> bool:
        return not self.has_identity and any(publication.updates for publication in self.publications)

    @property
    def replica_identity_sql(self) -> str:
        return f"ALTER TABLE {self.name} REPLICA IDENTITY FULL"

    @property
    def drop_column_lists_sql(self) -> list[str]:
        """The statements that drop the publications' column lists, since REPLICA IDENTITY FULL allows none."""
        listing = [
            publication.name
            for publication in self.publications
            if publication.updates and publication.lists_columns and self.needs_replica_identity
        ]
        return [f"ALTER PUBLICATION {name} {verb} TABLE {self.name}" for name in listing for verb in ("DROP", "ADD")]


def _read_publications(cursor: Cursor, schema: str, oid: int | None) -> list[_Publication]:
    """Return the logical replication publications that include the table ``oid``.

    With None, return those that would include a new table in ``schema``.
    """
    schema_condition = (
        " OR p.oid IN (SELECT pnpubid FROM pg_publication_namespace JOIN pg_namespace n ON n.oid = pnnspid"
        " WHERE n.nspname = %(schema)s)"
    )
    rows = query_rows_if_allowed(
        cursor,
        # Lists of columns came with version 15, and so did prattrs.
        "SELECT quote_ident(p.pubname), p.pubinsert, p.pubupdate, to_jsonb(r)->>'prattrs' IS NOT NULL"
        " FROM pg_publication p LEFT JOIN pg_publication_rel r ON r.prpubid = p.oid AND r.prrelid = %(oid)s::oid"
        " WHERE p.puballtables OR r.prrelid IS NOT NULL"
        f"{schema_condition if cursor.connection.info.server_version >= _SCHEMA_PUBLICATIONS_SINCE else ''} ORDER BY 1",
        {"schema": schema, "oid": oid},
    )
    return [_Publication(*row) for row in rows or []]


def _read_timestamp_table(cursor: Cursor, oid: int | None) -> _PublishedTable | None:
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
        return _PublishedTable(name, column, comment, has_identity, _read_publications(cursor, schema, oid))
    return None


def ensure_replica_identity(cursor: Cursor, oid: int | None) -> None:
    """Give the timestamp table a replica identity if its bound is live and a publication blocks updates without one."""
    table = _read_timestamp_table(cursor, oid)
    if table and table.column == LIVE and table.needs_replica_identity and not table.drop_column_lists_sql:
        with usual_search_path(cursor):
            cursor.execute(table.replica_identity_sql)


def plan_replica_identity(cursor: Cursor, oid: int | None) -> list[str]:
    """Return the statement that would give the timestamp table a needed replica identity, if any. Writes nothing.

    ``ensure_replica_identity`` runs it once the bound is live.
    """
    table = _read_timestamp_table(cursor, oid)
    return (
        [table.replica_identity_sql]
        if table and table.needs_replica_identity and not table.drop_column_lists_sql
        else []
    )


def check_publications(cursor: Cursor, oid: int | None, is_empty: bool = False) -> list[Finding]:
    """Return the plan's findings about publications of the record or of the timestamp table ``oid``. Writes nothing."""
    table, record = _read_timestamp_table(cursor, oid), postgres_record.oid(cursor)
    record_publications = [
        publication
        for publication in _read_publications(cursor, postgres_record.SCHEMA, record)
        if publication.inserts or publication.updates
    ]
    table_publications = (
        [publication for publication in table.publications if publication.updates or (publication.inserts and is_empty)]
        if table
        else []
    )
    if not record_publications and not table_publications:
        return []
    slots = _read_subscriber_slots(cursor)
    prepared = (
        table.comment[len(_PREPARED_COMMENT_PREFIX) :].split(", ")
        if table and table.comment.startswith(_PREPARED_COMMENT_PREFIX)
        else []
    )
    unprepared = [slot for slot in slots if slot not in prepared]
    on_subscribers = list(postgres_record.MAKE) if record_publications else []
    on_publisher = postgres_record.making(cursor) if record_publications and not record else []
    if table and table_publications:
        on_subscribers += _build_subscriber_statements(table.name)
        on_publisher += (
            [*table.drop_column_lists_sql, table.replica_identity_sql] if table.needs_replica_identity else []
        )
    if table and slots:
        on_publisher.append(
            f"COMMENT ON COLUMN {table.name}.{table.column} IS '{_PREPARED_COMMENT_PREFIX}{', '.join(slots)}'"
        )
    do = f"On each subscriber run: {as_one_line('; '.join(on_subscribers))}."
    do += f" Then on the publisher run: {as_one_line('; '.join(on_publisher))}." if on_publisher else ""
    if record_publications and not record and slots:
        found = (
            f"The run creates the table {_RECORD_TABLE}. The publication {_join_publication_names(record_publications)}"
            f" would send it to {_describe_subscribers(list(slots))}, where replication stops if that table is missing."
        )
        return [Finding(PUBLISHED_CODE, found, do, concerns=ANY_RUN)]
    findings = []
    idle = [slot for slot in unprepared if not slots[slot]]
    if record_publications and idle:
        found = f"The run's table {_RECORD_TABLE} is published, and {_describe_subscribers(idle)} is not connected."
        findings.append(Finding("", f"{found} It may have stopped because it lacks that table.", do, NOTE, THE_STORE))
    if table and table_publications and unprepared:
        found = (
            f"The publication {_join_publication_names(table_publications)} sends {table.name} to"
            f" {_describe_subscribers(unprepared)}. A rollback would give that table both columns {LIVE} and {LEGACY},"
            " and replication stops if a subscriber lacks either."
        )
        findings.append(Finding(PUBLISHED_CODE, found, do, concerns=WAY_BACK))
    if record_publications and not record and not slots:
        found = (
            f"The publication {_join_publication_names(record_publications)} has no subscriber on this server, but"
            f" may have one on a standby. Such a subscriber needs the table {_RECORD_TABLE}, which the run creates."
            " If there is none, no action is needed."
        )
        findings.append(Finding("", found, do, NOTE, ANY_RUN))
    return findings + (_report_missing_replica_identity(table) if table and table.needs_replica_identity else [])


def _report_missing_replica_identity(table: _PublishedTable) -> list[Finding]:
    found = f"{table.name} is published without a replica identity, so embedded nodes cannot update the bound in it."
    if table.drop_column_lists_sql:
        do = f"Run: {as_one_line('; '.join([*table.drop_column_lists_sql, table.replica_identity_sql]))}."
        return [Finding(PUBLISHED_CODE, found, do, concerns=WAY_BACK)]
    do = f"No action is needed: a run that needs one executes {table.replica_identity_sql}."
    return [Finding("", found, do, NOTE, ANY_RUN)]


def _read_subscriber_slots(cursor: Cursor) -> dict[str, bool]:
    """Return the replication slots of this database's subscribers, and whether each is active.

    The slot of a table's initial copy is left out.
    """
    cursor.execute(
        "SELECT slot_name::text, active FROM pg_replication_slots WHERE database = current_database()"
        " AND plugin = 'pgoutput' AND NOT temporary AND slot_name !~ '^pg_[0-9]+_sync_' ORDER BY 1"
    )
    return dict(cursor.fetchall())


def _build_subscriber_statements(table: str) -> list[str]:
    """Return the SQL that adds both columns of the timestamp bound to a replication subscriber's ``table``.

    They work whether it was set up before the invalidation or after.
    """
    return [
        f"ALTER TABLE {table} ADD COLUMN IF NOT EXISTS {LIVE} int8, ADD COLUMN IF NOT EXISTS {LEGACY} int8",
        f"ALTER TABLE {table} ALTER {LEGACY} DROP NOT NULL",
        # An update finds its row by all of the row's old values.
        f"UPDATE {table} SET {LIVE} = {LEGACY}, {LEGACY} = NULL WHERE {LIVE} IS NULL",
    ]


def _join_publication_names(publications: list[_Publication]) -> str:
    return ", ".join(publication.name for publication in publications)


def _describe_subscribers(slots: list[str]) -> str:
    return f"the subscriber of the slot {', '.join(slots)}"
