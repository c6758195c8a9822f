# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps of a rollback from TimeLock to embedded timestamps, which continue above TimeLock's counter."""

from __future__ import annotations

from ..gate.changes import Start
from ..operations.timestamp_info import timestamp_info
from ..operations.timestamp_restore import timestamp_restore
from ..run.operation import Result
from ..stores.record import HighestSeenTimestamps, RecordedRunState
from .checks import rollback as checks
from .checks.migration import are_proofs_recent, require_node_success_proofs
from .coordinator import StepModuleCaller, poll_store_until
from .leave_namespace import get_highest_issued_timestamp, query_old_namespace, take_final_namespace_timestamp
from .node_progress import (
    choose_nodes_to_start,
    exclude_dropped_nodes,
    fill_in_earlier_failures,
    require_nodes_to_start,
    require_task_success_proofs,
)
from .permits import look_for_second_service, record_embedded_ending, request_permits
from .results import (
    BoundRaiseResult,
    BoundReactivationResult,
    LockReleaseResult,
    MigrationGuardRemovalResult,
    NodeStateProofs,
)
from .step_input import StepInput


def reverse_restore(caller: StepModuleCaller, inputs: StepInput) -> BoundReactivationResult:
    """Reactivate the database's timestamp bound above TimeLock's last timestamp, as part of a rollback.

    Each node must have its embedded configuration by then, or stay held.
    """
    context, plan = inputs.context, inputs.plan
    with caller.attribute_to_step("reverse_configure"):
        configured = _prove_embedded_config(inputs)
    last = take_final_namespace_timestamp(caller, inputs, inputs.idle)
    at_least = checks.reverse_to(plan, get_highest_issued_timestamp(context, last), context.margin)
    restored = caller.track_result(BoundReactivationResult(configured=configured, bound=plan.bound))
    if plan.live:
        timestamp_info(caller, kvs=context.kvs, await_standbys=True)
    else:
        if (vouched := get_vouched_number(inputs)) and not last:
            at_least = max(at_least, checks.reverse_to(plan, int(vouched), context.margin))
        result = _reactivate_bound(caller, inputs, configured, last, at_least, True, bool(vouched))
        restored.bound, restored.accepted_unproven = result["bound"], result["accepted_unproven"]
    return restored


def _prove_embedded_config(inputs: StepInput) -> list[Result]:
    """Return the proofs that the nodes which are to start have their embedded configuration, or refuse."""
    starting = require_nodes_to_start(inputs, inputs.configured)
    stopped = exclude_dropped_nodes(inputs, inputs.plan.nodes_to_stop)
    return require_task_success_proofs(inputs, [node for node in stopped if node in starting], inputs.configured)


def reverse_raise(caller: StepModuleCaller, inputs: StepInput) -> BoundRaiseResult:
    """Read the timestamp bound again after a rollback reactivated it, and raise it if TimeLock has come close.

    A bound that an earlier run has opened stays open.
    """
    fresh = query_old_namespace(caller, inputs.context)
    highest = get_highest_issued_timestamp(inputs.context, fresh)
    result = caller.track_result(BoundRaiseResult(set_to=str(inputs.restored.bound), given_out=str(highest)))
    result.fresh_timestamp = fresh["fresh_timestamp"] if fresh else None
    raise_to = _verify_reactivated_bound(caller, inputs, result, was_raised=False)
    if raise_to is not None:
        raised = _reactivate_bound(
            caller, inputs, inputs.restored.configured, fresh, raise_to, result.store["guarded"], True
        )
        result.set_to = str(raised["bound"])
        _verify_reactivated_bound(caller, inputs, result, was_raised=True)
        result.accepted_unproven = raised["accepted_unproven"]
    nodes, seen = choose_nodes_to_start(inputs).now, look_for_second_service(caller, inputs, result.store)
    result.permits = request_permits(caller, inputs, Start(inputs.context.target_source, nodes), seen)["permits"]
    result.bound, result.nodes = str(result.store["bound"]), nodes
    return result


def get_vouched_number(inputs: StepInput) -> str | None:
    """Return the operator's number for a lost TimeLock. Who names none stands by that of the unfinished run."""
    named, document = inputs.context.highest_issued, inputs.lock.document
    return named if named != "" else None if document.get("highest_proved") else document.get("highest_issued")


def _reactivate_bound(
    caller: StepModuleCaller,
    inputs: StepInput,
    configured: list[Result],
    last: Result | None,
    at_least: int,
    guarded: bool,
    may_lack_timelock: bool,
) -> Result:
    """Reactivate the store's bound at ``at_least`` or above, or raise a bound that is already active.

    ``last`` is TimeLock's last answer, or None if TimeLock is lost.
    """
    context = inputs.context
    return timestamp_restore(
        caller, kvs=context.kvs, at_least=str(at_least), guarded=guarded, raise_only=not guarded,
        nodes=choose_nodes_to_start(inputs).now, node_proofs=configured,
        offline_proofs=inputs.idle.proofs,
        timelock_proof=last and last["timelock_proof"], timelock_lost=last is None and may_lack_timelock,
        accept_unproven=context.accept_unproven, max_proof_age=context.max_proof_age,
    )  # fmt: skip


def _verify_reactivated_bound(
    caller: StepModuleCaller, inputs: StepInput, result: BoundRaiseResult, was_raised: bool
) -> int | None:
    """Refuse unless the store's timestamp bound is active; return a higher value if TimeLock has come too close."""
    context = inputs.context
    result.store = timestamp_info(caller, kvs=context.kvs)
    checks.require_given_back(inputs.plan, result.store, result.set_to, (context.run_id, context.epoch))
    # A node that was lost at its stop may have been started on the live bound since.
    plan = inputs.plan._replace(nodes_to_stop=exclude_dropped_nodes(inputs, inputs.plan.nodes_to_stop))
    return checks.raise_to(plan, result.store["bound"], int(result.given_out), context.margin, was_raised)


def reverse_start_first(caller: StepModuleCaller, inputs: StepInput) -> NodeStateProofs:
    """Refuse unless every node serves after a rollback, and the service takes timestamps from the store's bound."""
    context = inputs.context
    serving = NodeStateProofs(
        proofs=require_node_success_proofs(context.nodes, fill_in_earlier_failures(inputs, inputs.online))
    )
    # Nodes that an earlier run has started have already taken their block of timestamps.
    if not inputs.plan.live:
        # A watchdog may have started them before the bound was read back.
        set_to = int(inputs.raised.set_to)
        last_read = poll_store_until(
            caller, context, lambda store: store["bound"] != set_to, "a node to take embedded timestamps"
        )
        checks.require_use(context.nodes[0], last_read, set_to)
    return serving


def reverse_start_others(caller: StepModuleCaller, inputs: StepInput) -> NodeStateProofs:
    """Refuse unless every node serves after a rollback; return the proofs, and whether they are still recent.

    The proof of a node that started quickly has expired if another one was slow.
    """
    proofs = require_node_success_proofs(inputs.context.nodes, inputs.online)
    return NodeStateProofs(proofs=proofs, young=are_proofs_recent(proofs, inputs.context.max_proof_age))


def reverse_open(caller: StepModuleCaller, inputs: StepInput) -> MigrationGuardRemovalResult:
    """After a rollback, allow the AtlasDB client to migrate the store by itself again, if the operator wants that.

    Every node serves on the store by now.
    """
    context = inputs.context
    if not context.reverse_opens_store:
        return MigrationGuardRemovalResult()
    opened = timestamp_restore(
        caller, kvs=context.kvs, at_least=inputs.raised.bound, nodes=inputs.plan.nodes,
        node_proofs=inputs.serving.proofs, accept_unproven=context.accept_unproven, max_proof_age=context.max_proof_age,
        idle_seconds=context.idle_seconds,
    )  # fmt: skip
    return MigrationGuardRemovalResult.from_registered(opened)


def reverse_report(caller: StepModuleCaller, inputs: StepInput) -> LockReleaseResult:
    """Finish a rollback: record its outcome and timestamps, and release the service's lock."""
    numbers: HighestSeenTimestamps = {"bound": inputs.raised.bound, "fresh": inputs.raised.given_out}
    end: RecordedRunState = {"unfinished": False, "outcome": "reversed", "own_migration": False, "numbers": numbers}
    return record_embedded_ending(caller, inputs, end, inputs.raised.store["identity"])
