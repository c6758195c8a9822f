# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a run has observed, in the form in which the gate takes it.

Each reading has the time at which it was ``taken``, and says what it has not covered. Only the gate judges whether
that is enough.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import Any, NamedTuple, cast

from .bound import ACTIVE
from .identity import Identity
from .proofs import Stamp
from .refusal import Refusal


class NodeReading(NamedTuple):
    """What the probes have read of a node before the run took the lock, and what has become of it in the run."""

    source: str | None = None
    """The source that its own file names; None if that was not read. A held node's own file is the saved one."""
    sha256: str | None = None
    voter: Mapping[str, Any] | None = None
    """Its part in an election, with the embedded file that it has or would get."""
    leader_count: int | None = None
    """How many nodes the leader block of that file lists: 0 if a placeholder hides them, and None without a block."""
    quorum: int = 0
    """The ``quorumSize`` of that block; 0 if it is not known."""
    obeyed_epoch: int = 0
    """The highest epoch of which it has taken an order."""
    has_marker: bool = False
    """Whether a run has held it, and has not released it. Somebody may have replaced the hold since."""
    is_held: bool = False
    """Whether a hold stands in place of its file, so that it cannot start. An older process may still run."""
    is_held_and_down: bool = False
    """Whether its hold is untouched, and it is seen to have no process."""
    was_restarted: bool = False
    """Whether the last run that it has obeyed has held it, and has then given it a file to start with."""
    is_running: bool = False
    """Whether it is seen to have a process."""
    is_down: bool = False
    """Whether it is seen to have no process."""
    serves: bool = False
    """Whether it is proved to serve."""
    is_absent: bool = False
    """Whether no run can work on it."""
    has_unread_file: bool = False
    """Whether it could start with a file that was not read, and that no run can hold."""
    has_no_file: bool = False
    """Whether its file is seen to be gone."""
    may_use_former_file: bool = False
    """Whether its process is older than its file for TimeLock, and nothing shows that it takes timestamps there."""
    is_reverted: bool = False
    """Whether it is a workload that a run has migrated, and to which a deployment has given an embedded file since."""
    was_on_timelock: bool = True
    """False if no run has ever given it a file for TimeLock."""
    is_adopted: bool = False
    """Whether the operator says that the namespace in its file is the service's own."""
    was_running: bool = False
    """Whether it runs, or ran before its hold."""
    staged_source: str | None = None
    """The source that the new file names which this run has put beside its own."""
    staged_sha256: str | None = None
    has_failed_stop: bool = False
    """Whether this run's last attempt to hold and stop it has failed on the node itself."""
    was_told: bool = False
    """Whether the run has told it to take its new file, or to start with that."""
    is_in_doubt: bool = False
    """Whether that has failed in a way after which nobody knows what runs."""
    taken: Stamp | None = None


Readings = Mapping[str, NodeReading]

NOT_READ = NodeReading()
"""The reading of a node that nobody has looked at. It shows neither that the node runs, nor that it is down."""


class SessionsReading(NamedTuple):
    """Who was connected to the store. An empty ``clients`` says nothing without the other two fields."""

    clients: str
    """A description of the sessions that others had."""
    taken: Stamp | None
    """The time of the oldest check that it rests on; None if one that could have been made was not."""
    gaps: Sequence[str]
    """A sentence for each place where a client would not have been seen."""


SESSIONS_NOT_READ = SessionsReading("", None, ())


class BoundReading(NamedTuple):
    """The store's ``number`` at an earlier moment of the run. Whoever has set it was connected before that."""

    number: int
    taken: Stamp


def _get_recorded_bound(record: Mapping[str, Any]) -> int:
    """Return the highest bound that a run has read and recorded. Release 1.1.0 kept only that of its last write."""
    entry = record.get("sides") or {}
    return max(int(record.get("seen_bound", 0)), int(entry.get("own_bound", 0)))


class StoreReading(NamedTuple):
    """What was read of the store. ``number`` is its bound, or its backup once it is invalidated."""

    state: str | None
    number: int
    is_closed: bool
    fault: Refusal | None
    witnesses: Sequence[int]
    """The other timestamps in the store. They were read before the bound. None at all means unknown."""
    identity: Identity
    record: Mapping[str, Any]
    is_fenced: bool = False
    """Whether the unfinished run's fence locks the old login out of a live bound."""
    taken: Stamp | None = None
    punched: float = 0.0
    """When a client last wrote down a timestamp of a block that the unfinished run has not recorded, by its clock."""
    may_lack_punches: bool = False
    """Whether the ``witnesses`` are from an old or partial scan. They were issued, but higher ones may be there."""

    @classmethod
    def from_result(cls, store: Mapping[str, Any]) -> StoreReading:
        """Take the reading from a result of timestamp_info. A store that has never had a bound has no fault."""
        number = store.get("bound") or store.get("backup") or 0
        is_sound = not store.get("code") or store.get("empty_table") or store["code"] == "bound-absent"
        fault = None if is_sound else Refusal(store["code"], str(store.get("reason")))
        witnesses = [int(witness["number"]) for witness in store.get("corroboration") or ()]
        identity, record = cast(Identity, store.get("identity") or {}), store.get("record") or {}
        scan = store.get("punch_scan")
        return cls(
            store.get("state"), int(number), bool(store.get("guarded")), fault, witnesses, identity, record,
            bool(store.get("fenced")), store.get("taken"), store.get("punched") or 0.0,
            may_lack_punches=bool(scan and not scan["is_conclusive"]),
        )  # fmt: skip

    @property
    def bound_reading(self) -> BoundReading | None:
        return BoundReading(self.number, self.taken) if self.taken else None

    def may_have_punch_above(self, number: int) -> bool:
        if self.may_lack_punches:
            return True
        return not self.witnesses or max(self.witnesses) > number

    def has_new_block_since(self, number: int) -> bool:
        """Return whether a block was taken since the bound was ``number``. A run adds 1 to cancel an invalidation."""
        return self.number > number + 1

    def count_lost_runs(self, nodes: Readings) -> int:
        """Return how many runs the ``nodes`` have obeyed that the record lacks, as it does in a restored backup."""
        return max([0, *(node.obeyed_epoch - self.record.get("epoch", 0) for node in nodes.values())])

    @property
    def is_as_repaired(self) -> bool:
        """Whether the store has the very number that a repair has given it."""
        return 0 < self.get_recorded("repair") == self.number - 1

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
    def final_bound(self) -> int:
        """The bound that a run has recorded after it had stopped all nodes; 0 if none has."""
        return self.get_recorded("bound")

    @property
    def recorded_bound(self) -> int:
        return _get_recorded_bound(self.record)

    @property
    def highest_of_bound_and_record(self) -> int:
        """The highest of the store's own number and those that runs have recorded. Clients' timestamps are left out."""
        return max(self.number, self.recorded_bound, *map(self.get_recorded, self.record.get("numbers") or ()))

    @property
    def highest(self) -> int:
        """The highest number that the store or its record knows."""
        return max([self.highest_of_bound_and_record, *self.witnesses])


PUNCH_TABLE = "punch table"
"""The source of a Witness that clients write to, whichever timestamp service they use."""


class Witness(NamedTuple):
    """A timestamp that is known to have been issued, and the ``source`` in which it was found."""

    source: str
    number: int

    @property
    def is_punch(self) -> bool:
        return self.source == PUNCH_TABLE


def read_witnesses(corroboration: Iterable[Mapping[str, Any]]) -> list[Witness]:
    """Return the timestamps in a store's ``corroboration``, which is how modules and plans have them."""
    return [Witness(entry["source"], int(entry["number"])) for entry in corroboration]


class KnownNumbers(NamedTuple):
    """The numbers that a store and its record show, each with its origin, so that a refusal can name it."""

    state: str | None
    bound: int | None
    backup: int | None
    """The bound at which the store was invalidated."""
    witnesses: Sequence[Witness]
    """The other timestamps in the store."""
    recorded: Mapping[str, int]
    """The numbers that runs have recorded, by name: see HighestSeenTimestamps in stores/record.py."""
    recorded_bound: int = 0
    """The highest bound that a run has read, such as the one that a rollback has set."""

    @classmethod
    def from_result(cls, store: Mapping[str, Any], record: Mapping[str, Any] | None) -> KnownNumbers:
        """Take the numbers from a result of timestamp_info, and from a ``record``."""
        recorded = {name: int(number) for name, number in ((record or {}).get("numbers") or {}).items()}
        witnesses = read_witnesses(store["corroboration"])
        recorded_bound = _get_recorded_bound(record or {})
        return cls(store["state"], store.get("bound"), store.get("backup"), witnesses, recorded, recorded_bound)

    @property
    def issued(self) -> list[Witness]:
        """All these numbers but a live bound. Each may have been issued as a timestamp."""
        recorded = [Witness(f"the recorded number '{name}'", number) for name, number in self.recorded.items()]
        return [Witness("the backup of the bound", self.backup or 0), *self.witnesses, *recorded]

    def without_punches(self) -> KnownNumbers:
        """Return the numbers for a comparison with one source, when nodes may be writing another's into _punch."""
        return self._replace(witnesses=[witness for witness in self.witnesses if not witness.is_punch])


class Observations(NamedTuple):
    """What a run has read and proved, and what its operator has said.

    The plan adds nothing to it. It only picks, from the names that the operator has confirmed, those of this service.
    """

    nodes: Readings
    proofs: Sequence[Mapping[str, Any]] = ()
    timelock_proof: Mapping[str, Any] | None = None
    sessions: SessionsReading = SESSIONS_NOT_READ
    bounds: Sequence[BoundReading] = ()
    confirmed_down: Sequence[str] = ()
    """The nodes that the operator has confirmed to be down."""
    confirmed_client: str | None = None
    """The name of an unknown client that the operator has confirmed to be down."""
    accept_unproven: str | None = None
    max_proof_age: float = 0.0
    servers: Sequence[str] = ()
    repairs: bool = False
    """Whether the operator has asked for a repair that brings a counter above all that a restore may have lost."""
    accept_identity: str | None = None
    """The operator's reason why a store that was restored or moved has lost nothing."""

    @classmethod
    def from_data(cls, data: Mapping[str, Any]) -> Observations:
        seen = cls(**data)
        return seen._replace(
            nodes={name: NodeReading(**node) for name, node in data["nodes"].items()},
            sessions=SessionsReading(*seen.sessions),
            bounds=[BoundReading(*bound) for bound in seen.bounds],
        )

    def as_data(self) -> dict[str, Any]:
        nodes = {name: node._asdict() for name, node in self.nodes.items()}
        return {**self._asdict(), "nodes": nodes, "sessions": list(self.sessions), "bounds": [*map(list, self.bounds)]}
