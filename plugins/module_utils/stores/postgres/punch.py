# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads AtlasDB's punch table on PostgreSQL, which maps wall-clock times to timestamps. See stores/punch.py.

It lies beside the timestamp table. Statements that name it have no parameters, because psycopg would take a percent
sign in the schema's name for one.
"""

from __future__ import annotations

import time

from ..punch import encode_time_as_punch_key
from .attached_code import require_no_code
from .driver import Cursor, sql
from .table import Place

MAX_ROWS_SCANNED = 10_000


def read_highest_timestamp(cursor: Cursor, place: Place, name: str) -> int | None:
    """Return the largest timestamp in the newest rows of the punch table, or None if there are none.

    ``name`` is the timestamp table's. Reading years of rows would add seconds to the outage. Rows that a wrong clock
    dated ahead are read too, and do not displace the newest.
    """
    table = _find_punch_table(cursor, place, name)
    if table is None:
        return None
    query = (
        "(SELECT max(ts) FROM (SELECT ts FROM {table} WHERE row_name {which} {now} ORDER BY row_name LIMIT {newest}) x)"
    )
    now = sql.Literal(encode_time_as_punch_key(int(time.time() * 1000)))
    parts = [
        sql.SQL(query).format(table=table, which=sql.SQL(operator), now=now, newest=sql.Literal(MAX_ROWS_SCANNED))
        for operator in (">=", "<")
    ]
    cursor.execute(sql.SQL("SELECT greatest({}, {})::bigint").format(*parts))
    ((timestamp,),) = cursor.fetchall()
    return None if timestamp is None else int(timestamp)


def read_punch_rows_up_to(
    cursor: Cursor, place: Place, name: str, times: list[int], count: int
) -> list[list[tuple[bytes, int]]]:
    """Return, for each of ``times``, the ``count`` latest rows of AtlasDB's punch table up to that time.

    Each row is its key and its timestamp. See Store.rows_at.
    """
    table = _find_punch_table(cursor, place, name)
    if table is None:
        return [[] for _time in times]
    keys = [encode_time_as_punch_key(millis) for millis in times]
    cursor.execute(
        sql.SQL(
            "SELECT wanted.number, found.row_name, found.ts::bigint FROM unnest({}::bytea[]) WITH ORDINALITY"
            " wanted (key, number) CROSS JOIN LATERAL"
            " (SELECT row_name, ts FROM {} WHERE row_name >= wanted.key ORDER BY row_name LIMIT {}) found"
        ).format(sql.Literal(keys), table, sql.Literal(count))
    )
    rows_by_time: list[list[tuple[bytes, int]]] = [[] for _time in times]
    for number, key, timestamp in cursor.fetchall():
        rows_by_time[number - 1].append((key, timestamp))
    return rows_by_time


def punch_table_name(name: str) -> str:
    """Return the name of the punch table that belongs to the timestamp table ``name``."""
    return name[: -len("_timestamp")] + "_punch"


def _find_punch_table(cursor: Cursor, place: Place, name: str) -> sql.Identifier | None:
    schema, punch = place.schema or "", punch_table_name(name)
    require_no_code(cursor, schema, punch, only_reads=True)
    cursor.execute("SELECT to_regclass(format('%%I.%%I', %s::text, %s::text)) IS NOT NULL", (schema, punch))
    return sql.Identifier(schema, punch) if cursor.fetchone() == (True,) else None
