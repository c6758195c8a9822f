# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps in which a namespace rename differs from a migration.

Its handover bound (TS) is the last timestamp of the old namespace.
"""

from __future__ import annotations

from typing import cast

from ..operations.timestamp_info import timestamp_info
from ..timelock.cluster import ClusterSnapshot, require_namespace_idle
from .checks.rollback import require_above_known
from .coordinator import StepModuleCaller, update_stored_run_state
from .leave_namespace import (
    fetch_max_timestamp_of_namespaces,
    get_highest_issued_timestamp,
    query_old_namespace,
    take_final_namespace_timestamp,
)
from .migrate import allow_first_start, verify_store_and_timelock
from .node_progress import prove_nodes_stopped
from .results import HandoverBound, VerifiedHandoverResult
from .step_input import StepInput


def rename_read(caller: StepModuleCaller, inputs: StepInput) -> HandoverBound:
    """Take the old namespace's last timestamp as the handover bound (TS), and write it into the record."""
    context = inputs.context
    bound = caller.track_result(HandoverBound(store=timestamp_info(caller, kvs=context.kvs)))
    bound.left = take_final_namespace_timestamp(caller, context, inputs.idle)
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
    later = query_old_namespace(caller, context)
    require_namespace_idle(cast(ClusterSnapshot, inputs.bound.left), cast(ClusterSnapshot, later))
    allow_first_start(caller, inputs, result, seen)
    result.handover = {**handover, "namespace": context.namespace, "ts": inputs.bound.ts}
    result.accepted_unproven = context.accept_unproven if context.outage_context.all_are_down else None
    return result
