# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the coordinator of a service does where one of its steps has failed, operation by operation."""

from __future__ import annotations

from collections.abc import Sequence

from ...bound import ACTIVE
from ...planning.facts import MIGRATE, NEW_LIST, RENAME
from ...planning.procedures.rollback import AWAY
from ..checks.migration import way_by_store
from ..checks.rollback import retreat
from ..coordinator import Do, ask_timelock, of_run, read_store, write_down
from ..given import Given, Result, Seen
from ..migrate import invalidate, record_end
from . import messages as failed_service

FIRST_STARTS = ("restart_first", "own_migration")
"""The steps of a migration in which the first node starts on TimeLock."""


def put_back(do: Do, given: Given, seen: Seen) -> None:
    """Choose the ``way`` of the service, and which ``nodes`` are put back on it.

    In a migration the store decides: back if it is active, forward if it is invalidated. A service already on TimeLock
    can be put back until a node has its new configuration; after that it is left as it is.
    """
    direction, lock = given.known.direction, given.lock
    if direction == MIGRATE:
        way = _by_its_store(do, given, seen)
    elif direction == NEW_LIST:
        # The nodes that an unfinished run of another way holds are not this run's to start.
        way = "back" if lock.succeeded and not lock.document.get("unfinished") else "untouched"
    else:
        way = retreat(given.plan, lock, given.failure.step, direction)
    seen.way, seen.nodes = way, _put_back(given) if way == "back" else []
    seen.turns_back = way in ("forward", "itself", "half_renamed") and _turns_back(given)


def _turns_back(given: Given) -> bool:
    """Whether the run takes the service back by itself: no node has come to serve where it was to go.

    Either the first nodes were tried there, or TimeLock went away before that. A node that does not answer cannot be
    proved gone.
    """
    known, failure, plan = given.known, given.failure, given.plan
    if not known.reverse_on_failure or (plan.renames_back if known.direction == RENAME else plan.has_served):
        return False
    if failure.step not in FIRST_STARTS:
        return failure.step == "read_back" and failure.code in AWAY
    # Only a rename that has given a node the new namespace can be undone.
    if known.direction == RENAME and not any("started" in start for start in given.started):
        return False
    failed = [start.get("failed") for start in given.started[: len(known.first_nodes)]]
    # If none has failed, the code means that the namespace does not move.
    return all(failed) or (failure.code == "node-not-on-timelock" and not any(failed))


def give_up(do: Do, given: Given, seen: Seen) -> None:
    """Invalidate the store in the place of a client that was to do so, and is held again.

    Its own invalidation may still be under way, so the way back begins only on an invalidated store.
    """
    known = given.known._replace(window_limit=0)
    fresh = ask_timelock(do, known, kvs_identity=given.read.store["identity"], **of_run(known))
    invalidate(do, given._replace(known=known, forwarded=Seen.of(fresh)), seen)


def unlock(do: Do, given: Given, seen: Seen) -> None:
    """Release the lock of the failed run. The rollback takes it with a new epoch, which ends any late start."""
    seen.epoch = write_down(do, given.known, "released")["epoch"]


def _by_its_store(do: Do, given: Given, seen: Seen) -> str:
    """The way of a service that was to be migrated. While the store cannot be read, nodes stay held."""
    store: Result = {}
    raised: Result = {}
    if given.lock.succeeded:
        store = read_store(do, given.known, may_fail=True)
        if given.failure.step == "invalidate" and given.failure.fate_unknown and store.get("state") == ACTIVE:
            raised = _raise(do, given)
            seen.accepted_unproven = raised.get("accepted_unproven")
    return way_by_store(given.plan, given.lock, store, given.read.store, raised, given.started)


def _raise(do: Do, given: Given) -> Result:
    """Raise the bound, so that an invalidation that is still under way can never apply."""
    known = given.known
    return do(
        "timestamp_restore", may_fail=True, kvs=known.kvs, at_least=given.read.ts_above, raise_only=True,
        nodes=known.nodes, offline_proofs=given.invalidated.proofs or given.read.proofs,
        timelock_proof=given.forwarded.timelock_proof, accept_unproven=known.accept_unproven,
        max_proof_age=known.max_proof_age,
    )  # fmt: skip


def _put_back(given: Given) -> Sequence[str]:
    """The nodes that get their previous file back.

    For a service on TimeLock, a node that had its embedded file before the run would start on an invalidated store.
    """
    known, plan = given.known, given.plan
    if known.direction in (MIGRATE, NEW_LIST):
        return known.nodes
    stops, embedded = zip(known.nodes, given.stopped), plan.embedded or ()
    return [node for node, stop in stops if node not in embedded or (not stop and plan.modes[node] != "held")]


def leave(do: Do, given: Given, seen: Seen) -> None:
    """Say how the service was left, and write it down; give the lock back where the service is as it was."""
    known, chosen = given.known, given.chosen
    way = "shut_out" if given.let_in.get("failed") else chosen.way
    left = failed_service.left(way, known.nodes, given.stopped, given.put_back)
    seen.way, seen.as_it_was, seen.words = left
    seen.serving, seen.turns_back = None, chosen.turns_back
    if known.direction == NEW_LIST:
        if way == "back":
            write_down(do, known, "released", may_fail=True)
    elif way == "half_renamed" and not chosen.turns_back and _all_are_switched(given):
        record_end(do, given, given.read_back, may_fail=True)
        seen.words = f"every node has the namespace {known.namespace}"
    elif chosen.way in _WRITTEN_DOWN or (known.direction != MIGRATE and chosen.way != "untouched"):
        changes = {"unfinished": not left.as_it_was, "outcome": left.words}
        written = write_down(do, known, "released" if left.as_it_was else "noted", may_fail=True, changes=changes)
        if way == "forward" and written.get("code") == "operator-lock-lost":
            seen.code, seen.words, seen.turns_back = written["code"], f"{written['code']}: {_TAKEN_OVER}", False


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

_TAKEN_OVER = (
    "the store is invalidated, and this run has lost its lock. Another run may have started the nodes, so stop nothing"
)

_WRITTEN_DOWN = ("back", "forward")
"""The ways on which the store has answered, and is in the state that the run assumes."""
