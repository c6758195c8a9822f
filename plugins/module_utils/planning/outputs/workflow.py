# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A plan as a workflow of an automation controller (AWX): a job for each group of services, each held to the plan."""

from __future__ import annotations

import itertools
import json
import os
from typing import Any, Mapping, TypedDict

from ...refusal import Refusal
from ..checks.workflow_job import JOB
from ..course import MIGRATE
from ..plan_file import KeptPlan, parse_plan, require_readable
from ..service_plan import ServicePlan, service_plans
from ..waves import rounds_without_shared_files
from .document import FORMAT, PLAN

_APPROVAL = "approval"

DESCRIPTION = "Made by atlasdb.timelock.awx_workflow, which replaces its nodes."

_COMPARED = ("limit", "extra_data", "all_parents_must_converge", "failure_nodes", "always_nodes")


Settings = Mapping[str, Any]
"""The options of the role timelock_workflow, without its prefix."""
AwxObject = Mapping[str, Any]
"""What awx.awx takes, or the controller's API returns."""


class Workflow(TypedDict):
    """The ``description`` and ``nodes`` as awx.awx.workflow_job_template takes them, and ``lines`` on those nodes."""

    description: str
    nodes: list[AwxObject]
    lines: list[str]


def read_plan(path: str) -> KeptPlan:
    """The plan in the file ``path``. Raises Refusal ``plan-stale`` where it has none that can be applied."""
    do = "Make a plan that refuses nothing, with the same timelock_plan_file."
    if os.path.exists(path):
        require_readable(path)
    try:
        with open(path, encoding="utf-8") as file:
            plan = parse_plan(file.read(), f"The file {path}")
    except (OSError, ValueError) as error:
        raise Refusal("plan-stale", f"The file {path} cannot be read: {error}.", do) from None
    if (plan.get("format"), plan.get("kind")) != (FORMAT, PLAN):
        raise Refusal("plan-stale", f"The file {path} holds no plan.", do)
    if plan["refused"]:
        raise Refusal("plan-stale", f"The plan in {path} is refused.", do)
    return plan


def workflow(plan: KeptPlan, settings: Settings) -> Workflow:
    """A round of nodes begins when the whole round before it has succeeded. Raises Refusal ``inventory-vars-invalid``.

    AWX's convergence weighs only parents that succeeded or failed, and not one that was cancelled or ended in error.
    So a node with one parent does without it. A job with several sees by itself that all have ended well. It follows
    the approval too, or it would be neither run nor given up if none of them has, and the workflow would never end.
    """
    size, at_once = _count(settings, "group_size"), _count(settings, "jobs_at_once")
    services = service_plans(plan["services"])
    moving = [name for name, service in services.items() if service.todo == MIGRATE]
    first = _canary(settings["canary"], moving)
    rest = [name for name in moving if name not in first]
    rounds = [[_job("canary", first, plan, settings)]] if first else []
    if rest:
        question = {"type": "workflow_approval", "name": f"The canary is on TimeLock. Move {len(rest)} more?"}
        rounds.append([{"identifier": _APPROVAL, "unified_job_template": question}])
    numbers = itertools.count(1)
    for names in rounds_without_shared_files({name: services[name] for name in rest}, [size * at_once]):
        rounds.append([_job(f"group-{next(numbers)}", group, plan, settings) for group in _cut(names, size)])
    nodes: list[AwxObject] = []
    lines = []
    converging = [node for before, now in zip(rounds, rounds[1:]) if len(before) > 1 for node in now]
    for number, (before, now, then) in enumerate(zip([[], *rounds], rounds, [*rounds[1:], []]), 1):
        children = [*then, *(converging if now[0]["identifier"] == _APPROVAL else [])]
        related = {"success_nodes": [{"identifier": node["identifier"]} for node in children]}
        nodes += [{**_following(before, node), "related": related} for node in now]
        lines += [f"{number}. {node['identifier']}: {_describe(node)}" for node in now]
    return {"description": DESCRIPTION, "nodes": nodes, "lines": lines or ["The plan moves no service."]}


def _following(parents: list[AwxObject], node: AwxObject) -> AwxObject:
    if len(parents) < 2:
        return {**node, "all_parents_must_converge": False}
    job = {**node["extra_data"][JOB], "after": [parent["identifier"] for parent in parents]}
    return {**node, "all_parents_must_converge": True, "extra_data": {**node["extra_data"], JOB: job}}


def _canary(said: object, moving: list[str]) -> list[str]:
    """The named canary services, or else the first service. With -e the names may come as comma-separated text."""
    named = {str(name).strip() for name in (said if isinstance(said, list) else str(said or "").split(","))} - {""}
    if unknown := sorted(named.difference(moving)):
        found = f"timelock_workflow_canary names {', '.join(unknown)}, which the plan does not move."
        raise Refusal("inventory-vars-invalid", found, "Name only services of the plan in timelock_workflow_canary.")
    return sorted(named) or moving[:1]


def _count(settings: Settings, name: str) -> int:
    said = str(settings[name])
    if not said.isdecimal() or int(said) < 1:
        raise Refusal("inventory-vars-invalid", f"timelock_workflow_{name} is {said}, and not a number from 1 up.")
    return int(said)


def _cut(things: list[str], size: int) -> list[list[str]]:
    return [things[start : start + size] for start in range(0, len(things), size)]


def _job(identifier: str, services: list[str], plan: KeptPlan, settings: Settings) -> AwxObject:
    template = {"name": settings["job_template"], "organization": {"name": settings["organization"]}}
    job = {"plan": plan["run_id"], "services": services, "name": identifier}
    return {
        "identifier": identifier,
        "unified_job_template": {"type": "job_template", **template},
        "limit": ",".join(node for name in services for node in ServicePlan.of(plan["services"][name]).nodes),
        "extra_data": {"timelock_plan_file": settings["plan_path"], JOB: job},
    }


def _describe(node: AwxObject) -> str:
    return ", ".join(node["extra_data"][JOB]["services"]) if "limit" in node else node["unified_job_template"]["name"]


def require_usable(found: AwxObject, settings: Settings) -> None:
    """Raise Refusal ``inventory-vars-invalid`` unless the controller's ``templates`` of that name can run the jobs, and
    its ``workflows`` of that name may be replaced."""
    name = settings["job_template"]
    if not found["templates"]:
        missing = f"The organization {settings['organization']} has no job template {name}."
        raise Refusal("inventory-vars-invalid", missing, "Name a job template that runs the migration.")
    template = found["templates"][0]
    needed = {"ask_limit_on_launch": True, "ask_variables_on_launch": True, "job_slice_count": 1}
    if _count(settings, "jobs_at_once") > 1:
        needed["allow_simultaneous"] = True
    if wrong := [key for key, value in needed.items() if template[key] != value]:
        has, wants = (", ".join(f"{key}: {json.dumps(of[key])}" for key in wrong) for of in (template, needed))
        raise Refusal("inventory-vars-invalid", f"The job template {name} has {has}.", f"Give it {wants}.")
    for other in found["workflows"]:
        if other["description"] != DESCRIPTION:
            taken = f"The workflow {other['name']} is somebody else's: its description is '{other['description']}'."
            raise Refusal("inventory-vars-invalid", taken, "Choose another timelock_workflow_name.")


def matches_workflow(nodes: list[AwxObject], found: AwxObject) -> bool:
    """Whether the workflow ``found`` on the controller has exactly these ``nodes``, with the same links."""
    names = {node["id"]: node["identifier"] for node in found["nodes"]}
    wanted = {node["identifier"]: node for node in nodes}

    def same(has: AwxObject, wants: AwxObject) -> bool:
        return (
            has["summary_fields"].get("unified_job_template", {}).get("name") == wants["unified_job_template"]["name"]
            and all((has[key] or None) == (wants.get(key) or None) for key in _COMPARED)
            and set(map(names.get, has["success_nodes"]))
            == {then["identifier"] for then in wants["related"]["success_nodes"]}
        )

    return set(names.values()) == set(wanted) and all(same(has, wanted[has["identifier"]]) for has in found["nodes"])
