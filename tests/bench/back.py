# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How long a rollback takes against a migration, by how long a node takes to start.

usage: tests/run.py bench.back [--count COUNT] [--starts 0,10] [--table FILE]
"""

from __future__ import annotations

import argparse
import os
import sys
from pathlib import Path

from bench import ssh
from bench.rounds import Round, Shape, new_bench
from bench.table import Budget, budgets, machine, percentile, tell

LEAST = 5
WAYS = {"checkout": "migrate", "reverse": "reverse"}

SHORT = """
**This was a short run**, of {count} rounds each. It shows that the bench works; it is no measurement.
"""

SECTION = """\
## A rollback

`bench.back` migrates a service of three nodes, and then rolls it back with `reverse.yml`. It repeats the
measurement in several rounds, each with a new service. To imitate a JVM, the nodes delay their start by the time in the
table's first column.

The table shows medians, in seconds. The *outage* lasts until the first node serves again, and the *window* until all
nodes do.
{short}
| a node takes to start | rounds | migration: outage | migration: window | rollback: outage | rollback: window |
|---|---|---|---|---|---|
{rows}

A rollback has a longer outage than a migration, because it must prove that nobody uses the service's namespace any
more. TimeLock does not say who its clients are. So after the last node has stopped, the run [watches the
namespace](procedures.md#the-rollback) for 15 s, to see that nobody takes a timestamp. It watches for 70 s if the store
could have clients whose connections the run cannot see.

A rollback watches the service's namespace for a while, to make sure that nobody takes timestamps from it any more.
Meanwhile, the run checks the store's sessions and writes the nodes' configuration. It sets the new bound and starts the
nodes only when it has finished watching.

- Machine: {machine}.
- Load of the machine: {load}.
- Connection: {connection}, pipelining.
"""


def main() -> int:
    parser = argparse.ArgumentParser(prog="tests/run.py bench.back", description=__doc__.partition("\n")[0])
    parser.add_argument("--count", type=int, default=LEAST, help=f"rounds for each time to start ({LEAST})")
    parser.add_argument("--starts", default="0,10", help="seconds that a node takes to start (0,10)")
    parser.add_argument("--table", type=Path, help="the page whose section gets the results")
    options = parser.parse_args()
    starts = [float(seconds) for seconds in options.starts.split(",")]
    without = ssh.why_not()
    load = os.getloadavg()[0]
    results: dict[float, list[Round]] = {start: [] for start in starts}
    try:
        with new_bench(by_ssh=not without) as bench:
            for start in starts * options.count:
                results[start].append(bench.there_and_back(Shape(3, start=start)))
                print(_line(start, results[start][-1]), flush=True)
    except RuntimeError as error:
        print(error, file=sys.stderr)
        return 1
    whole = SECTION.format(
        short=SHORT.format(count=options.count) if options.count < LEAST else "",
        rows="\n".join(row(start, found) for start, found in results.items()),
        machine=machine(),
        connection=f"local connections, since {without}" if without else "ssh to loopback",
        load=f"{load:.1f} at the beginning and {os.getloadavg()[0]:.1f} at the end",
    )
    tell(whole, budgets(*(_budget(start, found) for start, found in results.items())), options.table)
    return 0


def _line(start: float, found: Round) -> str:
    windows = ", ".join(f"{WAYS[way]}: window {each.seen.window:.2f} s" for way, each in found.items())
    return f"start {start:g} s: {windows}"


def row(start: float, found: list[Round]) -> str:
    """Of rounds in which a node took so long to start."""
    cells = [
        percentile([getattr(each[way].seen, figure) for each in found], 0.5)
        for way in WAYS
        for figure in ("outage", "window")
    ]
    seconds = " | ".join(f"{cell:.1f}" for cell in cells)
    return f"| {start:g} s | {len(found)} | {seconds} |"


def _budget(start: float, found: list[Round]) -> Budget:
    ratio = percentile([each["reverse"].seen.window / each["checkout"].seen.window for each in found], 0.5)
    return Budget(f"window of a rollback / of a migration, {start:g} s to start", ratio, 1.2)


if __name__ == "__main__":
    sys.exit(main())
