# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What else acts on a workload: its owner, a pause, an eviction, an autoscaler, Kustomize and a changed kubeconfig."""

from __future__ import annotations

import json
import re
from pathlib import Path

import pytest
import yaml

from lab.kubernetes.cluster import ADMIN, until
from lab.kubernetes.pod import INSTALL
from lab.kubernetes.shape import RECREATE, STATEFUL_SET, Shape, WritesBack
from support.faults.kills import kill_at
from support.fleets.workloads import cluster, lab, workloads

__all__ = ["cluster", "lab"]

pytestmark = pytest.mark.long("kubernetes")

PAGE = (Path(__file__).parents[3] / "docs/kubernetes.md").read_text()


def _patch(workload, patch: dict, manager: str = "somebody") -> None:
    workload.kubectl("patch", workload.unit, f"--field-manager={manager}", f"--patch={json.dumps(patch)}")


def _give_an_owner(workload) -> str:
    """Return its name. A ConfigMap stands for an operator's own resource."""
    name = f"{workload.name}-owner"
    workload.kubectl("create", "configmap", name)
    owner = {"apiVersion": "v1", "kind": "ConfigMap", "name": name, "controller": True}
    owner["uid"] = workload.get(f"configmap/{name}")["metadata"]["uid"]
    _patch(workload, {"metadata": {"ownerReferences": [owner]}})
    return f"configmap/{name}"


def _pause_as_reloader_does(workload, mark: str) -> None:
    _patch(workload, {"spec": {"paused": True, "template": {"metadata": {"annotations": {"hash": mark}}}}}, "Reloader")


def _evict_a_pod(workload) -> str:
    """Return its name, once it is gone and its successor is ready."""
    about = workload.pods()[0]["metadata"]
    eviction = workload.object("policy/v1", "Eviction", about["name"])
    path = f"/api/v1/namespaces/{workload.namespace}/pods/{about['name']}/eviction"
    workload.kubectl("create", f"--raw={path}", "--filename=-", given=json.dumps(eviction))
    until(lambda: about["uid"] not in [pod["metadata"]["uid"] for pod in workload.pods()], workload.described)
    workload.wait_healthy()
    return f"pod/{about['name']}"


def _verdict(run, workload) -> str:
    return " ".join(line for line in run.verdict if line.startswith(f"{workload.name}: "))


def test_a_paused_owner_is_named_and_watched_and_pods_that_changed_since_the_plan_cost_no_outage(
    cluster, lab, tmp_path
):
    shapes = Shape(STATEFUL_SET, 1), Shape(STATEFUL_SET, 1, writer=WritesBack(1, manager="operator")), Shape()
    with workloads(cluster, lab, tmp_path, *shapes) as services:
        paused, not_paused, evicted = services.workloads
        for workload in (paused, not_paused):
            services.own[workload]["atlasdb_kubernetes_paused"] = [_give_an_owner(workload)]
        services.set(timelock_waves=[3], timelock_max_failed_services=2)
        processes = not_paused.processes()

        with services.paused("begin-stop") as run:
            pod = _evict_a_pod(evicted)
            after_the_eviction = evicted.processes()

        services.assert_serves(paused, "timelock")
        assert "The tool operator has overwritten" in _verdict(run, not_paused), run.tail
        assert "paused: configmap/" in _verdict(run, not_paused), run.tail
        assert "is up" in _verdict(run, not_paused) and "outage" not in _verdict(run, not_paused), run.tail
        assert f"replaced {pod} since the plan, by pod/" in _verdict(run, evicted), run.tail
        assert "machine" not in _verdict(run, evicted)
        assert (not_paused.processes(), evicted.processes()) == (processes, after_the_eviction)

        services.pause_writers()
        typed = services.type(next(command for command in run.commands if "migrate" in command))

        assert typed.ok, typed.tail
        services.assert_serves(evicted, "timelock")
        services.assert_clean()


def test_a_pause_keeps_no_deployment_down_and_a_hold_without_a_run_is_released(cluster, lab, tmp_path):
    with workloads(cluster, lab, tmp_path, Shape(replicas=1)) as services:
        (workload,) = services.workloads

        pause = {"begin-stop": lambda: _pause_as_reloader_does(workload, "1")}
        kill_at(services, "migrate.yml", "end-stop", meanwhile=pause)

        # A paused Deployment gives its newest ReplicaSet the replicas, and the run has seen to it that this is gated.
        _pause_as_reloader_does(workload, "2")
        workload.kubectl("scale", workload.unit, "--replicas=1")
        (pod,) = until(
            lambda: [pod for pod in workload.pods() if "deletionTimestamp" not in pod["metadata"]], workload.described
        )
        assert pod["spec"]["schedulingGates"]

        with lab.postgres.connect(workload.name) as session:
            ended = json.dumps({"unfinished": False, "outcome": "put back"})
            session.execute("UPDATE atlasdb_timelock.record SET holder = NULL, document = document || %s", [ended])

        said = " ".join(services.play("status.yml").said())

        assert re.search(rf"{workload.name} is still held from run \d\S+, which has ended without", said), said
        typed = services.type(re.search(r"To continue, type: +(.*?ansible-playbook .*? --limit \S+)", said)[1])

        assert typed.ok and "Reloader has paused" in typed.output, typed.tail
        services.assert_as_before()

        with services.paused("end-invalidate") as run:
            _pause_as_reloader_does(workload, "3")

        assert run.ok, run.tail
        services.assert_migrated()


def test_an_immutable_file_and_an_owners_autoscaler_are_refused_and_the_manuals_way_works(cluster, lab, tmp_path):
    with workloads(cluster, lab, tmp_path, Shape(replicas=1, strategy=RECREATE), start=False) as services:
        (workload,), folder = services.workloads, tmp_path / "base"
        folder.mkdir()
        (folder / INSTALL).write_text(workload.files[INSTALL])
        (folder / "workload.yaml").write_text(yaml.safe_dump(workload.manifests()[-1]))

        def deploy(generator: dict) -> None:
            kustomization = {"namespace": workload.namespace, "resources": ["workload.yaml"], **generator}
            (folder / "kustomization.yaml").write_text(yaml.safe_dump(kustomization))
            workload.kubectl("apply", "--kustomize", str(folder))
            workload.kubectl("rollout", "status", workload.unit)
            workload.wait_healthy()
            workload.source = "configmap/" + workload.pods()[0]["spec"]["volumes"][0]["configMap"]["name"]

        generated = {"name": workload.name, "files": [INSTALL]}
        deploy({"configMapGenerator": [{**generated, "options": {"immutable": True}}]})
        owner = _give_an_owner(workload)
        target = {"apiVersion": "lab.invalid/v1", "kind": "ConfigMap", "name": owner.partition("/")[2]}
        scaler = {"scaleTargetRef": target, "maxReplicas": 3}
        cluster.apply(workload.object("autoscaling/v2", "HorizontalPodAutoscaler", "of-the-owner", spec=scaler))

        reasons = " ".join(services.refused().reasons)

        assert "is immutable" in reasons and "under another name" in reasons, reasons
        assert f"add {owner} to atlasdb_kubernetes_paused" in reasons, reasons
        assert "horizontalpodautoscaler/of-the-owner may scale" in reasons, reasons
        with pytest.raises(RuntimeError, match="immutable"):
            deploy({"configMapGenerator": [generated]})

        documented = re.search(r"# An immutable configuration\n.*?```yaml\n(.*?)```", PAGE, re.DOTALL)[1]
        deploy(yaml.safe_load(documented.replace("orders", workload.name)))
        workload.kubectl("delete", "horizontalpodautoscaler/of-the-owner")
        services.set(atlasdb_kubernetes_paused=["ConfigMap"])
        services.migrate()

        services.assert_migrated()


def test_a_run_and_its_printed_command_stay_in_production_when_the_operator_turns_to_staging(cluster, lab, tmp_path):
    """Staging has no such workload, so a run that turned there would fail."""
    with workloads(cluster, lab, tmp_path, Shape(replicas=1)) as services:
        (workload,), kubeconfig = services.workloads, tmp_path / "kubeconfig"

        def configure(*words: str) -> None:
            cluster.run("kubectl", f"--kubeconfig={kubeconfig}", "config", *words)

        login = (cluster.folder / f"{ADMIN}.conf").read_text()
        kubeconfig.write_text(login)
        configure("set-context", ADMIN, f"--namespace={workload.namespace}")
        configure("set-context", "staging", "--cluster=lab", f"--user={ADMIN}", "--namespace=staging")
        services.own[workload]["atlasdb_kubernetes_namespace"] = ""
        services.write()

        moments = ("begin-read", "begin-restart_first")
        run = services.begin("migrate.yml", breakpoints=moments, KUBECONFIG=str(kubeconfig))
        run.wait_at(moments[0])
        configure("use-context", "staging")
        configure("set-context", ADMIN, "--namespace=staging")
        turned = kubeconfig.read_text()
        # Another file at the same path, in which the same names lead to a port where nothing listens.
        kubeconfig.write_text(login.replace(json.loads(login)["clusters"][0]["cluster"]["server"], "https://[::1]:1"))
        run.go_on(moments[0])
        run.wait_at(moments[1])
        assert services.store(workload)[0] == "invalidated", run.tail
        run.process.terminate()
        command = run.wait().commands[0]

        refused = services.type(command)

        assert not refused.ok and "points to a different cluster" in refused.output, refused.tail

        kubeconfig.write_text(turned)
        typed = services.type(command)

        assert typed.ok and str(kubeconfig) in command, typed.tail
        services.assert_migrated()
