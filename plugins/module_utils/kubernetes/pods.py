# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Interprets a pod as the Kubernetes API shows it: whether it may run, is ready, or has failed."""

from __future__ import annotations

from datetime import datetime
from typing import NamedTuple

from .kubectl import ApiObject, get_kind_and_name

GATE_AND_FINALIZER = "atlasdb.timelock/held"
"""The name of the scheduling gate, and of the finalizer that keeps a pod in the API until its end was seen."""
KILL_DEADLINE_SECONDS = 1
"""The ``activeDeadlineSeconds`` with which a run ends a pod."""
_CONTAINER_LOST_REASON = "ContainerStatusUnknown"
"""The reason with which a kubelet reports a container as terminated because it cannot find it."""
_CRASH_LOOP_RESTARTS = 2


def is_gated(spec: ApiObject) -> bool:
    """Return whether the pod ``spec`` has the run's scheduling gate, which keeps a pod off every machine."""
    return {"name": GATE_AND_FINALIZER} in (spec.get("schedulingGates") or [])


def parse_api_time(time: str) -> float:
    return datetime.fromisoformat(time.replace("Z", "+00:00")).timestamp()


class Pod(NamedTuple):
    """A pod as it was read from the Kubernetes API."""

    manifest: ApiObject

    @property
    def name(self) -> str:
        return get_kind_and_name(self.manifest)

    @property
    def uid(self) -> str:
        return str(self.manifest["metadata"]["uid"])

    @property
    def created_at(self) -> float:
        return parse_api_time(self.manifest["metadata"]["creationTimestamp"])

    @property
    def spec(self) -> ApiObject:
        return dict(self.manifest["spec"])

    @property
    def status(self) -> ApiObject:
        return self.manifest.get("status") or {}

    @property
    def container_statuses(self) -> list[ApiObject]:
        """The status of each container, in the order of their starts."""
        return [*self.status.get("initContainerStatuses", []), *self.status.get("containerStatuses", [])]

    @property
    def is_terminating(self) -> bool:
        return "deletionTimestamp" in self.manifest["metadata"]

    @property
    def is_deleted_by_force(self) -> bool:
        """Whether the pod was deleted with no grace period, so it leaves the API without its kubelet's confirmation."""
        return bool(self.manifest["metadata"].get("deletionGracePeriodSeconds") == 0)

    @property
    def has_finalizer(self) -> bool:
        return GATE_AND_FINALIZER in self.manifest["metadata"].get("finalizers", [])

    @property
    def has_kill_deadline(self) -> bool:
        """Whether a run has told the kubelet to end the pod by ``activeDeadlineSeconds``, without deleting it."""
        return self.spec.get("activeDeadlineSeconds") == KILL_DEADLINE_SECONDS

    @property
    def may_run(self) -> bool:
        """Whether the pod may be running or still start: it is neither kept off every machine nor surely ended.

        Only its kubelet can report that it has ended for good. The control plane also fails the pods of a lost machine,
        whose containers and sandbox keep their last state. So no sign is enough alone: a container that had ended may
        have been restarted, and a sandbox may have come later.
        """
        if not self.spec.get("nodeName"):
            return not (self.is_terminating or is_gated(self.spec))
        states = [container.get("state", {}) for container in self.container_statuses]
        if self.status.get("phase") not in ("Succeeded", "Failed") or any("running" in state for state in states):
            return True
        ends = [state.get("terminated") for state in states]
        have_ended = bool(ends) and all(end is not None and end.get("reason") != _CONTAINER_LOST_REASON for end in ends)
        return (
            sum((self._is_phase_set_by_kubelet, have_ended, not self._has_condition("PodReadyToStartContainers"))) < 2
        )

    @property
    def _is_phase_set_by_kubelet(self) -> bool:
        """Whether the kubelet wrote the pod's phase. It is the only field manager that writes the start time."""
        written = (
            manager.get("fieldsV1", {}).get("f:status", {})
            for manager in self.manifest["metadata"].get("managedFields", [])
        )
        return any({"f:phase", "f:startTime"} <= fields.keys() for fields in written)

    def _has_condition(self, condition: str) -> bool:
        return any(
            (entry.get("type"), entry.get("status")) == (condition, "True")
            for entry in self.status.get("conditions", [])
        )

    @property
    def is_ready(self) -> bool:
        return self._has_condition("Ready") and not (self.is_terminating or self.has_kill_deadline)

    @property
    def start_progress(self) -> int:
        """How far the pod's start has come: one for each init container that is done, and one for being ready."""
        return sum(bool(status.get("ready")) for status in self.status.get("initContainerStatuses", [])) + self.is_ready

    @property
    def ip_addresses(self) -> list[str]:
        return [entry["ip"] for entry in self.status.get("podIPs", [])]

    def count_failures(self, container: str) -> int:
        """Return how often the ``container`` has ended with an error or was restarted."""
        statuses = (status for status in self.container_statuses if status["name"] == container)
        return sum(
            status["restartCount"] + bool(status["state"].get("terminated", {}).get("exitCode")) for status in statuses
        )

    def is_crash_looping(self, container: str) -> bool:
        """Return whether the ``container`` is crash-looping: it is down after several restarts.

        One restart is not enough, since its first start may have met the hold.
        """
        statuses = (status for status in self.container_statuses if status["name"] == container)
        return any(
            status["restartCount"] >= _CRASH_LOOP_RESTARTS and "running" not in status["state"] for status in statuses
        )

    def get_start_time(self, container: str) -> float | None:
        """Return when the ``container`` started, by its machine's clock; None if it is not running."""
        running = (status["state"].get("running") for status in self.container_statuses if status["name"] == container)
        return next((parse_api_time(state["startedAt"]) for state in running if state), None)

    def get_run_period(self, container: str) -> tuple[float, float] | None:
        """Return when the ``container`` started and ended; None if it waits. While it runs, the end is infinity."""
        states = (one["state"] for one in self.container_statuses if one["name"] == container)
        times = next((state.get("running") or state.get("terminated") for state in states), None)
        if not (times and times.get("startedAt")):
            return None
        end = times.get("finishedAt")
        return parse_api_time(times["startedAt"]), parse_api_time(end) if end else float("inf")

    def belongs_to(self, workload: str) -> bool:
        """Return whether the pod is owned by the ``workload``, which is given as KIND/NAME.

        A Deployment owns its pods through ReplicaSets, which it names after itself and their template.
        """
        owners = [
            f"{owner['kind'].lower()}/{owner['name']}" for owner in self.manifest["metadata"].get("ownerReferences", [])
        ]
        if workload.startswith("statefulset/"):
            return workload in owners
        template = self.manifest["metadata"].get("labels", {}).get("pod-template-hash")
        return f"replicaset/{workload.partition('/')[2]}-{template}" in owners
