# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps of a handover: their titles, what the coordinator does in each, and their order in each procedure.

The report, the progress output and handover_step use this table. A unit holds the role's task files to it.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import NamedTuple

from ..planning.checks.client_migration import AUTOMATED
from ..planning.course import GO_BACK, MIGRATE, MOVES, NEW_LIST, REHEARSE, RENAME, REVERSE, ROLLING, START
from ..planning.service_plan import ServicePlan, service_plans
from . import (
    automated,
    fence,
    first_wave,
    leave_namespace,
    migrate,
    prepare,
    put_back,
    rehearsal,
    rename,
    rollback,
    rolling,
)
from .coordinator import Coordinator
from .failure import steps as failure
from .given import Given
from .results import StepResult


class Task(NamedTuple):
    """One task of the coordinator. handover_step knows it by the name of its function."""

    take: Callable[[Coordinator, Given], StepResult | None]
    effect: str | None = None
    """The only module by which it may change something."""


class Step(NamedTuple):
    title: str
    short: str
    """The title for narrow spaces."""
    tasks: tuple[Task, ...] = ()
    """The coordinator's tasks, except those that an earlier line of the table has."""


_RECORD, _FORWARD, _LOGIN = "handover_record", "timelock_fast_forward", "kvs_login"
_INVALIDATE, _RESTORE = "timestamp_invalidate", "timestamp_restore"

PUT_BACK = "put_back"
"""The point at which services with a failed step are put back, or left held."""

STEPS = {
    "prepare": Step(
        "Prepare", "Prepare", (Task(prepare.lock, _RECORD), Task(prepare.prepare, _RECORD), Task(prepare.staged))
    ),
    "stop": Step("Hold, stop, prove offline", "Hold and stop", (Task(fence.gone), Task(fence.shut_out, _LOGIN))),
    "read": Step("Read TS", "Read TS", (Task(migrate.read, _RECORD),)),
    "fast_forward": Step("Fast-forward TimeLock to TS", "Fast-forward", (Task(migrate.fast_forward, _FORWARD),)),
    "invalidate": Step("Invalidate the old timestamp service", "Invalidate", (Task(migrate.invalidate, _INVALIDATE),)),
    "read_back": Step("Read back", "Read back", (Task(migrate.read_back, _RECORD),)),
    "restart_first": Step(
        "Configure, and restart one node", "Restart one", (Task(migrate.restart_first),)
    ),
    "own_migration": Step(
        "Configure, restart one node, and see how it has migrated", "Own migration",
        (Task(automated.let_migrate, _RECORD), Task(automated.migrated)),
    ),
    "restart_others": Step("Configure and restart the other nodes", "Restart others"),
    "report": Step("Report", "Report", (Task(migrate.report, _RECORD),)),

    "quiet_stop": Step("Hold, stop, prove offline", "Hold and stop", (Task(leave_namespace.quiet_stop, _RECORD),)),
    "reverse_configure": Step("Configure for embedded timestamps", "Configure"),
    "reverse_restore": Step(
        "Make the bound live, above TimeLock", "Restore",
        (Task(rollback.reverse_restore, _RESTORE), Task(rollback.reverse_raise, _RESTORE), Task(fence.let_in, _LOGIN)),
    ),
    "reverse_start_first": Step("Start the nodes", "Start", (Task(rollback.reverse_start_first),)),
    "reverse_start_others": Step(
        "See that all nodes serve", "All serve", (Task(rollback.reverse_start_others),)
    ),
    "reverse_report": Step(
        "Open the store, and report", "Open, report",
        (Task(rollback.reverse_open, _RESTORE), Task(rollback.reverse_report, _RECORD)),
    ),

    "rename_read": Step(
        "Take the last timestamp of the old namespace", "Read the last", (Task(rename.rename_read, _RECORD),)
    ),
    "rename_read_back": Step("Read back", "Read back", (Task(rename.rename_read_back, _RECORD),)),
    "rename_report": Step("Report", "Report"),

    "node_by_node": Step("Restart one node after the other", "Node by node", (Task(rolling.turn),)),
    "list_report": Step("Report", "Report", (Task(rolling.list_report, _RECORD),)),
    "try_hold": Step("Try to start the held nodes", "Try the hold"),
    "start_as_before": Step("Start the nodes as before", "Start as before", (Task(rehearsal.as_before),)),
    "rehearsal_report": Step("Report", "Report", (Task(rehearsal.rehearsal_report, _RECORD),)),
    "go_back": Step("Start the nodes as before", "Start as before", (Task(put_back.go_back, _RECORD),)),
    "back_report": Step("Report", "Report", (Task(put_back.back_report, _RECORD),)),

    "give_up": Step(
        "Give up the start on TimeLock", "Give up",
        (Task(failure.give_up, _INVALIDATE), Task(failure.unlock, _RECORD)),
    ),
    "prepare_back": Step("Prepare the rollback", "Prepare rollback"),
    "steady": Step(
        "See that the nodes stay up", "Stay up", (Task(first_wave.watch), Task(first_wave.steady))
    ),
    PUT_BACK: Step(
        "Put back", "Put back",
        (Task(failure.put_back, _RESTORE), Task(failure.let_back, _RECORD), Task(failure.leave, _RECORD)),
    ),
}  # fmt: skip
"""The steps by the name that the journal has for them."""

TASKS = {task.take.__name__: task for step in STEPS.values() for task in step.tasks}

SHORT = {name: step.short for name, step in STEPS.items()}

STOPS = ("stop", "quiet_stop")

AUTOMATIC_ROLLBACK = "turn back"
"""The rollback that a migration takes by itself, if its first node does not come to serve."""

RENAME_BACK = "rename back"
"""The rename to the old namespace that a rename takes by itself, if its first node does not come to serve."""

ROLLBACK_STEPS = (
    "reverse_configure",
    "reverse_restore",
    "reverse_start_first",
    "reverse_start_others",
    "reverse_report",
)

PROCEDURES = {
    MIGRATE: (
        "prepare", "stop", "read", "fast_forward", "invalidate", PUT_BACK, "read_back", "restart_first",
        "restart_others", "report",
    ),
    AUTOMATED: ("prepare", "stop", "read", "fast_forward", PUT_BACK, "own_migration", "restart_others", "report"),
    REVERSE: ("prepare", "quiet_stop", PUT_BACK, *ROLLBACK_STEPS),
    AUTOMATIC_ROLLBACK: ("give_up", "prepare_back", "quiet_stop", *ROLLBACK_STEPS),
    RENAME: (
        "prepare", "quiet_stop", "rename_read", "fast_forward", "rename_read_back", PUT_BACK, "restart_first",
        "restart_others", "rename_report",
    ),
    RENAME_BACK: (
        "give_up", "prepare_back", "quiet_stop", "rename_read", "fast_forward", "rename_read_back", "restart_first",
        "rename_report",
    ),
    NEW_LIST: ("prepare", "node_by_node", "list_report"),
    REHEARSE: ("prepare", "stop", "read", "try_hold", "start_as_before", "rehearsal_report"),
    ROLLING: ("prepare", "node_by_node", "rehearsal_report"),
    GO_BACK: ("prepare", "quiet_stop", "go_back", "back_report"),
}  # fmt: skip
"""The steps of each procedure. A service that has failed is put back at the end, and where a procedure has PUT_BACK."""


def steps_of(procedure: str) -> list:
    """The steps of ``procedure``, without PUT_BACK."""
    return [step for step in PROCEDURES[procedure] if step != PUT_BACK]


def procedures_by_service(services: Mapping[str, Mapping], repair: bool) -> dict[str, str]:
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


def procedure_taken(todo: str, reached: list) -> str:
    """The procedure that a service took, from its plan's ``todo`` and the steps that it ``reached``."""
    if todo == REHEARSE and "node_by_node" in reached:
        return ROLLING
    if todo in MOVES and todo != MIGRATE:
        return NEW_LIST if todo == START else todo
    return AUTOMATED if "own_migration" in reached else MIGRATE


def playbook_of_run(direction: str, rehearsing: bool, repair: bool) -> str:
    """The playbook of a procedure, as the nodes are told."""
    of_migration = "rehearse.yml" if rehearsing else "repair.yml" if repair else "migrate.yml"
    return {REVERSE: "reverse.yml", RENAME: "rename_namespace.yml", NEW_LIST: "server_list.yml"}.get(
        direction, of_migration
    )


def title(step: str, procedure: str = MIGRATE) -> str:
    """The title of a step, with its number in that procedure."""
    steps = steps_of(procedure)
    if step not in steps:
        return SHORT.get(step, step)
    return f"{steps.index(step) + 1}/{len(steps)} {STEPS[step].title}"


_OF_THE_COORDINATOR = (
    "read", "fast_forward", "restart_first", "report", "reverse_restore", "reverse_report", "rename_read",
    "rename_report", "list_report", "rehearsal_report", "back_report",
)  # fmt: skip


_FILES = {
    NEW_LIST: "new_list",
    GO_BACK: "abort",
    AUTOMATIC_ROLLBACK: "rollback/automatic",
    RENAME_BACK: "rollback/rename_back",
}


def steps_for_role(procedure: str) -> dict:
    """The task file of ``procedure`` as the one of its ``files``, its steps ``by_all`` nodes, and their ``titles``."""
    steps = steps_of(procedure)
    titles = {step: f"({number}/{len(steps)}) {STEPS[step].title}" for number, step in enumerate(steps, 1)}
    by_all = [step for step in steps if step not in _OF_THE_COORDINATOR]
    return {"files": [_FILES.get(procedure, procedure)], "by_all": by_all, "titles": titles}
