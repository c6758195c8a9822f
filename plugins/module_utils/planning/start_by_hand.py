# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Asks the gate whether a node may be started by hand. No text offers such a start without asking here.

Nothing checks the start itself. So it is offered only where a run would get a permit on the same evidence.
"""

from __future__ import annotations

from collections.abc import Sequence

from .. import sentences
from ..gate.restores import OLDER_STORE_CODE, check_store_not_restored, find_sign_of_restore
from ..gate.second_service import SECOND_SERVICE_CODE, UNKNOWN_CLIENT, check_fenced_service
from ..gate.starts import ELSEWHERE, OLDER_STORE, check_source_in_use, find_outside_election
from ..readings import Observations, Readings
from ..refusal import Refusal
from ..sources import EMBEDDED, Sources
from .checks.second_service import check_sessions_beside_block, describe_others
from .checks.wall_clock_checks import has_served_on_this_store
from .facts import ServiceFacts

ASK_STATUS = "Start a node only when the status says so."
"""The sentence for advice after which a start may be safe, while the gate cannot say so yet."""

_KEEP_ONE_ELECTION = "See 'Several elections' in the manual."
_AWAIT_PUNCH = (
    "Check the status again in two minutes. If the database has every commit of the former one, as after a move, give"
    " that reason in timelock_accept_identity."
)


def check_start_by_hand(service: ServiceFacts, names: Sequence[str]) -> Refusal | None:
    """Return why the gate would not let these nodes start with the files that they have; None if it would.

    The store must have been read.
    """
    sources, store, readings = service.sources, service.store_reading, service.readings
    for source in sorted({readings[name].source or EMBEDDED for name in names}):
        if source == EMBEDDED:
            refusal = _check_embedded_start(service, sources, readings) or _check_election(service, names)
        else:
            refusal = check_source_in_use(sources, store, readings, source)
        if refusal and refusal.concerns == ELSEWHERE:
            # The gate's own advice is for a run that has failed.
            return Refusal(refusal.code, refusal.found, sentences.CONFIRM_DEAD_HOST, ELSEWHERE)
        if refusal:
            return refusal
    return None


def offer_start_after_edit(service: ServiceFacts, offer: str) -> str:
    """Return the ``offer`` of a start for advice that gives nodes their embedded file; or a sentence in its place.

    The gate is asked about the time after that edit. The advice itself must make sure that no node has served on
    TimeLock, and that the file has a place in the election.
    """
    edited = [node.name for node in service.readable_nodes]
    sources = service.sources.with_nodes(edited, EMBEDDED)._replace(used=[EMBEDDED])
    readings = {**service.readings}
    for node in service.readable_nodes:
        serves_embedded = node.serves and (node.runs_old or node.timelock_use.may_use_former_file)
        readings[node.name] = node.reading._replace(source=EMBEDDED, serves=serves_embedded)
    return ASK_STATUS if _check_embedded_start(service, sources, readings) else offer


def _check_embedded_start(service: ServiceFacts, sources: Sources, readings: Readings) -> Refusal | None:
    """Ask what the gate's ``check_start`` asks, but for the age of the sessions, which the plan has just read."""
    store = service.store_reading
    if refusal := check_source_in_use(sources, store, readings, EMBEDDED):
        return refusal
    if store.record.get("fence") and (behind_fence := check_fenced_service(store)):
        return behind_fence
    if in_the_open := check_sessions_beside_block(service):
        if describe_others(service) and not service.record.has_unfinished_run:
            return _refuse_beside_other_sessions(service)
        return in_the_open[0]
    seen = Observations(readings, accept_identity=service.request.accept_identity)
    return check_store_not_restored(store, seen) or _check_node_started_after_restore(service)


def _refuse_beside_other_sessions(service: ServiceFacts) -> Refusal:
    """Word the gate's refusal for a service that no run has stopped. Its sessions may be a pooler's idle ones."""
    found = f"Others have sessions at the store, and may have a block of its timestamps: {describe_others(service)}."
    return Refusal(SECOND_SERVICE_CODE, found, sentences.RULE_OUT_CLIENT, UNKNOWN_CLIENT)


def _check_node_started_after_restore(service: ServiceFacts) -> Refusal | None:
    """Return a refusal if a sign of a restore is settled only by nodes that may be older than the restore.

    The gate takes any node that serves, since a run reads the punches again after its stop. A start by hand has no
    second reading, and such a node may be serving from a block that the store has lost.
    """
    sign = find_sign_of_restore(service.store_reading, service.readings)
    if not sign or service.request.accept_identity:
        return None
    if any(node.serves and has_served_on_this_store(service, node) for node in service.readable_nodes):
        return None
    return Refusal(OLDER_STORE_CODE, f"{sign} No node is seen to have used it since.", _AWAIT_PUNCH, OLDER_STORE)


def _check_election(service: ServiceFacts, names: Sequence[str]) -> Refusal | None:
    outside = find_outside_election(service.sources, service.store_reading, service.readings, names)
    return Refusal(SECOND_SERVICE_CODE, " ".join(outside.values()), _KEEP_ONE_ELECTION) if outside else None
