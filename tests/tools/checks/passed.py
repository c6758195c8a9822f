# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What checks have read when they passed here, so that nobody waits for one that would read the same again.

CI remembers nothing, and so runs everything.
"""

from __future__ import annotations

import hashlib
import json
import os
import sys
from collections.abc import Iterable
from pathlib import Path

import checkout

FOLDER = checkout.BUILD / "passed"

TOOLS = "tools"
"""Not a file: the environment, which is named by the versions that are in it."""


def look(places: Iterable[str]) -> dict[str, str]:
    """A digest of each file whose path begins like one of the places, by its path; and the tools."""
    beginnings = tuple(places)
    names = [name for name in checkout.files() if name.startswith(beginnings)]
    digests = {name: hashlib.sha256((checkout.ROOT / name).read_bytes()).hexdigest() for name in names}
    return {TOOLS: Path(sys.prefix).name, **digests}


def in_ci() -> bool:
    return os.environ.get("CI") == "true"


def recall(name: str) -> dict[str, str]:
    """What it had looked like when ``name`` passed here; nothing where it never has, and in CI."""
    kept = FOLDER / f"{name}.json"
    return json.loads(kept.read_text()) if kept.exists() and not in_ci() else {}


def keep(name: str, looked: dict[str, str]) -> None:
    FOLDER.mkdir(parents=True, exist_ok=True)
    partial = FOLDER / f"{name}.{os.getpid()}"
    partial.write_text(json.dumps(looked))
    partial.replace(FOLDER / f"{name}.json")


def changed(before: dict[str, str], now: dict[str, str]) -> list[str]:
    """The files that are new or otherwise; none where that does not say all, since one is gone or the tools differ."""
    if before.keys() - now.keys() or before.get(TOOLS) != now[TOOLS]:
        return []
    return [name for name, digest in now.items() if before.get(name) != digest]
