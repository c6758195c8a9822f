# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a step reads: the settings of its service, and the results of earlier tasks and steps."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any, NamedTuple

from ..look import Sibling
from ..planning.procedure import Procedure, select_procedure
from ..planning.service_plan import NOTHING, ServicePlan
from ..planning.starts import EMBEDDED, timelock_side
from ..run.operation import Result
from ..stores.clients.poolers import HostProbe
from ..stores.session_names import SessionName
from .results import OF_NODES, RECORDS, CoordinatorResults, NodeResults


class Outage(NamedTuple):
    """What holds once every node has its new file staged."""

    down_since: float
    all_are_down: bool
    """False if nodes that an earlier run has started keep their sessions."""
    all_were_seen: bool
    may_miss_clients: bool
    quiet_wait: float
    """For how many seconds a namespace must be idle before it is left."""


class ServiceContext(NamedTuple):
    """A service's settings, and what its preparation has found out: ``timelock_context``. Holds a password."""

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
    planned_procedure: str | None = None
    """The name of the procedure that the first plan has chosen. The role gives it as ``procedure``."""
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
    def of(cls, context: Result) -> ServiceContext:
        """Return the context that the filter known_so_far gives. An extra variable (-e) gives a number as text."""
        found = {key: context[key] for key in cls._fields if key in context}
        numbers = ("max_proof_age", "window_limit", "store_timeout", "steady_seconds", "idle_seconds")
        found.update({key: float(found[key]) for key in numbers if key in found})
        found.update(plan=ServicePlan.of(context["plan"]), planned_procedure=context.get("procedure"))
        if "down_since" in context:
            found["prepared"] = Outage(*(context[key] for key in Outage._fields))
        return cls(**found)

    @property
    def procedure(self) -> Procedure:
        """The procedure that the run carries out now, or the unfinished one from which it restores the service."""
        return select_procedure(self.direction, self.plan.rehearsal)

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
        return EMBEDDED if self.procedure.ends_embedded else timelock_side(self.namespace)

    @property
    def origin(self) -> str:
        """The side on which the service was."""
        return EMBEDDED if self.procedure.starts_embedded else timelock_side(self.left_namespace)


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
class StepInput(CoordinatorResults, NodeResults):
    """What a step reads: the ``context`` of its service, and every earlier result by its name in results.py."""

    context: ServiceContext
    turn: int
    host_looks: Sequence[HostProbe]

    @classmethod
    def of(cls, arguments: Result) -> StepInput:
        """Return the input for ``arguments`` that have the names of its fields. Only ``context`` is required."""
        results: dict[str, Any] = {name: record.of(arguments.get(name)) for name, record in RECORDS.items()}
        results.update({name: arguments.get(name) or [] for name in (*OF_NODES, "host_looks")})
        return cls(context=ServiceContext.of(arguments["context"]), turn=arguments.get("turn") or 0, **results)

    @property
    def plan(self) -> ServicePlan:
        return self.context.plan

    def by_node(self, of_nodes: Sequence[Result]) -> dict[str, Result]:
        """Return the results of a task by node. They are empty if it has not run."""
        return {**dict.fromkeys(self.context.nodes, NOTHING), **dict(zip(self.context.nodes, of_nodes))}
