# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Take each mend and each guard out of the product, and say after how many histories the search finds the fault.

A first search notes in which histories each guard decides something. The others would end the same without it, so only
those are run again.
"""

from __future__ import annotations

import argparse
import collections
import contextlib
import functools
import gc
import multiprocessing
import re
from pathlib import Path

from of_the_tests.test_guards import GUARDS
from support.of_the_tests.without_guards import module_of, rewritten

from .controller import simulating
from .known import CASES, Edit
from .search import Draw

_DECIDED = set()
_NOT_SIMULATED = ("kubernetes/", "stores/postgres/", "stores/cassandra/", "node/processes/")


def _source(file):
    return Path(module_of(file).__file__).read_text(encoding="utf-8")


@contextlib.contextmanager
def edited(edits):
    """Within this block the product has these ``edits``."""
    sources = {edit.file: _source(edit.file) for edit in edits}
    for edit in edits:
        assert sources[edit.file].count(edit.condition) == 1, edit
        sources[edit.file] = sources[edit.file].replace(edit.condition, edit.instead)
    with contextlib.ExitStack() as stack:
        for file, source in sources.items():
            stack.enter_context(rewritten(module_of(file), source))
        yield


def _watch(name, instead, value):
    if bool(value) != instead:
        _DECIDED.add(name)
    return value


def _watching_edits(guards):
    """Return, by name, the edits that note when a guard decides. Only a condition that becomes a constant has one."""
    edits, sources = {}, {guard.file: _source(guard.file) for guard in guards.values()}
    for name, (file, condition, _test, instead) in guards.items():
        edit = Edit(file, condition, f"_watch({name!r}, {instead}, {condition})")
        if instead in ("True", "False") and sources[file].count(condition) == 1:
            edits[name], sources[file] = edit, sources[file].replace(condition, edit.instead)
            module_of(file)._watch = _watch
    return edits


def _deciding_guards(seed):
    _DECIDED.clear()
    return None if Draw(seed, {}).judge() else set(_DECIDED)


def _search(tries, mutant):
    name, edits, seeds = mutant
    with edited(edits):
        migrated = {}
        found = next(((seed, one) for seed in seeds[:tries] if (one := Draw(seed, migrated).judge())), None)
    if found:
        seed, finding = found
        if Draw(seed, {}).judge():
            return f"in doubt           {name}: the history of seed {seed} goes wrong in the product as it is"
        return f"found after {seed + 1:5}  {name}: {finding.kind}"
    return f"not found in {len(seeds[:tries]):4}  {name}" if seeds else f"not reached        {name}"


def main():
    parser = argparse.ArgumentParser(prog="python -m histories.mutants", description=__doc__)
    parser.add_argument("what", choices=("mends", "guards"))
    parser.add_argument("--count", type=int, default=2000, help="how many histories")
    parser.add_argument("--tries", type=int, help="how many of them to run for each one at most")
    parser.add_argument("--named", default="", help="only those in whose name this pattern is found")
    options = parser.parse_args()
    seeds, pool_of = range(options.count), multiprocessing.get_context("fork").Pool
    gc.freeze()
    gc.set_threshold(100_000)
    with simulating():
        mutants = [(name, case.without_mend, seeds) for name, case in CASES.items()]
        if options.what == "guards":
            guards = {name: guard for name, guard in GUARDS.items() if not guard.file.startswith(_NOT_SIMULATED)}
            watching, deciding = _watching_edits(guards), collections.defaultdict(list)
            with edited(watching.values()), pool_of() as pool:
                for seed, names in zip(seeds, pool.map(_deciding_guards, seeds), strict=True):
                    if names is None:
                        print(f"the history of seed {seed} goes wrong with every guard", flush=True)
                    for name in names or ():
                        deciding[name].append(seed)
            mutants = [(name, [guard], deciding[name] if name in watching else seeds) for name, guard in guards.items()]
        chosen = [mutant for mutant in mutants if re.search(options.named, mutant[0])]
        with pool_of() as pool:
            for line in pool.imap_unordered(functools.partial(_search, options.tries), chosen):
                print(line, flush=True)


if __name__ == "__main__":
    main()
