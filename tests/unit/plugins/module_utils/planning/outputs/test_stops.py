# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The plan's sentence on what will stop, and for how long."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.stops import describe_stops
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.service_plan import ServicePlan

NODES = ["a", "b", "c"]
TURNS = [["a"], ["b"], ["c"]]


def service(name="orders", nodes=NODES, down=(), **more):
    up = {node: node not in down for node in nodes}
    return ServicePlan(name, **{"todo": "migrate", "nodes": nodes, "nodes_to_stop": nodes, "up": up, **more})


@pytest.mark.parametrize(
    ("plan", "sentence"),
    [
        (service(), "All 3 nodes of orders"),
        (service(nodes=["a"]), "All of orders"),
        (service(nodes=["a"], turns=[["a"]]), "All of orders"),
        (service(todo="rehearse", turns=TURNS), "Nodes of orders will restart one at a time."),
        (service(nodes_to_stop=["c"]), "Only c will stop."),
        (service(down=NODES), "No serving node"),
        (service(todo="start", down=["c"], turns=[["c"]]), "No serving node"),
    ],
)
def test_the_sentence_is_true_of_the_nodes_that_serve(plan, sentence):
    (line,) = describe_stops({"orders": plan}, {"orders": 5.2})
    assert line.startswith(sentence) and line.endswith("about 5 s.") == sentence.startswith("All")


def test_services_with_the_same_outage_share_a_sentence_and_one_that_does_not_move_has_none():
    plans = {name: service(name) for name in ("new", "mail", "orders", "users")} | {"done": service(todo="nothing")}
    assert describe_stops(plans, {"mail": 4, "orders": 300, "users": 4.2}) == [
        "All 3 nodes of orders will stop, and the service will be down for about 5 min.",
        "All nodes of users, mail will stop, and each service will be down for about 4 s.",
        "All 3 nodes of new will stop, and the service will be down. There is no estimate for how long.",
    ]
