# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A run waits as long as the workload itself says, and a StatefulSet's order keeps no pod down."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.kubernetes.pods import Pod
from ansible_collections.atlasdb.timelock.plugins.module_utils.kubernetes.timeouts import (
    estimate_prestop_seconds,
    get_start_timeout,
)
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.kubernetes.cluster import (
    NEW,
    OLD,
    SPEC,
    Cluster,
    Run,
    is_killed_at,
)


def in_order(monkeypatch, replicas=3, **more):
    cluster = Cluster(replicas, "StatefulSet", **more).stand_in(monkeypatch)
    cluster.sleep(5)
    cluster.quorum = replicas // 2 + 1
    return cluster


def run_of(epoch):
    return Run(epoch, unit="statefulset/orders", start_timeout=40)


def assert_serves(cluster, files):
    cluster.sleep(5)
    assert cluster.workload["spec"] == cluster.deployed and run_of(9).info()["health"]["ok"]
    assert [pod["read"] for pod in cluster.pods] == [files] * cluster.deployed["replicas"]


@pytest.mark.parametrize("more", [{}, {"ordinals": {"start": 4}}])
@pytest.mark.parametrize("replicas", [2, 3, 5])
def test_pods_that_are_ready_only_with_a_quorum_come_back_although_they_start_in_order(monkeypatch, replicas, more):
    cluster, run = in_order(monkeypatch, replicas, **more), run_of(1)
    results = [run.stage(), run.stop(), run.stop(state="tried"), run.put_back()]
    assert [result["msg"] for result in results if result.get("failed")] == []
    assert_serves(cluster, OLD)


@pytest.mark.parametrize("write", range(3, 9))
@pytest.mark.parametrize("goes_on", [False, True])
def test_a_run_that_is_killed_while_it_makes_those_pods_loses_neither_numbers_nor_replicas(monkeypatch, write, goes_on):
    cluster, run = in_order(monkeypatch), run_of(1)
    run.stage(), run.stop()
    assert is_killed_at(cluster, write, run.put_back)
    assert not any(one.get("failed") for one in (run_of(2).migrate() if goes_on else [run_of(2).put_back()]))
    assert_serves(cluster, NEW if goes_on else OLD)


def test_the_wait_goes_on_while_pods_become_ready_and_they_keep_their_order(monkeypatch):
    cluster = in_order(monkeypatch)
    cluster.start_seconds = 15
    *_before, started = run_of(1).migrate()
    assert started["proof"] and 29 < started["served_for"] < 35
    assert_serves(cluster, NEW)


def test_a_first_pod_that_crashes_costs_that_pod(monkeypatch):
    cluster, run = in_order(monkeypatch), run_of(1)
    run.stage(), run.stop()
    cluster.broken = {"pod/orders-0"}
    started = run.start()
    assert started["code"] == "node-unhealthy" and started["serves_in_part"] and run.info()["workload"]["ready"] == 2
    serving, cluster.broken = run.info()["process"]["pids"], set()
    assert run_of(2).migrate()[-1]["proof"]["pids"] == serving
    assert_serves(cluster, NEW)


@pytest.mark.parametrize(("fault", "seconds"), [("crash", 5), ("hang", 45)])
def test_what_keeps_every_pod_down_costs_one_timeout_at_most(monkeypatch, fault, seconds):
    cluster, run = in_order(monkeypatch), run_of(1)
    run.stage(), run.stop()
    began, cluster.start_seconds = cluster.now, 1000
    cluster.broken = {f"pod/orders-{number}" for number in range(3) if fault == "crash"}
    started = run.start()
    assert started["code"] == "node-unhealthy" and not started["serves_in_part"] and cluster.now - began < seconds
    assert cluster.workload["spec"] == cluster.deployed


@pytest.mark.parametrize("replicas", [1, 2])
def test_the_stop_waits_for_the_grace_period_whatever_its_timeout(monkeypatch, replicas):
    template = {"spec": {**SPEC, "terminationGracePeriodSeconds": 45}}
    cluster = Cluster(replicas, template=template).stand_in(monkeypatch)
    cluster.end_seconds = 35
    assert not any(result.get("failed") for result in Run(1, stop_timeout=15).migrate())


def test_restarts_of_another_container_are_no_crash_of_the_service():
    init = {"name": "wait", "restartCount": 2, "state": {"terminated": {"exitCode": 0}}, "ready": True}
    own = {"name": "orders", "restartCount": 0, "state": {"waiting": {}}}
    pod = Pod({"metadata": {}, "spec": {}, "status": {"initContainerStatuses": [init], "containerStatuses": [own]}})
    assert (pod.is_crash_looping("orders"), pod.count_failures("orders"), pod.start_progress) == (False, 0, 1)
    assert pod.is_crash_looping("wait")


def test_probes_and_hooks_say_how_long_a_pod_may_take():
    probe = {"initialDelaySeconds": 20, "periodSeconds": 10, "failureThreshold": 60}
    sleeps, runs = (
        {"lifecycle": {"preStop": hook}} for hook in ({"sleep": {"seconds": 35}}, {"exec": {"command": []}})
    )
    assert [get_start_timeout({"containers": [one]}, 300) for one in ({}, {"startupProbe": probe})] == [300, 620]
    specs = [{"terminationGracePeriodSeconds": 45, "containers": [one]} for one in ({}, sleeps, runs)]
    assert list(map(estimate_prestop_seconds, specs)) == [0, 35, 45]
