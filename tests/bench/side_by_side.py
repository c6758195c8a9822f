# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Services side by side: with slow nodes, against waves, and in a night of fifty in which things go wrong.

usage: python -m bench.side_by_side [--slow-only] [--services N] [--seconds S] [--table FILE]
"""

from __future__ import annotations

import argparse
import sys
import tempfile
import time
from pathlib import Path
from statistics import median
from typing import Any, NamedTuple, TypedDict

from bench.rounds import slow_down
from bench.table import Budget, budgets, machine, tell
from lab.lab import Lab
from lab.service import Service
from support.fleets.fleet import Fleet, fleet, new_lab

AS_A_USER = {"PYTHONPATH": ""}
NODES_PYTHON = {"ansible_python_interpreter": sys.executable}
"""Ansible and the nodes' Python run without what makes the tests quicker."""

PACES = (
    ("timelock_waves", [1]), ("timelock_waves", [4]), ("timelock_waves", [8]),
    ("timelock_side_by_side", 2), ("timelock_side_by_side", 4),
)  # fmt: skip
NIGHT = 50

AT_ONCE = 4

SLOW = """\
## Side by side

`make benchside ONLY=slow` migrates {count} services of two nodes, under load, one after the other. Then it migrates as
many, {at_once} at a time. A node takes {seconds:g} s to stop and {seconds:g} s to start.
The second run's plan estimates its outages from the first run's report.

| `timelock_side_by_side` | whole run, s | outage, median, s | longest, s | expected, s |
|---|---|---|---|---|
| 1 | {alone.whole:.0f} | {alone.usual:.1f} | {alone.longest:.1f} | |
| {at_once} | {among.whole:.0f} | {among.usual:.1f} | {among.longest:.1f} | {expected:.1f} |

- Machine: {machine}. Local connections.
"""

SECTION = """\
## Side by side, with nodes that start at once

`make benchside` also migrates eight services of two nodes, under load, once at each pace. The outage is the median of
what the report says, and includes Ansible's calls of the nodes.

| pace | whole run, s | outage of a service, s |
|---|---|---|
{paces}

Then it migrates fifty services of one node. Three have a mistake: a wrong path, a task that fails before the stop, and
a window that is too short. The controller is killed when half of the services have stopped, and the same command is
run again. The bench fails unless 47 are migrated, three serve as before, and the checker finds no timestamp that went
back.

| `timelock_side_by_side` | both runs, s | outage of a service, s | timestamps checked |
|---|---|---|---|
{nights}

- The nodes, the stores and TimeLock share the controller's processors here. The lab's nodes start at once, so
  a run hardly waits: it gains little by more services at a time, and their outages grow.
- Machine: {machine}. Local connections, 10 forks.
"""


class End(TypedDict):
    """What is read here of a service's `end` in a report."""

    outcome: str
    outage_seconds: float
    expected_seconds: float


class Measured(NamedTuple):
    """The seconds of a whole run, and the `end` of each service in its report."""

    whole: float
    ends: list[End]

    @property
    def usual(self) -> float:
        return median(end["outage_seconds"] for end in self.ends)

    @property
    def longest(self) -> float:
        return max(end["outage_seconds"] for end in self.ends)


def with_slow_nodes(lab: Lab, folder: Path, count: int, seconds: float) -> tuple[str, str]:
    """The section and its budgets. Both fleets have one folder, so the second plan finds the first run's report."""
    at_once = min(AT_ONCE, count)
    alone, among = (_migrate_slow(lab, folder, count, seconds, pace) for pace in (1, at_once))
    error = max(abs(end["expected_seconds"] / end["outage_seconds"] - 1) for end in among.ends)
    section = SLOW.format(
        count=count, seconds=seconds, at_once=at_once, alone=alone, among=among, machine=machine(),
        expected=median(end["expected_seconds"] for end in among.ends),
    )  # fmt: skip
    return section, budgets(
        Budget("whole run / that of one after the other", among.whole / alone.whole, 0.4, "{:.0%}"),
        Budget("longest outage / median outage of a service alone", among.longest / alone.usual, 1.25),
        Budget("largest error of the estimate / real outage", error, 1 / 3, "{:.0%}"),
    )


def _migrate_slow(lab: Lab, folder: Path, count: int, seconds: float, at_once: int) -> Measured:
    with fleet(lab, folder, *[2] * count, rate=2) as services:
        for node in services.nodes:
            slow_down(node, seconds, seconds)
        whole = _migrate(services, timelock_side_by_side=at_once)
        return Measured(whole, [service["end"] for service in services.report()[0]["services"].values()])


def _migrate(services: Fleet, **options: object) -> float:
    """The seconds that it took."""
    services.set(**options, **NODES_PYTHON)
    began = time.monotonic()
    run = services.play("migrate.yml", **AS_A_USER)
    seconds = time.monotonic() - began
    assert run.ok, run.tail
    services.assert_on_timelock()
    return seconds


def at_a_pace(lab: Lab, folder: Path, option: str, value: object) -> str:
    """A row of the table of paces."""
    with fleet(lab, folder, *[2] * 8, rate=2) as services:
        seconds = _migrate(services, **{option: value})
        return f"| `{option}: {value}` | {seconds:.0f} | {_outage(services):.1f} |"


def night(lab: Lab, folder: Path, at_once: int) -> str:
    """A row of the table of nights."""
    with fleet(lab, folder, *[1] * NIGHT, rate=1) as services:
        mistaken = _make_mistakes(services, folder, at_once)
        middle = services.nodes[NIGHT // 2]
        began = time.monotonic()
        killed = services.begin("migrate.yml", **AS_A_USER)
        while middle.process():
            assert killed.process.poll() is None, killed.tail
            time.sleep(0.05)
        killed.kill()
        run = services.play("migrate.yml", **AS_A_USER)
        seconds = time.monotonic() - began
        ends = [service["end"]["outcome"] for service in services.report()[0]["services"].values()]
        assert sorted(ends) == ["failed", "failed", "left out", *["migrated"] * (NIGHT - 3)], "\n".join(run.said())
        Fleet(lab, folder / "mistaken", mistaken).assert_as_before()
        Fleet(lab, folder / "moved", [one for one in services.services if one not in mistaken]).assert_on_timelock()
        names = {service.name for service in services.services}
        checked = sum(report.timestamps for report in lab.check() if report.service in names)
        return f"| {at_once} | {seconds:.0f} | {_outage(services):.1f} | {checked:,} |"


def _make_mistakes(services: Fleet, folder: Path, at_once: int) -> list[Service]:
    """Write the night's inventory. Returns the services with a mistake."""
    failing = folder / "failing.yml"
    failing.write_text("- ansible.builtin.fail: {msg: the load balancer does not answer}\n")
    mistakes = {
        services.services[5]: {"atlasdb_config_path": str(folder / "absent.yml")},
        services.services[15]: {"atlasdb_before_stop_tasks": str(failing)},
        services.services[35]: {"timelock_window_limit": "0.01"},
    }

    def change(everything: dict[str, Any]) -> None:
        everything["vars"].update(
            NODES_PYTHON, timelock_side_by_side=at_once, timelock_skip_refused=True, timelock_max_failed_services=2
        )
        for service, variables in mistakes.items():
            group = everything["children"]["atlasdb_services"]["children"][service.name]
            group["hosts"][service.nodes[0].name].update(variables)

    services.write(change)
    return list(mistakes)


def _outage(services: Fleet) -> float:
    ends: list[End] = [service["end"] for service in services.report()[0]["services"].values()]
    return median(end["outage_seconds"] for end in ends if end["outcome"] == "migrated" and end["outage_seconds"])


def with_quick_nodes(lab: Lab, folder: Path) -> str:
    """Figures that are only printed."""
    paces, nights = [], []
    for number, (option, value) in enumerate(PACES):
        paces.append(at_a_pace(lab, folder / f"pace-{number}", option, value))
        print(paces[-1], flush=True)
    for at_once in (4, 2, 1):
        nights.append(night(lab, folder / f"night-{at_once}", at_once))
        print(nights[-1], flush=True)
    return SECTION.format(paces="\n".join(paces), nights="\n".join(sorted(nights)), machine=machine())


def main() -> None:
    parser = argparse.ArgumentParser(prog="python -m bench.side_by_side", description=__doc__.partition("\n")[0])
    parser.add_argument("--slow-only", action="store_true", help="only the comparison with slow nodes")
    parser.add_argument("--services", type=int, default=8, help="how many it has in each run (8)")
    parser.add_argument("--seconds", type=float, default=10, help="that a slow node takes to stop, and to start (10)")
    parser.add_argument("--table", type=Path, help="the page whose section gets the results")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="bench-") as name, new_lab(Path(name, "lab")) as lab:
        tell(*with_slow_nodes(lab, Path(name, "slow"), options.services, options.seconds), options.table)
        if not options.slow_only:
            print(with_quick_nodes(lab, Path(name)))


if __name__ == "__main__":
    main()
