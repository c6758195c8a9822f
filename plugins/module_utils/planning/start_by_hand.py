# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Asks the gate whether a node may be started by hand. No text offers such a start without asking here.

Nothing checks the start itself. So it is offered only where a run would get a permit on the same evidence.
"""

from __future__ import annotations

from collections.abc import Collection

from ..gate.restores import OLDER_STORE_CODE, check_store_not_restored, find_sign_of_restore
from ..gate.starts import OLDER_STORE, check_source_in_use
from ..readings import Observations
from ..refusal import Refusal
from ..sources import EMBEDDED
from .checks.second_service import find_second_timestamp_service
from .checks.wall_clock_checks import has_served_on_this_store
from .facts import ServiceFacts
from .restored_backup import check_restore_is_settled

ASK_STATUS = "Start a node only when the status says so."
"""The sentence for advice after which a start may be safe, while the gate cannot say so yet."""

_AWAIT_PUNCH = (
    "Check the status again in two minutes. If the database has every commit of the former one, as after a move, give"
    " that reason in timelock_accept_identity."
)


def check_start_by_hand(service: ServiceFacts, names: Collection[str]) -> Refusal | None:
    """Return why the gate would not let these nodes start with the files that they have; None if it would."""
    if service.store_state is None:
        return Refusal("proof-missing", "The store was not read.")
    for source in sorted({service.readings[name].source or EMBEDDED for name in names}):
        if refusal := check_source_in_use(service.sources, service.store_reading, service.readings, source):
            return refusal
        if source != EMBEDDED:
            continue
        if refusal := check_restore_is_settled(service) or _check_other_clients_and_punches(service):
            return refusal
    return None


def offer_start_after_edit(service: ServiceFacts, offer: str) -> str:
    """Return the ``offer`` of a start for advice that gives nodes their embedded file; or a sentence in its place.

    The gate is asked about the time after that edit. The advice must make sure that no node has served on TimeLock.
    """
    edited = [node.name for node in service.readable_nodes]
    sources = service.sources.with_nodes(edited, EMBEDDED)._replace(used=[EMBEDDED])
    readings = {**service.readings}
    for node in service.readable_nodes:
        serves_embedded = node.serves and (node.runs_old or node.timelock_use.may_use_former_file)
        readings[node.name] = node.reading._replace(source=EMBEDDED, serves=serves_embedded)

    store, seen = service.store_reading, Observations(readings, accept_identity=service.request.accept_identity)
    refusal = check_source_in_use(sources, store, readings, EMBEDDED) or check_store_not_restored(store, seen)
    return ASK_STATUS if refusal or _check_other_clients_and_punches(service) else offer


def _check_other_clients_and_punches(service: ServiceFacts) -> Refusal | None:
    if second_service := find_second_timestamp_service(service):
        return second_service[0]

    # The gate takes any node that serves as a proof of the store, since a run reads the punches again after its stop.
    # A start by hand has no second reading, and the node may be serving from a block that the store has lost.
    sign = find_sign_of_restore(service.store_reading, service.readings)
    if not sign or service.request.accept_identity:
        return None
    if any(node.serves and has_served_on_this_store(service, node) for node in service.readable_nodes):
        return None
    return Refusal(OLDER_STORE_CODE, f"{sign} No node is seen to have used it since.", _AWAIT_PUNCH, OLDER_STORE)
