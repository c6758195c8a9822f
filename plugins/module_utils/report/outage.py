# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Computes from the journals how long a service and each of its nodes were down, across interrupted runs."""

from __future__ import annotations

import contextlib
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from typing import NamedTuple, TypedDict

from ..planning.grouping import group_by_key
from ..planning.service_plan import ServicePlan
from ..procedures.table import RECOVERY_STEP, STOP_STEPS, infer_procedure, list_procedure_steps
from ..proofs import SERVING
from ..run import journal
from ..run.journal_line import JournalLine
from . import folder

SUCCESS_OUTCOMES = (journal.CHANGED, journal.UNCHANGED)
_STOP_EFFECT, _START_EFFECT = journal.EFFECTS["node_offline"], journal.EFFECTS["node_online"]

_LEADER_ELECTION_STEPS = ("reverse_start_first", "reverse_start_others", "start_as_before")
"""The steps that start embedded nodes, which issue no timestamp until a majority runs and elects a leader."""

_LOOK_AWAITING_TIMESTAMP = {
    "restart_first": journal.LOOKS["timelock_info"],
    "own_migration": journal.LOOKS["timelock_info"],
    "reverse_start_first": journal.LOOKS["timestamp_info"],
}
"""The steps that wait for the service's first timestamp after a start, each with the look by which it does so."""
_POLL_SECONDS = 1.0
"""The longest pause between two such looks. A shorter wait cannot be told from none."""


class NodeStopOrStart(NamedTuple):
    """The moment at which a node was asked to stop or began to serve, with its ``line`` of the journal."""

    node: str
    is_stop: bool
    time: str
    line: JournalLine


class JournaledServiceRun(NamedTuple):
    """One run's work on one service: the ``plan`` that it made, and its ``lines`` of the journal."""

    plan: ServicePlan
    lines: list[JournalLine]

    @property
    def procedure_steps(self) -> list[str]:
        return list_procedure_steps(infer_procedure(self.plan.todo, [line["step"] for line in self.lines]))

    @property
    def began_with_nodes_down(self) -> bool:
        """Whether this run found a node down that an earlier run had stopped."""
        return did_outage_begin_earlier(self.lines) or (self.plan.resuming and not all(self.plan.up.values()))

    @property
    def node_events(self) -> list[NodeStopOrStart]:
        """The stops and starts of the service's nodes in this run, in the order in which they happened."""
        by_node = group_by_key(
            (line["node"], line) for line in self.lines if line.get("effect") in (_STOP_EFFECT, _START_EFFECT)
        )
        return sorted(
            (event for lines in by_node.values() for event in _extract_node_events(lines)), key=lambda event: event.time
        )

    def find_time_of_first_timestamp(self, start: NodeStopOrStart) -> str:
        """Return when the service took its first timestamp after the ``start`` of a node.

        A node may count as started long before. The step then has to wait for that timestamp, and its wait tells.
        """
        step = start.line["step"]
        look = _LOOK_AWAITING_TIMESTAMP.get(step)
        looks = [
            line
            for line in self.lines
            if look and (line["step"], line.get("look")) == (step, look) and line["time"] >= start.time
        ]
        if not looks or looks[0]["took"] + get_seconds_between(looks[0]["time"], looks[-1]["time"]) < _POLL_SECONDS:
            return start.time
        return looks[-1]["time"]

    @property
    def steps_causing_outage(self) -> tuple[str, ...]:
        """The steps in which stopping nodes takes the whole service down.

        In a rolling restart the other nodes serve, except during an election.
        """
        if any(is_up and node not in self.plan.nodes_to_stop for node, is_up in self.plan.up.items()):
            return ()
        return (*STOP_STEPS, "node_by_node") if len(self.plan.nodes) == 1 else STOP_STEPS


def _extract_node_events(lines: list[JournalLine]) -> Iterator[NodeStopOrStart]:
    """Yield the stops and starts in one node's journal ``lines``, each with the time at which it took effect.

    A call has a line at its beginning and at its end. One that leaves its work to the background has no end, and a
    second call waits for that work, maybe much later.
    """
    begun: list[str] = []
    for line in lines:
        time = line["time"]
        if line["came"] == journal.BEGUN:
            begun.append(time)
            continue
        if line["effect"] == _STOP_EFFECT and not line.get("still_serves"):
            yield NodeStopOrStart(
                line["node"], True, _add_seconds(begun[0], line.get("served_for", 0)) if begun else time, line
            )
        elif shows_successful_start(line) or _shows_node_serving(line):
            if (
                begun[1:]
                and "seconds" in line
                and (in_background := _add_seconds(begun[0], line["seconds"])) < begun[-1]
            ):
                time = in_background
            yield NodeStopOrStart(line["node"], False, _add_seconds(time, -line.get("served_for", 0)), line)
        begun = []
    if begun and lines[-1]["effect"] == _STOP_EFFECT:
        yield NodeStopOrStart(lines[-1]["node"], True, begun[0], lines[-1])


def shows_successful_start(line: JournalLine) -> bool:
    """Return whether a journal line shows a successful start after which its node serves, or was restored."""
    done = line.get("effect") == _START_EFFECT and line["came"] in SUCCESS_OUTCOMES
    return done and (SERVING in list_proof_kinds(line) or line["step"] == RECOVERY_STEP)


def _shows_node_serving(line: JournalLine) -> bool:
    """Return whether a journal line shows that its node serves. For a workload one serving pod is enough."""
    return SERVING in list_proof_kinds(line) or line.get("serves_in_part", False)


def _add_seconds(time: str, seconds: float) -> str:
    return (datetime.fromisoformat(time) + timedelta(seconds=seconds)).isoformat(timespec="milliseconds")


@dataclass
class ServiceOutage:
    """The running total of a service's downtime, and the nodes that are still down, built up run by run.

    ``began``: when the first node was asked to stop. ``since``: when the service was last asked to, if no node is known
    to serve again. ``seconds``: all the time for which none served, before ``since``. ``down``: the nodes that were
    asked to stop and are not known to serve again, and ``gone`` those of them that were proved stopped. ``ended``:
    when the service last began to serve again.
    """

    began: str | None = None
    since: str | None = None
    ended: str | None = None
    seconds: float | None = None
    down: set[str] = field(default_factory=set)
    gone: set[str] = field(default_factory=set)

    def matches_node_states_in(self, plan: ServicePlan) -> bool:
        """Return whether the nodes that the next run's ``plan`` found up or down agree with the journals so far.

        If not, somebody has changed them by hand, and nobody knows when.
        """
        up = {node for node, is_up in plan.up.items() if is_up}
        return not up & self.gone and bool(up or self.since)

    def add_run(self, run: JournaledServiceRun) -> None:
        events, steps = run.node_events, run.steps_causing_outage
        end = _find_start_ending_outage(events, len(run.plan.nodes))
        for event in events:
            if not event.is_stop:
                self.down.discard(event.node)
                self.gone.discard(event.node)
            elif event.line["step"] in steps:
                self._add_node_stop(event)
            if event is end and self.since:
                self.ended = run.find_time_of_first_timestamp(event)
                self.seconds = round((self.seconds or 0) + get_seconds_between(self.since, self.ended), 3)
                self.since = None

    def _add_node_stop(self, event: NodeStopOrStart) -> None:
        if event.node not in self.down:
            self.began, self.since = self.began or event.time, self.since or event.time
        self.down.add(event.node)
        if "process" in list_proof_kinds(event.line):
            self.gone.add(event.node)


def _find_start_ending_outage(events: list[NodeStopOrStart], node_count: int) -> NodeStopOrStart | None:
    """Return the node start after which the service issued timestamps again, or None.

    A start that the run has undone by a later stop does not count.
    """
    lasting: dict[str, NodeStopOrStart] = {}
    for event in events:
        if event.is_stop:
            lasting.pop(event.node, None)
        elif _shows_node_serving(event.line):
            lasting.setdefault(event.node, event)
    starts = list(lasting.values())
    needed = node_count // 2 + 1 if starts and starts[0].line["step"] in _LEADER_ELECTION_STEPS else 1
    return starts[:needed][-1] if starts else None


class NodeDowntime(TypedDict):
    """When one node was stopped, when it served again, and the seconds in between.

    ``stopped_at`` is None if the node was down before, and ``serving_at`` if it is not known to serve again.
    """

    stopped_at: str | None
    serving_at: str | None
    seconds: float | None


def compute_node_downtimes(runs: Iterable[JournaledServiceRun]) -> dict[str, NodeDowntime]:
    """Return the downtime of each node that the ``runs`` have stopped or started."""
    stopped: dict[str, str | None] = {}
    serving: dict[str, str] = {}
    for run in runs:
        for node, is_stop, time, line in run.node_events:
            is_start = not is_stop and _shows_node_serving(line)
            if is_stop or (is_start and line.get("started", True)):
                stopped.setdefault(node, time if is_stop and run.plan.up.get(node) else None)
            if is_stop:
                serving.pop(node, None)
            elif is_start and node in stopped:
                serving.setdefault(node, time)
    return {node: _build_node_downtime(began, serving.get(node)) for node, began in stopped.items()}


def _build_node_downtime(began: str | None, ended: str | None) -> NodeDowntime:
    seconds = get_seconds_between(began, ended) if began and ended else None
    return {"stopped_at": began, "serving_at": ended, "seconds": seconds}


def compute_outage(runs: Iterable[JournaledServiceRun]) -> ServiceOutage | None:
    """Return a service's outage across its ``runs``, given oldest first; None if the journals do not cover it all."""
    outage: ServiceOutage | None = None
    for run in runs:
        if not run.began_with_nodes_down:
            outage = ServiceOutage()
        elif outage and not outage.matches_node_states_in(run.plan):
            outage = None
        if outage:
            outage.add_run(run)
    return outage


def find_earlier_runs(
    directory: str, resumed: Mapping[str, JournaledServiceRun]
) -> dict[str, list[JournaledServiceRun]]:
    """Return for each ``resumed`` service the earlier runs of the same outage, from the journals in ``directory``.

    They come oldest first, and go back as far as there are journals.

    A run is known by the epoch of its lock, which the next run finds on record.
    """
    found: dict[str, list[JournaledServiceRun]] = {name: [] for name in resumed}
    wanted = {name: _get_previous_lock_epoch(run) for name, run in resumed.items() if run.began_with_nodes_down}
    for _run_id, path in folder.find_journals(directory) if wanted else ():
        with contextlib.suppress(OSError):
            lines = journal.by_service(journal.read(path, next(iter(wanted)) if len(wanted) == 1 else None))
            for name, epoch in list(wanted.items()):
                if run := _parse_run_at_epoch(lines[name], name, epoch):
                    found[name].insert(0, run)
                    wanted[name] = _get_previous_lock_epoch(run)
                    if not run.began_with_nodes_down:
                        del wanted[name]
        if not wanted:
            break
    return found


def _get_previous_lock_epoch(run: JournaledServiceRun) -> int | None:
    return (run.plan.record or {}).get("epoch")


def _parse_run_at_epoch(lines: list[JournalLine], service: str, epoch: int | None) -> JournaledServiceRun | None:
    """Parse a run from its journal ``lines`` if it held the service's lock at ``epoch``; else return None."""
    record = journal.EFFECTS["handover_record"]
    epochs = [line.get("epoch") for line in lines if line.get("effect") == record and line["came"] in SUCCESS_OUTCOMES]
    return parse_service_run(lines, service) if epochs and epoch in epochs else None


def parse_service_run(lines: list[JournalLine], service: str) -> JournaledServiceRun | None:
    """Return the plan and the journal ``lines`` of one run for ``service``, or None if the lines have no plan.

    The journals of release 0.1.0 have none.
    """
    plans = (line["plan"]["services"].get(service) for line in lines if "plan" in line)
    return next((JournaledServiceRun(ServicePlan.from_result(plan), lines) for plan in plans if plan), None)


def did_outage_begin_earlier(effects: list[JournalLine]) -> bool:
    """Return whether the service's outage began before this run, because a node was already held and stopped.

    A run may probe a node more than once, so only the first probe counts.
    """
    ends = [line for line in effects if line["came"] != journal.BEGUN and line["step"] in STOP_STEPS]
    stops = [line for line in ends if line.get("effect") == _STOP_EFFECT]
    return journal.UNCHANGED in {line["node"]: line["came"] for line in reversed(stops)}.values()


def list_proof_kinds(line: JournalLine) -> list[str]:
    """Return the kind of each proof in a journal line."""
    return [proof["kind"] for proof in line.get("proofs") or []]


def get_seconds_between(began: str, ended: str) -> float:
    """Return the seconds between two ISO 8601 times of the journal."""
    return round((datetime.fromisoformat(ended) - datetime.fromisoformat(began)).total_seconds(), 3)
