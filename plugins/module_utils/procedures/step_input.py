# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The input of a step: the settings of its service, and the results of earlier tasks and steps."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any, NamedTuple

from ..planning.procedure import Procedure, select_procedure
from ..planning.service_plan import EMPTY_DICT, ServicePlan
from ..run.operation import Result
from ..snapshot import ConfigSharingWorkload
from ..sources import EMBEDDED, format_timelock_source
from ..stores.clients.poolers import HostSocketSnapshot
from ..stores.session_names import SessionUserAndApp
from .results import NODE_RESULT_NAMES, RESULT_CLASSES, CoordinatorResults, NodeResults


def get_planned_procedure(settings: Mapping[str, Any]) -> str | None:
    """Return the name of the procedure in a service's ``settings``. Up to 0.5.0 its key was ``way``."""
    return settings.get("procedure") or settings.get("way")


class OutageContext(NamedTuple):
    """The start time of a service's outage, and the settings for detecting other clients while it is down.

    It is known once every node has its new file staged.
    """

    down_since: float
    all_are_down: bool
    """Whether every node is down. False if nodes that an earlier run has started keep their sessions."""
    all_were_seen: bool
    may_miss_clients: bool
    quiet_wait: float
    """For how many seconds a TimeLock namespace must be idle before the service may leave it."""


class ServiceContext(NamedTuple):
    """A service's settings, plan and lock, as the steps of a run need them: the variable ``timelock_context``.

    It holds the store's password.
    """

    service: str
    nodes: Sequence[str]
    run_id: str
    direction: str
    playbook: str
    timelock: Result
    """The module options for connecting to TimeLock."""
    plan: ServicePlan
    kvs: Result
    epoch: int
    namespace: str
    left_namespace: str
    """The TimeLock namespace that the service is on now. In a rename it differs from ``namespace``, the new one."""
    max_proof_age: float
    margin: str
    window_limit: float
    planned_procedure: str | None = None
    """The name of the procedure that the run's first plan has chosen. The role passes it as ``procedure``."""
    view: Result = EMPTY_DICT
    """How the database's client sessions are observed, according to the run's first plan."""
    session_wait: float = 0.0
    store_timeout: float = 0.0
    steady_seconds: float = 0.0
    idle_seconds: float = 0.0
    start_timeout: float = 15.0
    """The longest atlasdb_start_timeout of its nodes. The default is for a caller that gives its own context."""
    take_over: str | None = None
    accept_unproven: str | None = None
    accept_identity: str | None = None
    repair_action: str | None = None
    """The repair that the operator has asked for with timelock_repair_action."""
    highest_issued: str | None = None
    """The operator's number for a lost TimeLock. It is empty if TimeLock is said to be lost, and None if it is not."""
    ignore_sessions: Sequence[SessionUserAndApp] = ()
    other_clients: Sequence[str] = ()
    reverse_on_failure: bool = False
    reverse_opens_store: bool = False
    second_attempt: str | None = None
    """Why the run is taking the procedure's steps for the second time, if it is."""
    first_nodes: Sequence[str] = ()
    """The nodes that start before the others, if nothing fails."""
    fenced: bool = False
    has_stop_hook: bool = False
    obeyed_epoch: int = 0
    logins_in_wave: Sequence[str] = ()
    """The database logins of the wave's other services in the same database, which stop together with this one."""
    run: Result | None = None
    """The run's id, epoch, operator and playbook, as passed to the nodes. None until the lock is taken."""
    idle: Result | None = None
    """The period in which nobody has used the service's current namespace, as an NamespaceIdlePeriod's dictionary.

    It reaches up to the run's last timestamp before the stop.
    """
    prepared: OutageContext | None = None

    @classmethod
    def from_dict(cls, context: Result) -> ServiceContext:
        """Build the context from the dictionary that the filter known_so_far returns.

        A task may give a context of its own, which no argument spec checks. A limit in it that is no number must fail
        here, before the step acts.
        """
        values = {key: context[key] for key in cls._fields if key in context}
        numbers = ("max_proof_age", "window_limit", "store_timeout", "steady_seconds", "idle_seconds")
        values.update({key: float(values[key]) for key in numbers if key in values})
        values.update(plan=ServicePlan.from_result(context["plan"]), planned_procedure=get_planned_procedure(context))
        if "down_since" in context:
            values["prepared"] = OutageContext(*(context[key] for key in OutageContext._fields))
        return cls(**values)

    @property
    def procedure(self) -> Procedure:
        """The procedure, such as a migration or a rollback, that the run carries out or, in an abort, undoes."""
        return select_procedure(self.direction, self.plan.rehearsal)

    @property
    def outage_context(self) -> OutageContext:
        if self.prepared is None:
            raise ValueError("The service is not prepared: not every node has its new file staged.")
        return self.prepared

    @property
    def has_staggered_start(self) -> bool:
        """Whether a first node must serve before the service's other nodes are started."""
        return len(self.first_nodes) < len(self.nodes)

    @property
    def target_source(self) -> str:
        """The timestamp source to which the run moves the service: embedded, or a TimeLock namespace."""
        return EMBEDDED if self.procedure.ends_embedded else format_timelock_source(self.namespace)

    @property
    def original_source(self) -> str:
        """The timestamp source that the service used before the run: embedded, or a TimeLock namespace."""
        return EMBEDDED if self.procedure.starts_embedded else format_timelock_source(self.left_namespace)


class NodeWorkAssignment(NamedTuple):
    """What one node has to do in a run, such as to stage a file or to stop: the variable ``timelock_part``."""

    run: Result | None
    stops: bool
    """Whether the run holds and stops the node. False if an earlier run has already switched it."""
    stages: bool
    """Whether a new configuration file is staged on the node."""
    is_accounted_for: bool
    """Whether the run can go on if the node fails before its start, since the record stands in for its proofs."""
    anew: bool
    """Whether the node's configuration file is generated again, from a corrected inventory."""
    new_list: bool
    """Whether the node's configuration is for TimeLock already, and gets the inventory's list of servers."""
    has_stop_hook: bool
    """Whether any node of the service has atlasdb_before_stop_tasks."""
    fenced: bool
    watches_store: bool
    """Whether the node's stop is followed by a login fence, or by a check of the sockets on the database's hosts."""
    siblings: list[ConfigSharingWorkload]
    """The service's other Kubernetes workloads that mount the same configuration file."""


@dataclass
class StepInput(CoordinatorResults, NodeResults):
    """The input of one step of a procedure: the service's settings and plan, and the results of all earlier tasks."""

    context: ServiceContext
    turn: int
    host_looks: Sequence[HostSocketSnapshot]
    readings: Mapping[str, Result]
    """What the probes have read of each node before the lock, as a readings.NodeReading."""
    hosts: Mapping[str, str]
    pod_addresses: Mapping[str, Sequence[str]]
    """The addresses that each workload's pods had before the lock; none for a host."""
    confirmed_down: Sequence[str]

    @classmethod
    def from_arguments(cls, arguments: Result) -> StepInput:
        """Build the input from a dictionary whose keys are the names of its fields. Only ``context`` is required."""
        results: dict[str, Any] = {
            name: result_class.from_registered(arguments.get(name)) for name, result_class in RESULT_CLASSES.items()
        }
        results.update((key, arguments.get(key) or []) for key in (*NODE_RESULT_NAMES, "host_looks", "confirmed_down"))
        results.update((key, arguments.get(key) or {}) for key in ("readings", "hosts", "pod_addresses"))
        return cls(context=ServiceContext.from_dict(arguments["context"]), turn=arguments.get("turn") or 0, **results)

    @property
    def plan(self) -> ServicePlan:
        return self.context.plan

    def key_results_by_node(self, results: Sequence[Result]) -> dict[str, Result]:
        """Return a task's list of ``results`` keyed by node name. Each is empty if the task has not run."""
        return {**dict.fromkeys(self.context.nodes, EMPTY_DICT), **dict(zip(self.context.nodes, results))}
