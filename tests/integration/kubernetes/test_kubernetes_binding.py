# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A run stays with the cluster, namespace and workload of its plan, whatever becomes of the kubeconfig."""

from __future__ import annotations

import json

import pytest

from lab.kubernetes.cluster import ADMIN
from lab.kubernetes.shape import Shape
from support.fleets.workloads import cluster, lab, new_name, workloads

__all__ = ["cluster", "lab"]

pytestmark = pytest.mark.long("kubernetes")


def test_a_run_and_its_printed_command_stay_in_production_when_the_operator_turns_to_staging(cluster, lab, tmp_path):
    with workloads(cluster, lab, tmp_path, Shape(replicas=1)) as services:
        (workload,), staging, kubeconfig = services.workloads, new_name(), tmp_path / "kubeconfig"
        cluster.make_namespace(staging)
        config, deployment = workload.manifests()[0], workload.manifests()[-1]
        for manifest in (config, deployment):
            manifest["metadata"]["namespace"] = staging
        deployment["spec"]["replicas"] = 0
        cluster.apply(config, deployment)
        before = cluster.get("configmaps,secrets,deployments", "--namespace", staging)["items"]

        def configure(*words: str) -> None:
            cluster.run("kubectl", f"--kubeconfig={kubeconfig}", "config", *words)

        login = (cluster.folder / f"{ADMIN}.conf").read_text()
        kubeconfig.write_text(login)
        configure("set-context", ADMIN, f"--namespace={workload.namespace}")
        configure("set-context", "staging", "--cluster=lab", f"--user={ADMIN}", f"--namespace={staging}")
        services.own[workload]["atlasdb_kubernetes_namespace"] = ""
        services.write()

        moments = ("begin-read", "begin-restart_first")
        run = services.begin("migrate.yml", breakpoints=moments, KUBECONFIG=str(kubeconfig))
        run.wait_at(moments[0])
        configure("use-context", "staging")
        configure("set-context", ADMIN, f"--namespace={staging}")
        turned = kubeconfig.read_text()
        # Another file at the same path, in which the same names lead to a port where nothing listens.
        kubeconfig.write_text(login.replace(json.loads(login)["clusters"][0]["cluster"]["server"], "https://[::1]:1"))
        run.go_on(moments[0])
        run.wait_at(moments[1])
        assert services.store(workload)[0] == "invalidated", run.tail
        run.process.terminate()
        command = run.wait().commands[0]

        refused = services.type(command)

        assert not refused.ok and "leads to another cluster" in refused.output, refused.tail

        kubeconfig.write_text(turned)
        typed = services.type(command)

        assert typed.ok and str(kubeconfig) in command, typed.tail
        services.assert_migrated()
        after = cluster.get("configmaps,secrets,deployments", "--namespace", staging)["items"]
        assert [(one.get("spec"), one.get("data")) for one in after] == [
            (one.get("spec"), one.get("data")) for one in before
        ]
        cluster.remove_namespace(staging)
