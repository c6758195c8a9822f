# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A run that goes on with an unfinished one has its hooks and clean-up, or says that it lacks them."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.failed_services import (
    list_commands_after_interruption,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.status import status_of
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.service_plan import ServicePlan
from ansible_collections.atlasdb.timelock.plugins.module_utils.playbook_command import format_command
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning.test_next_command import (
    ENDED,
    HELD,
    NAMES,
    RESUME,
    SERVING,
    THERE,
)

JOIN = "atlasdb_after_start_tasks"
HAD = {JOIN: dict.fromkeys(NAMES, "/join.yml")}


def planned(had, way_out=None, states=HELD, record=None, faults=(), gone=(), **of_nodes):
    """The plan of a service whose last run ``had`` these task files, on a controller from which some are ``gone``."""
    nodes = [{**node, "look": {**node["look"], "hook_faults": faults}, **of_nodes} for node in fleets.nodes(*states)]
    store = fleets.invalidated(record=fleets.record(**(record or {}), task_files=had))
    stores = {"orders": {**store, "sessions": store["sessions"][: states.count(SERVING[0])]}}
    controller = {"is_task_file_absent": lambda path: path in gone}
    if way_out:
        plan = fleets.way_out(nodes, stores, THERE, way_out=way_out, **controller)
    else:
        plan = fleets.plan(nodes, stores, THERE, **controller)
    return ServicePlan.from_result(plan["services"]["orders"])


@pytest.mark.parametrize("way_out", ["resume", "abort"])
def test_a_way_out_that_lacks_a_hook_is_refused_with_what_to_add_and_how_to_do_without(way_out):
    (refusal,) = planned(HAD, way_out).refusals
    assert refusal["code"] == "hook-missing" and f"{JOIN} (/join.yml)" in refusal["found"]
    assert f"-e {JOIN}=/join.yml." in refusal["do"] and refusal["do"].endswith(f"-e {JOIN}=")


@pytest.mark.parametrize("path", ["/join.yml", "/corrected.yml", ""])
def test_the_operator_may_name_the_same_file_another_or_none(path):
    plan = planned(HAD, "resume", task_files={JOIN: path})
    assert (plan.todo, plan.result()["next"]["do"]) == ("migrate", RESUME)
    assert plan.task_files == ({JOIN: dict.fromkeys(NAMES, path)} if path else {})


def test_a_way_out_is_refused_if_the_hook_of_the_unfinished_run_now_lacks_a_variable():
    given = {"faults": ["'pool' is undefined"], "task_files": {JOIN: "/join.yml"}}
    (refusal,) = planned(HAD, "resume", **given).refusals
    assert refusal["code"] == "hook-missing" and "'pool'" in refusal["found"] and refusal["do"].endswith(f"-e {JOIN}=")
    assert planned({}, "resume", **given).todo == "migrate"


@pytest.mark.parametrize(
    ("states", "record", "is_refused"),
    [
        (SERVING, ENDED, True),
        (("timelock down seen",) * 3, ENDED, False),
        ((SERVING[0], *HELD[1:]), {}, False),
    ],
    ids=["serves", "is down", "is unfinished"],
)
def test_hooks_that_share_a_variable_refuse_only_a_rollback_that_can_wait(states, record, is_refused):
    nodes = fleets.nodes(*states)
    for node in nodes:
        node["look"]["hook_pair_faults"] = ["'left' is undefined"]
    plan = fleets.orders(nodes, fleets.invalidated(record=fleets.record(**record)), THERE, direction="reverse")
    assert ("inventory-vars-invalid" in fleets.codes(plan)) == is_refused
    assert any("'left'" in note for note in plan["notes"]) != is_refused


def test_another_playbook_goes_on_with_a_note():
    plan = planned(HAD)
    assert plan.todo == "migrate" and any(f"{JOIN} (/join.yml)" in note for note in plan.notes)


def test_the_hooks_of_a_finished_run_are_not_asked_for():
    plan = planned(HAD, "resume", (*SERVING[1:], "timelock down seen"), ENDED)
    assert (plan.todo, plan.result()["next"]["do"]) == ("start", RESUME)


@pytest.mark.parametrize(
    ("paths", "option"),
    [
        (HAD[JOIN], f" -e {JOIN}=/join.yml"),
        (dict.fromkeys(NAMES, "/my tasks.yml"), f""" -e '{{"{JOIN}": "/my tasks.yml"}}'"""),
        (dict.fromkeys(NAMES, "/{{ 1 }}"), f""" -e '{{"{JOIN}": {{"__ansible_unsafe": "/{{{{ 1 }}}}"}}}}'"""),
        ({NAMES[0]: "/join.yml"}, ""),
    ],
)
def test_the_next_command_names_a_file_on_record_if_that_is_the_path_of_every_node(paths, option):
    assert planned({JOIN: paths}).result()["next"]["do"] == RESUME + option


def test_the_commands_after_an_interruption_give_a_playbooks_hook_to_its_service_alone():
    own = planned(HAD, task_files={JOIN: "/join.yml"}, set_by_playbook=[JOIN])._replace(limit="orders")
    instructions = list_commands_after_interruption([own, ServicePlan(limit="users")], "migrate.yml")
    assert [format_command(one.do) for one in instructions] == [
        f"resume.yml --limit orders -e {JOIN}=/join.yml",
        f"abort.yml --limit orders -e {JOIN}=/join.yml",
        "resume.yml --limit users",
        "abort.yml --limit users",
    ]


@pytest.mark.parametrize("option", [JOIN, "atlasdb_before_stop_tasks", "timelock_cleanup_tasks"])
def test_the_status_names_a_file_on_record_that_this_controller_lacks_and_no_command_has_it(option):
    had = {**HAD, option: dict.fromkeys(NAMES, "/dead/tasks.yml")}
    status = status_of(planned(had, gone=["/dead/tasks.yml"]))
    assert status["do"] == "see hook-missing" and f"{option} (/dead/tasks.yml)" in status["first"]["found"]
    assert f"-e {option}=FILE" in status["first"]["do"] and status["first"]["do"].endswith(f"-e {option}=")
    assert status["then"] == RESUME + ("" if option == JOIN else f" -e {JOIN}=/join.yml")
    assert "/dead" not in status["otherwise"]

    (refusal,) = planned(had, "resume", gone=["/dead/tasks.yml"]).refusals
    assert "/dead/tasks.yml" in refusal["found"] and "/dead" not in refusal["do"]
    assert f"-e {option}=FILE" in refusal["do"]

    for instead in ("/new/tasks.yml", ""):
        given = {JOIN: "/join.yml", option: instead}
        assert planned(had, "resume", gone=["/dead/tasks.yml"], task_files=given).todo == "migrate"


def test_the_status_names_a_file_of_the_inventory_that_this_controller_lacks_only_if_it_has_a_command():
    lacking = {"gone": ["/join.yml"], "task_files": {JOIN: "/join.yml"}}
    assert status_of(planned({}, **lacking))["do"] == "see hook-missing"
    assert status_of(planned({}, None, SERVING, ENDED, **lacking))["do"] == "nothing"
