# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The step with which every procedure begins: take the lock, record the intent, and see the new files staged."""

from __future__ import annotations

import time

from ..operations.kvs_sessions_info import kvs_sessions_info
from ..operations.timestamp_info import timestamp_info
from ..operations.timestamp_trial import timestamp_trial
from ..planning.checks.client_migration import AUTOMATED
from ..planning.checks.second_service import SECOND_SERVICE
from ..planning.course import GO_BACK
from ..planning.service_plan import ServicePlan
from ..stores.clients.sessions import HOSTS
from ..stores.interface import INVALIDATE, LET_IN, OPEN, RESTORE, SHUT_OUT
from ..stores.record import Document
from ..timelock.servers import in_order
from .checks.migration import require_planned, require_timelock_above
from .checks.rollback import require_same_procedure
from .coordinator import Coordinator, ask_timelock, update_record
from .leave_namespace import highest_of_namespaces, idle_period
from .results import AllStaged, Intent, Lock
from .rolling import prepare_list
from .standing import leave_for_goal, proofs_of, sides_at_lock, sides_to_record, taking_part
from .step_input import Part, ServiceContext, StepInput


def lock(caller: Coordinator, inputs: StepInput) -> Lock:
    """Take the service's lock, unless the plan that was just made anew refuses anything."""
    context, record = inputs.context, inputs.plan.record or {}
    require_planned(inputs.plan)
    _require_others_gone(caller, context)
    # A rolling restart on TimeLock needs no proof before it starts a node, even one that was held.
    sides = leave_for_goal(inputs)["sides"] if context.procedure.keeps_namespace else sides_at_lock(inputs.plan)
    taken = update_record(
        caller, context, {}, "taken", take_over=context.take_over, obeyed_epoch=context.obeyed_epoch,
        planned_epoch=record.get("epoch", 0), sides=sides, planned_sides=record.get("sides"),
    )  # fmt: skip
    return Lock.of(taken)


def _require_others_gone(caller: Coordinator, context: ServiceContext) -> None:
    """Refuse while the nodes still serve, if sessions or locks of others that the plan has found do not go."""
    in_the_way: dict[str, object] = {
        what: [one for one in ones if one["user"] not in context.logins_in_wave]
        for what, ones in context.plan.in_the_way.items()
    }
    if any(in_the_way.values()):
        kvs_sessions_info(
            caller, kvs=context.kvs, ignore_sessions=context.ignore_sessions, view=context.plan.view,
            in_the_way=in_the_way, wait=context.session_wait, refuse=True,
        )  # fmt: skip


def prepare(caller: Coordinator, inputs: StepInput) -> Intent:
    """Record the intent, try the store and TimeLock, and give the nodes their ``parts``."""
    context, intent = inputs.context, caller.begin(Intent())
    if not inputs.plan.turns_around:
        require_same_procedure(inputs.lock.document, context.direction)
    if inputs.plan.todo == GO_BACK:
        _prepare_to_go_back(caller, inputs, intent)
    else:
        (prepare_list if context.procedure.keeps_namespace else _prepare_outage)(caller, inputs, intent)
    intent.parts = {node: _part_of(node, context)._asdict() for node in context.nodes}
    return intent


def _prepare_to_go_back(caller: Coordinator, inputs: StepInput, intent: Intent) -> None:
    """The intent on record stays that of the unfinished run. The namespace that a service is to stay on is checked."""
    context = inputs.context
    changes: Document = {"aborted": True, **_bound_before(inputs.plan), **sides_to_record(inputs)}
    changes.update(_fenced_service(context))
    intent.document = update_record(caller, context, {} if context.procedure.keeps_namespace else changes)["document"]
    if context.procedure.leaves_namespace:
        require_timelock_above(inputs.plan, ask_timelock(caller, context, context.left_namespace)["fresh_timestamp"])


def _prepare_outage(caller: Coordinator, inputs: StepInput, intent: Intent) -> None:
    """TimeLock creates a namespace on the first request, so the record must show that a leftover one is this service's.

    A rehearsal asks TimeLock nothing, and so claims no namespace.
    """
    context, plan = inputs.context, inputs.plan
    sides = sides_to_record(inputs, (node for turn in plan.turns for node in turn), context.origin)
    intent.document = update_record(caller, context, {**_intent(context), **sides})["document"]
    if context.procedure.changes_bound:
        _try_the_store(caller, context)
    if plan.rehearsal:
        return
    if plan.highest_issued is None:
        answer = ask_timelock(caller, context, context.left_namespace)
        require_timelock_above(plan, highest_of_namespaces(caller, context, answer["fresh_timestamp"]))
        intent.idle = idle_period(context, answer).as_dict()
    if context.procedure.enters_new_namespace:
        ask_timelock(caller, context)


def _try_the_store(caller: Coordinator, context: ServiceContext) -> None:
    """Refuse if the store rejects what the run cannot do without, and warn if it rejects what the run may need."""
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


def _intent(context: ServiceContext) -> Document:
    """What the record says of a run that has begun."""
    plan = context.plan
    claimed: Document = {"namespace": context.left_namespace, "servers": context.timelock["servers"]}
    return {
        "unfinished": True,
        "aborted": False,
        "direction": context.direction,
        "service": context.service,
        "nodes": plan.nodes,
        "identity": plan.identity,
        **_bound_before(plan),
        "sessions_seen": [*plan.sessions_seen, *_unlisted_with_sessions(plan)],
        "sessions_recalled": plan.sessions_recalled,
        "pooler": plan.view.get("pooler"),
        "fence": plan.fence,
        **_fenced_service(context),
        "own_migration": plan.own_begun,
        "task_files": plan.task_files,
        "repair": plan.repair,
        "rehearsal": plan.rehearsal,
        "rename_to": context.namespace if context.procedure.enters_new_namespace else None,
        "renamed_from": plan.renamed_from,
        "renames_back": bool(plan.renames_back),
        "highest_issued": plan.highest_issued,
        "highest_proved": plan.highest_proved,
        **(Document() if plan.rehearsal else claimed),
    }


def _unlisted_with_sessions(plan: ServicePlan) -> list[str]:
    """Return the nodes on record that have left the inventory, and whose sessions an earlier run has seen."""
    seen = (plan.record or {}).get("sessions_seen", ())
    return [name for name in seen if name in plan.sides and name not in plan.nodes]


def _fenced_service(context: ServiceContext) -> Document:
    """Return the change of the record for a second timestamp service that the fence is to shut out, or has."""
    plan = context.plan
    if found := next((one["found"] for one in plan.drifted if one["code"] == SECOND_SERVICE), None):
        return {"fenced_service": found}
    # The plan lets the old login in again only if the operator says that this service has ended.
    lets_in = context.procedure.reactivates_bound or (context.procedure.may_fence and plan.todo == GO_BACK)
    return {"fenced_service": None} if (plan.record or {}).get("fenced_service") and (lets_in or not plan.fence) else {}


def _bound_before(plan: ServicePlan) -> Document:
    return {"bound_before": None if plan.bound is None else str(plan.bound)}


def _part_of(node: str, context: ServiceContext) -> Part:
    plan = context.plan
    goes_on = plan.todo != GO_BACK
    return Part(
        run=context.run, stops=node in plan.nodes_to_stop, stages=node in _nodes_to_stage(plan),
        is_accounted_for=node in plan.accounted_for, anew=node in plan.corrected,
        new_list=_gets_new_list(node, context), has_stop_hook=context.has_stop_hook, fenced=goes_on and context.fenced,
        watches_store=goes_on and (context.fenced or context.view["kind"] == HOSTS),
        siblings=plan.siblings.get(node, []),
    )  # fmt: skip


def _gets_new_list(node: str, context: ServiceContext) -> bool:
    """Return whether the run brings a list, or is a migration that starts a node which was held with another one."""
    used = context.plan.used_servers.get(node)
    has_another = used is not None and in_order(list(used)) != in_order(context.timelock["servers"])
    is_taken_along = context.procedure.starts_embedded and node not in context.plan.corrected
    return context.procedure.keeps_namespace or (is_taken_along and has_another)


def _nodes_to_stage(plan: ServicePlan) -> list[str]:
    """Before any is restored, all nodes stage: each then obeys this run, and shows that it is as it was planned."""
    nodes = plan.nodes if plan.todo == GO_BACK and plan.resuming else [*plan.nodes_to_stop, *plan.in_place]
    return [node for node in nodes if node not in plan.nodes_left_out]


def staged(caller: Coordinator, inputs: StepInput) -> AllStaged:
    """Require that every node has its new file staged. The outage counts from this moment."""
    proofs_of(inputs, taking_part(inputs, _nodes_to_stage(inputs.plan)), inputs.staged)
    return AllStaged(at=time.time())
