# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Who holds a service's lock: the process of a run on a controller, and whether it is gone.

Containers and copies of one image share a host name, so the boot id and the PID namespace identify the machine.
"""

from __future__ import annotations

import getpass
import os
import socket
import time
from calendar import timegm
from multiprocessing import parent_process
from typing import Literal

from ..proofs import boot_id
from ..refusal import Refusal
from ..stores.record import RunLockHolder
from .liveness_lock import is_lock_held, is_lock_released


def user_name() -> str:
    """The user's name, or the uid if it has no name, as in a container run with an arbitrary uid."""
    try:
        return getpass.getuser()
    except (KeyError, OSError):
        return f"uid-{os.getuid()}"


YOUNG_SECONDS = 3600.0
"""A successful run holds a service for less than this time."""

_SINCE = "%Y-%m-%dT%H:%M:%SZ"


def _stat_of(pid: int) -> list[str]:
    """The fields of process ``pid`` in /proc, from its state on; none where there is no such process."""
    try:
        with open(f"/proc/{pid}/stat", encoding="utf-8", errors="replace") as source:
            return source.read().rpartition(")")[2].split()
    except OSError:
        return []


def _start_of(pid: int) -> str | None:
    """The start time of process ``pid`` in clock ticks since the boot, or None where it does not run."""
    fields = _stat_of(pid)
    # An orphan that has ended stays a zombie until process 1 waits for it, which in a container may be never.
    return None if len(fields) < 20 or (fields[0], fields[17]) == ("Z", "1") else fields[19]


def _pid_namespace() -> str | None:
    """The PID namespace of this process; None if the system does not report it."""
    try:
        return os.readlink("/proc/self/ns/pid")
    except OSError:
        return None


def holder_of(run_id: str, pid: int) -> RunLockHolder:
    """The record's holder entry for the run ``run_id``, whose controller process is ``pid`` on this machine."""
    return {
        "run_id": run_id,
        "user": user_name(),
        "host": socket.gethostname(),
        "pid": pid,
        "start": _start_of(pid),
        "boot_id": boot_id(),
        "pid_namespace": _pid_namespace(),
        "since": time.strftime(_SINCE, time.gmtime()),
    }


def holder_of_worker(run_id: str) -> RunLockHolder:
    """The holder entry for the run ``run_id``, whose controller process has forked this worker.

    Raises Refusal ``operator-lock-lost`` if the controller has ended: the new parent process is not part of the run.
    """
    forked_by = parent_process()
    run = forked_by.pid if forked_by else os.getpid()
    holder = holder_of(run_id, run)
    if forked_by and os.getppid() != run:
        found = f"The run {run_id} has ended: its process {run} is gone."
        raise Refusal("operator-lock-lost", found, "This leftover task stops. No action is needed.")
    return holder


def is_young(holder: RunLockHolder) -> bool:
    """Whether ``holder`` took the lock within the last YOUNG_SECONDS, by the clocks of its controller and this one."""
    try:
        since = timegm(time.strptime(holder["since"], _SINCE))
    except (KeyError, TypeError, ValueError):
        return False
    return time.time() - since < YOUNG_SECONDS


def _runs_here(holder: RunLockHolder) -> bool:
    here = holder_of("", os.getpid())
    is_here = all(here[place] and holder.get(place) == here[place] for place in ("boot_id", "pid_namespace"))
    return is_here and bool(holder.get("start")) and _start_of(int(holder["pid"])) == holder["start"]


def holder_lives(holder: RunLockHolder) -> bool:
    """Whether the process of ``holder`` runs here, or a process of its run keeps its life sign. False in any doubt."""
    return _runs_here(holder) or is_lock_held(holder.get("life_sign"))


def refuse_suspended(holder: RunLockHolder, found: str) -> Refusal | None:
    """The refusal that has ``found`` the lock held, if its ``holder`` is a suspended process of this machine."""
    if not _runs_here(holder) or _stat_of(int(holder["pid"]))[:1] != ["T"]:
        return None
    return Refusal(
        "operator-locked",
        f"{found} That run is suspended, as by Ctrl-Z, and does not end by itself.",
        f"Continue that run: type fg in its terminal, or kill -CONT {holder['pid']} as {holder.get('user')}.",
    )


def holder_gone(holder: RunLockHolder) -> bool:
    """Whether ``holder`` was a run of this user on this boot of this machine, and its process does not run any more.

    The life sign tells whether a run in another container is gone. The answer is False in any doubt.
    """
    here = holder_of("", os.getpid())

    def shares(*places: Literal["user", "boot_id", "host", "pid_namespace"]) -> bool:
        return all(holder.get(place) and holder[place] == here[place] for place in places)

    # A system without /proc, such as macOS, has no boot id. There the life sign alone decides.
    if not shares("user", "boot_id" if here["boot_id"] or holder.get("boot_id") else "host"):
        return False
    if not shares("host", "pid_namespace") or not holder.get("start"):
        return is_lock_released(holder.get("life_sign"))
    return _start_of(int(holder["pid"])) != holder["start"]
