# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks of a store that a rollback or a rehearsal has closed, so that no AtlasDB client can migrate it by itself.

Sources of the client's messages: AtlasDB InvalidationRunner.java and CassandraTimestampBackupRunner.java.
"""

from __future__ import annotations

from ... import sentences
from ...bound import ACTIVE
from ...findings import CLOSED_STORE, build_note
from ...node.files.switching import SWITCHED
from ...refusal import Refusal
from ...sources import EMBEDDED
from ..action_plan import MIGRATED, REHEARSED, RENAMED, ROLLED_BACK, ActionPlan
from ..facts import Findings, ServiceFacts
from ..nodes import HELD
from ..service_state import ServiceState
from .client_migration import AUTOMATED, unsuitable

INVALIDATED_AFTER_ROLLBACK = "invalidated-after-rollback"

_POSTGRES_START_ERROR = "last_allocated column still exists"
_CASSANDRA_START_ERROR = "both backup and active timestamp bounds readable"
_OPENED_NOTE = (
    "the store is open, although the last run left it closed. So a node that starts with a file for TimeLock would "
    "migrate it, and corrupt data. To close it again, rehearse with all nodes down"
)
_REMOVE_BACKUP_ADVICE = (
    "The store was restored without its handover record, or the service was rolled back by hand. It can keep running "
    f"embedded. {sentences.OPEN_STORE_BY_HAND}"
)


def is_closed_mid_rollback(service: ServiceFacts) -> bool:
    """Return whether an unfinished rollback has left the store closed, so that no client can migrate it by itself.

    The rollback has reactivated the bound, and has not yet reopened the store.
    """
    return bool(service.store.get("guarded")) and service.state is ServiceState.ROLLING_BACK


def _was_rolled_back(service: ServiceFacts) -> bool:
    """Return whether a rollback of the service has finished, and no migration has finished since.

    A rehearsal or a failed migration replaces its outcome. The timestamp of TimeLock that it has recorded stays.
    """
    record, outcome = service.record, service.record.outcome
    is_embedded = record.last_run_ended_embedded or (service.state.is_migrating and outcome not in (MIGRATED, RENAMED))
    return is_embedded and (outcome == ROLLED_BACK or "fresh" in record.recorded_timestamps)


def may_be_closed_on_request(service: ServiceFacts) -> bool:
    """Return whether a rehearsal has closed the store, or its write may still do so."""
    record, is_closed = service.record, bool(service.store.get("guarded"))
    is_current = service.state is ServiceState.MIGRATING or (is_closed and record.last_run_ended_embedded)
    return bool(record.document.get("closed")) and is_current


def _is_closed_by_run(service: ServiceFacts) -> bool:
    return bool(service.store.get("guarded")) and (_was_rolled_back(service) or may_be_closed_on_request(service))


def check_closure_is_from_rollback(service: ServiceFacts) -> Refusal | None:
    """Refuse a store that has both a live timestamp bound and a backup of one, unless a recorded rollback left it so.

    Its bound may be below TimeLock's timestamps.
    """
    if not service.store.get("guarded") or is_closed_mid_rollback(service) or _is_closed_by_run(service):
        return None
    found = (
        f"The store has the live bound {service.store['bound']}, and also a backup of a bound (or the column for one). "
        "No recorded rollback explains that."
    )
    return Refusal(
        "bound-ambiguous",
        found,
        None if service.record.unfinished_direction or service.timelock_node_names else _REMOVE_BACKUP_ADVICE,
    )


def _is_closed_after_rollback(service: ServiceFacts) -> bool:
    is_at_rest = bool(service.readable_nodes) and not service.record.has_unfinished_run
    return is_at_rest and _is_closed_by_run(service)


def is_closed_to_timelock_starts(service: ServiceFacts) -> bool:
    """Return whether a node that starts on TimeLock would not serve, because a rollback has closed the store."""
    return _is_closed_after_rollback(service) and _all_clients_notice_closed_store(service)


def _all_clients_notice_closed_store(service: ServiceFacts) -> bool:
    """Return whether every node's AtlasDB client reads the store when it starts on TimeLock.

    Only the clients that can migrate by themselves do.
    """
    return not any(unsuitable(AUTOMATED, node.config) for node in service.readable_nodes)


def was_timelock_blocked_since_rollback(service: ServiceFacts) -> bool:
    """Return whether no node can have served on TimeLock since the rollback, because the store has blocked that.

    That holds only while no run has let a node start there.
    """
    sources = service.trusted_node_sources_record.get("nodes") if service.state.is_migrating else None
    if not sources:
        return is_closed_to_timelock_starts(service)
    was_switched = any(node.switched.get("how") == SWITCHED for node in service.readable_nodes)
    is_closed = _is_closed_by_run(service) and _all_clients_notice_closed_store(service)
    return is_closed and not was_switched and set(sources.values()) <= {HELD, EMBEDDED}


def note_closed_store(service: ServiceFacts, _action_plan: ActionPlan) -> Findings:
    """Return a note on what a node's start on TimeLock would do, for a store that a rollback closed to migration."""
    if service.timelock_node_names and service.store_reading.count_lost_runs(service.readings):
        return []  # The store is from before a migration. On its old bound, embedded files would repeat timestamps.
    who = "run" if may_be_closed_on_request(service) else "rollback"
    if is_closed_to_timelock_starts(service):
        error = _CASSANDRA_START_ERROR if service.config["shared"]["store"] == "cassandra" else _POSTGRES_START_ERROR
        found = (
            f"a {who} has closed the store. Until you migrate, a node that starts with a file for TimeLock "
            f"logs '{error}', and exits (with initializeAsync, it waits). Keep the nodes' embedded files"
        )
    elif _is_closed_after_rollback(service):
        found = (
            f"never start a node with a file for TimeLock by hand: it corrupts data. A {who} has closed the store, "
            "but AtlasDB before 0.253.2 ignores that"
        )
    elif _was_opened_outside_a_run(service):
        return [build_note(_OPENED_NOTE)]
    else:
        return []
    return [build_note(found, CLOSED_STORE)]


def _was_opened_outside_a_run(service: ServiceFacts) -> bool:
    """Return whether the store is open, although the last run has left it closed."""
    record, document = service.record, service.record.document
    is_open = service.store_state == ACTIVE and not service.store.get("guarded")
    if not is_open or record.has_unfinished_run or document.get("holder"):
        return False
    # Release 1.1.0 has only recorded that a rehearsal was to close the store.
    was_closed_by_rehearsal = bool(document.get("closed")) and record.outcome == REHEARSED
    return was_closed_by_rehearsal or document.get("left_closed") == record.epoch


def find_unrecorded_invalidation(service: ServiceFacts) -> list[Refusal]:
    """Return a refusal if the store's bound was invalidated again after a rollback, and not by a recorded run.

    A run would have recorded its intent before. An invalidation by hand that no client has followed to TimeLock is left
    to the repair.
    """
    if (
        not service.is_bound_invalidated
        or service.record.has_unfinished_run
        or not _was_rolled_back(service)
        or service.required_repair_kind
    ):
        return []
    found = (
        f"The store of {service.name} was invalidated after its rollback, but not by a recorded run. If a node did "
        "that while embedded nodes served, timestamps went back."
    )
    return [Refusal(INVALIDATED_AFTER_ROLLBACK, found)]
