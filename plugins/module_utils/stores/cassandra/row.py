# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The timestamp row of AtlasDB on Cassandra: its bytes, what they say, and the statements that change them.

One partition of the table ``_timestamp`` holds the live bound in the column ``ts`` and the backup in ``oldTs``, as
8 bytes, big-endian; a single zero byte in ``ts`` marks it invalidated. Sources: AtlasDB CassandraTimestampUtils.java,
CassandraTimestampBackupRunner.java, CassandraTimestampBoundStore.java, 0.32.0 to 0.1175.0.
"""

from __future__ import annotations

import uuid
from dataclasses import dataclass

from ...bound import ABSENT, ACTIVE, AMBIGUOUS, INVALIDATED, StoreState, out_of_range, with_number

RECORD_KEYSPACE = "atlasdb_timelock"
TABLE = "_timestamp"
PARTITION = b"ts"
LIVE = b"ts"
BACKUP = b"oldTs"
MANUAL = b"tr"
"""The column in which the documented manual procedure puts the backup. AtlasDB never reads it."""

INVALID = b"\x00"
EMPTY = b""
_NUMBER_BYTES = 8
_COLUMN2 = -1
"""Bit complement of the AtlasDB timestamp 0, at which the bound and the backup are written."""


@dataclass(frozen=True)
class Cell:
    """One row of the partition. ``value`` is None where the row has none, ``ttl`` the seconds until it vanishes."""

    column: bytes
    column2: int
    value: bytes | None
    ttl: int | None = None
    written: int = 0
    """The write time in microseconds. Of two writes the later one counts, in whatever order they were made."""


@dataclass(frozen=True)
class Cells:
    """The values of the partition by name, None where there is no such row."""

    live: bytes | None
    backup: bytes | None
    manual: bytes | None


def never_written() -> Cells:
    """Values that the partition cannot have: they are drawn now, and longer than any that AtlasDB writes."""
    return Cells(live=uuid.uuid4().bytes, backup=uuid.uuid4().bytes, manual=None)


def encode(number: int) -> bytes:
    """A bound in AtlasDB's bytes."""
    return number.to_bytes(_NUMBER_BYTES, "big", signed=True)


def decode(value: bytes | None) -> int | None:
    """The number that AtlasDB's migration reads in ``value``: None unless it is 8 bytes."""
    if value is None or len(value) != _NUMBER_BYTES:
        return None
    return int.from_bytes(value, "big", signed=True)


def cells_of(rows: list) -> Cells:
    """The values of the partition. Valid only if ``classify`` finds no duplicate column in ``rows``."""
    found = {cell.column: cell.value for cell in rows}
    return Cells(found.get(LIVE), found.get(BACKUP), found.get(MANUAL))


def classify(table: str, rows: list) -> StoreState:
    """The state of a partition with ``rows`` (Cell). AtlasDB ignores other columns than the known ones."""
    counted = [cell for cell in rows if cell.column in (LIVE, BACKUP, MANUAL)]
    odd = _odd(table, counted)
    if odd:
        return StoreState(AMBIGUOUS, code="bound-ambiguous", reason=odd)
    cells = cells_of(counted)
    longer = [name for name, value in (("ts", cells.live), ("oldTs", cells.backup)) if value and len(value) > 8]
    if longer:
        value = cells.live if longer[0] == "ts" else cells.backup
        first = int.from_bytes(value[:_NUMBER_BYTES], "big", signed=True)
        reason = (
            f"The row {longer[0]} in {table} has {len(value)} bytes instead of 8. The first 8 are the number {first}."
        )
        return StoreState(AMBIGUOUS, code="bound-length", reason=reason)
    live, backup = decode(cells.live), decode(cells.backup)
    written = {cell.column: cell.written for cell in counted}
    if live is not None and live == backup and written[LIVE] > written[BACKUP] and not out_of_range(live):
        # An invalidation has taken effect only on the backup. To AtlasDB that is a closed store.
        return StoreState(ACTIVE, bound=live, guarded=True)
    if backup is not None and (live is not None or cells.live is None):
        return _both(table, live, backup)
    if live is not None:
        return with_number(ACTIVE, live)
    if cells.live is None:
        return _without(table, cells)
    if backup is not None:
        return with_number(INVALIDATED, backup)
    return _without_backup(table, cells)


def _odd(table: str, counted: list) -> str | None:
    """A sentence that says why AtlasDB cannot have written these rows, or None."""
    for cell in counted:
        name = cell.column.decode("ascii")
        same = [other for other in counted if other.column == cell.column]
        if len(same) > 1:
            shown = ", ".join(_shown(other.value) for other in same)
            return f"{table} has several rows {name}: {shown}."
        if cell.column2 != _COLUMN2:
            return (
                f"The row {name} in {table} has column2 = {cell.column2} instead of {_COLUMN2}. AtlasDB's migration"
                " reads that row, but its timestamp service does not."
            )
        if cell.value is None:
            return f"The row {name} in {table} has no value."
        if cell.ttl is not None:
            return f"The row {name} in {table} ({_shown(cell.value)}) has a TTL, and expires in {cell.ttl} s."
    return None


def _both(table: str, live: int | None, backup: int) -> StoreState:
    found = f"{table} has both a backup of the bound ({backup}) and a live bound ({live})"
    if live is None:
        found = f"{table} has a backup ({backup}) but no live bound (row ts): AtlasDB would start again at 10000"
    elif live > backup and not out_of_range(live):
        return StoreState(ACTIVE, bound=live, guarded=True)
    return StoreState(AMBIGUOUS, code="bound-ambiguous", reason=f"{found}.")


def _without(table: str, cells: Cells) -> StoreState:
    if cells.backup is None:
        return StoreState(ABSENT, code="bound-absent", reason=f"{table} has no bound (row ts).", empty_table=True)
    reason = (
        f"{table} has no bound (row ts), and an empty backup: a rollback wrote a bound that was lost. AtlasDB would"
        " begin again at 10000."
    )
    return StoreState(ABSENT, code="bound-absent", reason=reason, empty_table=True)


def _without_backup(table: str, cells: Cells) -> StoreState:
    manual = decode(cells.manual)
    if manual is None:
        reason = f"{table} is invalidated (ts is {_shown(cells.live)}), and has no readable backup in oldTs."
        return StoreState(INVALIDATED, code="bound-unreadable", reason=reason)
    reason = f"{table} is invalidated, but its backup ({manual}) is in column 0x7472 instead of oldTs."
    return StoreState(INVALIDATED, backup=manual, code="bound-manual-backup", reason=reason)


def _shown(value: bytes | None) -> str:
    number = decode(value)
    if number is not None:
        return str(number)
    return "without a value" if value is None else f"0x{value.hex().upper()}"


def invalidating(keyspace: str, cells: Cells) -> str:
    """AtlasDB's own batch: the live number becomes the backup, also in the place of one that guards the store."""
    return batch(keyspace, [(LIVE, cells.live, INVALID), (BACKUP, cells.backup, cells.live)])


def invalidating_at(keyspace: str, cells: Cells, number: int) -> str:
    """The batch that leaves the store invalidated with ``number`` as its backup, whatever it has now."""
    return batch(keyspace, [(LIVE, cells.live, INVALID), (BACKUP, cells.backup, encode(number))])


def outdating(keyspace: str, live: Cell) -> str:
    """The plain write that completes an applied invalidation which the cell ``live`` has ignored for its write time.

    It is dated just after that cell, so it cannot undo a later write, however late it arrives.
    """
    return (
        f"UPDATE {table_name(keyspace)} USING TIMESTAMP {live.written + 1} SET value={_hex(INVALID)}"
        f" WHERE key={_hex(PARTITION)} AND column1={_hex(LIVE)} AND column2={_COLUMN2};"
    )


def undoing(keyspace: str, before: Cells, now: Cells) -> str | None:
    """The batch that brings the number back, if half of a batch has overwritten the only cell that had it."""
    if now.live != INVALID or now.manual != before.manual:
        return None
    if decode(before.live) is not None and now.backup == before.backup != before.live:
        return batch(keyspace, [(LIVE, INVALID, before.live)])
    if before.live == INVALID and now.backup == EMPTY and decode(before.backup) is not None:
        return batch(keyspace, [(BACKUP, EMPTY, before.backup)])
    return None


def restoring(keyspace: str, cells: Cells, number: int, guarded: bool = False) -> str:
    """The batch that makes ``number`` the live bound and empties a valid backup, as AtlasDB's own restore does.

    With ``guarded`` the backup is kept or created: AtlasDB's own migration refuses a live bound that has a backup.
    """
    changes = [(LIVE, cells.live, encode(number))]
    if decode(cells.backup) is not None:
        changes.append((BACKUP, cells.backup, cells.backup if guarded else EMPTY))
    elif guarded:
        changes.append((BACKUP, cells.backup, encode(0)))
    return batch(keyspace, changes)


def opening(keyspace: str, cells: Cells) -> str:
    """The backup beside a live bound is emptied. The bound is not compared: running nodes move it."""
    return batch(keyspace, [(BACKUP, cells.backup, EMPTY)])


def repairing(keyspace: str, cells: Cells) -> str:
    """The batch that copies the backup from column 0x7472 to where AtlasDB looks for it."""
    number = cells.manual
    changes = [(LIVE, cells.live, INVALID), (BACKUP, cells.backup, number), (MANUAL, number, number)]
    return batch(keyspace, changes)


def batch(keyspace: str, changes: list) -> str:
    """The conditional batch that makes ``changes``, triples of column, expected value (None: no row) and new value."""
    lines = [_statement(keyspace, *change) for change in changes]
    if len(lines) == 1:
        return lines[0]
    return "\n".join(["BEGIN UNLOGGED BATCH", *lines, "APPLY BATCH;"])


def _statement(keyspace: str, column: bytes, expected: bytes | None, new: bytes) -> str:
    table = table_name(keyspace)
    if expected is None:
        return (
            f"INSERT INTO {table} (key, column1, column2, value)"
            f" VALUES ({_hex(PARTITION)}, {_hex(column)}, {_COLUMN2}, {_hex(new)}) IF NOT EXISTS;"
        )
    return (
        f"UPDATE {table} SET value={_hex(new)} WHERE key={_hex(PARTITION)} AND column1={_hex(column)}"
        f" AND column2={_COLUMN2} IF value={_hex(expected)};"
    )


def selection(keyspace: str) -> str:
    """The statement that reads the partition."""
    columns = "column1, column2, value, ttl(value), writetime(value) AS written"
    return f"SELECT {columns} FROM {table_name(keyspace)} WHERE key={_hex(PARTITION)};"


def writing(keyspace: str) -> str:
    """The statement that reads when ``ts`` was written, in microseconds: the ballot of the conditional write."""
    where = f"key={_hex(PARTITION)} AND column1={_hex(LIVE)} AND column2={_COLUMN2}"
    return f"SELECT writetime(value) AS written FROM {table_name(keyspace)} WHERE {where};"


def table_name(keyspace: str) -> str:
    """The qualified table name, quoted because the keyspace may have upper case and the table begins with ``_``."""
    return f'"{keyspace}"."{TABLE}"'


def _hex(value: bytes) -> str:
    return f"0x{value.hex().upper()}"


def quoted(name: str) -> str:
    """A name as CQL takes it in any version, with its case."""
    return '"' + name.replace('"', '""') + '"'
