# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps with which abort.yml restores a service. They decide as a run does whose stop has failed."""

from __future__ import annotations

from dataclasses import replace

from ..planning.course import WAS_PUT_BACK
from ..refusal import Refusal
from .checks.migration import proofs_of_nodes
from .coordinator import Coordinator, release, update_record
from .failure.decision import RESTORE
from .failure.messages import describe_left
from .failure.recover import decide
from .results import Decision, Failure, Released
from .standing import prove_gone, sides_to_record
from .step_input import StepInput

_STOP = "quiet_stop"


def check_restorable(caller: Coordinator, inputs: StepInput) -> Decision:
    """Require that the held nodes are gone, and that the service can be restored. Name the ``nodes`` to start."""
    context = inputs.context
    with caller.as_part_of(_STOP):
        prove_gone(inputs)
    decision = decide(caller, replace(inputs, failure=Failure(step=_STOP)))
    if decision.way != RESTORE:
        why = describe_left(decision.way, context.nodes, inputs.offline, []).words
        raise Refusal("plan-stale", f"The service is not as it was planned: {why}.", "See what its status is now.")
    if not context.procedure.keeps_namespace:
        update_record(caller, context, sides_to_record(inputs, decision.nodes, context.origin))
    return decision


def abort_report(caller: Coordinator, inputs: StepInput) -> Released:
    """Require that every node is restored, then record that nothing is unfinished and release the lock."""
    context = inputs.context
    with caller.as_part_of("go_back"):
        proofs_of_nodes(context.nodes, inputs.put_back)
    if context.procedure.keeps_namespace:
        return release(caller, context, {"new_list": None})
    return release(caller, context, {"unfinished": False, "outcome": WAS_PUT_BACK})
