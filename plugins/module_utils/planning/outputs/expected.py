# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Estimates of outages and of a run's duration, from earlier reports and measured restarts."""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections.abc import Collection, Iterable, Mapping
from datetime import datetime, timedelta
from heapq import heapreplace
from itertools import islice
from statistics import median
from typing import Any, NamedTuple

from ...look import WorkloadInfo
from ...run import journal
from ..course import MIGRATE, MIGRATED
from ..grouping import grouped
from ..procedure import PROCEDURES
from ..service_plan import Expected, PlanResult, ServicePlan, service_plans
from ..waves import Waves, processors
from .document import JsonDocument
from .downtime import format_duration

_TIMED_OUTCOMES = {procedure.outcome for procedure in PROCEDURES if procedure.changes_source}


class _Times(NamedTuple):
    outage: float
    whole: float


_ADDED = _Times(outage=2.0, whole=5.0)
"""The seconds that a migration adds to a restart, rounded from docs/benchmarks.md.

They are the controller's work, which takes longer when services compete for its processors. A restart does not.
"""

_NODES_IN_ADDED = 3
"""_ADDED was measured with so many nodes."""

_ADDED_BY_A_NODE = _Times(outage=0.4, whole=1.5)
"""What each further node adds: all nodes stop and start side by side, but the controller calls one after another."""

_PROCESSORS_OF_ONE = 1.7
"""The processors that the work for one service keeps busy, from the same page."""


class _Kind(NamedTuple):
    """What two runs must have in common, so that the one says how long the other takes."""

    outcome: str
    up: frozenset[bool | None]
    """Whether all nodes serve before it, some, or none. A run waits longer for proofs of nodes that it never saw."""
    migration: str | None
    view: str | None
    """How the store's clients are seen. Where they are not, a rollback waits until TimeLock is idle."""

    @classmethod
    def of(cls, plan: ServicePlan, outcome: str) -> _Kind:
        migration = plan.migration if outcome == MIGRATED else None
        return cls(outcome, frozenset(plan.up.values()), migration, plan.view.get("kind"))


class _Run(NamedTuple):
    """What a service of so many nodes took, as if it had the controller for itself."""

    nodes: int
    times: _Times


class Pods(NamedTuple):
    """The pods of a workload: how many there are, how long one may take to end, and whether they start one by one."""

    replicas: int = 1
    stop_seconds: float = 0
    starts_in_turn: bool = False

    @classmethod
    def of(cls, workload: WorkloadInfo) -> Pods:
        return cls(
            workload.get("replicas") or 1, workload.get("stop_seconds") or 0, bool(workload.get("starts_in_turn"))
        )


def expected_times(
    services: Mapping[str, PlanResult], batches: Waves, reports: Iterable[JsonDocument], restarts: Mapping[str, float],
    now: datetime, together: Collection[str] = (), workloads: Mapping[str, Pods] | None = None,
) -> Expected:  # fmt: skip
    """How long the outages and the run will take.

    ``services`` are plans by name, ``batches`` their waves, and ``restarts`` the seconds that their restarts take. A
    service's own last run of the same kind counts first, then its rehearsal, then its restart, then the median of the
    others of that kind. Services that share an outage get no estimate. Each time is brought from the number of services
    at a time with which it was measured to the number of this run. ``together`` are the services whose nodes all start
    at once. ``workloads`` has the pods of the services on Kubernetes.
    """
    moving = {name: plan for name, plan in service_plans(services).items() if plan.procedure.changes_source}
    side_by_side = batches["at_once"] > 1
    is_apart = side_by_side or len(batches["sizes"]) == len(moving)
    pods = workloads or {}
    alone, assumed = _estimates(moving, _earlier(reports), restarts, together, pods) if is_apart else ({}, [])
    if not alone:
        return {"outage_seconds": {}, "run_seconds": None, "lines": []}
    waves = batches["sizes"] if side_by_side else [len(moving)]
    at_once = dict(zip(moving, (min(size, batches["at_once"]) for size in waves for _service in range(size))))
    # A service of which nothing is known gets no estimate of its own, and still takes its time in the run.
    usual = _median(alone.values())
    times = {name: _among(alone.get(name, usual), at_once.get(name, 1)) for name in moving}
    queue = (own.whole for own in times.values())
    run = sum(_wave_seconds(islice(queue, size), batches["at_once"]) for size in waves)
    outages = {name: 0.0 if moving[name].in_place else times[name].outage for name in alone}
    return {"outage_seconds": outages, "run_seconds": round(run, 1), "lines": [_describe_run(run, now), *assumed]}


def _estimates(
    plans: Mapping[str, ServicePlan], earlier: Mapping[tuple[str, _Kind], _Run], restarts: Mapping[str, float],
    together: Collection[str], workloads: Mapping[str, Pods],
) -> tuple[dict[str, _Times], list[str]]:  # fmt: skip
    """The times of each service of which something is known, as if alone; and what is assumed of workloads."""
    kinds = {name: _Kind.of(plan, plan.procedure.outcome) for name, plan in plans.items()}
    measured = _by_rehearsal(plans, together)
    for name, plan in plans.items():
        if (last := earlier.get((name, kinds[name]))) and last.nodes == len(plan.up):
            measured[name] = last.times
    known = {**_by_restart(plans, restarts, together), **measured}
    others = [(kind, run.times) for (name, kind), run in earlier.items() if name not in plans]
    alike = grouped([*others, *((kinds[name], own) for name, own in known.items())])
    usual = {kind: _median(found) for kind, found in alike.items()}
    times, assumed = {}, []
    for name in plans:
        own, pods = known.get(name) or usual.get(kinds[name]), workloads.get(name, Pods())
        if name not in measured and (pods.stop_seconds or pods.starts_in_turn):
            assumed.append(_assumed(name, pods, knows_start=own is not None))
            own = _with_pods(own or _ADDED, pods)
        if own:
            times[name] = own
    return times, assumed


def _median(found: Iterable[_Times]) -> _Times:
    return _Times(*(round(median(times), 1) for times in zip(*found)))


def _with_pods(times: _Times, pods: Pods) -> _Times:
    """The outage ends with the first pod that serves, and the run with the last."""
    further = (pods.replicas - 1) * max(0.0, times.outage - _ADDED.outage) if pods.starts_in_turn else 0.0
    return _Times(times.outage + pods.stop_seconds, times.whole + pods.stop_seconds + further)


def _assumed(name: str, pods: Pods, knows_start: bool) -> str:
    said = [f"Its pods may take {format_duration(pods.stop_seconds)} to end, and the estimate has all of that."]
    said = said if pods.stop_seconds else []
    if not knows_start:
        said.append("The estimate lacks the time of a pod's start: rehearse.yml measures it.")
    return " ".join([f"{name} was never timed.", *said])


def seconds_of(steps: Iterable[Mapping[str, Any]]) -> float:
    """The seconds from the first of a report's ``steps`` to the last."""
    began, ended = _span(steps)
    return (ended - began).total_seconds()


def _span(steps: Iterable[Mapping[str, Any]]) -> tuple[datetime, datetime]:
    moments = [datetime.fromisoformat(step[key]) for step in steps for key in ("began", "ended")]
    return min(moments), max(moments)


def _by_restart(
    plans: Mapping[str, ServicePlan], restarts: Mapping[str, float], together: Collection[str]
) -> dict[str, _Times]:
    """Where one node starts before the others, a service with several nodes waits for two restarts."""
    times = {}
    for name in filter(restarts.get, plans):
        nodes = len(plans[name].nodes)
        starts, further = 1 if name in together else min(nodes, 2), max(0, nodes - _NODES_IN_ADDED)
        added = _Times(*(fixed + further * each for fixed, each in zip(_ADDED, _ADDED_BY_A_NODE)))
        times[name] = _Times(round(restarts[name] + added.outage, 1), restarts[name] * starts + added.whole)
    return times


def _by_rehearsal(plans: Mapping[str, ServicePlan], together: Collection[str]) -> dict[str, _Times]:
    """A rehearsal has measured a restart. One that stopped all nodes together has measured the outage too."""
    last = {name: one for name, plan in plans.items() if plan.todo == MIGRATE and (one := plan.rehearsed)}
    times = _by_restart(plans, {name: one["restart_seconds"] for name, one in last.items()}, together)
    return {name: own._replace(outage=last[name]["outage_seconds"] or own.outage) for name, own in times.items()}


def _earlier(reports: Iterable[JsonDocument]) -> dict[tuple[str, _Kind], _Run]:
    """The latest run of each service and kind that went without a fault. Reports come oldest first."""
    known = {}
    for report in reports:
        at_once = _at_once(report["services"])
        for name, service in report["services"].items():
            plan, end = ServicePlan.of(service), service["end"]
            # The outage of a resumed run includes the time for which nobody ran it.
            if plan.resuming or end["outcome"] not in _TIMED_OUTCOMES or end["outage_seconds"] is None:
                continue
            if not any(one["came"] in (journal.REFUSED, journal.UNKNOWN) for one in end.get("effects", ())):
                measured = _Times(round(end["outage_seconds"], 1), seconds_of(end["steps"]))
                run = _Run(len(plan.up), _alone(measured, at_once[name]))
                known[name, _Kind.of(plan, end["outcome"])] = run
    return known


def _at_once(services: Mapping[str, Any]) -> dict[str, int]:
    """For each of a report's ``services`` that took steps: how many were on their way when it was half way."""
    spans = {name: _span(steps) for name, service in services.items() if (steps := service["end"].get("steps"))}
    beginnings, ends = (sorted(span[side] for span in spans.values()) for side in (0, 1))
    middles = {name: began + (ended - began) / 2 for name, (began, ended) in spans.items()}
    return {name: bisect_right(beginnings, middle) - bisect_left(ends, middle) for name, middle in middles.items()}


def _slowdown(at_once: int) -> float:
    """How many times longer the controller works for a service among so many than for one alone."""
    return max(1.0, at_once / max(1.0, processors() / _PROCESSORS_OF_ONE))


def _among(alone: _Times, at_once: int) -> _Times:
    """The times of a service among so many."""
    more = _slowdown(at_once) - 1
    return _Times(*(round(own + min(own, work) * more, 1) for own, work in zip(alone, _ADDED))) if more else alone


def _alone(among: _Times, at_once: int) -> _Times:
    """The reverse of ``_among``."""
    slowdown = _slowdown(at_once)
    return _Times(*(round(max(own - work * (slowdown - 1), own / slowdown), 1) for own, work in zip(among, _ADDED)))


def _wave_seconds(services: Iterable[float], at_once: int) -> float:
    """The next service begins when one has ended."""
    free = [0.0] * at_once
    for seconds in services:
        heapreplace(free, free[0] + seconds)
    return max(free)


def _describe_run(seconds: float, now: datetime) -> str:
    end = now + timedelta(seconds=seconds)
    return f"Expected run: {format_duration(seconds)}. If it begins now, it ends at {end:%H:%M} UTC."
