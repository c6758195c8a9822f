# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads and changes a Deployment or a StatefulSet, with its configuration, pods and saved state.

Each write is made only if its object is still as it was read. The saved state is read after the objects, and a run that
holds the workload changes both. So a run that has lost its lock either sees that, or its write fails.
"""

from __future__ import annotations

import contextlib
import posixpath
import re
import time
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any, NamedTuple

from ..node.failed_start.entries import parse_log
from ..node.failed_start.log_analysis import INITIALIZER_STEP, find_unfinished_initializations
from ..node.files.disk import sha256
from ..node.files.epoch import Run, is_new_run
from ..node.files.names import is_hold
from ..node.serving import WAITING
from ..refusal import Refusal
from .kubectl import ApiObject, CommandRunner, Kubectl, RetryableRefusal, format_patch_command
from .mounts import MountedKey, find_service_container, is_key_mounted_in_pod
from .other_writers import describe_last_writer
from .pods import GATE_AND_FINALIZER, KILL_DEADLINE_SECONDS, Pod, is_gated
from .saved_state import Files, Hold, SavedState, get_state_secret_name
from .templates import ConfigTemplateFinder

HELD_BY_ANNOTATION = "atlasdb.timelock/held-by"
RECREATE_SPEC = {"strategy": {"type": "Recreate", "rollingUpdate": None}}
_ADD_FINALIZER = {"metadata": {"finalizers": [GATE_AND_FINALIZER]}}
_REMOVE_FINALIZER = {"metadata": {"$deleteFromPrimitiveList/finalizers": [GATE_AND_FINALIZER]}}
_WORKLOAD_NAME_PATTERN = re.compile(r"(deployment|statefulset)/[a-z0-9][a-z0-9.-]*")
_WRONG_NAME_ADVICE = "Correct atlasdb_service_unit, atlasdb_kubernetes_namespace or atlasdb_kubernetes_context."
_REDEPLOY_ADVICE = (
    "Deploy the workload again once those pods have ended. If it was deleted for good, the playbook repair removes"
    " the finalizers."
)
_LOG_OF_ONE_ATTEMPT = ("--since=90s", "--tail=-1", "--limit-bytes=10000000")
"""A waiting client may need a minute for one attempt, and logs thousands of lines meanwhile."""
_MIN_POLL_SECONDS, _MAX_POLL_SECONDS, _POLL_BACKOFF_RATIO = 0.2, 2.0, 0.05


class WorkloadSettings(NamedTuple):
    """The options for one workload, from the inventory and from the run."""

    service: str
    unit: str
    path: str
    runtime_path: str | None
    stop_timeout: int
    start_timeout: int
    watch_seconds: int
    context: str
    namespace: str
    container: str
    templates: Mapping[str, str]
    lock_path: str
    """The lock file that serializes this run's calls for workloads with the same configuration."""
    kubeconfig: str
    """The run's own KUBECONFIG, which a start by hand needs too."""
    paused: Sequence[str]
    has_checker: bool
    fenced: bool
    """Whether the run locks the old database login out before it reads the timestamp bound."""
    accept_unproven: str
    reports: str
    """The folder of the run's report."""
    host: str
    """The workload's host name in the inventory."""
    uid: str
    """The UID of the workload that the run has planned for; empty until the run has read one."""


@dataclass
class StopProgress:
    """The progress of a workload's stop, kept across the retries of one call. Times are monotonic."""

    has_hold_text: bool = False
    has_gate: bool = False
    """Whether this call has put each part of the hold in place, so that its absence is somebody else's doing."""
    undoings: list[str] = field(default_factory=list)
    """A sentence for each time that somebody has undone the hold."""
    next_watch_seconds: float = 0.0
    watched_until: float = 0.0
    """When the watch on the hold is over. It begins with the hold's write, and ends with the next read after this."""
    began_at: float | None = None
    """When the run began to end pods, after it had watched the hold; None until then."""
    deadline: float = 0.0
    uids_to_kill: set[str] | None = None
    """The UIDs of the pods that must end before any is deleted."""


class WorkloadNotFound(Refusal):
    """The refusal for a Deployment or StatefulSet that does not exist in the cluster."""


class Workload:
    """A Deployment or StatefulSet as it was last read, with the methods that change it.

    Call ``refresh`` first. With a ``run``, that refuses once another run has taken over.
    """

    manifest: ApiObject
    container: ApiObject
    install: MountedKey
    runtime: MountedKey | None
    saved: SavedState

    def __init__(self, settings: WorkloadSettings, run: Run | None, check_mode: bool, runner: CommandRunner) -> None:
        self.settings, self.name = settings, settings.unit.lower()
        if not _WORKLOAD_NAME_PATTERN.fullmatch(self.name):
            found = f"atlasdb_service_unit is {settings.unit}, but must be deployment/NAME or statefulset/NAME."
            do = "Correct it. A Job or a CronJob needs no host in the inventory: suspend it during the run."
            raise Refusal("workload-unsupported", found, do)
        self.kubectl = Kubectl(settings.context, settings.namespace, check_mode, runner)
        self.state_secret = get_state_secret_name(self.name)
        self.templates = ConfigTemplateFinder(settings.templates, self.kubectl)
        self.siblings: list[Workload] = []
        self.other_nodes: Sequence[str] = ()
        self.planned_pods: Mapping[str, str] = {}
        """The workloads with the same file, all nodes that mount it, and a sibling's planned pods. See sharing.py."""
        self.began_at = self.read_at = time.monotonic()
        self.changed = False
        self.objects: dict[str, ApiObject] = {}
        self.pods: list[Pod] = []
        self.other_pods: list[Pod] = []
        self.ended_uids: set[str] = set()
        """The UIDs of the pods that were seen to have ended."""
        self.waiting_uids: set[str] = set()
        """The UIDs of the pods that pass for ready while their AtlasDB client waits: see ``read_waiting_pods``."""
        self.stop_progress = StopProgress()
        self.warnings: list[str] = []
        self.leftovers: dict[str, str] = {}
        """A warning for each part of the clean-up whose last attempt has failed."""
        self.served_for = 0.0
        """The total seconds between consecutive reads that both showed a ready pod."""
        self.is_stale = False
        """Whether the workload or its configuration was written since the last read. Nothing is proved then."""
        self._run = run
        self._sources: list[str] = []

    def refresh(self) -> None:
        """Read the workload, its configuration, its saved state and its pods from the cluster."""
        served_at = self.read_at if self.ready_pods else None
        self.read_at, self.is_stale = time.monotonic(), False
        self._read_manifest_and_config()
        saved = SavedState.from_secret(self.objects.get(self.state_secret))
        # The write of the new file ends the hold. Until that is saved too, an old file that comes back is held.
        is_over = (
            saved.switch
            and saved.switch.hold == saved.hold
            and saved.switch.is_config_still_in_place(self.current_config_hashes)
        )
        self.saved = saved.copy_without_hold() if is_over else saved
        if self._run:
            is_new_run(saved.epoch, self._run, self.name)
        self._read_pods()
        self.served_for += self.read_at - served_at if served_at is not None and self.ready_pods else 0.0

    def refresh_if_stale(self) -> None:
        """Read the workload from the cluster again if this run has changed it since the last read.

        A write's response does not show what has followed.
        """
        if self.is_stale:
            self.refresh()

    def _read_pods(self) -> None:
        pods = [Pod(manifest) for manifest in self.kubectl.list_objects("pods", "--show-managed-fields")]
        self.pods = [pod for pod in pods if pod.belongs_to(self.name)]
        self.other_pods = [pod for pod in pods if not pod.belongs_to(self.name)]
        self.ended_uids |= {
            pod.uid for pod in pods if not pod.may_run and (pod.is_terminating or not is_gated(pod.spec))
        }

    def sleep_and_refresh(self) -> None:
        """Sleep, then read the workload again. The pause grows with the time waited, as kubectl calls are costly."""
        time.sleep(
            min(max((time.monotonic() - self.began_at) * _POLL_BACKOFF_RATIO, _MIN_POLL_SECONDS), _MAX_POLL_SECONDS)
        )
        self.refresh()

    def _read_manifest_and_config(self) -> None:
        self.objects = self.kubectl.get([self.name, *self._sources, self.state_secret])
        if self.name not in self.objects:
            raise self._build_not_found_refusal()
        self.manifest = self.objects[self.name]
        if self.settings.uid not in ("", uid := self.manifest["metadata"]["uid"]):
            found = f"{self.name} was recreated after the plan: its UID is {uid}, not {self.settings.uid}."
            raise Refusal("plan-stale", found, "Find out who replaced it, and then start a new run.")
        paths = [posixpath.normpath(path) for path in (self.settings.path, self.settings.runtime_path) if path]
        self.container = find_service_container(self.pod_spec, paths[0], self.settings.container)
        possible = {path: self.templates.find_source_keys(self.pod_spec, self.container, path) for path in paths}
        sources = sorted({key.source for keys in possible.values() for key in keys})
        if sources != self._sources:
            self._sources = sources
            return self._read_manifest_and_config()
        self.install, *others = (self._select_existing_config_key(path, keys) for path, keys in possible.items())
        self.runtime = others[0] if others else None
        return None

    def _build_not_found_refusal(self) -> WorkloadNotFound:
        self.saved = SavedState.from_secret(self.objects.get(self.state_secret))
        self._read_pods()
        where = f"the namespace {self.settings.namespace}" if self.settings.namespace else "kubectl's namespace"
        found = f"There is no {self.name} in {where}."
        if kept := ", ".join(pod.name for pod in self.pods if pod.has_finalizer):
            return WorkloadNotFound(
                "probe-blind", f"{found} A run's finalizer still blocks the deletion of {kept}.", _REDEPLOY_ADVICE
            )
        return WorkloadNotFound("probe-blind", found, _WRONG_NAME_ADVICE)

    def _select_existing_config_key(self, path: str, keys: Sequence[MountedKey]) -> MountedKey:
        for key in reversed(keys):
            if key.get_content(self.objects.get(key.source, {})) is not None:
                return key
        found = f"{self.name} has no file {path}: there is no {' and no '.join(map(str, keys)) or 'such item'}."
        raise Refusal("config-missing", found, "Correct atlasdb_config_path or atlasdb_runtime_config_path.")

    @property
    def pod_spec(self) -> ApiObject:
        """The ``spec`` of the workload's pod template."""
        return dict(self.manifest["spec"]["template"]["spec"])

    @property
    def replicas(self) -> int:
        """The desired number of replicas, including those that a run briefly skips by raising the first ordinal."""
        return int(self.manifest["spec"]["replicas"]) + self.skipped_ordinals

    @property
    def first_ordinal(self) -> int:
        """The ordinal of a StatefulSet's first pod, as it was before a run raised it."""
        return _get_start_ordinal(self.saved.former.get("ordinals", self.manifest["spec"].get("ordinals")))

    @property
    def skipped_ordinals(self) -> int:
        """How many of its first pods a StatefulSet was told to skip, so that it creates a later one."""
        return _get_start_ordinal(self.manifest["spec"].get("ordinals")) - self.first_ordinal

    @property
    def starts_pods_in_order(self) -> bool:
        """Whether the workload has several pods, each created only when the one before it is ready."""
        return self.manifest["spec"].get("podManagementPolicy") == "OrderedReady" and self.target_replicas > 1

    @property
    def is_single_pod_deployment(self) -> bool:
        """Whether the workload is a Deployment with one replica.

        Its pod elects no leader with others, and its successor need not wait for its end.
        """
        return self.manifest["kind"] == "Deployment" and self.target_replicas == 1

    @property
    def is_on_timelock(self) -> bool:
        """Whether the configuration that the run is about to replace uses TimeLock."""
        return bool(self.saved.staged and self.saved.staged.from_timelock)

    @property
    def can_surge(self) -> bool:
        """Whether a rollout would start a second pod beside the only one. That is so with ``maxSurge: 0`` too."""
        return self.is_single_pod_deployment and self.manifest["spec"].get("strategy", {}).get("type") != "Recreate"

    @property
    def is_paused(self) -> bool:
        """Whether the Deployment is paused: it scales its existing ReplicaSets, and makes none for a new template."""
        return bool(self.manifest["spec"].get("paused"))

    @property
    def ongoing_rollout(self) -> str | None:
        """A description of the rollout that is under way; None if there is none, or it is paused."""
        if self.is_paused:
            return None
        if not self.is_generation_observed:
            return "Kubernetes has not yet processed its last change"
        updated, total = (self.manifest["status"].get(count, 0) for count in ("updatedReplicas", "replicas"))
        return f"{updated} of its {total} pods have the latest pod template" if updated < total else None

    @property
    def replicas_before_stop(self) -> int:
        """The number of replicas that the workload has, or had before a run stopped it."""
        return self._hold_in_effect.replicas if self._hold_in_effect else self.replicas

    @property
    def target_replicas(self) -> int:
        """The number of replicas with which to start the workload again: as many as before its stop.

        If somebody had scaled it to 0, it is the number of the last switch, or else 1.
        """
        return self.replicas_before_stop or (self.saved.switch.replicas if self.saved.switch else 0) or 1

    @property
    def has_or_had_pods(self) -> bool:
        """Whether the workload has live pods, or had some when a run stopped it. Only then can an end be seen.

        That stop counts until the workload has served again: the cluster may make no pod for its start.
        """
        switch = self.saved.switch
        stop = self._hold_in_effect or (switch.hold if switch and not switch.served else None)
        return bool(self.live_pods or (stop and stop.seen))

    @property
    def _hold_in_effect(self) -> Hold | None:
        """The record of the hold that keeps the workload's pods from starting, or None.

        That is the current hold, or the last one while its scheduling gate is still there.
        """
        return self.saved.hold or (self.saved.switch.hold if self.saved.switch and self.is_gated else None)

    @property
    def is_gated(self) -> bool:
        return is_gated(self.pod_spec)

    @property
    def is_hold_intact(self) -> bool:
        """Whether the hold is complete: its text is in the configuration, and the pod template has the gate."""
        return self.is_gated and is_hold(self.get_config_content(self.install))

    @property
    def is_generation_observed(self) -> bool:
        """Whether the workload's controller has acted on the last change to the workload."""
        return bool(
            self.manifest.get("status", {}).get("observedGeneration", 0) >= self.manifest["metadata"]["generation"]
        )

    @property
    def live_pods(self) -> list[Pod]:
        return [pod for pod in self.pods if pod.may_run]

    @property
    def ready_pods(self) -> list[Pod]:
        return [pod for pod in self.live_pods if pod.is_ready and pod.uid not in self.waiting_uids]

    @property
    def is_probed(self) -> bool:
        """Whether a readinessProbe asks the service, and does not only try its port."""
        return "readinessProbe" in self.container and "tcpSocket" not in self.container["readinessProbe"]

    def read_waiting_pods(self) -> None:
        """Read from the logs of the ready pods whose AtlasDB client still waits. Those no longer count as ready.

        A readinessProbe may not ask AtlasDB. A log that cannot be read shows nothing. See node/serving.py.
        """
        self.waiting_uids = set()
        for pod in self.ready_pods:
            with contextlib.suppress(Refusal):
                lines = self.kubectl.read_log(pod.name, self.container["name"], *_LOG_OF_ONE_ATTEMPT).splitlines()
                if find_unfinished_initializations(parse_log("\n".join(filter(INITIALIZER_STEP.search, lines)))):
                    self.waiting_uids.add(pod.uid)
        self.served_for = self.served_for if self.ready_pods else 0.0

    @property
    def pods_not_confirmed_ended(self) -> dict[str, str]:
        """The pods that a stop waits for and that are not yet confirmed to have ended, as names by UID."""
        return {uid: name for uid, name in self.saved.awaited.items() if uid not in self.ended_uids}

    @property
    def readiness_text(self) -> str:
        waiting = f"; in {len(self.waiting_uids)}, {WAITING}" if self.waiting_uids else ""
        return f"{self.name} has {len(self.ready_pods)} of {self.replicas} replicas ready{waiting}"

    @property
    def is_fully_ready(self) -> bool:
        return 0 < self.replicas <= len(self.ready_pods)

    @property
    def config_keys(self) -> list[MountedKey]:
        return [self.install, *([self.runtime] if self.runtime else [])]

    def find_shared_config_key(self, spec: ApiObject) -> MountedKey | None:
        """Return a key of the workload's configuration that a pod with this ``spec`` mounts too, or None."""
        return next((key for key in self.config_keys if is_key_mounted_in_pod(spec, key)), None)

    def get_config_content(self, key: MountedKey) -> bytes:
        return key.get_content(self.objects[key.source]) or b""

    @property
    def current_config_hashes(self) -> Files:
        """The SHA-256 hashes of the install and runtime configuration that the cluster has now."""
        return Files(
            sha256(self.get_config_content(self.install)),
            self.runtime and sha256(self.get_config_content(self.runtime)),
        )

    @property
    def original_config_hashes(self) -> Files:
        """The hashes of the configuration files from before the hold, or before an interrupted switch."""
        hold, staged, now = self.saved.hold, self.saved.staged, self.current_config_hashes
        is_switched = hold and staged and now.runtime == staged.new.runtime
        runtime = staged.source.runtime if staged and is_switched else now.runtime
        return Files(hold.sha256 if hold else now.install, runtime)

    @property
    def can_overwrite_config(self) -> bool:
        """Whether the install configuration can be overwritten without loss.

        That is so if it has a saved copy, or is only the hold's text.
        """
        return (
            is_hold(self.get_config_content(self.install))
            or self.current_config_hashes.install in self.saved.list_referenced_hashes()
        )

    def get_file_by_hash(self, digest: str) -> bytes:
        """Return the content of the saved or current configuration file with this SHA-256."""
        return {
            **{sha256(self.get_config_content(key)): self.get_config_content(key) for key in self.config_keys},
            **self.saved.kept,
        }[digest]

    def save_state(self, saved: SavedState) -> None:
        """Save the run's state, and the configuration files that it refers to, in the workload's state Secret.

        That Secret has no owner, so it is never garbage-collected.
        """
        saved = replace(
            saved,
            kept={
                digest: saved.kept.get(digest) or self.get_file_by_hash(digest)
                for digest in saved.list_referenced_hashes()
            },
        )
        secret = self.objects.get(self.state_secret)
        data = saved.encode_secret_data(secret["data"] if secret else {})
        if secret is None:
            metadata = {"name": self.state_secret.partition("/")[2]}
            secret = self.kubectl.create({"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "data": data})
        elif secret["data"] != data:
            secret = self.kubectl.patch(secret, {"data": {**dict.fromkeys(secret["data"]), **data}})
        self.objects[self.state_secret], self.saved = secret, saved

    def write_config_key(self, key: MountedKey, content: bytes) -> None:
        if self.get_config_content(key) != content:
            source = self.objects[key.source]
            self.objects[key.source] = self.kubectl.patch(source, key.build_patch(source, content))
            self.changed = self.is_stale = True

    def patch_manifest(self, spec: ApiObject, **metadata: Any) -> None:
        """Patch the ``spec`` and the metadata of the Deployment or StatefulSet."""
        self.manifest = self.kubectl.patch(self.manifest, {"metadata": metadata, "spec": spec})
        self.changed = self.is_stale = True

    def save_original_spec_field(self, name: str) -> None:
        """Save the original value of a field of the workload's ``spec``, before a run changes it."""
        if name not in self.saved.former:
            self.save_state(replace(self.saved, former={**self.saved.former, name: self.manifest["spec"].get(name)}))

    def set_recreate_strategy(self) -> None:
        """Give a Deployment of one pod the strategy Recreate, so that any rollout ends that pod first."""
        if self.can_surge:
            self.save_original_spec_field("strategy")
            self.patch_manifest(RECREATE_SPEC)

    def set_replicas_and_gate(self, replicas: int, held_by: str | None, skipped: int = 0) -> bool:
        """Set the replica count, and add or remove the scheduling gate, in one patch. Return whether it was needed.

        The held-by annotation comes and goes with the gate, since a Deployment copies it to its current ReplicaSet for
        good. A paused Deployment is resumed, since its pods would neither get the gate nor lose it.
        """
        gated = held_by is not None
        now = (
            self.replicas,
            self.is_gated,
            self.manifest["metadata"].get("annotations", {}).get(HELD_BY_ANNOTATION),
            self.skipped_ordinals,
        )
        must_resume = self.is_paused and (gated or self.is_gated or not self.is_fully_ready)
        if now == (replicas, gated, held_by, skipped) and not must_resume:
            return False
        gate = {"name": GATE_AND_FINALIZER, **({} if gated else {"$patch": "delete"})}
        spec: ApiObject = {"template": {"spec": {"schedulingGates": [gate]}}} if gated != self.is_gated else {}
        if skipped != self.skipped_ordinals:
            self.save_original_spec_field("ordinals")
            spec["ordinals"] = {"start": self.first_ordinal + skipped} if skipped else self.saved.former["ordinals"]
        if must_resume:
            spec["paused"] = None
            self.warnings.append(
                f"{describe_last_writer(self.manifest, 'paused')} has paused {self.name}. The run resumes it."
                " No action is needed."
            )
        self.patch_manifest({**spec, "replicas": replicas - skipped}, annotations={HELD_BY_ANNOTATION: held_by})
        return True

    def add_finalizers(self) -> None:
        """Add the run's finalizer to each live pod, except those being deleted, which accept none."""
        pods = [pod for pod in self.live_pods if not (pod.has_finalizer or pod.is_terminating)]
        self._patch_pods(pods, _ADD_FINALIZER)
        for pod in pods:
            pod.manifest["metadata"].setdefault("finalizers", []).append(GATE_AND_FINALIZER)

    def set_kill_deadline(self, pods: Sequence[Pod]) -> None:
        """Have the kubelets end the ``pods`` by setting ``activeDeadlineSeconds``, without deleting them.

        Unlike a deleted pod, such a pod counts as a replica until it has ended.
        """
        pending = [pod for pod in pods if not pod.has_kill_deadline]
        self._patch_pods(pending, {"spec": {"activeDeadlineSeconds": KILL_DEADLINE_SECONDS}})

    def remove_finalizers_and_killed_pods(self) -> None:
        """Remove the run's finalizers, and delete the pods ended by a kill deadline: nothing else collects them."""
        try:
            self._remove_finalizers([pod for pod in self.pods if pod.has_finalizer])
        finally:
            if names := [
                pod.name for pod in self.pods if pod.has_kill_deadline and not (pod.may_run or pod.is_terminating)
            ]:
                self.kubectl.delete(names)

    def _remove_finalizers(self, pods: Sequence[Pod]) -> None:
        try:
            self._patch_pods(pods, _REMOVE_FINALIZER)
        except Refusal as refusal:
            command = format_patch_command(self.kubectl.command, [pod.name for pod in pods], _REMOVE_FINALIZER)
            why = ", which blocks the StatefulSet's next pod" if self.name.startswith("statefulset/") else ""
            do = f"{refusal.do} Then remove the run's finalizer{why}: {command}"
            raise type(refusal)(refusal.code, refusal.found, do) from None

    def require_finalizer_removable(self) -> None:
        """Give one serving pod of a StatefulSet the finalizer, and remove it again. No dry run can test that."""
        pods = self.ready_pods[:1] if self.manifest["kind"] == "StatefulSet" else []
        self._patch_pods(pods, _ADD_FINALIZER)
        self._remove_finalizers(pods)
        self.is_stale = self.is_stale or bool(pods)

    def release_pods(self) -> None:
        """Let the pods leave the API. A failure is only a warning, unless a StatefulSet needs such a pod's name."""
        is_needed = self.manifest["kind"] == "StatefulSet" and any(pod.is_terminating for pod in self.pods)
        with contextlib.nullcontext() if is_needed else self.cleaning_up("remove the old pods"):
            self.remove_finalizers_and_killed_pods()

    @contextlib.contextmanager
    def cleaning_up(self, task: str) -> Iterator[None]:
        """Run a ``task`` that the service does not need. If the cluster rejects it, note that in ``leftovers``."""
        self.leftovers.pop(task, None)
        try:
            yield
        except Refusal as refusal:
            if isinstance(refusal, RetryableRefusal):
                if refusal.code != "node-unreachable":
                    raise
                # If the API is away, this raises and the call is repeated. If only a webhook is, the run goes on.
                self.kubectl.get([self.name])
            self.leftovers[task] = f"The run could not {task}: {refusal.found} {refusal.do}"

    def prune_awaited_pods(self) -> None:
        """Prune the saved list of pods that a stop must wait for: drop those that have ended or are still in the API.

        A pod that stays in the API until its kubelet has ended it is found by the next stop anyway. One that was
        deleted by force does not stay, and is still awaited.
        """
        listed = {pod.uid for pod in self.pods if not pod.is_deleted_by_force}
        self.save_state(
            replace(
                self.saved,
                awaited={uid: name for uid, name in self.pods_not_confirmed_ended.items() if uid not in listed},
            )
        )

    def _patch_pods(self, pods: Sequence[Pod], patch: ApiObject) -> None:
        if pods:
            self.kubectl.patch_objects([pod.name for pod in pods], patch)

    def delete_pods(self, pods: Sequence[Pod]) -> None:
        """Delete the ``pods``, but only once the workload's controller has seen the last change.

        Until then, it would replace them with pods of the old template.
        """
        if self.is_generation_observed and (names := [pod.name for pod in pods if not pod.is_terminating]):
            self.kubectl.delete(names)
            self.changed = True


def _get_start_ordinal(ordinals: ApiObject | None) -> int:
    return int((ordinals or {}).get("start", 0))
