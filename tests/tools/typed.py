# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""mypy: all that it finds in source files that are newer than release 0.1.0, and wrong keys in the older plugins."""

from __future__ import annotations

import re
import subprocess
import sys
from collections.abc import Sequence
from pathlib import Path

from run import BUILD, COLLECTIONS, ROOT
from tools.checkout import added_since, files

COLLECTION = COLLECTIONS / "ansible_collections/atlasdb/timelock"
RELEASED = "3d1c49399c7cea871742e4240b575c58585ed703"
"""The commit of release 0.1.0."""

TESTS = ("tests/integration/", "tests/real/", "tests/unit/")
ERROR = re.compile(r"(?P<file>[^:]+)[:\d]*: error: .*?(?:  \[(?P<code>[a-z-]+)\])?$")
OF_KEYS = ("typeddict-item", "typeddict-unknown-key")
OF_A_PLAN = re.compile(r'"ServicePlan"( of "[^"]*")? has no attribute|Unexpected keyword argument .* "ServicePlan"')
"""A service's plan is a named tuple, whose keys are attributes."""


def main() -> None:
    try:
        added = set(added_since(RELEASED))
    except LookupError as why:
        print(f"mypy: skipped: {why}, so which files are new is not known")
        return
    sources = [name for name in files() if name.endswith(".py") and not name.startswith(TESTS)]
    # In the checkout by the collection's name, modules have the names that they import each other by.
    new = [(ROOT if name.startswith("tests/") else COLLECTION) / name for name in sources if name in added]
    old = [COLLECTION / name for name in sources if name not in added and name.startswith("plugins/")]
    if found := findings(new, old):
        sys.exit("\n".join(line.removeprefix(f"{COLLECTION.relative_to(ROOT)}/") for line in found))


def findings(new: Sequence[Path], old: Sequence[Path], cache: Path = BUILD / "mypy") -> list[str]:
    """mypy's errors. Of the `old` files, which have no types or wrong ones, only those about a record's keys."""
    command = ["mypy", "--cache-dir", str(cache), "--no-error-summary", *map(str, [*new, *old])]
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    # With 1 it has read all files, and found something.
    if done.returncode not in (0, 1) or done.stderr:
        sys.exit(f"mypy has not read all files: {done.stdout}{done.stderr}")
    lenient = set(old)
    errors = [found for found in map(ERROR.match, done.stdout.splitlines()) if found]
    return [
        found[0]
        for found in errors
        if ROOT / found["file"] not in lenient or found["code"] in OF_KEYS or OF_A_PLAN.search(found[0])
    ]


if __name__ == "__main__":
    main()
