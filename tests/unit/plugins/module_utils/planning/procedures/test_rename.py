# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What speaks against another namespace for a service, and what is done to give it one."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.status import fleet_status
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning.procedures.test_rollback import codes

BEGUN = {**fleets.record(), "direction": "rename", "rename_to": "shop", "renamed_from": "orders", "numbers": {}}


def nodes(*modes, namespaces=()):
    """Each one runs, also if it is held, and has a file for TimeLock unless it is a leader."""
    made = [fleets.node(number, look=fleets.look(number, mode)) for number, mode in enumerate(modes, 1)]
    for at, config in enumerate(node["look"]["config"] for node in made):
        if config["mode"] == "held":
            config.update(fleets.look(1, "timelock")["config"], mode="held")
        if namespaces:
            config["namespace"] = config["shared"]["namespace"] = namespaces[at]
    return made


SHOP = {"name": "shop-1", "service": "shop", "host": "10.0.1.1"}
MIGRATED = ("timelock", "timelock", "timelock")


def plan(made, store=None, record=None, listed=("orders",), others=(), direction="rename", fresh=None, **more):
    stores = {"orders": {**(store or fleets.invalidated()), "record": record, "guarded": False}}
    for node in others:
        stores[node["service"]] = fleets.store(identity={**fleets.IDENTITY, "database": node["service"]})
    timelock = {"refusals": [], "namespaces": list(listed), "fresh": fresh or {}}
    asked = {"direction": direction, "rename_to": "shop", "accept_old_namespace": "no copy is left", **more}
    fleet = fleets.plan([*made, *others], stores, timelock, **asked)
    return fleet, fleet["services"]["orders"]


def test_a_migrated_service_is_renamed_with_all_its_nodes_stopped():
    fleet, service = plan(nodes(*MIGRATED))
    assert (service["refusals"], service["todo"]) == ([], "rename")
    assert (service["renamed_from"], service["namespace"]) == ("orders", "shop")
    assert service["nodes_to_stop"] == ["orders-1", "orders-2", "orders-3"]
    assert "orders -> shop" in fleet["table"][1]


def test_a_name_that_nobody_compared_with_those_of_services_left_out_is_noted():
    unseen = {**fleets.node(4, "users"), "look": None}
    service = plan(nodes(*MIGRATED), others=[unseen])[1]
    note, warning = service["notes"]
    assert fleets.notes(service, "unchecked") == [note] and "shop" in note
    assert plan(nodes(*MIGRATED), others=[fleets.node(4, "users")])[1]["notes"] == [warning]


def test_a_rename_begins_only_if_the_operator_vouches_that_no_old_file_can_start():
    for told in ({}, {"accept_unproven": "all is checked"}):
        (refusal,) = plan(nodes(*MIGRATED), accept_old_namespace="", **told)[1]["refusals"]
        assert refusal["code"] == "proof-missing" and "timelock_accept_old_namespace" in refusal["do"]
    assert codes(plan(nodes(*MIGRATED), accept_old_namespace="true")) == ["reason-missing", "proof-missing"]
    (note,) = fleets.notes(plan(nodes(*MIGRATED))[1], "accepted")
    assert "no copy is left" in note and "orders" in note

    half = nodes("timelock", "held", "held", namespaces=("shop", "orders", "orders"))
    assert codes(plan(half, record=BEGUN, listed=("orders", "shop"), accept_old_namespace="")) == []
    assert plan(nodes(*MIGRATED, namespaces=["shop"] * 3), listed=("orders", "shop"))[1]["notes"] == []


@pytest.mark.parametrize(("record", "todo", "old"), [(None, "nothing", None), (BEGUN, "rename", "orders")])
def test_a_service_whose_nodes_all_have_the_name_is_left_alone_unless_its_rename_has_not_ended(record, todo, old):
    _fleet, service = plan(nodes(*MIGRATED, namespaces=["shop"] * 3), record=record, listed=("orders", "shop"))
    assert (service["refusals"], service["todo"], service["renamed_from"]) == ([], todo, old)


@pytest.mark.parametrize(
    ("record", "refused"),
    [
        (None, ["timelock-namespace-used"]),
        ({"namespace": "orders", "rename_to": "shop"}, []),
        ({"namespace": "orders", "renamed_from": "shop"}, []),
        ({"namespace": "orders", "rename_to": "till"}, ["timelock-namespace-used"]),
        ({"namespace": "orders", "rename_to": "shop", "servers": ["https://other:8421"]}, ["timelock-namespace-used"]),
    ],
)
def test_a_namespace_that_timelock_has_is_taken_only_where_the_record_says_whose_it_is(record, refused):
    record = record and {"servers": fleets.SERVERS, **record}
    assert codes(plan(nodes(*MIGRATED), record=record, listed=("orders", "shop"))) == refused
    assert codes(plan(fleets.three("timelock", adopt_namespace=True), record=record, listed=("orders", "shop"))) == []


@pytest.mark.parametrize(
    ("made", "more", "code"),
    [
        (nodes("leader", "leader", "leader"), {"store": fleets.store()}, "rename-not-migrated"),
        (nodes(*MIGRATED), {"record": fleets.record()}, "rename-not-migrated"),
        (nodes(*MIGRATED), {"record": {**BEGUN, "direction": "reverse"}}, "reverse-unfinished"),
        (nodes(*MIGRATED), {"listed": ()}, "timelock-behind-backup"),
        (nodes(*MIGRATED), {"others": [{**fleets.nodes("leader shop")[0], **SHOP}]}, "inventory-namespace-shared"),
    ],
)
def test_only_a_migrated_service_is_renamed_from_a_namespace_that_timelock_has_to_one_of_its_own(made, more, code):
    assert code in codes(plan(made, **more))


def test_one_service_and_its_new_name_are_named():
    fleet, _service = plan(nodes(*MIGRATED), rename_to=None)
    assert fleet["refused"] and "rename-unclear" in fleet["reasons"][0]
    fleet, _service = plan(nodes(*MIGRATED), others=[fleets.node(1, "users")], playing=["orders-1", "users-1"])
    assert fleet["refused"] and "rename-unclear" in fleet["reasons"][0]


HALF = ("timelock", "held", "held")


def test_a_rename_that_did_not_end_goes_on_but_to_no_other_name_and_with_no_third_one():
    made = nodes(*HALF, namespaces=("shop", "orders", "orders"))
    _fleet, service = plan(made, record=BEGUN, listed=("orders", "shop"))
    assert (service["refusals"], service["todo"]) == ([], "rename")
    assert (service["renamed_from"], service["renamed"]) == ("orders", ["orders-1"])
    assert service["nodes_to_stop"] == ["orders-1", "orders-2", "orders-3"]
    assert "rename-unfinished" in codes(plan(made, record=BEGUN, listed=("orders", "shop"), rename_to="till"))
    made = nodes(*HALF, namespaces=("till", "orders", "orders"))
    assert codes(plan(made, record=BEGUN, listed=("orders", "shop"))) == ["config-nodes-disagree"]


def test_it_goes_on_without_a_node_that_its_operator_says_is_gone_for_good():
    made = nodes("timelock", "held", namespaces=("shop", "orders"))
    assert codes(plan(made, record=BEGUN, listed=("orders", "shop"))) == ["inventory-changed"]
    planned = plan(made, record=BEGUN, listed=("orders", "shop"), confirmed_down=["orders-3"])
    assert codes(planned) == []
    assert any("orders-3" in note for note in planned[1]["notes"])


def test_one_of_a_service_that_began_on_timelock_goes_on_as_well():
    empty = fleets.invalidated(code="bound-unreadable", reason="No row.", empty_table=True) | {"backup": None}
    assert codes(plan(nodes(*MIGRATED), empty)) == []
    made = nodes(*HALF, namespaces=("shop", "orders", "orders"))
    assert codes(plan(made, empty, record=BEGUN, listed=("orders", "shop"))) == []


@pytest.mark.parametrize("direction", ["migrate", "reverse"])
def test_nothing_else_is_done_before_it_has_ended_and_status_says_what_to_type(direction):
    planned = plan(nodes(*MIGRATED), record=BEGUN, direction=direction)
    assert codes(planned) == ["rename-unfinished"] and "TimeLock is lost" not in planned[0]["reasons"][0]
    now = fleet_status(planned[0])["services"]["orders"]
    assert now["do"] == "resume.yml --limit orders-1,orders-2,orders-3"
    assert (now["state"], now["alarming"]) == ("being renamed", False)


BOTH = ("orders", "shop")


@pytest.mark.parametrize("direction", ["rename", "migrate"])
@pytest.mark.parametrize("namespaces", [("shop", "orders", "orders"), ("orders", "shop", "orders")])
def test_the_higher_of_the_two_namespaces_is_held_against_what_is_known(direction, namespaces):
    """What was noted down by wall clock after a node was renamed is from the new one."""
    store = {**fleets.invalidated(), "corroboration": [{"source": "punch table", "number": 2_000_500}]}
    record = {**BEGUN, "numbers": {"bound": "2000000", "fresh": "2000100"}}
    made = nodes("timelock", "timelock", "held", namespaces=namespaces)
    known = {"store": store, "record": record, "listed": BOTH, "direction": direction}

    def wrong(orders, shop):
        found = codes(plan(made, fresh={"orders": orders, "shop": shop}, **known))
        return "timelock-behind-backup" in found

    assert not wrong(2_000_101, 2_000_501)
    (first, *_others) = namespaces
    assert not wrong(2_000_100, 2_000_501), "a resumed rename records the higher of the two"
    assert wrong(2_000_100, 2_000_100)
    assert wrong(2_000_101, 2_000_500) == (first == "shop")


def test_nodes_that_run_with_the_old_and_the_new_namespace_at_once_alarm():
    made = nodes(*MIGRATED, namespaces=("shop", "orders", "orders"))
    living = {"holder_gone": lambda holder: False}
    fleet, service = plan(made, record=BEGUN, listed=BOTH, direction="migrate")
    assert [refusal["code"] for refusal in service["drifted"]] == ["config-drifted"]
    now = fleet_status(fleet)
    assert (now["alarming"], now["services"]["orders"]["do"]) == (["orders"], "see config-drifted")
    assert fleet_status(plan(made, record=BEGUN, listed=BOTH, direction="migrate", **living)[0])["alarming"] == []
    for down in made[1:]:
        down["look"]["probe"]["process"]["running"] = False
    assert fleet_status(plan(made, record=BEGUN, listed=BOTH, direction="migrate")[0])["alarming"] == []


def refusal(planned, code):
    (found,) = [one for one in planned[1]["refusals"] if one["code"] == code]
    return found


def test_a_node_that_has_its_embedded_file_again_amid_a_rename_gets_the_one_for_timelock_and_it_goes_on(snapshot):
    made = nodes("held", "held", "leader")
    made[2]["look"] = fleets.look(3, running=False)
    do = refusal(plan(made, record=BEGUN), "rename-not-migrated")["do"]
    assert "orders-3" in do and do == snapshot
    made[2]["look"] = fleets.look(3, "timelock", running=False)
    made[2]["look"]["probe"]["seen_before"] = True
    assert codes(plan(made, record=BEGUN)) == []
    assert refusal(plan(nodes("timelock", "leader")), "rename-not-migrated")["do"] == snapshot


def test_a_store_that_is_active_again_amid_a_rename_is_invalidated_again_and_it_goes_on(snapshot):
    record = {**BEGUN, "numbers": {"bound": "2000000", "fresh": "2000500"}}
    older = fleets.store(bound=1_900_000)
    do = refusal(plan(nodes("held", "held", "held"), older, record), "rename-not-migrated")["do"]
    assert do == snapshot
    again = {**fleets.invalidated(), "backup": 1_900_000}
    assert codes(plan(nodes("held", "held", "held"), again, record)) == []
    fleet, _service = plan(nodes("timelock", "held", "held"), older, record, direction="migrate")
    assert fleet_status(fleet)["services"]["orders"]["do"] == "see store-reactivated"


@pytest.mark.parametrize("direction", ["rename", "migrate", "reverse"])
def test_a_timelock_that_was_lost_amid_a_rename_is_brought_above_all_and_the_rename_goes_on(direction, snapshot):
    made = nodes(*HALF, namespaces=("shop", "orders", "orders"))
    known = {**fleets.invalidated(), "corroboration": [{"source": "punch table", "number": 2_000_900}]}
    record = {**BEGUN, "numbers": {"bound": "2000000", "fresh": "2000500"}}
    lost = {"accept_unproven": "looked", "highest_issued": "9000000"} if direction == "reverse" else {}
    planned = plan(made, known, record, listed=(), direction=direction, **lost)
    do = refusal(planned, "rename-unfinished" if direction == "reverse" else "timelock-behind-backup")["do"]
    assert "'TimeLock is lost'" in do and do == snapshot
    begun_anew = plan(made, known, record, BOTH, direction=direction, fresh={"orders": 5, "shop": 5}, **lost)
    assert any("orders" in one["do"] and "shop" in one["do"] for one in begun_anew[1]["refusals"])
    for node in made:
        node["look"]["probe"]["process"]["running"] = False
    brought = {"listed": BOTH, "fresh": {"orders": 9_000_001, "shop": 9_000_001}}
    assert codes(plan(made, known, record, **brought)) == []
    now = fleet_status(plan(made, known, record, direction="migrate", **brought)[0])["services"]["orders"]
    assert now["do"] == "resume.yml --limit orders-1,orders-2,orders-3"


@pytest.mark.parametrize("direction", ["migrate", "reverse", "rename"])
def test_a_node_that_has_the_namespace_again_which_was_left_alarms_and_nothing_is_done_with_its_service(
    direction, snapshot
):
    ended = {**BEGUN, "unfinished": False, "outcome": "renamed", "namespace": "shop"}
    listed = ("orders", "shop")
    back = nodes(*MIGRATED, namespaces=("shop", "orders", "shop"))
    fleet, service = plan(back, record=ended, listed=listed, direction=direction)
    assert "config-drifted" in fleets.codes(service)
    now = fleet_status(fleet)
    assert now["alarming"] == ["orders"]
    (drifted,) = [one for one in service["refusals"] if one["code"] == "config-drifted"]
    assert "orders-2" in drifted["found"] and drifted["do"] == snapshot
    assert any(drifted["do"] in line for line in now["lines"])
    all_well = nodes(*MIGRATED, namespaces=("shop", "shop", "shop"))
    assert plan(all_well, record=ended, listed=listed, direction="migrate")[1]["refusals"] == []
    came_to_nothing = {**ended, "outcome": "put back", "namespace": "orders"}
    assert plan(nodes(*MIGRATED), record=came_to_nothing, direction="migrate")[1]["refusals"] == []


@pytest.mark.parametrize("before", [{"namespace": "orders"}, {"namespace": "orders", "renamed_from": "shop"}])
def test_no_node_is_to_get_the_namespace_of_a_record_that_is_older_than_the_rename_of_its_service(before, snapshot):
    """A backup of the store was restored, of before."""
    record = fleets.finished(outcome="migrated", epoch=1, **before)
    made = nodes(*MIGRATED, namespaces=("shop", "shop", "shop"))
    for node in made:
        node["look"]["probe"].update(epoch={"epoch": 2, "run_id": "renaming"}, as_switched=True)
    fleet, service = plan(made, record=record, listed=BOTH, direction="migrate", fresh={"shop": 5_000_000})
    now = fleet_status(fleet)
    assert (service["refusals"], now["services"]["orders"]["state"], now["alarming"]) == ([], "migrated", [])
    assert service["notes"] == snapshot

    made[1]["look"]["probe"]["as_switched"] = False
    (told,) = plan(made, record=record, listed=BOTH, direction="migrate")[1]["refusals"]
    assert told["found"].startswith("orders-2 ") and told["do"] == snapshot


@pytest.mark.parametrize("running", [False, True])
def test_a_node_that_is_held_with_the_namespace_that_was_left_alarms_only_where_it_runs(running, snapshot):
    """It was gone when the rename ended without it."""
    ended = {**BEGUN, "unfinished": False, "holder": None, "outcome": "renamed", "namespace": "shop"}
    back = nodes("timelock", "timelock", "held", namespaces=("shop", "shop", "orders"))
    back[2]["look"]["probe"]["process"]["running"] = running
    fleet, service = plan(back, record=ended, listed=BOTH, direction="migrate")
    now = fleet_status(fleet)
    assert now["alarming"] == (["orders"] if running else [])
    assert [one["msg"] for one in service["refusals"]] == snapshot
