# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a bench prints: its section of docs/benchmarks.md, and the budgets, which are not part of the page."""

from __future__ import annotations

import math
import os
import platform
import re
from collections.abc import Iterable, Sequence
from importlib.metadata import version
from pathlib import Path
from typing import NamedTuple


class Budget(NamedTuple):
    """A measured figure, and the most that it should be. ``form`` prints both."""

    what: str
    found: float
    limit: float
    form: str = "{:.2f}"

    @property
    def is_missed(self) -> bool:
        return self.found > self.limit

    def row(self) -> str:
        found, limit = self.form.format(self.found), self.form.format(self.limit)
        return f"| {self.what} | {found} | {limit} | {'**missed**' if self.is_missed else 'met'} |"


def say_missed(missed: Sequence[bool]) -> str:
    if not missed:
        return "No budget was compared."
    return f"**Budgets missed: {sum(missed)} of {len(missed)}.**" if any(missed) else "Every budget is met."


def budgets(*figures: Budget) -> str:
    """A sentence that says how many budgets are missed, and their table."""
    said = say_missed([figure.is_missed for figure in figures])
    return "\n".join([said, "", "| | found | budget | |", "|---|---|---|---|", *map(Budget.row, figures)])


def percentile(values: Iterable[float], share: float) -> float:
    """By nearest rank."""
    ranked = sorted(values)
    return ranked[math.ceil(share * len(ranked)) - 1]


def tell(section: str, judged: str, page: Path | None) -> None:
    """Prints the section and its ``judged`` budgets, and writes the section alone to the page."""
    print(section, judged, sep="\n", flush=True)
    if page:
        write_section(page, section)


def write_section(page: Path, section: str) -> None:
    """Puts the section, which begins with its heading, in the place of the one with that heading."""
    heading = section.partition("\n")[0]
    before, found, rest = page.read_text(encoding="utf-8").partition(f"{heading}\n")
    if not found:
        raise ValueError(f"{page} has no heading {heading!r}")
    _old, next_heading, after = rest.partition("\n## ")
    page.write_text(before + section + next_heading + after, encoding="utf-8")


def machine() -> str:
    """What it ran on."""
    memory = os.sysconf("SC_PAGE_SIZE") * os.sysconf("SC_PHYS_PAGES") / 2**30
    models = re.findall(r"^model name\s*: (.+)$", Path("/proc/cpuinfo").read_text(), re.MULTILINE)
    processor = f"{os.cpu_count()} cores of {models[0] if models else platform.machine()}"
    python = platform.python_version()
    return f"{processor}, {memory:.0f} GiB, Python {python}, ansible-core {version('ansible-core')}"
