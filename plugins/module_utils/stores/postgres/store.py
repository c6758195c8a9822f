# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A key-value service on PostgreSQL (AtlasDB's DbKVS): see the interface for what each method promises."""

from __future__ import annotations

import time

from ...bound import ACTIVE, INVALIDATED, StoreState, another_number, is_restored
from ...findings import Finding
from ...gate.bound_rules import next_bound, require_openable, require_restorable, require_unchanged, require_usable
from ...gate.epochs import require_guard
from ...identity import Identity
from ...proofs import Guard
from ...readings import PUNCH_TABLE
from ...refusal import Refusal
from .. import lock
from ..interface import (
    ANY_RUN,
    Change,
    FateUnknown,
    LoginChange,
    LoginState,
    Obstacle,
    Standby,
    StartingClients,
    Store,
    Trial,
    describe_state,
    unseen,
)
from ..record import HandoverRecord, RecordedRunState, RunLockHolder
from ..session_names import SessionVisibility, StoreSession, describe_sessions
from . import (
    login as postgres_login,
    mirror as postgres_mirror,
    preflight as postgres_preflight,
    publications as postgres_publications,
    punch as postgres_punch,
    record as postgres_record,
    record_access as postgres_record_access,
    replayed_locks as postgres_replayed_locks,
    server as postgres_server,
    sessions as postgres_sessions,
    settings as postgres_settings,
    table as postgres_table,
    withheld as postgres_withheld,
)
from .connection import ConnectionLost, LacksPrivilege, PostgresConnection
from .new_login import list_missing_use, read_role_loss
from .parameters import parse_kvs_hosts
from .run_rights import list_missing_rights
from .start_needs import check_rights_for_start
from .table import LEGACY, LIVE, Place
from .table_writer import check_writer, choose_writer
from .trusted_path import usual_search_path

SESSIONS_END_SECONDS = 15
QUIET_LOOKS = 3
ASYNCHRONOUS_SECONDS = 3


class PostgresStore(Store):
    """The bound is one row of one table, and every effect on it one transaction."""

    ends_sessions = True

    def __init__(self, kvs: dict):
        self._table = postgres_table.table_name(kvs.get("table_prefix") or "")
        self._login = kvs.get("service_user") or kvs.get("user") or ""
        self._search_path = kvs.get("search_path")
        self._service_settings = {name: str(value) for name, value in (kvs.get("service_settings") or {}).items()}
        self._found: Place | None = None
        self._connection = PostgresConnection(kvs, self._table, postgres_record.SCHEMA)
        self._hosts = parse_kvs_hosts(kvs)

    def close(self) -> None:
        self._connection.close()

    def _place(self, cursor) -> Place:
        """The place of the service's table. Raises Refusal ``kvs-identity`` if another has replaced the one found."""
        if self._found is None:
            place = postgres_table.find(cursor, self._table, self._login, self._search_path)
            self._found = place if place.oid else None
            return place
        postgres_table.require_same(cursor, self._found, self._table)
        return self._found

    def _read_at_place(self, look):
        try:
            return self._connection.read(lambda cursor: look(cursor, self._place(cursor)))
        except LacksPrivilege as refusal:
            missing = self.missing_rights()
            do = f"As a database administrator, run: {'; '.join(missing)}." if missing else refusal.do
            raise Refusal(refusal.code, refusal.found, do) from None

    def identity(self) -> Identity:
        def look(cursor, place: Place) -> Identity:
            return {
                **postgres_server.identity(cursor),
                "schema": place.schema,
                "table": self._table,
                "table_oid": place.oid,
            }

        return self._read_at_place(look)

    def read(self) -> StoreState:
        return self._read_at_place(lambda cursor, place: postgres_table.state(cursor, place, self._table))

    def corroboration(self) -> list:
        def look(cursor, place: Place) -> list:
            number = postgres_punch.read_highest_timestamp(cursor, place, self._table) if place.schema else None
            return [] if number is None else [{"source": PUNCH_TABLE, "number": number}]

        return self._read_at_place(look)

    def rows_at(self, times: list, count: int) -> list:
        def look(cursor, place: Place) -> list:
            if place.schema is None:
                raise Refusal(place.problem.code, place.problem.reason)
            return postgres_punch.read_punch_rows_up_to(cursor, place, self._table, times, count)

        return self._read_at_place(look)

    def records_elsewhere(self, nodes: list) -> list:
        def look(cursor) -> list:
            own, found = self._found_key(cursor), []
            for key, run_id, outcome in postgres_record.of_nodes(cursor, nodes):
                schema, _dot, name = key.rpartition(".")
                table = postgres_table.words(cursor, schema, name) if name == self._table and key != own else None
                if table:
                    found.append({"run_id": run_id, "moved": outcome == "migrated", "table": table})
            return found

        return [] if self._found and not self._found.others else self._connection.read(look)

    def missing_rights(self) -> list:
        return self._connection.read(
            lambda cursor: list_missing_rights(cursor, self._place(cursor).schema, self._table, self._login)
        )

    def check_first_lock(self) -> None:
        self._connection.read(postgres_record.require_rights)

    def replication(self) -> list[Finding]:
        read = self._connection.read
        of_standbys = self._connection.standbys().check_standbys(self._login)
        return of_standbys + read(self._of_publications) + read(postgres_withheld.list_unavailable_checks)

    def _of_publications(self, cursor) -> list[Finding]:
        place = self._place(cursor)
        is_empty = postgres_table.state(cursor, place, self._table).empty_table
        return postgres_publications.check_publications(cursor, place.oid, is_empty)

    def hindrances(self) -> list[Finding]:
        def look(cursor, place: Place) -> list[Finding]:
            return [
                *postgres_preflight.check_triggers(cursor, place.oid),
                *postgres_record.check_creation(cursor),
                *check_writer(cursor, place.schema, self._table),
                *postgres_settings.check_session_settings(cursor, self._login, self._service_settings),
                *postgres_replayed_locks.check_standby_lock_replay(cursor, place, self._table),
                *postgres_record_access.check_record_access(cursor, place.oid),
            ]

        return self._read_at_place(look)

    def check_start(self, clients: StartingClients) -> list[Finding]:
        return self._read_at_place(
            lambda cursor, place: check_rights_for_start(cursor, self._login, place.schema, self._table, clients)
        )

    def try_changes(self, trial: Trial) -> Obstacle | None:
        def look(cursor) -> list[postgres_preflight.PreflightStatement]:
            return postgres_preflight.build_preflight_statements(cursor, self._place(cursor), self._table, trial)

        return postgres_preflight.find_first_failure(self._connection, self._connection.read(look), trial.bound)

    def await_standbys(self) -> tuple[Standby, ...]:
        return self._standbys_that_have_it(confirmed=False)

    def _standbys_that_have_it(self, confirmed: bool) -> tuple[Standby, ...]:
        """Unless the last commit was ``confirmed``, another is made: a standby that has it has all earlier ones."""
        try:
            if not confirmed and self._connection.standbys().has_synchronous_commits:
                self._repeatable(lambda cursor: postgres_table.touch(cursor, self._place(cursor), self._table))
            standbys = self._connection.standbys()
            position, deadline = standbys.position, time.monotonic() + ASYNCHRONOUS_SECONDS
            while standbys.has_lagging_standby(position) and time.monotonic() < deadline:
                time.sleep(0.02)
                standbys = self._connection.standbys()
        except Refusal as refusal:
            found = f"{refusal.found} A failover may lose the last change of the bound."
            raise FateUnknown(refusal.code, found, refusal.do) from None
        return tuple(standbys.list_standby_states(position))

    def filled_table(self) -> str | None:
        return self._connection.read(lambda cursor: postgres_table.filled_table(cursor, self._login, self._search_path))

    def sessions(self) -> list[StoreSession]:
        return self._connection.read(postgres_sessions.list_other_sessions)

    def session_view(self) -> SessionVisibility:
        return self._read_at_place(
            lambda cursor, place: postgres_sessions.read_endpoints_and_table_locks(cursor, self._hosts, place.oid)
        )

    def invalidate(self, expected_bound: int, guard: Guard | None) -> Change:
        def decide(cursor, place, state: StoreState) -> bool:
            require_usable(state)
            number = state.bound if state.state == ACTIVE else state.backup
            if number != expected_bound:
                raise another_number(number, expected_bound)
            if state.state == INVALIDATED:
                return False
            if state.guarded:
                postgres_mirror.remove(cursor, place, self._table)
            with usual_search_path(cursor):
                postgres_table.invalidate(cursor, place, self._table, state.guarded)
            return True

        return self._effect(guard, decide, lambda state: state.state == INVALIDATED and state.backup == expected_bound)

    def invalidate_higher(self, expected: StoreState, guard: Guard | None) -> Change:
        wanted = None

        def decide(cursor, place, state: StoreState) -> bool:
            nonlocal wanted
            require_unchanged(state, expected)
            wanted = next_bound(state, 0, postgres_record.read(cursor, self._record_key(place)))
            if state.guarded:
                postgres_mirror.remove(cursor, place, self._table)
            # Triggers and subscribers know the column by its live name. No other session sees it so before the commit.
            self._write_live(cursor, place, state, wanted)
            with usual_search_path(cursor):
                postgres_table.invalidate(cursor, place, self._table, state.guarded)
            return True

        return self._effect(guard, decide, lambda state: state.state == INVALIDATED and state.backup == wanted)

    def _write_live(self, cursor, place: Place, state: StoreState, number: int) -> None:
        if state.state == INVALIDATED:
            with usual_search_path(cursor):
                postgres_table.rename(cursor, place, self._table, LEGACY, LIVE)
        postgres_publications.ensure_replica_identity(cursor, place.oid)
        writer = choose_writer(cursor, place.schema, self._table)
        write = postgres_table.build_write(place, self._table, number, state.empty_table)
        with usual_search_path(cursor):
            cursor.execute(writer.confine(cursor, write))

    def restore(self, at_least: int, guard: Guard | None, raise_only: bool = False, guarded: bool = False) -> Change:
        wanted = at_least

        def decide(cursor, place, state: StoreState) -> bool:
            nonlocal wanted
            require_restorable(state, raise_only, guarded)
            if is_restored(state, at_least, guarded):
                wanted = state.bound
                return False
            wanted = next_bound(state, at_least, postgres_record.read(cursor, self._record_key(place)))
            self._write_live(cursor, place, state, wanted)
            if guarded and not state.guarded:
                with usual_search_path(cursor):
                    postgres_table.guard(cursor, place, self._table)
                postgres_mirror.add(cursor, place, self._table)
            return True

        return self._effect(guard, decide, lambda state: is_restored(state, wanted, guarded) and state.bound == wanted)

    def open_up(self, guard: Guard | None) -> Change:
        def decide(cursor, place, state: StoreState) -> bool:
            require_openable(state)
            if state.guarded:
                postgres_mirror.remove(cursor, place, self._table)
                with usual_search_path(cursor):
                    postgres_table.open_up(cursor, place, self._table)
            return state.guarded

        return self._effect(guard, decide, lambda state: state.state == ACTIVE and not (state.code or state.guarded))

    def _effect(self, guard: Guard | None, decide, is_achieved) -> Change:
        """Run ``decide(cursor, place, before)``, which returns whether it changed anything, and read back.

        The record's row and the table are locked before the state is read, and until the commit. If the commit's answer
        is lost, ``is_achieved(state)`` tells from the state read back whether it was applied.
        """
        before, changed, lost = None, False, None

        def work(cursor) -> None:
            nonlocal before, changed
            place = self._place(cursor)
            self._require_guard(cursor, place, guard)
            if not place.problem:
                postgres_table.lock(cursor, place, self._table)
            before = postgres_table.state(cursor, place, self._table)
            changed = decide(cursor, place, before)

        try:
            self._connection.write(work)
        except ConnectionLost as error:
            lost = error
        try:
            after = self.read()
        except Refusal as refusal:
            raise unseen(refusal) if changed else refusal from None
        if before is not None and is_achieved(after):
            return Change(changed, before, after, self._standbys_that_have_it(confirmed=changed and not lost))
        if lost:
            raise Refusal("kvs-unreachable", f"{lost.found} The change was not made.", "Check that the database is up.")
        raise Refusal(
            "bound-moved", f"The run changed the bound, but read back something else. {describe_state(after)}"
        )

    def _record_key(self, place) -> str:
        """The record's key. There is one per bound, so two services that share a bound share its lock."""
        return f"{place.schema or ''}.{self._table}"

    def record(self) -> HandoverRecord | None:
        return self._connection.read(lambda cursor: postgres_record.read(cursor, self._found_key(cursor)))

    def take_lock(
        self, holder: RunLockHolder, service: str, take_over: str | None, above: int = 0, planned: int | None = None,
        claim: lock.Claim | None = None,
    ) -> HandoverRecord:  # fmt: skip
        def work(cursor) -> HandoverRecord:
            place, is_new = self._place(cursor), not postgres_record.oid(cursor)
            for finding in postgres_publications.check_publications(cursor, place.oid) if is_new else []:
                if finding.is_refusal and finding.concerns == ANY_RUN:
                    raise Refusal(finding.code, finding.found, finding.do)
            key = self._record_key(place)
            record = postgres_record.take_lock(cursor, key, holder, service, take_over, above, planned, claim)
            postgres_record_access.share_record(cursor, place.oid, is_new)
            # A node that is put back begins with a new block of timestamps.
            postgres_publications.ensure_replica_identity(cursor, place.oid)
            postgres_mirror.add_if_closed(cursor, place, self._table)
            return record

        return self._repeatable(work)

    def note(self, guard: Guard | None, changes: RecordedRunState, release: bool) -> HandoverRecord:
        return self._repeatable(
            lambda cursor: postgres_record.note(cursor, self._found_key(cursor), guard, changes, release)
        )

    def login(self, login: str) -> LoginState | None:
        return self._connection.read(lambda cursor: postgres_login.state(cursor, login))

    def role_loss(self) -> str | None:
        return self._connection.read(read_role_loss)

    def missing_use(self, old: str, looker: str) -> list:
        def look(cursor, place: Place) -> list:
            # A login that may not use the schema does not find the table.
            schema = place.schema or postgres_table.find(cursor, self._table, old, self._search_path).schema
            return list_missing_use(cursor, schema, self._table, old, looker)

        return self._read_at_place(look)

    def put_login(self, login: str, enabled: bool, guard: Guard) -> LoginChange:
        before = self.require_login(login).enabled

        def work(cursor) -> None:
            place = self._place(cursor)
            self._require_guard(cursor, place, guard)
            if enabled:
                require_openable(postgres_table.state(cursor, place, self._table))
            # The state is read again, because a run that has ended since may have changed it.
            if postgres_login.state(cursor, login).enabled != enabled:
                postgres_login.put(cursor, login, enabled)

        self._repeatable(work)
        ended = [] if enabled else self._end_sessions(login, guard)
        return LoginChange(before, self.require_told(login, enabled), ended)

    def _require_guard(self, cursor, place: Place, guard: Guard | None) -> None:
        """Refuse unless ``guard`` has the lock and the table is the one that its run began with."""
        record = postgres_record.read(cursor, self._record_key(place), keep=True)
        require_guard(record, guard)
        known = (record.document.get("identity") or {}).get("table_oid") if record and guard else None
        if known not in (None, place.oid):
            found = (
                f"The table {place.schema}.{self._table} was replaced during the run (oid {known}, now {place.oid})."
            )
            raise Refusal("kvs-identity", found, postgres_table.REPLACED_ADVICE)

    def _end_sessions(self, login: str, guard: Guard) -> list:
        """End the sessions of ``login`` until several checks find none: a new session takes a moment to appear."""

        def work(cursor) -> list:
            self._require_guard(cursor, self._place(cursor), guard)
            return postgres_sessions.terminate_sessions(cursor, login)

        ended: list = []
        deadline = time.monotonic() + SESSIONS_END_SECONDS
        quiet = 0
        while quiet < QUIET_LOOKS:
            found = self._repeatable(work)
            ended += [session for session in found if session not in ended]
            quiet = 0 if found else quiet + 1
            if found and time.monotonic() > deadline:
                left = describe_sessions(found)
                raise Refusal("fence-open", f"The fence could not end the sessions of {login}: {left}.")
            time.sleep(0.1)
        return ended

    def _found_key(self, cursor) -> str:
        return self._record_key(self._place(cursor))

    def _repeatable(self, work):
        """Run the idempotent ``work``, and retry it once if its answer is lost."""
        try:
            return self._connection.write(work)
        except ConnectionLost:
            return self._connection.write(work)
