# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Before the stop a pod shows whether it has its trust store, and reaches and trusts TimeLock."""

from __future__ import annotations

import json
import os
import subprocess
from pathlib import Path

import pytest
import yaml
from ansible_collections.atlasdb.timelock.plugins.module_utils.findings import NOTE, REFUSAL, UNCHECKED, Finding
from ansible_collections.atlasdb.timelock.plugins.module_utils.kubernetes.preflight.script_runners import (
    PREFLIGHT_LABEL,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.commands.program import ProgramResult
from ansible_collections.atlasdb.timelock.plugins.module_utils.operations.on_kubernetes import run_module_on_workload

from lab.kubernetes import programs
from lab.kubernetes.cluster import OPERATOR, until
from lab.kubernetes.machine import ADDRESS
from lab.kubernetes.pod import CONF, INSTALL, TRUST_STORE
from lab.kubernetes.shape import NATIVE, Shape
from lab.lab import Lab
from support.faults.samples import some
from support.fleets.workloads import cluster, workloads
from support.snippets import read_snippet
from support.tls.tls_parts import Authority

__all__ = ["cluster"]

pytestmark = pytest.mark.long("kubernetes")

EXEC, POD, EPHEMERAL = "pods/exec", "pods services", "pods/ephemeralcontainers"
"""The resources of each documented way to a trial."""
BY_SUB_PATH, KEY = "/etc/fixed/ca.pem", "/etc/keys/client.pem"


class Killed(BaseException):
    pass


@pytest.fixture(scope="module")
def lab(cluster, tmp_path_factory):
    made = Lab.up(tmp_path_factory.mktemp("lab"), [], address=ADDRESS, tls=True)
    yield made
    made.down()


def grant(workload, resources: str) -> None:
    """The documented Role, and those of the documented further rules that are for these resources."""
    snippets = (read_snippet("privileges.md", name) for name in ("kubernetes-role", "kubernetes-trial"))
    role, further = (
        yaml.safe_load(text.replace("orders", workload.name).replace("shop", workload.namespace)) for text in snippets
    )
    role["rules"] += [rule for rule in further if rule["resources"][0] in resources.split()]
    reference = {"apiGroup": "rbac.authorization.k8s.io", "kind": "Role", "name": role["metadata"]["name"]}
    binding = {"subjects": [{"kind": "User", "name": OPERATOR}], "roleRef": reference}
    workload.cluster.apply(role, workload.object(role["apiVersion"], "RoleBinding", OPERATOR, **binding))


def found(workload, servers, calls=None, may_try=True, check_mode=False, before=lambda _command: None, **ssl):
    """The kind and the words of each finding of the operator's node_info."""

    def kubectl(command, given, seconds):
        before(command)
        environment = os.environ | workload.cluster.environment(OPERATOR)
        done = subprocess.run(command, input=given, env=environment, capture_output=True, text=True, check=False)
        if calls is not None:
            calls.append((command, given, done.stdout))
        return ProgramResult(done.returncode, done.stdout, done.stderr)

    arguments = {
        "path": f"{CONF}/{INSTALL}", "service_name": workload.name,
        "service": {"unit": workload.unit, "namespace": workload.namespace, "may_try": may_try},
        "timelock": {"servers": list(servers), "ssl_json": json.dumps({"trustStorePath": str(TRUST_STORE), **ssl})},
    }  # fmt: skip
    reach = run_module_on_workload("node_info", arguments, check_mode, kubectl)["reach"]
    return [
        (Finding.from_data(one).kind, one["found"]) for one in (*reach["findings"], *reach["servers"].values()) if one
    ]


def has(findings, *expected) -> None:
    """Each of the `expected` is a kind, and maybe a path, a name or an error of the system that it must have."""
    assert [kind for kind, _found in findings] == [kind for kind, *_facts in expected], findings
    for (_kind, found), (_same, *facts) in zip(findings, expected, strict=True):
        assert all(fact in found for fact in facts), findings


def deploy_with_secrets(workload, key: str) -> None:
    """It also has its trust store by subPath, and a key, from a Secret that the operator may not read."""
    spec = workload.pod()
    spec["volumes"].append({"name": "tls", "secret": {"secretName": "tls"}})
    spec["containers"][0]["volumeMounts"] += [
        {"name": "tls", "mountPath": BY_SUB_PATH, "subPath": "ca.pem"}, {"name": "tls", "mountPath": "/etc/keys"},
    ]  # fmt: skip
    files = {"ca.pem": workload.trust_store.read_text(), "client.pem": key}
    workload.cluster.apply(workload.object("v1", "Secret", "tls", stringData=files))
    workload.pod = lambda: spec
    workload.start()
    workload.wait_healthy()


def test_each_login_finds_what_is_wrong_in_a_restricted_pod_and_leaves_nothing(cluster, lab, tmp_path):
    with workloads(cluster, lab, tmp_path, Shape(replicas=1, restricted=True), start=False) as services:
        (workload,), urls = services.workloads, lab.settings.timelock_urls[:1]
        services.load(0)
        certificate, key = Authority(tmp_path, "other").issue("client")
        secret = Path(key).read_text()
        deploy_with_secrets(workload, secret + Path(certificate).read_text())
        before, processes, calls = services.look()["cluster"], len(workload.requests()), []
        (workload.trust_store.parent / "other.pem").write_text(Path(certificate).read_text())

        grant(workload, "")
        has(found(workload, urls), (UNCHECKED, "timelock_client_ssl"))
        for resources in some((EXEC, POD, EPHEMERAL)):
            grant(workload, resources)
            has(found(workload, urls, check_mode=True), (UNCHECKED, "timelock_client_ssl"))
            assert services.look()["cluster"] == before
            has(
                found(workload, [*urls, "https://127.0.0.1:9"], keyStorePath="/etc/keys/none.p12"),
                (REFUSAL, "/etc/keys/none.p12"), (REFUSAL, "Connection refused"),
            )  # fmt: skip
            findings = found(workload, urls, calls, trustStorePath=f"{TRUST_STORE.parent}/other.pem", keyStorePath=KEY)
            has(findings[-1:], (REFUSAL,))
            stale = [] if resources == POD else [(UNCHECKED, "subPath")]
            has(found(workload, urls, trustStorePath=BY_SUB_PATH), *stale)

        public = [str(call if "logs" in call[0] else call[:2]) for call in calls]
        line = secret.splitlines()[1]
        assert not [one for one in public if line in one or line.encode().hex() in one]
        assert (len(workload.requests()), len(workload.get("pods")["items"])) == (processes, 1)


def test_a_short_lived_pod_gets_no_traffic_and_what_keeps_it_from_the_truth_only_warns(cluster, lab, tmp_path):
    with workloads(cluster, lab, tmp_path, Shape(replicas=1), start=False) as services:
        (workload,), closed = services.workloads, ["https://127.0.0.1:9"]
        services.load(0)
        workload.start()
        workload.wait_healthy()
        grant(workload, POD)
        (serving,) = workload.pods()

        def die(command):
            if ("logs" in command or "delete" in command) and "atlasdb-timelock-trial-" in " ".join(command):
                raise Killed

        with pytest.raises(Killed):
            found(workload, closed, before=die)

        (left,) = workload.get("pods", f"--selector={PREFLIGHT_LABEL}")["items"]
        assert left["metadata"]["labels"]["app"] == workload.name
        assert [one["uid"] for one in left["metadata"]["ownerReferences"]] == [serving["metadata"]["uid"]]
        assert left["spec"]["readinessGates"] and "config" not in [one["name"] for one in left["spec"]["volumes"]]

        eager = {"selector": {"app": workload.name}, "clusterIP": "None", "publishNotReadyAddresses": True}
        cluster.apply(workload.object("v1", "Service", workload.name, spec=eager))
        has(
            found(workload, closed, trustStorePath="/etc/made-at-start.pem"),
            (NOTE,), (UNCHECKED,), (UNCHECKED, "labels"), (NOTE, "Connection refused"),
        )  # fmt: skip
        assert [one["metadata"]["uid"] for one in workload.get("pods")["items"]] == [serving["metadata"]["uid"]]

        grant(workload, f"{POD} {EPHEMERAL}")
        without_store = found(workload, closed, trustStorePath="/etc/made-at-start.pem")
        has(without_store, (REFUSAL,), (REFUSAL, "refused"))

        grant(workload, POD)
        cluster.apply(workload.object("v1", "ResourceQuota", "full", spec={"hard": {"pods": 1}}))
        until(lambda: workload.get("resourcequota/full")["status"].get("used"), workload.described)
        has(found(workload, closed), (UNCHECKED, "exceeded quota"))


def test_an_image_without_a_shell_only_warns_and_a_mounted_object_shows_what_it_lacks(cluster, lab, tmp_path):
    with workloads(cluster, lab, tmp_path, Shape(replicas=1), start=False) as services:
        (workload,), urls = services.workloads, lab.settings.timelock_urls
        configuration, deployment = workload.manifests()
        spec = deployment["spec"]["template"]["spec"]
        bare = {"name": "service", "image": programs.IMAGE, "imagePullPolicy": "Never"}
        spec["containers"] = [bare | {"volumeMounts": [{"name": "config", "mountPath": CONF}]}]
        cluster.apply(configuration, deployment)
        workload.wait_healthy()

        for resources in some((EXEC, POD, EPHEMERAL)):
            grant(workload, resources)
            has(found(workload, urls), (UNCHECKED, "shell"))
        has(
            found(workload, urls, may_try=False, trustStorePath=f"{CONF}/ca.pem"),
            (REFUSAL, f"{CONF}/ca.pem"), (UNCHECKED,),
        )  # fmt: skip


def test_a_missing_trust_store_stops_the_run_before_any_pod(cluster, lab, tmp_path):
    with workloads(cluster, lab, tmp_path, Shape(replicas=1, sidecar=NATIVE)) as services:
        (workload,) = services.workloads
        grant(workload, POD)
        services.user = OPERATOR
        before = services.look()["cluster"]
        workload.trust_store.unlink()

        run = services.play("rehearse.yml")

        assert not run.ok and "config-tls-missing" in run.output and str(TRUST_STORE) in run.output, run.tail
        assert "sidecars" in run.output and services.look()["cluster"] == before
