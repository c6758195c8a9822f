# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a wait says of itself, and how often."""

from __future__ import annotations

import itertools
import re
import time
from functools import partial

import pytest
import yaml
from ansible_collections.atlasdb.timelock.plugins.module_utils import announced_waits
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.output.waits import (
    Task,
    Wait,
    is_line_due,
    save_announced_wait,
)
from ansible_collections.atlasdb.timelock.tests.unit.sources import ROOT


@pytest.fixture
def announcing(monkeypatch):
    """This process is the worker of orders-1."""
    monkeypatch.setattr(announced_waits, "_LISTENERS", [])
    announced_waits.listen_to_waits(partial(save_announced_wait, "orders-1"))


def _wait_for_sessions(node="orders-1"):
    now = time.monotonic()
    return Wait(Task("kvs_sessions_info"), now, 10.0, {node: now})


def test_a_wait_has_a_line_after_some_seconds_and_then_at_least_every_twenty():
    lines = []
    for seconds in range(300):
        if is_line_due(seconds, lines[-1] if lines else None):
            lines.append(seconds)
    gaps = [later - earlier for earlier, later in itertools.pairwise([*lines, 300])]
    assert 2 < lines[0] <= 10 and max(gaps) < 20 and min(gaps[:-1]) >= 10


def test_the_limit_of_a_node_that_had_to_wait_for_a_fork_counts_from_its_own_beginning():
    wait = Wait(Task("node_online"), 0.0, 300.0, {"orders-1": 0.0, "orders-6": 40.0})
    assert re.search("61 s.* 279 s.* orders-1, orders-6", wait.describe(61.0))


def test_an_announced_wait_replaces_the_words_and_the_limit_of_its_task_until_it_ends(announcing, snapshot):
    wait = _wait_for_sessions()
    announced_waits.announce_wait("the {store}", 120)
    assert re.search(r" 100 s.* the \{store\}$", wait.describe(time.monotonic() + 20))
    announced_waits.announce_end_of_wait()
    assert wait.describe(wait.began + 4) == snapshot


def test_an_announced_wait_holds_for_no_other_node_and_no_later_task(announcing, snapshot):
    of_another = _wait_for_sessions("users-1")
    announced_waits.announce_wait("the store", 120)
    for wait in (of_another, _wait_for_sessions()):
        assert wait.describe(wait.began) == snapshot


@pytest.mark.parametrize(("module", "repeated"), [("ansible.builtin.wait_for", False), ("timelock_info", True)])
def test_a_task_of_timelocks_servers_gives_its_own_limit(module, repeated):
    task = Task(module, repeated=repeated, has_own_limit=True)
    assert task.read_limit({"timelock_server_wait_limit": "90"}.get) == 90


@pytest.mark.parametrize(
    "tasks_file",
    [
        "stop.yml",
        "try_hold.yml",
        "start.yml",
        "configure.yml",
    ],
)
def test_a_task_on_a_node_says_what_this_very_task_waits_for_with_its_own_limit(tasks_file, snapshot):
    role = ROOT / "roles/atlasdb"
    defaults = yaml.safe_load((role / "defaults/main.yml").read_text())
    tasks = [
        Task(key.removeprefix("atlasdb.timelock."), arguments=arguments)
        for task in yaml.safe_load((role / "tasks" / tasks_file).read_text())
        for key, arguments in task.items()
        if key.startswith("atlasdb.timelock.")
    ]
    waits = [Wait(task, 0.0, task.read_limit(defaults.get), {"orders-1": 0.0}) for task in tasks]
    assert {wait.describe(10.0) for wait in waits} == snapshot
