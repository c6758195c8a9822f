# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps in which a namespace rename differs from a migration.

Its handover bound (TS) is the last timestamp of the old namespace.
"""

from __future__ import annotations

from ..operations.timestamp_info import timestamp_info
from .checks.start_proofs import Evidence, rename_at, renamed
from .coordinator import StepModuleCaller, update_stored_run_state
from .leave_namespace import (
    fetch_max_timestamp_of_namespaces,
    get_highest_issued_timestamp,
    query_old_namespace,
    take_final_namespace_timestamp,
)
from .migrate import allow_first_start, verify_store_and_timelock
from .node_progress import exclude_dropped_nodes, prove_nodes_stopped
from .results import HandoverBound, VerifiedHandoverResult
from .step_input import StepInput


def rename_read(caller: StepModuleCaller, inputs: StepInput) -> HandoverBound:
    """Take the old namespace's last timestamp as the handover bound (TS), and write it into the record."""
    context = inputs.context
    bound = caller.track_result(HandoverBound(store=timestamp_info(caller, kvs=context.kvs)))
    bound.left = take_final_namespace_timestamp(caller, context, inputs.idle.require_proved_idle())
    highest = fetch_max_timestamp_of_namespaces(caller, context, get_highest_issued_timestamp(context, bound.left))
    bound.ts, bound.proofs = str(rename_at(inputs.plan, highest)), inputs.idle.require_proved_idle().proofs
    update_stored_run_state(caller, context, {"numbers": {"fresh": bound.ts}})
    return bound


def rename_read_back(caller: StepModuleCaller, inputs: StepInput) -> VerifiedHandoverResult:
    """Read the store and both namespaces to verify a rename, and return the proof that lets nodes start.

    A node needs the resulting ``handover`` to start on the new namespace. It proves that the new namespace is above TS,
    and that the old one has issued no timestamp meanwhile.
    """
    context, result = inputs.context, caller.track_result(VerifiedHandoverResult())
    verify_store_and_timelock(caller, inputs, result)
    result.proofs += prove_nodes_stopped(inputs)
    later = query_old_namespace(caller, context)
    # The store is read again, since the sessions were checked at a later position than the previous read.
    result.store = timestamp_info(caller, kvs=context.kvs)
    evidence = Evidence.of(context, result, inputs.forwarded.timelock_proof)
    offline = exclude_dropped_nodes(inputs, context.nodes) if context.outage_context.all_are_down else None
    start = renamed(inputs.plan, evidence, offline, result.fresh_timestamp or 0, inputs.bound.left or {}, later or {})
    result.nodes = allow_first_start(caller, inputs, {})
    result.handover, result.accepted_unproven = start
    return result
