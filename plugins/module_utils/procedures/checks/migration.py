# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The safety checks between the steps of a migration. Each reads results of modules, and refuses or passes."""

from __future__ import annotations

from collections.abc import Sequence
from typing import cast

from ...bound import ACTIVE, INVALIDATED
from ...failure_reason import describe_failure
from ...findings import NAMED_NODE
from ...gate.numbers import check_bound_is_highest, check_timelock_is_highest, require_above_bound
from ...identity import require_same_store
from ...planning.action_plan import REFUSED, RESTORE_NODES
from ...planning.ansible_errors import describe_become_timeout, find_advice_for_error
from ...planning.checks import manual_migration
from ...planning.service_plan import ServicePlan
from ...planning.service_record import StoredRunHistory
from ...planning.service_state import MISPLACED_BACKUP_CODE
from ...planning.store_snapshot import StoreSnapshot, is_timestamp_table_empty
from ...proofs import age, describe, stamp_now
from ...readings import KnownNumbers
from ...refusal import CODES, FailedStart, Refusal
from ...run.operation import Result
from ...stores.bound_changes import require_in_time
from ...stores.record import get_stored_lock_and_run_state
from ...timelock.servers import in_common
from .rollback import SEE_LOG_OR_WAIT_LONGER, get_lock_holder, require_answer


def require_plan_not_refused(plan: ServicePlan) -> None:
    """Raise the plan's refusals, if it has any. The service was planned again just before its steps."""
    if plan.todo == REFUSED:
        first, *others = plan.refusals
        more = "".join(f" Also {refusal['msg']}" for refusal in others)
        raise Refusal(first["code"], first["found"], first["do"] + more)


def get_bound_or_backup(store: Result, repairing: str | None = None) -> int:
    """Return the store's timestamp bound if the store is active, or else the backup of the bound.

    Raises a Refusal unless the store is usable or being repaired.
    """
    if store.get("code") and not (repairing and store["code"] == MISPLACED_BACKUP_CODE):
        raise Refusal(store["code"], store["reason"])
    return int(store["bound"] if store["state"] == ACTIVE else store["backup"])


def _get_bound_or_zero(store: Result, repairing: str | None = None) -> int:
    """Return the store's timestamp bound, or its backup once invalidated, or 0 if it has never had a bound.

    That is so if the service began on TimeLock, which a read-back meets only in a rename.
    """
    return 0 if is_timestamp_table_empty(cast(StoreSnapshot, store)) else get_bound_or_backup(store, repairing)


def require_timelock_above_issued(plan: ServicePlan, fresh: int) -> None:
    """Refuse unless TimeLock's ``fresh`` timestamp is above the store's backup and all timestamps known as issued."""
    refusal = check_timelock_is_highest(plan.numbers_of_left_namespace, fresh, bool(plan.repairing))
    if refusal:
        raise Refusal(refusal.code, refusal.found, manual_migration.RUN_REPAIR_ADVICE if plan.repair else None)


def require_node_success_proofs(nodes: Sequence[str], results: Sequence[Result]) -> list[Result]:
    """Refuse unless a task and its after-start hook have succeeded on every node; return the nodes' proofs."""
    require_nodes_succeeded(nodes, results)
    require_no_failed_hooks(list_failed_start_hooks(nodes, results))
    return [proof for result in results for proof in result.get("proofs") or []]


def require_nodes_succeeded(nodes: Sequence[str], results: Sequence[Result]) -> None:
    """Refuse unless a task has succeeded on every node."""
    if len(results) != len(nodes):
        raise Refusal(
            "node-lost",
            f"Only {len(results)} of {len(nodes)} nodes have answered in this step.",
            "Find the missing node in Ansible's output above, and make it reachable.",
        )
    for node, result in zip(nodes, results):
        if failure := check_node_result(node, result):
            raise failure


def check_node_result(node: str, result: Result) -> Refusal | None:
    """Return a refusal that explains why a task has not succeeded on ``node``, or None if it has succeeded."""
    if not result or result.get("skipped"):
        return Refusal("node-lost", f"The node {node} was left out of this step.")
    message = describe_failure(result)
    if result.get("unreachable"):
        found = f"{node} does not answer: {describe_become_timeout(result) or message}."
        return Refusal("node-lost", found, find_advice_for_error(result))
    if not result.get("failed"):
        return None
    if result.get("code") not in CODES:
        return Refusal("node-lost", f"{node} failed: {message}.", find_advice_for_error(result))
    if result.get("cause_kind"):
        found, cause = (f"{node}: {result[key]}" for key in ("found", "cause"))
        return FailedStart(result["code"], found, result["do"], result["cause_kind"], cause)
    return Refusal.from_data(result, before="" if result.get("concerns") == NAMED_NODE else f"{node}: ")


def list_failed_start_hooks(nodes: Sequence[str], starts: Sequence[Result]) -> list[str]:
    """Return "node: reason" for each node whose atlasdb_after_start_tasks have failed."""
    return [failure for failure in map(describe_failed_start_hook, nodes, starts) if failure]


def describe_failed_start_hook(node: str, result: Result) -> str | None:
    """Return "node: reason" if the start's ``result`` shows that the after-start tasks have failed, or else None."""
    reason = result.get("after_start")
    return f"{node}: {reason.rstrip('.')}" if reason else None


def require_no_failed_hooks(failures: Sequence[str]) -> None:
    """Refuse if atlasdb_after_start_tasks have failed on any node, as listed in ``failures``."""
    if failures:
        raise Refusal("hook-failed", f"atlasdb_after_start_tasks failed on {'; '.join(failures)}.")


def require_namespace_used(node: str, moved: bool, timelock: Result) -> None:
    """Refuse unless the TimeLock namespace has issued timestamps since ``node`` was started.

    ``moved`` says whether it has, and ``timelock`` is the result of the check that waited for that.
    """
    if not moved:
        require_answer(timelock, "fresh_timestamp", "timelock-unreachable")
        found = f"{node} was started, but it takes no timestamps from its namespace on TimeLock."
        raise Refusal("node-not-on-timelock", found, SEE_LOG_OR_WAIT_LONGER)


def require_outage_within_limit(plan: ServicePlan, elapsed: float, limit: float) -> None:
    """Refuse if a service that can still be restored has been down for longer than ``limit`` seconds.

    A service cannot be restored once a node was started to migrate itself: a refusal would only prolong its outage.
    """
    if plan.store == ACTIVE and not plan.own_begun:
        require_in_time(elapsed, limit)


def verify_handover_bound(plan: ServicePlan, store: Result, fresh: int | None = None) -> int:
    """Return the handover bound (TS) from the store, and refuse if any other known timestamp exceeds it.

    TimeLock's ``fresh`` timestamp, if given, must exceed the punches of nodes that are on TimeLock already. The store
    must be the one that the run wrote its intent into.
    """
    lost = store["state"] == ACTIVE and (was_any_node_on_timelock(plan) or store.get("guarded", False))
    require_same_store(get_stored_lock_and_run_state(store).get("identity") or {}, store["identity"])
    ts = get_bound_or_backup(store, plan.repairing)
    may_be_on_timelock = lost or StoredRunHistory(store["record"] or {}).client_may_self_migrate
    refusal = check_bound_is_highest(KnownNumbers.from_result(store, store["record"]), fresh, may_be_on_timelock)
    if refusal:
        raise refusal
    return ts


_PROOF_MARGIN_SECONDS = 30.0
"""The seconds of validity that a proof must have left to count as recent."""


def are_proofs_recent(proofs: Sequence[Result], max_age: float) -> bool:
    """Return whether none of the safety ``proofs`` is close to its expiry at ``max_age`` seconds.

    In a large wave the first proofs are near expiry when the last are taken.
    """
    limit = max(max_age - _PROOF_MARGIN_SECONDS, max_age / 2)
    return all(0 <= age(proof["taken"], stamp_now()) <= limit for proof in proofs)


def prove_timestamp_handover(plan: ServicePlan, store: Result, expected: Result, fresh: int) -> Result:
    """Verify that the store is invalidated and TimeLock is above its bound; return the proof that lets nodes start.

    The store must be invalidated at exactly the handover bound (TS), which ``expected`` has.

    The lock must still belong to the run that read TS, since the handover is that run's. A store without transactions
    can apply an invalidation after the lock was lost, and the new holder may have found the store active.
    """
    require_same_store(expected["identity"], store["identity"])
    number, ts = _get_bound_or_zero(store), _get_bound_or_zero(expected, plan.repairing)
    if store["state"] != INVALIDATED:
        raise Refusal("store-reactivated", f"The store is {store['state']} again, with the bound {number}.")
    if number != ts:
        raise Refusal("bound-moved", f"The store is invalidated at {number}, but this run read the final bound {ts}.")
    require_above_bound(fresh, ts, "final bound")
    refusal = check_timelock_is_highest(KnownNumbers.from_result(store, record=None), fresh)
    if refusal:
        raise refusal
    record, (run_id, epoch) = get_stored_lock_and_run_state(store), get_lock_holder(store)
    if (run_id, epoch) != get_lock_holder(expected):
        found = f"The run has lost the lock since it read the final bound: {describe(record.get('holder'))} has it."
        raise Refusal("operator-lock-lost", found)
    return {"run_id": run_id, "epoch": epoch, "namespace": record.get("namespace"), "ts": str(ts)}


def was_any_node_on_timelock(plan: ServicePlan) -> bool:
    """Return whether any node that the plan has inspected was already switched to TimeLock by an earlier run."""
    read_count = len(plan.nodes) - len(plan.absent)
    embedded = plan.nodes if plan.embedded is None else plan.embedded
    spares_embedded_nodes = plan.todo == RESTORE_NODES or plan.only_back or plan.turns
    return (len(plan.nodes_to_stop) < read_count and not spares_embedded_nodes) or len(embedded) < read_count


def require_same_timelock_cluster(node: str, used: Sequence[str], timelock: Result) -> None:
    """Refuse unless a node's current TimeLock servers and the new server list belong to the same cluster.

    A server that the node uses must be in the new list, and name the leader that issued a timestamp through that list.
    """
    leader = timelock["leader"]
    if not in_common(list(used), [server["url"] for server in timelock["nodes"] if server["leader_seen"] == leader]):
        found = f"The new list may be another cluster. {node} uses {', '.join(used)}, and no such server"
        found += f" is both in the new list and reports {leader} as the namespace's leader."
        raise Refusal("config-other-timelock", found, "Check that a server in both lists is running.")
