# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Who may act on a service: the lock in its record, whatever store the record is in."""

from __future__ import annotations

from typing import Any, NamedTuple

from ..gate.recording import require_transition
from ..proofs import Guard, OperatorLocked, describe
from ..refusal import Refusal
from .record import HandoverRecord, NodeTimestampSources, PastLockHolder, RecordedRunState, RunLockHolder


def require_rights(missing: list[str]) -> None:
    """Raise Refusal ``kvs-denied`` if the login needs the ``missing`` statements before it can write the record."""
    if missing:
        found = "The run's database login lacks the privileges to write the handover record."
        raise Refusal("kvs-denied", found, f"As a database administrator, run: {'; '.join(missing)}.")


def must_take(
    record: HandoverRecord | None, service: str, run_id: str, take_over: str | None, planned: int | None = None
) -> bool:
    """Whether ``run_id`` has to take the lock: False where it has it already.

    Raises OperatorLocked where another run has it, unless ``take_over`` is that run; Refusal ``plan-stale`` where one
    has taken it since the record was at the epoch ``planned``.
    """
    holder = record.holder if record else None
    if holder and holder.get("run_id") == run_id:
        return False
    if holder and holder.get("run_id") != take_over:
        raise OperatorLocked(f"{service} is locked by {describe(holder)}.", holder)
    epoch = record.epoch if record else 0
    if planned is not None and epoch != planned:
        found = f"Another run has locked {service} since this run's plan (lock epoch {planned}, now {epoch})."
        raise Refusal("plan-stale", found, "Nothing needs fixing: try again. The next run makes a new plan.")
    return True


def next_epoch(record: HandoverRecord | None, above: int) -> int:
    """The epoch for the next holder of the lock.

    ``above`` is the highest epoch that anybody has obeyed. A record restored from an older copy of its store is lower.
    """
    return max(record.epoch if record else 0, above) + 1


class Claim(NamedTuple):
    """What a run writes with the lock: its ``sides``, on condition that the record still has the ``planned`` ones."""

    sides: NodeTimestampSources
    planned: NodeTimestampSources | None
    changes: RecordedRunState | None = None
    """What must be on record as soon as the new epoch hides that the record was older than the nodes."""


def taken(record: HandoverRecord | None, holder: RunLockHolder, above: int, claim: Claim | None) -> HandoverRecord:
    """Return ``record`` with the lock given to ``holder``, and with the sides of the ``claim`` under the new epoch.

    Raises Refusal ``plan-stale`` if the previous holder has changed the sides since they were planned.
    """
    epoch, document = next_epoch(record, above), record.document if record else RecordedRunState()
    if claim is None:
        return HandoverRecord(epoch, holder, document)
    if document.get("sides") != claim.planned:
        found = "The run that had the lock has changed the service since this run's plan."
        raise Refusal("plan-stale", found, "Check that no other run is active. The next run makes a new plan.")
    sides: NodeTimestampSources = {**claim.sides, "epoch": epoch}
    require_transition(claim.planned or {}, sides)
    locked = HandoverRecord(epoch, holder, {**document, "sides": sides})
    return noted(locked, None, claim.changes, False) if claim.changes else locked


def released_by(guard: Guard) -> PastLockHolder:
    """The value of ``released`` in a record after ``guard`` has released the lock."""
    return {"run_id": guard.run_id, "epoch": guard.epoch}


def is_released_by(record: HandoverRecord | None, guard: Guard) -> bool:
    """Whether the last write was a release by ``guard``. One whose answer was lost is repeated, and succeeds."""
    return record is not None and not record.holder and record.document.get("released") == released_by(guard)


def noted(record: HandoverRecord, guard: Guard | None, changes: RecordedRunState, release: bool) -> HandoverRecord:
    """``record`` with ``changes`` written into its document, by ``guard``. A number on record only grows."""
    document = record.document
    numbers: Any = dict(document.get("numbers", {}))  # a caller of handover_record may name its own
    for name, number in changes.get("numbers", {}).items():
        numbers[name] = str(max(int(number), int(numbers.get(name, 0))))
    document = {**document, **changes, "numbers": numbers}
    require_transition(record.document.get("sides") or {}, document.get("sides") or {})
    if guard:
        document["released"] = released_by(guard) if release else None
    return HandoverRecord(record.epoch, None if release else record.holder, document)
