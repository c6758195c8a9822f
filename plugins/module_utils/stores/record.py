# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The types of a service's record: a row in its own store that keeps the lock and the state of runs across releases.

A field is never renamed or given another meaning. Each names the release that brought it; an earlier release has not
written it. A write leaves all that it does not name, so the fields of a later release stay. A field that it names is
replaced whole, but for ``numbers``: what a later release has put into it spoke of the value that was there.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any, TypedDict

from ..identity import Identity
from .clients.poolers import Pooler

TaskFiles = dict[str, dict[str, str]]
"""The paths of hooks and clean-up on the controller, by option and node."""


class RunLivenessLockFile(TypedDict):
    """A file on the Ansible controller that a run keeps locked, so that others can tell whether it is still alive."""

    path: str
    """The path of the locked file. Since 0.2.0."""
    file: str
    """The device and inode of the locked file. Since 0.2.0."""


class RunLockHolder(TypedDict, total=False):
    """The run that holds a service's lock.

    A caller of handover_record may give any fields; ``run_id`` is always there.
    """

    run_id: str
    """The run's name. Since 0.1.0."""
    user: str
    """The user who started the run. Since 0.1.0."""
    host: str
    """The host name of the run's controller. Since 0.1.0."""
    pid: int
    """The run's process ID on its controller. Since 0.1.0."""
    start: str | None
    """The start time of the run's process, in clock ticks since the boot. Since 0.1.0."""
    boot_id: str
    """The boot ID of the run's controller. Since 0.1.0."""
    pid_namespace: str | None
    """The Linux PID namespace in which ``pid`` is valid. Since 0.1.0."""
    since: str
    """The time at which the run took the lock, in UTC. Since 0.1.0."""
    life_sign: RunLivenessLockFile | None
    """The locked file from which another container can tell whether the run has ended. Since 0.2.0."""


class PastLockHolder(TypedDict):
    """An earlier holder of a service's lock: the ID of that run, and the lock's epoch at that time."""

    run_id: str
    """The run that held the lock. Since 0.1.0."""
    epoch: int
    """The epoch in which the run held the lock. Since 0.1.0."""


class RunEnding(TypedDict):
    """How a run has ended that leaves the record's ``outcome`` as it is, or writes another run's word there."""

    epoch: int
    """The epoch in which that run held the lock. Beside any other, this is of an earlier run. Since 1.2.0."""
    outcome: str
    """The run's own outcome, such as ``repaired``. It is only shown, and decides nothing. Since 1.2.0."""


class HighestSeenTimestamps(TypedDict, total=False):
    """The highest AtlasDB timestamps that runs have seen in a service's store and on TimeLock, as decimal text.

    Each only grows, and a reactivated bound is above all, whatever their names.
    """

    bound: str
    """The handover bound (TS), which the store had after the stop, or the bound that a rollback has set. Since 0.1.0.
    """
    fresh: str
    """The highest timestamp that TimeLock was seen to issue. Since 0.1.0."""
    repair: str
    """The number above which the last repair has set out to bring the bound or the namespace. Since 1.1.0."""


class FenceOldAndNewLogins(TypedDict):
    """A service's old database login, which is disabled to fence off old nodes, and the new one that replaces it."""

    old: str
    """The login that is shut out. Since 0.1.0."""
    new: str
    """The login that the nodes use on TimeLock. Since 0.1.0."""


class CassandraGrants(TypedDict):
    """The roles and permissions that are granted to a Cassandra login."""

    roles: list[str]
    """The roles of which the login is a member. Since 0.1.0."""
    rights: dict[str, list[str]]
    """The login's permissions, by resource. Since 0.1.0."""


class NodeTimestampSources(TypedDict, total=False):
    """The recorded source of timestamps, such as embedded or TimeLock, that each node of a service may be using.

    That includes a node that is lost or has left the inventory. It is written with the lock, and again before a node is
    allowed to start.
    """

    nodes: dict[str, str]
    """Each node's timestamp source: ``held``, ``embedded``, ``timelock:NAMESPACE`` or ``unknown``. Since 0.5.0."""
    open: str | None
    """The timestamp source for which all proofs that a node's start needs have been taken. Since 0.5.0."""
    epoch: int
    """The epoch of the run that wrote the sources. An earlier release takes the lock without renewing it. Since 0.5.0.
    """
    timeline: int | None
    """PostgreSQL's timeline when the sources were written. A failover may have lost a later write. Since 0.5.0."""
    confirmed_down: list[str]
    """The nodes that the operator has confirmed to be down until the unfinished run ends. Since 0.6.0."""
    renamed: bool
    """Whether any node may have used the new namespace of the unfinished rename. Only in 0.6.0."""
    used: list[str]
    """The sources that may have issued the highest timestamp. Since 1.0.0."""
    permitted: dict[str, str]
    """The source of each node that has a permit of this epoch. Since 1.0.0."""
    retired: list[str]
    """The embedded nodes that have left the inventory, and that only their sessions give away. Since 1.0.0."""
    bound: str
    """A number that no timestamp of the service's nodes exceeded when they last could serve. Since 1.0.0."""
    own_bound: str
    """The highest live bound that the service's own nodes may have set; 0 if none is known. Since 1.1.0."""
    is_foreign: bool
    """Whether a run has put a block down to an unknown client, which is not yet known to be gone. Since 1.1.0."""
    voters: dict[str, dict[str, Any]]
    """Each node's part in the election as it was last read: a voters.Voter. Since 1.0.0."""


class TimestampsConsumedByPlans(TypedDict):
    """The first and the last timestamp that planning runs have consumed by querying one TimeLock namespace.

    It is kept for a namespace that is a little behind the timestamps known to be issued.
    """

    first: str
    """The timestamp that the first plan got from the lagging namespace. Since 0.6.0."""
    last: str
    """The timestamp that the latest plan got. Only plans have taken those since ``first``. Since 0.6.0."""


class RehearsalTimings(TypedDict):
    """The restart and outage times that the last complete rehearsal has measured."""

    at: str
    """The time at which the rehearsal ended, in UTC. Since 0.3.0."""
    run_id: str
    """The ID of the rehearsal's run. Since 0.3.0."""
    restart_seconds: float
    """The sum of the slowest stop and the slowest start, in seconds. Since 0.3.0."""
    outage_seconds: float | None
    """The seconds during which no node served; None if the nodes restarted in turn. Since 0.3.0."""


class JournalEntrySummary(TypedDict, total=False):
    """A short form of the journal's last entry about one change that a run made. Since 0.1.0."""

    time: str
    step: str
    node: str
    effect: str
    came: str
    code: str


class RecordedRunState(TypedDict, total=False):
    """The state that runs save in a service's own database: their intent, their progress and their outcome.

    Any field may be missing, and a write names only those that it changes.
    """

    # The intent, written before a run touches a node.
    unfinished: bool
    """Whether a run has begun, and has neither ended nor restored the service. Since 0.1.0."""
    direction: str
    """The procedure of the recorded run: ``migrate``, ``reverse`` or ``rename``. Since 0.1.0."""
    service: str
    """The service's name in the inventory. Since 0.1.0."""
    nodes: Sequence[str]
    """The names of the service's nodes. Since 0.1.0."""
    identity: Identity
    """The identity of the store, as the run found it. Since 0.1.0."""
    namespace: str
    """The service's namespace on TimeLock; the old one until a rename has ended. Since 0.1.0."""
    servers: list[str]
    """The URLs of the TimeLock servers that have the service's namespace. Since 0.1.0."""
    sessions_seen: Sequence[str]
    """The nodes whose sessions at the store were seen while they ran. Since 0.1.0."""
    sessions_recalled: bool
    """Whether ``sessions_seen`` comes only from a finished run, so that the route may have changed. Since 0.4.0."""
    pooler: Pooler | None
    """The pooler through which the nodes reach PostgreSQL. A stopped node no longer shows it. Since 0.3.0."""
    fence: FenceOldAndNewLogins | None
    """The old and the new database login, if the migration shuts the old one out. Since 0.1.0."""
    fenced_service: str | None
    """The evidence of a second timestamp service that only the fence keeps from the store. Since 0.6.0."""
    repair: str | None
    """The fault of a manual migration that the unfinished run repairs. Since 0.1.0."""
    rehearsal: str | None
    """The kind of the unfinished rehearsal, if the run is one. Since 0.3.0."""
    rename_to: str | None
    """The new namespace, if the run is a rename. Since 0.1.0."""
    renamed_from: str | None
    """The namespace that the last rename has left, or is leaving. Since 0.1.0."""
    renames_back: bool
    """Whether the rename undoes one that did not finish. Since 0.4.0."""
    highest_issued: str | None
    """The highest timestamp of a lost TimeLock, as the operator has named it for a rollback. Since 0.1.0."""
    highest_proved: bool
    """Whether ``highest_issued`` was derived and not given, since no node has served on TimeLock. Since 0.1.0."""
    new_list: list[str] | None
    """A new list of TimeLock servers that not every node has yet. Its run is not ``unfinished``. Since 0.3.0."""
    bound_before: str | None
    """The live bound when the run began. Only in 0.6.0."""
    task_files: TaskFiles
    """The paths of the run's hook and clean-up task files. Since 0.6.0."""
    skipped: list[list[str]]
    """The ranges that earlier rollbacks have skipped: TimeLock's last timestamp, and the new bound. Since 1.0.0."""
    closed: bool
    """Whether a run other than a rollback answers for a closed store. Since 1.1.0."""
    leaders_counted: int
    """How many nodes of the leader block the run has found in the inventory, or had a waiver for. Since 1.2.0."""
    aborted: bool
    """Whether abort.yml has begun to undo the unfinished run. Since 0.5.0."""

    # What a run records as it proceeds.
    numbers: HighestSeenTimestamps
    """The timestamps that runs have seen. Since 0.1.0."""
    seen_bound: str
    """The highest bound that a run has read, live or invalidated, also after writing it. Since 1.2.0."""
    own_migration: bool
    """Whether a node was allowed to invalidate the store itself, and may still do so. Since 0.1.0."""
    sides: NodeTimestampSources
    """The timestamp source that each node may be running with. Since 0.5.0."""
    shortfalls: dict[str, TimestampsConsumedByPlans]
    """The timestamps that plans have taken from each lagging namespace. A plan writes nothing else. Since 0.6.0."""
    taken: dict[str, CassandraGrants]
    """The grants that a fence on Cassandra has revoked and not given back, by login. Since 0.1.0."""
    journal: list[JournalEntrySummary]
    """The effects of the last run, for a reader who has no access to its controller. Since 0.1.0."""

    # How a run has ended.
    outcome: str
    """The last outcome: ``migrated``, ``reversed``, ``renamed``, ``rehearsed``, or a text on a failure. Since 0.1.0."""
    outcome_kind: str
    """The meaning of a failed run's ``outcome`` text: ``put back`` or ``left held``. Since 0.6.0."""
    outcome_kind_of: str
    """The ``outcome`` text that ``outcome_kind`` was written with. Beside any other the kind is void. Since 0.6.0."""
    left_closed: int
    """The epoch of the last run that has ended with a closed store. It says nothing of a later epoch. Since 1.2.0."""
    ending: RunEnding
    """How the last repair, start or change of the server list has ended. Since 1.2.0."""
    rehearsed: RehearsalTimings | None
    """The timings of the last rehearsal that restarted every node; None once a copy has dropped them. Since 0.3.0."""
    released: PastLockHolder | None
    """The run that has released the lock, so that it can repeat that; None after any other write. Since 0.1.0."""
    freed: PastLockHolder
    """The dead run whose lock an operator has last released. Since 0.3.0."""


class FlatHandoverRecord(RecordedRunState, total=False):
    """A service's lock and saved run state as one flat dictionary, as in a plan or a result of timestamp_info."""

    epoch: int
    """The lock's epoch, which grows with each run that takes the lock. Since 0.1.0."""
    holder: RunLockHolder | None
    """The run that holds the lock, if any. Since 0.1.0."""


@dataclass(frozen=True)
class HandoverRecord:
    """A service's lock and run state: its row in the schema or keyspace ``atlasdb_timelock`` of its own store."""

    epoch: int
    """The lock's epoch, which grows with each run that takes the lock. Since 0.1.0."""
    holder: RunLockHolder | None
    """The run that has the lock, if any. Since 0.1.0."""
    document: RecordedRunState
    """The intent, progress and outcome that runs have recorded. Since 0.1.0."""

    def get_highest_timestamp(self) -> int:
        """Return the highest AtlasDB timestamp that runs have recorded for the service, or 0 if there is none."""
        return max([0] + [int(str(number)) for number in self.document.get("numbers", {}).values()])

    def flatten(self) -> FlatHandoverRecord:
        return {"epoch": self.epoch, "holder": self.holder, **self.document}


def get_stored_lock_and_run_state(result: Mapping[str, Any]) -> FlatHandoverRecord:
    """Return a service's lock and saved run state from its plan or a result of timestamp_info; empty if it has none."""
    record: FlatHandoverRecord | None = result["record"]
    return record or {}
