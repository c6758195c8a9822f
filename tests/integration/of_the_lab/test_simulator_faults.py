# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The TimeLock simulator keeps TimeLock's promises, and its faults, when nodes die, hang, or lose each other."""

from __future__ import annotations

import http.client
import json
import os
import subprocess
import threading
import time

import pytest

from lab.timelock.cluster import Cluster
from lab.timelock.probe import ATLAS, BEARER, Connection

pytestmark = pytest.mark.long("lab")

LONG_MAX = 2**63 - 1
NO_ANSWER = (OSError, http.client.HTTPException)


PATIENT = pytest.mark.parametrize("waits", [{"leader_timeout": 600, "no_quorum_wait": 600}], ids=["patient"])
"""For a test in which neither wait may run out."""


@pytest.fixture
def waits():
    return {"leader_timeout": 2.0, "no_quorum_wait": 1.0}


@pytest.fixture
def cluster(tmp_path, waits):
    with Cluster(tmp_path / "timelock", **waits) as started:
        yield started


def leading(cluster):
    return Connection(cluster.urls[cluster.wake("tom")])


def stored_namespaces(cluster, index):
    headers = {**BEARER, "Content-Type": "application/json"}
    return Connection(cluster.urls[index]).send("POST", "/tl/management/getNamespaces", headers).json


def test_nobody_leads_before_the_first_namespaced_request(cluster):
    nodes = [Connection(url) for url in cluster.urls]
    for node in nodes:
        assert node.send("GET", "/leader/ping").body == "false"
    time.sleep(0.6)
    assert cluster.leader() is None
    assert all(stored_namespaces(cluster, index) == [] for index in range(3))
    assert nodes[1].fresh("orders") == -503
    deadline = time.monotonic() + 120
    while nodes[1].fresh("orders") == -503:
        assert time.monotonic() < deadline
        time.sleep(0.02)
    # The only one that was asked is the only one that stood.
    assert [node.send("GET", "/leader/ping").body for node in nodes] == ["false", "true", "false"]


@PATIENT
def test_a_killed_leader_is_replaced_without_a_timeout_and_numbers_go_on_above_what_was_stored(cluster):
    leader = leading(cluster)
    old = cluster.leader()
    assert leader.fresh("orders") == leader.fresh("within") == 1
    assert leader.fast_forward("payments", 12000023) == leader.fast_forward("within", 1000001) == 204
    assert leader.fresh("within") == 1000002
    cluster.kill(old)
    with pytest.raises(NO_ANSWER):
        leader.fresh("orders")
    new = cluster.wake("tom")
    assert new != old
    leader = Connection(cluster.urls[new])
    assert [leader.fresh(name) for name in ("orders", "payments", "within")] == [1000002, 13000024, 2000003]

    assert leader.fast_forward("late", 123456789) == 204
    cluster.start_node(old)
    assert "late" in stored_namespaces(cluster, new) and "late" not in stored_namespaces(cluster, old)

    urls = cluster.urls
    for index in range(3):
        cluster.kill(index)
    cluster.start()
    assert (cluster.urls, cluster.leader()) == (urls, None)
    assert leading(cluster).fresh("late") == 124456790


def test_a_paused_leader_hangs_its_clients_and_issues_nothing_once_it_goes_on(cluster):
    leader = leading(cluster)
    old = cluster.leader()
    assert leader.fresh("orders") == 1
    for index in range(3):
        Connection(cluster.urls[index]).fresh("orders")
    cluster.pause(old)
    assert cluster.runs(old)
    with pytest.raises(TimeoutError):
        Connection(cluster.urls[old], timeout=0.3).fresh("orders")
    hanging, answers = Connection(cluster.urls[old]), []
    waiter = threading.Thread(target=lambda: answers.append(hanging.fresh("orders")))
    waiter.start()
    new = Connection(cluster.urls[cluster.wake("tom")])
    assert new.fresh("orders") == 1000002
    cluster.resume(old)
    waiter.join(120)
    assert answers == [-503]
    assert Connection(cluster.urls[old]).fresh("orders") == -503
    assert Connection(cluster.urls[old]).send("GET", "/leader/ping").body == "false"
    assert new.fresh("orders") > 1000002


@pytest.mark.parametrize("waits", [{"no_quorum_wait": 8}], ids=["8 s"])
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


@PATIENT
def test_a_quorum_loss_shorter_than_the_wait_only_delays_the_answer(cluster):
    leader = leading(cluster)
    assert leader.fresh("orders") == 1
    killed = cluster.lose_quorum()
    answers = []
    waiter = threading.Thread(target=lambda: answers.append(leader.fresh("orders")))
    waiter.start()
    cluster.start_node(killed[0])
    waiter.join(120)
    assert answers == [2]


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
