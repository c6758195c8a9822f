# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Takes a workload offline: keeps new pods from starting, ends the running ones, and proves both."""

from __future__ import annotations

import json
import time
from collections.abc import Collection, Mapping
from dataclasses import replace
from typing import Any

from ..announced_waits import announce_wait
from ..node.files.epoch import Run
from ..node.files.names import HOLD_FIRST_LINE, is_hold
from ..refusal import Refusal, Unproved
from .mounts import is_key_mounted_in_pod
from .other_writers import describe_last_writer
from .pods import parse_api_time
from .revisions import find_ungated_replica_sets
from .saved_state import Hold
from .sharing import refresh_config_siblings, require_no_other_config_reader
from .stale_plan import refuse_if_pods_replaced, refuse_if_scaled_up_from_one, warn_if_pods_overlapped
from .timeouts import get_start_timeout, get_stop_timeout
from .workload import HELD_BY_ANNOTATION, Workload

_MAX_WATCH_FACTOR = 6
"""The longest watch on a hold, in usual watches. One that was undone is watched for as long as it had lasted."""
_WATCH_POLL_SECONDS = 1.0
_MAX_STOP_ROUNDS = 4
"""How many stop timeouts may pass before a stop that is undone again and again is refused."""
PAUSE_ADVICE = "Pause the tool that makes this change until the run has ended."
LOST_POD_ADVICE = (
    "Bring the pod's machine back, so that its kubelet can report. Or, for a migration, lock the pod out with a fence"
    " (atlasdb_kvs_new_login). Or check on that machine that the pod's processes are gone, and set"
    " timelock_accept_unproven to a sentence that says what you checked."
)


def place_hold(workload: Workload, run: Run, planned: Mapping[str, str], is_sibling: bool = False) -> None:
    """Replace the workload's configuration with the hold, a text with which no new pod can start.

    ``planned`` has the pods that the plan has seen, by UID. A file that somebody else has put there since is left as it
    is: ``require_held`` refuses it. For a sibling all is done but that write.
    """
    saved, progress = workload.saved, workload.stop_progress
    if saved.hold:
        _warn_if_hold_was_removed(workload, saved.hold)
    warn_if_pods_overlapped(workload)
    # A pod that has come and been deleted since the last reading takes no finalizer, and may leave unseen. If the hold
    # has lasted, it has read that.
    has_lasted = progress.has_hold_text or (saved.stopped and is_hold(workload.get_config_content(workload.install)))
    seen = {pod.uid: pod.name for pod in workload.live_pods if not (has_lasted and pod.is_terminating)}
    held = saved.hold or _build_hold_record(workload, run, planned)
    vanished = {} if saved.hold else _find_vanished_pods(workload, planned)
    workload.add_finalizers()
    # A switch that was cut short is undone by this hold, and no longer ends it.
    switch = saved.switch and replace(saved.switch, hold=replace(saved.switch.hold, since=""))
    stopped = bool(saved.hold) and saved.stopped and workload.is_hold_intact
    awaited = {**saved.awaited, **vanished, **seen}
    workload.save_state(replace(saved, hold=held, switch=switch, awaited=awaited, stopped=stopped))
    if workload.can_overwrite_config and held.key == str(workload.install):
        if not workload.is_on_timelock:
            workload.set_recreate_strategy()
        if not is_hold(workload.get_config_content(workload.install)):
            progress.uids_to_kill = None
        if not is_sibling:
            _write_hold_text(workload, run, held)
            progress.has_hold_text = True
    if progress.next_watch_seconds:
        progress.watched_until, progress.next_watch_seconds = time.monotonic() + progress.next_watch_seconds, 0.0


def _write_hold_text(workload: Workload, run: Run, held: Hold) -> None:
    """Overwrite the configuration file with the hold, a text that keeps new pods from starting.

    Before that, each workload that shares the file saves its list of pods and the original file.
    """
    signature = f"run {json.dumps(run.run_id)}, epoch {run.epoch}\n".encode()
    if workload.siblings and signature in workload.get_config_content(workload.install):
        return
    for sibling in refresh_config_siblings(workload):
        place_hold(sibling, run, {} if sibling.saved.was_switched_by(run) else sibling.planned_pods, is_sibling=True)
    workload.write_config_key(workload.install, _format_hold_text(workload, run, held))


def _warn_if_hold_was_removed(workload: Workload, held: Hold) -> None:
    """Warn if somebody has removed what keeps the pods down: the blocking configuration or the scheduling gate.

    The event is recorded, and the hold is watched anew, as it may happen again.
    """
    progress, staged, key = workload.stop_progress, workload.saved.staged, workload.install
    if (progress.has_hold_text or workload.saved.stopped) and not is_hold(workload.get_config_content(key)):
        # Who puts there the very file that the run is about to switch in does not work against it.
        is_ahead = staged and staged.new.install == workload.current_config_hashes.install
        undoing = (
            None if is_ahead else f"{describe_last_writer(workload.objects[key.source], key.key)} has overwritten {key}"
        )
    elif (progress.has_gate or workload.saved.stopped) and not workload.is_gated:
        undoing = (
            f"{describe_last_writer(workload.manifest, 'template')} removed the scheduling gate of {workload.name}"
        )
    else:
        return
    progress.has_hold_text, progress.has_gate = False, progress.has_gate and workload.is_gated
    if undoing:
        progress.undoings.append(undoing)
        workload.warnings.append(f"{undoing} while the workload was held. {PAUSE_ADVICE}")
        usual, lasted = workload.settings.watch_seconds, time.time() - parse_api_time(held.since)
        progress.next_watch_seconds = min(usual + lasted, usual * _MAX_WATCH_FACTOR)


def _build_hold_record(workload: Workload, run: Run, planned: Mapping[str, str]) -> Hold:
    staged, key = workload.saved.staged, workload.install
    if is_hold(workload.get_config_content(key)):
        found = f"An earlier run has held {key}, but the original file is missing from {workload.state_secret}."
        raise Refusal("hold-impossible", found, "Restore that Secret from a backup.")
    if staged and staged.source != workload.current_config_hashes:
        found = f"The configuration in {key.source} changed after the run had prepared its new version."
        raise Refusal("config-changed", found, PAUSE_ADVICE)
    refuse_if_scaled_up_from_one(workload, planned)
    if not _may_skip_pod_exit_proof(workload):
        refuse_if_pods_replaced(workload, planned)
    if (vanished := _find_vanished_pods(workload, planned)) and not _may_skip_pod_exit_proof(workload):
        found = f"{_join_names(vanished.values())} vanished from Kubernetes after the plan, and may still be running."
        raise Refusal("proof-missing", found, LOST_POD_ADVICE)
    since = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
    return Hold(
        since,
        run.epoch,
        str(key),
        workload.current_config_hashes.install,
        workload.replicas_before_stop,
        workload.has_or_had_pods,
    )


def _find_vanished_pods(workload: Workload, planned: Mapping[str, str]) -> dict[str, str]:
    listed = {pod.uid for pod in workload.pods}
    return {uid: name for uid, name in planned.items() if uid not in listed}


def _format_hold_text(workload: Workload, run: Run, held: Hold) -> bytes:
    return f"""{HOLD_FIRST_LINE}
# The service {json.dumps(run.service)} is being moved between its embedded timestamps and TimeLock. A pod that
# started now could issue timestamps a second time, so {workload.name} must stay down.
# held since: {held.since}
# by: {json.dumps(run.operator)}, run {json.dumps(run.run_id)}, epoch {run.epoch}
# To release it: the playbook atlasdb.timelock.resume finishes the run, and atlasdb.timelock.abort undoes it.
atlasdb-timelock-held: {workload.state_secret}
""".encode()


def stop_workload(workload: Workload, run: Run, planned: Mapping[str, str], insists: bool = False) -> None:
    """Stop a workload's pods and keep new ones from starting, and wait until all have ended.

    The hold comes first, and is watched while the pods still serve. Then comes the gate. A hold that is undone is put
    in place again. Unless the run ``insists``, the second time is refused. The ends are on record before the finalizers
    go. Raises Refusal ``proof-missing`` for a pod that is not seen to end.
    """
    progress = workload.stop_progress
    if progress.began_at is None:
        if workload.ready_pods and not (insists or workload.saved.stopped):
            _place_and_watch_hold(workload, run, planned)
        progress.began_at = time.monotonic()
    timeout = get_stop_timeout(workload.pod_spec, workload.settings.stop_timeout)
    limit = progress.began_at + _MAX_STOP_ROUNDS * timeout + _MAX_WATCH_FACTOR * workload.settings.watch_seconds
    while True:
        place_hold(workload, run, planned)
        is_lost = len(progress.undoings) > 1 and not insists
        is_watched = insists or workload.read_at >= progress.watched_until
        # Pods that have begun to end are waited for in any case: none could be restored beside them.
        if _advance_pod_shutdown(workload, run, timeout) and (is_lost or (is_watched and not workload.is_stale)):
            break
        if time.monotonic() > limit:
            again = progress.undoings[-1:] or [
                f"{describe_last_writer(workload.manifest, 'replicas')} has scaled {workload.name} up"
            ]
            raise Refusal("hold-impossible", f"{again[0]} repeatedly during the stop.", PAUSE_ADVICE)
        announce_wait(f"the pods of {workload.name} to end", (progress.deadline or limit) - time.monotonic())
        workload.sleep_and_refresh()
    awaited = {**workload.pods_not_confirmed_ended, **{pod.uid: pod.name for pod in workload.live_pods}}
    workload.save_state(
        replace(workload.saved, awaited=awaited, given_up=sorted(awaited), stopped=workload.is_hold_intact)
    )
    require_pods_ended(workload)
    workload.release_pods()
    if not insists:
        _refuse_if_hold_removed_twice(workload)


def _place_and_watch_hold(workload: Workload, run: Run, planned: Mapping[str, str]) -> None:
    """Place the hold, and watch for a while whether something overwrites it, before any pod is stopped.

    A pod that runs has read its file. So whoever reacts to the hold at once is found at no cost to the service.
    """
    progress, held = workload.stop_progress, workload.saved.hold
    is_new = held is None or bool(workload.siblings and held.epoch == run.epoch and not workload.is_gated)
    if held is None:
        workload.require_finalizer_removable()
        workload.refresh_if_stale()
    if not progress.watched_until:
        progress.next_watch_seconds = progress.next_watch_seconds or workload.settings.watch_seconds
    while True:
        place_hold(workload, run, planned)
        if is_new and not workload.can_overwrite_config:
            workload.save_state(replace(workload.saved, hold=None, staged=None))
            workload.prune_awaited_pods()
            undoing = progress.undoings[-1:] or [f"Something has overwritten {workload.install}"]
            raise Refusal("config-changed", f"{undoing[0]} with a different configuration.", PAUSE_ADVICE)
        _refuse_if_hold_removed_twice(workload)
        if workload.read_at >= progress.watched_until:
            return
        time.sleep(min(max(0.0, progress.watched_until - time.monotonic()), _WATCH_POLL_SECONDS))
        workload.refresh()


def _refuse_if_hold_removed_twice(workload: Workload) -> None:
    if len(workload.stop_progress.undoings) > 1:
        found = (
            f"{workload.stop_progress.undoings[-1]}. The hold has now been undone twice, and the new configuration"
            " would be undone too."
        )
        paused = ", ".join(workload.settings.paused)
        check = f" Check that the tools in atlasdb_kubernetes_paused are really paused: {paused}." if paused else ""
        raise Refusal("hold-impossible", found, PAUSE_ADVICE + check)


def _name_holder(run: Run) -> str:
    return f"run {run.run_id}, epoch {run.epoch}"


def take_over_gate(workload: Workload, run: Run) -> None:
    """Name ``run`` as the holder of a workload that an earlier run has left gated.

    A workload has no lock, so a start of that run may have read the epoch before this run saved its own. Its write
    names the version of the workload that it has read. This patch makes that write fail, and the start reads again.
    """
    holder = workload.manifest["metadata"].get("annotations", {}).get(HELD_BY_ANNOTATION)
    if workload.is_gated and holder not in (None, _name_holder(run)):
        workload.patch_manifest({}, annotations={HELD_BY_ANNOTATION: _name_holder(run)})


def _advance_pod_shutdown(workload: Workload, run: Run, timeout: float) -> bool:
    """Take the next step in ending the pods: gate, scale to 0, delete. Return whether the waiting is over."""
    progress = workload.stop_progress
    if not (workload.is_gated or _kill_sole_pod_before_scale_down(workload, timeout)):
        return False
    was_scaled = workload.set_replicas_and_gate(0, held_by=_name_holder(run))
    if not progress.has_gate:
        progress.has_gate, progress.deadline = True, time.monotonic() + timeout
    if was_scaled:
        return False
    given_up = workload.saved.given_up if _may_skip_pod_exit_proof(workload) else ()
    is_down = all(pod.uid in given_up and pod.is_terminating for pod in workload.live_pods)
    # A StatefulSet would end one pod after the other, and none while another is not ready.
    workload.delete_pods(workload.live_pods)
    return (workload.is_generation_observed and is_down) or time.monotonic() > progress.deadline


def _kill_sole_pod_before_scale_down(workload: Workload, timeout: float) -> bool:
    """Kill the only pod of a Deployment not on TimeLock, without deleting it. Return whether the stop may go on.

    A Deployment replaces a deleted pod at once if somebody puts template, replicas and file back while it ends. So that
    pod ends before it is deleted. Its successor finds the hold, or else is alone.
    """
    progress = workload.stop_progress
    if not workload.is_single_pod_deployment or workload.is_on_timelock:
        return True
    if progress.uids_to_kill is None:
        if workload.is_stale:
            return False
        progress.uids_to_kill = {pod.uid for pod in workload.live_pods if pod.spec.get("nodeName")}
        progress.deadline = time.monotonic() + timeout
    pods = [pod for pod in workload.live_pods if pod.uid in progress.uids_to_kill]
    workload.set_kill_deadline([pod for pod in pods if not pod.is_terminating])
    return not pods or time.monotonic() > progress.deadline


def require_pods_ended(workload: Workload) -> None:
    waited = get_stop_timeout(workload.pod_spec, workload.settings.stop_timeout)
    if not workload.is_generation_observed or not all(pod.is_terminating for pod in workload.live_pods):
        found = f"Kubernetes did not begin to stop the pods of {workload.name} within {waited} s."
        raise Refusal("node-still-running", found, "Check that kube-controller-manager is running.")
    if workload.pods_not_confirmed_ended and not _may_skip_pod_exit_proof(workload):
        names = _join_names(workload.pods_not_confirmed_ended.values())
        found = f"Kubernetes has not confirmed the end of {names}, which may still issue timestamps."
        raise Refusal("proof-missing", found, f"{LOST_POD_ADVICE} If it is only slow, raise atlasdb_stop_timeout.")


def require_replica_sets_gated(workload: Workload) -> None:
    """Refuse if a ReplicaSet may still create a pod without the scheduling gate that the template has."""
    if ungated := find_ungated_replica_sets(workload):
        found = f"{_join_names(ungated)} may start pods of {workload.name}, because it lacks the run's scheduling gate."
        raise Refusal("hold-impossible", found, "Stop whatever pauses the Deployment or scales its ReplicaSets.")


def _may_skip_pod_exit_proof(workload: Workload) -> bool:
    return workload.settings.fenced or bool(workload.settings.accept_unproven)


def require_held(workload: Workload) -> Hold:
    held = workload.saved.hold
    if held is None:
        raise Unproved(f"{workload.name} is not held, so a pod could start.")
    if held.key != str(workload.install) or not workload.can_overwrite_config:
        writer = describe_last_writer(workload.objects[workload.install.source], workload.install.key)
        found = f"{writer} has written a different configuration to {workload.install} while {workload.name} was held."
        raise Refusal("hold-impossible", found, f"Pause that tool, and deploy {held.key} as it was before.")
    return held


def prove_workload_stopped(workload: Workload) -> list[dict[str, Any]]:
    """Return the proofs that the workload's pods have ended and no new one can start. Raises Refusal."""
    workload.refresh_if_stale()
    held = require_held(workload)
    if not workload.is_hold_intact:
        _warn_if_hold_was_removed(workload, held)
        undoing = workload.stop_progress.undoings[-1:] or [f"The hold of {workload.name} is not in place"]
        raise Refusal("hold-impossible", f"{undoing[0]}.", PAUSE_ADVICE)
    require_pods_ended(workload)
    require_replica_sets_gated(workload)
    require_no_other_config_reader(workload)
    ended = "the containers of every pod have ended" if held.seen else "no pod was seen"
    if workload.pods_not_confirmed_ended:
        reason = "the fence locks it out" if workload.settings.fenced else "accepted by timelock_accept_unproven"
        ended = f"the end of {_join_names(workload.pods_not_confirmed_ended.values())} was NOT seen: {reason}"
    gated = f"{workload.install} is held since {held.since}, and new pods are gated"
    return [
        {"kind": "hold", "detail": gated, "is_perishable": True},
        {"kind": "process", "seen_before": held.seen, "detail": ended},
    ]


def verify_hold_blocks_start(workload: Workload, run: Run) -> None:
    """Verify that no pod can start with the blocking configuration: start one, see it fail, and stop it again.

    The pod is started without the scheduling gate. Call this only while the store is active.
    """
    require_held(workload)
    seconds = get_start_timeout(workload.pod_spec, workload.settings.start_timeout)
    deadline, spec = time.monotonic() + seconds, workload.pod_spec
    # An init container that fails for reasons of its own says nothing of the hold.
    init_specs = {
        container["name"]: {"containers": [container], "volumes": spec["volumes"]}
        for container in spec.get("initContainers", [])
    }
    readers = [
        workload.container["name"],
        *(name for name, pod_spec in init_specs.items() if is_key_mounted_in_pod(pod_spec, workload.install)),
    ]
    workload.save_state(replace(workload.saved, stopped=False))
    workload.stop_progress.has_hold_text = True
    workload.set_replicas_and_gate(1, held_by=None)
    symptom = f"its container did not exit within {seconds} s"
    while symptom and time.monotonic() < deadline and is_hold(workload.get_config_content(workload.install)):
        workload.sleep_and_refresh()
        if workload.ready_pods and "readinessProbe" in workload.container:
            symptom = "it became ready"
            break
        if any(pod.count_failures(name) for pod in workload.live_pods for name in readers):
            symptom = ""
    stop_workload(workload, run, {})
    if symptom and workload.stop_progress.undoings:
        raise Refusal(
            "hold-impossible", f"{workload.stop_progress.undoings[-1]} while the run tested the hold.", PAUSE_ADVICE
        )
    if symptom:
        found = f"The hold of {workload.install} does not work: a test started a pod of {workload.name}, and {symptom}."
        raise Refusal("hold-impossible", found, "Set atlasdb_config_path to the file that the service reads.")


def _join_names(pods: Collection[str]) -> str:
    return ", ".join(sorted(pods))
