# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""When the plan lets an unfinished run go on without a node."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.fleet import plan_fleet
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning.fleets import codes

NAMES = ["orders-1", "orders-2", "orders-3"]
HELD, OLD, ORDERS, SHOP = "held", "embedded", "timelock:orders", "timelock:shop"
ACTIVE, INVALIDATED = fleets.store, fleets.invalidated
REVERSE = {"direction": "reverse"}
RENAME = {"direction": "rename", "rename_to": "shop", "accept_old_namespace": "no copy is left"}
RENAMING = {**RENAME, "renamed_from": "orders"}
REPAIR, NEW_LIST = {"repair": True}, {"direction": "new list"}
SERVED = {"numbers": {"bound": "2000000", "fresh": "2000005"}}
MIGRATED = {"unfinished": False, "holder": None, **SERVED}
ON, BACK, REFUSED = "goes on", "puts the others back", "is refused"


def live(**more):
    return fleets.store(guarded=True, **more)


def noted(*sides, **more):
    return {"sides": {"nodes": dict(zip(NAMES, sides, strict=True)), "open": None, "epoch": 3, "timeline": 1, **more}}


def plan(states, store, record, asked=None, change=lambda looks: None):
    nodes = fleets.nodes(*(state.replace("lost", "held") for state in states))
    for node, state in zip(nodes, states, strict=True):
        node["look"]["config"]["quorum"] = 2
        node["look"] = {"unreachable": True, "msg": "no route"} if state == "lost" else node["look"]
    change([node["look"] for node in nodes])
    found = store(record=fleets.record(**record))
    running = [node["look"].get("probe", {}).get("process", {}).get("running") for node in nodes]
    found["sessions"] = [one for one, runs in zip(found["sessions"], running, strict=True) if runs]
    timelock = {"refusals": [], "namespaces": ["orders", "shop"]}
    return fleets.orders(nodes, found, timelock, **asked or {})


def course_of(planned):
    if planned["refusals"]:
        assert planned["refusals"][0]["found"].startswith("orders-3"), planned["refusals"]
        return REFUSED
    assert planned["absent"] == list(planned["nodes_left_out"]) == NAMES[2:]
    assert any(note.startswith("orders-3") for note in planned["notes"])
    return BACK if planned["only_back"] else ON


EMBEDDED_HELD, TIMELOCK_HELD = ("held", "held", "lost"), ("held timelock", "held timelock", "lost")
TIMELOCK_DOWN = ("timelock down seen", "timelock down seen", "lost")


@pytest.mark.parametrize(
    ("states", "store", "record", "asked", "course"),
    [
        # A migration
        (EMBEDDED_HELD, INVALIDATED, noted(HELD, HELD, HELD), None, ON),
        (EMBEDDED_HELD, INVALIDATED, noted(ORDERS, ORDERS, ORDERS), None, ON),
        (EMBEDDED_HELD, INVALIDATED, {}, None, ON),
        (EMBEDDED_HELD, INVALIDATED, {"numbers": {}}, None, REFUSED),
        (TIMELOCK_DOWN, INVALIDATED, {"numbers": MIGRATED["numbers"]}, None, REFUSED),
        (EMBEDDED_HELD, INVALIDATED, noted(OLD, OLD, OLD), None, REFUSED),
        (("timelock", "timelock", "lost"), INVALIDATED, noted(ORDERS, ORDERS, ORDERS), None, REFUSED),
        (EMBEDDED_HELD, ACTIVE, noted(HELD, HELD, HELD), None, ON),
        (EMBEDDED_HELD, ACTIVE, noted(OLD, OLD, OLD), None, BACK),
        (EMBEDDED_HELD, ACTIVE, noted(HELD, HELD, ORDERS), None, REFUSED),
        (EMBEDDED_HELD, ACTIVE, {}, None, REFUSED),
        (EMBEDDED_HELD, ACTIVE, noted(HELD, HELD, HELD, epoch=2), None, REFUSED),
        (EMBEDDED_HELD, ACTIVE, noted(HELD, HELD, HELD, timeline=0), None, REFUSED),
        (("leader", "leader", "lost"), ACTIVE, noted(OLD, OLD, OLD), None, REFUSED),
        (("leader", "leader", "lost"), ACTIVE, {**noted(OLD, OLD, HELD), "unfinished": False}, None, REFUSED),
        (EMBEDDED_HELD, ACTIVE, noted(HELD, HELD, HELD), {"rehearsal": "whole"}, BACK),
        # A repair
        (EMBEDDED_HELD, INVALIDATED, {"repair": "rest", **noted(ORDERS, ORDERS, ORDERS, open=ORDERS)}, REPAIR, ON),
        (EMBEDDED_HELD, INVALIDATED, {"repair": "rest", **noted(HELD, HELD, HELD)}, REPAIR, REFUSED),
        # A migrated service
        (TIMELOCK_DOWN, INVALIDATED, MIGRATED, NEW_LIST, ON),
        (TIMELOCK_DOWN, INVALIDATED, {**MIGRATED, "numbers": {}}, NEW_LIST, REFUSED),
        (TIMELOCK_DOWN, INVALIDATED, {**MIGRATED, "nodes": NAMES[:2]}, NEW_LIST, REFUSED),
        (("held timelock", "timelock", "lost"), INVALIDATED, MIGRATED, NEW_LIST, ON),
        (("timelock", "timelock", "lost"), INVALIDATED, MIGRATED, NEW_LIST, REFUSED),
        (("leader down seen", "leader down seen", "lost"), ACTIVE, MIGRATED, NEW_LIST, REFUSED),
        # A rollback
        (EMBEDDED_HELD, INVALIDATED, noted(ORDERS, ORDERS, HELD), REVERSE, ON),
        (EMBEDDED_HELD, INVALIDATED, noted(HELD, HELD, ORDERS), REVERSE, REFUSED),
        (EMBEDDED_HELD, INVALIDATED, noted(OLD, OLD, OLD), REVERSE, REFUSED),
        (EMBEDDED_HELD, INVALIDATED, {}, REVERSE, REFUSED),
        (TIMELOCK_HELD, INVALIDATED, {**REVERSE, **noted(OLD, OLD, OLD)}, REVERSE, ON),
        (TIMELOCK_HELD, INVALIDATED, {**REVERSE, **SERVED, **noted(ORDERS, ORDERS, ORDERS)}, REVERSE, BACK),
        (TIMELOCK_HELD, INVALIDATED, {**REVERSE, **noted(ORDERS, ORDERS, ORDERS)}, REVERSE, REFUSED),
        # A rename
        (TIMELOCK_HELD, INVALIDATED, {**RENAMING, **noted(HELD, HELD, HELD)}, RENAME, ON),
        (TIMELOCK_HELD, INVALIDATED, {**RENAMING, **noted(SHOP, SHOP, SHOP)}, RENAME, ON),
        (TIMELOCK_HELD, INVALIDATED, {**RENAMING, **SERVED, **noted(ORDERS, ORDERS, ORDERS)}, RENAME, BACK),
        (
            ("timelock down seen shop", "held timelock", "lost"), INVALIDATED, {**RENAMING, **noted(SHOP, SHOP, SHOP)},
            {**RENAME, "rename_to": "orders"}, REFUSED,
        ),
    ],
)  # fmt: skip
def test_the_record_speaks_for_a_node_that_cannot_be_reached(states, store, record, asked, course):
    assert course_of(plan(states, store, record, asked)) == course


def turn_read_only(look):
    look["problems"] = [{"code": "config-not-writable", "found": "It is read-only."}]


@pytest.mark.parametrize(("is_intact", "course"), [(True, ON), (False, REFUSED)])
@pytest.mark.parametrize("state", ["held", "held timelock"])
def test_so_it_does_for_one_that_cannot_be_written_to_unless_its_hold_is_seen_to_be_gone(state, is_intact, course):
    def change(looks):
        turn_read_only(looks[2])
        looks[2]["probe"]["hold_intact"] = is_intact

    assert course_of(plan(("held", "held", state), INVALIDATED, noted(HELD, HELD, HELD), change=change)) == course


@pytest.mark.parametrize("file", [None, "boot:1:2"])
@pytest.mark.parametrize("code", ["config-missing", "config-invalid", "hold-impossible"])
@pytest.mark.parametrize(
    ("state", "record", "asked"),
    [
        ("held timelock", {**REVERSE, **noted(OLD, OLD, OLD)}, REVERSE),
        ("held timelock", {**RENAMING, **noted(SHOP, SHOP, SHOP)}, RENAME),
        ("timelock down seen", MIGRATED, NEW_LIST),
    ],
)
def test_no_node_is_started_beside_one_without_a_hold_whose_file_nobody_has_read(state, record, asked, code, file):
    def deploy_another_release(looks):
        looks[2].update(config=None, kvs=None, problems=[{"code": code, "found": "It cannot be read."}])
        looks[2]["probe"].update(hold=None, hold_intact=False, same_file=file)

    course = ON if (record, code, file) == (MIGRATED, "config-missing", None) else REFUSED
    assert course_of(plan((state,) * 3, INVALIDATED, record, asked, deploy_another_release)) == course


def test_no_node_is_started_on_another_cluster_than_the_one_that_a_lost_node_was_given():
    record = {**noted(HELD, HELD, ORDERS), "servers": ["https://192.0.2.1:8421"]}
    assert plan(EMBEDDED_HELD, INVALIDATED, record)["sides"] == dict(zip(NAMES, (HELD, HELD, "unknown"), strict=True))


def lose_route(look):
    no_route = {"weight": "fails", "code": "timelock-unreachable", "found": "no route", "do": "Open it."}
    servers = dict.fromkeys(fleets.SERVERS, no_route)
    look["reach"] = {"findings": [], "unchecked": None, "detours": [], "servers": servers}


def lose_trust_store(look):
    look["problems"] = [{"code": "config-tls-missing", "found": "There is no trust store."}]


@pytest.mark.parametrize("fault", [lose_route, lose_trust_store])
@pytest.mark.parametrize(
    ("state", "record", "asked"), [("held", noted(HELD, HELD, HELD), None), ("timelock down seen", MIGRATED, NEW_LIST)]
)
def test_a_node_that_is_down_and_would_not_start_keeps_no_other_down_unless_all_are_so(fault, state, record, asked):
    assert course_of(plan((state,) * 3, INVALIDATED, record, asked, lambda looks: fault(looks[2]))) == ON
    assert plan((state,) * 3, INVALIDATED, record, asked, lambda looks: [*map(fault, looks)])["todo"] == "refused"


def use_another_cluster(look):
    look["config"]["timelock"] = {"servers": ["https://192.0.2.1:8421"]}


def obey_a_later_run(look):
    look["probe"]["epoch"] = {"service": "orders", "epoch": 5, "run_id": "later"}


OPEN, RENAMED = noted(ORDERS, ORDERS, ORDERS, open=ORDERS), {**MIGRATED, **RENAMING, "namespace": "shop"}


@pytest.mark.parametrize("place", range(3))
@pytest.mark.parametrize(
    ("odd", "oddity", "others", "record", "asked"),
    [
        ("timelock down seen", None, "timelock down seen shop", RENAMED, NEW_LIST),
        ("timelock", None, "timelock down seen shop", RENAMED, NEW_LIST),
        ("timelock down seen shop", None, "held", OPEN, None),
        ("timelock shop", None, "held", OPEN, None),
        ("timelock down seen shop", None, "held", {}, None),
        ("leader down seen shop", None, "held timelock", {**REVERSE, **noted(OLD, OLD, OLD)}, REVERSE),
        ("timelock down seen", use_another_cluster, "held", OPEN, None),
        ("held", obey_a_later_run, "held", noted(HELD, HELD, HELD), None),
    ],
)
def test_a_fault_of_a_node_hides_nothing_that_its_files_show(odd, oddity, others, record, asked, place):
    def codes(*changes):
        states = [odd if number == place else others for number in range(3)]
        planned = plan(states, INVALIDATED, record, asked, lambda looks: [one(looks[place]) for one in changes if one])
        return {one["code"] for one in planned["refusals"]}

    shown = codes(oddity)
    for fault in (lose_trust_store, turn_read_only):
        assert set() < shown <= codes(oddity, fault), fault.__name__


@pytest.mark.parametrize("is_back", [True, False])
@pytest.mark.parametrize("fault", [lose_route, lambda look: look.clear() or look.update(unreachable=True, msg="gone")])
@pytest.mark.parametrize(("state", "record"), [("held", noted(HELD, HELD, HELD)), ("timelock down seen", MIGRATED)])
def test_a_node_that_comes_or_goes_between_two_plans_keeps_no_other_down(state, record, fault, is_back):
    def planned(is_absent, **asked):
        asked = {"way_out": "resume", **asked}
        return plan((state,) * 3, INVALIDATED, record, asked, lambda looks: is_absent and fault(looks[2]))

    choices = {"orders": planned(is_back, choices={})["choice"]}
    kept = {"servers": fleets.SERVERS, "services": {"orders": planned(is_back, choices=choices)}}
    second = planned(not is_back, choices=choices, kept=kept)
    assert (second["refusals"], second["absent"]) == ([], [] if is_back else NAMES[2:])


def test_no_node_that_serves_gets_a_new_list_while_another_one_is_lost():
    def with_old_list(looks):
        for look in looks[:2]:
            look["config"]["timelock"] = {"servers": fleets.SERVERS[:1]}

    planned = plan(("timelock", "timelock down seen", "lost"), INVALIDATED, MIGRATED, NEW_LIST, with_old_list)
    assert (planned["nodes_to_stop"], planned["turns"]) == (NAMES[1:2], [NAMES[1:2]]), planned["refusals"]


def test_a_run_that_goes_on_by_ts_alone_has_the_side_of_a_lost_node_to_write_down_for_the_next():
    assert plan(EMBEDDED_HELD, INVALIDATED, noted(HELD, HELD, HELD, timeline=0))["sides"]["orders-3"] == ORDERS


@pytest.mark.parametrize(
    ("third", "opened", "stopped"),
    [("held timelock", SHOP, NAMES[2:]), ("held timelock", None, NAMES), ("timelock down seen", SHOP, NAMES)],
)
def test_a_rename_leaves_nodes_serving_only_if_none_can_have_used_the_old_namespace_since(third, opened, stopped):
    record = {**RENAMING, **noted(SHOP, SHOP, SHOP, open=opened)}
    planned = plan(("timelock shop", "timelock shop", third), INVALIDATED, record, RENAME)
    assert (planned["todo"], planned["nodes_to_stop"]) == ("rename", stopped)


def test_a_rollback_whose_bound_is_live_takes_a_held_node_along_and_stops_no_other():
    planned = plan(("leader", "leader", "held timelock"), live, {**REVERSE, **noted(OLD, OLD, HELD)}, REVERSE)
    assert (planned["todo"], planned["nodes_to_stop"]) == ("reverse", NAMES[2:]), planned["refusals"]


@pytest.mark.parametrize(("lacking", "todo", "left_out"), [(1, "reverse", NAMES[:1]), (2, "refused", [])])
def test_a_rollback_leaves_nodes_without_a_former_file_held_if_the_others_can_elect_a_leader(lacking, todo, left_out):
    def add_later(looks):
        for look in looks[:lacking]:
            look["config"].update(former=False, quorum=1)

    planned = plan(("timelock",) * 3, INVALIDATED, {"unfinished": False, "holder": None}, REVERSE, add_later)
    assert (planned["todo"], list(planned["nodes_left_out"]), planned["nodes_to_stop"]) == (todo, left_out, NAMES)


@pytest.mark.parametrize("store", [INVALIDATED, live])
@pytest.mark.parametrize("asked", [REVERSE, {"way_out": "resume"}])
def test_a_rollback_from_a_lost_timelock_goes_on_with_its_number_though_a_node_is_absent(store, asked):
    record = {**REVERSE, **noted(HELD, HELD, HELD), "highest_issued": "9000000"}
    asked = {**asked, "highest_issued": ""}
    choice = plan(EMBEDDED_HELD, store, record, {**asked, "choices": {}}).get("choice")
    planned = plan(EMBEDDED_HELD, store, record, {**asked, "choices": {"orders": choice}})
    assert (course_of(planned), planned["highest_issued"]) == (ON, "9000000")


# With the record as release 0.5.0 has left it

LOST = {"look": {"unreachable": True, "msg": "no route"}}


def plan_two(state, record, *, third=None, store=fleets.invalidated, told=None, fresh=None, **asked):
    """The plan for two nodes in that ``state``. Without a ``third`` the inventory has no other."""
    nodes = [*fleets.nodes(state, state), *([fleets.node(3, **third)] if third else [])]
    found = store(record=fleets.record(**record))
    found["sessions"] = [] if HELD in state else found["sessions"][:2]
    timelock = {"refusals": [], "namespaces": ["orders", "shop"] if "rename_to" in record else ["orders"]}
    nodes = fleets.telling(nodes, asked)
    read = [{**node, **(told or {})} for node in nodes], {"orders": found}, {**timelock, "fresh": fresh}
    planned = fleets.way_out(*read, **asked) if "way_out" in asked else plan_fleet(*read, fleets.settings(**asked))
    return planned["services"]["orders"]


@pytest.mark.parametrize("asked", [RENAME, REVERSE])
@pytest.mark.parametrize("epoch", [3, 4], ids=["migrated", "a new list since"])
def test_a_namespace_is_left_without_a_dropped_node_only_if_that_is_confirmed_to_be_down(epoch, asked):
    record = {**MIGRATED, "outcome": "migrated", "epoch": epoch, **noted(ORDERS, ORDERS, ORDERS, open=ORDERS)}
    for told in ({}, {"accept_unproven": "orders-3 is gone"}, {"confirmed_down": NAMES[:2]}):
        assert codes(plan_two("timelock", record, told=told, **asked)) == ["inventory-changed"]
    planned = plan_two("timelock", record, told={"confirmed_down": NAMES[2:]}, **asked)
    assert (codes(planned), list(planned["sides"])) == ([], NAMES[:2])


@pytest.mark.parametrize("asked", [RENAME, REVERSE])
@pytest.mark.parametrize("side", [HELD, "embedded"])
def test_a_node_that_a_finished_run_has_left_behind_may_have_joined_the_others(side, asked):
    record = {**MIGRATED, "outcome": "migrated", **noted(ORDERS, ORDERS, side, open=ORDERS)}
    assert codes(plan_two("timelock", record, **asked)) == ["inventory-changed"]
    assert codes(plan_two("timelock", record, told={"confirmed_down": NAMES[2:]}, **asked)) == []


@pytest.mark.parametrize("old", [2_000_010, 2_000_900])
def test_a_rename_is_renamed_back_though_the_only_node_that_had_the_new_namespace_is_gone(old):
    def store(**more):
        return fleets.invalidated(corroboration=[{"source": "punch table", "number": 2_000_400}], **more)

    record = {**RENAMING, "numbers": MIGRATED["numbers"], **noted(SHOP, SHOP, SHOP, open=SHOP)}
    asked = {"store": store, "fresh": {"orders": old, "shop": 2_000_500}}
    assert codes(plan_two("held timelock", record, way_out="resume", **asked)) == []
    assert codes(plan_two("held timelock", record, way_out="abort", **asked)) == ["inventory-changed"]
    back = plan_two("held timelock", record, way_out="abort", told={"confirmed_down": NAMES[2:]}, **asked)
    assert (back["todo"], back["renamed_from"], back["namespace"]) == ("rename", "shop", "orders"), back["refusals"]


def test_abort_finishes_a_rename_if_neither_record_nor_nodes_show_how_far_it_has_come(snapshot):
    asked = {"way_out": "abort", "told": {"confirmed_down": NAMES[2:]}, "fresh": {"orders": 2_000_900, "shop": 3}}
    planned = plan_two("held timelock", {**RENAMING, "numbers": MIGRATED["numbers"]}, **asked)
    assert (planned["todo"], planned["renamed_from"], planned["namespace"]) == ("rename", "orders", "shop")
    assert planned["notes"] == snapshot


def test_a_resume_keeps_a_dropped_node_on_record_so_that_an_abort_stays_refused():
    record = noted(ORDERS, ORDERS, ORDERS, open=ORDERS)
    resumed = plan_two("held", record, way_out="resume")
    assert (resumed["todo"], resumed["sides"]["orders-3"]) == ("migrate", ORDERS)
    for left in (record, {"nodes": NAMES[:2], **noted(HELD, HELD, ORDERS)}):
        assert codes(plan_two("held", left, way_out="abort")) == ["inventory-changed"]


@pytest.mark.parametrize("way_out", ["resume", "abort"])
def test_a_rollback_of_a_migration_turns_around_if_a_lost_node_may_be_on_timelock(way_out):
    planned = plan_two("held", {**REVERSE, **noted(ORDERS, ORDERS, ORDERS)}, third=LOST, way_out=way_out)
    assert (planned["todo"], planned["turns_around"], planned["absent"]) == ("migrate", True, NAMES[2:])


@pytest.mark.parametrize(("way_out", "todo"), [("resume", "migrate"), ("abort", "put back")])
@pytest.mark.parametrize(("written", "counts"), [(3, True), (2, False)])
def test_the_sides_of_an_earlier_epoch_count_while_no_node_has_obeyed_a_later_run(way_out, todo, written, counts):
    record = {"epoch": 4, **noted(HELD, HELD, HELD, epoch=written)}
    planned = plan_two("held", record, third=LOST, store=fleets.store, way_out=way_out)
    assert planned["todo"] == (todo if counts else "refused"), planned["refusals"]
