# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a coordinator does on the way back, and where a step has failed, with the judgements as they are."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.procedures.handover_step import handover_step
from ansible_collections.atlasdb.timelock.plugins.module_utils.sources import Sources, as_entry
from ansible_collections.atlasdb.timelock.tests.unit.answering import Answering

HOLDER = {"run_id": "r1"}
PLAN = {
    "nodes": ["a", "b"], "nodes_to_stop": ["a", "b"], "store": "invalidated", "live": False, "highest_issued": None,
    "identity": {}, "corroboration": [], "renamed": [], "backup": 10, "bound": None, "record": None, "own_begun": False,
    "embedded": ["b"], "modes": {"a": "timelock", "b": "embedded"}, "resuming": False,
}  # fmt: skip
KNOWN = {
    "service": "orders", "run_id": "r1", "epoch": 2, "namespace": "orders", "left_namespace": "orders", "plan": PLAN,
    "kvs": {}, "accept_unproven": None, "max_proof_age": 300.0, "margin": "100", "nodes": ["a", "b"],
    "playbook": "reverse.yml", "direction": "reverse", "window_limit": 0, "timelock": {"servers": []},
}  # fmt: skip
LIVE = {
    "state": "active", "guarded": True, "bound": 200, "code": None, "record": {"holder": HOLDER, "epoch": 2},
}  # fmt: skip
INVALIDATED = {"state": "invalidated", "code": None, "backup": 10}
OLD, ORDERS, SHOP = "embedded", "timelock:orders", "timelock:shop"


def on_record(store, used, source="held", permitted=(), **more):
    """The store, with a record in which this run has both nodes on ``source``, or else ``permitted`` on ``used``."""
    permits = dict.fromkeys(permitted, used)
    sources = Sources({"a": source, "b": source, **permits}, [used], permits, bound=store.get("bound", 0))
    return {**store, "record": {**LIVE["record"], "sides": as_entry(sources, 2, None), **more}}


def taken(step, given, **answers):
    """What a step has seen, and the operations that it asked for; each answers what is given, in turn where a list."""
    asked = []

    def run(module, arguments, _step):
        asked.append((module, arguments))
        answer = answers[module]
        return answer.pop(0) if isinstance(answer, list) else answer

    return handover_step({"step": step, "known": KNOWN, **given}, Answering(run)), asked


@pytest.mark.parametrize(("fresh", "raised"), [(20, False), (190, True)])
def test_a_bound_is_raised_where_timelock_has_come_near_to_it(fresh, raised):
    given = {"restored": {"bound": 200, "configured": []}, "quiet": {"proofs": []}}
    look = {"fresh_timestamp": fresh, "timelock_proof": {}}
    above = {**LIVE, "bound": 290}
    seen, asked = taken(
        "reverse_raise", given, timelock_info=look, timestamp_info=[LIVE, above], handover_record={"permits": {}},
        timestamp_restore={"bound": 290, "accepted_unproven": None},
    )  # fmt: skip
    assert [arguments["at_least"] for module, arguments in asked if module == "timestamp_restore"] == ["290"] * raised
    assert seen["bound"] == ("290" if raised else "200")


def test_a_held_node_is_not_restored_without_a_permit():
    given = {"chosen": {"way": "back", "nodes": ["a", "b"]}, "stopped": [{"held": True}] * 2}
    seen, _asked = taken("allow_restore", given, handover_record={"permits": {"a": {}}, "left_out": {}})
    assert (seen["way"], seen["nodes"]) == ("back", ["a"])


@pytest.mark.parametrize(("source", "way"), [(SHOP, "elsewhere"), (ORDERS, "back"), ("held", "back")])
def test_none_is_put_back_beside_a_node_that_may_be_on_another_source(source, way):
    given = {"failure": {"step": "quiet_stop"}, "lock": {"epoch": 2}, "stopped": [{"unreachable": True}] * 2}
    assert taken("decide", given, timestamp_info=on_record(INVALIDATED, ORDERS, source))[0]["way"] == way


MIGRATING = {**KNOWN, "direction": "migrate", "playbook": "migrate.yml", "plan": {**PLAN, "embedded": ["a", "b"]}}
FAILED = {"step": "invalidate", "fate_unknown": True}
READ = {"ts_above": "11", "proofs": [], "store": {"bound": 10}}


@pytest.mark.parametrize(
    ("store", "lost", "way"),
    [
        (on_record({**LIVE, "bound": 10}, OLD), False, "back"),
        (on_record({**LIVE, "bound": 10}, OLD), True, "unknown"),
        (on_record(INVALIDATED, OLD), False, "forward"),
        ({"failed": True, "code": "kvs-unreachable"}, False, "unknown"),
    ],
)
def test_a_service_goes_back_where_its_store_is_live_and_a_lost_invalidation_can_never_apply(store, lost, way):
    given = {
        "known": MIGRATING, "failure": FAILED, "lock": {"epoch": 2}, "read": READ, "forwarded": {"timelock_proof": {}},
        "started": [{}, {}],
    }  # fmt: skip
    raised = {"failed": True} if lost else {"bound": 11, "accepted_unproven": None}
    seen, asked = taken("decide", given, timestamp_info=store, timestamp_restore=raised)
    assert (seen["way"], seen["nodes"]) == (way, ["a", "b"] if way == "back" else [])
    assert ("timestamp_restore" in dict(asked)) == (store.get("state") == "active")


@pytest.mark.parametrize(
    ("way", "let_in", "state"),
    [("back", {}, "released"), ("back", {"failed": True}, "noted"), ("forward", {}, "noted"), ("unknown", {}, None)],
)
def test_the_lock_is_given_back_where_a_service_is_as_it_was(way, let_in, state):
    nodes = [{"proof": {}}, {"proof": {}}]
    given = {"known": MIGRATING, "chosen": {"way": way}, "let_in": let_in, "put_back": nodes, "configured": [{}, {}]}
    _seen, asked = taken("record_recovery", {**given, "stopped": nodes, "started": [{}, {}]}, handover_record={})
    assert [arguments["state"] for _module, arguments in asked] == [state] * (state is not None)
    for _module, arguments in asked:
        written = arguments["changes"]
        assert written["outcome_kind"] == ("put back" if state == "released" else "left held")
        assert written["outcome_kind_of"] == written["outcome"]


@pytest.mark.parametrize(
    ("first", "started", "turns_back"),
    [
        (["a"], [{"failed": True}, {"skipped": True}], True),
        (["a"], [{"unreachable": True}, {"skipped": True}], False),
        (["a", "b"], [{"failed": True}, {"failed": True}], True),
        (["a", "b"], [{"changed": True}, {"changed": True}], True),
        (["a", "b"], [{"failed": True, "code": "node-not-on-timelock"}, {"changed": True}], False),
        (["a", "b"], [{"failed": True}, {"unreachable": True}], False),
    ],
)
def test_a_migration_rolls_back_by_itself_only_where_none_of_its_first_nodes_serves(first, started, turns_back):
    plan = {**MIGRATING["plan"], "has_served": False}
    known = {**MIGRATING, "plan": plan, "first_nodes": first, "reverse_on_failure": True}
    failure = {"step": "restart_first", "code": "node-not-on-timelock" if len(first) > 1 else "node-unhealthy"}
    given = {"known": known, "failure": failure, "lock": {"epoch": 2}, "started": started}
    seen, _asked = taken("decide", given, timestamp_info=on_record(INVALIDATED, ORDERS, permitted=first))
    assert (seen["way"], seen["turns_back"]) == ("forward", turns_back)


def test_a_new_list_that_has_taken_over_a_rollback_which_began_after_its_plan_starts_no_node():
    lock = {"epoch": 2, "document": {"unfinished": True, "direction": "reverse", "service": "orders"}}
    given = {"known": {**KNOWN, "direction": "new list"}, "lock": lock, "failure": {"step": "prepare"}}
    refused, asked = taken("prepare", given)
    assert (refused["code"], asked) == ("reverse-unfinished", [])
    seen, asked = taken("decide", given)
    assert (seen["way"], seen["nodes"], asked) == ("untouched", [], [])


UNHEALTHY = {"failed": True, "code": "node-unhealthy", "started": True, "found": "It hangs.", "do": "Look."}
SERVES, SKIPPED = {"started": True, "proof": {"kind": "serving"}}, {"skipped": True}
RENAMING = {
    **KNOWN, "direction": "rename", "namespace": "shop", "plan": {**PLAN, "todo": "rename"}, "first_nodes": ["a"],
    "reverse_on_failure": True,
}  # fmt: skip


@pytest.mark.parametrize(
    ("step", "first", "renames_back", "turns_back"),
    [
        ("restart_first", UNHEALTHY, False, True),
        ("restart_first", UNHEALTHY, True, False),
        ("restart_first", {"failed": True, "code": "stage-changed"}, False, False),
        ("restart_first", {"unreachable": True}, False, False),
        ("restart_others", SERVES, False, False),
    ],
)
def test_a_rename_comes_back_once_if_its_first_node_has_the_new_name_and_fails(step, first, renames_back, turns_back):
    known = {**RENAMING, "plan": {**RENAMING["plan"], "has_served": True, "renames_back": renames_back}}
    given = {"known": known, "failure": {"step": step, "code": "node-unhealthy"}, "lock": {"epoch": 2}}
    store = on_record(INVALIDATED, SHOP, permitted=["a"])
    seen, _asked = taken("decide", {**given, "started": [first, SKIPPED]}, timestamp_info=store)
    assert (seen["way"], seen["nodes"], seen["turns_back"]) == ("half_renamed", [], turns_back)


@pytest.mark.parametrize(
    ("code", "started", "turns_back", "is_over"),
    [
        ("node-unhealthy", [UNHEALTHY, SERVES], False, True),
        ("node-unhealthy", [SERVES, UNHEALTHY], False, True),
        ("node-unhealthy", [UNHEALTHY, UNHEALTHY], True, False),
        ("node-unhealthy", [UNHEALTHY, SKIPPED], False, False),
        ("node-unhealthy", [UNHEALTHY, {"unreachable": True}], False, False),
        ("node-unhealthy", [UNHEALTHY, {**UNHEALTHY, "code": "node-still-running"}], False, False),
        ("node-not-on-timelock", [SERVES, SERVES], False, False),
        ("hook-failed", [SERVES, SERVES], False, False),
    ],
)
def test_a_failed_rename_is_over_only_if_every_node_has_the_new_name(code, started, turns_back, is_over):
    given = {
        "known": RENAMING, "failure": {"code": code}, "chosen": {"way": "half_renamed", "turns_back": turns_back},
        "started": started, "read_back": {"fresh_timestamp": 12, "store": {"identity": {}}},
    }  # fmt: skip
    _seen, ((_module, written),) = taken("record_recovery", given, handover_record={})
    changes = written["changes"]
    expected = ("released", False, "shop") if is_over else ("noted", True, None)
    assert (written["state"], changes["unfinished"], changes.get("namespace")) == expected


@pytest.mark.parametrize(("store", "way"), [(LIVE, "second_service"), (INVALIDATED, "forward")])
def test_a_timestamp_service_behind_the_fence_keeps_the_nodes_held_only_while_the_store_is_active(store, way):
    store = on_record(store, OLD, fence={"old": "orders"}, fenced_service="A client is connected from 10.0.0.9.")
    given = {"known": MIGRATING, "failure": FAILED, "lock": {"epoch": 2}, "read": READ, "started": [{}, {}]}
    seen, _asked = taken("decide", given, timestamp_info=store)
    assert seen["way"] == way
