# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The timestamp table of AtlasDB's DbKVS on PostgreSQL: where it is, what it says, and the statements that change it.

The table is ``<prefix>_timestamp``, unquoted and without a schema, one row, one column: ``last_allocated`` while the
bound is live, ``legacy_last_allocated`` once it is invalidated. The rename is the backup. Source: AtlasDB
InvalidationRunner.java and LegacyPhysicalBoundStoreStrategy.java, 0.253.2 to 0.1175.0.
"""

from __future__ import annotations

import re
from dataclasses import dataclass
from decimal import Decimal

from ...bound import ABSENT, ACTIVE, AMBIGUOUS, INVALIDATED, MAX_LONG, StoreState, out_of_range, with_number
from ...refusal import Refusal
from .attached_code import require_no_code
from .driver import sql
from .search_path import resolve_search_path
from .withheld import query_rows_if_allowed

LIVE = "last_allocated"
LEGACY = "legacy_last_allocated"
MIRROR_KEY = "closed_by_a_rollback_drop_no_column_read_its_comment"
CLOSED_COMMENT = "atlasdb.timelock: a rollback has closed this store."
"""The foreign key of a closed table, and how the comment on its second column begins: see mirror.py. Since 1.0.0."""
REPLACED_ADVICE = "Start no node. Find out who changed the table, and see 'The store was replaced' in the manual."
_PREFIX = re.compile(r"^([A-Za-z_][A-Za-z0-9_$]*)?\Z")


@dataclass(frozen=True)
class Place:
    """The schema and oid of a table, or None for both.

    ``problem`` is the store's state if the location alone is a reason to refuse. ``others`` are the other schemas with
    a table of that name.
    """

    schema: str | None
    oid: int | None = None
    problem: StoreState | None = None
    others: tuple = ()


def table_name(prefix: str) -> str:
    """The name as PostgreSQL stores it. Raises Refusal ``config-invalid`` for a prefix that cannot stand unquoted."""
    if not _PREFIX.match(prefix):
        raise Refusal("config-invalid", f"The table prefix {prefix!r} is not a valid unquoted SQL name.")
    return f"{prefix}_timestamp".lower()


def find(cursor, name: str, login: str, at_start: str | None = None) -> Place:
    """The place of the table that the sessions of ``login`` use; ``at_start`` as in ``resolve_search_path``.

    Raises Refusal ``kvs-identity`` if there are several tables and the login's search path is unknown.
    """
    cursor.execute(
        "SELECT n.nspname, c.oid::bigint, c.relkind::text FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace"
        " WHERE c.relname = %s AND c.relkind IN ('r', 'p', 'v', 'm', 'f') AND c.relpersistence <> 't' ORDER BY 1",
        (name,),
    )
    found = cursor.fetchall()
    schemas = resolve_search_path(cursor, login, at_start)
    if schemas is None and len(found) > 1:
        told = "; ".join(filter(None, (words(cursor, schema, name) for schema, _oid, _kind in found)))
        raise Refusal(
            "kvs-identity",
            f"The run cannot determine which of several timestamp tables the login {login} uses: {told}.",
            "In atlasdb_kvs_overrides, set search_path to the service's schema, or service_user to its login.",
        )
    return choose(name, found, schemas, login)


def words(cursor, schema: str, name: str) -> str | None:
    """The name and state of the table ``name`` in ``schema``, as text; None if it does not exist."""
    cursor.execute(
        "SELECT has_schema_privilege(n.oid, 'USAGE') AND has_table_privilege(c.oid, 'SELECT'), relkind = 'r'"
        " FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace WHERE n.nspname = %s AND c.relname = %s",
        (schema, name),
    )
    row = cursor.fetchone()
    if row is None:
        return None
    if not row[0]:
        return f"{schema}.{name}, which this login may not read"
    if not row[1]:
        return f"{schema}.{name}, which is not a plain table"
    found = state(cursor, Place(schema), name)
    number = found.bound if found.bound is not None else found.backup
    return f"{schema}.{name} is {found.state}" + ("" if number is None else f" at {number}")


def choose(name: str, found: list, schemas: list | None, login: str) -> Place:
    """Choose the table that ``login`` uses among ``found``, the relations (schema, oid, kind) with its name.

    ``schemas`` is the login's search path. If that is unknown, ``found`` has at most one relation.
    """
    order = [row[0] for row in found] if schemas is None else schemas
    visible = sorted((row for row in found if row[0] in order), key=lambda row: order.index(row[0]))
    if not visible:
        elsewhere = ", ".join(row[0] for row in found)
        more = f"; there is one in {elsewhere}, which is not in the search path of {login}" if elsewhere else ""
        return Place(None, problem=StoreState(ABSENT, code="bound-absent", reason=f"There is no table {name}{more}."))
    schema, oid, kind = visible[0]
    reason = None
    if schema != order[0]:
        reason = (
            f"{schema}.{name} is not in the first schema of the search path of {login}: at its next start AtlasDB would"
            " create an empty table in that first schema, and repeat timestamps from 10000."
        )
    elif kind != "r":
        reason = f"{schema}.{name} is not a plain table, but for example a view."
    others = tuple(row[0] for row in found if row[0] != schema)
    return Place(schema, oid, reason and _ambiguous("bound-ambiguous", reason), others)


def require_same(cursor, place: Place, name: str) -> None:
    """Refuse ``kvs-identity`` where the table of that name is not the one of ``place`` any more."""
    cursor.execute(
        "SELECT c.oid::bigint FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace"
        " WHERE n.nspname = %s AND c.relname = %s",
        (place.schema, name),
    )
    now = cursor.fetchone()
    if now != (place.oid,):
        what = f"replaced (oid {place.oid}, now {now[0]})" if now else "dropped or renamed"
        raise Refusal("kvs-identity", f"The table {place.schema}.{name} was {what} during the run.", REPLACED_ADVICE)


def state(cursor, place: Place, name: str) -> StoreState:
    """What the table says, read as AtlasDB reads it: column names and rows in one statement.

    The lock keeps a rename from coming between the two.
    """
    if place.problem:
        return place.problem
    cursor.execute(sql.SQL("LOCK TABLE {} IN ACCESS SHARE MODE").format(_identifier(place, name)))
    require_no_code(cursor, place.schema, name, only_reads=True)
    cursor.execute(sql.SQL("SELECT * FROM {} LIMIT 3").format(_identifier(place, name)))
    columns = [column.name for column in cursor.description]
    rows = cursor.fetchall()
    is_marked = LIVE in columns and LEGACY in columns and _is_marked_as_closed(cursor, place, name)
    return classify(f"{place.schema}.{name}", columns, rows, is_marked)


def _is_marked_as_closed(cursor, place: Place, name: str) -> bool:
    """Whether the table has the key or the comment of a closed one. A dump may leave out either."""
    table = _identifier(place, name).as_string(cursor)
    cursor.execute(
        "SELECT col_description(attrelid, attnum) LIKE %s FROM pg_attribute WHERE attrelid = %s::regclass"
        " AND attname = %s",
        (f"{CLOSED_COMMENT}%", table, LEGACY),
    )
    return cursor.fetchone() == (True,) or has_mirror_key(cursor, place)


def has_mirror_key(cursor, place: Place) -> bool:
    """Whether the table is seen to have the foreign key that copies the bound of a closed one."""
    query = "SELECT FROM pg_constraint WHERE conrelid = %s::oid AND conname = %s"
    return bool(query_rows_if_allowed(cursor, query, (place.oid, MIRROR_KEY)))


def classify(table: str, columns: list, rows: list, is_marked: bool = False) -> StoreState:
    """The state of a table with ``columns`` and (its first) ``rows``, values as psycopg gives them.

    The second column of a closed table is empty, or has a copy of the bound if the table ``is_marked`` as closed. That
    copy is older than the bound if triggers were disabled.
    """
    kept = [column for column in (LIVE, LEGACY) if column in columns]
    if len(kept) == 2:
        return _both(table, columns, rows, is_marked)
    if not kept:
        names = ", ".join(columns) or "none"
        reason = f"{table} has neither the column {LIVE} nor {LEGACY}, only: {names}. AtlasDB sees no bound."
        return _ambiguous("bound-renamed", reason)
    live = kept[0] == LIVE
    values = [row[columns.index(kept[0])] for row in rows]
    if len(values) > 1:
        shown = ", ".join(str(value) for value in values)
        return _ambiguous("bound-ambiguous", f"{table} must have one row, but has several, such as: {shown}.")
    if not values:
        if live:
            return StoreState(ABSENT, code="bound-absent", reason=f"{table} has no row.", empty_table=True)
        reason = f"{table} is invalidated, but has no row with the backup of the bound."
        return StoreState(INVALIDATED, code="bound-unreadable", reason=reason, empty_table=True)
    value = values[0]
    if value is None:
        reason = f"{table}.{kept[0]} is NULL: AtlasDB would read 0."
        if live:
            return _ambiguous("bound-ambiguous", reason)
        return StoreState(INVALIDATED, code="bound-unreadable", reason=reason)
    if not _is_whole(value) or not -MAX_LONG - 1 <= value <= MAX_LONG:
        return _ambiguous("bound-out-of-range", f"{table}.{kept[0]} is {value}, which is not a 64-bit integer.")
    return with_number(ACTIVE if live else INVALIDATED, int(value))


def _both(table: str, columns: list, rows: list, is_marked: bool) -> StoreState:
    """The state with both columns. AtlasDB's migration refuses it; its embedded service reads only the live column."""
    if len(rows) == 1:
        live, legacy = (rows[0][columns.index(name)] for name in (LIVE, LEGACY))
        is_bound = _is_whole(live) and not out_of_range(int(live))
        if is_bound and (legacy is None or (is_marked and _is_whole(legacy) and legacy <= live)):
            return StoreState(ACTIVE, bound=int(live), guarded=True)
    return _ambiguous("bound-ambiguous", f"{table} has both columns {LIVE} and {LEGACY}, so the bound is unclear.")


def lock(cursor, place: Place, name: str) -> None:
    """Keep everybody else from reading or changing the table until the transaction ends.

    Raises Refusal ``kvs-identity`` if the table was replaced.
    """
    cursor.execute(sql.SQL("LOCK TABLE {} IN ACCESS EXCLUSIVE MODE").format(_identifier(place, name)))
    require_same(cursor, place, name)


def touch(cursor, place: Place, name: str) -> None:
    """Write to the log without changing anything, so that the commit waits for standbys. Holds up no update."""
    require_no_code(cursor, place.schema, name, only_reads=True)
    cursor.execute(sql.SQL("SELECT FROM {} FOR KEY SHARE").format(_identifier(place, name)))


def rename(cursor, place: Place, name: str, before: str, after: str) -> None:
    """Rename the column with AtlasDB's own statement, in either direction."""
    cursor.execute(
        sql.SQL("ALTER TABLE {} RENAME {} TO {}").format(
            _identifier(place, name), sql.Identifier(before), sql.Identifier(after)
        )
    )


def build_write(place: Place, name: str, number: int, is_empty: bool) -> sql.Composed:
    """Return the statement that sets the live number of a table with one row, or with none where ``is_empty``."""
    statement = "INSERT INTO {} ({}) VALUES ({})" if is_empty else "UPDATE {} SET {} = {}"
    # In a statement with parameters, psycopg would take a percent sign in the schema's name for one of them.
    return sql.SQL(statement).format(_identifier(place, name), sql.Identifier(LIVE), sql.Literal(number))


def guard(cursor, place: Place, name: str) -> None:
    """Give the table a second column, empty, which AtlasDB's own migration refuses."""
    statement = sql.SQL("ALTER TABLE {} ADD COLUMN {} bigint").format(_identifier(place, name), sql.Identifier(LEGACY))
    cursor.execute(statement)


def open_up(cursor, place: Place, name: str) -> None:
    """Drop the column that ``guard`` added."""
    statement = sql.SQL("ALTER TABLE {} DROP COLUMN {}").format(_identifier(place, name), sql.Identifier(LEGACY))
    cursor.execute(statement)


def invalidate(cursor, place: Place, name: str, is_guarded: bool) -> None:
    """Make the live number the backup. The column of a guard goes in the same transaction."""
    if is_guarded:
        open_up(cursor, place, name)
    rename(cursor, place, name, LIVE, LEGACY)


def filled_table(cursor, login: str, at_start: str | None) -> str | None:
    """A non-empty table in the first schema of the search path of ``login``, where AtlasDB creates tables; or None.

    If that schema is unknown, all but the system schemas are searched. A table that our login may not read counts as
    non-empty.
    """
    schemas = resolve_search_path(cursor, login, at_start)
    cursor.execute(
        "SELECT n.nspname, c.relname, has_schema_privilege(n.oid, 'USAGE') AND has_table_privilege(c.oid, 'SELECT')"
        " FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace WHERE c.relkind IN ('r', 'p')"
        " AND (n.nspname = ANY(%s::text[]) OR %s AND n.nspname !~ '^(pg_|information_schema$)') ORDER BY 1, 2",
        ((schemas or [])[:1], schemas is None),
    )
    for schema, table, readable in cursor.fetchall():
        if readable:
            require_no_code(cursor, schema, table, only_reads=True)
            cursor.execute(sql.SQL("SELECT EXISTS (SELECT FROM {})").format(sql.Identifier(schema, table)))
        if not readable or cursor.fetchone()[0]:
            return f"{schema}.{table}"
    return None


def _identifier(place: Place, name: str):
    return sql.Identifier(place.schema, name)


def _is_whole(value) -> bool:
    if isinstance(value, Decimal):
        return value.is_finite() and value == value.to_integral_value()
    return isinstance(value, int) and not isinstance(value, bool)


def _ambiguous(code: str, reason: str) -> StoreState:
    return StoreState(AMBIGUOUS, code=code, reason=reason)
