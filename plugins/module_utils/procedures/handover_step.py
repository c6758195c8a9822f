# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module handover_step: one task of a service's coordinator."""

from __future__ import annotations

import time
import traceback

from ..refusal import Refusal
from ..run.operation import Caller, Failed, Result
from ..stores.interface import STORE_AWAY
from .arguments import OF_COORDINATOR
from .coordinator import Coordinator
from .results import StepResult
from .step_input import OF_NODES, Given
from .table import TASKS

ARGUMENT_SPEC = {
    "step": {"type": "str", "required": True, "choices": list(TASKS)},
    "turn": {"type": "int"},
    **{name: {"type": "list", "elements": "dict"} for name in OF_NODES},
    **{name: {"type": "dict"} for name in ("known", "serving", *OF_COORDINATOR)},
}


def handover_step(options: Result, task_caller: Caller) -> Result:
    """Take the step that the ``options`` name; see the module's RETURN."""
    task = TASKS[options["step"]]
    caller = Coordinator(task_caller, task.effect)
    steady_seconds = 0.0
    try:
        given = Given.of(options)
        steady_seconds = given.known.steady_seconds
        # A step that has failed for want of the store has waited for it already.
        caller.patience = 0.0 if given.failure.code == STORE_AWAY else given.known.store_timeout
        caller.reconnect_seconds = float(given.known.session_wait)
        result = vars(task.take(caller, given) or StepResult())
    except Exception as error:
        result = {**caller.so_far.filled_in(), **_failure(options["step"], error)}
    more = {key: value for key, value in (("step", caller.part_of), ("diff", caller.diffs)) if value}
    return {**result, **more, "ended": time.time(), "steady_seconds": steady_seconds, "changed": caller.changed}


def _failure(step: str, error: Exception) -> Result:
    if isinstance(error, Failed):
        return error.result
    if isinstance(error, Refusal):
        return error.result()
    # It has no code, so the outcome counts as unknown.
    return {"failed": True, "msg": f"{step}: {error}", "exception": traceback.format_exc()}
