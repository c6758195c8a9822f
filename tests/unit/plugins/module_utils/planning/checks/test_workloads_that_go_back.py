# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""When a workload may get its embedded file back, and what releases one that no run holds any more."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning.checks.test_workloads import (
    planned,
    refusals,
    workload,
)


def held(mode="leader", **facts):
    node = workload("held", **facts)
    node["look"]["config"]["shared"]["mode"] = mode
    probe = node["look"]["probe"]
    probe["hold"], probe["process"]["running"] = {"epoch": 3, "since": "2026-01-01T00:00:00Z"}, False
    return node


def take(way_out, node, record):
    stores = {"orders": fleets.store(record=record, sessions=[])}
    plan = fleets.way_out([node], stores, fleets.TIMELOCK, playing=["orders-1"], way_out=way_out)
    return plan["services"]["orders"]


ENDED = fleets.record(nodes=["orders-1"], unfinished=False, holder=None, outcome="put back")


@pytest.mark.parametrize("way_out", ["resume", "abort"])
def test_a_hold_that_a_finished_run_has_left_is_named_and_released(way_out):
    plan = planned(held(), fleets.store(record=ENDED, sessions=[]))
    assert "run earlier, which has ended" in plan["refusals"][0]["found"]
    assert plan["next"]["do"].startswith("resume.yml") and not plan["next"]["refusals"]
    assert take(way_out, held(), ENDED)["todo"] == "put back"


def test_a_hold_that_the_store_knows_nothing_of_is_released_only_on_the_operators_word():
    assert [one["code"] for one in take("resume", held(), None)["refusals"]] == ["kvs-identity"]
    assert take("resume", {**held(), "accept_identity": "nothing was lost"}, None)["todo"] == "put back"


@pytest.mark.parametrize(("replicas", "codes"), [(1, []), (3, ["reverse-multi-node"])])
def test_several_replicas_never_get_a_file_without_a_leader_block_back(replicas, codes):
    plan = take("abort", held("embedded", replicas=replicas), fleets.record(nodes=["orders-1"]))
    assert [one["code"] for one in plan["refusals"]] == codes
    old_file_is_back = workload("embedded", replicas=replicas)
    old_file_is_back["look"]["config"]["shared"]["mode"] = "embedded"
    assert refusals(old_file_is_back, fleets.invalidated(), direction="reverse") == codes


def test_a_rollback_that_the_status_weighs_is_refused_under_an_autoscaler_too():
    node = workload("timelock", config={"leaderless": True}, replicas=1, autoscalers={"hpa/orders": 3})
    assert refusals(node, fleets.invalidated(), direction="reverse") == ["workload-unsupported"]


def test_a_pod_that_still_ends_beside_its_successor_is_an_alarm():
    drifted = planned(workload("embedded", replicas=1, ready=1, ending=["pod/orders-0"]))["drifted"]
    assert [one["code"] for one in drifted] == ["second-timestamp-service"]
