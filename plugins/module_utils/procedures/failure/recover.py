# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The coordinator's tasks that recover a service after a failed step, in the order of failure/recover.yml.

The gate decides whether the nodes may be restored, and decision.py what follows if not.
"""

from __future__ import annotations

from dataclasses import replace

from ... import sentences
from ...gate.changes import Start, check_start
from ...gate.proof_rules import find_first_reading
from ...gate.second_service import UNKNOWN_CLIENT
from ...gate.starts import ELSEWHERE, LEFT_SOURCE
from ...operations.timestamp_info import timestamp_info
from ...operations.timestamp_restore import timestamp_restore
from ...planning.action_plan import REPAIR_FAILED, REPAIR_ONLINE, WAS_LEFT_HELD, WAS_RESTORED
from ...planning.checks.election_checks import refuse_start_outside_election
from ...planning.nodes import HELD
from ...proofs import stamp_now
from ...readings import SESSIONS_NOT_READ, StoreReading
from ...refusal import Refusal
from ...run.operation import Failed, Result, went_wrong
from ...stores.record import RecordedRunState
from ..checks.migration import check_node_result
from ..coordinator import StepModuleCaller, build_ending, get_lock_arguments, query_timelock, release_service_lock
from ..migrate import invalidate, record_completion
from ..node_progress import choose_nodes_to_start, exclude_dropped_nodes, fill_in_earlier_failures, was_task_sent
from ..permits import foresee_sources, look_for_second_service, record_nodes, request_permits
from ..results import FastForwardResult, InvalidationResult, LockReleaseResult, RecoveryDecision, RecoveryOutcome
from ..step_input import StepInput
from . import messages
from .decision import (
    FORWARD_ONLY,
    HALF_RENAMED,
    HALF_ROLLED_BACK,
    MAY_MIGRATE_ITSELF,
    NOT_REPEATED,
    OLD_LOGIN_DISABLED,
    RECORD_NOT_WRITTEN,
    RESTORE,
    UNKNOWN,
    UNTOUCHED,
    deserves_second_attempt,
    name_recovery,
    should_roll_back,
)


def decide(caller: StepModuleCaller, inputs: StepInput) -> RecoveryDecision:
    """Decide whether a service whose step has failed is restored, is rolled back, or stays held.

    If an invalidation's outcome is unknown and the store is still active, the bound is raised first.
    """
    context, lock, decision = inputs.context, inputs.lock, RecoveryDecision(way=RESTORE)
    if inputs.plan.todo == REPAIR_ONLINE:
        return RecoveryDecision(way=UNTOUCHED)
    if context.second_attempt and not lock.succeeded:
        return RecoveryDecision(way=NOT_REPEATED)
    # The nodes that an unfinished run of another procedure holds are not those of a rolling restart to start.
    if not lock.succeeded or (context.procedure.keeps_namespace and lock.document.get("unfinished")):
        return RecoveryDecision(way=UNTOUCHED)
    if _would_restore_onto_lost_timelock(inputs):
        return RecoveryDecision(way=HALF_ROLLED_BACK)
    try:
        if not context.procedure.keeps_namespace:
            decision = _ask_gate(caller, inputs)
        if decision.way == RESTORE and inputs.failure.step == "invalidate" and inputs.failure.fate_unknown:
            decision.accepted_unproven = _raise_timestamp_bound(caller, inputs)["accepted_unproven"]
    except Failed:
        is_untouched = context.procedure.leaves_namespace and not (inputs.plan.resuming or _list_held(inputs))
        decision.way = RESTORE if is_untouched else UNKNOWN
    decision.nodes = [node for node in context.nodes if decision.way == RESTORE and node not in inputs.plan.absent]
    return decision


def _would_restore_onto_lost_timelock(inputs: StepInput) -> bool:
    """Return whether a rollback has held nodes, and the operator has said that their TimeLock is lost.

    The gate trusts TimeLock to keep its counter, and so would let them start. But a lost TimeLock may answer without
    its data, and would then repeat the service's timestamps.
    """
    plan = inputs.plan
    is_lost = inputs.context.procedure.reactivates_bound and plan.highest_issued is not None and not plan.highest_proved
    return is_lost and bool(_list_held(inputs))


def _ask_gate(caller: StepModuleCaller, inputs: StepInput) -> RecoveryDecision:
    context, store = inputs.context, timestamp_info(caller, kvs=inputs.context.kvs)
    seen, reading = look_for_second_service(caller, inputs, store), StoreReading.from_result(store)
    sources = foresee_sources(inputs, reading, seen)
    refusal = check_start(sources, reading, seen, context.original_source, stamp_now())
    if refusal and refusal.concerns == ELSEWHERE and not (inputs.plan.resuming or _list_held(inputs)):
        refusal = None  # No node is to be started.
    if not refusal and inputs.plan.has_left_source:
        refusal = Refusal("plan-stale", "An earlier run has gone too far to be undone.", None, LEFT_SOURCE)
    way = name_recovery(refusal, context.procedure, reading.record)
    if refusal and refusal.concerns == UNKNOWN_CLIENT:
        record_nodes(caller, inputs, {}, seen=seen)  # A later check may see less.
    may_roll_back = way in (FORWARD_ONLY, MAY_MIGRATE_ITSELF, HALF_RENAMED) and not deserves_second_attempt(inputs, way)
    bound = find_first_reading(reading, seen) if seen.sessions != SESSIONS_NOT_READ else None
    return RecoveryDecision(
        way=way,
        turns_back=may_roll_back and should_roll_back(inputs, sources),
        bound_read=bound._asdict() if bound else None,
    )


def _list_held(inputs: StepInput) -> list[str]:
    """Return the nodes that an earlier run has held, or that this one has told to stop."""
    stops = inputs.key_results_by_node(inputs.offline)
    told = [node for node, stop in stops.items() if was_task_sent(stop) and stop.get("code") != "hook-failed"]
    return [node for node in stops if node in told or inputs.plan.modes.get(node) == HELD]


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
    """Have the gate permit the nodes to restore. They stay held if it cannot record that."""
    decision, earlier = inputs.decision, inputs.granted_turn.permits
    try:
        return permit_restore(caller, inputs, decision) if decision.way == RESTORE else decision
    except Failed:
        if set(_list_held(inputs)) <= set(earlier):
            return replace(decision, permits=earlier)
        return RecoveryDecision(way=RECORD_NOT_WRITTEN, accepted_unproven=decision.accepted_unproven)


def permit_restore(caller: StepModuleCaller, inputs: StepInput, decision: RecoveryDecision) -> RecoveryDecision:
    """Return the ``decision`` with the gate's permits for its nodes, and without the held nodes that get none."""
    granted = request_permits(caller, inputs, Start(inputs.context.original_source, decision.nodes))
    down = [node for node, reading in inputs.readings.items() if reading["is_down"]]
    to_start = {*_list_held(inputs), *set(down).intersection(granted["left_out"])}
    return replace(
        decision,
        nodes=[node for node in decision.nodes if node in granted["permits"] or node not in to_start],
        permits=granted["permits"],
        left_out={
            node: refuse_start_outside_election(node, why).result()
            for node, why in granted["left_out"].items()
            if node in to_start
        },
    )


def record_recovery(caller: StepModuleCaller, inputs: StepInput) -> RecoveryOutcome:
    """Record and describe the state in which a failed service is left; release its lock if it is as before."""
    context, decision = inputs.context, inputs.decision
    state = OLD_LOGIN_DISABLED if decision.way == RESTORE and inputs.let_in.failed else decision.way
    outcome = messages.describe_left(state, context.nodes, inputs.offline, list_restore_results(inputs))
    outcome.turns_back, outcome.nodes_down = decision.turns_back, _describe_down_nodes(inputs, state)
    if deserves_second_attempt(inputs, state):
        outcome.second_attempt = f"{context.service}: {inputs.failure.found} {sentences.HAS_REPEATED_STEPS}"
    try:
        if inputs.plan.todo == REPAIR_ONLINE and inputs.lock.succeeded:
            outcome.words = "no node was stopped or started"
            release_service_lock(caller, context, build_ending(context, REPAIR_FAILED))
        elif context.procedure.keeps_namespace:
            if inputs.plan.absent and state == RESTORE:
                absent = ", ".join(inputs.plan.absent)
                outcome.words = f"no node that served was stopped, since {absent} could not be reached or written to"
                outcome.words_if_serving = None
            if state == RESTORE:
                release_service_lock(caller, context, build_ending(context, outcome.words))
        elif state == HALF_RENAMED and not decision.turns_back and _has_rename_switched_all_nodes(inputs):
            outcome.words = f"every node has the namespace {context.namespace}"
            record_completion(caller, inputs, inputs.read_back)
        elif decision.way in _DECISIONS_TO_RECORD or (
            not context.procedure.starts_embedded and decision.way != UNTOUCHED
        ):
            changes: RecordedRunState = {"unfinished": not outcome.as_it_was, "outcome": outcome.words}
            changes["outcome_kind"] = WAS_RESTORED if state == RESTORE else WAS_LEFT_HELD
            changes["outcome_kind_of"] = outcome.words
            record_nodes(caller, inputs, changes, "released" if outcome.as_it_was else "noted")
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
    held.update(inputs.decision.left_out)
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
    """Release the failed run's lock on the service, before the automatic rollback or a second attempt begins.

    That takes it with a new epoch, which ends any late start.
    """
    ending = build_ending(inputs.context, WAS_LEFT_HELD)
    return LockReleaseResult.from_registered(record_nodes(caller, inputs, ending, "released"))


_NOT_SERVING_CODES = ("node-unhealthy", "node-not-on-timelock")

_LOCK_LOST_CODE = "operator-lock-lost"
_TAKEOVER_MESSAGE = (
    "the store is invalidated, and this run has lost its lock. Another run may have started the nodes, so stop nothing"
)

_DECISIONS_TO_RECORD = (RESTORE, FORWARD_ONLY)
"""The recovery decisions that are always recorded: the store has answered, and is in the expected state."""
