# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks of the store: whether it was read, is in a usable state, and holds a bound that nothing contradicts."""

from __future__ import annotations

from ...bound import ACTIVE
from ...findings import NOTE, Finding, note
from ...printable import printable
from ...refusal import Refusal
from ...stores.interface import BOUND_CHANGE, THE_STORE, WAY_BACK
from ..course import Course
from ..facts import Findings, Service
from ..service_state import MISPLACED, ServiceState
from ..store_look import replication_of
from .closed_store import check_closed_by_rollback, is_rolling_back, note_closed
from .manual_migration import requested_repair
from .numbers import contradiction
from .record_checks import check_no_other_procedure


def check_store_was_read(service: Service, _course: Course) -> Findings:
    """Why the store could not be read."""
    return [service.store["refusal"]] if "refusal" in service.store else []


def check_store_usable(service: Service, _course: Course) -> Findings:
    """A refusal for a state of the store that no run can begin with, or that another playbook has left."""
    if service.store_state is None:
        return []
    found = check_no_other_procedure(service) or check_store_state(service)
    return [found] if found else []


def check_store_state(service: Service) -> Refusal | None:
    """A refusal for the store's state alone."""
    code = service.store.get("code")
    if not code:
        return check_closed_by_rollback(service)
    if (requested_repair(service) and code == MISPLACED) or service.began_on_timelock:
        return None
    reason = service.store["reason"]
    if code == MISPLACED and service.state.is_leaving_namespace:
        return Refusal(code, reason, _BRING_IT_BACK)
    return Refusal(code, reason)


_BRING_IT_BACK = (
    "Start nothing. A repair cannot move the backup during a rollback or a rename. Move it by hand, as 'A number is"
    " to be written by hand' in the runbook says."
)


def note_began_on_timelock(service: Service, _course: Course) -> Findings:
    """A note on a service that began on TimeLock."""
    return [note("its store never held a bound: it began on TimeLock")] if service.began_on_timelock else []


def check_not_rolled_back_by_hand(service: Service, _course: Course) -> Findings:
    """A refusal or a note if the record has the service on TimeLock, but the store is active and no node is there.

    A bound made live by hand must be above all timestamps that TimeLock issued, and only TimeLock knows those.
    """
    on_record = service.record.outcome and not service.record.left_embedded
    if service.store_state != ACTIVE or not on_record or service.record.unfinished or service.on_timelock:
        return []
    bound, fresh = service.store["bound"] or 0, service.fresh_timestamp
    if fresh is None or fresh <= bound:
        return [note(_TAKEN_BACK)]
    found = (
        f"The service {service.name} was on TimeLock, and its store is active again with the bound {bound}. That is"
        f" below TimeLock's fresh timestamp {fresh}."
    )
    return [Refusal("bound-contradicted", found, _RAISE_IT)]


_TAKEN_BACK = (
    "on record it is on TimeLock, and somebody has rolled it back since, by hand: nobody here knows whether its bound"
    " was brought above all that TimeLock gave out (see 'Back to embedded timestamps' in the runbook)"
)
_RAISE_IT = (
    "Stop every node now: they issue timestamps that TimeLock has issued. Then raise the bound above them: see 'Back to"
    " embedded timestamps' in the runbook."
)


def check_rights(service: Service, course: Course) -> Findings:
    """A refusal where the login may not do what the run would do."""
    missing = service.store.get("missing_rights")
    if not missing or not course.changes_store:
        return []
    return [
        Refusal("kvs-denied", "The login lacks rights.", f"As a database administrator, run: {'; '.join(missing)}.")
    ]


def check_record_is_safe(service: Service, course: Course) -> Findings:
    """A refusal if the record could be lost while the service's data survives.

    It is only a note if a run is unfinished, and in a rollback: neither can wait for a repair of the keyspace.
    """
    risk = service.store.get("record_at_risk")
    if not risk or not course.changes_store:
        return []
    is_urgent = service.record.unfinished or service.request.procedure.reactivates_bound
    refusal = Refusal.of({**risk, "code": "kvs-record-at-risk"})
    return [note(f"{refusal.found} {refusal.do}") if is_urgent else refusal]


def check_replication(service: Service, course: Course) -> Findings:
    """Refusals and notes on standbys and subscribers.

    What hinders a rollback is a note to a migration, which may need one. It is a note to the rollback of an unfinished
    run too: its nodes may be down, and a subscriber goes on whenever it gets what it lacks.
    """
    said: Findings = []
    procedure, takes_lock = service.request.procedure, course.changes_store or bool(course.turns)
    for finding in replication_of(service.store):
        of_way_back = finding.concerns == WAY_BACK
        concerned = takes_lock and (finding.concerns not in (WAY_BACK, BOUND_CHANGE) or procedure.changes_bound)
        deferred = of_way_back and (procedure.starts_embedded or service.record.unfinished)
        if concerned and finding.refuses and not deferred:
            said.append(Refusal(finding.code, finding.found, finding.do))
        elif concerned or finding.concerns == THE_STORE:
            before = "a failed start rolls back by itself, so see to this first. " if procedure.starts_embedded else ""
            text = printable(f"{before if of_way_back else ''}{finding.found} {finding.do}")
            said.append(Finding("", text, kind=NOTE if finding.refuses else finding.kind))
    return said


def rollback_needs(service: Service) -> list[str]:
    """What an administrator must do so that the store's replication bears a rollback, in sentences."""
    return [printable(f"{one.found} {one.do}") for one in replication_of(service.store) if one.concerns == WAY_BACK]


def check_bound_is_highest(service: Service, _course: Course) -> Findings:
    """A refusal if another known number is above the bound.

    A store restored to an older state is allowed if the nodes are on TimeLock, since it does not affect them.
    """
    if service.store_state is None or is_rolling_back(service):
        return []
    store = service.store
    wrong = contradiction(store, service.record.document, service.fresh_timestamp, service.lost_its_invalidation)
    if wrong is None:
        return []
    if wrong.code == "bound-below-record" and (service.has_arrived or service.state is ServiceState.RENAMING):
        return [note(f"{wrong.found} The store was put back to an older state; its nodes are on TimeLock.")]
    return [wrong]


OF_A_HANDOVER = (
    check_store_was_read,
    note_began_on_timelock,
    note_closed,
    check_not_rolled_back_by_hand,
    check_store_usable,
    check_rights,
    check_record_is_safe,
    check_replication,
)
