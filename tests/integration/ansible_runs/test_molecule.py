# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Molecule's scenarios, called as a contributor calls them."""

from __future__ import annotations

import os
import subprocess

import pytest

from run import ROOT

NAMES = sorted(path.parent.name for path in ROOT.glob("extensions/molecule/*/molecule.yml"))
SCENARIOS = [pytest.param(name, marks=() if name == "default" else pytest.mark.long("faults")) for name in NAMES]


@pytest.mark.parametrize("scenario", SCENARIOS)
def test_the_scenario_passes(scenario):
    of_the_tests = ("ANSIBLE_C", "LAB_CHECKOUT", "PYTHONPATH")
    settings = {name: value for name, value in os.environ.items() if not name.startswith(of_the_tests)}
    settings["NO_COLOR"] = "1"
    command = ["molecule", "test", "--scenario-name", scenario]
    done = subprocess.run(command, cwd=ROOT, env=settings, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout[-5000:] + done.stderr[-5000:]
