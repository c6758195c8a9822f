# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The result classes of the steps, and the variable name under which Ansible registers each result.

The fields of a result are the keys of handover_step's RETURN, which explains them.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, fields
from typing import Any, TypeVar, get_type_hints

from ..run.operation import Result
from ..stores.record import RecordedRunState, RunLockHolder

SomeResult = TypeVar("SomeResult", bound="StepResult")

HostVariables = Mapping[str, Any]
"""The Ansible variables of one host, including the results that its tasks have registered."""


@dataclass
class StepResult:
    """The base class of the results of steps, which Ansible carries between tasks as dictionaries.

    ``succeeded`` and ``failed`` say how the task has ended. Both are false if it has not run.
    """

    succeeded = False
    failed = False

    @classmethod
    def from_registered(cls: type[SomeResult], registered: Result | None) -> SomeResult:
        """Build the result from a task's registered dictionary. All fields have their defaults if it has not run."""
        registered, names = registered or {}, {spec.name for spec in fields(cls)}
        result = cls(**{key: value for key, value in registered.items() if key in names})
        result.failed = bool(registered.get("failed"))
        result.succeeded = bool(registered) and not (result.failed or registered.get("skipped"))
        return result

    def as_dict(self) -> Result:
        """Return all fields as the dictionary that the Ansible task registers."""
        return {spec.name: getattr(self, spec.name) for spec in fields(type(self))}

    def get_non_default_fields(self) -> Result:
        """Return the fields that differ from their defaults, which are those that a step set before it failed."""
        defaults = type(self)().as_dict()
        return {key: value for key, value in self.as_dict().items() if value != defaults[key]}


@dataclass
class PermittedNodes(StepResult):
    """A step's result with the ``nodes`` that are to get a file or to start next, and the gate's ``permits``."""

    nodes: list[str] = field(default_factory=list)
    permits: Result = field(default_factory=dict)


@dataclass
class LockResult(StepResult):
    epoch: int = 0
    holder: RunLockHolder = field(default_factory=RunLockHolder)
    bound_read: Result | None = None
    document: RecordedRunState = field(default_factory=RecordedRunState)


@dataclass
class PrepareResult(StepResult):
    document: RecordedRunState = field(default_factory=RecordedRunState)
    parts: dict[str, Result] = field(default_factory=dict)
    idle: Result | None = None


@dataclass
class ConfigsStagedResult(StepResult):
    at: float = 0.0


@dataclass
class NodeStateProofs(StepResult):
    """A step's result with the proofs that every node has stopped, or that every node serves.

    ``young`` is whether the proofs will still be valid at the next effect.
    """

    proofs: list[Result] = field(default_factory=list)
    young: bool = True


@dataclass
class HandoverBound(StepResult):
    """The timestamp at which a service is handed over (TS): no timestamp that was issued so far exceeds it.

    It is the store's bound after the stop, or in a rename the last timestamp of the namespace that is ``left``.
    """

    ts: str = ""
    ts_above: str = ""
    store: Result = field(default_factory=dict)
    proofs: list[Result] = field(default_factory=list)
    left: Result | None = None


@dataclass
class FastForwardResult(StepResult):
    fresh_timestamp: int | None = None
    timelock_proof: Result | None = None
    young: bool = True


@dataclass
class InvalidationResult(StepResult):
    proofs: list[Result] = field(default_factory=list)
    accepted_unproven: str | None = None


@dataclass
class StateBeforeFirstStart(PermittedNodes):
    """The state of the store and of TimeLock, as last read before the first ``nodes`` start."""

    store: Result = field(default_factory=dict)
    fresh_timestamp: int | None = None
    leader: str | None = None
    idle: Result | None = None
    proofs: list[Result] = field(default_factory=list)
    timelock_proof: Result | None = None
    accepted_unproven: str | None = None
    unchecked: list[str] = field(default_factory=list)
    """A sentence for each check that could not be repeated."""


@dataclass
class VerifiedHandoverResult(StateBeforeFirstStart):
    handover: Result = field(default_factory=dict)


@dataclass
class SelfMigrationApproval(StateBeforeFirstStart):
    first_handover: Result = field(default_factory=dict)


@dataclass
class FirstStartResult(PermittedNodes):
    """The outcome of starting the first nodes with the new configuration, and which nodes to start next.

    ``starts`` are the results so far. If one node serves, ``nodes`` are the others to start; if none does, ``next`` are
    tried.
    """

    starts: dict[str, Result] = field(default_factory=dict)
    next: list[str] = field(default_factory=list)
    leader: str | None = None
    idle: Result | None = None
    store: Result = field(default_factory=dict)
    fresh_timestamp: int | None = None
    hooks_undone: list[str] = field(default_factory=list)
    untried: list[Result] = field(default_factory=list)


@dataclass
class LockReleaseResult(StepResult):
    epoch: int = 0
    ended: float = 0.0


@dataclass
class NamespaceIdlePeriod(NodeStateProofs, PermittedNodes):
    """The evidence that no client still uses the service's old TimeLock namespace, or writes to its database.

    ``left`` is TimeLock's answer for that namespace, and ``written`` the store with its clients' latest writes.
    ``nodes`` may get their new file.
    """

    left: Result | None = None
    written: Result | None = None


@dataclass
class BoundReactivationResult(StepResult):
    bound: int | None = None
    configured: list[Result] = field(default_factory=list)
    accepted_unproven: str | None = None


@dataclass
class BoundRaiseResult(PermittedNodes):
    bound: str = ""
    set_to: str = ""
    given_out: str = ""
    fresh_timestamp: int | None = None
    store: Result = field(default_factory=dict)
    accepted_unproven: str | None = None


@dataclass
class MigrationGuardRemovalResult(StepResult):
    accepted_unproven: str | None = None


@dataclass
class RollingRestartTurnResult(PermittedNodes):
    turn: int = 0


@dataclass
class StepFailure(StepResult):
    """The name and refusal code of the step that has failed, and whether its change may still take effect."""

    step: str = ""
    code: str = ""
    found: str | None = None
    concerns: str = ""
    fate_unknown: bool = False


@dataclass
class RecoveryDecision(PermittedNodes):
    """The decision on how to recover a service after a failed step: restore it, roll it back, or leave it held.

    ``way`` is a constant of failure/decision.py. ``nodes`` are restored; with ``turns_back`` the run rolls back.
    """

    way: str = ""
    left_out: dict[str, Result] = field(default_factory=dict)
    turns_back: bool = False
    bound_read: Result | None = None
    """The bound, if a block of it is unexplained. The store's hosts are then checked, and the step is taken again."""
    accepted_unproven: str | None = None


@dataclass
class RecoveryOutcome(StepResult):
    """The state in which a failed service was left after the recovery, with the message for the operator.

    Only the run's last reading says which nodes are ``serving``.
    """

    way: str = ""
    as_it_was: bool = False
    words: str = ""
    words_if_serving: str | None = None
    turns_back: bool = False
    second_attempt: str | None = None
    """Why the run takes the procedure's steps once more, if it does."""
    nodes_down: dict[str, str] = field(default_factory=dict)
    serving: None = None
    code: str | None = None


@dataclass
class CoordinatorResults:
    """The results of all steps, as registered on the service's coordinator node.

    ``register: timelock_bound`` is read as ``inputs.bound``.
    """

    lock: LockResult
    intent: PrepareResult
    all_staged: ConfigsStagedResult
    gone: NodeStateProofs
    bound: HandoverBound
    forwarded: FastForwardResult
    invalidated: InvalidationResult
    invalidated_instead: InvalidationResult
    """The invalidation that the run made on behalf of an AtlasDB client that was to make it."""
    read_back: StateBeforeFirstStart
    first_start: FirstStartResult
    client_migration: StepResult
    """The result of handover_check's verification that an AtlasDB client has migrated itself correctly."""
    idle: NamespaceIdlePeriod
    restored: BoundReactivationResult
    raised: BoundRaiseResult
    serving: NodeStateProofs
    opened: MigrationGuardRemovalResult
    granted_turn: RollingRestartTurnResult
    released: LockReleaseResult
    failure: StepFailure
    decision: RecoveryDecision
    let_in: StepResult
    recovery: RecoveryOutcome


@dataclass
class NodeResults:
    """The results of the tasks that run on every node, each as a list in the order of the nodes.

    ``register: atlasdb_staged`` is read as ``inputs.staged``.
    """

    staged: Sequence[Result]
    offline: Sequence[Result]
    configured: Sequence[Result]
    tried: Sequence[Result]
    online: Sequence[Result]
    put_back: Sequence[Result]
    probed: Sequence[Result]


RESULT_CLASSES: dict[str, type[StepResult]] = get_type_hints(CoordinatorResults)
"""The class of each step result that the coordinator registers, by the result's name."""

NODE_RESULT_NAMES = tuple(spec.name for spec in fields(NodeResults))

RESULT_VARIABLES = {
    **{name: f"timelock_{name}" for name in RESULT_CLASSES},
    **{name: f"atlasdb_{name}" for name in NODE_RESULT_NAMES},
}
"""The Ansible variable in which each result is registered. An automatic rollback begins with all of them empty."""


def select_registered_results(variables: HostVariables) -> dict[str, Result]:
    """Return those of a host's ``variables`` that hold the registered result of a step or of a node's task."""
    return {variable: variables[variable] for variable in RESULT_VARIABLES.values() if variable in variables}
