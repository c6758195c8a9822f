# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which actions write into the journal of a run."""

from __future__ import annotations

import importlib
import json
from types import SimpleNamespace

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.operations.timestamp_info import timestamp_info
from ansible_collections.atlasdb.timelock.plugins.module_utils.operations.timestamp_invalidate import (
    timestamp_invalidate,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.procedures.coordinator import StepModuleCaller
from ansible_collections.atlasdb.timelock.plugins.module_utils.run.journal import EFFECTS, LOOKS
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.actions.journalled import Journalled, TaskJournal
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.actions.task_caller import JournalingOperationCaller


@pytest.mark.parametrize("module", sorted({*EFFECTS, *LOOKS}))
def test_the_action_of_an_effect_or_a_check_writes_into_the_journal(module):
    action = importlib.import_module(f"ansible_collections.atlasdb.timelock.plugins.action.{module}").ActionModule
    assert action.run is Journalled.run or action.operation.__name__ == module


@pytest.mark.parametrize(
    ("function", "lines"),
    [(timestamp_invalidate, [("stop", "begun"), ("stop", "changed")]), (timestamp_info, [("stop", "seen")])],
)
def test_an_operation_is_written_alike_whether_its_task_calls_it_or_a_step(tmp_path, function, lines):
    def written(step, through):
        journal = TaskJournal(str(tmp_path / step), {"run": "r1", "service": "orders", "step": step}, "migrate.yml")
        through(JournalingOperationCaller(False, journal, lambda _call: {"changed": True}))
        return [(line["step"], line["came"]) for line in map(json.loads, (tmp_path / step).read_text().splitlines())]

    def as_step(task):
        caller = StepModuleCaller(task, "timestamp_invalidate")
        with caller.attribute_to_step("stop"):
            function(caller)

    assert written("stop", function) == written("read", as_step) == lines


class _Failing:
    def run(self, tmp=None, task_vars=None):
        raise ConnectionError("the connection was lost")


class _Invalidating(Journalled, _Failing):
    ansible_name = "atlasdb.timelock.timestamp_invalidate"

    def __init__(self, folder):
        variables = {
            "timelock_report_dir": str(folder),
            "timelock_run_id": "r1",
            "atlasdb_service_name": "orders",
            "timelock_step": "invalidate",
        }
        self._task = SimpleNamespace(check_mode=False, args={})
        self._templar = SimpleNamespace(template=lambda value: value)
        self.variables = {**variables, "inventory_hostname": "orders-1"}


def test_an_effect_that_ends_in_an_error_is_unknown(tmp_path):
    action = _Invalidating(tmp_path)
    with pytest.raises(ConnectionError):
        action.run(task_vars=action.variables)
    lines = [json.loads(line) for line in (tmp_path / "r1.jsonl").read_text().splitlines()]
    assert [(line["effect"], line["came"]) for line in lines] == [("invalidate", "begun"), ("invalidate", "unknown")]


def test_a_task_of_no_run_and_one_in_check_mode_have_no_journal(tmp_path):
    for checking, without in ((False, "timelock_step"), (False, "timelock_run_id"), (True, None)):
        action = _Invalidating(tmp_path)
        action._task.check_mode = checking
        action.variables.pop(without, None)
        with pytest.raises(ConnectionError):
            action.run(task_vars=action.variables)
    assert list(tmp_path.iterdir()) == []
