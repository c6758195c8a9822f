# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Stage a workload's new files, and replace its hold with them or with the kept ones.

Workloads with one file are switched together, by the call for whichever comes first: see sharing.py.
"""

from __future__ import annotations

from dataclasses import replace
from typing import Any

from ..node.files.disk import sha256
from ..node.files.epoch import Run
from ..node.files.switching import PUT_BACK, REVERSED, SWITCHED
from ..refusal import Refusal
from . import offline
from .kubectl import Unsettled
from .notes import Files, Hold, Staged, Switch
from .replaced_file import find_replacement_time
from .sharing import read_siblings, require_no_pod_of_job
from .workload import Workload


def stage(
    workload: Workload, install: bytes, runtime: bytes | None, source: Files, embedded: bool, from_timelock: bool
) -> None:
    """Keep the new files in the notes. Without ``runtime`` that file stays. Raises Refusal ``config-changed``."""
    own = workload.own_files
    if own.install != source.install or (runtime is not None and own.runtime != source.runtime):
        raise Refusal("config-changed", f"The configuration of {workload.name} has changed since the run read it.")
    staged = Staged(own, Files(sha256(install), sha256(runtime) if runtime else own.runtime), embedded, from_timelock)
    if staged != workload.notes.staged:
        _write_runtime(workload, own)
        new = {sha256(content): content for content in (install, runtime) if content}
        workload.note(replace(workload.notes, staged=staged, kept={**workload.notes.kept, **new}))
        workload.changed = True


def switch_in(workload: Workload, run: Run, looked_at: Files | None) -> None:
    """Put the staged files in place. ``looked_at`` are files that need no switch, whoever has put them there."""
    if workload.notes.hold is None and looked_at:
        _restore(workload, run, looked_at)
        return
    if workload.notes.hold is None and not workload.notes.staged and last_switch(workload) in (SWITCHED, REVERSED):
        return
    group = _stop_again(workload, run)
    staged = workload.notes.staged
    if staged is None or staged.source != workload.own_files:
        found = f"No new configuration is staged for the files that {workload.name} has now."
        raise Refusal("config-changed", found, "Nothing is to be fixed: the next run stages it anew.")
    earlier = workload.notes.switch
    leaves_embedded = not (staged.embedded or staged.from_timelock)
    embedded = staged.source if leaves_embedded else earlier.embedded if earlier else None
    _switch(group, run, REVERSED if staged.embedded else SWITCHED, staged.new, embedded)


def _stop_again(workload: Workload, run: Run) -> list[Workload]:
    """End whatever has started with the file since the last proof. Return the workload and its siblings, all held."""
    group = [workload, *workload.siblings]
    for member in group:
        if member is not workload:
            member.read()
        offline.require_held(member)
        offline.stop(member, run, {}, insists=True)
    if workload.siblings:
        # One may have lost its hold while another was stopped. The file is read first, and written only as it was read.
        workload.read()
        read_siblings(workload)
    for member in group:
        offline.require_held(member)
        if workload.siblings and not (member.notes.stopped and member.is_hold_intact and not _has_new_pod(member)):
            found = f"The hold of {member.name} is undone again and again."
            raise Unsettled("hold-impossible", found, "Pause whatever deploys it.")
    require_no_pod_of_job(workload)
    return group


def _has_new_pod(workload: Workload) -> bool:
    return any(pod.uid not in workload.notes.given_up for pod in workload.live_pods)


def _restore(workload: Workload, run: Run, looked_at: Files) -> None:
    """Put the staged files for TimeLock in the place of an embedded one that is back. Nothing is held or stopped.

    Any other files stay, and must be those that the run has ``looked_at``.
    """
    staged, switch = workload.notes.staged, workload.notes.switch
    if switch and switch.run_id == run.run_id and workload.notes.replaced_at and last_switch(workload):
        workload.notes = workload.notes.without_hold()
        return
    if looked_at != workload.files:
        found = f"The configuration of {workload.name} is not what it was when this run looked at it."
        raise Refusal("config-changed", found)
    if staged is None or staged.source != looked_at or staged.embedded or staged.from_timelock:
        return
    for member in (workload, *read_siblings(workload)):
        earlier, replaced_at = member.notes.switch, find_replacement_time(member)
        if earlier is None or replaced_at is None:
            raise Refusal("plan-stale", f"{member.name} has changed since this run looked at its pods.")
        restored = Switch(
            SWITCHED, run.run_id, earlier.hold, before=looked_at, new=staged.new, embedded=looked_at,
            deployed=looked_at, replicas=member.replicas,
        )  # fmt: skip
        kept = {**workload.notes.kept, **member.notes.kept}
        member.note(replace(member.notes, switch=restored, replaced_at=replaced_at, kept=kept))
    _write_files(workload, staged.new)


def put_back(workload: Workload, run: Run, kept: bool) -> None:
    """Give a held workload its files back. With ``kept``, these may be for TimeLock."""
    notes = workload.notes
    if notes.hold is None:
        _require_unswitched(workload, kept)
        workload.changed = workload.changed or notes.staged is not None
        workload.note(replace(workload.notes, staged=None))
        return
    group = [workload, *(sibling for sibling in read_siblings(workload) if sibling.notes.hold)]
    for sibling in workload.siblings:
        if sibling not in group:
            _require_unswitched(sibling, kept)
    for member in group:
        _allow_for_unproved_pods(member, kept)
    _switch(group, run, PUT_BACK, workload.own_files, notes.switch.embedded if notes.switch else None)


def _require_unswitched(workload: Workload, kept: bool) -> None:
    if last_switch(workload) in (SWITCHED, REVERSED if kept else SWITCHED) and (workload.is_gated or not kept):
        found = f"{workload.install} is the new configuration, which a run has switched in."
        raise Refusal("config-mixed-active", found, "Leave that file, and start no pod by hand.")


def _allow_for_unproved_pods(workload: Workload, kept: bool) -> None:
    """Refuse if a pod that is not seen to have ended forbids a new one. Else forget those that a later stop finds."""
    held = offline.require_held(workload)
    staying = {pod.uid for pod in workload.pods if not pod.is_deleted}
    going = [name for uid, name in workload.unproved.items() if uid not in staying]
    # Several replicas elect a leader, and so do siblings. One more then does no harm.
    if going and held.replicas == 1 and not (kept or workload.siblings or workload.settings.accept_unproven):
        found = f"{', '.join(going)} is not seen to have ended, and a second pod would issue the same timestamps."
        raise Refusal("node-still-running", found, offline.FENCE_IT)
    workload.forget_pods_in_sight()


def prove_configured(workload: Workload) -> dict[str, Any]:
    """The proof that the new file is in place, and that no pod runs. Raises Refusal."""
    workload.read_back()
    how = last_switch(workload)
    if how not in (SWITCHED, REVERSED) or not workload.is_gated:
        found = f"{workload.name} does not have the file and the gate that the run has given it."
        raise Refusal("proof-missing", found, "Pause whatever deploys it.")
    offline.require_ended(workload)
    offline.require_gated(workload)
    detail = f"{workload.install} is what a run has switched in, and new pods are gated"
    return {"kind": "configured", "how": how, "seen_before": workload.was_seen, "detail": detail}


def last_switch(workload: Workload) -> str | None:
    """How a run has given the workload the files that it has; None if no run has."""
    switch = workload.notes.switch
    return switch.how if switch and switch.is_in_place(workload.files) else None


def _switch(group: list[Workload], run: Run, how: str, new: Files, embedded: Files | None) -> None:
    """The notes come first, and the install configuration last: that one write ends the hold of the whole ``group``."""
    first = group[0]
    for member in group:
        member.notes = replace(member.notes, kept={**first.notes.kept, **member.notes.kept}, staged=first.notes.staged)
        _note_switch(member, run, how, offline.require_held(member), new, embedded)
    _write_files(first, new)


def _note_switch(workload: Workload, run: Run, how: str, held: Hold, new: Files, embedded: Files | None) -> None:
    earlier, before = workload.notes.switch, workload.own_files
    # Nobody has taken a change into the chart that has not served, or that this very run has made.
    is_untold = earlier and (earlier.run_id == run.run_id or not earlier.served)
    deployed = earlier.deployed if earlier and is_untold else before
    replicas = held.replicas if how == PUT_BACK else workload.replicas_to_serve
    if how == REVERSED or (how == PUT_BACK and not workload.is_on_timelock):
        workload.forbid_surge()
    switch = Switch(how, run.run_id, held, before, new, embedded, deployed, replicas)
    workload.note(replace(workload.notes, switch=switch, replaced_at=0.0))


def _write_files(workload: Workload, new: Files) -> None:
    _write_runtime(workload, new)
    workload.write(workload.install, workload.text_of(new.install))
    workload.notes = workload.notes.without_hold()


def _write_runtime(workload: Workload, files: Files) -> None:
    if workload.runtime and files.runtime:
        workload.write(workload.runtime, workload.text_of(files.runtime))
