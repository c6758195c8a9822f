# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The last steps of a rehearsal: restart the nodes with their old configuration, and record the timings."""

from __future__ import annotations

import time
from collections.abc import Sequence

from ..operations.timestamp_restore import timestamp_restore
from ..planning.action_plan import REHEARSED, ROLLING
from ..refusal import Refusal
from ..run.operation import Result
from ..stores.record import RecordedRunState
from .arguments import get_seconds_served_after_stop
from .checks.migration import require_node_success_proofs
from .coordinator import StepModuleCaller, get_outage_seconds, prove_service_offline
from .failure.decision import RESTORE
from .failure.recover import permit_restore
from .permits import record_embedded_ending
from .results import LockReleaseResult, RecoveryDecision
from .rolling import require_all_restarted
from .step_input import StepInput


def as_before(caller: StepModuleCaller, inputs: StepInput) -> RecoveryDecision:
    """Verify that no held node could start, and close the store if asked; return the nodes that may restart."""
    nodes = list(inputs.context.nodes)
    with caller.attribute_to_step("try_hold"):
        require_node_success_proofs(nodes, inputs.tried)
    if inputs.plan.closes_store and not inputs.bound.store["guarded"]:
        timestamp_restore(
            caller, kvs=inputs.context.kvs, at_least=inputs.bound.ts_above, raise_only=True, guarded=True, nodes=nodes,
            offline_proofs=prove_service_offline(caller, inputs), accept_unproven=inputs.context.accept_unproven,
            max_proof_age=inputs.context.max_proof_age,
        )  # fmt: skip
    return permit_restore(caller, inputs, RecoveryDecision(nodes, way=RESTORE))


def rehearsal_report(caller: StepModuleCaller, inputs: StepInput) -> LockReleaseResult:
    """Finish a rehearsal: require that every node serves again, record the timings, and release the lock."""
    context, rolling = inputs.context, inputs.plan.rehearsal == ROLLING
    if rolling:
        require_all_restarted(caller, inputs)
    else:
        with caller.attribute_to_step("start_as_before"):
            require_node_success_proofs(context.nodes, inputs.put_back)
    _require_config_not_rewritten(context.nodes, inputs.put_back)
    end: RecordedRunState = {"unfinished": False, "outcome": REHEARSED, "rehearsal": None}
    if len(inputs.plan.nodes_to_stop) == len(context.nodes):
        stop_seconds = _get_longest_task_seconds(inputs.offline) - get_seconds_served_after_stop(inputs.offline)
        end["rehearsed"] = {
            "at": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime()),
            "run_id": context.run_id,
            "restart_seconds": round(stop_seconds + _get_longest_task_seconds(inputs.put_back), 1),
            # A migration does not try the hold.
            "outage_seconds": None
            if rolling
            else round(get_outage_seconds(context) - _get_longest_task_seconds(inputs.tried), 1),
        }
    return record_embedded_ending(caller, inputs, end)


def _require_config_not_rewritten(nodes: Sequence[str], starts: Sequence[Result]) -> None:
    """Refuse if the start of a node has rewritten its configuration file.

    A start that writes the old file again does no harm today, but would undo the file for TimeLock.
    """
    found = [
        f"The start of {node} has rewritten {file['path']}, so it would not start with the file that a run gives it."
        for node, start in zip(nodes, starts)
        for file in start.get("rewritten") or []
    ]
    if found:
        raise Refusal("config-rewritten", " ".join(found))


def _get_longest_task_seconds(results: Sequence[Result]) -> float:
    return max(float(result["seconds"]) for result in results)
