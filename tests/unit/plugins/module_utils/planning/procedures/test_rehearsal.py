# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which services are rehearsed, and what the plan and the status say of it."""

from __future__ import annotations

from datetime import datetime

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.status import fleet_status
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.time_estimates import estimate_durations
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets


def plan(modes=("leader",) * 3, store=None, timelock=None, quorum=2, **settings):
    return fleets.plan(fleets.of_modes(*modes, config={"quorum": quorum}), store, timelock, **settings)


@pytest.mark.parametrize(("quorum", "todo"), [(2, "rehearse"), (3, "refused"), (0, "refused")])
def test_one_node_at_a_time_needs_a_quorum_without_it(quorum, todo):
    assert plan(quorum=quorum, rehearsal="rolling")["services"]["orders"]["todo"] == todo


def test_a_migrated_service_does_not_keep_the_others_from_their_turns():
    planned = plan(("timelock",) * 3, fleets.invalidated(), fleets.LISTED, rehearsal="rolling")
    assert (planned["refused"], planned["services"]["orders"]["todo"]) == (False, "nothing")


def test_a_node_that_a_killed_rehearsal_has_left_held_comes_first_and_status_names_resume():
    killed = {"modes": ("leader", "held", "leader"), "store": fleets.store(record=fleets.record(rehearsal="rolling"))}
    turns = plan(**killed, rehearsal="rolling")["services"]["orders"]["turns"]
    assert turns == [["orders-2"], ["orders-1"], ["orders-3"]]
    do = fleet_status(plan(**killed))["services"]["orders"]["do"]
    assert do == "resume.yml --limit orders-1,orders-2,orders-3"


@pytest.mark.parametrize(
    "store", [fleets.invalidated(record=fleets.record()), fleets.store(record=fleets.record(own_migration=True))]
)
def test_a_migration_that_is_past_its_point_of_no_return_is_not_rehearsed(store):
    assert plan(("held",) * 3, store, fleets.LISTED, rehearsal="whole")["services"]["orders"]["todo"] == "left alone"


@pytest.mark.parametrize("rehearsal", ["whole", "rolling"])
@pytest.mark.parametrize(
    "store",
    [
        {"refusal": Refusal("kvs-denied", "Wrong password.")},
        fleets.absent(),
        fleets.store(state="ambiguous", bound=None, code="bound-ambiguous", reason="Two rows."),
    ],
    ids=["unread", "absent", "ambiguous"],
)
def test_a_store_without_a_known_bound_gets_the_refusals_of_a_migration_and_no_word_of_another_run(store, rehearsal):
    unusable = fleets.NO_QUORUM
    migration, rehearsed = (
        plan(store=store, timelock=unusable, **asked)["services"]["orders"] for asked in ({}, {"rehearsal": rehearsal})
    )
    assert rehearsed["todo"] == "refused"
    assert (rehearsed["refusals"], rehearsed["notes"]) == (migration["refusals"], migration["notes"])


@pytest.mark.parametrize(("outage", "estimate"), [(12.5, 12.5), (None, 11.0)])
def test_the_plan_says_when_a_service_was_rehearsed_and_expects_what_was_measured(outage, estimate):
    last = {"at": "2026-12-01T10:00:00Z", "run_id": "r", "restart_seconds": 9.0, "outage_seconds": outage}
    planned = plan(store=fleets.store(record={"epoch": 1, "outcome": "rehearsed", "rehearsed": last}))
    assert last["at"] in planned["rehearsal_lines"][0]
    times = estimate_durations(planned["services"], {"at_once": 1, "sizes": [3]}, [], {"orders": 60}, datetime.now())
    assert times["outage_seconds"] == {"orders": estimate}


@pytest.mark.parametrize("answered", [False, True])
def test_a_rolling_rehearsal_counts_only_nodes_that_answer_for_its_quorum(answered):
    nodes = fleets.of_modes(*["leader"] * 3, config={"quorum": 2})
    nodes[0]["look"]["probe"].update(health=None, answered=answered)
    refusals = fleets.plan(nodes, rehearsal="rolling")["services"]["orders"]["refusals"]
    assert [refusal["code"] for refusal in refusals] == ["rehearsal-needs-outage"] * (not answered)
