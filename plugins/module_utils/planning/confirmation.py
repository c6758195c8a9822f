# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Applies the operator's confirmation that named nodes are down (timelock_confirmed_down).

Such a node leaves the service and its record if it cannot be read or written to. Otherwise it takes part, although no
probe has seen it run: a new migration holds it, and any other run also starts it. If it is seen to run, the
confirmation counts for nothing.
"""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import replace

from ..findings import Finding, build_accepted_risk_note
from ..gate.reconcile import list_confirmed
from ..gate.second_service import name_client
from .facts import ServiceFacts
from .nodes import TIMELOCK, Node


def parse_node_names(given: object) -> list[str]:
    """Return the names in a list, or in text with commas, as -e gives it."""
    names = given if isinstance(given, list) else str(given or "").split(",")
    return [str(name).strip() for name in names if name]


def mark_nodes_confirmed_down(
    service: ServiceFacts, named: Collection[str], left_out: Collection[str] = ()
) -> ServiceFacts:
    """Return a copy of ``service`` in which the ``named`` nodes count as confirmed to be down.

    So do the nodes that were confirmed for its unfinished run.

    Names of other services' nodes are ignored. ``left_out`` are nodes of this one that an earlier plan has left out.
    """
    if (client := name_client(service.store_reading)) in named:
        service = replace(service, confirmed_client=client)
    if hosts := tuple(host for host in list_lost_store_hosts(service) if host in named):
        service = replace(service, confirmed_hosts=hosts)
    own = [name for name in named if name in (*service.readings, *service.recorded_timestamp_sources, *left_out)]
    names = list_confirmed(service.store_reading, service.readings, own)
    remaining = tuple(node for node in service.nodes if node.name not in names or _takes_part(service, node))
    if not (names and remaining) or (service.readable_nodes and not any(node.config for node in remaining)):
        return service
    return replace(service, nodes=remaining, confirmed_down=tuple(sorted({*service.confirmed_down, *names})))


def list_lost_store_hosts(service: ServiceFacts) -> list[str]:
    """Return the hosts of Cassandra for which the operator can vouch, in place of a look at their connections."""
    return service.store["view"].get("lost_nodes", []) if "view" in service.store else []


def _takes_part(service: ServiceFacts, node: Node) -> bool:
    """Return whether a run has anything to do with a ``node`` that is confirmed to be down."""
    is_new_rehearsal = service.request.rehearsal and not service.record.has_unfinished_run
    return bool(node.config) and not (node.is_absent or is_new_rehearsal or is_left_behind(service, node))


def is_left_behind(service: ServiceFacts, node: Node) -> bool:
    """Return whether a migration has found the ``node`` down, has held it, and has finished without it."""
    is_as_found = node.is_held_and_down and node.own_mode != TIMELOCK and not node.hold.get("was_running")
    return is_as_found and service.was_handed_over and not service.record.has_unfinished_run


def find_nodes_confirmed_down_earlier(service: ServiceFacts) -> set[str]:
    """Return the nodes whose confirmation for the unfinished run still counts."""
    return list_confirmed(service.store_reading, service.readings, ())


def list_nodes_to_confirm_down(service: ServiceFacts) -> list[str]:
    """Return the nodes that a run may be unable to prove stopped, and that the operator could confirm to be down.

    First come the store's lost hosts, the absent nodes and those that have left the inventory, then any that is down.
    """
    down = [node for node in service.nodes if not node.running]
    absent = [node.name for node in down if node.is_absent or not node.probe]
    unlisted = [name for name in service.recorded_timestamp_sources if name not in service.node_names]
    # A service that serves can wait until the store has all its hosts again.
    is_urgent = service.record.has_unfinished_run or any(node.is_down for node in service.nodes)
    hosts = list_lost_store_hosts(service) if is_urgent else []
    return list(dict.fromkeys([*hosts, *absent, *unlisted, *(node.name for node in down if node.config)]))


def describe_confirmed_down(confirmed: Collection[str], nodes: Collection[str]) -> str:
    """Return the sentence, for plan and report, that the operator has ``confirmed`` some nodes to be down.

    Confirmed nodes that are not among ``nodes`` were not read, and leave the record.
    """
    dropped = ", ".join(name for name in confirmed if name not in nodes)
    leaving = f", so {dropped} leaves the record of the service's nodes" if dropped else ""
    return f"the operator confirms that {', '.join(confirmed)} is down{leaving}"


def describe_confirmed_client(name: str) -> str:
    return f"the operator confirms that {name}, the unknown client that has moved the bound, is down"


def describe_confirmed_hosts(hosts: Collection[str]) -> str:
    return f"the operator confirms that no client of the service is connected to Cassandra on {', '.join(hosts)}"


def note_confirmed_down(service: ServiceFacts) -> list[Finding]:
    """Return the plan's note on the nodes that the operator has confirmed to be down, if there are any."""
    confirmed = describe_confirmed_down(service.confirmed_down, service.node_names)
    notes = [build_accepted_risk_note("timelock_confirmed_down", confirmed)] if service.confirmed_down else []
    if client := service.confirmed_client:
        notes.append(build_accepted_risk_note("timelock_confirmed_down", describe_confirmed_client(client)))
    if hosts := service.confirmed_hosts:
        notes.append(build_accepted_risk_note("timelock_confirmed_down", describe_confirmed_hosts(hosts)))
    return notes
