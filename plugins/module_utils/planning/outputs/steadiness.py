# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks that the nodes which a run has started have stayed up for long enough (timelock_steady_seconds)."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, NamedTuple

from ...refusal import Refusal
from ..grouping import abbreviate_names
from ..node_state import SERVING, UNKNOWN, NodeState, describe_nodes, get_node_states
from ..service_plan import ServicePlan
from .conditions import format_log_causes

RegisteredResults = Mapping[str, Any]
"""The step results that are registered on a service's coordinator, by variable; see verdict.recorded_results."""


class RequiredUptimePeriod(NamedTuple):
    """The period for which a service's nodes must stay up: its start by the controller's clock, and its length."""

    since: float
    seconds: float

    @classmethod
    def from_results(cls, recorded: RegisteredResults) -> RequiredUptimePeriod | None:
        """Build the period for which the nodes must stay up after the last step; None unless all were brought up."""
        recovery = recorded.get("timelock_recovery")
        if recovery and (not recovery.get("as_it_was") or recovery.get("way") == "untouched"):
            return None
        last = recovery or recorded.get("timelock_released") or {}
        return cls(last["ended"], last["steady_seconds"]) if "ended" in last else None

    def get_elapsed_seconds(self, states: Mapping[str, NodeState]) -> float:
        """Return how many seconds of the required uptime had passed when the nodes were read."""
        read_at = min((state.read_at for state in states.values() if state.read_at), default=self.since)
        return min(self.seconds, max(0.0, read_at - self.since))


def has_unrestored_failed_service(recorded_by_service: Mapping[str, RegisteredResults]) -> bool:
    """Return whether any failed service was not restored, and so waits for the operator."""
    return any(
        (recorded.get("timelock_recovery") or {}).get("as_it_was") is False for recorded in recorded_by_service.values()
    )


def get_seconds_until_uptime_reached(recorded_by_service: Mapping[str, RegisteredResults], now: float) -> float:
    """Return the seconds until every service has been up for long enough; 0 if a failed one needs the operator."""
    periods = (
        []
        if has_unrestored_failed_service(recorded_by_service)
        else filter(None, map(RequiredUptimePeriod.from_results, recorded_by_service.values()))
    )
    return max([now, *(period.since + period.seconds for period in periods)]) - now


def get_uptime_if_too_short(plan: ServicePlan, recorded: RegisteredResults) -> int | None:
    """Return the seconds that the nodes had been up after the run, if that is less than required; else None.

    The ``plan`` has the nodes' last reading. The result is also None if the service has no period to wait for.
    """
    period, states = RequiredUptimePeriod.from_results(recorded), get_node_states(plan)
    return (
        int(period.get_elapsed_seconds(states))
        if period and period.get_elapsed_seconds(states) < period.seconds
        else None
    )


def check_stayed_up(plan: ServicePlan, recorded: RegisteredResults) -> Refusal | None:
    """Return a refusal unless every node in the ``plan`` has served without a break since the run's last step."""
    period, states = RequiredUptimePeriod.from_results(recorded), get_node_states(plan)
    return check_nodes_serve_steadily(states, period.get_elapsed_seconds(states) if period else 0.0)


def check_nodes_serve_steadily(states: Mapping[str, NodeState], seconds: float) -> Refusal | None:
    """Return a refusal unless every node serves, with a process that has run for the last ``seconds``."""
    if unread := [node for node, state in states.items() if state.state == UNKNOWN]:
        return Refusal(
            "node-lost", f"It is not known whether {abbreviate_names(unread)} still serves: it could not be read."
        )
    if down := {node: state for node, state in states.items() if state.state != SERVING}:
        causes = format_log_causes(down).values() or [describe_nodes(down)]
        return Refusal("node-unhealthy", " ".join(f"{cause.rstrip('.')}." for cause in causes))
    if restarted := [node for node, state in states.items() if state.has_restarted_within(seconds)]:
        names = abbreviate_names(restarted)
        found = f"The process of {names} exited after it began to serve, and something has restarted it."
        return Refusal("node-unhealthy", found, "Read in the node's log why it exits, and fix the cause.")
    return None
