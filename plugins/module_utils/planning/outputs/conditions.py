# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Classifies the nodes that do not serve normally: starting, restarting, waiting, hung, unhealthy or dead."""

from __future__ import annotations

from collections.abc import Mapping
from datetime import datetime, timezone
from typing import NamedTuple

from ...bound import INVALIDATED
from ...run import journal
from ..grouping import group_by_text
from ..node_state import (
    DOWN,
    NOT_SERVING,
    PARTLY_SERVING,
    PROCESS_AGE_TOLERANCE_SECONDS,
    SERVING,
    UNKNOWN,
    NodeState,
    describe_nodes,
    get_node_states,
)
from ..service_plan import ServicePlan
from .downtime import format_duration

STARTING, RESTARTED, RESTARTING = "starting", "restarted", "restarting"
WAITING, HUNG, UNHEALTHY, DEAD = "waiting", "hung", "unhealthy", "dead"

_MAX_CAUSES = 2
_MAX_CAUSE_LENGTH = 600


class NodeCondition(NamedTuple):
    """A node's abnormal condition, such as starting or hung, with an explanation of what was observed.

    The ``explanation`` is empty where the node's state says all.
    """

    name: str
    explanation: str = ""


def classify_nodes(service: ServicePlan) -> dict[str, NodeCondition]:
    """Return the condition, such as starting or hung, of each abnormal node that was read and is not held by a run."""
    conditions = {
        node: _classify_node(
            state, _did_last_run_wait_for_start(service, node, state), _has_prerequisites_to_serve(service, state)
        )
        for node, state in get_node_states(service).items()
        if state.state != UNKNOWN and not state.held
    }
    return {node: condition for node, condition in conditions.items() if condition}


def are_unready_nodes_all_starting(service: ServicePlan) -> bool:
    """Return whether some nodes of the service are still starting, and all its other nodes serve."""
    starting = {node for node, condition in classify_nodes(service).items() if condition.name == STARTING}
    return bool(starting) and starting == {
        node for node, state in get_node_states(service).items() if state.state != SERVING
    }


def describe_service_nodes(service: ServicePlan) -> str:
    """Return a phrase that lists the service's nodes grouped by state, with the start time of those starting."""
    states = get_node_states(service)
    starting = [node for node, condition in classify_nodes(service).items() if condition.name == STARTING]
    return describe_nodes(states, {node: _describe_starting_node(states[node]) for node in starting})


def format_condition_lines(conditions: Mapping[str, NodeCondition]) -> list[str]:
    """Return sentences that explain the nodes' abnormal ``conditions``; nodes with the same explanation share one."""
    groups = group_by_text(
        {node: condition.explanation for node, condition in conditions.items() if condition.explanation}
    )
    return [f"{nodes} {explanation}." for explanation, nodes in groups]


def _classify_node(node: NodeState, was_waited_for: bool, has_prerequisites: bool) -> NodeCondition | None:
    restarted = f"has been restarted {'once' if node.restarts == 1 else f'{node.restarts} times'}"
    if node.state == DOWN:
        if node.coming and node.restarts:
            return NodeCondition(RESTARTING, f"is in a crash loop: it {restarted}, and its service manager restarts it")
        if node.coming:
            return NodeCondition(STARTING, "has no process yet, and its service manager is about to start it")
        return NodeCondition(DEAD)
    if node.suspended:
        return NodeCondition(HUNG, "is hung: its process is suspended")
    if node.seconds_since_start is None or node.start_timeout is None:
        return None
    age, timeout = format_duration(node.seconds_since_start), format_duration(node.start_timeout)
    is_recent = node.seconds_since_start <= node.start_timeout and not was_waited_for
    if is_recent and node.restarts > 1:
        return NodeCondition(RESTARTING, f"is in a crash loop: its process is {age} old, and it {restarted}")
    # One restart may have been by hand, so a node that starts after it gets its time.
    if node.state == SERVING:
        once = NodeCondition(RESTARTED, f"serves, but its process is {age} old, and it {restarted}")
        return once if is_recent and node.restarts else None
    if is_recent and has_prerequisites:
        return NodeCondition(STARTING, f"may take {timeout} to start (atlasdb_start_timeout), and began {age} ago")
    if node.obstacle:
        return NodeCondition(WAITING, f"waits, and does not serve: {node.obstacle}")
    if node.state == NOT_SERVING and not (node.answers or node.pods or is_recent):
        if node.health_timeout:
            limit = f"{node.health_timeout:g} s (atlasdb_health_timeout)"
            return NodeCondition(HUNG, f"is slow or hung: its process is {age} old, and does not answer within {limit}")
        return NodeCondition(HUNG, f"is hung: its process is {age} old, has had time to start, and does not answer")
    return NodeCondition(UNHEALTHY)


def _has_prerequisites_to_serve(service: ServicePlan, node: NodeState) -> bool:
    """Return whether a node has all that it needs to serve: its store, TimeLock if it uses it, and the right file.

    Without these, waiting does not help.
    """
    lacks_timelock = node.on_timelock and service.timelock == "unusable"
    is_other_source = service.live if node.on_timelock else service.store == INVALIDATED
    is_shut_out = bool(node.obstacle) and (node.has_newer_file or (is_other_source and not service.own_begun))
    return service.store is not None and not (lacks_timelock or is_shut_out or node.hold_undone)


def _did_last_run_wait_for_start(service: ServicePlan, name: str, node: NodeState) -> bool:
    """Return whether the last run has already waited for the start of the node's current process.

    It has seen this very process serve, or has given up on it. So the start is over.
    """
    if node.read_at is None or node.seconds_since_start is None:
        return False
    return any(
        node.read_at - node.seconds_since_start
        <= datetime.fromisoformat(effect["time"]).timestamp() + PROCESS_AGE_TOLERANCE_SECONDS
        for effect in (service.record or {}).get("journal") or ()
        if (effect["node"], effect["effect"]) == (name, journal.EFFECTS["node_online"])
        and effect["came"] not in (journal.BEGUN, journal.UNKNOWN)
    )


def _describe_starting_node(node: NodeState) -> str:
    text = f"{node.description}, and starting" if node.state == PARTLY_SERVING else "starting"
    if node.read_at is None or node.seconds_since_start is None:
        return text
    return f"{text} since {datetime.fromtimestamp(node.read_at - node.seconds_since_start, timezone.utc):%H:%M:%S} UTC"


def format_log_causes(states: Mapping[str, NodeState]) -> dict[str, str]:
    """Return up to two failure causes from the nodes' logs as lines of text, keyed by the affected nodes' names."""
    groups = group_by_text({node: state.cause for node, state in states.items() if state.cause})
    return {nodes: shorten_message(f"{nodes}: {cause}") for cause, nodes in groups[:_MAX_CAUSES]}


def summarize_failure(failure: Mapping[str, str]) -> str:
    """Return a short text for a step's ``failure``: the cause of a failed start, or what it has found."""
    return failure.get("cause") or shorten_message(failure["found"])


def shorten_message(message: str) -> str:
    """Return ``message`` without its middle if it is too long for the screen. Its point is at one of its ends.

    The report has all of it.
    """
    half = _MAX_CAUSE_LENGTH // 2
    return message if len(message) <= _MAX_CAUSE_LENGTH else f"{message[:half]} [...] {message[-half:]}"
