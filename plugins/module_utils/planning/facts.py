# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The immutable facts about a service that the plan's checks take as input."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import dataclass, field
from functools import cached_property
from typing import Any, Callable

from ..bound import ACTIVE, INVALIDATED
from ..findings import Finding, build_accepted_risk_note
from ..gate.election import judge_election
from ..gate.locking import begin
from ..gate.numbers import covers, is_above
from ..gate.reconcile import get_recorded_sources, get_trusted_entry
from ..gate.recording import after_stop
from ..identity import describe_original
from ..node.files import switching
from ..playbook_command import Variable
from ..readings import Observations, Readings, StoreReading
from ..refusal import Refusal
from ..snapshot import NodeConfigSummary
from ..sources import Sources, format_timelock_source, list_namespaces
from ..stores.record import RunLockHolder
from ..timelock.servers import is_same_cluster
from .action_plan import ACCEPT, MIGRATE, RUN_ACTIONS, ActionPlan
from .nodes import HELD, TIMELOCK, Node
from .procedure import MIGRATION, Procedure, select_procedure
from .service_record import StoredRunHistory
from .service_state import (
    MISPLACED_BACKUP_CODE,
    REPAIR_BACKUP,
    REPAIR_HANDOVER,
    ServiceState,
    classify_service_between_runs,
    classify_service_mid_run,
    is_handed_over,
)
from .store_snapshot import StoreSnapshot, is_timestamp_table_empty

Findings = list[Finding]
"""The result of a check: a list of refusals and notes."""

AWAY = (
    "timelock-unreachable", "timelock-no-leader", "timelock-many-leaders", "timelock-stuck", "timelock-client-limit",
    "timelock-tls", "timelock-not-timelock",
)  # fmt: skip
"""The codes of a TimeLock that issues no timestamps."""


@dataclass(frozen=True)
class TimelockSnapshot:
    """What was read from TimeLock: why it cannot be used, its namespaces, and each queried one's next timestamp.

    ``fresh`` has a Refusal where that query failed. ``silent`` are the listed servers that do not answer, and why.
    """

    refusals: tuple[Refusal, ...]
    namespaces: Collection[str]
    fresh: Mapping[str | None, int | Refusal]
    silent: Mapping[str, str] = field(default_factory=dict)
    maybe_old: Mapping[str, str] = field(default_factory=dict)
    """The servers that answer, and have not shown a safe version, each with what it did instead."""

    @classmethod
    def from_facts(cls, facts: Mapping[str, Any]) -> TimelockSnapshot:
        servers = facts.get("silent", {}), facts.get("maybe_old", {})
        return cls(tuple(facts["refusals"]), frozenset(facts["namespaces"]), facts.get("fresh") or {}, *servers)

    def get_fresh_timestamp(self, namespace: str | None) -> int | None:
        answer = self.fresh.get(namespace)
        return answer if isinstance(answer, int) else None


@dataclass(frozen=True)
class OperatorRequest:
    """What the operator has requested for one service: the procedure, its options, and context for planning it."""

    direction: str
    servers: tuple[str, ...]
    repair: bool
    is_new: bool
    migration: str
    adopt_namespace: bool
    accept_unproven: str | None
    accept_identity: str | None
    accept_start_risk: str | None
    rename_to: str | None
    highest_issued: str | None
    take_over: str | None
    holder_gone: Callable[[RunLockHolder], bool]
    holder_lives: Callable[[RunLockHolder], bool]
    is_young: Callable[[RunLockHolder], bool]
    refuse_suspended: Callable[[RunLockHolder, str], Refusal | None]
    known_clients: tuple[str, ...]
    other_clients: Mapping[str, list[str]]
    unidentified: tuple[str, ...]
    namespaces: Mapping[str, str | None]
    """The namespace of each service of the inventory, this one included."""
    resolve: Callable[[str], list[str]]
    """The function that resolves a host name to its addresses."""
    rehearsal: str | None = None
    """WHOLE or ROLLING, if the migration is only rehearsed."""
    server_version: str | None = None
    puts_back: bool = False
    """Whether the unfinished run in this ``direction`` is to be undone by restoring the nodes."""
    starts_only: bool = False
    """Whether NEW_SERVER_LIST is only to start the nodes that are down."""
    repair_action: str | None = None
    """The one of REPAIRS that is asked for."""
    accept_jump: str | None = None
    accept_old_namespace: str | None = None
    reverse_margin: int = 0
    """How far above TimeLock's last timestamp a rollback sets the bound."""
    closes_store: bool = False
    """Whether the rehearsal is to leave the store closed."""
    limit: str = ""
    """The pattern for --limit that selects the service's nodes."""
    task_file_options: tuple[Variable, ...] = ()
    """The -e options that a printed command for the service needs: see checks/task_files.py."""
    hosts: Mapping[str, str] = field(default_factory=dict)
    """The host of each node, as the inventory has it."""

    @property
    def procedure(self) -> Procedure:
        """The requested procedure, such as a migration; if an unfinished run is to be undone, that run's procedure."""
        return select_procedure(self.direction, self.rehearsal, self.repair)

    @property
    def rolls_back_without_timelock(self) -> bool:
        """Whether a rollback is requested with TimeLock declared lost, so it cannot be asked what it has issued."""
        return self.procedure.reactivates_bound and self.highest_issued is not None

    def refuse_unless_accepted(self, refusal: Refusal) -> Finding:
        """Return the ``refusal``, or a note instead if the operator accepts missing proofs."""
        return build_accepted_risk_note(self.accept_unproven, refusal.found) if self.accept_unproven else refusal


@dataclass(frozen=True)
class ServiceFacts:
    """All that was read of one service's nodes, its store and TimeLock, with the operator's request.

    ``absent`` has the readings of further nodes, which the run goes on without.
    """

    name: str
    nodes: tuple[Node, ...]
    store: StoreSnapshot
    timelock: TimelockSnapshot
    request: OperatorRequest
    absent: Readings = field(default_factory=dict)
    confirmed_down: tuple[str, ...] = ()
    """The nodes that the operator has confirmed to be down, in place of a proof: see confirmation.py."""
    confirmed_client: str | None = None
    """The name of the unknown client that has moved the bound, if the operator has confirmed it to be down."""
    confirmed_hosts: tuple[str, ...] = ()
    """The hosts of Cassandra that cannot be checked, and for which the operator vouches."""

    @cached_property
    def record(self) -> StoredRunHistory:
        return StoredRunHistory(self.store.get("record") or {})

    @cached_property
    def state(self) -> ServiceState:
        """The service's migration state, computed from its record, its store and its nodes' files."""
        if self.record.has_unfinished_run:
            return classify_service_mid_run(self.record.procedure, self.store_state, self.was_handed_over)
        return classify_service_between_runs(
            self.store_state,
            self.is_fully_on_timelock,
            self.required_repair_kind,
            [node.mode for node in self.nodes],
            self.embedded_node_names,
        )

    @cached_property
    def was_handed_over(self) -> bool:
        """Whether a run has finished a migration from the bound at which the store is invalidated."""
        return is_handed_over(self.store_state, self.store.get("backup"), self.store.get("bound"), self.record)

    @property
    def is_fully_on_timelock(self) -> bool:
        """Whether the service is on TimeLock with no node held, whoever has brought it there."""
        has_moved = self.is_bound_invalidated and not self.record.has_unfinished_run and self.all_configs_use_timelock
        return has_moved or (self.store_state is not None and self.never_had_timestamp_table)

    @cached_property
    def workloads_with_reverted_config(self) -> list[str]:
        """The names of a migrated service's workloads to which a deployment has given an embedded file again.

        No pod can have had a timestamp with that file.
        """
        is_migrated = self.was_handed_over and not self.state.is_rolling_back_or_renaming
        return [node.name for node in self.readable_nodes if is_migrated and node.has_old_file_deployed]

    @cached_property
    def store_reading(self) -> StoreReading:
        return StoreReading.from_result(self.store)

    @cached_property
    def readings(self) -> Readings:
        """What the gate gets to know of each node of the inventory."""
        return {**{node.name: node.reading for node in self.nodes}, **self.absent}

    @cached_property
    def sources(self) -> Sources:
        """The record of the nodes with which the gate would let a run begin now."""
        seen = Observations(self.readings, confirmed_down=self.confirmed_down, repairs=bool(self.request.repair_action))
        return begin(
            self.store_reading, seen, not self.record.document.get("servers") or self.uses_recorded_timelock_cluster
        )

    def is_restored_by(self, action_plan: ActionPlan) -> bool:
        """Return whether the run only gives nodes their previous files: on request, or because it cannot go on."""
        return self.request.puts_back or action_plan.only_back

    def can_wait(self, action_plan: ActionPlan) -> bool:
        """Return whether the run can be put off, so that the plan refuses it for any sign of danger or missing proof.

        A run that brings a service back cannot. It is refused only for what would make its own starts unsafe.
        """
        if action_plan.todo not in RUN_ACTIONS:
            return False
        if self.request.repair_action:
            return self.request.repair_action == ACCEPT and self.serves_on_moved_store
        if self.is_restored_by(action_plan) or self.request.starts_only:
            return False
        if self.state is ServiceState.MIGRATED and action_plan.todo == MIGRATE:
            return False  # All that is left to do is to bring nodes up on TimeLock.
        if not self.is_in_between:
            return True
        # Until a node may have used TimeLock, an abort brings the service back.
        return self.state is ServiceState.MIGRATING and not list_namespaces(self.sources.used)

    @property
    def serves_on_moved_store(self) -> bool:
        """Whether a node serves, and the store is another than that of the last run, but has that run on record."""
        recorded = self.record.document.get("identity")
        if self.store_state is None or not recorded or self.store_reading.count_lost_runs(self.readings):
            return False
        return bool(describe_original(recorded, self.store["identity"])) and any(node.serves for node in self.nodes)

    def demand_proof(self, action_plan: ActionPlan, missing: Refusal) -> Findings:
        """Return the refusal for a ``missing`` proof if the run can wait. The operator's reason makes a note of it."""
        return [self.request.refuse_unless_accepted(missing)] if self.can_wait(action_plan) else []

    def foresee_stop(self, names: Collection[str]) -> Sources:
        """Return ``sources`` as they will be once a run has proved these nodes stopped."""
        return after_stop(self.sources, self.store_reading, self.readings, names)

    @cached_property
    def trusted_node_sources_record(self) -> Mapping[str, Any]:
        """The record's entry ``sides``; empty if it is missing or may be stale."""
        return get_trusted_entry(self.store_reading, self.readings)

    @cached_property
    def recorded_timestamp_sources(self) -> Mapping[str, str]:
        """Each node's timestamp source according to the record alone. ``sources`` adds what was read."""
        sources = get_recorded_sources(self.store_reading, self.trusted_node_sources_record)
        return {name: source for name, source in sources.items() if name not in self.nodes_dropped_from_record}

    @cached_property
    def nodes_dropped_from_record(self) -> list[str]:
        """The nodes to remove from the service's record: they are unreadable, and the operator declared them down."""
        return [name for name in self.confirmed_down if name not in (*self.node_names, *self.absent)]

    @cached_property
    def absent_node_blocks_undo(self) -> bool:
        """Whether an unreachable node that may still use TimeLock blocks an unfinished rollback or undo of a rename.

        The node is absent, and may use the namespace that the run is leaving. The run has then let no node start
        elsewhere, so the service can give up the undoing, and join that node on that namespace.
        """
        document = self.record.document
        renames_back = self.state is ServiceState.RENAMING and document.get("renames_back")
        is_undoing = self.state is ServiceState.ROLLING_BACK or renames_back
        if not is_undoing or not self.is_bound_invalidated or document.get("highest_issued"):
            return False
        present = [node.name for node in self.nodes if not node.is_absent]
        of_absent = [source for name, source in self.recorded_timestamp_sources.items() if name not in present]
        return format_timelock_source(document["namespace"]) in of_absent

    @property
    def request_abandons_blocked_undo(self) -> bool:
        """Whether the operator asks to give up a rollback, or the undo of a rename, that an unreachable node blocks.

        It then takes the service to the namespace that the unfinished run was leaving.
        """
        migrates = self.request.procedure is MIGRATION
        is_asked = migrates if self.state is ServiceState.ROLLING_BACK else self.requests_undo_of_rename
        return self.absent_node_blocks_undo and is_asked

    @cached_property
    def node_names(self) -> list[str]:
        return [node.name for node in self.nodes]

    @property
    def replica_count(self) -> int:
        return sum(node.replicas for node in self.nodes) + len(self.absent)

    @property
    def quorum(self) -> int:
        """The number of nodes that must be up before one leads and issues timestamps; all nodes if unknown."""
        quorum = max(node.config.get("quorum", 1) or self.replica_count for node in self.nodes)
        if quorum > 1 or self.embedded_node_names or self.has_node_that_leads_alone:
            return quorum
        # A rollback is weighed by the kept leader block. Without one, it needs a majority at least.
        kept = max((block.quorum for node in self.readable_nodes if (block := node.voter.block)), default=0)
        return kept or self.replica_count // 2 + 1

    @property
    def has_node_that_leads_alone(self) -> bool:
        """Whether a node has, or has kept, an embedded file with which it asks no other node."""
        nodes = [node for node in self.readable_nodes if node.own_mode != TIMELOCK or node.config["former"]]
        return any(node.voter.leads_alone for node in nodes)

    @cached_property
    def embedded_clients(self) -> list[Node]:
        """The nodes with an embedded file for the store that was read. One that is listed twice counts once.

        The plan refuses such an inventory, and one that mixes two services, for what it is.
        """
        distinct: dict[str, Node] = {}
        for node in self.readable_nodes:
            identity = node.workload.get("uid") if node.workload else node.probe.get("same_file")
            if node.own_mode != TIMELOCK and node.config["shared"]["kvs"] == self.config["shared"]["kvs"]:
                distinct.setdefault(identity or node.name, node)
        return list(distinct.values())

    @cached_property
    def split_of_embedded_nodes(self) -> str:
        """Why one election does not cover the nodes that run embedded, or that anybody may start so; else empty."""
        voters = [
            node.voter._replace(
                processes=node.issuing_processes,
                spare=0 if node.mode == HELD else max(node.replicas - node.issuing_processes, 0),
            )
            for node in self.embedded_clients
            if self.is_bound_live
        ]
        return judge_election(voters).split

    @property
    def awaited_node_names(self) -> list[str]:
        """The nodes that are confirmed to be down and are still in the group, so that they may come back."""
        return [name for name in self.nodes_dropped_from_record if name in self.request.hosts]

    @cached_property
    def readable_nodes(self) -> list[Node]:
        """The nodes whose configuration was read."""
        return [node for node in self.nodes if node.config]

    @property
    def all_nodes_readable(self) -> bool:
        """Whether the configuration of every node was read."""
        return len(self.readable_nodes) == len(self.nodes)

    @property
    def is_down(self) -> bool:
        """Whether every node was inspected, and none serves."""
        return all(node.is_down and not node.workload.get("ready") for node in self.nodes)

    @property
    def config(self) -> NodeConfigSummary:
        """The configuration of the first node that was read."""
        return self.readable_nodes[0].config if self.readable_nodes else {}

    @property
    def namespace(self) -> str | None:
        return self.config.get("namespace")

    @property
    def fresh_timestamp(self) -> int | None:
        """The next timestamp of the service's namespace, if TimeLock was asked and gave one."""
        return self.timelock.get_fresh_timestamp(self.namespace)

    @property
    def store_state(self) -> str | None:
        """The state of the store's timestamp bound, such as active or invalidated; None if it could not be read."""
        return self.store.get("state")

    @property
    def is_bound_invalidated(self) -> bool:
        return self.store_state == INVALIDATED

    @property
    def is_bound_live(self) -> bool:
        """Whether embedded nodes can use the store's timestamp bound."""
        return self.store_state == ACTIVE or bool(self.store.get("guarded"))

    @property
    def requires_healthy_nodes(self) -> bool:
        """Whether the plan requires every node to serve before the run.

        Health proves nothing, so only a migration that has not begun asks for it.
        """
        return not (self.request.procedure.leaves_namespace or self.is_in_between or self.request.repair_action)

    @cached_property
    def broken_node_names(self) -> list[str]:
        """The nodes that a migration which has not begun would hold and not start, since they are confirmed down."""
        may_stay = self.requires_healthy_nodes and self.is_bound_live and any(node.serves for node in self.nodes)
        return [node.name for node in self.nodes if may_stay and node.name in self.confirmed_down and not node.workload]

    @property
    def is_in_between(self) -> bool:
        """Whether the service has an unfinished run, or is migrated but still has nodes to switch to TimeLock."""
        return self.record.has_unfinished_run or self.migrates_remaining_nodes

    @cached_property
    def migrates_remaining_nodes(self) -> bool:
        """Whether the request is to migrate further nodes of a service that a finished run has left on TimeLock."""
        record, fresh = self.record, self.store_reading.get_recorded("fresh")
        # Unlike was_handed_over, this also holds for a store that has no number to compare with.
        has_ended = self.is_bound_invalidated and is_above(fresh, self.store.get("backup") or 0)
        is_migrated = has_ended and not (record.has_unfinished_run or record.last_run_ended_embedded)
        return self.request.procedure.starts_embedded and is_migrated and bool(self.embedded_node_names or self.absent)

    @cached_property
    def timelock_node_names(self) -> list[str]:
        """The names of the nodes whose current configuration file is for TimeLock."""
        return [node.name for node in self.readable_nodes if node.mode == TIMELOCK]

    @cached_property
    def embedded_node_names(self) -> list[str]:
        """The names of the nodes that are configured for embedded timestamps.

        A held node is judged by its saved original configuration.
        """
        return [node.name for node in self.readable_nodes if node.own_mode != TIMELOCK]

    @property
    def all_configs_use_timelock(self) -> bool:
        """Whether at least one configuration was read, and all that were read are for TimeLock."""
        return {node.mode for node in self.readable_nodes} == {TIMELOCK}

    @cached_property
    def never_had_timestamp_table(self) -> bool:
        """Whether the service began on TimeLock, and its client has never created a timestamp table in the store.

        On PostgreSQL a client creates none before 0.253.2, or if it used to take timestamps from another service.
        """
        absent = self.store.get("code") == "bound-absent" and not self.store["empty_table"]
        unknown = not self.request.procedure.leaves_namespace and not self.record.document.get("namespace")
        listed = self.namespace in self.timelock.namespaces
        return absent and unknown and listed and self.all_nodes_readable and self.all_configs_use_timelock

    @cached_property
    def required_repair_kind(self) -> str | None:
        """The kind of repair that a half-done manual migration needs: REPAIR_BACKUP, REPAIR_HANDOVER or None.

        An unfinished repair keeps its recorded kind.

        A service does not count as half migrated if a run has brought it to TimeLock and no later run took it back. Nor
        does it if its clients recorded timestamps above the backup, since those came from TimeLock.
        """
        store, record = self.store, self.record
        if self.store_state is None or not (self.all_nodes_readable or self.request.repair):
            return None
        if record.has_unfinished_run and record.document.get("repair"):
            return record.document.get("repair")
        if store["code"] == MISPLACED_BACKUP_CODE:
            return REPAIR_BACKUP
        if not self.is_bound_invalidated or store["code"]:
            return None
        if not all(covers(store["backup"] or 0, witness) for witness in self.store_reading.witnesses):
            return None
        switched = any(node.mode == TIMELOCK for node in self.readable_nodes)
        return REPAIR_HANDOVER if not switched and self.no_run_left_it_on_timelock else None

    @cached_property
    def never_ran_embedded(self) -> bool:
        """Whether the store looks as if its client never had an embedded timestamp service.

        An unfinished rollback or rename can have begun on such a store only if that was true.
        """
        elsewhere = self.state.is_rolling_back_or_renaming
        return (
            is_timestamp_table_empty(self.store) and (self.is_fully_on_timelock or elsewhere)
        ) or self.never_had_timestamp_table

    @cached_property
    def no_run_left_it_on_timelock(self) -> bool:
        """Whether, as far as is known, no run has migrated the service to TimeLock and left it there.

        The evidence is the record and the last change to each node's file.
        """
        left_embedded = self.record.last_run_ended_embedded
        if self.record.document.get("namespace") and not left_embedded:
            return False
        unused = (None, switching.REVERSED, switching.PUT_BACK) if left_embedded else (None,)
        return all(node.switched.get("how") in unused for node in self.readable_nodes)

    @cached_property
    def uses_recorded_timelock_cluster(self) -> bool:
        """Whether the TimeLock cluster in the service's record is the one that the inventory lists."""
        return is_same_cluster(self.record.document.get("servers") or [], self.request.servers, self.request.resolve)

    @property
    def why_timelock_is_away(self) -> str | None:
        """Why TimeLock cannot tell what it has issued to the service; None if nothing says that it cannot."""
        answer = self.timelock.fresh.get(self.namespace)
        refusals = [*self.timelock.refusals, *([answer] if isinstance(answer, Refusal) and answer.code in AWAY else [])]
        lacks_namespace = self.namespace not in self.timelock.namespaces
        return (
            refusals[0].found
            if refusals
            else f"TimeLock has no namespace {self.namespace}."
            if lacks_namespace
            else None
        )

    @property
    def recorded_highest_issued(self) -> str | None:
        """The number with which an unfinished rollback began, in place of a lost TimeLock's highest timestamp."""
        number = self.record.document.get("highest_issued")
        return str(number) if number and self.state is ServiceState.ROLLING_BACK else None

    @cached_property
    def blocking_lock_holder(self) -> RunLockHolder | None:
        """The holder of the service's lock, if it blocks this run."""
        return self.record.find_blocking_lock_holder(self.request.take_over, self.request.holder_gone)

    @property
    def is_locked_by_live_run(self) -> bool:
        """Whether another run, which is presumed to be still running, holds the service's lock.

        A run on another controller cannot be checked, so it counts as alive while its lock is recent.
        """
        return self.blocking_lock_holder is not None and self.request.is_young(self.blocking_lock_holder)

    @cached_property
    def unfinished_rename_target(self) -> str | None:
        """The target namespace of an unfinished rename."""
        return self.record.document.get("rename_to") if self.state is ServiceState.RENAMING else None

    @cached_property
    def renamed_node_names(self) -> list[str]:
        """The names of the nodes that already have the target namespace of an unfinished rename."""
        return [node.name for node in self.readable_nodes if node.namespace == self.unfinished_rename_target]

    @cached_property
    def is_rename_target_fast_forwarded(self) -> bool:
        """Whether the new namespace of an unfinished rename is known to be fast-forwarded above the old one."""
        entry = self.store_reading.entry
        on_record = entry.get("open"), *entry.get("nodes", {}).values()
        is_on_record = format_timelock_source(self.unfinished_rename_target) in on_record
        is_known = self.renamed_node_names or self.record.document.get("renames_back") or is_on_record
        return self.unfinished_rename_target is not None and bool(is_known)

    @cached_property
    def may_have_used_rename_target(self) -> bool:
        """Whether any node may have used the new namespace of an unfinished rename, even a node that has since left."""
        target = self.unfinished_rename_target
        return bool(target) and (
            self.is_rename_target_fast_forwarded or format_timelock_source(target) in self.sources.used
        )

    @property
    def requests_undo_of_rename(self) -> bool:
        """Whether the request is to undo an unfinished rename, by a rename to the namespace that it was leaving.

        Only a namespace that was fast-forwarded above the other one can be left.
        """
        document = self.record.document
        asked = self.request.procedure.enters_new_namespace and self.request.rename_to == document.get("renamed_from")
        return (
            asked
            and self.is_rename_target_fast_forwarded
            and (self.absent_node_blocks_undo or not document.get("renames_back"))
        )

    @cached_property
    def store_lost_invalidation(self) -> bool:
        """Whether the store has lost an unfinished migration's invalidation of its bound, with nodes on TimeLock.

        It has the bound from before again: a failover has lost the later writes, or an older copy was restored. No node
        that could use the store runs.
        """
        ts = self.record.recorded_timestamps.get("bound") if self.record.unfinished_direction == MIGRATE else None
        if (
            ts is None
            or int(ts) != self.store.get("bound")
            or not (self.all_nodes_readable and self.timelock_node_names)
        ):
            return False
        return not any(node.running for node in self.nodes if node.mode != TIMELOCK)
