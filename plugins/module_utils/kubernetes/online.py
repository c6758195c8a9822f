# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Starts a stopped workload, waits until it is ready, and removes what the run has added to it."""

from __future__ import annotations

import time
from dataclasses import replace
from typing import Any

from ..announced_waits import announce_wait
from ..node.failed_start.kinds import ADVICE_BY_KIND
from ..node.files.epoch import Run
from ..node.files.switching import SWITCHED
from ..refusal import FailedStart, Refusal
from . import offline
from .chart_patch import describe_chart_needs
from .failure_cause import diagnose_failure
from .kubectl import FIELD_MANAGER, get_kind_and_name
from .other_writers import describe_last_writer
from .pods import is_gated
from .replaced_file import delete_pods_stuck_on_hold
from .revisions import is_revision_gated, read_revisions
from .switching import get_last_switch_kind
from .timeouts import get_start_timeout
from .workload import StopProgress, Workload

_CRASHING_PODS_TO_FAIL = 2
"""How many crash-looping pods fail a start early: what keeps so many from starting is no fault of one."""
_SEE_LOG_ADVICE = "Fix the error in the pod's log and events. If it only starts slowly, raise atlasdb_start_timeout."


def ungate_and_scale_up(workload: Workload, at_least: int) -> bool:
    """Remove the scheduling gate, and give the workload its former replicas. Return whether that was needed."""
    switch = workload.saved.switch
    had = switch.replicas if switch and not (switch.served and workload.replicas) else workload.replicas
    was_needed = workload.set_replicas_and_gate(max(had, at_least), held_by=None)
    workload.release_pods()
    return was_needed


def wait_until_ready(workload: Workload, run: Run) -> dict[str, Any]:
    """Wait until all replicas are ready, and return the proof of that.

    The timeout begins anew whenever the start has come further than before. Raises Refusal ``node-unhealthy`` or
    ``config-rewritten``.
    """
    timeout = get_start_timeout(workload.pod_spec, workload.settings.start_timeout)
    expected_hash, replicas, furthest, since = (
        workload.current_config_hashes.install,
        workload.replicas,
        0,
        time.monotonic(),
    )
    workload.refresh_if_stale()
    while True:
        if workload.saved.hold or workload.current_config_hashes.install != expected_hash:
            raise _stop_after_config_overwrite(workload, run)
        if (progress := sum(pod.start_progress for pod in workload.live_pods)) > furthest:
            furthest, since = progress, time.monotonic()
        if workload.is_fully_ready or workload.waiting_uids:
            workload.read_waiting_pods()
        waited = (time.monotonic() - since) / max(timeout, 1)
        ready = f"{len(workload.ready_pods)} of {replicas} ready"
        announce_wait(f"a pod of {workload.name} to come further, {ready}", since + timeout - time.monotonic())
        if (
            workload.is_fully_ready
            and workload.is_generation_observed
            and not workload.skipped_ordinals
            and (waited > 1 or not _is_rolling_out(workload))
        ):
            break
        if waited <= 1 and delete_pods_stuck_on_hold(workload):
            workload.sleep_and_refresh()
            continue
        failing = sum(pod.is_crash_looping(workload.container["name"]) for pod in workload.live_pods)
        if waited > 1 or (not workload.ready_pods and failing >= min(_CRASHING_PODS_TO_FAIL, replicas)):
            set_statefulset_start_ordinal(workload, replicas, 0)
            cause = diagnose_failure(workload)
            do = ADVICE_BY_KIND.get(cause.kind, _SEE_LOG_ADVICE)
            found = f"{cause.line}. {workload.name} does not serve after its start. {cause.evidence}".rstrip()
            raise FailedStart("node-unhealthy", found, do, cause.kind, cause.line)
        if workload.is_paused:
            workload.set_replicas_and_gate(workload.replicas, held_by=None)
        # A StatefulSet waits for such a pod for ever.
        with workload.cleaning_up("delete the pods with the scheduling gate"):
            workload.delete_pods([pod for pod in workload.pods if is_gated(pod.spec)])
        if workload.starts_pods_in_order and (
            workload.skipped_ordinals or failing or waited > 1 / 2 or _may_be_awaiting_quorum(workload)
        ):
            ordinals = {pod.name.rpartition("-")[2] for pod in workload.pods}
            missing = [index for index in range(replicas) if str(workload.first_ordinal + index) not in ordinals]
            set_statefulset_start_ordinal(workload, replicas, max(missing, default=0))
        workload.sleep_and_refresh()
    return {
        "kind": "serving",
        "pids": [{"pid": pod.name, "start": pod.uid} for pod in workload.ready_pods],
        "health": {"ok": True, "detail": workload.readiness_text} if workload.is_probed else None,
    }


def _is_rolling_out(workload: Workload) -> bool:
    """Return whether a rollout is replacing the pods, as when a tool reacts to the new file with a restart."""
    return (
        bool(workload.ongoing_rollout) and workload.manifest["spec"].get("updateStrategy", {}).get("type") != "OnDelete"
    )


def _may_be_awaiting_quorum(workload: Workload) -> bool:
    """Return whether a pod with embedded timestamps runs but is not ready, perhaps for lack of a quorum.

    Embedded pods elect a leader. One that runs alone may never become ready, and then no other would be made.
    """
    waiting = [pod for pod in workload.live_pods if pod.get_start_time(workload.container["name"]) and not pod.is_ready]
    return bool(waiting) and get_last_switch_kind(workload) != SWITCHED


def set_statefulset_start_ordinal(workload: Workload, replicas: int, index: int) -> None:
    """Raise a StatefulSet's first ordinal by ``index``, so that it creates that pod without waiting for earlier ones.

    It ends no pod below that ordinal until all the others are ready. With 0 it counts as it did.
    """
    if index != workload.skipped_ordinals:
        workload.set_replicas_and_gate(replicas, held_by=None, skipped=index)


def _stop_after_config_overwrite(workload: Workload, run: Run) -> Refusal:
    """Stop the workload again, as its configuration was rewritten during its start, and return the refusal.

    It is neither held nor stopped if the run has only written its file again under pods that serve.
    """
    writer = describe_last_writer(workload.objects[workload.install.source], workload.install.key)
    if not workload.saved.is_repairing_drift:
        workload.save_state(replace(workload.saved, staged=None))
        workload.stop_progress = StopProgress()
        offline.stop_workload(workload, run, {}, insists=True)
    found = f"{writer} has rewritten {workload.install} during the start of {workload.name}."
    return Refusal("config-rewritten", found, "Pause the tool that deploys this file.")


def clean_up_after_start(workload: Workload) -> None:
    """Remove the run's finalizers, gated revisions and field ownership from a started workload.

    ``rollout undo`` must find no revision with the gate, and a deployment no other owner of the replicas.

    Only a Deployment on TimeLock gets its strategy back, since a second pod does no harm there. Otherwise nobody can
    tell when the last reaction to the run's writes has come.
    """
    workload.release_pods()
    saved = workload.saved
    if needs := describe_chart_needs(workload):
        workload.warnings.append(needs)
    if (former := saved.former.get("strategy")) and get_last_switch_kind(workload) == SWITCHED:
        with workload.cleaning_up(f"restore the strategy {former['type']} of {workload.name}"):
            if not workload.can_surge:
                workload.patch_manifest({"strategy": former})
    if saved.switch and not saved.switch.served:
        awaited = {} if workload.settings.accept_unproven else workload.pods_not_confirmed_ended
        saved = replace(saved, switch=replace(saved.switch, served=True), awaited=awaited)
    with workload.cleaning_up("record that the pods serve"):
        workload.save_state(replace(saved, former={}))
    with workload.cleaning_up("delete the revision with the scheduling gate (never use it for 'rollout undo')"):
        if gated := [get_kind_and_name(one) for one in read_revisions(workload) if is_revision_gated(one)]:
            workload.kubectl.delete(gated)
    managers = workload.manifest["metadata"].get("managedFields", [])
    with workload.cleaning_up(f"remove the field manager {FIELD_MANAGER}"):
        if (others := [manager for manager in managers if manager["manager"] != FIELD_MANAGER]) != managers:
            workload.kubectl.patch(workload.manifest, {"metadata": {"managedFields": others or [{}]}})
