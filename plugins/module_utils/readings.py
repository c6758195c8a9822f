# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What was read of a node and of a store, in the form in which the gate takes it."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple, cast

from .bound import ACTIVE
from .identity import Identity
from .refusal import Refusal


class NodeReading(NamedTuple):
    """What the probes have read of a node before the run took the lock, and what has become of it in the run."""

    source: str | None = None
    """The source that its own file names; None if that was not read. A held node's own file is the saved one."""
    sha256: str | None = None
    voter: Mapping[str, Any] | None = None
    """Its part in an election, with the embedded file that it has or would get."""
    obeyed_epoch: int = 0
    has_marker: bool = False
    is_held: bool = False
    is_held_and_down: bool = False
    is_running: bool = False
    is_down: bool = False
    """Whether it is seen to have no process."""
    serves: bool = False
    is_absent: bool = False
    """Whether no run can work on it."""
    has_unread_file: bool = False
    """Whether it could start with a file that was not read, and that no run can hold."""
    has_no_file: bool = False
    may_use_former_file: bool = False
    """Whether its process is older than its file for TimeLock, and nothing shows that it takes timestamps there."""
    is_reverted: bool = False
    """Whether it is a workload that a run has migrated, and to which a deployment has given an embedded file since."""
    was_on_timelock: bool = True
    """False if no run has ever given it a file for TimeLock."""
    is_adopted: bool = False
    """Whether the operator says that the namespace in its file is the service's own."""
    was_running: bool = False
    staged_source: str | None = None
    staged_sha256: str | None = None
    has_failed_stop: bool = False
    was_told: bool = False
    """Whether the run has told it to take its new file, or to start with that."""
    is_in_doubt: bool = False
    """Whether that has failed in a way after which nobody knows what runs."""


Readings = Mapping[str, NodeReading]


class StoreReading(NamedTuple):
    """What was read of the store. ``number`` is its bound, or its backup once it is invalidated."""

    state: str | None
    number: int
    is_closed: bool
    fault: Refusal | None
    witnesses: Sequence[int]
    """The other timestamps in the store. They were read before the bound."""
    identity: Identity
    record: Mapping[str, Any]

    @classmethod
    def from_result(cls, store: Mapping[str, Any]) -> StoreReading:
        """Take the reading from a result of timestamp_info. A store that has never had a bound has no fault."""
        number = store.get("bound") or store.get("backup") or 0
        is_sound = not store.get("code") or store.get("empty_table") or store["code"] == "bound-absent"
        fault = None if is_sound else Refusal(store["code"], str(store.get("reason")))
        witnesses = [int(witness["number"]) for witness in store.get("corroboration") or ()]
        identity, record = cast(Identity, store.get("identity") or {}), store.get("record") or {}
        return cls(store.get("state"), int(number), bool(store.get("guarded")), fault, witnesses, identity, record)

    @property
    def is_live(self) -> bool:
        return self.state == ACTIVE or self.is_closed

    @property
    def entry(self) -> Mapping[str, Any]:
        """The record's entry on the nodes, whether it counts or not."""
        return self.record.get("sides") or {}

    @property
    def unfinished(self) -> str | None:
        """The direction of the unfinished run, if there is one."""
        return self.record.get("direction", "migrate") if self.record.get("unfinished") else None

    def get_recorded(self, name: str) -> int:
        return int((self.record.get("numbers") or {}).get(name, 0))

    @property
    def highest(self) -> int:
        """The highest number that the store or its record knows."""
        return max(self.number, *self.witnesses, *map(self.get_recorded, self.record.get("numbers") or ()), 0)
