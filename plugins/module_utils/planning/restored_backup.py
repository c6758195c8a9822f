# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds out what a restored backup of the store, of TimeLock or of the nodes' files has undone, and which repair helps.

A repair leaves the nodes' files as they are, and brings the source that they name above every earlier timestamp.
"""

from __future__ import annotations

from ..bound import ABSENT, LEAP
from ..gate.numbers import covers, is_above, is_below_final_bound
from ..gate.restores import OLDER_STORE_CODE, check_bound_not_fallen, check_store_not_restored, find_sign_of_restore
from ..readings import Observations
from ..refusal import Refusal
from ..sources import list_namespaces
from .action_plan import ACCEPT, FAST_FORWARD, INVALIDATE, RAISE
from .checks.closed_store import find_unrecorded_invalidation
from .checks.wall_clock_checks import has_served_on_this_store
from .copied_store import has_foreign_record, has_only_new_nodes
from .facts import ServiceFacts
from .nodes import HELD

_MILLISECONDS_OF_A_LEAP = LEAP // 1000
"""How long a service takes for a leap's timestamps at a million a second, which none exceeds."""
_REPAIR_FIRST = (
    "Start no node before the repair invalidate, which also moves TimeLock's counter ahead. See 'Somebody restored a"
    " backup' in the manual."
)


def count_lost_runs(service: ServiceFacts) -> int:
    return service.store_reading.count_lost_runs(service.readings)


def has_run_to_finish(service: ServiceFacts) -> bool:
    """Return whether a run is unfinished. A backup from the middle of a run only says so."""
    is_held = any(node.mode == HELD for node in service.nodes)
    return service.record.has_unfinished_run and (is_held or not count_lost_runs(service))


def has_number_of_repair(service: ServiceFacts) -> bool:
    """Return whether a repair has recorded its number, and no timestamp is known to have passed it."""
    store = service.store_reading
    return 0 < store.get_recorded("repair") == store.highest and not count_lost_runs(service)


def is_embedded(service: ServiceFacts) -> bool:
    return len(service.embedded_node_names) == len(service.readable_nodes)


def is_timelock_behind(service: ServiceFacts, number: int = 0) -> bool:
    """Return whether the namespace is seen not to be above this ``number``, and all that the store shows."""
    if service.timelock.refusals or service.namespace not in service.timelock.namespaces:
        return not service.timelock.refusals
    used = service.record.namespaces if service.unfinished_rename_target else {service.namespace}
    fresh = max(service.timelock.get_fresh_timestamp(name) or 0 for name in used)
    return fresh > 0 and not is_above(fresh, max(number, service.store_reading.highest))


def check_restore_is_settled(service: ServiceFacts) -> Refusal | None:
    """Return the gate's refusal of a store that may be from a backup, for a run that takes the lock now."""
    seen = Observations(service.readings, accept_identity=service.request.accept_identity)
    return check_store_not_restored(service.store_reading, seen)


def _is_start_refused(service: ServiceFacts) -> bool:
    """Return whether a restored store keeps a node from starting. Nodes that are starting may yet settle a sign."""
    if check_bound_not_fallen(service.store_reading):
        return True
    return bool(check_restore_is_settled(service)) and any(node.reading.is_down for node in service.readable_nodes)


def is_bound_too_low(service: ServiceFacts) -> bool:
    """Return whether the store's number may be below a timestamp that embedded nodes or TimeLock have issued."""
    store, record = service.store_reading, service.record
    if service.store_state == ABSENT and service.store["empty_table"] and store.highest:
        return True
    if count_lost_runs(service) or _is_start_refused(service):
        return True
    if not service.is_bound_live:
        # An invalidation keeps the bound. So a lower one is from a backup of the time before a rollback.
        return has_number_of_repair(service) or not covers(store.number, store.recorded_bound)
    was_left_on_timelock = record.outcome and not (record.last_run_ended_embedded or record.has_unfinished_run)
    of_timelock = (service.fresh_timestamp or 0) if was_left_on_timelock else 0
    return not covers(store.number, max(store.highest, of_timelock))


def lacks_invalidation(service: ServiceFacts) -> bool:
    """Return whether the store or its record is not as the service's migration has left it."""
    store = service.store_reading
    is_older = count_lost_runs(service) or is_below_final_bound(store)
    return bool(is_older) or not service.is_bound_invalidated


def can_read_highest(service: ServiceFacts) -> bool:
    """Return whether the store or TimeLock shows how far the service had counted at the store's last punch."""
    is_in_namespace = not (service.timelock.refusals or is_timelock_behind(service))
    if not count_lost_runs(service):
        is_in_store = service.store_reading.witnesses or has_number_of_repair(service)
        return bool(is_in_store) or (is_in_namespace and not is_embedded(service))
    return is_in_namespace and _did_lost_runs_end_on_timelock(service)


def _did_lost_runs_end_on_timelock(service: ServiceFacts) -> bool:
    """Return whether the runs that the record lacks have left the nodes where their files say. Only the nodes know."""
    return all(
        node.probe.get("as_switched") or node.switched.get("was_migration") or node.serves_on_timelock
        for node in service.readable_nodes
        if node.obeyed_epoch > service.record.epoch
    )


def find_safe_number(service: ServiceFacts, named: int) -> int:
    """Return a number that no timestamp exceeds. Each lost run may have been a rename or a repair, which leap too.

    All that can be read may come from backups, and the service may have counted on since the store's last punch. A
    lost repair may have jumped further than that, and only the operator's ``named`` number covers it: a known limit.
    """
    highest = max(service.store_reading.highest, service.fresh_timestamp or 0, named)
    history = service.store.get("punches", {})
    age = min((max(history["now"] - punch["at"], 0) for punch in history.get("punches", ())), default=0)
    return highest + LEAP * (1 + count_lost_runs(service) + age // _MILLISECONDS_OF_A_LEAP)


def _lacks_only_record(service: ServiceFacts) -> bool:
    """Return whether somebody seems to have dropped the record of a migrated service, and to have restored nothing."""
    if not service.is_bound_invalidated or service.record.document:
        return False
    # A backup from before a rollback looks the same, and TimeLock is then below the embedded timestamps. Only a node
    # that serves settles that: whatever a start on this counter can do has been done.
    return any(node.serves_on_timelock for node in service.nodes)


def has_move_to_record(service: ServiceFacts) -> bool:
    """Return whether the service is seen to work on a database that has moved since its last run.

    Once the nodes are down, nothing tells such a move from a restored backup. So it is recorded while they serve.
    """
    if not service.serves_on_moved_store or service.record.has_unfinished_run:
        return False
    has_same_names = service.record.document.get("service") == service.name and not has_only_new_nodes(service)
    if has_foreign_record(service) and not has_same_names:
        return False
    if service.is_bound_invalidated:
        is_as_recorded = service.all_configs_use_timelock and not find_unrecorded_invalidation(service)
        return is_as_recorded and any(node.serves_on_timelock for node in service.nodes)
    # A node that is older than the move may serve from a block that the store lacks. Its next write shows that.
    has_written = any(node.serves and has_served_on_this_store(service, node) for node in service.readable_nodes)
    return service.is_bound_live and is_embedded(service) and has_written


def choose_repair(service: ServiceFacts) -> str | None:
    """Return the repair that the service needs; None if it needs none, or if only a person can tell."""
    if service.store_state is None or not service.readable_nodes or service.is_locked_by_live_run:
        return None
    is_restored = bool(count_lost_runs(service)) or has_number_of_repair(service)
    may_use_bound = count_lost_runs(service) or not list_namespaces(service.sources.used)
    if is_embedded(service) and is_bound_too_low(service) and may_use_bound:
        return RAISE
    if service.all_configs_use_timelock and lacks_invalidation(service) and not _lacks_only_record(service):
        was_there = is_restored or not service.no_run_left_it_on_timelock
        serves = any(node.serves_on_timelock for node in service.nodes)
        if (was_there or (serves and service.is_bound_live)) and not has_run_to_finish(service):
            return INVALIDATE
    if service.is_bound_invalidated and is_timelock_behind(service) and not service.required_repair_kind:
        return FAST_FORWARD
    was_invalidated_again = service.all_configs_use_timelock and find_unrecorded_invalidation(service)
    return ACCEPT if was_invalidated_again or has_move_to_record(service) else None


def refuse_start_on_older_store(service: ServiceFacts) -> list[Refusal]:
    """Return an alarm if the bound has fallen, or if a node is down whose start may repeat what the store has lost.

    A held node cannot start, so it raises no alarm. The plan refuses the run that would release it.
    """
    if service.store_state is None or service.is_locked_by_live_run:
        return []
    refusal = check_restore_is_settled(service)
    if refusal and check_bound_not_fallen(service.store_reading):
        return [refusal]

    free_nodes = [node for node in service.readable_nodes if node.mode != HELD]
    if refusal and any(node.reading.is_down for node in free_nodes):
        return [refusal]
    if not any(node.is_down for node in free_nodes):
        return []

    # The gate judges only a live bound. Here the nodes are on TimeLock, or wait for the bound to be live again.
    alarm = _check_start_after_lost_runs(service) or _check_timelock_not_restored(service)
    return [alarm] if alarm else []


def _check_start_after_lost_runs(service: ServiceFacts) -> Refusal | None:
    """Return an alarm if the record lacks runs, and nothing shows that the nodes' source is above what those led to."""
    if not count_lost_runs(service):
        return None
    repair = choose_repair(service)
    sign = find_sign_of_restore(service.store_reading, service.readings)
    alarm = Refusal(OLDER_STORE_CODE, f"{sign} A node that starts now may repeat timestamps.")
    if repair == INVALIDATE and not can_read_highest(service):
        return alarm
    # Somebody may only have dropped the record of an embedded service, which then serves on.
    are_all_down = all(node.is_down for node in service.readable_nodes)
    if repair == RAISE and are_all_down and not service.request.accept_identity:
        return alarm
    return None


def _check_timelock_not_restored(service: ServiceFacts) -> Refusal | None:
    """Return an alarm if a migrated service's store is from a backup, so that TimeLock may be from one too.

    Such a TimeLock is above all that the store shows, just as an intact one is. The repair's jump covers both cases.
    """
    store = service.store_reading
    if count_lost_runs(service):
        sign = find_sign_of_restore(store, service.readings)
    elif service.is_bound_invalidated and is_below_final_bound(store):
        sign = f"The store was invalidated at {store.number}, but a later run has recorded {store.final_bound}."
    else:
        return None
    if service.request.accept_identity:
        return None
    if any(node.serves_on_timelock for node in service.nodes):
        return None  # Whatever a start on this counter can do has been done.
    if choose_repair(service) != INVALIDATE:
        return None  # The nodes' files are not all for TimeLock, or a run is unfinished.
    found = f"{sign} If TimeLock was restored too, a node that starts now repeats timestamps."
    return Refusal(OLDER_STORE_CODE, found, _REPAIR_FIRST)
