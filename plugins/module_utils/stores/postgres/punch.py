# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""AtlasDB's table of timestamps by wall clock on PostgreSQL, which lies beside the timestamp table. See punch.py."""

from __future__ import annotations

import time
from typing import TYPE_CHECKING

from ..punch import key_of
from .table import Place, sql

if TYPE_CHECKING:
    from psycopg import Cursor
    from psycopg.sql import Identifier

NEWEST = 10_000


def highest(cursor: Cursor, place: Place, name: str) -> int | None:
    """The largest timestamp in the newest rows, None where there are none; ``name`` is the timestamp table's.

    Reading years of rows would add seconds to the outage. Rows that a wrong clock dated ahead are read too, and do not
    displace the newest.
    """
    table = _table(cursor, place, name)
    if table is None:
        return None
    rows = "(SELECT max(ts) FROM (SELECT ts FROM {table} WHERE row_name {which} %s ORDER BY row_name LIMIT {newest}) x)"
    parts = [
        sql.SQL(rows).format(table=table, which=sql.SQL(which), newest=sql.Literal(NEWEST)) for which in (">=", "<")
    ]
    now = key_of(int(time.time() * 1000))
    cursor.execute(sql.SQL("SELECT greatest({}, {})::bigint").format(*parts), (now, now))
    ((found,),) = cursor.fetchall()
    return None if found is None else int(found)


def rows(cursor: Cursor, place: Place, name: str, times: list[int], count: int) -> list[list[tuple[bytes, int]]]:
    """See Store.rows_at."""
    table = _table(cursor, place, name)
    if table is None:
        return [[] for _time in times]
    cursor.execute(
        sql.SQL(
            "SELECT wanted.number, found.row_name, found.ts::bigint FROM unnest(%s::bytea[]) WITH ORDINALITY"
            " wanted (key, number) CROSS JOIN LATERAL"
            " (SELECT row_name, ts FROM {} WHERE row_name >= wanted.key ORDER BY row_name LIMIT {}) found"
        ).format(table, sql.Literal(count)),
        ([key_of(millis) for millis in times],),
    )
    found: list[list[tuple[bytes, int]]] = [[] for _time in times]
    for number, key, timestamp in cursor.fetchall():
        found[number - 1].append((key, timestamp))
    return found


def _table(cursor: Cursor, place: Place, name: str) -> Identifier | None:
    schema, punch = place.schema or "", name[: -len("_timestamp")] + "_punch"
    cursor.execute("SELECT to_regclass(format('%%I.%%I', %s::text, %s::text)) IS NOT NULL", (schema, punch))
    return sql.Identifier(schema, punch) if cursor.fetchone() == (True,) else None
