# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""status.yml tells starting, restarting, hung and dead nodes apart, and names no command where waiting is right."""

from __future__ import annotations

import re

import pytest
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets
from hypothesis import given, strategies as st

NOON = 12 * 3600.0
MIGRATED = fleets.finished(outcome="migrated")
START = "resume.yml --limit orders-1,orders-2,orders-3"


def status(second, age=5, store=None, third="timelock", process=(), timeout=300, **probe):
    """What is said at noon of a service whose ``second`` node has a process of that ``age``, if it has one."""
    mode = second.split()[0]
    nodes = fleets.nodes(mode, second, third.replace("timelock", mode))
    for node in nodes:
        node["look"]["taken"] = {"wall": NOON}
        node["look"]["probe"]["start_timeout"] = timeout
    own = nodes[1]["look"]["probe"]
    own.update(probe)
    own["process"].update(process, started_at=fleets.CLOCK - age if own["process"]["running"] else None)
    store = store or (fleets.invalidated(record=MIGRATED) if mode == "timelock" else fleets.store())
    timelock = {"refusals": [], "namespaces": ["orders"] if mode == "timelock" else []}
    told = fleets.status(nodes, store, timelock)
    return told["services"]["orders"], "\n".join(told["lines"])


@given(st.sampled_from(["leader", "timelock"]), st.integers(1, 900), st.integers(1, 900), st.booleans())
def test_a_node_is_starting_within_its_timeout_and_nothing_is_to_be_typed_for_it(mode, age, timeout, listens):
    ports = {} if listens else {"listening": [], "listening_own": []}
    now, text = status(f"{mode} sick", age, process=ports, timeout=timeout)
    if age <= timeout:
        assert (now["conditions"], now["do"], now["then"]) == ({"orders-2": "starting"}, "wait", None)
        assert re.search(r"orders-2\b.* 11:\d\d", text) and ".yml" not in text
    else:
        assert now["conditions"] == {"orders-2": "hung"} and now["do"] != "wait"


@pytest.mark.parametrize(
    ("second", "facts", "condition", "do"),
    [
        ("timelock", {}, None, "nothing"),
        ("timelock", {"restarts": 7}, "restarting", "see the log"),
        ("timelock", {"restarts": 1}, "restarted", "nothing"),
        ("timelock", {"restarts": 2, "age": 900, "restarted_at": fleets.CLOCK - 3}, "restarting", "see the log"),
        ("timelock", {"restarts": 7, "age": 9000}, None, "nothing"),
        ("timelock sick", {"restarts": 1}, "starting", "wait"),
        ("timelock sick", {"restarts": 2}, "restarting", START),
        ("timelock down", {"restarts": 2, "coming": True}, "restarting", START),
        ("timelock down", {"coming": True}, "starting", "wait"),
        ("timelock down", {"restarts": 5}, "dead", START),
        ("timelock sick", {"process": {"suspended": [7]}}, "hung", None),
        ("timelock sick", {"age": 900, "health": {"ok": False, "detail": "", "status": 500}}, "unhealthy", START),
        ("timelock sick", {"age": 900, "health": {"ok": False, "detail": "", "timeout": 5}}, "hung", START),
        ("timelock sick", {"third": "timelock down"}, "starting", START),
    ],
)
def test_a_node_has_the_condition_that_was_read(second, facts, condition, do, snapshot):
    now, text = status(second, **facts)
    assert now["conditions"].get("orders-2") == condition
    assert [line for line in text.splitlines() if "orders-2" in line and "--limit" not in line] == snapshot
    assert do in (None, now["do"]) and (".yml" in text) == (do in (None, START))


@pytest.mark.parametrize(("served_at", "condition"), [("11:59:58", "hung"), ("11:50:00", "starting")])
def test_a_process_that_a_run_has_seen_serve_is_not_starting_however_young(served_at, condition):
    start = {"time": f"1970-01-01T{served_at}+00:00", "node": "orders-2", "effect": "start", "came": "changed"}
    store = fleets.invalidated(record={**MIGRATED, "journal": [start]})
    assert status("timelock sick", store=store)[0]["conditions"] == {"orders-2": condition}


@pytest.mark.parametrize(
    "store",
    [fleets.NO_STORE, fleets.invalidated(record=fleets.record()), fleets.store()],
)
def test_waiting_is_not_enough_without_a_store_with_an_unfinished_run_or_in_a_wrong_state(store):
    assert status("timelock sick", store=store)[0]["do"] != "wait"
