# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps that follow a failed one. decision.py chooses among them."""

from __future__ import annotations

from ...bound import ACTIVE
from ...operations.timestamp_info import timestamp_info
from ...operations.timestamp_restore import timestamp_restore
from ...planning.facts import MIGRATE, NEW_LIST
from ...run.operation import Failed, Result
from ..coordinator import Coordinator, ask_timelock, lock_arguments, update_record
from ..given import Given
from ..migrate import invalidate, record_end
from ..results import Decision, Forwarded, Invalidated, Left, Released
from . import messages
from .decision import HALF_RENAMED, IS_INVALIDATED, IS_SHUT_OUT, PUT_BACK, UNTOUCHED, decide


def put_back(caller: Coordinator, given: Given) -> Decision:
    """Read the store of a failed migration, and decide. While the store cannot be read, nodes stay held."""
    store: Result = {}
    raised: Result = {}
    if given.known.direction == MIGRATE and given.lock:
        try:
            store = timestamp_info(caller, kvs=given.known.kvs)
            if given.failure.step == "invalidate" and given.failure.fate_unknown and store["state"] == ACTIVE:
                raised = _raise_bound(caller, given)
        except Failed as failed:
            store = failed.result
    return decide(given, store, raised)


def _raise_bound(caller: Coordinator, given: Given) -> Result:
    """Raise the bound, so that an invalidation that is still under way can never apply."""
    known = given.known
    return timestamp_restore(
        caller, kvs=known.kvs, at_least=given.bound.ts_above, raise_only=True, nodes=known.nodes,
        offline_proofs=given.invalidated.proofs or given.bound.proofs, timelock_proof=given.forwarded.timelock_proof,
        accept_unproven=known.accept_unproven, max_proof_age=known.max_proof_age,
    )  # fmt: skip


def give_up(caller: Coordinator, given: Given) -> Invalidated:
    """Invalidate the store in the place of a client that was to do so, and is held again.

    Its own invalidation may still be under way, so the rollback begins only on an invalidated store.
    """
    known = given.known._replace(window_limit=0)
    fresh = ask_timelock(caller, known, kvs_identity=given.bound.store["identity"], **lock_arguments(known))
    return invalidate(caller, given._replace(known=known, forwarded=Forwarded.of(fresh)))


def unlock(caller: Coordinator, given: Given) -> Released:
    """Release the lock of the failed run. The rollback takes it with a new epoch, which ends any late start."""
    return Released.of(update_record(caller, given.known, "released"))


def leave(caller: Coordinator, given: Given) -> Left:
    """Say how the service was left, and record it; release the lock if the service is as it was."""
    known, chosen = given.known, given.chosen
    state = IS_SHUT_OUT if chosen.way == PUT_BACK and given.let_in.get("failed") else chosen.way
    left = messages.describe_left(state, known.nodes, given.stopped, given.put_back)
    left.turns_back = chosen.turns_back
    try:
        if known.direction == NEW_LIST:
            if state == PUT_BACK:
                update_record(caller, known, "released")
        elif state == HALF_RENAMED and not chosen.turns_back and _all_are_switched(given):
            left.words = f"every node has the namespace {known.namespace}"
            record_end(caller, given, given.read_back)
        elif chosen.way in _RECORDED or (known.direction != MIGRATE and chosen.way != UNTOUCHED):
            changes = {"unfinished": not left.as_it_was, "outcome": left.words}
            update_record(caller, known, "released" if left.as_it_was else "noted", changes=changes)
    except Failed as failed:
        # A record that cannot be written changes nothing about the nodes, unless another run has taken them over.
        if state == IS_INVALIDATED and failed.result.get("code") == _LOCK_LOST:
            left.code, left.words, left.turns_back = _LOCK_LOST, f"{_LOCK_LOST}: {_TAKEN_OVER}", False
    return left


def _all_are_switched(given: Given) -> bool:
    """Whether every node of a rename has its new file, and lacks at most its health.

    Such a rename is over. That lets a node be started, or the service be rolled back, without another rename.
    """
    # If no start has failed, the new namespace does not move: the nodes may still use the old one.
    lacks_health = given.failure.code in _NOT_SERVING and any(start.get("failed") for start in given.started)
    return lacks_health and all(
        start.get("code") in _NOT_SERVING if start.get("failed") else start.get("proof") or start.get("fresh_timestamp")
        for start in given.started
    )


_NOT_SERVING = ("node-unhealthy", "node-not-on-timelock")

_LOCK_LOST = "operator-lock-lost"
_TAKEN_OVER = (
    "the store is invalidated, and this run has lost its lock. Another run may have started the nodes, so stop nothing"
)

_RECORDED = (PUT_BACK, IS_INVALIDATED)
"""The decisions for which the store has answered, and is in the state that the run assumes."""
