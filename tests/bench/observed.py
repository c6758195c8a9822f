# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What is seen of a service's nodes from outside while something stops and starts them.

Each node's start script, and the shell by which Ansible does whatever it does there, are wrapped: every call leaves a
line with its time. Whether a node serves is asked of the node itself. So a migration and a bare playbook
are measured by one rule.
"""

from __future__ import annotations

import contextlib
import os
import re
import shlex
import threading
import time
from collections.abc import Collection, Iterator
from dataclasses import dataclass, field
from pathlib import Path

from bench.usage import Span
from lab.service import Node, Service

POLL_SECONDS = 0.02

SCRIPT = """\
#!/bin/sh
# notes when {name} is called
began=$(date +%s.%N)
{inner} "$@"
status=$?
echo "$1 $began $(date +%s.%N)" >>{calls}
exit $status
"""
SHELL = """\
#!/bin/sh
# what a module starts in its turn is none of Ansible's executions
[ "$BENCH_INSIDE" ] && exec /bin/sh "$@"
echo "execution $(date +%s.%N)" >>{calls}
BENCH_INSIDE=1 /bin/sh "$@"
status=$?
{{ date +%s.%N; times; }} >>{costs}
exit $status
"""
COST = re.compile(r"^([\d.]+)\n.*\n(\d+)m([\d.]+)s (\d+)m([\d.]+)s$", re.MULTILINE)
"""When an execution ended, and the user and system time of its processes."""


@dataclass
class Timeline:
    """Of one node: when its service was told to stop, had stopped, was told to start, served; Ansible's calls."""

    stop_began: float
    stop_ended: float
    start_began: float
    served: float
    executions: list[float] = field(default_factory=list)


@dataclass(frozen=True)
class Figures:
    """Seconds, by the rules of docs/benchmarks.md; `executions`: of each node, inside the window."""

    outage: float
    window: float
    overhead: float
    executions: dict[str, int]


def figures(timelines: dict[str, Timeline], coordinator: str) -> Figures:
    """What the timelines of a service come to. `coordinator`: the node that was started first."""
    began = min(line.stop_began for line in timelines.values())
    starts = {name: line.served - line.start_began for name, line in timelines.items()}
    others = [seconds for name, seconds in starts.items() if name != coordinator]
    window = max(line.served for line in timelines.values()) - began
    stop = max(line.stop_ended - line.stop_began for line in timelines.values())
    own = stop + starts[coordinator] + max(others, default=0.0)
    return Figures(
        outage=min(line.served for line in timelines.values()) - began,
        window=window,
        overhead=window - own,
        executions={name: in_window(line, began, began + window) for name, line in timelines.items()},
    )


def beyond_one_restart(timelines: dict[str, Timeline]) -> list[Span]:
    """What an outage has besides one stop and one start: until the last stop begins, and from its end to a start."""
    stops = [line.stop_began for line in timelines.values()]
    stopped = max(line.stop_ended for line in timelines.values())
    return [(min(stops), max(stops)), (stopped, min(line.start_began for line in timelines.values()))]


def covered_seconds(beginnings: list[float], ends: list[float], span: Span) -> float:
    """How much of the span lies in at least one of the periods that have these beginnings and ends."""
    seconds, counted_until = 0.0, span[0]
    for began, ended in zip(sorted(beginnings), sorted(ends), strict=True):
        seconds += max(min(ended, span[1]) - max(began, counted_until), 0)
        counted_until = max(counted_until, ended)
    return seconds


def in_window(line: Timeline, began: float, ended: float) -> int:
    """Ansible's calls on the node in the service's window, with the one that stopped it, which may be before that."""
    stopping = max((call for call in line.executions if call <= line.stop_began), default=began)
    return sum(min(stopping, began) <= call <= ended for call in line.executions)


class Observer:
    """Watches the nodes of a service, whose start scripts and shells `wrap` has wrapped."""

    def __init__(self, service: Service, folder: Path, store_hosts: Collection[str]):
        self._nodes = service.nodes
        self._store_hosts = store_hosts
        self._folder = folder
        self._served: dict[str, float] = {}
        self._watching = threading.Event()

    def wrap(self) -> dict[str, str]:
        """Wraps the start scripts; for each node and host of the store the shell to use as ansible_shell_executable."""
        for node in self._nodes:
            inner = node.script.with_name(f"{node.script.name}-inner")
            node.script.rename(inner)
            _write(node.script, SCRIPT, name=node.name, inner=inner, calls=self._calls(node.name))
        names = (*self._store_hosts, *(node.name for node in self._nodes))
        shells = {name: str(self._folder / f"shell-{name}") for name in names}
        for name, shell in shells.items():
            _write(Path(shell), SHELL, calls=self._calls(name), costs=self._costs(name))
            self._calls(name).touch()
            self._costs(name).touch()
        return shells

    def _calls(self, name: str) -> Path:
        return self._folder / f"calls-{name}"

    def _costs(self, name: str) -> Path:
        return self._folder / f"costs-{name}"

    def _read_costs(self, name: str) -> list[list[float]]:
        return [list(map(float, cost)) for cost in COST.findall(self._costs(name).read_text())]

    def seconds_on_store_hosts(self, span: Span) -> float:
        """For how long in the span Ansible has executed something on any host of the store."""
        calls = [line for name in self._store_hosts for line in self._calls(name).read_text().splitlines()]
        ends = [cost[0] for name in self._store_hosts for cost in self._read_costs(name)]
        return covered_seconds([float(line.split()[1]) for line in calls], ends, span)

    def processor_of_modules(self, span: Span) -> float:
        """The seconds of Ansible's executions on the nodes that have ended in the span."""
        costs = (cost for node in self._nodes for cost in self._read_costs(node.name))
        return sum(
            60 * (user_minutes + system_minutes) + user + system
            for ended, user_minutes, user, system_minutes, system in costs
            if span[0] <= ended <= span[1]
        )

    @contextlib.contextmanager
    def watching(self) -> Iterator[None]:
        """What happens inside this block is what `timelines` tells."""
        self._served = {}
        self._watching.set()
        for node in self._nodes:
            self._calls(node.name).write_text("")
        thread = threading.Thread(target=self._watch_starts)
        thread.start()
        try:
            yield
        finally:
            self._watching.clear()
            thread.join()

    def _watch_starts(self) -> None:
        """One thread waits for all starts: one for each node would take a good part of a core from what is measured."""
        sizes = dict.fromkeys(range(len(self._nodes)), 0)
        files, watchers = [str(self._calls(node.name)) for node in self._nodes], []
        while self._watching.is_set():
            for number, before in list(sizes.items()):
                sizes[number] = os.path.getsize(files[number])
                if sizes[number] != before and "start" in Path(files[number]).read_text():
                    del sizes[number]
                    watchers.append(threading.Thread(target=self._watch, args=(self._nodes[number],)))
                    watchers[-1].start()
            time.sleep(POLL_SECONDS)
        for watcher in watchers:
            watcher.join()

    def _watch(self, node: Node) -> None:
        """Notes when the node first serves after its start. To ask it at other times would slow what is measured."""
        while self._watching.is_set():
            if node.health() is None:
                self._served[node.name] = time.time()
                return
            time.sleep(POLL_SECONDS)

    def timelines(self) -> dict[str, Timeline]:
        """By node. Raises RuntimeError where one was not stopped and started once, and serves."""
        return {node.name: self._timeline(node) for node in self._nodes}

    def _timeline(self, node: Node) -> Timeline:
        calls: dict[str, list[list[float]]] = {"execution": [], "start": [], "stop": [], "status": []}
        for line in self._calls(node.name).read_text().splitlines():
            word, *times = line.split()
            calls[word].append([float(moment) for moment in times])
        served = self._served.get(node.name)
        if len(calls["stop"]) != 1 or len(calls["start"]) != 1:
            raise RuntimeError(f"{node.name} was not stopped and started once: {calls}")
        (stop,), (start,) = calls["stop"], calls["start"]
        if served is None or stop[1] > start[0]:
            raise RuntimeError(f"{node.name} was not seen to stop, start and serve: {calls}, serves at {served}")
        return Timeline(*stop, start[0], served, [call[0] for call in calls["execution"]])


def _write(path: Path, template: str, **places: object) -> None:
    path.write_text(template.format(**{name: shlex.quote(str(place)) for name, place in places.items()}))
    path.chmod(0o755)
