# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Take out each rule of the gate or each mend, or plant each bug, and say after how many histories a search notices.

For a rule the search is hostile, and only a timestamp that goes back counts.
"""

from __future__ import annotations

import argparse
import contextlib
import functools
import gc
import multiprocessing
import re
from pathlib import Path
from unittest import mock

from support.of_the_tests.without_guards import module_of, rewritten

from .backups import BackupDraw, Restore
from .controller import simulating
from .known import CASES, FORGETTING, NO_ONE_SOURCE, NO_SECOND_SERVICE, Edit
from .search import Draw
from .world import World

_EPOCHS, _STARTS, _LIVE, _PROOFS = (f"gate/{name}.py" for name in ("epochs", "starts", "live_bound", "proof_rules"))
RULES = {
    "1: the epoch": (
        Edit(_EPOCHS, 'record and holder and Guard(holder.get("run_id", ""), record.epoch) == guard', "True"),
        Edit(_EPOCHS, "is_same_run or is_later_run", "True"),
    ),
    "2: no start without a permit": (Edit(_EPOCHS, '"files" in handover'),),
    "2: no node leaves the record unproved": FORGETTING,
    "3: one source": (NO_ONE_SOURCE,),
    "4: no other session": (
        Edit(_STARTS, "if seen.sessions.clients:", "if False:"),
        Edit(_STARTS, "check_sessions_current(store, seen, proofs.now)", "None"),
        Edit("gate/second_service.py", 'evidence = store.record.get("fenced_service")', "evidence = None"),
        Edit(_PROOFS, "require_proof(proofs, SESSIONS)", "None"),
    ),
    "5: the new counter is above": (
        Edit(_PROOFS, "require_above_bound(fresh, above)", "pass"),
        Edit(_LIVE, "not covers(at_least, issued)"),
        Edit(_STARTS, "in _list_namespaces_left(sources, source):", "in ():"),
    ),
    "5: no way back to a source that was left": (
        Edit(_STARTS, "not is_in_use(sources, store, nodes, EMBEDDED)"),
        Edit(_STARTS, "if is_in_use(sources, store, nodes, source):", "if True:"),
    ),
    "6: one election": (Edit(_STARTS, "if name in wanted}", "if False}"),),
    "6: no second service": (NO_SECOND_SERVICE,),
}
"""The edits that take each rule out."""

PLANTED = {
    "a start does not ask for its permit": (
        Edit(
            "operations/node_online.py",
            'require_permit(parameters["handover"], run.guard, disk.sha256(content), OWN, STAGED)',
        ),
    ),
    "a record is trusted after a failover": (
        Edit("gate/reconcile.py", 'entry.get("timeline") != store.identity.get("timeline")'),
    ),
    "nodes start on a fallen bound": (
        Edit(_STARTS, "not covers(store.number, highest)"),
        # The gate has a second check for a fallen bound, and either one prevents the start.
        Edit("gate/restores.py", "covers(store.number, recorded)", "True"),
    ),
    "an old process is judged by its new file": (Edit("gate/reconcile.py", "node.may_use_former_file"),),
}
"""Bugs that a hostile search must find, by any of its oracles."""

_EDITS = {"rules": RULES, "planted": PLANTED, "mends": {name: case.without_mend for name, case in CASES.items()}}


@contextlib.contextmanager
def edited(edits):
    """Within this block the product has these ``edits``, in memory."""
    with contextlib.ExitStack() as stack:
        for file in {edit.file for edit in edits}:
            module = module_of(file)
            source = Path(module.__file__).read_text(encoding="utf-8")
            for edit in (edit for edit in edits if edit.file == file):
                assert source.count(edit.condition) == 1, edit
                source = source.replace(edit.condition, edit.instead)
            stack.enter_context(rewritten(module, source))
        yield


def _search(seeds, what, name):
    """Return a line that tells the first of the ``seeds`` to go wrong with the edits of this ``name``."""
    migrated, is_rule, is_hostile = {}, what == "rules", what != "mends"
    oracles = mock.patch.object(World, "report_danger", lambda *_: None) if is_rule else contextlib.nullcontext()
    has_restore = what == "mends" and any(isinstance(entry, Restore) for entry in CASES[name].history.entries)
    draw = BackupDraw if has_restore else Draw
    with edited(_EDITS[what][name]), oracles:
        findings = ((seed, one) for seed in seeds if (one := draw(seed, migrated, is_hostile).judge()))
        seed, found = next(findings, (0, None))
    if not found:
        return f"not found in {len(seeds):4}  {name}"
    if draw(seed, {}, is_hostile).judge():
        return f"in doubt           {name}: the history of seed {seed} goes wrong in the product as it is"
    return f"found after {seed + 1:5}  {name}: {found.kind}"


def main():
    parser = argparse.ArgumentParser(prog="python -m histories.mutants", description=__doc__)
    parser.add_argument("what", choices=_EDITS)
    parser.add_argument("--count", type=int, default=2000, help="how many histories for each at most")
    parser.add_argument("--named", default="", help="only those in whose name this pattern is found")
    options = parser.parse_args()
    names = [name for name in _EDITS[options.what] if re.search(options.named, name)]
    gc.freeze()
    gc.set_threshold(100_000)
    with simulating(), multiprocessing.get_context("fork").Pool() as pool:
        for line in pool.imap_unordered(functools.partial(_search, range(options.count), options.what), names):
            print(line, flush=True)


if __name__ == "__main__":
    main()
