# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A deployment has brought the old file back: the pods are told apart, and those on TimeLock are never stopped."""

from __future__ import annotations

import itertools
import json
import shlex
import time

import pytest
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.kubernetes.cluster import (
    NEW,
    OLD,
    Cluster,
    Run,
    is_killed_at,
)


class Dated(Cluster):
    """It says when each pod was made, and when the file was written."""

    def _date(self):
        return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(1_800_000_000 + self.now))

    def _add(self, kind, name, **fields):
        added = super()._add(kind, name, **fields)
        added["metadata"]["creationTimestamp"] = self._date()
        return added

    def _sign(self, manager, keys):
        fields = {"f:data": {f"f:{key}": {} for key in keys}}
        entry = {"manager": manager, "time": self._date(), "fieldsV1": fields}
        metadata = self.objects["configmap/orders"]["metadata"]
        for other in metadata.setdefault("managedFields", []):
            other["fieldsV1"]["f:data"] = {key: {} for key in other["fieldsV1"]["f:data"].keys() - fields["f:data"]}
        metadata["managedFields"].append(entry)

    def write_file(self, files, manager="deployer"):
        super().write_file(files, manager)
        self._sign(manager, files)

    def patch(self, found, patch):
        if found["kind"] != "ConfigMap":
            return super().patch(found, patch)
        super().patch(found, patch)
        self._sign("atlasdb-timelock", patch["data"])
        self.sleep(1)
        return self.get(["configmap/orders"])["configmap/orders"]


def drifted(monkeypatch):
    """Two pods serve on TimeLock, and a third has the old file, with which it hangs."""
    cluster = Dated().stand_in(monkeypatch)
    Run(1).migrate()
    cluster.sleep(10)
    cluster.quorum = 9
    cluster.deploy(OLD, replicas=3)
    cluster.sleep(10)
    return cluster


def restore(epoch):
    run = Run(epoch)
    facts = run.info()
    staged = {} if facts["as_switched"] else run.stage()
    return [staged, run.start(looked_at={name: file["sha256"] for name, file in facts["files"].items()})]


def test_each_pod_is_told_by_its_start(monkeypatch):
    cluster = drifted(monkeypatch)
    replaced = Run(2).info()["workload"]["replaced"]
    assert (replaced["earlier"], replaced["later"]) == (["pod/orders-3", "pod/orders-4"], ["pod/orders-5"])
    assert replaced["serving"] == 2 and replaced["command"].endswith("kubectl delete pod/orders-5")
    cluster.objects["configmap/orders"]["metadata"]["managedFields"] = []
    assert Run(2).info()["workload"]["replaced"] is None, "the time of the write is not known"


def test_nothing_is_told_while_a_pod_from_before_the_switch_may_live(monkeypatch):
    cluster = Dated().stand_in(monkeypatch)
    cluster.lost = {"pod/orders-1"}
    Run(1, fenced=True).migrate()
    cluster.write_file(OLD)
    assert Run(2).info()["workload"]["replaced"] is None


def test_the_file_is_put_back_and_only_the_wrong_pod_ends_wherever_the_first_run_dies(monkeypatch):
    for write in itertools.count(1):
        cluster = drifted(monkeypatch)
        was_killed = is_killed_at(cluster, write, lambda: restore(2))
        assert [result["msg"] for result in restore(3) if result.get("failed")] == []
        assert cluster.files == NEW and [pod["read"] for pod in cluster.pods] == [NEW] * 3
        assert [pod["metadata"]["name"] for pod in cluster.pods][:2] == ["orders-3", "orders-4"]
        if not was_killed:
            break
    assert write > 5


@pytest.mark.parametrize("seconds", [0, 2])
def test_who_writes_the_old_file_once_more_is_named_and_no_pod_on_timelock_is_stopped(monkeypatch, seconds):
    cluster = drifted(monkeypatch)
    cluster.start_seconds, cluster.answers = 5, [(1 + seconds, lambda: cluster.write_file(OLD))]
    run = Run(2, start_timeout=30)
    looked_at = {name: file["sha256"] for name, file in run.info()["files"].items()}
    run.stage()
    refusal = run.start(looked_at=looked_at)
    assert refusal["code"] == "config-rewritten" and "deployer" in refusal["found"]
    assert Run(3).info()["workload"]["replaced"]["earlier"] == ["pod/orders-3", "pod/orders-4"]


def rolled_back(monkeypatch):
    cluster = Dated(1).stand_in(monkeypatch)
    Run(1).migrate()
    Run(2).roll_back()
    cluster.sleep(10)
    return cluster


def type_command(cluster, command):
    for _kubectl, verb, name, *options in map(shlex.split, command.split(" && ")):
        if verb == "get":
            cluster.write_file(OLD)
        elif verb == "patch":
            cluster.patch(cluster.workload, json.loads(options[0].removeprefix("--patch=")))
        else:
            names = {name, *options} & cluster.objects.keys()
            cluster.delete(names)
            while names & cluster.objects.keys():
                cluster.sleep(1)


@pytest.mark.parametrize("has_rollout", [True, False])
def test_the_command_for_an_undone_rollback_starts_no_second_embedded_pod(monkeypatch, has_rollout):
    cluster = rolled_back(monkeypatch)
    cluster.start_seconds, cluster.end_seconds = 60, 20
    cluster.deploy(NEW, replicas=1, replace=True)
    if has_rollout:
        cluster.restart()
    cluster.sleep(10)
    replaced = Run(3).info()["workload"]["replaced"]

    type_command(cluster, replaced["command"])
    if not has_rollout:
        cluster.restart()  # as Reloader answers the file
    cluster.sleep(100)

    assert cluster.most_embedded == 1 and [pod["read"] for pod in cluster.pods] == [OLD]
    assert replaced["costs_outage"] == has_rollout


def test_the_command_for_an_undone_rollback_takes_back_the_replicas_that_the_chart_has_brought(monkeypatch):
    cluster = rolled_back(monkeypatch)
    cluster.deploy(NEW, replicas=3, replace=True)

    type_command(cluster, Run(3).info()["workload"]["replaced"]["command"])
    cluster.restart()
    cluster.sleep(100)

    assert cluster.most_embedded == 1 and [pod["read"] for pod in cluster.pods] == [OLD]


def test_a_pod_that_came_together_with_the_old_file_is_unknown_and_is_kept_while_it_serves(monkeypatch):
    cluster = Dated(1).stand_in(monkeypatch)
    Run(1).migrate()
    cluster.sleep(10)
    cluster.restart()
    cluster.settle()
    cluster.write_file(OLD)
    cluster.sleep(10)
    (pod,), replaced = cluster.pods, Run(2).info()["workload"]["replaced"]
    assert replaced["serving"] == 1 and replaced["unknown"] == [f"pod/{pod['metadata']['name']}"]
    assert restore(2)[-1]["proof"] and cluster.pods == [pod] and cluster.files == NEW


def test_a_pod_that_hangs_is_named_and_replaced_although_a_later_deployment_has_only_changed_a_label(monkeypatch):
    cluster = drifted(monkeypatch)
    cluster.objects["configmap/orders"]["metadata"]["managedFields"][-1]["time"] = cluster._date()
    cluster.sleep(10)
    replaced = Run(2).info()["workload"]["replaced"]
    assert (replaced["earlier"], replaced["unknown"]) == (["pod/orders-3", "pod/orders-4"], ["pod/orders-5"])
    assert restore(2)[-1]["proof"] and [pod["read"] for pod in cluster.pods] == [NEW] * 3
