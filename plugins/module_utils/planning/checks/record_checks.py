# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks of a service's handover record: who has its lock, which run is unfinished, and that it matches the store."""

from __future__ import annotations

from ... import sentences
from ...findings import build_accepted_risk_note, build_note
from ...identity import require_same_store
from ...node.files.epoch import SERVER_LIST
from ...refusal import Refusal, advise_on_lock
from ...stores.record import RunLockHolder
from ..action_plan import MIGRATE, RENAME, ROLL_BACK, ActionPlan
from ..facts import Findings, ServiceFacts
from ..nodes import HELD
from ..procedure import get_procedure
from ..service_state import ServiceState
from .jumps import BOTH_SIDES
from .rejoining import advise_on_node_left_held

OLDER_STORE_ADVICE = "Nodes on TimeLock can keep running. See 'Somebody restored a backup' in the manual"
_UNFINISHED_RUN_REFUSALS = {
    MIGRATE: ("rename-not-migrated", "A migration of {} began", "Finish that migration first, or abort it."),
    ROLL_BACK: ("reverse-unfinished", "The rollback of {} to its embedded timestamps began", None),
    RENAME: ("rename-unfinished", "A rename of the namespace of {} began", None),
}


def refuse_other_unfinished_run(began: str | None, direction: str, name: str) -> Refusal | None:
    """Return a refusal to migrate, roll back or rename while a run of another of these kinds is unfinished; else None.

    ``direction`` is the kind of the requested run.

    ``began`` is the direction of the unfinished run. An unfinished migration may be rolled back.
    """
    undoing = get_procedure(began).undone_by
    if began in (None, direction) or (undoing and undoing.direction == direction):
        return None
    code, found, do = _UNFINISHED_RUN_REFUSALS[began]
    return Refusal(code, f"{found.format(name)}, and is unfinished.", do)


def check_no_other_unfinished_run(service: ServiceFacts) -> Refusal | None:
    """Return a refusal if a run of another playbook, or a rename to another namespace, is unfinished."""
    record, request = service.record, service.request
    if service.request_abandons_blocked_undo:
        return None
    if request.procedure.enters_new_namespace and service.state is ServiceState.RENAMING:
        if service.unfinished_rename_target == request.rename_to or service.requests_undo_of_rename:
            return None
        found = f"The rename of {service.name} to {service.unfinished_rename_target} is unfinished."
        return Refusal("rename-unfinished", found)
    refusal = refuse_other_unfinished_run(record.unfinished_direction, request.direction, service.name)
    if refusal and request.rolls_back_without_timelock:
        return Refusal(refusal.code, refusal.found, advise_on_timelock_lost_in_rename(service))
    return refusal


def advise_on_timelock_lost_in_rename(service: ServiceFacts) -> str | None:
    """Return the advice for a TimeLock that was lost during a namespace rename; None if no rename is unfinished."""
    if service.state is not ServiceState.RENAMING:
        return None
    left = service.record.document.get("renamed_from")
    return (
        f"Stop every node of {service.name} first: a running node takes timestamps as soon as a TimeLock answers. Then "
        f"restore or replace TimeLock at the same addresses. Use timelock_fast_forward to raise both {left} and "
        f"{service.unfinished_rename_target} above every timestamp that either namespace has issued. For that number, "
        f"see 'TimeLock is lost' in the manual. {BOTH_SIDES}"
    )


def check_service_not_locked(service: ServiceFacts, _action_plan: ActionPlan) -> list[Refusal]:
    """Return a refusal while another run has the service's lock."""
    return [refuse_locked_service(service, service.blocking_lock_holder)] if service.blocking_lock_holder else []


def refuse_locked_service(service: ServiceFacts, holder: RunLockHolder) -> Refusal:
    """Return the refusal that names the ``holder`` of the service's lock."""
    found = (
        f"The service {service.name} is locked by run {holder['run_id']} of {holder['user']} on {holder['host']} since "
        f"{holder['since']}."
    )
    return service.request.refuse_suspended(holder, found) or Refusal("operator-locked", found, advise_on_lock(holder))


def check_store_matches_earlier_runs(service: ServiceFacts, action_plan: ActionPlan) -> Findings:
    """Return refusals if the store is not the one that earlier runs have used, or has lost its record of them.

    The operator can accept the store by declaring that it has lost nothing.
    """
    if service.store_state is None:
        return []
    findings = [] if action_plan.held else check_no_orphaned_holds(service)
    refusal = _check_store_identity(service) or check_no_node_epoch_above_record(service)
    reason = service.request.accept_identity
    if refusal and reason:
        return [*findings, build_accepted_risk_note(reason, refusal.found)]
    if refusal and service.is_fully_on_timelock:
        return [*findings, build_note(f"{refusal.found} {OLDER_STORE_ADVICE}")]
    is_repeat = refusal and refusal.code in [finding.code for finding in findings]
    return [*findings, refusal] if refusal and not is_repeat else [*findings]


def check_no_orphaned_holds(service: ServiceFacts) -> list[Refusal]:
    """Return refusals for nodes that are still held, although no unfinished run would resume them.

    A node held by the recorded run, or an earlier one, was missing when that run ended.
    """
    refusals = []
    for node in service.readable_nodes:
        if node.mode != HELD:
            continue
        # A workload's hold does not name its run, which is the last one that it has obeyed.
        run = node.hold.get("run_id") or (node.probe.get("epoch") or {}).get("run_id", "unknown")
        held = sentences.STILL_HELD.format(node=node.name, run=run)
        is_on_record = 0 < node.obeyed_epoch <= service.record.epoch
        if is_on_record and node.workload:
            left = Refusal("config-nodes-disagree", f"{held}, which has ended without releasing it.", _RELEASE_ADVICE)
            refusals += [] if service.request.puts_back else [left]
        elif is_on_record:
            is_of_server_list = node.hold.get("playbook") == SERVER_LIST
            do = _FINISH_SERVER_LIST_ADVICE if is_of_server_list else advise_on_node_left_held(service, node)
            refusals.append(Refusal("config-nodes-disagree", f"{held}, which finished without this node.", do))
        else:
            refusals.append(Refusal("kvs-identity", f"{held}, but the store has no record of that run."))
    return refusals


_RELEASE_ADVICE = "Use abort to release the hold. That restores the workload's file and replicas."
_FINISH_SERVER_LIST_ADVICE = (
    "That run changed the TimeLock servers. Finish that change of the server list: that also starts the node."
)


def _check_store_identity(service: ServiceFacts) -> Refusal | None:
    """Return a refusal if the store is not the one that the unfinished run recorded when it began."""
    if not service.record.has_unfinished_run:
        return None
    try:
        require_same_store(service.record.document["identity"], service.store["identity"])
    except Refusal as refusal:
        return refusal
    return None


def check_no_node_epoch_above_record(service: ServiceFacts) -> Refusal | None:
    """Return a refusal if a node has seen a later run (a higher epoch) than the last one in the store's record.

    The record has lost writes or was restored from an older copy of the store, and the same may be true of the bound.
    """
    on_record = service.record.epoch
    obeyed = {node.name: node.obeyed_epoch for node in service.readable_nodes}
    ahead = [name for name, epoch in obeyed.items() if epoch > on_record]
    if not ahead:
        return None
    found = (
        f"The store has lost writes, or is an older copy: a run with epoch {max(obeyed.values())} has worked on"
        f" {', '.join(ahead)}, but the store has recorded no run{f' after epoch {on_record}' if on_record else ''}."
    )
    return Refusal("kvs-identity", f"{found} The epoch counts a service's runs.")
