# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Whether the cluster will admit the pods that are to come back after the stop."""

from __future__ import annotations

import contextlib
import re
import string
from collections.abc import Iterator
from decimal import Decimal

from ...findings import NOTE, Finding
from ...refusal import Refusal
from ..kubectl import Object, Write, name_of
from ..workload import Workload

_FULL_QUOTA = re.compile(r"exceeded quota: \S+ requested: (\S+), used: (\S+), limited: (\S+)")
_OF_EVERY_POD = re.compile(r"(count/)?pods|(requests\.|limits\.)?(cpu|memory)")
"""The resources of which each pod takes some, if a quota limits them."""
_FACTORS = {
    **{suffix: Decimal(1000) ** power for power, suffix in enumerate(("n", "u", "m", "", *"kMGTPE"), -3)},
    **{f"{letter}i": Decimal(1024) ** power for power, letter in enumerate("KMGTPE", 1)},
}
_POD_SECURITY = "violates PodSecurity"
_ADMIT_IT = (
    "Have the cluster's administrator raise the quota or make an exception, or deploy a template that is admitted."
    " Until then, a pod that ends is not replaced."
)


def check_next_pod(workload: Workload) -> Iterator[Finding]:
    """Object if the cluster rejects a pod of the workload's template, and warn if the login may not ask."""
    namespace = workload.found["metadata"]["namespace"]
    (may_create,) = workload.kubectl.may([{"verb": "create", "resource": "pods", "namespace": namespace}])
    if obstacle := _try_new_pod(workload) if may_create else _try_pod_security(workload):
        found = f"The pods of {workload.name} would not come back after the stop. {obstacle}"
        yield Refusal("workload-denied", found, _ADMIT_IT)
    elif not may_create:
        found = (
            "The login may not create pods, so the cluster was not asked whether a quota or an admission rule keeps"
            f" the pods of {workload.name} from coming back."
        )
        yield Finding("workload-denied", found, "Give it that right for a dry run.", NOTE)


def _try_new_pod(workload: Workload) -> str | None:
    """Return a sentence on what keeps the pods from being made after the stop; None if nothing does."""
    rejection = workload.kubectl.dry_run(Write("create", ("pod",), _build_next_pod(workload)))
    if rejection and _has_room_after_stop(workload, rejection.printed):
        return _find_overdrawn_quota(workload)
    return f"In a dry run, {rejection.refusal.found}" if rejection else None


def _try_pod_security(workload: Workload) -> str | None:
    """Return what Pod Security says of a pod that serves. It judges an update only if that names another image.

    Other rules may object to that image, which no real pod gets. So only this answer counts.
    """
    pod = workload.ready_pods[0]
    containers = [{**container, "image": f"{container['image']}-dry-run"} for container in pod.spec["containers"]]
    rejection = workload.kubectl.dry_run(Write("patch", (pod.name,), {"spec": {"containers": containers}}))
    return f"In a dry run, {rejection.refusal.found}" if rejection and _POD_SECURITY in rejection.printed else None


def _build_next_pod(workload: Workload) -> Object:
    """Return a pod as the workload's controller makes it, with the owner, labels and claims of one that serves."""
    serving, template = workload.ready_pods[0], workload.found["spec"]["template"].get("metadata", {})
    about, spec = serving.found["metadata"], workload.spec
    # To block an owner's deletion may take a right of its own.
    owners = [{**owner, "blockOwnerDeletion": False} for owner in about["ownerReferences"]]
    claims = {claim["metadata"]["name"] for claim in workload.found["spec"].get("volumeClaimTemplates", [])}
    volumes = [volume for volume in spec.get("volumes", []) if volume["name"] not in claims]
    volumes += [volume for volume in serving.spec.get("volumes", []) if volume["name"] in claims]
    of_controller = {key: value for key, value in about.get("labels", {}).items() if _is_controllers_label(key)}
    metadata = {
        "generateName": about.get("generateName", f"{workload.found['metadata']['name']}-"),
        "labels": {**of_controller, **template.get("labels", {})},
        "annotations": template.get("annotations", {}),
        "ownerReferences": owners,
    }
    return {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": {**spec, "volumes": volumes}}


def _is_controllers_label(key: str) -> bool:
    prefixes = ("statefulset.kubernetes.io/", "apps.kubernetes.io/")
    return key in ("pod-template-hash", "controller-revision-hash") or key.startswith(prefixes)


def _has_room_after_stop(workload: Workload, printed: str) -> bool:
    """Return whether a quota has rejected the pod only because the pods that serve still count.

    Quotas are asked last, so every rule has admitted such a pod.
    """
    figures = _FULL_QUOTA.search(printed)
    if not figures:
        return False
    requested, used, limited = map(_read_quantities, figures.groups())
    return all(
        max(used[resource] - len(workload.live_pods) * each, Decimal(0)) + workload.replicas_to_serve * each
        <= limited[resource]
        for resource, each in requested.items()
    )


def _find_overdrawn_quota(workload: Workload) -> str | None:
    """Return a sentence on a quota for all pods that is exceeded already, if the login may list quotas.

    A dry run names only the first quota that is full, which may hide such a one.
    """
    with contextlib.suppress(Refusal):
        for quota in workload.kubectl.find("resourcequotas"):
            status, is_for_all = quota.get("status", {}), quota["spec"].keys() == {"hard"}
            for resource, used in status.get("used", {}).items() if is_for_all else ():
                limit = status["hard"][resource]
                if _OF_EVERY_POD.fullmatch(resource) and _read_quantity(used) > _read_quantity(limit):
                    return f"{name_of(quota)} allows {resource}={limit}, and {used} are in use."
    return None


def _read_quantities(text: str) -> dict[str, Decimal]:
    """Return the amounts in a list such as ``pods=1,requests.memory=16Mi``."""
    pairs = (pair.rpartition("=") for pair in text.split(","))
    return {resource: _read_quantity(amount) for resource, _equals, amount in pairs}


def _read_quantity(text: str) -> Decimal:
    number = text.rstrip(string.ascii_letters)
    return Decimal(number) * _FACTORS[text[len(number) :]]
