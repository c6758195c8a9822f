# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The operator's confirmation, by name, that a node is down (timelock_confirmed_down).

Such a node leaves the service and its record if it cannot be read or written to. Otherwise it takes part, although no
probe has seen it run. If it is seen to run, the confirmation counts for nothing.
"""

from __future__ import annotations

import re
from collections.abc import Collection
from dataclasses import replace

from ..findings import Finding, note_accepted
from .facts import Service


def with_confirmed(service: Service, named: Collection[str], left_out: Collection[str] = ()) -> Service:
    """Return the ``service`` with the confirmation for the ``named`` nodes, and with those of its unfinished run.

    Names of other services' nodes are ignored. ``left_out`` are nodes of this one that an earlier plan has left out.
    """
    nodes, on_record = {node.name: node for node in service.nodes}, service.sides_on_record
    names = {name for name in named if name in (*nodes, *on_record, *left_out)}
    names |= {name for name in on_record if name not in nodes and _is_in_reason(service, name)}
    names |= confirmed_on_record(service)
    names -= {name for name, node in nodes.items() if node.running or node.serves_unseen}
    kept = tuple(node for node in service.nodes if (node.config and not node.is_absent) or node.name not in names)
    if not (names and kept) or (service.read and not any(node.config for node in kept)):
        return service
    return replace(service, nodes=kept, confirmed_down=tuple(sorted({*service.confirmed_down, *names})))


def confirmed_on_record(service: Service) -> set[str]:
    """Return the nodes whose confirmation for the unfinished run still counts, since no run can have started them."""
    noted = service.noted_sides if service.record.unfinished else {}
    held = [node.name for node in service.nodes if node.hold]
    return {name for name in noted.get("confirmed_down", ()) if name not in noted["nodes"] or name in held}


def _is_in_reason(service: Service, name: str) -> bool:
    """Return whether timelock_accept_unproven names the node, which confirms one that has left the inventory."""
    reason = service.request.accept_unproven or ""
    return bool(re.search(rf"(?<![\w.-]){re.escape(name)}(?![\w-]|\.\w)", reason))


def unproved_nodes(service: Service) -> list[str]:
    """Return the nodes for which a run may lack a proof: first the absent and unlisted ones, then any that is down."""
    down = [node for node in service.nodes if not node.running]
    absent = [node.name for node in down if node.is_absent or not node.probe]
    unlisted = [name for name in service.sides_on_record if name not in service.names]
    return list(dict.fromkeys([*absent, *unlisted, *(node.name for node in down if node.config)]))


def describe_confirmed(confirmed: Collection[str], nodes: Collection[str]) -> str:
    """Return what plan and report say of the ``confirmed`` nodes. Those that are not among ``nodes`` were not read."""
    gone = ", ".join(name for name in confirmed if name not in nodes)
    leaving = f", so {gone} leaves the record" if gone else ""
    return f"the operator confirms that {', '.join(confirmed)} is down{leaving}"


def note_confirmed(service: Service) -> list[Finding]:
    """Return the plan's note on the confirmed nodes, if there are any."""
    is_in_reason = any(_is_in_reason(service, name) for name in service.gone)
    reason = service.request.accept_unproven if is_in_reason else "timelock_confirmed_down"
    confirmed = describe_confirmed(service.confirmed_down, service.names)
    return [note_accepted(reason, confirmed)] if service.confirmed_down else []
