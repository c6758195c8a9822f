# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Asks the gate where a service may go: on, without the nodes that are out of reach, or back."""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping
from dataclasses import replace

from ..bound import ACTIVE
from ..gate.starts import LEFT_SOURCE, check_source_in_use, is_in_use
from ..refusal import Refusal
from ..sources import EMBEDDED, format_timelock_source
from .action_plan import RUN_ACTIONS, ActionPlan
from .ansible_errors import refuse_failed_or_unreachable_host
from .checks.first_start import has_served_on_timelock
from .checks.node_checks import check_nodes_ready
from .checks.reach_checks import check_nodes_reach_timelock
from .checks.record_checks import check_no_other_unfinished_run
from .facts import ServiceFacts
from .nodes import HELD, NOT_WRITABLE, Node
from .procedure import Procedure
from .turns import needs_start, plan_turns


def get_target_source(service: ServiceFacts) -> str:
    """Return the timestamp source to which the requested procedure takes the service."""
    request = service.request
    if request.procedure.ends_embedded:
        return EMBEDDED
    return format_timelock_source(request.rename_to if request.procedure.enters_new_namespace else service.namespace)


def get_original_source(service: ServiceFacts, procedure: Procedure) -> str:
    """Return the timestamp source on which the ``procedure`` has found the service."""
    recorded = service.record.document.get("namespace") if service.record.has_unfinished_run else None
    return EMBEDDED if procedure.starts_embedded else format_timelock_source(recorded or service.namespace)


def check_way_back(service: ServiceFacts, procedure: Procedure, ignored: Collection[str] = ()) -> Refusal | None:
    """Return why the nodes may not go back to where the ``procedure`` has found them; None if they may.

    That is the gate's rule, once the held nodes are proved stopped. An unfinished rollback or rename is not undone
    either if that would not bring the service up as it was.
    """
    origin, fence = get_original_source(service, procedure), service.record.document.get("fence")
    if procedure.leaves_namespace and service.record.has_unfinished_run:
        # An operator who was told to write the former login into a file has changed it too.
        old_login = fence["old"] if fence and procedure.reactivates_bound else ""
        changed = [
            node.name
            for node in service.readable_nodes
            if node.reading.source != origin or node.config["login"] == old_login
        ]
        code = "rename-unfinished" if procedure.enters_new_namespace else "reverse-unfinished"
        if changed or service.may_have_used_rename_target:
            found = f"The run may have given {', '.join(changed) or 'a node'} the new file."
            return Refusal(code, found, _FINISH, LEFT_SOURCE)
        if not has_served_on_timelock(service):
            found = f"No node of {service.name} is known to have served with its previous namespace."
            return Refusal(code, found, _FINISH, LEFT_SOURCE)
    held = [node.name for node in service.nodes if node.mode == HELD and not node.is_absent]
    sources = service.foresee_stop([*held, *ignored])
    return check_source_in_use(sources, service.store_reading, service.readings, origin)


_FINISH = "It is too late to abort. Finish the unfinished run."


def may_start_on_target_source(service: ServiceFacts) -> bool:
    """Return whether the service is on the target timestamp source already, so that nodes may be serving there."""
    procedure, target = service.request.procedure, get_target_source(service)
    if procedure.reactivates_bound:
        return service.is_bound_live
    is_there = service.is_bound_invalidated and is_in_use(
        service.sources, service.store_reading, service.readings, target
    )
    # Only a rename depends on what a node did before it was held: it may have used the old namespace.
    is_alone = procedure.starts_embedded or {*service.sources.used, *service.sources.find_elsewhere(target)} == {target}
    return service.request_abandons_blocked_undo or (is_there and is_alone)


def _continues_earlier_run(service: ServiceFacts) -> bool:
    """Return whether this run resumes an earlier one, and so may rely on the safety proofs that it recorded."""
    return service.is_in_between and not check_no_other_unfinished_run(service)


def _only_restarts_migrated_nodes(service: ServiceFacts) -> bool:
    """Return whether the run only starts or restarts nodes of a migrated service, which all keep their namespace."""
    request = service.request
    is_migrated = service.is_bound_invalidated and not (
        service.record.has_unfinished_run or service.embedded_node_names
    )
    return request.procedure.keeps_namespace and not request.puts_back and is_migrated


def find_absence_reason(node: Node) -> Refusal | None:
    """Return a refusal if the host of ``node`` cannot be reached, inspected or written to; else None."""
    if not node.is_absent:
        return None
    unwritable = [problem for problem in node.problems if problem.code == NOT_WRITABLE]
    return node.refusal(unwritable[0]) if unwritable else refuse_failed_or_unreachable_host(node.name, node.facts)


def find_sources_of_removed_nodes(service: ServiceFacts) -> dict[str, str]:
    """Return the timestamp sources that nodes may still use which are on record, but no longer in the inventory."""
    return {
        name: source for name, source in service.sources.find_elsewhere(HELD).items() if name not in service.readings
    }


def list_nodes_needing_no_stop_proof(service: ServiceFacts) -> list[str]:
    """Return the nodes without which a resumed run goes on: they are held, or can only run on its target source."""
    request, record, target = service.request, service.record, get_target_source(service)
    # A repair may lack proofs until it has passed its read back.
    has_passed = record.has_unfinished_run and service.trusted_node_sources_record.get("open") == target
    needs_all = request.rehearsal or request.puts_back or (record.document.get("repair") and not has_passed)
    if needs_all or not _continues_earlier_run(service):
        return []
    # A node on TimeLock beside an active store means that the store has lost its invalidation.
    has_lost = request.procedure.starts_embedded and service.store_state == ACTIVE
    usable = HELD if has_lost and not record.client_may_self_migrate else target
    return [name for name, source in service.sources.nodes.items() if source in (HELD, usable)]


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
    has_present_node = len(absent) < len(service.nodes)
    if not absent or not has_present_node or not service.store_state:
        return service, full_plan

    nodes = tuple(node for node in service.nodes if node.name not in absent)
    present = replace(service, nodes=nodes, absent={name: service.readings[name] for name in absent})

    if _may_start_beside_absent_nodes(service, present):
        return present, _plan_only_starts(present, plan_actions(present), absent)

    if _continues_earlier_run(service) and not service.request.procedure.keeps_namespace:
        action_plan = plan_actions(present)
        left_out = {**absent, **action_plan.left_out}
        goes_forward = action_plan.todo in RUN_ACTIONS and not service.request.puts_back
        if goes_forward and _can_continue_with_present_nodes(service, present, left_out):
            return present, replace(action_plan, left_out=left_out)
        if _can_restore_present_nodes(service, present, action_plan):
            # The run cannot go on without the absent nodes. The others serve again as they did before it.
            held = tuple(node.name for node in present.nodes if node.mode == HELD)
            return present, replace(action_plan, stop=held, watched=(), turns=(), left_out=absent, only_back=True)

    return service, full_plan


def _may_start_beside_absent_nodes(service: ServiceFacts, present: ServiceFacts) -> bool:
    """Return whether a migrated service has ``present`` nodes to start, and no absent one is on another source."""
    if not _only_restarts_migrated_nodes(service):
        return False
    if not service.was_handed_over:
        return False  # Unless a run has ended from this bound, an absent node may have a block of the store still.
    if not any(needs_start(node) for node in present.nodes):
        return False
    elsewhere = service.sources.find_elsewhere(get_target_source(service))
    return elsewhere.keys().isdisjoint(present.absent)


def _plan_only_starts(present: ServiceFacts, action_plan: ActionPlan, absent: dict[str, Refusal]) -> ActionPlan:
    """Return the ``action_plan`` for only the nodes that need a start. None that serves stops while one is missing."""
    to_start = [node for node in present.nodes if needs_start(node)]
    stop = tuple(node.name for node in to_start if node.name in action_plan.stop)
    return replace(action_plan, stop=stop, turns=plan_turns(to_start, stop), left_out=absent)


def _can_restore_present_nodes(service: ServiceFacts, present: ServiceFacts, action_plan: ActionPlan) -> bool:
    """Return whether the requested run is the unfinished one, has held a ``present`` node, and may still be undone."""
    if action_plan.todo not in RUN_ACTIONS or service.record.unfinished_direction != service.request.direction:
        return False

    is_any_held = any(node.mode == HELD for node in present.nodes)
    # A node that has lost its hold may be started by hand once a run has corrected the record.
    is_any_held_on_record = any(service.recorded_timestamp_sources.get(name) == HELD for name in present.node_names)
    if not is_any_held and not is_any_held_on_record:
        return False
    return not check_way_back(present, service.request.procedure)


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
    # A rename must then see the old namespace unused, which takes the end of every session.
    has_session = any(node.running for node in service.nodes if node.name in present.absent)
    if service.request.procedure.enters_new_namespace and has_session and not may_start_on_target_source(service):
        return False
    sound, target = [node for node in present.nodes if node.name not in left_out], get_target_source(service)
    has_work = any(not node.serves or node.reading.source != target for node in sound)
    has_quorum = len(sound) >= min(get_quorum_to_continue(present), len(service.nodes))
    return has_work and has_quorum and set(present.absent) <= set(list_nodes_needing_no_stop_proof(service))


def get_quorum_to_continue(service: ServiceFacts) -> int:
    """Return how many nodes must be able to start: a quorum if a rollback has yet to reactivate the bound, else 1.

    Fewer would elect no leader.
    """
    return service.quorum if service.request.procedure.reactivates_bound and not service.is_bound_live else 1
