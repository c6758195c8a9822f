# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Two workloads with one file: whichever call comes first, and wherever a run dies, no pod gets the wrong side."""

from __future__ import annotations

import itertools

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.kubernetes.kubectl import RetryableRefusal
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.kubernetes.cluster import (
    NEW,
    OLD,
    SPEC,
    Cluster,
    Run,
    copy_of,
    is_killed_at,
)

ORDERS = list(itertools.permutations(("deployment/orders", "deployment/worker")))


class Shared(Cluster):
    """It has a second Deployment, and fails the test as soon as pods of both sides run at once."""

    def __init__(self):
        self.all, self.jobs = [], []
        super().__init__()
        spec = {**copy_of(self.deployed), "replicas": 1}
        self.all = [self.workload, self._add("Deployment", "worker", spec=spec, status={"observedGeneration": 1})]
        self.settle()

    def _roll(self, _spec, pods):
        for workload in self.all[::-1] or [self.workload]:
            self.workload = workload
            name = f"{self.workload['metadata']['name']}-1"
            own = [pod for pod in pods if pod["metadata"]["ownerReferences"][0]["name"] == name]
            super()._roll(self.workload["spec"], own)

    def _make(self, number, owner):
        super()._make(number, {**owner, "name": f"{self.workload['metadata']['name']}-1"})

    def _run_pod(self, pod):
        if "timelock-held" in str(pod.get("read")):
            pod["read"] = dict(self.files)  # its container is restarted
        super()._run_pod(pod)

    def settle(self):
        super().settle()
        assert len({str(read) for read in self.running}) <= 1, "pods of both sides run"

    @property
    def running(self):
        states = [(pod, pod.get("status", {}).get("containerStatuses", [{"state": {}}])[0]) for pod in self.pods]
        return [pod["read"] for pod, container in states if "running" in container["state"]]

    def patch_objects(self, names, patch):
        if not self.objects.keys() >= {*names}:
            raise RetryableRefusal("config-changed", "It is not found.")
        super().patch_objects(names, patch)

    def list_objects(self, kinds, *selectors):
        found = [*self.all * ("deployments" in kinds), *self.jobs * ("jobs" in kinds)]
        return super().list_objects(kinds, *selectors) + copy_of(found)


@pytest.fixture
def cluster(monkeypatch):
    return Shared().stand_in(monkeypatch)


class Both:
    """The calls of one run for both, in this order, as its plan has read them."""

    def __init__(self, epoch, order, **service):
        self.looks = {unit: Run(epoch, unit=unit).info() for unit in order}
        self.nodes = []
        for unit, other in (order, order[::-1]):
            look = self.looks[other]
            sibling = {"settings": look["workload"]["settings"], "pods": look["process"]["pids"], "has_same_file": True}
            self.nodes.append(Run(epoch, unit=unit, host=unit.partition("/")[2], siblings=[sibling], **service))

    def each(self, call, *arguments, **more):
        results = [getattr(node, call)(*arguments, **more) for node in self.nodes]
        assert [result["msg"] for result in results if result.get("failed")] == []
        return results

    def move(self, files):
        """As the plan chooses: both are only started if both have their new files, and else both are stopped."""
        is_back = files == OLD
        switched = [look["switched"] or {} for look in self.looks.values() if not look["hold"]]
        if [one.get("how") for one in switched] != ["reversed" if is_back else "switched"] * 2:
            self.each("stage", files, embedded=is_back, from_timelock=is_back)
            self.each("stop")
            if is_back:
                self.each("start", start=False)
        self.each("start")


def assert_serves(cluster, files):
    cluster.settle()
    assert cluster.files == files and cluster.running == [files] * 3
    assert [one["spec"]["replicas"] for one in cluster.all] == [2, 1]
    assert all(one["spec"]["template"]["spec"] == SPEC for one in cluster.all)
    assert not any(pod["metadata"].get("finalizers") for pod in cluster.pods)


@pytest.mark.parametrize("order", ORDERS)
def test_both_are_migrated_and_rolled_back_with_one_patch(cluster, tmp_path, order):
    Both(1, order, reports=str(tmp_path)).move(NEW)
    assert_serves(cluster, NEW)
    assert [path.name for path in tmp_path.iterdir()] == ["run-1.orders.patch"]
    Both(2, order).move(OLD)
    assert_serves(cluster, OLD)


@pytest.mark.parametrize(
    ("files", "gives_up", "first", "second"),
    [(NEW, False, *ORDERS), (NEW, True, *ORDERS[::-1]), (OLD, False, *ORDERS[::-1]), (OLD, True, *ORDERS)],
)
def test_after_a_kill_at_any_write_the_next_run_ends_it_or_puts_both_back(monkeypatch, first, second, files, gives_up):
    before = NEW if files == OLD else OLD
    for write in itertools.count(1):
        cluster = Shared().stand_in(monkeypatch)
        if before == NEW:
            Both(1, first).move(NEW)
        if not is_killed_at(cluster, write, lambda: Both(2, first).move(files)):
            break
        if gives_up and cluster.files["install.yml"] != files["install.yml"]:
            Both(3, second).each("call", "node_online", state="embedded" if before == OLD else "kept")
            assert_serves(cluster, before)
        elif not gives_up:
            Both(3, second).move(files)
            assert_serves(cluster, files)
    assert write > 20


@pytest.mark.parametrize("order", ORDERS)
def test_the_call_for_one_ends_the_others_pods_before_it_switches(cluster, order):
    run = Both(1, order)
    run.each("stage"), run.each("stop")
    cluster.write_file(OLD)
    for one in cluster.all:
        one["spec"] = copy_of(cluster.deployed)
    cluster.settle()
    assert cluster.running == [OLD] * 4

    assert not run.nodes[0].start().get("failed")

    assert cluster.running == [NEW] * 3


def test_a_siblings_pod_that_is_not_seen_to_end_keeps_the_file_from_being_switched(cluster):
    run = Both(1, ORDERS[0])
    cluster.lost = {"pod/orders-3"}
    run.each("stage")
    assert [node.stop().get("code") for node in run.nodes] == [None, "proof-missing"]
    assert run.nodes[0].start()["code"] == "proof-missing" and "timelock-held" in cluster.files["install.yml"]


def test_a_siblings_pod_that_has_vanished_since_the_plan_is_refused_before_the_outage(cluster):
    run = Both(1, ORDERS[0])
    run.each("stage")
    del cluster.objects["pod/orders-3"]
    assert run.nodes[0].stop()["code"] == "proof-missing"
    assert cluster.files == OLD and cluster.running == [OLD] * 3


def test_without_the_plans_word_the_other_workloads_pods_spoil_the_proof(cluster):
    assert Run(1).info()["workload"]["shared_with"] == ["deployment/worker"]
    assert Run(1).stop()["code"] == "node-still-running"


def test_one_that_has_joined_on_timelock_is_rolled_back_to_the_others_former_file(cluster):
    Both(1, ORDERS[0]).move(NEW)
    del cluster.objects["secret/atlasdb-timelock-deployment-worker"]
    web, worker = (Run(2, unit=unit).info()["embedded"] for unit in ORDERS[0])
    assert web and worker == web


def job(kind="CronJob", suspend=False, ended=None):
    spec = {"template": {"spec": SPEC}}
    spec = {"suspend": suspend, **({"jobTemplate": {"spec": spec}} if kind == "CronJob" else spec)}
    conditions = [{"type": ended, "status": "True"}] if ended else []
    return {"kind": kind, "metadata": {"name": "sweep"}, "spec": spec, "status": {"conditions": conditions}}


@pytest.mark.parametrize(
    ("other", "is_refused"),
    [
        (job(), True), (job("Job"), True), (job(suspend=True), False), (job("Job", suspend=True), False),
        (job("Job", ended="Complete"), False), (job("Job", ended="Failed"), False),
    ],
)  # fmt: skip
def test_a_job_counts_in_the_plan_and_in_the_proof_unless_it_is_suspended_or_over(cluster, other, is_refused):
    run = Both(1, ORDERS[0])
    cluster.jobs = [other]
    objections = Run(1).info()["objections"]
    assert [one["code"] for one in objections] == ["config-shared"] * is_refused
    assert all(f"patch {other['kind'].lower()}/sweep" in one["do"] for one in objections)
    assert run.nodes[0].stop().get("code") == ("hold-impossible" if is_refused else None)


def test_a_pod_that_a_job_has_started_since_the_proof_keeps_the_file_from_being_switched(cluster):
    run = Both(1, ORDERS[0])
    run.each("stage"), run.each("stop")
    pod = cluster._add("Pod", "sweep-x", spec={**SPEC, "nodeName": "machine"})
    pod["metadata"]["ownerReferences"] = [{"kind": "Job", "name": "sweep"}]
    assert run.nodes[0].start()["code"] == "node-still-running" and "timelock-held" in cluster.files["install.yml"]
