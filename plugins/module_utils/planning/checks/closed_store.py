# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks of a store that a rollback has closed to the client's own migration.

Sources of the client's messages: AtlasDB InvalidationRunner.java and CassandraTimestampBackupRunner.java.
"""

from __future__ import annotations

from ...findings import CLOSED_STORE, note
from ...node.files.switching import SWITCHED
from ...refusal import Refusal
from ..course import MIGRATED, RENAMED, REVERSED, Course
from ..facts import Findings, Service
from ..nodes import HELD
from ..service_state import ServiceState
from ..starts import EMBEDDED
from .client_migration import AUTOMATED, unsuitable

_POSTGRES_ERROR = "last_allocated column still exists"
_CASSANDRA_ERROR = "both backup and active timestamp bounds readable"
_OPEN_IT = (
    "Somebody rolled the service back by hand, and left the backup. Its embedded timestamps go on from the live bound,"
    " but nothing migrates it. 'A number is to be written by hand' in the runbook says how to remove the backup."
)


def is_rolling_back(service: Service) -> bool:
    """Return whether an unfinished rollback has made the bound live, and has not opened the store."""
    return bool(service.store.get("guarded")) and service.state is ServiceState.ROLLING_BACK


def _was_rolled_back(service: Service) -> bool:
    """Return whether a rollback has ended, and no migration since.

    A rehearsal or a failed migration replaces its outcome. The timestamp of TimeLock that it has recorded stays.
    """
    record, outcome = service.record, service.record.outcome
    is_embedded = record.left_embedded or (service.state.is_migrating and outcome not in (MIGRATED, RENAMED))
    return is_embedded and (outcome == REVERSED or "fresh" in record.numbers)


def check_closed_by_rollback(service: Service) -> Refusal | None:
    """Refuse a closed store that no rollback on record explains: its bound may be below TimeLock's timestamps."""
    if not service.store.get("guarded") or is_rolling_back(service) or _was_rolled_back(service):
        return None
    found = (
        f"The store has a backup, or its column, beside the live bound {service.store['bound']}, and no rollback on"
        " record has left it so."
    )
    return Refusal("bound-ambiguous", found, None if service.record.began or service.on_timelock else _OPEN_IT)


def _is_left_closed(service: Service) -> bool:
    is_at_rest = bool(service.read) and not service.record.unfinished
    return bool(service.store.get("guarded")) and is_at_rest and _was_rolled_back(service)


def refuses_timelock_starts(service: Service) -> bool:
    """Return whether a start on TimeLock fails."""
    return _is_left_closed(service) and _clients_heed_closure(service)


def _clients_heed_closure(service: Service) -> bool:
    """Return whether all clients read the store at a start on TimeLock. Only those with a migration of their own do."""
    return not any(unsuitable(AUTOMATED, node.config) for node in service.read)


def has_kept_nodes_off_timelock(service: Service) -> bool:
    """Return whether each start on TimeLock since the rollback has failed: no run has let a node start there."""
    sides = service.noted_sides.get("nodes") if service.state.is_migrating else None
    if not sides:
        return refuses_timelock_starts(service)
    was_switched = any(node.switched.get("how") == SWITCHED for node in service.read)
    is_closed = bool(service.store.get("guarded")) and _was_rolled_back(service) and _clients_heed_closure(service)
    return is_closed and not was_switched and set(sides.values()) <= {HELD, EMBEDDED}


def note_closed(service: Service, _course: Course) -> Findings:
    """Return a note on what a start with a file for TimeLock does after a rollback."""
    if refuses_timelock_starts(service):
        error = _CASSANDRA_ERROR if service.config["shared"]["store"] == "cassandra" else _POSTGRES_ERROR
        found = f"its store is closed: until a run migrates it, a start with a file for TimeLock fails with '{error}'"
    elif _is_left_closed(service):
        found = (
            "its store is closed, but AtlasDB before 0.253.2 ignores that: a start with a file for TimeLock corrupts"
            " data"
        )
    else:
        return []
    return [note(found, CLOSED_STORE)]


def find_unrecorded_invalidation(service: Service) -> list[Refusal]:
    """Return an alarm for an invalidation that follows a rollback. A run would have recorded its intent before.

    One by hand that no client has followed to TimeLock is left to the repair.
    """
    if not service.invalidated or service.record.unfinished or not _was_rolled_back(service) or service.needed_repair:
        return []
    found = (
        f"{service.name} was rolled back, and its store has been invalidated since, by no run on record. If a node has"
        " migrated it while others served, timestamps went back."
    )
    return [Refusal("invalidated-after-rollback", found)]
