# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a step of a service's coordinator does, by the modules that it consists of."""

from __future__ import annotations

from ansible_collections.atlasdb.timelock.plugins.module_utils.operations.timestamp_restore import timestamp_restore
from ansible_collections.atlasdb.timelock.plugins.module_utils.procedures.handover_step import (
    STEP_ALIASES,
    handover_step,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.procedures.table import TASKS, StepTask
from ansible_collections.atlasdb.timelock.plugins.module_utils.run.journal import EFFECTS
from ansible_collections.atlasdb.timelock.tests.unit.answering import Answering
from ansible_collections.atlasdb.timelock.tests.unit.judged import SERVER

PLAN = {
    "nodes": ["orders-1"], "nodes_to_stop": ["orders-1"], "todo": "migrate", "repairing": None, "own_begun": False,
}  # fmt: skip
KNOWN = {
    "service": "orders", "run_id": "r1", "epoch": 1, "namespace": "orders", "plan": PLAN, "kvs": {},
    "timelock": {"servers": []}, "ignore_sessions": [], "other_clients": [], "session_wait": 0, "all_are_down": True,
    "all_were_seen": True, "accept_unproven": None, "max_proof_age": 300.0, "window_limit": 0, "down_since": 0,
    "nodes": ["orders-1"], "direction": "migrate", "playbook": "migrate.yml", "left_namespace": "orders", "margin": "1",
    "may_miss_clients": False, "quiet_wait": 0,
}  # fmt: skip
STORE = {"identity": SERVER, "state": "active", "bound": 10, "corroboration": [], "record": {"identity": SERVER}}
READ = {"ts": "10", "ts_above": "11", "store": STORE, "proofs": [{"kind": "hold"}]}
SESSIONS_OPEN = {"failed": True, "code": "kvs-session-open", "msg": "kvs-session-open: somebody"}
ANSWERS = {
    "kvs_sessions_info": {"sessions": [], "proof": {"kind": "sessions"}, "taken": None, "gaps": []},
    "timestamp_info": STORE,
    "handover_record": {"changed": True, "epoch": 1},
    "timelock_fast_forward": {"changed": True, "fresh_timestamp": 12, "timelock_proof": {"kind": "timelock"}},
    "timestamp_invalidate": {"changed": True, "accepted_unproven": None, "diff": {"before": 1, "after": 2}},
    "timelock_info": {"fresh_timestamp": 13, "leader": "one", "moved": True},
}


def take(step, given, **answers):
    """Takes a step with these answers of its modules; returns the result, and what was asked, in which step."""
    asked = []

    def run(module, _arguments, part_of):
        asked.append((module, part_of or step))
        return {**ANSWERS, **answers}[module]

    return handover_step(given, Answering(run)), asked


def given(step, **more):
    return {"step": step, "known": KNOWN, "stopped": [{"proofs": [{"kind": "hold"}]}], "read": READ, **more}


def test_ts_is_read_once_nobody_uses_the_store_which_belongs_to_the_stop():
    result, asked = take("read", given("read", lock={"document": {"sides": {"bound": "10"}}}))
    assert asked == [("kvs_sessions_info", "stop"), ("timestamp_info", "read"), ("handover_record", "read")]
    assert (result["ts"], result["changed"]) == ("10", True)
    assert [proof["kind"] for proof in result["proofs"]] == ["hold", "sessions"]


def test_a_refusal_ends_a_step_and_is_told_with_the_step_that_it_belongs_to_and_what_was_read_before():
    result, asked = take("read", given("read"), kvs_sessions_info=SESSIONS_OPEN)
    assert asked[-1][0] == "kvs_sessions_info"
    assert (result["failed"], result["code"], result["step"]) == (True, "kvs-session-open", "stop")
    result, _asked = take("read", given("read"), handover_record={"failed": True, "msg": "no answer"})
    assert result["failed"] and result["store"] == STORE


def test_the_store_is_invalidated_right_after_a_look_at_who_else_uses_it():
    forwarded = {"fresh_timestamp": 12, "timelock_proof": {}}
    result, asked = take("invalidate", given("invalidate", forwarded=forwarded))
    assert [module for module, _step in asked[-2:]] == ["kvs_sessions_info", "timestamp_invalidate"]
    assert result["diff"] == [{"before": 1, "after": 2}]
    _result, asked = take("invalidate", given("invalidate", forwarded=forwarded), kvs_sessions_info=SESSIONS_OPEN)
    assert "timestamp_invalidate" not in dict(asked)


def test_an_option_of_an_earlier_release_overrides_the_result_that_the_role_has_registered():
    asked = []

    def run(module, arguments, _step):
        asked.append(arguments["timestamp"])
        return ANSWERS[module]

    for options in ({}, {"read": {**READ, "ts": "11"}}):
        handover_step({"step": "fast_forward", **options}, Answering(run), {"context": KNOWN, "bound": READ})
    assert asked == ["10", "11"]


def test_a_step_is_still_taken_by_its_former_name():
    assert set(STEP_ALIASES.values()) <= set(TASKS)
    assert take("put_back", given("put_back"))[0]["way"] == "untouched"


def test_the_effect_that_a_step_names_is_one():
    assert {step.effect for step in TASKS.values()} - {None} <= set(EFFECTS)


def test_a_step_can_have_no_effect_that_it_does_not_name(monkeypatch, snapshot):
    monkeypatch.setitem(TASKS, "read", StepTask(lambda caller, _given: timestamp_restore(caller)))
    result, asked = take("read", given("read"))
    assert (result["failed"], asked) == (True, []) and result["msg"] == snapshot


def test_options_that_cannot_be_read_fail_the_step_with_an_unknown_outcome():
    result, asked = take("read", given("read", known={**KNOWN, "max_proof_age": "soon"}))
    assert (result["failed"], "code" in result, asked) == (True, False, []) and "soon" in result["msg"]


def test_an_exception_of_a_driver_fails_the_step_and_keeps_what_it_has_read():
    def run(module, _arguments, _step):
        return ANSWERS[module] if module != "handover_record" else 1 // 0

    result = handover_step(given("read"), Answering(run))
    assert (result["failed"], "code" in result, result["store"]) == (True, False, STORE)
