# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Records the writes that a run would make, by running its own code on an in-memory copy of the workload."""

from __future__ import annotations

import copy
import json
from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import Any, NamedTuple, cast

from ...node.files.epoch import Run
from ...refusal import Refusal
from .. import offline, online, switching
from ..kubectl import ApiObject, Kubectl, WriteRequest, get_kind_and_name
from ..pods import GATE_AND_FINALIZER, Pod, is_gated
from ..revisions import get_revision_resource, read_revisions
from ..workload import StopProgress, Workload

_MAX_SIMULATED_POLLS = 50
"""How often a simulated stop may poll. In memory the cluster acts at once, so a few reads are enough."""
_DELETE_FINALIZERS_DIRECTIVE = "$deleteFromPrimitiveList/finalizers"
_ENDED_POD_STATUS = {
    "phase": "Failed",
    "containerStatuses": [{"name": "", "restartCount": 0, "state": {"terminated": {}}}],
}


class DryRunConfigChange(NamedTuple):
    """The new install and runtime configuration files whose deployment is to be tested by a dry run.

    If ``runtime`` is None, the runtime file stays as it is.
    """

    install: bytes
    runtime: bytes | None
    embedded: bool
    from_timelock: bool


def record_writes(workload: Workload, change: DryRunConfigChange) -> list[WriteRequest]:
    """Simulate a configuration change, its abort and its rollback, and return the API writes that they need.

    Each is given as the difference from the object that the cluster has now. Raises Refusal where that code does.
    """
    original = workload.original_config_hashes
    runtime = workload.get_file_by_hash(original.runtime) if original.runtime and change.runtime else None
    rollback = DryRunConfigChange(
        workload.get_file_by_hash(original.install), runtime, not change.from_timelock, not change.embedded
    )
    writes = _WriteRecorder(workload)
    _SimulatedWorkload(workload, writes).simulate_stop_and_restore(change)
    moved = _SimulatedWorkload(workload, writes)
    # No run rolls a rollback back.
    for files in (change,) if change.embedded else (change, rollback):
        moved.simulate_config_switch(files)
    return writes.list_merged_writes()


class _WriteRecorder:
    """Records simulated writes as requests against the cluster's real objects, each of which it reads once."""

    def __init__(self, workload: Workload) -> None:
        self._workload = workload
        self.pods = {pod.name: pod.manifest for pod in (*workload.live_pods, *workload.other_pods)}
        self._stored: dict[str, ApiObject | None] = {workload.state_secret: None, **workload.objects, **self.pods}
        self.revisions = read_revisions(workload)
        self._writes: list[WriteRequest] = []

    def read_real_object(self, name: str) -> ApiObject | None:
        """Return the named object as the real cluster has it, or None."""
        if name not in self._stored:
            self._stored[name] = self._workload.kubectl.get([name]).get(name)
        return self._stored[name]

    def record_write(self, written: ApiObject) -> None:
        """Record the create or patch request that turns the cluster's object into ``written``."""
        name = get_kind_and_name(written)
        if (stored := self.read_real_object(name)) is None:
            self._writes.append(WriteRequest("create", (name,), written))
        else:
            self._writes.append(WriteRequest("patch", (name,), {"metadata": {}, **_build_merge_patch(stored, written)}))

    def record_deletion(self, name: str) -> None:
        self._writes.append(WriteRequest("delete", (name,)))

    def list_merged_writes(self) -> list[WriteRequest]:
        """Return the recorded API writes, combined into as few requests as possible.

        Equal writes to objects of one kind become one request. Of the writes to the saved state, only the largest is
        kept.
        """
        state_writes = [write for write in self._writes if write.names == (self._workload.state_secret,)]
        largest = max(state_writes, key=lambda write: len(json.dumps(write.body)))
        requests: dict[tuple[str, str, str], WriteRequest] = {}
        for write in (largest, *(write for write in self._writes if write not in state_writes)):
            key = write.verb, write.names[0].partition("/")[0], json.dumps(write.body, sort_keys=True)
            earlier = requests[key].names if key in requests else ()
            requests[key] = write._replace(names=tuple(dict.fromkeys((*earlier, *write.names))))
        return list(requests.values())


class _InMemoryKubectl:
    """An in-memory stand-in for Kubectl. Pods end at once when told to, and the same ones return at the start."""

    command = ("kubectl",)

    def __init__(self, workload: Workload, writes: _WriteRecorder) -> None:
        self._workload, self._writes = workload, writes
        self._written: dict[str, ApiObject] = {}
        self._deleted: set[str] = set()

    def get(self, names: Sequence[str]) -> dict[str, ApiObject]:
        objects = {
            name: copy.deepcopy(self._written.get(name) or self._writes.read_real_object(name)) for name in names
        }
        if workload := objects.get(self._workload.name):
            workload["status"] = {"observedGeneration": workload["metadata"]["generation"]}
        return {name: manifest for name, manifest in objects.items() if manifest}

    def list_objects(self, kinds: str, *_selectors: str) -> list[ApiObject]:
        if kinds == get_revision_resource(self._workload):
            return self._fake_gated_revision()
        return self._list_pods() if kinds == "pods" else []

    def _fake_gated_revision(self) -> list[ApiObject]:
        """Fake the ReplicaSet or ControllerRevision that adding the scheduling gate would create.

        It is an existing revision, idle if possible, with an altered template.
        """
        spec = {"template": {"spec": {"schedulingGates": [{"name": GATE_AND_FINALIZER}]}}}
        by_replicas = sorted(self._writes.revisions, key=lambda revision: revision.get("spec", {}).get("replicas", 0))
        return [
            {"kind": revision["kind"], "metadata": revision["metadata"], "spec": spec} for revision in by_replicas[:1]
        ]

    def _list_pods(self) -> list[ApiObject]:
        pods = self.get(list(self._writes.pods))
        for name, pod in pods.items():
            if name in self._deleted:
                pod["metadata"]["deletionTimestamp"] = ""
            if Pod(pod).is_terminating or Pod(pod).has_kill_deadline:
                pod["status"] = _ENDED_POD_STATUS
        return [pod for pod in pods.values() if Pod(pod).has_finalizer or not Pod(pod).is_terminating]

    def create(self, new: ApiObject) -> ApiObject:
        self._written[get_kind_and_name(new)] = copy.deepcopy(new)
        self._writes.record_write(new)
        return new

    def patch(self, manifest: ApiObject, patch: ApiObject) -> ApiObject:
        name = get_kind_and_name(manifest)
        before = self._written.get(name) or self._writes.read_real_object(name) or {}
        after = self._written[name] = _apply_strategic_merge(before, patch)
        self._writes.record_write(after)
        if name == self._workload.name and _is_template_gated(before) and not _is_template_gated(after):
            self._deleted.clear()
            self._written = {name: written for name, written in self._written.items() if name not in self._writes.pods}
        return self.get([name])[name]

    def patch_objects(self, names: Sequence[str], patch: ApiObject) -> None:
        for manifest in self.get(names).values():
            self.patch(manifest, patch)

    def delete(self, names: Sequence[str]) -> None:
        self._deleted.update(names)
        for name in names:
            self._writes.record_deletion(name)


class _SimulatedWorkload(Workload):
    """An in-memory copy of a workload, on which the calls of the node modules are replayed without waiting."""

    def __init__(self, real: Workload, writes: _WriteRecorder) -> None:
        self.run = Run(real.settings.service, (real.saved.epoch or {}).get("epoch", 0) + 1, "dry-run", "")
        settings = real.settings._replace(watch_seconds=0, accept_unproven="a dry run")
        super().__init__(settings, self.run, True, _fail_on_real_kubectl_call)
        self.kubectl = cast(Kubectl, _InMemoryKubectl(real, writes))
        self.templates, self._waits = real.templates, 0

    def sleep_and_refresh(self) -> None:
        self._waits += 1
        if self._waits > _MAX_SIMULATED_POLLS:
            raise Refusal("node-still-running", f"The simulated stop of {self.name} did not finish.")
        self.refresh()

    def simulate_stop_and_restore(self, change: DryRunConfigChange) -> None:
        self._stop_and_start(change, lambda: switching.restore_config(self, self.run, change.from_timelock, {}))

    def simulate_config_switch(self, change: DryRunConfigChange) -> None:
        self._stop_and_start(change, lambda: switching.switch_to_staged_config(self, self.run, None, {}))

    def _stop_and_start(self, change: DryRunConfigChange, end_hold: Callable[[], None]) -> None:
        self._reset_for_next_step()
        switching.stage_config(
            self, change.install, change.runtime, self.original_config_hashes, change.embedded, change.from_timelock
        )
        self._reset_for_next_step()
        offline.stop_workload(self, self.run, {})
        self._reset_for_next_step()
        end_hold()
        online.ungate_and_scale_up(self, at_least=1)
        if self.starts_pods_in_order:
            for index in (self.replicas - 1, 1, 0):
                online.set_statefulset_start_ordinal(self, self.replicas, index)
        self.refresh()
        online.clean_up_after_start(self)

    def _reset_for_next_step(self) -> None:
        self.stop_progress, self.ended_uids = StopProgress(), set()
        self.refresh()
        self.save_state(replace(self.saved, epoch=self.run.noted()))


def _fail_on_real_kubectl_call(*_call: object) -> Any:
    raise OSError("a copy in memory runs no kubectl")


def _is_template_gated(workload: ApiObject) -> bool:
    return is_gated(workload["spec"]["template"]["spec"])


def _apply_strategic_merge(manifest: ApiObject, patch: ApiObject) -> ApiObject:
    """Return ``manifest`` after a strategic merge ``patch``. Only the directives that a run uses are supported."""
    merged = dict(manifest)
    for key, value in patch.items():
        if value is None:
            merged.pop(key, None)
        elif isinstance(value, dict):
            merged[key] = _apply_strategic_merge(manifest.get(key) or {}, value)
        elif key == _DELETE_FINALIZERS_DIRECTIVE:
            merged["finalizers"] = [name for name in manifest.get("finalizers", []) if name not in value]
        elif key == "finalizers":
            merged[key] = list(dict.fromkeys([*manifest.get(key, []), *value]))
        elif key == "schedulingGates":
            others = [
                gate for gate in manifest.get(key, []) if gate["name"] not in {new_gate["name"] for new_gate in value}
            ]
            merged[key] = [*others, *(gate for gate in value if "$patch" not in gate)]
        else:
            merged[key] = value
    return merged


def _build_merge_patch(stored: ApiObject, written: ApiObject) -> ApiObject:
    """Return the JSON merge patch that turns ``stored`` into ``written``. The API drops what is empty."""
    patch: ApiObject = {key: None for key in stored if key not in written}
    for key, value in written.items():
        if isinstance(value, dict):
            if inner := _build_merge_patch(stored.get(key) or {}, value):
                patch[key] = inner
        elif value != stored.get(key, [] if isinstance(value, list) else None):
            patch[key] = value
    return patch
