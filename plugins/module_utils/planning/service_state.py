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
from ..gate.numbers import is_above
from .nodes import EMBEDDED_MODES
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


def is_above_bound(number: int | str, backup: int | None, bound: int | None) -> bool:
    """Return whether ``number`` exceeds the store's timestamp bound: its ``backup`` if any, else the live ``bound``."""
    highest = backup or bound
    return highest is not None and is_above(int(number), int(highest))


def is_handed_over(store_state: str | None, backup: int | None, bound: int | None, record: StoredRunHistory) -> bool:
    """Return whether a run has seen every embedded node stop, and the store has given out no block since.

    Until a run has finished a migration from this bound, a node may still have timestamps from the store.
    """
    return store_state == INVALIDATED and is_above_bound(record.recorded_timestamps.get("fresh", 0), backup, bound)


def classify_service_mid_run(procedure: Procedure, store_state: str | None, was_handed_over: bool) -> ServiceState:
    """Return the state of a service on which ``procedure`` has begun and not ended.

    For a migration, the state of the store decides.
    """
    if procedure.leaves_namespace:
        return ServiceState.ROLLING_BACK if procedure.ends_embedded else ServiceState.RENAMING
    if store_state == ACTIVE:
        return ServiceState.MIGRATING
    return ServiceState.JOINING if was_handed_over else ServiceState.HANDING_OVER


def classify_service_between_runs(
    store_state: str | None,
    is_on_timelock: bool,
    repair: str | None,
    modes: Collection[str | None],
    embedded: Collection[str],
) -> ServiceState:
    """Return the migration state of a service that has no unfinished run.

    ``modes`` has the mode of each node's current file, or None. ``embedded`` are the nodes whose own file is embedded.
    """
    if repair:
        return ServiceState.NEEDS_REPAIR
    if store_state == ACTIVE and set(modes) <= set(EMBEDDED_MODES):
        return ServiceState.EMBEDDED
    if store_state == ACTIVE and len(embedded) == len(modes):
        return ServiceState.LEFT_HELD
    if is_on_timelock or (store_state == INVALIDATED and any(modes) and not embedded):
        return ServiceState.MIGRATED
    return ServiceState.PARTLY_MIGRATED if store_state == INVALIDATED and embedded else ServiceState.UNCLEAR
