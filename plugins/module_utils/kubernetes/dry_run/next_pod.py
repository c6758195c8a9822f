# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks whether the cluster will admit a workload's new pods after the stop."""

from __future__ import annotations

import contextlib
import re
import string
from collections.abc import Iterator
from decimal import Decimal

from ...findings import NOTE, Finding
from ...refusal import Refusal
from ..kubectl import ApiObject, DryRunRejection, WriteRequest, get_kind_and_name
from ..workload import Workload

_EXCEEDED_QUOTA_PATTERN = re.compile(r"exceeded quota: \S+ requested: (\S+), used: (\S+), limited: (\S+)")
_PER_POD_RESOURCE_PATTERN = re.compile(r"(count/)?pods|(requests\.|limits\.)?(cpu|memory)")
"""Matches the quota resources of which every pod uses some: pods, CPU and memory."""
_QUANTITY_SUFFIX_FACTORS = {
    **{suffix: Decimal(1000) ** power for power, suffix in enumerate(("n", "u", "m", "", *"kMGTPE"), -3)},
    **{f"{letter}i": Decimal(1024) ** power for power, letter in enumerate("KMGTPE", 1)},
}
_POD_SECURITY_ERROR = "violates PodSecurity"
_ADMISSION_ADVICE = (
    "Ask the cluster's administrator to raise the quota or make an exception, or correct the pod template. Until"
    " then, a pod that ends is not replaced."
)
_CONTROLLER_ACCOUNTS = {"Deployment": "replicaset-controller", "StatefulSet": "statefulset-controller"}
"""The service accounts in kube-system that create the pods of each kind of workload."""
_ASK_ADMINISTRATOR_ADVICE = (
    "Before the run, ask the cluster's administrator whether it does. If not, the pods will not start after the stop."
)


def check_new_pod_admission(workload: Workload) -> Iterator[Finding]:
    """Yield a refusal if the cluster would reject a new pod of the workload, or a note if the login cannot find out."""
    namespace, account = workload.manifest["metadata"]["namespace"], _CONTROLLER_ACCOUNTS[workload.manifest["kind"]]
    may_create, may_impersonate = workload.kubectl.query_permissions([
        {"verb": "create", "resource": "pods", "namespace": namespace},
        {"verb": "impersonate", "resource": "serviceaccounts", "namespace": "kube-system", "name": account},
    ])  # fmt: skip
    create = WriteRequest("create", ("pod",), _build_new_pod_manifest(workload))
    rejection, doubt = workload.kubectl.dry_run(create) if may_create else None, None
    if not may_create:
        found = (
            f"Not checked: whether a quota or an admission rule rejects new pods of {workload.name} after the stop."
            " Your Kubernetes login may not create pods, which the dry run needs."
        )
        doubt = Finding("workload-denied", found, "To check it, grant the login create on pods.", NOTE)
    elif rejection and rejection.is_by_rule and may_impersonate:
        rejection = workload.kubectl.dry_run(create._replace(as_user=f"system:serviceaccount:kube-system:{account}"))
        if not rejection:
            found = f"An admission rule lets the {account} create pods of {workload.name}, but not your login."
            yield Finding("workload-denied", found, "No action is needed.", NOTE)
    elif rejection and rejection.is_by_rule:
        found = (
            f"An admission rule does not let your login create a pod of {workload.name}. That is harmless if the rule"
            f" only reserves pods for controllers. In a dry run, {rejection.refusal.found}"
        )
        doubt = Finding("workload-denied", found, _ASK_ADMINISTRATOR_ADVICE, NOTE)
    if reason := _find_pod_security_rejection(workload) if doubt else _explain_rejection(workload, rejection):
        found = f"The pods of {workload.name} would not start again after the stop. {reason}"
        yield Refusal("workload-denied", found, _ADMISSION_ADVICE, predicts_start=True)
    elif doubt:
        yield doubt


def _explain_rejection(workload: Workload, rejection: DryRunRejection | None) -> str | None:
    """Return why the pods would be rejected after the stop, given the dry run of one; None if they would not."""
    if rejection and _fits_quota_after_stop(workload, rejection.printed):
        return _find_exceeded_quota(workload)
    return f"In a dry run, {rejection.refusal.found}" if rejection else None


def _find_pod_security_rejection(workload: Workload) -> str | None:
    """Return why Pod Security would reject a pod like one that is ready now, or None.

    It judges an update only if that names another image, so the dry run changes the image. Other rules may object to
    that image, which no real pod gets. So only Pod Security's answer counts.
    """
    pod = workload.ready_pods[0]
    containers = [{**container, "image": f"{container['image']}-dry-run"} for container in pod.spec["containers"]]
    rejection = workload.kubectl.dry_run(WriteRequest("patch", (pod.name,), {"spec": {"containers": containers}}))
    return (
        f"In a dry run, {rejection.refusal.found}" if rejection and _POD_SECURITY_ERROR in rejection.printed else None
    )


def _build_new_pod_manifest(workload: Workload) -> ApiObject:
    """Return a pod as the workload's controller makes it, with the owner, labels and claims of one that serves."""
    serving, template = workload.ready_pods[0], workload.manifest["spec"]["template"].get("metadata", {})
    pod_metadata, spec = serving.manifest["metadata"], workload.pod_spec
    # To block an owner's deletion may take a right of its own.
    owners = [{**owner, "blockOwnerDeletion": False} for owner in pod_metadata["ownerReferences"]]
    claims = {claim["metadata"]["name"] for claim in workload.manifest["spec"].get("volumeClaimTemplates", [])}
    volumes = [volume for volume in spec.get("volumes", []) if volume["name"] not in claims]
    volumes += [volume for volume in serving.spec.get("volumes", []) if volume["name"] in claims]
    controller_labels = {
        key: value for key, value in pod_metadata.get("labels", {}).items() if _is_label_set_by_controller(key)
    }
    metadata = {
        "generateName": pod_metadata.get("generateName", f"{workload.manifest['metadata']['name']}-"),
        "labels": {**controller_labels, **template.get("labels", {})},
        "annotations": template.get("annotations", {}),
        "ownerReferences": owners,
    }
    return {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": {**spec, "volumes": volumes}}


def _is_label_set_by_controller(key: str) -> bool:
    prefixes = ("statefulset.kubernetes.io/", "apps.kubernetes.io/")
    return key in ("pod-template-hash", "controller-revision-hash") or key.startswith(prefixes)


def _fits_quota_after_stop(workload: Workload, printed: str) -> bool:
    """Return whether a new pod that a quota has rejected would fit once the workload's current pods are stopped.

    Quotas are asked last, so every rule has admitted such a pod.
    """
    figures = _EXCEEDED_QUOTA_PATTERN.search(printed)
    if not figures:
        return False
    requested, used, limited = map(_parse_quantities, figures.groups())
    return all(
        max(used[resource] - len(workload.live_pods) * per_pod, Decimal(0)) + workload.target_replicas * per_pod
        <= limited[resource]
        for resource, per_pod in requested.items()
    )


def _find_exceeded_quota(workload: Workload) -> str | None:
    """Describe a ResourceQuota that is already exceeded and applies to every pod; None if none is found.

    A dry run names only the first quota that is full, which may hide such a one. The login may be unable to list them.
    """
    with contextlib.suppress(Refusal):
        for quota in workload.kubectl.list_objects("resourcequotas"):
            status, is_for_all = quota.get("status", {}), quota["spec"].keys() == {"hard"}
            for resource, used in status.get("used", {}).items() if is_for_all else ():
                limit = status["hard"][resource]
                if _PER_POD_RESOURCE_PATTERN.fullmatch(resource) and _parse_quantity(used) > _parse_quantity(limit):
                    return f"{get_kind_and_name(quota)} allows {resource}={limit}, and {used} are in use."
    return None


def _parse_quantities(text: str) -> dict[str, Decimal]:
    """Return the amounts in a list such as ``pods=1,requests.memory=16Mi``."""
    pairs = (pair.rpartition("=") for pair in text.split(","))
    return {resource: _parse_quantity(amount) for resource, _equals, amount in pairs}


def _parse_quantity(text: str) -> Decimal:
    number = text.rstrip(string.ascii_letters)
    return Decimal(number) * _QUANTITY_SUFFIX_FACTORS[text[len(number) :]]
