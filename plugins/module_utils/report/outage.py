# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""How long a service was down, through all the runs that it took."""

from __future__ import annotations

import contextlib
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from datetime import datetime
from typing import NamedTuple

from ..procedures.table import PUT_BACK, STARTS, STOPS, procedure_taken, steps_of
from ..proofs import SERVING
from ..run import journal
from . import folder

DONE = (journal.CHANGED, journal.UNCHANGED)
_STOP, _START = journal.EFFECTS["node_offline"], journal.EFFECTS["node_online"]


class Part(NamedTuple):
    """What one run has of a service: the ``plan`` that it found, and its ``lines`` of the journal."""

    plan: dict
    lines: list

    @property
    def steps(self) -> list[str]:
        return steps_of(procedure_taken(self.plan["todo"], [line["step"] for line in self.lines]))

    @property
    def finds_nodes_down(self) -> bool:
        """Whether an earlier run has left a node down."""
        return began_earlier(self.lines) or (self.plan["resuming"] and not all(self.plan["up"].values()))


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

    def fits(self, plan: Mapping) -> bool:
        """Whether the next run finds the nodes as the journals say. Nobody knows when a hand changed them."""
        up = {node for node, is_up in plan["up"].items() if is_up}
        return not up & self.gone and bool(up or self.since)

    def follow(self, part: Part) -> None:
        # While nodes take turns others serve, but for an election, so no outage is counted unless there is only one.
        alone = ("node_by_node",) if len(part.plan["nodes"]) == 1 else ()
        starts = [line for line in part.lines if line.get("effect") == _START and line["came"] in DONE]
        # Where the nodes elect a leader, the first step starts several, and all are needed.
        serves = [line for line in starts if line["step"] in (*STARTS, *alone)][-1:]
        serves = serves or [line for line in starts if line["step"] == PUT_BACK and SERVING in proofs_of(line)][:1]
        for line in part.lines:
            if line.get("effect") == _STOP and line["step"] in (*STOPS, *alone):
                self._stop(line)
            elif line in starts:
                self.down.discard(line["node"])
                self.gone.discard(line["node"])
            if line in serves and self.since:
                self.seconds = round((self.seconds or 0) + seconds_between(self.since, line["time"]), 3)
                self.since = None

    def _stop(self, line: dict) -> None:
        if line["node"] not in self.down:
            self.began, self.since = self.began or line["time"], self.since or line["time"]
        self.down.add(line["node"])
        if "process" in proofs_of(line):
            self.gone.add(line["node"])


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
    return (part.plan["record"] or {}).get("epoch")


def _with_lock(lines: list, service: str, epoch: int | None) -> Part | None:
    """The part of the run with these ``lines``, if it had the lock at ``epoch``."""
    record = journal.EFFECTS["handover_record"]
    epochs = [line.get("epoch") for line in lines if line.get("effect") == record and line["came"] in DONE]
    return part_in(lines, service) if epochs and epoch in epochs else None


def part_in(lines: list, service: str) -> Part | None:
    """The part that a run's ``lines`` of ``service`` make. None if they have no plan, as those of release 0.1.0."""
    plans = (line["plan"]["services"].get(service) for line in lines if "plan" in line)
    return next((Part(plan, lines) for plan in plans if plan), None)


def began_earlier(effects: list) -> bool:
    """Whether the service's outage began before this run, because a node was already held and stopped.

    A run may look at a node more than once, so only the first probe counts.
    """
    ends = [one for one in effects if one["came"] != journal.BEGUN and one["step"] in STOPS]
    stops = [one for one in ends if one.get("effect") == _STOP]
    return journal.UNCHANGED in {one["node"]: one["came"] for one in reversed(stops)}.values()


def proofs_of(line: dict) -> list[str]:
    """The kinds of proof in a line of the journal."""
    return [proof["kind"] for proof in line.get("proofs") or []]


def seconds_between(began: str, ended: str) -> float:
    """The seconds from one time of the journal to another."""
    return round((datetime.fromisoformat(ended) - datetime.fromisoformat(began)).total_seconds(), 3)
