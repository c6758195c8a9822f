# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Stages a workload's new configuration, and ends its hold by writing either that or the saved original.

Workloads with one file are switched together, by the call for whichever comes first: see sharing.py.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from ..gate.epochs import OWN, STAGED, require_permit
from ..node.files.disk import sha256
from ..node.files.epoch import Run
from ..node.files.switching import PUT_BACK, REVERSED, SWITCHED
from ..refusal import Refusal, Unproved
from . import offline
from .kubectl import RetryableRefusal
from .replaced_file import find_overwrite_time
from .saved_state import Files, Hold, Staged, Switch
from .sharing import refresh_config_siblings, require_no_job_pod
from .workload import Workload


def stage_config(
    workload: Workload, install: bytes, runtime: bytes | None, source: Files, embedded: bool, from_timelock: bool
) -> None:
    """Save the new configuration files in the workload's Secret, for a later switch.

    Without ``runtime`` that file stays. Raises Refusal ``config-changed``.
    """
    original = workload.original_config_hashes
    if original.install != source.install or (runtime is not None and original.runtime != source.runtime):
        found = f"The configuration of {workload.name} has changed since the run read it."
        raise Refusal("config-changed", found, offline.PAUSE_ADVICE)
    staged = Staged(
        original, Files(sha256(install), sha256(runtime) if runtime else original.runtime), embedded, from_timelock
    )
    if staged != workload.saved.staged:
        _write_runtime_config(workload, original)
        new = {sha256(content): content for content in (install, runtime) if content}
        workload.save_state(replace(workload.saved, staged=staged, kept={**workload.saved.kept, **new}))
        workload.changed = True


def switch_to_staged_config(workload: Workload, run: Run, inspected: Files | None, permit: Mapping[str, Any]) -> None:
    """Write the staged configuration files in the place of the hold.

    Without a hold, ``inspected`` are the files that the run has read. They stay, whoever has put them there, unless
    they are an embedded configuration that has come back and one for TimeLock is staged.
    """
    if workload.saved.hold is None and inspected:
        _repair_drifted_config(workload, run, inspected, permit)
        return
    if (
        workload.saved.hold is None
        and not workload.saved.staged
        and get_last_switch_kind(workload) in (SWITCHED, REVERSED)
    ):
        return
    group = _stop_again_before_switch(workload, run)
    staged = workload.saved.staged
    if staged is None or staged.source != workload.original_config_hashes:
        found = f"The run has prepared no new configuration for the current files of {workload.name}."
        raise Unproved(found, "config-changed")
    require_permit(permit, run.guard, staged.new.install, STAGED)
    earlier = workload.saved.switch
    leaves_embedded = not (staged.embedded or staged.from_timelock)
    embedded = staged.source if leaves_embedded else earlier.embedded if earlier else None
    _save_switch_and_write_files(group, run, REVERSED if staged.embedded else SWITCHED, staged.new, embedded)


def _stop_again_before_switch(workload: Workload, run: Run) -> list[Workload]:
    """Stop any pod that has started since the workload was stopped, right before its configuration is switched.

    Return the workload and those that share its file, all held.
    """
    group = [workload, *workload.siblings]
    for member in group:
        if member is not workload:
            member.refresh()
        offline.require_held(member)
        offline.stop_workload(member, run, {}, insists=True)
    if workload.siblings:
        # One may have lost its hold while another was stopped. The file is read first, and written only as it was read.
        workload.refresh()
        refresh_config_siblings(workload)
    for member in group:
        offline.require_held(member)
        if workload.siblings and not (member.saved.stopped and member.is_hold_intact and not _has_new_pod(member)):
            found = f"Something keeps undoing the hold of {member.name}."
            raise RetryableRefusal("hold-impossible", found, "Pause the tool that deploys this workload.")
    require_no_job_pod(workload)
    return group


def _has_new_pod(workload: Workload) -> bool:
    return any(pod.uid not in workload.saved.given_up for pod in workload.live_pods)


def _repair_drifted_config(workload: Workload, run: Run, inspected: Files, permit: Mapping[str, Any]) -> None:
    """Write the TimeLock configuration again after a deployment has reverted it, without stopping any pod.

    The staged files replace only an embedded configuration, and nothing is held. Any other files stay, and must be
    those that the run has ``inspected``.
    """
    staged, switch = workload.saved.staged, workload.saved.switch
    if switch and switch.run_id == run.run_id and workload.saved.replaced_at and get_last_switch_kind(workload):
        workload.saved = workload.saved.copy_without_hold()
        return
    if inspected != workload.current_config_hashes:
        found = f"The configuration of {workload.name} has changed since the run read it."
        raise Refusal("config-changed", found, offline.PAUSE_ADVICE)
    if staged is None or staged.source != inspected or staged.embedded or staged.from_timelock:
        return
    require_permit(permit, run.guard, staged.new.install, STAGED)
    for member in (workload, *refresh_config_siblings(workload)):
        earlier, replaced_at = member.saved.switch, find_overwrite_time(member)
        if earlier is None or replaced_at is None:
            raise Refusal("plan-stale", f"{member.name} has changed since the run checked its pods.")
        restored = Switch(
            SWITCHED, run.run_id, earlier.hold, before=inspected, new=staged.new, embedded=inspected,
            deployed=inspected, replicas=member.replicas,
        )  # fmt: skip
        kept = {**workload.saved.kept, **member.saved.kept}
        member.save_state(replace(member.saved, switch=restored, replaced_at=replaced_at, kept=kept))
    _write_config_files(workload, staged.new)


def restore_config(workload: Workload, run: Run, allow_timelock: bool, permit: Mapping[str, Any]) -> None:
    """Restore the original configuration of a workload that a run has kept from starting.

    With ``allow_timelock``, the original may be a configuration for TimeLock.
    """
    saved = workload.saved
    if saved.hold is None:
        _require_config_not_switched(workload, allow_timelock)
        workload.changed = workload.changed or saved.staged is not None
        workload.save_state(replace(workload.saved, staged=None))
        return
    require_permit(permit, run.guard, saved.hold.sha256, OWN)
    group = [workload, *(sibling for sibling in refresh_config_siblings(workload) if sibling.saved.hold)]
    for sibling in workload.siblings:
        if sibling not in group:
            _require_config_not_switched(sibling, allow_timelock)
    for member in group:
        _refuse_if_sole_pod_may_still_run(member, allow_timelock)
    _save_switch_and_write_files(
        group, run, PUT_BACK, workload.original_config_hashes, saved.switch.embedded if saved.switch else None
    )


def _require_config_not_switched(workload: Workload, allow_timelock: bool) -> None:
    if get_last_switch_kind(workload) in (SWITCHED, REVERSED if allow_timelock else SWITCHED) and (
        workload.is_gated or not allow_timelock
    ):
        found = f"{workload.install} already has the new configuration, so it cannot be restored."
        do = "Do not change that file, and start no pod by hand. Continue with the printed command."
        raise Refusal("config-mixed-active", found, do)


def _refuse_if_sole_pod_may_still_run(workload: Workload, allow_timelock: bool) -> None:
    """Refuse to restore a one-replica workload with embedded timestamps while its old pod may still be running.

    If it does not refuse, it takes the pods that a later stop would find anyway off the list of awaited pods.
    """
    held = offline.require_held(workload)
    staying = {pod.uid for pod in workload.pods if not pod.is_terminating}
    leaving = [name for uid, name in workload.pods_not_confirmed_ended.items() if uid not in staying]
    # Several replicas elect a leader, and so do siblings. One more then does no harm.
    if (
        leaving
        and held.replicas == 1
        and not (allow_timelock or workload.siblings or workload.settings.accept_unproven)
    ):
        found = f"{', '.join(leaving)} may still be running, and a second pod would issue the same timestamps."
        raise Refusal("node-still-running", found, offline.LOST_POD_ADVICE)
    workload.prune_awaited_pods()


def prove_configured(workload: Workload) -> dict[str, Any]:
    """Return the proof that the new configuration is in place, and that no pod runs. Raises Refusal."""
    workload.refresh_if_stale()
    how = get_last_switch_kind(workload)
    if how not in (SWITCHED, REVERSED) or not workload.is_gated:
        found = f"{workload.name} has lost the configuration file or the scheduling gate that the run gave it."
        raise Refusal("proof-missing", found, "Pause the tool that deploys this workload.")
    offline.require_pods_ended(workload)
    offline.require_replica_sets_gated(workload)
    detail = f"{workload.install} has the new configuration, and new pods are gated"
    return {"kind": "configured", "how": how, "seen_before": workload.has_or_had_pods, "detail": detail}


def get_last_switch_kind(workload: Workload) -> str | None:
    """Return how a run put the current configuration in place: SWITCHED, REVERSED or PUT_BACK; None if no run did."""
    switch = workload.saved.switch
    return switch.how if switch and switch.is_config_still_in_place(workload.current_config_hashes) else None


def _save_switch_and_write_files(group: list[Workload], run: Run, how: str, new: Files, embedded: Files | None) -> None:
    """Record the switch in the saved state of each workload of the ``group``, and then write the new files.

    The install configuration comes last: that one write ends the hold of the whole group.
    """
    first = group[0]
    for member in group:
        member.saved = replace(member.saved, kept={**first.saved.kept, **member.saved.kept}, staged=first.saved.staged)
        _save_switch_record(member, run, how, offline.require_held(member), new, embedded)
    _write_config_files(first, new)


def _save_switch_record(workload: Workload, run: Run, how: str, held: Hold, new: Files, embedded: Files | None) -> None:
    earlier, before = workload.saved.switch, workload.original_config_hashes
    # Nobody has taken a change into the chart that has not served, or that this very run has made.
    is_not_in_chart = earlier and (earlier.run_id == run.run_id or not earlier.served)
    deployed = earlier.deployed if earlier and is_not_in_chart else before
    replicas = held.replicas if how == PUT_BACK else workload.target_replicas
    if how == REVERSED or (how == PUT_BACK and not workload.is_on_timelock):
        workload.set_recreate_strategy()
    switch = Switch(how, run.run_id, held, before, new, embedded, deployed, replicas)
    workload.save_state(replace(workload.saved, switch=switch, replaced_at=0.0))


def _write_config_files(workload: Workload, new: Files) -> None:
    _write_runtime_config(workload, new)
    workload.write_config_key(workload.install, workload.get_file_by_hash(new.install))
    workload.saved = workload.saved.copy_without_hold()


def _write_runtime_config(workload: Workload, files: Files) -> None:
    if workload.runtime and files.runtime:
        workload.write_config_key(workload.runtime, workload.get_file_by_hash(files.runtime))
