# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Take each mend and each guard out of the product, and say after how many histories the search finds the fault.

A first search notes in which histories each guard decides something. The others would end the same without it, so only
those are run again. If a further guard then decides in its place, that one is taken out too.
"""

from __future__ import annotations

import argparse
import functools
import gc
import multiprocessing
import re

from of_the_tests.test_guards import GUARDS

from .controller import simulating
from .known import CASES
from .search import Draw
from .watching import edited, take_seen

_NOT_SIMULATED = ("kubernetes/", "stores/postgres/", "stores/cassandra/", "node/processes/")
WATCHED = {name: guard for name, guard in GUARDS.items() if not guard.file.startswith(_NOT_SIMULATED)}
_TRIES_WITH_OTHERS, _MOST_OTHERS = 12, 6
_Pool = multiprocessing.get_context("fork").Pool


def _watch_history(seed):
    """Return the Finding of a seed or None, and what the guards have done in its history."""
    take_seen()
    return Draw(seed, {}).judge(), take_seen()


def _watch_without(names, seed):
    with edited([WATCHED[name] for name in names], WATCHED):
        return _watch_history(seed)


def _find_fault(edits, seeds):
    """Return the first of the ``seeds`` that goes wrong with the ``edits``, with the kind of its fault; or None."""
    with edited(edits):
        migrated = {}
        return next(((seed, found.kind) for seed in seeds if (found := Draw(seed, migrated).judge())), None)


def _search_mend(seeds, name):
    found = _find_fault(CASES[name].without_mend, seeds)
    if found and Draw(found[0], {}).judge():
        return f"in doubt           {name}: the history of seed {found[0]} goes wrong in the product as it is"
    return f"found after {found[0] + 1:5}  {name}: {found[1]}" if found else f"not found in {len(seeds):4}  {name}"


def _search_guard(job):
    name, seeds = job
    return name, _find_fault([WATCHED[name]], seeds) if seeds else None


def _search_with_others(stand_ins, job):
    """Return a line on a guard that was not missed alone. ``stand_ins`` are the guards that may be taken out too."""
    name, histories = job
    for seed, seen in list(histories.items())[:_TRIES_WITH_OTHERS]:
        others, further = [], None
        while further != [] and len(others) <= _MOST_OTHERS:
            finding, now = _watch_without([name, *others], seed)
            if finding:
                for other in others.copy():
                    fewer = [one for one in others if one != other]
                    others = fewer if fewer and _watch_without([name, *fewer], seed)[0] else others
                return f"found after {seed + 1:5}  {name}, with {' and '.join(others)} out too: {finding.kind}"
            further = sorted(now.decided & stand_ins - seen.decided - {name, *others})
            others += further
    return f"no fault in {len(histories):5}  {name}" if histories else f"not reached        {name}"


def _search_guards(names, seeds, tries):
    """Yield a line for each of the guards with these ``names``."""
    with edited((), WATCHED), _Pool() as pool:
        watched = dict(zip(seeds, pool.map(_watch_history, seeds), strict=True))
    yield from (f"the history of seed {seed} goes wrong with every guard" for seed in seeds if watched[seed][0])
    sound = {seed: seen for seed, (finding, seen) in watched.items() if not finding}
    histories = {}
    for name in names:
        deciding = [seed for seed, seen in sound.items() if name in seen.decided]
        running = [seed for seed, seen in sound.items() if name in seen.run - seen.decided]
        histories[name] = {seed: sound[seed] for seed in sorted([*deciding, *running][:tries])}
    with _Pool() as pool:
        for name, found in pool.imap_unordered(_search_guard, [(name, list(histories[name])) for name in names]):
            if found:
                del histories[name]
                yield f"found after {found[0] + 1:5}  {name}: {found[1]}"
    with edited((), WATCHED), _Pool() as pool:
        yield from pool.imap_unordered(functools.partial(_search_with_others, set(histories)), histories.items())


def _search_mends(names, seeds, tries):
    """Yield a line for each of the mends with these ``names``."""
    with _Pool() as pool:
        yield from pool.imap_unordered(functools.partial(_search_mend, seeds[:tries]), names)


def main():
    parser = argparse.ArgumentParser(prog="python -m histories.mutants", description=__doc__)
    parser.add_argument("what", choices=("mends", "guards"))
    parser.add_argument("--count", type=int, default=2000, help="how many histories")
    parser.add_argument("--tries", type=int, help="how many of them to run for each one at most")
    parser.add_argument("--named", default="", help="only those in whose name this pattern is found")
    options = parser.parse_args()
    search, names = (_search_guards, WATCHED) if options.what == "guards" else (_search_mends, CASES)
    gc.freeze()
    gc.set_threshold(100_000)
    with simulating():
        chosen = [name for name in names if re.search(options.named, name)]
        for line in search(chosen, range(options.count), options.tries):
            print(line, flush=True)


if __name__ == "__main__":
    main()
