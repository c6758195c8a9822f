# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The action that shows the tables, under the settings and callbacks that teams have."""

from __future__ import annotations

import json
import os
from pathlib import Path

import pytest
import yaml

from lab import playbooks
from support.fleets.fleet import Run
from support.machine.awx_here import collections_path

LINES = ['orders  "embedded", migrate', "", "users   \x1b[2J"]
SHOWN = 'orders  "embedded", migrate\n\nusers   \\x1b[2J\n'


@pytest.fixture
def say(tmp_path):
    def output(*arguments: str, **settings: str) -> str:
        play = {"hosts": "all", "gather_facts": False, "tasks": [{"atlasdb.timelock.say": {"lines": LINES}}]}
        (tmp_path / "say.yml").write_text(yaml.safe_dump([play]))
        command = playbooks.command(Path("node.invalid,"), str(tmp_path / "say.yml"), *arguments)
        run = Run(tmp_path / "run", command, (), settings).wait()
        assert run.ok, run.tail
        return run.output

    return output


def test_the_lines_are_on_the_screen_and_in_the_log_when_good_results_are_hidden(say, tmp_path):
    log = tmp_path / "log"
    assert SHOWN in say("--check", ANSIBLE_DISPLAY_OK_HOSTS="false", ANSIBLE_LOG_PATH=str(log))
    assert SHOWN in log.read_text()


def test_a_verbose_run_shows_the_lines_once(say):
    output = say("-v", ANSIBLE_STDOUT_CALLBACK="ansible.builtin.default")
    assert SHOWN in output
    assert output.count("orders") == 1


def test_the_progress_callback_shows_the_lines_once(say):
    output = say(ANSIBLE_STDOUT_CALLBACK="atlasdb.timelock.progress")
    assert f" s     {LINES[0]}\n" in output
    assert output.count("orders") == 1


def test_the_json_callback_prints_one_document_that_has_the_lines(say):
    with_posix = f"{os.environ['ANSIBLE_COLLECTIONS_PATH']}:{collections_path()}"
    quiet = {"ANSIBLE_DEPRECATION_WARNINGS": "0", "ANSIBLE_COLLECTIONS_PATH": with_posix}  # of that callback's own code
    document = json.loads(say(ANSIBLE_STDOUT_CALLBACK="ansible.posix.json", **quiet))
    assert document["plays"][0]["tasks"][0]["hosts"]["node.invalid"]["msg"] == LINES
