# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The table of all steps of the procedures, with each step's short title and the coordinator's tasks in it.

Their order and their titles stand in the role's task file of each procedure, and are read from there.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from functools import cache
from pathlib import Path
from typing import Any, NamedTuple

from ansible.module_utils.common.yaml import yaml_load

from ..planning.action_plan import MIGRATE, NEW_SERVER_LIST, REHEARSE, ROLLING, RUN_ACTIONS, START
from ..planning.checks.client_migration import AUTOMATED
from ..planning.outputs.verdict import FINAL_CHECK
from ..planning.procedure import NO_PROCEDURE, get_procedure, select_procedure
from ..planning.service_plan import PlanResult, ServicePlan, parse_service_plans
from ..run.operation import Result
from . import (
    abort,
    automated,
    check_steady,
    fence,
    leave_namespace,
    migrate,
    prepare,
    rehearsal,
    rename,
    repair,
    rollback,
    rolling,
)
from .coordinator import StepModuleCaller
from .failure import recover
from .results import StepResult
from .step_input import StepInput


class ProgressWaitDescription(NamedTuple):
    """A task's wait, for the progress display: what it waits for, and the timeouts that add up to its limit.

    Each of the ``limits`` is a number of seconds, or the name of a variable.
    """

    description: str
    limits: tuple[str | float, ...] = ()


class StepTask(NamedTuple):
    """One task that the coordinator runs within a step. The module handover_step finds it by its function's name."""

    function: Callable[[StepModuleCaller, StepInput], StepResult | None]
    effect: str | None = None
    """The only module through which the task may change anything, besides the record."""
    waits_for: str | ProgressWaitDescription | None = None
    """What the task waits for while none of its operations says otherwise (call_waits.py), or the module whose
    description fits. By default this is its ``effect``.
    """


class StepSpec(NamedTuple):
    short_title: str
    """The step's title for narrow spaces, and for use outside a procedure that has the step."""
    tasks: tuple[StepTask, ...] = ()
    """The coordinator's tasks in this step, except those that an earlier line of the table lists."""


_RECORD, _FORWARD, _LOGIN = "handover_record", "timelock_fast_forward", "kvs_login"
_INVALIDATE, _RESTORE, _OPEN = "timestamp_invalidate", "timestamp_restore", "timestamp_open"
_STORE = "timestamp_info"

_OLD_LOGIN_WAIT = ProgressWaitDescription("the store to enable the old login")
STEADY_WAIT = ProgressWaitDescription("the nodes to stay up for timelock_steady_seconds", ("timelock_steady_seconds",))

RECOVERY_STEP = "put_back"
"""The name of the step that follows a failed one, in which the service is restored or stays held.

A rollback has steps of its own.
"""

STEPS = {
    "prepare": StepSpec("Prepare", (
        StepTask(prepare.lock, _RECORD), StepTask(prepare.prepare, _RECORD, _STORE), StepTask(prepare.staged),
    )),
    "stop": StepSpec("Hold and stop", (StepTask(fence.gone), StepTask(fence.shut_out, _LOGIN))),
    "read": StepSpec("Read the bound", (StepTask(migrate.read, _RECORD, _STORE),)),
    "fast_forward": StepSpec("Fast-forward", (StepTask(migrate.fast_forward, _FORWARD, _STORE),)),
    "invalidate": StepSpec("Invalidate", (StepTask(migrate.invalidate, _INVALIDATE),)),
    "read_back": StepSpec("Verify", (StepTask(migrate.read_back, _RECORD, _STORE),)),
    "restart_first": StepSpec("Start one", (StepTask(migrate.restart_first, _RECORD, _STORE),)),
    "own_migration": StepSpec("Own migration", (
        StepTask(automated.let_migrate, _RECORD, _STORE), StepTask(automated.open_for_client, _OPEN, _STORE),
        StepTask(automated.migrated, _RECORD, _STORE),
    )),
    "restart_others": StepSpec("Start others"),
    "report": StepSpec("Report", (StepTask(migrate.report, _RECORD),)),

    "quiet_stop": StepSpec("Hold and stop", (StepTask(leave_namespace.quiet_stop, _RECORD, _STORE),)),
    "reverse_configure": StepSpec("Configure"),
    "reverse_restore": StepSpec("Reactivate", (
        StepTask(rollback.reverse_restore, _RESTORE), StepTask(rollback.reverse_raise, _RESTORE),
        StepTask(fence.let_in, _LOGIN, _OLD_LOGIN_WAIT),
    )),
    "reverse_start_first": StepSpec("Start", (StepTask(rollback.reverse_start_first, waits_for=_STORE),)),
    "reverse_start_others": StepSpec("Check nodes", (StepTask(rollback.reverse_start_others),)),
    "reverse_report": StepSpec(
        "Report", (StepTask(rollback.reverse_open, _RESTORE, _STORE), StepTask(rollback.reverse_report, _RECORD))
    ),

    "rename_read": StepSpec("Last timestamp", (StepTask(rename.rename_read, _RECORD, _STORE),)),
    "rename_read_back": StepSpec("Verify", (StepTask(rename.rename_read_back, _FORWARD, _STORE),)),
    "rename_report": StepSpec("Report"),

    "node_by_node": StepSpec("Node by node", (
        StepTask(rolling.turn, _RECORD), StepTask(rolling.permit_former_list, _RECORD),
    )),
    "list_report": StepSpec("Report", (StepTask(rolling.list_report, _RECORD),)),
    "try_hold": StepSpec("Test the hold"),
    "start_as_before": StepSpec("Restore", (StepTask(rehearsal.as_before, _RESTORE, _STORE),)),
    "rehearsal_report": StepSpec("Report", (StepTask(rehearsal.rehearsal_report, _RECORD),)),
    "go_back": StepSpec("Restore", (StepTask(abort.check_restorable, _RECORD),)),
    "back_report": StepSpec("Report", (StepTask(abort.abort_report, _RECORD),)),

    "raise_bound": StepSpec("Raise the bound", (StepTask(repair.repair_raise, _RESTORE),)),
    "repair": StepSpec("Repair", (
        StepTask(repair.repair_forward, _FORWARD, _STORE), StepTask(repair.repair_invalidate, _INVALIDATE),
        StepTask(repair.repair_open, _RESTORE, _STORE),
    )),
    "repair_report": StepSpec("Report", (StepTask(repair.repair_report, _RECORD),)),

    "give_up": StepSpec("End attempt", (
        StepTask(recover.invalidate_instead, _INVALIDATE), StepTask(recover.unlock, _RECORD),
    )),
    "prepare_back": StepSpec("Prepare rollback"),
    "steady": StepSpec("Stay up", (
        StepTask(check_steady.watch, waits_for=STEADY_WAIT), StepTask(check_steady.steady),
    )),
    RECOVERY_STEP: StepSpec("Recover", (
        StepTask(recover.decide, _RESTORE, _STORE), StepTask(recover.allow_restore, _RECORD),
        StepTask(recover.record_recovery, _RECORD),
    )),
}  # fmt: skip
"""All steps of all procedures, by the name that the journal uses for them."""

TASKS = {task.function.__name__: task for step in STEPS.values() for task in step.tasks}

SHORT_TITLES = {**{name: step.short_title for name, step in STEPS.items()}, FINAL_CHECK: "Final check"}

STOP_STEPS = ("stop", "quiet_stop")

_ROLE_TASKS_DIR = Path(__file__).parents[3] / "roles/timelock/tasks"


@cache
def _load_step_includes(procedure: str) -> dict[str, Mapping[str, Any]]:
    """Read the procedure's Ansible task file, and return the task that begins each step, in order, by step name.

    A task's name is the step's title, such as (1/9) Prepare.
    """
    tasks = yaml_load((_ROLE_TASKS_DIR / f"{get_procedure(procedure).task_file}.yml").read_text(encoding="utf-8"))
    first: dict[str, Mapping[str, Any]] = {}
    for task in tasks:
        if (step := task.get("vars", {}).get("timelock_step")) not in (None, RECOVERY_STEP):
            first.setdefault(step, task)
    return first


def list_procedure_steps(procedure: str) -> list[str]:
    """Return the names of the steps of ``procedure`` in their order, without the recovery step."""
    return list(_load_step_includes(procedure))


def choose_service_procedures(services: Mapping[str, PlanResult], repair: bool) -> dict[str, str]:
    """Return the name of the procedure to run for each service that its plan changes.

    A ``repair`` is never left to the AtlasDB client.
    """
    return {
        name: _choose_procedure(plan, repair)
        for name, plan in parse_service_plans(services).items()
        if plan.todo in RUN_ACTIONS
    }


def _choose_procedure(plan: ServicePlan, repair: bool) -> str:
    if plan.rehearsal == ROLLING:
        return ROLLING
    if plan.todo == MIGRATE and plan.migration == AUTOMATED and not (repair or plan.repairing):
        return AUTOMATED
    return infer_procedure(plan.todo, [])


def infer_procedure(todo: str, reached: list[str]) -> str:
    """Return which procedure a service went through, from its plan's ``todo`` and the steps that it ``reached``."""
    if todo == REHEARSE and "node_by_node" in reached:
        return ROLLING
    if todo in RUN_ACTIONS and todo != MIGRATE:
        return NEW_SERVER_LIST if todo == START else todo
    return AUTOMATED if "own_migration" in reached else MIGRATE


def get_playbook_name(direction: str, rehearsing: bool, repair: bool) -> str:
    """Return the name of the playbook that runs a procedure. The nodes are told this name."""
    return select_procedure(get_procedure(direction).direction or MIGRATE, rehearsing, repair).playbook


def get_procedure_attributes(direction: str, is_undone: bool = False) -> Result:
    """Return a procedure's name, playbook and flags for the Ansible roles, or those of the one that undoes it.

    This is the filter get_procedure.
    """
    requested = get_procedure(direction)
    procedure = requested.undone_by if is_undone and requested.undone_by else requested
    return {key: getattr(procedure, key) for key in _ATTRIBUTES_FOR_ROLES}


_ATTRIBUTES_FOR_ROLES = (
    "name", "direction", "playbook", "starts_embedded", "reactivates_bound", "enters_new_namespace", "keeps_namespace",
)  # fmt: skip


def get_step_title(step: str, procedure: str = MIGRATE) -> str:
    """Return the title of ``step``, with its number in ``procedure`` if that has the step."""
    include = _load_step_includes(procedure).get(step)
    return include["name"][1:].replace(")", "", 1) if include else SHORT_TITLES.get(step, step)


def get_planned_step_title(plan: ServicePlan, step: str) -> str:
    """Return the title of ``step`` in the procedure that carries out a service's ``plan``."""
    return get_step_title(step, _choose_procedure(plan, repair=False))


def get_task_file_and_step_titles(procedure: str) -> Result:
    """Return a procedure's task file and the titles of its steps. This is the filter handover_steps."""
    if get_procedure(procedure) is NO_PROCEDURE:
        raise ValueError(f"There is no procedure {procedure!r}.")
    titles = {step: include["name"] for step, include in _load_step_includes(procedure).items()}
    return {"files": [get_procedure(procedure).task_file], "titles": titles}
