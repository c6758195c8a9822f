# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What plan and status say of a store that a rollback has closed, and of its invalidation by somebody else."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.status import fleet_status
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets

ROLLED_BACK = fleets.record(
    holder=None, unfinished=False, direction="reverse", outcome="reversed", numbers={"bound": "1000", "fresh": "900"}
)
SINCE = [{}, {"direction": "migrate", "outcome": "rehearsed"}, {"direction": "migrate", "outcome": "put back"}]
EMBEDDED = ["leader"] * 3


def planned(nodes, store, **asked):
    fleet = fleets.plan(nodes, store, fleets.LISTED, **asked)
    return fleet["services"]["orders"], fleet_status(fleet)["services"]["orders"]


def closed(**on_record):
    return fleets.store(guarded=True, record={**ROLLED_BACK, **on_record})


@pytest.mark.parametrize("since", SINCE)
@pytest.mark.parametrize(("asked", "todo"), [({}, "migrate"), ({"rehearsal": "whole"}, "rehearse")])
def test_a_closed_store_is_accepted_with_a_note(since, asked, todo):
    plan, status = planned(fleets.nodes(*EMBEDDED), closed(**since), **asked)
    assert (plan["todo"], status["state"], status["agree"]) == (todo, "embedded", "yes")
    assert "last_allocated column still exists" in " ".join(plan["notes"])


@pytest.mark.parametrize(("way_out", "todo"), [("resume", "migrate"), ("abort", "put back")])
def test_an_unfinished_migration_of_a_closed_store_has_both_ways_out(way_out, todo):
    store = closed(unfinished=True, direction="migrate")
    del store["sessions"][0]  # That of the held node.
    fleet = fleets.way_out(fleets.nodes("held", "leader", "leader"), {"orders": store}, fleets.LISTED, way_out=way_out)
    assert fleet["services"]["orders"]["todo"] == todo


@pytest.mark.parametrize(
    "on_record",
    [
        {"outcome": "migrated"},
        {"outcome": "migrated", "unfinished": True},
        {"outcome": None, "unfinished": True, "numbers": {"bound": "1000"}},
    ],
)
def test_a_rollback_by_hand_that_has_left_the_backup_is_refused(on_record):
    _plan, status = planned(fleets.nodes(*EMBEDDED), closed(direction="migrate", **on_record))
    assert "bound-ambiguous" in status["codes"]


@pytest.mark.parametrize(
    ("node", "version"),
    [("timelock down seen", "0.905.0"), ("timelock", "0.905.0"), ("timelock down seen", "0.253.1")],
)
def test_a_file_for_timelock_alarms_and_is_called_harmless_only_if_its_start_fails(node, version, snapshot):
    nodes = fleets.nodes("leader", "leader", node)
    for member in nodes:
        member["look"]["config"]["version"] = version
    plan, status = planned(nodes, closed())
    assert status["alarming"] and status["first"]["code"] == "config-mixed-active"
    assert status["first"]["do"] == snapshot
    assert ("0.253.2" in " ".join(plan["notes"])) == (version == "0.253.1")


@pytest.mark.parametrize("source", ["held", "timelock:orders"])
def test_during_a_migration_it_is_called_harmless_unless_the_run_has_let_a_node_start_there(source, snapshot):
    sides = {"nodes": {"orders-1": "held", "orders-2": "held", "orders-3": source}, "epoch": 3, "timeline": 1}
    store = closed(unfinished=True, direction="migrate", sides=sides)
    plan, _status = planned(fleets.nodes("held", "held", "timelock down seen"), store)
    assert {refusal["code"]: refusal["do"] for refusal in plan["refusals"]} == snapshot


@pytest.mark.parametrize("since", SINCE)
def test_an_invalidation_after_a_rollback_alarms_and_refuses_no_further_rollback(since):
    nodes, store = fleets.nodes(*["timelock"] * 3), fleets.invalidated(record={**ROLLED_BACK, **since})
    _plan, status = planned(nodes, store)
    assert (status["alarming"], status["do"]) == (True, "see invalidated-after-rollback")
    assert planned(nodes, store, direction="reverse")[0]["todo"] == "reverse"


@pytest.mark.parametrize("since", [{"outcome": "migrated"}, {"direction": "migrate", "unfinished": True}])
def test_one_that_is_on_record_does_not(since):
    _plan, status = planned(fleets.nodes(*["timelock"] * 3), fleets.invalidated(record={**ROLLED_BACK, **since}))
    assert not status["alarming"]


@pytest.mark.parametrize("node", ["timelock", "timelock down seen"])
@pytest.mark.parametrize("obeyed", [3, 4])
def test_embedded_files_are_not_advised_if_the_closed_store_is_from_before_a_migration(node, obeyed, snapshot):
    nodes = fleets.nodes(*[node] * 3)
    for member in nodes:
        member["look"]["probe"]["epoch"] = {"service": "orders", "run_id": "earlier", "epoch": obeyed}
    plan, _status = planned(nodes, closed())
    assert plan["notes"] == snapshot
