# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Turns a saved plan into an AWX workflow, with a job for each group of services; each job must match the plan."""

from __future__ import annotations

import itertools
import json
import os
from collections.abc import Mapping
from typing import Any, TypedDict

from ...refusal import Refusal
from ...typed_values import is_count, to_number
from ..action_plan import MIGRATE
from ..checks.workflow_job import JOB_VARIABLE
from ..confirmation import parse_node_names
from ..plan_file import SavedPlan, parse_plan, require_readable_plan_file
from ..service_plan import ServicePlan, parse_service_plans
from ..waves import rounds_without_shared_files
from .document import FORMAT, PLAN

_APPROVAL_NODE_ID = "approval"

DESCRIPTION = "Made by atlasdb.timelock.awx_workflow, which replaces its nodes."

_COMPARED_NODE_FIELDS = ("limit", "extra_data", "all_parents_must_converge", "failure_nodes", "always_nodes")


WorkflowSettings = Mapping[str, Any]
"""The options of the role timelock_workflow, by their names without the role's prefix."""
AwxObject = Mapping[str, Any]
"""A dictionary that the awx.awx modules take, or that the AWX API returns."""


class AwxWorkflowDefinition(TypedDict):
    """An AWX workflow's ``description`` and ``nodes``, and ``lines`` that summarize the nodes for the operator.

    The first two are as awx.awx.workflow_job_template takes them.
    """

    description: str
    nodes: list[AwxObject]
    lines: list[str]


def read_plan_file(path: str) -> SavedPlan:
    """Return the saved plan in the file ``path``; raise Refusal ``plan-stale`` if it has none that can be applied."""
    do = "Make a plan that refuses nothing, with the same timelock_plan_file."
    if os.path.exists(path):
        require_readable_plan_file(path)
    try:
        with open(path, encoding="utf-8") as file:
            plan = parse_plan(file.read(), f"The file {path}")
    except (OSError, ValueError) as error:
        raise Refusal("plan-stale", f"The file {path} cannot be read: {error}.", do) from None
    if (plan.get("format"), plan.get("kind")) != (FORMAT, PLAN):
        raise Refusal("plan-stale", f"The file {path} contains no plan.", do)
    if plan["refused"]:
        raise Refusal("plan-stale", f"The plan in {path} is refused.", do)
    return plan


def build_awx_workflow(plan: SavedPlan, settings: WorkflowSettings) -> AwxWorkflowDefinition:
    """Build the AWX workflow for a ``plan``: a canary job, an approval, and then rounds of parallel jobs.

    A round begins when the whole round before it has succeeded. Raises Refusal ``inventory-vars-invalid``.

    AWX's convergence weighs only parents that succeeded or failed, and not one that was cancelled or ended in error. So
    a node with one parent does without it. A job with several sees by itself that all have ended well. It follows the
    approval too, or it would be neither run nor given up if none of them has, and the workflow would never end.
    """
    size, at_once = _read_positive_int(settings, "group_size"), _read_positive_int(settings, "jobs_at_once")
    services = parse_service_plans(plan["services"])
    moving = [name for name, service in services.items() if service.todo == MIGRATE]
    canaries = _choose_canary_services(settings["canary"], moving)
    rest = [name for name in moving if name not in canaries]
    rounds = [[_build_job_node("canary", canaries, plan, settings)]] if canaries else []
    if rest:
        question = {"type": "workflow_approval", "name": f"The canary is on TimeLock. Move {len(rest)} more?"}
        rounds.append([{"identifier": _APPROVAL_NODE_ID, "unified_job_template": question}])
    numbers = itertools.count(1)
    for names in rounds_without_shared_files({name: services[name] for name in rest}, [size * at_once]):
        rounds.append(
            [
                _build_job_node(f"group-{next(numbers)}", names[start : start + size], plan, settings)
                for start in range(0, len(names), size)
            ]
        )
    nodes: list[AwxObject] = []
    lines = []
    converging = [node for before, current in zip(rounds, rounds[1:]) if len(before) > 1 for node in current]
    for number, (before, current, following) in enumerate(zip([[], *rounds], rounds, [*rounds[1:], []]), 1):
        children = [*following, *(converging if current[0]["identifier"] == _APPROVAL_NODE_ID else [])]
        related = {"success_nodes": [{"identifier": node["identifier"]} for node in children]}
        nodes += [{**_make_node_wait_for_parents(before, node), "related": related} for node in current]
        lines += [f"{number}. {node['identifier']}: {_describe_awx_workflow_node(node)}" for node in current]
    return {"description": DESCRIPTION, "nodes": nodes, "lines": lines or ["The plan moves no service."]}


def _make_node_wait_for_parents(parents: list[AwxObject], node: AwxObject) -> AwxObject:
    if len(parents) < 2:
        return {**node, "all_parents_must_converge": False}
    job = {**node["extra_data"][JOB_VARIABLE], "after": [parent["identifier"] for parent in parents]}
    return {**node, "all_parents_must_converge": True, "extra_data": {**node["extra_data"], JOB_VARIABLE: job}}


def _choose_canary_services(option: object, moving: list[str]) -> list[str]:
    """Return the services to migrate first: those that the canary option names, or else the plan's first service.

    With -e the names may come as comma-separated text.
    """
    named = set(parse_node_names(option)) - {""}
    if unknown := sorted(named.difference(moving)):
        found = f"timelock_workflow_canary names {', '.join(unknown)}, which the plan does not move."
        raise Refusal("inventory-vars-invalid", found, "Name only services of the plan in timelock_workflow_canary.")
    return sorted(named) or moving[:1]


def _read_positive_int(settings: WorkflowSettings, name: str) -> int:
    number = to_number(settings[name])
    if not is_count(number):
        raise Refusal("inventory-vars-invalid", f"timelock_workflow_{name} is {number}, but must be 1 or more.")
    return int(number)


def _build_job_node(identifier: str, services: list[str], plan: SavedPlan, settings: WorkflowSettings) -> AwxObject:
    template = {"name": settings["job_template"], "organization": {"name": settings["organization"]}}
    job = {"plan": plan["run_id"], "services": services, "name": identifier}
    return {
        "identifier": identifier,
        "unified_job_template": {"type": "job_template", **template},
        "limit": ",".join(node for name in services for node in ServicePlan.from_result(plan["services"][name]).nodes),
        "extra_data": {"timelock_plan_file": settings["plan_path"], JOB_VARIABLE: job},
    }


def _describe_awx_workflow_node(node: AwxObject) -> str:
    return (
        ", ".join(node["extra_data"][JOB_VARIABLE]["services"])
        if "limit" in node
        else node["unified_job_template"]["name"]
    )


def require_usable_awx_setup(found: AwxObject, settings: WorkflowSettings) -> None:
    """Refuse unless AWX has a job template that can run the jobs, and any workflow of the same name is ours.

    ``found`` has the controller's ``templates`` and ``workflows`` with the configured names. Raises Refusal
    ``inventory-vars-invalid``.
    """
    name = settings["job_template"]
    if not found["templates"]:
        missing = f"The organization {settings['organization']} has no job template {name}."
        raise Refusal("inventory-vars-invalid", missing, "Set timelock_workflow_job_template to one that migrates.")
    template = found["templates"][0]
    needed = {"ask_limit_on_launch": True, "ask_variables_on_launch": True, "job_slice_count": 1}
    if _read_positive_int(settings, "jobs_at_once") > 1:
        needed["allow_simultaneous"] = True
    if wrong := [key for key, value in needed.items() if template[key] != value]:
        has, wants = (", ".join(f"{key}: {json.dumps(values[key])}" for key in wrong) for values in (template, needed))
        raise Refusal("inventory-vars-invalid", f"The job template {name} has {has}.", f"In AWX, set {wants}.")
    for other in found["workflows"]:
        if other["description"] != DESCRIPTION:
            taken = f"The workflow {other['name']} is somebody else's: its description is '{other['description']}'."
            raise Refusal("inventory-vars-invalid", taken, "Choose another timelock_workflow_name.")


def is_awx_workflow_up_to_date(nodes: list[AwxObject], found: AwxObject) -> bool:
    """Return whether the workflow ``found`` in AWX has exactly these ``nodes``, with the same links."""
    names = {node["id"]: node["identifier"] for node in found["nodes"]}
    wanted = {node["identifier"]: node for node in nodes}

    def is_same_node(actual: AwxObject, desired: AwxObject) -> bool:
        return (
            actual["summary_fields"].get("unified_job_template", {}).get("name")
            == desired["unified_job_template"]["name"]
            and all((actual[key] or None) == (desired.get(key) or None) for key in _COMPARED_NODE_FIELDS)
            and set(map(names.get, actual["success_nodes"]))
            == {child["identifier"] for child in desired["related"]["success_nodes"]}
        )

    return set(names.values()) == set(wanted) and all(
        is_same_node(actual, wanted[actual["identifier"]]) for actual in found["nodes"]
    )
