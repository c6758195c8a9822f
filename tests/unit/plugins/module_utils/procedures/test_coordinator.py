# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""How a step waits for a store that is away, and what it makes of a call that went wrong."""

from __future__ import annotations

from types import SimpleNamespace

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils import announced_waits
from ansible_collections.atlasdb.timelock.plugins.module_utils.operations.kvs_sessions_info import kvs_sessions_info
from ansible_collections.atlasdb.timelock.plugins.module_utils.operations.timelock_fast_forward import (
    timelock_fast_forward,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.operations.timelock_info import timelock_info
from ansible_collections.atlasdb.timelock.plugins.module_utils.operations.timestamp_info import timestamp_info
from ansible_collections.atlasdb.timelock.plugins.module_utils.operations.timestamp_invalidate import (
    timestamp_invalidate,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.operations.timestamp_restore import timestamp_restore
from ansible_collections.atlasdb.timelock.plugins.module_utils.procedures import coordinator, rolling
from ansible_collections.atlasdb.timelock.plugins.module_utils.procedures.coordinator import StepModuleCaller
from ansible_collections.atlasdb.timelock.plugins.module_utils.run.operation import Failed, attempt
from ansible_collections.atlasdb.timelock.tests.unit.answering import Answering
from ansible_collections.atlasdb.timelock.tests.unit.refusing import refused

AWAY = {"failed": True, "code": "kvs-unreachable"}
LOST = {**AWAY, "fate_unknown": True}
REFUSED = {"failed": True, "code": "bound-moved", "fate_unknown": False}


class Clock:
    now = 0.0

    def monotonic(self):
        return self.now

    def sleep(self, seconds):
        self.now += seconds


@pytest.fixture
def clock(monkeypatch):
    monkeypatch.setattr(coordinator, "time", Clock())
    return coordinator.time


def step(clock, answers, patience=60.0, takes=0.0, reconnect_seconds=0.0):
    """A step whose modules give the ``answers`` in turn, the last one for ever, and each ``takes`` some seconds."""
    answers = list(answers)

    def run(_module, _arguments, _step):
        clock.sleep(takes)
        return answers.pop(0) if len(answers) > 1 else answers[0]

    caller = StepModuleCaller(Answering(run), "timestamp_invalidate")
    caller.store_timeout, caller.reconnect_seconds = patience, reconnect_seconds
    return lambda function: attempt(function, {}, caller)


@pytest.mark.parametrize(
    ("answers", "came"),
    [
        ([AWAY, AWAY, {"changed": True}], {"changed": True}),
        ([LOST, {"changed": False}], {"changed": False}),
        ([AWAY, REFUSED, {"changed": True}], REFUSED),
        ([LOST, AWAY, REFUSED], {**REFUSED, "fate_unknown": True}),
        ([LOST, AWAY], LOST),
        ([LOST, {"unreachable": True}], {"unreachable": True, "fate_unknown": True}),
    ],
)
def test_a_store_is_asked_until_it_answers_and_a_lost_answer_stays_unknown_unless_the_effect_is_seen(
    clock, answers, came
):
    assert step(clock, answers)(timestamp_invalidate) == came


@pytest.mark.parametrize(("patience", "takes", "at_most"), [(0, 0, 0), (60, 0, 62), (60, 10, 92)])
def test_a_step_waits_for_its_timeout_once_however_often_it_asks(clock, patience, takes, at_most):
    do = step(clock, [AWAY], patience, takes)
    assert do(timestamp_info) == do(timestamp_invalidate) == AWAY
    assert patience <= clock.now <= at_most


@pytest.mark.parametrize(("answers", "seen"), [([{"proof": "nobody"}, REFUSED], False), ([AWAY, {}, REFUSED], True)])
def test_after_the_store_was_away_a_forgotten_client_has_time_to_connect_again_before_the_sessions_count(
    clock, answers, seen
):
    came = step(clock, answers, reconnect_seconds=15)(kvs_sessions_info)
    assert (came == REFUSED, clock.now > 15) == (seen, seen)


def test_a_step_says_that_it_waits_for_the_store_and_then_for_its_clients_and_for_how_long(
    clock, monkeypatch, snapshot
):
    announced = []
    monkeypatch.setattr(announced_waits, "_LISTENERS", [announced.append])
    step(clock, [AWAY, AWAY, {}], patience=60, takes=10, reconnect_seconds=15)(timestamp_info)
    *waits, end = announced
    assert ([wait.seconds for wait in waits], end) == ([50, 39.5, 15], None)
    assert [wait.subject for wait in waits] == snapshot


@pytest.mark.parametrize(
    ("function", "arguments", "seconds"),
    [
        (kvs_sessions_info, {"wait": 15}, 15),
        (kvs_sessions_info, {"wait": 15, "in_the_way": {"locks": []}}, 15),
        (timelock_info, {"timeout": 20}, 20),
        (timelock_info, {"moved_since": None, "moved_seconds": 300}, 30),
        (timelock_info, {"moved_since": {"leader": "a"}, "moved_seconds": 70}, 100),
        (timelock_info, {"quiet_since": {"leader": "a"}, "quiet_seconds": 70}, 100),
        (timelock_info, {"quiet_since": {"leader": "a"}, "quiet_seconds": 0}, 30),
        (timelock_fast_forward, {"timeout": 20}, 20),
        (timestamp_restore, {"idle_seconds": 70}, 140),
    ],
)
def test_a_step_says_what_its_present_operation_waits_for_and_for_how_long(
    monkeypatch, function, arguments, seconds, snapshot
):
    announced, meanwhile = [], []
    monkeypatch.setattr(announced_waits, "_LISTENERS", [announced.append])
    task = Answering(lambda *_call: meanwhile.extend(announced) or {})
    function(StepModuleCaller(task, function.__name__), **arguments)
    (wait,) = meanwhile
    assert wait.seconds == seconds and wait.subject == snapshot
    assert announced == [wait, None]


def test_a_step_that_polls_the_store_says_for_whom_and_for_how_much_longer(clock, monkeypatch):
    announced = []
    monkeypatch.setattr(announced_waits, "_LISTENERS", [announced.append])
    context = SimpleNamespace(kvs={}, start_timeout=300)
    coordinator.poll_store_until(Answering(lambda *_call: {}), context, lambda _store: clock.now >= 2, "a node")
    assert announced == [("a node", 300), ("a node", 299), None]


@pytest.mark.parametrize("how", ["failed", "unreachable"])
def test_a_call_that_went_wrong_is_no_change_of_the_step(how):
    came = {how: True, "changed": True, "diff": {"before": "active", "after": "invalidated"}}
    caller = StepModuleCaller(Answering(lambda *_call: came), "timestamp_invalidate")
    with pytest.raises(Failed):
        timestamp_invalidate(caller)
    assert (caller.changed, caller.diffs) == (False, [])


@pytest.mark.parametrize(("start_timeout", "bound", "waited"), [(300, 2, 30), (20, 1, 20)])
def test_the_first_timestamp_is_awaited_for_as_long_as_a_start_may_take(clock, start_timeout, bound, waited):
    caller = Answering(lambda *_call: {"bound": 1 + (clock.now >= 30)})
    context = SimpleNamespace(kvs={}, start_timeout=start_timeout)
    store = coordinator.poll_store_until(caller, context, lambda store: store["bound"] != 1, "a node")
    assert (store["bound"], clock.now) == (bound, waited)


@pytest.mark.parametrize("before", ["down", "serving"])
def test_a_rolling_restart_goes_on_without_a_nodes_answer_only_if_the_others_never_gave_one(before, snapshot):
    silent = {"state": "serving", "is_unverified": True}

    def go_on(first, other):
        plan = SimpleNamespace(nodes=["one", "two"], node_states={"one": first, "two": other})
        rolling._require_nodes_answering(SimpleNamespace(plan=plan), {"one": {"node": silent}, "two": {"node": other}})

    go_on({"state": before, "is_unverified": before == "serving"}, silent)
    assert refused(go_on, {"state": before}, {"state": "serving"}).found == snapshot
