# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Applies the operator's confirmation that named nodes are down (timelock_confirmed_down).

Such a node leaves the service and its record if it cannot be read or written to. Otherwise it takes part, although no
probe has seen it run. If it is seen to run, the confirmation counts for nothing.
"""

from __future__ import annotations

import re
from collections.abc import Collection
from dataclasses import replace

from ..findings import Finding, build_accepted_risk_note
from .facts import ServiceFacts


def mark_nodes_confirmed_down(
    service: ServiceFacts, named: Collection[str], left_out: Collection[str] = ()
) -> ServiceFacts:
    """Return a copy of ``service`` in which the ``named`` nodes count as confirmed to be down.

    So do the nodes that were confirmed for its unfinished run.

    Names of other services' nodes are ignored. ``left_out`` are nodes of this one that an earlier plan has left out.
    """
    nodes, recorded = {node.name: node for node in service.nodes}, service.recorded_timestamp_sources
    names = {name for name in named if name in (*nodes, *recorded, *left_out)}
    names |= {name for name in recorded if name not in nodes and _is_node_named_in_waiver(service, name)}
    names |= find_nodes_confirmed_down_earlier(service)
    names -= {name for name, node in nodes.items() if node.running or node.serves_unseen}
    remaining = tuple(node for node in service.nodes if (node.config and not node.is_absent) or node.name not in names)
    if not (names and remaining) or (service.readable_nodes and not any(node.config for node in remaining)):
        return service
    return replace(service, nodes=remaining, confirmed_down=tuple(sorted({*service.confirmed_down, *names})))


def find_nodes_confirmed_down_earlier(service: ServiceFacts) -> set[str]:
    """Return the nodes that the operator declared down in the unfinished run, if no run can have started them.

    Their confirmation still counts.
    """
    recorded = service.trusted_node_sources_record if service.record.has_unfinished_run else {}
    held = [node.name for node in service.nodes if node.hold]
    return {name for name in recorded.get("confirmed_down", ()) if name not in recorded["nodes"] or name in held}


def _is_node_named_in_waiver(service: ServiceFacts, name: str) -> bool:
    """Return whether the operator's reason for waiving proofs (timelock_accept_unproven) mentions the node ``name``.

    That confirms a node to be down that has left the inventory.
    """
    reason = service.request.accept_unproven or ""
    return bool(re.search(rf"(?<![\w.-]){re.escape(name)}(?![\w-]|\.\w)", reason))


def list_nodes_to_confirm_down(service: ServiceFacts) -> list[str]:
    """Return the nodes that a run may be unable to prove stopped, and that the operator could confirm to be down.

    First come the absent ones and those that have left the inventory, then any that is down.
    """
    down = [node for node in service.nodes if not node.running]
    absent = [node.name for node in down if node.is_absent or not node.probe]
    unlisted = [name for name in service.recorded_timestamp_sources if name not in service.node_names]
    return list(dict.fromkeys([*absent, *unlisted, *(node.name for node in down if node.config)]))


def describe_confirmed_down(confirmed: Collection[str], nodes: Collection[str]) -> str:
    """Return the sentence, for plan and report, that the operator has ``confirmed`` some nodes to be down.

    Confirmed nodes that are not among ``nodes`` were not read, and leave the record.
    """
    dropped = ", ".join(name for name in confirmed if name not in nodes)
    leaving = f", so {dropped} leaves the record" if dropped else ""
    return f"the operator confirms that {', '.join(confirmed)} is down{leaving}"


def note_confirmed_down(service: ServiceFacts) -> list[Finding]:
    """Return the plan's note on the nodes that the operator has confirmed to be down, if there are any."""
    is_in_reason = any(_is_node_named_in_waiver(service, name) for name in service.nodes_dropped_from_record)
    reason = service.request.accept_unproven if is_in_reason else "timelock_confirmed_down"
    confirmed = describe_confirmed_down(service.confirmed_down, service.node_names)
    return [build_accepted_risk_note(reason, confirmed)] if service.confirmed_down else []
