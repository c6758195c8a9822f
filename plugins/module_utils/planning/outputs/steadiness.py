# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Whether the nodes that a run has started have stayed up for long enough (timelock_steady_seconds)."""

from __future__ import annotations

from typing import Any, Mapping, NamedTuple

from ...refusal import Refusal
from ..grouping import abbreviate_names
from ..node_state import SERVING, UNKNOWN, NodeState, describe_nodes, states_of
from ..service_plan import ServicePlan
from .conditions import log_causes

Recorded = Mapping[str, Any]
"""What a service's coordinator has recorded; see verdict.recorded_results."""


class Watch(NamedTuple):
    """From when, by the controller's clock, and for how many ``seconds`` the nodes of a service must serve."""

    since: float
    seconds: float

    @classmethod
    def of(cls, recorded: Recorded) -> Watch | None:
        """From the last step; None unless the steps have started all nodes, or put them back."""
        left = recorded.get("timelock_recovery")
        if left and (not left.get("as_it_was") or left.get("way") == "untouched"):
            return None
        last = left or recorded.get("timelock_released") or {}
        return cls(last["ended"], last["steady_seconds"]) if "ended" in last else None

    def passed(self, states: Mapping[str, NodeState]) -> float:
        """How much of it had passed when the nodes were read."""
        read_at = min((one.read_at for one in states.values() if one.read_at), default=self.since)
        return min(self.seconds, max(0.0, read_at - self.since))


def is_urgent(recorded_by_service: Mapping[str, Recorded]) -> bool:
    """Whether a failed service was not put back, and so waits for the operator."""
    return any(
        (recorded.get("timelock_recovery") or {}).get("as_it_was") is False for recorded in recorded_by_service.values()
    )


def seconds_to_wait(recorded_by_service: Mapping[str, Recorded], now: float) -> float:
    """The time until the last service has served for long enough; none while a failed one waits for the operator."""
    watches = [] if is_urgent(recorded_by_service) else filter(None, map(Watch.of, recorded_by_service.values()))
    return max([now, *(watch.since + watch.seconds for watch in watches)]) - now


def seconds_watched(plan: ServicePlan, recorded: Recorded) -> int | None:
    """For how many seconds the nodes had served when the ``plan`` read them, if that is less than they should."""
    watch, states = Watch.of(recorded), states_of(plan)
    return int(watch.passed(states)) if watch and watch.passed(states) < watch.seconds else None


def check_stayed_up(plan: ServicePlan, recorded: Recorded) -> Refusal | None:
    """Why the nodes, as the ``plan`` has read them, have not all served since the steps ended."""
    watch, states = Watch.of(recorded), states_of(plan)
    return check_all_serve(states, watch.passed(states) if watch else 0.0)


def check_all_serve(states: Mapping[str, NodeState], seconds: float) -> Refusal | None:
    """A refusal unless every node serves, with a process that has run for the last ``seconds``."""
    if unread := [node for node, one in states.items() if one.state == UNKNOWN]:
        return Refusal(
            "node-lost", f"It is not known whether {abbreviate_names(unread)} still serves: it could not be read."
        )
    if down := {node: one for node, one in states.items() if one.state != SERVING}:
        return Refusal("node-unhealthy", " ".join(log_causes(down).values()) or f"{describe_nodes(down)}.")
    if young := [node for node, one in states.items() if one.has_restarted(seconds)]:
        names = abbreviate_names(young)
        found = f"The process of {names} has ended after it began to serve, and something has restarted it."
        return Refusal("node-unhealthy", found, "See in its log why it ends.")
    return None
