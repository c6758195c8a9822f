# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps that check that a service of the first wave stays up, before the second wave may begin."""

from __future__ import annotations

import time

from ..planning.node_state import NodeState
from ..planning.outputs.steadiness import check_nodes_serve_steadily
from .coordinator import StepModuleCaller
from .step_input import StepInput


def watch(caller: StepModuleCaller, inputs: StepInput) -> None:
    """Sleep until timelock_steady_seconds have passed since the service's last step ended."""
    time.sleep(max(0.0, inputs.released.ended + inputs.context.steady_seconds - time.time()))


def steady(caller: StepModuleCaller, inputs: StepInput) -> None:
    """Refuse unless every node still serves, and none has restarted within timelock_steady_seconds."""
    states = {node: NodeState(**probe.get("node", {})) for node, probe in zip(inputs.context.nodes, inputs.probed)}
    states = {node: state for node, state in states.items() if node not in inputs.plan.broken_nodes}
    if refusal := check_nodes_serve_steadily(states, inputs.context.steady_seconds):
        raise refusal
