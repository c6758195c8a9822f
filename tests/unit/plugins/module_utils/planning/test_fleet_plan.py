# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the plan of a fleet lets through, and what it refuses."""

from __future__ import annotations

import re

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.checks.inventory import shared_nodes
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.status import fleet_status
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning.fleets import plan


def codes(planned, service="orders"):
    return [refusal["code"] for refusal in planned["services"][service]["refusals"]]


def spoiled(number, change):
    """Three nodes, of which ``change`` has altered the look at one."""
    nodes = fleets.three()
    change(nodes[number - 1]["look"])
    return nodes


@pytest.mark.parametrize(
    ("version", "refused"),
    [("0.642.9", ["timelock-too-old"]), ("new", ["config-version-unknown"]), ("0.643.0", []), (None, [])],
)
def test_timelock_servers_that_can_issue_a_timestamp_twice_are_refused(version, refused):
    planned = plan(fleets.three(config={"version": "0.643.0"}), server_version=version)
    assert (planned["refused"], fleets.codes(planned)) == (bool(refused), refused)
    assert all(version in reason for reason in planned["reasons"])


def test_all_refusals_of_all_services_come_together():
    nodes = [*fleets.three(), fleets.node(4, "users", look={"unreachable": True, "msg": "no route"})]
    nodes[0]["look"]["probe"]["process"]["listening_own"] = []
    planned = plan(nodes, {"orders": fleets.absent(), "users": None}, playing=PLAYING)
    assert (codes(planned), codes(planned, "users")) == (["probe-blind", "bound-absent"], ["node-unreachable"])
    assert len(planned["reasons"]) == 3


def test_a_store_and_a_timelock_that_are_both_down_are_both_told_unless_timelock_is_said_to_be_lost():
    down = fleets.three(), fleets.NO_STORE, fleets.NO_QUORUM
    assert codes(plan(*down)) == codes(plan(*down, direction="reverse")) == ["kvs-unreachable", "timelock-unreachable"]
    assert codes(plan(*down, direction="reverse", highest_issued="9")) == ["kvs-unreachable"]


def unreachable(number):
    return spoiled(number, lambda look: (look.clear(), look.update(unreachable=True, msg="no route")))


@pytest.mark.parametrize(
    ("seen", "code"),
    [
        ({"listening_own": [], "sockets": []}, "node-unhealthy-before"),
        ({"listening_own": []}, "node-unhealthy-before"),
        ({"sockets": []}, "node-unhealthy-before"),
        ({"listening_own": [], "listening_anywhere": True}, "probe-blind"),
    ],
)
def test_a_node_that_was_started_a_moment_ago_is_called_that(seen, code):
    """But for one that is at work, and not where the inventory says."""
    nodes = spoiled(2, lambda look: look["probe"]["process"].update(started_at=fleets.CLOCK - 3, **seen))
    (refusal,) = fleets.orders(nodes)["refusals"]
    assert refusal["code"] == code
    assert (" 3 s " in refusal["found"]) == (code == "node-unhealthy-before")


def test_a_server_of_timelock_that_does_not_answer_is_named_once():
    silent = {**fleets.TIMELOCK, "silent": {"http://127.0.0.1:9": "gave no answer"}}
    nodes, stores, settings = orders_and_users()
    planned = plan(nodes, stores, silent, **settings)
    for lines in (planned["table"], fleet_status(planned)["lines"], planned["services"]["users"]["notes"]):
        assert str(lines).count("http://127.0.0.1:9") == 1


@pytest.mark.parametrize("number", [1, 2, 3])
def test_a_node_that_cannot_be_reached_hides_nothing_that_speaks_against_the_others_the_store_and_timelock(number):
    nodes = unreachable(number)
    nodes[number % 3]["look"]["config"]["shared"]["kvs"] = {"hosts": ["x"]}
    store = fleets.store(missing_rights=["GRANT x"], corroboration=[{"source": "_punch", "number": 2_000_001}])
    expected = ["node-unreachable", "config-nodes-disagree", "kvs-denied", "bound-contradicted"]
    assert codes(plan(nodes, store, fleets.NO_QUORUM)) == [*expected, "timelock-unreachable"]
    assert codes(plan(nodes, store, fleets.LISTED)) == [*expected, "timelock-namespace-used"]


def test_a_store_that_is_active_again_has_not_lost_its_invalidation_alone_where_a_node_was_not_seen():
    """That one may use it."""
    nodes = unreachable(1)
    nodes[1]["look"], nodes[2]["look"] = fleets.look(2, "timelock"), fleets.look(3, "held", running=False)
    planned = plan(nodes, fleets.store(record=fleets.record()), fleets.LISTED)
    refusals = {one["code"]: one["do"] for one in planned["services"]["orders"]["refusals"]}
    assert list(refusals) == ["node-unreachable", "config-mixed-active"]
    assert "timelock_accept_unproven" not in refusals["config-mixed-active"]


@pytest.mark.parametrize(
    ("mode", "store", "direction"),
    [
        ("leader", fleets.store(), "migrate"),
        ("timelock", fleets.invalidated(missing_rights=["GRANT x"]), "migrate"),
        ("timelock", fleets.invalidated(), "reverse"),
        ("leader", fleets.store(), "reverse"),
    ],
)
def test_nothing_is_said_of_a_service_that_depends_on_a_node_which_nobody_saw(mode, store, direction):
    """Such as its sessions, or that none of its nodes is on TimeLock."""
    nodes = [unreachable(1)[0], *fleets.three(mode)[1:]]
    listed = {"refusals": [], "namespaces": ["orders"] if mode == "timelock" else []}
    assert codes(plan(nodes, store, listed, direction=direction)) == ["node-unreachable"]


def probe(**changes):
    return lambda look: look["probe"].update(changes)


def process(**changes):
    return lambda look: look["probe"]["process"].update(changes)


OBJECTION = {"code": "probe-blind", "found": "It names process 1.", "do": "Correct it.", "is_grave": True}
NAMED = {"path": "/etc/install.yml.in", "named": "/etc/install.yml", "is_backup": False}


@pytest.mark.parametrize(
    ("change", "code", "value"),
    [
        (probe(**fleets.look(2, running=False)["probe"]), "node-unhealthy-before", "atlasdb_pid_file"),
        (probe(health={"ok": False, "detail": "status 404"}), "node-unhealthy-before", "atlasdb_health_url"),
        (process(suspended=[4711]), "node-unhealthy-before", "kill -CONT 4711"),
        (process(listening_own=[9]), "probe-blind", "orders-2"),
        (process(running=False), "probe-blind", "orders-2"),
        (process(sockets=[]), "probe-blind", "orders-2"),
        (probe(objections=[OBJECTION]), "probe-blind", "orders-2: It names process 1. Correct it."),
        (lambda look: look["problems"].append(OBJECTION), "probe-blind", "Correct it."),
        (probe(named_instead=[{**NAMED, "is_backup": True}]), "config-missing", NAMED["path"]),
        (lambda look: look["config"]["shared"].update(kvs={"hosts": ["x"]}), "config-nodes-disagree", "orders-2"),
        (lambda look: look.update(fleets.look(2, "timelock")), "config-mixed-active", "orders-2"),
        (lambda look: look.update(fleets.look(2, "held", False)), "kvs-identity", "orders-2"),
        (lambda look: look.update(failed=True, code="config-missing", found="F.", do="D."), "config-missing", "D."),
    ],
)
def test_a_service_is_refused_for_what_is_wrong_with_one_node(change, code, value):
    nodes, store = spoiled(2, change), fleets.store()
    if not nodes[1]["look"].get("probe", {}).get("process", {}).get("running", True):
        del store["sessions"][1]
    (refusal,) = fleets.orders(nodes, store)["refusals"]
    assert refusal["code"] == code and value in refusal["msg"]


@pytest.mark.parametrize(
    ("change", "value"),
    [
        (lambda look: look["config"].update(harmless_keys=["connection.testQuery"]), "connection.testQuery"),
        (lambda look: look.update(unseen_tasks=["a hook includes {{ told }}.yml"]), "{{ told }}.yml"),
        (probe(stops_along=["ui.service"]), "ui.service"),
        (probe(objections=[{**OBJECTION, "is_grave": False}]), "It names process 1. Correct it"),
    ],
)
def test_what_is_only_odd_about_one_node_is_noted(change, value):
    service = fleets.orders(spoiled(2, change))
    (note,) = service["notes"]
    assert service["todo"] == "migrate" and "orders-2" in note and value in note


@pytest.mark.parametrize("suspended", [[], [4711]])
def test_a_held_node_whose_process_has_not_ended_is_noted_with_it(suspended):
    nodes = spoiled(3, lambda look: look.update(fleets.look(3, "held")))
    process(pids=[{"pid": 4711}], suspended=suspended)(nodes[2]["look"])
    (note,) = [note for note in fleets.orders(nodes)["notes"] if "4711" in note]
    assert "orders-3" in note and ("kill -CONT 4711" in note) == bool(suspended)


@pytest.mark.parametrize(
    ("more", "code"),
    [
        ({"missing_rights": ["GRANT x"]}, "kvs-denied"),
        ({"record_at_risk": {"found": "F.", "do": "D."}}, "kvs-record-at-risk"),
        ({"record": fleets.record(numbers={"bound": "2000001"})}, "bound-below-record"),
        ({"record": fleets.record(numbers={"bound": "1", "fresh": "2000001"})}, "bound-below-record"),
        ({"corroboration": [{"source": "_punch", "number": 2_000_001}]}, "bound-contradicted"),
        ({"record": fleets.record(identity={**fleets.IDENTITY, "system_identifier": "8"})}, "kvs-identity"),
        ({"record": fleets.record(identity={**fleets.IDENTITY, "position": 1001})}, "kvs-identity"),
        ({"record": fleets.record(nodes=["orders-4"])}, "inventory-changed"),
    ],
)
def test_a_service_is_refused_for_what_is_wrong_with_its_store(more, code):
    assert codes(plan(found=fleets.store(**more))) == [code]


def test_a_run_that_brings_the_service_up_goes_on_with_a_record_that_may_be_lost_and_the_plan_notes_it():
    """Its nodes may be held until it has ended."""
    at_risk = {"record_at_risk": {"found": "Fewer copies.", "do": "ALTER."}}
    orders = fleets.orders(found=fleets.store(record=fleets.record(), **at_risk))
    assert (orders["todo"], orders["notes"]) == ("migrate", ["Fewer copies. ALTER."])
    migrated = fleets.invalidated(**at_risk), fleets.LISTED
    serving = fleets.orders(fleets.three("timelock"), *migrated, direction="reverse")
    assert fleets.codes(serving) == ["kvs-record-at-risk"]
    down = fleets.three("timelock", running=False)
    back = fleets.orders(down, *migrated, direction="reverse", confirmed_down=[node["name"] for node in down])
    assert back["todo"] == "reverse" and "Fewer copies. ALTER." in back["notes"]


def test_nodes_of_one_machine_may_share_a_unit_and_a_stop_command_that_stop_nothing():
    means = {"host": "app-1", "unit": "app", "variables": {"atlasdb_service_manager": "command"}}

    def refused(command):
        nodes = [fleets.node(1, name, stop_command=command, **means) for name in ("orders", "users")]
        return set(shared_nodes({node["service"]: [node] for node in nodes}))

    assert (refused("/bin/true"), refused("/opt/stop")) == (set(), {"orders", "users"})


def test_services_that_stop_with_a_node_are_not_named_where_no_node_is_to_be_stopped():
    nodes = fleets.three("timelock", probe={"stops_along": ["ui.service"]})
    assert fleets.orders(nodes, fleets.invalidated(), fleets.LISTED)["notes"] == []


def test_once_the_store_is_invalidated_a_run_goes_on_without_a_node_that_is_gone_for_good():
    held, record = fleets.of_modes("held", "held"), fleets.record()
    gone = plan(held, fleets.invalidated(record=record), fleets.LISTED)
    assert codes(gone) == []
    assert any("orders-3" in note for note in gone["services"]["orders"]["notes"])
    replaced = {**record, "nodes": ["orders-1", "orders-4"]}
    assert codes(plan(held, fleets.invalidated(record=replaced), fleets.LISTED)) == []
    for changed in ({"numbers": {"bound": "1999999"}}, {"direction": "reverse"}, {"numbers": {}}):
        other = plan(held, fleets.invalidated(record={**record, **changed}), fleets.LISTED)
        assert "inventory-changed" in codes(other), changed
    assert codes(plan(held, fleets.store(record=record), fleets.LISTED)) == ["inventory-changed"]


@pytest.mark.parametrize(
    ("told", "refused"),
    [
        ({"confirmed_down": ["orders-3"]}, []),
        ({"accept_unproven": "checked: orders-1, orders-2; NOT checked: orders-3"}, ["inventory-changed"]),
        ({}, ["inventory-changed"]),
    ],
)
@pytest.mark.parametrize("mode", ["leader", "held"])
def test_before_that_it_does_so_only_where_its_operator_confirms_the_node(mode, told, refused):
    made = [fleets.node(number, look=fleets.look(number, mode, running=mode == "leader")) for number in (1, 2)]
    store = fleets.store(record=fleets.record(numbers={}))
    store["sessions"] = store["sessions"][:2] if mode == "leader" else []
    planned = plan(made, store, **told)
    assert codes(planned) == refused
    notes = [
        note for note in planned["services"]["orders"]["notes"] if "orders-3" in note and "NOT checked" not in note
    ]
    assert len(notes) == (0 if refused else 1)
    newcomer = {**store, "record": fleets.record(nodes=["orders-1", "orders-3"])}
    assert codes(plan(made, newcomer, **told)) == refused


def test_a_run_goes_on_with_another_store_where_its_operator_says_why():
    record = fleets.record(identity={**fleets.IDENTITY, "timeline": 2})
    planned = plan(found=fleets.store(record=record), accept_identity="a failover, replicated at once")
    assert codes(planned) == []
    assert "a failover, replicated at once" in fleets.notes(planned["services"]["orders"], "accepted")[0]
    record["numbers"]["bound"] = "2000001"
    planned = plan(found=fleets.store(record=record), accept_identity="a failover, replicated at once")
    assert codes(planned) == ["bound-below-record"]


def obeying(epoch: int, mode: str = "leader", running: bool = True) -> list:
    """Three nodes that have obeyed a run with ``epoch``."""
    return fleets.three(mode, running, probe={"epoch": {"service": "orders", "epoch": epoch, "run_id": "earlier"}})


@pytest.mark.parametrize("record", [None, fleets.finished()])
def test_a_store_that_lacks_a_run_which_its_nodes_have_obeyed_is_refused_until_somebody_says_why(record):
    planned = plan(obeying(4), fleets.store(record=record))
    assert codes(planned) == ["kvs-identity"] and re.search(r" 4\b", planned["reasons"][0])
    accepted = plan(obeying(4), fleets.store(record=record), accept_identity="the schema was dropped by hand")
    assert codes(accepted) == []
    assert "the schema was dropped by hand" in accepted["services"]["orders"]["notes"][0]
    assert codes(plan(obeying(3), fleets.store(record=fleets.finished()))) == []


def test_nodes_that_a_run_holds_of_which_the_store_lost_the_record_are_migrated_once_somebody_says_why():
    held = obeying(1, "held", False)
    assert {*codes(plan(held, fleets.store(record=None)))} == {"kvs-identity"}
    accepted = plan(held, fleets.store(record=None), accept_identity="the schema was dropped by hand")
    assert {*codes(accepted)} <= {"proof-missing"}, accepted["services"]["orders"]["refusals"]


@pytest.mark.parametrize(
    "ended",
    [
        {"outcome": "put back: the service runs as before"},
        {"outcome": "reversed", "direction": "reverse", "epoch": 4},
    ],
)
def test_a_held_node_that_comes_back_after_its_run_has_ended_gets_what_the_others_have(ended):
    back = spoiled(3, lambda look: look.update(fleets.look(3, "held", running=False)))
    record = fleets.finished(**ended)
    planned = plan(back, fleets.store(record=record))
    assert codes(planned) == ["config-nodes-disagree"]
    (refusal,) = planned["services"]["orders"]["refusals"]
    assert "orders-3" in refusal["found"] and "delete the .timelock-held file" in refusal["do"]
    back[2]["look"]["probe"]["hold_intact"] = False
    assert codes(plan(back, fleets.store(record=record))) == ["config-nodes-disagree"]
    later = plan(back, fleets.store(record={**record, "epoch": 2}))
    assert codes(later) == ["kvs-identity"]


@pytest.mark.parametrize("direction", ["reverse", "rename"])
def test_nor_does_a_way_back_or_a_rename_take_it_along(direction, snapshot):
    nodes = fleets.of_modes("timelock", "timelock", "held")
    store = fleets.invalidated(record=fleets.finished(outcome="migrated"))
    planned = plan(nodes, store, fleets.LISTED, direction=direction, rename_to="shop")
    assert [reason for reason in planned["reasons"] if "orders-3" in reason] == snapshot
    assert codes(plan(nodes, store, fleets.LISTED)) == []


def test_a_service_on_timelock_whose_record_is_gone_needs_nothing(snapshot):
    planned = plan(obeying(4, "timelock"), fleets.invalidated(record=None), fleets.LISTED)
    assert (planned["services"]["orders"]["todo"], codes(planned)) == ("nothing", [])
    assert planned["services"]["orders"]["notes"] == snapshot


def test_a_store_that_is_not_the_one_that_the_nodes_use_is_refused_for_all_that_it_shows():
    standby = {"sessions": [], "view": fleets.store()["view"], "refusal": Refusal("kvs-identity", "It is a standby.")}
    assert codes(plan(found=standby)) == ["probe-blind", "kvs-identity"]


@pytest.mark.parametrize("store", [fleets.store(), fleets.invalidated()])
def test_a_held_node_whose_file_was_rewritten_is_refused_or_held_again_if_that_is_its_file_of_before(store):
    nodes, store = fleets.three("held"), {**store, "sessions": [], "record": fleets.record()}
    nodes[1]["look"]["probe"]["hold_intact"] = False
    assert codes(plan(nodes, store, fleets.LISTED)) == ["hold-impossible"]
    nodes[1]["look"]["probe"]["hold_undone"] = True
    service = fleets.orders(nodes, store, fleets.LISTED)
    assert (service["refusals"], service["todo"]) == ([], "migrate")
    assert "orders-2" in service["nodes_to_stop"]
    assert any("orders-2" in note for note in service["notes"])
    nodes[1]["look"]["probe"]["process"]["running"] = True
    started = fleets.orders(nodes, store, fleets.LISTED)
    assert (started["refusals"], "orders-2" in started["nodes_to_stop"]) == ([], True)


def test_a_node_that_an_unfinished_run_put_back_and_that_did_not_start_again_is_refused_unless_it_was_seen():
    nodes = [fleets.node(number, look=fleets.look(number, running=number > 1)) for number in (1, 2, 3)]
    assert codes(plan(nodes, fleets.store(record=fleets.record()))) == ["proof-missing"]
    nodes[0]["look"]["probe"]["seen_before"] = True
    assert codes(plan(nodes, fleets.store(record=fleets.record()))) == []


@pytest.mark.parametrize("direction", ["migrate", "reverse"])
def test_nodes_on_timelock_with_a_namespace_that_is_not_on_record_alarm_and_nothing_is_done(direction, snapshot):
    nodes = fleets.three("timelock", config={"namespace": "shop"})
    ended = fleets.invalidated(record=fleets.finished())
    planned = plan(nodes, ended, {"refusals": [], "namespaces": ["orders", "shop"]}, direction=direction)
    assert codes(planned) == ["config-other-timelock"]
    now = fleet_status(planned)
    assert now["alarming"] == ["orders"] and now["services"]["orders"]["agree"] == "no"
    assert now["services"]["orders"]["first"]["do"] == snapshot


@pytest.mark.parametrize(
    ("servers", "code"),
    [
        (["https://other-1:8421", "https://other-2:8421"], ["timelock-namespace-used"]),
        (["https://tl-1:8422"], ["timelock-namespace-used"]),
        ([], ["timelock-namespace-used"]),
        (["https://tl-9:8421", "https://tl-3:8421"], []),
        (["http://TL-2:8421/"], []),
    ],
)
@pytest.mark.parametrize("unfinished", [True, False])
def test_a_namespace_is_a_services_own_only_on_the_servers_that_are_on_record(servers, code, unfinished):
    """Servers of a cluster are replaced one by one."""
    record = fleets.record(servers=servers, unfinished=unfinished, holder=None)
    planned = plan(found=fleets.store(record=record), timelock=fleets.LISTED)
    assert codes(planned) == code
    assert all(server in reason for server in servers for reason in planned["reasons"])
    assert codes(plan(fleets.three(adopt_namespace=True), fleets.store(record=record), fleets.LISTED)) == []


@pytest.mark.parametrize(("is_adopted", "refused"), [(False, ["timelock-namespace-used"]), (True, [])])
def test_a_namespace_that_is_in_use_and_on_no_record_is_refused_unless_adopted(is_adopted, refused):
    assert codes(plan(fleets.three(adopt_namespace=is_adopted), timelock=fleets.LISTED)) == refused


def test_a_run_that_invalidated_a_store_for_another_timelock_does_not_end_on_this_one():
    nodes = fleets.three("held")
    store = fleets.invalidated(record=fleets.record(servers=["https://other:8421"]), sessions=[])
    ahead = {"refusals": [], "namespaces": ["orders"], "fresh": {"orders": 9_000_000}}
    assert codes(plan(nodes, store, ahead)) == ["timelock-namespace-used"]
    assert codes(plan(nodes, store, {"refusals": [], "namespaces": []})) == ["timelock-behind-backup"]


@pytest.mark.parametrize("changed", ["namespace", "servers"])
def test_nor_does_one_on_another_counter_to_which_somebody_has_changed_every_file_since(changed):
    """What the first one gave out after TS is above TS, and nothing but its own counter is known to be above that."""
    nodes = fleets.three("timelock", running=False)
    record = fleets.record(**({"servers": ["https://other:8421"]} if changed == "servers" else {"namespace": "shop"}))
    ahead = {"refusals": [], "namespaces": ["orders", "shop"], "fresh": {"orders": 2_000_001}}
    planned = plan(nodes, fleets.invalidated(record=record, sessions=[]), ahead)
    assert codes(planned) == ["timelock-namespace-used"]
    adopting = fleets.three("timelock", running=False, adopt_namespace=True)
    assert codes(plan(adopting, fleets.invalidated(record=record, sessions=[]), ahead)) == []
    own = fleets.invalidated(record=fleets.record(), sessions=[])
    assert codes(plan(nodes, own, ahead)) == []


def test_a_service_that_is_not_in_the_play_is_not_planned():
    nodes = [fleets.node(1), fleets.node(2), fleets.node(3), fleets.node(1, "users", host="10.0.1.1")]
    planned = plan(nodes, {"orders": fleets.store(), "users": None})
    assert list(planned["services"]) == ["orders"]


def test_a_service_is_not_moved_without_a_node_that_the_inventory_gives_to_another_one_as_well():
    shared = {"orders": "group orders", "users": "group users"}
    nodes = [fleets.node(1), fleets.node(2, "users", named=shared), fleets.node(3, "billing")]
    whole = plan(nodes, {"orders": fleets.store(), "users": fleets.store()}, playing=["users-2"])
    assert "inventory-vars-disagree" not in codes(whole, "users")
    assert any("group orders" in note and "group users" in note for note in whole["services"]["users"]["notes"])
    nodes[0]["look"]["config"]["shared"]["leader_count"] = 2
    for playing in (["orders-1"], ["users-2"]):
        planned = plan(nodes, {"orders": fleets.store(), "users": fleets.store()}, playing=playing)
        (refusals,) = (service["refusals"] for service in planned["services"].values())
        assert re.search("orders .*group orders.* users .*group users", refusals[0]["found"])
    assert "inventory-vars-disagree" not in codes(plan(nodes, {"orders": None}, playing=["billing-3"]), "billing")


def test_two_services_with_one_configuration_file_or_one_bound_are_refused():
    nodes = [*fleets.three(), fleets.node(1, "users", config_path="/opt/orders/install.yml")]
    planned = plan(nodes, {"orders": fleets.store(), "users": fleets.store()}, playing=[node["name"] for node in nodes])
    assert "inventory-node-shared" in codes(planned) and "inventory-namespace-shared" in codes(planned)
    assert "inventory-namespace-shared" in codes(planned, "users")


def test_a_machine_that_the_inventory_names_twice_shows_by_the_file_that_both_names_lead_to():
    nodes = fleets.three()
    for one, file in zip(nodes, ("boot:1:7", "boot:1:8", "boot:1:8"), strict=True):
        one["look"]["probe"]["same_file"] = file
    planned = plan(nodes)
    assert codes(planned) == ["inventory-node-shared"]
    assert "orders-2, orders-3" in planned["services"]["orders"]["refusals"][0]["found"]


@pytest.mark.parametrize(
    ("one", "other"),
    [
        ({"unit": "orders"}, {"unit": "orders.service"}),
        ({"config_path": "/opt/orders/install.yml"}, {"config_path": "/opt//orders/./install.yml"}),
        ({"pid_file": "/run/app.pid"}, {"pid_file": "/run/app.pid"}),
        ({"stop_command": "/opt/stop"}, {"stop_command": "/opt/stop"}),
        ({"is_local": True, "host": "a", "pid_file": "/pid"}, {"is_local": True, "host": "b", "pid_file": "/pid"}),
        ({"start_command": "/opt/start --key hunter2"}, {"start_command": "/opt/start --key hunter2"}),
    ],
)
def test_one_unit_or_file_that_two_nodes_spell_differently_is_one(one, other):
    nodes = [fleets.node(number, host="10.0.0.1", config_path=f"/{number}", unit=str(number)) for number in (1, 2, 3)]
    assert codes(plan(nodes)) == []
    nodes[0].update(one)
    nodes[1].update(other)
    assert codes(plan(nodes)) == ["inventory-node-shared"]
    assert "hunter2" not in str(plan(nodes))


@pytest.mark.parametrize(
    ("files", "host", "another", "expected"),
    [
        (["install", "runtime"], "10.0.0.1", {}, ["inventory-node-shared"]),
        (["install", "runtime"], "10.0.0.1", None, ["inventory-node-shared"]),
        (["install", "runtime"], "10.0.0.1", {"runtime_root": "/users"}, []),
        (["install", "runtime"], "10.0.0.1", {"shared": {"mode": "timelock"}}, []),
        (["install", "runtime"], "10.0.9.1", {}, []),
        (["install"], "10.0.0.1", {}, []),
    ],
)
def test_no_service_takes_another_one_along_by_a_runtime_file_that_both_read(files, host, another, expected):
    nodes = fleets.three(runtime_path="/etc/runtime.yml")
    for node in nodes:
        node["look"]["planned"]["files"] = files
    other = fleets.node(1, "users", host=host, runtime_path="/etc/runtime.yml")
    if another is None:
        other["look"] = None
    else:
        other["look"]["config"].update({"namespace": "users", **another})
    assert codes(plan([*nodes, other], {"orders": fleets.store(), "users": None})) == expected


@pytest.mark.parametrize(
    ("roots", "record", "expected"),
    [
        (("/orders", ""), None, ["inventory-node-shared"]),
        (("/both", "/both"), None, ["inventory-node-shared"]),
        (("/orders", "/users"), None, []),
        (("", ""), fleets.record(), []),
    ],
)
def test_a_node_that_limit_leaves_out_does_not_keep_a_service_whose_block_is_its_own_or_whose_run_did_not_end(
    roots, record, expected
):
    nodes = fleets.three(runtime_path="/etc/runtime.yml")
    other = fleets.node(1, "users", host="10.0.0.1", runtime_path="/etc/runtime.yml", look=None)
    for node, root in ((nodes[0], roots[0]), (other, roots[1])):
        node["look"] and node["look"]["planned"].update(files=["install", "runtime"])
        node["variables"] = {**node["variables"], "atlasdb_runtime_config_root": root}
    for node in nodes:
        node["variables"] = nodes[0]["variables"]
    assert codes(plan([*nodes, other], {"orders": fleets.store(record=record), "users": None})) == expected


@pytest.mark.parametrize(("port", "expected"), [("22", ["inventory-node-shared"]), ("2202", [])])
def test_hosts_behind_one_address_are_told_apart_by_their_port(port, expected):
    nodes = [fleets.node(number, host="gateway") for number in (1, 2, 3)]
    nodes[1]["port"], nodes[2]["port"] = port, "2203"
    assert codes(plan(nodes)) == expected


def test_nodes_that_differ_in_a_variable_of_their_service_are_refused():
    nodes = [fleets.node(number, variables={"atlasdb_version": f"0.90{number}.0"}) for number in (1, 2, 3)]
    assert codes(plan(nodes)) == ["inventory-vars-disagree"]


OTHERS = ["https://tl-4:8421", "https://tl-5:8421"]


@pytest.mark.parametrize("number", [1, 3])
@pytest.mark.parametrize("direction", ["migrate", "reverse"])
def test_nodes_that_are_given_different_timelocks_are_refused(number, direction):
    planned = plan(spoiled(number, lambda look: look.update(servers=OTHERS)), direction=direction)
    refusal = planned["services"]["orders"]["refusals"][0]
    assert refusal["code"] == "inventory-vars-disagree"
    assert "timelock_server_urls" in refusal["found"]
    assert f"orders-{number}: https://tl-4:8421, https://tl-5:8421" in refusal["found"]


def test_a_service_that_is_given_another_timelock_than_the_run_asks_is_refused():
    nodes = fleets.three()
    for node in nodes:
        node["look"]["servers"] = OTHERS
    refusal = fleets.orders(nodes)["refusals"][0]
    assert "--limit" in refusal["do"] and OTHERS[0] in refusal["found"] and fleets.SERVERS[0] in refusal["found"]
    for direction, more in (("migrate", {}), ("reverse", {}), ("reverse", {"highest_issued": "9"})):
        assert codes(plan(nodes, direction=direction, **more)).count("inventory-vars-disagree") == 1


def test_the_servers_of_a_timelock_may_stand_in_any_order():
    spelt = [f"{url}/" for url in reversed(fleets.SERVERS)]
    assert codes(plan(spoiled(2, lambda look: look.update(servers=spelt)))) == []


def orders_and_users():
    """A node of each, and stores that are none of one another."""
    nodes = [fleets.node(1), fleets.node(2, "users")]
    for node in nodes:
        node["look"]["config"]["namespace"] = node["service"]
    stores = {"orders": fleets.store(), "users": fleets.store(identity={**fleets.IDENTITY, "database_oid": 7})}
    return nodes, stores, {"playing": ["orders-1", "users-2"]}


@pytest.mark.parametrize(("reason", "code"), [("accept_unproven", "probe-blind"), ("accept_identity", "kvs-identity")])
def test_a_reason_counts_for_the_service_that_it_was_given_for(reason, code):
    nodes, stores, settings = orders_and_users()
    for node in nodes:
        name = node["service"]
        if reason == "accept_unproven":
            node["look"]["probe"]["process"]["sockets"] = []
        else:
            another = {**stores[name]["identity"], "system_identifier": "8"}
            stores[name]["record"] = fleets.record(nodes=[node["name"]], identity=another, namespace=name)
    nodes[1][reason] = "as CHG-1 says"
    planned = plan(nodes, stores, **settings)
    assert (codes(planned), codes(planned, "users")) == ([code], [])
    assert any("as CHG-1 says" in note for note in planned["services"]["users"]["notes"])


@pytest.mark.parametrize("said", ["false", "no", "False", " off ", "0", "true", "yes", "True", "none"])
@pytest.mark.parametrize("reason", ["accept_unproven", "accept_identity"])
def test_what_says_yes_or_no_is_no_reason(reason, said):
    planned = plan(spoiled(2, lambda look: look["probe"]["process"].update(sockets=[])), **{reason: said})
    assert codes(planned) == ["reason-missing", "probe-blind"]
    assert f"timelock_{reason}" in planned["reasons"][0]


def test_the_clients_that_are_known_are_those_of_the_service_that_they_were_given_for():
    view = {"kind": "hosts", "addresses": ["10.0.9.1"], "ports": [9042], "hosts": ["cas-1"], "unseen": []}
    client = {"user": "", "application": "", "address": "10.0.7.7", "port": 1, "at": "10.0.9.1:9042"}
    nodes, stores, settings = orders_and_users()
    for store in stores.values():
        store.update(view=view, sessions=[client])
    stores["users"]["known_clients"] = ["10.0.7.0/24"]
    planned = plan(nodes, stores, **settings)
    assert "kvs-session-open" in codes(planned) and "kvs-session-open" not in codes(planned, "users")
    assert planned["services"]["users"]["known_clients"] == ["10.0.0.1", "10.0.7.0/24"]


def depending(server, number=4, **shared):
    """The nodes of orders, and a service users, which takes its timestamps from ``server``."""
    user = fleets.node(number, "users")
    user["look"]["config"].update(mode="remote", namespace="users")
    user["look"]["config"]["shared"].update(mode="remote", remote_timestamp_servers=[server], **shared)
    user["look"]["problems"] = [{"code": "config-remote-timestamps", "found": "F."}]
    return [fleets.node(1), fleets.node(2), fleets.node(3), user]


PLAYING = ["orders-1", "orders-2", "orders-3", "users-4"]


@pytest.mark.parametrize("host", ["orders-1", "10.0.0.1", "orders.example.org", "127.0.0.1"])
def test_a_service_from_which_another_takes_its_timestamps_is_refused(host):
    planned = plan(depending(f"http://{host}:8080/api"), {"orders": fleets.store(), "users": None}, playing=PLAYING)
    assert codes(planned) == ["config-has-dependents"]
    assert "2000000" in planned["reasons"][0]
    assert planned["depends"] == [{"dependent": "users", "server": f"{host}:8080", "provider": "orders"}]
    assert f"{host}:8080" in str(planned["table"])
    assert codes(planned, "users") == ["config-remote-timestamps"]


def test_so_is_one_whose_ports_only_its_processes_show():
    nodes = depending("http://orders-1:8080/api")
    nodes[0]["look"]["ports"], nodes[0]["look"]["probe"]["process"]["fixed_ports"] = [], [8080]
    assert codes(plan(nodes, {"orders": fleets.store(), "users": None}, playing=PLAYING)) == ["config-has-dependents"]


def depending_as_on_timelock(server):
    nodes = depending(server)
    nodes[3]["look"]["config"].update(mode="timelock", timelock={"servers": [server]})
    nodes[3]["look"]["config"]["shared"].update(mode="timelock", remote_timestamp_servers=[])
    nodes[3]["look"]["problems"] = []
    return nodes


def test_a_service_that_takes_another_for_its_timelock_is_seen_and_one_on_timelock_is_not_taken_for_it():
    nodes = depending_as_on_timelock("http://orders-1:8080/orders")
    other = {**fleets.IDENTITY, "database": "users", "database_oid": 2}
    stores = {"orders": fleets.store(), "users": fleets.invalidated(identity=other)}
    planned = plan(nodes, stores, playing=PLAYING)
    assert codes(planned) == ["config-has-dependents"]
    assert planned["depends"] == [{"dependent": "users", "server": "orders-1:8080", "provider": "orders"}]
    for servers in (fleets.SERVERS, ["https://[::1:8421"]):
        nodes[3]["look"]["config"]["timelock"] = {"servers": servers}
        planned = plan(nodes, stores, playing=PLAYING)
        assert (planned["depends"], codes(planned)) == ([], [])


@pytest.mark.parametrize(("named", "depends"), [(["http://127.0.0.1:8080"], False), (fleets.SERVERS, True)])
def test_a_proxy_of_timelock_on_loopback_is_no_node_of_another_service(named, depends):
    nodes = depending_as_on_timelock("http://127.0.0.1:8080")
    stores = {"orders": fleets.store(), "users": None}
    assert bool(plan(nodes, stores, playing=PLAYING, servers=named)["depends"]) == depends


def test_a_service_whose_provider_has_gone_ahead_is_told_what_to_do_and_the_provider_is_not_refused():
    stores = {"orders": fleets.invalidated(), "users": None}
    nodes = [*fleets.three("timelock"), depending("orders-1:8080")[3]]
    planned = plan(nodes, stores, fleets.LISTED, playing=PLAYING)
    assert codes(planned) == []
    assert set(codes(planned, "users")) == {"config-remote-timestamps"}
    assert any("fast-forward" in reason and "2000000" in reason for reason in planned["reasons"])


@pytest.mark.parametrize(("version", "said"), [("0.902.9", True), ("0.903.0", False)])
def test_a_limit_hides_who_takes_timestamps_from_a_service_and_the_plan_says_so(version, said):
    nodes = [*fleets.three(config={"version": version}), fleets.node(4, "users", look=None)]
    planned = plan(nodes, {"orders": fleets.store(), "users": None}, playing=PLAYING[:3])
    notes = planned["services"]["orders"]["notes"]
    assert codes(planned) == []
    assert any("--limit (users)" in note for note in notes) == said


@pytest.mark.parametrize(
    ("mode", "store"),
    [("timelock", fleets.invalidated()), ("leader", fleets.store(record=fleets.record(direction="reverse")))],
)
def test_a_provider_may_go_back_to_those_that_take_its_timestamps(mode, store):
    nodes = [*fleets.three(mode), depending("orders-1:8080")[3]]
    assert (
        fleets.orders(nodes, {"orders": store, "users": None}, fleets.LISTED, direction="reverse")["todo"] == "reverse"
    )


@pytest.mark.parametrize("server", ["http://10.0.0.1:9090", "http://10.0.0.8:8080", "http://orders-1:port"])
def test_a_service_is_not_refused_for_one_that_takes_its_timestamps_elsewhere(server):
    planned = plan(depending(server), {"orders": fleets.store(), "users": None}, playing=PLAYING)
    assert codes(planned) == []


def test_a_service_and_one_that_shares_its_store_and_its_timestamps_are_one_instance():
    planned = plan(depending("orders-1:8080"), {"orders": fleets.store(), "users": fleets.store()}, playing=PLAYING)
    for service in ("orders", "users"):
        assert "service-is-one-instance" in codes(planned, service)
        assert "config-has-dependents" not in codes(planned, service)


@pytest.mark.parametrize(("mode", "alarms"), [("leader", ["config-drifted"]), ("timelock", [])])
def test_a_configuration_that_went_back_after_the_handover_is_named_by_status(mode, alarms):
    switched = {"switched": {"how": "switched", "run_id": "earlier"}}
    nodes = fleets.three("timelock", probe=switched)
    nodes[1] = fleets.three(mode, running=False, probe=switched)[1]
    planned = plan(nodes, fleets.invalidated(record=fleets.finished()), fleets.LISTED)
    now = fleet_status(planned)
    assert (bool(now["alarming"]), now["services"]["orders"]["codes"]) == (bool(alarms), alarms)
    assert not planned["refused"], "migrate.yml is the way to mend it"


NEW, EMPTY = fleets.three(running=False, is_new=True), fleets.absent(sessions=[])


def test_a_new_service_has_nothing_to_hand_over():
    planned = plan(NEW, EMPTY)
    service = planned["services"]["orders"]
    assert (planned["refused"], service["todo"], service["nodes_to_stop"]) == (False, "new", [])
    assert fleet_status(planned)["services"]["orders"]["state"] == "new"


@pytest.mark.parametrize(
    ("nodes", "store", "code"),
    [
        (NEW, {**EMPTY, "filled": "public.accounts"}, "new-but-not-empty"),
        (NEW, {**EMPTY, "record": fleets.finished()}, "new-but-not-empty"),
        (NEW, fleets.store(), "new-but-not-empty"),
        (NEW, fleets.invalidated(), "new-but-not-empty"),
        (NEW, {**EMPTY, "state": "ambiguous", "code": "bound-ambiguous"}, "new-but-not-empty"),
        (fleets.three(is_new=True), EMPTY, "bound-absent"),
        (fleets.three("held", is_new=True), EMPTY, "kvs-identity"),
        (fleets.three(running=False), EMPTY, "bound-absent"),
    ],
)
def test_a_service_is_new_only_if_it_is_said_to_be_has_no_data_and_neither_runs_nor_is_held(nodes, store, code):
    assert code in codes(plan(nodes, store))


@pytest.mark.parametrize(
    "store",
    [
        EMPTY,
        fleets.store(state="invalidated", bound=None, code="bound-unreadable", reason="No row.", empty_table=True),
        fleets.invalidated(),
    ],
    ids=["no table", "no row", "migrated"],
)
def test_a_new_service_that_was_configured_for_timelock_needs_nothing(store):
    planned = plan(fleets.three("timelock", is_new=True), store, fleets.LISTED)
    assert (planned["services"]["orders"]["todo"], codes(planned)) == ("nothing", [])


def test_a_leader_block_that_names_more_nodes_than_the_inventory_is_refused_unless_somebody_says_why():
    nodes = [fleets.node(number) for number in (1, 2)]
    for node in nodes:
        node["look"]["config"]["shared"]["leader_count"] = 3
    refused = fleets.orders(nodes)
    assert fleets.codes(refused) == ["inventory-node-missing"]
    accepted = fleets.orders(fleets.telling(nodes, {"accept_unproven": "orders-3 is gone for good"}))
    assert accepted["todo"] == "migrate"
    assert "orders-3 is gone for good" in fleets.notes(accepted, "accepted")[0]


def test_sessions_of_none_of_the_nodes_are_a_note_with_where_they_come_from_and_since_when():
    store = fleets.store()
    stranger = {"user": "orders", "application": "", "address": "10.0.0.9", "port": 4711, "since": "T", "seconds": 99.0}
    opened_since_the_look = {**stranger, "address": "10.0.0.1", "port": 5001, "seconds": 2.0}
    store["sessions"] += [stranger, opened_since_the_look]
    service = fleets.orders(found=store)
    assert (service["todo"], len(service["notes"])) == ("migrate", 1)
    assert re.search(r"10\.0\.0\.9 .*4711 .*\bT\b", service["notes"][0]) and "5001" not in service["notes"][0]


@pytest.mark.parametrize("reason", ["", "a hook installs it"])
def test_a_reason_lifts_a_refusal_that_only_predicts_a_failed_start_and_no_other(reason):
    nodes = fleets.nodes("leader", "leader", "leader")
    missing = {"code": "config-tls-missing", "found": "/trust.jks is missing.", "predicts_start": True}
    nodes[0]["look"]["problems"] = [missing, {"code": "config-invalid", "found": "Two stores."}]
    service = fleets.plan([{**node, "accept_start_risk": reason} for node in nodes])["services"]["orders"]
    assert [one["code"] for one in service["refusals"]] == ["config-tls-missing", "config-invalid"][bool(reason) :]
    assert reason in str(service["notes"]) if reason else "timelock_accept_start_risk" in service["refusals"][0]["do"]
