# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Services whose punches were dated by one clock and then by another, as the plan reads and judges them."""

from __future__ import annotations

from bisect import bisect_left

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning import punches as punch_look
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.nodes import Node
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.status import fleet_status
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.interface import Store
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.punch import encode_time_as_punch_key
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets

TS = 2_000_000
DAY = 1440
CLOCKS = [(0, 0), (0, -20), (0, 20), (10, 0), (-10, 0), (120, -120), (0, -3 * DAY), (0, 3 * DAY)]
"""The minutes by which the nodes' clocks and TimeLock's are ahead."""


class Punched(Store):
    """The table of three nodes."""

    def __init__(self):
        self.rows = []

    def write(self, since: int, until: int, ahead: int, first: int) -> Punched:
        """Each node's row of each minute, ``since`` and ``until`` so many minutes ago, by a clock that is ``ahead``."""
        for minute in range(since - until):
            for node in range(3):
                seconds = fleets.CLOCK + 60 * (minute - since + ahead) + node + until % 7
                self.rows.append((encode_time_as_punch_key(int(seconds * 1000)), first + 100 * minute + node))
        self.rows.sort()
        return self

    def rows_at(self, times: list, count: int) -> list:
        firsts = [bisect_left(self.rows, (encode_time_as_punch_key(millis),)) for millis in times]
        return [self.rows[first : first + count] for first in firsts]


def moved(ago: int, nodes: int, timelock: int, first: int = TS + 1, past: int = 300) -> Punched:
    return Punched().write(ago + past, ago, nodes, TS - 500_000).write(ago, 0, timelock, first)


@pytest.fixture(autouse=True)
def _now(monkeypatch):
    monkeypatch.setattr(punch_look.time, "time", lambda: fleets.CLOCK)


def planned(store: Store, nodes: tuple, timelock: int | None, up_for: int, hours=0, mode="timelock", **more) -> dict:
    made = fleets.three(mode)
    for node, ahead in zip(made, nodes * 3, strict=False):
        node["look"]["probe"]["clock"] += 60 * ahead
        node["look"]["probe"]["process"]["started_at"] = fleets.CLOCK + 60 * (ahead - up_for)
    told = {} if timelock is None else dict.fromkeys(fleets.SERVERS, 60 * timelock)
    punches = punch_look.read_punches(store, map(Node.of, made), hours, told)
    on_timelock = mode == "timelock"
    seen = (fleets.invalidated if on_timelock else fleets.store)(punches=punches)
    answers = {"refusals": [], "namespaces": ["orders"] if on_timelock else []}
    return fleets.plan(made, seen, answers, **more)


def codes(plan: dict) -> list:
    service = plan["services"]["orders"]
    return [refusal["code"] for refusal in service["refusals"] + service["drifted"]]


@pytest.mark.parametrize(("nodes", "timelock"), CLOCKS)
def test_a_step_of_the_clock_at_the_handover_is_no_fall(nodes, timelock):
    for ago in (0, 1, 8, 19, 40, 200):
        store = moved(ago, nodes, timelock)
        for hours in (0, 1, 6):
            for told in (timelock, None) if abs(timelock) < DAY else (timelock,):
                assert codes(planned(store, (nodes,), told, ago, hours)) == [], (ago, hours, told)


def test_nor_is_it_one_after_the_clock_was_set_right(snapshot):
    store = Punched().write(400, 100, 0, 1000).write(100, 50, -20, TS + 1).write(50, 0, 0, TS + 90_000)
    plan = planned(store, (0,), 0, 100, hours=6)
    assert codes(plan) == [] and plan["services"]["orders"]["notes"] == snapshot


@pytest.mark.parametrize(("nodes", "timelock"), CLOCKS)
def test_a_timelock_that_began_below_ts_is_found_whatever_the_clocks(nodes, timelock):
    for ago in (8, 19, 40, 200):
        for past, hours in ((15, 4), (300, 0)):
            plan = planned(moved(ago, nodes, timelock, first=1, past=past), (nodes,), timelock, ago, hours)
            assert codes(plan) == ["timestamps-went-back"], (ago, past)


@pytest.mark.parametrize("timelock", [0, -20, 20])
def test_it_is_found_by_the_first_punches(timelock):
    assert codes(planned(moved(1, 0, timelock, first=1), (0,), timelock, 1)) == ["timestamps-went-back"]


@pytest.mark.parametrize(("nodes", "timelock"), CLOCKS)
@pytest.mark.parametrize("again_from", [1, TS + 1])
def test_a_timelock_that_lost_its_data_is_found_whatever_the_clocks_and_also_when_that_is_over(
    nodes, timelock, again_from
):
    ago = 10 * DAY
    store = Punched().write(ago + 300, ago, nodes, 900_000).write(5 * DAY + 10, 5 * DAY, timelock, 2 * TS)
    store.write(300, 60, timelock, 3 * TS)
    store.write(60, 30, timelock, again_from)
    lasting = Punched().write(30, 0, timelock, again_from + 3000)
    lasting.rows = sorted(lasting.rows + store.rows)
    assert codes(planned(lasting, (nodes,), timelock, ago)) == ["timestamps-went-back"]
    store.write(30, 0, timelock, 4 * TS)
    assert codes(planned(store, (nodes,), timelock, ago)) == []
    assert codes(planned(store, (nodes,), timelock, ago, hours=2)) == ["timestamps-went-back"]


@pytest.mark.parametrize(("nodes", "timelock"), [*CLOCKS, (10, None)])
def test_nodes_on_timelock_are_seen_at_their_store_by_timelocks_clock(nodes, timelock):
    store = Punched().write(10 * DAY + 5, 10 * DAY, nodes, 1000).write(30, 0, timelock or 0, TS + 1)
    service = planned(store, (nodes,), timelock, DAY, direction="reverse")["services"]["orders"]
    assert (service["todo"], service["use_unseen"]) == ("reverse", None)
    left = Punched().write(300, 60, timelock or 0, TS + 1)
    assert codes(planned(left, (nodes,), timelock, DAY, direction="reverse")) == ["probe-blind"]


def test_nodes_with_a_leader_block_are_seen_by_the_clock_of_whichever_leads_and_a_change_of_leader_is_no_fall():
    store = Punched().write(300, 100, 30, 1000).write(100, 0, -15, 100_000)
    plan = planned(store, (0, 30, -15), 0, DAY, hours=6, mode="leader")
    assert codes(plan) == [] and plan["services"]["orders"]["use_unseen"] is None


@pytest.mark.parametrize("ahead", [-20, 90, 0])
def test_the_plan_names_a_timelock_whose_clock_is_far_off(ahead, snapshot):
    plan = planned(Punched().write(30, 0, 0, 1000), (0,), ahead, DAY, mode="leader")
    said = [line for line in fleet_status(plan)["lines"] if fleets.SERVERS[0] in line]
    assert plan["services"]["orders"]["todo"] == "migrate"
    assert len(said) == bool(ahead) and said == snapshot
