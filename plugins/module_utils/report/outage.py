# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""How long a service and each of its nodes were down, through all the runs that it took."""

from __future__ import annotations

import contextlib
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from typing import NamedTuple, TypedDict

from ..planning.grouping import grouped
from ..planning.service_plan import ServicePlan
from ..procedures.table import PUT_BACK, STOPS, procedure_taken, steps_of
from ..proofs import SERVING
from ..run import journal
from ..run.journal_line import Line
from . import folder

DONE = (journal.CHANGED, journal.UNCHANGED)
_STOP, _START = journal.EFFECTS["node_offline"], journal.EFFECTS["node_online"]

_ELECTING = ("reverse_start_first", "reverse_start_others", "start_as_before")
"""The steps that start nodes which elect a leader. These give no timestamp until most of them run."""


class Change(NamedTuple):
    """A node is told to stop, or has come to serve, at ``time``. ``line`` is the journal's."""

    node: str
    is_stop: bool
    time: str
    line: Line


class Part(NamedTuple):
    """What one run has of a service: the ``plan`` that it found, and its ``lines`` of the journal."""

    plan: ServicePlan
    lines: list[Line]

    @property
    def steps(self) -> list[str]:
        return steps_of(procedure_taken(self.plan.todo, [line["step"] for line in self.lines]))

    @property
    def finds_nodes_down(self) -> bool:
        """Whether an earlier run has left a node down."""
        return began_earlier(self.lines) or (self.plan.resuming and not all(self.plan.up.values()))

    @property
    def changes(self) -> list[Change]:
        """The stops and starts of its nodes, in the order in which they happened."""
        by_node = grouped((line["node"], line) for line in self.lines if line.get("effect") in (_STOP, _START))
        return sorted((one for lines in by_node.values() for one in _changes(lines)), key=lambda one: one.time)

    @property
    def outage_steps(self) -> tuple[str, ...]:
        """The steps whose stops leave no node that serves. While nodes take turns others serve, but for an election."""
        if any(is_up and node not in self.plan.nodes_to_stop for node, is_up in self.plan.up.items()):
            return ()
        return (*STOPS, "node_by_node") if len(self.plan.nodes) == 1 else STOPS


def _changes(lines: list[Line]) -> Iterator[Change]:
    """What one node's ``lines`` tell. A call has a line at its beginning and at its end.

    One that leaves its work to the background has no end, and a second call waits for that work, maybe much later.
    """
    begun: list[str] = []
    for line in lines:
        time = line["time"]
        if line["came"] == journal.BEGUN:
            begun.append(time)
            continue
        if line["effect"] == _STOP and not line.get("still_serves"):
            yield Change(line["node"], True, _after(begun[0], line.get("served_for", 0)) if begun else time, line)
        elif has_come_up(line) or _serves(line):
            if begun[1:] and "seconds" in line and (in_background := _after(begun[0], line["seconds"])) < begun[-1]:
                time = in_background
            yield Change(line["node"], False, _after(time, -line.get("served_for", 0)), line)
        begun = []
    if begun and lines[-1]["effect"] == _STOP:
        yield Change(lines[-1]["node"], True, begun[0], lines[-1])


def has_come_up(line: Line) -> bool:
    """Whether a line shows that its node serves, or was put back."""
    done = line.get("effect") == _START and line["came"] in DONE
    return done and (SERVING in proofs_of(line) or line["step"] == PUT_BACK)


def _serves(line: Line) -> bool:
    """Whether a start has led to timestamps. One pod of a workload is enough for that."""
    return SERVING in proofs_of(line) or line.get("serves_in_part", False)


def _after(time: str, seconds: float) -> str:
    return (datetime.fromisoformat(time) + timedelta(seconds=seconds)).isoformat(timespec="milliseconds")


@dataclass
class Outage:
    """``began``: when the first node was told to stop. ``since``: when the service was last told to, if no node is
    known to serve again. ``seconds``: all the time for which none served, before ``since``. ``down``: the nodes that
    were told to stop and are not known to serve again, and ``gone`` those of them that were proved gone.
    """

    began: str | None = None
    since: str | None = None
    seconds: float | None = None
    down: set[str] = field(default_factory=set)
    gone: set[str] = field(default_factory=set)

    def fits(self, plan: ServicePlan) -> bool:
        """Whether the next run finds the nodes as the journals say. Nobody knows when a hand changed them."""
        up = {node for node, is_up in plan.up.items() if is_up}
        return not up & self.gone and bool(up or self.since)

    def follow(self, part: Part) -> None:
        changes, steps = part.changes, part.outage_steps
        end = _first_timestamp(changes, len(part.plan.nodes))
        for change in changes:
            if not change.is_stop:
                self.down.discard(change.node)
                self.gone.discard(change.node)
            elif change.line["step"] in steps:
                self._stop(change)
            if change is end and self.since:
                self.seconds = round((self.seconds or 0) + seconds_between(self.since, change.time), 3)
                self.since = None

    def _stop(self, change: Change) -> None:
        if change.node not in self.down:
            self.began, self.since = self.began or change.time, self.since or change.time
        self.down.add(change.node)
        if "process" in proofs_of(change.line):
            self.gone.add(change.node)


def _first_timestamp(changes: list[Change], nodes: int) -> Change | None:
    """The start with which the service gave timestamps again. One that the run has undone by a stop does not count."""
    lasting: dict[str, Change] = {}
    for change in changes:
        if change.is_stop:
            lasting.pop(change.node, None)
        elif _serves(change.line):
            lasting.setdefault(change.node, change)
    starts = list(lasting.values())
    needed = nodes // 2 + 1 if starts and starts[0].line["step"] in _ELECTING else 1
    return starts[:needed][-1] if starts else None


class NodeTime(TypedDict):
    """``stopped_at`` is None if a node was down before, and ``serving_at`` if it is not known to serve again."""

    stopped_at: str | None
    serving_at: str | None
    seconds: float | None


def node_times(parts: Iterable[Part]) -> dict[str, NodeTime]:
    """The time down of each node that the ``parts`` have stopped or started."""
    stopped: dict[str, str | None] = {}
    serving: dict[str, str] = {}
    for part in parts:
        for node, is_stop, time, line in part.changes:
            is_start = not is_stop and _serves(line)
            if is_stop or (is_start and line.get("started", True)):
                stopped.setdefault(node, time if is_stop and part.plan.up.get(node) else None)
            if is_stop:
                serving.pop(node, None)
            elif is_start and node in stopped:
                serving.setdefault(node, time)
    return {node: _node_time(began, serving.get(node)) for node, began in stopped.items()}


def _node_time(began: str | None, ended: str | None) -> NodeTime:
    seconds = seconds_between(began, ended) if began and ended else None
    return {"stopped_at": began, "serving_at": ended, "seconds": seconds}


def outage_of(parts: Iterable[Part]) -> Outage | None:
    """The outage in the ``parts``, oldest first. None if the journals do not tell the whole of it."""
    outage: Outage | None = None
    for part in parts:
        if not part.finds_nodes_down:
            outage = Outage()
        elif outage and not outage.fits(part.plan):
            outage = None
        if outage:
            outage.follow(part)
    return outage


def earlier_parts(directory: str, resumed: Mapping[str, Part]) -> dict[str, list[Part]]:
    """For each service the runs that led to the ``resumed`` one, oldest first, as far as ``directory`` has them.

    A run is known by the epoch of its lock, which the next run finds on record.
    """
    found: dict[str, list[Part]] = {name: [] for name in resumed}
    wanted = {name: _epoch_before(part) for name, part in resumed.items() if part.finds_nodes_down}
    for _run, path in folder.journals(directory) if wanted else ():
        with contextlib.suppress(OSError):
            lines = journal.by_service(journal.read(path, next(iter(wanted)) if len(wanted) == 1 else None))
            for name, epoch in list(wanted.items()):
                if part := _with_lock(lines[name], name, epoch):
                    found[name].insert(0, part)
                    wanted[name] = _epoch_before(part)
                    if not part.finds_nodes_down:
                        del wanted[name]
        if not wanted:
            break
    return found


def _epoch_before(part: Part) -> int | None:
    return (part.plan.record or {}).get("epoch")


def _with_lock(lines: list[Line], service: str, epoch: int | None) -> Part | None:
    """The part of the run with these ``lines``, if it had the lock at ``epoch``."""
    record = journal.EFFECTS["handover_record"]
    epochs = [line.get("epoch") for line in lines if line.get("effect") == record and line["came"] in DONE]
    return part_in(lines, service) if epochs and epoch in epochs else None


def part_in(lines: list[Line], service: str) -> Part | None:
    """The part that a run's ``lines`` of ``service`` make. None if they have no plan, as those of release 0.1.0."""
    plans = (line["plan"]["services"].get(service) for line in lines if "plan" in line)
    return next((Part(ServicePlan.of(plan), lines) for plan in plans if plan), None)


def began_earlier(effects: list[Line]) -> bool:
    """Whether the service's outage began before this run, because a node was already held and stopped.

    A run may look at a node more than once, so only the first probe counts.
    """
    ends = [one for one in effects if one["came"] != journal.BEGUN and one["step"] in STOPS]
    stops = [one for one in ends if one.get("effect") == _STOP]
    return journal.UNCHANGED in {one["node"]: one["came"] for one in reversed(stops)}.values()


def proofs_of(line: Line) -> list[str]:
    """The kinds of proof in a line of the journal."""
    return [proof["kind"] for proof in line.get("proofs") or []]


def seconds_between(began: str, ended: str) -> float:
    """The seconds from one time of the journal to another."""
    return round((datetime.fromisoformat(ended) - datetime.fromisoformat(began)).total_seconds(), 3)
