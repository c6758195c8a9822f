# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The plan's sentence on which nodes a run will stop, and for about how long."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from enum import Enum, auto

from ...printable import printable
from ..course import MOVES
from ..grouping import abbreviate_names, grouped
from ..service_plan import ServicePlan
from .downtime import format_duration


class _Stop(Enum):
    """What a run does to those nodes of a service that serve."""

    ALL = auto()
    SOME = auto()
    IN_TURNS = auto()
    NONE = auto()


def describe_stops(services: Mapping[str, ServicePlan], outage_seconds: Mapping[str, float]) -> list[str]:
    """Return a sentence for each service that the run moves, longest outage first. Similar services share one."""
    moving = [plan for plan in services.values() if plan.todo in MOVES]
    moving.sort(key=lambda plan: -outage_seconds.get(plan.service, 0))
    alike = grouped((_classify(plan, outage_seconds.get(plan.service)), plan) for plan in moving)
    return [printable(_describe(stop, duration, plans)) for (stop, duration), plans in alike.items()]


def _serving_to_stop(plan: ServicePlan) -> list[str]:
    """Return the nodes that serve now, and that the run stops."""
    nodes = [node for turn in plan.turns for node in turn] or plan.nodes_to_stop
    return [node for node in nodes if plan.up.get(node)]


def _classify(plan: ServicePlan, seconds: float | None) -> tuple[_Stop, str | None]:
    """Return the kind of the stop, and the length of the outage if there is one and that is known."""
    stopping = _serving_to_stop(plan)
    if not stopping:
        return _Stop.NONE, None
    if plan.turns and len(plan.nodes) > 1:
        return _Stop.IN_TURNS, None
    if any(is_up and node not in stopping for node, is_up in plan.up.items()):
        return _Stop.SOME, None
    return _Stop.ALL, None if seconds is None else format_duration(seconds)


def _describe(stop: _Stop, duration: str | None, plans: Sequence[ServicePlan]) -> str:
    names = ", ".join(plan.service for plan in plans)
    if stop is _Stop.NONE:
        return f"No node of {names} that serves will stop."
    if stop is _Stop.IN_TURNS:
        return f"Nodes of {names} will restart one at a time."
    if stop is _Stop.SOME:
        nodes = abbreviate_names([node for plan in plans for node in _serving_to_stop(plan)])
        return f"Of the nodes of {names} that serve, only {nodes} will stop."
    down = f"will be down for {f'about {duration}' if duration else 'a time that is not known yet'}"
    if len(plans) > 1:
        return f"All nodes of {names} will stop, and each service {down}."
    return f"{_name_all_nodes(plans[0])} will stop, and the service {down}."


def _name_all_nodes(plan: ServicePlan) -> str:
    """Return the subject of the sentence. A workload of Kubernetes counts as one node, so one is not counted."""
    count = len(plan.nodes)
    return f"All {count} nodes of {plan.service}" if count > 1 else f"All of {plan.service}"
