# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The committed digests of the recordings: a line for each history, and a column for each kind."""

from __future__ import annotations

import hashlib
from collections.abc import Mapping
from pathlib import Path

from .recording import KINDS, Lines

FILE = Path(__file__).with_name("digests.txt")

type Digests = Mapping[str, Mapping[str, str]]
"""By history, and then by kind."""


def compute_digests(lines: Lines) -> dict[str, str]:
    return {kind: hashlib.sha256("\n".join(lines[kind]).encode()).hexdigest()[:12] for kind in KINDS}


def read_digests() -> Digests:
    rows = [line.split() for line in FILE.read_text(encoding="utf-8").splitlines() if not line.startswith("#")]
    return {name: dict(zip(KINDS, digests, strict=True)) for *digests, name in rows}


def write_digests(digests: Digests) -> None:
    header = [line for line in FILE.read_text(encoding="utf-8").splitlines() if line.startswith("#")]
    rows = [" ".join([*(digests[name][kind] for kind in KINDS), name]) for name in sorted(digests)]
    FILE.write_text("\n".join([*header, *rows, ""]), encoding="utf-8")


def find_differences(recorded: Digests, present: Digests) -> dict[str, list[str]]:
    """Return the kinds in which each history differs. One that only one side has differs in all."""
    differences = {
        name: [kind for kind in KINDS if recorded.get(name, {}).get(kind) != present.get(name, {}).get(kind)]
        for name in sorted(recorded.keys() | present.keys())
    }
    return {name: kinds for name, kinds in differences.items() if kinds}


def summarize(differences: Mapping[str, list[str]]) -> str:
    lines = [f"{name}: {', '.join(kinds)}" for name, kinds in differences.items()]
    counts = [f"{sum(kind in kinds for kinds in differences.values())} in {kind}" for kind in KINDS]
    return "\n".join([*lines, f"Histories that differ from their recordings: {', '.join(counts)}."])
