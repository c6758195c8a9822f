# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Start a workload again, see that it serves, and take away what the run has added."""

from __future__ import annotations

import time
from typing import Any

from ..node.files.epoch import Run
from ..refusal import Refusal
from . import offline
from .cause import cause_of
from .kubectl import FIELD_MANAGER, name_of
from .pods import is_gated
from .workload import Workload

_RESTARTS = 2
"""A container that is down after so many restarts will not come up. Its first start may have met the hold."""
_SEE_LOG = "Fix what the pod's log and events say. If it only starts slowly, raise atlasdb_start_timeout."


def release(workload: Workload, at_least: int) -> bool:
    """Lift the gate, and give the workload the replicas that it had. Return whether that was needed."""
    switch = workload.notes.switch
    had = switch.replicas if switch and not (switch.served and workload.replicas) else workload.replicas
    workload.remove_finalizers()
    return workload.scale(max(had, at_least), held_by=None)


def await_service(workload: Workload, run: Run) -> dict[str, Any]:
    """The proof that all replicas are ready. Raises Refusal ``node-unhealthy`` or ``config-rewritten``."""
    deadline, given = time.monotonic() + workload.settings.start_timeout, workload.files.install
    while not (workload.serves and workload.is_observed):
        is_hopeless = not workload.ready_pods and any(pod.restarts >= _RESTARTS for pod in workload.live_pods)
        if is_hopeless or time.monotonic() > deadline:
            cause = cause_of(workload)
            found = f"{workload.name} does not serve after its start: {cause.line.rstrip('.')}. {cause.evidence}"
            raise Refusal("node-unhealthy", found, _SEE_LOG)
        # A StatefulSet waits for such a pod for ever.
        workload.delete([pod for pod in workload.pods if is_gated(pod.spec)])
        workload.read_later()
        if workload.notes.hold or workload.files.install != given:
            workload.note(staged=None)
            offline.stop(workload, run, {})
            found = f"Somebody has rewritten the configuration of {workload.name} during its start. It is held again."
            raise Refusal("config-rewritten", found, "Pause whatever deploys it, then run the playbook again.")
    return {
        "kind": "serving",
        "pids": [{"pid": pod.name, "start": pod.uid} for pod in workload.ready_pods],
        "health": {"ok": True, "detail": workload.readiness} if "readinessProbe" in workload.container else None,
    }


def tidy(workload: Workload) -> None:
    """``rollout undo`` must find no revision with the gate, and a deployment no other owner of the replicas."""
    switch, metadata = workload.notes.switch, workload.found["metadata"]
    if switch and not switch.served:
        awaited = {} if workload.settings.accept_unproven else workload.unproved
        workload.note(switch=switch._replace(served=True), awaited=awaited)
    labels = ",".join(
        f"{key}={value}" for key, value in workload.found["spec"]["selector"].get("matchLabels", {}).items()
    )
    gated = [
        name_of(one)
        for one in workload.kubectl.find(revisions_of(workload), f"--selector={labels}")
        if any(owner["uid"] == metadata["uid"] for owner in one["metadata"].get("ownerReferences", []))
        and is_gated(one.get("data", one)["spec"]["template"]["spec"])
    ]
    if gated:
        workload.kubectl.delete(gated)
    managers = metadata.get("managedFields", [])
    if (others := [one for one in managers if one["manager"] != FIELD_MANAGER]) != managers:
        workload.kubectl.patch(workload.found, {"metadata": {"managedFields": others or [{}]}})


def revisions_of(workload: Workload) -> str:
    """The resource in which the cluster keeps the workload's former templates."""
    return "replicasets" if workload.found["kind"] == "Deployment" else "controllerrevisions"
