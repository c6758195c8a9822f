# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a rolling restart stops if the inventory names a wrong port or health URL."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets

LISTED = {"refusals": [], "namespaces": ["orders"], "fresh": {"orders": 3_000_000}}
ALL = ["orders-1", "orders-2", "orders-3"]
ONE_BY_ONE = [[name] for name in ALL]


def with_a_port_too_many(*states: str) -> list[Any]:
    nodes: list[Any] = fleets.nodes(*(states or ["timelock"] * 3))
    for node in nodes:
        node["look"]["ports"] = [8080, 8081]
        node["look"]["probe"]["process"]["listening_anywhere"] = node["look"]["probe"]["process"]["running"]
    return nodes


def resume(nodes: list[Any]) -> Any:
    return fleets.way_out(nodes, {"orders": fleets.invalidated()}, LISTED, way_out="resume")["services"]["orders"]


def server_list(nodes: list[Any]) -> Any:
    return fleets.orders(nodes, fleets.invalidated(), LISTED, direction="new list")


def names_the_port(text: str) -> bool:
    return "8081" in text and "atlasdb_service_ports" in text


def test_the_status_counts_nodes_that_answer_without_a_port_as_up_and_names_the_port() -> None:
    status = fleets.status(with_a_port_too_many(), fleets.invalidated(), LISTED)
    assert (status["services"]["orders"]["up"], status["services"]["orders"]["do"]) == ("3/3", "nothing")
    assert [line for line in status["lines"] if names_the_port(line) and ", ".join(ALL) in line]


@pytest.mark.parametrize("plan", [resume, server_list])
def test_a_port_too_many_stops_no_node_of_a_healthy_service(plan: Any) -> None:
    planned = plan(with_a_port_too_many())
    assert (planned["refusals"], planned["nodes_to_stop"], planned["turns"]) == ([], [], [])
    assert any(map(names_the_port, planned["notes"]))


def test_a_new_list_is_refused_while_no_node_could_be_proved_to_serve_with_it() -> None:
    nodes = with_a_port_too_many()
    for node in nodes:
        node["look"]["config"]["timelock"] = {"servers": fleets.SERVERS[:2]}
    planned = server_list(nodes)
    assert fleets.codes(planned) == ["probe-blind"] * 3 and names_the_port(planned["refusals"][0]["msg"])
    assert not any(map(names_the_port, planned["notes"]))


def test_the_port_is_to_be_corrected_before_a_node_that_is_down_is_started() -> None:
    planned = resume(with_a_port_too_many("timelock", "timelock", "timelock down"))
    assert fleets.codes(planned) == ["probe-blind"] * 2


def test_nodes_that_neither_answer_nor_have_their_port_are_restarted_one_at_a_time() -> None:
    nodes = with_a_port_too_many()
    for node in nodes:
        node["look"]["probe"]["health"] = None
    planned = resume(nodes)
    assert (planned["refusals"], planned["turns"]) == ([], ONE_BY_ONE)


@pytest.mark.parametrize(
    ("failure", "turns"),
    [({}, ONE_BY_ONE), ({"status": 404}, ONE_BY_ONE), ({"timeout": 5}, ONE_BY_ONE), ({"status": 503}, [ALL])],
)
def test_nodes_are_restarted_together_only_if_their_failed_health_check_has_reached_them(
    failure: dict[str, int], turns: list[list[str]]
) -> None:
    nodes = fleets.three("timelock")
    for node in nodes:
        node["look"]["probe"]["process"]["listening_anywhere"] = True
        node["look"]["probe"]["health"] = {"ok": False, "detail": "It fails.", **failure}
    planned = resume(nodes)
    assert (planned["nodes_to_stop"], planned["turns"]) == (ALL, turns)
