# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The first step of every procedure: take the lock, record the intent, and check that the new files are staged."""

from __future__ import annotations

import time

from ..bound import INITIAL_BOUND
from ..operations.kvs_sessions_info import kvs_sessions_info
from ..operations.timestamp_info import timestamp_info
from ..operations.timestamp_trial import timestamp_trial
from ..planning.action_plan import RESTORE_NODES
from ..planning.checks.client_migration import AUTOMATED
from ..planning.service_plan import ServicePlan
from ..planning.service_record import StoredRunHistory
from ..stores.clients.sessions import HOSTS
from ..stores.interface import INVALIDATE, LET_IN, OPEN, RESTORE, SHUT_OUT
from ..stores.record import RecordedRunState
from ..timelock.servers import in_order
from .checks.migration import require_plan_not_refused, require_timelock_above_issued
from .checks.rollback import require_same_procedure
from .coordinator import StepModuleCaller, query_timelock
from .leave_namespace import extend_idle_period, fetch_max_timestamp_of_namespaces
from .node_progress import exclude_dropped_nodes, require_task_success_proofs
from .permits import look_for_second_service, record_nodes
from .results import ConfigsStagedResult, LockResult, PrepareResult
from .rollback import get_vouched_number
from .rolling import prepare_server_list_change
from .step_input import NodeWorkAssignment, ServiceContext, StepInput


def lock(caller: StepModuleCaller, inputs: StepInput) -> LockResult:
    """Take the service's lock in its database record, unless the service's fresh plan has a refusal."""
    context, record = inputs.context, inputs.plan.record or {}
    require_plan_not_refused(inputs.plan)
    _require_no_blocking_sessions(caller, context)
    taken = record_nodes(
        caller, inputs, inputs.plan.repair_intent, "taken", take_over=context.take_over,
        obeyed_epoch=context.obeyed_epoch, planned_epoch=record.get("epoch", 0), planned_sides=record.get("sides"),
    )  # fmt: skip
    return LockResult.from_registered(taken)


def _require_no_blocking_sessions(caller: StepModuleCaller, context: ServiceContext) -> None:
    """Refuse, before any node stops, unless the blocking database sessions and locks of other clients end in time."""
    in_the_way: dict[str, object] = {
        kind: [session for session in sessions if session["user"] not in context.logins_in_wave]
        for kind, sessions in context.plan.in_the_way.items()
    }
    if any(in_the_way.values()):
        kvs_sessions_info(
            caller, kvs=context.kvs, ignore_sessions=context.ignore_sessions, view=context.plan.view,
            in_the_way=in_the_way, wait=context.session_wait, refuse=True,
        )  # fmt: skip


def prepare(caller: StepModuleCaller, inputs: StepInput) -> PrepareResult:
    """Record what the run intends, run the preflight checks on the store and TimeLock, and give each node its work."""
    context, intent = inputs.context, caller.track_result(PrepareResult())
    if not (inputs.plan.turns_around or inputs.plan.repair_action):
        require_same_procedure(inputs.lock.document, context.direction)
    if inputs.plan.repair_action:
        of_stop: RecordedRunState = {"task_files": inputs.plan.task_files, "pooler": inputs.plan.view.get("pooler")}
        intent.document = record_nodes(caller, inputs, of_stop if inputs.plan.nodes_to_stop else {})["document"]
    elif inputs.plan.todo == RESTORE_NODES:
        _prepare_abort(caller, inputs, intent)
    else:
        (prepare_server_list_change if context.procedure.keeps_namespace else _prepare_outage)(caller, inputs, intent)
    intent.parts = {node: _build_node_assignment(node, context)._asdict() for node in context.nodes}
    return intent


def _prepare_abort(caller: StepModuleCaller, inputs: StepInput, intent: PrepareResult) -> None:
    """Record the unfinished run as aborted, and check the TimeLock namespace that the service will stay on.

    The intent on record stays that of the unfinished run.
    """
    context = inputs.context
    changes: RecordedRunState = {"aborted": True, **_forget_fenced_service(context)}
    intent.document = record_nodes(caller, inputs, {} if context.procedure.keeps_namespace else changes)["document"]
    if context.procedure.leaves_namespace:
        require_timelock_above_issued(
            inputs.plan, query_timelock(caller, context, context.left_namespace)["fresh_timestamp"]
        )


def _prepare_outage(caller: StepModuleCaller, inputs: StepInput, intent: PrepareResult) -> None:
    """Record the intent of a run that stops the service, and run the preflight checks on the store and TimeLock.

    TimeLock creates a namespace on the first request, so the record must show that a leftover one is this service's.
    """
    context, plan = inputs.context, inputs.plan
    # The fence would hide a second timestamp service, so the gate notes one now.
    seen = look_for_second_service(caller, inputs, timestamp_info(caller, kvs=context.kvs)) if context.fenced else None
    changes, vouched = _build_run_intent_to_store(context), get_vouched_number(inputs)
    changes["highest_issued"] = plan.highest_issued and (vouched or plan.highest_issued)
    changes["highest_proved"] = bool(plan.highest_issued and not vouched)
    intent.document = record_nodes(caller, inputs, changes, seen=seen)["document"]
    if context.procedure.changes_bound:
        _run_store_preflight(caller, context)
    if not _claims_namespace(plan):
        return
    if plan.highest_issued is None:
        answer = query_timelock(caller, context, context.left_namespace)
        require_timelock_above_issued(
            plan, fetch_max_timestamp_of_namespaces(caller, context, answer["fresh_timestamp"])
        )
        intent.idle = extend_idle_period(context, answer).as_dict()
    if context.procedure.enters_new_namespace:
        query_timelock(caller, context)


def _claims_namespace(plan: ServicePlan) -> bool:
    """Return whether the run records the namespace, and asks for it. Only that shows whether TimeLock can create it.

    A resumed rehearsal starts its nodes whatever TimeLock does, and that of a copy must not take the original's name.
    """
    return not (plan.rehearsal and (plan.resuming or plan.drops_namespace))


def _run_store_preflight(caller: StepModuleCaller, context: ServiceContext) -> None:
    """Test the run's database changes in advance: refuse if a required one is rejected, and warn of any other."""
    plan, kvs = context.plan, context.kvs
    rollback = [RESTORE, LET_IN, *([OPEN] if context.reverse_opens_store else [])]
    by_client = context.procedure.starts_embedded and plan.migration == AUTOMATED
    before = [SHUT_OUT, OPEN] if by_client and timestamp_info(caller, kvs=kvs)["guarded"] else [SHUT_OUT]
    changes = [*before, INVALIDATE, *rollback]
    if context.procedure.reactivates_bound:
        changes = rollback
        # The nodes serve before the store is opened, so that must not keep a service down.
        is_urgent = plan.down or plan.resuming or plan.highest_issued is not None
        needed = [RESTORE, LET_IN] if is_urgent else changes
    elif plan.rehearsal is not None:
        needed = []
    elif by_client and kvs.get("service_user") not in (None, kvs.get("user")):
        needed = before  # the client invalidates, with another login than is tried
    else:
        needed = [*before, INVALIDATE]
    highest = max(int(number or 0) for number in (plan.bound, plan.backup, plan.fresh_timestamp, plan.highest_issued))
    timestamp_trial(
        caller, kvs=kvs, service=context.service, changes=changes, needed=needed, bound=highest + int(context.margin),
        login=plan.fence["old"] if plan.fence else None,
    )  # fmt: skip


def _build_run_intent_to_store(context: ServiceContext) -> RecordedRunState:
    """Return the fields that mark a run as begun in the service's record, with what it intends to do."""
    plan = context.plan
    claimed: RecordedRunState = {"namespace": context.left_namespace, "servers": context.timelock["servers"]}
    if not _claims_namespace(plan):
        # It makes a copied record this installation's, so the original's must not stay.
        claimed = {"namespace": "", "servers": []} if plan.drops_namespace else {}
    skipped = StoredRunHistory(plan.record or {}).skipped_ranges
    if plan.closes_store and not skipped:  # A node that waits on the closed store counts in a new namespace.
        skipped = [["0", str(INITIAL_BOUND)]]
    return {
        "unfinished": True,
        "aborted": False,
        "direction": context.direction,
        "service": context.service,
        "nodes": plan.nodes,
        "identity": plan.identity,
        "sessions_seen": [*plan.sessions_seen, *_list_removed_nodes_seen_connected(plan)],
        "sessions_recalled": plan.sessions_recalled,
        "pooler": plan.view.get("pooler"),
        "fence": plan.fence,
        **_forget_fenced_service(context),
        "own_migration": plan.own_begun,
        "task_files": plan.task_files,
        "repair": plan.repair,
        "rehearsal": plan.rehearsal,
        "closed": plan.closes_store,
        "rename_to": context.namespace if context.procedure.enters_new_namespace else None,
        "renamed_from": plan.renamed_from,
        "renames_back": bool(plan.renames_back),
        **(RecordedRunState(skipped=skipped) if skipped else RecordedRunState()),
        **claimed,
        **(RecordedRunState(rehearsed=plan.rehearsed) if "rehearsed" in (plan.record or {}) else RecordedRunState()),
    }


def _list_removed_nodes_seen_connected(plan: ServicePlan) -> list[str]:
    """Return the nodes on record that have left the inventory, and whose sessions an earlier run has seen."""
    seen = (plan.record or {}).get("sessions_seen", ())
    return [name for name in seen if name in (*plan.sides, *plan.confirmed_down) and name not in plan.nodes]


def _forget_fenced_service(context: ServiceContext) -> RecordedRunState:
    """Return the record update by which a run that lifts the fence asks the gate to forget a service behind it."""
    lets_in = context.procedure.reactivates_bound or context.plan.todo == RESTORE_NODES or context.plan.rehearsal
    return {"fenced_service": None} if (context.plan.record or {}).get("fenced_service") and lets_in else {}


def _build_node_assignment(node: str, context: ServiceContext) -> NodeWorkAssignment:
    plan = context.plan
    goes_on = plan.todo != RESTORE_NODES
    return NodeWorkAssignment(
        run=context.run, stops=node in plan.nodes_to_stop, stages=node in _list_nodes_to_stage(plan),
        is_accounted_for=node in plan.accounted_for, anew=node in plan.corrected,
        new_list=_needs_new_server_list(node, context), has_stop_hook=context.has_stop_hook,
        fenced=goes_on and context.fenced and not plan.repair_action,
        watches_store=goes_on and (context.fenced or context.view["kind"] == HOSTS),
        siblings=plan.siblings.get(node, []),
    )  # fmt: skip


def _needs_new_server_list(node: str, context: ServiceContext) -> bool:
    """Return whether the node's TimeLock configuration is to get the inventory's list of servers.

    That is so if the run changes the list, or is a migration that starts a node which was held with another list.
    """
    used = context.plan.used_servers.get(node)
    has_another = used is not None and in_order(list(used)) != in_order(context.timelock["servers"])
    is_taken_along = context.procedure.starts_embedded and node not in context.plan.corrected
    return context.procedure.keeps_namespace or (is_taken_along and has_another)


def _list_nodes_to_stage(plan: ServicePlan) -> list[str]:
    """Return the nodes on which a new configuration file is staged.

    Before any node is restored, all nodes stage: each then obeys this run, and shows that it is as it was planned.
    """
    nodes = plan.nodes if plan.todo == RESTORE_NODES and plan.resuming else [*plan.nodes_to_stop, *plan.in_place]
    return [node for node in nodes if node not in plan.nodes_left_out]


def staged(caller: StepModuleCaller, inputs: StepInput) -> ConfigsStagedResult:
    """Refuse unless every node has staged its new configuration file; return the time from which the outage counts."""
    require_task_success_proofs(inputs, exclude_dropped_nodes(inputs, _list_nodes_to_stage(inputs.plan)), inputs.staged)
    return ConfigsStagedResult(at=time.time())
