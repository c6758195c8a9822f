# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps of a migration, from reading TS to the report."""

from __future__ import annotations

from ..operations.timelock_fast_forward import timelock_fast_forward
from ..operations.timestamp_info import timestamp_info
from ..operations.timestamp_invalidate import timestamp_invalidate
from ..planning.checks.client_migration import AUTOMATED
from ..run.operation import Result, went_wrong
from ..stores.record import Document
from .checks import migration as checks
from .coordinator import (
    Coordinator,
    ask_timelock,
    lock_arguments,
    prove_alone,
    prove_offline,
    release,
    seconds_down,
    update_record,
)
from .leave_namespace import idle_from_now, idle_period, read_store_to_watch
from .results import Bound, FirstStart, Forwarded, Idle, Invalidated, ReadBack, ReadBackWithHandover, Released
from .standing import first_failure, leave_for_goal, sides_to_record, starts_at_goal, taking_part, was_told
from .step_input import StepInput


def read(caller: Coordinator, inputs: StepInput) -> Bound:
    """Prove that nobody uses the store; read TS, compare it with all that is known, and write it into the record."""
    context, bound = inputs.context, caller.begin(Bound())
    with caller.as_part_of("stop"):
        bound.proofs = prove_offline(caller, inputs)
    bound.store = timestamp_info(caller, kvs=context.kvs)
    checks.require_within_limit(inputs.plan, seconds_down(context), context.window_limit)
    ts = checks.ts_of(inputs.plan, bound.store)
    if inputs.plan.bound not in (None, ts):
        # Mostly an election during the stop has taken that block. But so may a client that came after the check.
        prove_alone(caller, inputs)
    bound.ts, bound.ts_above = str(ts), str(ts + 1)
    changes: Document = {"numbers": {"bound": bound.ts}, **sides_to_record(inputs)}
    update_record(caller, context, changes, kvs_identity=bound.store["identity"])
    return bound


def fast_forward(caller: Coordinator, inputs: StepInput) -> Forwarded:
    """Bring TimeLock above TS, and compare its fresh timestamp with all that is known."""
    context, bound = inputs.context, inputs.bound
    answer = timelock_fast_forward(
        caller, namespace=context.namespace, timestamp=bound.ts, kvs_identity=bound.store["identity"],
        **lock_arguments(context), **context.timelock,
    )  # fmt: skip
    forwarded = caller.begin(Forwarded.of(answer))
    # A rename's TS does not come from the store, which may never have held a number.
    if not inputs.plan.procedure.enters_new_namespace:
        checks.ts_of(inputs.plan, bound.store, forwarded.fresh_timestamp)
    # A deployment undoes the hold of a workload from anywhere, so that is proved again right before the invalidation.
    is_perishable = any(proof.get("is_perishable") for proof in bound.proofs)
    forwarded.young = not is_perishable and checks.are_young(bound.proofs, context.max_proof_age)
    return forwarded


def invalidate(caller: Coordinator, inputs: StepInput) -> Invalidated:
    """Invalidate the store at TS, right after another check of who else uses it.

    A client that came since the last check moves the bound only when it takes its first block.
    """
    context, plan = inputs.context, inputs.plan
    invalidated = caller.begin(Invalidated(proofs=prove_offline(caller, inputs)))
    # This applies if nodes are on TimeLock already, and the store has lost its invalidation.
    by_hand = context.accept_unproven and not context.outage.all_are_down
    invalidated.accepted_unproven = timestamp_invalidate(
        caller, kvs=context.kvs, expected_bound=inputs.bound.ts, repair=plan.repairing == "backup",
        # A service that cannot be restored has no time limit.
        elapsed=seconds_down(context), limit=0 if plan.own_begun else context.window_limit,
        nodes=taking_part(inputs, plan.nodes), offline_proofs=invalidated.proofs,
        timelock_proof=inputs.forwarded.timelock_proof,
        fresh_timestamp=str(inputs.forwarded.fresh_timestamp) if by_hand else None,
        accept_unproven=context.accept_unproven, max_proof_age=context.max_proof_age,
    )["accepted_unproven"]  # fmt: skip
    return invalidated


def read_back(caller: Coordinator, inputs: StepInput) -> ReadBackWithHandover:
    """Read back the store and TimeLock. A node needs the resulting ``handover`` to start on TimeLock."""
    found = caller.begin(ReadBackWithHandover())
    handover = read_back_both(caller, inputs, found)
    # If a client was to migrate itself and has failed, the run has invalidated the store in its place.
    changes: Document = {"own_migration": False} if inputs.first_start.next else {}
    found.nodes, found.handover = let_start(caller, inputs, changes), handover
    return found


def let_start(caller: Coordinator, inputs: StepInput, changes: Document) -> list[str]:
    """Record that nodes may live at the goal from now on, with further ``changes``. Returns the first to start."""
    update_record(caller, inputs.context, {**changes, **leave_for_goal(inputs, is_open=True)})
    return starts_at_goal(inputs).now


def read_back_both(caller: Coordinator, inputs: StepInput, found: ReadBack) -> Result:
    """The handover, provided that the store is invalidated, TimeLock is above it, and no other client has a session."""
    found.store = read_store_to_watch(caller, inputs.context, Idle.of(inputs.context.idle).left)
    fresh = ask_timelock(caller, inputs.context)
    found.fresh_timestamp, found.leader = fresh["fresh_timestamp"], fresh["leader"]
    found.idle = idle_from_now(fresh, found.store)
    handover = checks.prove_handover(inputs.plan, found.store, inputs.bound.store, fresh["fresh_timestamp"])
    found.proofs = prove_alone(caller, inputs)
    return handover


def restart_first(caller: Coordinator, inputs: StepInput) -> FirstStart:
    """Name the other ``nodes`` once a first one serves, and takes timestamps from TimeLock; or else the ``next`` one.

    Refuses if no node serves, and none is left to try. The last step judges the nodes that have failed, and the hooks.
    """
    context, starts = inputs.context, starts_at_goal(inputs)
    told = {node: start for node, start in inputs.by_node(inputs.online).items() if was_told(start)}
    serving = [node for node, start in told.items() if not went_wrong(start)]
    first = caller.begin(FirstStart(starts=told, idle=inputs.first_start.idle, store=inputs.read_back.store))
    first.untried = [start for start in told.values() if went_wrong(start)]
    first.hooks_undone = checks.hooks_undone(list(told), list(told.values()))
    if not serving and not starts.now and (failure := first_failure(inputs, inputs.online)):
        raise failure
    # The run's own calls move the namespace too, and so may a node that has failed.
    is_later = (inputs.first_start.fresh_timestamp or 0) > (inputs.read_back.fresh_timestamp or 0)
    before: FirstStart | ReadBack = inputs.first_start if is_later else inputs.read_back
    since = {"fresh_timestamp": before.fresh_timestamp, "leader": before.leader}
    fresh = ask_timelock(caller, context, moved_since=since if serving else None)
    first.fresh_timestamp, first.leader = fresh["fresh_timestamp"], fresh["leader"]
    if serving:
        checks.require_moved(serving[0], fresh["moved"], fresh)
        first.nodes = starts.now
    else:
        first.next, first.idle = starts.now, idle_period(context._replace(idle=before.idle), fresh).as_dict()
    return first


def report(caller: Coordinator, inputs: StepInput) -> Released:
    """Require that all nodes serve, then record the outcome and release the lock."""
    first = inputs.first_start
    with caller.as_part_of("own_migration" if inputs.context.planned_procedure == AUTOMATED else "restart_first"):
        checks.require_succeeded(list(first.starts), list(first.starts.values()))
    with caller.as_part_of("restart_others"):
        if failure := first_failure(inputs, inputs.online):
            raise failure
        undone = [*first.hooks_undone, *checks.hooks_undone(inputs.context.nodes, inputs.online)]
        checks.require_hooks_done(list(dict.fromkeys(undone)))
    return record_end(caller, inputs, first)


def record_end(caller: Coordinator, inputs: StepInput, last: FirstStart | ReadBack) -> Released:
    """Record that the migration or rename is over, and release the lock. ``last`` has read store and TimeLock."""
    context = inputs.context
    renamed: Document = {"outcome": "renamed", "namespace": context.namespace}
    migrated: Document = {"outcome": "migrated", "own_migration": False, "repair": None}
    end: Document = {
        "unfinished": False,
        **(renamed if inputs.plan.procedure.enters_new_namespace else migrated),
        "numbers": {"fresh": str(last.fresh_timestamp)},
    }
    return release(caller, context, end, last.store["identity"])
