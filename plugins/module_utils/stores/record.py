# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The record of a service: the row in its own store that outlives every run, and every version of the collection.

A field is never renamed or given another meaning. Each names the release that brought it; an earlier release has not
written it. A write leaves all that it does not name, so the fields of a later release stay. A field that it names is
replaced whole, but for ``numbers``: what a later release has put into it spoke of the value that was there.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any, Dict, TypedDict

from ..identity import Identity
from .clients.poolers import Pooler

TaskFiles = Dict[str, Dict[str, str]]
"""The paths of hooks and clean-up on the controller, by option and node."""


class LifeSign(TypedDict):
    """A file on the controller that is locked while any process of a run lives."""

    path: str
    """Where the file is. Since 0.2.0."""
    file: str
    """Its device and inode. Since 0.2.0."""


class Holder(TypedDict, total=False):
    """The run that has the lock. A caller of handover_record may give any fields; ``run_id`` is always there."""

    run_id: str
    """The run's name. Since 0.1.0."""
    user: str
    """Who has started it. Since 0.1.0."""
    host: str
    """The name of its controller. Since 0.1.0."""
    pid: int
    """Its process there. Since 0.1.0."""
    start: str | None
    """When that process began, in clock ticks since the boot. Since 0.1.0."""
    boot_id: str
    """The controller's boot. Since 0.1.0."""
    pid_namespace: str | None
    """The namespace in which ``pid`` counts. Since 0.1.0."""
    since: str
    """When it took the lock, in UTC. Since 0.1.0."""
    life_sign: LifeSign | None
    """By which another container tells whether the run has ended. Since 0.2.0."""


class Tenure(TypedDict):
    """One holding of the lock."""

    run_id: str
    """The run that had it. Since 0.1.0."""
    epoch: int
    """The epoch in which it did. Since 0.1.0."""


class Numbers(TypedDict, total=False):
    """Timestamps as decimal text. Each only grows, and a restored bound is above all, whatever their names."""

    bound: str
    """TS, the store's bound after the stop, or the bound that a rollback has set. Since 0.1.0."""
    fresh: str
    """The highest timestamp that TimeLock was seen to issue. Since 0.1.0."""


class Fence(TypedDict):
    """The two logins of a fence."""

    old: str
    """The login that is shut out. Since 0.1.0."""
    new: str
    """The login that the nodes use on TimeLock. Since 0.1.0."""


class Grants(TypedDict):
    """What is granted to a login of Cassandra."""

    roles: list[str]
    """The roles of which it is a member. Since 0.1.0."""
    rights: dict[str, list[str]]
    """Its permissions, by resource. Since 0.1.0."""


class Sides(TypedDict, total=False):
    """Where each node may live, also one that is lost or has left the inventory.

    It is written with the lock, and again before a node gets leave to start.
    """

    nodes: dict[str, str]
    """By node: ``held``, ``embedded``, ``timelock:NAMESPACE`` or ``unknown``. Since 0.5.0."""
    open: str | None
    """The side for which all proofs of a start have been taken. Since 0.5.0."""
    epoch: int
    """The epoch of the run that wrote this. An earlier release takes the lock without renewing it. Since 0.5.0."""
    timeline: int | None
    """PostgreSQL's timeline then. A failover may have lost a later write. Since 0.5.0."""
    confirmed_down: list[str]
    """The nodes that the operator has confirmed to be down until the unfinished run ends. Since 0.6.0."""
    renamed: bool
    """Whether any node may have used the new namespace of the unfinished rename. Since 0.6.0."""


class Shortfall(TypedDict):
    """A namespace that plans have found a little behind what is known to be issued."""

    first: str
    """The timestamp that the first of them got. Since 0.6.0."""
    last: str
    """The one that the last got. Only plans have taken those in between. Since 0.6.0."""


class Rehearsed(TypedDict):
    """What the last whole rehearsal has measured."""

    at: str
    """When it ended, in UTC. Since 0.3.0."""
    run_id: str
    """Its run. Since 0.3.0."""
    restart_seconds: float
    """The slowest stop and the slowest start together. Since 0.3.0."""
    outage_seconds: float | None
    """For how long no node served; None if the nodes took turns. Since 0.3.0."""


class Effect(TypedDict, total=False):
    """An effect of a run in short: these fields of its last line in the journal (run/journal_line.py). Since 0.1.0."""

    time: str
    step: str
    node: str
    effect: str
    came: str
    code: str


class Document(TypedDict, total=False):
    """What the runs have written down. Any field may be missing, and a write names only those that it changes."""

    # The intent, written before a run touches a node.
    unfinished: bool
    """Whether a run has begun, and has neither ended nor been put back. Since 0.1.0."""
    direction: str
    """What that run does: ``migrate``, ``reverse`` or ``rename``. Since 0.1.0."""
    service: str
    """The service's name in the inventory. Since 0.1.0."""
    nodes: Sequence[str]
    """The names of its nodes. Since 0.1.0."""
    identity: Identity
    """The store as the run found it. Since 0.1.0."""
    namespace: str
    """The service's namespace on TimeLock; the old one until a rename has ended. Since 0.1.0."""
    servers: list[str]
    """The URLs of the TimeLock that has this namespace. Since 0.1.0."""
    sessions_seen: Sequence[str]
    """The nodes whose sessions at the store were seen while they ran. Since 0.1.0."""
    sessions_recalled: bool
    """Whether only a finished run has seen those sessions, so that the route may have changed. Since 0.4.0."""
    pooler: Pooler | None
    """The pooler through which the nodes reach PostgreSQL. A stopped node no longer shows it. Since 0.3.0."""
    fence: Fence | None
    """The logins, if the migration shuts the old one out. Since 0.1.0."""
    fenced_service: str | None
    """What was seen of a second timestamp service that only the fence keeps from the store. Since 0.6.0."""
    repair: str | None
    """What an unfinished repair of a manual migration mends. Since 0.1.0."""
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
    """Whether that number was not named but derived, since no node has served on TimeLock. Since 0.1.0."""
    new_list: list[str] | None
    """The list of servers that not every node has yet. Such a run is not ``unfinished``. Since 0.3.0."""
    bound_before: str | None
    """The live bound when the run began. Since 0.6.0."""
    task_files: TaskFiles
    """The hooks and the clean-up that the run has. Since 0.6.0."""
    aborted: bool
    """Whether abort.yml has begun to put the unfinished run back. Since 0.5.0."""

    # What a run notes on its way.
    numbers: Numbers
    """The timestamps that runs have seen. Since 0.1.0."""
    own_migration: bool
    """Whether a node was given leave to invalidate the store itself, and may still do so. Since 0.1.0."""
    sides: Sides
    """Where each node may live. Since 0.5.0."""
    shortfalls: dict[str, Shortfall]
    """By namespace. It is all that a plan ever writes: see operations/shortfalls.py. Since 0.6.0."""
    taken: dict[str, Grants]
    """What a fence on Cassandra has revoked and not given back, by login. Since 0.1.0."""
    journal: list[Effect]
    """The effects of the last run, for a reader who has no access to its controller. Since 0.1.0."""

    # How a run has ended.
    outcome: str
    """``migrated``, ``reversed``, ``renamed``, ``rehearsed``, or in words how a failed run left it. Since 0.1.0."""
    outcome_kind: str
    """What those words mean: ``put back`` or ``left held``. Since 0.6.0."""
    outcome_kind_of: str
    """The words that the kind was written with. It does not count beside any other ``outcome``. Since 0.6.0."""
    rehearsed: Rehearsed
    """What the last rehearsal that restarted every node has measured. Since 0.3.0."""
    released: Tenure | None
    """Who has released the lock, so that a release can be repeated; None after any other write. Since 0.1.0."""
    freed: Tenure
    """The dead run whose lock an operator has last released. Since 0.3.0."""


class FlatRecord(Document, total=False):
    """A record in one dictionary, as timestamp_info returns it and a plan carries it."""

    epoch: int
    """Record.epoch. Since 0.1.0."""
    holder: Holder | None
    """Record.holder. Since 0.1.0."""


@dataclass(frozen=True)
class Record:
    """The row of a service in the schema or keyspace ``atlasdb_timelock`` of its own key-value service."""

    epoch: int
    """Grows with each run that takes the lock. Since 0.1.0."""
    holder: Holder | None
    """The run that has the lock, if any. Since 0.1.0."""
    document: Document
    """What the runs have written down. Since 0.1.0."""

    def highest(self) -> int:
        """The largest number on record, 0 where there is none."""
        return max([0] + [int(str(number)) for number in self.document.get("numbers", {}).values()])

    def flat(self) -> FlatRecord:
        return {"epoch": self.epoch, "holder": self.holder, **self.document}


def record_in(found: Mapping[str, Any]) -> FlatRecord:
    """The record in a result of timestamp_info, or in a service's plan; empty if there is none."""
    record: FlatRecord | None = found["record"]
    return record or {}
