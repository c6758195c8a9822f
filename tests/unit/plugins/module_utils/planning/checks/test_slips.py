# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Slips that the plan names, with advice that fits their cause."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.fleet import plan_fleet
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets


def plan(change, **settings):
    """The plan of three nodes, after ``change`` has altered the look at each."""
    nodes = [fleets.node(number) for number in (1, 2, 3)]
    for node in nodes:
        change(node["look"])
    planned = plan_fleet(nodes, {"orders": fleets.store()}, fleets.TIMELOCK, fleets.settings(**settings))
    return planned["services"]["orders"]


@pytest.mark.parametrize(("quorum", "codes"), [(0, []), (3, []), (4, ["inventory-node-missing"])])
def test_leaders_behind_a_placeholder_are_judged_by_their_quorum(quorum, codes):
    def hide(look):
        look["config"]["quorum"], look["config"]["shared"]["leader_count"] = quorum, 0

    service = plan(hide)
    assert [refusal["code"] for refusal in service["refusals"]] == codes
    assert any("whether the inventory has every node" in note for note in service["notes"]) == (not codes)


@pytest.mark.parametrize("count", [1, 2, 3])
def test_a_list_with_fewer_servers_than_a_cluster_has_is_noted(count):
    listed = fleets.SERVERS[:count]
    service = plan(lambda look: look.update(servers=listed), servers=listed)
    assert service["todo"] == "migrate"
    assert any(note.startswith(f"TimeLock: only {count} server") for note in service["notes"]) == (count < 3)


@pytest.mark.parametrize(
    ("how", "said", "do"),
    [
        ("unreachable", "ops@db: Permission denied (publickey).", "ansible_user"),
        ("unreachable", "Host key verification failed.", "known_hosts"),
        ("unreachable", "Failed to create temporary directory. mkdir: Permission denied", "ansible_remote_tmp"),
        ("failed", "Error while resolving value for 'kvs': 'vault_password' is undefined", "Define that variable"),
        ("failed", "Module result deserialization failed: No start of json char found", "ansible_python_interpreter"),
        ("failed", "The module interpreter '/opt/templates/python' was not found.", "ansible_python_interpreter"),
        ("failed", "The 'ssh' connection does not provide a TTY which is required for the selected become", "-tt"),
    ],
)
def test_a_host_that_has_answered_is_not_taken_for_gone(how, said, do):
    refusal = plan(lambda look: (look.clear(), look.update({how: True, "msg": said})))["refusals"][0]
    assert do in refusal["do"] and "timelock_confirmed_down" not in refusal["do"]


@pytest.mark.parametrize(
    ("probe", "variable"),
    [
        ({"health": {"ok": False, "detail": "status 404"}}, "atlasdb_health_url"),
        (fleets.look(1, running=False)["probe"], "atlasdb_pid_file"),
    ],
)
def test_a_node_that_seems_down_may_be_described_wrongly(probe, variable):
    assert variable in plan(lambda look: look["probe"].update(probe))["refusals"][0]["do"]
