# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A run that goes on with an unfinished one has its hooks and clean-up, or says that it lacks them."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.failed_services import (
    list_commands_after_interruption,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.service_plan import ServicePlan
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


def planned(had, way_out=None, states=HELD, record=None, faults=(), **of_nodes):
    """The plan of a service whose last run ``had`` these task files."""
    nodes = [{**node, "look": {**node["look"], "hook_faults": faults}, **of_nodes} for node in fleets.nodes(*states)]
    store = fleets.invalidated(record=fleets.record(**(record or {}), task_files=had))
    stores = {"orders": {**store, "sessions": store["sessions"][: states.count(SERVING[0])]}}
    plan = fleets.way_out(nodes, stores, THERE, way_out=way_out) if way_out else fleets.plan(nodes, stores, THERE)
    return ServicePlan.from_result(plan["services"]["orders"])


@pytest.mark.parametrize("way_out", ["resume", "abort"])
def test_a_way_out_that_lacks_a_hook_is_refused_with_what_to_add_and_how_to_do_without(way_out):
    (refusal,) = planned(HAD, way_out).refusals
    assert refusal["code"] == "hook-missing" and f"{JOIN} (/join.yml)" in refusal["found"]
    assert f"add -e {JOIN}=/join.yml." in refusal["do"] and refusal["do"].endswith(f"-e {JOIN}=")


@pytest.mark.parametrize("path", ["/join.yml", "/corrected.yml", ""])
def test_the_operator_may_name_the_same_file_another_or_none(path):
    plan = planned(HAD, "resume", task_files={JOIN: path})
    assert (plan.todo, plan.next["do"]) == ("migrate", RESUME)
    assert plan.task_files == ({JOIN: dict.fromkeys(NAMES, path)} if path else {})


def test_a_way_out_is_refused_if_the_hook_of_the_unfinished_run_now_lacks_a_variable():
    given = {"faults": ["'pool' is undefined"], "task_files": {JOIN: "/join.yml"}}
    (refusal,) = planned(HAD, "resume", **given).refusals
    assert refusal["code"] == "hook-missing" and "'pool'" in refusal["found"] and refusal["do"].endswith(f"-e {JOIN}=")
    assert planned({}, "resume", **given).todo == "migrate"


def test_another_playbook_goes_on_with_a_note():
    plan = planned(HAD)
    assert plan.todo == "migrate" and any(f"lacks: {JOIN} (/join.yml)" in note for note in plan.notes)


def test_the_hooks_of_a_finished_run_are_not_asked_for():
    plan = planned(HAD, "resume", (*SERVING[1:], "timelock down seen"), ENDED)
    assert (plan.todo, plan.next["do"]) == ("start", RESUME)


@pytest.mark.parametrize(
    ("paths", "option"),
    [
        (HAD[JOIN], f" -e {JOIN}=/join.yml"),
        (dict.fromkeys(NAMES, "/my tasks.yml"), f""" -e '{{"{JOIN}": "/my tasks.yml"}}'"""),
        (dict.fromkeys(NAMES, "{{ lookup('pipe', 'id') }}"), ""),
        ({NAMES[0]: "/join.yml"}, ""),
    ],
)
def test_the_next_command_names_a_file_on_record_if_that_is_a_plain_path_of_every_node(paths, option):
    assert planned({JOIN: paths}).next["do"] == RESUME + option


def test_the_commands_after_an_interruption_give_a_playbooks_hook_to_its_service_alone():
    own = planned(HAD, task_files={JOIN: "/join.yml"}, set_by_playbook=[JOIN])._replace(limit="orders")
    assert [one.do for one in list_commands_after_interruption([own, ServicePlan(limit="users")], "migrate.yml")] == [
        f"resume.yml --limit orders -e {JOIN}=/join.yml",
        f"abort.yml --limit orders -e {JOIN}=/join.yml",
        "resume.yml --limit users",
        "abort.yml --limit users",
    ]
