# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The judgements between the steps of the way back."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.tests.unit.judged import judged
from ansible_collections.atlasdb.timelock.tests.unit.refusing import refused

MARGIN = "10000000"


def plan(**more):
    return {
        "live": False, "backup": 5, "corroboration": [], "record": None, "store": "invalidated", "renamed": [],
        "nodes_to_stop": ["orders-1"], **more,
    }  # fmt: skip


def reverse_to(fresh, **more):
    return judged("reverse_to", {"plan": plan(**more), "fresh_timestamp": str(fresh), "margin": MARGIN})


def test_the_bound_is_the_margin_above_the_fresh_timestamp_whatever_its_size():
    assert reverse_to(9_007_199_254_740_993) == {"at_least": "9007199264740993"}


@pytest.mark.parametrize(
    "known",
    [
        {"backup": 7},
        {"corroboration": [{"source": "punch table", "number": 9}]},
        {"record": {"numbers": {"fresh": "7"}}},
    ],
)
def test_a_timelock_that_is_below_what_was_given_out_has_lost_it(known):
    with pytest.raises(Refusal, match="^reverse-timelock-lost: "):
        reverse_to(7, **known)


def given_back(fresh="15000000", raised=None, planned=None, **store):
    store = {"state": "active", "guarded": True, "bound": 20_000_000, "record": None, **store}
    store["record"] = store["record"] or {"epoch": 3, "holder": {"run_id": "run"}}
    return judged(
        "given_back",
        {
            "plan": plan(**(planned or {})), "store": store, "expected": {"bound": 20_000_000},
            "fresh_timestamp": fresh, "margin": MARGIN, "raised": raised, "run_id": "run", "epoch": 3,
        }
    )  # fmt: skip


def test_a_live_bound_is_given_back_and_is_raised_once_if_timelock_has_come_near_to_it(snapshot):
    assert given_back() == {"bound": "20000000", "raise_to": None}
    assert given_back("15000001") == {"bound": "20000000", "raise_to": "25000001"}
    assert str(refused(given_back, "15000001", raised={"bound": 20_000_000})) == snapshot


def test_one_that_an_earlier_run_has_opened_is_raised_too_once_no_node_runs():
    opened = {"state": "active", "guarded": False}
    assert given_back("20000000", planned={"live": True, "store": "active"}, **opened)["raise_to"] == "30000000"


def test_under_nodes_that_serve_on_it_already_a_bound_is_not_raised_and_must_be_above_timelock(snapshot):
    served = {"live": True, "nodes_to_stop": []}
    assert given_back("19999999", planned=served) == {"bound": "20000000", "raise_to": None}
    assert str(refused(given_back, "20000000", planned=served)) == snapshot
    assert given_back("15000001", planned={"live": True})["raise_to"] == "25000001"


@pytest.mark.parametrize(
    ("store", "code"),
    [
        ({"guarded": False, "state": "invalidated", "bound": None}, "bound-moved"),
        ({"guarded": False, "state": "active"}, "bound-moved"),
        ({"bound": 19_999_999}, "bound-moved"),
        ({"record": {"epoch": 4, "holder": {"run_id": "other"}}}, "operator-lock-lost"),
    ],
)
def test_nothing_is_started_on_any_other(store, code):
    with pytest.raises(Refusal, match=f"^{code}: "):
        given_back(**store)


@pytest.mark.parametrize(
    ("step", "more", "way"),
    [
        ("prepare", {}, "back"),
        ("quiet_stop", {}, "back"),
        ("reverse_configure", {}, "as_left"),
        ("quiet_stop", {"embedded": ["orders-1"], "resuming": True}, "as_left"),
        ("quiet_stop", {"embedded": ["orders-1"]}, "back"),
        ("quiet_stop", {"live": True}, "as_left"),
        ("rename_read_back", {"direction": "rename"}, "back"),
        ("quiet_stop", {"direction": "rename", "renamed": ["orders-1"]}, "half_renamed"),
        ("restart_first", {"direction": "rename"}, "half_renamed"),
    ],
)
def test_a_service_goes_on_with_timelock_only_while_no_node_was_configured(step, more, way):
    planned = {"live": False, "embedded": [], "renamed": [], "resuming": False, **more}
    params = {"lock": {"epoch": 3}, "step": step, "plan": planned, "direction": more.get("direction", "reverse")}
    assert judged("retreat", params) == {"way": way}


BEGUN = {"unfinished": True, "direction": "rename", "numbers": {"fresh": "7"}}


@pytest.mark.parametrize(
    ("seen", "modes", "way"),
    [
        (BEGUN, ["timelock", "timelock"], "back"),
        (BEGUN, ["timelock", "held"], "half_renamed"),
        ({**BEGUN, "unfinished": False}, ["timelock", "timelock"], "half_renamed"),
        (None, ["timelock", "timelock"], "half_renamed"),
    ],
)
def test_no_node_goes_back_on_the_word_of_a_plan_that_an_unfinished_run_may_have_overtaken(seen, modes, way):
    record = seen and {"epoch": 2, "holder": None, **seen}
    planned = {
        "live": False, "embedded": [], "renamed": [], "resuming": False, "record": record,
        "modes": dict(enumerate(modes)),
    }  # fmt: skip
    params = {"plan": planned, "direction": "rename", "lock": {"epoch": 3, "document": BEGUN}}
    assert judged("retreat", {**params, "step": "prepare"}) == {"way": way}
    assert judged("retreat", {**params, "step": "quiet_stop"}) == {"way": "back"}
    assert judged("retreat", {**params, "direction": "reverse", "step": "prepare"}) == {"way": way}


ALLOWED = (("migrate", "migrate"), ("migrate", "reverse"), ("reverse", "reverse"), ("rename", "rename"))


@pytest.mark.parametrize("began", ["migrate", "reverse", "rename"])
@pytest.mark.parametrize("direction", ["migrate", "reverse", "rename"])
def test_nobody_goes_another_way_than_one_that_began_but_back_from_a_migration(began, direction):
    lock = {"document": {"unfinished": True, "direction": began, "service": "orders"}}
    if (began, direction) in ALLOWED:
        assert judged("one_way", {"lock": lock, "direction": direction}) == {}
    else:
        with pytest.raises(Refusal, match="reverse-unfinished|rename-unfinished|rename-not-migrated"):
            judged("one_way", {"lock": lock, "direction": direction})


def test_what_has_ended_or_never_began_is_in_nobodys_way():
    for document in ({}, {"unfinished": False, "direction": "reverse"}):
        assert judged("one_way", {"lock": {"document": document}, "direction": "migrate"}) == {}


def test_without_the_lock_nothing_was_touched():
    assert judged("retreat", {"lock": {"failed": True}, "step": "prepare", "plan": {}}) == {"way": "untouched"}


@pytest.mark.parametrize(
    ("store", "code"),
    [
        ({"failed": True, "attempts": 15, "bound": 20}, "node-unhealthy"),
        ({"failed": True, "code": "kvs-denied", "found": "It may not look."}, "kvs-denied"),
        ({"failed": True, "msg": "The connection was lost."}, "kvs-unreachable"),
    ],
)
def test_a_bound_that_stays_is_told_from_a_store_that_does_not_say(store, code):
    with pytest.raises(Refusal, match=f"^{code}: "):
        judged("uses_bound", {"nodes": ["a"], "results": [{"proofs": []}], "store": store, "expected": {"bound": 20}})
