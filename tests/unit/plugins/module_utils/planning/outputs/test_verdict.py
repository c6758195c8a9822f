# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""How a run ended for each service."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.verdict import verdict
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.report import runs

MIGRATED = {
    "timelock_lock": {"epoch": 1},
    "timelock_released": {"epoch": 1},
    "timelock_bound": {"ts": "10"},
    "timelock_read_back": {"fresh_timestamp": 13},
}
TIMES = {"outage_seconds": 1.5, "window_seconds": 2.25}
FAILURE = {"step": "read", "code": "bound-moved", "msg": "bound-moved: it moved."}


def end(voice, todo="migrate", check_mode=False, left_out=(), highest_issued=None, proved=False):
    refusals = [Refusal("probe-blind", "No port.").result()] if todo == "refused" else []
    orders = {**runs.plan()["services"]["orders"], "todo": todo, "refusals": refusals, "store": "invalidated"}
    orders.update(highest_issued=highest_issued, highest_proved=proved)
    orders.update(renamed_from="sales" if todo == "rename" else None)
    plan = {"run_id": "r", "services": {"orders": orders}, "left_out": left_out, "refusals": []}
    times = {"orders": TIMES} if voice else {}
    return verdict(plan, {"orders": voice}, times, check_mode)


@pytest.mark.parametrize(
    ("voice", "todo", "outcome"),
    [
        (MIGRATED, "migrate", "migrated"),
        (MIGRATED, "reverse", "reversed"),
        (MIGRATED, "rename", "renamed"),
        ({}, "nothing", "migrated"),
        ({}, "refused", "refused"),
        ({}, "migrate", "not begun"),
        ({**MIGRATED, "timelock_failure": FAILURE}, "migrate", "failed"),
        ({"timelock_lock": {"epoch": 1}}, "migrate", "failed"),
        ({**MIGRATED, "timelock_released": {"failed": True}}, "migrate", "failed"),
    ],
)
def test_a_service_ends_as(voice, todo, outcome):
    ended = end(voice, todo)
    assert ended["services"]["orders"]["outcome"] == outcome
    assert ended["not_migrated"] == ([] if outcome in ("migrated", "reversed", "renamed") else ["orders"])


def test_an_outage_is_compared_with_the_one_that_the_plan_expected():
    plan = {"run_id": "r", "services": {"orders": runs.plan()["services"]["orders"]}, "left_out": []}
    plan["expected"] = {"outage_seconds": {"orders": 4.5}}
    told = verdict(plan, {"orders": MIGRATED}, {"orders": TIMES}, False)
    assert told["services"]["orders"]["expected_seconds"] == 4.5
    assert told["lines"][0].endswith(", outage 1.5 s (expected 4.5 s), window 2.2 s")
    assert told["services"]["orders"].items() >= TIMES.items()


def test_a_refused_service_that_is_left_out_is_no_failure_and_named():
    ended = end({}, "refused", left_out=("orders",))
    assert ended["not_migrated"] == []
    assert ended["lines"] == ["orders: left out (probe-blind)"]


def test_that_a_bound_rests_on_an_operators_number_is_told_where_it_was_restored_by_it():
    for restored, told in (({"accepted_unproven": "looked"}, True), ({"failed": True}, False)):
        lines = end({**MIGRATED, "timelock_restored": restored}, "reverse", highest_issued="50")["lines"]
        words = "orders: accepted unproven: looked; timelock_lost: TimeLock never issued a timestamp above 50"
        assert (words in lines) == told
    proved = end({**MIGRATED, "timelock_restored": {}}, "reverse", highest_issued="50", proved=True)
    assert "accepted unproven" not in " ".join(proved["lines"])


@pytest.mark.parametrize("task", [f"timelock_{one}" for one in ("invalidated", "restored", "after", "opened")])
def test_whatever_went_without_a_proof_says_why_and_says_it_once(task):
    accepted = {"accepted_unproven": "looked"}
    told = end({**MIGRATED, task: accepted, "timelock_decision": accepted})
    assert "orders: accepted unproven: looked" in told["lines"]


def test_what_a_migration_went_without_is_still_said_after_its_rollback():
    first = {**MIGRATED, "timelock_failure": FAILURE, "timelock_invalidated": {"accepted_unproven": "looked"}}
    told = end({"timelock_first_attempt": first, "timelock_released": {"epoch": 2}})
    assert "orders: accepted unproven: looked" in told["lines"]


def test_of_a_rename_both_names_are_told():
    assert end(MIGRATED, "rename")["lines"][0].startswith("orders: renamed, sales -> orders,")


def test_in_check_mode_a_service_that_would_migrate_is_no_failure():
    assert end({}, check_mode=True)["not_migrated"] == []


def test_the_verdict_says_what_failed_and_how_the_service_was_left():
    lines = end({**MIGRATED, "timelock_failure": FAILURE, "timelock_recovery": {"words": "put back"}})["lines"]
    assert lines[1:] == ["orders: in step 'read': bound-moved: it moved.", "orders: restored."]
