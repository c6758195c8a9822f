# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Works out which timestamp source each node may be using, and when a run can go on without an unreachable node.

A run writes a node's source into the record *before* it lets that node start there, and HELD once it has proved the
node stopped. So the record speaks for a node that is absent.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import replace

from ..bound import ACTIVE
from ..refusal import Refusal
from .action_plan import RUN_ACTIONS, ActionPlan
from .ansible_errors import refuse_failed_or_unreachable_host
from .checks.node_checks import check_nodes_ready
from .checks.reach_checks import check_nodes_reach_timelock
from .checks.record_checks import check_no_other_unfinished_run
from .facts import ServiceFacts
from .nodes import HELD, NOT_WRITABLE, TIMELOCK, Node
from .service_state import BoundHandoverEvidence, MigrationCompleteness, ServiceState
from .starts import EMBEDDED, UNKNOWN, NodeStartFacts, decide_nodes_to_start, format_timelock_source


def get_configured_source(node: Node) -> str:
    """Return the timestamp source that a node's own configuration names: EMBEDDED, or a TimeLock namespace."""
    return format_timelock_source(node.namespace) if node.own_mode == TIMELOCK else EMBEDDED


def get_target_source(service: ServiceFacts) -> str:
    """Return the timestamp source to which the requested procedure takes the service."""
    request = service.request
    if request.procedure.ends_embedded:
        return EMBEDDED
    return format_timelock_source(request.rename_to if request.procedure.enters_new_namespace else service.namespace)


def get_original_source(service: ServiceFacts) -> str | None:
    """Return the timestamp source used before the unfinished run, or None if nodes may no longer start on it."""
    record = service.record
    if service.state.is_migrating:
        return EMBEDDED if service.state is ServiceState.MIGRATING and not record.client_may_self_migrate else None
    is_untouched = (
        record.has_unfinished_run and service.is_bound_invalidated and not service.may_have_used_rename_target
    )
    return format_timelock_source(record.document.get("namespace")) if is_untouched else None


def find_node_timestamp_sources(service: ServiceFacts) -> dict[str, str]:
    """Return the timestamp source that each node may be using now, for the nodes in the inventory and in the record.

    Nodes on record count whether they were read or not.

    Only the record knows what a held node was told, and may still obey.
    """
    sources = {
        name: _infer_source_from_record(service, name)
        for name in service.recorded_timestamp_sources
        if name not in service.node_names
    }
    sources.update({node.name: _infer_current_source(service, node) for node in service.nodes})
    # A timestamp source names no cluster. The same namespace of another one has a counter of its own.
    if service.record.document.get("servers") and not service.uses_recorded_timelock_cluster:
        return {name: source if source in (HELD, EMBEDDED) else UNKNOWN for name, source in sources.items()}
    return sources


def _infer_source_from_record(service: ServiceFacts, name: str) -> str:
    record = service.record
    if name not in service.recorded_timestamp_sources or (
        record.last_run_ended_embedded and service.is_bound_invalidated
    ):
        return UNKNOWN
    # Once a run has ended, anybody may give a node that it has left behind the file of the others, and start it.
    is_left_behind = service.recorded_timestamp_sources[name] in (HELD, EMBEDDED) and not record.has_unfinished_run
    if is_left_behind and name not in [node.name for node in service.readable_nodes]:
        namespace = record.document.get("namespace") or service.namespace
        return format_timelock_source(namespace) if service.is_bound_invalidated else EMBEDDED
    if service.trusted_node_sources_record or name not in record.document.get("nodes", ()):
        return service.recorded_timestamp_sources[name]
    # All had stopped when the handover bound was read, and none took a block since. A later run may have further nodes.
    has_ts = service.is_bound_invalidated and record.is_bound_of_unfinished_migration(service.store["backup"])
    is_handed_over = has_ts and service.handover_evidence is not BoundHandoverEvidence.FINISHED
    is_unnoted = service.request.procedure.starts_embedded and _continues_earlier_run(service)
    return get_target_source(service) if is_handed_over and is_unnoted else service.recorded_timestamp_sources[name]


def _infer_current_source(service: ServiceFacts, node: Node) -> str:
    if _may_start_with_unread_config(service, node):
        return UNKNOWN
    recorded = _infer_source_from_record(service, node.name)
    # Unless a rollback has proved it stopped, such a node may have a block from before the invalidation.
    if recorded == EMBEDDED and not service.is_bound_live and service.state is not ServiceState.ROLLING_BACK:
        recorded = UNKNOWN
    if not node.config:
        return recorded
    configured = get_configured_source(node)
    if node.mode == HELD:
        return (
            recorded
            if node.is_held_and_down
            else configured
            if recorded in (HELD, configured) and _store_allows_source(service, configured)
            else UNKNOWN
        )
    # The store refuses the file of such a node, as AtlasDB refuses a hold.
    is_stopped = node.is_absent and node.is_down and not node.running
    if (
        is_stopped
        and configured == EMBEDDED
        and service.is_bound_invalidated
        and service.state is not ServiceState.ROLLING_BACK
    ):
        return HELD
    has_old_process = (
        configured != EMBEDDED and configured == get_target_source(service) and node.process.older_than_file
    )
    return (
        configured
        if recorded == configured or (_store_allows_source(service, configured) and not has_old_process)
        else UNKNOWN
    )


def _store_allows_source(service: ServiceFacts, source: str) -> bool:
    """Return whether the state of the store's bound lets nodes serve on the timestamp ``source``."""
    return service.is_bound_live if source == EMBEDDED else service.is_bound_invalidated


def _may_start_with_unread_config(service: ServiceFacts, node: Node) -> bool:
    """Return whether a reachable node could start with a configuration that the plan has not read.

    No run can hold such a file. Of a node that a run has held, the plan reads only the saved original configuration. A
    node whose file is missing cannot start, so it does not count while no run is unfinished.
    """
    is_unread = not node.config or bool(node.hold and find_absence_reason(node))
    cannot_start = node.has_no_file and not (node.running or service.record.has_unfinished_run)
    return is_unread and bool(node.probe) and not (node.is_held_and_down or cannot_start)


def may_start_on_target_source(service: ServiceFacts) -> bool:
    """Return whether nodes may start on the target timestamp source, by the unfinished run's still valid proofs."""
    if service.request.procedure.reactivates_bound:
        return service.is_bound_live
    if not _was_target_source_approved(service):
        return service.request_abandons_blocked_undo or service.migrates_remaining_nodes
    # Only a rename depends on what a node did before it was held: it may have used the old namespace.
    held = [node.name for node in service.readable_nodes if node.is_held_and_down]
    stopped = held if service.request.procedure.starts_embedded else []
    return all(
        source in (HELD, get_target_source(service))
        for name, source in find_sources_except_retired_nodes(service).items()
        if name not in stopped
    )


def find_sources_except_retired_nodes(service: ServiceFacts) -> dict[str, str]:
    """Return the timestamp source that each node may be using, except for idle nodes that left the inventory.

    A retired node is on record, but has left the inventory and takes no timestamps.
    """
    listed = (*service.node_names, *service.absent)
    return {
        **{name: source for name, source in find_node_timestamp_sources(service).items() if name in listed},
        **find_sources_of_removed_nodes(service),
    }


def _was_target_source_approved(service: ServiceFacts) -> bool:
    return service.is_bound_invalidated and get_source_approved_for_starts(service) == get_target_source(service)


def get_source_approved_for_starts(service: ServiceFacts) -> str | None:
    """Return the timestamp source on which the unfinished run has proved it safe to start nodes, or None."""
    return service.trusted_node_sources_record.get("open") if service.record.has_unfinished_run else None


def _continues_earlier_run(service: ServiceFacts) -> bool:
    """Return whether this run resumes an earlier one, and so may rely on the safety proofs that it recorded.

    A repair may lack proofs until it has passed its read back.
    """
    request, record = service.request, service.record
    needs_all = (
        request.rehearsal
        or request.puts_back
        or (record.document.get("repair") and not _was_target_source_approved(service))
    )
    return (
        (record.has_unfinished_run or service.migrates_remaining_nodes)
        and not needs_all
        and not check_no_other_unfinished_run(service)
    )


def _only_restarts_migrated_nodes(service: ServiceFacts) -> bool:
    """Return whether the run only starts or restarts nodes of a migrated service, which all keep their namespace."""
    request = service.request
    is_migrated = service.is_bound_invalidated and service.migration_completeness not in (
        MigrationCompleteness.NONE,
        MigrationCompleteness.PARTIAL,
    )
    return request.procedure.keeps_namespace and not request.puts_back and is_migrated


def find_absence_reason(node: Node) -> Refusal | None:
    """Return a refusal if the host of ``node`` cannot be reached, inspected or written to; else None."""
    if not node.is_absent:
        return None
    unwritable = [problem for problem in node.problems if problem.code == NOT_WRITABLE]
    return node.refusal(unwritable[0]) if unwritable else refuse_failed_or_unreachable_host(node.name, node.facts)


def find_sources_of_removed_nodes(service: ServiceFacts) -> dict[str, str]:
    """Return the timestamp sources that nodes may still use which are on record, but no longer in the inventory.

    A held one takes none. Nor does an embedded one that a run did not begin with: the store shows its sessions, and
    refuses it once it is invalidated.
    """
    record, listed = service.record, {*service.node_names, *service.absent}
    if listed.issuperset(service.recorded_timestamp_sources):
        return {}
    is_begun = service.state.is_migrating and service.is_bound_live
    return {
        name: source
        for name, source in find_node_timestamp_sources(service).items()
        if name not in listed
        and source != HELD
        and (source != EMBEDDED or (is_begun and name in record.document["nodes"]))
    }


def list_nodes_needing_no_stop_proof(service: ServiceFacts) -> list[str]:
    """Return the nodes for which a resumed run needs no new proof that they have stopped.

    The record has them as held and stopped, or they can only run on the run's target source.
    """
    if not _continues_earlier_run(service):
        return []
    request, record, sources, target = (
        service.request,
        service.record,
        find_node_timestamp_sources(service),
        get_target_source(service),
    )
    # A node on TimeLock beside an active store means that the store has lost its invalidation.
    has_lost = (
        request.procedure.starts_embedded and service.store_state == ACTIVE and not record.client_may_self_migrate
    )
    return [name for name, source in sources.items() if source == HELD or (source == target and not has_lost)]


def plan_without_absent_nodes(
    service: ServiceFacts, plan_actions: Callable[[ServiceFacts], ActionPlan]
) -> tuple[ServiceFacts, ActionPlan]:
    """Plan a run without the unavailable nodes, if that is safe; return the remaining service and the plan.

    The nodes that no run can work on are left out, if another one can be started without them. An unfinished run starts
    it on its target, or else where the service was. Otherwise they stay in, and the plan refuses them.
    """
    full_plan = plan_actions(service)
    absent = {
        **_find_unstartable_nodes(service, full_plan),
        **{node.name: reason for node in service.nodes if (reason := find_absence_reason(node))},
    }
    present = replace(
        service, nodes=tuple(node for node in service.nodes if node.name not in absent), absent=tuple(absent)
    )
    if not (absent and present.nodes and service.store_state):
        return service, full_plan
    down, target = [node.name for node in present.nodes if not node.serves], get_target_source(service)
    # Unless a run has ended from this bound, an absent node may have a block of the store still.
    has_arrived = _only_restarts_migrated_nodes(service) and service.handover_evidence is BoundHandoverEvidence.FINISHED
    if has_arrived and down and {find_node_timestamp_sources(service)[name] for name in absent} <= {HELD, target}:
        # No node that serves is stopped while another one is missing.
        action_plan = plan_actions(present)
        stop = tuple(name for name in action_plan.stop if name in down)
        return present, replace(action_plan, stop=stop, turns=(down,), left_out=absent)
    goes_on = (
        service.record.has_unfinished_run or service.migrates_remaining_nodes
    ) and not check_no_other_unfinished_run(service)
    if goes_on and not service.request.procedure.keeps_namespace:
        action_plan, sources = plan_actions(present), find_sources_except_retired_nodes(service)
        goes_forward = action_plan.todo in RUN_ACTIONS and not service.request.puts_back
        if goes_forward and _can_continue_with_present_nodes(service, present, {**absent, **action_plan.left_out}):
            return present, replace(action_plan, left_out={**absent, **action_plan.left_out})
        held = tuple(node.name for node in present.nodes if node.mode == HELD)
        # A node that has lost its hold may be started by hand once a run has corrected the record.
        has_held = held or any(service.recorded_timestamp_sources.get(name) == HELD for name in present.node_names)
        if action_plan.todo in RUN_ACTIONS and has_held and _can_restart_on_original_source(present, sources):
            return present, replace(action_plan, stop=held, watched=(), turns=(), left_out=absent, only_back=True)
    return service, full_plan


def _find_unstartable_nodes(service: ServiceFacts, action_plan: ActionPlan) -> dict[str, Refusal]:
    """Return the stopped nodes that fail a readiness or TimeLock connection check, each with its refusal.

    Only nodes that need no new proof of their stop count.
    """
    proved = service.node_names if _only_restarts_migrated_nodes(service) else list_nodes_needing_no_stop_proof(service)
    refusals = {}
    for node in service.nodes:
        is_down = node.is_held_and_down if node.hold else node.is_down and not node.running
        if node.name in proved and is_down:
            alone = replace(service, nodes=(node,))
            findings = (*check_nodes_ready(alone, action_plan, True), *check_nodes_reach_timelock(alone, action_plan))
            if refusal := next((finding for finding in findings if isinstance(finding, Refusal)), None):
                refusals[node.name] = refusal
    return refusals


def _can_continue_with_present_nodes(
    service: ServiceFacts, present: ServiceFacts, left_out: Mapping[str, Refusal]
) -> bool:
    target, proved = get_target_source(service), list_nodes_needing_no_stop_proof(service)
    # A rename must then see the old namespace unused, which takes the end of every session.
    has_session = any(node.running for node in service.nodes if node.name in present.absent)
    if service.request.procedure.enters_new_namespace and has_session and not may_start_on_target_source(service):
        return False
    # The run holds each node that it reaches, and proves it stopped.
    nodes = {
        node.name: NodeStartFacts(serves=node.serves and get_configured_source(node) == target)
        for node in present.nodes
    }
    for name, reason in left_out.items():
        nodes[name] = NodeStartFacts(
            UNKNOWN if name in present.absent and name not in proved else HELD, fault=reason.found
        )
    return bool(decide_nodes_to_start(target, nodes, quorum=get_quorum_to_continue(present)).now)


def _can_restart_on_original_source(present: ServiceFacts, sources: Mapping[str, str]) -> bool:
    """Return whether the nodes that an unfinished run keeps stopped may restart on their original source."""
    origin = get_original_source(present) if present.record.unfinished_direction == present.request.direction else None
    nodes = {
        name: NodeStartFacts(source, fault=name if name in present.absent else None) for name, source in sources.items()
    }
    # The record may not know a held node by its present name. The run proves that one stopped.
    stopped = [node.name for node in present.readable_nodes if node.mode == HELD and node.is_down and not node.running]
    nodes.update({name: NodeStartFacts() for name in stopped if sources[name] == UNKNOWN})
    return all(get_configured_source(node) == origin for node in present.readable_nodes) and bool(
        decide_nodes_to_start(origin, nodes).now
    )


def get_quorum_to_continue(service: ServiceFacts) -> int:
    """Return how many nodes must be able to start: a quorum if a rollback has yet to reactivate the bound, else 1.

    Fewer would elect no leader.
    """
    return service.quorum if service.request.procedure.reactivates_bound and not service.is_bound_live else 1
