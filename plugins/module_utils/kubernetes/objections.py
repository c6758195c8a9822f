# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What speaks against stopping and starting a workload."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from ..refusal import Refusal
from .kubectl import Object, name_of
from .revisions import revisions_of
from .sharing import find_sharing_workloads, refuse_other_readers
from .workload import Workload
from .writers import unpaused, unpaused_owners

_NEIGHBOURS = {
    "deployments": "apps", "statefulsets": "apps", "daemonsets": "apps", "jobs": "batch", "cronjobs": "batch",
    "horizontalpodautoscalers": "autoscaling",
}  # fmt: skip
"""The resources, with their groups, that may have the workload's configuration or scale it."""
_COPY_IT = (
    "The API lets nobody change that. Deploy the workload with a mutable copy under another name: see 'An immutable"
    " configuration' in docs/kubernetes.md."
)


class Survey(NamedTuple):
    """The ``objections`` to a stop, and the highest number of replicas that each of the ``autoscalers`` may ask for."""

    objections: list[Refusal]
    autoscalers: dict[str, int]
    shared_with: Sequence[str] = ()
    """The other workloads that mount its configuration."""


def survey(workload: Workload) -> Survey:
    """Return what the workload and its neighbours mean for a stop. Without the rights, these cannot be read."""
    own = [workload.found, *(workload.objects[source] for source in dict.fromkeys(key.source for key in workload.keys))]
    found = [*_of_own(workload, own), *_missing_rights(workload)]
    if any(one.code == "workload-denied" for one in found):
        return Survey(found, {})
    neighbours = workload.kubectl.find(",".join(f"{resource}.{group}" for resource, group in _NEIGHBOURS.items()))
    scalers = _find_autoscalers(workload, neighbours)
    found += [*unpaused([*own, *scalers], workload.settings.paused), *refuse_other_readers(workload, neighbours)]
    most = {name_of(scaler): scaler["spec"]["maxReplicas"] for scaler in scalers}
    return Survey(found, most, find_sharing_workloads(workload, neighbours))


def _find_autoscalers(workload: Workload, neighbours: Sequence[Object]) -> list[Object]:
    """Return the autoscalers of the workload, of its ReplicaSets, and of its owners, which hand their replicas on."""
    owned = [workload.found, *(pod.found for pod in workload.live_pods)]
    owners = [owner for found in owned for owner in found["metadata"].get("ownerReferences", [])]
    names = {workload.name, *(f"{owner['kind']}/{owner['name']}".lower() for owner in owners)}
    targets = ((neighbour, neighbour["spec"].get("scaleTargetRef")) for neighbour in neighbours)
    return [scaler for scaler, target in targets if target and f"{target['kind']}/{target['name']}".lower() in names]


def _of_own(workload: Workload, own: Sequence[Object]) -> Iterator[Refusal]:
    spec = workload.found["spec"]
    for one in own:
        yield from unpaused_owners(one, workload.settings.paused)
        if one.get("immutable"):
            yield Refusal("config-not-writable", f"{name_of(one)} is immutable.", _COPY_IT)
    if workload.is_paused and workload.serves and not workload.notes.hold:
        found = f"The rollout of {workload.name} is paused. A run would resume it, with all changes that wait."
        yield Refusal("workload-rollout", found, "Resume it, and let it end.")
    if spec.get("updateStrategy", {}).get("rollingUpdate", {}).get("partition"):
        found = f"The rollout of {workload.name} has a partition: new pods would not get the gate."
        yield Refusal("workload-rollout", found, "Set the partition to 0, and let the rollout end.")
    if spec.get("persistentVolumeClaimRetentionPolicy", {}).get("whenScaled") == "Delete":
        found = f"The cluster would delete the volumes of {workload.name} when it is scaled to 0."
        yield Refusal("workload-unsupported", found, "Set whenScaled to Retain for the time of the run.")
    if workload.settings.has_checker:
        found = "atlasdb_validate_command cannot be run in a pod."
        yield Refusal("workload-unsupported", found, "Unset it for this service.")


def _missing_rights(workload: Workload) -> Iterator[Refusal]:
    """The rights that reading the workload has not shown."""
    changed = dict.fromkeys([workload.name, *(key.source for key in workload.keys), workload.notes_name])
    wanted = [("patch", f"{kind}s", name) for kind, _slash, name in (one.partition("/") for one in changed)]
    wanted += [] if workload.notes_name in workload.objects else [("create", "secrets", "")]
    wanted += [(verb, "pods", "") for verb in ("get", "patch", "delete")] + [("get", "pods/log", "")]
    wanted += [("list", resource, "") for resource in (*_NEIGHBOURS, "events", revisions_of(workload))]
    wanted += [("delete", revisions_of(workload), "")]
    groups, namespace = {**_NEIGHBOURS, revisions_of(workload): "apps"}, workload.found["metadata"]["namespace"]
    requests = [
        dict(
            zip(("resource", "subresource"), resource.split("/")),
            namespace=namespace, verb=verb, group=groups.get(resource, ""), name=name,
        )
        for verb, resource, name in wanted
    ]  # fmt: skip
    missing = [" ".join(right).strip() for right, may in zip(wanted, workload.kubectl.may(requests)) if not may]
    if missing:
        yield Refusal("workload-denied", f"In the namespace {namespace}, the login may not: {'; '.join(missing)}.")
