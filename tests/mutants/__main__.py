# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Put each mutant into the product, and say what finds it. Exits with 1 unless all are found."""

from __future__ import annotations

import argparse
import re
import sys
import time

from .edits import Outdated
from .guards import GUARDS
from .mends import MENDS
from .mutant import InDoubt, Mutant, Tests
from .rules import PLANTED, RULES
from .runner import Runner

_GROUPS = {"guard": GUARDS, "mend": MENDS, "planted": PLANTED, "rule": RULES}
_FOUND = "found"


def _judge(mutant: Mutant, runner: Runner) -> tuple[str, str]:
    """Return the verdict on a ``mutant``, and its reason."""
    try:
        how = mutant.finder.find(mutant.edits, runner)
    except Outdated as error:
        return "NO LONGER APPLIES", str(error)
    except InDoubt as error:
        return "IN DOUBT", f"this fails without the mutant too: {error}"
    return (_FOUND, how) if how else ("NOT FOUND", f"nothing fails in {mutant.finder}")


def main() -> bool:
    parser = argparse.ArgumentParser(prog="tests/run.py mutants", description=__doc__)
    parser.add_argument(
        "pattern", nargs="?", default="", help="only those with it in their name, files or tests, such as ^guard"
    )
    pattern = parser.parse_args().pattern
    mutants = {f"{group} {name}": mutant for group, named in _GROUPS.items() for name, mutant in named.items()}
    chosen = {name: mutant for name, mutant in mutants.items() if re.search(pattern, f"{name} {mutant}")}
    if not chosen:
        parser.error(f"no mutant matches {pattern}")
    began, found = time.monotonic(), []

    def judge_all(runner: Runner) -> None:
        for name, mutant in chosen.items():
            verdict, reason = _judge(mutant, runner)
            print(f"{verdict}: {name}\n    {reason}", flush=True)
            if verdict == _FOUND:
                found.append(name)

    Runner(judge_all).run(mutant.finder.path for mutant in chosen.values() if isinstance(mutant.finder, Tests))
    print(f"{len(found)} of {len(chosen)} mutants were found, in {time.monotonic() - began:.0f} s.")
    return len(found) < len(chosen)


if __name__ == "__main__":
    sys.exit(main())
