# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds what would make a write to the bound, its backup or the record have no effect, or vanish later.

Cassandra answers "applied" if a condition holds. Whether a cell then takes the value is decided by its write time.
"""

from __future__ import annotations

import time
from datetime import datetime, timedelta

from ...findings import NOTE, Finding
from ..interface import ANY_RUN, BOUND_CHANGE, FROZEN_BOUND, REJECTED, UNDURABLE
from .cluster import default_ttl, skips_commit_log
from .connection import CassandraConnection
from .row import BACKUP, LIVE, RECORD_KEYSPACE, TABLE, Cell

FUTURE_WRITE_ADVICE = (
    "That row was written or deleted with a time in the future. The plan shows the time of a write, and sstabledump"
    " that of a deletion. Correct the clock that did it, and wait until then."
)
_SKEW_MICROSECONDS = 60_000_000
"""A conditional write is dated after the last one, so a node's clock that is a little ahead does no harm."""


def check_bound_lasts(connection: CassandraConnection, keyspace: str, cells: list[Cell]) -> list[Finding]:
    """Return what the schema and the bound's ``cells`` show. Writes nothing."""
    findings = _check_table(connection, keyspace, TABLE, BOUND_CHANGE)
    for cell in (cell for cell in cells if cell.column in (LIVE, BACKUP)):
        row = f"The row {cell.column.decode()} in {keyspace}.{TABLE}"
        more = " An embedded node that starts before then may repeat timestamps." if cell.column == LIVE else ""
        for frozen in _check_write_time(connection, row, cell.written):
            findings.append(frozen.copy_with(do=f"{frozen.do}{more}", concerns=FROZEN_BOUND))
    return findings


def check_record_lasts(
    connection: CassandraConnection, keyspace: str, written: int, is_unfinished: bool
) -> list[Finding]:
    """The same for the record, whose latest column was ``written`` then. A setting holds up no unfinished run."""
    settings = _check_table(connection, RECORD_KEYSPACE, keyspace, ANY_RUN)
    frozen = _check_write_time(connection, f"The row in {RECORD_KEYSPACE}.{keyspace}", written)
    return [one.as_note() if is_unfinished else one for one in settings] + frozen


def _check_table(connection: CassandraConnection, keyspace: str, table: str, concerns: str) -> list[Finding]:
    findings = []
    if seconds := default_ttl(connection, keyspace, table):
        found = f"A write to {keyspace}.{table} would expire after {seconds} s (default_time_to_live)."
        do = f'As a database administrator, run: ALTER TABLE "{keyspace}"."{table}" WITH default_time_to_live = 0.'
        findings.append(Finding(REJECTED, found, do, concerns=concerns))
    if skips_commit_log(connection, keyspace):
        found = f"The keyspace {keyspace} has durable_writes off, so a power failure may undo the run's writes."
        do = f'As a database administrator, run: ALTER KEYSPACE "{keyspace}" WITH durable_writes = true.'
        findings.append(Finding(REJECTED, found, do, NOTE, UNDURABLE))
    return findings


def _check_write_time(connection: CassandraConnection, row: str, written: int) -> list[Finding]:
    """Return a refusal if that time is still to come. One clock that is behind does not show that, so two are asked."""
    if written <= time.time() * 1e6 + _SKEW_MICROSECONDS:
        return []
    [clock] = connection.look("SELECT toUnixTimestamp(now()) AS now FROM system.local")
    if written <= clock["now"] * 1000 + _SKEW_MICROSECONDS:
        return []
    try:
        until = f"{datetime(1970, 1, 1) + timedelta(microseconds=written):%Y-%m-%d %H:%M:%S} UTC"
    except OverflowError:
        until = f"{written}, beyond the year 9999"
    found = f'{row} has the write time {until}. Until then, Cassandra may call a change "applied", and ignore it.'
    return [Finding(REJECTED, found, "Correct the clock that wrote it, and wait until that time.", concerns=ANY_RUN)]
