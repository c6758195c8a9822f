# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The coordinator's tasks that recover a service after a failed step, in the order of failure/recover.yml.

decision.py has the rules.
"""

from __future__ import annotations

from dataclasses import replace
from typing import cast

from ...bound import ACTIVE
from ...operations.timestamp_info import timestamp_info
from ...operations.timestamp_restore import timestamp_restore
from ...planning.action_plan import WAS_LEFT_HELD, WAS_RESTORED
from ...planning.checks.second_service import has_bound_moved_since_stop, refuse_second_timestamp_service
from ...planning.node_state import DOWN, get_node_states
from ...planning.nodes import HELD
from ...planning.starts import UNKNOWN
from ...planning.store_snapshot import StoreSnapshot
from ...refusal import Refusal
from ...run.operation import Failed, Result, went_wrong
from ...stores.record import RecordedRunState, get_stored_lock_and_run_state
from ..checks.migration import check_node_result
from ..coordinator import (
    StepModuleCaller,
    get_lock_arguments,
    query_timelock,
    read_store_sessions,
    release_service_lock,
    update_stored_run_state,
)
from ..migrate import invalidate, record_completion
from ..node_progress import (
    build_node_sources_update,
    choose_nodes_to_start,
    exclude_dropped_nodes,
    fill_in_earlier_failures,
    was_task_sent,
)
from ..results import FastForwardResult, InvalidationResult, LockReleaseResult, RecoveryDecision, RecoveryOutcome
from ..step_input import StepInput
from . import messages
from .decision import (
    FIRST_START_STEPS,
    FORWARD_ONLY,
    HALF_RENAMED,
    HAS_SECOND_SERVICE,
    OLD_LOGIN_DISABLED,
    RECORD_NOT_WRITTEN,
    RESTORE,
    UNTOUCHED,
    choose_recovery,
    find_nodes_outside_election,
)


def decide(caller: StepModuleCaller, inputs: StepInput) -> RecoveryDecision:
    """Decide whether a service whose step has failed is restored, is rolled back, or stays held.

    A migration's store is read for that. If an invalidation's outcome is unknown and the store is still active, the
    bound is raised first.
    """
    store: Result = {}
    raised: Result = {}
    if inputs.context.procedure.starts_embedded and inputs.lock.succeeded:
        try:
            store = timestamp_info(caller, kvs=inputs.context.kvs)
            has_fenced_service = store["state"] == ACTIVE and get_stored_lock_and_run_state(store).get("fenced_service")
            if has_fenced_service or check_second_timestamp_service(caller, inputs, store):
                return RecoveryDecision(way=HAS_SECOND_SERVICE)
            if inputs.failure.step == "invalidate" and inputs.failure.fate_unknown and store["state"] == ACTIVE:
                raised = _raise_timestamp_bound(caller, inputs)
        except Failed as failed:
            store = failed.result
    return choose_recovery(inputs, store, raised)


def check_second_timestamp_service(caller: StepModuleCaller, inputs: StepInput, store: Result) -> Refusal | None:
    """Return a refusal if the timestamp bound moved while the nodes were down: another service then uses it.

    It takes a client that is still connected, and a block of timestamps that was taken since the stop.
    """
    stops = inputs.key_results_by_node(inputs.offline)
    may_run = [
        node for node in inputs.context.nodes if not stops[node].get("proofs") and _may_node_be_running(inputs, node)
    ]
    # A minority elects no leader, and so takes no block.
    may_serve = 2 * len(may_run) >= len(stops) or any(map(was_task_sent, inputs.put_back))
    if may_serve or not has_bound_moved_since_stop(cast(StoreSnapshot, store)):
        return None
    sessions = read_store_sessions(caller, inputs, refuse=False)["sessions"]
    return refuse_second_timestamp_service(store["bound"], sessions, may_run) if sessions else None


def _may_node_be_running(inputs: StepInput, node: str) -> bool:
    """Return whether ``node`` may be running according to the plan: it was found neither held nor down."""
    return inputs.plan.sides.get(node) != HELD and get_node_states(inputs.plan)[node].state != DOWN


def _raise_timestamp_bound(caller: StepModuleCaller, inputs: StepInput) -> Result:
    """Raise the store's timestamp bound, so that an invalidation that is still in flight can never apply."""
    context = inputs.context
    return timestamp_restore(
        caller, kvs=context.kvs, at_least=inputs.bound.ts_above, raise_only=True,
        nodes=exclude_dropped_nodes(inputs, context.nodes),
        offline_proofs=inputs.invalidated.proofs or inputs.bound.proofs, timelock_proof=inputs.forwarded.timelock_proof,
        accept_unproven=context.accept_unproven, max_proof_age=context.max_proof_age,
    )  # fmt: skip


def allow_restore(caller: StepModuleCaller, inputs: StepInput) -> RecoveryDecision:
    """Write into the record that the nodes to restore may start on their original timestamp source.

    If the record says otherwise and cannot be written, they stay held.
    """
    context, decision = inputs.context, inputs.decision
    if decision.way != RESTORE or context.procedure.keeps_namespace:
        return decision
    try:
        update_stored_run_state(
            caller, context, build_node_sources_update(inputs, decision.nodes, context.original_source)
        )
    except Failed:
        as_planned = {inputs.plan.sides.get(node, UNKNOWN) for node in decision.nodes}
        if inputs.bound.ts or inputs.idle.nodes or not as_planned <= {context.original_source, UNKNOWN}:
            return RecoveryDecision(way=RECORD_NOT_WRITTEN, accepted_unproven=decision.accepted_unproven)
    return decision


def record_recovery(caller: StepModuleCaller, inputs: StepInput) -> RecoveryOutcome:
    """Record and describe the state in which a failed service is left; release its lock if it is as before."""
    context, decision = inputs.context, inputs.decision
    state = OLD_LOGIN_DISABLED if decision.way == RESTORE and inputs.let_in.failed else decision.way
    outcome = messages.describe_left(state, context.nodes, inputs.offline, list_restore_results(inputs))
    outcome.turns_back, outcome.nodes_down = decision.turns_back, _describe_down_nodes(inputs, state)
    try:
        if context.procedure.keeps_namespace:
            if inputs.plan.absent and state == RESTORE:
                outcome.words = f"no node that served was stopped, since {', '.join(inputs.plan.absent)} is missing"
                outcome.words_if_serving = None
            if state == RESTORE:
                release_service_lock(caller, context, {})
        elif state == HALF_RENAMED and not decision.turns_back and _has_rename_switched_all_nodes(inputs):
            outcome.words = f"every node has the namespace {context.namespace}"
            record_completion(caller, inputs, inputs.read_back)
        elif decision.way in _DECISIONS_TO_RECORD or (
            not context.procedure.starts_embedded and decision.way != UNTOUCHED
        ):
            changes: RecordedRunState = {"unfinished": not outcome.as_it_was, "outcome": outcome.words}
            changes["outcome_kind"] = WAS_RESTORED if state == RESTORE else WAS_LEFT_HELD
            changes["outcome_kind_of"] = outcome.words
            # The run tells no further node to start, so those that it has not told are still held and gone.
            has_tried = inputs.failure.step in FIRST_START_STEPS and decision.way != RESTORE
            changes.update(build_node_sources_update(inputs) if has_tried else {})
            update_stored_run_state(caller, context, changes, "released" if outcome.as_it_was else "noted")
    except Failed as failed:
        # A record that cannot be written changes nothing about the nodes, unless another run has taken them over.
        if state == FORWARD_ONLY and failed.result.get("code") == _LOCK_LOST_CODE:
            outcome.code, outcome.words, outcome.turns_back = (
                _LOCK_LOST_CODE,
                f"{_LOCK_LOST_CODE}: {_TAKEOVER_MESSAGE}",
                False,
            )
    return outcome


def list_restore_results(inputs: StepInput) -> list[Result]:
    """Return each node's result of its restore, or the reason why it had none."""
    held = {node: inputs.plan.nodes_left_out[node] for node in inputs.plan.absent}
    held.update(find_nodes_outside_election(inputs))
    return [held.get(node, result) for node, result in inputs.key_results_by_node(inputs.put_back).items()]


def _describe_down_nodes(inputs: StepInput, state: str) -> dict[str, str]:
    """Return, for each node that the run has not brought back into service, its failure or why it had to wait."""
    if state != RESTORE and any(map(was_task_sent, (*inputs.configured, *inputs.online))):
        return choose_nodes_to_start(inputs).waiting
    results = list_restore_results(inputs) if state == RESTORE else fill_in_earlier_failures(inputs, inputs.offline)
    failures = {
        node: check_node_result(node, result)
        for node, result in zip(inputs.context.nodes, results)
        if went_wrong(result)
    }
    return {node: failure.summary for node, failure in failures.items() if failure}


def _has_rename_switched_all_nodes(inputs: StepInput) -> bool:
    """Return whether a failed rename has given every node its new configuration, and only health checks failed.

    Such a rename is over. That lets a node be started, or the service be rolled back, without another rename.
    """
    # If no start has failed, the new namespace does not move: the nodes may still use the old one.
    lacks_health = inputs.failure.code in _NOT_SERVING_CODES and any(start.get("failed") for start in inputs.online)
    return lacks_health and all(
        start.get("code") in _NOT_SERVING_CODES if start.get("failed") else start.get("proof")
        for start in inputs.online
    )


def invalidate_instead(caller: StepModuleCaller, inputs: StepInput) -> InvalidationResult:
    """Invalidate the store's timestamp bound in place of an AtlasDB client whose own migration has failed.

    The client is held again. Its invalidation may still be under way, so the rollback needs an invalidated store.
    """
    context = inputs.context._replace(window_limit=0)
    fresh = query_timelock(caller, context, kvs_identity=inputs.bound.store["identity"], **get_lock_arguments(context))
    return invalidate(caller, replace(inputs, context=context, forwarded=FastForwardResult.from_registered(fresh)))


def unlock(caller: StepModuleCaller, inputs: StepInput) -> LockReleaseResult:
    """Release the failed run's lock on the service, before the automatic rollback begins.

    The rollback takes it with a new epoch, which ends any late start.
    """
    return release_service_lock(caller, inputs.context, build_node_sources_update(inputs))


_NOT_SERVING_CODES = ("node-unhealthy", "node-not-on-timelock")

_LOCK_LOST_CODE = "operator-lock-lost"
_TAKEOVER_MESSAGE = (
    "the store is invalidated, and this run has lost its lock. Another run may have started the nodes, so stop nothing"
)

_DECISIONS_TO_RECORD = (RESTORE, FORWARD_ONLY)
"""The recovery decisions that are always recorded: the store has answered, and is in the expected state."""
