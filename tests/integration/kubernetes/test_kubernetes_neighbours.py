# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What else acts on a workload: a pause, its owner's autoscaler, and Kustomize."""

from __future__ import annotations

import json

import pytest
import yaml

from lab.kubernetes.cluster import until
from lab.kubernetes.pod import INSTALL
from lab.kubernetes.shape import RECREATE, Shape
from support.faults.kills import kill_at
from support.fleets.workloads import cluster, lab, workloads
from support.snippets import read_snippet

__all__ = ["cluster", "lab"]

pytestmark = pytest.mark.long("kubernetes")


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

        status = services.play("status.yml")
        assert "config-nodes-disagree" in status.output, status.tail
        typed = services.type(status.commands[0])
        assert typed.ok and "Reloader" in typed.output, typed.tail
        services.assert_as_before()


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

        for named in ("immutable", owner, "atlasdb_kubernetes_paused", "horizontalpodautoscaler/of-the-owner"):
            assert named in reasons, reasons
        with pytest.raises(RuntimeError, match="immutable"):
            deploy({"configMapGenerator": [generated]})

        documented = read_snippet("kubernetes.md", "mutable-copy")
        deploy(yaml.safe_load(documented.replace("orders", workload.name)))
        workload.kubectl("delete", "horizontalpodautoscaler/of-the-owner")
        services.set(atlasdb_kubernetes_paused=["ConfigMap"])
        services.succeed("plan.yml")
