# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps of a migration to TimeLock, from reading the handover bound (TS) to releasing the lock."""

from __future__ import annotations

from ..bound import LEAP
from ..gate.changes import Start
from ..operations.kvs_sessions_info import UNSEEN_HOST
from ..operations.timelock_fast_forward import timelock_fast_forward
from ..operations.timestamp_invalidate import timestamp_invalidate
from ..planning.checks.client_migration import AUTOMATED
from ..proofs import SESSIONS
from ..readings import Observations
from ..run.operation import Failed, Result, went_wrong
from ..stores.record import RecordedRunState
from .checks import migration as checks
from .coordinator import (
    StepModuleCaller,
    get_lock_arguments,
    get_outage_seconds,
    prove_service_offline,
    query_timelock,
    read_store_sessions,
    release_service_lock,
    require_no_other_sessions,
)
from .leave_namespace import build_new_idle_period, extend_idle_period, read_store_and_client_writes
from .node_progress import (
    choose_nodes_to_start,
    exclude_dropped_nodes,
    find_first_node_failure,
    prove_nodes_stopped,
    was_task_sent,
)
from .permits import collect_observations, must_stop_again, record_nodes, request_permits
from .results import (
    FastForwardResult,
    FirstStartResult,
    HandoverBound,
    InvalidationResult,
    LockReleaseResult,
    NamespaceIdlePeriod,
    StateBeforeFirstStart,
    VerifiedHandoverResult,
)
from .step_input import StepInput


def read(caller: StepModuleCaller, inputs: StepInput) -> HandoverBound:
    """Prove that nobody uses the store, then read the handover bound (TS), verify it, and write it into the record."""
    context, bound = inputs.context, caller.track_result(HandoverBound())
    with caller.attribute_to_step("stop"):
        stops, sessions = prove_nodes_stopped(inputs), require_no_other_sessions(caller, inputs)
    bound.store = read_store_and_client_writes(caller, context, NamespaceIdlePeriod.from_registered(context.idle).left)
    bound.proofs = [*stops, *filter(None, [sessions["proof"]])]
    checks.require_outage_within_limit(inputs.plan, get_outage_seconds(context), context.window_limit)
    ts = checks.verify_handover_bound(inputs.plan, bound.store)
    if bound.store["bound"] and str(ts) != inputs.lock.document.get("sides", {}).get("bound"):
        # Mostly an election during the stop has taken that block. But so may a client that came after the check.
        sessions = require_no_other_sessions(caller, inputs)
    bound.ts, bound.ts_above = str(ts), str(ts + 1)
    seen = collect_observations(inputs, sessions, store=bound.store)
    record_nodes(caller, inputs, {"numbers": {"bound": bound.ts}}, seen=seen, kvs_identity=bound.store["identity"])
    return bound


def fast_forward(caller: StepModuleCaller, inputs: StepInput) -> FastForwardResult:
    """Advance TimeLock above the handover bound (TS), and check its fresh timestamp against all known ones."""
    context, bound = inputs.context, inputs.bound
    # Nothing can invalidate the old namespace. Far behind, a client that still uses it stands out in _punch.
    leaps = inputs.plan.procedure.enters_new_namespace and not inputs.plan.is_open
    answer = timelock_fast_forward(
        caller, namespace=context.namespace, timestamp=str(int(bound.ts) + LEAP * leaps),
        kvs_identity=bound.store["identity"], **get_lock_arguments(context), **context.timelock,
    )  # fmt: skip
    forwarded = caller.track_result(FastForwardResult.from_registered(answer))
    # A rename's TS does not come from the store, which may never have held a number.
    if not inputs.plan.procedure.enters_new_namespace:
        checks.verify_handover_bound(inputs.plan, bound.store, forwarded.fresh_timestamp)
    # A deployment undoes the hold of a workload from anywhere, so that is proved again right before the invalidation.
    is_perishable = any(proof.get("is_perishable") for proof in bound.proofs)
    forwarded.young = not (is_perishable or must_stop_again(inputs, bound.proofs))
    return forwarded


def invalidate(caller: StepModuleCaller, inputs: StepInput) -> InvalidationResult:
    """Invalidate the store's bound at the handover bound (TS), after proving again that nobody uses the store.

    A client that came since the last check moves the bound only when it takes its first block.
    """
    context, plan = inputs.context, inputs.plan
    invalidated = caller.track_result(InvalidationResult(proofs=prove_service_offline(caller, inputs)))
    # This applies if nodes are on TimeLock already, and the store has lost its invalidation.
    by_hand = context.accept_unproven and not context.outage_context.all_are_down
    invalidated.accepted_unproven = timestamp_invalidate(
        caller, kvs=context.kvs, expected_bound=inputs.bound.ts, repair=plan.repairing == "backup",
        # A service that cannot be restored has no time limit.
        elapsed=get_outage_seconds(context), limit=0 if plan.own_begun else context.window_limit,
        nodes=exclude_dropped_nodes(inputs, plan.nodes), offline_proofs=invalidated.proofs,
        timelock_proof=inputs.forwarded.timelock_proof,
        fresh_timestamp=str(inputs.forwarded.fresh_timestamp) if by_hand else None,
        accept_unproven=context.accept_unproven, max_proof_age=context.max_proof_age,
    )["accepted_unproven"]  # fmt: skip
    return invalidated


def read_back(caller: StepModuleCaller, inputs: StepInput) -> VerifiedHandoverResult:
    """Read the store and TimeLock again to verify the handover, and have the first nodes permitted."""
    result = caller.track_result(VerifiedHandoverResult())
    handover, seen = verify_store_and_timelock(caller, inputs, result)
    # If a client was to migrate itself and has failed, the run has invalidated the store in its place.
    allow_first_start(caller, inputs, result, seen, {"own_migration": False} if inputs.first_start.next else None)
    result.handover = handover
    return result


def allow_first_start(
    caller: StepModuleCaller,
    inputs: StepInput,
    result: StateBeforeFirstStart,
    seen: Observations,
    changes: RecordedRunState | None = None,
) -> None:
    """Have the gate change to the target timestamp source, and put the first nodes to start into the ``result``."""
    nodes = choose_nodes_to_start(inputs).now
    start = Start(inputs.context.target_source, nodes, may_change=True)
    result.permits, result.nodes = request_permits(caller, inputs, start, seen, changes)["permits"], nodes


def verify_store_and_timelock(
    caller: StepModuleCaller, inputs: StepInput, result: StateBeforeFirstStart
) -> tuple[Result, Observations]:
    """Verify that the store's bound is invalidated, TimeLock is above that bound, and no other client is connected.

    Returns the handover proof and the observations for the gate, and fills in ``result`` with what was read.
    """
    result.store = read_store_and_client_writes(
        caller, inputs.context, NamespaceIdlePeriod.from_registered(inputs.context.idle).left
    )
    fresh = query_timelock(
        caller, inputs.context, kvs_identity=result.store["identity"], **get_lock_arguments(inputs.context)
    )
    result.fresh_timestamp, result.leader = fresh["fresh_timestamp"], fresh["leader"]
    result.idle = build_new_idle_period(inputs, fresh, result.store)
    handover = checks.prove_timestamp_handover(inputs.plan, result.store, inputs.bound.store, fresh["fresh_timestamp"])
    sessions = _check_sessions_after_invalidation(caller, inputs, result)
    result.proofs = list(filter(None, [sessions["proof"]]))
    left = (inputs.bound.left or {}).get("timelock_proof")
    return handover, collect_observations(inputs, sessions, fresh["timelock_proof"], left)


def _check_sessions_after_invalidation(
    caller: StepModuleCaller, inputs: StepInput, result: StateBeforeFirstStart
) -> Result:
    """Check the sessions again. If a host of the store is lost by now, the gate gets the invalidation's own proof.

    Whoever has connected since that proof has got no block of timestamps.
    """
    try:
        return require_no_other_sessions(caller, inputs)
    except Failed as failed:
        earlier = [proof for proof in inputs.invalidated.proofs if proof["kind"] == SESSIONS]
        if failed.result.get("concerns") != UNSEEN_HOST or not earlier:
            raise
        lost = failed.result["found"]
    result.unchecked = [f"{inputs.plan.service}: the last full check of sessions was before the invalidation. {lost}"]
    return {**read_store_sessions(caller, inputs, refuse=False), "proof": earlier[-1]}


def restart_first(caller: StepModuleCaller, inputs: StepInput) -> FirstStartResult:
    """Check that the first restarted node serves and uses TimeLock, and return which nodes to start next.

    These are the other ``nodes``, or the ``next`` one to try. Refuses if no node serves, and none is left to try. The
    last step judges the nodes that have failed, and the hooks.
    """
    context, starts = inputs.context, choose_nodes_to_start(inputs)
    attempts = {
        node: start for node, start in inputs.key_results_by_node(inputs.online).items() if was_task_sent(start)
    }
    serving = [node for node, start in attempts.items() if not went_wrong(start)]
    first = caller.track_result(
        FirstStartResult(starts=attempts, idle=inputs.first_start.idle, store=inputs.read_back.store)
    )
    first.untried = [start for start in attempts.values() if went_wrong(start)]
    first.hooks_undone = checks.list_failed_start_hooks(list(attempts), list(attempts.values()))
    if not serving and not starts.now and (failure := find_first_node_failure(inputs, inputs.online)):
        raise failure
    # The run's own calls move the namespace too, and so may a node that has failed.
    is_later = (inputs.first_start.fresh_timestamp or 0) > (inputs.read_back.fresh_timestamp or 0)
    before: FirstStartResult | StateBeforeFirstStart = inputs.first_start if is_later else inputs.read_back
    since = {"fresh_timestamp": before.fresh_timestamp, "leader": before.leader}
    fresh = query_timelock(caller, context, moved_since=since if serving else None, moved_seconds=context.start_timeout)
    first.fresh_timestamp, first.leader = fresh["fresh_timestamp"], fresh["leader"]
    if serving:
        checks.require_namespace_used(serving[0], fresh["moved"], fresh)
    if starts.now:
        first.permits = request_permits(caller, inputs, Start(context.target_source, starts.now))["permits"]
    if serving:
        first.nodes = starts.now
    else:
        first.next, first.idle = starts.now, extend_idle_period(context._replace(idle=before.idle), fresh).as_dict()
    return first


def report(caller: StepModuleCaller, inputs: StepInput) -> LockReleaseResult:
    """Finish a migration or rename: require that all nodes serve, record the outcome, and release the lock."""
    first = inputs.first_start
    with caller.attribute_to_step(
        "own_migration" if inputs.context.planned_procedure == AUTOMATED else "restart_first"
    ):
        checks.require_nodes_succeeded(list(first.starts), list(first.starts.values()))
    with caller.attribute_to_step("restart_others"):
        if failure := find_first_node_failure(inputs, inputs.online):
            raise failure
        failed_hooks = [*first.hooks_undone, *checks.list_failed_start_hooks(inputs.context.nodes, inputs.online)]
        checks.require_no_failed_hooks(list(dict.fromkeys(failed_hooks)))
    return record_completion(caller, inputs, first)


def record_completion(
    caller: StepModuleCaller, inputs: StepInput, last: FirstStartResult | StateBeforeFirstStart
) -> LockReleaseResult:
    """Record that the migration or rename is complete, and release the service's lock.

    ``last`` is the result of the step that last read the store and TimeLock.
    """
    context = inputs.context
    renamed: RecordedRunState = {"outcome": "renamed", "namespace": context.namespace}
    migrated: RecordedRunState = {"outcome": "migrated", "own_migration": False, "repair": None}
    end: RecordedRunState = {
        "unfinished": False,
        **(renamed if inputs.plan.procedure.enters_new_namespace else migrated),
        "numbers": {"fresh": str(last.fresh_timestamp)},
    }
    return release_service_lock(caller, context, end, last.store["identity"])
