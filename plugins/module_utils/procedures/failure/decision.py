# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decides what follows a failed step: the service is restored, rolled back, or stays held.

It is restored if it has not passed its point of no return. Any other decision says why the nodes stay held, which
messages.py spells out. Three of these allow a rollback.
"""

from __future__ import annotations

from collections.abc import Sequence

from ...bound import ACTIVE, INVALIDATED
from ...election import Voter, choose_one_election
from ...planning.checks.election_checks import refuse_start_outside_election
from ...planning.node_state import DOWN, get_node_states
from ...planning.nodes import HELD
from ...planning.procedure import MIGRATION, Procedure, get_procedure
from ...planning.procedures.rollback import AWAY
from ...planning.service_plan import ServicePlan
from ...planning.service_state import MISPLACED_BACKUP_CODE, ServiceState, classify_service_mid_run
from ...planning.starts import NodeStartFacts, StartDecision, decide_nodes_to_start
from ...run.operation import Result
from ...stores.record import RecordedRunState, get_stored_lock_and_run_state
from ..checks.migration import get_bound_or_backup, was_any_node_on_timelock
from ..node_progress import compute_node_sources, list_nodes_dropped_before_staging, was_task_sent
from ..results import LockResult, RecoveryDecision
from ..step_input import StepInput

# The values of ``way`` in the results of handover_step and handover_check.
UNTOUCHED, RESTORE = "untouched", "back"
"""The decisions by which the service serves as before: the run never had its lock, or restores the nodes' files."""

FORWARD_ONLY, MAY_MIGRATE_ITSELF, HALF_RENAMED = "forward", "itself", "half_renamed"
"""The decisions for a failure after the point of no return.

The store is invalidated, a client may invalidate it, or a node has the new namespace.

The service cannot be restored. It goes forward, or is rolled back with all proofs.
"""

HALF_ROLLED_BACK, NEEDS_REPAIR, STORE_IS_OLDER, STORE_ACTIVE_AGAIN = "as_left", "repair", "older", "reactivated"
OLD_LOGIN_DISABLED, NODE_MAY_USE_OTHER_SOURCE, RECORD_NOT_WRITTEN = "shut_out", "elsewhere", "not_on_record"
HAS_SECOND_SERVICE, UNKNOWN = "second_service", "unknown"
"""The decisions by which the nodes of a failed service stay held until a later run."""

FIRST_START_STEPS = ("restart_first", "own_migration")
"""The steps of a migration in which the first node starts on TimeLock."""

_STEPS_BEFORE_CONFIG_SWITCH = (
    "prepare",
    "quiet_stop",
    "rename_read",
    "fast_forward",
    "rename_read_back",
    "go_back",
    "back_report",
)
"""The steps of a rollback and of a rename in which no node has its new configuration yet."""


def choose_recovery(inputs: StepInput, store: Result, raised: Result) -> RecoveryDecision:
    """Return whether a failed service is restored, rolled back or stays held, and which nodes to restore.

    Only a migration has a ``store``, and a bound that it ``raised``.
    """
    procedure, lock = inputs.context.procedure, inputs.lock
    if procedure.starts_embedded:
        recovery = choose_recovery_by_store_state(inputs.plan, lock, store, inputs.bound.store, inputs.online)
    elif procedure.keeps_namespace:
        # The nodes that an unfinished run of another procedure holds are not this run's to start.
        recovery = RESTORE if lock.succeeded and not lock.document.get("unfinished") else UNTOUCHED
    else:
        recovery = choose_recovery_by_failed_step(inputs.plan, lock, inputs.failure.step, procedure)
    if recovery == RESTORE and not _may_start_on_original_source(inputs, list_nodes_dropped_before_staging(inputs)):
        recovery = NODE_MAY_USE_OTHER_SOURCE
    return RecoveryDecision(
        way=recovery,
        nodes=choose_nodes_to_restore(inputs).now if recovery == RESTORE else [],
        turns_back=recovery in (FORWARD_ONLY, MAY_MIGRATE_ITSELF, HALF_RENAMED) and _should_roll_back(inputs),
        accepted_unproven=raised.get("accepted_unproven"),
    )


def choose_recovery_by_store_state(
    plan: ServicePlan, lock: LockResult, store: Result, expected: Result, starts: Sequence[Result]
) -> str:
    """Return how to recover a failed migration, judged by the current state of its ``store``.

    It is restored only if the store is active now, whichever step has failed.

    ``store`` has failed if it could not be read, or its bound not be raised. ``expected`` is an earlier reading of it.
    """
    if not lock.succeeded:
        return UNTOUCHED
    if store.get("failed"):
        return UNKNOWN
    if store["code"] or store["state"] not in (ACTIVE, INVALIDATED):
        return NEEDS_REPAIR if store["code"] == MISPLACED_BACKUP_CODE else UNKNOWN
    if classify_service_mid_run(MIGRATION, store["state"]) is not ServiceState.MIGRATING:
        return FORWARD_ONLY
    if get_bound_or_backup(store) < _get_highest_bound_read(plan, expected):
        return STORE_IS_OLDER
    # A node that was started to migrate itself may do so at any moment.
    if get_stored_lock_and_run_state(store).get("own_migration"):
        return MAY_MIGRATE_ITSELF
    return STORE_ACTIVE_AGAIN if _may_any_node_use_timelock(plan, starts) else RESTORE


def _get_highest_bound_read(plan: ServicePlan, expected: Result) -> int:
    """Return the highest timestamp bound, live or backed up, that this run has read from the store.

    Nodes that start below it would issue timestamps a second time.
    """
    return max(int(number or 0) for number in (plan.bound, plan.backup, expected.get("bound"), expected.get("backup")))


def _may_any_node_use_timelock(plan: ServicePlan, starts: Sequence[Result]) -> bool:
    """Return whether a node may run on TimeLock: this run has tried to start one there, or an earlier run did.

    The store was invalidated then, and is active again: a failover lost the write, or an older copy was restored.
    """
    return any(start and not start.get("skipped") for start in starts) or was_any_node_on_timelock(plan)


def choose_recovery_by_failed_step(plan: ServicePlan | None, lock: LockResult, step: str, procedure: Procedure) -> str:
    """Return how to recover a failed rollback or rename, judged by the ``step`` in which it has failed.

    It is restored only if no node was configured yet.

    A node that had its old configuration before any run began does not count as configured.
    """
    if not lock.succeeded:
        return UNTOUCHED
    if plan and step in _STEPS_BEFORE_CONFIG_SWITCH:
        untouched = not (plan.live or (plan.resuming and plan.embedded) or plan.renamed or plan.may_be_renamed)
        # Until every node obeys this run, all that is known of them is what the plan has seen.
        overtaken = step == "prepare" and _may_plan_be_stale(plan, lock.document)
        # A migration that has never had a serving node leaves nothing to restore.
        stranded = plan.resuming and not plan.has_served
        if untouched and not (overtaken or stranded):
            return RESTORE
    # Another unfinished run may have taken a different direction.
    began = get_procedure(lock.document.get("direction") if lock.document.get("unfinished") else None)
    state = classify_service_mid_run(began if began.leaves_namespace else procedure)
    return HALF_RENAMED if state is ServiceState.RENAMING else HALF_ROLLED_BACK


def _may_plan_be_stale(plan: ServicePlan, document: RecordedRunState) -> bool:
    """Return whether another run may have changed a node's configuration after the ``plan`` read it.

    Another run may have held the service before this run took the lock and read the ``document``. An unfinished run
    that held nodes may also have sent a command that arrived late.
    """
    seen, locked = (
        {key: value for key, value in record.items() if key not in ("epoch", "holder", "sides")}
        for record in (plan.record or {}, document)
    )
    return seen != locked or bool(document.get("unfinished") and "held" in plan.modes.values())


def choose_nodes_to_restore(inputs: StepInput) -> StartDecision:
    """Return which nodes may restart on their original timestamp source now, and why the others must wait.

    The store must allow a restore. The plan has found none of the nodes that it read on another source.
    """
    context, plan, sources = inputs.context, inputs.plan, compute_node_sources(inputs)
    nodes = {node: NodeStartFacts(context.original_source) for node in context.nodes}
    for node, stop in inputs.key_results_by_node(inputs.offline).items():
        if node in plan.absent:
            nodes[node] = NodeStartFacts(sources[node], fault=plan.nodes_left_out[node]["found"])
        # For a service on TimeLock, a node that had its embedded file before the run would start on an invalid store.
        elif context.procedure.leaves_namespace and node in (plan.embedded or ()):
            is_held = plan.modes[node] == HELD or (stop and stop.get("code") != "hook-failed")
            nodes[node] = NodeStartFacts(fault=f"The file that {node} had is not for TimeLock." if is_held else None)
    for node, why in find_nodes_outside_election(inputs).items():
        nodes[node] = nodes[node]._replace(fault=why["found"])
    return decide_nodes_to_start(context.original_source, nodes)


def find_nodes_outside_election(inputs: StepInput) -> dict[str, Result]:
    """Return the nodes that a restore leaves held, so that one election covers the others, each with the reason.

    A node that is not proved stopped counts as running. One that the run has not touched is as it was.
    """
    plan, stops = inputs.plan, inputs.key_results_by_node(inputs.offline)
    voters, states = [Voter.from_data(data) for data in plan.split_voters], get_node_states(plan)
    if not voters:
        return {}
    present, sources = [node for node in stops if node not in plan.absent], compute_node_sources(inputs)
    stopped = [node for node in present if sources[node] == HELD or states[node].state == DOWN]
    touched = [node for node in present if was_task_sent(stops[node]) and stops[node].get("code") != "hook-failed"]
    left_out = choose_one_election(voters, [voter.name for voter in voters if voter.name not in stopped])
    return {
        node: refuse_start_outside_election(node, reason).result()
        for node, reason in left_out.items()
        if node in touched or node in stopped
    }


def _may_start_on_original_source(inputs: StepInput, lost: Sequence[str]) -> bool:
    """Return whether nodes may start on the original timestamp source despite the unreachable ``lost`` nodes.

    Those cannot be proved stopped again, so what counts is the source that each may be using.
    """
    sources = compute_node_sources(inputs)
    nodes = {node: NodeStartFacts(sources[node] if node in lost else HELD) for node in inputs.context.nodes}
    nodes.update({node: NodeStartFacts(sources[node]) for node in inputs.plan.unlisted})
    return bool(decide_nodes_to_start(inputs.context.original_source, nodes).now)


def _should_roll_back(inputs: StepInput) -> bool:
    """Return whether the run rolls back automatically, because no node has come to serve on the target source.

    Either nodes were tried there until none was left to try, or TimeLock became unavailable before that.
    """
    context, failure, plan = inputs.context, inputs.failure, inputs.plan
    is_final = plan.renames_back if context.procedure.enters_new_namespace else plan.has_served
    if not context.reverse_on_failure or is_final:
        return False
    starts = {node: start for node, start in inputs.key_results_by_node(inputs.online).items() if was_task_sent(start)}
    unreachable = [node for node in starts if starts[node].get("unreachable")]
    if not _may_start_on_original_source(inputs, [*plan.absent, *unreachable]):
        return False
    if failure.step not in FIRST_START_STEPS:
        return failure.step == "read_back" and failure.code in AWAY
    # Only a rename that has given a node the new namespace can be undone.
    if context.procedure.enters_new_namespace and not any("started" in start for start in starts.values()):
        return False
    failed = [start.get("failed") and not start.get("serves_in_part") for start in starts.values()]
    # If no node has failed with it, the code means that the namespace does not move.
    is_namespace_unused = failure.code == _NOT_ON_TIMELOCK_CODE and all(
        start.get("code") != failure.code for start in starts.values()
    )
    return (bool(failed) and all(failed)) or is_namespace_unused


_NOT_ON_TIMELOCK_CODE = "node-not-on-timelock"
