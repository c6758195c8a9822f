# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Whatever is read of one service, the planner answers, and plans the others as without it."""

from __future__ import annotations

import copy
import re

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning import fleet, internal_errors
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.internal_errors import refuse_for_exception
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.status import fleet_status
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets

PLAYING = ["orders-1", "orders-2", "orders-3", "users-4"]


@pytest.fixture(autouse=True)
def _as_in_a_run(monkeypatch):
    monkeypatch.setattr(internal_errors, "refuse_for_exception", refuse_for_exception)


def two_services():
    """Orders is held by an unfinished migration, and so is users, whose facts a test damages."""
    users = fleets.node(4, "users", look=fleets.look(4, "held"))
    config, identity = users["look"]["config"], {**fleets.IDENTITY, "database": "users", "database_oid": 1}
    config["namespace"] = config["shared"]["namespace"] = "users"
    record = fleets.record(namespace="users", nodes=["users-4"], sessions_seen=["users-4"], identity=identity)
    stores = {
        "orders": fleets.store(record=fleets.record(), sessions=[]),
        "users": fleets.store(record=record, identity=identity, sessions=[]),
    }
    return copy.deepcopy(([*fleets.nodes("held", "held", "held"), users], stores))


def places_in(found):
    for key, value in found.items():
        yield found, key
        yield from places_in(value) if isinstance(value, dict) else ()


@pytest.mark.parametrize("way_out", ["resume", "abort"])
def test_no_damaged_fact_of_one_service_costs_another_its_plan_or_its_status(way_out):
    nodes, stores = two_services()
    sound = fleets.way_out(nodes, stores, fleets.TIMELOCK, playing=PLAYING, way_out=way_out)["services"]
    assert sound["orders"]["todo"] == sound["users"]["todo"] != "refused"
    errors = 0
    for holder, key in [*places_in(nodes[-1]["look"]), *places_in(stores["users"])]:
        kept, holder[key] = holder[key], 5
        plan = fleets.way_out(nodes, stores, fleets.TIMELOCK, playing=PLAYING, way_out=way_out)
        holder[key] = kept
        assert plan["services"]["orders"]["todo"] == sound["orders"]["todo"] and not plan["refused"], key
        errors += fleet_status(plan)["services"]["users"]["do"] == "see internal-error"
    assert errors >= 10


def test_the_refusal_says_where_the_error_is_and_quotes_nothing(monkeypatch):
    def next_command(*_arguments):
        raise ValueError("hunter22")

    monkeypatch.setattr(fleet, "choose_next_command", next_command)
    plan = fleet.plan_fleet(*two_services(), fleets.TIMELOCK, fleets.settings(playing=PLAYING))
    assert plan["refused"] and "hunter22" not in str(plan)
    assert fleet_status(plan)["alarming"] == ["internal-error"]
    assert re.search("users .*ValueError .*test_internal_errors.py:", plan["reasons"][-1])
