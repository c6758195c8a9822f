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
from typing import NamedTuple

from ..facts import MIGRATE, MIGRATED, RENAME, RENAMED, REVERSE, REVERSED
from ..waves import processors

_ENDS = {MIGRATE: MIGRATED, REVERSE: REVERSED, RENAME: RENAMED}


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


def expected_times(
    services: dict, batches: dict, reports: Iterable[dict], restarts: Mapping, now: datetime, together: Collection = ()
) -> dict:
    """``outage_seconds`` by service, ``run_seconds`` from the first step to the last, and the same in ``lines``.

    ``services`` are plans by name, ``batches`` their waves, and ``restarts`` the seconds that their restarts take. A
    service's own last time counts first, then its rehearsal, then its restart, then the median of the others. Services
    that share an outage get no estimate. Each time is brought from the number of services at a time with which it was
    measured to the number of this run. ``together`` are the services whose nodes all start at once.
    """
    moving = {name: plan for name, plan in services.items() if plan["todo"] in _ENDS}
    side_by_side = batches["at_once"] > 1
    known = {}
    if side_by_side or len(batches["sizes"]) == len(moving):
        earlier = _earlier(reports, {_ENDS[one["todo"]] for one in moving.values()})
        known = {**_by_restart(moving, restarts, together), **_by_rehearsal(moving, together), **earlier}
    if not known:
        return {"outage_seconds": {}, "run_seconds": None, "lines": []}
    usual = _Times(*(round(median(times), 1) for times in zip(*known.values())))
    waves = batches["sizes"] if side_by_side else [len(moving)]
    at_once = dict(zip(moving, (min(size, batches["at_once"]) for size in waves for _service in range(size))))
    times = {name: _among(known.get(name, usual), at_once.get(name, 1)) for name in moving}
    queue = (own.whole for own in times.values())
    run = sum(_wave_seconds(islice(queue, size), batches["at_once"]) for size in waves)
    outages = {name: own.outage for name, own in times.items()}
    return {"outage_seconds": outages, "run_seconds": round(run, 1), "lines": _lines(outages, run, now)}


def seconds_of(steps: Iterable[dict]) -> float:
    """The seconds from the first of a report's ``steps`` to the last."""
    began, ended = _span(steps)
    return (ended - began).total_seconds()


def _span(steps: Iterable[dict]) -> tuple[datetime, datetime]:
    moments = [datetime.fromisoformat(step[key]) for step in steps for key in ("began", "ended")]
    return min(moments), max(moments)


def format_duration(seconds: float) -> str:
    return f"{seconds:.0f} s" if seconds < 120 else f"{seconds / 60:.0f} min"


def _by_restart(plans: dict, restarts: Mapping, together: Collection) -> dict:
    """Where one node starts before the others, a service with several nodes waits for two restarts."""
    times = {}
    for name in filter(restarts.get, plans):
        nodes = len(plans[name]["nodes"])
        starts, further = 1 if name in together else min(nodes, 2), max(0, nodes - _NODES_IN_ADDED)
        added = _Times(*(fixed + further * each for fixed, each in zip(_ADDED, _ADDED_BY_A_NODE)))
        times[name] = _Times(round(restarts[name] + added.outage, 1), restarts[name] * starts + added.whole)
    return times


def _by_rehearsal(plans: dict, together: Collection) -> dict:
    """A rehearsal has measured a restart. One that stopped all nodes together has measured the outage too."""
    last = {name: one for name, plan in plans.items() if plan["todo"] == MIGRATE and (one := plan.get("rehearsed"))}
    times = _by_restart(plans, {name: one["restart_seconds"] for name, one in last.items()}, together)
    return {name: own._replace(outage=last[name]["outage_seconds"] or own.outage) for name, own in times.items()}


def _earlier(reports: Iterable[dict], outcomes: set) -> dict:
    """The latest times of each service that ended with one of ``outcomes``, as if alone. Reports come oldest first."""
    known = {}
    for report in reports:
        at_once = _at_once(report["services"])
        for name, service in report["services"].items():
            end = service["end"]
            # The outage of a resumed run includes the time for which nobody ran it.
            if not service.get("resuming") and end["outcome"] in outcomes and end["outage_seconds"] is not None:
                measured = _Times(round(end["outage_seconds"], 1), seconds_of(end["steps"]))
                known[name] = _alone(measured, at_once[name])
    return known


def _at_once(services: dict) -> dict:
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


def _lines(outages: dict, run: float, now: datetime) -> list:
    alike: dict = {}
    for name in sorted(outages, key=outages.__getitem__, reverse=True):
        alike.setdefault(format_duration(outages[name]), []).append(name)
    end = now + timedelta(seconds=run)
    return [
        *(f"Expected outage: {duration} for {', '.join(names)}." for duration, names in alike.items()),
        f"Expected run: {format_duration(run)}. If it begins now, it ends at {end:%H:%M} UTC.",
    ]
