# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Detects a second embedded timestamp service: an unknown client that advances the bound while no node serves."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from ...addresses import AddressSet, Endpoints
from ...gate.second_service import find_second_service, has_foreign_block, name_client
from ...gate.starts import list_nodes_that_may_run
from ...readings import Observations, SessionsReading
from ...refusal import Refusal
from ...stores.clients.sessions import NODES, list_gaps, strangers
from ...stores.session_names import StoreSession, describe_sessions
from ..action_plan import ActionPlan
from ..facts import ServiceFacts
from ..sessions.pods import get_all_pod_addresses
from ..sessions.route import get_endpoint, get_local_endpoints
from ..sessions.visibility import list_unrelated_client_addresses
from ..store_snapshot import will_fence_old_login


def describe_strangers(sessions: Sequence[StoreSession], own_addresses: Sequence[str], hosts: Sequence[str]) -> str:
    """Describe the ``sessions`` that are not from running nodes, and those on the ``hosts`` of stopped ones."""
    own = AddressSet(list(own_addresses))
    others = describe_sessions([session for session in sessions if session["address"] not in own])
    return "; ".join(filter(None, [others, *(f"a process on the host of {name}" for name in hosts)]))


def _list_foreign_sessions(service: ServiceFacts) -> list[StoreSession]:
    store, request, may_run = service.store, service.request, list_nodes_that_may_run(service.sources, service.readings)
    of_hosts = [one for name, host in request.hosts.items() if name in may_run for one in request.resolve(host)]
    of_pods = get_all_pod_addresses(*(node for node in service.nodes if node.name in may_run))
    own = AddressSet([*of_hosts, *of_pods])
    others = strangers(store["sessions"], AddressSet(list_unrelated_client_addresses(service)), store["view"])
    foreign = [session for session in others if session["address"] not in own]
    if service.record.has_unfinished_run:
        return foreign  # The step that starts its nodes knows them only by these addresses, and the plan foresees it.
    # A node may reach the store from another address than the inventory's. Its own sockets then tell its sessions.
    own_sockets = get_local_endpoints(*(node for node in service.nodes if node.name in may_run))
    return [session for session in foreign if get_endpoint(session) not in own_sockets]


def describe_others(service: ServiceFacts) -> str:
    """Describe the sessions at the store that no running node accounts for."""
    view = service.store["view"]
    ends = Endpoints(view["addresses"], view["ports"]) if view["kind"] == NODES else ()
    stopped = [node for node in service.nodes if not node.running]
    hosts = [node.name for node in stopped if any(end in ends for end in node.process.connected_others)]
    return describe_strangers(_list_foreign_sessions(service), (), hosts)


def find_second_timestamp_service(service: ServiceFacts) -> list[Refusal]:
    """Return the gate's refusal of an unknown client, if a run that has died may have left nodes to start."""
    if not service.record.has_unfinished_run or service.is_locked_by_live_run:
        return []
    return check_sessions_beside_block(service)


def check_sessions_beside_block(service: ServiceFacts) -> list[Refusal]:
    """Return the refusal that the gate would give if a run, which checks again, found the sessions as they are."""
    if "sessions" not in service.store:
        return []
    sessions = SessionsReading(describe_others(service), None, list_gaps(service.store["view"]))
    seen = Observations(service.readings, sessions=sessions, confirmed_client=service.confirmed_client)
    return list(filter(None, [find_second_service(service.sources, service.store_reading, seen)]))


def suppose_client_stopped(service: ServiceFacts) -> ServiceFacts:
    """Return the ``service`` as it will be once the operator has stopped the second service, and said so if need be."""
    foreign = _list_foreign_sessions(service)
    sessions = [session for session in service.store["sessions"] if session not in foreign]
    nodes = tuple(replace(node, process=node.process._replace(connected_others=())) for node in service.nodes)
    after = replace(service, nodes=nodes, store={**service.store, "sessions": sessions})
    needs_word = find_second_timestamp_service(after)
    return replace(after, confirmed_client=name_client(service.store_reading)) if needs_word else after


def check_no_second_timestamp_service(service: ServiceFacts, action_plan: ActionPlan) -> list[Refusal]:
    """Refuse to start nodes while a second timestamp service is live, unless the run will lock out its login.

    The record then notes that fence.
    """
    if service.is_restored_by(action_plan) or not will_fence_old_login(service.store, service.request.procedure):
        return find_second_timestamp_service(service)
    if not service.request.rehearsal:
        return []
    return find_second_timestamp_service(service) or _check_fence_hides_no_client(service)


def _check_fence_hides_no_client(service: ServiceFacts) -> list[Refusal]:
    """Refuse a rehearsal that could not lift its fence again: it checks the store's hosts only behind that fence."""
    needs_hosts = "view" in service.store and service.store["view"]["hosts"] and not service.confirmed_client
    if not (needs_hosts and service.store_state and has_foreign_block(service.sources, service.store_reading)):
        return []
    found = f"A client has moved the bound to {service.store_reading.number}, and the rehearsal's fence would hide it."
    return [Refusal("proof-missing", found, "Abort the unfinished run first, and rehearse afterwards.")]
