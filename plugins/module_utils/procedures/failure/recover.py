# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The coordinator's tasks after a failed step, in the order of failure/recover.yml. decision.py has the rules."""

from __future__ import annotations

from dataclasses import replace
from typing import cast

from ...bound import ACTIVE
from ...operations.timestamp_info import timestamp_info
from ...operations.timestamp_restore import timestamp_restore
from ...planning.checks.second_service import has_moved_since_stop, refuse_second_service
from ...planning.course import WAS_LEFT_HELD, WAS_PUT_BACK
from ...planning.node_state import DOWN, states_of
from ...planning.nodes import HELD
from ...planning.starts import UNKNOWN
from ...planning.store_look import StoreLook
from ...refusal import Refusal
from ...run.operation import Failed, Result, went_wrong
from ...stores.record import Document, record_in
from ..checks.migration import why_failed
from ..coordinator import Coordinator, ask_timelock, lock_arguments, read_sessions, release, update_record
from ..migrate import invalidate, record_end
from ..results import Decision, Forwarded, Invalidated, Recovery, Released
from ..standing import outcomes, sides_to_record, starts_at_goal, taking_part, was_told
from ..step_input import StepInput
from . import messages
from .decision import (
    FIRST_STARTS,
    FORWARD_ONLY,
    HALF_RENAMED,
    HAS_SECOND_SERVICE,
    IS_NOT_ON_RECORD,
    IS_SHUT_OUT,
    RESTORE,
    UNTOUCHED,
    choose_recovery,
)


def decide(caller: Coordinator, inputs: StepInput) -> Decision:
    """Decide whether a failed service is restored, rolled back or stays held. A migration's store is read for that."""
    store: Result = {}
    raised: Result = {}
    if inputs.context.procedure.starts_embedded and inputs.lock.succeeded:
        try:
            store = timestamp_info(caller, kvs=inputs.context.kvs)
            is_one_fenced = store["state"] == ACTIVE and record_in(store).get("fenced_service")
            if is_one_fenced or check_second_service(caller, inputs, store):
                return Decision(way=HAS_SECOND_SERVICE)
            if inputs.failure.step == "invalidate" and inputs.failure.fate_unknown and store["state"] == ACTIVE:
                raised = _raise_bound(caller, inputs)
        except Failed as failed:
            store = failed.result
    return choose_recovery(inputs, store, raised)


def check_second_service(caller: Coordinator, inputs: StepInput, store: Result) -> Refusal | None:
    """Return a refusal if a client that is still connected has taken a block of the ``store`` with no node serving."""
    stops = inputs.by_node(inputs.offline)
    may_run = [node for node in inputs.context.nodes if not stops[node].get("proofs") and _was_running(inputs, node)]
    # A minority elects no leader, and so takes no block.
    may_serve = 2 * len(may_run) >= len(stops) or any(map(was_told, inputs.put_back))
    if may_serve or not has_moved_since_stop(cast(StoreLook, store)):
        return None
    sessions = read_sessions(caller, inputs, refuse=False)["sessions"]
    return refuse_second_service(store["bound"], sessions, may_run) if sessions else None


def _was_running(inputs: StepInput, node: str) -> bool:
    """Return whether the plan has left it open that ``node`` runs."""
    return inputs.plan.sides.get(node) != HELD and states_of(inputs.plan)[node].state != DOWN


def _raise_bound(caller: Coordinator, inputs: StepInput) -> Result:
    """Raise the bound, so that an invalidation that is still under way can never apply."""
    context = inputs.context
    return timestamp_restore(
        caller, kvs=context.kvs, at_least=inputs.bound.ts_above, raise_only=True,
        nodes=taking_part(inputs, context.nodes),
        offline_proofs=inputs.invalidated.proofs or inputs.bound.proofs, timelock_proof=inputs.forwarded.timelock_proof,
        accept_unproven=context.accept_unproven, max_proof_age=context.max_proof_age,
    )  # fmt: skip


def allow_restore(caller: Coordinator, inputs: StepInput) -> Decision:
    """Record that the nodes may live where they were. If the record says otherwise and stays so, they stay held."""
    context, decision = inputs.context, inputs.decision
    if decision.way != RESTORE or context.procedure.keeps_namespace:
        return decision
    try:
        update_record(caller, context, sides_to_record(inputs, decision.nodes, context.origin))
    except Failed:
        as_planned = {inputs.plan.sides.get(node, UNKNOWN) for node in decision.nodes}
        if inputs.bound.ts or inputs.idle.nodes or not as_planned <= {context.origin, UNKNOWN}:
            return Decision(way=IS_NOT_ON_RECORD, accepted_unproven=decision.accepted_unproven)
    return decision


def record_recovery(caller: Coordinator, inputs: StepInput) -> Recovery:
    """Say how the service was left, and record it; release the lock if the service is as it was."""
    context, decision = inputs.context, inputs.decision
    state = IS_SHUT_OUT if decision.way == RESTORE and inputs.let_in.failed else decision.way
    left = messages.describe_left(state, context.nodes, inputs.offline, _put_back_results(inputs))
    left.turns_back, left.nodes_down = decision.turns_back, _nodes_down(inputs, state)
    try:
        if context.procedure.keeps_namespace:
            if inputs.plan.absent and state == RESTORE:
                left.words = f"no node that served was stopped, since {', '.join(inputs.plan.absent)} is missing"
                left.words_if_serving = None
            if state == RESTORE:
                release(caller, context, {})
        elif state == HALF_RENAMED and not decision.turns_back and _all_are_switched(inputs):
            left.words = f"every node has the namespace {context.namespace}"
            record_end(caller, inputs, inputs.read_back)
        elif decision.way in _RECORDED or (not context.procedure.starts_embedded and decision.way != UNTOUCHED):
            changes: Document = {"unfinished": not left.as_it_was, "outcome": left.words}
            changes["outcome_kind"] = WAS_PUT_BACK if state == RESTORE else WAS_LEFT_HELD
            changes["outcome_kind_of"] = left.words
            # The run tells no further node to start, so those that it has not told are still held and gone.
            has_tried = inputs.failure.step in FIRST_STARTS and decision.way != RESTORE
            changes.update(sides_to_record(inputs) if has_tried else {})
            update_record(caller, context, changes, "released" if left.as_it_was else "noted")
    except Failed as failed:
        # A record that cannot be written changes nothing about the nodes, unless another run has taken them over.
        if state == FORWARD_ONLY and failed.result.get("code") == _LOCK_LOST:
            left.code, left.words, left.turns_back = _LOCK_LOST, f"{_LOCK_LOST}: {_TAKEN_OVER}", False
    return left


def _put_back_results(inputs: StepInput) -> list[Result]:
    absent = {node: inputs.plan.nodes_left_out[node] for node in inputs.plan.absent}
    return [absent.get(node, result) for node, result in inputs.by_node(inputs.put_back).items()]


def _nodes_down(inputs: StepInput, state: str) -> dict[str, str]:
    """For each node that the run has not brought to serve, its own failure, or why it had to wait."""
    if state != RESTORE and any(map(was_told, (*inputs.configured, *inputs.online))):
        return starts_at_goal(inputs).waiting
    results = _put_back_results(inputs) if state == RESTORE else outcomes(inputs, inputs.offline)
    failures = {node: why_failed(node, one) for node, one in zip(inputs.context.nodes, results) if went_wrong(one)}
    return {node: failure.summary for node, failure in failures.items() if failure}


def _all_are_switched(inputs: StepInput) -> bool:
    """Whether every node of a rename has its new file, and lacks at most its health.

    Such a rename is over. That lets a node be started, or the service be rolled back, without another rename.
    """
    # If no start has failed, the new namespace does not move: the nodes may still use the old one.
    lacks_health = inputs.failure.code in _NOT_SERVING and any(start.get("failed") for start in inputs.online)
    return lacks_health and all(
        start.get("code") in _NOT_SERVING if start.get("failed") else start.get("proof") for start in inputs.online
    )


def invalidate_instead(caller: Coordinator, inputs: StepInput) -> Invalidated:
    """Invalidate the store in the place of a client that was to do so, and is held again.

    Its own invalidation may still be under way, so the rollback begins only on an invalidated store.
    """
    context = inputs.context._replace(window_limit=0)
    fresh = ask_timelock(caller, context, kvs_identity=inputs.bound.store["identity"], **lock_arguments(context))
    return invalidate(caller, replace(inputs, context=context, forwarded=Forwarded.of(fresh)))


def unlock(caller: Coordinator, inputs: StepInput) -> Released:
    """Release the lock of the failed run. The rollback takes it with a new epoch, which ends any late start."""
    return release(caller, inputs.context, sides_to_record(inputs))


_NOT_SERVING = ("node-unhealthy", "node-not-on-timelock")

_LOCK_LOST = "operator-lock-lost"
_TAKEN_OVER = (
    "the store is invalidated, and this run has lost its lock. Another run may have started the nodes, so stop nothing"
)

_RECORDED = (RESTORE, FORWARD_ONLY)
"""The decisions for which the store has answered, and is in the state that the run assumes."""
