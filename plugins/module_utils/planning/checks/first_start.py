# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Nodes that an unfinished migration has switched to TimeLock, and that have not come to serve there."""

from __future__ import annotations

from ...addresses import split
from ...findings import Finding, note
from ...timelock.servers import places
from ..course import Course
from ..facts import Findings, Service
from ..nodes import HELD, TIMELOCK, Node
from ..service_state import is_above_bound


def has_served(service: Service) -> bool:
    """Whether a node is known to have served on TimeLock since the bound was last used."""
    written = [one["number"] for one in service.store.get("corroboration") or []]
    if service.began_on_timelock or has_ended(service) or any(_is_above_bound(service, one) for one in written):
        return True
    return any(node.mode == TIMELOCK and node.serves and _is_connected(service, node) for node in service.read)


def _is_connected(service: Service, node: Node) -> bool:
    """Whether ``node`` is connected to a port of TimeLock. Its own list may have other names than the inventory's."""
    ports = {port for _host, port, _path in places(list(service.request.servers))}
    return any(split(pair["remote"])[1] in ports for pair in node.process.sockets)


def has_ended(service: Service) -> bool:
    """Whether a run has finished a migration from this bound. Later runs may have renamed the service since."""
    return _is_above_bound(service, service.record.numbers.get("fresh", 0))


def _is_above_bound(service: Service, number: int | str) -> bool:
    return is_above_bound(number, service.store.get("backup"), service.store.get("bound"))


def stranded_nodes(service: Service) -> list[Node]:
    """The nodes that still have the file which the unfinished migration gave them, and do not serve with it."""
    unfinished = service.request.procedure.starts_embedded and service.state.is_migrating
    if not unfinished or has_ended(service) or not (service.invalidated or service.record.client_may_migrate):
        return []
    served = has_served(service)
    switched = [node for node in service.read if node.anew]
    return [node for node in switched if node.mode == HELD or not (served and node.serves)]


def corrected_nodes(service: Service) -> list[Node]:
    """The stranded nodes for which the inventory now gives other files."""
    return [node for node in stranded_nodes(service) if node.anew["changed"]]


def nodes_to_restart(service: Service) -> list[str]:
    """The stranded nodes that are stopped again: they get other files, or their start hangs."""
    hanging = [node for node in stranded_nodes(service) if node.is_stuck]
    return [node.name for node in (*corrected_nodes(service), *hanging)]


def check_new_files(service: Service, _course: Course) -> Findings:
    """Why a stranded node cannot get its files anew, and a note on those that get other ones."""
    found: Findings = [
        node.refusal(Finding.of(one)) for node in stranded_nodes(service) for one in node.anew["problems"]
    ]
    if names := ", ".join(node.name for node in corrected_nodes(service)):
        found.append(note(f"{names}: switched to TimeLock and not serving. The run writes what the inventory says now"))
    return found
