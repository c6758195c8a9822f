# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A sign that a node's restart would not be the intended one refuses a run that can wait."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets

OTHER_FILE = {"named_instead": [{"path": "/etc/install.yml.in", "named": "/etc/install.yml", "is_backup": False}]}
REWRITTEN = {"switched": {"how": "put back", "rewritten": [{"path": "/etc/install.yml", "how": "undone"}]}}
REHEARSED = {"at": "2026-01-01T00:00:00Z", "run_id": "earlier", "restart_seconds": 1.0, "outage_seconds": 1.0}


def plan(probe, store=None, **asked):
    nodes = fleets.three()
    nodes[1]["look"]["probe"].update(probe)
    return fleets.orders(nodes, store, **asked)


@pytest.mark.parametrize("sign", [OTHER_FILE, REWRITTEN])
def test_a_node_that_may_not_read_the_runs_file_can_be_rehearsed_and_not_migrated(sign, snapshot):
    (refusal,) = plan(sign)["refusals"]
    assert refusal["code"] == "proof-missing" and "orders-2" in refusal["found"] and refusal["do"] == snapshot
    assert plan(sign, rehearsal="whole")["todo"] == "rehearse"
    assert plan(sign, accept_unproven="the script was read")["todo"] == "migrate"


def test_a_rehearsal_settles_that_a_start_makes_its_file_from_the_held_one():
    record = fleets.finished(outcome="rehearsed", rehearsed=REHEARSED)
    assert plan(OTHER_FILE, fleets.store(record=record))["todo"] == "migrate"


def test_a_setting_that_a_restart_would_lose_needs_the_operators_word():
    lost = {"not_carried": ["its capabilities"]}
    (refusal,) = plan(lost)["refusals"]
    assert "orders-2" in refusal["found"] and "its capabilities" in refusal["found"]
    assert plan(lost, accept_start_risk="the script sets them")["todo"] == "migrate"


def test_a_refusal_of_the_migration_does_not_hide_the_start_of_a_node_that_is_down():
    store = fleets.store()
    del store["sessions"][1]
    timelock = {**fleets.TIMELOCK, "maybe_old": {fleets.SERVERS[0]: "answered 404"}}
    status = fleets.status(fleets.nodes("leader", "leader down", "leader"), store, timelock)["services"]["orders"]
    assert "timelock-too-old" in status["codes"] and list(status["start"]) == ["orders-2"]
