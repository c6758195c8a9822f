# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the plan shows besides each service's own state: commands, diffs, and what will stop."""

from __future__ import annotations

import re

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.fleet import plan_fleet
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.downtime import describe_downtime
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.plan_lines import (
    format_fleet_plan_table,
    format_hook_warnings,
    format_plan_lines,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.stops import describe_stops
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.table import (
    format_diff_lines,
    format_rehearsal_lines,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.verdict import Terminal, verdict
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.service_plan import ServicePlan
from ansible_collections.atlasdb.timelock.plugins.module_utils.playbook_command import Limit, PlaybookCommand
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets


def plan(nodes, playing=None, **more):
    settings = fleets.settings(playing=playing or [node["name"] for node in nodes], **more)
    return plan_fleet(nodes, {node["service"]: fleets.store() for node in nodes}, fleets.TIMELOCK, settings)


def last_screen(planned, terminal=None):
    voices = dict.fromkeys(planned["services"], {})
    return [
        line.strip() for line in verdict({**planned, "run_id": "r"}, voices, {}, False, None, terminal)["last_screen"]
    ]


def test_a_limit_that_splits_a_service_is_named_and_no_node_is_called_down():
    screen = last_screen(plan([fleets.node(1), fleets.node(2, look=None)], playing=["orders-1"]))
    assert screen[0].startswith("--limit ") and screen[-1] == "migrate.yml --limit orders-1,orders-2"
    assert "timelock_confirmed_down" not in " ".join(screen)


@pytest.mark.parametrize(("targets", "printed"), [("ab", "ab"), ("aa", ["NAME"] * 2)])
def test_a_rename_of_two_services_prints_a_command_for_each_with_its_own_target(targets, printed):
    planned = plan([fleets.node(1), fleets.node(2, "users")], direction="rename", rename_to="a")
    rename = PlaybookCommand("rename_namespace.yml")
    terminal = Terminal(rename, get_rename_target=lambda service: targets[service.number])
    assert [line for line in last_screen(planned, terminal) if line.startswith("rename_namespace.yml")] == [
        f"rename_namespace.yml --limit {node} -e timelock_rename_to={target}"
        for node, target in zip(("orders-1", "users-2"), printed, strict=True)
    ]
    assert "-> a" not in " ".join(planned["table"])


def test_no_service_would_move_if_a_host_is_refused_for_its_name():
    nodes = fleets.three()
    assert format_fleet_plan_table(plan(nodes))[1].endswith(" migrate")
    nodes[0]["name"] = "orders*"
    planned = plan(nodes)
    assert planned["reasons"][0].startswith("inventory-name-unusable: ")
    assert format_fleet_plan_table(planned)[1].endswith(" refused")
    assert format_fleet_plan_table(planned)[2:] == planned["table"][2:]


def test_a_limit_that_takes_a_host_for_its_group_is_told_to_name_every_node(snapshot):
    nodes = [fleets.node(1, name="orders", hides_group=True), fleets.node(2), fleets.node(3)]
    reason = plan(nodes, playing=["orders"])["reasons"][0]
    assert "--limit orders,orders-2,orders-3" in reason and reason == snapshot


def test_a_hook_that_may_fail_is_said_once_and_only_of_a_service_that_would_move():
    nodes = [fleets.node(number) for number in (1, 2)]
    for node in nodes:
        node["look"]["hook_warnings"] = ["'pool' is undefined"]
    (said,) = format_hook_warnings(nodes, {"orders": {"todo": "migrate"}})
    assert "orders-1, orders-2" in said and "'pool'" in said
    assert format_hook_warnings(nodes, {"orders": {"todo": "nothing"}}) == []


def test_nodes_whose_files_change_alike_stand_above_one_diff_that_cannot_steer_the_terminal():
    diffs = {"orders-1": "+a\n", "orders-2": "+\x1b[2J\n", "orders-3": "+a\n", "orders-4": ""}
    lines = format_diff_lines({"orders": ServicePlan(diffs=diffs), "refused": ServicePlan()})
    assert lines == ["orders-1, orders-3:", "+a", "orders-2:", "+\\x1b[2J"]


NODES = ["a", "b", "c"]
TURNS = [["a"], ["b"], ["c"]]


def service(name="orders", nodes=NODES, down=(), **more):
    up = {node: node not in down for node in nodes}
    return ServicePlan(name, **{"todo": "migrate", "nodes": nodes, "nodes_to_stop": nodes, "up": up, **more})


@pytest.mark.parametrize(
    "plan",
    [
        service(),
        service(nodes=["a"]),
        service(nodes=["a"], turns=[["a"]]),
        service(todo="rehearse", turns=TURNS),
        service(nodes_to_stop=["c"]),
        service(down=NODES),
        service(todo="start", down=["c"], turns=[["c"]]),
    ],
)
def test_the_sentence_is_true_of_the_nodes_that_serve(plan, snapshot):
    (line,) = describe_stops({"orders": plan}, {"orders": 5.2})
    assert line == snapshot


def test_services_with_the_same_outage_share_a_sentence_and_one_that_does_not_move_has_none():
    plans = {name: service(name) for name in ("new", "mail", "orders", "users")} | {"done": service(todo="nothing")}
    longest, shared, unknown = describe_stops(plans, {"mail": 4, "orders": 300, "users": 4.2})
    assert "5 min" in longest and "users, mail" in shared and "4 s" in shared and " new " in unknown


REHEARSED = {"at": "2026-11-22T18:00:00Z", "run_id": "r", "restart_seconds": 16.0, "outage_seconds": 18.1}
MIGRATE, REHEARSE = PlaybookCommand("migrate.yml"), PlaybookCommand("rehearse.yml")


@pytest.mark.parametrize(
    ("orders", "users", "commands"),
    [
        ({}, {}, [REHEARSE, MIGRATE]),
        ({"rehearsed": REHEARSED}, {}, [REHEARSE.with_options(Limit("users")), MIGRATE]),
        ({"rehearsed": REHEARSED}, {"rehearsed": REHEARSED}, [MIGRATE]),
        ({"resuming": True}, {}, [MIGRATE]),
        ({"live": False}, {}, [MIGRATE]),
    ],
)
def test_a_plan_prints_a_rehearsal_first_for_the_services_that_had_none_unless_a_migration_has_begun(
    orders, users, commands
):
    planned = plan(fleets.three())
    embedded = planned["services"]["orders"]
    planned["services"] = {"orders": {**embedded, **orders}, "users": {**embedded, "limit": "users", **users}}
    typed = []
    format_plan_lines(
        {**planned, "expected": {"outage_seconds": {}, "lines": []}}, at_once=1, widest=1, forks=5, validate_certs=True,
        is_applied=False, with_diff=False, to_type=lambda command, _purpose: typed.append(command) or [],
    )  # fmt: skip
    assert typed == commands


def test_a_rehearsal_ends_with_the_outage_that_the_next_plan_has_and_says_why_its_own_differs(snapshot):
    end = {"node_times": {}, "outage_seconds": 20.8, "expected_seconds": None, "window_seconds": None}
    rehearsed = service(rehearsed=REHEARSED)
    assert describe_downtime(service(), end, rehearsed) == snapshot
    assert "18.1 s" in describe_downtime(service(), end, rehearsed)
    assert format_rehearsal_lines({"orders": rehearsed})[0] == snapshot
    assert re.findall(r"\d[\d.]*", describe_downtime(rehearsed, end, rehearsed)) == ["20.8"], "a later run"
