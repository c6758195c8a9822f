# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keeps how long each test took when its check last ran here, and prints the dearest files.

tests/durations.json has, for each check and file, the seconds of the file and of each of its tests that took at least
one. They are by the clock, beside other tests, and include the fixtures that a test was the first to need.
"""

from __future__ import annotations

import json
from collections import defaultdict
from pathlib import Path
from typing import TypedDict

KEPT = Path(__file__).resolve().parents[2] / "durations.json"
MEASURED = KEPT.parents[1] / ".build/durations"
SHOWN_FILES = 20


class FileDurations(TypedDict):
    seconds: int
    tests: dict[str, int]


def read_kept() -> dict[str, dict[str, FileDurations]]:
    kept: dict[str, dict[str, FileDurations]] = json.loads(KEPT.read_text(encoding="utf-8"))
    return kept


def read_by_file(check: str) -> dict[str, int]:
    """Return the seconds of each file in that check, by its path below tests/."""
    return {file: its["seconds"] for file, its in read_kept().get(check, {}).items()}


def group_by_file(measured: dict[str, float]) -> dict[str, FileDurations]:
    files: dict[str, dict[str, float]] = defaultdict(dict)
    for node_id, seconds in measured.items():
        file, _, test = node_id.partition("::")
        files[file][test] = seconds
    return {
        file: {"seconds": round(sum(tests.values())), "tests": {name: round(s) for name, s in tests.items() if s >= 1}}
        for file, tests in files.items()
    }


def main() -> None:
    kept = read_kept()
    for path in MEASURED.glob("*.json"):
        kept[path.stem] = group_by_file(json.loads(path.read_text(encoding="utf-8")))
    KEPT.write_text(json.dumps(kept, indent=1, sort_keys=True) + "\n", encoding="utf-8")
    rows = [(its["seconds"], check, file) for check, files in kept.items() for file, its in files.items()]
    for seconds, check, file in sorted(rows, reverse=True)[:SHOWN_FILES]:
        print(f"{seconds:5} s  {check:16} {file}")


if __name__ == "__main__":
    main()
