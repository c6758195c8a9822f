# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks of the record: who holds the service, which run is unfinished, and whether the record matches the store."""

from __future__ import annotations

from ...findings import note, note_accepted
from ...identity import later_identity
from ...node.files.epoch import SERVER_LIST
from ...refusal import Refusal
from ...stores.record import Holder
from ..course import MIGRATE, RENAME, REVERSE, Course
from ..facts import Findings, Service
from ..nodes import HELD
from ..procedure import get_procedure
from ..service_state import ServiceState
from .configuration_checks import GIVE_IT_THEIRS

_UNFINISHED = {
    MIGRATE: ("rename-not-migrated", "A migration of {} began", "Finish that migration first, or give it up."),
    REVERSE: ("reverse-unfinished", "The rollback of {} to its embedded timestamps began", None),
    RENAME: ("rename-unfinished", "A rename of the namespace of {} began", None),
}


def refuse_other_procedure(began: str | None, direction: str, name: str) -> Refusal | None:
    """The refusal of a run in ``direction`` while an unfinished run ``began`` in another direction.

    An unfinished migration may be reversed.
    """
    undoing = get_procedure(began).undone_by
    if began in (None, direction) or (undoing and undoing.direction == direction):
        return None
    code, found, do = _UNFINISHED[began]
    return Refusal(code, f"{found.format(name)}, and did not end.", do)


def check_no_other_procedure(service: Service) -> Refusal | None:
    """A refusal if a run of another playbook, or a rename to another namespace, is unfinished."""
    record, request = service.record, service.request
    if service.turns_around:
        return None
    if request.procedure.enters_new_namespace and service.state is ServiceState.RENAMING:
        if service.renaming_to == request.rename_to or service.is_to_be_renamed_back:
            return None
        found = f"A rename of {service.name} to {service.renaming_to} began, and did not end: end that first."
        return Refusal("rename-unfinished", found)
    wrong = refuse_other_procedure(record.began, request.direction, service.name)
    if wrong and request.timelock_is_lost:
        return Refusal(wrong.code, wrong.found, advice_after_lost_rename(service))
    return wrong


def advice_after_lost_rename(service: Service) -> str | None:
    """The advice if TimeLock was lost during a rename."""
    if service.state is not ServiceState.RENAMING:
        return None
    left = service.record.document.get("renamed_from")
    return (
        f"Stop every node of {service.name} first: one that runs takes timestamps as soon as a TimeLock answers. Then "
        f"bring the namespaces {left} and {service.renaming_to}, on a TimeLock at the "
        "same addresses, restored or new, above every timestamp that either ever gave out, with timelock_fast_forward:"
        " see 'TimeLock is lost' in the runbook for that number."
    )


def check_not_locked(service: Service, _course: Course) -> list[Refusal]:
    """A refusal while another run holds the service."""
    return [refuse_locked(service, service.holder)] if service.holder else []


def refuse_locked(service: Service, holder: Holder) -> Refusal:
    """The refusal that names the ``holder`` of the service's lock."""
    found = (
        f"The service {service.name} is held by run {holder['run_id']} of {holder['user']} on {holder['host']} since"
        f" {holder['since']}."
    )
    return service.request.refuse_suspended(holder, found) or Refusal("operator-locked", found)


def check_same_store(service: Service, course: Course) -> Findings:
    """Refusals where the store is not the one that runs have used, or has forgotten them.

    The operator can accept the store by declaring that it has lost nothing.
    """
    if service.store_state is None:
        return []
    found = [] if course.held else check_holds_have_a_run(service)
    refusal = _other_store(service) or check_record_knows_runs(service)
    reason = service.request.accept_identity
    if refusal and reason:
        return [*found, note_accepted(reason, refusal.found)]
    if refusal and service.has_arrived:
        return [*found, note(refusal.found)]
    said = refusal and refusal.code in [one.code for one in found]
    return [*found, refusal] if refusal and not said else [*found]


def check_holds_have_a_run(service: Service) -> list[Refusal]:
    """Refusals for held nodes that no unfinished run would resume.

    A node held by the recorded run, or an earlier one, was missing when that run ended.
    """
    refusals = []
    for node in service.read:
        if node.mode != HELD:
            continue
        # A workload's hold does not name its run, which is the last one that it has obeyed.
        run = node.hold.get("run_id") or (node.probe.get("epoch") or {}).get("run_id", "unknown")
        held = f"{node.name} is held by run {run}"
        is_on_record = 0 < node.obeyed_epoch <= service.record.epoch
        if is_on_record and node.workload:
            left = Refusal("config-nodes-disagree", f"{held}, which has ended without releasing it.", _RELEASE_IT)
            refusals += [] if service.request.puts_back else [left]
        elif is_on_record:
            do = _GO_ON if node.hold.get("playbook") == SERVER_LIST else GIVE_IT_THEIRS
            refusals.append(Refusal("config-nodes-disagree", f"{held}, which has ended without this node.", do))
        else:
            refusals.append(Refusal("kvs-identity", f"{held}, but the store has no record of that run."))
    return refusals


_RELEASE_IT = "Have a run release it, which gives the workload its file and its replicas back."
_GO_ON = "Finish what that run began, which gives the node the new list and starts it."


def _other_store(service: Service) -> Refusal | None:
    """A run that did not finish has written down which key-value service it began with."""
    if not service.record.unfinished:
        return None
    try:
        later_identity(service.record.document["identity"], service.store["identity"])
    except Refusal as refusal:
        return refusal
    return None


def check_record_knows_runs(service: Service) -> Refusal | None:
    """A refusal where a node has obeyed a run that the record does not know.

    The record has lost writes or was restored from an older copy of the store, and the same may be true of the bound.
    """
    on_record = service.record.epoch
    obeyed = {node.name: node.obeyed_epoch for node in service.read}
    ahead = [name for name, epoch in obeyed.items() if epoch > on_record]
    if not ahead:
        return None
    found = (
        f"{', '.join(ahead)} obeyed a run with epoch {max(obeyed.values())}, and the store knows of "
        f"{f'none after epoch {on_record}' if on_record else 'none'}: the store has lost writes, or is an "
        "older copy."
    )
    return Refusal("kvs-identity", found)
