# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The GitHub workflow and the pre-commit hooks agree with the rest of the project."""

from __future__ import annotations

import importlib
import re
from pathlib import Path

import yaml

ROOT = Path(__file__).parents[2]


def test_the_workflow_runs_the_test_command_of_the_readme_on_the_whole_history():
    job = yaml.safe_load((ROOT / ".github/workflows/test.yml").read_text())["jobs"]["test"]
    assert re.search(rf"^ *make {job['with']['arguments']}( +#.*)?$", (ROOT / "README.md").read_text(), re.MULTILINE)
    (called,) = yaml.safe_load((ROOT / job["uses"]).read_text())["jobs"].values()
    assert called["steps"][0]["with"]["fetch-depth"] == 0


def test_each_hook_runs_the_lint_check_of_its_name(monkeypatch):
    monkeypatch.syspath_prepend(ROOT / "tests/tools")
    (repository,) = yaml.safe_load((ROOT / ".pre-commit-config.yaml").read_text())["repos"]
    linters = [[check.name] for lane in importlib.import_module("checks.__main__").chosen(["lint"]) for check in lane]
    for hook in repository["hooks"]:
        assert hook["args"] == [hook["id"]] and hook["args"] in linters
