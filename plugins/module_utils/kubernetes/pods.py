# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the API says of a pod, and what follows from it."""

from __future__ import annotations

from datetime import datetime
from typing import NamedTuple

from .kubectl import Object, name_of

HELD = "atlasdb.timelock/held"
"""The name of the scheduling gate, and of the finalizer that keeps a pod in the API until its end was seen."""
EXPIRED_SECONDS = 1
"""The ``activeDeadlineSeconds`` with which a run ends a pod."""
_NOT_FOUND = "ContainerStatusUnknown"
"""The reason with which a kubelet calls a container terminated that it has not found."""
_RESTARTS = 2


def is_gated(spec: Object) -> bool:
    """Whether a pod with this ``spec`` is kept off every machine."""
    return {"name": HELD} in (spec.get("schedulingGates") or [])


def seconds_of(time: str) -> float:
    return datetime.fromisoformat(time.replace("Z", "+00:00")).timestamp()


class Pod(NamedTuple):
    """One pod, as it was read."""

    found: Object

    @property
    def name(self) -> str:
        return name_of(self.found)

    @property
    def uid(self) -> str:
        return str(self.found["metadata"]["uid"])

    @property
    def spec(self) -> Object:
        return dict(self.found["spec"])

    @property
    def status(self) -> Object:
        return self.found.get("status") or {}

    @property
    def containers(self) -> list[Object]:
        """The status of each container, in the order of their starts."""
        return [*self.status.get("initContainerStatuses", []), *self.status.get("containerStatuses", [])]

    @property
    def is_deleted(self) -> bool:
        return "deletionTimestamp" in self.found["metadata"]

    @property
    def is_deleted_by_force(self) -> bool:
        """Whether it would leave the API without a word from its kubelet."""
        return bool(self.found["metadata"].get("deletionGracePeriodSeconds") == 0)

    @property
    def has_finalizer(self) -> bool:
        return HELD in self.found["metadata"].get("finalizers", [])

    @property
    def is_expired(self) -> bool:
        """Whether a run has told its kubelet to end it, without deleting it."""
        return self.spec.get("activeDeadlineSeconds") == EXPIRED_SECONDS

    @property
    def may_run(self) -> bool:
        """False only if it cannot get to a machine, or its kubelet has said that it has ended for good.

        The control plane also fails the pods of a lost machine, whose containers and sandbox keep their last state. So
        no sign is enough alone: a container that had ended may have been restarted, and a sandbox may have come later.
        """
        if not self.spec.get("nodeName"):
            return not (self.is_deleted or is_gated(self.spec))
        states = [container.get("state", {}) for container in self.containers]
        if self.status.get("phase") not in ("Succeeded", "Failed") or any("running" in state for state in states):
            return True
        ends = [state.get("terminated") for state in states]
        have_ended = bool(ends) and all(end is not None and end.get("reason") != _NOT_FOUND for end in ends)
        return sum((self._is_phase_of_kubelet, have_ended, not self._has("PodReadyToStartContainers"))) < 2

    @property
    def _is_phase_of_kubelet(self) -> bool:
        """Only the kubelet writes the time of the start."""
        written = (
            one.get("fieldsV1", {}).get("f:status", {}) for one in self.found["metadata"].get("managedFields", [])
        )
        return any({"f:phase", "f:startTime"} <= fields.keys() for fields in written)

    def _has(self, condition: str) -> bool:
        return any(
            (one.get("type"), one.get("status")) == (condition, "True") for one in self.status.get("conditions", [])
        )

    @property
    def is_ready(self) -> bool:
        return self._has("Ready") and not (self.is_deleted or self.is_expired)

    @property
    def progress(self) -> int:
        """How far its start has come: one for each init container that is done, and one for being ready."""
        return sum(bool(one.get("ready")) for one in self.status.get("initContainerStatuses", [])) + self.is_ready

    @property
    def addresses(self) -> list[str]:
        return [one["ip"] for one in self.status.get("podIPs", [])]

    def failures(self, container: str) -> int:
        """How often the ``container`` has ended with an error or was restarted."""
        own = (one for one in self.containers if one["name"] == container)
        return sum(one["restartCount"] + bool(one["state"].get("terminated", {}).get("exitCode")) for one in own)

    def is_crash_looping(self, container: str) -> bool:
        """Whether the ``container`` is down after several restarts. Its first start may have met the hold."""
        own = (one for one in self.containers if one["name"] == container)
        return any(one["restartCount"] >= _RESTARTS and "running" not in one["state"] for one in own)

    def started_at(self, container: str) -> float | None:
        """When the running ``container`` began, by its machine's clock."""
        running = (one["state"].get("running") for one in self.containers if one["name"] == container)
        return next((seconds_of(one["startedAt"]) for one in running if one), None)

    def belongs_to(self, workload: str) -> bool:
        """A Deployment owns its pods through ReplicaSets, which it names after itself and their template."""
        owners = [f"{one['kind'].lower()}/{one['name']}" for one in self.found["metadata"].get("ownerReferences", [])]
        if workload.startswith("statefulset/"):
            return workload in owners
        template = self.found["metadata"].get("labels", {}).get("pod-template-hash")
        return f"replicaset/{workload.partition('/')[2]}-{template}" in owners
