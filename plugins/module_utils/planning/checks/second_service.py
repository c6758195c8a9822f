# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Detects a second embedded timestamp service: an unknown client that advances the bound while no node serves."""

from __future__ import annotations

from collections.abc import Sequence

from ...addresses import AddressSet
from ...bound import ACTIVE, BUFFER
from ...refusal import Refusal
from ...stores.clients.sessions import strangers
from ...stores.session_names import StoreSession, describe_sessions
from ..action_plan import MIGRATE, ROLL_BACK, ActionPlan
from ..facts import ServiceFacts
from ..nodes import HELD
from ..service_record import StoredRunHistory
from ..sessions.visibility import list_unrelated_client_addresses
from ..store_snapshot import StoreSnapshot, will_fence_old_login
from ..timestamp_sources import find_node_timestamp_sources

SECOND_SERVICE_CODE = "second-timestamp-service"


def has_bound_moved_since_stop(store: StoreSnapshot) -> bool:
    """Return whether a client may have taken timestamps from the store since the unfinished run stopped the nodes.

    Until the handover bound (TS) is on record, a node may have taken a block of timestamps in an election during the
    stop. The block then counts only if a client has written one of its timestamps into the store. So it does in a
    rollback, whose bound is not on record.
    """
    record, bound = StoredRunHistory(store.get("record") or {}), store.get("bound")
    if record.unfinished_direction not in (MIGRATE, ROLL_BACK) or store.get("state") != ACTIVE or bound is None:
        return False
    if record.unfinished_direction == ROLL_BACK:
        return any(int(witness["number"]) > bound - BUFFER for witness in store["corroboration"])
    before, ts = int(record.document.get("bound_before") or 0), int(record.recorded_timestamps.get("bound", -1))
    if ts >= before:
        return bound > ts
    return 0 < before < bound and any(int(witness["number"]) > before for witness in store["corroboration"])


def refuse_second_timestamp_service(
    bound: int | None, sessions: Sequence[StoreSession], may_run: Sequence[str]
) -> Refusal:
    """Return the refusal which says that a second timestamp service is live, and names its ``sessions``.

    If nodes ``may_run``, it says that the sessions may be theirs instead.
    """
    state = f"may be live, unless it is {', '.join(may_run)}: the other" if may_run else "is live: the"
    found = (
        f"A second timestamp service {state} nodes were stopped, but the bound has moved to {bound}, and the store has"
        f" sessions of others: {describe_sessions(sessions)}."
    )
    return Refusal(SECOND_SERVICE_CODE, found)


def find_second_timestamp_service(service: ServiceFacts) -> list[Refusal]:
    """Return a refusal if the bound has moved while the nodes were stopped, and unknown clients have sessions."""
    store = service.store
    if not store.get("sessions") or service.is_locked_by_live_run or not has_bound_moved_since_stop(store):
        return []
    if any(node.running and not node.is_down for node in service.nodes):
        return []
    sources, stopped = (
        find_node_timestamp_sources(service),
        [node.name for node in service.nodes if node.is_down and not node.running],
    )
    may_run = [name for name, source in sources.items() if name not in stopped and source != HELD]
    hosts = [host for name, host in service.request.hosts.items() if name in may_run]
    own = AddressSet([address for host in hosts for address in service.request.resolve(host)])
    others = strangers(store["sessions"], AddressSet(list_unrelated_client_addresses(service)), store["view"])
    sessions = [session for session in others if session["address"] not in own]
    return [refuse_second_timestamp_service(store["bound"], sessions, may_run)] if sessions else []


def check_no_second_timestamp_service(service: ServiceFacts, _action_plan: ActionPlan) -> list[Refusal]:
    """Refuse to start nodes while a second timestamp service is live, unless the run will lock out its login.

    The record then notes that fence.
    """
    request = service.request
    is_shut_out = will_fence_old_login(service.store, request.procedure) and not (
        request.puts_back or request.rehearsal
    )
    return [] if is_shut_out else find_second_timestamp_service(service)
