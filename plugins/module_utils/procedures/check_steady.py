# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps by which a service of the first wave is seen to stay up, before the second wave may begin."""

from __future__ import annotations

import time

from ..planning.node_state import NodeState
from ..planning.outputs.steadiness import check_all_serve
from .coordinator import Coordinator
from .step_input import Given


def watch(caller: Coordinator, given: Given) -> None:
    """Wait until the nodes should have served for timelock_steady_seconds."""
    time.sleep(max(0.0, given.released.ended + given.known.steady_seconds - time.time()))


def steady(caller: Coordinator, given: Given) -> None:
    """Refuse unless every node serves still, and has not been restarted."""
    states = {node: NodeState(**sight.get("node", {})) for node, sight in zip(given.known.nodes, given.sights)}
    if wrong := check_all_serve(states, given.known.steady_seconds):
        raise wrong
