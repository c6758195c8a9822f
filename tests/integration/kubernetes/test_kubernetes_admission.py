# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a cluster's quotas and admission rules say is known before the stop, by server-side dry runs."""

from __future__ import annotations

import pytest

from lab.kubernetes.cluster import OPERATOR, until
from lab.kubernetes.shape import STATEFUL_SET, Quota, Shape
from support.fleets.cluster_only import grant_documented_role
from support.fleets.workloads import cluster, lab, workloads

__all__ = ["cluster", "lab"]

pytestmark = pytest.mark.long("kubernetes")

ENFORCE = "pod-security.kubernetes.io/enforce"
ALONE = Shape(replicas=1, quota=Quota())
"""It has a namespace of its own, whose quota has room for no further pod."""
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
"""What the administrator has done since the pod began, the workload's variables, and what the refusal names."""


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
                grant_documented_role(workload, "kubernetes-role", workload.namespace)
        services.write()
        logins = ":".join(cluster.environment(user)["KUBECONFIG"] for user in (services.user, OPERATOR))

        run = services.refused(KUBECONFIG=logins)

        for workload, (name, (_make, _variables, words)) in zip(refused, REJECTED.items(), strict=True):
            reasons = [reason for reason in run.reasons if reason.startswith(f"{workload.name}: ")]
            assert reasons and all("workload-denied" in one and words in one for one in reasons), (name, run.reasons)
        assert {reason.partition(":")[0] for reason in run.reasons} == {workload.name for workload in refused}
        told = services.told()
        assert [service.name for service in services.services if service.settings.password in told] == []
