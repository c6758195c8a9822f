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
from ...planning.nodes import HELD
from ...planning.procedure import MIGRATION, Procedure, get_procedure
from ...planning.procedures.rollback import AWAY
from ...planning.service_plan import ServicePlan
from ...planning.service_state import MISPLACED, ServiceState, classify_unfinished
from ...planning.starts import Standing, Starts, decide_starts
from ...run.operation import Result
from ...stores.record import Document, record_in
from ..checks.migration import number_of, was_on_timelock
from ..results import Decision, Lock
from ..standing import out_of_hand, sides_so_far, was_told
from ..step_input import StepInput

# The values of ``way`` in the results of handover_step and handover_check.
UNTOUCHED, RESTORE = "untouched", "back"
"""The service can serve as before: the run never had its lock, or the nodes get the files that they had."""

FORWARD_ONLY, MAY_MIGRATE_ITSELF, HALF_RENAMED = "forward", "itself", "half_renamed"
"""The point of no return is passed: the store is invalidated, a client may do that, or a node has the new namespace.

The service cannot be restored. It goes forward, or is rolled back with all proofs.
"""

HALF_ROLLED_BACK, NEEDS_REPAIR, IS_OLDER, IS_ACTIVE_AGAIN = "as_left", "repair", "older", "reactivated"
IS_SHUT_OUT, MAY_BE_ELSEWHERE, IS_NOT_ON_RECORD = "shut_out", "elsewhere", "not_on_record"
HAS_SECOND_SERVICE, UNKNOWN = "second_service", "unknown"
"""The nodes stay held until a later run."""

FIRST_STARTS = ("restart_first", "own_migration")
"""The steps of a migration in which the first node starts on TimeLock."""

_BEFORE_ANY_NODE = (
    "prepare",
    "quiet_stop",
    "rename_read",
    "fast_forward",
    "rename_read_back",
    "go_back",
    "back_report",
)
"""The steps of a rollback and of a rename in which no node has its new configuration yet."""


def choose_recovery(inputs: StepInput, store: Result, raised: Result) -> Decision:
    """Return what to do with the failed service. Only a migration has a ``store``, and a bound that it ``raised``."""
    procedure, lock = inputs.context.procedure, inputs.lock
    if procedure.starts_embedded:
        state = decide_by_store(inputs.plan, lock, store, inputs.bound.store, inputs.online)
    elif procedure.keeps_namespace:
        # The nodes that an unfinished run of another procedure holds are not this run's to start.
        state = RESTORE if lock.succeeded and not lock.document.get("unfinished") else UNTOUCHED
    else:
        state = decide_by_step(inputs.plan, lock, inputs.failure.step, procedure)
    if state == RESTORE and not _allow_the_origin(inputs, out_of_hand(inputs)):
        state = MAY_BE_ELSEWHERE
    return Decision(
        way=state,
        nodes=starts_at_origin(inputs).now if state == RESTORE else [],
        turns_back=state in (FORWARD_ONLY, MAY_MIGRATE_ITSELF, HALF_RENAMED) and _rolls_back(inputs),
        accepted_unproven=raised.get("accepted_unproven"),
    )


def decide_by_store(
    plan: ServicePlan, lock: Lock, store: Result, expected: Result, starts: Sequence[Result]
) -> str:
    """A failed migration is restored only if its ``store`` is active now, whichever step has failed.

    ``store`` has failed if it could not be read, or its bound not be raised. ``expected`` is an earlier reading of it.
    """
    if not lock.succeeded:
        return UNTOUCHED
    if store.get("failed"):
        return UNKNOWN
    if store["code"] or store["state"] not in (ACTIVE, INVALIDATED):
        return NEEDS_REPAIR if store["code"] == MISPLACED else UNKNOWN
    if classify_unfinished(MIGRATION, store["state"]) is not ServiceState.MIGRATING:
        return FORWARD_ONLY
    if number_of(store) < _highest_read(plan, expected):
        return IS_OLDER
    # A node that was started to migrate itself may do so at any moment.
    if record_in(store).get("own_migration"):
        return MAY_MIGRATE_ITSELF
    return IS_ACTIVE_AGAIN if _may_be_on_timelock(plan, starts) else RESTORE


def _highest_read(plan: ServicePlan, expected: Result) -> int:
    """The highest number that this run has read of the store: nodes that start below it issue timestamps again."""
    return max(int(number or 0) for number in (plan.bound, plan.backup, expected.get("bound"), expected.get("backup")))


def _may_be_on_timelock(plan: ServicePlan, starts: Sequence[Result]) -> bool:
    """Whether a node may run on TimeLock: this run has tried to start one, or an earlier one had.

    The store was invalidated then, and is active again: a failover lost the write, or an older copy was restored.
    """
    return any(start and not start.get("skipped") for start in starts) or was_on_timelock(plan)


def decide_by_step(plan: ServicePlan | None, lock: Lock, step: str, procedure: Procedure) -> str:
    """A rollback or a rename that has failed in ``step`` is restored only if no node was configured yet.

    A node that had its old configuration before any run began does not count as configured.
    """
    if not lock.succeeded:
        return UNTOUCHED
    if plan and step in _BEFORE_ANY_NODE:
        untouched = not (plan.live or (plan.resuming and plan.embedded) or plan.renamed or plan.may_be_renamed)
        # Until every node obeys this run, all that is known of them is what the plan has seen.
        overtaken = step == "prepare" and _may_be_overtaken(plan, lock.document)
        # A migration that has never had a serving node leaves nothing to restore.
        stranded = plan.resuming and not plan.has_served
        if untouched and not (overtaken or stranded):
            return RESTORE
    # Another unfinished run may have taken a different direction.
    began = get_procedure(lock.document.get("direction") if lock.document.get("unfinished") else None)
    state = classify_unfinished(began if began.leaves_namespace else procedure)
    return HALF_RENAMED if state is ServiceState.RENAMING else HALF_ROLLED_BACK


def _may_be_overtaken(plan: ServicePlan, document: Document) -> bool:
    """Whether a node may have got its new file after the ``plan`` read it.

    Another run may have held the service before this run took the lock and read the ``document``. An unfinished run
    that held nodes may also have sent a command that arrived late.
    """
    seen, locked = (
        {key: value for key, value in record.items() if key not in ("epoch", "holder", "sides")}
        for record in (plan.record or {}, document)
    )
    return seen != locked or bool(document.get("unfinished") and "held" in plan.modes.values())


def starts_at_origin(inputs: StepInput) -> Starts:
    """Which nodes are restored, once the store allows that. The plan has found none that it read on another side."""
    context, plan, sides = inputs.context, inputs.plan, sides_so_far(inputs)
    nodes = {node: Standing(context.origin) for node in context.nodes}
    for node, stop in inputs.by_node(inputs.offline).items():
        if node in plan.absent:
            nodes[node] = Standing(sides[node], fault=plan.nodes_left_out[node]["found"])
        # For a service on TimeLock, a node that had its embedded file before the run would start on an invalid store.
        elif context.procedure.leaves_namespace and node in (plan.embedded or ()):
            is_held = plan.modes[node] == HELD or (stop and stop.get("code") != "hook-failed")
            nodes[node] = Standing(fault=f"The file that {node} had is not for TimeLock." if is_held else None)
    return decide_starts(context.origin, nodes)


def _allow_the_origin(inputs: StepInput, lost: Sequence[str]) -> bool:
    """Whether other nodes may start where the service was, although the ``lost`` ones cannot be proved gone anew."""
    sides = sides_so_far(inputs)
    nodes = {node: Standing(sides[node] if node in lost else HELD) for node in inputs.context.nodes}
    nodes.update({node: Standing(sides[node]) for node in inputs.plan.unlisted})
    return bool(decide_starts(inputs.context.origin, nodes).now)


def _rolls_back(inputs: StepInput) -> bool:
    """Whether the run rolls back by itself: no node has come to serve where it was to go.

    Either nodes were tried there until none was left to try, or TimeLock went away before that.
    """
    context, failure, plan = inputs.context, inputs.failure, inputs.plan
    is_final = plan.renames_back if context.procedure.enters_new_namespace else plan.has_served
    if not context.reverse_on_failure or is_final:
        return False
    starts = {node: start for node, start in inputs.by_node(inputs.online).items() if was_told(start)}
    if not _allow_the_origin(inputs, [*plan.absent, *(node for node in starts if starts[node].get("unreachable"))]):
        return False
    if failure.step not in FIRST_STARTS:
        return failure.step == "read_back" and failure.code in AWAY
    # Only a rename that has given a node the new namespace can be undone.
    if context.procedure.enters_new_namespace and not any("started" in start for start in starts.values()):
        return False
    failed = [start.get("failed") and not start.get("serves_in_part") for start in starts.values()]
    # If no node has failed with it, the code means that the namespace does not move.
    stands_still = failure.code == _NOT_ON_TIMELOCK and all(one.get("code") != failure.code for one in starts.values())
    return (bool(failed) and all(failed)) or stands_still


_NOT_ON_TIMELOCK = "node-not-on-timelock"
