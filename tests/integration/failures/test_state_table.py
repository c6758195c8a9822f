# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The table of states against commands in docs/architecture.md, checked cell by cell in the simulator."""

from __future__ import annotations

import pickle
import re
from pathlib import Path

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.service_plan import ServicePlan
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.service_state import ServiceState

from histories.controller import simulating
from histories.history import Command, Event, History
from histories.known import MIGRATE, RENAME, THREE, killed
from histories.simulation import VOUCHING, Simulation
from histories.world import SERVICE

PAGE = Path(__file__).parents[3] / "docs/architecture.md"

_NODE_HAS_OLD_FILE = [MIGRATE, Event("deploy_embedded", THREE)]
HISTORIES = {
    ServiceState.EMBEDDED: [],
    ServiceState.LEFT_HELD: [
        killed("migrate.yml", "read"),
        Event("die", THREE),
        Command(f"abort.yml -e timelock_confirmed_down={THREE}"),
        Event("come_back", THREE),
    ],
    ServiceState.MIGRATING: [killed("migrate.yml", "read")],
    ServiceState.HANDING_OVER: [killed("migrate.yml", "read_back")],
    ServiceState.JOINING: [*_NODE_HAS_OLD_FILE, killed("migrate.yml", "read")],
    ServiceState.ROLLING_BACK: [MIGRATE, killed("reverse.yml", "reverse_configure")],
    ServiceState.RENAMING: [MIGRATE, killed(RENAME, "rename_read")],
    ServiceState.NEEDS_REPAIR: [Event("invalidate_by_hand")],
    ServiceState.PARTLY_MIGRATED: _NODE_HAS_OLD_FILE,
    ServiceState.MIGRATED: [MIGRATE],
    ServiceState.UNCLEAR: [Event("die", f"{SERVICE}-{number}") for number in (1, 2, 3)],
}
"""What brings a service into each state."""
CELLS = {"refused": "refused", "nothing": "nothing", "left alone": "nothing"}
"""The cell for each ``todo`` of a plan that does not act."""


def read_table():
    """Return the page's cells by state and command."""
    [table] = re.findall(r"(?m)^\| `ServiceState` .*\n(?:\|.*\n)*", PAGE.read_text(encoding="utf-8"))
    lines = [line.strip("|").split("|") for line in table.splitlines()]
    header, _rule, *rows = [[cell.strip(" `") for cell in line] for line in lines]
    return {row[0]: dict(zip(header[2:], row[2:], strict=True)) for row in rows}


def test_the_table_has_a_row_for_each_state_and_a_column_for_each_command():
    commands = ["migrate", "rehearse", "resume", "abort", "reverse", "rename_namespace", "server_list", "repair"]
    assert {name: list(row) for name, row in read_table().items()} == {state.name: commands for state in ServiceState}


@pytest.mark.parametrize("state", ServiceState, ids=lambda state: state.name)
def test_each_command_does_in_a_state_what_the_table_says(state):
    row, found = read_table()[state.name], {}
    with simulating():
        simulation = Simulation(History(()))
        simulation.replay(HISTORIES[state])
        saved = pickle.dumps(simulation)
        for command in row:
            simulation = pickle.loads(saved)
            text = RENAME if command == "rename_namespace" else f"{command}.yml"
            simulation.type(text + VOUCHING if state is ServiceState.NEEDS_REPAIR else text)
            plan = simulation.screen.plan
            assert ServicePlan.from_result(plan).state == state, command
            found[command] = CELLS.get(plan["todo"], "acts")
    assert found == row
