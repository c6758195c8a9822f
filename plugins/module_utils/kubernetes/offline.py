# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Hold, stop, prove: a workload's pods end, and no other can start."""

from __future__ import annotations

import json
import time
from collections.abc import Collection, Mapping
from typing import Any

from ..node.files.epoch import Run
from ..node.files.names import HOLD_FIRST_LINE, is_hold
from ..refusal import Refusal
from .notes import Hold
from .workload import Workload

FENCE_IT = (
    "Bring its machine back, so that it can tell. Or put up a fence (atlasdb_kvs_new_login), which shuts the pod out of"
    " a migration. If you have seen that its processes are gone, say so in timelock_accept_unproven."
)


def hold(workload: Workload, run: Run, planned: Mapping[str, str]) -> None:
    """Put the hold in the place of the configuration. ``planned`` has the pods that the plan has seen, by UID.

    A file that somebody else has put there since is left as it is: ``require_held`` refuses it.
    """
    notes = workload.notes
    seen = {pod.uid: pod.name for pod in workload.live_pods}
    held = notes.hold or _new_hold(workload, run, planned)
    vanished = {} if notes.hold else _vanished(workload, planned)
    workload.add_finalizers()
    # A switch that was cut short is undone by this hold, and no longer ends it.
    switch = notes.switch and notes.switch._replace(hold=notes.switch.hold._replace(since=""))
    workload.note(hold=held, switch=switch, awaited={**notes.awaited, **vanished, **seen})
    if workload.has_known_file and held.key == str(workload.install):
        workload.write(workload.install, _text(workload, run, held))


def _new_hold(workload: Workload, run: Run, planned: Mapping[str, str]) -> Hold:
    staged, key = workload.notes.staged, workload.install
    if is_hold(workload.content(key)):
        found = f"{key} is a hold, and {workload.notes_name} does not have its original."
        raise Refusal("hold-impossible", found, "Restore that Secret from a backup.")
    if staged and staged.source != workload.files:
        raise Refusal("config-changed", f"The configuration in {key.source} has changed since the new one was staged.")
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
# To release it: run what status.yml names, which goes on or puts everything back.
atlasdb-timelock-held: {workload.notes_name}
""".encode()


def stop(workload: Workload, run: Run, planned: Mapping[str, str]) -> None:
    """Hold the workload, gate it, and wait until its pods have ended. What undoes any of that is undone in turn.

    The ends are on record before the finalizers go. Raises Refusal ``proof-missing`` for a pod that is not seen to end.
    """
    deadline = time.monotonic() + workload.settings.stop_timeout
    while True:
        hold(workload, run, planned)
        was_scaled = workload.scale(0, held_by=f"run {run.run_id}, epoch {run.epoch}")
        if not was_scaled:
            given_up = workload.notes.given_up if _may_go_on(workload) else ()
            is_down = all(pod.uid in given_up and pod.is_deleted for pod in workload.live_pods)
            if (workload.is_observed and is_down) or time.monotonic() > deadline:
                break
            # A StatefulSet would end one pod after the other, and none while another is not ready.
            workload.delete(workload.live_pods)
        elif time.monotonic() > deadline + workload.settings.stop_timeout:
            raise Refusal("hold-impossible", f"Something scales {workload.name} up again and again.", "Pause that.")
        workload.read_later()
    workload.note(awaited=workload.unproved, given_up=sorted(workload.unproved))
    require_ended(workload)
    workload.remove_finalizers()


def require_ended(workload: Workload) -> None:
    if not workload.is_observed or not all(pod.is_deleted for pod in workload.live_pods):
        found = f"The cluster has not acted on the stop of {workload.name} in {workload.settings.stop_timeout} s."
        raise Refusal("node-still-running", found, "See that kube-controller-manager runs.")
    if workload.unproved and not _may_go_on(workload):
        found = f"Nobody has seen the end of {_names(workload.unproved.values())}, which may still issue timestamps."
        raise Refusal("proof-missing", found, f"{FENCE_IT} If it only ends slowly, raise atlasdb_stop_timeout.")


def _may_go_on(workload: Workload) -> bool:
    return workload.settings.fenced or bool(workload.settings.accept_unproven)


def require_held(workload: Workload) -> Hold:
    held = workload.notes.hold
    if held is None:
        raise Refusal("proof-missing", f"{workload.name} is not held (kept from starting).", "Run the playbook again.")
    if held.key != str(workload.install) or not workload.has_known_file:
        found = f"Somebody has given {workload.name} another configuration while it was held, in {workload.install}."
        raise Refusal("hold-impossible", found, f"Pause whoever did that, and deploy {held.key} as it was before.")
    return held


def prove(workload: Workload) -> list[dict[str, Any]]:
    """The proofs that the workload is down and stays down. Raises Refusal."""
    held = require_held(workload)
    if not workload.is_hold_intact:
        raise Refusal("hold-impossible", f"Somebody has undone the hold of {workload.name}.", "Pause whoever did that.")
    require_ended(workload)
    if others := [pod.name for pod in workload.other_pods if pod.may_run and workload.shares_with(pod.spec)]:
        found = f"Pods that are not those of {workload.name} have its configuration, and may run: {_names(others)}."
        raise Refusal("node-still-running", found, "Delete them, without --force, and wait until they are gone.")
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
    deadline = time.monotonic() + workload.settings.start_timeout
    workload.scale(1, held_by=None)
    sign = f"its container has not ended in {workload.settings.start_timeout} s"
    while sign and time.monotonic() < deadline:
        workload.read_later()
        if workload.ready_pods and "readinessProbe" in workload.container:
            sign = "it is ready"
            break
        if any(pod.has_failed(workload.container["name"]) for pod in workload.live_pods):
            sign = ""
    stop(workload, run, {})
    if sign:
        found = f"A pod of {workload.name} was started while {workload.install} was held, and {sign}."
        raise Refusal("hold-impossible", found, "Name the file that the service reads in atlasdb_config_path.")


def _names(pods: Collection[str]) -> str:
    return ", ".join(sorted(pods))
