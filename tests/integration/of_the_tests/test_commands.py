# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which command runs which test."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

from tools.checks.parts import PARTS

FOLDER = Path(__file__).parents[1]


def _collect(*options: str) -> list[str]:
    settings = {key: value for key, value in os.environ.items() if not key.startswith("PYTEST_")}
    command = [sys.executable, "-m", "pytest", "--collect-only", "-q", "--strict-markers", str(FOLDER), *options]
    done = subprocess.run(command, env=settings, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout.splitlines()


def test_every_test_is_run_by_ci_or_by_one_part_of_the_long_command_and_no_part_is_empty():
    said = [_collect(), *(_collect(f"--long={part}") for part in PARTS)]
    run = [line for lines in said for line in lines if "::" in line]
    # Its last line is "12/345 tests collected (333 deselected)".
    written = int(said[0][-1].split()[0].partition("/")[2])
    assert len(run) == len(set(run)) == written
