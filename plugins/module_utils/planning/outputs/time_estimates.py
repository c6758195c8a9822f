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

from ...run import journal
from ...snapshot import WorkloadInfo
from ..action_plan import MIGRATE, MIGRATED
from ..grouping import group_by_key
from ..procedure import PROCEDURES
from ..service_plan import ExpectedDurations, PlanResult, ServicePlan, parse_service_plans
from ..waves import Waves, processors
from .document import JsonDocument
from .downtime import format_duration

_TIMED_OUTCOMES = {procedure.outcome for procedure in PROCEDURES if procedure.changes_timestamp_source}


class _OutageAndTotalSeconds(NamedTuple):
    outage: float
    total: float


_OVERHEAD = _OutageAndTotalSeconds(outage=2.0, total=5.0)
"""The seconds that a migration takes beyond a plain restart of the service, rounded from docs/benchmarks.md.

They are the controller's work, which takes longer when services compete for its processors. A restart does not.
"""

_NODES_IN_BENCHMARK = 3
"""The number of nodes with which a migration's overhead (_OVERHEAD) was measured."""

_OVERHEAD_PER_NODE = _OutageAndTotalSeconds(outage=0.4, total=1.5)
"""The seconds that each further node adds to a migration.

All nodes stop and start in parallel, but the controller calls one after another.
"""

_CPUS_PER_SERVICE = 1.7
"""How many of the controller's processors the work for one service keeps busy, from docs/benchmarks.md."""


class _ComparableRunKey(NamedTuple):
    """The traits that two runs must share, so that the duration of one predicts that of the other."""

    outcome: str
    up: frozenset[bool | None]
    """Whether all, some or no nodes serve before the run. It waits longer for proofs of nodes that it never saw."""
    migration: str | None
    view: str | None
    """How the database's clients are observed. Where they cannot be, a rollback waits until TimeLock is idle."""

    @classmethod
    def from_plan(cls, plan: ServicePlan, outcome: str) -> _ComparableRunKey:
        migration = plan.migration if outcome == MIGRATED else None
        return cls(outcome, frozenset(plan.up.values()), migration, plan.view.get("kind"))


class _PastRun(NamedTuple):
    """The node count and durations of a service's earlier run, scaled as if no other service had run with it."""

    nodes: int
    times: _OutageAndTotalSeconds


class PodTiming(NamedTuple):
    """A workload's number of pods, how long a pod may take to stop, and whether the pods start one by one."""

    replicas: int = 1
    stop_seconds: float = 0
    starts_in_turn: bool = False

    @classmethod
    def from_workload(cls, workload: WorkloadInfo) -> PodTiming:
        return cls(
            workload.get("replicas") or 1, workload.get("stop_seconds") or 0, bool(workload.get("starts_in_turn"))
        )


def estimate_durations(
    services: Mapping[str, PlanResult], batches: Waves, reports: Iterable[JsonDocument], restarts: Mapping[str, float],
    now: datetime, together: Collection[str] = (), workloads: Mapping[str, PodTiming] | None = None,
    steady_seconds: float = 0,
) -> ExpectedDurations:  # fmt: skip
    """Estimate how long each service's outage and the whole run will take.

    ``services`` are plans by name, ``batches`` their waves, and ``restarts`` the seconds that their restarts take. A
    service's own last run of the same kind counts first, then its rehearsal, then its restart, then the median of the
    others of that kind. Services that share an outage get no estimate. Each time is brought from the number of services
    at a time with which it was measured to the number of this run. ``together`` are the services whose nodes all start
    at once. ``workloads`` has the pods of the services on Kubernetes. The run watches the nodes for ``steady_seconds``
    at its end, and after its first wave if another follows.
    """
    moving = {
        name: plan for name, plan in parse_service_plans(services).items() if plan.procedure.changes_timestamp_source
    }
    side_by_side = batches["at_once"] > 1
    is_apart = side_by_side or len(batches["sizes"]) == len(moving)
    pods = workloads or {}
    alone, assumed = (
        _estimate_each_service(moving, _collect_past_runs(reports), restarts, together, pods) if is_apart else ({}, [])
    )
    if not alone:
        return {"outage_seconds": {}, "run_seconds": None, "lines": []}
    waves = batches["sizes"] if side_by_side else [len(moving)]
    at_once = dict(zip(moving, (min(size, batches["at_once"]) for size in waves for _service in range(size))))
    # A service of which nothing is known gets no estimate of its own, and still takes its time in the run.
    usual = _compute_median_durations(alone.values())
    times = {name: _add_concurrency_slowdown(alone.get(name, usual), at_once.get(name, 1)) for name in moving}
    queue = (durations.total for durations in times.values())
    run = sum(_estimate_wave_seconds(islice(queue, size), batches["at_once"]) for size in waves)
    if len(batches["sizes"]) > 1:
        run += steady_seconds
    outages = {name: 0.0 if moving[name].in_place else times[name].outage for name in alone}
    return {
        "outage_seconds": outages,
        "run_seconds": round(run, 1),
        "lines": [_describe_expected_run(run, steady_seconds, now), *assumed],
    }


def _estimate_each_service(
    plans: Mapping[str, ServicePlan], earlier: Mapping[tuple[str, _ComparableRunKey], _PastRun],
    restarts: Mapping[str, float], together: Collection[str], workloads: Mapping[str, PodTiming],
) -> tuple[dict[str, _OutageAndTotalSeconds], list[str]]:  # fmt: skip
    """Return the estimated durations of each service if it ran alone, and notes on the assumptions for workloads.

    A service of which nothing is known is left out.
    """
    kinds = {name: _ComparableRunKey.from_plan(plan, plan.procedure.outcome) for name, plan in plans.items()}
    measured = _estimate_from_rehearsals(plans, together)
    for name, plan in plans.items():
        if (last := earlier.get((name, kinds[name]))) and last.nodes == len(plan.up):
            measured[name] = last.times
    known = {**_estimate_from_restarts(plans, restarts, together), **measured}
    others = [(kind, run.times) for (name, kind), run in earlier.items() if name not in plans]
    alike = group_by_key([*others, *((kinds[name], durations) for name, durations in known.items())])
    usual = {kind: _compute_median_durations(samples) for kind, samples in alike.items()}
    times, assumed = {}, []
    for name in plans:
        durations, pods = known.get(name) or usual.get(kinds[name]), workloads.get(name, PodTiming())
        if name not in measured and (pods.stop_seconds or pods.starts_in_turn):
            assumed.append(_describe_assumptions(name, pods, knows_start=durations is not None))
            durations = _add_pod_stop_and_start_times(durations or _OVERHEAD, pods)
        if durations:
            times[name] = durations
    return times, assumed


def _compute_median_durations(samples: Iterable[_OutageAndTotalSeconds]) -> _OutageAndTotalSeconds:
    return _OutageAndTotalSeconds(*(round(median(times), 1) for times in zip(*samples)))


def _add_pod_stop_and_start_times(times: _OutageAndTotalSeconds, pods: PodTiming) -> _OutageAndTotalSeconds:
    """Return ``times`` plus the time that a workload's pods take to stop, and to start one by one.

    The outage ends with the first pod that serves, and the run with the last.
    """
    further = (pods.replicas - 1) * max(0.0, times.outage - _OVERHEAD.outage) if pods.starts_in_turn else 0.0
    return _OutageAndTotalSeconds(times.outage + pods.stop_seconds, times.total + pods.stop_seconds + further)


def _describe_assumptions(name: str, pods: PodTiming, knows_start: bool) -> str:
    sentences = [f"Its pods may take {format_duration(pods.stop_seconds)} to stop, which the estimate includes."]
    sentences = sentences if pods.stop_seconds else []
    if not knows_start:
        sentences.append("The estimate lacks the time that a pod needs to start: a rehearsal measures it.")
    return " ".join([f"No earlier run has timed {name}.", *sentences])


def get_elapsed_seconds(steps: Iterable[Mapping[str, Any]]) -> float:
    """Return the seconds from the beginning of the first of a report's ``steps`` to the end of the last."""
    began, ended = _get_time_span(steps)
    return (ended - began).total_seconds()


def _get_time_span(steps: Iterable[Mapping[str, Any]]) -> tuple[datetime, datetime]:
    moments = [datetime.fromisoformat(step[key]) for step in steps for key in ("began", "ended")]
    return min(moments), max(moments)


def _estimate_from_restarts(
    plans: Mapping[str, ServicePlan], restarts: Mapping[str, float], together: Collection[str]
) -> dict[str, _OutageAndTotalSeconds]:
    """Estimate each service's durations from the seconds that its restart takes, plus the controller's overhead.

    Where one node starts before the others, a service with several nodes waits for two restarts.
    """
    times = {}
    for name in filter(restarts.get, plans):
        nodes = len(plans[name].nodes)
        starts, further = 1 if name in together else min(nodes, 2), max(0, nodes - _NODES_IN_BENCHMARK)
        added = _OutageAndTotalSeconds(
            *(fixed + further * per_node for fixed, per_node in zip(_OVERHEAD, _OVERHEAD_PER_NODE))
        )
        times[name] = _OutageAndTotalSeconds(
            round(restarts[name] + added.outage, 1), restarts[name] * starts + added.total
        )
    return times


def _estimate_from_rehearsals(
    plans: Mapping[str, ServicePlan], together: Collection[str]
) -> dict[str, _OutageAndTotalSeconds]:
    """Estimate the durations of each service that is to be migrated from what its last rehearsal has measured.

    Every rehearsal has measured a restart. One that stopped all nodes together has measured the outage too.
    """
    last = {name: rehearsal for name, plan in plans.items() if plan.todo == MIGRATE and (rehearsal := plan.rehearsed)}
    times = _estimate_from_restarts(
        plans, {name: rehearsal["restart_seconds"] for name, rehearsal in last.items()}, together
    )
    return {
        name: durations._replace(outage=last[name]["outage_seconds"] or durations.outage)
        for name, durations in times.items()
    }


def _collect_past_runs(reports: Iterable[JsonDocument]) -> dict[tuple[str, _ComparableRunKey], _PastRun]:
    """Return the durations of the latest faultless run for each service and kind of run in the ``reports``.

    The reports come oldest first.
    """
    known = {}
    for report in reports:
        at_once = _count_concurrent_services(report["services"])
        for name, service in report["services"].items():
            plan, end = ServicePlan.from_result(service), service["end"]
            # The outage of a resumed run includes the time for which nobody ran it.
            if plan.resuming or end["outcome"] not in _TIMED_OUTCOMES or end["outage_seconds"] is None:
                continue
            if not any(effect["came"] in (journal.REFUSED, journal.UNKNOWN) for effect in end.get("effects", ())):
                measured = _OutageAndTotalSeconds(round(end["outage_seconds"], 1), get_elapsed_seconds(end["steps"]))
                run = _PastRun(len(plan.up), _remove_concurrency_slowdown(measured, at_once[name]))
                known[name, _ComparableRunKey.from_plan(plan, end["outcome"])] = run
    return known


def _count_concurrent_services(services: Mapping[str, Any]) -> dict[str, int]:
    """Return, for each service in a report, how many services were being worked on halfway through its steps."""
    spans = {
        name: _get_time_span(steps) for name, service in services.items() if (steps := service["end"].get("steps"))
    }
    beginnings, ends = (sorted(span[index] for span in spans.values()) for index in (0, 1))
    middles = {name: began + (ended - began) / 2 for name, (began, ended) in spans.items()}
    return {name: bisect_right(beginnings, middle) - bisect_left(ends, middle) for name, middle in middles.items()}


def _compute_slowdown(at_once: int) -> float:
    """Return the factor by which the controller's work for a service slows down with ``at_once`` services at a time."""
    return max(1.0, at_once / max(1.0, processors() / _CPUS_PER_SERVICE))


def _add_concurrency_slowdown(alone: _OutageAndTotalSeconds, at_once: int) -> _OutageAndTotalSeconds:
    """Scale the durations of a service that runs alone to those with ``at_once`` services at a time."""
    more = _compute_slowdown(at_once) - 1
    return (
        _OutageAndTotalSeconds(
            *(round(seconds + min(seconds, work) * more, 1) for seconds, work in zip(alone, _OVERHEAD))
        )
        if more
        else alone
    )


def _remove_concurrency_slowdown(measured: _OutageAndTotalSeconds, at_once: int) -> _OutageAndTotalSeconds:
    """Scale durations that were measured with ``at_once`` services at a time to those of a service that runs alone."""
    slowdown = _compute_slowdown(at_once)
    return _OutageAndTotalSeconds(
        *(
            round(max(seconds - work * (slowdown - 1), seconds / slowdown), 1)
            for seconds, work in zip(measured, _OVERHEAD)
        )
    )


def _estimate_wave_seconds(services: Iterable[float], at_once: int) -> float:
    """Return how long a wave takes whose services have these durations, if ``at_once`` of them run at a time.

    The next service begins when one has ended.
    """
    free = [0.0] * at_once
    for seconds in services:
        heapreplace(free, free[0] + seconds)
    return max(free)


def _describe_expected_run(step_seconds: float, steady_seconds: float, now: datetime) -> str:
    """Return the sentences on the run's duration. They name what nobody has timed: the plan and the last check."""
    seconds = step_seconds + steady_seconds
    duration = format_duration(seconds)
    if steady_seconds:
        watch = f"{format_duration(steady_seconds)} to watch the nodes"
        duration += f" ({format_duration(step_seconds)} for the steps, {watch})"
    end = now + timedelta(seconds=seconds)
    return f"Expected run: {duration}, plus the plan and a last check. It would end at {end:%H:%M} UTC."
