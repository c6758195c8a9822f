# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the writes of a run by letting its own code work on a copy of the workload, in memory."""

from __future__ import annotations

import copy
import json
from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import Any, NamedTuple, cast

from ...node.files.epoch import Run
from ...refusal import Refusal
from .. import offline, online, switching
from ..kubectl import Kubectl, Object, Write, name_of
from ..pods import HELD, Pod, is_gated
from ..revisions import read_revisions, revisions_of
from ..workload import Stop, Workload

_MOST_WAITS = 50
"""In memory the cluster acts at once, so a stop needs only a few readings."""
_WITHOUT_FINALIZERS = "$deleteFromPrimitiveList/finalizers"
_ENDED = {"phase": "Failed", "containerStatuses": [{"name": "", "restartCount": 0, "state": {"terminated": {}}}]}


class Change(NamedTuple):
    """The files that a run is to put in place. Without ``runtime`` that file stays."""

    install: bytes
    runtime: bytes | None
    embedded: bool
    from_timelock: bool


def record_writes(workload: Workload, change: Change) -> list[Write]:
    """Return the writes with which a run makes the ``change``, restores the files instead, or rolls it back.

    Each is given as the difference from the object that the cluster has now. Raises Refusal where that code does.
    """
    own = workload.own_files
    runtime = workload.text_of(own.runtime) if own.runtime and change.runtime else None
    back = Change(workload.text_of(own.install), runtime, not change.from_timelock, not change.embedded)
    writes = _Writes(workload)
    _Copy(workload, writes).stop_and_restore(change)
    moved = _Copy(workload, writes)
    # No run rolls a rollback back.
    for files in (change,) if change.embedded else (change, back):
        moved.stop_and_switch(files)
    return writes.without_repeats()


class _Writes:
    """Notes each write against the objects that the cluster has, and reads each of those once."""

    def __init__(self, workload: Workload) -> None:
        self._workload = workload
        self.pods = {pod.name: pod.found for pod in (*workload.pods, *workload.other_pods)}
        self._stored: dict[str, Object | None] = {workload.notes_name: None, **workload.objects, **self.pods}
        self.revisions = read_revisions(workload)
        self._writes: list[Write] = []

    def read(self, name: str) -> Object | None:
        """Return the object as the cluster has it."""
        if name not in self._stored:
            self._stored[name] = self._workload.kubectl.get([name]).get(name)
        return self._stored[name]

    def note_version(self, written: Object) -> None:
        """Note the write that gives an object this version."""
        name = name_of(written)
        if (stored := self.read(name)) is None:
            self._writes.append(Write("create", (name,), written))
        else:
            self._writes.append(Write("patch", (name,), {"metadata": {}, **_difference(stored, written)}))

    def note_deletion(self, name: str) -> None:
        self._writes.append(Write("delete", (name,)))

    def without_repeats(self) -> list[Write]:
        """Return one request for all objects of a kind that get the same. Of the notes, the largest version counts."""
        of_notes = [write for write in self._writes if write.names == (self._workload.notes_name,)]
        largest = max(of_notes, key=lambda write: len(json.dumps(write.body)))
        requests: dict[tuple[str, str, str], Write] = {}
        for write in (largest, *(write for write in self._writes if write not in of_notes)):
            key = write.verb, write.names[0].partition("/")[0], json.dumps(write.body, sort_keys=True)
            earlier = requests[key].names if key in requests else ()
            requests[key] = write._replace(names=tuple(dict.fromkeys((*earlier, *write.names))))
        return list(requests.values())


class _Memory:
    """Stands in for Kubectl. Pods end as soon as they are told to, and the same ones come back at the start."""

    def __init__(self, workload: Workload, writes: _Writes) -> None:
        self._workload, self._writes = workload, writes
        self._written: dict[str, Object] = {}
        self._deleted: set[str] = set()

    def get(self, names: Sequence[str]) -> dict[str, Object]:
        found = {name: copy.deepcopy(self._written.get(name) or self._writes.read(name)) for name in names}
        if own := found.get(self._workload.name):
            own["status"] = {"observedGeneration": own["metadata"]["generation"]}
        return {name: one for name, one in found.items() if one}

    def find(self, kinds: str, *_selectors: str) -> list[Object]:
        if kinds == revisions_of(self._workload):
            return self._imagine_gated_revision()
        return self._list_pods() if kinds == "pods" else []

    def _imagine_gated_revision(self) -> list[Object]:
        """Return a revision that exists, an idle one if possible, as the one that the gate will make."""
        spec = {"template": {"spec": {"schedulingGates": [{"name": HELD}]}}}
        by_replicas = sorted(self._writes.revisions, key=lambda revision: revision.get("spec", {}).get("replicas", 0))
        return [{"kind": one["kind"], "metadata": one["metadata"], "spec": spec} for one in by_replicas[:1]]

    def _list_pods(self) -> list[Object]:
        pods = self.get(list(self._writes.pods))
        for name, pod in pods.items():
            if name in self._deleted:
                pod["metadata"]["deletionTimestamp"] = ""
            if Pod(pod).is_deleted or Pod(pod).is_expired:
                pod["status"] = _ENDED
        return [pod for pod in pods.values() if Pod(pod).has_finalizer or not Pod(pod).is_deleted]

    def create(self, new: Object) -> Object:
        self._written[name_of(new)] = copy.deepcopy(new)
        self._writes.note_version(new)
        return new

    def patch(self, found: Object, patch: Object) -> Object:
        name = name_of(found)
        before = self._written.get(name) or self._writes.read(name) or {}
        after = self._written[name] = _merge(before, patch)
        self._writes.note_version(after)
        if name == self._workload.name and _has_gate(before) and not _has_gate(after):
            self._deleted.clear()
            self._written = {name: one for name, one in self._written.items() if name not in self._writes.pods}
        return self.get([name])[name]

    def patch_each(self, names: Sequence[str], patch: Object) -> None:
        for found in self.get(names).values():
            self.patch(found, patch)

    def delete(self, names: Sequence[str]) -> None:
        self._deleted.update(names)
        for name in names:
            self._writes.note_deletion(name)


class _Copy(Workload):
    """A workload in memory, with the calls that the node modules make. Nothing is waited for."""

    def __init__(self, real: Workload, writes: _Writes) -> None:
        self.run = Run(real.settings.service, (real.notes.epoch or {}).get("epoch", 0) + 1, "dry-run", "")
        settings = real.settings._replace(watch_seconds=0, accept_unproven="a dry run")
        super().__init__(settings, self.run, True, _refuse_kubectl)
        self.kubectl = cast(Kubectl, _Memory(real, writes))
        self.templates, self._waits = real.templates, 0

    def read_later(self) -> None:
        self._waits += 1
        if self._waits > _MOST_WAITS:
            raise Refusal("node-still-running", f"The stop of {self.name} waits for something else than its pods.")
        self.read()

    def stop_and_restore(self, change: Change) -> None:
        self._stop_and_start(change, lambda: switching.put_back(self, self.run, change.from_timelock))

    def stop_and_switch(self, change: Change) -> None:
        self._stop_and_start(change, lambda: switching.switch_in(self, self.run, None))

    def _stop_and_start(self, change: Change, end_hold: Callable[[], None]) -> None:
        self._begin_call()
        switching.stage(self, change.install, change.runtime, self.own_files, change.embedded, change.from_timelock)
        self._begin_call()
        offline.stop(self, self.run, {})
        self._begin_call()
        end_hold()
        online.release(self, at_least=1)
        if self.starts_in_turn:
            for place in (self.replicas - 1, 1, 0):
                online.make_pod(self, self.replicas, place)
        self.read()
        online.tidy(self)

    def _begin_call(self) -> None:
        self.stop, self.ended = Stop(), set()
        self.read()
        self.note(replace(self.notes, epoch=self.run.noted()))


def _refuse_kubectl(*_call: object) -> Any:
    raise OSError("a copy in memory runs no kubectl")


def _has_gate(workload: Object) -> bool:
    return is_gated(workload["spec"]["template"]["spec"])


def _merge(found: Object, patch: Object) -> Object:
    """Return ``found`` after a strategic merge ``patch``, as far as a run uses that language."""
    merged = dict(found)
    for key, value in patch.items():
        if value is None:
            merged.pop(key, None)
        elif isinstance(value, dict):
            merged[key] = _merge(found.get(key) or {}, value)
        elif key == _WITHOUT_FINALIZERS:
            merged["finalizers"] = [name for name in found.get("finalizers", []) if name not in value]
        elif key == "finalizers":
            merged[key] = list(dict.fromkeys([*found.get(key, []), *value]))
        elif key == "schedulingGates":
            others = [gate for gate in found.get(key, []) if gate["name"] not in {one["name"] for one in value}]
            merged[key] = [*others, *(gate for gate in value if "$patch" not in gate)]
        else:
            merged[key] = value
    return merged


def _difference(stored: Object, written: Object) -> Object:
    """Return the JSON merge patch that makes ``written`` of ``stored``. The API drops what is empty."""
    patch: Object = {key: None for key in stored if key not in written}
    for key, value in written.items():
        if isinstance(value, dict):
            if inner := _difference(stored.get(key) or {}, value):
                patch[key] = inner
        elif value != stored.get(key, [] if isinstance(value, list) else None):
            patch[key] = value
    return patch
