# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Replace the hold with the staged file, or with the kept original."""

from __future__ import annotations

import contextlib
import os
import shlex

from ...refusal import Refusal
from ...snapshot import ConfigHashes, HoldMarker, LastConfigSwitch, RecordedConfigChange, StagedFileInfo
from .. import staging
from ..commands import saved_environment
from ..node import LocalNode
from ..processes.procfs import GRAIN_SECONDS
from . import disk, hold
from .epoch import Run
from .names import Beside

SWITCHED = "switched"
REVERSED = "reversed"
PUT_BACK = "put back"
_KEYS = ("how", "sha256", "hold_sha256", "service", "epoch", "run_id", "boot_id", "ticks", "was_running")


def read_record(beside: Beside) -> LastConfigSwitch | None:
    """The record of the last switch and its run; None if there was none."""
    return disk.read_json(beside.switched, _KEYS)


def public(record: LastConfigSwitch | None) -> LastConfigSwitch | None:
    """The record without what stays on the node."""
    if not record:
        return None
    shown = {key: value for key, value in record.items() if key not in ("log_marks", "heritage", "change")}
    change, embedded = record.get("change"), record.get("embedded")
    has_replaced_embedded = bool(change and embedded) and change["before"]["install"] == embedded["install"]
    return {**shown, "was_migration": record["how"] == SWITCHED and has_replaced_embedded}


def note(beside: Beside, more: LastConfigSwitch) -> None:
    """Add what a start has seen to the record, if there is one. A disk without room for that keeps no node down."""
    record = read_record(beside)
    if record is not None:
        # The new file is this login's own, and would vouch for an environment that another user has written.
        if not saved_environment.is_owned_by_current_user(beside.switched):
            record.pop("heritage", None)
        with contextlib.suppress(Refusal):
            disk.write_json(beside.switched, {**record, **more})


def note_served(beside: Beside, run: Run) -> None:
    """Record that the node has served with the last change of its files."""
    change = (read_record(beside) or {}).get("change")
    if change and not change["served"]:
        note(beside, {"change": {**change, "run_id": run.run_id, "served": True}})


def in_place(beside: Beside) -> LastConfigSwitch | None:
    """The record, if the node still has the file that a run switched in, gave back or put back; else None."""
    record = read_record(beside)
    return record if is_done(beside, record, (SWITCHED, REVERSED, PUT_BACK), None) else None


def kept_sight(beside: Beside, is_running: bool) -> LastConfigSwitch | None:
    """The record whose ``seen`` and ``was_running`` stand for a node that is down with the file that a run gave it.

    None for any other node: it is described as it is now.
    """
    record = None if is_running else in_place(beside)
    return record if record and record.get("seen") else None


def is_done(beside: Beside, record: LastConfigSwitch | None, how: tuple[str, ...], marker: HoldMarker | None) -> bool:
    """Whether the last switch is one of ``how`` and its file is still in place.

    With a ``marker``, the switch must also have happened since that hold began.
    """
    if record is None or record["how"] not in how:
        return False
    if marker is not None and record["hold_sha256"] != marker["hold_sha256"]:
        return False
    current = disk.read(beside.path)
    return current is not None and disk.sha256(current) == record["sha256"]


def since(node: LocalNode) -> int:
    """When the node got its current configuration, in ticks of this boot; at most 0 if that was in an earlier boot.

    This is the time of the switch or, if the files are not the switched-in ones, of their last change.
    """
    if record := in_place(node.install):
        return record["ticks"] if record["boot_id"] == node.processes.boot_id() else 0
    return node.processes.ticks_at(max(disk.changed_at(beside.path) for beside in node.files))


def while_held(node: LocalNode) -> range:
    """The ticks of this boot in which the hold lay in the place of the current file."""
    record = in_place(node.install)
    if record is None or record["boot_id"] != node.processes.boot_id():
        return range(0)
    return range(record.get("held_ticks", record["ticks"]), record["ticks"])


def plan_switch(node: LocalNode, marker: HoldMarker | None) -> tuple[StagedFileInfo, StagedFileInfo | None]:
    """The notes of the staged files. Raises Refusal if the files cannot be switched in."""
    marker = hold.require_intact(node.install, marker)
    hold.read_kept(node.install, marker["sha256"])
    about = staging.require_staged(node.install)
    if about["source_sha256"] != marker["sha256"]:
        raise Refusal(
            "config-changed",
            f"The new configuration for {node.install.path} was made from another version of that file (SHA-256"
            f" {about['source_sha256'][:16]}) than the node's kept original ({marker['sha256'][:16]}).",
        )
    return about, _plan_runtime(node, about)


def _plan_runtime(node: LocalNode, about: StagedFileInfo) -> StagedFileInfo | None:
    """The note of the runtime file that is still to be switched in; None if there is none."""
    wanted = about["with_runtime"]
    if wanted is None:
        return None
    if node.runtime is None:
        raise Refusal(
            "config-changed",
            f"The new configuration for {node.install.path} needs a runtime file, but the inventory names none.",
            "Set atlasdb_runtime_config_path to the path of the service's runtime file.",
        )
    current = disk.read(node.runtime.path)
    if current is not None and disk.sha256(current) == wanted:
        return None
    runtime = staging.require_staged(node.runtime)
    if runtime["sha256"] != wanted:
        raise Refusal(
            "config-changed",
            f"The new file prepared for {node.runtime.path} does not match the one prepared for {node.install.path}.",
            staging.STAGE_AGAIN,
        )
    staging.require_source_unchanged(node.runtime, None)
    return runtime


def switch(
    node: LocalNode, run: Run, marker: HoldMarker, about: StagedFileInfo, runtime: StagedFileInfo | None
) -> None:
    """Switch in what was planned: the runtime file first, since nothing reads it while the node is held."""
    if runtime is not None:
        old = disk.read(node.runtime.path)
        hold.keep(node.runtime, old, disk.Ownership.of(node.runtime.path))
        new = disk.read(node.runtime.staged)
        with disk.prepared(node.runtime.next, new, disk.Ownership.of(node.runtime.path)):
            disk.move(node.runtime.next, node.runtime.path)
    new = disk.read(node.install.staged)
    with disk.prepared(node.install.next, new, hold.original_ownership(node.install, marker)):
        _record(node, run, REVERSED if about.get("embedded") else SWITCHED, about, marker)
        disk.move(node.install.next, node.install.path)


def put_back(node: LocalNode, run: Run, marker: HoldMarker) -> None:
    """Replace the hold with the kept file. Restore the runtime file too, if the new one was switched in already."""
    original = hold.read_kept(node.install, marker["sha256"])
    runtime = staging.read_about(node.runtime) if node.runtime is not None else None
    if runtime is not None and runtime["sha256"] != runtime["source_sha256"]:
        current = disk.read(node.runtime.path)
        if current is not None and disk.sha256(current) == runtime["sha256"]:
            old = hold.read_kept(node.runtime, runtime["source_sha256"])
            kept = disk.Ownership.of(node.runtime.kept(runtime["source_sha256"]))
            with disk.prepared(node.runtime.next, old, kept):
                disk.move(node.runtime.next, node.runtime.path)
    with disk.prepared(node.install.next, original, hold.original_ownership(node.install, marker)):
        _record(node, run, PUT_BACK, {"sha256": marker["sha256"]}, marker)
        disk.move(node.install.next, node.install.path)


def _record(node: LocalNode, run: Run, how: str, about: StagedFileInfo, marker: HoldMarker) -> None:
    if how == SWITCHED and not about.get("from_timelock"):
        runtime = staging.read_about(node.runtime) if node.runtime is not None else None
        embedded = ConfigHashes(install=marker["sha256"], runtime=runtime["source_sha256"] if runtime else None)
    else:
        embedded = (read_record(node.install) or {}).get("embedded")
    # ticks_at takes one grain off, and the second is the margin.
    held_ticks = node.processes.ticks_at(disk.changed_at(node.install.path) + 2 * GRAIN_SECONDS)
    now = node.processes.now()
    record: LastConfigSwitch = {
        "how": how, "sha256": about["sha256"], "hold_sha256": marker["hold_sha256"],
        "was_running": marker["was_running"], "seen": marker["seen"], "embedded": embedded,
        "service": run.service, "epoch": run.epoch, "run_id": run.run_id,
        "boot_id": node.processes.boot_id(), "ticks": now,
        "held_ticks": held_ticks if hold.is_intact(node.install, marker) else now,
        "heritage": saved_environment.load_without_secrets(node),
        "change": _describe_change(node, run, how, about, marker),
    }  # fmt: skip
    disk.write_json(node.install.switched, record)


def _describe_change(
    node: LocalNode, run: Run, how: str, about: StagedFileInfo, marker: HoldMarker
) -> RecordedConfigChange | None:
    """Return the change that the node has once the file ``about`` is in place. Unchanged files keep the earlier one."""
    record = read_record(node.install) or {}
    # A switch that was cut short has written its record, but not its file.
    is_repeated = record.get("hold_sha256") == marker["hold_sha256"]
    earlier = record.get("change") if is_repeated or record.get("sha256") == marker["sha256"] else None
    runtime = staging.read_about(node.runtime) if node.runtime is not None and how != PUT_BACK else None
    if about["sha256"] == marker["sha256"] and runtime is None:
        return earlier
    before = ConfigHashes(install=marker["sha256"], runtime=runtime["source_sha256"] if runtime else None)
    written = runtime["sha256"] if runtime else None
    # Nobody has taken a change into configuration management that has not served, or that this very run has made.
    if earlier and (earlier["run_id"] == run.run_id or not earlier["served"]):
        first = earlier["before"]
        before = ConfigHashes(install=first["install"], runtime=first["runtime"] or before["runtime"])
        written = written or earlier["runtime"]
    return {"run_id": run.run_id, "before": before, "runtime": written, "served": False}


def is_clear(node: LocalNode) -> bool:
    """Whether the handover's temporary files are all gone."""
    names = [node.install.marker, node.install.staged, node.install.staged_about]
    if node.runtime is not None:
        names += [node.runtime.staged, node.runtime.staged_about]
    return not any(os.path.lexists(name) for name in names)


def clear(node: LocalNode) -> bool:
    """Remove the handover's temporary files, and return whether there were any.

    The marker goes last, so that a rerun finishes an interrupted cleanup. A failure is only noted in the node's
    ``leftovers``. If both the manager's barrier and the marker stay, the barrier is suspended, or Refusal is raised.
    """
    removed, has_barrier = False, True
    for beside in reversed(node.files):
        with disk.cleaning_up(node.leftovers):
            removed |= staging.unstage(beside)
    with disk.cleaning_up(node.leftovers):
        removed, has_barrier = node.manager.remove_barrier() or removed, False
    with disk.cleaning_up(node.leftovers):
        removed |= disk.discard(node.install.marker)
    if has_barrier and os.path.lexists(node.install.marker):
        _suspend_barrier(node)
    return removed


def _suspend_barrier(node: LocalNode) -> None:
    name, marker = node.service.name, node.install.marker
    do = f"Run on the node, once the file can be removed (see lsattr and dmesg): rm {shlex.quote(marker)}"
    try:
        node.manager.suspend_barrier()
    except Refusal as refusal:
        found = f"The hold of {name} is over, but systemd does not start it while {marker} exists."
        raise Refusal("config-not-writable", f"{found} {node.leftovers[-1]} {refusal.found}", do) from None
    node.leftovers.append(f"After a reboot, systemd will not start {name} while {marker} exists. {do}")
