# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks that the store which a run reads is the one that the running nodes use.

A node keeps its connections when the database's name moves, as after a failover. A run would then hand over the bound
of the new server, while the node counts on in the old one. Neither the node's file nor a trial of its login shows that.
"""

from __future__ import annotations

import math

from ...refusal import Refusal
from ...stores.clients.sessions import NODES
from ..action_plan import ActionPlan
from ..facts import Findings, ServiceFacts
from ..nodes import Node
from ..sessions.foreign_sessions import is_postgres, list_database_sessions
from ..sessions.route import (
    find_nodes_not_seen_in_sessions,
    get_seconds_between_readings,
    has_session_of_hidden_node,
    list_db_connections,
)
from . import wall_clock_checks
from .manual_migration import CONFIRM_ADVICE

_FIND_SERVER = (
    "Restart no node: on a server that lacks its writes, it would repeat timestamps. Find out which server has the"
    " service's latest data. If it is not this one, lead the nodes' files and the run to it, or see 'Somebody restored"
    " a backup' in the manual."
)


def check_store_is_in_use(service: ServiceFacts, action_plan: ActionPlan) -> Findings:
    """Refuse a run unless the store shows the nodes' own connections, or else a write that only they can have made."""
    if not service.can_wait(action_plan) or not service.all_nodes_readable or "punches" not in service.store:
        return []

    serving = [node for node in service.nodes if node.running and not (node.is_down or node.may_be_starting)]
    if is_postgres(service):
        hidden = find_nodes_not_seen_in_sessions(list_database_sessions(service), serving, service.store)
        return _check_hidden_nodes(service, action_plan, hidden) if hidden else []

    # The connections of a host to Cassandra are checked with the sessions. Those of a pod need cassandra_nodes.
    has_unseen_pods = service.store["view"]["kind"] == NODES and any(node.workload for node in serving)
    if has_unseen_pods and wall_clock_checks.explain_why_no_write_was_seen(service):
        return _demand_proof_of_use(service, action_plan)
    return []


def _check_hidden_nodes(service: ServiceFacts, action_plan: ActionPlan, hidden: list[Node]) -> Findings:
    """Judge the nodes whose connections are no sessions of PostgreSQL: they end at a pooler, or at another server."""
    has_session = has_session_of_hidden_node(service.store, service.nodes)
    for node in hidden:
        if not has_session and (former := _list_former_addresses(node)):
            found = (
                f"{node.name} is connected to {', '.join(former)}, where its configuration no longer leads. The"
                " database that the run has read has no session of it."
            )
            return [Refusal("kvs-identity", found, _FIND_SERVER)]

    writers = [node for node in hidden if wall_clock_checks.must_punch(service, node)]
    if not writers:
        return [] if has_session else _demand_proof_of_use(service, action_plan)

    if any(_has_written_to_this_server(service, node) for node in writers):
        return []
    found = (
        f"The database that the run has read shows no connection of {', '.join(node.name for node in writers)}, and"
        " no recent write that was made on this very server. The service seems to use another."
    )
    do = f"If the server or the service has just started, wait a minute for the next write. Otherwise: {_FIND_SERVER}"
    return [Refusal("kvs-identity", found, do)]


def _list_former_addresses(node: Node) -> list[str]:
    """Return the addresses of the node's database connections, if the trial of its file has arrived at none of them."""
    tried = node.facts["start_trials"]["present"]["login_tried"] if "start_trials" in node.facts else None
    arrived = {session["at"] for session in tried["sessions"]} if tried else set()
    connected = {pair["remote"] for pair in list_db_connections(node)}
    return sorted(connected) if arrived and arrived.isdisjoint(connected) else []


def _has_written_to_this_server(service: ServiceFacts, node: Node) -> bool:
    """Return whether the node's latest punch is recent, and too late to have come here by replication."""
    writable_for = service.store["server"].get("writable_for")
    seconds = math.inf if writable_for is None else writable_for - get_seconds_between_readings(node, service.store)
    return wall_clock_checks.has_punched_within(service, node, seconds)


def _demand_proof_of_use(service: ServiceFacts, action_plan: ActionPlan) -> Findings:
    found = f"The store that the run has read shows neither a connection of {service.name}, nor a recent write."
    do = f"Check that the nodes are connected to this very store. Then {CONFIRM_ADVICE}"
    return service.demand_proof(action_plan, Refusal("proof-missing", found, do))
