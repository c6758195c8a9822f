# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""How long a run will take."""

from __future__ import annotations

import re
from datetime import datetime

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.time_estimates import (
    PodTiming,
    estimate_durations,
)

UP = dict.fromkeys(("one", "two", "three"), True)
SERVICES = {name: {"todo": "migrate", "nodes": [*UP], "up": UP} for name in ("orders", "users", "sales")}


@pytest.fixture(autouse=True)
def processors(monkeypatch):
    """Sets how many the controller has: enough for all, unless a test says otherwise."""

    def have(count):
        monkeypatch.setitem(estimate_durations.__globals__, "processors", lambda: count)

    have(16)
    return have


def report(outcome="migrated", together=False, **outages):
    """Each service of this report took ten seconds more than it was down, a minute apart or `together`."""
    minutes = {name: f"2026-11-22T18:{0 if together else number:02}" for number, name in enumerate(outages)}
    steps = {
        name: [
            {"began": f"{minutes[name]}:00+00:00", "ended": f"{minutes[name]}:10+00:00"},
            {"began": f"{minutes[name]}:10+00:00", "ended": f"{minutes[name]}:{10 + outage:02}+00:00"},
        ]
        for name, outage in outages.items()
    }
    ends = {name: {"outcome": outcome, "outage_seconds": outages[name], "steps": steps[name]} for name in outages}
    return {"services": {name: {**SERVICES[name], "end": end} for name, end in ends.items()}}


def told(*reports, at_once=1, sizes=(1, 1, 1), together=(), pods=None, **restarts):
    now = datetime.fromisoformat("2026-11-22T23:59:30+00:00")
    return estimate_durations(SERVICES, {"at_once": at_once, "sizes": [*sizes]}, reports, restarts, now, together, pods)


def test_a_service_takes_what_it_took_last_and_one_that_never_moved_what_is_usual():
    found = told(report(orders=20, users=6), report(orders=4))
    assert found["outage_seconds"] == {"orders": 4, "users": 6, "sales": 5}
    assert found["run_seconds"] == 14 + 16 + 15
    assert "00:00 UTC" in found["lines"][0]


def test_a_measured_restart_counts_until_the_service_has_a_report_of_its_own():
    found = told(orders=60, users=0)
    assert found["outage_seconds"] == {"orders": 62, "users": 62, "sales": 62}
    assert told(report(orders=4), orders=60, users=30)["outage_seconds"] == {"orders": 4, "users": 32, "sales": 18}


def test_nodes_that_start_together_wait_for_one_restart_and_not_for_two():
    restarts = {"orders": 60, "users": 60, "sales": 60}
    assert told(**restarts)["run_seconds"] - told(together={"orders"}, **restarts)["run_seconds"] == 60


def test_a_wide_service_is_down_for_one_restart_and_the_calls_of_its_nodes():
    wide = {"orders": {**SERVICES["orders"], "nodes": [f"orders-{number}" for number in range(13)]}}
    found = estimate_durations(wide, {"at_once": 1, "sizes": [13]}, [], {"orders": 20}, datetime.now(), ())
    assert found["outage_seconds"] == {"orders": 26}


def test_side_by_side_the_others_wait_for_a_canary_and_the_next_service_begins_when_one_has_ended():
    assert told(report(orders=4, users=6), at_once=2, sizes=[1, 2])["run_seconds"] == 14 + 16
    assert told(report(orders=4, users=6), at_once=2, sizes=[3])["run_seconds"] == 14 + 15


def test_services_that_compete_for_processors_are_down_for_longer_but_not_their_canary(processors):
    processors(2)
    assert set(told(report(orders=22), at_once=3, sizes=[3])["outage_seconds"].values()) == {25.1}
    found = told(report(orders=22), at_once=2, sizes=[1, 2])
    assert found["outage_seconds"] == {"orders": 22, "users": 23.4, "sales": 23.4}
    assert found["run_seconds"] == 32 + 35.5


@pytest.mark.parametrize(("outage", "alone"), [(25, 21.9), (3, 1.2)])
def test_what_was_measured_side_by_side_holds_for_as_many_and_is_less_for_one(processors, outage, alone):
    processors(2)
    earlier = report(together=True, **dict.fromkeys(SERVICES, outage))
    assert told(earlier, at_once=3, sizes=[3])["outage_seconds"]["users"] == pytest.approx(outage, abs=0.15)
    assert told(earlier)["outage_seconds"]["users"] == alone


def test_nothing_is_expected_of_another_way_of_a_failure_or_of_services_that_share_an_outage():
    nothing = {"outage_seconds": {}, "run_seconds": None, "lines": []}
    assert told(report("reversed", orders=4), report("failed", users=5)) == told() == nothing
    assert told(report(orders=4), sizes=[1, 2]) == nothing


@pytest.mark.parametrize(
    "otherwise",
    [
        {"up": dict.fromkeys(UP, False)},
        {"up": {**UP, "two": False}},
        {"up": {"one": True}},
        {"migration": "automated"},
        {"view": {"kind": "nodes"}},
        {"resuming": True},
    ],
)
def test_a_run_that_was_unlike_this_one_gives_no_estimate(otherwise):
    unlike = report(orders=44)
    unlike["services"]["orders"].update(otherwise)
    assert told(unlike)["outage_seconds"] == {}
    if len(otherwise.get("up", UP)) == len(UP):
        assert set(told(report(orders=7), unlike)["outage_seconds"].values()) == {7}


def test_nor_does_a_run_that_met_a_fault_on_its_way():
    delayed = report(orders=44)
    delayed["services"]["orders"]["end"]["effects"] = [{"came": "unknown"}, {"came": "changed"}]
    assert told(report(orders=7), delayed)["outage_seconds"]["orders"] == 7


def test_a_workload_that_was_never_timed_may_take_its_grace_period_and_one_start_for_each_pod(snapshot):
    pods = {"orders": PodTiming(3, 45, True)}
    alone = told(pods=pods)
    assert alone["outage_seconds"] == {"orders": 47}
    assert "45 s" in alone["lines"][-1] and alone["lines"][-1] == snapshot
    plain, slow = told(orders=15), told(pods=pods, orders=15)
    assert slow["outage_seconds"] == {**plain["outage_seconds"], "orders": 17 + 45}
    assert slow["run_seconds"] == plain["run_seconds"] + 45 + 2 * 15
    assert told(report(orders=9), pods=pods) == told(report(orders=9))


@pytest.mark.parametrize(("sizes", "steps"), [([3], 16), ([1, 2], 14 + 16 + 30)])
def test_the_expected_run_has_the_time_for_which_the_nodes_are_watched_after_the_first_wave_and_at_the_end(
    sizes, steps
):
    now, earlier = datetime.fromisoformat("2026-11-22T12:00:20+00:00"), [report(orders=4, users=6, sales=5)]
    found = estimate_durations(SERVICES, {"at_once": 3, "sizes": sizes}, earlier, {}, now, steady_seconds=30)
    assert found["run_seconds"] == steps
    assert re.findall(r"(\d+) s\b", found["lines"][0])[:3] == [str(steps + 30), str(steps), "30"]
