# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The few cases of a dear sweep that run by default. FIRST_SEED shifts them, and ALL_CASES=1 gives all."""

from __future__ import annotations

import itertools
import os
from collections.abc import Sequence


def some[Case](cases: Sequence[Case], count: int = 1) -> list[Case]:
    """Return ``count`` of the cases, evenly spread."""
    if os.environ.get("ALL_CASES"):
        return list(cases)
    middles = ((2 * part + 1) * len(cases) // (2 * count) for part in range(count))
    return [cases[(int(os.environ["FIRST_SEED"]) + middle) % len(cases)] for middle in middles]


def each_with_one[Case, Other](cases: Sequence[Case], others: Sequence[Other]) -> list[tuple[Case, Other]]:
    """Return each of the cases with one of the others."""
    if os.environ.get("ALL_CASES"):
        return list(itertools.product(cases, others))
    return list(zip(cases, some(others, len(cases)), strict=True))
