# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The effects that the roles have, read from their tasks, and runs that are killed at one of them."""

from __future__ import annotations

import functools
import importlib
import itertools
import os
import random
import re
import time
from collections.abc import Callable, Mapping
from pathlib import Path
from types import MappingProxyType
from typing import NamedTuple

import yaml
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.procedure import PROCEDURES
from ansible_collections.atlasdb.timelock.plugins.module_utils.procedures.table import (
    TASKS,
    get_task_file_and_step_titles,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.run.journal import EFFECTS

from lab import playbooks
from lab.callback.breakpoints import moment_of
from support.fleets.fleet import REVERSE_STEPS, STEPS, Fleet, Run

ROLES = playbooks.ROOT / "roles"
COLLECTION = "atlasdb.timelock."
PUT_BACK = "put_back"
"""What is done in the place of further steps where one has failed."""

FENCE = "kvs_login"
ALWAYS_KILLED_AT = ("timestamp_", "timelock_fast_forward", "node_online", FENCE)
"""How the modules' names begin that change who may issue which timestamps."""

YOUNG_SECONDS = 10
"""For how long proofs count as young where twice that is their whole time."""

STOP_SECONDS = 45
"""How long the last node is said to take until it has stopped; more than a run needs from there to its invalidation."""

RARE = {
    # Where proofs have become too old.
    ("invalidate", "Disable the old login, and end its sessions"),
    ("invalidate", "Hold and stop the node, and prove it offline"),
    ("own_migration", "Hold and stop the node, and prove it offline"),
    ("own_migration", "Disable the old login, and end its sessions"),
    ("quiet_stop", "Disable the old login, and end its sessions"),
    ("reverse_start_others", "Switch the configuration, start the node, and prove that it serves"),
    # Where somebody uses TimeLock at that very moment.
    ("reverse_restore", "Verify the bound, and raise it if TimeLock has come close"),
    # With timelock_reverse_opens_store, and after a rollback without it.
    ("reverse_report", "Open the store if timelock_reverse_opens_store is set"),
    ("own_migration", "Open the store if a rollback has closed it"),
    # Where nobody knows whether the store is invalidated.
    (PUT_BACK, "Choose the recovery, and cancel a pending invalidation"),
    # Where a node does not start with a new list of servers.
    (PUT_BACK, "Get a permit for the former list"),
}
"""Effects that a run has only where something is out of the ordinary, by step and task. A test that kills runs at one
is marked with the task.
"""


class Effect(NamedTuple):
    step: str
    task: str
    module: str

    def moment(self, when: str) -> str:
        return moment_of(when, self.step, self.task)


TITLE = "{{ timelock_title }}"
TITLES = {
    step: title.partition(" ")[2]
    for procedure in PROCEDURES
    for step, title in get_task_file_and_step_titles(procedure.name)["titles"].items()
}
EITHER = re.compile(r"\{\{ '([\w/]+)' if .* else '([\w/]+)' \}\}\.yml")


@functools.cache
def _read(file: Path) -> list[dict]:
    """The tasks of a file. One that is a whole step is called as the step, whatever its number is in a run."""
    return yaml.safe_load(file.read_text().replace(TITLE, TITLES.get(file.stem, TITLE)))


def tasks_in(file: Path):
    """The tasks of a file, and of those that it brings in by their names, in their order."""
    yield from _each(_read(file), next(folder for folder in file.parents if folder.name == "tasks"))


def _each(tasks: list[dict], folder: Path):
    for task in tasks:
        brought_in = task.get("ansible.builtin.import_tasks") or task.get("ansible.builtin.include_tasks")
        brought_in = task.get("vars", {}).get("timelock_step_file", brought_in)
        if isinstance(brought_in, dict):
            brought_in = brought_in["file"]
        if brought_in and "{{" not in brought_in:
            yield from tasks_in(folder / brought_in)
        elif brought_in and (either := EITHER.match(brought_in)):
            for name in either.groups():
                yield from tasks_in(folder / f"{name}.yml")
        elif imported := task.get("ansible.builtin.import_role") or task.get("ansible.builtin.include_role"):
            role = imported["name"].removeprefix(COLLECTION)
            yield from tasks_in(ROLES / role / "tasks" / imported["tasks_from"])
        elif "block" in task:
            for part in ("block", "rescue", "always"):
                yield from _each(task.get(part, []), folder)
        else:
            yield task


def tasks_of(step: str):
    """The tasks of a step, as the files of the ways bring them in."""
    folder = ROLES / "timelock/tasks"
    entries = (entry for procedure in PROCEDURES for entry in _read(folder / f"{procedure.task_file}.yml"))
    own = (entry for entry in entries if entry.get("vars", {}).get("timelock_step") == step)
    files = ["failure/recover.yml"] if step == PUT_BACK else map(_file_of, own)
    for file in dict.fromkeys(files):
        yield from tasks_in(folder / file)
    if step == PUT_BACK:
        # The other tasks of that file are those of the step prepare and of a node's turn.
        yield from (task for task in tasks_in(folder / "steps/rolling/restore_list.yml") if COLLECTION + STEP in task)


def _file_of(entry: dict) -> str:
    """The file with the tasks of a procedure's step."""
    file = entry.get("ansible.builtin.import_tasks") or entry["ansible.builtin.include_tasks"]
    return entry["vars"].get("timelock_step_file", file)


def effects_in(file: Path):
    """The tasks in and behind a file that have an effect, with the module that has it."""
    return _effects_among(tasks_in(file))


def _effects_among(tasks):
    for task in tasks:
        for module in (key.removeprefix(COLLECTION) for key in task if key.startswith(COLLECTION)):
            effect = _effect_of(task[COLLECTION + STEP]["step"]) if module == STEP else module
            # The task that waits has the same effect. test_wide_service.py kills runs between the two.
            if effect in EFFECTS and task[COLLECTION + module].get("wait", True):
                yield task["name"], effect


def _effect_of(step: str) -> str | None:
    """The tasks that timelock_task names all have the effect of a migration's report: see test_table.py."""
    return TASKS["report" if step == "{{ timelock_task }}" else step].effect


STEP = "handover_step"
"""The module of a whole step, which says what effects that has, and can have no others."""

HARMLESS = (
    "debug", "fail", "set_fact", "set_stats", "import_role", "include_role", "import_tasks", "include_tasks",
)  # fmt: skip
"""Modules of Ansible's own that change nothing outside a run."""

LOOKS = (
    "client_config_info", "fleet_plan", "handover_check", "kvs_sessions_info", "kvs_sockets_info", "node_info",
    "node_facts", "say", "timelock_info", "timestamp_info", "wait_steady",
)  # fmt: skip
"""Modules of the collection that change nothing, and say so in their documentation. Only timelock_info does not: it
may take a timestamp.
"""

ON_THE_CONTROLLER = ("handover_report", "service_play")
"""One that writes a run's own files, beside its journal, and one that has tasks of the roles done."""

WITHOUT_A_RUN = ("release_pods",)
"""One that tidies up after a dead run, before any plan or step."""


def says_that_it_changes_nothing(module: str) -> bool:
    """Whether the documentation of a module of the collection says so."""
    found = importlib.import_module(f"ansible_collections.atlasdb.timelock.plugins.modules.{module}")
    documentation = yaml.safe_load(found.DOCUMENTATION)
    return f"{COLLECTION}attributes.read_only" in documentation.get("extends_documentation_fragment", ())


def unlisted_effects() -> list[str]:
    """The tasks of the handover's roles that may change something, and are no effect that is known: but by a module of
    Ansible's own on the controller, or where nothing is changed.
    """
    files = [file for role in ("timelock", "atlasdb") for file in sorted((ROLES / role / "tasks").rglob("*.yml"))]
    return [
        task["name"]
        for file in files
        for task in tasks_in(file)
        for module in task
        if "." in module and not _is_known(module, task)
    ]


def _is_known(module: str, task: dict) -> bool:
    if module.startswith(COLLECTION):
        return module.removeprefix(COLLECTION) in (*EFFECTS, *LOOKS, *ON_THE_CONTROLLER, *WITHOUT_A_RUN, STEP)
    # The handlers are those of a hook, which is the team's own.
    harmless = module.removeprefix("ansible.builtin.") in HARMLESS or task[module] == "flush_handlers"
    return harmless or task.get("delegate_to") == "localhost" or task.get("changed_when") is False


def effects(steps: list[str]):
    """Every effect of a handover, or of the way back, in its order, as the roles have them."""
    for step in steps:
        # One that a step may have again is killed at the first time.
        for task, module in dict.fromkeys(_effects_among(tasks_of(step))):
            yield Effect(step, task, module)


def rare_effects(step: str) -> list[Effect]:
    """Those of RARE that the step has, or putting back."""
    return [effect for effect in effects([step]) if (effect.step, effect.task) in RARE]


def usual_effects(steps: list[str], fence: bool = False) -> list[Effect]:
    usual = [effect for effect in effects(steps) if (effect.step, effect.task) not in RARE]
    return [effect for effect in usual if fence or effect.module != FENCE]


def effects_from_the_fence_on(steps: list[str]) -> list[Effect]:
    """Of a run with a fence."""
    return list(itertools.dropwhile(lambda effect: effect.module != FENCE, usual_effects(steps, fence=True)))


def some_of(every: list[Effect]) -> list[Effect]:
    """Those of ALWAYS_KILLED_AT, the last, and two others that follow from FIRST_SEED; with ALL_CASES=1, all."""
    others = [effect for effect in every[:-1] if not effect.module.startswith(ALWAYS_KILLED_AT)]
    random.Random(f"{os.environ['FIRST_SEED']} {every}").shuffle(others)
    return [effect for effect in every if os.environ.get("ALL_CASES") or effect not in others[2:]]


def moments_of(steps: list[str]) -> list[str]:
    """After some of the usual effects, which is before the next too, and at the end of a step that has none."""
    found, chosen = [], some_of(usual_effects(steps))
    for step in steps:
        found += [effect.moment("after") for effect in chosen if effect.step == step]
        found += [] if usual_effects([step]) else [f"end-{step}"]
    return found


def when_resumed(every: list[Effect]) -> list[Effect]:
    """After a kill past the first node's start, the next run starts all other nodes in that same step.

    So it asks for no further permits.
    """
    left = [effect for effect in every if (effect.step, effect.module) != ("restart_first", "handover_record")]
    return [effect._replace(step=effect.step.replace("restart_others", "restart_first")) for effect in left]


def kill_at(
    services: Fleet,
    playbook: str,
    moment: str,
    *arguments: str,
    after: tuple[str, ...] = (),
    meanwhile: Mapping[str, Callable[[], object]] = MappingProxyType({}),
) -> Run:
    """A run that was killed there, once it had failed with one of the codes `after`, or else with none; what is to be
    done at earlier moments is done `meanwhile`.
    """
    run = services.begin(playbook, *arguments, breakpoints=(*meanwhile, moment))
    try:
        for earlier, do in meanwhile.items():
            run.wait_at(earlier)
            do()
            run.go_on(earlier)
        run.wait_at(moment)
    finally:
        run.kill()
    codes = {event["code"] for event in run.events if event.get("outcome") == "failed"}
    assert codes <= set(after) and bool(codes) == bool(after), run.tail
    return run


def kill_before(services: Fleet, playbook: str, effect: Effect, *arguments: str, **how) -> None:
    """A run killed when none of the services has had the effect; raises AssertionError where that is not so."""
    run = kill_at(services, playbook, effect.moment("before"), *arguments, **how)
    last = run.events[-1]
    assert last["event"] == "task" and last["name"].endswith(effect.task), run.tail


def kill_past(services: Fleet, playbook: str, effect: Effect, *arguments: str, **how) -> None:
    """A run killed when each of the services has had the effect; raises AssertionError where that is not so."""
    run = kill_at(services, playbook, effect.moment("past"), *arguments, **how)
    results = itertools.takewhile(lambda event: event["event"] == "result", reversed(run.events))
    hosts = {event["host"] for event in results if event["task"].endswith(effect.task) and event["changed"]}
    assert all(hosts & {node.name for node in service.nodes} for service in services.services), run.tail


def kill_around_the_fence(
    services: Fleet, fence: Callable[..., None], is_let_in: Callable[[], bool], is_shut_out: Callable[[], bool]
) -> None:
    """Runs killed past the fence and each effect behind it, forward, where one is put back, and on the way back; each
    time another one finishes. `fence` writes the inventory, with more settings.
    """
    before = {node: node.config_path.read_bytes() for node in services.nodes}
    fence(timelock_window_limit=0.01)
    for effect in usual_effects([PUT_BACK], fence=True):
        kill_past(services, "migrate.yml", effect, after=("window-too-long",))
    assert services.play("migrate.yml").codes == ["window-too-long"]
    assert is_let_in()
    services.assert_as_before()

    fence()
    for effect in when_resumed(effects_from_the_fence_on(STEPS)):
        kill_past(services, "migrate.yml", effect)
    services.migrate()
    services.assert_migrated()
    assert is_shut_out()
    assert services.migrate().changed == {}

    for effect in effects_from_the_fence_on(REVERSE_STEPS):
        kill_past(services, "reverse.yml", effect)
    run = services.play("reverse.yml")
    assert run.ok, run.tail
    assert is_let_in()
    assert {node: node.config_path.read_bytes() for node in services.nodes} == before
    services.assert_as_before()
    assert services.play("reverse.yml").changed == {}


def kill_around_what_is_done_again(
    services: Fleet, fence: Callable[..., None], let_in: Callable[[], object], is_shut_out: Callable[[], bool]
) -> None:
    """Runs with a fence, whose proofs have become too old: killed around looking at the nodes again, and shutting out
    again the login that somebody has `let_in` meanwhile. Another one finishes, in which they are too old by the time
    when the last node has stopped.
    """
    look, shut_out = rare_effects("invalidate")

    def grow_old() -> None:
        time.sleep(YOUNG_SECONDS + 1)
        let_in()

    fence(timelock_max_proof_age=2 * YOUNG_SECONDS)
    late = {"begin-fast_forward": grow_old}
    kill_before(services, "migrate.yml", look, meanwhile=late)
    for kill in (kill_before, kill_past):
        kill(services, "migrate.yml", shut_out, meanwhile=late)

    fence(timelock_max_proof_age=STOP_SECONDS)
    with services.paused(moment_of("before", "stop", "Check that every node is held and down")) as run:
        time.sleep(STOP_SECONDS)
    assert run.ok, run.tail
    services.assert_migrated()
    assert is_shut_out()
