# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps that follow a failed one. decision.py chooses among them."""

from __future__ import annotations

from typing import cast

from ...bound import ACTIVE
from ...operations.timestamp_info import timestamp_info
from ...operations.timestamp_restore import timestamp_restore
from ...planning.checks.second_service import has_moved_since_stop, refuse_second_service
from ...planning.course import MIGRATE, NEW_LIST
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
from ..results import Decision, Forwarded, Invalidated, Left, Released
from ..standing import outcomes, sides_to_record, starts_at_goal, taking_part, was_told
from ..step_input import Given
from . import messages
from .decision import (
    FIRST_STARTS,
    HALF_RENAMED,
    HAS_SECOND_SERVICE,
    IS_INVALIDATED,
    IS_NOT_ON_RECORD,
    IS_SHUT_OUT,
    PUT_BACK,
    UNTOUCHED,
    decide,
)


def put_back(caller: Coordinator, given: Given) -> Decision:
    """Read the store of a failed migration, and decide. While the store cannot be read, nodes stay held."""
    store: Result = {}
    raised: Result = {}
    if given.known.direction == MIGRATE and given.lock:
        try:
            store = timestamp_info(caller, kvs=given.known.kvs)
            is_one_fenced = store["state"] == ACTIVE and record_in(store).get("fenced_service")
            if is_one_fenced or check_second_service(caller, given, store):
                return Decision(way=HAS_SECOND_SERVICE)
            if given.failure.step == "invalidate" and given.failure.fate_unknown and store["state"] == ACTIVE:
                raised = _raise_bound(caller, given)
        except Failed as failed:
            store = failed.result
    return decide(given, store, raised)


def check_second_service(caller: Coordinator, given: Given, store: Result) -> Refusal | None:
    """Return a refusal if a client that is still connected has taken a block of the ``store`` with no node serving."""
    stops = given.by_node(given.stopped)
    may_run = [node for node in given.known.nodes if not stops[node].get("proofs") and _was_running(given, node)]
    # A minority elects no leader, and so takes no block.
    may_serve = 2 * len(may_run) >= len(stops) or any(map(was_told, given.put_back))
    if may_serve or not has_moved_since_stop(cast(StoreLook, store)):
        return None
    sessions = read_sessions(caller, given, refuse=False)["sessions"]
    return refuse_second_service(store["bound"], sessions, may_run) if sessions else None


def _was_running(given: Given, node: str) -> bool:
    """Return whether the plan has left it open that ``node`` runs."""
    return given.plan.sides.get(node) != HELD and states_of(given.plan)[node].state != DOWN


def _raise_bound(caller: Coordinator, given: Given) -> Result:
    """Raise the bound, so that an invalidation that is still under way can never apply."""
    known = given.known
    return timestamp_restore(
        caller, kvs=known.kvs, at_least=given.bound.ts_above, raise_only=True,
        nodes=taking_part(given, known.nodes),
        offline_proofs=given.invalidated.proofs or given.bound.proofs, timelock_proof=given.forwarded.timelock_proof,
        accept_unproven=known.accept_unproven, max_proof_age=known.max_proof_age,
    )  # fmt: skip


def let_back(caller: Coordinator, given: Given) -> Decision:
    """Record that the nodes may live where they were. If the record says otherwise and stays so, they stay held."""
    known, chosen = given.known, given.chosen
    if chosen.way != PUT_BACK or known.direction == NEW_LIST:
        return chosen
    try:
        update_record(caller, known, sides_to_record(given, chosen.nodes, known.origin))
    except Failed:
        as_planned = {given.plan.sides.get(node, UNKNOWN) for node in chosen.nodes}
        if given.bound.ts or given.idle_so_far.nodes or not as_planned <= {known.origin, UNKNOWN}:
            return Decision(way=IS_NOT_ON_RECORD, accepted_unproven=chosen.accepted_unproven)
    return chosen


def give_up(caller: Coordinator, given: Given) -> Invalidated:
    """Invalidate the store in the place of a client that was to do so, and is held again.

    Its own invalidation may still be under way, so the rollback begins only on an invalidated store.
    """
    known = given.known._replace(window_limit=0)
    fresh = ask_timelock(caller, known, kvs_identity=given.bound.store["identity"], **lock_arguments(known))
    return invalidate(caller, given._replace(known=known, forwarded=Forwarded.of(fresh)))


def unlock(caller: Coordinator, given: Given) -> Released:
    """Release the lock of the failed run. The rollback takes it with a new epoch, which ends any late start."""
    return release(caller, given.known, sides_to_record(given))


def leave(caller: Coordinator, given: Given) -> Left:
    """Say how the service was left, and record it; release the lock if the service is as it was."""
    known, chosen = given.known, given.chosen
    state = IS_SHUT_OUT if chosen.way == PUT_BACK and given.let_in.get("failed") else chosen.way
    left = messages.describe_left(state, known.nodes, given.stopped, _put_back_results(given))
    left.turns_back, left.nodes_down = chosen.turns_back, _nodes_down(given, state)
    try:
        if known.direction == NEW_LIST:
            if given.plan.absent and state == PUT_BACK:
                left.words = f"no node that served was stopped, since {', '.join(given.plan.absent)} is missing"
            if state == PUT_BACK:
                release(caller, known, {})
        elif state == HALF_RENAMED and not chosen.turns_back and _all_are_switched(given):
            left.words = f"every node has the namespace {known.namespace}"
            record_end(caller, given, given.read_back)
        elif chosen.way in _RECORDED or (known.direction != MIGRATE and chosen.way != UNTOUCHED):
            changes: Document = {"unfinished": not left.as_it_was, "outcome": left.words}
            # The run tells no further node to start, so those that it has not told are still held and gone.
            has_tried = given.failure.step in FIRST_STARTS and chosen.way != PUT_BACK
            changes.update(sides_to_record(given) if has_tried else {})
            update_record(caller, known, changes, "released" if left.as_it_was else "noted")
    except Failed as failed:
        # A record that cannot be written changes nothing about the nodes, unless another run has taken them over.
        if state == IS_INVALIDATED and failed.result.get("code") == _LOCK_LOST:
            left.code, left.words, left.turns_back = _LOCK_LOST, f"{_LOCK_LOST}: {_TAKEN_OVER}", False
    return left


def _put_back_results(given: Given) -> list[Result]:
    absent = {node: given.plan.nodes_left_out[node] for node in given.plan.absent}
    return [absent.get(node, result) for node, result in given.by_node(given.put_back).items()]


def _nodes_down(given: Given, state: str) -> dict[str, str]:
    """For each node that the run has not brought to serve, its own failure, or why it had to wait."""
    if state != PUT_BACK and any(map(was_told, (*given.configured, *given.started))):
        return starts_at_goal(given).waiting
    results = _put_back_results(given) if state == PUT_BACK else outcomes(given, given.stopped)
    failures = {node: why_failed(node, one) for node, one in zip(given.known.nodes, results) if went_wrong(one)}
    return {node: failure.summary for node, failure in failures.items() if failure}


def _all_are_switched(given: Given) -> bool:
    """Whether every node of a rename has its new file, and lacks at most its health.

    Such a rename is over. That lets a node be started, or the service be rolled back, without another rename.
    """
    # If no start has failed, the new namespace does not move: the nodes may still use the old one.
    lacks_health = given.failure.code in _NOT_SERVING and any(start.get("failed") for start in given.started)
    return lacks_health and all(
        start.get("code") in _NOT_SERVING if start.get("failed") else start.get("proof") for start in given.started
    )


_NOT_SERVING = ("node-unhealthy", "node-not-on-timelock")

_LOCK_LOST = "operator-lock-lost"
_TAKEN_OVER = (
    "the store is invalidated, and this run has lost its lock. Another run may have started the nodes, so stop nothing"
)

_RECORDED = (PUT_BACK, IS_INVALIDATED)
"""The decisions for which the store has answered, and is in the state that the run assumes."""
