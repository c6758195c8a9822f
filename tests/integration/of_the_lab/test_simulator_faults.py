# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The TimeLock simulator keeps TimeLock's promises, and its faults, when nodes die or answers are lost."""

from __future__ import annotations

import http.client
import json
import os
import subprocess
import time

import pytest

from lab.timelock.cluster import Cluster
from lab.timelock.probe import ATLAS, BEARER, Connection

pytestmark = pytest.mark.long("lab")

LONG_MAX = 2**63 - 1
NO_ANSWER = (OSError, http.client.HTTPException)


@pytest.fixture
def cluster(tmp_path):
    with Cluster(tmp_path / "timelock", no_quorum_wait=8) as started:
        yield started


def leading(cluster):
    return Connection(cluster.urls[cluster.wake("tom")])


def stored_namespaces(cluster, index):
    headers = {**BEARER, "Content-Type": "application/json"}
    return Connection(cluster.urls[index]).send("POST", "/tl/management/getNamespaces", headers).json


def test_without_a_quorum_a_request_waits_once_and_then_503_comes_at_once(cluster):
    leader = leading(cluster)
    survivor = cluster.leader()
    highest = leader.fresh("orders")
    killed = cluster.lose_quorum()
    assert len(killed) == 2
    assert survivor not in killed
    began = time.monotonic()
    assert leader.fresh("orders") == -503
    assert time.monotonic() - began >= 7.9
    began = time.monotonic()
    assert [leader.fresh("orders"), leader.fresh("never"), leader.fast_forward("orders", 5)] == [-503, -503, 503]
    assert leader.send("GET", "/orders/timestamp-management/ping").status == 503
    assert time.monotonic() - began < 7.9
    redirect = leader.send("POST", "/orders/timestamp/fresh-timestamp", ATLAS)
    assert (redirect.status, redirect.headers["location"] in [cluster.urls[index] for index in killed]) == (308, True)
    assert leader.send("GET", "/leader/ping").body == "true"
    assert sorted(stored_namespaces(cluster, survivor)) == ["orders", "tom"]
    cluster.start_node(killed[0])
    assert leading(cluster).fresh("orders") > highest


def test_a_namespace_near_the_largest_number_is_stuck_until_the_next_leader_or_from_then_on(cluster):
    leader = leading(cluster)
    assert leader.fresh("orders") == 1
    assert leader.fast_forward("orders", LONG_MAX) == 500
    assert leader.fast_forward("orders", 5) == 204
    assert leader.fresh("orders") == -500
    assert leader.send("GET", "/orders/timestamp-management/ping").body == "pong"
    distances = {"last": 1000000, "second": 2000000, "below": 2000001}
    for name, distance in distances.items():
        assert leader.fast_forward(name, LONG_MAX - distance) == 204
        assert leader.fresh(name) == LONG_MAX - distance + 1
    cluster.kill(cluster.leader())
    leader = leading(cluster)
    assert [leader.fresh(name) for name in ("orders", *distances)] == [1000002, -500, -500, LONG_MAX - 1000000]
    assert leader.fast_forward("last", 5) == 204
    assert leader.send("GET", "/last/timestamp-management/ping").body == "pong"


def test_a_dropped_answer_leaves_its_work_done(cluster):
    leader = leading(cluster)
    cluster.drop_answers(cluster.leader(), 2, "fast-forward")
    assert leader.fresh("orders") == 1
    for timestamp in 500, 600:
        with pytest.raises(NO_ANSWER):
            leader.fast_forward("orders", timestamp)
    assert leader.fresh("orders") == 601
    assert leader.fast_forward("orders", 700) == 204
    asked = [(line["status"], line["dropped"]) for line in cluster.requests() if "fast-forward" in line["target"]]
    assert asked == [(204, True), (204, True), (204, False)]


def test_a_process_that_only_has_a_recorded_pid_is_left_alone(cluster):
    bystander = subprocess.Popen(["sleep", "60"])
    path = os.path.join(cluster.folder, "node-0", "process.json")
    recorded = _recorded(cluster, 0)
    try:
        with open(path, "w") as file:
            json.dump({"pid": bystander.pid, "start": recorded["start"] - 1}, file)
        assert not cluster.runs(0)
        cluster.stop()
        assert bystander.poll() is None
    finally:
        bystander.kill()
        bystander.wait()
        with open(path, "w") as file:
            json.dump(recorded, file)


def _recorded(cluster, index):
    with open(os.path.join(cluster.folder, f"node-{index}", "process.json")) as file:
        return json.load(file)
