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
    assert told["services"]["orders"].items() >= TIMES.items()


def test_a_refused_service_that_is_left_out_is_no_failure_and_named():
    ended = end({}, "refused", left_out=("orders",))
    assert ended["not_migrated"] == [] and "probe-blind" in ended["lines"][0]


def test_that_a_bound_rests_on_an_operators_number_is_told_where_it_was_restored_by_it():
    for restored, told in (({"accepted_unproven": "looked"}, True), ({"failed": True}, False)):
        lines = end({**MIGRATED, "timelock_restored": restored}, "reverse", highest_issued="50")["lines"]
        assert any("timelock_lost" in line and " 50" in line for line in lines) == told
    proved = end({**MIGRATED, "timelock_restored": {}}, "reverse", highest_issued="50", proved=True)
    assert "timelock_lost" not in " ".join(proved["lines"])


@pytest.mark.parametrize(
    "task", ["invalidated", "invalidated_instead", "restored", "read_back", "raised", "opened", "decision"]
)
def test_whatever_went_without_a_proof_says_why_once_also_after_a_rollback(task):
    accepted = {"accepted_unproven": "looked"}
    voice = {**MIGRATED, f"timelock_{task}": {**MIGRATED.get(f"timelock_{task}", {}), **accepted}}
    rolled_back = {"timelock_first_attempt": {**voice, "timelock_failure": FAILURE}, "timelock_released": {"epoch": 2}}
    for told in (voice, {**voice, "timelock_decision": accepted}, rolled_back):
        assert str(end(told)["lines"]).count("looked") == 1


def test_in_check_mode_a_service_that_would_migrate_is_no_failure():
    assert end({}, check_mode=True)["not_migrated"] == []
