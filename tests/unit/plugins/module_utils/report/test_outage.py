# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""When an outage begins and ends, each node's own time, and what the verdict says of them."""

from __future__ import annotations

from datetime import datetime

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.verdict import verdict
from ansible_collections.atlasdb.timelock.plugins.module_utils.report.history import history
from ansible_collections.atlasdb.timelock.plugins.module_utils.report.outcome import ends_of
from ansible_collections.atlasdb.timelock.plugins.module_utils.run.journal import entry
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.report import runs
from hypothesis import given, strategies as st

ONE, TWO, THREE = runs.NODES
FAILED = {
    "timelock_lock": {"epoch": 1},
    "timelock_failure": {"step": "read", "code": "bound-moved", "msg": "It moved."},
}


def call(effect, step, node, *seconds, **result):
    """The lines of calls that begin at these ``seconds``, and of the end at the last of them."""
    who = {"run": "r", "service": "orders", "node": node, "step": step}
    lines = [entry(effect, who) for _second in seconds[:-1]] + [entry(effect, who, {"changed": True, **result})]
    return [{"time": runs._time(second), **line} for second, line in zip(seconds, lines, strict=True)]


def stop(node, *seconds, step="stop", **result):
    return call("stop", step, node, *seconds, proofs=[{"kind": "process"}], **result)


def start(node, *seconds, step="restart_first", **result):
    return call("start", step, node, *seconds, started=True, proofs=[{"kind": "serving"}], **result)


def all_stop(*seconds, **more):
    return [line for node in runs.NODES for line in stop(node, *seconds, **more)]


def times(*calls, **found):
    lines = sorted((line for lines in calls for line in lines), key=lambda line: line["time"])
    return ends_of({"orders": lines}, {"orders": {**runs.plan()["services"]["orders"], **found}}, "/nowhere")["orders"]


@given(st.lists(st.integers(7, 59), min_size=3, max_size=3))
def test_the_outage_ends_with_the_first_node_on_timelock_and_with_most_of_those_that_elect_a_leader(seconds):
    for step, needed in (("restart_first", 1), ("restart_others", 1), ("reverse_start_first", 2)):
        end = times(
            all_stop(1, 2), *(start(node, 6, at, step=step) for node, at in zip(runs.NODES, seconds, strict=True))
        )
        assert end["outage_seconds"] == sorted(seconds)[needed - 1] - 1
        assert [end["node_times"][node]["seconds"] for node in runs.NODES] == [at - 1 for at in seconds]


@pytest.mark.parametrize(
    ("step", "look", "seconds", "ended"),
    [
        ("reverse_start_first", "store", [8], 7),
        ("reverse_start_first", "store", [8, 9, 38], 38),
        ("restart_first", "timelock", [8], 7),
    ],
)
def test_the_outage_lasts_until_the_first_timestamp_if_the_run_had_to_wait_for_that(step, look, seconds, ended):
    starts = [start(node, 6, 7, step=step) for node in runs.NODES]
    looks = [runs._look(second, step, look) for second in seconds]
    assert times(all_stop(1, 2), *starts, looks)["outage_seconds"] == ended - 1


def test_a_node_that_is_lost_does_not_lengthen_the_outage_of_those_that_have_started_in_the_background():
    lost = call("start", "restart_first", THREE, 5, 50, unreachable=True)
    end = times(all_stop(1, 2), start(ONE, 5, 51, 52, seconds=4), start(TWO, 5, 51, 52, seconds=6), lost)
    assert end["outage_seconds"] == 8
    assert [end["node_times"][node]["seconds"] for node in runs.NODES] == [8, 10, None]
    assert times(all_stop(1, 2), start(ONE, 5, 6, 12, seconds=6.5))["outage_seconds"] == 11, "it was waited for"


def test_a_start_that_the_run_has_undone_does_not_end_the_outage():
    undone = start(ONE, 3, 4), stop(ONE, 8, 9, step="restart_first")
    assert times(all_stop(1, 2), *undone, start(TWO, 10, 12))["outage_seconds"] == 11


def test_the_time_in_which_pods_served_during_a_call_is_no_outage_and_what_was_noticed_is_kept():
    stopped = stop(ONE, 1, 9, served_for=5, warnings=["Somebody else writes the Secret."])
    end = times(stopped, start(ONE, 10, 55, served_for=30), nodes=[ONE], up={ONE: True})
    assert end["outage_seconds"] == end["node_times"][ONE]["seconds"] == 25 - 6
    assert history(stopped, "orders")["warnings"] == [f"{ONE}: Somebody else writes the Secret."]


def test_the_outage_of_a_workload_ends_with_its_first_pod_though_another_never_starts():
    def after_failed_start(**told):
        failed = call("start", "restart_first", ONE, 10, 55, failed=True, code="node-unhealthy", started=True, **told)
        return times(stop(ONE, 1, 9), failed, nodes=[ONE], up={ONE: True})

    assert after_failed_start(served_for=40, serves_in_part=True)["outage_seconds"] == 14
    assert "outage_seconds" not in after_failed_start(served_for=40, serves_in_part=False)


def test_a_stop_that_was_refused_while_the_pods_still_served_is_no_outage():
    refused = stop(ONE, 1, 9, served_for=5, still_serves=True)
    assert "outage_seconds" not in times(refused, start(ONE, 30, 31, step="put_back"), nodes=[ONE], up={ONE: True})


def test_a_run_that_brings_one_node_to_those_that_serve_has_no_outage():
    end = times(stop(THREE, 1, 2), start(THREE, 3, 4), nodes_to_stop=[THREE], up={ONE: True, TWO: True, THREE: False})
    assert "outage_seconds" not in end and end["node_times"][THREE]["stopped_at"] is None


IN_TURNS = [
    [
        *stop(node, 10 * turn, 10 * turn + 1, step="node_by_node"),
        *start(node, 10 * turn + 2, 11 * turn + 2, step="node_by_node"),
    ]
    for turn, node in enumerate(runs.NODES, 1)
]


@pytest.mark.parametrize(
    ("calls", "state"),
    [
        ([all_stop(1, 2), start(ONE, 3, 41, step="put_back")], "serving"),
        ([all_stop(1, 2)], "down"),
        ([stop(ONE, 1, 2, step="node_by_node")], "serving"),
        (IN_TURNS, "serving"),
    ],
)
def test_a_run_that_has_failed_says_for_how_long_it_has_kept_the_service_down(calls, state, snapshot):
    plan = {**runs.plan(), "expected": {"outage_seconds": {"orders": 7}}}
    read = {"state": state, "read_at": datetime.fromisoformat(runs._time(50)).timestamp()}
    now = {**plan["services"]["orders"], "node_states": dict.fromkeys(runs.NODES, read)}
    told = verdict(plan, {"orders": FAILED}, {"orders": times(*calls)}, False, {"orders": now})
    assert [told["lines"][0], told["last_screen"][0]] == snapshot


def test_the_warnings_of_a_run_are_its_last_lines():
    end = times(start("orders-1", 1, 2, warnings=["The chart needs more."]))
    said = verdict(runs.plan(), {"orders": FAILED}, {"orders": end}, False)
    assert said["lines"][-1] == "orders-1: The chart needs more."
