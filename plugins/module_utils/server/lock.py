# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The lock file that lets only one run at a time work on a TimeLock cluster's servers.

Runs on the server that keeps the file: standard library, Python 3.9.
"""

from __future__ import annotations

import contextlib
import fcntl
import json
import os
from collections.abc import Iterator

from ..proofs import describe
from ..refusal import Refusal
from ..stores.lock import must_take, next_epoch
from ..stores.record import HandoverRecord, RunLockHolder
from .record import write

LOCK_FILE_NAME = "run.json"
"""The name of the lock file in the server's root. It stays after a release: its epoch shows whether a run came between.
"""
LOCK_SUBJECT = "The TimeLock cluster"


def read_lock(root: str) -> HandoverRecord:
    """Return the epoch and holder of the cluster's lock; free at epoch 0 if it was never taken.

    Raises ValueError for a file that no run wrote.
    """
    path = os.path.join(root, LOCK_FILE_NAME)
    try:
        with open(path, encoding="utf-8") as file:
            stored = json.load(file)
        return HandoverRecord(stored["epoch"], stored["holder"], {})
    except FileNotFoundError:
        return HandoverRecord(0, None, {})
    except (ValueError, TypeError, KeyError):
        raise ValueError(f"The lock file {path} is damaged, so it is unknown whether another run is active.") from None


def take_lock(root: str, holder: RunLockHolder, take_over: str | None, planned: int | None, check_mode: bool) -> bool:
    """Take the cluster's lock for the run ``holder``. Return False if that run already has it.

    Raises OperatorLocked if another run than ``take_over`` has it, and Refusal ``plan-stale`` if a run has taken it
    since the epoch ``planned``.
    """
    if check_mode:
        return must_take(read_lock(root), LOCK_SUBJECT, holder["run_id"], take_over, planned)
    os.makedirs(root, mode=0o755, exist_ok=True)
    with _flock_folder(root):
        before = read_lock(root)
        taken = must_take(before, LOCK_SUBJECT, holder["run_id"], take_over, planned)
        if taken:
            write(root, {"epoch": next_epoch(before, 0), "holder": holder}, LOCK_FILE_NAME)
        return taken


def require_lock(root: str, run_id: str) -> None:
    """Raise Refusal ``operator-lock-lost`` unless the run ``run_id`` holds the cluster's lock."""
    holder = read_lock(root).holder
    if not _is_held_by_run(holder, run_id):
        found = f"{LOCK_SUBJECT} is no longer locked by run {run_id}, but by {describe(holder)}."
        do = "This run stops here. If another run has the lock, let it finish. If not, start a new run."
        raise Refusal("operator-lock-lost", found, do)


def release_lock(root: str, run_id: str, check_mode: bool) -> bool:
    """Release the cluster's lock if the run ``run_id`` holds it, and return whether it did."""
    with _flock_folder(root):
        before = read_lock(root)
        held = _is_held_by_run(before.holder, run_id)
        if held and not check_mode:
            write(root, {"epoch": before.epoch, "holder": None}, LOCK_FILE_NAME)
        return held


def _is_held_by_run(holder: RunLockHolder | None, run_id: str) -> bool:
    return holder is not None and holder["run_id"] == run_id


@contextlib.contextmanager
def _flock_folder(root: str) -> Iterator[None]:
    """Hold an exclusive flock on the folder ``root``, so that no other process changes the lock file meanwhile."""
    folder = os.open(root, os.O_RDONLY)
    try:
        fcntl.flock(folder, fcntl.LOCK_EX)
        yield
    finally:
        os.close(folder)
