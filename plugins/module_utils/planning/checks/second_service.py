# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Detects a second embedded timestamp service: an unknown client that advances the bound while no node serves."""

from __future__ import annotations

from collections.abc import Sequence

from ...addresses import AddressSet
from ...gate.starts import check_second_service, list_nodes_that_may_run
from ...refusal import Refusal
from ...stores.clients.sessions import strangers
from ...stores.session_names import StoreSession, describe_sessions
from ..action_plan import ActionPlan
from ..facts import ServiceFacts
from ..sessions.visibility import list_unrelated_client_addresses
from ..store_snapshot import will_fence_old_login


def describe_strangers(sessions: Sequence[StoreSession], own_addresses: Sequence[str]) -> str:
    """Return the ``sessions`` that are not from the hosts of the service's own nodes, as the gate takes them."""
    own = AddressSet(list(own_addresses))
    others = [session for session in sessions if session["address"] not in own]
    return describe_sessions(others) if others else ""


def find_second_timestamp_service(service: ServiceFacts) -> list[Refusal]:
    """Return the gate's refusal if the bound has moved while the nodes were stopped, and others have sessions."""
    store, request = service.store, service.request
    if not (store.get("sessions") and service.record.has_unfinished_run) or service.is_locked_by_live_run:
        return []
    may_run = list_nodes_that_may_run(service.sources, service.readings)
    own = [address for name, host in request.hosts.items() if name in may_run for address in request.resolve(host)]
    others = strangers(store["sessions"], AddressSet(list_unrelated_client_addresses(service)), store["view"])
    sessions = describe_strangers(others, own)
    return list(
        filter(None, [check_second_service(service.sources, service.store_reading, service.readings, sessions)])
    )


def check_no_second_timestamp_service(service: ServiceFacts, action_plan: ActionPlan) -> list[Refusal]:
    """Refuse to start nodes while a second timestamp service is live, unless the run will lock out its login.

    The record then notes that fence.
    """
    goes_back = service.request.puts_back or service.request.rehearsal or action_plan.only_back
    is_shut_out = will_fence_old_login(service.store, service.request.procedure) and not goes_back
    return [] if is_shut_out else find_second_timestamp_service(service)
