# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps of a migration, from reading TS to the report."""

from __future__ import annotations

from ..operations.timelock_fast_forward import timelock_fast_forward
from ..operations.timestamp_info import timestamp_info
from ..operations.timestamp_invalidate import timestamp_invalidate
from ..planning.checks.client_migration import AUTOMATED
from ..planning.course import RENAME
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
from .results import Bound, FirstStart, Forwarded, HandedOver, Idle, Invalidated, ReadBack, Released
from .standing import first_failure, leave_for_goal, sides_to_record, starts_at_goal, taking_part, was_told
from .step_input import Given


def read(caller: Coordinator, given: Given) -> Bound:
    """Prove that nobody uses the store; read TS, compare it with all that is known, and write it into the record."""
    known, bound = given.known, caller.begin(Bound())
    with caller.as_part_of("stop"):
        bound.proofs = prove_offline(caller, given)
    bound.store = timestamp_info(caller, kvs=known.kvs)
    checks.require_within_limit(given.plan, seconds_down(known), known.window_limit)
    ts = checks.ts_of(given.plan, bound.store)
    if given.plan.bound not in (None, ts):
        # Mostly an election during the stop has taken that block. But so may a client that came after the check.
        prove_alone(caller, given)
    bound.ts, bound.ts_above = str(ts), str(ts + 1)
    changes: Document = {"numbers": {"bound": bound.ts}, **sides_to_record(given)}
    update_record(caller, known, changes, kvs_identity=bound.store["identity"])
    return bound


def fast_forward(caller: Coordinator, given: Given) -> Forwarded:
    """Bring TimeLock above TS, and compare its fresh timestamp with all that is known."""
    known, bound = given.known, given.bound
    answer = timelock_fast_forward(
        caller, namespace=known.namespace, timestamp=bound.ts, kvs_identity=bound.store["identity"],
        **lock_arguments(known), **known.timelock,
    )  # fmt: skip
    forwarded = caller.begin(Forwarded.of(answer))
    # A rename's TS does not come from the store, which may never have held a number.
    if given.plan.todo != RENAME:
        checks.ts_of(given.plan, bound.store, forwarded.fresh_timestamp)
    # A deployment undoes the hold of a workload from anywhere, so that is proved again right before the invalidation.
    is_perishable = any(proof.get("is_perishable") for proof in bound.proofs)
    forwarded.young = not is_perishable and checks.are_young(bound.proofs, known.max_proof_age)
    return forwarded


def invalidate(caller: Coordinator, given: Given) -> Invalidated:
    """Invalidate the store at TS, right after another check of who else uses it.

    A client that came since the last check moves the bound only when it takes its first block.
    """
    known, plan = given.known, given.plan
    invalidated = caller.begin(Invalidated(proofs=prove_offline(caller, given)))
    # This applies if nodes are on TimeLock already, and the store has lost its invalidation.
    by_hand = known.accept_unproven and not known.outage.all_are_down
    invalidated.accepted_unproven = timestamp_invalidate(
        caller, kvs=known.kvs, expected_bound=given.bound.ts, repair=plan.repairing == "backup",
        # A service that cannot be put back has no time limit.
        elapsed=seconds_down(known), limit=0 if plan.own_begun else known.window_limit,
        nodes=taking_part(given, plan.nodes), offline_proofs=invalidated.proofs,
        timelock_proof=given.forwarded.timelock_proof,
        fresh_timestamp=str(given.forwarded.fresh_timestamp) if by_hand else None,
        accept_unproven=known.accept_unproven, max_proof_age=known.max_proof_age,
    )["accepted_unproven"]  # fmt: skip
    return invalidated


def read_back(caller: Coordinator, given: Given) -> HandedOver:
    """Read back the store and TimeLock. A node needs the resulting ``handover`` to start on TimeLock."""
    found = caller.begin(HandedOver())
    handover = read_back_both(caller, given, found)
    # If a client was to migrate itself and has failed, the run has invalidated the store in its place.
    changes: Document = {"own_migration": False} if given.serving_first.next else {}
    found.nodes, found.handover = let_start(caller, given, changes), handover
    return found


def let_start(caller: Coordinator, given: Given, changes: Document) -> list[str]:
    """Record that nodes may live at the goal from now on, with further ``changes``. Returns the first to start."""
    update_record(caller, given.known, {**changes, **leave_for_goal(given, is_open=True)})
    return starts_at_goal(given).now


def read_back_both(caller: Coordinator, given: Given, found: ReadBack) -> Result:
    """The handover, provided that the store is invalidated, TimeLock is above it, and no other client has a session."""
    found.store = read_store_to_watch(caller, given.known, Idle.of(given.known.idle).left)
    fresh = ask_timelock(caller, given.known)
    found.fresh_timestamp, found.leader = fresh["fresh_timestamp"], fresh["leader"]
    found.idle = idle_from_now(fresh, found.store)
    handover = checks.prove_handover(given.plan, found.store, given.bound.store, fresh["fresh_timestamp"])
    found.proofs = prove_alone(caller, given)
    return handover


def restart_first(caller: Coordinator, given: Given) -> FirstStart:
    """Name the other ``nodes`` once a first one serves, and takes timestamps from TimeLock; or else the ``next`` one.

    Refuses if no node serves, and none is left to try. The last step judges the nodes that have failed, and the hooks.
    """
    known, starts = given.known, starts_at_goal(given)
    told = {node: start for node, start in given.by_node(given.started).items() if was_told(start)}
    serving = [node for node, start in told.items() if not went_wrong(start)]
    first = caller.begin(FirstStart(starts=told, idle=given.serving_first.idle, store=given.read_back.store))
    first.untried = [start for start in told.values() if went_wrong(start)]
    first.hooks_undone = checks.hooks_undone(list(told), list(told.values()))
    if not serving and not starts.now and (failure := first_failure(given, given.started)):
        raise failure
    # The run's own calls move the namespace too, and so may a node that has failed.
    is_later = (given.serving_first.fresh_timestamp or 0) > (given.read_back.fresh_timestamp or 0)
    before: FirstStart | ReadBack = given.serving_first if is_later else given.read_back
    since = {"fresh_timestamp": before.fresh_timestamp, "leader": before.leader}
    fresh = ask_timelock(caller, known, moved_since=since if serving else None)
    first.fresh_timestamp, first.leader = fresh["fresh_timestamp"], fresh["leader"]
    if serving:
        checks.require_moved(serving[0], fresh["moved"], fresh)
        first.nodes = starts.now
    else:
        first.next, first.idle = starts.now, vars(idle_period(known._replace(idle=before.idle), fresh))
    return first


def report(caller: Coordinator, given: Given) -> Released:
    """Require that all nodes serve, then record the outcome and release the lock."""
    first = given.serving_first
    with caller.as_part_of("own_migration" if given.known.way == AUTOMATED else "restart_first"):
        checks.require_succeeded(list(first.starts), list(first.starts.values()))
    with caller.as_part_of("restart_others"):
        if failure := first_failure(given, given.started):
            raise failure
        undone = [*first.hooks_undone, *checks.hooks_undone(given.known.nodes, given.started)]
        checks.require_hooks_done(list(dict.fromkeys(undone)))
    return record_end(caller, given, first)


def record_end(caller: Coordinator, given: Given, last: FirstStart | ReadBack) -> Released:
    """Record that the migration or rename is over, and release the lock. ``last`` has read store and TimeLock."""
    known = given.known
    renamed: Document = {"outcome": "renamed", "namespace": known.namespace}
    migrated: Document = {"outcome": "migrated", "own_migration": False, "repair": None}
    end: Document = {
        "unfinished": False,
        **(renamed if given.plan.todo == RENAME else migrated),
        "numbers": {"fresh": str(last.fresh_timestamp)},
    }
    return release(caller, known, end, last.store["identity"])
