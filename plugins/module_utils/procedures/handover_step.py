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
from .coordinator import Coordinator
from .results import OF_NODES, StepResult
from .step_input import StepInput
from .table import TASKS, Task

FORMER_STEPS = {
    "put_back": "decide",
    "let_back": "allow_restore",
    "leave": "record_recovery",
    "give_up": "invalidate_instead",
    "go_back": "check_restorable",
    "back_report": "abort_report",
}
"""The choices of ``step`` that earlier releases have offered, each with its present name."""

_OPTIONS = {
    **{name: name for name in ("turn", "host_looks", "staged", "configured", "tried", "put_back", "lock", "forwarded")},
    **{name: name for name in ("invalidated", "restored", "read_back", "serving", "failure", "let_in", "released")},
    "context": "known", "offline": "stopped", "online": "started", "probed": "sights", "idle": "quiet", "bound": "read",
    "raised": "read_back", "first_start": "serving", "decision": "chosen",
}  # fmt: skip
"""The options that releases have offered, by the input that each gives. A new result needs none."""

ARGUMENT_SPEC = {
    **{option: {"type": "dict"} for option in _OPTIONS.values()},
    **{_OPTIONS[name]: {"type": "list", "elements": "dict"} for name in (*OF_NODES, "host_looks") if name in _OPTIONS},
    "turn": {"type": "int"},
    "step": {"type": "str", "required": True, "choices": [*TASKS, *FORMER_STEPS]},
}


def find_task(step: str) -> Task:
    """Return the task for a choice of the option ``step``."""
    return TASKS[FORMER_STEPS.get(step, step)]


def handover_step(options: Result, task_caller: Caller, registered: Result | None = None) -> Result:
    """Take the step that the ``options`` name, and return its result. They override what the role ``registered``."""
    task = find_task(options["step"])
    caller = Coordinator(task_caller, task.effect)
    steady_seconds = 0.0
    try:
        overrides = {name: options[option] for name, option in _OPTIONS.items() if option in options}
        inputs = StepInput.of({**(registered or {}), **overrides})
        steady_seconds = inputs.context.steady_seconds
        # A step that has failed for want of the store has waited for it already.
        caller.store_timeout = 0.0 if inputs.failure.code == STORE_AWAY else inputs.context.store_timeout
        caller.reconnect_seconds = float(inputs.context.session_wait)
        result = (task.take(caller, inputs) or StepResult()).as_dict()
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
