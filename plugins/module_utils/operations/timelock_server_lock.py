# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Takes, checks or releases the lock that reserves a TimeLock cluster's servers for one run."""

from __future__ import annotations

from typing import Any

from ..run.operation import Caller, Result, operation
from ..server import lock
from ..stores.record import RunLockHolder

ARGUMENT_SPEC = {
    "root": {"type": "path", "required": True},
    "state": {"type": "str", "required": True, "choices": ["taken", "held", "released"]},
    "run_id": {"type": "str", "required": True},
    "take_over": {"type": "str"},
    "planned_epoch": {"type": "int"},
    "holder": {"type": "dict"},
}


@operation(ARGUMENT_SPEC)
def timelock_server_lock(caller: Caller, **params: Any) -> Result:
    """Take, check or release the lock that reserves a TimeLock server for one run, as the option ``state`` asks.

    Raises OperatorLocked, and Refusal as ``server.lock`` does.
    """
    try:
        return {"changed": _apply_lock_state(params, caller.check_mode)}
    except OSError as error:
        raise ValueError(str(error)) from error


def _apply_lock_state(params: Result, check_mode: bool) -> bool:
    root, run_id = params["root"], params["run_id"]
    if params["state"] == "held":
        lock.require_lock(root, run_id)
        return False
    if params["state"] == "released":
        return lock.release_lock(root, run_id, check_mode)
    holder: RunLockHolder = params["holder"] or {}
    return lock.take_lock(root, {**holder, "run_id": run_id}, params["take_over"], params["planned_epoch"], check_mode)
