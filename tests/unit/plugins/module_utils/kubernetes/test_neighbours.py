# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Owners, autoscalers, pauses and evictions: what the cluster does beside a run."""

from __future__ import annotations

import copy
import re

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.kubernetes.pods import GATE_AND_FINALIZER
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.kubernetes.cluster import (
    NEW,
    OLD,
    Cluster,
    Run,
)


class Listing(Cluster):
    """It has further objects, by the first word of what is listed. A paused Deployment makes no pod for a start."""

    makes_pods = True

    def __init__(self, *shape):
        self.lists = {}
        super().__init__(*shape)

    def list_objects(self, kinds, *selectors):
        return copy.deepcopy(self.lists.get(kinds.partition(".")[0])) or super().list_objects(kinds, *selectors)

    def _make(self, number, owner):
        if self.makes_pods and not self.workload["spec"].get("paused"):
            super()._make(number, owner)

    def pause(self):
        self.workload["spec"]["paused"] = True
        self.workload["metadata"]["resourceVersion"] += 1


@pytest.fixture
def cluster(monkeypatch):
    return Listing().stand_in(monkeypatch)


def test_the_ends_that_a_run_has_seen_stay_proved_if_the_cluster_makes_no_pod(cluster):
    cluster.makes_pods = False
    assert Run(1).migrate()[-1]["code"] == "node-unhealthy"
    back = Run(2)
    assert back.info()["seen_before"]
    back.stage(OLD, embedded=True, from_timelock=True)
    assert back.stop()["proofs"][1]["seen_before"]


@pytest.mark.parametrize(("paused", "is_refused"), [(["shop/one"], False), (["Shop"], False), (["shop/two"], True)])
def test_any_owner_can_be_named_as_paused(cluster, paused, is_refused):
    cluster.workload["metadata"]["ownerReferences"] = [{"kind": "Shop", "name": "one"}]
    advice = [one["do"] for one in Run(1, paused=paused).info()["objections"]]
    assert ["shop/one" in do for do in advice] == [True] * is_refused


@pytest.mark.parametrize(
    ("kind", "name", "counts"),
    [("Deployment", "orders", 1), ("Shop", "one", 1), ("ReplicaSet", "orders-1", 1), ("Deployment", "users", 0)],
)
def test_an_autoscaler_counts_at_whatever_level_it_adds_pods(cluster, kind, name, counts):
    cluster.workload["metadata"]["ownerReferences"] = [{"kind": "Shop", "name": "one"}]
    spec = {"scaleTargetRef": {"kind": kind, "name": name}, "maxReplicas": 3}
    cluster.lists["deployments"] = [{"kind": "HorizontalPodAutoscaler", "metadata": {"name": "a"}, "spec": spec}]
    assert list(Run(1).info()["workload"]["autoscalers"].values()) == [3] * counts


@pytest.mark.parametrize("write", range(2, 12))
def test_a_pause_at_any_write_keeps_no_service_down(cluster, write):
    cluster.before_write = lambda: cluster.writes == write and cluster.pause()
    results = Run(1).migrate()
    warnings = [warning for result in results for warning in result.get("warnings", [])]
    assert not any(result.get("failed") for result in results) and warnings
    assert [pod["read"] for pod in cluster.pods] == [NEW] * 2


def test_a_pause_that_comes_after_the_release_is_resumed_too(cluster):
    run = Run(1, start_timeout=60)
    run.stage(), run.stop()
    cluster.makes_pods = False
    cluster.later(5, lambda: (cluster.pause(), setattr(cluster, "makes_pods", True)))
    assert run.start()["proof"]


def test_a_pause_is_no_objection_while_the_workload_is_down(cluster):
    Run(1).stop()
    cluster.pause()
    assert Run(2).info()["objections"] == [] and Run(2).put_back()["proof"]


def replica_set(second, is_gated, replicas=0):
    about = {"name": f"of-{second}", "creationTimestamp": second, "ownerReferences": [{"uid": "orders"}]}
    spec = {"replicas": replicas, "template": {"spec": {"schedulingGates": [{"name": GATE_AND_FINALIZER}] * is_gated}}}
    return {"kind": "ReplicaSet", "metadata": about, "spec": spec}


@pytest.mark.parametrize(
    ("is_paused", "replica_sets", "code"),
    [
        (True, [replica_set(1, False)], "hold-impossible"),
        (True, [replica_set(1, True), replica_set(2, False)], "hold-impossible"),
        (False, [replica_set(1, False, replicas=1), replica_set(2, True)], "hold-impossible"),
        (True, [replica_set(1, False), replica_set(2, True)], None),
        (False, [replica_set(1, False)], None),
    ],
)
def test_the_gate_is_proved_by_the_replica_sets(cluster, is_paused, replica_sets, code):
    Run(1).stop()
    cluster.workload["spec"]["paused"], cluster.lists["replicasets"] = is_paused, replica_sets
    assert Run(1).stop(state="proved").get("code") == code


@pytest.mark.parametrize("seconds_to_end", [0, 30])
def test_a_pod_that_its_kubelet_has_stopped_since_the_plan_is_called_replaced(cluster, seconds_to_end):
    planned, (evicted, other) = Run(1).info()["process"]["pids"], cluster.pods
    cluster.end_seconds = seconds_to_end
    cluster.delete(["pod/orders-1"])
    cluster.lists["events"] = [{"involvedObject": {"uid": evicted["metadata"]["uid"]}}]
    refusal = Run(1).stop(planned=planned)
    assert refusal["code"] == "plan-stale" and re.search("pod/orders-1 .*pod/orders-3", refusal["found"])
    assert cluster.files == OLD and other in cluster.pods


def test_a_lone_embedded_pod_that_has_got_a_second_one_since_the_plan_is_not_restarted(monkeypatch):
    cluster = Cluster(replicas=1).stand_in(monkeypatch)
    planned = Run(1).info()["process"]["pids"]
    cluster.deploy(OLD, replicas=2)
    assert Run(1).stop(planned=planned).get("code") == "plan-stale" and cluster.files == OLD


def test_a_lone_pod_on_timelock_that_has_got_a_second_one_since_the_plan_is_not_rolled_back(monkeypatch):
    cluster = Cluster(replicas=1).stand_in(monkeypatch)
    Run(1).migrate()
    back = Run(2)
    planned = back.info()["process"]["pids"]
    back.stage(OLD, embedded=True, from_timelock=True)
    cluster.deploy(NEW, replicas=2)
    refusal = back.stop(planned=planned)
    assert refusal["code"] == "plan-stale" and cluster.files == NEW
