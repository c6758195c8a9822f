# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A service without a serving node is called down, with what to type."""

from __future__ import annotations

from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.fleet import plan_fleet
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.status import fleet_status
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.verdict import verdict
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets

START = "resume.yml --limit orders-1,orders-2"


def plan(mode, running=(False, False), spoil=lambda looks: None):
    looks = [fleets.look(number, mode, up) for number, up in enumerate(running, 1)]
    for look in looks:
        look["probe"]["start_command"] = "systemctl start orders"
    spoil(looks)
    nodes = [fleets.node(number, look=look) for number, look in enumerate(looks, 1)]
    store, listed = (fleets.invalidated(), ["orders"]) if mode == "timelock" else (fleets.store(sessions=[]), [])
    planned = plan_fleet(nodes, {"orders": store}, {"refusals": [], "namespaces": listed}, fleets.settings())
    return {**planned, "run_id": "r"}


def test_status_and_verdict_name_the_playbook_that_starts_a_migrated_service():
    status = fleet_status(plan("timelock"))
    assert "migrated, down" in status["lines"][1] and status["services"]["orders"]["do"] == START
    first, nodes, to_type = verdict(plan("timelock"), {"orders": {}}, {}, False)["lines"][:3]
    assert first.startswith("orders: migrated, and is down") and nodes == "orders: orders-1, orders-2: down."
    assert to_type == f"orders: To continue, type: {START}" and to_type in status["lines"]


def test_status_names_the_start_command_of_an_embedded_service():
    start = "orders: On the host of orders-1, orders-2, type: systemctl start orders"
    assert fleet_status(plan("leader"))["lines"][-2:] == ["orders: orders-1, orders-2: down.", start]


def test_a_service_is_not_called_down_while_a_node_serves_or_may():
    assert not plan("timelock", (False, True))["services"]["orders"]["down"]
    assert not plan("timelock", spoil=lambda looks: looks[1].clear())["services"]["orders"]["down"]
    unseen = plan("timelock", spoil=lambda looks: looks[1]["probe"]["process"].update(listening=[8080]))
    assert not unseen["services"]["orders"]["down"]


def test_processes_that_listen_nowhere_are_down_and_those_on_other_ports_may_not_be():
    def hang(looks, elsewhere=False):
        for look in looks:
            look["probe"]["health"] = None
            look["probe"]["process"].update(listening=[], listening_own=[], listening_anywhere=elsewhere)

    assert plan("timelock", (True, True), hang)["services"]["orders"]["down"]
    assert not plan("timelock", (True, True), lambda looks: hang(looks, True))["services"]["orders"]["down"]
