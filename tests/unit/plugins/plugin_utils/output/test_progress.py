# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a run says of where it is."""

from __future__ import annotations

import re
from pathlib import Path

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.procedures.table import TASKS, get_step_title
from ansible_collections.atlasdb.timelock.plugins.module_utils.run.journal import EFFECTS, LOOKS
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.output import progress, waits

PLAN = {"orders": {"nodes": ["orders-1", "orders-2"]}, "users": {"nodes": ["users-1"]}}
ROOT = Path(__file__).parents[5]


class Run:
    """A run whose clock is set by hand."""

    def __init__(self):
        self.now = 0.0
        self.progress = progress.Progress(lambda: self.now)
        self.progress.planned(PLAN)
        self.asked = []

    def task(self, step, module="debug", nodes=(), limit=None, **task):
        lines = self.progress.task(step, step and get_step_title(step), waits.Task(module, **task))

        def ask(variable):
            self.asked.append(variable)
            return limit

        for node in nodes:
            self.progress.begins(node, ask)
        return lines

    def ends(self, second, *nodes, skipped=False):
        self.now = second
        for node in nodes:
            self.progress.ends(node, skipped)

    @property
    def waiting(self):
        return (self.progress.waiting() or (None,))[0]


def test_a_step_is_a_line_with_what_it_took_for_each_service_that_takes_it_and_each_other_host():
    run = Run()
    assert run.task("stop", "node_offline", ["orders-1", "orders-2", "users-1", "tl-1"], 120) == []
    run.ends(1.0, "users-1", skipped=True)
    run.ends(2.0, "tl-1")
    run.ends(3.5, "orders-1", "orders-2")
    assert run.task("stop") == [], "the step goes on"
    assert [(line.split()[0], line.split()[-2]) for line in run.task("read")] == [("tl-1", "2.0"), ("orders", "3.5")]
    assert run.task(None) == [], "nothing was done in the other"


def test_a_wait_says_for_what_for_how_long_and_for_how_long_at_most(snapshot):
    run = Run()
    run.task("stop", "node_offline", ["orders-1", "orders-2"], 120.0)
    run.ends(12.0, "orders-1")
    assert re.search("12 s.* 108 s.* orders-2 ", run.waiting)
    assert run.asked == ["atlasdb_stop_timeout"], "once a task"
    run.now = 200.0
    assert re.search("200 s.* 80 s", run.waiting) and run.waiting == snapshot
    run.ends(201.0, "orders-2")
    assert run.waiting is None


@pytest.mark.parametrize("columns", [60, 90, 130])
def test_in_a_narrow_terminal_a_wait_keeps_its_times_whatever_its_nodes_are_called(columns):
    run = Run()
    run.task("restart_others", "node_online", [f"orders-{number}.example" for number in range(7)], 300.0)
    line, _seconds = run.progress.waiting(columns)
    assert len(line) <= columns and "300 s" in line


def test_a_task_without_words_of_its_own_is_named_once_it_takes_long():
    run = Run()
    run.task("stop", "command", ["orders-1", "orders-2"], name="Drain {it}")
    run.ends(4.9, "orders-1")
    assert run.waiting is None
    run.now = 12.0
    assert "Drain {it}" in run.waiting and "orders-2" in run.waiting
    assert run.asked == []


@pytest.mark.parametrize(
    ("module", "limit", "task", "at_most"),
    [
        ("handover_step", 30.0, {"arguments": {"step": "watch"}}, ["30"]),
        ("handover_step", 30.0, {"arguments": {"step": "invalidate"}}, []),
        ("timelock_info", 30.0, {}, ["30"]),
        ("timelock_info", None, {}, []),
        ("timelock_info", 30.0, {"repeated": True}, []),
        ("fleet_plan", 30.0, {}, []),
        ("kvs_sockets_info", 0.0, {}, []),
    ],
)
def test_a_wait_names_a_limit_only_if_it_has_one(module, limit, task, at_most):
    run = Run()
    run.task(None, module, ["orders-1"], limit, **task)
    assert re.findall(r"(\d+) s\b", run.waiting)[1:] == at_most


@pytest.mark.parametrize("module", sorted({*EFFECTS, *LOOKS}))
def test_whatever_a_run_may_wait_for_has_words(module):
    assert waits.WAITS[module][0]


def waits_of(step):
    return waits.Task("handover_step", arguments={"step": step}).waits()


def test_every_step_that_is_one_task_has_words_too():
    assert all(waits_of(step)[0] for step in TASKS)
    assert waits_of("invalidate") == waits.WAITS["timestamp_invalidate"]
    assert waits_of("decide") == waits_of("put_back") == waits.WAITS["timestamp_info"]


def test_the_limits_are_variables_of_the_roles():
    defaults = "".join((ROOT / f"roles/{role}/defaults/main.yml").read_text() for role in ("atlasdb", "timelock"))
    files = [*(ROOT / "roles/timelock/tasks").rglob("*.yml"), ROOT / "roles/timelock/vars/main.yml"]
    given = "".join(file.read_text() for file in files)
    all_waits = (*waits.WAITS.values(), *map(waits_of, TASKS))
    variables = {limit.split(".")[0] for _words, limits in all_waits for limit in limits if isinstance(limit, str)}
    assert "timelock_steady_seconds" in variables
    for variable in variables:
        assert f"\n{variable}: " in defaults + given or f"\n    {variable}: " in given
