# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A workload's outage in a migration, against scaling it to 0 and back by hand.

usage: tests/run.py bench.kubernetes [--count COUNT] [--table FILE]
"""

from __future__ import annotations

import argparse
import contextlib
import itertools
import os
import secrets
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple

from bench.back import SHORT
from bench.table import Budget, budgets, machine, percentile, tell
from lab.hosts.image import NotAvailable
from lab.kubernetes import programs
from lab.kubernetes.cluster import Cluster, cluster_for_a_while, until
from lab.kubernetes.lab import beside, write_inventory
from lab.kubernetes.shape import DEPLOYMENT, PARALLEL, STATEFUL_SET, Shape
from lab.kubernetes.workload import Workload
from lab.lab import Lab
from lab.playbooks import run_in_steps

LEAST = 5
RATE = 20
BUDGET_SECONDS = 5
SHAPES = {DEPLOYMENT: Shape(), STATEFUL_SET: Shape(STATEFUL_SET, pod_policy=PARALLEL)}
"""Ordered pods that need a quorum would not come back from a scale to 0 by hand."""

SECTION = """\
## On Kubernetes

`bench.kubernetes` compares a migration with a restart by hand, for a workload of two pods in
[the lab's cluster](maintainers/lab.md#kubernetes). Each round creates a new workload, restarts it by hand, and then
migrates it.

To restart a workload by hand, the benchmark runs `kubectl scale` to 0, `kubectl wait --for=delete`, and `kubectl scale`
back to two pods. The benchmark's StatefulSet has the pod management policy `Parallel`, so that both pods start at once.
With the default policy, Kubernetes would wait for the first pod to be ready, and the first pod cannot become ready
without the second.

Each pod asks for a timestamp {rate} times a second. The table shows the outage in seconds, which is the longest time in
which no pod got a timestamp.
{short}
| workload | rounds | by hand: median | by hand: longest | migration: median | migration: longest |
|---|---|---|---|---|---|
{rows}

- Machine: {machine}.
- Kubernetes {version}. The same machine is the cluster's only node and the controller.
- Load of the machine: {load}.
"""


class Outages(NamedTuple):
    """One round has these two outages, in seconds."""

    by_hand: float
    migration: float


def main() -> int:
    parser = argparse.ArgumentParser(prog="tests/run.py bench.kubernetes", description=__doc__.partition("\n")[0])
    parser.add_argument("--count", type=int, default=LEAST, help=f"rounds for each kind of workload ({LEAST})")
    parser.add_argument("--table", type=Path, help="the page whose section gets the results")
    options = parser.parse_args()
    load = os.getloadavg()[0]
    try:
        results = _measure(options.count)
    except (NotAvailable, RuntimeError) as error:
        print(error, file=sys.stderr)
        return 1
    whole = SECTION.format(
        rate=RATE, short=SHORT.format(count=options.count) if options.count < LEAST else "",
        rows="\n".join(itertools.starmap(_row, results.items())),
        machine=machine(), version=programs.VERSION,
        load=f"{load:.1f} at the beginning and {os.getloadavg()[0]:.1f} at the end",
    )  # fmt: skip
    tell(whole, budgets(*itertools.starmap(_budget, results.items())), options.table)
    return 0


def _measure(count: int) -> dict[str, list[Outages]]:
    results: dict[str, list[Outages]] = {kind: [] for kind in SHAPES}
    with contextlib.ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory(ignore_cleanup_errors=True)))
        cluster = stack.enter_context(cluster_for_a_while(folder / "cluster"))
        lab = beside(cluster, folder)
        stack.callback(lab.down)
        os.environ.update(cluster.environment())
        for _number, kind in itertools.product(range(count), results):
            results[kind].append(found := _round(cluster, lab, kind))
            print(f"{kind}: by hand {found.by_hand:.1f} s, migration {found.migration:.1f} s", flush=True)
    return results


def _round(cluster: Cluster, lab: Lab, kind: str) -> Outages:
    name, log = f"s{secrets.token_hex(3)}", lab.layout.folder / "runs.log"

    def by_hand() -> None:
        workload.kubectl("scale", workload.unit, "--replicas=0")
        workload.kubectl("wait", "--for=delete", "pod", f"--selector=app={name}", "--timeout=300s")
        workload.kubectl("scale", workload.unit, f"--replicas={workload.shape.replicas}")

    def migrate() -> None:
        if not run_in_steps(lab.layout.inventory, "migrate.yml", log):
            raise RuntimeError(f"migrate.yml has failed:\n{log.read_text()[-2000:]}")

    cluster.make_namespace(name)
    try:
        workload = Workload(cluster, lab, name, name, SHAPES[kind])
        workload.load(RATE, 10)
        workload.start()
        write_inventory(lab.layout.inventory, lab, [workload])
        return Outages(_outage(workload, by_hand), _outage(workload, migrate))
    finally:
        cluster.remove_namespace(name)


def _outage(workload: Workload, restart: Callable[[], None]) -> float:
    def answers() -> list[int]:
        return sorted(end for requests in workload.requests().values() for end in requests.end)

    def next_answer() -> int:
        workload.wait_healthy()
        now = time.monotonic_ns()
        return until(lambda: next((end for end in answers() if end > now), 0), workload.described)

    first = next_answer()
    restart()
    last = next_answer()
    between = [end for end in answers() if first <= end <= last]
    return max(later - earlier for earlier, later in itertools.pairwise(between)) / 1e9


def _row(kind: str, found: list[Outages]) -> str:
    cells = [f"{percentile(column, share):.1f}" for column in zip(*found, strict=True) for share in (0.5, 1)]
    return f"| {kind} | {len(found)} | {' | '.join(cells)} |"


def _budget(kind: str, found: list[Outages]) -> Budget:
    more = percentile([one.migration - one.by_hand for one in found], 0.5)
    return Budget(f"outage of a migration beyond that by hand, {kind}, p50", more, BUDGET_SECONDS, "{:.1f} s")


if __name__ == "__main__":
    sys.exit(main())
