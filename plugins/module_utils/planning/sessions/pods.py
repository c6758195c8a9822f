# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which sessions at a store are those of a workload of Kubernetes, whose sockets nobody can list.

A session that is taken for a pod's, and is not, outlasts the pods. The check after the stop then finds it.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from ...addresses import joined, spelled
from ...look import Ends
from ...route import current_route
from ...stores.clients.messages import named_like_nodes
from ...stores.clients.poolers import is_loopback
from ...stores.session_names import Session
from ..nodes import Node
from ..store_look import StoreLook

_UNKNOWN_END = "0.0.0.0:0"


def sockets_of_pods(store: StoreLook, nodes: Sequence[Node]) -> dict[str, list[Ends]]:
    """For each workload its connections to a ``store`` on PostgreSQL; none unless that shows every pod."""
    return {
        node.name: [_connection(session) for session in _of(node, store)]
        for node in nodes
        if node.workload
    }


def _connection(session: Session) -> Ends:
    return {"local": joined(session["address"], session["port"] or 0), "remote": _UNKNOWN_END}


def with_sockets(node: Node, store: StoreLook) -> Node:
    """The ``node`` with the connections that the plan has found for it at its ``store``."""
    found = store.get("pod_sockets", {}).get(node.name)
    return replace(node, process=node.process._replace(sockets=found)) if found else node


def addresses_of_pods(node: Node) -> list[set[str]]:
    """Those of each pod that runs; none for a host."""
    return [set(map(spelled, addresses)) for addresses in node.workload.get("addresses", [])]


def shows_each_pod(node: Node, sessions: Sequence[Session]) -> bool:
    """Whether each pod of the workload has one of the ``sessions``, from an address of its own."""
    pods, shown = addresses_of_pods(node), {one["address"] for one in sessions}
    return bool(pods) and all(addresses & shown for addresses in pods)


def _of(node: Node, store: StoreLook) -> list[Session]:
    """By the pods' addresses. Where those are translated, by name, if no pooler can lie between."""
    pods = addresses_of_pods(node)
    sessions = [one for one in store["sessions"] if one["address"] and one["port"] is not None]
    if not pods or shows_each_pod(node, sessions):
        return [one for one in sessions if any(one["address"] in addresses for addresses in pods)]
    named: list[Session] = list(named_like_nodes(sessions, store["view"]["names"]))
    return named if len(named) >= len(pods) and _goes_straight(node, store) else []


def _goes_straight(node: Node, store: StoreLook) -> bool:
    """Whether its configuration names addresses at which the collection has met the server itself."""
    found = [(current_route().addresses_of(host) if host else [], port) for host, port in node.store_servers]
    ends = [(address, port) for addresses, port in found for address in addresses]
    is_straight = all(joined(*end) in store["server"]["straight"] and not is_loopback(end[0]) for end in ends)
    return bool(found) and all(addresses for addresses, _port in found) and is_straight
