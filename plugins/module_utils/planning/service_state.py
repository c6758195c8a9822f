# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The state of a service, computed from its record and from what was read of its store and its nodes.

``ServiceFacts`` has it for the planner, and ``ServicePlan`` for the status and the verdict. It is never stored, so the
plan in an earlier release's journal has one too. docs/architecture.md shows what each command does in each state.
"""

from __future__ import annotations

from collections.abc import Collection
from enum import Enum, auto

from ..bound import ACTIVE, INVALIDATED
from .nodes import EMBEDDED_MODES, TIMELOCK
from .procedure import Procedure
from .service_record import StoredRunHistory

MISPLACED_BACKUP_CODE = "bound-manual-backup"
"""The refusal code of a store whose backup of the bound is in a column that AtlasDB does not read."""

REPAIR_BACKUP = "backup"
"""The repair that brings the backup to where AtlasDB looks for it, and does the rest of the handover."""

REPAIR_HANDOVER = "rest"
"""The repair that does the rest of the handover: the store was invalidated, and no client brought to TimeLock."""


class ServiceState(Enum):
    """The state of a service's migration between its embedded timestamps and TimeLock."""

    EMBEDDED = auto()
    """The store is active, and every node has its embedded file."""
    LEFT_HELD = auto()
    """As EMBEDDED, but a run has ended without releasing a node."""
    MIGRATING = auto()
    """A migration or a rehearsal is unfinished, and the store is still active."""
    HANDING_OVER = auto()
    """A migration is unfinished, and the store is not active any more."""
    JOINING = auto()
    """An unfinished run brings further nodes to a service that an earlier one has migrated."""
    ROLLING_BACK = auto()
    RENAMING = auto()
    NEEDS_REPAIR = auto()
    """Somebody has begun a migration by hand."""
    PARTLY_MIGRATED = auto()
    """The store is invalidated, no run is unfinished, and a node has an embedded file."""
    MIGRATED = auto()
    """The service is on TimeLock, whoever has brought it there. A rolling restart may have left a node held."""
    UNCLEAR = auto()
    """The store or the nodes could not be read, or they contradict each other."""

    @property
    def is_migrating(self) -> bool:
        """Whether a migration, or its rehearsal, is unfinished."""
        return self in (ServiceState.MIGRATING, ServiceState.HANDING_OVER, ServiceState.JOINING)

    @property
    def is_rolling_back_or_renaming(self) -> bool:
        """Whether a rollback or a namespace rename is unfinished."""
        return self in (ServiceState.ROLLING_BACK, ServiceState.RENAMING)


class MigrationCompleteness(Enum):
    """How completely a service is on TimeLock, judging by its store and its nodes' configuration files."""

    NONE = auto()
    """The store is not invalidated, or a run is unfinished."""
    PARTIAL = auto()
    """A node's own file is for embedded timestamps."""
    UNREAD = auto()
    """The store is invalidated, and no node's file was read."""
    HELD = auto()
    """Every file that was read is for TimeLock, and a hold has replaced one of them."""
    COMPLETE = auto()


class BoundHandoverEvidence(Enum):
    """How strong the recorded evidence is that a service's handover to TimeLock was completed."""

    NONE = auto()
    """The store is not invalidated."""
    UNPROVED = auto()
    """No run has finished a migration from this bound, so a node may still have timestamps from the store."""
    WITHOUT_BOUND = auto()
    """A run has ended on TimeLock, and the store has no number to compare that with."""
    FINISHED = auto()
    """A run has seen every embedded node stop, and the store has given out no block of timestamps since."""


def is_above_bound(number: int | str, backup: int | None, bound: int | None) -> bool:
    """Return whether ``number`` exceeds the store's timestamp bound: its ``backup`` if any, else the live ``bound``."""
    highest = backup or bound
    return highest is not None and int(number) > int(highest)


def classify_handover_evidence(
    store_state: str | None, backup: int | None, bound: int | None, record: StoredRunHistory
) -> BoundHandoverEvidence:
    """Return how strong the evidence in the ``record`` is that the service's handover to TimeLock was completed."""
    if store_state != INVALIDATED:
        return BoundHandoverEvidence.NONE
    fresh = int(record.recorded_timestamps.get("fresh", 0))
    if is_above_bound(fresh, backup, bound):
        return BoundHandoverEvidence.FINISHED
    return BoundHandoverEvidence.WITHOUT_BOUND if fresh > int(backup or 0) else BoundHandoverEvidence.UNPROVED


def classify_migration_completeness(
    handover: BoundHandoverEvidence, is_unfinished: bool, modes: Collection[str | None], embedded: Collection[str]
) -> MigrationCompleteness:
    """Return how completely a service is on TimeLock, judging by its store and its nodes' configuration files.

    ``modes`` has the mode of each node's current file, or None. ``embedded`` are the nodes whose own file is embedded.
    """
    if handover is BoundHandoverEvidence.NONE or is_unfinished:
        return MigrationCompleteness.NONE
    known_modes = set(modes) - {None}
    if known_modes == {TIMELOCK}:
        return MigrationCompleteness.COMPLETE
    if embedded:
        return MigrationCompleteness.PARTIAL
    return MigrationCompleteness.HELD if known_modes else MigrationCompleteness.UNREAD


def classify_service_mid_run(
    procedure: Procedure, store_state: str | None = None, handover: BoundHandoverEvidence = BoundHandoverEvidence.NONE
) -> ServiceState:
    """Return the state of a service on which ``procedure`` has begun and not ended.

    For a migration, the state of the store decides.
    """
    if procedure.leaves_namespace:
        return ServiceState.ROLLING_BACK if procedure.ends_embedded else ServiceState.RENAMING
    if store_state == ACTIVE:
        return ServiceState.MIGRATING
    return ServiceState.JOINING if handover is BoundHandoverEvidence.FINISHED else ServiceState.HANDING_OVER


def classify_service_between_runs(
    store_state: str | None,
    arrival: MigrationCompleteness,
    repair: str | None,
    modes: Collection[str | None],
    embedded: Collection[str],
) -> ServiceState:
    """Return the migration state of a service that has no unfinished run.

    ``modes`` and ``embedded`` are as in classify_migration_completeness.
    """
    if repair:
        return ServiceState.NEEDS_REPAIR
    if store_state == ACTIVE and set(modes) <= set(EMBEDDED_MODES):
        return ServiceState.EMBEDDED
    if store_state == ACTIVE and len(embedded) == len(modes):
        return ServiceState.LEFT_HELD
    if arrival in (MigrationCompleteness.COMPLETE, MigrationCompleteness.HELD):
        return ServiceState.MIGRATED
    return ServiceState.PARTLY_MIGRATED if arrival is MigrationCompleteness.PARTIAL else ServiceState.UNCLEAR
