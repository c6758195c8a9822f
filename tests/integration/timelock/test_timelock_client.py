# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The TimeLock client against a simulated cluster, and what it does when that fails under it."""

from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.plugins.module_utils.timelock.client import TimeLock
from ansible_collections.atlasdb.timelock.plugins.module_utils.timelock.cluster import (
    fast_forward_past_timestamp,
    inspect_cluster,
)

from lab.timelock.cluster import Cluster

FLAVOURS = [
    pytest.param({"flavour": "dropwizard"}, id="dropwizard"),
    pytest.param({"flavour": "undertow", "context_path": "/timelock/api", "tls": True}, id="undertow-tls"),
]


@pytest.fixture
def start(tmp_path):
    """Starts clusters, and stops them after the test. A leader that is merely slow stays the leader."""
    started = []

    def make(**settings):
        cluster = Cluster(tmp_path / f"timelock-{len(started)}", **{"leader_timeout": 120, **settings})
        started.append(cluster)
        cluster.start()
        return cluster

    yield make
    for cluster in started:
        cluster.stop()


def client(cluster, **options):
    return TimeLock(cluster.urls, ca_path=cluster.ca_path, **options)


@pytest.mark.parametrize("settings", FLAVOURS)
def test_a_cluster_is_looked_at_woken_and_fast_forwarded_also_through_a_follower(start, settings):
    cluster = start(**settings)
    seen = inspect_cluster(client(cluster))
    assert seen["leader"] is None
    assert [node["is_leader"] for node in seen["nodes"]] == [False] * 3
    assert len({node["uuid"] for node in seen["nodes"]}) == 3
    assert seen["namespaces"] == []

    moved = fast_forward_past_timestamp(client(cluster), "orders", 5_000_000)
    assert (moved["changed"], moved["before"], moved["fresh_timestamp"]) == (True, 1, 5_000_002)
    assert moved["leader"] == cluster.urls[cluster.leader()]

    seen = inspect_cluster(client(cluster), "orders")
    assert seen["leader"] == moved["leader"]
    assert seen["namespaces"] == ["orders"]
    assert seen["fresh_timestamp"] == 5_000_003
    assert fast_forward_past_timestamp(client(cluster), "orders", 5_000_000)["changed"] is False

    leader = cluster.leader()
    followers = [index for index in range(3) if index != leader]
    reordered = [cluster.urls[index] for index in (*followers, leader)]
    TimeLock(reordered, ca_path=cluster.ca_path).fast_forward("orders", 77)
    path = "/orders/timestamp-management/fast-forward?currentTimestamp=77"
    asked = [request for request in cluster.requests() if request["target"].endswith(path)]
    assert [(request["node"], request["status"]) for request in asked] == [(followers[0], 308), (leader, 204)]
    assert asked[0]["target"] == asked[1]["target"]

    with ThreadPoolExecutor(7) as wave:
        moved = wave.map(lambda n: fast_forward_past_timestamp(client(cluster), f"service-{n}", 1000 * n), range(1, 8))
    assert [one["fresh_timestamp"] for one in moved] == [1000 * n + 2 for n in range(1, 8)]


@pytest.mark.parametrize("settings", FLAVOURS)
def test_a_cluster_whose_namespaces_have_leaders_of_their_own_is_one_like_any_other(start, settings):
    cluster = start(leader_for_each=True, **settings)
    cluster.kill(2)
    seen = inspect_cluster(client(cluster))
    assert [node["reachable"] for node in seen["nodes"]] == [True, True, False]
    assert (seen["leader"], {node["is_leader"] for node in seen["nodes"]}) == (None, {None})
    assert len({node["uuid"] for node in seen["nodes"]}) == 3, "so that one server under two names is noticed"
    for namespace in "orders", "users", "billing":
        assert fast_forward_past_timestamp(client(cluster), namespace, 5_000_000)["fresh_timestamp"] == 5_000_002
        seen = inspect_cluster(client(cluster), namespace)
        assert {node["leader_seen"] for node in seen["nodes"][:2]} == {seen["leader"]}
    cluster.kill(1)
    with pytest.raises(Refusal, match="^timelock-unreachable"):
        client(cluster, deadline=2.0).fresh_timestamp("orders")
