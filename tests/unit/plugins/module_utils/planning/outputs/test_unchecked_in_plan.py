# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The plan says what it did not check, in a few lines for the whole fleet."""

from __future__ import annotations

from ansible_collections.atlasdb.timelock.plugins.module_utils.findings import (
    NODE_REACH,
    STORE_USE,
    build_unchecked_note,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.document import PLAN, document
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.unchecked import (
    TimelockSettings,
    format_unchecked_lines,
    list_unchecked_in_fleet,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.service_plan import ServicePlan
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets

KNOWN = TimelockSettings(["https://tl-1:8421"], True)


def listed(plan):
    return [line.removeprefix("  - ") for line in plan["table"] if line.startswith("  - ")]


def service(name, **more):
    nodes = [f"{name}-1", f"{name}-2"]
    notes = [
        build_unchecked_note("whether it uses the database", STORE_USE),
        build_unchecked_note(f"on {', '.join(nodes)}, the handshake. Check it yourself", NODE_REACH),
    ]
    plan = ServicePlan(name, todo="migrate", nodes=nodes, corroboration=[{}], use_unseen=f"{nodes[0]} is new.", **more)
    return plan.copy_with_notes(notes)


def test_the_screen_and_the_json_name_the_pooler_and_what_would_settle_it():
    plan = {**fleets.plan(found=fleets.store(server={})), "run_id": "r1"}
    text = "\n".join(listed(plan))
    assert "pooler" in text and "timelock_kvs_poolers" in text
    assert [one["text"] for one in document(PLAN, plan, "", {})["unchecked"]] == listed(plan)


def test_what_is_settled_is_no_longer_listed(snapshot):
    before = listed(fleets.plan(validate_certs=False))
    after = listed(fleets.plan())
    assert [line for line in before if line not in after] == snapshot


def test_a_node_without_a_health_url_is_listed_before_the_outage():
    members = fleets.three()
    members[1]["look"]["probe"]["health"] = None
    assert any("orders-2" in line and "atlasdb_health_url" in line for line in listed(fleets.plan(members)))
    assert not any("atlasdb_health_url" in line for line in listed(fleets.plan()))


def test_twenty_services_take_no_more_lines_than_one_and_a_line_names_only_the_exceptions(snapshot):
    plans = {f"service{number}": service(f"service{number}") for number in range(20)}
    plans["service7"] = service("service7", trust="off")
    assert format_unchecked_lines(list_unchecked_in_fleet(plans, KNOWN), plans) == snapshot


def test_a_single_service_keeps_the_reason():
    first, _second = list_unchecked_in_fleet({"orders": service("orders")}, KNOWN)
    assert " orders-1 is new. " in first["text"]


def test_a_plan_that_would_change_nothing_lists_nothing():
    migrated = fleets.plan(fleets.three("timelock"), fleets.invalidated(), fleets.LISTED)
    assert migrated["services"]["orders"]["todo"] == "nothing" and listed(migrated) == []
