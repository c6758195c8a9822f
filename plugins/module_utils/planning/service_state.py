# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The state of a service, computed from its record and from what was read of its store and its nodes.

``Service`` has it for the planner, and ``ServicePlan`` for the status and the verdict. It is never stored, so the plan
in an earlier release's journal has one too. docs/architecture.md shows what each command does in each state.
"""

from __future__ import annotations

from collections.abc import Collection
from enum import Enum, auto

from ..bound import ACTIVE, INVALIDATED
from .nodes import EMBEDDED_MODES, TIMELOCK
from .on_record import OnRecord
from .procedure import Procedure

MISPLACED = "bound-manual-backup"
"""The code of a store whose backup stands where AtlasDB does not look."""

BACKUP = "backup"
"""The repair that brings the backup to where AtlasDB looks for it, and does the rest of the handover."""

REST = "rest"
"""The repair that does the rest of the handover: the store was invalidated, and no client brought to TimeLock."""


class ServiceState(Enum):
    """Where a service stands between its embedded timestamps and TimeLock."""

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
    def is_leaving_namespace(self) -> bool:
        """Whether a rollback or a rename is unfinished."""
        return self in (ServiceState.ROLLING_BACK, ServiceState.RENAMING)


class Arrival(Enum):
    """How far a service has arrived on TimeLock, by its store and its nodes' files."""

    NONE = auto()
    """The store is not invalidated, or a run is unfinished."""
    PARTIAL = auto()
    """A node's own file is for embedded timestamps."""
    UNREAD = auto()
    """The store is invalidated, and no node's file was read."""
    HELD = auto()
    """Every file that was read is for TimeLock, and a hold has replaced one of them."""
    COMPLETE = auto()


class Handover(Enum):
    """What the record proves of the store's invalidation."""

    NONE = auto()
    """The store is not invalidated."""
    UNPROVED = auto()
    """No run has finished a migration from this bound, so a node may still have a block of the store."""
    WITHOUT_BOUND = auto()
    """A run has ended on TimeLock, and the store has no number to compare that with."""
    FINISHED = auto()
    """A run has seen the end of every embedded node, and the store has given no block since."""


def is_above_bound(number: int | str, backup: int | None, bound: int | None) -> bool:
    """Return whether the timestamp ``number`` is above the store's ``backup``, or else above its live ``bound``."""
    highest = backup or bound
    return highest is not None and int(number) > int(highest)


def classify_handover(store_state: str | None, backup: int | None, bound: int | None, record: OnRecord) -> Handover:
    """Return what the ``record`` proves of the invalidation of a store with these numbers."""
    if store_state != INVALIDATED:
        return Handover.NONE
    fresh = int(record.numbers.get("fresh", 0))
    if is_above_bound(fresh, backup, bound):
        return Handover.FINISHED
    return Handover.WITHOUT_BOUND if fresh > int(backup or 0) else Handover.UNPROVED


def classify_arrival(
    handover: Handover, is_unfinished: bool, modes: Collection[str | None], embedded: Collection[str]
) -> Arrival:
    """Return how far a service has arrived on TimeLock.

    ``modes`` has the mode of each node's current file, or None. ``embedded`` are the nodes whose own file is embedded.
    """
    if handover is Handover.NONE or is_unfinished:
        return Arrival.NONE
    read = set(modes) - {None}
    if read == {TIMELOCK}:
        return Arrival.COMPLETE
    if embedded:
        return Arrival.PARTIAL
    return Arrival.HELD if read else Arrival.UNREAD


def classify_unfinished(
    procedure: Procedure, store_state: str | None = None, handover: Handover = Handover.NONE
) -> ServiceState:
    """Return the state of a service on which ``procedure`` has begun and not ended. A migration's store decides."""
    if procedure.leaves_namespace:
        return ServiceState.ROLLING_BACK if procedure.ends_embedded else ServiceState.RENAMING
    if store_state == ACTIVE:
        return ServiceState.MIGRATING
    return ServiceState.JOINING if handover is Handover.FINISHED else ServiceState.HANDING_OVER


def classify_at_rest(
    store_state: str | None,
    arrival: Arrival,
    repair: str | None,
    modes: Collection[str | None],
    embedded: Collection[str],
) -> ServiceState:
    """Return the state of a service without an unfinished run. ``modes`` and ``embedded`` as in classify_arrival."""
    if repair:
        return ServiceState.NEEDS_REPAIR
    if store_state == ACTIVE and set(modes) <= set(EMBEDDED_MODES):
        return ServiceState.EMBEDDED
    if store_state == ACTIVE and len(embedded) == len(modes):
        return ServiceState.LEFT_HELD
    if arrival in (Arrival.COMPLETE, Arrival.HELD):
        return ServiceState.MIGRATED
    return ServiceState.PARTLY_MIGRATED if arrival is Arrival.PARTIAL else ServiceState.UNCLEAR
