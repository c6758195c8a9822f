# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Stage a workload's new files, and replace its hold with them or with the kept ones."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

from ..node.files.disk import sha256
from ..node.files.epoch import Run
from ..node.files.switching import PUT_BACK, REVERSED, SWITCHED
from ..refusal import Refusal
from . import offline
from .notes import Files, Hold, Staged, Switch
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
        if looked_at != workload.files:
            found = f"The configuration of {workload.name} is not what it was when this run looked at it."
            raise Refusal("config-changed", found)
        return
    if workload.notes.hold is None and not workload.notes.staged and last_switch(workload) in (SWITCHED, REVERSED):
        return
    offline.require_held(workload)
    offline.stop(workload, run, {}, insists=True)
    held, staged = offline.require_held(workload), workload.notes.staged
    if staged is None or staged.source != workload.own_files:
        found = f"No new configuration is staged for the files that {workload.name} has now."
        raise Refusal("config-changed", found, "Nothing is to be fixed: the next run stages it anew.")
    earlier = workload.notes.switch
    leaves_embedded = not (staged.embedded or staged.from_timelock)
    embedded = staged.source if leaves_embedded else earlier.embedded if earlier else None
    _switch(workload, run, REVERSED if staged.embedded else SWITCHED, held, staged.new, embedded)


def put_back(workload: Workload, run: Run, kept: bool) -> None:
    """Give a held workload its files back. With ``kept``, these may be for TimeLock."""
    notes = workload.notes
    if notes.hold is None:
        if last_switch(workload) in (SWITCHED, REVERSED if kept else SWITCHED) and (workload.is_gated or not kept):
            found = f"{workload.install} is the new configuration, which a run has switched in."
            raise Refusal("config-mixed-active", found, "Leave that file, and start no pod by hand.")
        workload.changed = workload.changed or notes.staged is not None
        workload.note(replace(workload.notes, staged=None))
        return
    held = offline.require_held(workload)
    staying = {pod.uid for pod in workload.pods if not pod.is_deleted}
    going = [name for uid, name in workload.unproved.items() if uid not in staying]
    # Several replicas elect a leader, so one more does no harm.
    if going and held.replicas == 1 and not (kept or workload.settings.accept_unproven):
        found = f"{', '.join(going)} is not seen to have ended, and a second pod would issue the same timestamps."
        raise Refusal("node-still-running", found, offline.FENCE_IT)
    workload.forget_pods_in_sight()
    _switch(workload, run, PUT_BACK, held, workload.own_files, notes.switch.embedded if notes.switch else None)


def prove_configured(workload: Workload) -> dict[str, Any]:
    """The proof that the new file is in place, and that no pod runs. Raises Refusal."""
    workload.read_back()
    how = last_switch(workload)
    if how not in (SWITCHED, REVERSED) or not workload.is_gated:
        found = f"{workload.name} does not have the file and the gate that the run has given it."
        raise Refusal("proof-missing", found, "Pause whatever deploys it.")
    offline.require_ended(workload)
    detail = f"{workload.install} is what a run has switched in, and new pods are gated"
    return {"kind": "configured", "how": how, "seen_before": workload.was_seen, "detail": detail}


def last_switch(workload: Workload) -> str | None:
    """How a run has given the workload the files that it has; None if no run has."""
    switch = workload.notes.switch
    return switch.how if switch and switch.is_in_place(workload.files) else None


def _switch(workload: Workload, run: Run, how: str, held: Hold, new: Files, embedded: Files | None) -> None:
    """The note comes first, and the install configuration last: that write ends the hold."""
    earlier, before = workload.notes.switch, workload.own_files
    # Nobody has taken a change into the chart that has not served, or that this very run has made.
    is_untold = earlier and (earlier.run_id == run.run_id or not earlier.served)
    deployed = earlier.deployed if earlier and is_untold else before
    replicas = held.replicas if how == PUT_BACK else workload.replicas_to_serve
    if how == REVERSED or (how == PUT_BACK and not workload.is_on_timelock):
        workload.forbid_surge()
    switch = Switch(how, run.run_id, held, before, new, embedded, deployed, replicas)
    workload.note(replace(workload.notes, switch=switch))
    _write_runtime(workload, new)
    workload.write(workload.install, workload.text_of(new.install))
    workload.notes = workload.notes.without_hold()


def _write_runtime(workload: Workload, files: Files) -> None:
    if workload.runtime and files.runtime:
        workload.write(workload.runtime, workload.text_of(files.runtime))
