# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The lock by which one run at a time works on a cluster's servers."""

from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.operations.timelock_server_lock import (
    ARGUMENT_SPEC,
    timelock_server_lock,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.operations.timelock_server_plan import (
    timelock_server_plan,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.run.holder import holder_of
from ansible_collections.atlasdb.timelock.plugins.module_utils.run.operation import Caller, attempt
from ansible_collections.atlasdb.timelock.plugins.module_utils.server import lock
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.lock import OperatorLocked

ALICE = {"user": "alice", "host": "ops-1", "pid": 7, "since": "2026-11-22T17:03:55Z"}


def asked(root, state, run_id, check_mode=False, **options):
    params = {**dict.fromkeys(ARGUMENT_SPEC), "root": str(root), "state": state, "run_id": run_id, **options}
    return attempt(timelock_server_lock, params, Caller(check_mode))


def test_of_many_runs_that_begin_together_one_gets_the_cluster(tmp_path):
    with ThreadPoolExecutor(8) as runs:
        found = list(runs.map(lambda number: asked(tmp_path / "root", "taken", f"run-{number}"), range(8)))
    assert sorted(result.get("code", "") for result in found) == ["", *["operator-locked"] * 7]


def test_another_run_is_told_who_works_on_the_cluster_since_when_and_how_to_go_on(tmp_path):
    assert asked(tmp_path, "taken", "first", holder=ALICE) == {"changed": True}
    assert asked(tmp_path, "taken", "first", holder=ALICE) == {"changed": False}
    refused = asked(tmp_path, "taken", "second")
    assert all(str(value) in refused["found"] for value in ("first", *ALICE.values()))
    assert "'A dead run left its lock' in the manual" in refused["do"] and refused["holder"]["run_id"] == "first"


def test_a_run_that_lost_the_cluster_to_another_stops_nobody_and_releases_nothing(tmp_path):
    asked(tmp_path, "taken", "first")
    assert asked(tmp_path, "held", "first") == {"changed": False}
    assert asked(tmp_path, "taken", "second", take_over="first") == {"changed": True}
    assert asked(tmp_path, "held", "first")["code"] == "operator-lock-lost"
    assert asked(tmp_path, "released", "first") == {"changed": False}
    assert asked(tmp_path, "held", "second") == {"changed": False}


def test_what_a_run_saw_before_another_one_worked_counts_no_more(tmp_path):
    before = lock.read_lock(str(tmp_path)).epoch
    asked(tmp_path, "taken", "first", planned_epoch=before)
    assert asked(tmp_path, "released", "first") == {"changed": True}
    assert asked(tmp_path, "taken", "second", planned_epoch=before)["code"] == "plan-stale"
    assert asked(tmp_path, "taken", "second", planned_epoch=before + 1) == {"changed": True}


def test_check_mode_takes_nothing(tmp_path):
    assert asked(tmp_path / "root", "taken", "first", check_mode=True) == {"changed": True}
    assert not (tmp_path / "root").exists()


@pytest.mark.parametrize("text", ["", "[]", "{}", "\x00"])
def test_a_lock_that_cannot_be_read_is_nobody_s(tmp_path, text):
    (tmp_path / lock.LOCK_FILE_NAME).write_text(text)
    assert lock.LOCK_FILE_NAME in asked(tmp_path, "taken", "first")["msg"]


def test_the_plan_names_the_run_that_works_on_the_cluster_unless_its_process_is_gone():
    """Whatever else it sees there: it may be half done."""
    alive = holder_of("first", 1)

    def plan(holder):
        nodes = [{"name": "tl-1", "lock": {"epoch": 3, "holder": holder}}]
        return timelock_server_plan.__wrapped__(Caller(check_mode=True), nodes=nodes, take_over=None)

    with pytest.raises(OperatorLocked, match=" first "):
        plan(alive)
    with pytest.raises(KeyError):  # it goes on to what is missing here
        plan({**alive, "start": "0"})
