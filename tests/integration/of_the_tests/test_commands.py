# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which command runs which test."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from pathlib import Path

import yaml

from tools.checks.parts import PARTS

FOLDER = Path(__file__).parents[1]

CHOOSE = """
import json, pathlib, sys, pytest

class EachCommand:
    @pytest.hookimpl(wrapper=True)
    def pytest_collection_modifyitems(self, config, items):
        conftest = config.pluginmanager.get_plugin(f"{folder}/conftest.py")
        chosen = {"written": list(items)}
        for config.option.long in (*parts, None):
            own = chosen[config.option.long or "ci"] = list(items)
            conftest.pytest_collection_modifyitems(config, own)
        pathlib.Path(answer).write_text(json.dumps({key: [one.nodeid for one in own] for key, own in chosen.items()}))
        return (yield)

answer, folder, *parts = sys.argv[1:]
sys.exit(pytest.main(["--collect-only", "-qq", "--strict-markers", folder], [EachCommand()]))
"""
"""Collects once, which takes seconds, and has the tests chosen for each value of --long."""


def test_every_test_is_run_by_ci_or_by_one_part_of_the_long_command_and_no_part_is_empty(tmp_path):
    settings = {key: value for key, value in os.environ.items() if not key.startswith("PYTEST_")}
    command = [sys.executable, "-c", CHOOSE, tmp_path / "chosen.json", FOLDER, *PARTS]
    done = subprocess.run(command, env=settings, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr

    chosen = json.loads((tmp_path / "chosen.json").read_text())
    written = chosen.pop("written")
    run = [test for tests in chosen.values() for test in tests]
    assert len(run) == len(set(run)) == len(written)
    assert [command for command in ("ci", *PARTS) if not chosen[command]] == []


def test_the_github_workflows_run_every_check_of_ci_and_every_long_part(monkeypatch):
    monkeypatch.syspath_prepend(FOLDER.parent / "tools")
    from checks.__main__ import LANES, chosen

    def read_matrix(workflow, job):
        jobs = yaml.safe_load((FOLDER.parents[1] / ".github/workflows" / workflow).read_text())["jobs"]
        (values,) = jobs[job]["strategy"]["matrix"].values()
        return " ".join(values).split()

    targets = ["test", *read_matrix("test.yml", "rest"), *(f"long-{part}" for part in read_matrix("long.yml", "part"))]

    run = {check.name for lane in chosen(targets) for check in lane}
    assert {check.name for lane in LANES for check in lane} - run == {"real"}
