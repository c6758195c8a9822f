# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A Deployment or a StatefulSet with its configuration, pods and notes: as it was last read, and the writes to it.

Each write is made only if its object is still as it was read. The notes are read after the objects, and a run that
holds the workload changes both. So a run that has lost its lock either sees that, or its write fails.
"""

from __future__ import annotations

import posixpath
import re
import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any, NamedTuple

from ..node.files.disk import sha256
from ..node.files.epoch import Run, is_new_run
from ..node.files.names import is_hold
from ..refusal import Refusal
from .kubectl import Kubectl, Object, Runner
from .mounts import Key, container_with, mounts
from .notes import Files, Hold, Notes, name_notes
from .pods import EXPIRED_SECONDS, HELD, Pod, is_gated
from .templates import Templates
from .writers import writer_of

HELD_BY = "atlasdb.timelock/held-by"
_UNIT = re.compile(r"(deployment|statefulset)/[a-z0-9][a-z0-9.-]*")
_CORRECT_IT = "Correct atlasdb_service_unit, atlasdb_kubernetes_namespace or atlasdb_kubernetes_context."
_LET_THEM_GO = "Deploy it again. If it is gone for good, see docs/kubernetes.md for how its pods lose their finalizers."
_FIRST_POLL_SECONDS, _LAST_POLL_SECONDS, _POLL_SHARE = 0.2, 2.0, 0.05


class Settings(NamedTuple):
    """What the inventory and the run say of a workload."""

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
    """A file of this run, by which the calls for workloads with the same configuration take turns."""
    paused: Sequence[str]
    has_checker: bool
    fenced: bool
    """Whether the run shuts the old login out before it reads the bound."""
    accept_unproven: str
    reports: str
    """The folder of the run's report."""
    host: str
    """Its name in the inventory."""
    uid: str
    """That of the workload which the run has planned; empty until it has read one."""


@dataclass
class Stop:
    """How far a call has come with its stop. It outlasts the attempts of that call. Times are monotonic."""

    has_text: bool = False
    has_gate: bool = False
    """Which parts of the hold were put in place, so that their absence is somebody else's doing."""
    undoings: list[str] = field(default_factory=list)
    """A sentence for each time that somebody has undone the hold."""
    to_watch: float = 0.0
    watched_until: float = 0.0
    """A watch begins when the hold is written, and ends with a reading that begins after its time."""
    began: float | None = None
    """When the watch was over, and the run began to end pods."""
    deadline: float = 0.0
    expiring: set[str] | None = None
    """The UIDs of the pods that must end before any is deleted."""


class Deleted(Refusal):
    """The workload is not there."""


class Workload:
    """``read`` comes first. With a ``run``, it refuses once another run has taken over."""

    found: Object
    container: Object
    install: Key
    runtime: Key | None
    notes: Notes

    def __init__(self, settings: Settings, run: Run | None, check_mode: bool, runner: Runner) -> None:
        self.settings, self.name = settings, settings.unit.lower()
        if not _UNIT.fullmatch(self.name):
            found = f"atlasdb_service_unit is {settings.unit}, and neither deployment/NAME nor statefulset/NAME."
            do = "Correct it. A Job or a CronJob needs no host in the inventory: it moves along while it is suspended."
            raise Refusal("workload-unsupported", found, do)
        self.kubectl = Kubectl(settings.context, settings.namespace, check_mode, runner)
        self.notes_name = name_notes(self.name)
        self.templates = Templates(settings.templates, self.kubectl)
        self.siblings: list[Workload] = []
        self.other_nodes: Sequence[str] = ()
        self.planned: Mapping[str, str] = {}
        """See sharing.py: the workloads with the same file, all nodes that mount it, and a sibling's planned pods."""
        self.began = self.read_at = time.monotonic()
        self.changed = False
        self.objects: dict[str, Object] = {}
        self.pods: list[Pod] = []
        self.other_pods: list[Pod] = []
        self.ended: set[str] = set()
        """The UIDs of the pods that were seen to have ended."""
        self.stop = Stop()
        self.warnings: list[str] = []
        self.served_for = 0.0
        """The seconds between readings that both showed a ready pod."""
        self.is_stale = False
        """Whether it or its configuration was written since the last reading. Nothing is proved then."""
        self._run = run
        self._sources: list[str] = []

    def read(self) -> None:
        served_at = self.read_at if self.ready_pods else None
        self.read_at, self.is_stale = time.monotonic(), False
        self._read_objects()
        notes = Notes.of(self.objects.get(self.notes_name))
        # The write of the new file ends the hold. Until the notes say so too, an old file that comes back is held.
        is_over = notes.switch and notes.switch.hold == notes.hold and notes.switch.is_in_place(self.files)
        self.notes = notes.without_hold() if is_over else notes
        if self._run:
            is_new_run(notes.epoch, self._run, self.name)
        self._read_pods()
        self.served_for += self.read_at - served_at if served_at is not None and self.ready_pods else 0.0

    def read_back(self) -> None:
        """Read it again if it was written since. The answer to a write does not show what has followed."""
        if self.is_stale:
            self.read()

    def _read_pods(self) -> None:
        pods = [Pod(one) for one in self.kubectl.find("pods", "--show-managed-fields")]
        self.pods = [pod for pod in pods if pod.belongs_to(self.name)]
        self.other_pods = [pod for pod in pods if not pod.belongs_to(self.name)]
        self.ended |= {pod.uid for pod in pods if not pod.may_run and (pod.is_deleted or not is_gated(pod.spec))}

    def read_later(self) -> None:
        """Each call of kubectl has a cost, so the pause grows with the time waited so far."""
        time.sleep(min(max((time.monotonic() - self.began) * _POLL_SHARE, _FIRST_POLL_SECONDS), _LAST_POLL_SECONDS))
        self.read()

    def _read_objects(self) -> None:
        self.objects = self.kubectl.get([self.name, *self._sources, self.notes_name])
        if self.name not in self.objects:
            raise self._deleted()
        self.found = self.objects[self.name]
        if self.settings.uid not in ("", uid := self.found["metadata"]["uid"]):
            found = f"{self.name} is not the one that this run has planned: its UID is {uid}, not {self.settings.uid}."
            raise Refusal("plan-stale", found, "Find out who has replaced it. A new run takes it as it is then.")
        paths = [posixpath.normpath(path) for path in (self.settings.path, self.settings.runtime_path) if path]
        self.container = container_with(self.spec, paths[0], self.settings.container)
        possible = {path: self.templates.find_keys(self.spec, self.container, path) for path in paths}
        sources = sorted({key.source for keys in possible.values() for key in keys})
        if sources != self._sources:
            self._sources = sources
            return self._read_objects()
        self.install, *others = (self._existing(path, keys) for path, keys in possible.items())
        self.runtime = others[0] if others else None
        return None

    def _deleted(self) -> Deleted:
        self.notes = Notes.of(self.objects.get(self.notes_name))
        self._read_pods()
        where = f"the namespace {self.settings.namespace}" if self.settings.namespace else "kubectl's namespace"
        found = f"There is no {self.name} in {where}."
        if kept := ", ".join(pod.name for pod in self.pods if pod.has_finalizer):
            return Deleted("probe-blind", f"{found} The finalizer of a run still keeps {kept}.", _LET_THEM_GO)
        return Deleted("probe-blind", found, _CORRECT_IT)

    def _existing(self, path: str, keys: Sequence[Key]) -> Key:
        for key in reversed(keys):
            if key.content(self.objects.get(key.source, {})) is not None:
                return key
        found = f"{self.name} has no file {path}: there is no {' and no '.join(map(str, keys)) or 'such item'}."
        raise Refusal("config-missing", found, "Correct atlasdb_config_path or atlasdb_runtime_config_path.")

    @property
    def spec(self) -> Object:
        """That of the pod template."""
        return dict(self.found["spec"]["template"]["spec"])

    @property
    def replicas(self) -> int:
        """With those that a run has taken out of the count for a moment."""
        return int(self.found["spec"]["replicas"]) + self.skipped

    @property
    def first_ordinal(self) -> int:
        """The number of a StatefulSet's first pod."""
        return _start_of(self.notes.former.get("ordinals", self.found["spec"].get("ordinals")))

    @property
    def skipped(self) -> int:
        """How many of its first pods a StatefulSet was told to pass over, so that it makes a later one."""
        return _start_of(self.found["spec"].get("ordinals")) - self.first_ordinal

    @property
    def starts_in_turn(self) -> bool:
        """Whether a pod is made only when the one before it is ready."""
        return self.found["spec"].get("podManagementPolicy") == "OrderedReady" and self.replicas_to_serve > 1

    @property
    def is_lone_deployment(self) -> bool:
        """Whether it has one pod, which elects no leader with others, and whose successor need not wait for its end."""
        return self.found["kind"] == "Deployment" and self.replicas_to_serve == 1

    @property
    def is_on_timelock(self) -> bool:
        """Whether the files that the run is about to replace are for TimeLock."""
        return bool(self.notes.staged and self.notes.staged.from_timelock)

    @property
    def can_surge(self) -> bool:
        """Whether a rollout starts a second pod beside its only one. That is so with ``maxSurge: 0`` too."""
        return self.is_lone_deployment and self.found["spec"].get("strategy", {}).get("type") != "Recreate"

    @property
    def is_paused(self) -> bool:
        """Whether its controller only scales the ReplicaSets that there are, and makes none for a new template."""
        return bool(self.found["spec"].get("paused"))

    @property
    def rollout(self) -> str | None:
        """What shows that a rollout is under way. One that is paused is not."""
        if self.is_paused:
            return None
        if not self.is_observed:
            return "its controller has not seen its last change"
        updated, there = (self.found["status"].get(count, 0) for count in ("updatedReplicas", "replicas"))
        return f"{updated} of its {there} pods have its latest template" if updated < there else None

    @property
    def replicas_before(self) -> int:
        """The replicas that it has, or had before a run stopped it."""
        return self._stopped_by.replicas if self._stopped_by else self.replicas

    @property
    def replicas_to_serve(self) -> int:
        """One that somebody has scaled to 0 gets what a run gave it last."""
        return self.replicas_before or (self.notes.switch.replicas if self.notes.switch else 0) or 1

    @property
    def was_seen(self) -> bool:
        """Whether it has pods, or had some when a run stopped it. Nobody has seen the end of any other.

        That stop counts until the workload has served again: the cluster may make no pod for its start.
        """
        switch = self.notes.switch
        stop = self._stopped_by or (switch.hold if switch and not switch.served else None)
        return bool(self.live_pods or (stop and stop.seen))

    @property
    def _stopped_by(self) -> Hold | None:
        """The gate outlasts the hold, until the start."""
        return self.notes.hold or (self.notes.switch.hold if self.notes.switch and self.is_gated else None)

    @property
    def is_gated(self) -> bool:
        return is_gated(self.spec)

    @property
    def is_hold_intact(self) -> bool:
        """Whether the key has the hold's text, and the template the gate."""
        return self.is_gated and is_hold(self.content(self.install))

    @property
    def is_observed(self) -> bool:
        """Whether its controller has acted on its last change."""
        return bool(self.found.get("status", {}).get("observedGeneration", 0) >= self.found["metadata"]["generation"])

    @property
    def live_pods(self) -> list[Pod]:
        return [pod for pod in self.pods if pod.may_run]

    @property
    def ready_pods(self) -> list[Pod]:
        return [pod for pod in self.live_pods if pod.is_ready]

    @property
    def unproved(self) -> dict[str, str]:
        """The awaited pods that are still not seen to have ended."""
        return {uid: name for uid, name in self.notes.awaited.items() if uid not in self.ended}

    @property
    def readiness(self) -> str:
        return f"{self.name} has {len(self.ready_pods)} of {self.replicas} replicas ready"

    @property
    def serves(self) -> bool:
        return 0 < self.replicas <= len(self.ready_pods)

    @property
    def keys(self) -> list[Key]:
        return [self.install, *([self.runtime] if self.runtime else [])]

    def shares_with(self, spec: Object) -> Key | None:
        """The part of the configuration that a pod with this ``spec`` has too."""
        return next((key for key in self.keys if mounts(spec, key)), None)

    def content(self, key: Key) -> bytes:
        return key.content(self.objects[key.source]) or b""

    @property
    def files(self) -> Files:
        """What is in the keys now."""
        return Files(sha256(self.content(self.install)), self.runtime and sha256(self.content(self.runtime)))

    @property
    def own_files(self) -> Files:
        """The files from before the hold, or from before a switch that was cut short."""
        hold, staged, now = self.notes.hold, self.notes.staged, self.files
        is_switched = hold and staged and now.runtime == staged.new.runtime
        runtime = staged.source.runtime if staged and is_switched else now.runtime
        return Files(hold.sha256 if hold else now.install, runtime)

    @property
    def has_known_file(self) -> bool:
        """Whether nothing is lost if the install configuration is overwritten."""
        return is_hold(self.content(self.install)) or self.files.install in self.notes.needed()

    def text_of(self, wanted: str) -> bytes:
        """The kept or current file with this SHA-256."""
        return {**{sha256(self.content(key)): self.content(key) for key in self.keys}, **self.notes.kept}[wanted]

    def note(self, notes: Notes) -> None:
        """Write the notes, and keep the files that they name. The Secret has no owner, so nothing collects it."""
        notes = replace(notes, kept={one: notes.kept.get(one) or self.text_of(one) for one in notes.needed()})
        secret = self.objects.get(self.notes_name)
        data = notes.data(secret["data"] if secret else {})
        if secret is None:
            metadata = {"name": self.notes_name.partition("/")[2]}
            secret = self.kubectl.create({"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "data": data})
        elif secret["data"] != data:
            secret = self.kubectl.patch(secret, {"data": {**dict.fromkeys(secret["data"]), **data}})
        self.objects[self.notes_name], self.notes = secret, notes

    def write(self, key: Key, content: bytes) -> None:
        if self.content(key) != content:
            source = self.objects[key.source]
            self.objects[key.source] = self.kubectl.patch(source, key.patch(source, content))
            self.changed = self.is_stale = True

    def change(self, spec: Object, **metadata: Any) -> None:
        """Patch the workload itself."""
        self.found = self.kubectl.patch(self.found, {"metadata": metadata, "spec": spec})
        self.changed = self.is_stale = True

    def keep(self, name: str) -> None:
        """Note what this field of its ``spec`` is, before a run changes it."""
        if name not in self.notes.former:
            self.note(replace(self.notes, former={**self.notes.former, name: self.found["spec"].get(name)}))

    def forbid_surge(self) -> None:
        """From now on a rollout ends the only pod first, whoever sets it off."""
        if self.can_surge:
            self.keep("strategy")
            self.change({"strategy": {"type": "Recreate", "rollingUpdate": None}})

    def scale(self, replicas: int, held_by: str | None, skipped: int = 0) -> bool:
        """Set replicas, gate and annotation in one write. Return whether that was needed.

        The annotation is there only with the gate, since a Deployment copies it to its current ReplicaSet for good.
        A paused Deployment is resumed, since its pods would neither get the gate nor lose it.
        """
        gated = held_by is not None
        now = self.replicas, self.is_gated, self.found["metadata"].get("annotations", {}).get(HELD_BY), self.skipped
        must_resume = self.is_paused and (gated or self.is_gated or not self.serves)
        if now == (replicas, gated, held_by, skipped) and not must_resume:
            return False
        gate = {"name": HELD, **({} if gated else {"$patch": "delete"})}
        spec: Object = {"template": {"spec": {"schedulingGates": [gate]}}} if gated != self.is_gated else {}
        if skipped != self.skipped:
            self.keep("ordinals")
            spec["ordinals"] = {"start": self.first_ordinal + skipped} if skipped else self.notes.former["ordinals"]
        if must_resume:
            spec["paused"] = None
            self.warnings.append(f"{writer_of(self.found, 'paused')} has paused {self.name}. The run resumes it.")
        self.change({**spec, "replicas": replicas - skipped}, annotations={HELD_BY: held_by})
        return True

    def add_finalizers(self) -> None:
        """No pod that is being deleted takes one."""
        bare = [pod for pod in self.live_pods if not (pod.has_finalizer or pod.is_deleted)]
        self._patch_pods(bare, {"metadata": {"finalizers": [HELD]}})
        for pod in bare:
            pod.found["metadata"].setdefault("finalizers", []).append(HELD)

    def expire(self, pods: Sequence[Pod]) -> None:
        """Have their kubelet end them. Unlike a deleted pod, such a one counts as a replica until it has ended."""
        going_on = [pod for pod in pods if not pod.is_expired]
        self._patch_pods(going_on, {"spec": {"activeDeadlineSeconds": EXPIRED_SECONDS}})

    def let_pods_go(self) -> None:
        """Remove the finalizers, and the pods that have ended by ``expire``, which nothing else would collect."""
        kept = [pod for pod in self.pods if pod.has_finalizer]
        self._patch_pods(kept, {"metadata": {"$deleteFromPrimitiveList/finalizers": [HELD]}})
        if names := [pod.name for pod in self.pods if pod.is_expired and not (pod.may_run or pod.is_deleted)]:
            self.kubectl.delete(names)

    def forget_pods_in_sight(self) -> None:
        """A pod that stays in the API until its kubelet has ended it is found by the next stop anyway."""
        shown = {pod.uid for pod in self.pods if not pod.is_deleted_by_force}
        self.note(replace(self.notes, awaited={uid: name for uid, name in self.unproved.items() if uid not in shown}))

    def _patch_pods(self, pods: Sequence[Pod], patch: Object) -> None:
        if pods:
            self.kubectl.patch_each([pod.name for pod in pods], patch)

    def delete(self, pods: Sequence[Pod]) -> None:
        """Until its controller has seen the last change, it would replace them by their like."""
        if self.is_observed and (names := [pod.name for pod in pods if not pod.is_deleted]):
            self.kubectl.delete(names)
            self.changed = True


def _start_of(ordinals: Object | None) -> int:
    return int((ordinals or {}).get("start", 0))
