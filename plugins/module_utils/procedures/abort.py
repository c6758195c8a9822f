# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps with which abort.yml returns a service to its state before an unfinished run.

They decide by the same rules as a run whose stop step has failed.
"""

from __future__ import annotations

from dataclasses import replace

from ..planning.action_plan import REPAIRED, WAS_RESTORED
from ..refusal import Refusal
from ..stores.record import RecordedRunState
from .checks.migration import require_node_success_proofs
from .coordinator import StepModuleCaller, build_ending, release_service_lock
from .failure.decision import RESTORE
from .failure.messages import describe_left
from .failure.recover import decide, list_restore_results, permit_restore
from .node_progress import prove_nodes_stopped
from .permits import record_embedded_ending
from .results import LockReleaseResult, RecoveryDecision, StepFailure
from .step_input import StepInput

_STOP_STEP = "quiet_stop"


def check_restorable(caller: StepModuleCaller, inputs: StepInput) -> RecoveryDecision:
    """Refuse an abort unless the stopped service can get its old configuration back; return the nodes to start."""
    context = inputs.context
    with caller.attribute_to_step(_STOP_STEP):
        prove_nodes_stopped(inputs)
    decision = decide(caller, replace(inputs, failure=StepFailure(step=_STOP_STEP)))
    if decision.way != RESTORE:
        reason = describe_left(decision.way, context.nodes, inputs.offline, []).words
        do = "Start no node by hand. Check the service's status, and do what it says."
        raise Refusal("plan-stale", f"The service has changed since the plan: {reason}.", do)
    return permit_restore(caller, inputs, decision)


def abort_report(caller: StepModuleCaller, inputs: StepInput) -> LockReleaseResult:
    """Finish an abort: require that every node is restored, record that nothing is unfinished, and unlock."""
    context = inputs.context
    with caller.attribute_to_step("go_back"):
        require_node_success_proofs(context.nodes, list_restore_results(inputs))
    if context.procedure.keeps_namespace:
        return release_service_lock(caller, context, {"new_list": None, **build_ending(context, WAS_RESTORED)})
    end: RecordedRunState = {"unfinished": False, "outcome": WAS_RESTORED}
    if inputs.plan.repair_action:
        end.update(build_ending(context, REPAIRED))
    if not context.procedure.starts_embedded:
        return release_service_lock(caller, context, end)
    if context.accept_identity:
        end["identity"] = inputs.plan.identity  # Otherwise the next start would need the operator's word again.
    return record_embedded_ending(caller, inputs, end)
