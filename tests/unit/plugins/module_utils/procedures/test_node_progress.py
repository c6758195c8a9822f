# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which nodes a run starts next, and which it does without, where an earlier run has been at them."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.procedures import rollback
from ansible_collections.atlasdb.timelock.plugins.module_utils.procedures.node_progress import (
    choose_nodes_to_start,
    find_nodes_dropped_from_run,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.procedures.results import BoundRaiseResult
from ansible_collections.atlasdb.timelock.plugins.module_utils.procedures.step_input import StepInput
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import FailedStart, Refusal

NODES = ["a", "b"]
HELD, OLD, ORDERS = "held", "embedded", "timelock:orders"
GONE, LOST, STAGED = {"proofs": [{"kind": "process", "seen_before": True}]}, {"unreachable": True}, {"changed": True}
RENAMING = {"embedded": [], "record": {"rename_to": "shop"}}


def given(direction, plan, **results):
    plan = {"nodes": NODES, "nodes_to_stop": NODES, "modes": dict.fromkeys(NODES, HELD), "resuming": True, **plan}
    known = {
        "service": "orders", "run_id": "r2", "epoch": 2, "namespace": "shop" if direction == "rename" else "orders",
        "left_namespace": "orders", "plan": plan, "kvs": {}, "timelock": {}, "accept_unproven": None,
        "max_proof_age": 300.0, "margin": "100", "nodes": plan["nodes"], "playbook": "resume.yml",
        "direction": direction, "window_limit": 0,
    }  # fmt: skip
    lock = {"epoch": 2, "document": {"unfinished": True, "direction": direction}}
    return StepInput.from_arguments({"context": known, "lock": lock, "offline": [GONE, GONE], **results})


@pytest.mark.parametrize(("stopped", "raise_to"), [(GONE, 1100), (LOST, None)])
def test_a_live_bound_is_not_raised_under_a_node_that_was_lost_at_its_stop(monkeypatch, stopped, raise_to):
    store = {"guarded": True, "bound": 1010, "record": {"epoch": 2, "holder": {"run_id": "r2"}}}
    monkeypatch.setattr(rollback, "timestamp_info", lambda *_caller, **_options: store)
    plan = {"live": True, "embedded": NODES, "sides": dict.fromkeys(NODES, OLD), "accounted_for": NODES}
    run = given("reverse", plan, staged=[STAGED, STAGED], offline=[GONE, stopped])
    assert (
        rollback._verify_reactivated_bound(
            None, run, BoundRaiseResult(set_to="1010", given_out="1000"), was_raised=False
        )
        == raise_to
    )


def failed(code, **more):
    return {**Refusal(code, "It has failed.").result(), "failed": True, **more}


@pytest.mark.parametrize(("told", "now"), [({"held": True}, ["b"]), ({"held": False}, []), ({}, [])])
def test_a_node_whose_files_have_changed_lets_the_others_start_only_while_its_hold_is_in_place(told, now):
    assert choose_nodes_to_start(given("rename", RENAMING, online=[failed("config-changed", **told), {}])).now == now


@pytest.mark.parametrize(
    ("kinds", "second", "now"),
    [
        (("logged-error",) * 2, "No route to 10.0.0.2 of Pool@5fa3c", []),
        (("logged-error",) * 2, "Too many open files", ["c"]),
        (("logged-error", "ended"), "No route to 10.0.0.1 of Pool@7be01", ["c"]),
        (("port-taken",) * 2, "No route to 10.0.0.1 of Pool@7be01", ["c"]),
        (("disk-full",) * 2, "No route to 10.0.0.1 of Pool@7be01", ["c"]),
    ],
)
def test_the_third_node_is_tried_unless_two_have_died_of_one_cause_whatever_the_advice(kinds, second, now):
    causes = zip(kinds, ("No route to 10.0.0.1 of Pool@7be01", second), strict=True)
    starts = [FailedStart("node-unhealthy", "It has no process.", "See its log.", *one).result() for one in causes]
    run = given("migrate", {"nodes": [*NODES, "c"]}, offline=[GONE] * 3, online=[*starts, {}])
    assert choose_nodes_to_start(run).now == now


@pytest.mark.parametrize("code", ["node-still-running", "config-not-writable"])
@pytest.mark.parametrize(
    ("plan", "start", "is_dropped"),
    [
        ({}, failed("node-unhealthy", switched=True), True),
        ({"accounted_for": NODES, "sides": {"a": ORDERS}}, {}, True),
        ({}, LOST, False),
        ({}, failed("config-rewritten", switched=True), False),
        ({"sides": {"a": ORDERS}}, {}, False),
    ],
)
def test_a_node_that_cannot_be_stopped_again_is_done_without_if_it_has_its_new_file(code, plan, start, is_dropped):
    assert (
        "a" in find_nodes_dropped_from_run(given("migrate", plan, offline=[failed(code), GONE], online=[start, {}]))
    ) == is_dropped


def test_a_process_of_a_node_that_is_held_on_record_is_never_done_without():
    plan = {"accounted_for": NODES, "sides": {"a": HELD}}
    assert not find_nodes_dropped_from_run(given("migrate", plan, offline=[failed("node-still-running"), GONE]))
