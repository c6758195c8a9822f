# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""No procedure starts embedded nodes that one election does not cover, and the status reports such nodes."""

from __future__ import annotations

import re

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.status import fleet_status
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning.checks.test_workloads import (
    planned,
    refusals,
    workload,
)

ITSELF = {"local_server": "http://${1}:1", "leaders": ["http://${1}:1"], "quorum": 1}
BY_POD_NAME = {"local_server": "http://${1}:1", "leaders": [f"http://orders-{n}:1" for n in range(3)], "quorum": 2}
SCALED = {"replicas": 1, "autoscalers": {"horizontalpodautoscaler/orders": 4}}


def hosts(*states):
    """Nodes whose embedded files each name only the node itself."""
    made = fleets.nodes(*states)
    for node in made:
        node["look"]["config"]["leader_block"] = ITSELF
    return made


def plan(made, store, **settings):
    names = [node["name"] for node in made]
    store = {**store, "sessions": store["sessions"][: len(made)]}
    timelock = {**fleets.TIMELOCK, "namespaces": ["orders"] if store["backup"] else []}
    return fleets.plan(made, store, timelock, playing=names, **settings)


def codes(fleet):
    return fleets.codes(fleet["services"]["orders"])


@pytest.mark.parametrize(("count", "refused"), [(1, []), (2, ["reverse-multi-node"])])
def test_only_one_node_is_rolled_back_to_a_block_that_names_only_itself(count, refused):
    assert codes(plan(hosts(*["timelock"] * count), fleets.invalidated(), direction="reverse")) == refused


def test_a_rollback_that_has_begun_goes_on_with_one_of_them():
    record = fleets.record(nodes=["orders-1", "orders-2"], direction="reverse")
    fleet = plan(hosts("held timelock", "held timelock"), fleets.invalidated(record=record), direction="reverse")
    assert (codes(fleet), list(fleet["services"]["orders"]["nodes_left_out"])) == ([], ["orders-2"])


@pytest.mark.parametrize("second", ["leader", "leader down"])
def test_the_status_does_not_agree_with_two_such_nodes_and_starts_none(second):
    status = fleet_status(plan(hosts("leader", second), fleets.store()))
    row = status["services"]["orders"]
    assert status["alarming"] == ["orders"]
    assert (row["agree"], row["do"], row["start"]) == ("no", "see second-timestamp-service", {})


def test_a_node_that_is_listed_twice_or_has_another_store_is_no_second_election():
    twice, mixed = hosts("leader", "leader"), hosts("leader", "leader")
    for node in twice:
        node["look"]["probe"]["same_file"] = "one file"
    mixed[1]["look"]["config"]["shared"]["kvs"] = {"hosts": ["db"], "database": "users"}
    assert [plan(made, fleets.store())["services"]["orders"]["drifted"] for made in (twice, mixed)] == [[], []]


def test_two_such_nodes_are_migrated_with_a_note_and_are_not_rehearsed():
    service = plan(hosts("leader", "leader"), fleets.store())["services"]["orders"]
    assert service["todo"] == "migrate" and "orders-2" in " ".join(service["notes"])
    assert codes(plan(hosts("leader", "leader"), fleets.store(), rehearsal="whole")) == ["second-timestamp-service"]


@pytest.mark.parametrize(
    ("block", "facts", "forward", "back"),
    [
        (ITSELF, {"replicas": 1}, [], []),
        (ITSELF, {}, ["workload-unsupported"], ["reverse-multi-node"]),
        (ITSELF, SCALED, ["workload-unsupported"], ["workload-unsupported"]),
        (BY_POD_NAME, {}, [], []),
        (BY_POD_NAME, {**SCALED, "replicas": 3}, [], []),
        (BY_POD_NAME, {"replicas": 4}, ["workload-unsupported"], ["reverse-multi-node"]),
    ],
)
def test_a_workload_has_no_more_pods_than_its_election_covers(block, facts, forward, back):
    assert refusals(workload(config={"leader_block": block}, **facts)) == forward
    migrated = workload("timelock", config={"leader_block": block}, **facts)
    assert refusals(migrated, fleets.invalidated(), direction="reverse") == back


def test_a_stateful_set_that_has_grown_is_told_its_size():
    grown = workload("timelock", config={"leader_block": BY_POD_NAME}, replicas=5)
    (refusal,) = planned(grown, fleets.invalidated(), direction="reverse")["refusals"]
    assert re.search(r"orders-1 \D*3\b", refusal["do"])


def test_a_name_that_only_the_pod_knows_is_noted_and_raises_no_alarm(snapshot):
    service = planned(workload(config={"leader_block": BY_POD_NAME}, replicas=3, ready=3))
    assert service["drifted"] == []
    assert fleets.notes(service, "unchecked") == snapshot


def test_pods_that_each_name_themselves_are_an_alarm():
    (alarm,) = planned(workload(config={"leader_block": ITSELF}, ready=3))["drifted"]
    assert alarm["code"] == "second-timestamp-service" and re.search(r"orders-1 \D*1\b", alarm["do"])


@pytest.mark.parametrize(
    ("leaders", "quorum", "is_refused"),
    [
        ([], 0, True),
        (["http://${1}:1", "http://${2}:1"], 0, True),
        ([], 2, False),
        (["http://orders-1:1", "http://orders-2:1"], 0, False),
    ],
    ids=["both hidden", "each entry hidden", "a majority of any list", "a list in full"],
)
def test_a_rollback_is_refused_if_placeholders_may_give_two_leaders(leaders, quorum, is_refused):
    made = fleets.nodes("timelock", "timelock")
    for node in made:
        node["look"]["config"]["leader_block"] = {"local_server": "", "leaders": leaders, "quorum": quorum}
    assert codes(plan(made, fleets.invalidated(), direction="reverse")) == ["reverse-multi-node"] * is_refused
    assert codes(plan(made, fleets.invalidated(), direction="reverse", accept_unproven="both are set")) == []

    failed_migration = fleets.invalidated(record=fleets.record(nodes=["orders-1", "orders-2"]))
    assert codes(plan(made, failed_migration, direction="reverse")) == []
