# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The advice for a node that has no embedded file, where the simulator has no such node: workloads, and odd blocks."""

from __future__ import annotations

import re

import pytest
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning.checks.test_election_checks import (
    plan,
)
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning.checks.test_workloads import (
    planned,
    workload,
)

URLS = [f"http://orders-{number}:1" for number in (1, 2, 3)]
LOCAL = [f"http://localhost:{port}" for port in (1, 2, 3)]


def block(local_server, leaders):
    return {"local_server": local_server, "leaders": leaders, "quorum": 2}


def roll_back(made):
    return plan(made, fleets.invalidated(), direction="reverse")["services"]["orders"]


def two_and_a_new_one(first, second):
    made = fleets.nodes("timelock", "timelock", "timelock")
    made[0]["look"]["config"].update(leader_block=first, quorum=2)
    made[1]["look"]["config"].update(leader_block=second, quorum=2)
    made[2]["look"]["config"]["former"] = False
    return made


@pytest.mark.parametrize(
    ("first", "second"),
    [
        (block(URLS[0], URLS), block(URLS[1], URLS)),
        (block(LOCAL[0], LOCAL), block(LOCAL[1], LOCAL)),
        (block("${1}", URLS), block("${1}", URLS)),
    ],
    ids=["plain", "on one machine", "placeholder"],
)
def test_a_file_is_copied_only_on_the_condition_that_the_node_has_a_place_of_its_own(first, second, snapshot):
    advice = roll_back(two_and_a_new_one(first, second))["nodes_left_out"]["orders-3"]["do"]
    assert advice == snapshot


@pytest.mark.parametrize(
    ("first", "second"),
    [
        (block(URLS[0], URLS[:2]), block(URLS[1], URLS[:2])),
        (block(LOCAL[0], [LOCAL[0], *URLS[1:]]), block(LOCAL[0], [URLS[0], LOCAL[0], URLS[2]])),
        (block(LOCAL[0], [LOCAL[0], *URLS[1:]]), block(URLS[1], [LOCAL[0], *URLS[1:]])),
    ],
    ids=["no place", "each calls itself localhost", "one is localhost to all"],
)
def test_no_file_is_copied_whose_leader_block_would_not_fit_the_node(first, second, snapshot):
    advice = roll_back(two_and_a_new_one(first, second))["nodes_left_out"]["orders-3"]["do"]
    assert advice == snapshot


def as_workloads(made):
    for number, node in enumerate(made, 1):
        facts = workload(name=f"deployment/orders-{number}", replicas=1, addresses=[[f"10.0.0.{number}"]])
        node["look"]["probe"]["workload"] = facts["look"]["probe"]["workload"]
    return made


def test_a_workload_that_a_rollback_leaves_held_is_deleted_and_the_others_then_roll_back(snapshot):
    made = as_workloads(two_and_a_new_one(block(URLS[0], URLS[:2]), block(URLS[1], URLS[:2])))
    before = roll_back(made)
    advice = before["nodes_left_out"]["orders-3"]["do"]
    assert before["nodes_staying_down"] == ["orders-3"] and ".timelock-held" not in advice
    assert advice == snapshot
    after = roll_back(made[:2])
    assert (after["todo"], after["nodes"], after["nodes_staying_down"]) == ("reverse", ["orders-1", "orders-2"], [])


def test_of_workloads_that_are_too_few_with_a_former_file_one_without_it_is_kept_and_rolls_back(snapshot):
    made = as_workloads(two_and_a_new_one(block(URLS[0], URLS), block(URLS[1], URLS)))
    made[0]["look"]["config"].update(former=False, leader_block=None, quorum=1)
    [advice] = {refusal["do"] for refusal in roll_back(made)["refusals"]}
    assert advice == snapshot
    after = roll_back([node for node in made if node["name"] in advice])
    assert (after["todo"], after["nodes"], after["nodes_staying_down"]) == ("reverse", ["orders-1"], [])


def test_a_workload_that_was_created_on_timelock_is_scaled_as_told_and_rolls_back():
    def roll_back_with(replicas):
        node = workload("timelock", config={"former": False}, replicas=replicas)
        return planned(node, fleets.invalidated(), direction="reverse")

    [refusal] = roll_back_with(3)["refusals"]
    told = int(re.search(r"orders-1 \D*(\d+)", refusal["do"])[1])
    assert roll_back_with(told)["todo"] == "reverse"


def test_an_abort_leaves_no_held_workload_down():
    held = as_workloads(fleets.nodes("held"))
    store = fleets.store(record=fleets.record(nodes=["orders-1"]))
    fleet = fleets.way_out(held, {"orders": store}, fleets.TIMELOCK, way_out="abort", playing=["orders-1"])
    service = fleet["services"]["orders"]
    assert (service["todo"], service["nodes_staying_down"]) == ("put back", [])


@pytest.mark.parametrize("place", range(4))
def test_a_node_that_leads_itself_is_the_one_to_leave_wherever_the_inventory_lists_it(place, snapshot):
    made = fleets.of_modes(*["timelock"] * 4)
    lone = made[place]
    own = f"http://{lone['name']}:1"
    lone["look"]["config"].update(leader_block={"local_server": own, "leaders": [own], "quorum": 1}, quorum=1)
    urls = [f"http://{node['name']}.example.org:1" for node in made if node is not lone]
    for node, url in zip((node for node in made if node is not lone), urls, strict=True):
        node["look"]["config"].update(leader_block=block(url, urls), quorum=2)
    [advice] = [refusal["do"] for refusal in roll_back(made)["refusals"] if refusal["code"] == "reverse-multi-node"]
    assert re.search(r"orders-\d", advice)[0] == lone["name"] and advice == snapshot


@pytest.mark.parametrize(("quorum", "down"), [(2, [3]), (0, [3]), (3, [1, 2, 3])])
def test_nodes_that_would_start_are_said_to_stay_down_only_if_they_are_known_to_be_too_few(quorum, down):
    made = fleets.nodes("held", "held", "held")
    for node, was_running in zip(made, (True, True, False), strict=True):
        node["look"]["config"]["quorum"] = quorum
        node["look"]["probe"]["hold"]["was_running"] = was_running
    stores = {"orders": fleets.store(record=fleets.record(), sessions=[])}
    service = fleets.way_out(made, stores, fleets.TIMELOCK, way_out="abort")["services"]["orders"]
    assert service["nodes_staying_down"] == [f"orders-{number}" for number in down]


@pytest.mark.parametrize("status", [404, 503])
def test_a_node_that_may_serve_with_the_votes_of_unlisted_ones_is_not_told_to_elect_alone(status, snapshot):
    made = fleets.nodes("leader")
    made[0]["look"]["config"]["quorum"] = 2
    made[0]["look"]["probe"]["health"] = {"ok": False, "detail": "It fails.", "status": status}
    made[0]["look"]["probe"]["process"]["listening_anywhere"] = True
    refusals = fleets.orders(made, playing=["orders-1"])["refusals"]
    assert {refusal["code"]: refusal["do"] for refusal in refusals} == snapshot


def test_a_workload_with_too_few_pods_for_an_election_is_migrated_once_the_missing_ones_are_deployed(snapshot):
    def migrate_with(replicas):
        node = workload(config={"quorum": 2}, replicas=replicas, ready=replicas if replicas > 1 else 0)
        node["look"]["config"]["shared"]["leader_count"] = 3
        node["look"]["probe"]["health"] = {"ok": replicas > 1, "detail": "no quorum"}
        return planned(node)

    assert {refusal["code"]: refusal["do"] for refusal in migrate_with(1)["refusals"]} == snapshot
    assert migrate_with(3)["todo"] == "migrate"
