# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Start a workload again, see that it serves, and take away what the run has added."""

from __future__ import annotations

import time
from dataclasses import replace
from typing import Any

from ..node.failed_start.kinds import ADVICE
from ..node.files.epoch import Run
from ..node.files.switching import SWITCHED
from ..refusal import FailedStart, Refusal
from . import offline
from .cause import cause_of
from .kubectl import FIELD_MANAGER, name_of
from .pods import is_gated
from .replaced_file import replace_pods_with_hold
from .revisions import has_gate, read_revisions
from .switching import last_switch
from .waits import seconds_to_start
from .workload import Stop, Workload
from .writers import writer_of

_COMMON = 2
"""What keeps so many pods from starting is no fault of one."""
_SEE_LOG = "Fix what the pod's log and events say. If it only starts slowly, raise atlasdb_start_timeout."


def release(workload: Workload, at_least: int) -> bool:
    """Lift the gate, and give the workload the replicas that it had. Return whether that was needed."""
    switch = workload.notes.switch
    had = switch.replicas if switch and not (switch.served and workload.replicas) else workload.replicas
    workload.let_pods_go()
    return workload.scale(max(had, at_least), held_by=None)


def await_service(workload: Workload, run: Run) -> dict[str, Any]:
    """The proof that all replicas are ready. Raises Refusal ``node-unhealthy`` or ``config-rewritten``.

    The time begins anew whenever the start has come further than before.
    """
    patience = seconds_to_start(workload.spec, workload.settings.start_timeout)
    given, replicas, furthest, since = workload.files.install, workload.replicas, 0, time.monotonic()
    workload.read_back()
    while True:
        if workload.notes.hold or workload.files.install != given:
            raise _rewritten(workload, run)
        if (progress := sum(pod.progress for pod in workload.live_pods)) > furthest:
            furthest, since = progress, time.monotonic()
        waited = (time.monotonic() - since) / max(patience, 1)
        if workload.serves and workload.is_observed and not workload.skipped and (waited > 1 or not _rolls(workload)):
            break
        if waited <= 1 and replace_pods_with_hold(workload):
            workload.read_later()
            continue
        failing = sum(pod.is_crash_looping(workload.container["name"]) for pod in workload.live_pods)
        if waited > 1 or (not workload.ready_pods and failing >= min(_COMMON, replicas)):
            make_pod(workload, replicas, 0)
            cause = cause_of(workload)
            found = f"{cause.line}. {workload.name} does not serve after its start. {cause.evidence}"
            raise FailedStart("node-unhealthy", found, ADVICE.get(cause.kind, _SEE_LOG), cause.kind, cause.line)
        if workload.is_paused:
            workload.scale(workload.replicas, held_by=None)
        # A StatefulSet waits for such a pod for ever.
        workload.delete([pod for pod in workload.pods if is_gated(pod.spec)])
        if workload.starts_in_turn and (workload.skipped or failing or waited > 1 / 2 or _may_await_quorum(workload)):
            there = {pod.name.rpartition("-")[2] for pod in workload.pods}
            missing = [place for place in range(replicas) if str(workload.first_ordinal + place) not in there]
            make_pod(workload, replicas, max(missing, default=0))
        workload.read_later()
    return {
        "kind": "serving",
        "pids": [{"pid": pod.name, "start": pod.uid} for pod in workload.ready_pods],
        "health": {"ok": True, "detail": workload.readiness} if "readinessProbe" in workload.container else None,
    }


def _rolls(workload: Workload) -> bool:
    """Whether its pods are being replaced, as when something has answered the new file with a restart."""
    return bool(workload.rollout) and workload.found["spec"].get("updateStrategy", {}).get("type") != "OnDelete"


def _may_await_quorum(workload: Workload) -> bool:
    """Embedded pods elect a leader. One that runs alone may never become ready, and then no other would be made."""
    waiting = [pod for pod in workload.live_pods if pod.started_at(workload.container["name"]) and not pod.is_ready]
    return bool(waiting) and last_switch(workload) != SWITCHED


def make_pod(workload: Workload, replicas: int, place: int) -> None:
    """Have a StatefulSet count from the pod at ``place``, so that it makes that one without waiting for those before.

    It ends no pod below its count until all the others are ready. With 0 it counts as it did.
    """
    if place != workload.skipped:
        workload.scale(replicas, held_by=None, skipped=place)


def _rewritten(workload: Workload, run: Run) -> Refusal:
    """Hold and stop the workload again, unless the run has only put its file back under pods that serve."""
    writer = writer_of(workload.objects[workload.install.source], workload.install.key)
    if not workload.notes.is_restoring:
        workload.note(replace(workload.notes, staged=None))
        workload.stop = Stop()
        offline.stop(workload, run, {}, insists=True)
    found = f"{writer} has rewritten {workload.install} during the start of {workload.name}."
    return Refusal("config-rewritten", found, "Pause whatever deploys it.")


def tidy(workload: Workload) -> None:
    """``rollout undo`` must find no revision with the gate, and a deployment no other owner of the replicas."""
    workload.let_pods_go()
    _settle_strategy(workload)
    notes, metadata = workload.notes, workload.found["metadata"]
    if notes.switch and not notes.switch.served:
        awaited = {} if workload.settings.accept_unproven else workload.unproved
        notes = replace(notes, switch=replace(notes.switch, served=True), awaited=awaited)
    workload.note(replace(notes, former={}))
    if gated := [name_of(revision) for revision in read_revisions(workload) if has_gate(revision)]:
        workload.kubectl.delete(gated)
    managers = metadata.get("managedFields", [])
    if (others := [one for one in managers if one["manager"] != FIELD_MANAGER]) != managers:
        workload.kubectl.patch(workload.found, {"metadata": {"managedFields": others or [{}]}})


def _settle_strategy(workload: Workload) -> None:
    """On TimeLock a second pod does no harm. Else nobody can tell when the last answer to the run's writes has come."""
    former = workload.notes.former.get("strategy")
    if former is None or workload.can_surge:
        return
    if last_switch(workload) == SWITCHED:
        workload.change({"strategy": former})
    else:
        workload.warnings.append(
            f"{workload.name} keeps the strategy Recreate, which the run has given it: with {former['type']} a rollout"
            " lets timestamps go back. Put that into its chart."
        )
