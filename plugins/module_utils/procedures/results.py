# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What each step returns. The fields are the keys of handover_step's RETURN, which explains them."""

from __future__ import annotations

from dataclasses import dataclass, field, fields
from typing import TypeVar

from ..run.operation import Result
from ..stores.record import Document, Holder

SomeResult = TypeVar("SomeResult", bound="StepResult")


@dataclass
class StepResult:
    """Between two tasks, Ansible carries a result as a dictionary."""

    @classmethod
    def of(cls: type[SomeResult], registered: Result | None) -> SomeResult:
        """As far as the step has come. All fields have their defaults if it was not taken."""
        names = {one.name for one in fields(cls)}
        return cls(**{key: value for key, value in (registered or {}).items() if key in names})

    @classmethod
    def if_succeeded(cls: type[SomeResult], registered: Result | None) -> SomeResult | None:
        has_succeeded = registered and not (registered.get("failed") or registered.get("skipped"))
        return cls.of(registered) if has_succeeded else None

    def filled_in(self) -> Result:
        """The fields that a step has set before it failed."""
        defaults = vars(type(self)())
        return {key: value for key, value in vars(self).items() if value != defaults[key]}


@dataclass
class Lock(StepResult):
    epoch: int = 0
    holder: Holder = field(default_factory=Holder)
    document: Document = field(default_factory=Document)


@dataclass
class Intent(StepResult):
    document: Document = field(default_factory=Document)
    parts: dict[str, Result] = field(default_factory=dict)
    idle: Result | None = None


@dataclass
class Staged(StepResult):
    at: float = 0.0


@dataclass
class NodeProofs(StepResult):
    """That every node is gone, or serves. ``young``: whether the proofs will still count at the next effect."""

    proofs: list[Result] = field(default_factory=list)
    young: bool = True


@dataclass
class Bound(StepResult):
    """TS: the store's bound after the stop, or in a rename the last timestamp of the namespace that is ``left``."""

    ts: str = ""
    ts_above: str = ""
    store: Result = field(default_factory=dict)
    proofs: list[Result] = field(default_factory=list)
    left: Result | None = None


@dataclass
class Forwarded(StepResult):
    fresh_timestamp: int | None = None
    timelock_proof: Result | None = None
    young: bool = True


@dataclass
class Invalidated(StepResult):
    proofs: list[Result] = field(default_factory=list)
    accepted_unproven: str | None = None


@dataclass
class ReadBack(StepResult):
    """The store and TimeLock, as they were read last before the first ``nodes`` start."""

    nodes: list[str] = field(default_factory=list)
    store: Result = field(default_factory=dict)
    fresh_timestamp: int | None = None
    leader: str | None = None
    idle: Result | None = None
    proofs: list[Result] = field(default_factory=list)
    accepted_unproven: str | None = None


@dataclass
class HandedOver(ReadBack):
    handover: Result = field(default_factory=dict)


@dataclass
class MayMigrateItself(ReadBack):
    first_handover: Result = field(default_factory=dict)
    timelock_proof: Result | None = None


@dataclass
class FirstStart(StepResult):
    """The ``starts`` so far. If one serves, ``nodes`` are the others to start; if none does, ``next`` are tried."""

    starts: dict[str, Result] = field(default_factory=dict)
    nodes: list[str] = field(default_factory=list)
    next: list[str] = field(default_factory=list)
    leader: str | None = None
    idle: Result | None = None
    store: Result = field(default_factory=dict)
    fresh_timestamp: int | None = None
    hooks_undone: list[str] = field(default_factory=list)
    untried: list[Result] = field(default_factory=list)


@dataclass
class Released(StepResult):
    epoch: int = 0
    ended: float = 0.0


@dataclass
class Idle(NodeProofs):
    """That nobody uses the namespace that is ``left``, and that no client has ``written`` to the store.

    ``nodes`` may get their new file.
    """

    nodes: list[str] = field(default_factory=list)
    left: Result | None = None
    written: Result | None = None


@dataclass
class Restored(StepResult):
    bound: int | None = None
    configured: list[Result] = field(default_factory=list)
    accepted_unproven: str | None = None


@dataclass
class Raised(StepResult):
    nodes: list[str] = field(default_factory=list)
    bound: str = ""
    set_to: str = ""
    given_out: str = ""
    fresh_timestamp: int | None = None
    store: Result = field(default_factory=dict)
    accepted_unproven: str | None = None


@dataclass
class Opened(StepResult):
    accepted_unproven: str | None = None


@dataclass
class Turn(StepResult):
    turn: int = 0


@dataclass
class Decision(StepResult):
    """``way`` is one of failure/decision.py. ``nodes`` are put back; with ``turns_back`` the run rolls back."""

    way: str = ""
    nodes: list[str] = field(default_factory=list)
    turns_back: bool = False
    accepted_unproven: str | None = None


@dataclass
class Left(StepResult):
    """How a failed service was left. Only the last reading says which nodes are ``serving``."""

    way: str = ""
    as_it_was: bool = False
    words: str = ""
    turns_back: bool = False
    nodes_down: dict[str, str] = field(default_factory=dict)
    serving: None = None
    code: str | None = None
