# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Formats the plan of a fleet as the lines that a run prints."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence

from ...playbook_command import Limit, PlaybookCommand
from ...printable import printable
from ..action_plan import MIGRATE, REFUSED, RUN_ACTIONS
from ..grouping import group_by_key
from ..next_command import list_confirming_options
from ..nodes import FleetNode
from ..service_plan import FleetPlan, PlanResult, RunPlan, ServicePlan, parse_service_plans
from .stops import describe_stops
from .table import format_plan_table, list_services_with_other_clients


def format_fleet_plan_table(plan: FleetPlan, is_resume_or_abort: bool = False) -> list[str]:
    """Return the lines of the plan's table; if the whole fleet is refused, no service is shown as moving."""
    if not plan["refusals"]:
        return list(plan["table"])
    services = parse_service_plans(plan["services"])
    services.update(
        {name: service._replace(todo=REFUSED) for name, service in services.items() if service.todo in RUN_ACTIONS}
    )
    rows = len(services) + 1
    return [*map(printable, format_plan_table(services, is_resume_or_abort)[:rows]), *plan["table"][rows:]]


def format_hook_warnings(nodes: Sequence[FleetNode], services: Mapping[str, PlanResult]) -> list[str]:
    """Return a warning for each hook task that may fail on nodes of the ``services`` that the run would change."""
    moving = {name for name, plan in parse_service_plans(services).items() if plan.todo in RUN_ACTIONS}
    snapshots = {node["name"]: node["look"] or {} for node in nodes if node["service"] in moving}
    nodes_by_warning = group_by_key(
        (warning, name) for name, snapshot in snapshots.items() for warning in snapshot.get("hook_warnings", [])
    )
    return [
        printable(f"Warning: a hook may fail on {', '.join(names)}: {warning}.")
        for warning, names in nodes_by_warning.items()
    ]


def format_plan_lines(
    plan: RunPlan,
    *,
    at_once: int,
    widest: int,
    forks: int,
    validate_certs: bool,
    is_applied: bool,
    with_diff: bool,
    to_type: Callable[[PlaybookCommand, str], list[str]],
) -> list[str]:
    """Return all lines that a run prints for its plan: the table, the expected outages, warnings and diffs.

    ``at_once`` is the number of services that move side by side, and ``widest`` the number of nodes in the largest
    wave. ``is_applied`` is whether this run goes on to do what it shows.
    """
    lines, services = list(plan["table"]), parse_service_plans(plan["services"])
    if at_once > 1:
        lines.append(f"The services move independently of each other, {at_once} at a time.")
    if not plan["refused"]:
        lines += describe_stops(services, plan["expected"]["outage_seconds"])
    lines += [*plan["expected"]["lines"], *plan["rehearsal_lines"]]
    if widest > forks:
        lines.append(
            f"The largest wave has {widest} nodes, and Ansible has {forks} forks. The nodes still stop and start"
            f" together, but hooks run on only {forks} nodes at a time."
        )
    unverified = [] if validate_certs else ["TimeLock"]
    unverified += [f"the store of {name}" for name, service in services.items() if service.trust == "off"]
    if unverified:
        lines.append(
            f"Warning: certificates are not verified of {', '.join(unverified)} (timelock_validate_certs, or"
            " a store's validate_certs, is off). The run trusts any server that answers at that address."
        )
    if not (is_applied or plan["refused"]) and (moving := [one for one in services.values() if one.todo == MIGRATE]):
        lines += _format_next_commands(moving, bool(list_services_with_other_clients(services)), to_type)
    if with_diff:
        lines += plan["diff_lines"]
    if plan["left_out"]:
        lines += [f"{', '.join(plan['left_out'])} left out:", *plan["reasons"]]
    elif not plan["refused"]:
        lines += plan["reasons"]
    return lines


def _format_next_commands(
    moving: Sequence[ServicePlan], has_other_clients: bool, to_type: Callable[[PlaybookCommand, str], list[str]]
) -> list[str]:
    """Return what to type to migrate the ``moving`` services, after a rehearsal of those that have had none."""
    playbook = "repair.yml" if any(service.repairing for service in moving) else "migrate.yml"
    migration = _build_command(playbook, moving)
    unrehearsed = _list_services_to_rehearse(moving)
    if not unrehearsed:
        return to_type(migration, "When the other clients have left" if has_other_clients else "To migrate")
    rehearsal = _build_command("rehearse.yml", unrehearsed)
    if len(unrehearsed) < len(moving):
        rehearsal = rehearsal.with_options(Limit.of_hosts(service.limit for service in unrehearsed))
    purpose = "To rehearse when the other clients have left" if has_other_clients else "To rehearse first"
    return [*to_type(rehearsal, purpose), *to_type(migration, "Then, to migrate")]


def _list_services_to_rehearse(moving: Sequence[ServicePlan]) -> list[ServicePlan]:
    """Return those of the ``moving`` services that were never rehearsed.

    There are none if a migration has begun: it is too late for that service, which must not wait for the others.
    """
    if any(service.resuming or service.repairing or service.in_place or not service.live for service in moving):
        return []
    return [service for service in moving if not service.rehearsed]


def _build_command(playbook: str, moving: Sequence[ServicePlan]) -> PlaybookCommand:
    """Return the call of ``playbook`` with the options that the plan of the ``moving`` services needs."""
    confirmed = [name for service in moving for name in service.confirmations]
    command = PlaybookCommand(playbook).with_options(*list_confirming_options(confirmed))
    # An option holds for all services, so it can name only the task files that they share.
    task_files, *others = {service.task_file_options for service in moving}
    return command if others else command.with_options(*task_files)
