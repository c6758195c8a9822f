# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The lock of a run on a cluster's servers. Runs on the server that keeps it: standard library, Python 3.8."""

from __future__ import annotations

import contextlib
import fcntl
import json
import os
from collections.abc import Iterator

from ..refusal import Refusal
from ..stores.lock import describe, must_take, next_epoch
from ..stores.record import Holder, Record
from .record import write

NAME = "run.json"
"""The lock file in the server's root. It stays after a release, because its epoch shows whether a run came between."""
WHAT = "The cluster of TimeLock's servers"


def read(root: str) -> Record:
    """The lock's state; free at epoch 0 if it was never taken. Raises ValueError for a file that no run wrote."""
    path = os.path.join(root, NAME)
    try:
        with open(path, encoding="utf-8") as file:
            kept = json.load(file)
        return Record(kept["epoch"], kept["holder"], {})
    except FileNotFoundError:
        return Record(0, None, {})
    except (ValueError, TypeError, KeyError):
        raise ValueError(f"{path} is not what this collection wrote: whether a run is at work is unknown.") from None


def take(root: str, holder: Holder, take_over: str | None, planned: int | None, check_mode: bool) -> bool:
    """Take the lock for the run ``holder``. Returns False if that run already has it.

    Raises OperatorLocked if another run than ``take_over`` has it, and Refusal ``plan-stale`` if a run has taken it
    since the epoch ``planned``.
    """
    if check_mode:
        return must_take(read(root), WHAT, holder["run_id"], take_over, planned)
    os.makedirs(root, mode=0o755, exist_ok=True)
    with _alone(root):
        before = read(root)
        taken = must_take(before, WHAT, holder["run_id"], take_over, planned)
        if taken:
            write(root, {"epoch": next_epoch(before, 0), "holder": holder}, NAME)
        return taken


def require(root: str, run_id: str) -> None:
    """Raises Refusal ``operator-lock-lost`` unless the run has the lock."""
    holder = read(root).holder
    if not _has(holder, run_id):
        raise Refusal("operator-lock-lost", f"{WHAT} is not held by run {run_id} any more, but by {describe(holder)}.")


def release(root: str, run_id: str, check_mode: bool) -> bool:
    """Release the lock if the run has it, and return whether it did."""
    with _alone(root):
        before = read(root)
        held = _has(before.holder, run_id)
        if held and not check_mode:
            write(root, {"epoch": before.epoch, "holder": None}, NAME)
        return held


def _has(holder: Holder | None, run_id: str) -> bool:
    return holder is not None and holder["run_id"] == run_id


@contextlib.contextmanager
def _alone(root: str) -> Iterator[None]:
    """No other process changes the lock meanwhile."""
    folder = os.open(root, os.O_RDONLY)
    try:
        fcntl.flock(folder, fcntl.LOCK_EX)
        yield
    finally:
        os.close(folder)
