# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Where a trial's script runs: in a pod that serves, in a short-lived pod, or in an ephemeral container."""

from __future__ import annotations

import contextlib
import re
import secrets
import time
from abc import ABC, abstractmethod
from collections.abc import Collection

from ...findings import NO_PROGRAM
from ...refusal import Refusal
from ..kubectl import PROGRAM_NOT_FOUND, Object
from ..mounts import volume_of
from ..pods import Pod
from ..workload import Workload
from .pod_files import mounts_for

TRIAL = "atlasdb.timelock/trial"
"""The label of a short-lived pod, and the readiness gate that it never passes."""

_SECONDS = 120
_POLL_SECONDS = 0.5
_ON_ITS_WAY = (None, "ContainerCreating", "PodInitializing")
_CLAIM, _ALSO_UNREADY = "persistentVolumeClaim", "publishNotReadyAddresses"
_WHOLE_LOG = ("--tail=-1", "--limit-bytes=0")


class NotTried(Exception):
    """The text says why the script has not run."""


class NoShell(NotTried):
    """No other place would do better."""

    def __init__(self) -> None:
        super().__init__("the image has no shell")


class Place(ABC):
    """One that has the files and the network of the service's ``container`` in the ``pod``, which is ready.

    ``stores`` are the paths that matter.
    """

    right: Object
    """What the login must be allowed."""
    is_logged = True
    """Whether what the script prints goes to a log."""
    root = ""

    def __init__(self, workload: Workload, pod: Pod, container: Object, stores: Collection[str]) -> None:
        self._workload, self._kubectl, self._pod, self._container = workload, workload.kubectl, pod, container
        self._stores = stores
        self._name = f"atlasdb-timelock-trial-{secrets.token_hex(4)}"
        self.route_doubt = ""
        """Why the service may have another route. It is known after ``run``."""

    @abstractmethod
    def run(self, script: str) -> str:
        """What the script has printed. Raises NotTried or Refusal."""

    def has(self, _path: str) -> bool:
        """Whether the script sees there what the service sees."""
        return True

    def doubt_of(self, path: str, _is_writable: bool) -> str:
        """Why the service's next pod may find something else there."""
        is_fixed = any(one.get("subPath") or one.get("subPathExpr") for one in mounts_for(self._container, path))
        return f"{self._pod.name} has {path} by subPath, as it was when that pod began" if is_fixed else ""

    def _log_at_end(self, pod: str, statuses: str) -> str:
        deadline = time.monotonic() + _SECONDS
        while time.monotonic() < deadline:
            status = self._kubectl.get([pod]).get(pod, {"status": {"phase": "Failed"}}).get("status", {})
            state: Object = next((one["state"] for one in status.get(statuses, []) if one["name"] == self._name), {})
            if PROGRAM_NOT_FOUND.search(str(state)):
                raise NoShell
            if "terminated" in state:
                return self._kubectl.log(pod, self._name, *_WHOLE_LOG)
            if (reason := state.get("waiting", {}).get("reason")) not in _ON_ITS_WAY or status.get("phase") == "Failed":
                raise NotTried(f"its container has not started ({reason or status.get('reason', 'the pod is gone')})")
            time.sleep(_POLL_SECONDS)
        raise NotTried(f"its container has not ended in {_SECONDS} s")


def _command(script: str) -> list[str]:
    """The kubelet expands ``$(NAME)`` in a container's command, and makes ``$`` of ``$$``."""
    return ["sh", "-c", script.replace("$", "$$")]


def _only(found: Object, *fields: str) -> Object:
    return {field: found[field] for field in fields if field in found}


def _read_only(mount: Object) -> Object:
    return {**_only(mount, "name", "mountPath", "subPath"), "readOnly": True}


class ServingContainer(Place):
    """``kubectl exec``, which changes no object."""

    right = {"verb": "create", "resource": "pods", "subresource": "exec"}
    is_logged = False

    def run(self, script: str) -> str:
        try:
            return self._kubectl.execute(self._pod.name, self._container["name"], ["sh", "-c", script], _SECONDS)
        except Refusal as refusal:
            raise (NoShell() if refusal.concerns == NO_PROGRAM else refusal) from None


class ShortLivedPod(Place):
    """One container of the service's image, on the machine of the pod that serves. It has no variables and no port.

    That pod is its controller: so no workload adopts it, and the cluster removes it with that pod at the latest.
    """

    right = {"verb": "create", "resource": "pods"}

    _VOLUMES = frozenset({"configMap", "secret", "projected", "hostPath", "image"})
    """Those that any pod gets with the same content."""
    _OF_THE_POD = (
        "nodeName", "tolerations", "securityContext", "serviceAccountName", "imagePullSecrets", "runtimeClassName",
        "hostNetwork", "hostUsers", "dnsPolicy", "dnsConfig", "hostAliases",
    )  # fmt: skip
    _RESOURCES = {"requests": {"cpu": "50m", "memory": "64Mi"}, "limits": {"cpu": "200m", "memory": "64Mi"}}

    def has(self, path: str) -> bool:
        return all(map(self._can_mount, mounts_for(self._container, path)))

    def doubt_of(self, path: str, is_writable: bool) -> str:
        may_differ = is_writable and not mounts_for(self._container, path)
        return f"{path} was seen as the image has it, and the service's start may write it" if may_differ else ""

    def run(self, script: str) -> str:
        labels = self._workload.found["spec"]["template"].get("metadata", {}).get("labels", {})
        if not self._may_have(labels):
            labels, self.route_doubt = {}, "the pod that has tried it lacked the labels by which NetworkPolicies go"
        elif self._has_more_network():
            self.route_doubt = "the pod that has tried it lacked the service's sidecars or further networks"
        # The rules of a NetworkPolicy may come a moment after the pod.
        pod = self._manifest(f"sleep 2\n{script}", labels)
        admitted = self._kubectl.admitted(pod)["spec"]
        if len(admitted["containers"]) > 1 or admitted.get("initContainers"):
            raise NotTried("the cluster would add containers to a pod of the trial")
        try:
            self._kubectl.create(pod)
            return self._log_at_end(f"pod/{self._name}", "containerStatuses")
        finally:
            self._kubectl.delete([f"pod/{self._name}"])

    def _can_mount(self, mount: Object) -> bool:
        volume = volume_of(self._pod.spec, mount)
        alone = {"containers": [{"volumeMounts": [mount]}], "volumes": [volume]}
        has_store = any(mount in mounts_for(self._container, path) for path in self._stores)
        # A claim with the service's data may be for one pod only.
        fits = self._VOLUMES.intersection(volume) or (_CLAIM in volume and (has_store or mount.get("readOnly")))
        return bool(fits) and not mount.get("subPathExpr") and not self._workload.shares_with(alone)

    def _may_have(self, labels: Object) -> bool:
        """A pod that is never ready gets the traffic only of a Service that asks for such pods."""
        try:
            eager = [one["spec"] for one in self._kubectl.find("services") if one["spec"].get(_ALSO_UNREADY)]
        except Refusal:
            return False
        return not any(one.get("selector") and one["selector"].items() <= labels.items() for one in eager)

    def _has_more_network(self) -> bool:
        spec, annotations = self._pod.spec, self._pod.found["metadata"].get("annotations", {})
        running = [*spec["containers"], *(one for one in spec.get("initContainers", []) if "restartPolicy" in one)]
        return len(running) > 1 or any(re.search("/networks$|egress", name) for name in annotations)

    def _manifest(self, script: str, labels: Object) -> Object:
        spec, serving = self._pod.spec, self._pod.found["metadata"]
        mounts = [_read_only(one) for one in self._container.get("volumeMounts", []) if self._can_mount(one)]
        volumes = [one for one in spec.get("volumes", []) if one["name"] in {mount["name"] for mount in mounts}]
        # The kubelet changes neither owners nor labels of a claim that is read-only.
        volumes = [{**one, _CLAIM: {**one[_CLAIM], "readOnly": True}} if _CLAIM in one else one for one in volumes]
        container = {
            **_only(self._container, "image", "imagePullPolicy", "securityContext"), "name": self._name,
            "command": _command(script), "volumeMounts": mounts, "resources": self._RESOURCES,
        }  # fmt: skip
        owner = {"apiVersion": "v1", "kind": "Pod", **_only(serving, "name", "uid"), "controller": True}
        metadata = {
            "name": self._name, "labels": {**labels, TRIAL: self._workload.found["metadata"]["uid"]},
            "ownerReferences": [owner],
        }  # fmt: skip
        own = {
            **_only(spec, *self._OF_THE_POD), "containers": [container], "volumes": volumes, "restartPolicy": "Never",
            "readinessGates": [{"conditionType": TRIAL}], "activeDeadlineSeconds": _SECONDS,
            "terminationGracePeriodSeconds": 0, "automountServiceAccountToken": False, "enableServiceLinks": False,
        }  # fmt: skip
        return {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": own}


class EphemeralContainer(Place):
    """It sees the service's files through the service's first process, since it can have no mount by subPath.

    Kubernetes keeps its entry, as ended, for as long as the pod lives. So it is the last choice.
    """

    right = {"verb": "patch", "resource": "pods", "subresource": "ephemeralcontainers"}
    # Under a runtime that cannot join the service's processes, the first process is the script.
    root = "$([ $$ = 1 ] && echo /proc/0 || echo /proc/1/root)"

    def has(self, _path: str) -> bool:
        return not (self._pod.spec.get("shareProcessNamespace") or self._pod.spec.get("hostPID"))

    def run(self, script: str) -> str:
        mounts = [one for one in self._container.get("volumeMounts", []) if not _only(one, "subPath", "subPathExpr")]
        more = {
            **_only(self._container, "imagePullPolicy", "securityContext"),
            "volumeMounts": [*map(_read_only, mounts)],
        }
        self._kubectl.debug(self._pod.name, self._name, self._container, _command(script), more)
        return self._log_at_end(self._pod.name, "ephemeralContainerStatuses")


def places(workload: Workload, pod: Pod, container: Object, stores: Collection[str]) -> list[Place]:
    """Those that the login may use, by what they leave behind. What a killed run has left is removed first."""
    about = workload.found["metadata"]
    left = [
        one.name for one in workload.other_pods if one.found["metadata"].get("labels", {}).get(TRIAL) == about["uid"]
    ]
    kinds: list[type[Place]] = [ServingContainer, ShortLivedPod, EphemeralContainer]
    allowed: list[bool] = []
    with contextlib.suppress(Refusal):
        allowed = workload.kubectl.may([{**kind.right, "namespace": about["namespace"]} for kind in kinds])
        if left:
            workload.kubectl.delete(left)
    return [kind(workload, pod, container, stores) for kind, is_allowed in zip(kinds, allowed) if is_allowed]
