# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What resume.yml and abort.yml ask of the planner for a service. Its record and what was read decide."""

from __future__ import annotations

from dataclasses import replace
from typing import NamedTuple

from ..findings import Finding, build_note
from ..node.files.epoch import SERVER_LIST
from ..timelock.servers import in_order
from .action_plan import MIGRATE, NEW_SERVER_LIST, RENAME, ROLL_BACK
from .checks.first_start import has_migration_finished
from .checks.node_checks import note_ports_in_doubt
from .checks.timelock_checks import find_proven_highest_timestamp
from .facts import ServiceFacts
from .nodes import HELD
from .procedure import ROLLBACK, Procedure, select_procedure
from .service_state import ServiceState
from .timestamp_sources import check_way_back
from .turns import needs_start

RESUME, ABORT = "resume", "abort"


class Choice(NamedTuple):
    """The part of an OperatorRequest that selects a procedure.

    Every other playbook makes the same one for all services.
    """

    direction: str = MIGRATE
    repair: bool = False
    rehearsal: str | None = None
    rename_to: str | None = None
    highest_issued: str | None = None
    puts_back: bool = False
    starts_only: bool = False
    repair_action: str | None = None
    closes_store: bool = False

    @property
    def procedure(self) -> Procedure:
        """The procedure that is chosen, or with ``puts_back`` the one to undo."""
        return select_procedure(self.direction, self.rehearsal, self.repair)


START_NODES = Choice(NEW_SERVER_LIST, starts_only=True)


def asking(service: ServiceFacts, choice: Choice) -> ServiceFacts:
    """The ``service`` with the request for that ``choice``."""
    return replace(service, request=replace(service.request, **choice._asdict()))


def choose(way_out: str, service: ServiceFacts, highest_issued: str | None = None) -> Choice | None:
    """The choice of RESUME or ABORT; None if that has nothing to do, cannot do it, or the store was not read.

    ``highest_issued`` is given if the operator says that TimeLock is lost, and is empty if no number is named.
    """
    if service.store_state is None:
        return None
    service = asking(service, Choice())
    if service.absent_node_blocks_undo and highest_issued is None and (onward := _to_turn_around(service)):
        return onward
    if _is_left_held(service):
        return Choice(puts_back=True)
    goes_back = way_out == ABORT or service.record.is_being_restored
    return (_to_abort if goes_back else _to_resume)(service, highest_issued)


def _is_left_held(service: ServiceFacts) -> bool:
    """Return whether workloads of an embedded service are held, although no run is unfinished."""
    held = [node for node in service.readable_nodes if node.mode == HELD]
    return service.state is ServiceState.LEFT_HELD and bool(held) and all(node.workload for node in held)


def _to_turn_around(service: ServiceFacts) -> Choice | None:
    """Return the procedure that joins an absent node where it may live; None if putting the others back does that."""
    if service.state is ServiceState.RENAMING:
        return Choice(RENAME, rename_to=service.record.document.get("renamed_from"))
    return None if _can_undo_rollback(service) else Choice()


def _to_resume(service: ServiceFacts, highest_issued: str | None) -> Choice | None:
    record = service.record
    if service.state is ServiceState.ROLLING_BACK:
        return _rollback(service, highest_issued)
    if service.state is ServiceState.RENAMING:
        return Choice(RENAME, rename_to=record.document.get("rename_to"))
    if service.state.is_migrating:
        begun = Choice(repair=bool(record.document.get("repair")), rehearsal=record.incomplete_rehearsal_kind)
        # Only another procedure can go on from a store that somebody else has invalidated.
        is_overtaken = (service.required_repair_kind and not begun.repair) or (
            begun.rehearsal and service.is_bound_invalidated
        )
        return None if is_overtaken else begun
    # The inventory's list may be one that no run has begun to bring.
    if _list_begun(service) == in_order(list(service.request.servers)):
        return Choice(NEW_SERVER_LIST)
    has_node_to_start = service.state is ServiceState.MIGRATED and any(map(needs_start, service.nodes))
    return START_NODES if has_node_to_start else None


def _to_abort(service: ServiceFacts, highest_issued: str | None) -> Choice | None:
    """A run that cannot be undone is finished, since only that brings the service up."""
    record = service.record
    if service.state is ServiceState.JOINING:
        return _to_resume(service, highest_issued)
    if service.state is ServiceState.MIGRATING:
        return Choice(puts_back=True)
    if service.state is ServiceState.HANDING_OVER:
        return _rollback(service, highest_issued)
    if service.state is ServiceState.ROLLING_BACK:
        rollback = _rollback(service, highest_issued)
        can_be_undone = rollback.highest_issued is None and _can_undo_rollback(service)
        return rollback._replace(puts_back=can_be_undone)
    if service.state is ServiceState.RENAMING:
        if service.is_rename_target_fast_forwarded and not record.document.get("renames_back"):
            return Choice(RENAME, rename_to=record.document.get("renamed_from"))
        return Choice(
            RENAME, rename_to=service.unfinished_rename_target, puts_back=not service.may_have_used_rename_target
        )
    if not _list_begun(service):
        return None
    # A node that has its new file has no kept one to be given back.
    is_switched_and_down = any(node.mode != HELD and needs_start(node) for node in service.nodes)
    return START_NODES if is_switched_and_down else Choice(NEW_SERVER_LIST, puts_back=True)


def _rollback(service: ServiceFacts, highest_issued: str | None) -> Choice:
    """It does without a TimeLock that is away where nobody has to vouch for a number."""
    if not highest_issued and service.why_timelock_is_away and not number_to_vouch_for(service):
        highest_issued = service.recorded_highest_issued or (
            highest_issued if find_proven_highest_timestamp(service) is None else ""
        )
    return Choice(ROLL_BACK, highest_issued=highest_issued)


def number_to_vouch_for(service: ServiceFacts) -> str | None:
    """The number that a rollback began with for a lost TimeLock, if the operator must name it again.

    TimeLock may have come back, issued more, and gone again. The record's word is enough only once the bound is live,
    or where no node was ever on TimeLock.
    """
    is_proved = service.record.document.get("highest_proved") and len(service.embedded_node_names) == len(
        service.readable_nodes
    )
    return (
        service.recorded_highest_issued
        if service.why_timelock_is_away and not (service.is_bound_live or is_proved)
        else None
    )


def _can_undo_rollback(service: ServiceFacts) -> bool:
    """Whether the nodes can go back to TimeLock. A rollback that gives up an unfinished migration is not undone."""
    bound = service.record.recorded_timestamps.get("bound")
    has_same_bound = bound is not None and int(bound) == service.store.get("backup")
    return (has_migration_finished(service) or not has_same_bound) and not check_way_back(service, ROLLBACK)


def _list_begun(service: ServiceFacts) -> list[str] | None:
    """The list of TimeLock's servers that a run began to bring, and has not ended with.

    Before 0.4.0 the record did not name it. Then the nodes tell what the run that has left its lock was.
    """
    record = service.record
    if service.state is not ServiceState.MIGRATED:
        return None
    if "new_list" in record.document:
        return in_order(record.document.get("new_list") or []) or None
    obeyed = [
        (node, node.probe.get("epoch") or {})
        for node in service.readable_nodes
        if 0 < node.obeyed_epoch == record.epoch
    ]
    # 0.2.0 named no playbook there, and had no other one that holds a node of a finished service.
    told = [run.get("playbook", SERVER_LIST if node.mode == HELD else None) for node, run in obeyed]
    return in_order(list(service.request.servers)) if record.document.get("holder") and SERVER_LIST in told else None


def note_on_choice(way_out: str, service: ServiceFacts, choice: Choice | None) -> list[Finding]:
    """Return notes on what an operator may not expect of the ``choice``."""
    notes = [build_note(text) for text in _describe_choice(way_out, service, choice)]
    # Without a choice there is no plan, which would have these notes.
    return notes + note_ports_in_doubt(service, ()) if choice is None else notes


def _describe_choice(way_out: str, service: ServiceFacts, choice: Choice | None) -> list[str]:
    if choice is None and (begun := _list_begun(service)):
        return [f"a server list change is unfinished. To resume, set timelock_server_urls to {', '.join(begun)}"]
    if choice is None:
        said = f"it has no unfinished run, so there is nothing to {way_out}"
        may_roll_back = way_out == ABORT and service.is_fully_on_timelock
        return [f"{said}. It is on TimeLock: reverse.yml rolls it back" if may_roll_back else said]
    if service.request_abandons_blocked_undo:
        return [
            "the unfinished run cannot be undone: an unavailable node may already use the namespace on TimeLock. This"
            " run moves the other nodes to that namespace too. No action is needed"
        ]
    if choice.procedure.keeps_namespace and choice != Choice(NEW_SERVER_LIST) and _list_begun(service):
        return ["each node keeps its current list of TimeLock servers. server_list.yml gives all the inventory's list"]
    finishes_rollback = choice.procedure.reactivates_bound and not choice.puts_back
    if way_out == ABORT and service.state is ServiceState.ROLLING_BACK and finishes_rollback:
        return ["its rollback cannot be undone, so this run finishes it. For TimeLock, run migrate.yml afterwards"]
    if way_out == ABORT and service.may_have_used_rename_target and not service.is_rename_target_fast_forwarded:
        return ["it is unknown how far its rename got, so this run finishes it. You can rename it back afterwards"]
    if way_out == ABORT and service.state is ServiceState.JOINING:
        return ["it was on TimeLock before its unfinished run, so this run finishes that. reverse.yml rolls it back"]
    return []
