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
from contextlib import suppress

from ...proofs import stamp_now
from ...refusal import Refusal
from ..punch import ROWS_PER_LOOKUP, PunchScan, encode_time_as_punch_key
from .cluster import table_id
from .connection import CassandraConnection

TABLE = "_punch"
SCAN_SECONDS = 3
_ORDERED = ("ByteOrderedPartitioner", "AtlasDbPartitioner", "AtlasDbOrderedPartitioner")
"""The partitioners that AtlasDB lets pass unless it is told otherwise (CassandraConstants.java)."""

Row = tuple[bytes, int]
"""A row's key and its timestamp."""


class PunchTable:
    """The table in ``keyspace``. Where rows cannot be sought, one scan answers all questions until ``forget_scan``.

    An ``earlier`` scan takes the place of that one. It has only the highest timestamp, and no rows.
    """

    def __init__(self, connection: CassandraConnection, keyspace: str, earlier: PunchScan | None = None) -> None:
        self._connection = connection
        self._keyspace = keyspace
        self._scan = earlier
        self._scanned_rows: list[Row] | None = None

    @property
    def scan(self) -> PunchScan | None:
        """The scan that the answers are from. None if rows are sought, or if the scan has found none."""
        return self._scan

    def forget_scan(self) -> None:
        self._scan = None
        self._scanned_rows = None

    def read_highest(self) -> int | None:
        """Return the largest timestamp read, or None. It was issued, even if only part of the table was read.

        With an ordered partitioner, this reads the newest rows, and the first rows, which a wrong clock may have dated
        ahead.
        """
        if not self._exists():
            return None
        is_ordered = self._is_ordered()
        timestamps: list[int] = []
        with suppress(Refusal):  # A read that is denied or times out gives no further evidence.
            if is_ordered:
                for clause in (_until(int(time.time() * 1000)), f" LIMIT {ROWS_PER_LOOKUP}"):
                    timestamps += [timestamp for _key, timestamp in self._select(clause)]
            else:
                self._scan_once()
        if self._scan:
            timestamps.append(self._scan["highest"])
        return max(timestamps, default=None)

    def read_rows(self, times: list[int], count: int) -> list[list[Row]]:
        """See Store.rows_at. Reads at QUORUM, because a single replica may be stale."""
        if not self._exists():
            return [[] for _time in times]
        if self._is_ordered():
            return [list(self._select(_until(millis, count), quorum=True)) for millis in times]

        self._scan_once()
        rows = self._scanned_rows
        if rows is None:
            raise self._refuse_without_rows()
        firsts = [bisect_left(rows, (encode_time_as_punch_key(millis),)) for millis in times]
        return [rows[first : first + count] for first in firsts]

    def _scan_once(self) -> None:
        """Read the table for up to SCAN_SECONDS, unless that was done. The rows are kept only if they are all."""
        if self._scan or self._scanned_rows is not None:
            return
        began = time.monotonic()
        rows: list[Row] = []
        is_whole = False
        try:
            for row in self._select("", quorum=True):
                rows.append(row)
            is_whole = time.monotonic() - began <= SCAN_SECONDS
        except Refusal:
            if not rows:
                raise
        if rows:
            self._scan = PunchScan(highest=max(number for _key, number in rows), is_whole=is_whole, taken=stamp_now())
        if is_whole:
            self._scanned_rows = sorted(rows)

    def _refuse_without_rows(self) -> Refusal:
        log = f"the clients' log of timestamps, {self._keyspace}.{TABLE}"
        if self._scan and self._scan["is_whole"]:
            return Refusal("proof-missing", f"Only an earlier scan is at hand of {log}.", "Leave out kvs.punch_scan.")
        found = f"Cassandra answers, but {log}, is too large to be read in {SCAN_SECONDS} s."
        do = "That limit is fixed. The run skips the log if you stop all clients: see 'A closed store' in the manual."
        return Refusal("kvs-unreachable", found, do)

    def _exists(self) -> bool:
        return table_id(self._connection, self._keyspace, TABLE) is not None

    def _is_ordered(self) -> bool:
        [local] = self._connection.look("SELECT partitioner FROM system.local")
        return local["partitioner"].endswith(_ORDERED)

    def _select(self, clause: str, quorum: bool = False) -> Iterator[Row]:
        """Yield the rows that the ``clause`` selects, for up to SCAN_SECONDS."""
        statement = f'SELECT key, column2 FROM "{self._keyspace}"."{TABLE}"{clause}'
        for row in self._connection.scan(statement, SCAN_SECONDS, quorum):
            yield row["key"], ~row["column2"]


def _until(millis: int, count: int = ROWS_PER_LOOKUP) -> str:
    """The clause that selects the newest rows written at or before ``millis``."""
    return f" WHERE token(key) >= token(0x{encode_time_as_punch_key(millis).hex()}) LIMIT {count}"
