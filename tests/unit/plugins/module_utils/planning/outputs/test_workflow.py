# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which jobs a plan becomes, and what holds them to it."""

from __future__ import annotations

import json

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.checks.workflow_job import (
    check_awx_workflow_job,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs import workflow
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.document import FORMAT
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.plugins.module_utils.report.handover_report import with_earlier

SETTINGS = {
    "organization": "Ops", "job_template": "Migrate", "plan_path": "/plan.json", "canary": [], "group_size": 2,
    "jobs_at_once": "2",
}  # fmt: skip
FIT = {"ask_limit_on_launch": True, "ask_variables_on_launch": True, "job_slice_count": 1, "allow_simultaneous": True}
JOB = {"plan": "one", "services": ["a", "b"]}


def plan(moving="abcdef", **others):
    todos = {**others, **dict.fromkeys(moving, "migrate")}
    services = {name: {"todo": todo, "nodes": [f"{name}-1", f"{name}-2"]} for name, todo in todos.items()}
    return {"format": FORMAT, "kind": "plan", "run_id": "one", "refused": False, "services": services}


def test_each_service_that_moves_is_in_one_job_and_the_canary_comes_first(snapshot):
    canary, approval, *groups = workflow.build_awx_workflow(
        plan(x="nothing", y="refused"), {**SETTINGS, "canary": "c"}
    )["lines"]
    assert [canary, *groups] == ["1. canary: c", "3. group-1: a, b", "3. group-2: d, e", "4. group-3: f"]
    assert approval == snapshot


@pytest.mark.parametrize(("moving", "nodes"), [("", []), ("a", ["canary"])])
def test_nobody_is_asked_to_approve_nothing(moving, nodes):
    assert [node["identifier"] for node in workflow.build_awx_workflow(plan(moving), SETTINGS)["nodes"]] == nodes


@pytest.mark.parametrize(("name", "value"), [("canary", ["x"]), ("group_size", 0), ("jobs_at_once", "many")])
def test_a_wrong_setting_is_named(name, value):
    with pytest.raises(Refusal, match=f"inventory-vars-invalid: timelock_workflow_{name} "):
        workflow.build_awx_workflow(plan(x="nothing"), {**SETTINGS, name: value})


@pytest.mark.parametrize("content", [None, [], {**plan(), "kind": "status"}, {**plan(), "refused": True}])
def test_only_a_plan_that_can_be_applied_becomes_a_workflow(tmp_path, content):
    if content is not None:
        (tmp_path / "plan.json").write_text(json.dumps(content))
    with pytest.raises(Refusal, match="plan-stale: .*plan.json"):
        workflow.read_plan_file(str(tmp_path / "plan.json"))


@pytest.mark.parametrize(
    ("found", "words"),
    [
        ({"templates": []}, "Ops .*Migrate"),
        ({"templates": [{**FIT, "job_slice_count": 3}]}, "job_slice_count: 3.*job_slice_count: 1"),
        *(({"templates": [{**FIT, key: False}]}, f"{key}: true") for key in FIT if FIT[key] is True),
        ({"workflows": [{"name": "Deploy", "description": ""}]}, "Deploy"),
    ],
)
def test_an_unfit_job_template_and_the_workflow_of_somebody_else_are_refused(found, words):
    with pytest.raises(Refusal, match=words):
        workflow.require_usable_awx_setup({"templates": [FIT], "workflows": [], **found}, SETTINGS)


@pytest.mark.parametrize(
    "edit",
    [
        {"limit": "all"}, {"extra_data": {}}, {"success_nodes": [1]}, {"always_nodes": [1]}, {"failure_nodes": [1]},
        {"all_parents_must_converge": True}, {"summary_fields": {}}, {"identifier": "other"},
    ],
)  # fmt: skip
def test_a_node_that_was_edited_is_noticed(edit):
    (node,) = workflow.build_awx_workflow(plan("a"), SETTINGS)["nodes"]
    listed = {**node, "id": 1, "summary_fields": node, "success_nodes": [], "failure_nodes": [], "always_nodes": []}
    assert workflow.is_awx_workflow_up_to_date([node], {"nodes": [listed]})
    assert not workflow.is_awx_workflow_up_to_date([node], {"nodes": [{**listed, **edit}]})


@pytest.mark.parametrize(
    ("job", "kept", "services"),
    [
        (JOB, {**plan(), "run_id": "two"}, "ab"),
        (JOB, None, "ab"),
        (JOB, plan(), "abc"),
        (JOB, plan(), "a"),
        ("unfinished", plan(), "ab"),
    ],
)
def test_a_job_is_refused_that_is_not_as_its_workflow_was_made(job, kept, services, snapshot):
    assert check_awx_workflow_job(job, kept, list(services)).found == snapshot


def test_a_job_as_it_was_made_passes_and_so_does_a_run_of_no_workflow():
    assert check_awx_workflow_job(JOB, plan(), ["b", "a"]) is None
    assert check_awx_workflow_job(JOB, {"run_id": "the job's own"}, ["a"]) is None
    assert check_awx_workflow_job(None, plan(), ["c"]) is None


def test_each_job_hands_on_how_the_services_before_it_ended():
    told = "somebody's own variable"
    for services in ({"a": "migrated", "c": "failed"}, {"b": "migrated"}, {"c": "migrated"}):
        ends = {name: {"outcome": outcome, "ts": None} for name, outcome in services.items()}
        told = with_earlier({"format": FORMAT, "services": ends}, told)
    end = {"outcome": "migrated", "ts": None}
    assert (told["earlier"], told["services"]) == ({"a": end, "b": end}, {"c": end})
