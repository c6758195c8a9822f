# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a node says against its own stop is the plan's to judge."""

from __future__ import annotations

from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.fleet import plan_fleet
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets

FOUND = "/run/orders.pid names process 1."


def plan(is_grave):
    nodes = [fleets.node(number) for number in (1, 2, 3)]
    nodes[1]["look"]["probe"]["objections"] = [
        {"code": "probe-blind", "found": FOUND, "do": "Correct it.", "is_grave": is_grave}
    ]
    return plan_fleet(nodes, {"orders": fleets.store()}, fleets.TIMELOCK, fleets.settings())["services"]["orders"]


def test_a_grave_objection_refuses_the_service():
    (refusal,) = plan(is_grave=True)["refusals"]
    assert (refusal["code"], refusal["found"], refusal["do"]) == ("probe-blind", f"orders-2: {FOUND}", "Correct it.")


def test_any_other_objection_is_a_note():
    service = plan(is_grave=False)
    assert service["todo"] == "migrate" and f"orders-2: {FOUND} Correct it" in service["notes"]
