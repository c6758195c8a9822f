# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The plan of one service, and that of the fleet around it. Neither holds a secret.

Ansible and the journal carry a service's plan as a dictionary: ``ServicePlan.result`` makes that, and
``ServicePlan.of`` reads it. A field's sentence begins with the release that brought it.
"""

from __future__ import annotations

from typing import Any, Literal, Mapping, NamedTuple, Sequence, TypedDict, Union

from ..findings import Finding, FindingData
from ..identity import Identity
from ..look import Sibling
from ..run.journal_line import Witness
from ..stores.clients.sessions import View
from ..stores.record import Fence, FlatRecord, Rehearsed, TaskFiles
from ..stores.session_names import LockHolder, Session
from .course import REFUSED
from .old_texts import classify_old_note
from .on_record import OnRecord
from .procedure import Procedure, get_procedure
from .service_state import (
    Arrival,
    Handover,
    ServiceState,
    classify_arrival,
    classify_at_rest,
    classify_handover,
    classify_unfinished,
)

NOTHING: Any = {}
"""The default of a field that is a dictionary."""

PlanResult = Mapping[str, object]
"""A ServicePlan as a dictionary."""


class Seen(TypedDict):
    """Whether the probe of the ``process`` sees a node now, and whether the store's list of ``sessions`` does."""

    process: bool
    sessions: bool


InTheWay = Mapping[Literal["sessions", "locks"], Sequence[Union[Session, LockHolder]]]
"""The sessions of others at PostgreSQL, and those that have locks on the timestamp table."""


class ServicePlan(NamedTuple):
    """What was read of one service, and what a run would do with it."""

    service: str = ""
    """0.1.0: Its name in the inventory."""
    number: int = 0
    """0.1.0: Its place among the services of the plan, from 0."""
    namespace: str | None = None
    """0.1.0: Its namespace; for a rename, the new one."""
    version: str | None = None
    """0.1.0: The version of its AtlasDB client; None if no configuration was read."""
    limit: str = ""
    """0.5.0: The pattern for --limit that selects its nodes."""
    refusals: Sequence[FindingData] = ()
    """0.1.0: Why no run may work on it."""
    drifted: Sequence[FindingData] = ()
    """0.1.0: What is wrong with it, although it refuses no run."""
    notes: Sequence[str] = ()
    """0.1.0: What the plan has found and accepted."""
    note_kinds: Sequence[FindingData] = ()
    """0.6.0: The ``kind`` of each of those, and what it ``concerns``."""

    # The nodes, as they were read.
    nodes: Sequence[str] = ()
    """0.1.0: Their names, in the group's order."""
    coordinator: str = ""
    """0.1.0: The first of them, which acts for the service."""
    modes: Mapping[str, str | None] = NOTHING
    """0.1.0: Where each takes its timestamps from, by its current file; None if that was not read."""
    embedded: Sequence[str] | None = None
    """0.1.0: Those whose own file is for embedded timestamps."""
    renamed: Sequence[str] = ()
    """0.1.0: Those that already have the new namespace of an unfinished rename."""
    up: Mapping[str, bool | None] = NOTHING
    """0.1.0: Whether each runs and is healthy; None if nobody could look."""
    digests: Mapping[str, str | None] = NOTHING
    """0.1.0: The digest of each one's configuration files."""
    addresses: Sequence[str] = ()
    """0.1.0: Their addresses, if the store may be shared with other services."""
    held_since: Mapping[str, str] = NOTHING
    """0.2.0: When each one was held that is held and down."""
    down: bool = False
    """0.3.0: Whether all were looked at, and none serves."""
    start_commands: Mapping[str, str | None] = NOTHING
    """0.3.0: The command that starts each one by hand."""
    used_servers: Mapping[str, Sequence[str]] = NOTHING
    """0.3.0: The servers of TimeLock in the file of each one that has some."""
    has_served: bool = True
    """0.3.0: Whether one is known to have served on TimeLock since the bound was last used."""
    node_states: Mapping[str, Mapping[str, Any]] = NOTHING
    """0.4.0: The fields of each one's node_state.NodeState."""
    shares_with: Sequence[str] = ()
    """0.4.0: The services that have another block in one of their runtime files."""
    own_digests: Mapping[str, str | None] = NOTHING
    """0.4.0: As ``digests``, but without those blocks and a template's comments."""
    from_template: bool = False
    """0.4.0: Whether each one's new file comes from a template."""
    sides: Mapping[str, str] = NOTHING
    """0.5.0: Where each may take timestamps: see sides.py."""
    accounted_for: Sequence[str] = ()
    """0.5.0: Those that need no new proof, since they are held and gone on record, or can only live at the goal."""
    absent: Sequence[str] = ()
    """0.5.0: Those that cannot be reached or written to, and that an unfinished run goes on without."""
    unlisted: Sequence[str] = ()
    """0.6.0: Further ones that may take timestamps: they are on record, and not in the inventory."""
    confirmed_down: Sequence[str] = ()
    """0.6.0: Those that the operator has confirmed to be down. One that was not read is not among ``nodes``."""
    may_be_renamed: bool = False
    """0.6.0: Whether any may have used the new namespace of an unfinished rename."""

    # The store, its record and its clients.
    store: str | None = None
    """0.1.0: The state of the bound; None if the store was not read."""
    bound: int | None = None
    """0.1.0: The live bound."""
    backup: int | None = None
    """0.1.0: The bound that was kept when it was invalidated."""
    live: bool = False
    """0.1.0: Whether embedded nodes can use the bound."""
    identity: Identity = NOTHING
    """0.1.0: What tells this store from every other."""
    corroboration: Sequence[Witness] = ()
    """0.1.0: The other timestamps in the store."""
    trust: str | None = None
    """0.1.0: How the store's certificate is verified; None if no configuration says where the store is."""
    record: FlatRecord | None = None
    """0.1.0: The record of earlier runs."""
    resuming: bool = False
    """0.1.0: Whether an unfinished run is on record."""
    own_begun: bool = False
    """0.1.0: Whether that run has started a node that may invalidate the store itself at any time."""
    view: View = NOTHING
    """0.1.0: How the sessions at the store are observed."""
    proofs: Mapping[str, Seen] = NOTHING
    """0.1.0: Which probes see each node now."""
    sessions_seen: Sequence[str] = ()
    """0.1.0: The nodes that have a session at the store, or had one before a run stopped them."""
    known_clients: Sequence[str] = ()
    """0.1.0: The addresses of clients that are known or accepted not to be the service's."""
    use_unseen: str | None = None
    """0.2.0: Why the plan could not confirm that the running service writes to this store."""
    in_the_way: InTheWay = NOTHING
    """0.3.0: What must go before the nodes are stopped."""
    rehearsed: Rehearsed | None = None
    """0.3.0: The last rehearsal on record."""
    rollback_needs: Sequence[str] = ()
    """0.4.0: What an administrator must do so that the store's replication bears a rollback."""
    sessions_recalled: bool = False
    """0.4.0: Whether only a finished run has seen sessions of the nodes."""

    # TimeLock.
    timelock: str = ""
    """0.1.0: Whether the namespace is "free", "listed" or "unusable"."""
    fresh_timestamp: int | None = None
    """0.1.0: The namespace's next timestamp, if TimeLock was asked and gave one."""
    migrated: bool = False
    """0.1.0: Whether the service is on TimeLock, whoever has brought it there."""
    uses_timelock: bool = False
    """0.1.0: Whether a node runs with a configuration for TimeLock."""
    on_another_timelock: bool = False
    """0.1.0: Whether a node's file names none of the listed servers."""

    # What a run would do.
    todo: str = ""
    """0.1.0: A procedure, or why there is none."""
    migration: str = ""
    """0.1.0: Who invalidates the store: "manual" is a run, and "automated" the client."""
    nodes_to_stop: Sequence[str] = ()
    """0.1.0: The nodes that the run holds and stops."""
    in_place: Sequence[str] = ()
    """0.6.0: The workloads that get their file for TimeLock back without a stop."""
    siblings: Mapping[str, list[Sibling]] = NOTHING
    """0.6.0: For each workload, the others of the service that mount its file."""
    diffs: Mapping[str, str] = NOTHING
    """0.1.0: The change to the files of each node that gets new ones."""
    fence: Fence | None = None
    """0.1.0: The fence that the run puts up, or else the one on record."""
    repair: str | None = None
    """0.1.0: What a migration by hand still needs: see checks/manual_migration.py."""
    repairing: str | None = None
    """0.1.0: The same, if the run is asked to repair."""
    renamed_from: str | None = None
    """0.1.0: The namespace that a rename leaves."""
    highest_issued: str | None = None
    """0.1.0: The number that stands for the highest timestamp of a lost TimeLock."""
    highest_proved: bool = False
    """0.1.0: Whether that number is proved, since no node was ever on TimeLock."""
    start_first: Sequence[str] = ()
    """0.2.0: The nodes that start together before one must serve. Only the result for a rollback has this key."""
    turns: Sequence[Sequence[str]] = ()
    """0.3.0: The nodes of each turn, if the run takes one at a time. Those that are down share the first."""
    corrected: Sequence[str] = ()
    """0.3.0: The switched nodes that do not serve, and for which the inventory now gives other files."""
    rehearsal: str | None = None
    """0.3.0: The kind of the rehearsal, if the run is one."""
    renames_back: bool | None = None
    """0.4.0: Whether the rename undoes an unfinished one. Only the result for a rename has this key."""
    next: Mapping[str, Any] = NOTHING
    """0.4.0: The fields of next_command.Next."""
    choice: Mapping[str, Any] | None = None
    """0.5.0: The fields of ways_out.Choice, if resume.yml or abort.yml has something to do."""
    nodes_left_out: Mapping[str, dict[str, Any]] = NOTHING
    """0.5.0: The nodes that the run will not start, each with the reason as the result of a failed task."""
    only_back: bool = False
    """0.5.0: Whether one of those cannot be proved gone, so that the run can only put the others back."""
    is_open: bool = False
    """0.5.0: Whether the unfinished run has taken all proofs that let nodes start at its goal, and they still hold."""
    opened_side: str | None = None
    """0.6.0: The side for which the unfinished run has taken those proofs."""
    turns_around: bool = False
    """0.6.0: Whether the run gives up a rollback or a rename back that waits for an absent node."""
    task_files: TaskFiles = NOTHING
    """0.6.0: The hooks and the clean-up that the run has."""
    task_file_options: str = ""
    """0.6.0: The -e with which a printed command has those, and the ones of the unfinished run."""
    quorum: int = 1
    """0.5.0: How many nodes it takes for the run to go on."""

    @classmethod
    def of(cls, plan: Mapping[str, Any] | None) -> ServicePlan:
        """Keys are missing if a service has failed before it was planned again, or if an earlier release planned it."""
        return cls(**{key: value for key, value in (plan or {}).items() if key in _FIELDS and value is not None})

    def result(self) -> PlanResult:
        """The plan as fleet_plan returns it, with null for what was not read."""
        unread = {"identity": self.identity or None, "view": self.view or None}
        unset = {"start_first": not self.start_first, "renames_back": self.renames_back is None}
        return {key: value for key, value in {**self._asdict(), **unread}.items() if not unset.get(key)}

    def refused_for(self, refusals: Sequence[FindingData]) -> ServicePlan:
        """The plan with these ``refusals`` in place of its own."""
        return self._replace(todo=REFUSED, refusals=refusals, diffs={})

    def with_notes(self, notes: Sequence[Finding]) -> ServicePlan:
        """Return the plan with these ``notes`` in place of its own."""
        kinds: list[FindingData] = [{"kind": one.kind.value, "concerns": one.concerns} for one in notes]
        return self._replace(notes=[one.found for one in notes], note_kinds=kinds)

    @property
    def noted(self) -> list[Finding]:
        """Its notes, with their kinds."""
        if not self.note_kinds:
            return [classify_old_note(text) for text in self.notes]
        return [Finding.of({**data, "found": text}) for text, data in zip(self.notes, self.note_kinds)]

    @property
    def procedure(self) -> Procedure:
        """The procedure that its ``todo`` names."""
        return get_procedure(self.todo)

    @property
    def state(self) -> ServiceState:
        """The state in which the service was read."""
        if self.resuming:
            return classify_unfinished(OnRecord(self.record or {}).procedure, self.store, self.handover)
        return classify_at_rest(self.store, self.arrival, self.repair, self.modes.values(), self.embedded or ())

    @property
    def handover(self) -> Handover:
        """What the record proved of the store's invalidation."""
        return classify_handover(self.store, self.backup, self.bound, OnRecord(self.record or {}))

    @property
    def arrival(self) -> Arrival:
        """How far the service had arrived on TimeLock. Only ``migrated`` tells of one that has begun there."""
        if self.migrated:
            return Arrival.COMPLETE
        return classify_arrival(self.handover, self.resuming, self.modes.values(), self.embedded or ())

    @property
    def findings(self) -> list[FindingData]:
        """The refusals, and what is wrong with the service although it refuses no run."""
        return [*self.refusals, *self.drifted]


_FIELDS = frozenset(ServicePlan._fields)


class Dependence(TypedDict):
    """A ``dependent`` service takes timestamps from a ``server``, which is of the service ``provider``, if of any."""

    dependent: str
    server: str
    provider: str | None


class StoreClient(TypedDict):
    """The ``addresses`` of a service's nodes, those of its ``store`` if that was read, and its ``keyspace``."""

    addresses: list[str]
    store: list[str] | None
    keyspace: str | None


class FleetPlan(TypedDict):
    """What would be done with every service that is in the play."""

    services: dict[str, PlanResult]
    """0.1.0: The plan of each, by name."""
    servers: list[str]
    """0.1.0: The servers of TimeLock that the plan is for."""
    refusals: list[FindingData]
    """0.1.0: The refusals that belong to no single service."""
    reasons: list[str]
    """0.1.0: All refusals, in words."""
    refused: bool
    """0.1.0: Whether anything is refused, apart from the services that are left out."""
    left_out: list[str]
    """0.1.0: The services that are refused and skipped."""
    depends: list[Dependence]
    """0.1.0: The services that take timestamps from another one."""
    clients: dict[str, StoreClient]
    """0.1.0: The services that may share their store with others."""
    table: list[str]
    """0.1.0: The plan as lines of text."""
    diff_lines: list[str]
    """0.1.0: The changes to the configuration files, as lines of text."""
    rehearsal_lines: list[str]
    """0.3.0: Whether and when each service that is to be migrated was rehearsed."""


class Expected(TypedDict):
    """The ``outage_seconds`` by service, the ``run_seconds`` from first step to last, and ``lines`` on the run."""

    outage_seconds: dict[str, float]
    run_seconds: float | None
    lines: list[str]


class RunPlan(FleetPlan, total=False):
    """The fleet's plan as a run keeps it, in timelock_plan."""

    run_id: str
    """0.1.0: The run's name."""
    expected: Expected
    """0.2.0: How long it will take."""


def service_plans(services: Mapping[str, PlanResult]) -> dict[str, ServicePlan]:
    """The ``services`` of a fleet's plan, by name."""
    return {name: ServicePlan.of(plan) for name, plan in services.items()}
