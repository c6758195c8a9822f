# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Hold, stop, prove: a workload's pods end, and no other can start."""

from __future__ import annotations

import json
import time
from collections.abc import Collection, Mapping
from dataclasses import replace
from typing import Any

from ..node.files.epoch import Run
from ..node.files.names import HOLD_FIRST_LINE, is_hold
from ..proofs import TAKE_AGAIN
from ..refusal import Refusal
from .mounts import mounts
from .notes import Hold
from .pods import seconds_of
from .revisions import find_ungated_replica_sets
from .sharing import read_siblings, require_no_other_reader
from .since_plan import refuse_replaced_pods, refuse_second_pod
from .waits import seconds_to_end, seconds_to_start
from .workload import Workload
from .writers import writer_of

_LONGEST_WATCH = 6
"""A hold that was undone is watched for as long as it had lasted, up to so many times the usual watch."""
_WATCH_POLL_SECONDS = 1.0
_ROUNDS = 4
"""A stop that is undone again and again ends after so many times the wait for one pod."""
_PAUSE_IT = "Pause whatever writes under that name, for the time of the run."
FENCE_IT = (
    "Bring its machine back, so that it can tell. Or put up a fence (atlasdb_kvs_new_login), which shuts the pod out of"
    " a migration. If you have seen that its processes are gone, say so in timelock_accept_unproven."
)


def hold(workload: Workload, run: Run, planned: Mapping[str, str], is_sibling: bool = False) -> None:
    """Put the hold in the place of the configuration. ``planned`` has the pods that the plan has seen, by UID.

    A file that somebody else has put there since is left as it is: ``require_held`` refuses it. For a sibling all is
    done but that write.
    """
    notes, progress = workload.notes, workload.stop
    if notes.hold:
        _notice_undoing(workload, notes.hold)
    # A pod that has come and been deleted since the last reading takes no finalizer, and may leave unseen. If the hold
    # has lasted, it has read that.
    has_lasted = progress.has_text or (notes.stopped and is_hold(workload.content(workload.install)))
    seen = {pod.uid: pod.name for pod in workload.live_pods if not (has_lasted and pod.is_deleted)}
    held = notes.hold or _new_hold(workload, run, planned)
    vanished = {} if notes.hold else _vanished(workload, planned)
    workload.add_finalizers()
    # A switch that was cut short is undone by this hold, and no longer ends it.
    switch = notes.switch and replace(notes.switch, hold=replace(notes.switch.hold, since=""))
    stopped = bool(notes.hold) and notes.stopped and workload.is_hold_intact
    awaited = {**notes.awaited, **vanished, **seen}
    workload.note(replace(notes, hold=held, switch=switch, awaited=awaited, stopped=stopped))
    if workload.has_known_file and held.key == str(workload.install):
        if not workload.is_on_timelock:
            workload.forbid_surge()
        if not is_hold(workload.content(workload.install)):
            progress.expiring = None
        if not is_sibling:
            _write_text(workload, run, held)
            progress.has_text = True
    if progress.to_watch:
        progress.watched_until, progress.to_watch = time.monotonic() + progress.to_watch, 0.0


def _write_text(workload: Workload, run: Run, held: Hold) -> None:
    """Write the hold's text, once each sibling has its pods and its original on record. One text serves them all."""
    signature = f"run {json.dumps(run.run_id)}, epoch {run.epoch}\n".encode()
    if workload.siblings and signature in workload.content(workload.install):
        return
    for sibling in read_siblings(workload):
        hold(sibling, run, {} if sibling.notes.has_switch_by(run) else sibling.planned, is_sibling=True)
    workload.write(workload.install, _text(workload, run, held))


def _notice_undoing(workload: Workload, held: Hold) -> None:
    """Who has taken away a part of the hold may do so again, so it is watched once more."""
    progress, staged, key = workload.stop, workload.notes.staged, workload.install
    if (progress.has_text or workload.notes.stopped) and not is_hold(workload.content(key)):
        # Who puts there the very file that the run is about to switch in does not work against it.
        is_ahead = staged and staged.new.install == workload.files.install
        undoing = None if is_ahead else f"{writer_of(workload.objects[key.source], key.key)} has overwritten {key}"
    elif (progress.has_gate or workload.notes.stopped) and not workload.is_gated:
        undoing = f"{writer_of(workload.found, 'template')} has taken the scheduling gate off {workload.name}"
    else:
        return
    progress.has_text, progress.has_gate = False, progress.has_gate and workload.is_gated
    if undoing:
        progress.undoings.append(undoing)
        workload.warnings.append(f"{undoing} while it was held.")
        usual, lasted = workload.settings.watch_seconds, time.time() - seconds_of(held.since)
        progress.to_watch = min(usual + lasted, usual * _LONGEST_WATCH)


def _new_hold(workload: Workload, run: Run, planned: Mapping[str, str]) -> Hold:
    staged, key = workload.notes.staged, workload.install
    if is_hold(workload.content(key)):
        found = f"{key} is a hold, and {workload.notes_name} does not have its original."
        raise Refusal("hold-impossible", found, "Restore that Secret from a backup.")
    if staged and staged.source != workload.files:
        raise Refusal("config-changed", f"The configuration in {key.source} has changed since the new one was staged.")
    refuse_second_pod(workload, planned)
    if not _may_go_on(workload):
        refuse_replaced_pods(workload, planned)
    if (vanished := _vanished(workload, planned)) and not _may_go_on(workload):
        found = f"The API has lost {_names(vanished.values())} since the plan, and nobody has seen the end."
        raise Refusal("proof-missing", found, FENCE_IT)
    since = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
    return Hold(since, run.epoch, str(key), workload.files.install, workload.replicas_before, workload.was_seen)


def _vanished(workload: Workload, planned: Mapping[str, str]) -> dict[str, str]:
    there = {pod.uid for pod in workload.pods}
    return {uid: name for uid, name in planned.items() if uid not in there}


def _text(workload: Workload, run: Run, held: Hold) -> bytes:
    return f"""{HOLD_FIRST_LINE}
# The service {json.dumps(run.service)} is being moved between its embedded timestamps and TimeLock. A pod that
# started now could issue timestamps a second time, so {workload.name} must stay down.
# held since: {held.since}
# by: {json.dumps(run.operator)}, run {json.dumps(run.run_id)}, epoch {run.epoch}
# To release it: the playbook atlasdb.timelock.resume finishes what was begun, and atlasdb.timelock.abort undoes it.
atlasdb-timelock-held: {workload.notes_name}
""".encode()


def stop(workload: Workload, run: Run, planned: Mapping[str, str], insists: bool = False) -> None:
    """Hold the workload, watch the hold while the pods still serve, and then gate it and wait until they have ended.

    A hold that is undone is put in place again. Unless the run ``insists``, the second time is refused. The ends are on
    record before the finalizers go. Raises Refusal ``proof-missing`` for a pod that is not seen to end.
    """
    progress = workload.stop
    if progress.began is None:
        if workload.ready_pods and not (insists or workload.notes.stopped):
            _watch(workload, run, planned)
        progress.began = time.monotonic()
    patience = seconds_to_end(workload.spec, workload.settings.stop_timeout)
    limit = progress.began + _ROUNDS * patience + _LONGEST_WATCH * workload.settings.watch_seconds
    while True:
        hold(workload, run, planned)
        is_lost = len(progress.undoings) > 1 and not insists
        is_watched = insists or workload.read_at >= progress.watched_until
        # Pods that have begun to end are waited for in any case: none could be put back beside them.
        if _end_pods(workload, run, patience) and (is_lost or (is_watched and not workload.is_stale)):
            break
        if time.monotonic() > limit:
            again = progress.undoings[-1:] or [f"{writer_of(workload.found, 'replicas')} has scaled {workload.name} up"]
            raise Refusal("hold-impossible", f"{again[0]} again and again.", _PAUSE_IT)
        workload.read_later()
    awaited = {**workload.unproved, **{pod.uid: pod.name for pod in workload.live_pods}}
    workload.note(replace(workload.notes, awaited=awaited, given_up=sorted(awaited), stopped=workload.is_hold_intact))
    require_ended(workload)
    workload.let_pods_go()
    if not insists:
        _refuse_a_second_undoing(workload)


def _watch(workload: Workload, run: Run, planned: Mapping[str, str]) -> None:
    """A pod that runs has read its file. So whoever answers the hold at once is found at no cost to the service."""
    progress, held = workload.stop, workload.notes.hold
    is_new = held is None or bool(workload.siblings and held.epoch == run.epoch and not workload.is_gated)
    if not progress.watched_until:
        progress.to_watch = progress.to_watch or workload.settings.watch_seconds
    while True:
        hold(workload, run, planned)
        if is_new and not workload.has_known_file:
            workload.note(replace(workload.notes, hold=None, staged=None))
            workload.forget_pods_in_sight()
            undoing = progress.undoings[-1:] or [f"Somebody has overwritten {workload.install}"]
            raise Refusal("config-changed", f"{undoing[0]} with another configuration.", _PAUSE_IT)
        _refuse_a_second_undoing(workload)
        if workload.read_at >= progress.watched_until:
            return
        time.sleep(min(max(0.0, progress.watched_until - time.monotonic()), _WATCH_POLL_SECONDS))
        workload.read()


def _refuse_a_second_undoing(workload: Workload) -> None:
    if len(workload.stop.undoings) > 1:
        found = f"{workload.stop.undoings[-1]}. That has undone the hold twice, and would undo the new configuration."
        paused = ", ".join(workload.settings.paused)
        check = f" See that what atlasdb_kubernetes_paused names is really paused: {paused}." if paused else ""
        raise Refusal("hold-impossible", found, _PAUSE_IT + check)


def _end_pods(workload: Workload, run: Run, patience: float) -> bool:
    """Take the next step towards no pods. Return whether none is left that is worth waiting for."""
    progress = workload.stop
    if not (workload.is_gated or _has_lone_pod_ended(workload, patience)):
        return False
    was_scaled = workload.scale(0, held_by=f"run {run.run_id}, epoch {run.epoch}")
    if not progress.has_gate:
        progress.has_gate, progress.deadline = True, time.monotonic() + patience
    if was_scaled:
        return False
    given_up = workload.notes.given_up if _may_go_on(workload) else ()
    is_down = all(pod.uid in given_up and pod.is_deleted for pod in workload.live_pods)
    # A StatefulSet would end one pod after the other, and none while another is not ready.
    workload.delete(workload.live_pods)
    return (workload.is_observed and is_down) or time.monotonic() > progress.deadline


def _has_lone_pod_ended(workload: Workload, patience: float) -> bool:
    """A Deployment replaces a deleted pod at once if somebody puts template, replicas and file back while it ends.

    So a lone embedded pod ends before it is deleted. Its successor finds the hold, or else is alone.
    """
    progress = workload.stop
    if not workload.is_lone_deployment or workload.is_on_timelock:
        return True
    if progress.expiring is None:
        if workload.is_stale:
            return False
        progress.expiring = {pod.uid for pod in workload.live_pods if pod.spec.get("nodeName")}
        progress.deadline = time.monotonic() + patience
    pods = [pod for pod in workload.live_pods if pod.uid in progress.expiring]
    workload.expire([pod for pod in pods if not pod.is_deleted])
    return not pods or time.monotonic() > progress.deadline


def require_ended(workload: Workload) -> None:
    waited = seconds_to_end(workload.spec, workload.settings.stop_timeout)
    if not workload.is_observed or not all(pod.is_deleted for pod in workload.live_pods):
        found = f"The cluster has not acted on the stop of {workload.name} in {waited} s."
        raise Refusal("node-still-running", found, "See that kube-controller-manager runs.")
    if workload.unproved and not _may_go_on(workload):
        found = f"Nobody has seen the end of {_names(workload.unproved.values())}, which may still issue timestamps."
        raise Refusal("proof-missing", found, f"{FENCE_IT} If it only ends slowly, raise atlasdb_stop_timeout.")


def require_gated(workload: Workload) -> None:
    """Refuse if the cluster may still make a pod without the gate that the template has."""
    if ungated := find_ungated_replica_sets(workload):
        found = f"{_names(ungated)} may make pods without the scheduling gate of {workload.name}."
        raise Refusal("hold-impossible", found, "Stop whatever pauses the Deployment or scales its ReplicaSets.")


def _may_go_on(workload: Workload) -> bool:
    return workload.settings.fenced or bool(workload.settings.accept_unproven)


def require_held(workload: Workload) -> Hold:
    held = workload.notes.hold
    if held is None:
        raise Refusal("proof-missing", f"{workload.name} is not held (kept from starting).", TAKE_AGAIN)
    if held.key != str(workload.install) or not workload.has_known_file:
        writer = writer_of(workload.objects[workload.install.source], workload.install.key)
        found = f"{writer} has given {workload.name} another configuration while it was held, in {workload.install}."
        raise Refusal("hold-impossible", found, f"Pause whoever did that, and deploy {held.key} as it was before.")
    return held


def prove(workload: Workload) -> list[dict[str, Any]]:
    """The proofs that the workload is down and stays down. Raises Refusal."""
    workload.read_back()
    held = require_held(workload)
    if not workload.is_hold_intact:
        _notice_undoing(workload, held)
        undoing = workload.stop.undoings[-1:] or [f"The hold of {workload.name} is not in place"]
        raise Refusal("hold-impossible", f"{undoing[0]}.", _PAUSE_IT)
    require_ended(workload)
    require_gated(workload)
    require_no_other_reader(workload)
    ended = "the containers of every pod were seen to have ended" if held.seen else "no pod was seen"
    if workload.unproved:
        why = "the fence stands in for it" if workload.settings.fenced else "accepted unproven"
        ended = f"the end of {_names(workload.unproved.values())} was NOT seen: {why}"
    gated = f"{workload.install} is held since {held.since}, and new pods are gated"
    return [
        {"kind": "hold", "detail": gated, "is_perishable": True},
        {"kind": "process", "seen_before": held.seen, "detail": ended},
    ]


def try_hold(workload: Workload, run: Run) -> None:
    """Start one pod without the gate, see that it does not come up, and stop it. Only while the store is active."""
    require_held(workload)
    seconds = seconds_to_start(workload.spec, workload.settings.start_timeout)
    deadline, spec = time.monotonic() + seconds, workload.spec
    # An init container that fails for reasons of its own says nothing of the hold.
    alone = {one["name"]: {"containers": [one], "volumes": spec["volumes"]} for one in spec.get("initContainers", [])}
    readers = [workload.container["name"], *(name for name, one in alone.items() if mounts(one, workload.install))]
    workload.note(replace(workload.notes, stopped=False))
    workload.stop.has_text = True
    workload.scale(1, held_by=None)
    sign = f"its container has not ended in {seconds} s"
    while sign and time.monotonic() < deadline and is_hold(workload.content(workload.install)):
        workload.read_later()
        if workload.ready_pods and "readinessProbe" in workload.container:
            sign = "it is ready"
            break
        if any(pod.failures(name) for pod in workload.live_pods for name in readers):
            sign = ""
    stop(workload, run, {})
    if sign and workload.stop.undoings:
        raise Refusal("hold-impossible", f"{workload.stop.undoings[-1]} while the hold was tried.", _PAUSE_IT)
    if sign:
        found = f"A pod of {workload.name} was started while {workload.install} was held, and {sign}."
        raise Refusal("hold-impossible", found, "Name the file that the service reads in atlasdb_config_path.")


def _names(pods: Collection[str]) -> str:
    return ", ".join(sorted(pods))
