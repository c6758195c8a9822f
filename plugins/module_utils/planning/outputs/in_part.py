# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What is said of a service that serves in part: how far it has come, which nodes are missing, and why."""

from __future__ import annotations

from collections.abc import Mapping

from ...bound import INVALIDATED
from ..course import MIGRATE, RENAME, REVERSE, START
from ..grouping import abbreviate_names
from ..node_state import SERVING, states_of
from ..service_plan import ServicePlan

_STORE_IS = {
    MIGRATE: "Its store is migrated",
    START: "Its store is migrated",
    REVERSE: "Its store is rolled back",
    RENAME: "Its namespace is renamed",
}


def missing_nodes(now: ServicePlan, reasons: Mapping[str, str]) -> dict[str, str]:
    """Why each node does not serve in the last reading, ``now``: the run's own ``reasons``, else what was read."""
    return {
        node: reasons.get(node, "").replace(f"{node}: ", "", 1) or one.cause or one.description
        for node, one in states_of(now).items()
        if one.state != SERVING
    }


def arrived_in_part(planned: ServicePlan, now: ServicePlan) -> str | None:
    """A sentence, if some nodes serve where the run was to take the service, and the others do not serve."""
    states = states_of(now)
    serving = [node for node, one in states.items() if one.serves]
    missing = {node: one for node, one in states.items() if one.state != SERVING}
    if not serving or not missing or not all(_has_arrived(planned, now, node) for node in serving):
        return None
    count = sum(one.pods[1] - one.pods[0] if one.pods else 1 for one in missing.values())
    noun = "pod" if all(one.pods for one in missing.values()) else "node"
    names = f": {abbreviate_names(list(missing))}" if noun == "node" else ""
    return f"{_STORE_IS[planned.todo]}, and {f'one {noun} is' if count == 1 else f'{count} {noun}s are'} missing{names}"


def _has_arrived(planned: ServicePlan, now: ServicePlan, node: str) -> bool:
    on_timelock = states_of(now)[node].on_timelock
    if planned.todo == REVERSE:
        return now.live and not on_timelock
    if planned.todo == RENAME:
        is_renamed = node in now.renamed if now.resuming else now.namespace == planned.namespace
        return on_timelock and is_renamed
    return planned.todo in (MIGRATE, START) and now.store == INVALIDATED and on_timelock
