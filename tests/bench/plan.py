# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a large fleet costs: its plan, and the migration of one service while Ansible has all the others in memory.

usage: python -m bench.plan [--services 1,100,1000]
"""

from __future__ import annotations

import argparse
import os
import tempfile
import time
from pathlib import Path
from statistics import median

from bench.side_by_side import AS_A_USER, NODES_PYTHON
from bench.table import Budget, budgets, machine
from bench.usage import watch
from lab.lab import Lab, services_named
from lab.layout import DEFAULT_VERSION
from lab.service import Service
from support.fleets.fleet import Fleet, fleet, new_lab

LOOK = "Inspect the node and its configuration"
TURN = "Migrate"
VERDICT = "Evaluate how every service ended"
MOVED = 5
LARGE = 1000

SECTION = """\
## A large fleet

`make benchplan` runs `migrate.yml` on services of one node, each with a database and a configuration of its own. Five
of them run and are migrated, one after the other. The others do not run, since so many do not fit on the machine. The
plan reads and refuses them, and Ansible keeps what was read. Medians of the five:

| services | plan: the nodes, s | plan: the rest, s | one service, s | its outage, s | a task, ms | memory, MiB | \
kept of a node, KiB |
|---|---|---|---|---|---|---|---|
{rows}

{budgets}

- *One service* is the time from its first task to the next service's. With one in the inventory there are five runs.
- *Memory* is the peak of `ansible-playbook` with its workers (proportional set size, read once a second).
- *Kept of a node* is the result of its check, as JSON.
- Machine: {machine}. Local connections, 10 forks.
- Load of the machine: {load:.1f} at the beginning.
"""


def measure(lab: Lab, folder: Path, count: int) -> list[list[float]]:
    """A row's figures for each service that moves in a new fleet. Raises RuntimeError if the run fails."""
    with fleet(lab, folder, *[1] * min(count, MOVED), rate=2) as running:
        kept = _kept(running)
        names = [f"of{count}x{number}" for number in range(count - len(running.services))]
        named = services_named(names, 1, ["sls"], DEFAULT_VERSION)
        others = [Service(lab.layout, lab.settings.lab_id, settings) for settings in named]
        for service in others:
            service.write(lab.make_database(service.settings))
        whole = Fleet(lab, folder, [*running.services, *others])
        whole.set(timelock_skip_refused=True, **NODES_PYTHON)
        began = time.monotonic()
        run = whole.begin("migrate.yml", **AS_A_USER)
        memory = watch(run.process).memory
        if not run.ok:
            raise RuntimeError(run.tail)
        running.assert_on_timelock()
        ends = [whole.report()[0]["services"][service.name]["end"] for service in running.services]
    tasks = [event for event in run.events if event["event"] == "task"]
    look = tasks[[task["name"] for task in tasks].index(LOOK) + 1]["at"] - tasks[0]["at"]
    turns = [number for number, task in enumerate(tasks) if task["name"] in (TURN, VERDICT)]
    rest = tasks[turns[0]]["at"] - began - look
    rows = []
    for first, following, end in zip(turns[:-1], turns[1:], ends, strict=True):
        seconds = tasks[following]["at"] - tasks[first]["at"]
        rows.append([look, rest, seconds, end["outage_seconds"], 1000 * seconds / (following - first), memory, kept])
    return rows


def _kept(services: Fleet) -> float:
    """KiB of what the look at a node registers."""
    (size,) = services.play("../tests/bench/kept.yml").said("Say how much is kept")
    return int(size) / 1024


def _budgets(medians: dict[int, list[float]]) -> str:
    """The table compares the figures of `measure`, given by the size of the fleet, with their budgets."""
    if not {1, LARGE} <= medians.keys():
        return f"The budgets compare 1 service with {LARGE:,}, which this run has not measured."
    _nodes, rest, seconds, _outage, _task, memory, _kib = medians[LARGE]
    return budgets(
        Budget(f"the rest of the plan, among {LARGE:,} services", rest, 60, "{:.1f} s"),
        Budget("one service among them / one alone", seconds / medians[1][2], 1.1),
        Budget("memory", memory, 1024, "{:.0f} MiB"),
    )


def main() -> None:
    parser = argparse.ArgumentParser(prog="python -m bench.plan", description=__doc__.partition("\n")[0])
    parser.add_argument("--services", default="1,100,1000", help="sizes of the fleet (1,100,1000)")
    options = parser.parse_args()
    load = os.getloadavg()[0]
    rows, medians = [], {}
    with tempfile.TemporaryDirectory(prefix="bench-") as name, new_lab(Path(name, "lab")) as lab:
        for count in map(int, options.services.split(",")):
            found: list[list[float]] = []
            while len(found) < MOVED:
                found += measure(lab, Path(name, f"{count}-{len(found)}"), count)
            cells = "| {} | {:.1f} | {:.1f} | {:.2f} | {:.2f} | {:.0f} | {:.0f} | {:.1f} |"
            medians[count] = list(map(median, zip(*found, strict=True)))
            rows.append(cells.format(count, *medians[count]))
            print(rows[-1], flush=True)
    print(SECTION.format(rows="\n".join(rows), budgets=_budgets(medians), machine=machine(), load=load))


if __name__ == "__main__":
    main()
