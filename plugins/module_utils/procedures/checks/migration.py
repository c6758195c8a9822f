# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The checks between the steps of a migration. Each reads results of modules, and refuses or goes on."""

from __future__ import annotations

from collections.abc import Sequence
from typing import cast

from ...bound import ACTIVE, INVALIDATED
from ...findings import NAMED_NODE
from ...identity import later_identity
from ...planning.ansible_errors import advice_for, become_silence
from ...planning.checks import manual_migration
from ...planning.checks.client_migration import require_done, require_told, said_since
from ...planning.checks.numbers import behind, contradiction, of_left_namespace
from ...planning.course import GO_BACK, REFUSED
from ...planning.service_plan import ServicePlan
from ...planning.service_state import MISPLACED
from ...planning.store_look import StoreLook, never_held_a_bound
from ...proofs import age
from ...refusal import CODES, FailedStart, Refusal
from ...run.operation import Result
from ...stores.bound_changes import another_number, require_in_time
from ...stores.lock import describe
from ...stores.record import record_in
from ...timelock.servers import in_common
from .rollback import require_answer
from .start_proofs import Evidence, Start, proved


def require_planned(plan: ServicePlan) -> None:
    """Refuse unless the plan of a service, made anew, still holds."""
    if plan.todo == REFUSED:
        first, *others = plan.refusals
        more = "".join(f" Also {refusal['msg']}" for refusal in others)
        raise Refusal(first["code"], first["found"], first["do"] + more)


def number_of(store: Result, repairing: str | None = None) -> int:
    """The bound or backup of a store that is usable or being repaired. Raises a Refusal for any other state."""
    if store.get("code") and not (repairing and store["code"] == MISPLACED):
        raise Refusal(store["code"], store["reason"])
    return int(store["bound"] if store["state"] == ACTIVE else store["backup"])


def _number_read_back(store: Result, repairing: str | None = None) -> int:
    """Like number_of, for a store that is read back; 0 if the service began on TimeLock, as occurs only in a rename."""
    return 0 if never_held_a_bound(cast(StoreLook, store)) else number_of(store, repairing)


def require_timelock_above(plan: ServicePlan, fresh: int) -> None:
    """Refuse unless TimeLock is above the backup of an invalidated store, and above what it gave out before."""
    witnesses = of_left_namespace(plan.corroboration, plan.renamed)
    store: StoreLook = {"state": plan.store, "backup": plan.backup, "corroboration": witnesses}
    wrong = behind(store, plan.record, fresh, bool(plan.repairing))
    if wrong:
        raise Refusal(wrong.code, wrong.found, manual_migration.DO if plan.repair else None)


def proofs_of_nodes(nodes: Sequence[str], results: Sequence[Result]) -> list[Result]:
    """Require that a task and its hook have succeeded on every node, and return the proofs that it took."""
    require_succeeded(nodes, results)
    require_hooks_done(hooks_undone(nodes, results))
    return [proof for result in results for proof in result.get("proofs") or []]


def require_succeeded(nodes: Sequence[str], results: Sequence[Result]) -> None:
    """Refuse unless a task has succeeded on every node."""
    if len(results) != len(nodes):
        raise Refusal(
            "node-lost",
            f"Only {len(results)} of {len(nodes)} nodes have answered in this step.",
            "Find the missing node in Ansible's output above, and make it reachable.",
        )
    for node, result in zip(nodes, results):
        if failure := why_failed(node, result):
            raise failure


def why_failed(node: str, result: Result) -> Refusal | None:
    """Why a task has not succeeded on ``node``, in words that name it; None if it has."""
    if not result or result.get("skipped"):
        return Refusal("node-lost", f"The node {node} was left out of this step.")
    said = result.get("msg", "no reason given")
    if result.get("unreachable"):
        found = f"{node} does not answer: {become_silence(result) or said}."
        return Refusal("node-lost", found, advice_for(result))
    if not result.get("failed"):
        return None
    if result.get("code") not in CODES:
        return Refusal("node-lost", f"{node} failed: {said}.", advice_for(result))
    if result.get("cause_kind"):
        found, cause = (f"{node}: {result[key]}" for key in ("found", "cause"))
        return FailedStart(result["code"], found, result["do"], result["cause_kind"], cause)
    return Refusal.of(result, before="" if result.get("concerns") == NAMED_NODE else f"{node}: ")


def hooks_undone(nodes: Sequence[str], starts: Sequence[Result]) -> list[str]:
    """The nodes whose tasks after the start have failed, each with the reason."""
    return [undone for undone in map(hook_undone, nodes, starts) if undone]


def hook_undone(node: str, result: Result) -> str | None:
    """``node`` and why its after-start tasks failed, from its start's ``result``; None if they passed or none exist."""
    why = result.get("after_start")
    return f"{node}: {why.rstrip('.')}" if why else None


def require_hooks_done(undone: Sequence[str]) -> None:
    """Refuse if there are nodes whose tasks after the start are ``undone``."""
    if undone:
        raise Refusal("hook-failed", f"atlasdb_after_start_tasks failed on {'; '.join(undone)}.")


def require_moved(node: str, moved: bool, timelock: Result) -> None:
    """Refuse unless the namespace has ``moved`` since ``node`` serves. ``timelock`` is the check that waited for it."""
    if not moved:
        require_answer(timelock, "fresh_timestamp", "timelock-unreachable")
        found = f"{node} serves, but it takes no timestamps from its namespace on TimeLock."
        raise Refusal("node-not-on-timelock", found)


def require_within_limit(plan: ServicePlan, elapsed: float, limit: float) -> None:
    """Refuse if a service that can still be put back has been down for longer than its ``limit``.

    A service cannot be put back once a node was started to migrate itself: giving up would only prolong its outage.
    """
    if plan.store == ACTIVE and not plan.own_begun:
        require_in_time(elapsed, limit)


def ts_of(plan: ServicePlan, store: Result, fresh: int | None = None) -> int:
    """TS. No other known number may exceed it.

    TimeLock's ``fresh`` timestamp, if given, must exceed the punches of nodes that are on TimeLock already. The store
    must be the one that the run wrote its intent into.
    """
    lost = store["state"] == ACTIVE and was_on_timelock(plan)
    later_identity(record_in(store).get("identity") or {}, store["identity"])
    ts = number_of(store, plan.repairing)
    wrong = contradiction(cast(StoreLook, store), store["record"], fresh, lost)
    if wrong:
        raise wrong
    return ts


_MARGIN_SECONDS = 30.0
"""The validity that a proof must have left to count as young."""


def are_young(proofs: Sequence[Result], max_age: float) -> bool:
    """Whether the proofs will still count in a moment. In a large wave the first are old when the last are taken."""
    limit = max(max_age - _MARGIN_SECONDS, max_age / 2)
    return all(0 <= age(proof["taken"]) <= limit for proof in proofs)


def prove_handover(plan: ServicePlan, store: Result, expected: Result, fresh: int) -> Result:
    """The handover with which clients may start: the store is invalidated at TS, and TimeLock above it.

    The lock must still belong to the run that read TS, since the handover is that run's. A store without transactions
    can apply an invalidation after the lock was lost, and the new holder may have found the store active.
    """
    later_identity(expected["identity"], store["identity"])
    number, ts = _number_read_back(store), _number_read_back(expected, plan.repairing)
    if store["state"] != INVALIDATED:
        raise Refusal("store-reactivated", f"The store is {store['state']} again, with the bound {number}.")
    if number != ts:
        raise Refusal(
            "bound-moved",
            f"The store is invalidated at {number}, but this run has read {ts} as TS, the bound after the stop.",
        )
    if fresh <= ts:
        raise Refusal(
            "timelock-behind",
            f"TimeLock's fresh timestamp {fresh} is not above TS, the store's bound after the stop, which is {ts}.",
        )
    wrong = behind(cast(StoreLook, store), None, fresh)
    if wrong:
        raise wrong
    record, (run_id, epoch) = record_in(store), _lock(store)
    if (run_id, epoch) != _lock(expected):
        found = f"The service is held by {describe(record.get('holder'))} since TS was read."
        raise Refusal("operator-lock-lost", found)
    return {"run_id": run_id, "epoch": epoch, "namespace": record.get("namespace"), "ts": str(ts)}


def prove_may_migrate_itself(plan: ServicePlan, evidence: Evidence, expected: Result) -> Start:
    """The handover that lets a client start and invalidate its store itself. The store must still be at TS.

    The client's invalidation takes no arguments from us, so this check requires every proof that an invalidation does.
    """
    number, ts = number_of(evidence.store), number_of(expected)
    if number != ts:
        raise another_number(number, ts)
    return proved(plan, evidence, plan.nodes if evidence.store["state"] == ACTIVE else None, ts)


def prove_migrated_itself(plan: ServicePlan, store: Result, expected: Result, fresh: int) -> Result:
    """Verify that a started client has done the handover as the collection would have. Nothing is taken on trust."""
    ts = number_of(expected)
    require_answer(store, "state", "kvs-unreachable")
    require_done(store, ts)
    return prove_handover(plan, store, expected, fresh)


def require_logged(plan: ServicePlan, log: list[str], log_before: list[str], ts: int) -> None:
    """Refuse unless the new lines of the client's ``log`` tell of its migration at ``ts``."""
    require_told(said_since(log, log_before), plan.version or "", plan.identity["type"], ts)


def _lock(store: Result) -> tuple[str | None, int | None]:
    """Who had the lock when the store was read: the run, and its epoch."""
    record = record_in(store)
    return (record.get("holder") or {}).get("run_id"), record.get("epoch")


def was_on_timelock(plan: ServicePlan) -> bool:
    """Whether an earlier run has put a node on TimeLock, of those that the plan has read."""
    read = len(plan.nodes) - len(plan.absent)
    embedded = plan.nodes if plan.embedded is None else plan.embedded
    spares_embedded_nodes = plan.todo == GO_BACK or plan.only_back or plan.turns
    return (len(plan.nodes_to_stop) < read and not spares_embedded_nodes) or len(embedded) < read


def require_one_cluster(node: str, used: Sequence[str], timelock: Result) -> None:
    """Refuse unless a server that the node uses names the leader that issued a timestamp through the new list."""
    leader = timelock["leader"]
    if not in_common(list(used), [one["url"] for one in timelock["nodes"] if one["leader_seen"] == leader]):
        found = f"The new list may be another cluster: of the servers that {node} uses ({', '.join(used)}), none is in"
        found += f" that list and names {leader} as the leader of its namespace."
        raise Refusal("config-other-timelock", found, "Bring one of them into service.")
