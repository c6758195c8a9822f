# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A node obeys the run with the highest epoch that it has seen, and no other."""

from __future__ import annotations

from dataclasses import dataclass

from ...gate.epochs import require_latest
from ...proofs import Guard
from ...refusal import Refusal
from ...snapshot import RunIdAndLockEpoch
from . import disk
from .names import Beside

MIGRATE, REVERSE, RENAME, REPAIR = "migrate.yml", "reverse.yml", "rename_namespace.yml", "repair.yml"
SERVER_LIST, REHEARSE = "server_list.yml", "rehearse.yml"


@dataclass(frozen=True)
class Run:
    """The acting run. ``run_id`` holds the record's lock at ``epoch``; ``playbook`` is the one to rerun if it dies."""

    service: str
    epoch: int
    run_id: str
    operator: str
    playbook: str = MIGRATE

    @property
    def guard(self) -> Guard:
        return Guard(self.run_id, self.epoch)

    def noted(self) -> RunIdAndLockEpoch:
        return {"service": self.service, "epoch": self.epoch, "run_id": self.run_id}


def read_epoch(beside: Beside) -> RunIdAndLockEpoch | None:
    """The run that this node obeyed last; None if there was none. It has a playbook once it has held the node."""
    return disk.read_json(beside.epoch, ("service", "epoch", "run_id"))


def require_current(beside: Beside, run: Run) -> bool:
    """Whether ``run`` is new to the node. Raises Refusal operator-lock-lost if another run has taken over."""
    return is_new_run(read_epoch(beside), run, beside.path)


def is_new_run(found: RunIdAndLockEpoch | None, run: Run, where: str) -> bool:
    """The same, given the epoch that was ``found`` for the configuration ``where``."""
    if found is None:
        return True
    if found["service"] != run.service:
        raise Refusal(
            "inventory-node-shared",
            f"An earlier run used {where} for the service {found['service']}, but this run uses it for {run.service}.",
            f"If that is the same service, call it {found['service']} again in atlasdb_service_name. If not, give each "
            "service its own configuration file.",
        )
    require_latest(Guard(found["run_id"], found["epoch"]), run.guard)
    return found["epoch"] < run.epoch


def obey(beside: Beside, run: Run, holds: bool = False) -> None:
    """Remember ``run`` before its first effect. Call under the node's lock. Raises Refusal operator-lock-lost.

    Only a call that ``holds`` the node is told the run's playbook.
    """
    if require_current(beside, run) or (holds and "playbook" not in (read_epoch(beside) or {})):
        epoch: RunIdAndLockEpoch = {**run.noted(), "playbook": run.playbook} if holds else run.noted()
        disk.write_json(beside.epoch, epoch)
