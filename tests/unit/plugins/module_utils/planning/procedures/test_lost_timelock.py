# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""When the way back from a lost TimeLock needs no number of its operator: no node was ever on it."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.status import fleet_status
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets

TS, EPOCH = 2_000_000, 3
EMPTY = {"refusals": [], "namespaces": [], "fresh": {}}
NAMES = ["orders-1", "orders-2", "orders-3"]


def effect(name, node="orders-1", came="changed"):
    return {"time": "2026-01-01T00:00:00Z", "step": name, "node": node, "effect": name, "came": came}


def journal(**came):
    """Of a run that held every node, brought TimeLock up to TS, and invalidated the store."""
    stops = [effect("stop", name, came.get("stop", "changed")) for name in NAMES]
    steps = ("fast-forward", "invalidate")
    return [*stops, *(effect(step, came=came.get(step.replace("-", "_"), "changed")) for step in steps)]


def held(number):
    return fleets.nodes("held", "held", "held")[number - 1]


def plan(nodes=None, store=None, record=None, number="", direction="reverse", timelock=None):
    on_record = fleets.record(**{"epoch": EPOCH, "direction": "migrate", "journal": journal(), **(record or {})})
    found = fleets.invalidated(record=on_record, guarded=False, **(store or {}))
    nodes = nodes or [held(1), held(2), held(3)]
    fleet = fleets.plan(nodes, found, timelock or fleets.NO_QUORUM, direction=direction, highest_issued=number)
    return fleet, fleet["services"]["orders"]


def wants_a_number(service):
    return "reverse-timelock-lost" in fleets.codes(service)


def test_no_number_is_wanted_where_every_node_is_held_since_before_the_invalidation_and_one_that_is_named_counts():
    _fleet, service = plan()
    assert (service["refusals"], service["todo"]) == ([], "reverse")
    assert (service["highest_issued"], service["highest_proved"]) == (str(TS + 1), True)
    assert any(f" {TS}" in note for note in service["notes"])
    _fleet, service = plan(number="9000000")
    assert (service["refusals"], service["highest_issued"], service["highest_proved"]) == ([], "9000000", False)
    assert wants_a_number(plan(number=str(TS))[1])


def test_one_that_was_put_back_before_was_on_no_timelock():
    node = held(2)
    node["look"]["probe"]["switched"] = {"how": "put back", "embedded": None, "run_id": "before"}
    assert not wants_a_number(plan([held(1), node, held(3)])[1])


def probe(**changes):
    return lambda look: look["probe"].update(changes)


@pytest.mark.parametrize("spoil", [
    probe(switched={"how": "switched", "embedded": {"install": "a"}, "run_id": "before"}),
    probe(switched={"how": "reversed", "embedded": {"install": "a"}, "run_id": "before"}),
    probe(switched={"how": "reversed", "embedded": None, "run_id": "before"}),
    probe(switched={"how": "put back", "embedded": {"install": "a"}, "run_id": "before"}),
    probe(hold={"run_id": "before", "epoch": EPOCH - 1}),
    probe(hold={"run_id": "later", "epoch": EPOCH + 1}),
    probe(epoch={"service": "orders", "epoch": EPOCH + 1, "run_id": "later"}),
    probe(hold_intact=False, hold_undone=True),
    lambda look: look["probe"]["process"].update(running=True),
    lambda look: look["config"]["shared"].update(mode="timelock"),
    lambda look: look["config"].update(mode="timelock"),
    lambda look: look["config"].update(mode="leader"),
    lambda look: look.update(config=None),
    lambda look: look.clear() or look.update(unreachable=True, msg="no route"),
    dict.clear,
])  # fmt: skip
def test_it_is_wanted_where_one_node_may_have_been_on_timelock(spoil):
    node = held(2)
    spoil(node["look"])
    assert wants_a_number(plan([held(1), node, held(3)])[1])


@pytest.mark.parametrize("record", [
    {"numbers": {"bound": str(TS), "fresh": str(TS - 5)}},
    {"numbers": {"bound": str(TS - 1)}},
    {"numbers": {}},
    {"repair": "rest"},
    {"nodes": [*NAMES, "orders-4"]},
    {"epoch": EPOCH + 1},
    {"journal": None},
    {"journal": journal(stop="unchanged")},
    {"journal": journal(fast_forward="unchanged")},
    {"journal": journal(invalidate="unchanged")},
    {"journal": journal(invalidate="unknown")},
    {"journal": journal()[:-1]},
    {"journal": journal()[1:]},
    {"journal": journal()[::-1]},
])  # fmt: skip
def test_it_is_wanted_where_the_record_does_not_tell_that_this_run_did_it_all(record):
    assert wants_a_number(plan(record=record)[1])


def test_it_is_wanted_where_something_in_the_store_is_above_its_backup():
    """Then somebody wrote down what only TimeLock can have given out."""
    for above in (0, 1):
        store = {"corroboration": [{"source": "punch table", "number": TS + above}]}
        assert wants_a_number(plan(store=store)[1]) == bool(above)


@pytest.mark.parametrize("timelock", [fleets.NO_QUORUM, EMPTY], ids=["it does not answer", "a new one has nothing"])
def test_where_timelock_is_lost_status_says_what_to_type(timelock):
    told = "  abort.yml --limit orders-1,orders-2,orders-3"
    for direction in ("migrate", "reverse"):
        lost = plan(number=None, direction=direction, timelock=timelock)
        assert told in fleet_status(lost[0])["lines"]
    lines = fleet_status(plan(number=None, direction="migrate", record={"journal": None})[0])["lines"]
    assert told not in lines


def test_a_way_back_that_did_not_end_goes_on_by_the_number_on_record_while_no_node_has_a_file_for_timelock():
    begun = {"direction": "reverse", "highest_issued": str(TS + 1), "journal": []}
    configured = fleets.nodes("held", "leader down seen")[1]
    _fleet, service = plan([held(1), configured, held(3)], record=begun)
    assert (service["refusals"], service["highest_issued"]) == ([], str(TS + 1))
    for number in ("", str(TS + 1)):
        for proved in (False, True):
            _fleet, service = plan([held(1), configured, held(3)], None, {**begun, "highest_proved": proved}, number)
            assert (service["highest_issued"], service["highest_proved"]) == (str(TS + 1), proved)
    configured["look"] = fleets.look(2, "timelock")
    assert wants_a_number(plan([held(1), configured, held(3)], record=begun)[1])


def test_it_is_wanted_where_the_punches_could_not_be_read():
    punches = {"now": 0, "hours": 0, "nodes": {}, "punches": [], "unread": None}
    assert not wants_a_number(plan(store={"punches": punches})[1])
    assert wants_a_number(plan(store={"punches": {**punches, "unread": "It is too large."}})[1])
