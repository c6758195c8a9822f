# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Services with slow nodes, side by side and one after the other.

usage: tests/run.py bench.side_by_side [--services N] [--seconds S] [--table FILE]
"""

from __future__ import annotations

import argparse
import sys
import tempfile
import time
from pathlib import Path
from statistics import median
from typing import NamedTuple, TypedDict

from bench.rounds import slow_down
from bench.table import Budget, budgets, machine, tell
from lab.lab import Lab
from support.fleets.fleet import Fleet, fleet, new_lab

AS_A_USER = {"PYTHONPATH": ""}
NODES_PYTHON = {"ansible_python_interpreter": sys.executable}
"""Ansible and the nodes' Python run without what makes the tests quicker."""

AT_ONCE = 4

SLOW = """\
## Side by side

`bench.side_by_side` measures what `timelock_side_by_side` saves in all, and what it adds to each service's outage.
It first migrates {count} services one after the other, and then {count} more, {at_once} at a time. Each service has two
nodes under load, which take {seconds:g} s to stop and {seconds:g} s to start.

Times are in seconds. The table's first row is a run that migrates one service at a time. The second row is a later run
that migrates several at once. The last column shows the outage that the playbook `plan` predicted for the later run,
using the first run's report.

| `timelock_side_by_side` | whole run | median outage | longest outage | predicted outage |
|---|---|---|---|---|
| 1 | {alone.whole:.0f} | {alone.usual:.1f} | {alone.longest:.1f} | |
| {at_once} | {among.whole:.0f} | {among.usual:.1f} | {among.longest:.1f} | {expected:.1f} |

- Machine: {machine}.
- Connection: local.
"""


class End(TypedDict):
    """What is read here of a service's `end` in a report."""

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


def main() -> None:
    parser = argparse.ArgumentParser(prog="tests/run.py bench.side_by_side", description=__doc__.partition("\n")[0])
    parser.add_argument("--services", type=int, default=8, help="how many it has in each run (8)")
    parser.add_argument("--seconds", type=float, default=10, help="that a slow node takes to stop, and to start (10)")
    parser.add_argument("--table", type=Path, help="the page whose section gets the results")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="bench-") as name, new_lab(Path(name, "lab")) as lab:
        tell(*with_slow_nodes(lab, Path(name, "slow"), options.services, options.seconds), options.table)


if __name__ == "__main__":
    main()
