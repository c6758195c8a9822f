# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Tells apart the nodes that do not simply serve: starting, restarting, hung, unhealthy or dead."""

from __future__ import annotations

from collections.abc import Mapping
from datetime import datetime, timezone
from typing import NamedTuple

from ...run import journal
from ..grouping import group_by_text
from ..node_state import (
    CLOCK_SECONDS,
    DOWN,
    IN_PART,
    NOT_SERVING,
    SERVING,
    UNKNOWN,
    NodeState,
    describe_nodes,
    states_of,
)
from ..service_plan import ServicePlan
from .downtime import format_duration

STARTING, RESTARTED, RESTARTING = "starting", "restarted", "restarting"
HUNG, UNHEALTHY, DEAD = "hung", "unhealthy", "dead"

_CAUSES = 2
_CAUSE_LENGTH = 240


class Condition(NamedTuple):
    """``words`` say what was read that makes it so; there are none where the node's state says all."""

    name: str
    words: str = ""


def conditions_of(service: ServicePlan) -> dict[str, Condition]:
    """The condition of each node that was read, is not held, and does not simply serve."""
    found = {
        node: _condition(one, _was_waited_for(service, node, one), _lacks_nothing(service, one))
        for node, one in states_of(service).items()
        if one.state != UNKNOWN and not one.held
    }
    return {node: condition for node, condition in found.items() if condition}


def is_only_starting(service: ServicePlan) -> bool:
    """Whether nodes are starting, and all others serve."""
    starting = {node for node, one in conditions_of(service).items() if one.name == STARTING}
    return bool(starting) and starting == {node for node, one in states_of(service).items() if one.state != SERVING}


def describe_service(service: ServicePlan) -> str:
    """The nodes, grouped by their state as in ``describe_nodes``. Of one that starts it says since when."""
    states = states_of(service)
    starting = [node for node, one in conditions_of(service).items() if one.name == STARTING]
    return describe_nodes(states, {node: _starting(states[node]) for node in starting})


def condition_lines(conditions: Mapping[str, Condition]) -> list[str]:
    """What was read of the nodes with these ``conditions``."""
    said = group_by_text({node: one.words for node, one in conditions.items() if one.words})
    return [f"{nodes} {words}." for words, nodes in said]


def _condition(node: NodeState, was_waited_for: bool, lacks_nothing: bool) -> Condition | None:
    restarted = f"has been restarted {'once' if node.restarts == 1 else f'{node.restarts} times'}"
    if node.state == DOWN:
        if node.coming and node.restarts:
            return Condition(RESTARTING, f"is in a crash loop: it {restarted}, and its manager will start it again")
        if node.coming:
            return Condition(STARTING, "has no process yet, and its manager is about to start it")
        return Condition(DEAD)
    if node.suspended:
        return Condition(HUNG, "is hung: its process is suspended")
    if node.age is None or node.start_timeout is None:
        return None
    age, timeout = format_duration(node.age), format_duration(node.start_timeout)
    is_young = node.age <= node.start_timeout and not was_waited_for
    if is_young and node.restarts > 1:
        return Condition(RESTARTING, f"is in a crash loop: its process is young ({age}), and it {restarted}")
    # One restart may have been by hand, so a node that starts after it gets its time.
    if node.state == SERVING:
        once = Condition(RESTARTED, f"serves, but its process is young ({age}), and it {restarted}")
        return once if is_young and node.restarts else None
    if is_young and lacks_nothing:
        return Condition(STARTING, f"may take {timeout} to start (atlasdb_start_timeout), and has had {age}")
    if node.state == NOT_SERVING and not (node.answers or node.pods or is_young):
        if node.health_timeout:
            limit = f"{node.health_timeout:g} s (atlasdb_health_timeout)"
            return Condition(HUNG, f"is slow or hung: its process is {age} old, and does not answer within {limit}")
        return Condition(HUNG, f"is hung: its process is {age} old, is past its start, and does not answer")
    return Condition(UNHEALTHY)


def _lacks_nothing(service: ServicePlan, node: NodeState) -> bool:
    """Whether it has what it needs to serve. Waiting does not help without its store or TimeLock, or its right file."""
    lacks_timelock = node.on_timelock and service.timelock == "unusable"
    return service.store is not None and not (lacks_timelock or node.hold_undone)


def _was_waited_for(service: ServicePlan, name: str, node: NodeState) -> bool:
    """Whether the last run has seen this very process serve, or has given up on it. Its start is over then."""
    if node.read_at is None or node.age is None:
        return False
    return any(
        node.read_at - node.age <= datetime.fromisoformat(one["time"]).timestamp() + CLOCK_SECONDS
        for one in (service.record or {}).get("journal") or ()
        if (one["node"], one["effect"]) == (name, journal.EFFECTS["node_online"])
        and one["came"] not in (journal.BEGUN, journal.UNKNOWN)
    )


def _starting(node: NodeState) -> str:
    said = f"{node.description}, and starting" if node.state == IN_PART else "starting"
    if node.read_at is None or node.age is None:
        return said
    return f"{said} since {datetime.fromtimestamp(node.read_at - node.age, timezone.utc):%H:%M:%S} UTC"


def log_causes(states: Mapping[str, NodeState]) -> dict[str, str]:
    """Return what the logs say of the nodes that do not serve: a line or two, by the names that each begins with."""
    found = group_by_text({node: state.cause for node, state in states.items() if state.cause})
    return {nodes: shortened(f"{nodes}: {cause}") for cause, nodes in found[:_CAUSES]}


def summarize(failure: Mapping[str, str]) -> str:
    """Return a step's ``failure`` for the screen: the cause of a failed start, or the beginning of what was found."""
    return failure.get("cause") or shortened(failure["found"])


def shortened(found: str) -> str:
    """The beginning of a finding, in whole sentences where that is possible. The report has all of it."""
    if len(found) <= _CAUSE_LENGTH:
        return found
    sentences = found[: _CAUSE_LENGTH + 1].rpartition(". ")[0]
    return f"{sentences}." if len(sentences) > _CAUSE_LENGTH // 2 else f"{found[:_CAUSE_LENGTH]}..."
