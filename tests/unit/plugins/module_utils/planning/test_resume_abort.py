# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What resume.yml and abort.yml choose for a service, and what the plan then does."""

from __future__ import annotations

import itertools

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.verdict import Terminal, verdict
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.resume_abort import Choice
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning.test_next_command import (
    ABORT,
    ALL_HELD,
    AWAY,
    DEAD,
    ENDED,
    HALF_RENAMED,
    HELD,
    NAMES,
    PUT_BACK,
    RENAMING,
    RENAMING_BACK,
    RESUME,
    SERVING,
    THERE,
    codes,
    plan,
    settings_of,
    status_for,
)

ACTIVE, INVALIDATED = fleets.store, fleets.invalidated
EMBEDDED, HELD_ON_TIMELOCK = ("leader",) * 3, ("held timelock",) * 3
HAS_ENDED = {"numbers": {"bound": "2000000", "fresh": "2000005"}}
REVERSING = {"direction": "reverse", **HAS_ENDED}
LISTING = {**ENDED, "new_list": fleets.SERVERS}
ALONE = "left alone"

STATES = {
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


@pytest.mark.parametrize(("state", "resume", "abort"), STATES.values(), ids=STATES)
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
    away = {"orders": {"refusal": Refusal("kvs-unreachable", "Refused.")}}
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
    return verdict(run, {"orders": {}}, {}, False, None, Terminal(f"{way_out}.yml"))


@pytest.mark.parametrize("store", [ACTIVE, INVALIDATED])
def test_an_abort_that_is_refused_is_not_told_to_finish_the_run(store):
    planned = plan(HELD, store, {}, way_out="abort", holder_gone=lambda holder: False)
    screen = ending("abort", planned)["last_screen"]
    typed, option = [line.strip() for line in screen if line.startswith("    ")], " -e timelock_take_over_run=earlier"
    assert (codes(planned), typed) == (["operator-locked"], [one + option for one in (ABORT, RESUME)])
    assert sum(line.endswith("has died, type:") for line in screen) == 2, screen


@pytest.mark.parametrize("way_out", ["resume", "abort"])
def test_a_service_that_is_left_alone_with_a_sick_node_is_not_told_to_migrate(way_out):
    planned = plan((*EMBEDDED[1:], "leader sick"), ACTIVE, None, fleets.TIMELOCK, way_out=way_out)
    assert ending(way_out, planned)["lines"][-1].endswith("type: status.yml")


def test_resume_names_the_list_that_a_run_has_begun_to_bring_if_the_inventory_has_another():
    planned = plan(SERVING, INVALIDATED, {**ENDED, "new_list": ["https://other:8421"]}, way_out="resume")
    assert planned["todo"] == ALONE and "https://other:8421" in planned["notes"][0]


def test_a_rename_of_a_service_that_began_on_timelock_can_be_aborted():
    def never_used(**more):
        return INVALIDATED(**more) | {"backup": None, "code": "bound-unreadable", "reason": "x", "empty_table": True}

    assert plan(HELD_ON_TIMELOCK, never_used, {**RENAMING, "numbers": {}}, way_out="abort")["todo"] == "put back"
