# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A key-value service on Cassandra: see the interface for what each method promises."""

from __future__ import annotations

import re
import time

from ...bound import ABSENT, ACTIVE, AMBIGUOUS, INVALIDATED, StoreState, another_number, is_restored
from ...findings import Finding
from ...gate.bound_rules import next_bound, require_openable, require_restorable, require_unchanged, require_usable
from ...gate.epochs import require_guard
from ...identity import Identity
from ...proofs import Guard
from ...readings import PUNCH_TABLE
from ...refusal import Refusal
from .. import lock
from ..interface import (
    INVALIDATE,
    MANUAL_BACKUP,
    OPEN,
    REJECTED,
    RESTORE,
    STORE_AWAY,
    Change,
    LoginChange,
    LoginState,
    Obstacle,
    StartingClients,
    Store,
    Trial,
    Untried,
    describe_state,
    unseen,
)
from ..punch import PunchScan
from ..record import HandoverRecord, RecordedRunState, RunLockHolder
from ..session_names import SessionVisibility, StoreSession
from . import cluster as cassandra_cluster, row as cassandra_row, thrift as cassandra_thrift
from .connection import THRIFT_PORT, CassandraConnection, NotUnderstood, Unsettled
from .durability import FUTURE_WRITE_ADVICE, check_bound_lasts
from .login import CassandraLogins
from .punch import PunchTable
from .record import CassandraRecord
from .rights import missing_use
from .row import TABLE, Cell, Cells
from .schema_agreement import check_schema_agreement
from .sessions import list_other_sessions
from .start_needs import check_keyspace_for_start

SETTLE_SECONDS = 45
_PAUSE_SECONDS = 0.3
_KEYSPACE = re.compile(r"^[A-Za-z0-9_]{1,48}\Z")


class CassandraStore(Store):
    """The bound is one partition of one table, and each effect on it is one conditional batch.

    The record is another partition, so the batch cannot check it. The lock is therefore read just before the batch. A
    batch that still arrives late finds a different value and fails its condition.
    """

    def __init__(self, kvs: dict):
        self._keyspace = kvs.get("keyspace") or ""
        if not _KEYSPACE.match(self._keyspace):
            raise Refusal("config-invalid", f"The keyspace {self._keyspace!r} is not a valid Cassandra name.")
        self._kvs = kvs
        self._hosts = kvs.get("hosts") or []
        self._thrift_port = kvs.get("thrift_port") or THRIFT_PORT
        self._connection = CassandraConnection(kvs)
        self._record = CassandraRecord(self._connection, self._keyspace)
        self._logins = CassandraLogins(kvs, self._connection, self._record)
        self._punches = PunchTable(self._connection, self._keyspace, kvs.get("punch_scan"))

    def close(self) -> None:
        self._connection.close()

    def identity(self) -> Identity:
        return {
            "type": "cassandra",
            **cassandra_cluster.cluster(self._connection),
            "keyspace": self._keyspace,
            "table": TABLE,
            "table_id": self._table_id(),
        }

    def read(self) -> StoreState:
        return self._look()[0]

    def corroboration(self) -> list:
        manual = cassandra_row.decode(self._look()[1].manual)
        punched = self._punches.read_highest()
        witnesses = ((MANUAL_BACKUP, manual), (PUNCH_TABLE, punched))
        return [{"source": source, "number": number} for source, number in witnesses if number is not None]

    def rows_at(self, times: list, count: int) -> list:
        return self._punches.read_rows(times, count)

    def get_punch_scan(self) -> PunchScan | None:
        return self._punches.scan

    def forget_punch_scan(self) -> None:
        self._punches.forget_scan()

    def bound_written(self) -> int | None:
        rows = self._connection.look(cassandra_row.writing(self._keyspace), quorum=True) if self._table_id() else []
        return rows[0]["written"] // 1000 if rows and rows[0]["written"] else None

    def missing_rights(self) -> list:
        return self._record.missing_rights()

    def record_at_risk(self) -> Refusal | None:
        return self._record.at_risk()

    def check_first_lock(self) -> None:
        self._record.check_first_lock()

    def other_ports(self, used: set[int]) -> list[Finding]:
        if self._thrift_port not in used:
            return []
        return cassandra_thrift.check_same_cluster(self._connection, self._hosts, self._thrift_port)

    def hindrances(self) -> list[Finding]:
        cells = [] if self.read().code else self._read_cells()
        return [
            *check_schema_agreement(self._connection, self._kvs),
            *check_bound_lasts(self._connection, self._keyspace, cells),
            *self._record.hindrances(),
        ]

    def check_start(self, clients: StartingClients) -> list[Finding]:
        return check_keyspace_for_start(self._connection, self._keyspace, clients.keyspace_demands)

    def try_changes(self, trial: Trial) -> Obstacle | None:
        """Cassandra undoes nothing, so each batch has a condition that cannot hold. A fence's statements have none."""
        never = cassandra_row.never_written()
        batches = {
            INVALIDATE: cassandra_row.invalidating(self._keyspace, never),
            RESTORE: cassandra_row.restoring(self._keyspace, never, trial.bound, guarded=True),
            OPEN: cassandra_row.opening(self._keyspace, never),
        }
        for change in filter(batches.__contains__, trial.changes):
            try:
                self._connection.compare_and_set(batches[change])
            except Unsettled as error:
                raise Untried(error.code, error.found) from None
            except Refusal as refusal:
                if refusal.code == STORE_AWAY:
                    raise
                found = f"A test write to {self._keyspace}.{TABLE}, which changes nothing, failed. {refusal.found}"
                return Obstacle(change, Refusal(refusal.code, found, refusal.do))
        return None

    def filled_table(self) -> str | None:
        return cassandra_cluster.filled_table(self._connection, self._keyspace)

    def sessions(self) -> list[StoreSession]:
        return list_other_sessions(self._connection)

    def session_view(self) -> SessionVisibility:
        members = [list(member.addresses) for member in cassandra_cluster.members(self._connection)]
        return {
            "complete": False,
            "own": [{"address": address, "port": port} for address, port in self._connection.own_addresses()],
            "addresses": [address for member in members for address in member],
            "members": members,
            "ports": [self._connection.port, self._thrift_port],
        }

    def invalidate(self, expected_bound: int, guard: Guard | None) -> Change:
        def decide(state: StoreState, cells: Cells) -> str | None:
            require_usable(state)
            _require_number(state, expected_bound)
            return None if state.state == INVALIDATED else cassandra_row.invalidating(self._keyspace, cells)

        return self._effect(guard, decide, invalidates=True)

    def invalidate_higher(self, expected: StoreState, guard: Guard | None) -> Change:
        wanted = next_bound(expected, 0, self._record.read())

        def decide(state: StoreState, cells: Cells) -> str | None:
            if state.state == INVALIDATED and state.backup == wanted:
                return None
            require_unchanged(state, expected)
            return cassandra_row.invalidating_at(self._keyspace, cells, wanted)

        return self._effect(guard, decide)

    def repair(self, expected_bound: int, guard: Guard | None) -> Change:
        def decide(state: StoreState, cells: Cells) -> str | None:
            if state.code != "bound-manual-backup":
                require_usable(state)
            _require_number(state, expected_bound)
            return cassandra_row.repairing(self._keyspace, cells) if state.code else None

        return self._effect(guard, decide)

    def restore(self, at_least: int, guard: Guard | None, raise_only: bool = False, guarded: bool = False) -> Change:
        def decide(state: StoreState, cells: Cells) -> str | None:
            require_restorable(state, raise_only, guarded)
            if is_restored(state, at_least, guarded):
                return None
            number = next_bound(state, at_least, self._record.read())
            return cassandra_row.restoring(self._keyspace, cells, number, guarded or state.guarded)

        return self._effect(guard, decide)

    def open_up(self, guard: Guard | None) -> Change:
        def decide(state: StoreState, cells: Cells) -> str | None:
            require_openable(state)
            return cassandra_row.opening(self._keyspace, cells) if state.guarded else None

        return self._effect(guard, decide)

    def _effect(self, guard: Guard | None, decide, invalidates: bool = False) -> Change:
        """Send the statement from ``decide(state, cells)`` until that returns None, when a read shows the change.

        A conditional batch is safe to resend: if the lost one was applied, the new one fails its condition.
        """
        deadline = time.monotonic() + SETTLE_SECONDS
        before, changed, sent, problem = None, False, None, None
        was_applied = False
        while True:
            try:
                state, cells = self._look()
                before = before or state
                if sent and (cassandra_row.undoing(self._keyspace, sent, cells) or (was_applied and cells == sent)):
                    state, cells = self._mend_ignored_write(sent, cells, invalidates)
                    if not (invalidates and state.state == INVALIDATED and cells.backup == sent.live):
                        sent = None
                        found = f'{self._keyspace}.{TABLE} has ignored a change that Cassandra calls "applied".'
                        raise Refusal(REJECTED, f"A row of {found} No number is lost.", FUTURE_WRITE_ADVICE)
                if sent and sent != cells:
                    sent, problem = None, None  # the condition of the sent batch no longer holds
                statement = decide(state, cells)
                if statement is None:
                    return Change(changed, before, state)
                require_guard(self._record.read(), guard)
            except Refusal as refusal:
                raise unseen(refusal) if sent else refusal from None
            if time.monotonic() > deadline:
                problem = problem or Refusal("bound-moved", f"The bound keeps changing. {describe_state(state)}")
                raise unseen(problem) if sent else problem
            try:
                was_applied = False
                if self._connection.compare_and_set(statement):
                    changed, sent, was_applied = True, cells, True
            except Unsettled as error:
                changed, sent, problem = True, cells, error
                time.sleep(_PAUSE_SECONDS)
            except Refusal as refusal:
                if refusal.code != "kvs-unreachable":
                    raise unseen(refusal) if sent else refusal from None
                problem = refusal
                time.sleep(_PAUSE_SECONDS)

    def _mend_ignored_write(self, before: Cells, now: Cells, invalidates: bool) -> tuple[StoreState, Cells]:
        """Keep the number after a cell has ignored an applied batch, and read again. An invalidation is completed.

        No bound is made live by force: AtlasDB's own writes to it would be ignored too.
        """
        live = next((cell for cell in self._read_cells() if cell.column == cassandra_row.LIVE), None)
        if invalidates and live and live.value == now.live == now.backup:
            self._connection.define(cassandra_row.outdating(self._keyspace, live))
        deadline, (state, now) = time.monotonic() + SETTLE_SECONDS, self._look()
        while undoing := cassandra_row.undoing(self._keyspace, before, now):
            if time.monotonic() > deadline:
                found = f"Half of a change has overwritten the number in {self._keyspace}.{TABLE}."
                raise Refusal("bound-unreadable", found, f"To bring it back, run: {' '.join(undoing.split())}")
            try:
                self._connection.compare_and_set(undoing)
            except Refusal:  # The next read decides.
                time.sleep(_PAUSE_SECONDS)
            state, now = self._look()
        return state, now

    def _read_cells(self) -> list[Cell]:
        rows = self._connection.look(cassandra_row.selection(self._keyspace), serial=True)
        return [
            Cell(row["column1"], row["column2"], row["value"], row["ttl(value)"], row["written"] or 0) for row in rows
        ]

    def _look(self) -> tuple:
        """The state of the bound and its cells, read at SERIAL, which completes any half-finished write."""
        table = f"{self._keyspace}.{TABLE}"
        nothing = Cells(None, None, None)
        if self._table_id() is None:
            return StoreState(ABSENT, code="bound-absent", reason=f"There is no table {table}."), nothing
        try:
            cells = self._read_cells()
        except NotUnderstood as refusal:
            reason = f"{table} does not have AtlasDB's columns. {refusal.found}"
            return StoreState(AMBIGUOUS, code="bound-ambiguous", reason=reason), nothing
        return cassandra_row.classify(table, cells), cassandra_row.cells_of(cells)

    def _table_id(self) -> str | None:
        return cassandra_cluster.table_id(self._connection, self._keyspace, TABLE)

    def record(self) -> HandoverRecord | None:
        return self._record.read()

    def take_lock(
        self, holder: RunLockHolder, service: str, take_over: str | None, above: int = 0, planned: int | None = None,
        claim: lock.Claim | None = None,
    ) -> HandoverRecord:  # fmt: skip
        return self._record.take_lock(holder, service, take_over, above, planned, claim)

    def note(self, guard: Guard | None, changes: RecordedRunState, release: bool) -> HandoverRecord:
        return self._record.note(guard, changes, release)

    def login(self, login: str) -> LoginState | None:
        return self._logins.state(login)

    def missing_use(self, old: str, looker: str) -> list:
        return missing_use(self._connection, self._keyspace, old)

    def untried(self, login: str) -> str | None:
        return self._logins.untried(login)

    def put_login(self, login: str, enabled: bool, guard: Guard) -> LoginChange:
        before = self.require_login(login).counts_as_enabled(enabled)
        record = self._record.read()
        require_guard(record, guard)
        if enabled:
            require_openable(self.read())
            self._logins.let_in(login, guard)
        elif before or not (record.document.get("own_migration") or self.read().state == INVALIDATED):
            # This needs every node. A run beyond its point of no return has passed it, and one may be down by now.
            self._logins.shut_out(login, guard)
        return LoginChange(before, self.require_told(login, enabled), [])


def _require_number(state: StoreState, expected: int) -> None:
    number = state.bound if state.state == ACTIVE else state.backup
    if number != expected:
        raise another_number(number, expected)
