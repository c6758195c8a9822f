# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the coordinator of a service does in the steps of a migration, operation by operation."""

from __future__ import annotations

import time

from ..bound import ACTIVE
from ..planning.facts import NEW_LIST, RENAME
from ..stores.clients.sessions import HOSTS
from . import rolling as rolling_steps
from .checks import migration as judgements
from .checks.rollback import require_one_way
from .checks.start_proofs import Evidence
from .coordinator import (
    Do,
    ask_timelock,
    await_store,
    down_for,
    of_run,
    prove_alone,
    prove_offline,
    read_store,
    require_free_way,
    write_down,
)
from .given import Given, Known, Part, Result, Seen


def lock(do: Do, given: Given, seen: Seen) -> None:
    """Take the service's lock, unless the plan that was just made anew refuses anything."""
    known = given.known
    judgements.require_planned(given.plan)
    require_free_way(do, known)
    taken = write_down(
        do, known, "taken", take_over=known.take_over, obeyed_epoch=known.obeyed_epoch,
        planned_epoch=(given.plan.record or {}).get("epoch", 0),
    )  # fmt: skip
    seen.epoch, seen.holder, seen.document = taken["epoch"], taken["holder"], taken["document"]


def prepare(do: Do, given: Given, seen: Seen) -> None:
    """Record the intent, check that TimeLock serves the namespace, and give the nodes their ``parts``."""
    known = given.known
    require_one_way(given.lock.document, known.direction)
    (rolling_steps.prepare_list if known.direction == NEW_LIST else _prepare_outage)(do, given, seen)
    seen.parts = {node: _part_of(node, known)._asdict() for node in known.nodes}


def _prepare_outage(do: Do, given: Given, seen: Seen) -> None:
    """TimeLock creates a namespace on the first request, so the record must show that a leftover one is this service's.

    A rehearsal asks TimeLock nothing, and so claims no namespace.
    """
    known, plan = given.known, given.plan
    seen.document = write_down(do, known, changes=_intent(known))["document"]
    if plan.rehearsal:
        return
    if plan.highest_issued is None:
        judgements.require_timelock_above(plan, ask_timelock(do, known, known.left_namespace)["fresh_timestamp"])
    if known.direction == RENAME:
        ask_timelock(do, known)


def _intent(known: Known) -> Result:
    """What the record says of a run that has begun."""
    plan = known.plan
    claimed = {} if plan.rehearsal else {"namespace": known.left_namespace, "servers": known.timelock["servers"]}
    return {
        "unfinished": True,
        "direction": known.direction,
        "service": known.service,
        "nodes": plan.nodes,
        "identity": plan.identity,
        "sessions_seen": plan.sessions_seen,
        "sessions_recalled": plan.sessions_recalled,
        "pooler": plan.view.get("pooler"),
        "fence": plan.fence,
        "own_migration": plan.own_begun,
        "repair": plan.repair,
        "rehearsal": plan.rehearsal,
        "rename_to": known.namespace if known.direction == RENAME else None,
        "renamed_from": plan.renamed_from,
        "renames_back": plan.renames_back,
        "highest_issued": plan.highest_issued,
        "highest_proved": plan.highest_proved,
        **claimed,
    }


def _part_of(node: str, known: Known) -> Part:
    plan = known.plan
    return Part(
        run=known.run, stops=node in plan.nodes_to_stop, anew=node in plan.corrected,
        starts_first=node in known.first_nodes, has_stop_hook=known.has_stop_hook, fenced=known.fenced,
        watches_store=known.fenced or known.view["kind"] == HOSTS,
    )  # fmt: skip


def staged(do: Do, given: Given, seen: Seen) -> None:
    """Require that every node has its new file staged. The outage counts from this moment."""
    judgements.proofs_of_nodes(given.plan.nodes_to_stop, given.staged)
    seen.at = time.time()


def read(do: Do, given: Given, seen: Seen) -> None:
    """Prove that nobody uses the store; read TS, compare it with all that is known, and write it into the record."""
    known = given.known
    with do.as_part_of("stop"):
        seen.proofs = prove_offline(do, given)
    seen.store = read_store(do, known)
    judgements.require_within_limit(given.plan, down_for(known), known.window_limit)
    ts = judgements.ts_of(given.plan, seen.store)
    seen.ts, seen.ts_above = str(ts), str(ts + 1)
    write_down(do, known, kvs_identity=seen.store["identity"], changes={"numbers": {"bound": seen.ts}})


def fast_forward(do: Do, given: Given, seen: Seen) -> None:
    """Bring TimeLock above TS, and compare its fresh timestamp with all that is known.

    ``young``: whether the proofs that the nodes are gone will still count at the next effect.
    """
    known, read_ts = given.known, given.read
    forwarded = do(
        "timelock_fast_forward", namespace=known.namespace, timestamp=read_ts.ts,
        kvs_identity=read_ts.store["identity"], **of_run(known), **known.timelock,
    )  # fmt: skip
    seen.fresh_timestamp, seen.timelock_proof = forwarded["fresh_timestamp"], forwarded["timelock_proof"]
    # A rename's TS does not come from the store, which may never have held a number.
    if given.plan.todo != RENAME:
        judgements.ts_of(given.plan, read_ts.store, seen.fresh_timestamp)
    seen.young = judgements.are_young(read_ts.proofs, known.max_proof_age)


def invalidate(do: Do, given: Given, seen: Seen) -> None:
    """Invalidate the store at TS, right after another look at who else uses it.

    A client that came since the last look moves the bound only when it takes its first block.
    """
    known, plan = given.known, given.plan
    seen.proofs = prove_offline(do, given)
    # This applies if nodes are on TimeLock already, and the store has lost its invalidation.
    by_hand = known.accept_unproven and not known.outage.all_are_down
    invalidated = do(
        "timestamp_invalidate", kvs=known.kvs, expected_bound=given.read.ts, repair=plan.repairing == "backup",
        # A service that cannot be put back has no time limit.
        elapsed=down_for(known), limit=0 if plan.own_begun else known.window_limit,
        nodes=plan.nodes, offline_proofs=seen.proofs, timelock_proof=given.forwarded.timelock_proof,
        fresh_timestamp=str(given.forwarded.fresh_timestamp) if by_hand else None,
        accept_unproven=known.accept_unproven, max_proof_age=known.max_proof_age,
    )  # fmt: skip
    seen.accepted_unproven = invalidated["accepted_unproven"]


def read_back(do: Do, given: Given, seen: Seen) -> None:
    """Read back the store and TimeLock. A node needs the resulting ``handover`` to start on TimeLock."""
    seen.handover = see_handed_over(do, given, seen)


def see_handed_over(do: Do, given: Given, seen: Seen) -> Result:
    """The handover, provided that the store is invalidated, TimeLock is above it, and no other client has a session."""
    seen.store = read_store(do, given.known)
    fresh = ask_timelock(do, given.known)
    seen.fresh_timestamp, seen.leader = fresh["fresh_timestamp"], fresh["leader"]
    handover = judgements.handed_over(given.plan, seen.store, given.read.store, fresh["fresh_timestamp"])
    seen.proofs = prove_alone(do, given)
    return handover


def restart_first(do: Do, given: Given, seen: Seen) -> None:
    """Refuse to start the other nodes unless the first one serves, and takes timestamps from TimeLock.

    What says nothing of the new configuration keeps no other node down, and the last step judges it: ``hooks_undone``,
    and the results of first nodes that were ``untried``, since they are lost or their disk is full.
    """
    is_untried = [start.get("unreachable") or start.get("code") == "config-not-writable" for start in given.started]
    if given.known.later_nodes and is_untried and all(is_untried):
        seen.untried = given.started
    else:
        _require_first_serves(do, given, seen)


def _require_first_serves(do: Do, given: Given, seen: Seen) -> None:
    known, before = given.known, given.read_back
    judgements.require_succeeded(known.first_nodes, given.started)
    seen.hooks_undone = judgements.hooks_undone(known.first_nodes, given.started)
    fresh = ask_timelock(do, known, moved_since={"fresh_timestamp": before.fresh_timestamp, "leader": before.leader})
    seen.fresh_timestamp, seen.store = fresh["fresh_timestamp"], before.store
    judgements.require_moved(known.first_nodes[0], fresh["moved"], fresh)


def let_migrate(do: Do, given: Given, seen: Seen) -> None:
    """Record that a client may now invalidate the store itself, provided that the collection could do so.

    The service can be put back until this step. The client pings TimeLock, invalidates its store and fast-forwards, in
    this order. TimeLock is above TS already, so no timestamp goes back even if the client does less. The client's node
    needs ``first_handover`` to start.
    """
    known, before = given.known, given.read.store
    seen.proofs = prove_offline(do, given)
    fresh = ask_timelock(do, known, kvs_identity=before["identity"], **of_run(known))
    seen.fresh_timestamp, seen.leader = fresh["fresh_timestamp"], fresh["leader"]
    # The store is read again, since the sessions were checked at a later position than TS was read at.
    seen.store = read_store(do, known)
    judgements.require_within_limit(given.plan, down_for(known), known.window_limit)
    start = judgements.may_migrate_itself(given.plan, evidence(known, seen, fresh["timelock_proof"]), before)
    write_down(do, known, changes={"own_migration": True})
    seen.first_handover, seen.accepted_unproven = start


def evidence(known: Known, seen: Seen, timelock_proof: Result | None) -> Evidence:
    """The proofs and the store that a step has ``seen``, under the lock of this run."""
    return Evidence(
        seen.store, seen.proofs, timelock_proof, known.run_id, known.epoch, known.max_proof_age, known.accept_unproven
    )


def migrated(do: Do, given: Given, seen: Seen) -> None:
    """Wait until the first node serves on TimeLock and has invalidated the store. The invalidation is checked later."""
    known = given.known
    _require_first_serves(do, given, seen)
    seen.store = await_store(do, known, lambda store: store["state"] != ACTIVE)
    read_store(do, known, await_standbys=True)
    seen.fresh_timestamp = ask_timelock(do, known)["fresh_timestamp"]


def report(do: Do, given: Given, seen: Seen) -> None:
    """Require that all other nodes serve too, then record the outcome and release the lock."""
    later = given.known.later_nodes
    if given.serving.untried:
        with do.as_part_of("restart_first"):
            judgements.require_succeeded(given.known.first_nodes, given.serving.untried)
    with do.as_part_of("restart_others"):
        judgements.require_succeeded(later, given.started)
        judgements.require_hooks_done([*given.serving.hooks_undone, *judgements.hooks_undone(later, given.started)])
    seen.epoch = record_end(do, given, given.serving)["epoch"]


def record_end(do: Do, given: Given, last: Seen, may_fail: bool = False) -> Result:
    """Write down that the migration or rename is over, and release the lock. ``last`` has read store and TimeLock."""
    known = given.known
    renamed = {"outcome": "renamed", "namespace": known.namespace}
    migrated_now = {"outcome": "migrated", "own_migration": False, "repair": None}
    end = {
        "unfinished": False,
        **(renamed if given.plan.todo == RENAME else migrated_now),
        "numbers": {"fresh": str(last.fresh_timestamp)},
    }
    return write_down(do, known, "released", may_fail=may_fail, kvs_identity=last.store["identity"], changes=end)
