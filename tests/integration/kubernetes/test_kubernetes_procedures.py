# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Each procedure on workloads, also beside a service on hosts; a release of Helm; and what the plan refuses."""

from __future__ import annotations

import json
import subprocess

import pytest
import yaml

from lab import processes
from lab.kubernetes.cluster import OPERATOR, until
from lab.kubernetes.machine import ADDRESS
from lab.kubernetes.pod import CONF, INSTALL
from lab.kubernetes.shape import DEPLOYMENT, SECRET, STATEFUL_SET, Shape
from lab.lab import services_named
from lab.layout import DEFAULT_VERSION
from support.fleets.fleet import of_services
from support.fleets.workloads import cluster, lab, new_name, workloads

__all__ = ["cluster", "lab"]

pytestmark = pytest.mark.long("kubernetes")

FATAL = "fatal"
"""A choosy service does not start while its configuration has this word."""


def test_workloads_of_both_kinds_and_a_service_on_hosts_are_migrated_once_and_no_secret_is_told(cluster, lab, tmp_path):
    shapes = (
        Shape(STATEFUL_SET, 2, SECRET, sub_path=True, runtime_file=True),
        Shape(DEPLOYMENT, 1, password_variable=True),
    )
    with workloads(cluster, lab, tmp_path, *shapes) as services:
        _in_a_secret, from_a_variable = services.workloads
        (settings,) = services_named([new_name()], 1, ["sls"], DEFAULT_VERSION, leader=False)
        lab.add([settings])
        services.services.append(lab.services[settings.name])
        services.load(2)
        services.own[from_a_variable] = {"atlasdb_kvs_overrides": {"password": from_a_variable.settings.password}}
        services.set(timelock_waves=[3])
        before = services.look()
        services.migrate("--check")
        assert services.look() == before

        services.migrate("--diff", "-vvv")

        services.assert_migrated()
        assert "${DB_PASSWORD}" in from_a_variable.configuration()[INSTALL]
        pods = services.look()["cluster"]
        assert services.migrate().changed == {}
        assert services.look()["cluster"] == pods

        told = services.told()
        assert [service.name for service in services.services if service.settings.password in told] == []
        processes.end(of_services(lab, services.services), 2)


def _start_choosy(services) -> None:
    (workload,) = services.workloads
    spec = workload.pod()
    (container,) = spec["containers"]
    container["command"] = ["/bin/sh", "-c", f'! grep -q {FATAL} {CONF}/* && exec "$@"', "sh", *container["command"]]
    workload.pod = lambda: spec
    services.start()


def test_a_workload_gets_a_list_and_a_namespace_and_its_former_list_if_it_does_not_start(cluster, lab, tmp_path):
    with workloads(cluster, lab, tmp_path, Shape(replicas=1, runtime_file=True), start=False) as services:
        (workload,), right = services.workloads, list(lab.settings.timelock_urls)
        _start_choosy(services)
        silent = f"https://{ADDRESS}:9"
        services.set(timelock_server_urls=[*right, silent])
        services.migrate()
        migrated = workload.configuration()

        services.set(timelock_server_urls=[*right, f"{silent}/{FATAL}"])
        run = services.play("server_list.yml")

        assert not run.ok and "node-unhealthy" in run.output, run.tail
        assert workload.configuration() == migrated
        services.assert_migrated()

        services.set(timelock_server_urls=right)
        services.succeed("server_list.yml")
        assert silent in str(migrated) and silent not in str(workload.configuration())
        services.assert_migrated()

        services.succeed("rename_namespace.yml", "-e", f"timelock_rename_to=new-{workload.name}")

        assert f"new-{workload.name}" in str(workload.configuration())
        services.assert_migrated()


def _write_chart(chart, workload) -> None:
    """Its configuration is a file of the chart, and an autoscaler wants at least the replicas that it has."""
    configuration, deployment = workload.manifests()
    target = {"apiVersion": "apps/v1", "kind": DEPLOYMENT, "name": workload.name}
    wanted = {"scaleTargetRef": target, "minReplicas": workload.shape.replicas, "maxReplicas": 4}
    autoscaler = workload.object("autoscaling/v2", "HorizontalPodAutoscaler", workload.name, spec=wanted)
    del configuration["data"]
    data = f'data:\n  {INSTALL}: |\n{{{{ .Files.Get "{INSTALL}" | indent 4 }}}}\n'
    (chart / "templates").mkdir(parents=True)
    (chart / "Chart.yaml").write_text(yaml.safe_dump({"apiVersion": "v2", "name": "service", "version": "1.0.0"}))
    (chart / INSTALL).write_text(workload.files[INSTALL])
    (chart / "templates/configuration.yaml").write_text(yaml.safe_dump(configuration) + data)
    (chart / "templates/workload.yaml").write_text(yaml.safe_dump_all([deployment, autoscaler]))


def test_a_release_is_held_against_helm_and_its_autoscaler_and_its_chart_takes_the_patch(cluster, lab, tmp_path):
    with workloads(cluster, lab, tmp_path, Shape(), start=False) as services:
        (workload,), chart = services.workloads, tmp_path / "chart"
        _write_chart(chart, workload)

        def upgrade(*options):
            cluster.run("helm", "upgrade", "--install", "--namespace", workload.namespace, "release", chart, *options)

        upgrade()
        services.assert_as_before()

        with services.paused("end-stop") as run:
            ever = len(workload.requests())
            upgrade("--force-conflicts")
            until(lambda: workload.get(workload.unit)["status"].get("updatedReplicas") == 2, workload.described)
            assert workload.configuration() == workload.files
            assert [pod["spec"].get("nodeName") for pod in workload.pods()] == [None, None]
            assert len(workload.requests()) == ever

        assert run.ok, run.tail
        services.assert_migrated()
        migrated = workload.configuration()

        upgrade("--force-conflicts")

        assert "config-drifted" in services.play("status.yml").output

        (patch,) = services.reports.glob("*.patch")
        subprocess.run(["patch", "--fuzz=0", chart / INSTALL, patch], check=True)
        upgrade()

        assert workload.configuration() == migrated
        services.succeed("status.yml")
        services.assert_migrated()


def _of_argo_cd(workload, _configuration, deployment):
    tracked = f"shop:apps/Deployment:{workload.namespace}/{workload.name}"
    deployment["metadata"]["annotations"] = {"argocd.argoproj.io/tracking-id": tracked}


def _of_keda(workload, _configuration, _deployment):
    target = {"apiVersion": "apps/v1", "kind": DEPLOYMENT, "name": workload.name}
    spec = {"scaleTargetRef": target, "maxReplicas": 1}
    autoscaler = workload.object("autoscaling/v2", "HorizontalPodAutoscaler", f"keda-hpa-{workload.name}", spec=spec)
    autoscaler["metadata"]["labels"] = {"scaledobject.keda.sh/name": workload.name}
    workload.cluster.apply(autoscaler)


def _shared_with_a_cron_job(workload, _configuration, _deployment):
    job = {"spec": {"template": {"spec": workload.pod() | {"restartPolicy": "Never"}}}}
    spec = {"schedule": "0 0 29 2 *", "jobTemplate": job}
    workload.cluster.apply(workload.object("batch/v1", "CronJob", f"{workload.name}-sweep", spec=spec))


MISTAKES = {
    "Argo CD": ("workload-managed", _of_argo_cd, {}),
    "KEDA": ("workload-managed", _of_keda, {}),
    "rollout": ("workload-rollout", None, {}),
    "CronJob": ("config-shared", _shared_with_a_cron_job, {}),
    "rights": ("workload-denied", None, {"atlasdb_kubernetes_context": OPERATOR}),
    "automated": ("workload-unsupported", None, {"timelock_migration": "automated"}),
    "paused": (None, _of_argo_cd, {"atlasdb_kubernetes_paused": ["argocd"]}),
}
"""The code of each, what it does to the manifests, and its variables."""


@pytest.mark.refuses("workload-managed", "workload-rollout", "workload-denied", "workload-unsupported", "config-shared")
def test_one_plan_refuses_each_workload_that_cannot_be_held_and_changes_nothing(cluster, lab, tmp_path):
    with workloads(cluster, lab, tmp_path, *[Shape(replicas=1)] * len(MISTAKES), start=False) as services:
        services.load(0)
        named = dict(zip(MISTAKES, services.workloads, strict=True))
        for name, (_code, make, variables) in MISTAKES.items():
            manifests = named[name].manifests()
            if make:
                make(named[name], *manifests)
            cluster.apply(*manifests)
            services.own[named[name]] = variables
        for workload in services.workloads:
            workload.wait_healthy()
        stuck = {"spec": {"template": {"spec": {"nodeSelector": {"disk": "none"}}}}}
        named["rollout"].kubectl("patch", named["rollout"].unit, f"--patch={json.dumps(stuck)}")
        until(lambda: len(named["rollout"].pods()) == 2, named["rollout"].described)
        services.write()
        logins = ":".join(cluster.environment(user)["KUBECONFIG"] for user in (services.user, OPERATOR))

        run = services.refused(KUBECONFIG=logins)

        found = {
            name: {reason.split(": ")[1] for reason in run.reasons if reason.startswith(f"{workload.name}: ")}
            for name, workload in named.items()
        }
        assert found == {name: {code} - {None} for name, (code, *_how) in MISTAKES.items()}, run.tail
