# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the steps of a service are told, from what its nodes have registered."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.procedures.arguments import (
    build_node_results,
    build_service_context,
    gather_readings,
)
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets

NODES = ["one", "two", "three"]
SETTINGS = {
    "service": "orders", "nodes": NODES, "run_id": "r1", "playbook": "migrate.yml", "view": {"kind": "store"},
    "other_clients": [], "session_wait": 15, "quiet_seconds": "15", "idle_seconds": "70",
}  # fmt: skip
SKIPPED = {"skipped": True}


def prepared(seen=NODES, **plan):
    """The variables of a coordinator whose nodes are staged."""
    plan = {"todo": "migrate", "fence": None, "resuming": False, **plan}
    return {
        "timelock_now": {"services": {"orders": {"nodes": NODES, "nodes_to_stop": NODES, **plan}}},
        "timelock_lock": {"epoch": 3, "holder": {"user": "ops", "host": "controller"}},
        "timelock_intent": {"document": {"sessions_seen": seen}},
        "timelock_all_staged": {"at": 1.0},
    }


@pytest.mark.parametrize(
    ("settings", "coordinator", "seconds"),
    [
        ({}, prepared(), 15),
        ({}, prepared(NODES[:2]), 70),
        ({}, prepared(sessions_recalled=True), 70),  # only a finished run has seen the nodes at the store
        ({"view": {"kind": "hosts"}}, prepared(), 15),
        ({"view": {"kind": "hosts"}, "other_clients": ["127.0.0.9"]}, prepared(), 70),
        ({"view": {"kind": "nodes"}}, prepared(), 70),
        ({"view": {"kind": "hosts", "unseen": ["The run could not check store-3."]}}, prepared(), 70),
        ({"view": {"kind": "store", "unasked": ["pooler-2:6432"]}}, prepared(), 70),
    ],
)
def test_an_idle_client_is_waited_for_unless_the_store_shows_every_client(settings, coordinator, seconds):
    assert build_service_context(SETTINGS | settings, [coordinator, {}, {}])["quiet_wait"] == seconds


@pytest.mark.parametrize("adopts", [True, False])
def test_the_gate_gets_the_services_word_on_its_namespace_and_not_another_nodes_template(adopts):
    nodes = [{"atlasdb_look": fleets.look(number), "timelock_adopt_namespace": "{{ is_sure }}"} for number in (1, 2)]
    readings = gather_readings({"nodes": ["orders-1", "orders-2"], "adopt_namespace": adopts}, nodes)["readings"]
    assert [reading["is_adopted"] for reading in readings.values()] == [adopts, adopts]


def test_sessions_of_nodes_that_serve_again_are_not_waited_for():
    known = build_service_context(SETTINGS, [prepared(nodes_to_stop=NODES[1:]), {}, {}])
    assert (known["all_are_down"], known["session_wait"]) == (False, 0)


def test_the_lock_is_taken_above_the_highest_epoch_that_any_node_has_obeyed():
    looks = [{"unreachable": True}, {"probe": {"epoch": {"epoch": 7}}}, {"probe": {"epoch": None}}]
    assert build_service_context(SETTINGS, [{"atlasdb_look": look} for look in looks])["obeyed_epoch"] == 7


def test_a_run_that_was_refused_the_lock_has_nothing_to_show_a_node():
    refused = {"timelock_now": {"failed": True}, "timelock_lock": {"failed": True, "holder": {"user": "another"}}}
    assert "run" not in build_service_context(SETTINGS, [refused, {}, {}])


def test_no_outage_begins_unless_every_node_is_staged():
    refused = prepared() | {"timelock_all_staged": {"failed": True, "at": 1.0}}
    assert "down_since" not in build_service_context(SETTINGS, [refused, {}, {}])


def test_a_node_that_had_to_stop_has_a_result_even_if_it_said_nothing():
    stopped = {"changed": True}
    nodes = [prepared(nodes_to_stop=NODES[1:]) | {"atlasdb_offline": SKIPPED}, {"atlasdb_offline": stopped}, {}]
    results = build_node_results(SETTINGS, nodes)
    assert (results["stopped"], results["all"]["stopped"]) == ([stopped, {}], [SKIPPED, stopped, {}])


def test_a_node_whose_hook_has_failed_before_its_stop_is_not_called_lost():
    failure = {"step": "stop", "code": "unexpected", "msg": "The balancer says no."}
    _first, second, third = build_node_results(SETTINGS, [prepared(), {"timelock_failure": failure}, {}])["stopped"]
    assert (second["code"], third) == ("hook-failed", {})
    assert failure["msg"] in second["found"]


@pytest.mark.parametrize(
    ("together", "direction", "way", "plan", "first"),
    [
        (False, "migrate", "migrate", {}, NODES[:1]),
        (False, "reverse", "reverse", {"start_first": NODES[:2]}, NODES[:2]),
        (True, "migrate", "migrate", {"migration": "manual"}, NODES),
        (True, "migrate", "migrate", {"migration": "automated"}, NODES),  # a repair
        (True, "migrate", "automated", {"migration": "automated"}, NODES[:1]),
        (True, "reverse", "automated", {"migration": "automated", "start_first": NODES[:2]}, NODES),
        (False, "migrate", "migrate", {"resuming": True, "has_served": False}, NODES[:1]),
        (False, "migrate", "migrate", {"resuming": True, "has_served": True}, NODES),
        (False, "migrate", "automated", {"resuming": True, "has_served": True}, NODES[:1]),
        (False, "rename", "rename", {"resuming": True, "has_served": True, "todo": "rename", "renamed": []}, NODES[:1]),
        (False, "rename", "rename", {"resuming": True, "todo": "rename", "renamed": NODES[:1]}, NODES),
        (False, "rename", "rename", {"todo": "rename", "renames_back": True}, NODES),
    ],
)
def test_all_nodes_start_together_if_asked_for_or_tried_before_unless_a_client_migrates_itself(
    together, direction, way, plan, first
):
    settings = SETTINGS | {"start_together": together, "direction": direction, "procedure": way}
    assert build_service_context(settings, [prepared(**plan), {}, {}])["first_nodes"] == first


def test_the_first_nodes_still_count_as_started_when_they_have_skipped_the_start_of_the_others():
    serving, failed = {"changed": False}, {"failed": True}
    judged = {"starts": dict.fromkeys(NODES[:2], serving)}
    first = prepared(start_first=NODES[:2]) | {"atlasdb_online": SKIPPED, "timelock_first_start": judged}
    results = build_node_results(SETTINGS, [first, {"atlasdb_online": SKIPPED}, {"atlasdb_online": failed}])
    assert (results["all"]["started"], results["started_later"]) == ([serving, serving, failed], [failed])


def test_a_host_that_was_lost_at_the_plan_may_answer_between_two_turns():
    back = {"atlasdb_look": {"unreachable": True}, "atlasdb_probed": fleets.look(3, "timelock", running=False)["probe"]}
    assert build_node_results(SETTINGS, [prepared(), {}, back])["all"]["sights"][2]["serves"] is False
