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
        return self.found["metadata"].get("deletionGracePeriodSeconds") == 0

    @property
    def has_finalizer(self) -> bool:
        return HELD in self.found["metadata"].get("finalizers", [])

    @property
    def may_run(self) -> bool:
        """False only if it cannot get to a machine, or its kubelet has said that it has ended for good.

        The control plane also fails the pods of a lost machine. Their containers keep their last state.
        """
        if not self.spec.get("nodeName"):
            return not (self.is_deleted or is_gated(self.spec))
        states = [state for container in self.containers for state in container.get("state", {})]
        if self.status.get("phase") not in ("Succeeded", "Failed") or "running" in states:
            return True
        is_given_up = any(one.get("reason") == "DeletionByPodGC" for one in self.status.get("conditions", []))
        return is_given_up and set(states) != {"terminated"}

    @property
    def is_ready(self) -> bool:
        conditions = {one["type"]: one["status"] for one in self.status.get("conditions", [])}
        return conditions.get("Ready") == "True" and not self.is_deleted

    @property
    def restarts(self) -> int:
        """How often a container that does not run now was started again."""
        return max((one["restartCount"] for one in self.containers if "running" not in one["state"]), default=0)

    @property
    def addresses(self) -> list[str]:
        return [one["ip"] for one in self.status.get("podIPs", [])]

    def has_failed(self, container: str) -> bool:
        """Whether the ``container``, or an init container before it, has ended with an error or was restarted."""
        own = [one for one in self.status.get("containerStatuses", []) if one["name"] == container]
        statuses = [*self.status.get("initContainerStatuses", []), *own]
        return any(one["restartCount"] or one["state"].get("terminated", {}).get("exitCode") for one in statuses)

    def started_at(self, container: str) -> float | None:
        """When the running ``container`` began, by its machine's clock."""
        running = (one["state"].get("running") for one in self.containers if one["name"] == container)
        return next((seconds_of(one["startedAt"]) for one in running if one), None)

    def belongs_to(self, workload: Object) -> bool:
        """A Deployment owns its pods through ReplicaSets, which it names after itself and their template."""
        owners = [f"{one['kind'].lower()}/{one['name']}" for one in self.found["metadata"].get("ownerReferences", [])]
        if workload["kind"] == "StatefulSet":
            return name_of(workload) in owners
        template = self.found["metadata"].get("labels", {}).get("pod-template-hash")
        return f"replicaset/{workload['metadata']['name']}-{template}" in owners
