# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Shows in the simulator that the gate refuses a command by itself, when the plan does not."""

from __future__ import annotations

import copy
from collections.abc import Callable

from histories.controller import CLOCK
from histories.simulation import Simulation
from histories.world import World


def list_refusals_of_gate(simulation: Simulation, command: str, is_untouched: Callable[[World], bool]) -> set[str]:
    """Have several hostile planners run the ``command``, each on a copy. Return the steps' refusals."""
    codes = set()
    for seed in range(1, 7):
        sabotaged = copy.deepcopy(simulation)
        sabotaged.history = sabotaged.history._replace(is_hostile=True)
        sabotaged.type(command, sabotage=seed)
        assert is_untouched(sabotaged.world), sabotaged.story
        if failure := CLOCK.run.hostvars[CLOCK.run.nodes[0]].get("timelock_failure"):
            codes.add(failure["code"])
    return codes
