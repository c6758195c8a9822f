# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a cluster's quotas and admission rules say is known before the stop, by server-side dry runs."""

from __future__ import annotations

import re

import pytest

from lab.kubernetes.cluster import OPERATOR, until
from lab.kubernetes.shape import STATEFUL_SET, Quota, Shape
from support.fleets.cluster_only import grant_documented_role
from support.fleets.workloads import await_timestamps, cluster, lab, workloads

__all__ = ["cluster", "lab"]

pytestmark = pytest.mark.long("kubernetes")

ENFORCE = "pod-security.kubernetes.io/enforce"
ALONE = Shape(replicas=1, quota=Quota())
"""It has a namespace of its own, whose quota has room for no further pod."""
REMOVAL = re.compile(r"patch (pod/\S+ )+'[^']*finalizers[^']*'")
"""The arguments of a printed kubectl command that removes the run's finalizer."""
AS_OPERATOR = {"atlasdb_kubernetes_context": OPERATOR}


def _enforce_baseline(workload) -> None:
    """The lab's pods mount folders of their machine, which this standard forbids."""
    workload.kubectl("label", "namespace", workload.namespace, f"{ENFORCE}=baseline")


def _quota(**spec):
    def make(workload) -> None:
        workload.cluster.apply(workload.object("v1", "ResourceQuota", "further", spec=spec))
        until(lambda: workload.get("resourcequota/further")["status"].get("used"), workload.described)

    return make


def _rule(operations: str, resource: str, expression: str):
    def make(workload) -> None:
        named = {"apiVersion": "admissionregistration.k8s.io/v1", "metadata": {"name": workload.name}}
        rule = {"apiGroups": ["*"], "apiVersions": ["*"], "operations": operations.split(), "resources": [resource]}
        namespace = {"matchLabels": {"kubernetes.io/metadata.name": workload.namespace}}
        matched = {"resourceRules": [rule], "namespaceSelector": namespace}
        policy = {"matchConstraints": matched, "validations": [{"expression": expression}]}
        binding = {"policyName": workload.name, "validationActions": ["Deny"]}
        workload.cluster.apply(
            {**named, "kind": "ValidatingAdmissionPolicy", "spec": policy},
            {**named, "kind": "ValidatingAdmissionPolicyBinding", "spec": binding},
        )

    return make


REJECTED = {
    "no scaling to 0": (_rule("UPDATE", "deployments", "object.spec.replicas > 0"), {}, "patch deployment/"),
    "no TimeLock": (
        _rule("UPDATE", "configmaps", "!object.data['install.yml'].contains('timelockRuntime')"), {}, "patch configmap/"
    ),
    "no deletion": (_rule("DELETE", "replicasets", "false"), AS_OPERATOR, "delete replicaset/"),
    "no such pod": (_rule("CREATE", "pods", "has(object.metadata.labels.team)"), {}, "ValidatingAdmissionPolicy"),
    "Pod Security": (_enforce_baseline, {}, "violates PodSecurity"),
    "Pod Security, with the Role": (_enforce_baseline, AS_OPERATOR, "violates PodSecurity"),
    "no pod with a deadline": (_quota(hard={"pods": 0}, scopes=["Terminating"]), AS_OPERATOR, "quota: further"),
    "a lowered quota": (_quota(hard={"requests.memory": "8Mi"}), {}, "further"),
    "no Secret": (_quota(hard={"secrets": 0}), {}, "create secret/"),
}  # fmt: skip
"""What the administrator has done since the pod began, the workload's variables, and words of the refusal."""


@pytest.mark.refuses("workload-denied")
def test_the_plan_refuses_each_write_and_pod_that_the_cluster_would_reject_and_nothing_else(cluster, lab, tmp_path):
    ordered = Shape(STATEFUL_SET, quota=Quota())
    with workloads(cluster, lab, tmp_path, *[ALONE] * (len(REJECTED) + 1), ordered, start=False) as services:
        *refused, with_the_role, with_an_owner_rule = services.workloads
        services.load(0)
        for workload in services.workloads:
            workload.start()
        for workload in services.workloads:
            workload.wait_healthy()
        # The lab's controllers have the administrator's login, so only its dry runs stand for a person's requests.
        by_controller = "!request.dryRun || request.userInfo.username.endsWith(':statefulset-controller')"
        _rule("CREATE", "pods", f"has(object.metadata.ownerReferences) && ({by_controller})")(with_an_owner_rule)
        services.own[with_the_role] = AS_OPERATOR
        for workload, (make, variables, _words) in zip(refused, REJECTED.values(), strict=True):
            make(workload)
            services.own[workload] = variables
        for workload, variables in services.own.items():
            if variables == AS_OPERATOR:
                grant_documented_role(workload, "## Kubernetes", workload.namespace)
        services.write()
        logins = ":".join(cluster.environment(user)["KUBECONFIG"] for user in (services.user, OPERATOR))

        run = services.refused(KUBECONFIG=logins)

        for workload, (name, (_make, _variables, words)) in zip(refused, REJECTED.items(), strict=True):
            reasons = [reason for reason in run.reasons if reason.startswith(f"{workload.name}: ")]
            assert reasons and all("workload-denied" in one and words in one for one in reasons), (name, run.reasons)
        assert {reason.partition(":")[0] for reason in run.reasons} == {workload.name for workload in refused}
        warned = [line for line in run.said() if "may not create pods" in line]
        assert warned and all(with_the_role.name in line for line in warned), run.tail
        told = services.told()
        assert [service.name for service in services.services if service.settings.password in told] == []


def test_rules_against_the_logins_pods_and_its_clean_up_stop_no_migration_and_no_rollback(cluster, lab, tmp_path):
    with workloads(cluster, lab, tmp_path, Shape(replicas=1, pre_stop_seconds=3)) as services:
        (workload,), services.user = services.workloads, OPERATOR
        grant_documented_role(workload, "## Kubernetes", workload.namespace)
        workload.kubectl("create", "role", "pods", "--verb=create", "--resource=pods")
        workload.kubectl("create", "rolebinding", "pods", "--role=pods", f"--user={OPERATOR}")
        keeps = "oldObject != null && (!has(oldObject.metadata.finalizers) || has(object.metadata.finalizers))"
        _rule("CREATE UPDATE", "pods", f"request.userInfo.username != '{OPERATOR}' || {keeps}")(workload)

        run = services.migrate()

        assert "only reserves pods for controllers" in " ".join(run.said()), run.tail
        assert REMOVAL.search(" ".join(run.last_screen)), run.tail

        run = services.succeed("reverse.yml")

        *_earlier, left, chart, patch, _report = filter(None, run.last_screen)
        assert "strategy: {type: Recreate}" in chart and ".patch" in patch, run.tail
        cluster.run("sh", "-c", f"kubectl --namespace={workload.namespace} patch {left.rpartition(' patch ')[2]}")
        services.assert_as_before()


def test_a_statefulset_whose_stop_meets_a_rule_names_it_and_starts_with_the_printed_patch(cluster, lab, tmp_path):
    with workloads(cluster, lab, tmp_path, Shape(STATEFUL_SET, 1, pre_stop_seconds=15)) as services:
        (workload,), services.user = services.workloads, OPERATOR
        grant_documented_role(workload, "## Kubernetes", workload.namespace)
        run = services.begin("migrate.yml")
        try:
            until(lambda: any("deletionTimestamp" in pod["metadata"] for pod in workload.pods()), lambda: run.tail)
            _rule("UPDATE", "pods", f"request.userInfo.username != '{OPERATOR}'")(workload)
            run.wait()
        finally:
            run.kill()

        screen = run.output.rpartition("PLAY RECAP")[2]
        assert not run.ok and f"ValidatingAdmissionPolicy '{workload.name}'" in screen, run.tail

        workload.kubectl("delete", "validatingadmissionpolicybinding", workload.name)
        cluster.run("sh", "-c", f"kubectl --namespace={workload.namespace} {REMOVAL.search(screen)[0]}")

        workload.wait_healthy()
        assert await_timestamps(workload, workload.pod_names()) == {"embedded"}

        typed = services.type(run.commands[0])

        assert typed.ok, typed.tail
        services.assert_migrated()
