# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps by which a service of the first wave is seen to stay up, before the second wave may begin."""

from __future__ import annotations

import time

from ..planning.node_state import NodeState
from ..planning.outputs.steadiness import check_all_serve
from .coordinator import Coordinator
from .step_input import StepInput


def watch(caller: Coordinator, inputs: StepInput) -> None:
    """Wait until the nodes should have served for timelock_steady_seconds."""
    time.sleep(max(0.0, inputs.released.ended + inputs.context.steady_seconds - time.time()))


def steady(caller: Coordinator, inputs: StepInput) -> None:
    """Refuse unless every node serves still, and has not been restarted."""
    states = {node: NodeState(**probe.get("node", {})) for node, probe in zip(inputs.context.nodes, inputs.probed)}
    if wrong := check_all_serve(states, inputs.context.steady_seconds):
        raise wrong
