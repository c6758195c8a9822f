# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which runs are refused for what the store finds of its standbys and subscribers, and which are only told."""

from __future__ import annotations

from dataclasses import asdict

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.fleet import plan_fleet
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.interface import (
    ANY_RUN,
    BOUND_CHANGE,
    THE_STORE,
    WAY_BACK,
    Finding,
)
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets

BEFOREHAND = "a failed start rolls back by itself, so see to this first."
FINDINGS = [
    Finding(ANY_RUN, "Any.", "Do.", "kvs-standby-away"),
    Finding(WAY_BACK, "Back.", "Do.", "kvs-published"),
    Finding(THE_STORE, "Store.", "Do."),
]


@pytest.mark.parametrize(
    ("mode", "direction", "record", "refused", "noted"),
    [
        ("leader", "migrate", None, ["Any."], [f"{BEFOREHAND} Back. Do.", "Store. Do."]),
        ("timelock", "migrate", None, [], ["Store. Do."]),
        ("timelock", "reverse", None, ["Any.", "Back."], ["Store. Do."]),
        ("held", "reverse", fleets.record(), ["Any."], ["Back. Do.", "Store. Do."]),
    ],
)
def test_what_hinders_a_way_back_refuses_only_one_that_can_wait(mode, direction, record, refused, noted):
    nodes = [fleets.node(number, look=fleets.look(number, mode)) for number in (1, 2, 3)]
    store = (fleets.store if mode == "leader" else fleets.invalidated)(
        record=record, replication=[asdict(finding) for finding in FINDINGS]
    )
    timelock = {"refusals": [], "namespaces": [] if mode == "leader" else ["orders"]}
    plan = plan_fleet(nodes, {"orders": store}, timelock, fleets.settings(direction=direction))["services"]["orders"]
    assert [one["found"] for one in plan["refusals"] if one["do"] == "Do."] == refused
    assert [note for note in plan["notes"] if note.endswith(" Do.")] == noted


@pytest.mark.parametrize(("direction", "is_noted"), [("reverse", True), ("rename", False), ("migrate", False)])
def test_what_a_change_of_the_bound_costs_is_noted_only_to_a_run_that_makes_one(direction, is_noted):
    nodes = [fleets.node(number, look=fleets.look(number, "timelock")) for number in (1, 2, 3)]
    store = fleets.invalidated(replication=[asdict(Finding(BOUND_CHANGE, "Reader.", "Do."))])
    settings = fleets.settings(direction=direction, rename_to="sales" if direction == "rename" else None)
    plan = plan_fleet(nodes, {"orders": store}, {"refusals": [], "namespaces": ["orders"]}, settings)
    assert ("Reader. Do." in plan["services"]["orders"]["notes"]) == is_noted
