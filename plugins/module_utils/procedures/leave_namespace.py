# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""How a rollback and a rename leave a namespace. Unlike a bound it cannot be invalidated, so it must be idle."""

from __future__ import annotations

from typing import Any

from ..operations.timestamp_info import timestamp_info
from ..planning.checks.numbers import highest_of_rename
from ..run.operation import Result
from ..timelock.cluster import clocks_ahead, is_idle
from .checks.migration import are_young
from .coordinator import Coordinator, ask_timelock, lock_arguments, prove_alone, update_record
from .results import Idle
from .standing import first_failure, leave_for_goal, prove_gone, sides_to_record, starts_at_goal
from .step_input import ServiceContext, StepInput


def quiet_stop(caller: Coordinator, inputs: StepInput) -> Idle:
    """Prove that no client uses the store or takes timestamps from TimeLock once all nodes are gone.

    The idle period ends here, so that an idle client too is found while the service can still be restored. A
    step that is taken again goes on with the period.
    """
    context, idle = inputs.context, caller.begin(Idle(nodes=inputs.idle.nodes))
    gone = prove_gone(inputs)
    began = inputs.idle if inputs.idle.succeeded else _begin_idle_period(caller, context)
    idle.written, idle.proofs = began.written, gone + prove_alone(caller, inputs)
    # A busy client does not cost the whole period.
    idle.left = ask_old_namespace(caller, context, quiet_since=began.left, quiet_seconds=0)
    idle.nodes = _nodes_to_configure(inputs)
    # A rollback gives the nodes their files next. A rename does so after its read back.
    changes = leave_for_goal(inputs) if context.procedure.reactivates_bound else sides_to_record(inputs)
    update_record(caller, context, changes)
    idle.left = take_last_timestamp(caller, context, idle)
    idle.young = are_young(idle.proofs, context.max_proof_age)
    return idle


def _nodes_to_configure(inputs: StepInput) -> list[str]:
    """Refuses if nodes have failed and too few are left, while the service can still be restored."""
    starts = starts_at_goal(inputs)
    if not starts.now and (failure := first_failure(inputs, ())):
        raise failure
    return starts.now


def _begin_idle_period(caller: Coordinator, context: ServiceContext) -> Idle:
    """A period that is under way counts if it has watched all that must be watched now, with no node serving.

    A forgotten client may get work only once the others are down.
    """
    answer = ask_old_namespace(caller, context)
    period = idle_period(context, answer)
    if set(context.plan.up.values()) <= {False} and (period.written or not context.outage.may_miss_clients):
        return period
    written = read_store_to_watch(caller, context, answer) if context.outage.may_miss_clients else None
    return Idle(left=answer, written=written)


def idle_period(context: ServiceContext, answer: Result | None) -> Idle:
    """The idle period up to TimeLock's ``answer``. It began at the run's earlier one, if nobody took a timestamp since.

    So the period can pass during a start that fails.
    """
    earlier = Idle.of(context.idle)
    if answer and earlier.left and is_idle(earlier.left, answer):
        return Idle(left={**answer, "quiet_from": earlier.left["quiet_from"]}, written=earlier.written)
    return Idle(left=answer)


def read_store_to_watch(caller: Coordinator, context: ServiceContext, answer: Result | None) -> Result:
    """The store, with what clients have written if it may not show them all. TimeLock's ``answer`` has its clocks."""
    if not context.outage.may_miss_clients:
        return timestamp_info(caller, kvs=context.kvs)
    ahead = list(clocks_ahead(answer).values()) if answer else []
    return timestamp_info(caller, kvs=context.kvs, written=True, clocks_ahead=ahead)


def idle_from_now(answer: Result, store: Result) -> Result:
    """The idle period that begins before the first start, for a rollback after it."""
    return Idle(left=answer, written=store if "written_lately" in store else None).as_dict()


def ask_old_namespace(caller: Coordinator, context: ServiceContext, **more: Any) -> Result | None:
    """The namespace that the service leaves, with a fresh timestamp; None where TimeLock is lost, and not asked."""
    if context.plan.highest_issued is not None:
        return None
    proved_for = {"kvs_identity": context.plan.identity, **lock_arguments(context)}
    return ask_timelock(caller, context, context.left_namespace, **proved_for, **more)


def take_last_timestamp(caller: Coordinator, context: ServiceContext, idle: Idle) -> Result | None:
    """The old namespace's last timestamp, taken after the idle period. All that it issued before are lower."""
    last = ask_old_namespace(caller, context, quiet_since=idle.left, quiet_seconds=context.outage.quiet_wait)
    if last and context.outage.may_miss_clients:
        timestamp_info(caller, kvs=context.kvs, written_before=idle.written)
    return last


def highest_issued(context: ServiceContext, last: Result | None) -> int:
    """The highest timestamp that TimeLock gave out: the ``last`` one, or else the number that its operator names."""
    return last["fresh_timestamp"] if last else int(str(context.plan.highest_issued))


def highest_of_namespaces(caller: Coordinator, context: ServiceContext, left: int) -> int:
    """Return the timestamp of the namespace that is ``left``, or a higher one of the other that a rename has used."""
    if not context.plan.may_be_renamed:
        return left
    return highest_of_rename(left, ask_timelock(caller, context)["fresh_timestamp"], context.plan.backup)
