# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A service without a serving node is called down, with what to type."""

from __future__ import annotations

from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.status import fleet_status
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.verdict import verdict
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets

START = "resume.yml --limit orders-1,orders-2"


def plan(running=(False, False), spoil=lambda looks: None):
    nodes = fleets.nodes(*("timelock" if up else "timelock down" for up in running))
    spoil([node["look"] for node in nodes])
    return {**fleets.plan(nodes, fleets.invalidated(), fleets.LISTED), "run_id": "r"}


def test_status_and_verdict_name_the_playbook_that_starts_a_migrated_service(snapshot):
    status = fleet_status(plan())
    assert status["lines"][1] == snapshot and status["services"]["orders"]["do"] == START
    lines = verdict(plan(), {"orders": {}}, {}, False)["lines"]
    assert lines[0] == snapshot and lines[2].endswith(START)


def test_a_service_is_not_called_down_while_a_node_serves_or_may():
    assert not plan((False, True))["services"]["orders"]["down"]
    assert not plan(spoil=lambda looks: looks[1].clear())["services"]["orders"]["down"]
    unseen = plan(spoil=lambda looks: looks[1]["probe"]["process"].update(listening=[8080]))
    assert not unseen["services"]["orders"]["down"]


def test_processes_that_listen_nowhere_are_down_and_those_on_other_ports_may_not_be():
    def hang(looks, elsewhere=False):
        for look in looks:
            look["probe"]["health"] = None
            look["probe"]["process"].update(listening=[], listening_own=[], listening_anywhere=elsewhere)

    assert plan((True, True), hang)["services"]["orders"]["down"]
    assert not plan((True, True), lambda looks: hang(looks, True))["services"]["orders"]["down"]
