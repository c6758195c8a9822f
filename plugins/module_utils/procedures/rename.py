# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps in which a namespace rename differs from a migration.

Its handover bound (TS) is the last timestamp of the old namespace.
"""

from __future__ import annotations

from dataclasses import replace

from ..operations.timestamp_info import timestamp_info
from .checks.rollback import require_above_known
from .coordinator import StepModuleCaller, update_stored_run_state
from .leave_namespace import (
    fetch_max_timestamp_of_namespaces,
    get_highest_issued_timestamp,
    take_final_namespace_timestamp,
    watch_old_namespace,
)
from .migrate import allow_first_start, fast_forward, verify_store_and_timelock
from .node_progress import prove_nodes_stopped
from .results import HandoverBound, VerifiedHandoverResult
from .step_input import StepInput


def rename_read(caller: StepModuleCaller, inputs: StepInput) -> HandoverBound:
    """Take the old namespace's last timestamp as the handover bound (TS), and write it into the record."""
    context = inputs.context
    bound = caller.track_result(HandoverBound(store=timestamp_info(caller, kvs=context.kvs)))
    bound.left = take_final_namespace_timestamp(caller, inputs, inputs.idle)
    highest = fetch_max_timestamp_of_namespaces(caller, context, get_highest_issued_timestamp(context, bound.left))
    require_above_known(inputs.plan, highest, "timelock-behind-backup")
    bound.ts, bound.proofs = str(highest), inputs.idle.proofs
    update_stored_run_state(caller, context, {"numbers": {"fresh": bound.ts}})
    return bound


def rename_read_back(caller: StepModuleCaller, inputs: StepInput) -> VerifiedHandoverResult:
    """Verify that the new namespace is above TS, and the old one has issued nothing since; have nodes permitted."""
    context, result = inputs.context, caller.track_result(VerifiedHandoverResult())
    handover, seen = verify_store_and_timelock(caller, inputs, result)
    result.proofs += prove_nodes_stopped(inputs)
    last = inputs.bound.left
    later = watch_old_namespace(caller, inputs, last, context.outage_context.quiet_wait, inputs.idle.proofs)
    if last and later and later["quiet_from"] != last["quiet_from"]:
        # The watch has begun anew, so the new namespace must pass a later timestamp.
        inputs = replace(inputs, bound=rename_read(caller, replace(inputs, idle=replace(inputs.idle, left=later))))
        fast_forward(caller, inputs)
        return rename_read_back(caller, inputs)
    allow_first_start(caller, inputs, result, seen)
    result.handover = {**handover, "namespace": context.namespace, "ts": inputs.bound.ts}
    result.accepted_unproven = context.accept_unproven if context.outage_context.all_are_down else None
    return result
