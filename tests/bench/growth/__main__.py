# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The processor time for each input that users can have much of, at its usual size and at ten times that.

usage: tests/run.py bench.growth [--only CASE] [--count COUNT] [--table FILE]
"""

from __future__ import annotations

import argparse
import gc
import tempfile
import time
from pathlib import Path

from bench.growth.cases import CASES, Case
from bench.table import Budget, budgets, machine, tell

MOST_FOR_TEN_TIMES = 15
"""About ten times the time: a large input also fills the processor's caches, and Python collects more garbage."""
LARGE_FLEET, MOST_FOR_LARGE_FLEET = 3000, 40
_LEAST_SECONDS = 0.2

_INTRODUCTION = """\
## Large inputs

`bench.growth` checks that the collection's own work grows in proportion to its input. It takes each input that can
be large, such as the number of services, and measures a usual size and ten times that size. A ratio near 10 means
proportional growth. To measure one case, add `--only sessions`.

The figures are the *processor time* of one process, in milliseconds. They include no waiting, because no node is called
and the stores and TimeLock are in memory. Each figure is the lowest of {count} measurements, and short work is repeated
within a measurement. A service has three nodes, unless the row is about the number of nodes.

| case | input | size | at that size | at ten times that | ratio |
|---|---|---|---|---|---|"""
_LIMITS = """\
In four cases the collection's work is known to grow faster than the input:

- *Many services share one Cassandra or one pooler.* The plan of each service lists the addresses of all the others.
- *`--limit` leaves out many services.* With AtlasDB before 0.903.0, a note in each plan names all of those.
- *Many nodes of one service are unreachable.* To find the fewest nodes that the operator must confirm as down, the run
  repeats its plan once for each unreachable node.
- *An embedded service has many nodes.* Every node's file lists all nodes as possible leaders, so the input itself grows
  with the square of their number.

The case `hosts` measures a large inventory, and includes the time that Ansible takes to merge each host's variables.
Each merge takes longer in a larger inventory, because Ansible lists all hosts of the play every time. No case includes
the time that Ansible itself spends on each task; [`bench`](#one-service) measures that."""


def measure(case: Case, size: int, count: int) -> float:
    """Return the least processor seconds that the work on an input of this ``size`` takes in ``count`` tries."""
    with tempfile.TemporaryDirectory() as folder:
        work = case.prepare(size, Path(folder))
        tries = []
        for _try in range(count):
            gc.collect()
            began = time.process_time()
            repetitions = 0
            while time.process_time() - began < _LEAST_SECONDS:
                work()
                repetitions += 1
            tries.append((time.process_time() - began) / repetitions)
    return min(tries)


def main() -> None:
    parser = argparse.ArgumentParser(prog="tests/run.py bench.growth", description=__doc__.partition("\n")[0])
    parser.add_argument("--only", choices=CASES, help="one case alone")
    parser.add_argument("--count", type=int, default=3, help="measurements of each figure")
    parser.add_argument("--table", type=Path, help="the page whose section gets the results")
    options = parser.parse_args()

    rows = []
    figures = []
    large_fleet = []
    for name in [options.only] if options.only else CASES:
        case = CASES[name]
        usual = measure(case, case.usual, options.count)
        tenfold = measure(case, 10 * case.usual, options.count)
        times = f"{1000 * usual:,.1f} | {1000 * tenfold:,.1f} | {tenfold / usual:.1f}"
        rows.append(f"| `{name}` | {case.what} | {case.usual:,} | {times} |")
        print(rows[-1], flush=True)
        figures.append(Budget(f"`{name}`: ten times the input", tenfold / usual, MOST_FOR_TEN_TIMES, "{:.1f}"))
        if name == "services":
            large = measure(case, LARGE_FLEET, options.count)
            what = f"{LARGE_FLEET:,} services"
            large_fleet = [f"{what} take {large:.1f} s, {large / usual:.0f} times as long as {case.usual}.", ""]
            figures.append(Budget(f"{what} against {case.usual}", large / usual, MOST_FOR_LARGE_FLEET, "{:.1f}"))

    introduction = _INTRODUCTION.format(count=options.count)
    section = "\n".join([introduction, *rows, "", *large_fleet, _LIMITS, "", f"- Machine: {machine()}.", ""])
    tell(section, budgets(*figures), options.table)


if __name__ == "__main__":
    main()
