# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps of a migration, from reading TS to the report."""

from __future__ import annotations

from ..operations.timelock_fast_forward import timelock_fast_forward
from ..operations.timestamp_info import timestamp_info
from ..operations.timestamp_invalidate import timestamp_invalidate
from ..planning.facts import RENAME
from ..run.operation import Result
from .checks import migration as checks
from .coordinator import (
    Coordinator,
    ask_timelock,
    lock_arguments,
    prove_alone,
    prove_offline,
    seconds_down,
    update_record,
)
from .given import Given
from .leave_namespace import idle_from_now, read_store_to_watch
from .results import Bound, FirstStart, Forwarded, HandedOver, Idle, Invalidated, ReadBack, Released


def read(caller: Coordinator, given: Given) -> Bound:
    """Prove that nobody uses the store; read TS, compare it with all that is known, and write it into the record."""
    known, bound = given.known, caller.begin(Bound())
    with caller.as_part_of("stop"):
        bound.proofs = prove_offline(caller, given)
    bound.store = timestamp_info(caller, kvs=known.kvs)
    checks.require_within_limit(given.plan, seconds_down(known), known.window_limit)
    ts = checks.ts_of(given.plan, bound.store)
    bound.ts, bound.ts_above = str(ts), str(ts + 1)
    update_record(caller, known, kvs_identity=bound.store["identity"], changes={"numbers": {"bound": bound.ts}})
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
        nodes=plan.nodes, offline_proofs=invalidated.proofs, timelock_proof=given.forwarded.timelock_proof,
        fresh_timestamp=str(given.forwarded.fresh_timestamp) if by_hand else None,
        accept_unproven=known.accept_unproven, max_proof_age=known.max_proof_age,
    )["accepted_unproven"]  # fmt: skip
    return invalidated


def read_back(caller: Coordinator, given: Given) -> HandedOver:
    """Read back the store and TimeLock. A node needs the resulting ``handover`` to start on TimeLock."""
    found = caller.begin(HandedOver())
    found.handover = read_back_both(caller, given, found)
    return found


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
    """Refuse to start the other nodes unless the first one serves, and takes timestamps from TimeLock.

    What says nothing of the new configuration keeps no other node down, and the last step judges it: ``hooks_undone``,
    and the results of first nodes that were ``untried``, since they are lost or their disk is full.
    """
    is_untried = [start.get("unreachable") or start.get("code") == "config-not-writable" for start in given.started]
    if given.known.later_nodes and is_untried and all(is_untried):
        return FirstStart(untried=list(given.started))
    return prove_first_serves(caller, given)


def prove_first_serves(caller: Coordinator, given: Given) -> FirstStart:
    """Refuse unless the first nodes have started, and their namespace moves by more than this run's own calls."""
    known, before = given.known, given.read_back
    checks.require_succeeded(known.first_nodes, given.started)
    first = caller.begin(FirstStart(hooks_undone=checks.hooks_undone(known.first_nodes, given.started)))
    since = {"fresh_timestamp": before.fresh_timestamp, "leader": before.leader}
    fresh = ask_timelock(caller, known, moved_since=since)
    first.fresh_timestamp, first.store = fresh["fresh_timestamp"], before.store
    checks.require_moved(known.first_nodes[0], fresh["moved"], fresh)
    return first


def report(caller: Coordinator, given: Given) -> Released:
    """Require that all other nodes serve too, then record the outcome and release the lock."""
    first, later = given.serving_first, given.known.later_nodes
    if first.untried:
        with caller.as_part_of("restart_first"):
            checks.require_succeeded(given.known.first_nodes, first.untried)
    with caller.as_part_of("restart_others"):
        checks.require_succeeded(later, given.started)
        checks.require_hooks_done([*first.hooks_undone, *checks.hooks_undone(later, given.started)])
    return record_end(caller, given, first)


def record_end(caller: Coordinator, given: Given, last: FirstStart | ReadBack) -> Released:
    """Record that the migration or rename is over, and release the lock. ``last`` has read store and TimeLock."""
    known = given.known
    renamed = {"outcome": "renamed", "namespace": known.namespace}
    migrated = {"outcome": "migrated", "own_migration": False, "repair": None}
    end = {
        "unfinished": False,
        **(renamed if given.plan.todo == RENAME else migrated),
        "numbers": {"fresh": str(last.fresh_timestamp)},
    }
    return Released.of(update_record(caller, known, "released", kvs_identity=last.store["identity"], changes=end))
