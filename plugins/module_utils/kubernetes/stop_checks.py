# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the reasons why a workload cannot be stopped and started safely."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from ..refusal import Refusal
from .kubectl import ApiObject, get_kind_and_name
from .other_writers import check_owning_operators_paused, check_reconcilers_paused
from .revisions import get_revision_resource
from .sharing import check_other_config_readers, find_workloads_sharing_config
from .workload import Workload

_NEIGHBOUR_API_GROUPS = {
    "deployments": "apps", "statefulsets": "apps", "daemonsets": "apps", "jobs": "batch", "cronjobs": "batch",
    "horizontalpodautoscalers": "autoscaling",
}  # fmt: skip
"""The API groups, by resource, of the objects that may mount a workload's configuration or scale it."""
_IMMUTABLE_ADVICE = (
    "Deploy the workload with a mutable copy under another name: see 'An immutable configuration' in the manual."
)


class StopCheckResult(NamedTuple):
    """The result of checking whether a workload can be stopped: reasons against it, and its autoscalers.

    ``autoscalers`` has the ``maxReplicas`` of each.
    """

    refusals: list[Refusal]
    autoscalers: dict[str, int]
    shared_with: Sequence[str] = ()
    """The other workloads that mount the same configuration."""


def check_stoppable(workload: Workload) -> StopCheckResult:
    """Return the reasons why the workload cannot be stopped safely, its autoscalers, and who shares its file.

    If the login lacks rights, the other objects of the namespace are not read.
    """
    own_objects = [
        workload.manifest,
        *(workload.objects[source] for source in dict.fromkeys(key.source for key in workload.config_keys)),
    ]
    refusals = [*_check_workload_and_config(workload, own_objects), *_check_permissions(workload)]
    if any(refusal.code == "workload-denied" for refusal in refusals):
        return StopCheckResult(refusals, {})
    neighbours = workload.kubectl.list_objects(
        ",".join(f"{resource}.{group}" for resource, group in _NEIGHBOUR_API_GROUPS.items())
    )
    scalers = _find_autoscalers(workload, neighbours)
    refusals += [
        *check_reconcilers_paused([*own_objects, *scalers], workload.settings.paused),
        *check_other_config_readers(workload, neighbours),
    ]
    max_replicas = {get_kind_and_name(scaler): scaler["spec"]["maxReplicas"] for scaler in scalers}
    return StopCheckResult(refusals, max_replicas, find_workloads_sharing_config(workload, neighbours))


def _find_autoscalers(workload: Workload, neighbours: Sequence[ApiObject]) -> list[ApiObject]:
    """Return the autoscalers that target the workload, its ReplicaSets or its owners.

    An owner hands its number of replicas on to the workload.
    """
    owned = [workload.manifest, *(pod.manifest for pod in workload.live_pods)]
    owners = [owner for manifest in owned for owner in manifest["metadata"].get("ownerReferences", [])]
    names = {workload.name, *(f"{owner['kind']}/{owner['name']}".lower() for owner in owners)}
    targets = ((neighbour, neighbour["spec"].get("scaleTargetRef")) for neighbour in neighbours)
    return [scaler for scaler, target in targets if target and f"{target['kind']}/{target['name']}".lower() in names]


def _check_workload_and_config(workload: Workload, own_objects: Sequence[ApiObject]) -> Iterator[Refusal]:
    spec = workload.manifest["spec"]
    for manifest in own_objects:
        yield from check_owning_operators_paused(manifest, workload.settings.paused)
        if manifest.get("immutable"):
            yield Refusal("config-not-writable", f"{get_kind_and_name(manifest)} is immutable.", _IMMUTABLE_ADVICE)
    if workload.is_paused and workload.is_fully_ready and not workload.saved.hold:
        found = f"The rollout of {workload.name} is paused. A run would resume it, and so deploy all pending changes."
        yield Refusal("workload-rollout", found, "Resume the rollout, and wait until it has finished.")
    if spec.get("updateStrategy", {}).get("rollingUpdate", {}).get("partition"):
        found = f"The rollout of {workload.name} has a partition, so the run could not keep new pods from starting."
        yield Refusal("workload-rollout", found, "Set the partition to 0, and let the rollout finish.")
    if spec.get("persistentVolumeClaimRetentionPolicy", {}).get("whenScaled") == "Delete":
        found = f"Kubernetes would delete the volumes of {workload.name} when the run scales it to 0."
        do = "In its persistentVolumeClaimRetentionPolicy, set whenScaled to Retain until the run has ended."
        yield Refusal("workload-unsupported", found, do)
    if workload.settings.has_checker:
        found = "atlasdb_validate_command cannot be run in a pod."
        yield Refusal("workload-unsupported", found, "Unset it for this service.")


def _check_permissions(workload: Workload) -> Iterator[Refusal]:
    """Yield a refusal if the Kubernetes login lacks a permission that the run needs.

    The permissions that it took to read the workload are not asked for again.
    """
    changed = dict.fromkeys([workload.name, *(key.source for key in workload.config_keys), workload.state_secret])
    wanted = [("patch", f"{kind}s", name) for kind, _slash, name in (target.partition("/") for target in changed)]
    wanted += [] if workload.state_secret in workload.objects else [("create", "secrets", "")]
    wanted += [(verb, "pods", "") for verb in ("get", "patch", "delete")] + [("get", "pods/log", "")]
    wanted += [
        ("list", resource, "") for resource in (*_NEIGHBOUR_API_GROUPS, "events", get_revision_resource(workload))
    ]
    wanted += [("delete", get_revision_resource(workload), "")]
    groups, namespace = (
        {**_NEIGHBOUR_API_GROUPS, get_revision_resource(workload): "apps"},
        workload.manifest["metadata"]["namespace"],
    )
    requests = [
        dict(
            zip(("resource", "subresource"), resource.split("/")),
            namespace=namespace, verb=verb, group=groups.get(resource, ""), name=name,
        )
        for verb, resource, name in wanted
    ]  # fmt: skip
    missing = [
        " ".join(right).strip() for right, may in zip(wanted, workload.kubectl.query_permissions(requests)) if not may
    ]
    if missing:
        yield Refusal(
            "workload-denied", f"In the namespace {namespace}, your Kubernetes login may not: {'; '.join(missing)}."
        )
