# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps of the repairs. Their number is on record since the lock: see planning/procedures/repair.py."""

from __future__ import annotations

from ..operations.timelock_fast_forward import timelock_fast_forward
from ..operations.timestamp_info import timestamp_info
from ..operations.timestamp_invalidate import timestamp_invalidate
from ..operations.timestamp_restore import timestamp_restore
from ..planning.action_plan import ACCEPT, INVALIDATE, OPEN, RENAME, REPAIRED
from ..planning.service_record import StoredRunHistory
from ..stores.waiting_clients import IDLE_SECONDS
from .coordinator import (
    StepModuleCaller,
    build_ending,
    build_lock_proof,
    get_lock_arguments,
    prove_service_offline,
    read_store_sessions,
    release_service_lock,
)
from .permits import look_for_second_service, record_embedded_ending, record_nodes
from .results import (
    BoundRaiseResult,
    FastForwardResult,
    InvalidationResult,
    LockReleaseResult,
    MigrationGuardRemovalResult,
)
from .step_input import StepInput


def _get_number(inputs: StepInput) -> int:
    return int(inputs.lock.document["numbers"]["repair"])


def repair_raise(caller: StepModuleCaller, inputs: StepInput) -> BoundRaiseResult:
    """Prove that nobody uses the store, and make its bound live above the repair's number."""
    context = inputs.context
    with caller.attribute_to_step("quiet_stop"):
        proofs = prove_service_offline(caller, inputs)
    record_nodes(
        caller, inputs, {}, seen=look_for_second_service(caller, inputs, timestamp_info(caller, kvs=context.kvs))
    )
    raised = timestamp_restore(
        caller, kvs=context.kvs, at_least=str(_get_number(inputs)), raise_only=inputs.plan.live, nodes=context.nodes,
        offline_proofs=proofs, accept_unproven=context.accept_unproven, max_proof_age=context.max_proof_age,
    )  # fmt: skip
    store = timestamp_info(caller, kvs=context.kvs)
    return BoundRaiseResult(bound=str(raised["bound"]), store=store, accepted_unproven=raised["accepted_unproven"])


def repair_forward(caller: StepModuleCaller, inputs: StepInput) -> FastForwardResult:
    """Bring the namespace above the repair's number; during a rename, both namespaces."""
    context, record = inputs.context, StoredRunHistory(inputs.plan.record or {})
    is_renaming = inputs.lock.document.get("unfinished") and record.unfinished_direction == RENAME
    others = record.namespaces - {None, context.namespace} if is_renaming else ()
    for namespace in (*others, context.namespace):
        answer = timelock_fast_forward(
            caller, namespace=namespace, timestamp=str(_get_number(inputs) + 1), kvs_identity=inputs.plan.identity,
            **get_lock_arguments(context), **context.timelock,
        )  # fmt: skip
    return FastForwardResult.from_registered(answer)


def repair_invalidate(caller: StepModuleCaller, inputs: StepInput) -> InvalidationResult:
    """Invalidate the store again. If no node runs, nobody else may have a session there."""
    context, plan = inputs.context, inputs.plan
    sessions = read_store_sessions(caller, inputs, refuse=plan.live and not plan.uses_timelock)["proof"]
    invalidated = timestamp_invalidate(
        caller, kvs=context.kvs, expected_bound=str(plan.bound or plan.backup or 0), again=True,
        offline_proofs=[sessions] if sessions else [], timelock_proof=inputs.forwarded.timelock_proof,
        accept_unproven=context.accept_unproven, max_proof_age=context.max_proof_age,
    )  # fmt: skip
    record_nodes(caller, inputs, {})  # The store may have got a higher number, which the gate reads and records.
    return InvalidationResult(accepted_unproven=invalidated["accepted_unproven"])


def repair_open(caller: StepModuleCaller, inputs: StepInput) -> MigrationGuardRemovalResult:
    """Open the store, once every running node is seen to write embedded timestamps into it.

    That watch is the only proof, so no setting shortens it.
    """
    context, running = inputs.context, [name for name, node in inputs.readings.items() if not node["is_down"]]
    opened = timestamp_restore(
        caller, kvs=context.kvs, at_least="0", nodes=running, node_proofs=[build_lock_proof(context)],
        idle_seconds=max(context.idle_seconds, IDLE_SECONDS),
    )  # fmt: skip
    return MigrationGuardRemovalResult.from_registered(opened)


def repair_report(caller: StepModuleCaller, inputs: StepInput) -> LockReleaseResult:
    """Record where the repair has left the service, and release the lock."""
    action = inputs.plan.repair_action
    end = build_ending(inputs.context, REPAIRED)
    if action == ACCEPT and inputs.plan.live:
        return record_embedded_ending(caller, inputs, {**end, "unfinished": False}, inputs.plan.identity)
    if action == OPEN:
        end["closed"] = False
    elif action in (INVALIDATE, ACCEPT):
        end["numbers"] = {"fresh": str(inputs.forwarded.fresh_timestamp)}
    return release_service_lock(caller, inputs.context, end, inputs.plan.identity)
