# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Migrations and plans of this checkout and of a release, beside a bare restart and a ping of the same nodes.

usage: tests/run.py bench [--only CASE] [--count COUNT] [--nodes NODES] [--no-release] [--ssh | --via] [--table FILE]
"""

from __future__ import annotations

import argparse
import contextlib
import itertools
import os
import sys
from pathlib import Path

from bench import ssh
from bench.cases import CASES, compare_with_budgets, describe, render
from bench.rounds import Round, new_bench
from bench.table import tell


def main() -> int:
    parser = argparse.ArgumentParser(prog="tests/run.py bench", description=__doc__.partition("\n")[0])
    parser.add_argument("--only", choices=CASES, help="one case alone")
    parser.add_argument("--count", type=int, help="rounds of each case, in place of its own number")
    parser.add_argument("--nodes", type=int, help="nodes of each case, in place of its own number")
    parser.add_argument("--no-release", action="store_true", help="do not measure the release")
    parser.add_argument("--ssh", action="store_true", help="reach the nodes by an SSH server on loopback")
    parser.add_argument("--via", action="store_true", help="reach store and TimeLock through that server too")
    parser.add_argument("--table", type=Path, help="the page whose section gets the results")
    options = parser.parse_args()
    by_ssh = options.ssh or options.via
    if by_ssh and (without := ssh.why_not()):
        parser.error(f"there can be no SSH server, since {without}")
    load = os.getloadavg()[0]
    results: dict[str, list[Round]] = {name: [] for name in CASES if options.only in (None, name)}
    try:
        with new_bench(by_ssh, options.via, not options.no_release) as bench:
            for name, rounds in results.items():
                case = CASES[name]
                shape = case.shape._replace(nodes=options.nodes or case.shape.nodes)
                with contextlib.closing(case.play(bench, shape)) as played:
                    for one in itertools.islice(played, options.count or case.rounds):
                        rounds.append(one)
                        print(describe(name, one), flush=True)
    except RuntimeError as error:
        print(error, file=sys.stderr)
        return 1
    tell(render(results, "ssh to loopback" if by_ssh else "local", load), compare_with_budgets(results), options.table)
    return 0


if __name__ == "__main__":
    sys.exit(main())
