# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A workload is held, proved gone and started, whatever happens between two of the run's writes."""

from __future__ import annotations

import base64

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.node_facts import describe
from ansible_collections.atlasdb.timelock.plugins.module_utils.kubernetes.kubectl import get_kind_and_name
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.kubernetes.cluster import (
    NEW,
    OLD,
    SPEC,
    Cluster,
    Run,
    is_killed_at,
)

WRITES = range(1, 14)


@pytest.fixture
def cluster(monkeypatch):
    return Cluster().stand_in(monkeypatch)


def assert_serves(cluster, files):
    cluster.settle()
    assert cluster.files == files and [pod["read"] for pod in cluster.pods] == [files] * 2
    assert cluster.workload["spec"]["template"]["spec"] == SPEC
    assert not cluster.workload["metadata"].get("annotations")
    assert not any(pod["metadata"].get("finalizers") for pod in cluster.pods)


def at_write(cluster, number, event):
    cluster.before_write = lambda: cluster.writes == number and event()


def codes(results):
    return [result["msg"] for result in results if result.get("failed")]


def test_a_workload_is_migrated_and_rolled_back_with_a_patch_for_each(cluster, tmp_path):
    assert codes(Run(1, reports=str(tmp_path)).migrate()) == [] and cluster.writes == WRITES[-1]
    assert_serves(cluster, NEW)
    back = Run(2, reports=str(tmp_path))
    results = [back.stage(OLD, embedded=True, from_timelock=True), back.stop(), back.start(start=False)]
    assert codes(results) == [] and results[-1]["proofs"][0]["how"] == "reversed" and cluster.pods == []
    assert codes([back.start()]) == []
    assert_serves(cluster, OLD)
    there, back_again = ((tmp_path / f"run-{epoch}.orders.patch").read_text() for epoch in (1, 2))
    assert "-leader: {}\n+timelock: {}\n" in there and "+servers: [a]\n" in there and "hunter22" not in there
    assert "-timelock: {}\n+leader: {}\n" in back_again


@pytest.mark.parametrize("write", WRITES)
def test_the_next_run_ends_what_a_killed_one_has_begun(cluster, write):
    assert is_killed_at(cluster, write, Run(1).migrate)
    results = Run(2).migrate()
    assert codes(results) == []
    assert all(proof.get("seen_before", True) for result in results for proof in result.get("proofs", []))
    assert_serves(cluster, NEW)


@pytest.mark.parametrize("write", WRITES[:-2])
def test_a_killed_run_is_put_back_until_the_new_file_is_in_place(cluster, write):
    assert is_killed_at(cluster, write, Run(1).migrate)
    assert codes([Run(2).put_back()]) == []
    assert_serves(cluster, OLD)


@pytest.mark.parametrize("replace", [False, True])
def test_a_deployment_in_the_outage_leaves_no_pod_with_the_old_file(cluster, replace):
    run = Run(1)
    run.stage(), run.stop()
    cluster.deploy(OLD, replicas=5, replace=replace)
    assert run.info()["hold_undone"] and run.stop(state="proved")["code"] == "hold-impossible"
    assert codes([run.stop()]) == [] and not run.info()["process"]["running"]
    cluster.deploy(OLD, replicas=5, replace=replace)
    assert codes([run.start()]) == []
    assert_serves(cluster, NEW)


def test_a_file_of_somebody_else_is_not_overwritten_and_starts_no_pod(cluster):
    run, other = Run(1), {**OLD, "install.yml": "other: {}\n"}
    run.stage(), run.stop()
    cluster.deploy(other, replicas=2, replace=True)
    assert [one["code"] for one in (run.stop(), run.start(), run.put_back())] == ["hold-impossible"] * 3
    assert cluster.files == other and not run.info()["process"]["running"]


def test_the_old_file_that_comes_back_during_the_start_is_held_again(cluster):
    run = Run(1)
    run.stage(), run.stop()
    patch = cluster.patch

    def deploying(found, change):
        after = patch(found, change)
        if change.get("spec", {}).get("replicas"):
            cluster.deploy(OLD, replicas=2)
        return after

    cluster.patch = deploying
    assert run.start()["code"] == "config-rewritten"
    assert run.info()["hold_intact"] and not run.info()["process"]["running"]


@pytest.mark.parametrize("write", range(1, 5))
def test_a_run_that_has_lost_its_lock_starts_nothing(cluster, write):
    late, later = Run(1), Run(2)
    late.stage(), late.stop()
    at_write(cluster, cluster.writes + min(write, 3), lambda: (later.stage(), later.stop()))
    assert (late.put_back() if write < 4 else late.start())["code"] == "operator-lock-lost"
    assert later.info()["hold_intact"] and not later.info()["process"]["running"]


@pytest.mark.parametrize("write", range(1, 4))
def test_a_start_that_is_at_work_makes_no_pod_once_a_later_run_has_staged_its_file(cluster, write):
    late, later = Run(1), Run(2)
    late.stage(), late.stop()
    at_write(cluster, cluster.writes + write, later.stage)
    assert late.start()["code"] == "operator-lock-lost"
    cluster.settle()
    assert cluster.pods == []
    assert codes(later.migrate()) == []
    assert_serves(cluster, NEW)


def test_a_later_run_takes_a_gated_workload_over_once(cluster):
    late, later = Run(1), Run(2)
    late.stage(), late.stop()
    assert [later.stage()["changed"] for _call in range(2)] == [True, False]


def test_a_pod_that_is_not_seen_to_end_proves_nothing_and_the_others_come_back(cluster, snapshot):
    cluster.lost = {"pod/orders-1"}
    run = Run(1)
    run.stage()
    refusal = run.stop()
    assert refusal["code"] == "proof-missing" and "pod/orders-1" in refusal["found"] and refusal["do"] == snapshot
    assert codes([run.put_back()]) == []
    cluster.lost = set()
    assert_serves(cluster, OLD)
    assert codes(Run(2).migrate()) == []


def test_a_single_replica_gets_no_second_pod_beside_a_lost_one(cluster):
    cluster.deploy(OLD, replicas=1)
    cluster.lost = {"pod/orders-1"}
    Run(1).stop()
    assert Run(1).put_back()["code"] == "node-still-running" and len(cluster.pods) == 1


def test_a_pod_that_vanishes_is_remembered_behind_a_fence_until_somebody_vouches(cluster, snapshot):
    cluster.lost = {"pod/orders-1"}
    fenced = Run(1, fenced=True)
    fenced.stage()
    assert fenced.stop()["proofs"][1]["detail"] == snapshot
    del cluster.objects["pod/orders-1"]
    assert codes([fenced.start()]) == [] and Run(2).info()["workload"]["lost"] == ["pod/orders-1"]
    assert Run(2).stop()["code"] == "proof-missing"
    vouched = Run(3, accept_unproven="its machine is off")
    assert codes([vouched.stage(OLD, embedded=True), vouched.stop(), vouched.start()]) == []
    assert vouched.info()["workload"]["lost"] == []


def test_a_pod_that_has_vanished_since_the_plan_is_refused_before_the_outage(cluster):
    planned = Run(1).info()["process"]["pids"]
    del cluster.objects["pod/orders-1"]
    assert Run(1).stop(planned=planned)["code"] == "proof-missing"
    assert_serves(cluster, OLD)


@pytest.mark.parametrize("sign", ["an old generation", "a pod that is not deleted"])
def test_nothing_is_proved_until_the_cluster_has_acted_on_the_stop(cluster, sign):
    run = Run(1)
    run.stage(), run.stop()
    if sign == "an old generation":
        cluster.workload["metadata"]["generation"] += 1
    else:
        pod = cluster._add("Pod", "orders-9", spec={**SPEC, "nodeName": "machine"})
        pod["metadata"].update(labels={"pod-template-hash": "1"})
        pod["metadata"].update(ownerReferences=[{"kind": "ReplicaSet", "name": "orders-1"}])
        cluster.settle = lambda: None
    assert run.stop(state="proved").get("code") == "node-still-running"


def test_a_gated_pod_has_not_ended_since_its_gate_may_be_lifted(cluster):
    run = Run(1)
    run.stage(), run.stop()
    cluster.deploy(OLD, replicas=2)
    gated = cluster.pods[0]

    def lift_the_gate():
        gated["spec"].update(schedulingGates=[], nodeName="machine")
        cluster.lost = {get_kind_and_name(gated)}

    at_write(cluster, cluster.writes + 1, lift_the_gate)
    assert run.stop().get("code") == "proof-missing"


@pytest.mark.parametrize(("is_undone", "code"), [(False, None), (True, "proof-missing")])
def test_a_pod_that_comes_and_goes_between_readings_is_awaited_only_if_it_may_have_the_old_file(
    cluster, is_undone, code
):
    run = Run(1, stop_timeout=30)
    run.stage(), run.stop()
    if is_undone:
        cluster.write_file(OLD)
    pod = cluster._add("Pod", "orders-9", spec={**SPEC, "nodeName": "machine"})
    pod["metadata"].update(labels={"pod-template-hash": "1"}, deletionTimestamp="now")
    pod["metadata"].update(ownerReferences=[{"kind": "ReplicaSet", "name": "orders-1"}])
    cluster.lost = {get_kind_and_name(pod)}
    cluster.later(3, lambda: cluster.objects.pop(get_kind_and_name(pod)))
    assert run.stop().get("code") == code and cluster.now >= 3


def test_the_pods_of_a_deleted_workload_are_let_go_and_one_that_was_lost_stays_on_record(cluster, snapshot):
    cluster.lost = {"pod/orders-1"}
    Run(1).stop()
    assert not Run(2).call("release_pods")["changed"] and len(cluster.pods) == 2
    del cluster.objects["deployment/orders"]
    cluster.objects["pod/orders-1"]["metadata"]["deletionGracePeriodSeconds"] = 0
    assert Run(2).info()["msg"] == snapshot
    assert [Run(2).call("release_pods")["changed"] for _twice in range(2)] == [True, False]
    assert not any(pod["metadata"].get("finalizers") for pod in cluster.pods)
    del cluster.objects["pod/orders-1"]
    cluster.objects["deployment/orders"] = cluster.workload
    assert Run(2).info()["workload"]["lost"] == ["pod/orders-1"]


def test_a_pod_of_nobody_with_the_configuration_is_found_by_the_plan_and_by_the_proof(cluster):
    cluster._add("Pod", "forgotten", spec={**SPEC, "nodeName": "machine"})
    assert [one["code"] for one in Run(1).info()["objections"]] == ["config-shared"]
    assert Run(1).stop()["code"] == "node-still-running"


def test_a_workload_that_somebody_has_scaled_to_nothing_was_not_seen_and_gets_its_last_replicas(cluster):
    Run(1).migrate()
    cluster.deploy(OLD, replicas=0)
    _staged, stopped, _started = Run(2).migrate()
    assert stopped["proofs"][1]["seen_before"] is False
    assert_serves(cluster, NEW)


@pytest.mark.parametrize(
    ("metadata", "spec", "paused", "code"),
    [
        ({"ownerReferences": [{"kind": "Shop", "name": "one"}]}, {}, [], "workload-managed"),
        ({"annotations": {"argocd.argoproj.io/tracking-id": "x"}}, {}, ["flux"], "workload-managed"),
        ({"annotations": {"argocd.argoproj.io/tracking-id": "x"}}, {}, ["argocd"], None),
        ({"labels": {"helm.toolkit.fluxcd.io/name": "x"}}, {}, [], "workload-managed"),
        ({"labels": {"reconcile.external-secrets.io/managed": "true"}}, {}, [], "workload-managed"),
        ({"ownerReferences": [{"kind": "ExternalSecret", "name": "one"}]}, {}, [], "workload-managed"),
        ({"ownerReferences": [{"kind": "ExternalSecret", "name": "one"}]}, {}, ["external-secrets"], None),
        ({"annotations": {"configmanagement.gke.io/managed": "enabled"}}, {}, [], "workload-managed"),
        ({}, {"paused": True}, [], "workload-rollout"),
        ({}, {"persistentVolumeClaimRetentionPolicy": {"whenScaled": "Delete"}}, [], "workload-unsupported"),
    ],
)
def test_what_would_undo_the_hold_or_lose_data_is_an_objection(cluster, metadata, spec, paused, code):
    cluster.workload["metadata"].update(metadata)
    cluster.workload["spec"].update(spec)
    assert [one["code"] for one in Run(1, paused=paused).info()["objections"]] == ([code] if code else [])


WITH_VARIABLES = """atlasdb:
  keyValueService:
    type: relational
    connection:
      {type: postgres, host: "${DB_HOST:-x}", port: 1, dbName: orders, dbLogin: "${LOGIN}", dbPassword: "${PASSWORD}"}
"""


def test_the_containers_variables_give_the_stores_address_and_stay_out_of_the_file_and_the_plan(cluster):
    cluster._add("ConfigMap", "db", data={"HOST": "db"})
    cluster._add("Secret", "db", data={"password": base64.b64encode(b"hunter22").decode()})
    cluster.files.update({"install.yml": WITH_VARIABLES, "runtime.yml": "atlasdb: {}\n"})
    password = {"name": "PASSWORD", "valueFrom": {"secretKeyRef": {"name": "db", "key": "password"}}}
    cluster.workload["spec"]["template"]["spec"]["containers"][0].update(
        envFrom=[{"prefix": "DB_", "configMapRef": {"name": "db"}}], env=[{"name": "LOGIN", "value": "o"}, password]
    )
    timelock = {"servers": ["https://tl:8421"], "ssl": {"trustStorePath": "/trust.jks"}}
    options = {"config_root": None, "runtime_config_root": None, "atlasdb_version": "0.905.0", "timelock": timelock}
    look = describe(Run(1).info(), {**options, "kvs_overrides": {"port": 6432}})
    assert look["problems"] == [] and look["planned"]["changed"]
    assert [look["kvs"][key] for key in ("hosts", "port", "user", "password")] == [["db"], 6432, "o", "hunter22"]
    assert "hunter22" not in repr({key: value for key, value in look.items() if key not in ("kvs", "content")})
    del cluster.objects["secret/db"]
    problems = describe(Run(1).info(), {**options, "kvs_overrides": {}})["problems"]
    assert {one["code"] for one in problems} == {"config-secret-encrypted"}
    (problem,) = problems
    assert "secret/db" in problem["found"] and "dbPassword" in problem["found"] and "host" not in problem["found"]
    assert describe(Run(1).info(), {**options, "kvs_overrides": {"password": "hunter22"}})["problems"] == []
