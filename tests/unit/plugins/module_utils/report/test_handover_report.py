# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The report of a run, from what it left, and on disk."""

from __future__ import annotations

import json
import os
import stat

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.report.handover_report import report_of, summary, write
from ansible_collections.atlasdb.timelock.tests.unit.json_page import find_explained
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.report import runs


def test_a_report_is_the_plan_with_how_it_ended_and_what_the_journal_tells_and_has_a_short_summary(tmp_path):
    given = runs.params(tmp_path, server_version=None)
    report = json.loads(json.dumps(report_of(given, runs.MADE, runs.BY)))
    assert (report["kind"], report["run_id"]) == ("report", runs.RUN_ID)
    assert (report["made"], report["by"]) == (runs.MADE, runs.BY)
    assert (report["playbook"], report["server_version"]) == ("migrate.yml", None)
    service = report["services"]["orders"]
    end = service["end"]
    assert (service["todo"], end["outcome"], end["ts"]) == ("migrate", "migrated", str(runs.TS))
    assert [(one["effect"], one["came"]) for one in end["effects"]][-1] == ("record", "changed")
    assert len(end["steps"]) == 9 and end["numbers"] and end["proofs"]
    assert end["unchecked"] == []
    assert set(end) == find_explained(set(end))
    told = summary(report)
    assert told["run_id"] == runs.RUN_ID and told["by"] == runs.BY and len(json.dumps(told)) < 1000
    assert told["services"]["orders"]["outcome"] == "migrated" and told["services"]["orders"]["ts"] == str(runs.TS)


def test_a_run_without_a_journal_has_a_report(tmp_path):
    end = report_of(runs.params(tmp_path, runs.end(outcome="not begun"), journal=[]), runs.MADE, runs.BY)["services"][
        "orders"
    ]["end"]
    assert (end["outcome"], end["steps"], end["effects"], end["unchecked"]) == ("not begun", [], [], [])


@pytest.mark.parametrize("umask", [0o000, 0o022])
def test_a_file_is_its_owners_alone_whatever_the_umask(tmp_path, umask):
    path = tmp_path / "a" / "reports" / "r1.json"
    before = os.umask(umask)
    try:
        write(str(path), "first")
        write(str(path), "text")
    finally:
        os.umask(before)
    assert [one.read_text() for one in path.parent.iterdir()] == ["text"], "a second report replaces the first"
    assert stat.S_IMODE(os.stat(path).st_mode) == 0o600
    assert stat.S_IMODE(os.stat(path.parent).st_mode) == 0o700


def test_what_cannot_be_written_leaves_nothing_behind(tmp_path, monkeypatch):
    def full(descriptor):
        raise OSError(28, "No space left on device")

    monkeypatch.setattr(os, "fsync", full)
    with pytest.raises(OSError):
        write(str(tmp_path / "r1.json"), "text")
    assert os.listdir(tmp_path) == []
