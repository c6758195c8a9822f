# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A run reads the store that the nodes use. Neither a fence nor a reason stands in for that."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets

NOW_MS = int(fleets.CLOCK * 1000)
NAMES = [{"user": "orders", "application": "PostgreSQL JDBC Driver"}]
OF_POOLER = {**NAMES[0], "address": "10.0.7.7", "port": 41000, "seconds": 500.0, "pid": 1}
TAKEN = {"boot_id": "controller", "boot": 100.0, "wall": fleets.CLOCK}


def plan(
    punch_age=20, writable_for=86_400, sessions=(OF_POOLER,), arrives_at="10.0.9.9:5432", version="0.905.0", **asked
):
    """The codes for nodes that are connected to 10.0.9.9:5432, and whose connections are no sessions of the store."""
    nodes = fleets.three(config={"version": version, "way": {"hosts": ["db"], "ports": [5432]}})
    tried = {"sessions": [{"at": arrives_at}], "denied": [], "untried": [], "unreached": []}
    trial = {"login": "orders", "shows_password": True, "login_tried": tried, "findings": []}
    for node in nodes:
        node["look"].update(taken=TAKEN, start_trials={"present": trial, "planned": trial})
        node["look"]["config"]["way"].update(takes_first_server=False, target_server_type=None)
    punch = {"at": NOW_MS - punch_age * 1000, "timestamp": 1_500_000}
    names = [node["name"] for node in nodes]
    store = fleets.store(
        sessions=list(sessions), shown=names, server={"straight": [], "writable_for": writable_for, "taken": TAKEN},
        punches={"now": NOW_MS, "hours": 0, "unread": None, "nodes": dict.fromkeys(names, punch), "punches": [punch]},
    )  # fmt: skip
    store["view"]["names"] = NAMES
    return fleets.codes(fleets.orders(nodes, store, **asked))


def test_behind_a_pooler_a_recent_write_on_this_server_shows_that_the_nodes_use_it():
    assert plan() == plan(sessions=[]) == plan(writable_for=30) == []


@pytest.mark.parametrize(
    "sign",
    [{"writable_for": 10}, {"punch_age": 3600}, {"sessions": [], "arrives_at": "10.0.9.10:5432"}],
    ids=["promoted since the last write", "no write for an hour", "the name has moved to a copy"],
)
def test_a_sign_that_the_nodes_use_another_server_is_lifted_by_no_reason(sign):
    assert "kvs-identity" in plan(**sign)
    assert plan(**sign, accept_unproven="looked", accept_identity="moved") == ["kvs-identity"]


def test_a_client_that_writes_nothing_while_idle_needs_a_session_of_its_login_or_a_reason():
    idle = {"version": "0.100.0", "punch_age": 86_400}
    assert plan(**idle) == []
    assert plan(**idle, sessions=[]) == ["proof-missing"]
    assert plan(**idle, sessions=[], accept_unproven="looked") == []
