# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Rule 1: every effect carries the current epoch. Rule 2: a node's file and start also need that epoch's permit.

A ``Guard`` is what an effect carries: the id of its run, and the epoch in which that run took the lock.

``handover`` is the option in which a node gets its leave to start. From the roles it is always a Permit, which names
the node's OWN file, the STAGED one beside it, or both. A user's own task sends only its run's id and epoch.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Protocol, TypedDict

from ..proofs import Guard, OperatorLocked, describe
from ..refusal import Refusal, Unproved

OWN = "own"
"""The file that a node has, or had before its hold."""
STAGED = "staged"
"""The new file that the run has put beside it."""


class Permit(TypedDict):
    """The gate's leave for one node to get a file and to start. It is valid until the node obeys a later epoch."""

    run_id: str
    epoch: int
    files: dict[str, str]
    """The SHA-256 of the node's OWN and STAGED file, each if it names the source that the node has on record."""


class Record(Protocol):
    """What the rules for a store's own statements need of stores.record.HandoverRecord."""

    def get_highest_timestamp(self) -> int: ...

    @property
    def epoch(self) -> int: ...

    @property
    def holder(self) -> Mapping[str, Any] | None: ...


def require_guard(record: Record | None, guard: Guard | None) -> None:
    """Refuse an effect on the store unless the run of ``guard`` has the lock in the ``record``.

    A run that has lost the lock acts on what it read earlier, and the next run may have changed all of that.
    """
    holder = record.holder if record else None

    if guard is None:
        # A user's own task may work without the lock, but not beside a run that has it.
        if holder:
            raise OperatorLocked(f"The service is locked by {describe(holder)}.", holder)
        return

    # The id alone is not enough: a run that takes the lock again gets a new epoch, and its earlier calls are stale.
    if record and holder and Guard(holder.get("run_id", ""), record.epoch) == guard:
        return

    lost = f"Run {guard.run_id} (epoch {guard.epoch}) has lost the service's lock: {describe(holder)} has it"
    current = f"the current epoch is {record.epoch}" if record else "there is no record"
    do = None if holder else "This run has stopped. Check the service's status, and start no node by hand."
    raise Refusal("operator-lock-lost", f"{lost}; {current}.", do)


def require_latest(obeyed: Guard, guard: Guard) -> None:
    """Refuse an effect of the run of ``guard`` on a node, if the node has ``obeyed`` a later run.

    The node cannot see the lock. This check is what keeps a delayed command from undoing a later run's hold.
    """
    is_same_run = guard == obeyed
    is_later_run = guard.epoch > obeyed.epoch
    if is_same_run or is_later_run:
        return

    # Another run with the same epoch is refused too. Only one of the two can have the lock, and the node has chosen.
    raise Refusal(
        "operator-lock-lost",
        f"Run {obeyed.run_id} (epoch {obeyed.epoch}) has taken over the node, so it rejects this run, "
        f"{guard.run_id} (epoch {guard.epoch}).",
    )


def require_handover(handover: Mapping[str, Any], guard: Guard) -> None:
    """Refuse unless a node's leave to start, the ``handover``, comes from the run that now gives the orders.

    An earlier run's leave rests on a record and on proofs that may no longer hold. ``require_permit`` checks the file.
    """
    # Ansible may have turned the epoch into text on its way to the node.
    is_same_epoch = str(handover.get("epoch")) == str(guard.epoch)
    is_same_run = handover.get("run_id") == guard.run_id
    if is_same_epoch and is_same_run:
        return

    raise Unproved(
        f"This run ({guard.run_id}, epoch {guard.epoch}) has not permitted the node to start with its file. That"
        f" permission came from another run ({handover.get('run_id')}, epoch {handover.get('epoch')})."
    )


def is_denied(handover: Mapping[str, Any]) -> bool:
    """Return whether a node's leave to start, the ``handover``, is a Permit that names no file.

    The roles send that to a node which has got no permit. The node can then refuse before it touches anything. A no
    allows nothing by itself: ``require_permit`` is asked later.
    """
    return _is_permit(handover) and not handover["files"]


def require_permit(handover: Mapping[str, Any], guard: Guard, sha256: str | None, *kinds: str) -> None:
    """Refuse to give a node the file with this hash, or to start it with that, unless its Permit names the file.

    The file decides the node's source, so a node with the permitted file is where the record says. ``kinds`` says which
    of the node's files this effect may use.
    """
    if not _is_permit(handover):
        # A user's own task keeps no record of the nodes, so rule 2 is the user's to keep. The node still checks the
        # task's epoch, with ``require_latest``.
        return

    require_handover(handover, guard)
    permitted = [handover["files"][kind] for kind in kinds if kind in handover["files"]]
    if sha256 not in permitted:
        found = f"The run has not permitted the node to start with the file that has the SHA-256 {str(sha256)[:16]}."
        raise Unproved(found)


def _is_permit(handover: Mapping[str, Any]) -> bool:
    """Return whether a node's leave to start is a Permit. The roles always send one; a user's own task does not."""
    return "files" in handover
