# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What each step returns, and the one name by which tasks register it and later steps read it.

The fields of a result are the keys of handover_step's RETURN, which explains them.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field, fields
from typing import Any, Mapping, TypeVar, get_type_hints

from ..run.operation import Result
from ..stores.record import Document, Holder

SomeResult = TypeVar("SomeResult", bound="StepResult")

Variables = Mapping[str, Any]
"""The variables of a host, with what its tasks have registered."""


@dataclass
class StepResult:
    """The result of a step. Between two tasks, Ansible carries it as a dictionary.

    ``succeeded`` and ``failed`` say how the task has ended. Both are false if it has not run.
    """

    succeeded = False
    failed = False

    @classmethod
    def of(cls: type[SomeResult], registered: Result | None) -> SomeResult:
        """Return the result as far as the step has come. All fields have their defaults if it was not taken."""
        registered, names = registered or {}, {one.name for one in fields(cls)}
        result = cls(**{key: value for key, value in registered.items() if key in names})
        result.failed = bool(registered.get("failed"))
        result.succeeded = bool(registered) and not (result.failed or registered.get("skipped"))
        return result

    def as_dict(self) -> Result:
        """Return all fields, as the task registers them."""
        return {one.name: getattr(self, one.name) for one in fields(type(self))}

    def filled_in(self) -> Result:
        """Return the fields that a step has set before it failed."""
        defaults = type(self)().as_dict()
        return {key: value for key, value in self.as_dict().items() if value != defaults[key]}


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
class AllStaged(StepResult):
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
    timelock_proof: Result | None = None
    accepted_unproven: str | None = None


@dataclass
class ReadBackWithHandover(ReadBack):
    handover: Result = field(default_factory=dict)


@dataclass
class ReadBackWithFirstHandover(ReadBack):
    first_handover: Result = field(default_factory=dict)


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

    def proved(self) -> Idle:
        """Return this result, provided that its step has succeeded."""
        if not self.succeeded:
            raise ValueError("The namespace that the service leaves is not proved to be idle.")
        return self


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
class GrantedTurn(StepResult):
    turn: int = 0


@dataclass
class Failure(StepResult):
    """The step that has failed. ``fate_unknown``: whether its effect may still happen."""

    step: str = ""
    code: str = ""
    fate_unknown: bool = False


@dataclass
class Decision(StepResult):
    """``way`` is one of failure/decision.py. ``nodes`` are restored; with ``turns_back`` the run rolls back."""

    way: str = ""
    nodes: list[str] = field(default_factory=list)
    turns_back: bool = False
    accepted_unproven: str | None = None


@dataclass
class Recovery(StepResult):
    """How a failed service was left. Only the last reading says which nodes are ``serving``."""

    way: str = ""
    as_it_was: bool = False
    words: str = ""
    words_if_serving: str | None = None
    turns_back: bool = False
    nodes_down: dict[str, str] = field(default_factory=dict)
    serving: None = None
    code: str | None = None


@dataclass
class CoordinatorResults:
    """The results that the coordinator registers. ``register: timelock_bound`` is read as ``inputs.bound``."""

    lock: Lock
    intent: Intent
    all_staged: AllStaged
    gone: NodeProofs
    bound: Bound
    forwarded: Forwarded
    invalidated: Invalidated
    invalidated_instead: Invalidated
    """By the run, in the place of a client that was to do it."""
    read_back: ReadBack
    first_start: FirstStart
    client_migration: StepResult
    """Of handover_check: that a client has migrated itself as the run would have."""
    idle: Idle
    restored: Restored
    raised: Raised
    serving: NodeProofs
    opened: Opened
    granted_turn: GrantedTurn
    released: Released
    failure: Failure
    decision: Decision
    let_in: StepResult
    recovery: Recovery


@dataclass
class NodeResults:
    """The results of all nodes, in their order. ``register: atlasdb_staged`` is read as ``inputs.staged``."""

    staged: Sequence[Result]
    offline: Sequence[Result]
    configured: Sequence[Result]
    tried: Sequence[Result]
    online: Sequence[Result]
    put_back: Sequence[Result]
    probed: Sequence[Result]


RECORDS: dict[str, type[StepResult]] = get_type_hints(CoordinatorResults)
"""The class of each result of the coordinator, by its name."""

OF_NODES = tuple(one.name for one in fields(NodeResults))

VARIABLES = {**{name: f"timelock_{name}" for name in RECORDS}, **{name: f"atlasdb_{name}" for name in OF_NODES}}
"""The variable of every result, by its name. An automatic rollback begins with all of them empty."""


def registered_results(variables: Variables) -> dict[str, Result]:
    """Return the results among a host's ``variables``, each under its variable."""
    return {variable: variables[variable] for variable in VARIABLES.values() if variable in variables}
