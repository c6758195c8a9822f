# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The simulator's random search, with fixed seeds. `make histories` shortens the history of a seed that fails."""

from __future__ import annotations

import pytest

from histories.backups import BackupDraw
from histories.controller import simulating
from histories.search import Draw

LONG = pytest.mark.long("draws")


@pytest.mark.parametrize(
    ("planner", "seeds"),
    [
        ("honest", range(4)),
        ("hostile", range(10)),
        ("backups", range(3)),
        pytest.param("honest", range(500), marks=LONG),
        pytest.param("hostile", range(500), marks=LONG),
        pytest.param("backups", range(50), marks=LONG),
    ],
    ids=str,
)
def test_no_drawn_history_goes_wrong(planner, seeds):
    draw, migrated = BackupDraw if planner == "backups" else Draw, {}
    with simulating():
        findings = {seed: draw(seed, migrated, planner == "hostile").judge() for seed in seeds}
    assert {seed: finding.story for seed, finding in findings.items() if finding} == {}
