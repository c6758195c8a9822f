# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The command that a service needs next, and what it, resume.yml and abort.yml do in each state."""

from __future__ import annotations

import itertools
import shlex

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.action_plan import RUN_ACTIONS
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.status import status_of
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.verdict import Terminal, verdict
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.resume_abort import Choice
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.service_plan import ServicePlan
from ansible_collections.atlasdb.timelock.plugins.module_utils.playbook_command import PlaybookCommand
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning.fleets import codes

NAMES = ["orders-1", "orders-2", "orders-3"]
LIMIT = f"--limit {','.join(NAMES)}"
AWAY = fleets.NO_QUORUM
THERE = {"refusals": [], "namespaces": ["orders", "shop"]}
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
    settings.setdefault("accept_old_namespace", "no copy is left")
    nodes = fleets.telling(fleets.nodes(*states), settings)
    found = store(record=None if record is None else fleets.record(**record))
    found["sessions"] = [one for one, node in zip(found["sessions"], nodes, strict=True) if _runs(node)]
    if "way_out" in settings and "choices" not in settings:
        return fleets.way_out(nodes, {"orders": found}, timelock, **settings)["services"]["orders"]
    return fleets.orders(nodes, found, timelock, **settings)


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
    # The gate sees nothing wrong here: it trusts the plan that every file names the store that was read.
    with_other_store = fleets.nodes(*states)
    with_other_store[1]["look"]["config"]["shared"]["kvs"] = {"hosts": ["another"]}
    assert status_for(fleets.orders(with_other_store, fleets.store(), fleets.TIMELOCK))["start"] == {}


@pytest.mark.parametrize(("port", "started"), [(5000, NAMES[1:]), (5001, [])], ids=["its own", "another's"])
def test_a_node_that_waits_for_a_quorum_is_no_unknown_client_whatever_address_its_session_has(port, started):
    nodes = fleets.nodes("leader", "leader down", "leader down")
    probe = nodes[0]["look"]["probe"]
    probe["health"] = {"ok": False, "detail": "status 503", "status": 503}
    probe["process"]["sockets"] = [{**probe["process"]["sockets"][0], "local": "192.168.0.1:5000"}]
    session = {**fleets.store()["sessions"][0], "address": "192.168.0.1", "port": port}
    status = status_for(fleets.orders(nodes, fleets.store(sessions=[session]), fleets.TIMELOCK))
    assert list(status["start"]) == started


def test_if_one_stopped_node_needs_a_start_by_hand_all_get_one():
    nodes = fleets.nodes("leader", "leader down seen", "leader down seen")
    nodes[1]["look"]["probe"]["switched"] = {"how": "put back", "was_running": True}
    sides = {"nodes": dict.fromkeys(NAMES, "embedded"), "epoch": 3, "timeline": 1}
    store = fleets.store(record=fleets.record(aborted=True, sides=sides), sessions=fleets.store()["sessions"][:1])
    assert list(status_for(fleets.orders(nodes, store, THERE))["start"]) == NAMES[1:]


def test_while_the_store_is_away_held_nodes_tell_that_a_run_is_to_be_resumed():
    status = status_for(fleets.orders(fleets.nodes(*HELD), fleets.NO_STORE, THERE))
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
    store = fleets.invalidated(record=fleets.record(**ENDED), sessions=[])
    assert fleets.orders(fleets.nodes(*SERVING[:2], DEAD[0]), store, THERE)["sessions_seen"] == NAMES[2:]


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


ACTIVE, INVALIDATED = fleets.store, fleets.invalidated
EMBEDDED, HELD_ON_TIMELOCK = ("leader",) * 3, ("held timelock",) * 3
HAS_ENDED = {"numbers": {"bound": "2000000", "fresh": "2000005"}}
REVERSING = {"direction": "reverse", **HAS_ENDED}
LISTING = {**ENDED, "new_list": fleets.SERVERS}
ALONE = "left alone"

WAYS_OUT = {
    "never touched": ((EMBEDDED, ACTIVE, None, fleets.TIMELOCK), ALONE, ALONE),
    "never touched, and down": ((("leader down",) * 3, ACTIVE, None, fleets.TIMELOCK), ALONE, ALONE),
    "begun by hand": ((("leader down",) * 3, INVALIDATED, None, fleets.TIMELOCK), ALONE, ALONE),
    "put back": ((EMBEDDED, ACTIVE, PUT_BACK), ALONE, ALONE),
    "migrated": ((SERVING, INVALIDATED, ENDED), ALONE, ALONE),
    "migrated, and down": ((DEAD, INVALIDATED, ENDED), "start", ALONE),
    "prepared": ((EMBEDDED, ACTIVE, {}), "migrate", "put back"),
    "held": ((HELD, ACTIVE, {}), "migrate", "put back"),
    "held, and TimeLock is away": ((HELD, ACTIVE, {}, AWAY), "refused", "put back"),
    "held by an abort": ((HELD, ACTIVE, {"aborted": True}), "put back", "put back"),
    "rehearsing": ((HELD, ACTIVE, {"rehearsal": "whole"}), "rehearse", "put back"),
    "rolling": ((("held", *EMBEDDED[1:]), ACTIVE, {"rehearsal": "rolling"}), "rehearse", "put back"),
    "a client may migrate": ((HELD, ACTIVE, {"own_migration": True}), "migrate", "refused"),
    "the invalidation is lost": ((("held timelock", *HELD[1:]), ACTIVE, {}), "migrate", "refused"),
    "invalidated": ((HELD, INVALIDATED, {}), "migrate", "reverse"),
    "invalidated, and TimeLock is away": ((HELD, INVALIDATED, ALL_HELD, AWAY), "refused", "reverse"),
    "a node was on the TimeLock that is away": (
        ((DEAD[0], *HELD[1:]), INVALIDATED, ALL_HELD, AWAY), "refused", "refused",
    ),
    "taking a node to a migrated service": (((*SERVING[1:], "held"), INVALIDATED, HAS_ENDED), "migrate", "migrate"),
    "repairing": ((HELD, INVALIDATED, {"repair": "rest"}), "migrate", "reverse"),
    "held for a rollback": ((HELD_ON_TIMELOCK, INVALIDATED, REVERSING), "reverse", "put back"),
    "rolling back a migration that did not end": (
        (HELD_ON_TIMELOCK, INVALIDATED, {"direction": "reverse"}), "reverse", "reverse",
    ),
    "a node is rolled back": (((*HELD_ON_TIMELOCK[1:], "held"), INVALIDATED, REVERSING), "reverse", "reverse"),
    "held for a rename": ((HELD_ON_TIMELOCK, INVALIDATED, {**RENAMING, **HAS_ENDED}), "rename", "put back"),
    "half renamed": ((HALF_RENAMED, INVALIDATED, RENAMING), "rename", "rename"),
    "held for a list": (((*SERVING[1:], "held timelock"), INVALIDATED, LISTING), "new list", "put back"),
    "down with the new list": (((*SERVING[1:], DEAD[0]), INVALIDATED, LISTING), "new list", "start"),
}  # fmt: skip


@pytest.mark.parametrize(("state", "resume", "abort"), WAYS_OUT.values(), ids=WAYS_OUT)
def test_each_state_has_its_way_on_and_its_way_back(state, resume, abort):
    plans = [plan(*state, way_out=way_out) for way_out in ("resume", "abort")]
    assert [one["todo"] for one in plans] == [resume, abort], [codes(one) for one in plans]


@pytest.mark.parametrize(
    ("record", "way_out", "namespace"),
    [
        (RENAMING, "resume", "shop"),
        (RENAMING, "abort", "orders"),
        (RENAMING_BACK, "resume", "orders"),
        (RENAMING_BACK, "abort", "orders"),
    ],
)
def test_the_record_names_the_namespace_whatever_is_given(record, way_out, namespace):
    planned = plan(HALF_RENAMED, record=record, way_out=way_out, rename_to="other")
    assert (planned["todo"], planned["namespace"]) == ("rename", namespace)


@pytest.mark.parametrize("states", list(itertools.product(("held", "leader"), repeat=3)))
def test_an_abort_before_the_invalidation_stops_no_node_that_serves(states):
    planned = plan(states, ACTIVE, {}, way_out="abort")
    assert planned["todo"] == "put back" and planned["diffs"] == {}
    assert planned["nodes_to_stop"] == [name for name, state in zip(NAMES, states, strict=True) if state == "held"]


@pytest.mark.parametrize("record", [{"holder": fleets.record()["holder"]}, {"numbers": {"bound": "9000000"}}])
def test_an_abort_is_refused_for_a_live_run_and_for_a_store_that_is_older_than_it_was(record):
    assert plan(HELD, ACTIVE, record, way_out="abort", holder_gone=lambda _holder: "numbers" in record)["refusals"]


@pytest.mark.parametrize(
    ("now", "chosen", "todo"),
    [
        ((SERVING, INVALIDATED, ENDED), Choice("reverse"), ALONE),
        ((HELD, INVALIDATED, {}), Choice(puts_back=True), "refused"),
        ((HELD, INVALIDATED, {}), None, "refused"),
    ],
)
def test_a_choice_does_not_hold_once_the_service_has_changed(now, chosen, todo):
    assert plan(*now, way_out="abort", choices={"orders": chosen and chosen._asdict()})["todo"] == todo


@pytest.mark.parametrize("way_out", ["resume", "abort"])
def test_a_service_that_is_not_read_is_wrong_or_is_in_the_hands_of_a_run_is_not_called_left_alone(way_out):
    away = {"orders": fleets.NO_STORE}
    planned = fleets.way_out(fleets.nodes(*SERVING), away, THERE, way_out=way_out)
    assert planned["refused"] and codes(planned["services"]["orders"]) == ["kvs-unreachable"]
    assert "store-reactivated" in codes(plan(SERVING, ACTIVE, ENDED, way_out=way_out))
    just_locked = {**PUT_BACK, "holder": fleets.record()["holder"]}
    planned = plan(EMBEDDED, ACTIVE, just_locked, way_out=way_out, holder_gone=lambda _holder: False)
    assert codes(planned) == ["operator-locked"]


def test_resume_brings_no_list_that_no_run_has_begun_to_bring():
    nodes = fleets.nodes(*SERVING[1:], DEAD[0])
    for node in nodes:
        node["look"]["config"]["shared"]["timelock_servers"] = fleets.SERVERS[:1]
        node["look"]["config"]["timelock"] = {"servers": fleets.SERVERS[:1]}

    def resumed(**record):
        store = {"orders": INVALIDATED(record=fleets.record(**{**ENDED, **record}))}
        planned = fleets.way_out(nodes, store, THERE, way_out="resume")["services"]["orders"]
        return planned["todo"], planned["nodes_to_stop"]

    assert resumed() == resumed(new_list=["https://other:8421"]) == ("start", [])
    assert resumed(new_list=fleets.SERVERS) == ("new list", NAMES)
    # Before 0.4.0 such a run left only its lock, and its name on the nodes.
    nodes[0]["look"]["probe"]["epoch"] = {"epoch": fleets.record()["epoch"], "playbook": "server_list.yml"}
    assert resumed(holder=fleets.record()["holder"]) == ("new list", NAMES)
    assert resumed(holder=fleets.record()["holder"], new_list=None) == ("start", [])


def misplaced(record):
    return INVALIDATED(code="bound-manual-backup", reason="The backup is in another column.", record=record)


@pytest.mark.parametrize(
    ("store", "record", "code", "playbook"),
    [
        (misplaced, {}, "bound-manual-backup", "repair.yml"),
        (misplaced, {"rehearsal": "whole"}, "bound-manual-backup", "repair.yml"),
        (INVALIDATED, {"rehearsal": "whole", "namespace": None}, "timelock-namespace-used", "repair.yml"),
        (INVALIDATED, {"rehearsal": "whole"}, "plan-stale", "migrate.yml"),
    ],
)
def test_resume_begins_no_repair_or_migration_with_a_store_that_was_invalidated_by_hand(store, record, code, playbook):
    refused = plan(HELD, store, record, way_out="resume")
    assert (refused["todo"], codes(refused)[:1]) == ("refused", [code])
    assert refused["next"]["do"] == f"{playbook} --limit {','.join(NAMES)}"
    settled = {"accept_unproven": "looked", **settings_of(refused["next"]["do"])}
    timelock = fleets.TIMELOCK if "namespace" in record else THERE
    assert plan(HELD, store, record, timelock, **settled)["todo"] == "migrate"


@pytest.mark.parametrize(
    "state",
    [(HELD, ACTIVE, {}), (HELD_ON_TIMELOCK, INVALIDATED, REVERSING), (DEAD, INVALIDATED, {"unfinished": False})],
)
def test_no_command_is_named_while_the_run_that_has_the_lock_is_seen_to_live(state):
    def status(lives):
        return status_for(plan(*state, holder_gone=lambda _holder: False, holder_lives=lambda _holder: lives))

    assert [status(True)[key] for key in ("do", "then", "otherwise")] == ["see operator-locked", None, None]
    # A run on another machine may have died, and the printed command then takes its lock over.
    assert status(False)["do"] == "see operator-locked" and status(False)["then"].startswith("resume.yml")


def ending(way_out, planned):
    run = {"run_id": "r", "services": {"orders": planned}, "left_out": [], "refusals": []}
    return verdict(run, {"orders": {}}, {}, False, None, Terminal(PlaybookCommand(f"{way_out}.yml")))


@pytest.mark.parametrize("store", [ACTIVE, INVALIDATED])
def test_an_abort_that_is_refused_is_not_told_to_finish_the_run(store, snapshot):
    planned = plan(HELD, store, {}, way_out="abort", holder_gone=lambda holder: False)
    screen = ending("abort", planned)["last_screen"]
    typed, option = [line.strip() for line in screen if line.startswith("    ")], " -e timelock_take_over_run=earlier"
    assert (codes(planned), typed) == (["operator-locked"], [one + option for one in (ABORT, RESUME)])
    assert screen == snapshot


@pytest.mark.parametrize("way_out", ["resume", "abort"])
def test_a_service_that_is_left_alone_with_a_sick_node_is_not_told_to_migrate(way_out):
    planned = plan((*EMBEDDED[1:], "leader sick"), ACTIVE, None, fleets.TIMELOCK, way_out=way_out)
    assert ending(way_out, planned)["lines"][-1].endswith(" status.yml")


def test_resume_names_the_list_that_a_run_has_begun_to_bring_if_the_inventory_has_another():
    planned = plan(SERVING, INVALIDATED, {**ENDED, "new_list": ["https://other:8421"]}, way_out="resume")
    assert planned["todo"] == ALONE and "https://other:8421" in planned["notes"][0]


def test_a_rename_of_a_service_that_began_on_timelock_can_be_aborted():
    def never_used(**more):
        return INVALIDATED(**more) | {"backup": None, "code": "bound-unreadable", "reason": "x", "empty_table": True}

    assert plan(HELD_ON_TIMELOCK, never_used, {**RENAMING, "numbers": {}}, way_out="abort")["todo"] == "put back"
