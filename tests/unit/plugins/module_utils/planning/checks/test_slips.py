# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Slips that the plan names, with advice that fits their cause."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets


def plan(change, **settings):
    """The plan of three nodes, after ``change`` has altered the look at each."""
    nodes = fleets.three()
    for node in nodes:
        change(node["look"])
    return fleets.orders(nodes, **settings)


@pytest.mark.parametrize(("quorum", "codes"), [(0, []), (3, []), (4, ["inventory-node-missing"])])
def test_leaders_behind_a_placeholder_are_judged_by_their_quorum(quorum, codes, snapshot):
    def hide(look):
        look["config"]["quorum"], look["config"]["shared"]["leader_count"] = quorum, 0

    service = plan(hide)
    assert fleets.codes(service) == codes
    assert fleets.notes(service, "unchecked") == snapshot


@pytest.mark.parametrize("count", [1, 2, 3])
def test_a_list_with_fewer_servers_than_a_cluster_has_is_noted(count, snapshot):
    listed = fleets.SERVERS[:count]
    service = plan(lambda look: look.update(servers=listed), servers=listed)
    assert service["todo"] == "migrate"
    assert service["notes"] == snapshot


@pytest.mark.parametrize(
    ("how", "said", "do"),
    [
        ("unreachable", "ops@db: Permission denied (publickey).", "ansible_user"),
        ("unreachable", "Host key verification failed.", "known_hosts"),
        ("unreachable", "Failed to create temporary directory. mkdir: Permission denied", "ansible_remote_tmp"),
        ("failed", "Error while resolving value for 'kvs': 'vault_password' is undefined", None),
        ("failed", "Module result deserialization failed: No start of json char found", "ansible_python_interpreter"),
        ("failed", "The module interpreter '/opt/templates/python' was not found.", "ansible_python_interpreter"),
        ("failed", "The 'ssh' connection does not provide a TTY which is required for the selected become", "-tt"),
        ("failed", "Error while resolving value for 'kvs': no vault secrets found.", "--ask-vault-pass"),
        ("failed", "Premature end of stream waiting for become success.", "ansible_become"),
        ("failed", "Disk quota exceeded", None),
        ("unreachable", "ssh: Connection refused", "timelock_confirmed_down"),
    ],
)
def test_only_a_host_that_does_not_answer_may_have_to_be_confirmed_down(how, said, do, snapshot):
    (refusal,) = fleets.orders([*fleets.three()[:2], fleets.node(3, look={how: True, "msg": said})])["refusals"]
    assert refusal["code"] == "node-unreachable"
    assert do in refusal["do"] if do else refusal["do"] == snapshot
    assert ("timelock_confirmed_down" in refusal["do"]) == (do == "timelock_confirmed_down")
