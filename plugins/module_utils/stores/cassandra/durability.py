# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds what would make a write to the bound, its backup or the record have no effect, or vanish later.

Cassandra answers "applied" if a condition holds. Whether a cell then takes the value is decided by its write time.
"""

from __future__ import annotations

from datetime import datetime, timedelta

from ...findings import NOTE, Finding
from ..interface import ANY_RUN, FROZEN_BOUND, REJECTED
from .cluster import default_ttl, skips_commit_log
from .connection import CassandraConnection
from .rights import RECORD_KEYSPACE
from .row import BACKUP, LIVE, TABLE, Cell

FUTURE_WRITE_ADVICE = (
    "That row was written or deleted with a time in the future. The plan shows the time of a write, and sstabledump"
    " that of a deletion. Correct the clock that did it, and wait until then."
)
_SKEW_MICROSECONDS = 60_000_000
"""A conditional write is dated after the last one, so a node's clock that is a little ahead does no harm."""


def check_writes_last(connection: CassandraConnection, keyspace: str, cells: list[Cell]) -> list[Finding]:
    """Return what the schema and the bound's ``cells`` show. Writes nothing."""
    [clock] = connection.look("SELECT toUnixTimestamp(now()) AS now FROM system.local")
    findings = [
        _describe_frozen_cell(keyspace, cell)
        for cell in cells
        if cell.column in (LIVE, BACKUP) and cell.written > clock["now"] * 1000 + _SKEW_MICROSECONDS
    ]
    for space, table in ((keyspace, TABLE), (RECORD_KEYSPACE, keyspace)):
        if seconds := default_ttl(connection, space, table):
            found = f"A write to {space}.{table} would expire after {seconds} s (default_time_to_live)."
            do = f'As a database administrator, run: ALTER TABLE "{space}"."{table}" WITH default_time_to_live = 0.'
            findings.append(Finding(REJECTED, found, do, concerns=ANY_RUN))
        if skips_commit_log(connection, space):
            found = f"The keyspace {space} has durable_writes off, so a power failure may undo the run's writes."
            do = f'As a database administrator, run: ALTER KEYSPACE "{space}" WITH durable_writes = true.'
            findings.append(Finding(REJECTED, found, do, NOTE, ANY_RUN))
    return findings


def _describe_frozen_cell(keyspace: str, cell: Cell) -> Finding:
    """Return the refusal for a ``cell`` whose write time is still to come."""
    try:
        until = f"{datetime(1970, 1, 1) + timedelta(microseconds=cell.written):%Y-%m-%d %H:%M:%S} UTC"
    except OverflowError:
        until = f"{cell.written}, beyond the year 9999"
    found = (
        f"The row {cell.column.decode()} in {keyspace}.{TABLE} has the write time {until}. Until then, Cassandra may"
        ' answer a change with "applied", and ignore it.'
    )
    do = "Correct the clock that wrote it, and wait until that time."
    do += " An embedded node that starts before then may repeat timestamps." if cell.column == LIVE else ""
    return Finding(REJECTED, found, do, concerns=FROZEN_BOUND)
