# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What is said of a service that serves in part: how far it has come, which nodes are missing, and why."""

from __future__ import annotations

from collections.abc import Mapping

from ..grouping import abbreviate_names
from ..node_state import SERVING, states_of
from ..service_plan import ServicePlan
from ..service_state import Handover


def missing_nodes(now: ServicePlan, reasons: Mapping[str, str]) -> dict[str, str]:
    """Why each node does not serve in the last reading, ``now``: the run's own ``reasons``, else what was read."""
    return {
        node: reasons.get(node, "").replace(f"{node}: ", "", 1) or one.cause or one.description
        for node, one in states_of(now).items()
        if one.state != SERVING
    }


def arrived_in_part(planned: ServicePlan, now: ServicePlan) -> str | None:
    """A sentence, if some nodes serve where the run was to take the service, and the others do not serve."""
    states, achieved = states_of(now), planned.procedure.partial_result
    serving = [node for node, one in states.items() if one.serves]
    missing = {node: one for node, one in states.items() if one.state != SERVING}
    if not (achieved and serving and missing) or not all(_serves_at_goal(planned, now, node) for node in serving):
        return None
    count = sum(one.pods[1] - one.pods[0] if one.pods else 1 for one in missing.values())
    noun = "pod" if all(one.pods for one in missing.values()) else "node"
    names = f": {abbreviate_names(list(missing))}" if noun == "node" else ""
    return f"{achieved}, and {f'one {noun} is' if count == 1 else f'{count} {noun}s are'} missing{names}"


def _serves_at_goal(planned: ServicePlan, now: ServicePlan, node: str) -> bool:
    """Return whether the serving ``node`` has the timestamp source on which the ``planned`` procedure ends."""
    on_timelock = states_of(now)[node].on_timelock
    if planned.procedure.ends_embedded:
        return now.live and not on_timelock
    if planned.procedure.enters_new_namespace:
        is_renamed = node in now.renamed if now.resuming else now.namespace == planned.namespace
        return on_timelock and is_renamed
    return on_timelock and now.handover is not Handover.NONE
