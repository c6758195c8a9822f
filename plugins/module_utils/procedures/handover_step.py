# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module handover_step, which runs one named step of a procedure for a service."""

from __future__ import annotations

import time
import traceback

from ..refusal import Refusal
from ..run.operation import Caller, Failed, Result
from ..stores.interface import STORE_AWAY
from ..stores.punch import PunchScan
from .coordinator import StepModuleCaller
from .node_progress import was_task_sent
from .results import NODE_RESULT_NAMES, RESULT_CLASSES, StepResult
from .step_input import StepInput
from .table import TASKS, StepTask

STEP_ALIASES = {
    "put_back": "decide",
    "let_back": "allow_restore",
    "leave": "record_recovery",
    "give_up": "invalidate_instead",
    "go_back": "check_restorable",
    "back_report": "abort_report",
}
"""The values of the option ``step`` from earlier releases, each mapped to its present name."""

_OPTION_BY_INPUT = {
    **{name: name for name in ("turn", "host_looks", "staged", "configured", "tried", "put_back", "lock", "forwarded")},
    **{name: name for name in ("invalidated", "restored", "read_back", "serving", "failure", "let_in", "released")},
    "context": "known", "offline": "stopped", "online": "started", "probed": "sights", "idle": "quiet", "bound": "read",
    "raised": "read_back", "first_start": "serving", "decision": "chosen",
}  # fmt: skip
"""For each field of StepInput, the module option that overrides it. A new result needs no option."""

ARGUMENT_SPEC = {
    **{option: {"type": "dict"} for option in _OPTION_BY_INPUT.values()},
    **{
        _OPTION_BY_INPUT[name]: {"type": "list", "elements": "dict"}
        for name in (*NODE_RESULT_NAMES, "host_looks")
        if name in _OPTION_BY_INPUT
    },
    "turn": {"type": "int"},
    "step": {"type": "str", "required": True, "choices": [*TASKS, *STEP_ALIASES]},
}


def find_step_task(step: str) -> StepTask:
    """Look up the task that a ``step`` name selects, and accept the names of earlier releases too."""
    return TASKS[STEP_ALIASES.get(step, step)]


def handover_step(options: Result, task_caller: Caller, registered: Result | None = None) -> Result:
    """Run the step that the ``options`` name, and return its result; an exception becomes a failed result.

    The options override what the role has ``registered``.
    """
    task = find_step_task(options["step"])
    caller = StepModuleCaller(task_caller, task.effect)
    steady_seconds = 0.0
    try:
        overrides = {name: options[option] for name, option in _OPTION_BY_INPUT.items() if option in options}
        arguments = {**(registered or {}), **overrides}
        inputs = StepInput.from_arguments(arguments)
        steady_seconds = inputs.context.steady_seconds
        # A step that has failed for want of the store has waited for it already.
        caller.store_timeout = 0.0 if inputs.failure.code == STORE_AWAY else inputs.context.store_timeout
        caller.reconnect_seconds = float(inputs.context.session_wait)
        caller.is_in_outage = _has_outage_begun(inputs)
        caller.punch_scan = _find_latest_punch_scan(arguments)
        result = (task.function(caller, inputs) or StepResult()).as_dict()
    except Exception as error:
        result = {**caller.result_so_far.get_non_default_fields(), **_build_failure_result(options["step"], error)}
    optional = {
        "step": caller.attributed_step,
        "diff": caller.diffs,
        "punch_scan": caller.punch_scan,
        "repeated": caller.repeated,
    }
    extras = {key: value for key, value in optional.items() if value}
    return {**result, **extras, "ended": time.time(), "steady_seconds": steady_seconds, "changed": caller.changed}


def _has_outage_begun(inputs: StepInput) -> bool:
    """Return whether the run has stopped the service. In a rolling restart, the other nodes go on writing punches."""
    return any(map(was_task_sent, inputs.offline)) and not inputs.context.procedure.keeps_namespace


def _find_latest_punch_scan(arguments: Result) -> PunchScan | None:
    """Return the scan that the last of the earlier steps has handed on, if any has."""
    results = [arguments.get(name) or {} for name in RESULT_CLASSES]
    with_scan = [result for result in results if result.get("punch_scan")]
    if not with_scan:
        return None
    scan: PunchScan = max(with_scan, key=lambda result: result["ended"])["punch_scan"]
    return scan


def _build_failure_result(step: str, error: Exception) -> Result:
    if isinstance(error, Failed):
        return error.result
    if isinstance(error, Refusal):
        return error.result()
    # It has no code, so the outcome counts as unknown.
    return {"failed": True, "msg": f"{step}: {error}", "exception": traceback.format_exc()}
