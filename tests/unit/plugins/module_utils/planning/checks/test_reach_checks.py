# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the plan makes of the nodes' attempts to reach TimeLock."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.findings import NOTE, REFUSAL, Finding
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.action_plan import WHOLE
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets

NO_ROUTE = Finding("timelock-unreachable", "No route to host", "Open the way.", REFUSAL).as_reachability_entry()
SLOW = Finding("timelock-tls", "timed out", "Look.", NOTE).as_reachability_entry()
EMPTY = Finding("config-tls-missing", "the trust store /t.jks is empty", "Copy it.", REFUSAL).as_reachability_entry()


def plan(*servers, mode="leader", store=None, timelock=fleets.TIMELOCK, settings=None, **more):
    """The plan of orders, whose nodes 2 and 3 have found this of each server."""
    nodes = fleets.three(mode)
    for node in nodes[1:]:
        tried = dict(zip(fleets.SERVERS, servers, strict=False))
        node["look"]["reach"] = {"findings": [], "servers": tried, "detours": [], "unchecked": None, **more}
    return fleets.orders(nodes, store, timelock, **settings or {})


def test_nodes_that_reach_no_server_are_refused_together_with_the_cause_and_the_way_past():
    (refusal,) = plan(NO_ROUTE, NO_ROUTE, NO_ROUTE)["refusals"]
    assert refusal["code"] == "timelock-unreachable" and "timelock_reach_unchecked" in refusal["do"]
    assert all(value in refusal["found"] for value in ("orders-2, orders-3", *fleets.SERVERS, "No route to host"))


@pytest.mark.parametrize("last", [None, SLOW])
def test_while_one_server_may_answer_the_others_are_a_warning(last):
    planned = plan(NO_ROUTE, NO_ROUTE, last)
    assert planned["todo"] == "migrate" and "orders-2, orders-3" in fleets.notes(planned, "note")[0]


def test_what_the_controller_has_met_itself_is_said_once():
    silent = {**fleets.TIMELOCK, "silent": {fleets.SERVERS[0]: "refused"}}
    assert len(plan(NO_ROUTE, None, None, timelock=silent)["notes"]) == 1
    down = {"refusals": [Refusal("timelock-unreachable", "Nobody answers.")], "namespaces": []}
    assert [one["found"] for one in plan(*[NO_ROUTE] * 3, timelock=down)["refusals"]] == ["Nobody answers."]


def test_behind_a_proxy_only_the_stores_are_sure():
    planned = plan(*[NO_ROUTE] * 3, detours=["https.proxyHost"])
    (note,) = fleets.notes(planned, "unchecked")
    assert planned["todo"] == "migrate" and "orders-2, orders-3" in note and "https.proxyHost" in note
    assert plan(detours=["https.proxyHost"], findings=[EMPTY])["todo"] == "refused"


def test_the_operators_word_turns_all_into_notes():
    planned = plan(findings=[EMPTY], unchecked="a hook brings it")
    warning, unchecked = planned["notes"]
    assert planned["todo"] == "migrate" and "is empty" in warning
    assert fleets.notes(planned, "unchecked") == [unchecked] and "a hook brings it" in unchecked


def test_a_service_that_no_run_would_start_is_not_refused():
    on_timelock = {"mode": "timelock", "store": fleets.invalidated(), "timelock": fleets.LISTED, "findings": [EMPTY]}
    assert plan(**on_timelock)["todo"] == "nothing"
    back = plan(**on_timelock, settings={"direction": "reverse"})
    assert "config-tls-missing" not in fleets.codes(back)
    longer = {"direction": "new list", "servers": [*fleets.SERVERS, "https://tl-4:8421"]}
    assert plan(**on_timelock, settings={"direction": "new list"})["todo"] == "nothing"
    assert plan(**on_timelock, settings=longer)["todo"] == "refused"


def test_a_resumed_migration_judges_the_nodes_that_it_would_start_and_not_one_that_serves():
    nodes = fleets.nodes("timelock", "held", "timelock down")
    for node in nodes:
        node["look"]["reach"] = {"findings": [EMPTY], "servers": {}, "detours": [], "unchecked": None}
    reasons = fleets.plan(nodes, fleets.invalidated(record=fleets.record()), fleets.LISTED)["reasons"]
    assert any("config-tls-missing: orders-2, orders-3 " in reason for reason in reasons), reasons


@pytest.mark.parametrize(
    ("settings", "store", "todo"),
    [({"rehearsal": WHOLE}, fleets.store(), "rehearse"), ({"repair": True}, fleets.invalidated(), "migrate")],
)
def test_a_rehearsal_and_a_repair_are_refused_as_a_migration_is(settings, store, todo):
    assert plan(settings=settings, store=store)["todo"] == todo
    (refusal,) = plan(settings=settings, store=store, findings=[EMPTY])["refusals"]
    assert refusal["code"] == "config-tls-missing"


@pytest.mark.parametrize(("since", "todo"), [("0.905.0", "refused"), ("0.906.0", "migrate")])
def test_what_only_an_older_client_loads_is_refused_for_a_newer_one(since, todo):
    finding = Finding("config-tls-missing", "it has a password", "Remove it.", NOTE, sure_since=since)
    assert plan(findings=[finding.as_reachability_entry()])["todo"] == todo
