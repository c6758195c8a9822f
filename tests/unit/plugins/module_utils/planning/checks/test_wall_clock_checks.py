# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the timestamps that clients write down by wall clock say of a service and its store."""

from __future__ import annotations

import re

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.status import fleet_status
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets

MINUTE, HOUR = 60_000, 3_600_000
NOW = int(fleets.CLOCK * 1000)
NAMES = ("orders-1", "orders-2", "orders-3")


def punch(minutes_ago: float, timestamp: int = 1_500_000) -> dict:
    return {"at": NOW - int(minutes_ago * MINUTE), "timestamp": timestamp}


def look(*punches: dict, nodes: dict | None = None, **more) -> dict:
    """What operations.punch_look has seen; by default each node has written the last of ``punches``."""
    of_nodes = dict.fromkeys(NAMES, punches[-1] if punches else None)
    nodes = {**of_nodes, **(nodes or {})}
    seen = {"now": NOW, "hours": 0, "nodes": nodes, "punches": list(punches), "unread": None, "bound_written": None}
    return {**seen, **more}


def planned(seen: dict, mode: str = "leader", config: dict | None = None, up_for: float = 1440, **store) -> dict:
    """The plan of orders, whose nodes have been up for so many minutes; ``config`` is what each has besides."""
    nodes = fleets.three(mode, config=config or {})
    for node in nodes:
        node["look"]["probe"]["process"]["started_at"] = fleets.CLOCK - 60 * up_for
    given = fleets.store(punches=seen, **store)
    timelock = {"refusals": [], "namespaces": ["orders"] if mode == "timelock" else []}
    return fleets.plan(nodes, given, timelock)


def only(plan: dict) -> dict:
    return plan["services"]["orders"]


def test_a_service_that_writes_to_its_store_is_planned_without_a_word():
    plan = only(planned(look(punch(0.5))))
    assert (plan["todo"], plan["refusals"], plan["notes"], plan["use_unseen"]) == ("migrate", [], [], None)


def test_a_store_to_which_the_running_service_writes_nothing_is_refused_unless_somebody_vouches_for_it(snapshot):
    (refusal,) = only(planned(look(punch(60))))["refusals"]
    assert refusal["code"] == "probe-blind"
    assert "public._timestamp" in refusal["found"] and "2026-09-21T13:13:20Z" in refusal["found"]
    (refusal,) = only(planned(look()))["refusals"]
    assert "orders-3" in refusal["found"] and refusal["found"] == snapshot
    nodes = [fleets.node(number, accept_unproven="no puncher") for number in (1, 2, 3)]
    vouched = fleets.plan(nodes, fleets.store(punches=look()), fleets.TIMELOCK)
    assert only(vouched)["todo"] == "migrate" and "no puncher" in fleets.notes(only(vouched), "accepted")[0]


@pytest.mark.parametrize(
    ("seen", "changed"),
    [
        (look(), {"config": {"version": "0.158.5"}}),
        (look(), {"config": {"version": ""}}),
        (look(), {"config": {"punch_interval": "1e6"}}),
        (look(), {"config": {"punch_interval": "86400000"}}),
        (look(), {"up_for": 1}),
        (look(unread="kvs-denied."), {}),
        (look(bound_written=NOW - 1441 * MINUTE), {"config": {"version": "0.150.0"}}),
    ],
)  # fmt: skip
def test_where_nobody_can_tell_it_is_no_refusal_and_stands_among_what_was_not_checked(seen, changed, snapshot):
    plan = only(planned(seen, **changed))
    assert (plan["todo"], plan["refusals"]) == ("migrate", [])
    (note,) = plan["notes"]
    assert fleets.notes(plan, "unchecked") == [note] and plan["use_unseen"] in note
    assert plan["use_unseen"] == snapshot


def test_who_cannot_write_a_timestamp_is_not_asked_for_one():
    ill = fleets.three(probe={"health": {"ok": False, "detail": "503"}}), fleets.store(punches=look())
    cut_off = fleets.three("timelock"), fleets.invalidated(punches=look()), fleets.NO_QUORUM
    for plan in (fleets.orders(*ill), fleets.orders(*cut_off, direction="reverse")):
        assert plan["refusals"] and "probe-blind" not in fleets.codes(plan) and plan["use_unseen"]


def test_what_an_old_client_writes_counts_as_well_and_so_does_a_bound_that_is_younger_than_the_service():
    old = {"version": "0.150.0"}
    for seen in (look(punch(5)), look(bound_written=NOW - 1439 * MINUTE)):
        assert only(planned(seen, config=old))["notes"] == []


def test_an_interval_that_was_set_is_waited_for():
    hourly = {"punch_interval": str(HOUR)}
    assert only(planned(look(punch(110)), config=hourly))["refusals"] == []
    assert fleets.codes(only(planned(look(punch(130)), config=hourly))) == ["probe-blind"]


MOVED = {"run_id": "20261122T170332Z-9bffce", "moved": True, "table": "public._timestamp is invalidated at 1010001"}


def statuses(plan: dict) -> tuple:
    now = fleet_status(plan)
    return now["services"]["orders"]["do"], now["alarming"], "\n".join(now["lines"])


def test_clients_on_timelock_that_get_smaller_timestamps_than_before_are_an_alarm():
    seen = look(punch(10_000, 51_900_000), punch(600, 1_010_500), punch(1, 1_020_000))
    plan = planned(seen, "timelock", state="invalidated", bound=None, backup=52_010_001)
    do, alarming, lines = statuses(plan)
    assert (do, alarming) == ("see timestamps-went-back", ["orders"])
    assert "51900000" in lines and re.search(r"1020000 \D*2026-09-21T14:12:20Z", lines)
    assert only(plan)["todo"] == "refused"


def test_a_run_that_moved_the_service_by_another_table_is_named():
    do, alarming, lines = statuses(planned(look(punch(1)), "timelock", elsewhere=[MOVED]))
    assert (do, alarming) == ("see timestamps-went-back", ["orders"])
    assert MOVED["run_id"] in lines and MOVED["table"] in lines
    repaired = planned(look(punch(1)), "timelock", state="invalidated", bound=None, backup=5, elsewhere=[MOVED])
    do, alarming, lines = statuses(repaired)
    assert alarming == [] and any(MOVED["run_id"] in note for note in fleets.notes(only(repaired), "note"))


def test_that_timestamps_only_rose_since_before_the_migration_is_said_where_it_was_asked_for(snapshot):
    rose = [punch(90, 1_000), punch(60, 2_000), punch(30, 2_000_001), punch(1, 2_000_500)]
    migrated = {"mode": "timelock", "state": "invalidated", "bound": None, "backup": 2_000_000}
    _do, alarming, lines = statuses(planned(look(*rose, hours=2), **migrated))
    assert alarming == []
    assert re.search(r"\b1000 \D*2026-09-21T12:43:20Z", lines) and "2000500" in lines
    assert only(planned(look(*rose, hours=2), **migrated))["notes"] == snapshot
    assert only(planned(look(*rose), **migrated))["notes"] == []


def test_a_fall_that_is_over_is_found_where_it_was_asked_for_whatever_the_controllers_clock_says():
    fell = [punch(90, 9_000), punch(60, 2_000), punch(30, 8_000), punch(1, 10_000)]
    migrated = {"mode": "timelock", "state": "invalidated", "bound": None, "backup": 900}
    assert statuses(planned(look(*fell), **migrated))[1] == []
    do, alarming, lines = statuses(planned(look(*fell, hours=2), **migrated))
    assert (do, alarming) == ("see timestamps-went-back", ["orders"]) and " 9000 " in lines
    for off in (-2 * HOUR, 2 * HOUR):
        _do, alarming, _lines = statuses(planned(look(*fell, hours=2, now=NOW + off), **migrated))
        assert alarming == ["orders"]


@pytest.mark.parametrize(("unfinished", "codes"), [(True, []), (False, ["probe-blind"])])
def test_a_node_whose_start_by_an_unfinished_run_hangs_does_not_refuse_the_way_back(unfinished, codes):
    nodes = fleets.three("timelock", probe={"as_switched": True})
    store = fleets.invalidated(punches=look(punch(30)), record=fleets.record(unfinished=unfinished))
    assert fleets.codes(fleets.orders(nodes, store, fleets.LISTED, direction="reverse")) == codes
