# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps of a handover: what the coordinator does in them, and what they are called.

Their order and their titles stand in the role's task file of each procedure, and are read from there.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from functools import lru_cache
from pathlib import Path
from typing import Any, NamedTuple, cast

from ansible.module_utils.common.yaml import yaml_load

from ..operations import timelock_info
from ..planning.checks.client_migration import AUTOMATED
from ..planning.course import MIGRATE, MOVES, NEW_LIST, REHEARSE, ROLLING, START
from ..planning.procedure import get_procedure, select_procedure
from ..planning.service_plan import PlanResult, ServicePlan, service_plans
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
    rollback,
    rolling,
)
from .coordinator import Coordinator
from .failure import recover
from .results import StepResult
from .step_input import StepInput


class Wait(NamedTuple):
    """What the progress line says that a task waits for, and the numbers and variables whose sum is its time limit."""

    description: str
    limits: tuple[str | float, ...] = ()


class Task(NamedTuple):
    """One task of the coordinator. handover_step knows it by the name of its function."""

    take: Callable[[Coordinator, StepInput], StepResult | None]
    effect: str | None = None
    """The only module by which it may change something."""
    waits_for: str | Wait | None = None
    """Its longest wait, or the module that has it. By default that is its effect."""


class Step(NamedTuple):
    short: str
    """What it is called in narrow spaces, and outside a procedure that has it."""
    tasks: tuple[Task, ...] = ()
    """The coordinator's tasks, except those that an earlier line of the table has."""


_RECORD, _FORWARD, _LOGIN = "handover_record", "timelock_fast_forward", "kvs_login"
_INVALIDATE, _RESTORE, _OPEN = "timestamp_invalidate", "timestamp_restore", "timestamp_open"
_SESSIONS, _TIMELOCK, _STORE = "kvs_sessions_info", "timelock_info", "timestamp_info"

_IDLE = Wait("TimeLock to be asked by nobody else", ("timelock_context.quiet_wait", "timelock_timeout"))
_MOVED_SECONDS = cast(Result, timelock_info.ARGUMENT_SPEC["moved_seconds"])["default"]
_ON_TIMELOCK = Wait("a node to take timestamps from TimeLock", (_MOVED_SECONDS, "timelock_timeout"))
_ON_BOUND = Wait("a node to take timestamps from its bound")
_OLD_LOGIN = Wait("the store to let the old login in")
_STEADY = Wait("the nodes to have served for long enough", ("timelock_steady_seconds",))

PUT_BACK = "put_back"
"""The step that follows a failed one: the service is restored, or stays held. A rollback has steps of its own."""

STEPS = {
    "prepare": Step(
        "Prepare", (Task(prepare.lock, _RECORD), Task(prepare.prepare, _RECORD, _TIMELOCK), Task(prepare.staged))
    ),
    "stop": Step("Hold and stop", (Task(fence.gone), Task(fence.shut_out, _LOGIN))),
    "read": Step("Read TS", (Task(migrate.read, _RECORD, _SESSIONS),)),
    "fast_forward": Step("Fast-forward", (Task(migrate.fast_forward, _FORWARD),)),
    "invalidate": Step("Invalidate", (Task(migrate.invalidate, _INVALIDATE),)),
    "read_back": Step("Read back", (Task(migrate.read_back, _RECORD, _SESSIONS),)),
    "restart_first": Step("Restart one", (Task(migrate.restart_first, waits_for=_ON_TIMELOCK),)),
    "own_migration": Step("Own migration", (
        Task(automated.let_migrate, _RECORD, _SESSIONS), Task(automated.open_for_client, _OPEN),
        Task(automated.migrated, waits_for=_ON_TIMELOCK),
    )),
    "restart_others": Step("Restart others"),
    "report": Step("Report", (Task(migrate.report, _RECORD),)),

    "quiet_stop": Step("Hold and stop", (Task(leave_namespace.quiet_stop, _RECORD, _IDLE),)),
    "reverse_configure": Step("Configure"),
    "reverse_restore": Step("Restore", (
        Task(rollback.reverse_restore, _RESTORE), Task(rollback.reverse_raise, _RESTORE),
        Task(fence.let_in, _LOGIN, _OLD_LOGIN),
    )),
    "reverse_start_first": Step("Start", (Task(rollback.reverse_start_first, waits_for=_ON_BOUND),)),
    "reverse_start_others": Step("All serve", (Task(rollback.reverse_start_others),)),
    "reverse_report": Step(
        "Report", (Task(rollback.reverse_open, _RESTORE, _OPEN), Task(rollback.reverse_report, _RECORD))
    ),

    "rename_read": Step("Read the last", (Task(rename.rename_read, _RECORD, _TIMELOCK),)),
    "rename_read_back": Step("Read back", (Task(rename.rename_read_back, _RECORD, _SESSIONS),)),
    "rename_report": Step("Report"),

    "node_by_node": Step("Node by node", (Task(rolling.turn),)),
    "list_report": Step("Report", (Task(rolling.list_report, _RECORD),)),
    "try_hold": Step("Try the hold"),
    "start_as_before": Step("Start as before", (Task(rehearsal.as_before, waits_for=_STORE),)),
    "rehearsal_report": Step("Report", (Task(rehearsal.rehearsal_report, _RECORD),)),
    "go_back": Step("Start as before", (Task(abort.check_restorable, _RECORD),)),
    "back_report": Step("Report", (Task(abort.abort_report, _RECORD),)),

    "give_up": Step("Give up", (Task(recover.invalidate_instead, _INVALIDATE), Task(recover.unlock, _RECORD))),
    "prepare_back": Step("Prepare rollback"),
    "steady": Step("Stay up", (Task(check_steady.watch, waits_for=_STEADY), Task(check_steady.steady))),
    PUT_BACK: Step("Put back", (
        Task(recover.decide, _RESTORE, _STORE), Task(recover.allow_restore, _RECORD),
        Task(recover.record_recovery, _RECORD),
    )),
}  # fmt: skip
"""The steps by the name that the journal has for them."""

TASKS = {task.take.__name__: task for step in STEPS.values() for task in step.tasks}

SHORT = {name: step.short for name, step in STEPS.items()}

STOPS = ("stop", "quiet_stop")

_ROLE = Path(__file__).parents[3] / "roles/timelock/tasks"


@lru_cache(maxsize=None)
def _includes(procedure: str) -> dict[str, Mapping[str, Any]]:
    """The task that begins each step of ``procedure``, in order. Its name is the title, such as (3/9) Read TS."""
    tasks = yaml_load((_ROLE / f"{get_procedure(procedure).task_file}.yml").read_text(encoding="utf-8"))
    first: dict[str, Mapping[str, Any]] = {}
    for task in tasks:
        if (step := task.get("vars", {}).get("timelock_step")) not in (None, PUT_BACK):
            first.setdefault(step, task)
    return first


def steps_of(procedure: str) -> list[str]:
    """The steps of ``procedure`` in their order, without PUT_BACK."""
    return list(_includes(procedure))


def procedures_by_service(services: Mapping[str, PlanResult], repair: bool) -> dict[str, str]:
    """The procedure of each service that its plan moves. A ``repair`` is never left to the client."""
    return {
        name: _procedure_to_take(plan, repair) for name, plan in service_plans(services).items() if plan.todo in MOVES
    }


def _procedure_to_take(plan: ServicePlan, repair: bool) -> str:
    if plan.rehearsal == ROLLING:
        return ROLLING
    if plan.todo == MIGRATE and plan.migration == AUTOMATED and not (repair or plan.repairing):
        return AUTOMATED
    return procedure_taken(plan.todo, [])


def procedure_taken(todo: str, reached: list[str]) -> str:
    """The procedure that a service took, from its plan's ``todo`` and the steps that it ``reached``."""
    if todo == REHEARSE and "node_by_node" in reached:
        return ROLLING
    if todo in MOVES and todo != MIGRATE:
        return NEW_LIST if todo == START else todo
    return AUTOMATED if "own_migration" in reached else MIGRATE


def playbook_of_run(direction: str, rehearsing: bool, repair: bool) -> str:
    """The playbook of a procedure, as the nodes are told."""
    return select_procedure(direction, rehearsing, repair).playbook


def get_procedure_for_role(direction: str, is_undone: bool = False) -> Result:
    """Return what the roles ask of a procedure, or of the one that undoes it. This is the filter get_procedure."""
    requested = get_procedure(direction)
    procedure = requested.undone_by if is_undone and requested.undone_by else requested
    return {key: getattr(procedure, key) for key in _FOR_ROLES}


_FOR_ROLES = (
    "name", "direction", "playbook", "starts_embedded", "reactivates_bound", "enters_new_namespace", "keeps_namespace",
)  # fmt: skip


def title(step: str, procedure: str = MIGRATE) -> str:
    """The title of a step, with its number in that procedure."""
    include = _includes(procedure).get(step)
    return include["name"][1:].replace(")", "", 1) if include else SHORT.get(step, step)


def steps_for_role(procedure: str) -> Result:
    """The result of the filter handover_steps."""
    titles = {step: include["name"] for step, include in _includes(procedure).items()}
    return {"files": [get_procedure(procedure).task_file], "titles": titles}
