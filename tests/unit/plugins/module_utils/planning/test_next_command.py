# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The command that a service needs next, and the states from which a procedure goes on."""

from __future__ import annotations

import shlex

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.action_plan import RUN_ACTIONS
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.fleet import plan_fleet
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.status import status_of
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.service_plan import ServicePlan
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning.fleets import codes

NAMES = ["orders-1", "orders-2", "orders-3"]
LIMIT = f"--limit {','.join(NAMES)}"
THERE = {"refusals": [], "namespaces": ["orders", "shop"]}
AWAY = {"refusals": [Refusal("timelock-unreachable", "No quorum.")], "namespaces": []}
EFFECTS = [*(("stop", name) for name in NAMES), ("fast-forward", NAMES[0]), ("invalidate", NAMES[0])]
ALL_HELD = {"journal": [{"effect": effect, "node": node, "came": "changed"} for effect, node in EFFECTS]}
ENDED = {"unfinished": False, "holder": None, "outcome": "migrated"}
PUT_BACK = {**ENDED, "outcome": "put back"}
RENAMING = {"direction": "rename", "rename_to": "shop", "renamed_from": "orders"}
RENAMING_BACK = {"direction": "rename", "rename_to": "orders", "renamed_from": "shop", "renames_back": True}

MIGRATE, REVERSE, RESUME = "migrate.yml", f"reverse.yml {LIMIT}", f"resume.yml {LIMIT}"
ABORT = f"abort.yml {LIMIT}"
LOST = f"{ABORT} -e timelock_lost=true"
TO_SHOP, TO_ORDERS = (f"rename_namespace.yml -e timelock_rename_to={name} {LIMIT}" for name in ("shop", "orders"))

HELD, SERVING, DEAD = ("held",) * 3, ("timelock",) * 3, ("timelock down seen",) * 3
HALF_RENAMED = ("timelock down seen shop", "held timelock", "held timelock")


def status_for(service):
    return status_of(ServicePlan.from_result(service))


def plan(states, store=fleets.invalidated, record=None, timelock=THERE, **settings):
    nodes = fleets.telling(fleets.nodes(*states), settings)
    found = store(record=None if record is None else fleets.record(**record))
    found["sessions"] = [one for one, node in zip(found["sessions"], nodes, strict=True) if _runs(node)]
    if "way_out" in settings and "choices" not in settings:
        return fleets.way_out(nodes, {"orders": found}, timelock, **settings)["services"]["orders"]
    return plan_fleet(nodes, {"orders": found}, timelock, fleets.settings(**settings))["services"]["orders"]


def _runs(node):
    return node["look"]["probe"]["process"]["running"]


def settings_of(command):
    """The request that the playbook in ``command`` makes with its extra variables."""
    playbook, *options = shlex.split(command.replace("NUMBER", "9000000"))
    given = dict(option.removeprefix("timelock_").split("=") for option in options if "=" in option)
    lost = {"highest_issued": given.get("lost") and given.get("highest_issued", "")}
    return {
        "resume.yml": {"way_out": "resume", **lost},
        "abort.yml": {"way_out": "abort", **lost},
        "migrate.yml": {},
        "repair.yml": {"repair": True, "confirmed_down": given.get("confirmed_down", "").split(",")},
        "rename_namespace.yml": {"direction": "rename", "rename_to": given.get("rename_to")},
        "reverse.yml": {"direction": "reverse", **lost},
    }[playbook]


STATES = {
    "embedded": ((("leader",) * 3, fleets.store, None, fleets.TIMELOCK), {"then": MIGRATE}),
    "held before the invalidation": ((HELD, fleets.store, {}), {"then": RESUME, "otherwise": ABORT}),
    "held, and TimeLock is away": (
        (HELD, fleets.store, {}, AWAY), {"first": "timelock-unreachable", "then": RESUME, "otherwise": ABORT},
    ),
    "held in a rehearsal": ((HELD, fleets.store, {"rehearsal": "whole"}, AWAY), {"then": RESUME, "otherwise": ABORT}),
    "invalidated": ((HELD, fleets.invalidated, {}), {"then": RESUME, "otherwise": ABORT}),
    "invalidated, and TimeLock is away": (
        (HELD, fleets.invalidated, ALL_HELD, AWAY),
        {"first": "timelock-unreachable", "then": RESUME, "otherwise": ABORT},
    ),
    "a node was on the TimeLock that is away": (
        (("timelock down seen", "held", "held"), fleets.invalidated, ALL_HELD, AWAY),
        {"first": "timelock-unreachable", "then": RESUME, "otherwise": f"{LOST} -e timelock_highest_issued=NUMBER"},
    ),
    "a node was to join a service whose TimeLock is away": (
        ((*DEAD[:2], "held"), fleets.invalidated, {"numbers": {"bound": "2000000", "fresh": "2000005"}}, AWAY),
        {
            "first": "timelock-unreachable", "then": RESUME,
            "otherwise": f"{REVERSE} -e timelock_lost=true -e timelock_highest_issued=NUMBER",
        },
    ),
    "invalidated by hand": ((("leader down",) * 3, fleets.invalidated, None, fleets.TIMELOCK), {
        "first": "proof-missing", "then": "repair.yml",
        "otherwise": f"repair.yml {LIMIT} -e timelock_confirmed_down={','.join(NAMES)}",
    }),
    "migrated": ((SERVING, fleets.invalidated, ENDED), {}),
    "one migrated node is down": (((*SERVING[:2], DEAD[0]), fleets.invalidated, ENDED), {"then": RESUME}),
    "all migrated nodes are down": ((DEAD, fleets.invalidated, ENDED), {"then": RESUME, "otherwise": REVERSE}),
    "rolling back": ((("held timelock",) * 3, fleets.invalidated, {"direction": "reverse"}), {"then": RESUME}),
    "rollback put back": ((SERVING, fleets.invalidated, {**PUT_BACK, "direction": "reverse"}), {"again": REVERSE}),
    "half renamed": ((HALF_RENAMED, fleets.invalidated, RENAMING), {"then": RESUME, "otherwise": ABORT}),
    "half renamed back": ((HALF_RENAMED, fleets.invalidated, RENAMING_BACK), {"then": RESUME}),
    "renamed back": ((SERVING, fleets.invalidated, {**RENAMING_BACK, **ENDED}), {"again": TO_SHOP}),
}  # fmt: skip


@pytest.mark.parametrize(("state", "expected"), STATES.values(), ids=STATES)
def test_the_plan_accepts_each_command_that_is_named_unless_something_is_to_be_fixed_first(state, expected):
    status = status_for(plan(*state))
    named = {key: status[key] for key in ("then", "otherwise", "again") if status[key]}
    assert {**named, **({"first": status["first"]["code"]} if status["first"] else {})} == expected
    for key, command in named.items():
        planned = plan(*state, **settings_of(command))
        if key == "then" and status["first"]:
            assert status["first"]["code"] in codes(planned)
        else:
            assert planned["todo"] in RUN_ACTIONS, (command, codes(planned))
        same = command if "timelock_confirmed_down" in command else status["then"]
        assert planned["next"]["do"] == same, "every playbook names the same one"


def test_a_stopped_node_of_an_embedded_service_is_started_by_hand_unless_more_is_wrong():
    states = ("leader", "leader down", "leader")
    status = status_for(plan(states, fleets.store, None, fleets.TIMELOCK))
    assert (status["start"], status["then"]) == ({"orders-2": "systemctl start orders"}, None)
    older_copy = {**PUT_BACK, "numbers": {"bound": "9000000"}}
    assert status_for(plan(states, fleets.store, older_copy))["start"] == {}
    assert (
        status_for(plan(states, lambda record: fleets.store(code="bound-out-of-range", reason="Huge.")))["start"] == {}
    )
    assert status_for(plan(states, fleets.invalidated, ENDED))["start"] == {}


def test_while_the_store_is_away_held_nodes_tell_that_a_run_is_to_be_resumed():
    nodes = fleets.nodes(*HELD)
    away = {"orders": {"refusal": Refusal("kvs-unreachable", "Refused.")}}
    status = status_for(plan_fleet(nodes, away, THERE, fleets.settings())["services"]["orders"])
    assert (status["first"]["code"], status["then"], status["otherwise"]) == ("kvs-unreachable", RESUME, None)


@pytest.mark.parametrize(
    ("node", "at_store", "refused"),
    [
        ("timelock down seen", NAMES, []),
        ("timelock sick", NAMES, []),
        ("timelock down", NAMES, ["proof-missing"]),
        ("timelock down seen", NAMES[:2], ["proof-missing"]),
    ],
)
@pytest.mark.parametrize("command", [REVERSE, TO_SHOP])
def test_a_node_that_does_not_serve_is_no_obstacle_if_its_process_and_session_were_seen(
    command, node, at_store, refused
):
    state = (*SERVING[:2], node), fleets.invalidated, {**ENDED, "sessions_seen": at_store, "rename_to": "shop"}
    assert codes(plan(*state, **settings_of(command))) == refused
    assert codes(plan(*state, **settings_of(command), accept_unproven="looked")) == []


@pytest.mark.parametrize(("node", "refused"), [("leader down seen", []), ("leader down", ["proof-missing"])])
def test_a_resumed_migration_needs_no_health_but_a_new_one_does(node, refused):
    assert codes(plan(("held", "held", node), fleets.store, {})) == refused
    assert codes(plan(("leader", "leader", node), fleets.store, PUT_BACK)) == ["node-unhealthy-before"]


def test_what_a_finished_run_saw_does_not_stand_in_for_the_session_of_a_node_that_serves():
    store = {"orders": fleets.invalidated(record=fleets.record(**ENDED), sessions=[])}
    planned = plan_fleet(fleets.nodes(*SERVING[:2], DEAD[0]), store, THERE, fleets.settings())
    assert planned["services"]["orders"]["sessions_seen"] == NAMES[2:]


def test_a_rename_back_leaves_the_new_namespace_with_all_nodes_stopped():
    planned = plan(HALF_RENAMED, record=RENAMING, **settings_of(TO_ORDERS))
    assert (planned["renamed_from"], planned["namespace"], planned["renames_back"]) == ("shop", "orders", True)
    assert (planned["todo"], planned["nodes_to_stop"]) == ("rename", NAMES)
    assert not plan(HALF_RENAMED, record=RENAMING, **settings_of(TO_SHOP))["renames_back"]
    assert plan(HALF_RENAMED, record=RENAMING_BACK, **settings_of(TO_ORDERS))["renames_back"]


@pytest.mark.parametrize(
    ("states", "record", "target"),
    [
        (("held timelock",) * 3, RENAMING, "orders"),
        (HALF_RENAMED, RENAMING_BACK, "shop"),
        (HALF_RENAMED, RENAMING, "x"),
    ],
)
def test_no_namespace_is_left_that_may_be_below_the_other_one(states, record, target):
    assert "rename-unfinished" in codes(plan(states, record=record, direction="rename", rename_to=target))


@pytest.mark.parametrize(
    ("states", "timelock", "is_automatic", "highest", "refused"),
    [
        (HELD, AWAY, True, "2000001", []),
        (HELD, AWAY, False, None, ["timelock-unreachable"]),
        (HELD, THERE, True, None, []),
        (("timelock down seen", "held", "held"), AWAY, True, None, ["timelock-unreachable"]),
        (HELD, {**AWAY, "refusals": [Refusal("timelock-stuck", "Errors.")]}, True, "2000001", []),
        (HELD, {**THERE, "fresh": {"orders": Refusal("timelock-stuck", "Errors.")}}, True, "2000001", []),
        (HELD, {**THERE, "namespaces": []}, True, "2000001", []),
        (HELD, {**THERE, "namespaces": []}, False, None, ["reverse-timelock-lost"]),
    ],
)
def test_an_automatic_rollback_does_without_a_timelock_that_is_away_if_no_node_was_on_it(
    states, timelock, is_automatic, highest, refused
):
    planned = plan(states, record=ALL_HELD, timelock=timelock, direction="reverse", is_automatic=is_automatic)
    assert (planned["highest_issued"], codes(planned)) == (highest, refused)
