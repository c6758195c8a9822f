# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Search histories for a fault, and tell the shortest one of each kind. Exits with 1 if there is any."""

from __future__ import annotations

import argparse
import collections
import functools
import gc
import multiprocessing
import os
import sys
import time

from .backups import BackupDraw
from .controller import simulating
from .search import Draw, shrink

_MIGRATED = {}


def judge(planner, seed):
    """Return the seed, the counts of its history's runs, and its Finding or None."""
    draw = (BackupDraw if planner == "backups" else Draw)(seed, _MIGRATED, planner == "hostile")
    finding = draw.judge()
    world, counts = draw.simulation.world, draw.simulation.counts
    counts.update({"on Cassandra": world.is_on_cassandra, "excused": world.has_met_stray})
    return seed, counts, finding


def main():
    parser = argparse.ArgumentParser(prog="tests/run.py histories", description=__doc__)
    parser.add_argument("--count", type=int, default=500, help="how many histories")
    parser.add_argument("--from", dest="first", type=int, default=0, help="the first seed")
    parser.add_argument("--jobs", type=int, default=os.cpu_count(), help="how many processes")
    parser.add_argument("--planner", choices=("honest", "hostile", "backups"), default="honest")
    options = parser.parse_args()
    seeds = range(options.first, options.first + options.count)
    began, runs, found = time.monotonic(), collections.Counter(), collections.defaultdict(dict)
    gc.freeze()
    gc.set_threshold(100_000)
    with simulating(), multiprocessing.get_context("fork").Pool(options.jobs) as pool:
        for seed, its_runs, finding in pool.imap(functools.partial(judge, options.planner), seeds, 10):
            runs += its_runs
            if finding:
                found[finding.kind][seed] = finding
                print(f"Seed {seed}: {finding.kind}", flush=True)
        shortest = [min(by_seed.values(), key=lambda finding: len(finding.story)) for by_seed in found.values()]
        for by_seed, finding in zip(found.values(), pool.imap(shrink, shortest), strict=True):
            print(f"{len(by_seed)} histories, such as those of the seeds {list(by_seed)[:8]}:\n{finding.story}")
            print(f"To repeat one: make histories PLANNER={options.planner} COUNT=1 FROM={next(iter(by_seed))}\n")
    failed = sum(map(len, found.values()))
    searched = f"{options.count} {options.planner} histories from the seed {options.first}"
    searched += f", with {runs['runs']} runs, of which {runs['acted']} have acted"
    searched += f"; {runs['on Cassandra']} on Cassandra"
    if options.planner == "backups":
        searched += f", {runs['unseen restores']} with a restore that nothing shows"
    else:
        searched += f", {runs['excused']} with a stray that no run could know of"
    print(f"{searched}; in {time.monotonic() - began:.0f} s; {failed} went wrong")
    return bool(failed)


if __name__ == "__main__":
    sys.exit(main())
