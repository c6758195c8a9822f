# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Describes a service of which only some nodes serve: how far it has come, which nodes do not, and why."""

from __future__ import annotations

from collections.abc import Mapping

from ...bound import INVALIDATED
from ..grouping import abbreviate_names
from ..node_state import SERVING, UNKNOWN, NodeState, get_node_states
from ..service_plan import ServicePlan


def explain_nodes_not_serving(now: ServicePlan, reasons: Mapping[str, str]) -> dict[str, str]:
    """Return, for each node that does not serve at the end of the run, the reason why.

    It is taken from the run's own ``reasons``, or else from its last reading, ``now``.
    """
    return {
        node: reasons.get(node, "").replace(f"{node}: ", "", 1) or state.cause or state.description
        for node, state in get_node_states(now).items()
        if state.state != SERVING
    }


def describe_partial_success(planned: ServicePlan, now: ServicePlan) -> str | None:
    """Return a sentence if some nodes serve on the run's target timestamp source and the rest are down, or None."""
    states, achieved = get_node_states(now), planned.procedure.partial_result
    serving = [node for node, state in states.items() if state.is_available]
    missing = {node: state for node, state in states.items() if state.state != SERVING}
    if not (achieved and serving and missing) or not all(
        _uses_target_timestamp_source(planned, now, node) for node in serving
    ):
        return None
    return f"{achieved}, but {_describe_not_serving(missing)}"


def _describe_not_serving(states: Mapping[str, NodeState]) -> str:
    """Return a clause on nodes that do not serve. Of one that could not be read, that is not known."""
    if all(state.pods for state in states.values()):
        count = sum(state.pods[1] - state.pods[0] for state in states.values() if state.pods)
        return "one pod does not serve" if count == 1 else f"{count} pods do not serve"

    unread = [node for node, state in states.items() if state.state == UNKNOWN]
    down = [node for node in states if node not in unread]
    clauses = []
    if down:
        clauses.append(f"{abbreviate_names(down)} {'does' if len(down) == 1 else 'do'} not serve")
    if unread:
        clauses.append(f"{abbreviate_names(unread)} could not be read")
    return ", and ".join(clauses)


def _uses_target_timestamp_source(planned: ServicePlan, now: ServicePlan, node: str) -> bool:
    """Return whether the serving ``node`` has the timestamp source on which the ``planned`` procedure ends."""
    on_timelock = get_node_states(now)[node].on_timelock
    if planned.procedure.ends_embedded:
        return now.live and not on_timelock
    if planned.procedure.enters_new_namespace:
        is_renamed = node in now.renamed if now.resuming else now.namespace == planned.namespace
        return on_timelock and is_renamed
    return on_timelock and now.store == INVALIDATED
