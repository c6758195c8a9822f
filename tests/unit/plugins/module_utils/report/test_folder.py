# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Files of other programs among the reports, and files past their limits."""

from __future__ import annotations

import json
import os

import pytest
from ansible_collections.atlasdb.timelock.plugins.filter.calls import call_refusal
from ansible_collections.atlasdb.timelock.plugins.module_utils import sizes
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.document import FORMAT
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.workflow import read_plan_file
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.plugins.module_utils.report.handover_report import earlier_reports
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.output import run_reports
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.report import runs
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.report.test_killed_run import killed_in

FOREIGN = {
    "events": b'{"level": "info", "message": "up"}\n',
    "alike": b'{"time": "noon", "run": 4, "service": "orders", "step": 1, "came": "late", "plan": 3, "kind": "report"}',
    "values": b"1\n[2]\nnull\n",
    "binary": bytes(range(256)),
    "deep": b"[" * 100_000,
    "empty": b"",
}


def grow(path, limit):
    """Past the limit, without using the disk."""
    path.touch()
    os.truncate(path, limit.max_bytes + 1)
    return str(path)


def litter(folder):
    for ending in ("jsonl", "json", "lock", "html"):
        for number, content in enumerate([*FOREIGN.values()] * 4):
            (folder / f"z{ending}{number}.{ending}").write_bytes(content)
        (folder / f"folder-{ending}.{ending}").mkdir()
        os.mkfifo(folder / f"pipe-{ending}.{ending}")
        (folder / f"link-{ending}.{ending}").symlink_to("nowhere")
        grow(folder / f"log-{ending}.{ending}", sizes.JOURNAL_LIMIT)


def look(folder):
    return {path.name: (path.lstat().st_ino, path.lstat().st_mtime_ns) for path in folder.iterdir()}


def test_foreign_files_and_lines_are_left_alone_and_hide_neither_a_journal_nor_a_report(tmp_path):
    litter(tmp_path)
    killed_in(tmp_path, "invalidate")
    with (tmp_path / f"{runs.RUN_ID}.jsonl").open("ab") as file:
        file.write(FOREIGN["events"] + FOREIGN["values"] + FOREIGN["binary"] + FOREIGN["deep"])
    (tmp_path / "copy.jsonl").write_bytes((tmp_path / f"{runs.RUN_ID}.jsonl").read_bytes())
    (tmp_path / "plan.json").write_text(json.dumps({"format": FORMAT, "kind": "plan"}))
    before = look(tmp_path)
    assert run_reports.write_killed_runs_reports(str(tmp_path)) == [str(tmp_path / f"{runs.RUN_ID}.html")]
    assert run_reports.write_killed_runs_reports(str(tmp_path)) == []
    assert [report["run_id"] for report in earlier_reports(str(tmp_path))] == [runs.RUN_ID]
    assert before.items() <= look(tmp_path).items() and len(look(tmp_path)) == len(before) + 2


def test_a_journal_past_its_limit_is_named_and_not_read(tmp_path, monkeypatch):
    killed_in(tmp_path, "invalidate")
    path, warnings = grow(tmp_path / f"{runs.RUN_ID}.jsonl", sizes.JOURNAL_LIMIT), []
    monkeypatch.setattr(run_reports.Display(), "warning", warnings.append)
    assert run_reports.write_killed_runs_reports(str(tmp_path)) == []
    assert path in warnings[0] and "256 MiB" in warnings[0]


def test_a_report_past_its_limit_is_not_read(tmp_path, monkeypatch):
    (tmp_path / "a.json").write_text(json.dumps({"format": FORMAT, "kind": "report"}).ljust(2 << 20))
    assert len(earlier_reports(str(tmp_path))) == 1
    monkeypatch.setattr(sizes, "REPORT_LIMIT", sizes.FileSizeLimit("a report", 1))
    assert earlier_reports(str(tmp_path)) == []


def test_a_plan_file_past_its_limit_is_refused_unread(tmp_path):
    path = grow(tmp_path / "plan.json", sizes.PLAN_LIMIT)
    refusal = call_refusal(path, {"inventory_hostname": "localhost"}, ["all"])
    assert refusal.startswith("plan-stale: ") and path in refusal and "64 MiB" in refusal
    with pytest.raises(Refusal, match="plan-stale: .* 64 MiB"):
        read_plan_file(path)
