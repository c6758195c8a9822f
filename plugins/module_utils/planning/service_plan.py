# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Defines the plan of one service and the plan of the whole fleet. Neither holds a secret.

Ansible and the journal carry a service's plan as a dictionary: ``ServicePlan.result`` makes that, and
``ServicePlan.from_result`` reads it. A field's sentence begins with the release that brought it.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any, Literal, NamedTuple, TypedDict, Union

from ..findings import Finding, FindingData
from ..identity import Identity
from ..playbook_command import Option, format_words
from ..readings import KnownNumbers
from ..run.journal_line import IssuedTimestampEvidence
from ..snapshot import ConfigSharingWorkload
from ..stored_command import read_options
from ..stores.clients.sessions import View
from ..stores.record import FenceOldAndNewLogins, FlatHandoverRecord, RecordedRunState, RehearsalTimings, TaskFiles
from ..stores.session_names import StoreSession, TableLockHolder
from .action_plan import REFUSED
from .next_advice import STATUS_COMMAND, NextCommandAdvice
from .old_texts import classify_legacy_note_text
from .procedure import Procedure, get_procedure
from .service_record import StoredRunHistory
from .service_state import ServiceState, classify_service_between_runs, classify_service_mid_run, is_handed_over

EMPTY_DICT: Any = {}
"""The default of a field that is a dictionary."""

PlanResult = Mapping[str, object]
"""A ServicePlan as a dictionary."""


class NodeVisibility(TypedDict):
    """Which probes currently see a node: the ``process`` probe, and the store's list of database ``sessions``."""

    process: bool
    sessions: bool


BlockingSessions = Mapping[Literal["sessions", "locks"], Sequence[Union[StoreSession, TableLockHolder]]]
"""The PostgreSQL sessions that block a run: those of other clients, and those with locks on the timestamp table."""


class ServicePlan(NamedTuple):
    """What was read of one service, and what a run would do with it."""

    service: str = ""
    """0.1.0: The service's name in the inventory."""
    number: int = 0
    """0.1.0: The service's position among the services of the plan, from 0."""
    namespace: str | None = None
    """0.1.0: The service's namespace; for a rename, the new one."""
    version: str | None = None
    """0.1.0: The version of the service's AtlasDB client; None if no configuration was read."""
    limit: str = ""
    """0.5.0: The pattern for --limit that selects the service's nodes."""
    refusals: Sequence[FindingData] = ()
    """0.1.0: The reasons why no run may work on the service."""
    drifted: Sequence[FindingData] = ()
    """0.1.0: The problems of the service that refuse no run."""
    notes: Sequence[str] = ()
    """0.1.0: The texts of the findings that the plan has accepted."""
    note_kinds: Sequence[FindingData] = ()
    """0.6.0: The ``kind`` of each of the ``notes``, and what it ``concerns``."""

    # The nodes, as they were read.
    nodes: Sequence[str] = ()
    """0.1.0: The names of the nodes, in the group's order."""
    coordinator: str = ""
    """0.1.0: The first node, which acts for the service."""
    modes: Mapping[str, str | None] = EMPTY_DICT
    """0.1.0: Where each node takes its timestamps from, by its current file; None if that was not read."""
    embedded: Sequence[str] | None = None
    """0.1.0: The nodes whose own file is for embedded timestamps."""
    renamed: Sequence[str] = ()
    """0.1.0: The nodes that already have the new namespace of an unfinished rename."""
    up: Mapping[str, bool | None] = EMPTY_DICT
    """0.1.0: Whether each node runs and is healthy; None if it could not be inspected."""
    digests: Mapping[str, str | None] = EMPTY_DICT
    """0.1.0: The digest of each node's configuration files."""
    addresses: Sequence[str] = ()
    """0.1.0: The nodes' addresses, if the store may be shared with other services."""
    held_since: Mapping[str, str] = EMPTY_DICT
    """0.2.0: When the hold was placed on each node that is held and down."""
    down: bool = False
    """0.3.0: Whether all nodes were inspected, and none serves."""
    start_commands: Mapping[str, str | None] = EMPTY_DICT
    """0.3.0: The command that starts each node by hand."""
    used_servers: Mapping[str, Sequence[str]] = EMPTY_DICT
    """0.3.0: The servers of TimeLock in the file of each node that has some."""
    has_served: bool = True
    """0.3.0: Whether a node is known to have served on TimeLock since the bound was last used."""
    node_states: Mapping[str, Mapping[str, Any]] = EMPTY_DICT
    """0.4.0: The fields of each node's node_state.NodeState."""
    unset_probes: Mapping[str, Sequence[str]] = EMPTY_DICT
    """1.2.0: For each setting by which a run tells that a node serves, the nodes that lack it."""
    shares_with: Sequence[str] = ()
    """0.4.0: The services that have another block in a runtime file of these nodes."""
    own_digests: Mapping[str, str | None] = EMPTY_DICT
    """0.4.0: As ``digests``, but without other services' blocks and a template's comments."""
    from_template: bool = False
    """0.4.0: Whether each node's new file comes from a template."""
    sides: Mapping[str, str] = EMPTY_DICT
    """0.5.0: The timestamp source that each node may be using: see timestamp_sources.py."""
    accounted_for: Sequence[str] = ()
    """0.5.0: The nodes that need no new proof: they are recorded as held and stopped, or can only use the target."""
    absent: Sequence[str] = ()
    """0.5.0: The nodes that cannot be reached or written to, and that an unfinished run goes on without."""
    unlisted: Sequence[str] = ()
    """0.6.0: Further nodes that may take timestamps: they are on record, and not in the inventory."""
    confirmed_client: str | None = None
    """1.1.0: The unknown client that the operator has confirmed to be down."""
    confirmed_hosts: Sequence[str] = ()
    """1.1.0: The hosts of Cassandra that cannot be checked, and for which the operator vouches."""
    confirmed_down: Sequence[str] = ()
    """0.6.0: The nodes that the operator has confirmed to be down. One that was not read is not among ``nodes``."""
    may_be_renamed: bool = False
    """0.6.0: Whether any node may have used the new namespace of an unfinished rename."""

    # The store, its record and its clients.
    store: str | None = None
    """0.1.0: The state of the bound; None if the store was not read."""
    bound: int | None = None
    """0.1.0: The live bound."""
    backup: int | None = None
    """0.1.0: The copy of the bound that was saved when the bound was invalidated."""
    is_store_closed: bool = False
    """1.2.0: Whether the bound is live, and the store is closed to AtlasDB's own migration."""
    live: bool = False
    """0.1.0: Whether embedded nodes can use the bound."""
    identity: Identity = EMPTY_DICT
    """0.1.0: What tells this store from every other."""
    corroboration: Sequence[IssuedTimestampEvidence] = ()
    """0.1.0: The other timestamps in the store."""
    trust: str | None = None
    """0.1.0: How the store's certificate is verified; None if no configuration says where the store is."""
    record: FlatHandoverRecord | None = None
    """0.1.0: The record of earlier runs."""
    resuming: bool = False
    """0.1.0: Whether an unfinished run is on record."""
    own_begun: bool = False
    """0.1.0: Whether the unfinished run has started a node that may invalidate the store itself at any time."""
    view: View = EMPTY_DICT
    """0.1.0: How the sessions at the store are observed."""
    proofs: Mapping[str, NodeVisibility] = EMPTY_DICT
    """0.1.0: Which probes see each node now."""
    sessions_seen: Sequence[str] = ()
    """0.1.0: The nodes that have a session at the store, or had one before a run stopped them."""
    known_clients: Sequence[str] = ()
    """0.1.0: The addresses of clients that are known or accepted not to be the service's."""
    use_unseen: str | None = None
    """0.2.0: Why the plan could not confirm that the running service writes to this store."""
    in_the_way: BlockingSessions = EMPTY_DICT
    """0.3.0: The database sessions and locks that must end before the nodes are stopped."""
    rehearsed: RehearsalTimings | None = None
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
    """0.1.0: The procedure that the run would perform, or why there is none."""
    migration: str = ""
    """0.1.0: Who invalidates the store: "manual" is a run, and "automated" the client."""
    nodes_to_stop: Sequence[str] = ()
    """0.1.0: The nodes that the run holds and stops."""
    in_place: Sequence[str] = ()
    """0.6.0: The workloads that get their file for TimeLock back without a stop."""
    siblings: Mapping[str, list[ConfigSharingWorkload]] = EMPTY_DICT
    """0.6.0: For each workload, the service's other workloads that mount its file."""
    diffs: Mapping[str, str] = EMPTY_DICT
    """0.1.0: The change to the files of each node that gets new ones."""
    fence: FenceOldAndNewLogins | None = None
    """0.1.0: The fence that the run puts up, or else the one on record."""
    repair: str | None = None
    """0.1.0: What a migration by hand still needs: see checks/manual_migration.py."""
    repairing: str | None = None
    """0.1.0: The same as ``repair``, if the run is asked to repair."""
    renamed_from: str | None = None
    """0.1.0: The namespace that a rename leaves."""
    highest_issued: str | None = None
    """0.1.0: The number that stands for the highest timestamp of a lost TimeLock."""
    highest_proved: bool = False
    """0.1.0: Whether ``highest_issued`` is proved, since no node was ever on TimeLock."""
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
    next: NextCommandAdvice = NextCommandAdvice(do=STATUS_COMMAND)
    """0.4.0: What to type next. The plan in the journal of an earlier release does not say, but the status will."""
    choice: Mapping[str, Any] | None = None
    """0.5.0: The fields of resume_abort.Choice, if resume.yml or abort.yml has something to do."""
    nodes_left_out: Mapping[str, dict[str, Any]] = EMPTY_DICT
    """0.5.0: The nodes that the run will not start, each with the reason as the result of a failed task."""
    nodes_staying_down: Sequence[str] = ()
    """1.2.0: The nodes that are known not to serve after the run, if there is one."""
    only_back: bool = False
    """0.5.0: Whether a node that is left out cannot be proved stopped, so that the run can only restore the others."""
    is_open: bool = False
    """0.5.0: Whether the unfinished run has taken all proofs that let nodes start on its target, and they still hold.
    """
    turns_around: bool = False
    """0.6.0: Whether the run abandons a rollback or a rename back that waits for an absent node."""
    task_files: TaskFiles = EMPTY_DICT
    """0.6.0: The hooks and the clean-up that the run has."""
    task_file_options: tuple[Option, ...] = ()
    """0.6.0: The -e options that give a printed command the ``task_files``, and those of the unfinished run."""
    quorum: int = 1
    """0.5.0: How many nodes it takes for the run to go on."""
    has_left_source: bool = False
    """1.0.0: Whether an unfinished run has gone so far that a failure of this one is not to restore the nodes."""
    repair_action: str | None = None
    """1.1.0: The repair that timelock_repair_action asks for."""
    repair_intent: RecordedRunState = EMPTY_DICT
    """1.1.0: What that repair records with its lock."""
    closes_store: bool = False
    """1.1.0: Whether this rehearsal closes the store, or an earlier one may have."""
    drops_namespace: bool = False
    """1.2.0: Whether this rehearsal removes the namespace from the record, which may be another installation's."""
    is_punch_unread: bool = False
    """2.0.0: Whether the table _punch could not be read."""

    @classmethod
    def from_result(cls, plan: Mapping[str, Any] | None) -> ServicePlan:
        """Build a service's plan from its dictionary, with defaults for keys that are missing or null.

        Keys are missing if a service has failed before it was planned again, or if an earlier release planned it.
        """
        given = (plan or {}).items()
        fields = {key: value for key, value in given if key in _SERVICE_PLAN_FIELDS and value is not None}
        if advice := fields.pop("next", None):
            fields["next"] = NextCommandAdvice.from_result(advice)
        fields["task_file_options"] = read_options(fields.get("task_file_options", ""))
        return cls(**fields)

    def result(self) -> PlanResult:
        """Return the plan as the dictionary that fleet_plan returns, with null for what was not read."""
        unread = {"identity": self.identity or None, "view": self.view or None}
        unset = {
            "start_first": not self.start_first,
            "renames_back": self.renames_back is None,
            "drops_namespace": not self.drops_namespace,
        }
        # Since 0.6.0 this text can be appended to a command, so each option begins with a blank.
        task_file_options = "".join(f" {format_words([option])}" for option in self.task_file_options)
        as_text = {"next": self.next.result(), "task_file_options": task_file_options}
        return {key: value for key, value in {**self._asdict(), **unread, **as_text}.items() if not unset.get(key)}

    def copy_as_refused(self, refusals: Sequence[FindingData]) -> ServicePlan:
        """Return a copy of the plan that is marked as refused, with these ``refusals`` in place of its own."""
        return self._replace(todo=REFUSED, refusals=refusals, diffs={})

    def copy_with_notes(self, notes: Sequence[Finding]) -> ServicePlan:
        """Return a copy of the plan with these ``notes`` in place of its own."""
        kinds: list[FindingData] = [{"kind": finding.kind.value, "concerns": finding.concerns} for finding in notes]
        return self._replace(notes=[finding.found for finding in notes], note_kinds=kinds)

    @property
    def notes_as_findings(self) -> list[Finding]:
        """The plan's notes as Finding objects, each with its kind."""
        if not self.note_kinds:
            return [classify_legacy_note_text(text) for text in self.notes]
        return [Finding.from_data({**data, "found": text}) for text, data in zip(self.notes, self.note_kinds)]

    @property
    def confirmations(self) -> list[str]:
        """The names in timelock_confirmed_down on which this plan rests."""
        return [*self.confirmed_down, *filter(None, [self.confirmed_client]), *self.confirmed_hosts]

    @property
    def broken_nodes(self) -> list[str]:
        """The nodes that a migration leaves held, and is complete without, since they are confirmed to be down."""
        left_out = self.nodes_left_out if self.procedure.starts_embedded else ()
        return [name for name in left_out if name in self.confirmed_down and name not in self.absent]

    @property
    def known_numbers(self) -> KnownNumbers:
        """The numbers that the store and its record showed when the plan was made."""
        store = {"state": self.store, "bound": self.bound, "backup": self.backup, "corroboration": self.corroboration}
        return KnownNumbers.from_result(store, self.record)

    @property
    def numbers_of_left_namespace(self) -> KnownNumbers:
        """Those that show how far the present namespace has counted. Renamed nodes punch with the new one's."""
        return self.known_numbers.without_punches() if self.renamed else self.known_numbers

    @property
    def procedure(self) -> Procedure:
        """The procedure, such as a migration or a rollback, that the plan would perform."""
        return get_procedure(self.todo)

    @property
    def state(self) -> ServiceState:
        """The service's migration state at the time when the plan was made."""
        if self.resuming:
            record = StoredRunHistory(self.record or {})
            was_handed_over = is_handed_over(self.store, self.backup, self.bound, record)
            return classify_service_mid_run(record.procedure, self.store, was_handed_over)
        return classify_service_between_runs(
            self.store, self.migrated, self.repair, [*self.modes.values()], self.embedded or ()
        )

    @property
    def refusals_and_drift_findings(self) -> list[FindingData]:
        """All problems found with the service: first those that block a run, then the drift that does not."""
        return [*self.refusals, *self.drifted]


_SERVICE_PLAN_FIELDS = frozenset(ServicePlan._fields)


class ServiceTimestampDependency(TypedDict):
    """A dependency between services: the ``dependent`` one takes its timestamps from another one's ``server``.

    ``provider`` is the service to which that server belongs, if any is known.
    """

    dependent: str
    server: str
    provider: str | None


class StoreClientAddresses(TypedDict):
    """The ``addresses`` of a service's nodes, those of its ``store`` if that was read, and its ``keyspace``."""

    addresses: list[str]
    store: list[str] | None
    keyspace: str | None


class FleetPlan(TypedDict):
    """The plan of the whole fleet: what a run would do with every service that is in the play."""

    services: dict[str, PlanResult]
    """0.1.0: The plan of each service, by name."""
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
    depends: list[ServiceTimestampDependency]
    """0.1.0: The services that take timestamps from another one."""
    clients: dict[str, StoreClientAddresses]
    """0.1.0: The services that may share their store with others."""
    table: list[str]
    """0.1.0: The plan as lines of text."""
    unchecked: Sequence[Mapping[str, object]]
    """1.2.0: What is not checked: see UncheckedInFleet in outputs/unchecked.py."""
    diff_lines: list[str]
    """0.1.0: The changes to the configuration files, as lines of text."""
    rehearsal_lines: list[str]
    """0.3.0: Whether and when each service that is to be migrated was rehearsed."""


class ExpectedDurations(TypedDict):
    """A run's estimated durations: ``outage_seconds`` by service, ``run_seconds`` in all, and ``lines`` to print.

    ``run_seconds`` counts from the first step to the last.
    """

    outage_seconds: dict[str, float]
    run_seconds: float | None
    lines: list[str]


class RunPlan(FleetPlan, total=False):
    """The fleet's plan as a run keeps it, in timelock_plan."""

    run_id: str
    """0.1.0: The run's name."""
    expected: ExpectedDurations
    """0.2.0: How long the run will take."""


def parse_service_plans(services: Mapping[str, PlanResult]) -> dict[str, ServicePlan]:
    """Convert the ``services`` of a fleet's plan from dictionaries to ServicePlan objects, by name."""
    return {name: ServicePlan.from_result(plan) for name, plan in services.items()}
