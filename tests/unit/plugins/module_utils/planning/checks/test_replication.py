# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which runs are refused for what the store finds of its standbys and subscribers, and which are only told."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.findings import NOTE, UNCHECKED, Finding
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.service_plan import ServicePlan
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.interface import (
    ANY_RUN,
    BOUND_CHANGE,
    SPLIT_SCHEMA,
    THE_STORE,
    WAY_BACK,
)
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets

FINDINGS = [
    Finding("kvs-standby-away", "Any.", "Do.", concerns=ANY_RUN),
    Finding("kvs-published", "Back.", "Do.", concerns=WAY_BACK),
    Finding("", "Store.", "Do.", NOTE, THE_STORE),
]


@pytest.mark.parametrize(
    ("mode", "direction", "record", "refused"),
    [
        ("leader", "migrate", None, ["Any."]),
        ("timelock", "migrate", None, []),
        ("timelock", "reverse", None, ["Any.", "Back."]),
        ("held", "reverse", fleets.record(), ["Any."]),
    ],
)
def test_what_hinders_a_way_back_refuses_only_one_that_can_wait(mode, direction, record, refused, snapshot):
    nodes = fleets.three(mode)
    store = (fleets.store if mode == "leader" else fleets.invalidated)(
        record=record, replication=[finding.as_replication_entry() for finding in FINDINGS]
    )
    timelock = {"refusals": [], "namespaces": [] if mode == "leader" else ["orders"]}
    plan = fleets.orders(nodes, store, timelock, direction=direction)
    assert [one["found"] for one in plan["refusals"] if one["do"] == "Do."] == refused
    assert [note for note in plan["notes"] if note.endswith(" Do.")] == snapshot


@pytest.mark.parametrize(("direction", "is_noted"), [("reverse", True), ("rename", False), ("migrate", False)])
def test_what_a_change_of_the_bound_costs_is_noted_only_to_a_run_that_makes_one(direction, is_noted):
    store = fleets.invalidated(replication=[Finding("", "Reader.", "Do.", NOTE, BOUND_CHANGE).as_replication_entry()])
    asked = {"direction": direction, "rename_to": "sales" if direction == "rename" else None}
    plan = fleets.orders(fleets.three("timelock"), store, fleets.LISTED, **asked)
    assert ("Reader. Do." in plan["notes"]) == is_noted


def test_what_the_store_could_not_check_is_unchecked_in_the_plan_too():
    store = fleets.store(replication=[Finding("", "Hidden.", "Do.", UNCHECKED, ANY_RUN).as_replication_entry()])
    plan = fleets.orders(found=store)
    assert Finding("", "Hidden. Do.", kind=UNCHECKED) in ServicePlan.from_result(plan).notes_as_findings


@pytest.mark.parametrize(
    ("state", "direction", "record", "is_refused"),
    [
        ("leader", "migrate", None, True),
        ("timelock", "reverse", None, True),
        ("timelock down seen", "reverse", None, False),
        ("held", "migrate", fleets.record(), False),
    ],
)
def test_a_split_schema_refuses_no_run_that_brings_a_service_back(state, direction, record, is_refused):
    split = Finding("kvs-rejected", "Split.", "Do.", NOTE, SPLIT_SCHEMA).as_replication_entry()
    store = (fleets.store if state == "leader" else fleets.invalidated)(record=record, replication=[split])
    plan = fleets.orders(fleets.nodes(state, state, state), store, fleets.LISTED, direction=direction)
    assert ("kvs-rejected" in fleets.codes(plan), "Split. Do." in plan["notes"]) == (is_refused, not is_refused)
