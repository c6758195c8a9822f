# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps, and the role's task files that give them their order and their titles."""

from __future__ import annotations

import re
from itertools import groupby
from pathlib import Path

import pytest
from ansible.module_utils.common.yaml import yaml_load
from ansible.parsing.dataloader import DataLoader
from ansible.template import Templar
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.procedure import (
    PROCEDURES,
    RESTORATION,
    get_procedure,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.procedures import table as steps
from ansible_collections.atlasdb.timelock.tests.tools import number_steps

ROOT = Path(__file__).parents[5]
TASKS = ROOT / "roles/timelock/tasks"
NAMES = [procedure.name for procedure in PROCEDURES]


def test_a_run_is_known_by_its_plan_and_a_clients_own_migration_by_the_step_that_it_came_to():
    assert steps.infer_procedure("migrate", ["prepare", "stop"]) == "migrate"
    assert steps.infer_procedure("migrate", ["prepare", "own_migration", "put_back"]) == "automated"
    assert steps.infer_procedure("reverse", ["prepare", "quiet_stop"]) == "reverse"


def test_a_step_of_a_later_version_is_called_by_its_name():
    assert steps.get_step_title("of_a_later_version", "rename") == "of_a_later_version"


@pytest.mark.parametrize(
    ("plan", "repair", "way"),
    [
        ({}, False, "migrate"),
        ({"migration": "automated"}, False, "automated"),
        ({"migration": "automated"}, True, "migrate"),
        ({"migration": "automated", "todo": "reverse"}, False, "reverse"),
        ({"migration": "automated", "todo": "rehearse", "rehearsal": "whole"}, False, "rehearse"),
        ({"todo": "rehearse", "rehearsal": "rolling"}, False, "rolling"),
        ({"todo": "nothing"}, False, None),
    ],
)
def test_a_service_takes_the_way_of_its_plan(plan, repair, way):
    services = {"orders": {"todo": "migrate", "migration": "manual", "rehearsal": None, **plan}}
    assert steps.choose_service_procedures(services, repair).get("orders") == way


def tasks(name):
    return yaml_load((TASKS / name).read_text(encoding="utf-8"))


def entries(way):
    """The entries of a way's file that belong to a step."""
    (file,) = steps.get_task_file_and_step_titles(way)["files"]
    recovery, *_rollback = tasks("failure/recover.yml")
    own = (recovery if "failure/recover.yml" in entry.values() else entry for entry in tasks(f"{file}.yml"))
    return [entry for entry in own if "timelock_step" in entry.get("vars", {})]


ROLLBACK = "reverse_configure reverse_restore reverse_start_first reverse_start_others reverse_report"
NEW_NAMESPACE = "quiet_stop rename_read fast_forward rename_read_back"
SAFE_ORDER = {
    "migrate": "prepare stop read fast_forward invalidate put_back read_back restart_first restart_others report",
    "automated": "prepare stop read fast_forward put_back own_migration restart_others report",
    "reverse": f"prepare quiet_stop put_back {ROLLBACK}",
    "turn back": f"give_up prepare_back quiet_stop {ROLLBACK}",
    "rename": f"prepare {NEW_NAMESPACE} put_back restart_first restart_others rename_report",
    "rename back": f"give_up prepare_back {NEW_NAMESPACE} restart_first rename_report",
    "new list": "prepare node_by_node list_report",
    "rehearse": "prepare stop read try_hold start_as_before rehearsal_report",
    "rolling": "prepare node_by_node rehearsal_report",
    "repair": "prepare repair repair_report",
    "raise the bound": "prepare quiet_stop raise_bound go_back back_report",
    RESTORATION.name: "prepare quiet_stop go_back back_report",
}


def as_included(entry):
    """For a step of the coordinator, the task that includes its file."""
    if "timelock_step_file" not in entry["vars"]:
        return entry
    (include,) = tasks(entry["ansible.builtin.import_tasks"])
    return {**include, "ansible.builtin.include_tasks": entry["vars"]["timelock_step_file"]}


@pytest.mark.parametrize("way", NAMES)
def test_a_procedure_takes_its_steps_in_the_safe_order_and_ends_by_putting_back_what_has_failed(way):
    taken = [step for step, _parts in groupby(entry["vars"]["timelock_step"] for entry in entries(way))]
    assert taken == [*SAFE_ORDER[way].split(), steps.RECOVERY_STEP]
    assert steps.list_procedure_steps(way) == [step for step in taken if step != steps.RECOVERY_STEP]
    assert set(taken) <= set(steps.STEPS)


def test_no_number_is_left_for_the_tool_to_write():
    assert number_steps.find_outdated().keys() == set(), "run python tests/tools/number_steps.py"


def test_the_tool_numbers_a_new_step_and_the_titles_that_a_page_quotes():
    numbered = number_steps.number_titles("- name: (1/2) Stop\n- name: (?) Wait\n- name: See\n- name: (2/2) Start\n")
    assert numbered == "- name: (1/3) Stop\n- name: (2/3) Wait\n- name: See\n- name: (3/3) Start\n"
    assert number_steps.number_quotes("2/2 Start, 2/2 nodes", numbered) == "3/3 Start, 2/2 nodes"


@pytest.mark.parametrize("way", NAMES)
def test_a_run_rolls_back_by_itself_only_after_the_last_step_of_a_migration_or_rename(way):
    """A step that followed would take the results of the rollback for its own."""
    own = tasks(f"{get_procedure(way).task_file}.yml")
    allowing = [at for at, task in enumerate(own) if task.get("vars", {}).get("timelock_may_roll_back")]
    last_step = max(at for at, task in enumerate(own) if task["name"].startswith("("))
    assert allowing == ([last_step + 1] if way in ("migrate", "automated", "rename") else [])


@pytest.mark.parametrize("way", NAMES)
def test_every_step_is_skipped_after_a_failure_and_notes_its_own_by_one_rescue(way):
    for entry in entries(way):
        if entry["vars"]["timelock_step"] != steps.RECOVERY_STEP:
            entry = as_included(entry)
            imported = entry.get("ansible.builtin.import_tasks")
            step, *_after_it = tasks(imported or entry["ansible.builtin.include_tasks"])
            assert entry["when"].partition(" and (")[0] == "timelock_can_continue"
            assert [task["ansible.builtin.import_tasks"] for task in step["rescue"]] == ["failure/note.yml"]
            # Ansible prints the name of an include, and not that of an import.
            assert ("{{ timelock_title }}" in [task["name"] for task in step["block"]]) == bool(imported)
            # The failure of a task that is run once is that of the whole wave.
            assert all(task.get("ignore_errors") for task in step["block"] if task.get("run_once") is True)


@pytest.mark.parametrize("way", NAMES)
def test_a_step_that_is_included_for_the_coordinator_alone_has_no_task_for_a_node_and_names_only_a_report(way):
    """The include is run once, and never the step: Ansible would fail every node with it."""
    for given in (entry["vars"] for entry in entries(way) if "timelock_step_file" in entry["vars"]):
        (step,) = tasks(given["timelock_step_file"])
        of_nodes = [task for task in step["block"] if "atlasdb.timelock.handover_step" not in task]
        assert {task["when"] for task in of_nodes} <= {"timelock_needs_all_nodes"}
        assert all(task["when"] == "timelock_is_coordinator" for task in step["block"][1:] if of_nodes)
        assert not any("run_once" in task for task in step["block"])
        assert ("timelock_task" in given) == ("{{ timelock_task }}" in str(step))
        if name := given.get("timelock_task"):
            assert name.endswith("report") and steps.TASKS[name].effect == steps.TASKS["report"].effect


@pytest.mark.parametrize(("at_once", "wait"), [(1, 0), (2, 60)])
def test_only_side_by_side_a_services_turn_waits_for_connections_that_are_not_of_its_nodes(at_once, wait):
    """The run itself may be connected to Cassandra for another service."""
    files = "../vars/main.yml", "steps/prepare.yml", "plan/probe_store_hosts.yml"
    of_role, [step], [look] = (DataLoader().load_from_file(str(TASKS / one), trusted_as_template=True) for one in files)
    (own,) = [task["vars"] for task in step["block"] if task.get("ansible.builtin.include_tasks") == files[-1]]
    given = {
        "hostvars": {"localhost": {"timelock_at_once": at_once}},
        "timelock_settings": {"other_clients": ["10.0.7.1"], "session_wait": 60},
        "timelock_planned": {"addresses": ["10.0.0.1"]},
    }  # fmt: skip
    templar, asked = Templar(DataLoader(), of_role | own | given), look["atlasdb.timelock.kvs_sockets_info"]
    assert templar.template([asked["wait"], asked["known"]]) == [wait, ["10.0.7.1", "10.0.0.1"]]


def test_the_role_calls_every_task_of_the_table_and_no_other():
    files = "".join(path.read_text(encoding="utf-8") for path in TASKS.rglob("*.yml"))
    assert set(re.findall(r"(?:handover_step:\n +step|timelock_task): (\w+)", files)) == set(steps.TASKS)


def test_the_page_on_safety_calls_the_steps_of_a_migration_as_a_run_does():
    page = (ROOT / "docs/procedures.md").read_text(encoding="utf-8")
    titles = " | ".join(steps.get_step_title(step) for step in steps.list_procedure_steps("migrate"))
    section = page.partition("\n## Step by step")[2].partition("\n## ")[0]
    headings = re.findall(r"^### (?!Plan|Configure and start:)([\w -]+)", section, re.MULTILINE)
    assert len(headings) > 5
    assert [heading for heading in headings if f" {heading}" not in titles] == []


def list_imported(name):
    """The tasks that a play gets if it imports this file."""
    for task in tasks(name):
        for one in (task, *task.get("block", [])):
            imported = one.get("ansible.builtin.import_tasks")
            yield from list_imported(imported) if imported else [one]


def test_no_entry_point_imports_a_task_whose_run_once_depends_on_the_batch():
    """With serial, ansible-core 2.22 would keep the first batch's value, and skip steps of later services."""
    depending = {
        path.relative_to(TASKS).parent.name
        for path in TASKS.rglob("*.yml")
        if any("timelock_is_only_service" in str(task.get("run_once")) for task in list_imported(path))
    }
    assert "procedures" in depending and "" not in depending


def test_one_node_answers_for_all_only_that_an_include_is_not_needed():
    """Otherwise a hook, a fence or putting back would be done for the first node alone."""
    outer = [task for path in TASKS.rglob("*.yml") for task in tasks(path)]
    every = [*outer, *(inner for task in outer for inner in task.get("block", []))]
    asking = [task for task in every if "timelock_is_only_service" in str(task.get("run_once"))]
    asking = [task for task in asking if "timelock_is_coordinator" not in task["when"]]
    (start,) = (task for task in asking if task["when"] == "timelock_starts_first")
    assert start["run_once"] == "{{ timelock_is_only_service and timelock_first_nodes == [timelock_coordinator] }}"
    asking.remove(start)
    assert len(asking) > 4
    for task in asking:
        needed = task["when"] if isinstance(task["when"], str) else task["when"][0]
        needed = needed.removesuffix(" is truthy")
        unless = f"({needed})" if " " in needed else needed
        assert task["run_once"] == f"{{{{ timelock_is_only_service and not {unless} }}}}"
        assert "ansible.builtin.include_tasks" in task
