# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Migrations that somebody did by hand: what the plan calls them, and what of them may be repaired."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.gate.numbers import check_timelock_is_highest
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.status import fleet_status
from ansible_collections.atlasdb.timelock.plugins.module_utils.readings import KnownNumbers
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning.fleets import codes

MANUAL = {"source": "column 0x7472 of the timestamp table", "number": 2_000_000}


def misplaced(**more):
    """The backup where AtlasDB's document wants it."""
    reason = "orders._timestamp is invalidated, and its backup, 2000000, stands in column 0x7472 instead of oldTs."
    return fleets.invalidated(code="bound-manual-backup", reason=reason, corroboration=[MANUAL], **more)


def plan(store, timelock=None, mode="leader", running=False, **settings):
    planned = fleets.plan(fleets.three(mode, running), store, timelock, **settings)
    return planned["services"]["orders"], planned


@pytest.mark.parametrize("mode", ["leader", "timelock"])
def test_a_backup_in_the_wrong_place_is_refused_by_a_handover_and_not_by_a_repair(mode):
    service, _planned = plan(misplaced(), fleets.LISTED, mode, accept_unproven="looked", adopt_namespace=True)
    assert "bound-manual-backup" in codes(service) and service["repair"] == "backup" and not service["repairing"]
    service, _planned = plan(misplaced(), fleets.TIMELOCK, mode, accept_unproven="looked", repair=True)
    assert codes(service) == []
    assert (service["todo"], service["repairing"]) == ("migrate", "backup")
    assert service["nodes_to_stop"] == ["orders-1", "orders-2", "orders-3"]
    assert any("looked" in note for note in fleets.notes(service, "accepted"))
    assert codes(plan(misplaced(), mode=mode, repair=True)[0]) == ["proof-missing"], "no probe has seen its nodes"


def test_a_store_that_was_invalidated_by_hand_is_no_alarm_while_nobody_ever_used_timelock(snapshot):
    service, planned = plan(fleets.invalidated())
    assert service["repair"] == "rest" and codes(service) == ["proof-missing", "timelock-behind-backup"]
    assert service["refusals"][1]["do"] == snapshot
    status = fleet_status(planned)
    assert status["alarming"] == []
    now = status["services"]["orders"]
    assert (now["state"], now["do"], now["then"]) == ("by hand", "see proof-missing", "repair.yml")
    assert plan(fleets.invalidated(), repair=True, accept_unproven="looked")[0]["todo"] == "migrate"


@pytest.mark.parametrize("repair", [True, False])
@pytest.mark.parametrize(("running", "missing"), [(True, []), (False, ["proof-missing"])])
def test_of_a_store_that_was_invalidated_by_hand_nodes_that_no_probe_has_seen_are_not_taken_for_gone(
    running, missing, repair
):
    """Nor by a migration, which takes such a service along where TimeLock is above its store."""
    above = {**fleets.LISTED, "fresh": {"orders": 2_000_001}}
    store = fleets.invalidated(record=fleets.finished(outcome="reversed"))
    service, _planned = plan(store, above, running=running, repair=repair)
    assert (codes(service), service["todo"]) == (missing, "refused" if missing else "migrate")


def switched(how):
    """Nodes that are down with their embedded files, and whose marker says what a run did to them last."""
    return fleets.three(running=False, probe={"switched": {"how": how, "run_id": "earlier"}})


def invalidated_since(**ended):
    return fleets.invalidated(record=fleets.finished(numbers={"bound": "1000000"}, **ended))


TAKEN_BACK = [
    ("reversed", {"direction": "reverse", "outcome": "reversed"}),
    ("put back", {"outcome": "whatever words say that a run has put it back"}),
]


@pytest.mark.parametrize(("how", "ended"), TAKEN_BACK)
def test_a_service_that_a_run_left_embedded_and_somebody_invalidated_then_is_repaired(how, ended):
    nodes, store = switched(how), invalidated_since(**ended)
    behind_it = {**fleets.LISTED, "fresh": {"orders": 1_900_000}}
    status = fleets.status(nodes, store, behind_it)
    assert (status["services"]["orders"]["then"], status["alarming"]) == ("repair.yml", [])
    nodes = fleets.telling(nodes, {"accept_unproven": "looked"})
    planned = fleets.plan(nodes, store, behind_it, repair=True)
    assert (codes(planned["services"]["orders"]), planned["services"]["orders"]["todo"]) == ([], "migrate")


def test_a_service_whose_clients_wrote_down_what_the_embedded_service_never_gave_out_is_not_one_by_hand():
    store = fleets.invalidated(corroboration=[{"source": "punch table", "number": 2_000_001}])
    service, planned = plan(store)
    assert service["repair"] is None and fleet_status(planned)["alarming"] == ["orders"]


@pytest.mark.parametrize(
    ("modes", "state"), [(("timelock",) * 3, "migrated"), (("timelock", "leader", "timelock"), "invalidated")]
)
def test_what_was_configured_by_hand_and_never_started_goes_on_once_timelock_was_fast_forwarded(modes, state):
    """As the runbook has it. Until then nobody can tell it from a TimeLock that has lost everything."""
    nodes = fleets.of_modes(*modes, running=False)
    stores = {"orders": fleets.invalidated()}
    status = fleets.status(nodes, stores)
    assert status["services"]["orders"]["do"] == "see timelock-behind-backup"
    forwarded = {**fleets.LISTED, "fresh": {"orders": 2_000_001}}
    status = fleets.status(nodes, stores, forwarded)["services"]["orders"]
    assert status["state"] == state
    if state == "invalidated":
        assert status["do"] == "see timelock-namespace-used"
        nodes = fleets.of_modes(*modes, running=False, adopt_namespace=True)
        planned = fleets.plan(nodes, stores, forwarded)
        assert fleet_status(planned)["services"]["orders"]["do"] == "migrate.yml"
        assert planned["services"]["orders"]["todo"] == "migrate"


@pytest.mark.parametrize(
    ("nodes", "store"),
    [
        (switched("switched"), invalidated_since(outcome="migrated")),
        (switched("switched"), invalidated_since(direction="reverse", outcome="reversed")),
        (switched("put back"), invalidated_since(direction="reverse", outcome="put back: the service runs as before")),
        ([*fleets.three(running=False)[:2], switched("switched")[2]], fleets.invalidated()),
        (fleets.three(running=False), fleets.invalidated(record=fleets.record(unfinished=False))),
    ],
)
def test_a_service_that_was_on_timelock_last_by_its_record_or_a_node_is_not_one_by_hand(nodes, store):
    for timelock in (fleets.LISTED, fleets.TIMELOCK):
        assert fleets.orders(nodes, store, timelock, repair=True)["todo"] == "left alone"
    assert fleets.status(nodes, store)["alarming"] == ["orders"]


@pytest.mark.parametrize("what", ["backup", "rest"])
def test_a_repair_that_died_is_one_still(what):
    record = fleets.record(repair=what)
    service, planned = plan(fleets.invalidated(record=record), fleets.LISTED, "held")
    assert service["repair"] == what
    assert fleet_status(planned)["services"]["orders"]["do"] == "resume.yml --limit orders-1,orders-2,orders-3"
    assert plan(fleets.invalidated(record=record), fleets.LISTED, "held", repair=True)[0]["todo"] == "migrate"
    status = fleet_status(without_sight_of_one(fleets.invalidated(record=record), fleets.LISTED))["services"]["orders"]
    assert (status["do"], status["then"]) == ("see node-unreachable", "resume.yml --limit orders-1,orders-2,orders-3")


@pytest.mark.parametrize("what", ["rest", "backup"])
def test_a_timelock_that_is_behind_must_not_be_under_a_node_that_a_repair_has_started(what):
    store = fleets.invalidated(record=fleets.record(repair=what, nodes=["orders-1", "orders-2"]))
    members = fleets.of_modes("timelock", "held")
    lost = {**fleets.LISTED, "fresh": {"orders": 5}}
    planned = fleets.plan(members, store, lost, repair=True)
    assert "timelock-behind-backup" in codes(planned["services"]["orders"])
    told = fleets.status(members, store, lost)
    assert told["alarming"] == ["orders"]
    members[0]["look"]["probe"]["process"]["running"] = False
    assert fleets.status(members, store, lost)["alarming"] == []


def test_a_new_timelock_is_brought_above_what_one_that_was_lost_gave_out_before():
    numbers = {"bound": "2000000", "fresh": "9000000"}
    state = fleets.invalidated(corroboration=[]) | {"backup": 20_000_000}
    known = KnownNumbers.from_result(state, {"numbers": numbers})
    assert check_timelock_is_highest(known, 5, is_repair=True) is None
    assert check_timelock_is_highest(known._replace(backup=8_000_000), 5, is_repair=True)
    assert check_timelock_is_highest(known, 5)


def test_services_of_which_there_is_nothing_to_repair_are_left_alone_whatever_is_wrong_with_them():
    for store in (fleets.store(), fleets.store(missing_rights=["GRANT"])):
        service, planned = plan(store, running=True, repair=True)
        assert (service["todo"], planned["refused"]) == ("left alone", False)
    assert without_sight_of_one(fleets.store(), repair=True)["services"]["orders"]["todo"] == "left alone"
    assert plan(fleets.NO_STORE, running=True, repair=True)[0]["todo"] == "refused", "unless that is not known"


def without_sight_of_one(store, timelock=None, **settings):
    """Nodes that are down, the last of which cannot be reached."""
    nodes = fleets.three(running=False)
    nodes[2]["look"] = {"unreachable": True, "msg": "no route to host"}
    return fleets.plan(nodes, store, timelock, **settings)


@pytest.mark.parametrize(
    "store", [misplaced(), fleets.invalidated(), fleets.invalidated(record=fleets.record(repair="rest"))]
)
def test_what_is_to_be_repaired_is_not_left_alone_without_a_word_where_a_node_cannot_be_reached(store):
    planned = without_sight_of_one(store, repair=True)
    assert (codes(planned["services"]["orders"]), planned["refused"]) == (["node-unreachable"], True)


@pytest.mark.parametrize(("way", "after"), [("reverse", fleets.store()), ("rename", fleets.invalidated())])
def test_a_backup_in_the_wrong_place_amid_a_way_back_or_a_rename_is_brought_back_by_hand_and_that_goes_on(way, after):
    """The repair leaves it to the run that did not end, which would name the repair again."""
    begun = fleets.record(direction=way, rename_to="shop", renamed_from="orders")
    settings = {"direction": way, "rename_to": "shop"}
    service, _planned = plan(misplaced(record=begun), fleets.LISTED, "timelock", **settings)
    told = {one["code"]: one["do"] for one in service["refusals"]}
    assert not any("repair.yml" in note for note in service["notes"])
    assert "by hand" in told["bound-manual-backup"]
    mode = "leader" if way == "reverse" else "timelock"
    nodes = fleets.nodes(*[f"{mode} down seen"] * 3)
    assert fleets.orders(nodes, {**after, "record": begun}, fleets.LISTED, **settings)["todo"] == way


def test_a_migration_that_was_only_begun_by_hand_is_named_and_goes_on_as_ever(snapshot):
    service, planned = plan(fleets.store(corroboration=[MANUAL]), running=True)
    assert service["todo"] == "migrate" and service["repair"] is None
    assert service["notes"] == snapshot
    assert fleet_status(planned)["services"]["orders"]["state"] == "embedded"


@pytest.mark.parametrize(("fresh", "punched", "refused"), [(1, 2_000_000, False), (1, 2_000_001, True), (9, 8, False)])
def test_a_repair_is_refused_where_clients_know_timestamps_above_store_and_timelock(fresh, punched, refused):
    witnesses = [{"source": "punch table", "number": punched}]
    state = {"state": "invalidated", "backup": 2_000_000, "corroboration": witnesses}
    assert bool(check_timelock_is_highest(KnownNumbers.from_result(state, None), fresh, is_repair=True)) == refused
