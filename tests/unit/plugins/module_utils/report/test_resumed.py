# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The outage of a service that took several runs."""

from __future__ import annotations

import json
from datetime import datetime, timedelta

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.report.outcome import ends_of, left_down
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.report import runs

WAYS = {
    "migrate": {},
    "reverse": {"stop": "quiet_stop", "restart_first": "reverse_start_first",
                "restart_others": "reverse_start_others", "report": "reverse_report"},
    "rename": {"stop": "quiet_stop", "read_back": "rename_read_back", "report": "rename_report"},
}  # fmt: skip
FIRST, *OTHERS = runs.NODES


def run(number, way="migrate", *, up=(), until=None, untouched=()):
    """The plan and the journal of the run that has the epoch ``number``, and begins 100 s after the one before it.

    Its nodes are told to stop at 5 s, and serve at 20 s. It is killed before the step ``until``.
    """
    state = {"resuming": number > 1, "record": {"epoch": number - 1}, "up": {one: one in up for one in runs.NODES}}
    plan = {**runs.plan()["services"]["orders"], "todo": way, **state}
    look, *rest = runs.lines()
    lines = [{**look, "plan": {"services": {"orders": plan}}}]
    lines += [{**look, "effect": "record", "came": "changed", "epoch": number}]
    for line in rest:
        if line["step"] == until:
            break
        if line["step"] != "stop" or line["node"] not in untouched:
            lines.append(line)
    for line in lines:
        time = datetime.fromisoformat(line["time"]) + timedelta(seconds=100 * (number - 1))
        step = WAYS[way].get(line["step"], line["step"])
        line.update(run=f"run-{number}", time=time.isoformat(timespec="milliseconds"), step=step)
    return plan, lines


def end_of(folder, *all_runs):
    for _plan, lines in all_runs:
        (folder / f"{lines[0]['run']}.jsonl").write_text("".join(f"{json.dumps(line)}\n" for line in lines))
    plan, lines = all_runs[-1]
    end = ends_of({"orders": lines}, {"orders": plan}, str(folder))["orders"]
    return {key: end[key] for key in ("outage_seconds", "window_seconds", "down_since") if key in end}


@pytest.mark.parametrize("way", WAYS)
def test_it_lasts_from_the_first_stop_of_the_first_run_to_the_start_in_the_last(tmp_path, way):
    killed = run(1, way, up=runs.NODES, until="restart_first"), run(2, way, until="restart_first")
    assert end_of(tmp_path, *killed) == {"down_since": "2026-11-22T18:05:05.000+00:00"}
    assert end_of(tmp_path, *killed, run(3, way)) == {"outage_seconds": 215.0, "window_seconds": 215.0}


@pytest.mark.parametrize(
    ("way", "killed_before", "resumed", "outage", "window"),
    [
        ("migrate", "restart_others", {"up": [FIRST], "untouched": [FIRST]}, 15.0, 115.0),
        ("rename", "restart_others", {"up": [FIRST]}, 30.0, 115.0),  # it stops the serving node again
        ("migrate", "stop", {"up": runs.NODES}, 15.0, 15.0),
    ],
)
def test_the_time_between_two_runs_is_no_outage_if_a_node_served(tmp_path, way, killed_before, resumed, outage, window):
    both = run(1, way, up=runs.NODES, until=killed_before), run(2, way, **resumed)
    assert end_of(tmp_path, *both) == {"outage_seconds": outage, "window_seconds": window}


def test_no_part_is_given_for_the_whole_where_a_journal_is_elsewhere(tmp_path):
    assert end_of(tmp_path, run(3, "reverse")) == {}
    assert end_of(tmp_path, run(1, "reverse", up=runs.NODES, until="restart_first"), run(3, "reverse")) == {}
    assert left_down(run(3, "reverse", until="restart_first")[1])["orders"]["since"] is None


def test_nor_where_a_node_was_started_or_has_died_between_the_runs(tmp_path):
    assert end_of(tmp_path, run(1, up=runs.NODES, until="restart_first"), run(2, up=OTHERS)) == {}
    assert end_of(tmp_path, run(1, up=runs.NODES, until="restart_others"), run(2)) == {}
