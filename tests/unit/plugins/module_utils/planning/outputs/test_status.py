# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Where every service is, as status.yml says it."""

from __future__ import annotations

import re

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.checks import timestamp_source_checks
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.fleet import plan_fleet
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.status import fleet_status
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.plugins.module_utils.route import NetworkRoute
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets

LISTED = {"refusals": [], "namespaces": ["orders"], "fresh": {}}
ON = ("timelock",) * 3
FRESH = {**LISTED, "fresh": {"orders": 2_000_100}}


def now(store=None, timelock=None, modes=("leader",) * 3, running=True, **settings):
    """The status of orders, and what is alarming."""
    told = fleets.status(fleets.of_modes(*modes, running=running), store, timelock, **settings)
    return told["services"]["orders"], told


def test_lock_and_last_run_are_unknown_where_the_store_was_not_read():
    status = fleets.status([fleets.node(1, look=None)], {"orders": None})["services"]["orders"]
    assert (status["lock"], status["last_run"]) == ("?", "?")


@pytest.mark.parametrize(("modes", "running", "alarming"), [
    (("leader",), True, ["orders"]),
    (("leader",), False, []),
    (("timelock",), True, []),
])  # fmt: skip
def test_a_table_that_is_gone_must_not_be_where_a_node_would_begin_again_at_its_next_start(modes, running, alarming):
    gone = fleets.absent()
    unlisted = {**LISTED, "namespaces": []}
    status, told = now(gone, unlisted, modes, running, playing=["orders-1"])
    assert told["alarming"] == alarming
    assert status["state"] == ("wrong" if alarming else "unclear")
    assert "bound-absent" in status["codes"]


NO_ROW = fleets.store(state="invalidated", bound=None, code="bound-unreadable", reason="No row.", empty_table=True)


@pytest.mark.parametrize(
    "store",
    [
        fleets.absent(),
        NO_ROW,
        fleets.invalidated(missing_rights=["GRANT CREATE ON DATABASE orders TO orders"]),
        fleets.invalidated(corroboration=[{"source": "punch table", "number": 2_000_050}]),
    ],
    ids=["it never had a table", "it began on TimeLock", "it migrated itself", "its clients have recorded timestamps"],
)
def test_a_service_that_serves_on_timelock_is_migrated_though_no_run_has_brought_it_there(store):
    status, told = now(store, FRESH, ON)
    assert (status["state"], status["do"], status["codes"], told["alarming"]) == ("migrated", "nothing", [], [])
    assert (status["timelock"], status["agree"]) == ("2000100", "?" if store["state"] == "absent" else "yes")


@pytest.mark.parametrize(
    ("store", "modes", "direction"),
    [
        (fleets.absent(empty_table=True), ON, "migrate"),
        (fleets.absent(record=fleets.finished()), ON, "migrate"),
        (fleets.absent(), ("timelock", "leader"), "migrate"),
        (fleets.absent(), ON, "reverse"),
        ({**NO_ROW, "empty_table": False}, ON, "migrate"),
    ],
)
def test_any_other_store_without_a_bound_is_refused(store, modes, direction):
    assert store["code"] in now(store, LISTED, modes, direction=direction)[0]["codes"]


STUCK = {**LISTED, "fresh": {"orders": Refusal("timelock-stuck", "It answers errors.")}}
OLDER_COPY = fleets.store(record=fleets.finished(numbers={"bound": "2500000"}))


@pytest.mark.parametrize(
    ("read", "expected"),
    [
        ({"running": False}, {"state": "embedded", "do": "see node-unhealthy-before", "alarming": False}),
        ({"modes": ("leader", "timelock", "leader")}, {"state": "wrong", "agree": "no", "alarming": True}),
        ({"modes": ("held",) * 3, "store": fleets.NO_STORE}, {"codes": ["kvs-unreachable"]}),
        ({"modes": ("held",) * 3, "accept_identity": "a synchronous standby"}, {"do": "migrate.yml"}),
        ({"modes": ON, "store": OLDER_COPY, "timelock": LISTED}, {"do": "see store-reactivated"}),
        ({"modes": ON, "store": fleets.invalidated(), "timelock": STUCK}, {"codes": ["timelock-stuck"], "agree": "?"}),
    ],
)
def test_the_row_of_a_service_says_what_was_read(read, expected):
    status, _told = now(**read)
    assert {key: status[key] for key in expected} == expected


@pytest.mark.parametrize(
    ("direction", "modes"), [("migrate", ("leader",) * 3), ("reverse", ("leader", "timelock", "timelock"))]
)
def test_nodes_that_a_living_run_may_have_stopped_since_are_no_alarm(direction, modes):
    store = fleets.invalidated(record=fleets.record(direction=direction))
    assert now(store, LISTED, modes, holder_gone=lambda holder: False)[1]["alarming"] == []


@pytest.mark.parametrize(("mode", "store"), [("leader", fleets.store()), ("timelock", fleets.invalidated())])
def test_nodes_with_different_stores_are_not_said_to_agree_with_the_one_that_was_looked_at(mode, store):
    members = fleets.three(mode)
    members[1]["look"]["config"]["shared"]["kvs"] = {"hosts": ["other"], "database": "orders"}
    told = fleets.status(members, store, LISTED)
    assert told["services"]["orders"]["agree"] == "?"


@pytest.mark.parametrize(
    ("timelock", "counter"), [(fleets.TIMELOCK, "no namespace"), ({**LISTED, "fresh": {"orders": 5}}, "5")]
)
def test_a_timelock_that_is_behind_is_not_said_to_agree_where_that_is_no_alarm(timelock, counter):
    """The middle of a migration by hand: invalidated, configured, and TimeLock not yet brought above it."""
    by_hand = fleets.invalidated(code="bound-manual-backup", reason="It stands elsewhere.")
    status, told = now(by_hand, timelock, ON, running=False)
    assert (status["state"], status["timelock"], status["agree"], told["alarming"]) == ("by hand", counter, "no", [])


@pytest.mark.parametrize(
    ("store", "first"),
    [
        (fleets.absent(), "bound-absent"),
        (fleets.store(state="ambiguous", bound=None, code="bound-ambiguous", reason="Two rows."), "bound-ambiguous"),
        (fleets.NO_STORE, "kvs-unreachable"),
        (fleets.store(record=fleets.record(unfinished=False, numbers={"bound": "9000000"})), "bound-below-record"),
    ],
)
def test_nobody_is_told_to_start_a_node_on_a_store_of_which_that_is_not_known_to_be_right(store, first, snapshot):
    status, told = now(store, LISTED, running=False)
    assert status["do"] == f"see {first}"
    down = [line for line in told["lines"] if "node-unhealthy-before" in line]
    assert len(down) == 3 and down[0] == snapshot and len({re.sub(r"orders-\d", "", line) for line in down}) == 1


@pytest.mark.parametrize(("guarded", "alarming"), [(False, ["orders"]), (True, [])])
def test_a_number_that_may_be_an_old_one_must_not_be_under_nodes_that_serve(guarded, alarming):
    both = {"guarded": True} if guarded else {"state": "ambiguous", "code": "bound-ambiguous", "reason": "Both."}
    assert now(fleets.store(**both), LISTED)[1]["alarming"] == alarming
    assert now(fleets.store(**both), LISTED, running=False)[1]["alarming"] == []


def test_a_bound_that_looks_like_one_of_a_way_back_and_is_none_is_held_against_what_is_on_record():
    both = {"bound": 3_000_001}
    numbers = {"bound": "2000000", "fresh": "20000000"}
    ended = fleets.finished(numbers=numbers)
    status, told = now(fleets.store(**both, guarded=True, record=ended), LISTED)
    assert told["alarming"] == ["orders"] and status["do"] == "see bound-below-record"
    reversing = fleets.record(numbers=numbers, direction="reverse")
    assert now(fleets.store(**both, guarded=True, record=reversing), LISTED)[1]["alarming"] == []


def _switched(running=True):
    epoch = {"service": "orders", "epoch": 3, "run_id": "earlier"}
    return fleets.three(running=running, probe={"switched": {"how": "switched", "run_id": "earlier"}, "epoch": epoch})


def test_nodes_that_serve_again_on_a_copy_of_before_their_migration_must_not_be(snapshot):
    told = fleets.status(_switched(), fleets.store(bound=1_500_000), LISTED)
    assert told["alarming"] == ["orders"] and told["services"]["orders"]["first"]["do"] == snapshot
    assert fleets.status(_switched(running=False), fleets.store(bound=1_500_000), LISTED)["alarming"] == ["orders"]


GIVEN_UP = [{"direction": way, "outcome": "put back: the service runs as before"} for way in ("reverse", "rename")]
"""What is on record of a service that a run was to take from TimeLock, or from its namespace, and left there."""


@pytest.mark.parametrize("last", [{"outcome": "migrated"}, *GIVEN_UP])
def test_a_rollback_by_hand_alarms_only_if_its_bound_is_below_what_timelock_gave_out(last):
    ended = fleets.finished(**last)
    for fresh, alarming in ((30_000_000, []), (30_000_001, ["orders"])):
        store, timelock = fleets.store(bound=30_000_000, record=ended), {**LISTED, "fresh": {"orders": fresh}}
        told = fleets.status(_switched(), store, timelock)
        assert told["alarming"] == alarming
        assert (told["services"]["orders"]["do"] == "see bound-contradicted") == bool(alarming)
        assert alarming or told["services"]["orders"]["state"] == "embedded"


def test_a_lock_of_which_nobody_can_say_whether_its_run_lives_silences_an_alarm_only_while_it_is_young():
    read = fleets.invalidated(record=fleets.record()), LISTED, ("timelock", "leader", "held")
    for more, alarms in (({}, False), ({"is_young": lambda holder: False}, True), ({"take_over": "earlier"}, True)):
        assert bool(now(*read, holder_gone=lambda holder: False, **more)[1]["alarming"]) == alarms


def test_an_older_copy_of_an_invalidated_store_under_nodes_on_timelock_is_noted():
    finished = fleets.finished(numbers={"bound": "2500000", "fresh": "2500001"})
    status, told = now(fleets.invalidated(record=finished), LISTED, ON)
    assert (status["state"], told["alarming"]) == ("migrated", []) and status["do"].endswith("action=invalidate")
    assert any(line.startswith("orders: ") and "2500000" in line for line in told["lines"])
    status, told = now(fleets.invalidated(record=finished), LISTED, ("timelock", "leader", "timelock"))
    assert "bound-below-record" in status["codes"] and told["alarming"] == ["orders"]


@pytest.mark.parametrize(
    ("backup", "more", "number"),
    [
        (2_000_000, {}, "2000000"),
        (2_000_000, {"corroboration": [{"source": "punch table", "number": 1_500}]}, "2000000"),
        (900, {"corroboration": [{"source": "punch table", "number": 1_500}]}, "1500"),
        (900, {"record": fleets.finished(numbers={"bound": "900", "fresh": "1200"})}, "1200"),
    ],
)
def test_a_timelock_that_is_not_above_all_that_is_known_must_not_be(backup, more, number):
    status, told = now({**fleets.invalidated(**more), "backup": backup}, {**LISTED, "fresh": {"orders": 1_000}}, ON)
    assert (status["state"], status["agree"], status["codes"]) == ("wrong", "no", ["timelock-behind-backup"])
    assert told["alarming"] == ["orders"] and number in told["lines"][2] and "fast-forward" in status["then"]


@pytest.mark.parametrize(("given_out", "do"), [("1900000", "migrate.yml"), ("2000001", "see bound-below-record")])
def test_a_timelock_that_was_made_anew_is_no_alarm_for_a_service_that_has_its_embedded_timestamps(given_out, do):
    """After a way back from one that was lost. The next handover brings the new one up to the bound."""
    record = fleets.finished(outcome="reversed", numbers={"bound": "2000000", "fresh": given_out})
    status, told = now(fleets.store(record=record), {**LISTED, "fresh": {"orders": 5}})
    assert (status["do"], bool(told["alarming"])) == (do, do != "migrate.yml")


@pytest.mark.parametrize("resuming", [True, False])
def test_a_node_that_runs_with_its_old_configuration_on_an_invalidated_store_must_not_be(resuming):
    store = fleets.invalidated(record=fleets.record(unfinished=resuming))
    status, told = now(store, LISTED, ("timelock", "leader", "timelock"))
    assert status["state"] == "wrong" and "node-on-old-service" in status["codes"]
    assert told["alarming"] == ["orders"]


@pytest.mark.parametrize(("held_by", "alarming"), [("leader", ["orders"]), ("timelock", [])])
@pytest.mark.parametrize("resuming", [True, False])
def test_a_held_node_whose_old_process_did_not_stop_must_not_be_on_an_invalidated_store(resuming, held_by, alarming):
    members = fleets.three("timelock")
    members[1]["look"] = fleets.look(2, "held", running=True)
    members[1]["look"]["config"] = {**fleets.look(2, held_by)["config"], "mode": "held"}
    store = fleets.invalidated(record=fleets.record(unfinished=resuming))
    told = fleets.status(members, store, LISTED)
    assert told["alarming"] == alarming
    assert ("node-on-old-service" in told["services"]["orders"]["codes"]) == bool(alarming)
    at_it = fleets.status(members, store, LISTED, holder_gone=lambda one: False)
    assert at_it["alarming"] == []


@pytest.mark.parametrize(
    ("older", "remote", "state"),
    [(True, "10.0.9.9:5432", "wrong"), (True, "10.9.9.9:8421", "migrated"), (False, "10.0.9.9:5432", "migrated")],
)
def test_a_node_that_was_not_restarted_since_its_file_was_changed_must_not_be_unless_it_talks_to_timelock(
    monkeypatch, older, remote, state
):
    addresses = {"tl-2": ["10.9.9.9"]}
    monkeypatch.setattr(NetworkRoute, "resolve_host", lambda _way, host: addresses.get(host, ["10.9.9.1"]))

    members, pair = fleets.three("timelock"), {"local": "10.0.0.2:5000", "remote": remote}
    members[1]["look"]["probe"]["process"] |= {"older_than_file": older, "sockets": [pair]}
    told = fleets.status(members, fleets.invalidated(), LISTED)
    assert told["services"]["orders"]["state"] == state
    if state == "wrong":
        assert told["alarming"] == ["orders"]
        first = told["services"]["orders"]["first"]
        assert (first["code"], first["do"]) == ("node-on-old-service", timestamp_source_checks.RESTART_ADVICE)


def pushed(monkeypatch, seen, store=None, timelock=None, how=None, **more):
    """The status of nodes, each in ``seen``: "leader", or one with a file for TimeLock that is "down", has "served" on
    it, runs since before its file was "pushed", or serves on TimeLock and had its file "touched"."""
    monkeypatch.setattr(NetworkRoute, "resolve_host", lambda _way, host: ["10.9.9.1"])
    members = []
    for number, which in enumerate(seen, 1):
        look = fleets.look(number, "leader" if which == "leader" else "timelock", which != "down")
        look["probe"]["process"]["older_than_file"] = which in ("pushed", "touched")
        if which in ("served", "touched"):
            look["probe"]["process"]["sockets"] += [{"local": "10.0.0.1:5001", "remote": "10.9.9.1:8421"}]
        look["probe"]["switched"] = how and {"how": how, "run_id": "earlier"}
        members.append(fleets.node(number, look=look, **more))
    planned = fleets.plan(members, store, timelock)
    told = fleet_status(planned)
    assert planned["services"]["orders"]["todo"] == "refused"
    return told["services"]["orders"], told, planned["services"]["orders"]["refusals"]


@pytest.mark.parametrize("seen", [("pushed",) * 3, ("pushed", "down", "pushed")])
@pytest.mark.parametrize("timelock", [fleets.TIMELOCK, LISTED])
def test_nodes_that_nobody_restarted_since_their_files_were_pushed_are_not_said_to_be_on_timelock(
    monkeypatch, seen, timelock, snapshot
):
    status, told, (refusal,) = pushed(monkeypatch, seen, timelock=timelock)
    assert (told["alarming"], status["codes"]) == (["orders"], ["node-on-old-service"])
    assert refusal["do"] == snapshot


LEFT_EMBEDDED = fleets.finished(outcome="put back: the service runs as before")
ON_TIMELOCK = fleets.finished(outcome="migrated")


@pytest.mark.parametrize(
    ("record", "how", "was_on_timelock"),
    [(ON_TIMELOCK, None, True), (None, "switched", True), (LEFT_EMBEDDED, "put back", False)],
)
def test_one_that_a_run_has_brought_to_timelock_is_never_told_to_go_back(
    monkeypatch, record, how, was_on_timelock, snapshot
):
    status, _told, refusals = pushed(monkeypatch, ("pushed",) * 3, fleets.store(record=record), LISTED, how)
    assert status["codes"] == ["node-on-old-service", *["store-reactivated"] * was_on_timelock]
    assert [refusal["do"] for refusal in refusals] == snapshot


@pytest.mark.parametrize(
    ("ended", "how", "fresh"),
    [
        ({"direction": "reverse", "outcome": "reversed"}, "reversed", None),
        ({"outcome": "put back"}, "put back", None),
        ({"outcome": "put back"}, "switched", None),
        ({"outcome": "put back"}, "put back", 2_000_001),
        ({"outcome": "migrated"}, "switched", 2_000_000),
        ({"outcome": "migrated"}, "switched", 2_000_001),
    ],
)
def test_nodes_that_serve_on_a_timelock_that_their_live_bound_has_passed_are_to_be_stopped(
    monkeypatch, ended, how, fresh, snapshot
):
    """As configuration management leaves it that goes on with files for TimeLock after a way back. A record that came
    back with an older copy of the store is behind what was done to the nodes."""
    timelock = {**LISTED, "fresh": {"orders": fresh} if fresh else {}}
    store = fleets.store(record=fleets.finished(**ended))
    status, _told, refusals = pushed(monkeypatch, ("served",) * 3, store, timelock, how)
    assert status["do"] == "see store-reactivated"
    assert refusals[0]["do"] == snapshot


@pytest.mark.parametrize("timelock", [fleets.TIMELOCK, LISTED])
@pytest.mark.parametrize("seen", [("served", "pushed", "pushed"), ("leader", "pushed", "leader")])
def test_where_others_run_otherwise_it_is_stopped_and_named_beside_that(monkeypatch, seen, timelock, snapshot):
    status, _told, refusals = pushed(monkeypatch, seen, timelock=timelock)
    assert status["codes"][:2] == ["node-on-old-service", "config-mixed-active"]
    assert status["do"] == "see config-mixed-active"
    assert refusals[0]["do"] == snapshot


def test_for_a_node_that_is_down_with_its_file_for_timelock_those_that_use_the_store_need_not_stop(
    monkeypatch, snapshot
):
    """Such as one that comes back after a way back."""
    reversed_ = fleets.finished(direction="reverse", outcome="reversed")
    for seen in ("down", "served"):
        advice = set()
        for record in (reversed_, None):
            store = fleets.store(record=record)
            status, _told, refusals = pushed(monkeypatch, ("leader", seen, "leader"), store, LISTED)
            assert status["do"] == "see config-mixed-active"
            advice |= {refusal["do"] for refusal in refusals if refusal["code"] == "config-mixed-active"}
        assert sorted(advice) == snapshot(name=seen)


@pytest.mark.parametrize(
    "spoil",
    [
        lambda look: look.clear() or look.update(unreachable=True, msg="no route"),
        lambda look: look["probe"]["process"].update(listening=[8080]),
        lambda look: look["probe"].update(health={"ok": True, "detail": "200"}),
    ],
)
def test_nobody_is_told_to_let_the_others_run_beside_a_node_that_may_serve_on_timelock(spoil, snapshot):
    members = fleets.nodes("timelock down", "leader", "timelock down")
    spoil(members[2]["look"])
    told = {refusal["code"]: refusal["do"] for refusal in fleets.orders(members, timelock=LISTED)["refusals"]}
    assert told["config-mixed-active"] == snapshot


def test_a_migration_by_hand_of_which_only_the_configurations_were_changed_is_no_alarm_and_has_a_way_out(monkeypatch):
    status, told, _refusals = pushed(monkeypatch, ("down",) * 3)
    assert (told["alarming"], status["do"]) == ([], "see migration-by-hand")
    for runs in ("served", "touched"):
        assert pushed(monkeypatch, ("down", runs, "down"))[0]["codes"] == ["store-reactivated"]


@pytest.mark.parametrize(
    ("store", "timelock", "how"),
    [
        (fleets.store(), LISTED, None),
        (fleets.store(), fleets.NO_QUORUM, None),
        (fleets.store(record=ON_TIMELOCK), fleets.TIMELOCK, None),
        (fleets.store(record=LEFT_EMBEDDED), fleets.TIMELOCK, "put back"),
        (fleets.store(), fleets.TIMELOCK, "switched"),
    ],
)
def test_a_service_that_may_have_served_on_timelock_is_not_taken_for_one_of_those(monkeypatch, store, timelock, how):
    status, told, _refusals = pushed(monkeypatch, ("down",) * 3, store, timelock, how)
    assert told["alarming"] == ["orders"]
    assert "migration-by-hand" not in status["codes"] and status["do"] == "see store-reactivated"


def test_nor_is_one_that_names_another_timelock_which_nobody_asked():
    members = fleets.three("timelock", False)
    members[1]["look"]["config"]["timelock"] = {"servers": ["https://other:8421"]}
    told = fleets.status(members)
    assert "store-reactivated" in told["services"]["orders"]["codes"] and told["alarming"] == ["orders"]


def test_whether_such_nodes_may_go_back_their_logs_tell(monkeypatch, snapshot):
    _status, _told, (refusal,) = pushed(monkeypatch, ("down",) * 3, timelock=LISTED)
    assert refusal["do"] == snapshot(name="down")
    _status, _told, (refusal,) = pushed(monkeypatch, ("served",) * 3, timelock=LISTED)
    assert refusal["do"] == snapshot(name="served")


@pytest.mark.parametrize(("as_switched", "refused"), [(True, []), (False, ["node-on-old-service"])])
def test_a_connection_is_not_enough_to_go_on_beside_a_node_whose_file_somebody_has_changed(
    monkeypatch, as_switched, refused
):
    monkeypatch.setattr(NetworkRoute, "resolve_host", lambda _way, host: ["10.9.9.9"])
    on_timelock, held = fleets.look(1, "timelock"), fleets.look(2, "held", running=False)
    pair = {"local": "10.0.0.1:5000", "remote": "10.9.9.9:8421"}
    on_timelock["probe"]["process"] |= {"older_than_file": True, "sockets": [pair]}
    on_timelock["probe"]["as_switched"] = as_switched
    members = [fleets.node(1, look=on_timelock), fleets.node(2, look=held)]
    record = fleets.record(nodes=["orders-1", "orders-2"])
    planned = fleets.plan(members, fleets.invalidated(record=record), LISTED)
    assert fleets.codes(planned["services"]["orders"]) == refused


@pytest.mark.parametrize(
    ("store", "modes", "state"),
    [
        (fleets.invalidated(), ON, "migrated"),
        (fleets.invalidated(record=fleets.finished(outcome="migrated")), ON, "migrated"),
        (fleets.store(record=fleets.finished(outcome="reversed")), ("leader",) * 3, "embedded"),
        (fleets.invalidated(record=fleets.record(direction="reverse")), ("held",) * 3, "on the way back"),
    ],
)
def test_where_a_service_is_says_every_playbook_alike_whatever_it_would_do(store, modes, state):
    """In the plan that a report keeps, too."""
    asked = [
        {"direction": "migrate"}, {"direction": "reverse"}, {"direction": "migrate", "repair": True},
        {"direction": "rename", "rename_to": "orders"},
        {"direction": "rename", "rename_to": "shop", "accept_old_namespace": "no copy is left"},
    ]  # fmt: skip
    told = [now(store, FRESH, modes, **one)[0] for one in asked]
    assert [one["state"] for one in told] == [state] * len(asked)
    assert {one["do"] for one in told} == {"nothing"} or state != "migrated"


@pytest.mark.parametrize(
    ("more", "settings", "code", "alarms"),
    [
        ([fleets.node(4, "")], {}, "inventory-service-unnamed", True),
        ([], {"server_version": "0.642.0"}, "timelock-too-old", False),
        ([], {"servers": []}, "inventory-empty", False),
    ],
)
def test_what_speaks_against_the_fleet_is_said_first_and_nodes_that_nobody_can_place_alarm(
    more, settings, code, alarms
):
    told = fleets.status([*fleets.three(), *more], **settings)
    assert told["alarming"] == [code] * alarms and told["lines"][2].startswith(f"{code}: ")
    assert told["services"]["orders"]["state"] == "embedded"


def test_an_inventory_in_which_there_is_nothing_to_look_at_is_an_alarm():
    told = fleet_status(plan_fleet([], {}, fleets.TIMELOCK, fleets.settings(playing=[])))
    assert told["alarming"] == ["inventory-empty"]


@pytest.mark.parametrize(
    ("servers", "alarming"),
    [
        ([*fleets.SERVERS, "https://tl-4:8421"], []),
        ([fleets.SERVERS[0].replace("https://tl-1", "https://TL-1"), "https://tl-8:8421", "https://tl-9:8421"], []),
        (["https://other:8421"], ["orders"]),
    ],
)
def test_nodes_on_another_list_of_one_timelock_are_refused_and_no_alarm(servers, alarming):
    members = fleets.three("timelock")
    for member in members:
        member["look"]["servers"] = servers
    planned = fleets.plan(members, fleets.invalidated(), FRESH, servers=servers)
    told = fleet_status(planned)
    assert told["alarming"] == alarming and set(told["services"]["orders"]["codes"]) == {"config-other-timelock"}


@pytest.mark.parametrize("asked", [{"namespaces": []}, {"namespaces": ["orders"], "fresh": {"orders": 5}}])
def test_a_service_that_is_given_another_timelock_than_the_run_asks_is_no_alarm_and_its_counter_not_asked(asked):
    others = ["https://tl-4:8421", "https://tl-5:8421"]
    members = fleets.three("timelock")
    for member in members:
        member["look"]["servers"] = others
        member["look"]["config"]["timelock"] = {"servers": others}
    told = fleets.status(members, fleets.invalidated(), {"refusals": [], **asked})
    shown = told["services"]["orders"]
    assert (told["alarming"], shown["codes"], shown["timelock"]) == ([], ["inventory-vars-disagree"], "unusable")
    members[1]["look"]["config"]["timelock"] = {"servers": fleets.SERVERS}
    told = fleets.status(members, fleets.invalidated(), {"refusals": [], **asked})
    assert told["alarming"] == ["orders"]


@pytest.mark.parametrize(
    ("modes", "code"), [(("timelock", "held", "held"), "config-mixed-active"), (ON, "store-reactivated")]
)
def test_what_a_reason_lets_a_run_go_on_with_must_not_be_all_the_same(modes, code):
    """The invalidation was lost, nobody could use the store, and the reason stands in the inventory."""
    members = fleets.of_modes(*modes, accept_unproven="looked on every host")
    planned = fleets.plan(members, fleets.store(record=fleets.record()), LISTED)
    assert planned["services"]["orders"]["todo"] == "migrate" and planned["reasons"] == []
    told = fleet_status(planned)
    assert (told["alarming"], told["services"]["orders"]["do"]) == (["orders"], f"see {code}")
    assert any(line.startswith(f"orders: {code}: ") for line in told["lines"])


TELLS_NOTHING = {"state": "ambiguous", "bound": None, "code": "bound-ambiguous", "reason": "Two rows."}


@pytest.mark.parametrize("store", [
    fleets.NO_STORE, fleets.store(**TELLS_NOTHING), fleets.absent(),
    fleets.invalidated(record=fleets.record(direction="reverse")),
])  # fmt: skip
@pytest.mark.parametrize(
    ("modes", "running", "mixed"),
    [
        (("leader", "timelock", "leader"), True, True),
        (("held", "timelock", "held"), True, False),
        (ON, True, False),
        (("leader", "timelock", "leader"), False, False),
    ],
)
def test_nodes_that_run_on_both_sides_must_not_be_whatever_the_store_says(store, modes, running, mixed):
    status, told = now(store, LISTED, modes, running)
    assert ("config-mixed-active" in status["codes"], told["alarming"] == ["orders"]) == (mixed, mixed)
    if mixed:
        assert status["do"] == "see config-mixed-active"
        assert 0 <= status["first"]["found"].find("orders-1, orders-3") < status["first"]["found"].find("orders-2")


def test_a_held_node_whose_process_did_not_stop_counts_among_those_that_run_on_both_sides():
    members = fleets.three("timelock")
    members[1]["look"] = fleets.look(2, "held", running=True)
    told = fleets.status(members, fleets.NO_STORE, LISTED)
    assert told["alarming"] == ["orders"]


def test_a_node_that_nobody_could_look_at_is_not_counted_as_up_or_down():
    nodes = fleets.three()
    nodes[0]["look"] = {"unreachable": True, "msg": "no route"}
    told = fleets.status(nodes)
    status = told["services"]["orders"]
    assert (status["up"], status["configuration"], status["agree"]) == ("?", "1 ?, 2 leader", "?")


def test_a_status_calls_nothing_consistent_that_it_has_not_read():
    punches = {"now": 0, "hours": 0, "nodes": {}, "punches": [], "unread": None}
    store = fleets.invalidated(punches=punches)
    assert now(store, FRESH, ON)[0]["agree"] == "yes"
    assert now(store, fleets.LISTED, ON)[0]["agree"] == "?"
    assert now({**store, "punches": {**punches, "unread": "It is too large."}}, FRESH, ON)[0]["agree"] == "?"
