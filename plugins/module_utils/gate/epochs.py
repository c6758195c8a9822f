# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Rule 1: every effect carries the current epoch. A node's file and start also need the permit of that epoch."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Protocol, TypedDict

from ..proofs import Guard, OperatorLocked, describe
from ..refusal import Refusal

OWN, STAGED = "own", "staged"
"""The files of a node: the one that it has, or had before its hold, and the one that the run has staged."""

_NEXT_RUN = "Nothing needs fixing on the node: type the printed command, which repeats this step."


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
    """Refuse an effect on the store unless ``guard`` has the lock. Without a guard, refuse it if any run has."""
    holder = record.holder if record else None
    if guard is None:
        if holder:
            raise OperatorLocked(f"The service is locked by {describe(holder)}.", holder)
    elif not (record and holder) or Guard(holder.get("run_id", ""), record.epoch) != guard:
        now = f"the current epoch is {record.epoch}" if record else "there is no record"
        found = f"Run {guard.run_id} (epoch {guard.epoch}) has lost the service's lock: {describe(holder)} has it"
        do = None if holder else "This run has stopped. Check the service's status, and start no node by hand."
        raise Refusal("operator-lock-lost", f"{found}; {now}.", do)


def require_latest(obeyed: Guard, guard: Guard) -> None:
    """Refuse an effect on a node that has ``obeyed`` a later run than that of ``guard``."""
    if obeyed.epoch >= guard.epoch and obeyed != guard:
        raise Refusal(
            "operator-lock-lost",
            f"Run {obeyed.run_id} (epoch {obeyed.epoch}) has taken over the node, so it rejects this run, "
            f"{guard.run_id} (epoch {guard.epoch}).",
        )


def require_handover(handover: Mapping[str, Any], guard: Guard) -> None:
    """Refuse unless the ``handover`` that a node was given is that of the run which gives the orders."""
    if str(handover.get("epoch")) != str(guard.epoch) or handover.get("run_id") != guard.run_id:
        raise Refusal(
            "proof-missing",
            f"This run ({guard.run_id}, epoch {guard.epoch}) has not permitted the node to start with its file. That"
            f" permission came from another run ({handover.get('run_id')}, epoch {handover.get('epoch')}).",
            _NEXT_RUN,
        )


def is_denied(handover: Mapping[str, Any]) -> bool:
    """Return whether the ``handover`` is a Permit for no file."""
    return "files" in handover and not handover["files"]


def require_permit(handover: Mapping[str, Any], guard: Guard, sha256: str | None, *kinds: str) -> None:
    """Refuse to give a node the file with this hash, or to start it with that, unless its Permit names the file.

    The file must be one of these ``kinds``. A ``handover`` without files is that of a user's own task, which keeps no
    record of the nodes.
    """
    if "files" not in handover:
        return
    require_handover(handover, guard)
    if sha256 not in [handover["files"][kind] for kind in kinds if kind in handover["files"]]:
        found = f"The run has not permitted the node to start with the file that has the SHA-256 {str(sha256)[:16]}."
        raise Refusal("proof-missing", found, _NEXT_RUN)
