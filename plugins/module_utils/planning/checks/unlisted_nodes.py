# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks of the nodes that the service's record still has, and its inventory group no longer has."""

from __future__ import annotations

from ...findings import build_note
from ...refusal import Refusal
from ..action_plan import RUN_ACTIONS, ActionPlan
from ..facts import Findings, ServiceFacts
from ..starts import EMBEDDED, UNKNOWN
from ..timestamp_sources import (
    find_sources_of_removed_nodes,
    get_original_source,
    get_target_source,
    list_nodes_needing_no_stop_proof,
)


def check_unlisted_nodes(service: ServiceFacts, action_plan: ActionPlan) -> Findings:
    """Refuse to start nodes while one that has left the inventory may take timestamps from another source."""
    unlisted = [
        name for name in service.recorded_timestamp_sources if name not in (*service.node_names, *service.absent)
    ]
    if service.store_state is None or not unlisted:
        return []
    elsewhere = _find_nodes_on_other_source(service, action_plan) if action_plan.todo in RUN_ACTIONS else {}
    if elsewhere:
        found = "; ".join(
            f"{name} may take timestamps from {_describe_timestamp_source(source)}"
            for name, source in elsewhere.items()
        )
        return [Refusal("inventory-changed", f"The record has nodes that the service's group lacks: {found}.")]
    return [
        build_note(
            f"{', '.join(unlisted)}: on record, and not in the group any more. Should it come back, put it into the"
            " group again, and see the status before it starts"
        )
    ]


def _find_nodes_on_other_source(service: ServiceFacts, action_plan: ActionPlan) -> dict[str, str]:
    request, record, sources = service.request, service.record, find_sources_of_removed_nodes(service)
    if request.puts_back or action_plan.only_back:
        return {name: source for name, source in sources.items() if source != get_original_source(service)}
    if record.has_unfinished_run and not request.rehearsal:
        return {
            name: source for name, source in sources.items() if name not in list_nodes_needing_no_stop_proof(service)
        }
    return {name: source for name, source in sources.items() if source != get_target_source(service)}


def _describe_timestamp_source(source: str) -> str:
    return {EMBEDDED: "the store", UNKNOWN: "any source"}.get(source, f"the namespace {source.partition(':')[2]}")
