# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a step is given: the settings of its service, and the results of earlier tasks and steps."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any, NamedTuple

from ..look import Sibling
from ..planning.course import MIGRATE, REVERSE
from ..planning.service_plan import NOTHING, ServicePlan
from ..planning.starts import EMBEDDED, timelock_side
from ..run.operation import Result
from ..stores.clients.poolers import HostProbe
from ..stores.session_names import SessionName
from . import results


class Outage(NamedTuple):
    """What holds once every node has its new file staged."""

    down_since: float
    all_are_down: bool
    """False if nodes that an earlier run has started keep their sessions."""
    all_were_seen: bool
    may_miss_clients: bool
    quiet_wait: float
    """For how many seconds a namespace must be idle before it is left."""


class Known(NamedTuple):
    """A service's settings, and what its preparation has found out. Holds the store's password."""

    service: str
    nodes: Sequence[str]
    run_id: str
    direction: str
    playbook: str
    timelock: Result
    """The options by which TimeLock is reached."""
    plan: ServicePlan
    kvs: Result
    epoch: int
    namespace: str
    left_namespace: str
    """The namespace that the service is on, which differs from ``namespace`` in a rename."""
    max_proof_age: float
    margin: str
    window_limit: float
    way: str | None = None
    """The procedure, by its name in table.py."""
    view: Result = NOTHING
    """Where the store's clients are seen, by the first plan."""
    session_wait: float = 0.0
    store_timeout: float = 0.0
    steady_seconds: float = 0.0
    idle_seconds: float = 0.0
    take_over: str | None = None
    accept_unproven: str | None = None
    ignore_sessions: Sequence[SessionName] = ()
    other_clients: Sequence[str] = ()
    reverse_on_failure: bool = False
    reverse_opens_store: bool = False
    first_nodes: Sequence[str] = ()
    """The nodes that start before the others, if nothing fails."""
    fenced: bool = False
    has_stop_hook: bool = False
    obeyed_epoch: int = 0
    logins_in_wave: Sequence[str] = ()
    """The logins of the wave's other services in the same database. They stop together with this one."""
    run: Result | None = None
    """What a node is told of the run, once the lock is taken."""
    idle: Result | None = None
    """The ``Idle`` period of the namespace that the service is on, up to the run's last timestamp before the stop."""
    prepared: Outage | None = None

    @classmethod
    def of(cls, known: Result) -> Known:
        """From the result of known_so_far. An extra variable (-e) gives a number as text."""
        found = {key: known[key] for key in cls._fields if key in known}
        numbers = ("max_proof_age", "window_limit", "store_timeout", "steady_seconds", "idle_seconds")
        found.update({key: float(found[key]) for key in numbers if key in found})
        found["plan"] = ServicePlan.of(known["plan"])
        if "down_since" in known:
            found["prepared"] = Outage(*(known[key] for key in Outage._fields))
        return cls(**found)

    @property
    def outage(self) -> Outage:
        if self.prepared is None:
            raise ValueError("The service is not prepared: not every node has its new file staged.")
        return self.prepared

    @property
    def has_first_node(self) -> bool:
        """Whether one node must serve before the others start."""
        return len(self.first_nodes) < len(self.nodes)

    @property
    def goal(self) -> str:
        """The side to which the run takes the service."""
        return EMBEDDED if self.direction == REVERSE or self.plan.rehearsal else timelock_side(self.namespace)

    @property
    def origin(self) -> str:
        """The side on which the service was."""
        return EMBEDDED if self.direction == MIGRATE else timelock_side(self.left_namespace)


class Part(NamedTuple):
    """A node's part in the steps that follow the preparation: the role's ``timelock_part``."""

    run: Result | None
    stops: bool
    """False if an earlier run has switched the node, which is then neither held nor stopped again."""
    stages: bool
    """Whether it gets a new file."""
    is_accounted_for: bool
    """Whether the run can go on if the node fails before its start, since the record stands in for its proofs."""
    anew: bool
    """Whether its file is made anew, from a corrected inventory."""
    new_list: bool
    """Whether its file is for TimeLock already, and gets the inventory's list of servers."""
    has_stop_hook: bool
    """Whether any node of the service has atlasdb_before_stop_tasks."""
    fenced: bool
    watches_store: bool
    """Whether the stop is followed by a fence, or by a check on the store's hosts."""
    siblings: list[Sibling]
    """The other workloads of the service that mount its file."""


@dataclass
class Failure(results.StepResult):
    """The step that has failed. ``fate_unknown``: whether its effect may still happen."""

    step: str = ""
    code: str = ""
    fate_unknown: bool = False


class Given(NamedTuple):
    """What a step is given: the options of handover_step."""

    known: Known
    turn: int
    failure: Failure
    let_in: Result
    # For each node of the service, the result of a task on it.
    staged: Sequence[Result]
    stopped: Sequence[Result]
    configured: Sequence[Result]
    tried: Sequence[Result]
    started: Sequence[Result]
    put_back: Sequence[Result]
    sights: Sequence[Result]
    host_looks: Sequence[HostProbe]
    # The results of earlier steps. arguments.py has the variable in which the role registers each.
    lock: results.Lock | None
    proved_idle: results.Idle | None
    idle_so_far: results.Idle
    bound: results.Bound
    forwarded: results.Forwarded
    invalidated: results.Invalidated
    restored: results.Restored
    read_back: results.ReadBack
    serving_first: results.FirstStart
    serving: results.NodeProofs
    chosen: results.Decision
    released: results.Released
    raised: results.Raised
    """What a rollback has in the place of ``read_back``."""
    may_migrate: results.MayMigrateItself
    """What the client's own migration has there."""

    @classmethod
    def of(cls, options: Result) -> Given:
        of_nodes: dict[str, Any] = {name: options.get(name) or [] for name in OF_NODES}
        return cls(
            known=Known.of(options["known"]),
            turn=options.get("turn") or 0,
            failure=Failure.of(options.get("failure")),
            let_in=options.get("let_in") or {},
            lock=results.Lock.if_succeeded(options.get("lock")),
            proved_idle=results.Idle.if_succeeded(options.get("quiet")),
            idle_so_far=results.Idle.of(options.get("quiet")),
            bound=results.Bound.of(options.get("read")),
            forwarded=results.Forwarded.of(options.get("forwarded")),
            invalidated=results.Invalidated.of(options.get("invalidated")),
            restored=results.Restored.of(options.get("restored")),
            read_back=results.ReadBack.of(options.get("read_back")),
            serving_first=results.FirstStart.of(options.get("serving")),
            serving=results.NodeProofs.of(options.get("serving")),
            chosen=results.Decision.of(options.get("chosen")),
            released=results.Released.of(options.get("released")),
            raised=results.Raised.of(options.get("read_back")),
            may_migrate=results.MayMigrateItself.of(options.get("read_back")),
            **of_nodes,
        )

    @property
    def plan(self) -> ServicePlan:
        return self.known.plan

    def by_node(self, of_nodes: Sequence[Result]) -> dict[str, Result]:
        """The results of a task by node. They are empty if it has not run."""
        return {**dict.fromkeys(self.known.nodes, NOTHING), **dict(zip(self.known.nodes, of_nodes))}

    @property
    def idle(self) -> results.Idle:
        if self.proved_idle is None:
            raise ValueError("The namespace that the service leaves is not proved to be idle.")
        return self.proved_idle


OF_NODES = ("staged", "stopped", "configured", "tried", "started", "put_back", "sights", "host_looks")
