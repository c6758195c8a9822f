# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Whether a process that is older than its file for TimeLock is on TimeLock: all who ask get one answer."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.nodes import Node
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.timelock_use import list_endpoints_to_resolve
from ansible_collections.atlasdb.timelock.plugins.module_utils.route import NetworkRoute
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets

LISTED = {"refusals": [], "namespaces": ["orders"], "fresh": {"orders": 3_000_000}}
TIMELOCK, PROXY, OTHER_HOST = "10.9.9.1:8421", "127.0.0.1:15001", "10.7.7.7:8421"


@pytest.fixture(autouse=True)
def _controller_knows_timelock(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(NetworkRoute, "resolve_host", lambda _route, _host: ["10.9.9.1"])


def older_than_their_files(remote: str, resolved_by_node: list[str]) -> list[Any]:
    nodes: list[Any] = fleets.three("timelock")
    for node in nodes:
        probe = node["look"]["probe"]
        probe["timelock_addresses"] = resolved_by_node
        probe["process"]["older_than_file"] = True
        probe["process"]["sockets"].append({"local": "10.0.0.1:5001", "remote": remote})
    return nodes


def invalidate(nodes: list[Any]) -> Any:
    return fleets.orders(nodes, fleets.store(), LISTED, repair=True, repair_action="invalidate")


@pytest.mark.parametrize("resolved_by_node", [[TIMELOCK], []])
def test_no_repair_is_offered_or_accepted_under_processes_that_only_share_timelocks_port_number(
    resolved_by_node: list[str],
    snapshot,
) -> None:
    nodes = older_than_their_files(OTHER_HOST, resolved_by_node)
    status = fleets.status(nodes, fleets.store(), {"refusals": [], "namespaces": []})
    screen = "\n".join(status["lines"])
    assert "repair.yml" not in screen and status["services"]["orders"]["first"]["do"] == snapshot
    assert "node-on-old-service" in fleets.codes(invalidate(nodes))
    assert all(Node.of(node).reading.may_use_former_file for node in nodes)


@pytest.mark.parametrize(
    ("remote", "resolved_by_node"),
    [(TIMELOCK, [TIMELOCK]), (OTHER_HOST, [OTHER_HOST]), (PROXY, [PROXY, TIMELOCK]), (TIMELOCK, [])],
    ids=["alike", "other addresses than the controller's", "a proxy in its file", "no name service on the node"],
)
def test_a_node_whose_file_was_touched_is_on_timelock_by_its_own_addresses_of_the_servers(
    remote: str, resolved_by_node: list[str]
) -> None:
    nodes = older_than_their_files(remote, resolved_by_node)
    assert fleets.status(nodes, fleets.invalidated(), LISTED)["services"]["orders"]["state"] == "migrated"
    assert fleets.codes(invalidate(nodes)) == []
    assert not any(Node.of(node).reading.may_use_former_file for node in nodes)


def test_only_a_process_that_is_older_than_its_file_for_timelock_is_asked_for_addresses() -> None:
    look = older_than_their_files(PROXY, [])[0]["look"]
    look["config"]["timelock"] = {"servers": ["http://localhost:15001", "${TIMELOCK_URL}"]}
    assert list_endpoints_to_resolve(look, ["https://tl-1"]) == ["localhost:15001", "tl-1:443"]

    embedded: Any = fleets.look(1, "leader")
    embedded["probe"]["process"]["older_than_file"] = True
    restarted: Any = fleets.look(1, "timelock")
    assert [list_endpoints_to_resolve(other, fleets.SERVERS) for other in (embedded, restarted)] == [[], []]
