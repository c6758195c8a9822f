# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Consistency checks between the numbers of a service."""

from __future__ import annotations

from collections.abc import Sequence

from ...bound import ACTIVE, INVALIDATED
from ...refusal import Refusal
from ...run.journal_line import IssuedTimestampEvidence
from ...stores.interface import PUNCH_TABLE
from ...stores.record import FlatHandoverRecord
from ..service_record import StoredRunHistory
from ..store_snapshot import StoreSnapshot

_SOURCE_WORDS = {PUNCH_TABLE: "table _punch, where clients record their timestamps,"}


def issued(
    backup: int | None, corroboration: Sequence[IssuedTimestampEvidence], record: FlatHandoverRecord | None
) -> list:
    """(source, number) pairs for the timestamps known to be issued, from backup, corroboration and record.

    ``record`` is the record's document.
    """
    on_record = ((record or {}).get("numbers") or {}).items()
    return [
        ("the backup of the bound", backup or 0),
        *((one["source"], int(one["number"])) for one in corroboration),
        *((f"the recorded number '{name}'", int(number)) for name, number in on_record),
    ]


def of_left_namespace(
    corroboration: Sequence[IssuedTimestampEvidence], renamed: Sequence[str]
) -> list[IssuedTimestampEvidence]:
    """The entries of ``corroboration`` that show how far the old namespace has counted.

    Once any node is ``renamed``, the punch table gets timestamps from the new namespace.
    """
    return [one for one in corroboration if not (renamed and one["source"] == PUNCH_TABLE)]


def highest_of_rename(own: int, other: int, backup: int | None) -> int:
    """Return the timestamp that must be above all that is known, once nodes may have used both namespaces of a rename.

    Either may have issued the highest one. But one that is not even above the store's ``backup`` has lost its data.
    """
    return max(own, other) if own > (backup or 0) else own


def witness_above(
    number: int, corroboration: Sequence[IssuedTimestampEvidence], fresh: int | None = None
) -> Refusal | None:
    """A refusal if a store's ``corroboration`` contradicts ``number`` as the largest timestamp issued, or None.

    ``fresh`` is a timestamp just issued by TimeLock, given if clients were on TimeLock already. The punch table must
    then be below ``fresh`` instead.
    """
    for one in corroboration:
        by_clock, known = one["source"] == PUNCH_TABLE and fresh is not None, int(one["number"])
        if known > number and not (by_clock and known < fresh):
            more = f" and TimeLock's fresh timestamp {fresh}" if by_clock else ""
            where = _SOURCE_WORDS.get(one["source"], one["source"])
            found = f"The {where} has the timestamp {known}, above the bound {number}{more}."
            return Refusal("bound-contradicted", found)
    return None


def contradiction(
    state: StoreSnapshot, record: FlatHandoverRecord | None, fresh: int | None = None, lost: bool = False
) -> Refusal | None:
    """Why the bound of ``state`` (a result of timestamp_info) cannot be the largest number issued, or None.

    The store's other numbers and all recorded numbers must be at or below the bound. Timestamps from TimeLock, fresh or
    in the punch table, may exceed a backup, but not a live bound. There are two exceptions: a node was started to
    migrate itself and has not, or the caller says ``lost``: the store has lost its invalidation, or is closed and left
    for TimeLock, so that nodes may wait on it. Then the punch table must be below ``fresh``, if TimeLock was asked.
    """
    number = state["bound"] if state["state"] == ACTIVE else state["backup"]
    if number is None:
        return None
    on_timelock, witnesses = lost or StoredRunHistory(record or {}).client_may_self_migrate, state["corroboration"]
    if state["state"] != ACTIVE or (on_timelock and fresh is None):
        witnesses = [one for one in witnesses if one["source"] != PUNCH_TABLE]
    wrong = witness_above(number, witnesses, fresh if on_timelock else None)
    if wrong:
        return wrong
    numbers = (record or {}).get("numbers") or {}
    counted = numbers.values() if state["state"] == ACTIVE else [numbers.get("bound", 0)]
    on_record = max([0] + [int(value) for value in counted])
    if numbers and number < on_record:
        return Refusal(
            "bound-below-record",
            f"The store's bound is {number}, but an earlier run has recorded the higher timestamp {on_record}.",
        )
    return None


def behind(
    state: StoreSnapshot, record: FlatHandoverRecord | None, fresh: int, repairing: bool = False
) -> Refusal | None:
    """Why a TimeLock that gave out ``fresh`` cannot serve the store of ``state``, or None.

    TimeLock must be above the backup, the timestamps that clients have recorded since, and its own earlier timestamps.
    With ``repairing`` it will be fast-forwarded past the backup, so only a number above both the backup and ``fresh``
    is refused: that number came from another TimeLock. With an active store TimeLock may be new, since it will be
    fast-forwarded to the bound, which is below no recorded number (``contradiction``).
    """
    reached = fresh
    if state["state"] == INVALIDATED:
        backup = state["backup"] or 0
        if fresh <= backup and not repairing:
            found = (
                f"TimeLock's fresh timestamp {fresh} is not above {backup}, the bound at which the store was"
                " invalidated."
            )
            return Refusal("timelock-behind-backup", found)
        reached = max(fresh, backup + 1) if repairing else fresh
        for source in state["corroboration"]:
            if reached <= int(source["number"]):
                where, known = _SOURCE_WORDS.get(source["source"], source["source"]), source["number"]
                found = f"The {where} has the timestamp {known}, but TimeLock's fresh timestamp is only {fresh}."
                return Refusal("timelock-behind-backup", found)
    numbers = (record or {}).get("numbers") or {}
    before = int(numbers.get("fresh", 0))
    if reached <= before and state["state"] != ACTIVE:
        found = f"TimeLock's fresh timestamp is {fresh}, but it gave an earlier run the timestamp {before}."
        return Refusal("timelock-behind-backup", found)
    if reached <= (wanted := int(numbers.get("repair", 0))) and state["state"] != ACTIVE:
        return Refusal("timelock-behind-backup", f"TimeLock is at {fresh}, but a repair was to go above {wanted}.")
    return None
