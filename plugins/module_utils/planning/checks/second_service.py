# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Detects a second embedded timestamp service: a client that takes a block of the store while no node serves."""

from __future__ import annotations

from collections.abc import Sequence

from ...addresses import AddressSet
from ...bound import ACTIVE, BUFFER
from ...refusal import Refusal
from ...stores.clients.sessions import strangers
from ...stores.session_names import Session, describe_sessions
from ..course import MIGRATE, REVERSE, Course
from ..facts import Service
from ..nodes import HELD
from ..on_record import OnRecord
from ..sessions.visibility import known_clients
from ..sides import sides_now
from ..store_look import StoreLook, will_be_fenced

SECOND_SERVICE = "second-timestamp-service"


def has_moved_since_stop(store: StoreLook) -> bool:
    """Return whether somebody may have taken a block since the unfinished run stopped the nodes.

    Until TS is on record, a node may have taken the block in an election during the stop. It then counts only if a
    client has written one of its timestamps into the store. So it does in a rollback, whose bound is not on record.
    """
    record, bound = OnRecord(store.get("record") or {}), store.get("bound")
    if record.began not in (MIGRATE, REVERSE) or store.get("state") != ACTIVE or bound is None:
        return False
    if record.began == REVERSE:
        return any(int(witness["number"]) > bound - BUFFER for witness in store["corroboration"])
    before, ts = int(record.document.get("bound_before") or 0), int(record.numbers.get("bound", -1))
    if ts >= before:
        return bound > ts
    return 0 < before < bound and any(int(witness["number"]) > before for witness in store["corroboration"])


def refuse_second_service(bound: int | None, sessions: Sequence[Session], may_run: Sequence[str]) -> Refusal:
    """Return the refusal for a live timestamp service, unless the ``sessions`` are of nodes that ``may_run``."""
    state = f"may be live, unless it is {', '.join(may_run)}: the other" if may_run else "is live: the"
    found = (
        f"A second timestamp service {state} nodes were stopped, but the bound has moved to {bound}, and the store has"
        f" sessions of others: {describe_sessions(sessions)}."
    )
    return Refusal(SECOND_SERVICE, found)


def find_second_service(service: Service) -> list[Refusal]:
    """Return a refusal if the plan's reading shows a second timestamp service."""
    store = service.store
    if not store.get("sessions") or service.run_is_at_it or not has_moved_since_stop(store):
        return []
    if any(node.running and not node.is_down for node in service.nodes):
        return []
    sides, stopped = sides_now(service), [node.name for node in service.nodes if node.is_down and not node.running]
    may_run = [name for name, side in sides.items() if name not in stopped and side != HELD]
    hosts = [host for name, host in service.request.hosts.items() if name in may_run]
    own = AddressSet([address for host in hosts for address in service.request.resolve(host)])
    others = strangers(store["sessions"], AddressSet(known_clients(service)), store["view"])
    sessions = [session for session in others if session["address"] not in own]
    return [refuse_second_service(store["bound"], sessions, may_run)] if sessions else []


def check_no_second_service(service: Service, _course: Course) -> list[Refusal]:
    """Refuse to start nodes beside a second timestamp service, unless a fence shuts it out. The record notes that."""
    request = service.request
    is_shut_out = will_be_fenced(service.store, request.procedure) and not (request.puts_back or request.rehearsal)
    return [] if is_shut_out else find_second_service(service)
