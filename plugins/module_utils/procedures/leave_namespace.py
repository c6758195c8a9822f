# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Proves that a TimeLock namespace is idle, before a rollback or a rename moves the service off it.

Unlike a store's bound, a namespace cannot be invalidated.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from ..findings import REPEATABLE
from ..gate.changes import Start
from ..gate.numbers import highest_of_rename
from ..operations.timestamp_info import timestamp_info
from ..refusal import Unproved
from ..run.operation import Failed, Result
from ..timelock.cluster import NOT_QUIET, get_clock_offsets, is_namespace_idle
from .checks.migration import are_proofs_recent
from .coordinator import (
    StepModuleCaller,
    get_lock_arguments,
    prove_service_offline,
    query_timelock,
    require_no_other_sessions,
)
from .node_progress import prove_nodes_stopped, require_nodes_to_start
from .permits import record_nodes, request_permits
from .results import NamespaceIdlePeriod
from .step_input import ServiceContext, StepInput

_STEADY_TIMELOCK = (
    "If TimeLock's leader keeps changing, find the cause in its servers' logs. Otherwise raise timelock_max_proof_age."
)


def quiet_stop(caller: StepModuleCaller, inputs: StepInput) -> NamespaceIdlePeriod:
    """Prove that all nodes have stopped, and that no other client uses the store or takes TimeLock's timestamps.

    The idle period ends here, so that an idle client too is found while the service can still be restored. A step that
    is taken again goes on with the period.
    """
    context, idle = inputs.context, caller.track_result(NamespaceIdlePeriod())
    prove_nodes_stopped(inputs)
    began = inputs.idle if inputs.idle.succeeded else _begin_idle_period(caller, context)
    idle.written, idle.proofs = began.written, prove_service_offline(caller, inputs)
    # A busy client does not cost the whole period.
    idle.left = watch_old_namespace(caller, inputs, began.left, 0, idle.proofs)
    nodes = require_nodes_to_start(inputs, ())  # At this point the service can still be restored.
    record_nodes(caller, inputs, {})
    if idle.left and "written" in (idle.written or {}):
        # Only a second look shows whether a client has written meanwhile. It is left out if the first was not whole.
        caller.punch_scan = None
    idle.left = take_final_namespace_timestamp(caller, inputs, idle)
    idle.nodes, idle.young = nodes, are_proofs_recent(idle.proofs, context.max_proof_age)
    # A rollback gives the nodes their files next, once this step is not taken again. A rename reads back first.
    if context.procedure.reactivates_bound and (idle.young or inputs.idle.succeeded):
        idle.permits = request_permits(caller, inputs, Start(context.target_source, nodes, may_change=True))["permits"]
    return idle


def _begin_idle_period(caller: StepModuleCaller, context: ServiceContext) -> NamespaceIdlePeriod:
    """Begin watching that the old TimeLock namespace stays unused, or continue a valid watch that is under way.

    A period that is under way counts if it has watched all that must be watched now, with no node serving.

    A forgotten client may get work only once the others are down.
    """
    answer = query_old_namespace(caller, context)
    period = extend_idle_period(context, answer)
    if set(context.plan.up.values()) <= {False} and (period.written or not context.outage_context.may_miss_clients):
        return period
    written = read_store_and_client_writes(caller, context, answer) if context.outage_context.may_miss_clients else None
    return NamespaceIdlePeriod(left=answer, written=written)


def extend_idle_period(context: ServiceContext, answer: Result | None) -> NamespaceIdlePeriod:
    """Extend the period in which a TimeLock namespace was unused, or restart it if a client took a timestamp.

    It then reaches up to TimeLock's ``answer``. So the period can pass during a start that fails.
    """
    earlier = NamespaceIdlePeriod.from_registered(context.idle)
    if answer and earlier.left and is_namespace_idle(earlier.left, answer):
        return NamespaceIdlePeriod(left={**answer, "quiet_from": earlier.left["quiet_from"]}, written=earlier.written)
    return NamespaceIdlePeriod(left=answer)


def read_store_and_client_writes(caller: StepModuleCaller, context: ServiceContext, answer: Result | None) -> Result:
    """Read the store's state, and also the clients' latest writes if the session list may miss a client.

    TimeLock's ``answer`` has the offsets of its servers' clocks.
    """
    if not context.outage_context.may_miss_clients:
        return timestamp_info(caller, kvs=context.kvs)
    ahead = list(get_clock_offsets(answer).values()) if answer else []
    return timestamp_info(caller, kvs=context.kvs, written=True, clocks_ahead=ahead)


def build_new_idle_period(inputs: StepInput, answer: Result, store: Result) -> Result:
    """Return the start of a period in which the TimeLock namespace is unused, for a later rollback to continue.

    It begins now, before the first node starts. If the punches must be scanned, ``store`` lacks the clients' latest
    writes, and they are taken from the step that has made the scan.
    """
    readings = (store, inputs.bound.store)
    written = next((reading for reading in readings if "written_lately" in reading), None)
    return NamespaceIdlePeriod(left=answer, written=written).as_dict()


def query_old_namespace(caller: StepModuleCaller, context: ServiceContext, **options: Any) -> Result | None:
    """Take a fresh timestamp from the namespace that the service leaves; return None if TimeLock is lost.

    The result is that of timelock_info. A lost TimeLock is not asked.
    """
    if context.plan.highest_issued is not None:
        return None
    proved_for = {"kvs_identity": context.plan.identity, **get_lock_arguments(context)}
    return query_timelock(caller, context, context.left_namespace, **proved_for, **options)


def watch_old_namespace(
    caller: StepModuleCaller, inputs: StepInput, since: Result | None, seconds: float, proofs: Sequence[Result]
) -> Result | None:
    """Return the old namespace's next timestamp, once it has been unused for ``seconds`` after the answer ``since``.

    A watch that has proved nothing begins anew, as long as the ``proofs`` of the stop would outlast it. One that has
    found a client is never repeated.
    """
    context = inputs.context
    while True:
        try:
            return query_old_namespace(caller, context, quiet_since=since, quiet_seconds=seconds)
        except Failed as failed:
            if failed.result.get("concerns") != REPEATABLE:
                raise
            found = failed.result["found"]
        if not are_proofs_recent(proofs, context.max_proof_age - context.outage_context.quiet_wait):
            raise Unproved(f"{found} There is no time for another watch.", NOT_QUIET, _STEADY_TIMELOCK)
        caller.repeated.append(f"{context.service}: {found} The run has watched it again.")
        since = query_old_namespace(caller, context)
        # The failed watch may have hidden the arrival of a client, which is idle by now.
        require_no_other_sessions(caller, inputs)


def take_final_namespace_timestamp(
    caller: StepModuleCaller, inputs: StepInput, idle: NamespaceIdlePeriod
) -> Result | None:
    """Wait until the old TimeLock namespace has been unused for long enough, then take its final timestamp.

    That timestamp is above all that the namespace has issued.
    """
    context = inputs.context
    last = watch_old_namespace(caller, inputs, idle.left, context.outage_context.quiet_wait, idle.proofs)
    if last and context.outage_context.may_miss_clients:
        timestamp_info(caller, kvs=context.kvs, written_before=idle.written)
    return last


def get_highest_issued_timestamp(context: ServiceContext, last: Result | None) -> int:
    """Return the highest timestamp that TimeLock issued: from its ``last`` answer, or from the plan if it is lost."""
    return last["fresh_timestamp"] if last else int(str(context.plan.highest_issued))


def fetch_max_timestamp_of_namespaces(caller: StepModuleCaller, context: ServiceContext, left: int) -> int:
    """Return the highest timestamp of the old TimeLock namespace and, if a rename may have used it, the new one.

    ``left`` is the old one's. If it is not above the store's backup it is returned as it is: that namespace lost data.
    """
    if not context.plan.may_be_renamed:
        return left
    return highest_of_rename(left, query_timelock(caller, context)["fresh_timestamp"], context.plan.backup)
