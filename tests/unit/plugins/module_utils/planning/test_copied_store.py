# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the plan and the status say of a store that was restored from a backup of another one."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.status import fleet_status
from ansible_collections.atlasdb.timelock.plugins.module_utils.run.journal import CHANGED, EFFECTS
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets

EMBEDDED, ON_TIMELOCK = ("leader",) * 3, ("timelock",) * 3
PUNCHED = [{"source": "punch table", "number": 7_000_000}]
KEYSPACE = {"type": "cassandra", "keyspace": "orders", "table": "_timestamp", "table_id": "1", "host_ids": ["a"]}
OTHER_CLUSTER = {**fleets.IDENTITY, "system_identifier": "8"}
OWN_NAMES = {"service": "orders", "nodes": ["orders-1", "orders-2", "orders-3"]}


def original(**more) -> dict:
    """The record of the migrated service shop."""
    ended = {
        "service": "shop", "nodes": ["shop-1"], "namespace": "live", "identity": OTHER_CLUSTER, "unfinished": False,
        "holder": None, "released": {"run_id": "theirs", "epoch": 3}, "outcome": "migrated",
        "numbers": {"bound": "2000000", "fresh": "2000005"},
    }  # fmt: skip
    return fleets.record(**{**ended, **more})


def planned(nodes: list, store: dict, timelock: dict = fleets.TIMELOCK, **asked) -> tuple[dict, dict, str]:
    """The service's plan, its status, and the screen."""
    plan = fleets.plan(fleets.telling(nodes, asked), store, timelock, **asked)
    status = fleet_status(plan)
    return plan["services"]["orders"], status["services"]["orders"], "\n".join(status["lines"])


COPIES = {
    "another database": {"identity": {**fleets.IDENTITY, "database": "shop"}},
    "another cluster": {},
    "another installation": OWN_NAMES,
    "physical": {"identity": fleets.IDENTITY},
    "physical, of the same name": {"identity": fleets.IDENTITY, "service": "orders"},
    "during a run": {"unfinished": True, "holder": fleets.record()["holder"]},
}


@pytest.mark.parametrize("more", COPIES.values(), ids=COPIES)
def test_a_copy_of_a_migrated_store_is_named_and_no_advice_comes_from_its_record(more, snapshot):
    store, found = fleets.invalidated(record=original(**more), corroboration=PUNCHED), set()
    for states in (EMBEDDED, ("leader down",) * 3, ON_TIMELOCK):
        _plan, status, screen = planned(fleets.nodes(*states), store)
        assert (status["codes"], status["do"], status["alarming"]) == (["store-copied"], "see store-copied", True)
        assert not (status["then"] or status["otherwise"] or status["start"]) and status["last_run"] == "none"
        assert "7000000" in screen and "shop-1" not in screen
        found.add(status["first"]["found"])
    assert sorted(found) == snapshot


@pytest.mark.parametrize("states", [EMBEDDED, ("leader down",) * 3, ON_TIMELOCK], ids=lambda states: states[0])
def test_the_source_that_the_nodes_of_a_copy_use_is_to_be_raised(states, snapshot):
    store = fleets.invalidated(record=original(), corroboration=PUNCHED)
    assert planned(fleets.nodes(*states), store)[2].splitlines()[2:] == snapshot


@pytest.mark.parametrize("way_out", ["resume", "abort"])
def test_the_originals_unfinished_run_is_neither_finished_nor_undone_on_the_copy(way_out):
    stores = {"orders": fleets.store(record=original(unfinished=True, numbers={}))}
    plan = fleets.way_out(fleets.nodes(*EMBEDDED), stores, fleets.TIMELOCK, way_out=way_out)
    assert plan["refused"] and fleets.codes(plan["services"]["orders"]) == ["store-copied"]


def test_a_copy_in_another_cassandra_cluster_gets_the_statement_for_its_keyspace(snapshot):
    store = fleets.invalidated(identity=KEYSPACE, record=original(identity={**KEYSPACE, "host_ids": ["b"]}))
    _plan, status, screen = planned(fleets.nodes(*EMBEDDED), store)
    assert status["first"]["found"] == snapshot
    assert """DELETE FROM atlasdb_timelock."orders" WHERE bound = 'orders._timestamp';""" in screen


@pytest.mark.parametrize("more", [{}, OWN_NAMES])
def test_a_copy_of_a_rehearsed_store_is_not_rehearsed_and_may_be_migrated(more, snapshot):
    timings = {"at": "2026-01-01T00:00:00Z", "run_id": "theirs", "restart_seconds": 1, "outage_seconds": 1}
    record = original(outcome="rehearsed", rehearsed=timings, namespace=None, servers=[], numbers={}, **more)
    plan, status, screen = planned(fleets.nodes(*EMBEDDED), fleets.store(record=record))
    assert (plan["todo"], plan["rehearsed"], status["alarming"]) == ("migrate", None, False)
    assert plan["notes"] == snapshot and status["last_run"] == "none" and "shop-1" not in screen


@pytest.mark.parametrize(
    "store", [fleets.invalidated(corroboration=PUNCHED), fleets.invalidated(), fleets.store(guarded=True)]
)
def test_a_copy_without_the_record_blames_neither_timelock_nor_a_person(store, snapshot):
    plan, _status, screen = planned(fleets.nodes(*("leader down",) * 3), store)
    assert "'The store is a copy'" in screen
    assert [one["msg"] for one in plan["refusals"] if one["code"] != "node-unhealthy-before"] == snapshot


@pytest.mark.parametrize("state", ["leader", "leader down"])
def test_no_advice_to_repair_a_store_without_record_and_punches_comes_before_the_warning_of_a_copy(state):
    screen = planned(fleets.nodes(*(state,) * 3), fleets.invalidated())[2]
    assert -1 < screen.find("'The store is a copy'") < screen.find("repair"), screen


def test_a_service_that_has_moved_to_another_cluster_and_to_new_nodes_stays_migrated(snapshot):
    store = fleets.invalidated(record=original(service="orders", namespace="orders"))
    plan, status, _screen = planned(fleets.nodes(*ON_TIMELOCK), store, fleets.LISTED)
    assert (status["state"], status["codes"]) == ("migrated", []) and plan["notes"] == snapshot


@pytest.mark.parametrize("obeyed", [{"run_id": "theirs", "epoch": 3}, {"run_id": "later", "epoch": 4}])
def test_a_backup_of_the_services_own_store_keeps_its_record(obeyed):
    nodes = fleets.nodes(*EMBEDDED)
    nodes[0]["look"]["probe"]["epoch"] = {"service": "orders", **obeyed}
    plan, status, _screen = planned(nodes, fleets.invalidated(record=original(namespace="orders", **OWN_NAMES)))
    assert plan["record"] and "store-copied" not in status["codes"]


def test_an_inventory_with_the_wrong_timelock_makes_no_copy_of_a_service_on_new_nodes():
    store = fleets.invalidated(record=original(service="orders", namespace="orders", identity=fleets.IDENTITY))
    assert "store-copied" not in planned(fleets.nodes(*ON_TIMELOCK), store, servers=["https://other:8421"])[2]


@pytest.mark.parametrize("was_stopped", [True, False])
def test_a_namesake_with_runs_of_its_own_is_not_the_node_that_the_recorded_run_has_stopped(was_stopped):
    nodes = fleets.nodes(*ON_TIMELOCK)
    nodes[0]["look"]["probe"]["epoch"] = {"service": "orders", "run_id": "ours", "epoch": 1}
    journal = [{"node": "orders-1", "effect": EFFECTS["node_offline"], "came": CHANGED}] * was_stopped
    status = planned(nodes, fleets.invalidated(record=original(journal=journal, **OWN_NAMES)), fleets.LISTED)[1]
    assert ("store-copied" in status["codes"]) == was_stopped


def test_a_store_that_two_services_of_the_inventory_share_is_no_copy():
    stores = dict.fromkeys(("orders", "shop"), fleets.invalidated(record=original(identity=fleets.IDENTITY)))
    plan = fleets.plan([*fleets.nodes(*EMBEDDED), fleets.node(4, "shop")], stores)
    assert "inventory-namespace-shared" in fleets.codes(plan["services"]["orders"])


def test_a_renamed_node_with_a_wrong_namespace_makes_no_copy():
    sides = {"voters": {"shop-1": {"machine": "10.0.0.1"}}}
    store = fleets.invalidated(record=original(service="orders", identity=fleets.IDENTITY, sides=sides))
    assert "config-other-timelock" in planned(fleets.nodes(*ON_TIMELOCK), store)[1]["codes"]


def test_a_failover_makes_no_copy(snapshot):
    record = original(namespace="orders", identity={**fleets.IDENTITY, "timeline": 2}, **OWN_NAMES)
    plan, status, _screen = planned(fleets.nodes(*ON_TIMELOCK), fleets.invalidated(record=record), fleets.LISTED)
    assert "store-copied" not in status["codes"] and plan["notes"] == snapshot


def test_the_operator_can_say_that_the_record_is_the_services_own_but_must_adopt_its_namespace():
    store = fleets.invalidated(record=original(namespace="orders", **OWN_NAMES))
    plan, _status, screen = planned(fleets.nodes(*EMBEDDED), store, fleets.LISTED, accept_identity="all was rebuilt")
    assert fleets.codes(plan) == ["timelock-namespace-used"] and "timelock_adopt_namespace" in screen

    adopting = [{**node, "adopt_namespace": True} for node in fleets.nodes(*EMBEDDED)]
    plan, _status, _screen = planned(adopting, store, fleets.LISTED, accept_identity="all was rebuilt")
    assert plan["todo"] == "migrate" and any("all was rebuilt" in note for note in fleets.notes(plan, "accepted"))


def test_a_copy_is_not_renamed_to_a_former_namespace_of_its_original():
    store = fleets.invalidated(record=original(namespace="orders", renamed_from="shop", **OWN_NAMES))
    timelock = {"refusals": [], "namespaces": ["orders", "shop"], "fresh": {"orders": 3_000_000}}
    asked = {"direction": "rename", "rename_to": "shop", "accept_identity": "it has every commit"}
    assert "timelock-namespace-used" in fleets.codes(planned(fleets.nodes(*ON_TIMELOCK), store, timelock, **asked)[0])
