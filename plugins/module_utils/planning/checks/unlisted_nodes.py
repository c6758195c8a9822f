# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Asks the gate about the nodes that a run will not stop, such as those that have left the inventory."""

from __future__ import annotations

from ...findings import build_note
from ...gate.starts import check_one_source
from ...refusal import Refusal
from ..action_plan import RUN_ACTIONS, ActionPlan
from ..copied_store import has_foreign_record
from ..facts import Findings, ServiceFacts
from ..timestamp_sources import get_original_source, get_target_source


def find_nodes_elsewhere(service: ServiceFacts, action_plan: ActionPlan) -> dict[str, str]:
    """Return the nodes that may use another source than that on which the run starts nodes, even after its stop."""
    if action_plan.todo not in RUN_ACTIONS or service.store_state is None:
        return {}
    goes_back = service.is_restored_by(action_plan)
    source = get_original_source(service, service.request.procedure) if goes_back else get_target_source(service)
    # In a rolling restart the first node starts before the last is stopped.
    return service.foresee_stop(() if action_plan.turns else action_plan.stop).find_elsewhere(source)


def check_unlisted_nodes(service: ServiceFacts, action_plan: ActionPlan) -> Findings:
    """Refuse to start nodes while one that has left the inventory may take timestamps from another source."""
    unlisted = [name for name in service.recorded_timestamp_sources if name not in service.readings]
    if service.store_state is None or not unlisted:
        return []
    elsewhere = find_nodes_elsewhere(service, action_plan)
    if refusal := check_one_source({name: elsewhere[name] for name in unlisted if name in elsewhere}):
        return [Refusal("inventory-changed", f"The service's group lacks a recorded node: {refusal.found}")]
    if has_foreign_record(service):
        return []
    return [
        build_note(
            f"{', '.join(unlisted)}: known from an earlier run, but no longer in the service's group. If such a node "
            "returns, add it to the group and check the status before you start it"
        )
    ]
