# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The plan of a fleet as a run prints it."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence

from ...printable import printable
from ..course import MIGRATE, MOVES, REFUSED
from ..grouping import grouped
from ..nodes import FleetNode
from ..service_plan import FleetPlan, PlanResult, RunPlan, service_plans
from .stops import describe_stops
from .table import table


def shown_table(plan: FleetPlan, is_way_out: bool = False) -> list[str]:
    """The plan's table. If the fleet as a whole is refused, no service would move."""
    if not plan["refusals"]:
        return list(plan["table"])
    services = service_plans(plan["services"])
    services.update({name: one._replace(todo=REFUSED) for name, one in services.items() if one.todo in MOVES})
    rows = len(services) + 1
    return [*map(printable, table(services, is_way_out)[:rows]), *plan["table"][rows:]]


def hook_warnings(nodes: Sequence[FleetNode], services: Mapping[str, PlanResult]) -> list[str]:
    """A line for each task of a hook that may fail, on the nodes of the ``services`` that would move."""
    moving = {name for name, plan in service_plans(services).items() if plan.todo in MOVES}
    looks = {node["name"]: node["look"] or {} for node in nodes if node["service"] in moving}
    where = grouped((warning, name) for name, look in looks.items() for warning in look.get("hook_warnings", []))
    return [printable(f"Warning: a hook may fail on {', '.join(names)}: {one}.") for one, names in where.items()]


def plan_lines(
    plan: RunPlan,
    *,
    at_once: int,
    widest: int,
    forks: int,
    validate_certs: bool,
    is_applied: bool,
    with_diff: bool,
    to_type: Callable[[str, str], list[str]],
) -> list[str]:
    """``at_once`` and ``widest`` are as in ``waves``. ``is_applied``: whether this run goes on to do what it shows."""
    lines, services = list(plan["table"]), service_plans(plan["services"])
    if at_once > 1:
        lines.append(f"Each service goes through its steps by itself, {at_once} at a time.")
    if not plan["refused"]:
        lines += describe_stops(services, plan["expected"]["outage_seconds"])
    lines += [*plan["expected"]["lines"], *plan["rehearsal_lines"]]
    if widest > forks:
        lines.append(
            f"The largest wave has {widest} nodes, and Ansible has {forks} forks. So all nodes are told to stop or"
            f" start before any is waited for. Hooks run on {forks} nodes at a time."
        )
    unverified = [] if validate_certs else ["TimeLock"]
    unverified += [f"the store of {name}" for name, service in services.items() if service.trust == "off"]
    if unverified:
        lines.append(
            f"Warning: certificates are not verified of {', '.join(unverified)} (timelock_validate_certs, and"
            " validate_certs of a store): whoever answers there is believed."
        )
    task_files = {service.task_file_options for service in services.values() if service.todo == MIGRATE}
    if not (is_applied or plan["refused"]) and task_files:
        lines += to_type(f"migrate.yml{task_files.pop() if len(task_files) == 1 else ''}", "To migrate")
    if with_diff:
        lines += plan["diff_lines"]
    if plan["left_out"]:
        lines += [f"{', '.join(plan['left_out'])} left out:", *plan["reasons"]]
    elif not plan["refused"]:
        lines += plan["reasons"]
    return lines
