# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What every key-value service offers to the handover, whatever database it is."""

from __future__ import annotations

import re
from dataclasses import dataclass

from ..bound import StoreState
from ..findings import REFUSAL, UNCHECKED, Finding, FindingKind
from ..identity import Identity
from ..proofs import Guard
from ..refusal import Refusal
from .lock import Claim
from .punch import (
    RECENT_ROWS_LIMIT,
    ROWS_PER_LOOKUP,
    PunchScan,
    PunchTimeAndTimestamp,
    decode_time_from_punch_key,
    find_max_time_and_timestamp,
)
from .record import HandoverRecord, RecordedRunState, RunLockHolder
from .session_names import SessionVisibility, StoreSession

STORE_AWAY = "kvs-unreachable"
"""The code of a refusal that may pass by itself."""

REJECTED = "kvs-rejected"
"""The code of an error with which the store has answered, and would answer again."""

MANUAL_BACKUP = "column 0x7472 of the timestamp table"
"""The source there that is the backup of a migration by hand on Cassandra."""

_LINE_ENDS = "\r\n"
_REJECTED_PASSWORD = re.compile("password authentication failed for user|password are incorrect")
"""The words of PostgreSQL and Cassandra themselves. A pooler may reject any password of a disabled login."""


@dataclass(frozen=True)
class Standby:
    """A server that may take the store's place, and whether it has the bound's state; None if that is not shown."""

    name: str
    synchronous: bool
    has_it: bool | None


@dataclass(frozen=True)
class Change:
    """What an effect did: whether it changed anything, and the store's state before and after, both read."""

    changed: bool
    before: StoreState
    after: StoreState
    standbys: tuple[Standby, ...] = ()


ANY_RUN = "any run"
WAY_BACK = "way back"
THE_STORE = "the store"
IDLE_SESSIONS = "idle sessions"
"""What a Finding concerns: a run that writes to the store, a way back, the store as it is, or who is seen there."""
BOUND_CHANGE = "bound change"
"""A Finding that concerns only a run that invalidates or restores the bound, and its rehearsal."""
FROZEN_BOUND = "frozen bound"
"""The same, about writes that would not last. It holds up no unfinished run that is to end on TimeLock."""
ALWAYS, AT_RESET = "always", "at reset"
"""The answers of Store.role_loss."""
UNDURABLE = "undurable"
"""The same, about writes that a power failure may undo. It refuses a run that can wait, and is a note to any other."""
FOREIGN_CODE = "foreign code"
"""A Finding on another role's code that would run as the run's login. A run that can wait needs a reason for it."""
SPLIT_SCHEMA = "split schema"
"""A Finding that the store's living nodes disagree on the schema. It refuses a run that can wait."""

SHUT_OUT, INVALIDATE, RESTORE, LET_IN, OPEN = "shut out", "invalidate", "restore", "let in", "open"
"""The changes that a migration and its rollback make, in this order."""


@dataclass(frozen=True)
class Trial:
    """The ``changes`` to try, one after the other. ``bound`` is the one to restore, and ``login`` that of a fence."""

    changes: tuple[str, ...]
    bound: int
    login: str | None = None


@dataclass(frozen=True)
class Obstacle:
    """The first ``change`` of a Trial that the store does not take, and why."""

    change: str
    refusal: Refusal


class Untried(Refusal):
    """A trial has given way to the serving nodes, and shows nothing."""


@dataclass(frozen=True)
class LoginState:
    """The state of a login of the key-value service.

    ``enabled`` means that it is as before any fence, and ``own`` that we are connected with it. A login that a run left
    half-changed is neither ``enabled`` nor ``shut_out``.

    ``missing_rights`` are the statements that would let our login change this one and make its sessions harmless.
    ``elsewhere`` names other databases in which it has sessions, or other keyspaces in which it has rights.
    ``replicas`` names the standbys, subscribers and backups that are connected with it; None if it may not replicate.
    ``needs_other_login`` says why our login lacks rights that it should not be given. ``missing_rights`` is empty then.
    """

    enabled: bool
    shut_out: bool
    own: bool
    missing_rights: list
    elsewhere: list
    replicas: list | None = None
    needs_other_login: str | None = None

    def counts_as_enabled(self, wanted: bool) -> bool:
        """Whether the login counts as enabled. A half-changed login counts as the opposite of ``wanted``."""
        return self.enabled if wanted else not self.shut_out


@dataclass(frozen=True)
class LoginChange:
    """What became of a login: whether it was enabled before and is now, and which of its sessions were ended."""

    before: bool
    after: bool
    ended: list


@dataclass(frozen=True, order=True)
class KeyspaceDemand:
    """The replication ``factor`` in a client's file, and its ``version`` of AtlasDB, which decides how strict it is."""

    factor: int
    version: tuple[int, ...]


@dataclass(frozen=True)
class StartingClients:
    """How many of a service's processes need a session of their own, and what they demand of their keyspace."""

    count: int
    keyspace_demands: frozenset[KeyspaceDemand] = frozenset()
    fenced_login: str | None = None
    """The disabled login that they are to get back."""


class Store:
    """A key-value service.

    Every method may raise Refusal ``kvs-unreachable``, ``kvs-rejected``, ``kvs-denied`` or ``kvs-lock-held``.
    """

    ends_sessions = False
    """Whether shutting out a login ends its sessions. Otherwise they stay open without any rights."""

    def identity(self) -> Identity:
        """The values that identify this key-value service: see the module identity.

        Raises Refusal ``kvs-identity`` for a standby.
        """
        raise NotImplementedError

    def read(self) -> StoreState:
        """The state of the bound, whatever it is. Writes nothing."""
        raise NotImplementedError

    def corroboration(self) -> list:
        """Issued timestamps from sources other than the bound: ``{"source", "number"}``. Writes nothing."""
        raise NotImplementedError

    def rows_at(self, times: list, count: int) -> list:
        """For each of ``times``, key and timestamp of the ``count`` latest punches that are not dated later.

        ``times`` are milliseconds since 1970. Raises Refusal if it cannot read whether there are any. Writes nothing.
        """
        raise NotImplementedError

    def punches(self, times: list) -> list:
        """The latest punch, or None, at each of ``times``; see ``rows_at``."""
        return [find_max_time_and_timestamp(rows) for rows in self.rows_at(times, ROWS_PER_LOOKUP)]

    def punch_rows(self, until: int) -> list[PunchTimeAndTimestamp]:
        """Each single punch of the minutes before ``until``, the latest first; see ``rows_at``."""
        return [
            PunchTimeAndTimestamp(decode_time_from_punch_key(key), number)
            for key, number in sorted(self.rows_at([until], RECENT_ROWS_LIMIT)[0])
        ]

    def get_punch_scan(self) -> PunchScan | None:
        """The one scan from which a store that cannot seek punches has answered. None for any other store."""
        return None

    def forget_punch_scan(self) -> None:
        """Have the next question about punches answered from a new read. A store that can seek them always does."""

    def bound_written(self) -> int | None:
        """When the live bound was written, in milliseconds since 1970; None where the store does not tell."""
        return None

    def records_elsewhere(self, nodes: list) -> list:
        """The records that name these ``nodes`` but belong to another timestamp table that could be mistaken for ours.

        Each has ``run_id``, ``moved`` (whether the run moved the service) and ``table`` (its name and state, as text).
        Writes nothing.
        """
        return []

    def missing_rights(self) -> list:
        """What the login lacks for the handover, as the statements that would grant it. Writes nothing."""
        raise NotImplementedError

    def record_at_risk(self) -> Refusal | None:
        """A Refusal with the remedy if the record is less durable than the service's data. Writes nothing."""
        return None

    def check_first_lock(self) -> None:
        """Raise the Refusal that ``take_lock`` would raise, because it cannot make the record. Writes nothing."""

    def replication(self) -> list[Finding]:
        """What standbys, subscribers, and what the server withholds, mean for a run. Writes nothing."""
        return []

    def hindrances(self) -> list[Finding]:
        """What a plan must say of the triggers, settings and readers that may hinder a run. Writes nothing."""
        return []

    def check_start(self, clients: StartingClients) -> list[Finding]:
        """What in the store would keep the service's ``clients`` from starting again. Writes nothing."""
        return []

    def try_changes(self, trial: Trial) -> Obstacle | None:
        """Send the statements of the ``trial`` in a way that cannot change anything, whatever dies when.

        Nodes may serve meanwhile, and standbys be read. Raises Untried where they would have to wait, or where the
        outcome says nothing of the real statements.
        """
        raise NotImplementedError

    def other_ports(self, used: set[int]) -> list[Finding]:
        """What a plan must say if the nodes reach the store by other ports than we do; they are connected to ``used``.

        Raises Refusal ``kvs-identity`` if these lead to another store. Writes nothing.
        """
        return []

    def await_standbys(self) -> tuple[Standby, ...]:
        """Wait until what the store holds now would survive a failover, and some seconds for asynchronous standbys.

        Every change of the bound does this itself. Changes nothing. Raises FateUnknown ``kvs-standby-away``.
        """
        return ()

    def filled_table(self) -> str | None:
        """A non-empty table in the service's schema or keyspace, or None. Writes nothing."""
        raise NotImplementedError

    def sessions(self) -> list[StoreSession]:
        """The sessions of others. Fields that the login may not see are empty, but the session is still listed."""
        raise NotImplementedError

    def session_view(self) -> SessionVisibility:
        """Whether ``sessions`` is complete, and what else to inspect if it is not."""
        raise NotImplementedError

    def invalidate(self, expected_bound: int, guard: Guard | None) -> Change:
        """Invalidate the bound on condition that it is ``expected_bound``; unchanged where that was done before.

        A guarded store is invalidated in the same one change.
        Raises Refusal ``bound-moved``, ``operator-lock-lost`` (the record names another run or epoch than ``guard``),
        ``operator-locked`` (there is no guard, and a run has the lock), or the state's own code.
        """
        raise NotImplementedError

    def invalidate_higher(self, expected: StoreState, guard: Guard | None) -> Change:
        """Leave a restored store invalidated, with a number above every one on record, if it is still as ``expected``.

        That is one change, so that a client which keeps trying to start never finds the new number live.
        Raises as ``invalidate`` does.
        """
        raise NotImplementedError

    def repair(self, expected_bound: int, guard: Guard | None) -> Change:
        """Bring a backup that an old manual procedure put in the wrong place to where AtlasDB looks for it.

        Only on condition that it is ``expected_bound``. Raises as ``invalidate`` does.
        """
        raise NotImplementedError

    def restore(self, at_least: int, guard: Guard | None, raise_only: bool = False, guarded: bool = False) -> Change:
        """Make the bound live, at ``at_least`` or higher, above the backup and above every number on record.

        Never lowers a bound, and never puts one back to a number that it had. With ``raise_only`` it must be live now.
        With ``guarded`` the embedded service works with it, and AtlasDB's own migration refuses it, until ``open_up``.
        A guarded store stays guarded.
        Raises as ``invalidate`` does.
        """
        raise NotImplementedError

    def open_up(self, guard: Guard | None) -> Change:
        """Unguard a live bound, so that AtlasDB's own migration accepts it. Embedded nodes may use it meanwhile.

        Raises as ``invalidate`` does.
        """
        raise NotImplementedError

    def record(self) -> HandoverRecord | None:
        """The record, or None where there is none. Writes nothing."""
        raise NotImplementedError

    def take_lock(
        self, holder: RunLockHolder, service: str, take_over: str | None, above: int = 0, planned: int | None = None,
        claim: Claim | None = None,
    ) -> HandoverRecord:  # fmt: skip
        """Take the lock for ``holder``, with the next epoch, above ``above``; a no-op if it has the lock.

        Raises OperatorLocked while another run has it, unless ``take_over`` names that run, and Refusal ``plan-stale``
        unless the record is still at the epoch ``planned``, where that is given. The ``claim`` is part of the write.
        """
        raise NotImplementedError

    def note(self, guard: Guard | None, changes: RecordedRunState, release: bool) -> HandoverRecord:
        """Write ``changes`` into the record's document, and give the lock back where ``release`` is set.

        Numbers only grow. Raises Refusal ``operator-lock-lost`` unless ``guard`` has the lock. Without a guard the
        record must exist, and no run may have the lock.
        """
        raise NotImplementedError

    def login(self, login: str) -> LoginState | None:
        """The state of ``login``, or None if it does not exist. Writes nothing.

        Raises Refusal ``fence-unsupported`` if it cannot be shut out, ``fence-denied`` if we may not read its state.
        """
        raise NotImplementedError

    def require_login(self, login: str) -> LoginState:
        """The state of ``login``. Raises Refusal ``fence-login`` if it does not exist. Writes nothing."""
        state = self.login(login)
        if state is None:
            do = "If that login was dropped, create it again with its password and privileges. If not, check its name."
            raise Refusal("fence-login", f"The database has no login {login}.", do)
        return state

    def require_told(self, login: str, enabled: bool) -> bool:
        """Whether ``login`` is enabled now. Raises Refusal ``fence-open`` if that differs from ``enabled``."""
        after = self.require_login(login).counts_as_enabled(enabled)
        if after != enabled:
            found = f"The run tried to {'enable' if enabled else 'disable'} the login {login}, but that had no effect."
            raise Refusal("fence-open", found, "Find the tool or person that also changes that login, and stop them.")
        return after

    def role_loss(self) -> str | None:
        """When a session of our login fails to act as the login's default role: ALWAYS, AT_RESET, or None for never.

        A pooler resets a session before it gives that to the next client.
        """
        return None

    def missing_use(self, old: str, looker: str) -> list:
        """The statements that the connected login needs to replace ``old``, the service's login. Writes nothing.

        The login ``looker`` must be able to see its sessions.
        """
        raise NotImplementedError

    def untried(self, login: str) -> str | None:
        """A sentence on why shutting out the service's ``login`` could not be verified, or None. Writes nothing."""
        return None

    def put_login(self, login: str, enabled: bool, guard: Guard) -> LoginChange:
        """Restore ``login`` as it was, or shut it out along with its sessions; a no-op if that is already done.

        Raises Refusal ``fence-open`` if a session does not end or keeps a right, and ``operator-lock-lost``. Restoring
        a login while the bound is not live raises ``bound-moved`` or the state's own code.
        """
        raise NotImplementedError

    def close(self) -> None:
        """End the connection."""
        raise NotImplementedError


class FateUnknown(Refusal):
    """A change was sent and its outcome is unknown: it may still be applied."""

    def result(self) -> dict:
        return {**super().result(), "fate_unknown": True}


def unseen(refusal: Refusal) -> FateUnknown:
    """``refusal`` as FateUnknown, for a read that failed after a change was sent."""
    return FateUnknown(
        refusal.code,
        f"{refusal.found} The run had sent a change, and it is unknown whether the database applied it.",
        "Start no node. Wait until the database answers. The next run reads its state, and continues from there.",
    )


def describe_state(state: StoreState) -> str:
    """``state`` as a sentence."""
    return state.reason or f"The store is {state.state} at {state.backup if state.bound is None else state.bound}."


def judge_denial_of_disabled_login(denial: str) -> FindingKind | None:
    """Return None if the ``denial`` shows a right password: both stores check that before the right to log in.

    Only the text shows it. libpq gives no SQLSTATE before a session exists, and Cassandra has one code for both
    denials. A node reads the SQLSTATE, but a disabled login shares 28000 with pg_hba.conf. Other words are unchecked.
    """
    if "is not permitted to log in" in denial:
        return None
    return REFUSAL if _REJECTED_PASSWORD.search(denial) else UNCHECKED


def stray_space(password: str | None) -> tuple[str, str] | None:
    """What was found and what to do, if a ``password`` that the store has turned down begins or ends in white space."""
    if not password or password == password.strip():
        return None
    where, edge = ("ends in", password[-1]) if password[-1].isspace() else ("begins with", password[0])
    return (
        f"The password {where} {'a line break' if edge in _LINE_ENDS else 'white space'}.",
        "Remove it from the password. A file, echo and YAML's | each add a line break: use the filter trim, echo -n,"
        " or |-.",
    )
