# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the preflight script in a ready pod, in a short-lived pod, or in an ephemeral container."""

from __future__ import annotations

import contextlib
import re
import secrets
import time
from abc import ABC, abstractmethod
from collections.abc import Collection

from ...findings import NO_PROGRAM
from ...refusal import Refusal
from ..kubectl import PROGRAM_NOT_FOUND, ApiObject
from ..mounts import find_volume
from ..pods import Pod
from ..workload import Workload
from .pod_files import find_mounts_at_or_below

PREFLIGHT_LABEL = "atlasdb.timelock/trial"
"""The label of a short-lived preflight pod, and the name of the readiness gate that it never passes."""

_TIMEOUT_SECONDS = 120
_POLL_SECONDS = 0.5
_STARTING_REASONS = (None, "ContainerCreating", "PodInitializing")
_PVC_KEY, _PUBLISH_UNREADY_KEY = "persistentVolumeClaim", "publishNotReadyAddresses"
_WHOLE_LOG_OPTIONS = ("--tail=-1", "--limit-bytes=0")


class ScriptNotRun(Exception):
    """Raised if the preflight script could not be run to its end. The message says why."""


class ImageHasNoShell(ScriptNotRun):
    """Raised if the service's image has no shell, so that no other runner could run the script either."""

    def __init__(self) -> None:
        super().__init__("the image has no shell")


class PodScriptRunner(ABC):
    """Runs a shell script with the files and the network of the service's ``container`` in a ready ``pod``.

    ``stores`` are the paths of the trust store and the key store.
    """

    required_permission: ApiObject
    """The permission that the Kubernetes login needs for this runner."""
    is_logged = True
    """Whether the script's output goes to a container log."""
    root = ""

    def __init__(self, workload: Workload, pod: Pod, container: ApiObject, stores: Collection[str]) -> None:
        self._workload, self._kubectl, self._pod, self._container = workload, workload.kubectl, pod, container
        self._stores = stores
        self._name = f"atlasdb-timelock-trial-{secrets.token_hex(4)}"
        self.route_caveat = ""
        """Why the service's network route may differ from the script's. It is known after ``run_script``."""

    @abstractmethod
    def run_script(self, script: str) -> str:
        """Run the shell script, and return its output. Raises ScriptNotRun or Refusal."""

    def can_see_path(self, _path: str) -> bool:
        """Return whether the script sees the same files at a path as the service does."""
        return True

    def explain_why_files_may_differ(self, path: str, _is_writable: bool) -> str:
        """Return why the files that the script saw at ``path`` may differ in the service's next pod, or ""."""
        is_fixed = any(
            mount.get("subPath") or mount.get("subPathExpr") for mount in find_mounts_at_or_below(self._container, path)
        )
        return f"{self._pod.name} has {path} by subPath, so its copy may be out of date" if is_fixed else ""

    def _wait_for_exit_and_read_log(self, pod: str, statuses: str) -> str:
        deadline = time.monotonic() + _TIMEOUT_SECONDS
        while time.monotonic() < deadline:
            status = self._kubectl.get([pod]).get(pod, {"status": {"phase": "Failed"}}).get("status", {})
            state: ApiObject = next(
                (container["state"] for container in status.get(statuses, []) if container["name"] == self._name), {}
            )
            if PROGRAM_NOT_FOUND.search(str(state)):
                raise ImageHasNoShell
            if "terminated" in state:
                return self._kubectl.read_log(pod, self._name, *_WHOLE_LOG_OPTIONS)
            if (reason := state.get("waiting", {}).get("reason")) not in _STARTING_REASONS or status.get(
                "phase"
            ) == "Failed":
                raise ScriptNotRun(
                    f"the test container did not start ({reason or status.get('reason', 'the pod is gone')})"
                )
            time.sleep(_POLL_SECONDS)
        raise ScriptNotRun(f"the test container did not finish in {_TIMEOUT_SECONDS} s")


def _build_shell_command(script: str) -> list[str]:
    """Return the container command that runs ``script``, with ``$`` doubled, as the kubelet expands ``$(NAME)``."""
    return ["sh", "-c", script.replace("$", "$$")]


def _pick_fields(source: ApiObject, *fields: str) -> ApiObject:
    return {field: source[field] for field in fields if field in source}


def _make_mount_read_only(mount: ApiObject) -> ApiObject:
    return {**_pick_fields(mount, "name", "mountPath", "subPath"), "readOnly": True}


class KubectlExecRunner(PodScriptRunner):
    """Runs the script in the service's own container with ``kubectl exec``, which changes no object."""

    required_permission = {"verb": "create", "resource": "pods", "subresource": "exec"}
    is_logged = False

    def run_script(self, script: str) -> str:
        try:
            return self._kubectl.exec_in_container(
                self._pod.name, self._container["name"], ["sh", "-c", script], _TIMEOUT_SECONDS
            )
        except Refusal as refusal:
            raise (ImageHasNoShell() if refusal.concerns == NO_PROGRAM else refusal) from None


class ShortLivedPodRunner(PodScriptRunner):
    """Runs the script in a temporary pod with the service's image, on the machine of a ready pod.

    It has one container, no variables and no port. The ready pod is its controller: so no workload adopts it, and the
    cluster removes it with that pod at the latest.
    """

    required_permission = {"verb": "create", "resource": "pods"}

    _SHAREABLE_VOLUME_TYPES = frozenset({"configMap", "secret", "projected", "hostPath", "image"})
    """The types of volume that have the same content in any pod."""
    _COPIED_POD_FIELDS = (
        "nodeName", "tolerations", "securityContext", "serviceAccountName", "imagePullSecrets", "runtimeClassName",
        "hostNetwork", "hostUsers", "dnsPolicy", "dnsConfig", "hostAliases",
    )  # fmt: skip
    _RESOURCES = {"requests": {"cpu": "50m", "memory": "64Mi"}, "limits": {"cpu": "200m", "memory": "64Mi"}}

    def can_see_path(self, path: str) -> bool:
        return all(map(self._can_mount, find_mounts_at_or_below(self._container, path)))

    def explain_why_files_may_differ(self, path: str, is_writable: bool) -> str:
        may_differ = is_writable and not find_mounts_at_or_below(self._container, path)
        return f"{path} was read from the image, but the service may overwrite it at its start" if may_differ else ""

    def run_script(self, script: str) -> str:
        labels = self._workload.manifest["spec"]["template"].get("metadata", {}).get("labels", {})
        if not self._can_use_labels_without_traffic(labels):
            labels, self.route_caveat = {}, "the test pod lacked the labels that NetworkPolicies select"
        elif self._has_sidecars_or_extra_networks():
            self.route_caveat = "the test pod lacked the service's sidecars or extra networks"
        # The rules of a NetworkPolicy may come a moment after the pod.
        pod = self._build_pod_manifest(f"sleep 2\n{script}", labels)
        admitted = self._kubectl.dry_run_create(pod)["spec"]
        if len(admitted["containers"]) > 1 or admitted.get("initContainers"):
            raise ScriptNotRun("the cluster would add containers to the test pod")
        try:
            self._kubectl.create(pod)
            return self._wait_for_exit_and_read_log(f"pod/{self._name}", "containerStatuses")
        finally:
            self._kubectl.delete([f"pod/{self._name}"])

    def _can_mount(self, mount: ApiObject) -> bool:
        volume = find_volume(self._pod.spec, mount)
        alone = {"containers": [{"volumeMounts": [mount]}], "volumes": [volume]}
        has_store = any(mount in find_mounts_at_or_below(self._container, path) for path in self._stores)
        # A claim with the service's data may be for one pod only.
        fits = self._SHAREABLE_VOLUME_TYPES.intersection(volume) or (
            _PVC_KEY in volume and (has_store or mount.get("readOnly"))
        )
        return bool(fits) and not mount.get("subPathExpr") and not self._workload.find_shared_config_key(alone)

    def _can_use_labels_without_traffic(self, labels: ApiObject) -> bool:
        """Return whether the temporary pod can have these ``labels`` without getting a Service's traffic.

        A pod that is never ready gets the traffic only of a Service that asks for such pods.
        """
        try:
            eager = [
                service["spec"]
                for service in self._kubectl.list_objects("services")
                if service["spec"].get(_PUBLISH_UNREADY_KEY)
            ]
        except Refusal:
            return False
        return not any(spec.get("selector") and spec["selector"].items() <= labels.items() for spec in eager)

    def _has_sidecars_or_extra_networks(self) -> bool:
        spec, annotations = self._pod.spec, self._pod.manifest["metadata"].get("annotations", {})
        running = [
            *spec["containers"],
            *(container for container in spec.get("initContainers", []) if "restartPolicy" in container),
        ]
        return len(running) > 1 or any(re.search("/networks$|egress", name) for name in annotations)

    def _build_pod_manifest(self, script: str, labels: ApiObject) -> ApiObject:
        spec, serving = self._pod.spec, self._pod.manifest["metadata"]
        mounts = [
            _make_mount_read_only(mount) for mount in self._container.get("volumeMounts", []) if self._can_mount(mount)
        ]
        volumes = [
            volume for volume in spec.get("volumes", []) if volume["name"] in {mount["name"] for mount in mounts}
        ]
        # The kubelet changes neither owners nor labels of a claim that is read-only.
        volumes = [
            {**volume, _PVC_KEY: {**volume[_PVC_KEY], "readOnly": True}} if _PVC_KEY in volume else volume
            for volume in volumes
        ]
        container = {
            **_pick_fields(self._container, "image", "imagePullPolicy", "securityContext"), "name": self._name,
            "command": _build_shell_command(script), "volumeMounts": mounts, "resources": self._RESOURCES,
        }  # fmt: skip
        owner = {"apiVersion": "v1", "kind": "Pod", **_pick_fields(serving, "name", "uid"), "controller": True}
        metadata = {
            "name": self._name, "labels": {**labels, PREFLIGHT_LABEL: self._workload.manifest["metadata"]["uid"]},
            "ownerReferences": [owner],
        }  # fmt: skip
        pod_spec = {
            **_pick_fields(spec, *self._COPIED_POD_FIELDS),
            "containers": [container], "volumes": volumes, "restartPolicy": "Never",
            "readinessGates": [{"conditionType": PREFLIGHT_LABEL}], "activeDeadlineSeconds": _TIMEOUT_SECONDS,
            "terminationGracePeriodSeconds": 0, "automountServiceAccountToken": False, "enableServiceLinks": False,
        }  # fmt: skip
        return {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": pod_spec}


class EphemeralContainerRunner(PodScriptRunner):
    """Runs the script in an ephemeral container that is added to a ready pod.

    It sees the service's files through the service's first process, since it can have no mount by subPath. Kubernetes
    keeps its entry, as ended, for as long as the pod lives. So it is the last choice.
    """

    required_permission = {"verb": "patch", "resource": "pods", "subresource": "ephemeralcontainers"}
    # Under a runtime that cannot join the service's processes, the first process is the script.
    root = "$([ $$ = 1 ] && echo /proc/0 || echo /proc/1/root)"

    def can_see_path(self, _path: str) -> bool:
        return not (self._pod.spec.get("shareProcessNamespace") or self._pod.spec.get("hostPID"))

    def run_script(self, script: str) -> str:
        mounts = [
            mount
            for mount in self._container.get("volumeMounts", [])
            if not _pick_fields(mount, "subPath", "subPathExpr")
        ]
        fields = {
            **_pick_fields(self._container, "imagePullPolicy", "securityContext"),
            "volumeMounts": [*map(_make_mount_read_only, mounts)],
        }
        self._kubectl.add_ephemeral_container(
            self._pod.name, self._name, self._container, _build_shell_command(script), fields
        )
        return self._wait_for_exit_and_read_log(self._pod.name, "ephemeralContainerStatuses")


def list_permitted_runners(
    workload: Workload, pod: Pod, container: ApiObject, stores: Collection[str]
) -> list[PodScriptRunner]:
    """Return the script runners that the login may use, least intrusive first. Delete a killed run's leftover pods."""
    metadata = workload.manifest["metadata"]
    leftovers = [
        other.name
        for other in workload.other_pods
        if other.manifest["metadata"].get("labels", {}).get(PREFLIGHT_LABEL) == metadata["uid"]
    ]
    kinds: list[type[PodScriptRunner]] = [KubectlExecRunner, ShortLivedPodRunner, EphemeralContainerRunner]
    allowed: list[bool] = []
    with contextlib.suppress(Refusal):
        allowed = workload.kubectl.query_permissions(
            [{**kind.required_permission, "namespace": metadata["namespace"]} for kind in kinds]
        )
        if leftovers:
            workload.kubectl.delete(leftovers)
    return [kind(workload, pod, container, stores) for kind, is_allowed in zip(kinds, allowed) if is_allowed]
