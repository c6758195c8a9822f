# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Formats the plan's sentences on which nodes a run will stop, and for about how long."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from enum import Enum, auto

from ...printable import printable
from ..action_plan import RUN_ACTIONS
from ..grouping import abbreviate_names, group_by_key
from ..service_plan import ServicePlan
from .downtime import format_duration


class _WhichNodesStop(Enum):
    """Which of a service's serving nodes a run stops: all, some, one at a time, or none."""

    ALL = auto()
    SOME = auto()
    IN_TURNS = auto()
    NONE = auto()


def describe_stops(services: Mapping[str, ServicePlan], outage_seconds: Mapping[str, float]) -> list[str]:
    """Return sentences on which nodes of each service the run will stop, and for how long.

    The longest outage comes first. Similar services share a sentence.
    """
    moving = [plan for plan in services.values() if plan.todo in RUN_ACTIONS]
    moving.sort(key=lambda plan: -outage_seconds.get(plan.service, 0))
    alike = group_by_key((_classify_stop(plan, outage_seconds.get(plan.service)), plan) for plan in moving)
    return [printable(_describe_stop(stop, duration, plans)) for (stop, duration), plans in alike.items()]


def _list_serving_nodes_to_stop(plan: ServicePlan) -> list[str]:
    """Return the nodes that serve now, and that the run stops."""
    nodes = [node for turn in plan.turns for node in turn] or plan.nodes_to_stop
    return [node for node in nodes if plan.up.get(node)]


def _classify_stop(plan: ServicePlan, seconds: float | None) -> tuple[_WhichNodesStop, str | None]:
    """Return which of a service's nodes a run stops (all, some, one at a time, none), and the outage's length."""
    stopping = _list_serving_nodes_to_stop(plan)
    if not stopping:
        return _WhichNodesStop.NONE, None
    if plan.turns and len(plan.nodes) > 1:
        return _WhichNodesStop.IN_TURNS, None
    if any(is_up and node not in stopping for node, is_up in plan.up.items()):
        return _WhichNodesStop.SOME, None
    return _WhichNodesStop.ALL, None if seconds is None else format_duration(seconds)


def _describe_stop(stop: _WhichNodesStop, duration: str | None, plans: Sequence[ServicePlan]) -> str:
    names = ", ".join(plan.service for plan in plans)
    if stop is _WhichNodesStop.NONE:
        return f"No node of {names} that serves will stop."
    if stop is _WhichNodesStop.IN_TURNS:
        return f"Nodes of {names} will restart one at a time."
    if stop is _WhichNodesStop.SOME:
        nodes = abbreviate_names([node for plan in plans for node in _list_serving_nodes_to_stop(plan)])
        return f"Of the nodes of {names} that serve, only {nodes} will stop."
    down = f"will be down for {f'about {duration}' if duration else 'a time that is not known yet'}"
    if len(plans) > 1:
        return f"All nodes of {names} will stop, and each service {down}."
    return f"{_format_all_nodes_phrase(plans[0])} will stop, and the service {down}."


def _format_all_nodes_phrase(plan: ServicePlan) -> str:
    """Return a phrase such as "All 3 nodes of orders", to begin a sentence.

    A Kubernetes workload counts as one node, so a count of one is left out.
    """
    count = len(plan.nodes)
    return f"All {count} nodes of {plan.service}" if count > 1 else f"All of {plan.service}"
