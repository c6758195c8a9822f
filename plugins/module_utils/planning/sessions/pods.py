# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the database sessions that belong to the pods of a Kubernetes workload, whose sockets nobody can list.

A session that is taken for a pod's, and is not, outlasts the pods. The check after the stop then finds it.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from ...addresses import joined, spelled
from ...route import get_current_route
from ...snapshot import SocketEndpoints
from ...stores.clients.messages import select_sessions_matching_nodes
from ...stores.clients.poolers import is_loopback
from ...stores.session_names import StoreSession
from ..nodes import Node
from ..store_snapshot import StoreSnapshot

_UNKNOWN_ENDPOINT = "0.0.0.0:0"


def infer_pod_sockets(store: StoreSnapshot, nodes: Sequence[Node]) -> dict[str, list[SocketEndpoints]]:
    """Return each workload's connections to PostgreSQL, inferred from the sessions of the ``store``.

    A workload gets none unless the store shows every pod.
    """
    return {
        node.name: [_convert_session_to_socket(session) for session in _find_pod_sessions(node, store)]
        for node in nodes
        if node.workload
    }


def _convert_session_to_socket(session: StoreSession) -> SocketEndpoints:
    return {"local": joined(session["address"], session["port"] or 0), "remote": _UNKNOWN_ENDPOINT}


def attach_pod_sockets(node: Node, store: StoreSnapshot) -> Node:
    """Return a copy of a workload's ``node`` with the database connections of its pods filled in from the ``store``."""
    sockets = store.get("pod_sockets", {}).get(node.name)
    return replace(node, process=node.process._replace(sockets=sockets)) if sockets else node


def list_pod_addresses(node: Node) -> list[set[str]]:
    """Return the set of IP addresses of each running pod of a workload; nothing for a host."""
    return [set(map(spelled, addresses)) for addresses in node.workload.get("addresses", [])]


def get_all_pod_addresses(*nodes: Node) -> set[str]:
    """Return the IP addresses of all running pods of the ``nodes``, whichever pod has them."""
    return {address for node in nodes for addresses in list_pod_addresses(node) for address in addresses}


def has_session_per_pod(node: Node, sessions: Sequence[StoreSession]) -> bool:
    """Return whether each pod of the workload has one of the ``sessions``, from an address of its own."""
    pods, shown = list_pod_addresses(node), {session["address"] for session in sessions}
    return bool(pods) and all(addresses & shown for addresses in pods)


def _find_pod_sessions(node: Node, store: StoreSnapshot) -> list[StoreSession]:
    """Return the store's sessions that belong to a workload's pods, matched by the pods' addresses.

    Where those are translated, sessions are matched by login and application name, if no pooler can lie between.
    """
    pods = list_pod_addresses(node)
    sessions = [session for session in store["sessions"] if session["address"] and session["port"] is not None]
    if not pods or has_session_per_pod(node, sessions):
        of_pods = get_all_pod_addresses(node)
        return [session for session in sessions if session["address"] in of_pods]
    named: list[StoreSession] = list(select_sessions_matching_nodes(sessions, store["view"]["names"]))
    return named if len(named) >= len(pods) and _connects_directly(node, store) else []


def _connects_directly(node: Node, store: StoreSnapshot) -> bool:
    """Return whether the workload's configuration names only addresses of the PostgreSQL server itself.

    These are the addresses at which the collection has met the server with no pooler between.
    """
    resolved = [(get_current_route().resolve_host(host) if host else [], port) for host, port in node.store_servers]
    endpoints = [(address, port) for addresses, port in resolved for address in addresses]
    is_direct = all(joined(*end) in store["server"]["straight"] and not is_loopback(end[0]) for end in endpoints)
    return bool(resolved) and all(addresses for addresses, _port in resolved) and is_direct
