# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The report of a run that was killed: all of it from the journal, by whoever comes next."""

from __future__ import annotations

import json
import os
from datetime import UTC, datetime
from pathlib import Path

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.run.holder import holder_of
from ansible_collections.atlasdb.timelock.plugins.module_utils.run.journal import with_plan
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.output.run_reports import write_killed_runs_reports
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.report import runs

SETTINGS = {"playbook": "migrate.yml", "server_version": "0.905.0", "validate_certs": True}
GONE = {**holder_of(runs.RUN_ID, os.getpid()), "start": "1"}


def killed_in(folder, step, holder=GONE, plan=True):
    """The journal of a run that ended at the first effect of ``step``."""
    look, *rest = runs.lines()
    first = with_plan(look, {**runs.plan(), "table": ["SERVICE"]}, SETTINGS) if plan else look
    reached = next(n for n, line in enumerate(rest) if line["step"] == step) + 1
    now = datetime.now(UTC).isoformat(timespec="milliseconds")
    lines = [first, {**first, "look": "sessions", "holder": holder}, *rest[:reached]]
    lines[-1] = {**lines[-1], "time": now}
    (folder / f"{runs.RUN_ID}.jsonl").write_text("".join(f"{json.dumps(line)}\n" for line in lines))
    return now


@pytest.mark.parametrize(
    ("step", "down"), [("prepare", []), ("invalidate", runs.NODES), ("restart_others", runs.NODES[1:])]
)
def test_it_says_in_which_step_the_run_ended_and_which_nodes_are_down(tmp_path, step, down):
    ended = killed_in(tmp_path, step)
    (page,) = map(Path, write_killed_runs_reports(str(tmp_path)))
    report = json.loads((tmp_path / f"{runs.RUN_ID}.json").read_text())
    end = report["services"]["orders"]["end"]
    assert (end["outcome"], end["failure"]["step"]) == ("failed", step)
    assert [node for node in runs.NODES if node in end["left"]] == down
    assert (report["ended"], report["by"]["user"], report["playbook"]) == (ended, "alice@ops-1", "migrate.yml")
    commands = [end["command"], end["other_command"]["command"]]
    playbooks = [command.partition("ansible-playbook ")[2].split()[0] for command in commands]
    assert playbooks == ["atlasdb.timelock.resume", "atlasdb.timelock.abort"]
    assert all(said in page.read_text(encoding="utf-8") for said in (end["left"], *commands))
    assert "cause is fixed" not in page.read_text(encoding="utf-8")
    assert write_killed_runs_reports(str(tmp_path)) == []


def test_nothing_is_written_of_a_run_that_lives_or_whose_journal_has_no_plan(tmp_path):
    killed_in(tmp_path, "invalidate", holder=holder_of(runs.RUN_ID, os.getpid()))
    assert write_killed_runs_reports(str(tmp_path)) == []
    (journal,) = tmp_path.iterdir()
    last = json.loads(journal.read_text().splitlines()[-1])
    with journal.open("a") as file:
        file.write(json.dumps({**last, "holder": GONE}) + "\n")
    assert write_killed_runs_reports(str(tmp_path)) == [], "another service of it has a process that lives"
    killed_in(tmp_path, "invalidate", plan=False)
    assert write_killed_runs_reports(str(tmp_path)) == []
    assert write_killed_runs_reports(str(tmp_path / "nowhere")) == []
