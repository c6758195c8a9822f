# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Formats the plan's sentences on which nodes a run will stop, and for about how long."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from ... import sentences
from ...printable import printable
from ..action_plan import MIGRATE, RENAME, RESTORE_NODES, ROLL_BACK, RUN_ACTIONS
from ..grouping import abbreviate_names, group_by_key
from ..service_plan import ServicePlan
from .downtime import format_duration


def describe_stops(services: Mapping[str, ServicePlan], outage_seconds: Mapping[str, float]) -> list[str]:
    """Return sentences on which nodes of each service the run will stop, and for how long.

    The longest outage comes first. Similar services share a sentence.
    """
    moving = [plan for plan in services.values() if plan.todo in RUN_ACTIONS]
    moving.sort(key=lambda plan: -outage_seconds.get(plan.service, 0))
    alike = group_by_key((_choose_sentence(plan, outage_seconds.get(plan.service)), plan) for plan in moving)
    return [printable(_describe_stop(sentence, plans)) for sentence, plans in alike.items()]


def describe_effect(plan: ServicePlan) -> str:
    """Return what the run of a ``plan`` does and which serving nodes it stops, as words that follow "to"."""
    goals = {
        MIGRATE: "migrate the service",
        ROLL_BACK: "roll back to embedded timestamps",
        RENAME: f"move the service to the namespace {plan.namespace}",
        RESTORE_NODES: "undo the run and restore the nodes' previous files",
    }
    goal, stopping = goals.get(plan.todo, "start the nodes that can serve"), _list_serving_nodes_to_stop(plan)
    # A restore stops no node.
    has_cost = stopping and plan.todo != RESTORE_NODES and not plan.only_back
    return f"{goal} {sentences.STOPS_NODES.format(nodes=abbreviate_names(stopping))}" if has_cost else goal


def _list_serving_nodes_to_stop(plan: ServicePlan) -> list[str]:
    """Return the nodes that serve now, and that the run stops."""
    nodes = [node for turn in plan.turns for node in turn] or plan.nodes_to_stop
    return [node for node in nodes if plan.up.get(node)]


def _choose_sentence(plan: ServicePlan, seconds: float | None) -> str:
    """Return the template of the sentence on which nodes a run stops: all, some, one at a time, or none."""
    stopping = _list_serving_nodes_to_stop(plan)
    if not stopping:
        return "No serving node of {names} will stop."
    if plan.turns and len(plan.nodes) > 1:
        return "Nodes of {names} will restart one at a time."
    if any(is_up and node not in stopping for node, is_up in plan.up.items()):
        return "Only {nodes} will stop. The other nodes of {names} keep serving."
    duration = ". There is no estimate for how long" if seconds is None else f" for about {format_duration(seconds)}"
    return "{all} of {names} will stop, and {each} service will be down" + f"{duration}."


def _describe_stop(sentence: str, plans: Sequence[ServicePlan]) -> str:
    names = ", ".join(plan.service for plan in plans)
    nodes = abbreviate_names([node for plan in plans for node in _list_serving_nodes_to_stop(plan)])
    if len(plans) > 1:
        return sentence.format(names=names, nodes=nodes, all="All nodes", each="each")
    # A Kubernetes workload counts as one node, so a count of one is left out.
    count = len(plans[0].nodes)
    return sentence.format(names=names, nodes=nodes, all=f"All {count} nodes" if count > 1 else "All", each="the")
