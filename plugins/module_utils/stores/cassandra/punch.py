# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""AtlasDB's table of timestamps by wall clock on Cassandra. See punch.py.

The timestamp stands in ``column2`` with all bits flipped. Only partitioners that keep the order of keys, as AtlasDB's
own do, let rows be sought by their time. Elsewhere the table is read for SCAN_SECONDS, and may be too large for that.
"""

from __future__ import annotations

import time
from bisect import bisect_left
from collections.abc import Iterator

from ...refusal import Refusal
from ..punch import ROWS_PER_LOOKUP, encode_time_as_punch_key
from .cluster import table_id
from .connection import CassandraConnection

TABLE = "_punch"
SCAN_SECONDS = 3
_ORDERED = ("ByteOrderedPartitioner", "AtlasDbPartitioner", "AtlasDbOrderedPartitioner")
"""The partitioners that AtlasDB lets pass unless it is told otherwise (CassandraConstants.java)."""


def highest(connection: CassandraConnection, keyspace: str) -> int | None:
    """The largest timestamp read, or None. It was issued, even if only part of the table was read.

    With an ordered partitioner, this reads the newest rows, and the first rows, which a wrong clock may have dated
    ahead.
    """
    if table_id(connection, keyspace, TABLE) is None:
        return None
    which = [""]
    if _is_ordered(connection):
        which = [_until(int(time.time() * 1000)), f" LIMIT {ROWS_PER_LOOKUP}"]
    seen = None
    try:
        for one in which:
            for _key, timestamp in _rows(connection, keyspace, one):
                seen = timestamp if seen is None else max(seen, timestamp)
    except Refusal:
        pass  # a read that is denied or times out gives no evidence
    return seen


def rows(connection: CassandraConnection, keyspace: str, times: list[int], count: int) -> list[list[tuple[bytes, int]]]:
    """See Store.rows_at. Reads at QUORUM, because a single replica may be stale."""
    if table_id(connection, keyspace, TABLE) is None:
        return [[] for _time in times]
    if _is_ordered(connection):
        return [list(_rows(connection, keyspace, _until(millis, count), quorum=True)) for millis in times]
    began = time.monotonic()
    every = sorted(_rows(connection, keyspace, "", quorum=True))
    if time.monotonic() - began > SCAN_SECONDS:
        found = f"Cassandra answers, but the clients' log of timestamps, {keyspace}.{TABLE}, is too large to be read"
        do = "That limit is fixed. The run skips the log if you stop all clients: see 'A closed store' in the manual."
        raise Refusal("kvs-unreachable", f"{found} in {SCAN_SECONDS} s.", do)
    keys = [key for key, _timestamp in every]
    firsts = [bisect_left(keys, encode_time_as_punch_key(millis)) for millis in times]
    return [every[first : first + count] for first in firsts]


def _is_ordered(connection: CassandraConnection) -> bool:
    [local] = connection.look("SELECT partitioner FROM system.local")
    return local["partitioner"].endswith(_ORDERED)


def _until(millis: int, count: int = ROWS_PER_LOOKUP) -> str:
    """The clause that selects the newest rows written at or before ``millis``."""
    return f" WHERE token(key) >= token(0x{encode_time_as_punch_key(millis).hex()}) LIMIT {count}"


def _rows(
    connection: CassandraConnection, keyspace: str, which: str, quorum: bool = False
) -> Iterator[tuple[bytes, int]]:
    """Yield key and timestamp of the rows that the clause ``which`` selects, for up to SCAN_SECONDS."""
    statement = f'SELECT key, column2 FROM "{keyspace}"."{TABLE}"{which}'
    for row in connection.scan(statement, SCAN_SECONDS, quorum):
        yield row["key"], ~row["column2"]
