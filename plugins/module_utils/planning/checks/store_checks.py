# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks of the store: whether it was read, is in a usable state, and holds a bound that nothing contradicts."""

from __future__ import annotations

from ...bound import ACTIVE
from ...findings import NOTE, PROOF_BASIS, Finding, build_note
from ...gate.numbers import check_bound_is_highest, covers
from ...printable import printable
from ...readings import KnownNumbers
from ...refusal import Refusal
from ...stores.interface import (
    BOUND_CHANGE,
    FOREIGN_CODE,
    FROZEN_BOUND,
    IDLE_SESSIONS,
    SPLIT_SCHEMA,
    THE_STORE,
    UNDURABLE,
    WAY_BACK,
)
from ..action_plan import ActionPlan
from ..closed_store_punches import is_from_waiting_node
from ..facts import Findings, ServiceFacts
from ..service_state import MISPLACED_BACKUP_CODE, ServiceState
from ..store_snapshot import list_replication_findings
from .closed_store import check_closure_is_from_rollback, is_closed_mid_rollback, note_closed_store
from .manual_migration import get_requested_repair
from .record_checks import OLDER_STORE_ADVICE, check_no_other_unfinished_run


def check_store_was_read(service: ServiceFacts, _action_plan: ActionPlan) -> Findings:
    """Return the refusal that says why the store could not be read, if it could not."""
    return [service.store["refusal"]] if "refusal" in service.store else []


def check_store_usable(service: ServiceFacts, _action_plan: ActionPlan) -> Findings:
    """Return a refusal if no run can begin with the store's state, or another playbook's run is unfinished."""
    if service.store_state is None:
        return []
    refusal = check_no_other_unfinished_run(service) or check_timestamp_table_state(service)
    return [refusal] if refusal else []


def check_timestamp_table_state(service: ServiceFacts) -> Refusal | None:
    """Return a refusal if the store's timestamp table is in a state that no run can begin with."""
    code = service.store.get("code")
    if not code:
        return check_closure_is_from_rollback(service)
    if (get_requested_repair(service) and code == MISPLACED_BACKUP_CODE) or service.never_ran_embedded:
        return None
    reason = service.store["reason"]
    if code == MISPLACED_BACKUP_CODE and service.state.is_rolling_back_or_renaming:
        return Refusal(code, reason, _MOVE_BACKUP_ADVICE)
    return Refusal(code, reason)


_MOVE_BACKUP_ADVICE = (
    "Start nothing. A repair cannot move the backup during a rollback or a rename. Move it by hand, as 'Repair the"
    " bound by hand' in the manual says."
)


def note_never_ran_embedded(service: ServiceFacts, _action_plan: ActionPlan) -> Findings:
    """Return a note if the service has used TimeLock from its first start, so that its store never had a bound."""
    found = "the service began on TimeLock, so its store has no bound. No action is needed"
    return [build_note(found)] if service.never_ran_embedded else []


def check_not_rolled_back_by_hand(service: ServiceFacts, _action_plan: ActionPlan) -> Findings:
    """Return a refusal or a note if the record has the service on TimeLock, but somebody rolled it back by hand.

    The store is then active, and no node is configured for TimeLock.

    A bound made live by hand must be above all timestamps that TimeLock issued, and only TimeLock knows those.
    """
    on_record = service.record.outcome and not service.record.last_run_ended_embedded
    if (
        service.store_state != ACTIVE
        or not on_record
        or service.record.has_unfinished_run
        or service.timelock_node_names
    ):
        return []
    bound, fresh = service.store["bound"] or 0, service.fresh_timestamp
    if fresh is None or covers(bound, fresh):
        return [build_note(_MANUAL_ROLLBACK_NOTE)]
    found = (
        f"The service {service.name} was on TimeLock, and its store is active again with the bound {bound}. That is"
        f" below TimeLock's fresh timestamp {fresh}."
    )
    return [Refusal("bound-contradicted", found, _RAISE_BOUND_ADVICE)]


_MANUAL_ROLLBACK_NOTE = (
    "the service was migrated, and then rolled back by hand. Check that its bound was raised above every timestamp "
    "that TimeLock issued: see 'Back to embedded timestamps' in the manual"
)
_RAISE_BOUND_ADVICE = (
    "Stop every node now: they repeat timestamps that TimeLock has issued. Then raise the bound above TimeLock's: see "
    "'Back to embedded timestamps' in the manual."
)


def check_login_rights(service: ServiceFacts, action_plan: ActionPlan) -> Findings:
    """Return a refusal if the database login lacks rights that the run needs."""
    missing = service.store.get("missing_rights")
    if not missing or not action_plan.changes_store:
        return []
    return [
        Refusal(
            "kvs-denied", "The database login lacks rights.", f"As a database administrator, run: {'; '.join(missing)}."
        )
    ]


def check_run_state_writes_are_durable(service: ServiceFacts, action_plan: ActionPlan) -> Findings:
    """Return a refusal if the handover record could be lost while the service's data survives.

    It is only a note if a run is unfinished, or a rollback is to bring the service up: neither can wait for a repair.
    """
    risk = service.store.get("record_at_risk")
    if not risk or not action_plan.changes_store:
        return []
    is_urgent = service.record.has_unfinished_run or _rolls_back_to_end_outage(service)
    refusal = Refusal.from_data({**risk, "code": "kvs-record-at-risk"})
    return [build_note(f"{refusal.found} {refusal.do}", PROOF_BASIS) if is_urgent else refusal]


def _rolls_back_to_end_outage(service: ServiceFacts) -> bool:
    is_down = service.is_down or service.request.rolls_back_without_timelock
    return service.request.procedure.reactivates_bound and is_down


def check_replication(service: ServiceFacts, action_plan: ActionPlan) -> Findings:
    """Return refusals and notes on the database's replication: its standbys and subscribers.

    What hinders a rollback is a note to a migration, which may need one. It is a note to the rollback of an unfinished
    run too: its nodes may be down, and a subscriber goes on whenever it gets what it lacks.
    """
    findings: Findings = []
    procedure, takes_lock = service.request.procedure, action_plan.changes_store or bool(action_plan.turns)
    ends_embedded = procedure.starts_embedded if service.request.puts_back else procedure.ends_embedded
    worth_waiting_for = (UNDURABLE,) if _rolls_back_to_end_outage(service) else (UNDURABLE, SPLIT_SCHEMA)
    for finding in list_replication_findings(service.store):
        of_rollback = finding.concerns == WAY_BACK
        of_bound = finding.concerns in (WAY_BACK, BOUND_CHANGE, FROZEN_BOUND, UNDURABLE)
        concerned = takes_lock and (not of_bound or procedure.changes_bound)
        deferred = of_rollback and (procedure.starts_embedded or service.record.has_unfinished_run)
        deferred &= not service.request.closes_store
        deferred |= finding.concerns == FROZEN_BOUND and service.record.has_unfinished_run and not ends_embedded
        if concerned and finding.is_refusal and not deferred:
            findings.append(Refusal(finding.code, finding.found, finding.do, predicts_start=finding.predicts_start))
        elif concerned and finding.concerns in worth_waiting_for and service.can_wait(action_plan):
            findings.append(Refusal(finding.code, finding.found, finding.do))
        elif concerned and finding.concerns == FOREIGN_CODE and service.can_wait(action_plan):
            findings += service.demand_proof(action_plan, Refusal(finding.code, finding.found, finding.do))
        elif concerned or finding.concerns == THE_STORE:
            before = _ROLLBACK_WARNING if procedure.starts_embedded else ""
            text = printable(f"{before if of_rollback else ''}{finding.found} {finding.do}")
            concerns = PROOF_BASIS if finding.concerns in (BOUND_CHANGE, UNDURABLE, IDLE_SESSIONS) else ""
            findings.append(Finding("", text, kind=NOTE if finding.is_refusal else finding.kind, concerns=concerns))
    return findings


_ROLLBACK_WARNING = "the run is not refused, but fix this first: if the start on TimeLock fails, the run rolls back. "


def list_rollback_prerequisites(service: ServiceFacts) -> list[str]:
    """Return sentences on what an administrator must change in the store's replication before a rollback."""
    return [
        printable(f"{finding.found} {finding.do}")
        for finding in list_replication_findings(service.store)
        if finding.concerns == WAY_BACK
    ]


def check_no_timestamp_above_bound(service: ServiceFacts, _action_plan: ActionPlan) -> Findings:
    """Return a refusal if a timestamp that is known to have been issued is above the store's bound.

    A store restored to an older state is allowed if the nodes are on TimeLock, since it does not affect them.
    """
    if service.store_state is None or is_closed_mid_rollback(service):
        return []
    store = service.store
    is_leaving = service.state.is_migrating and not (service.request.puts_back or service.request.rehearsal)
    may_wait_on_closed_store = bool(store.get("guarded") and is_leaving)
    may_be_on_timelock = (
        service.store_lost_invalidation or may_wait_on_closed_store or service.record.client_may_self_migrate
    )
    known = KnownNumbers.from_result(store, service.record.document)
    refusal = check_bound_is_highest(known, service.fresh_timestamp, may_be_on_timelock)
    if refusal is None:
        return []
    if refusal.code == "bound-below-record" and (
        service.is_fully_on_timelock or service.state is ServiceState.RENAMING
    ):
        return [build_note(f"{refusal.found} The store was reset to an older state. {OLDER_STORE_ADVICE}")]
    if refusal.code == "bound-contradicted" and _is_only_waiting_node_above_bound(service, known):
        found = f"{refusal.found} It is from TimeLock, and a node that waited on the closed store has written it."
        return [Refusal("kvs-client-waiting", found, _RAISE_ABOVE_WAITING_ADVICE)]
    return [refusal]


def _is_only_waiting_node_above_bound(service: ServiceFacts, known: KnownNumbers) -> bool:
    """Return whether no timestamp above the bound was used. The gate cannot tell that, so runs are still refused."""
    others = [witness for witness in known.witnesses if not is_from_waiting_node(service, witness.number)]
    return check_bound_is_highest(known._replace(witnesses=others), None, False) is None


_RAISE_ABOVE_WAITING_ADVICE = (
    "The nodes that serve can keep running. Give a node that still waits its embedded file, and stop it. Then raise"
    " the bound with the repair that the status prints: no other run can begin before that."
)


COMMON_STORE_CHECKS = (
    check_store_was_read,
    note_never_ran_embedded,
    note_closed_store,
    check_not_rolled_back_by_hand,
    check_store_usable,
    check_login_rights,
    check_run_state_writes_are_durable,
    check_replication,
)
