# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What timelock_info and timelock_fast_forward rest on: looking, and bringing a namespace above a timestamp."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils import proofs
from ansible_collections.atlasdb.timelock.plugins.module_utils.bound import LARGEST_BOUND
from ansible_collections.atlasdb.timelock.plugins.module_utils.timelock.cluster import (
    fast_forward_past_timestamp,
    inspect_cluster,
)
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.timelock.asking import FORWARD, FRESH, number
from ansible_collections.atlasdb.timelock.tests.unit.refusing import refused


def test_a_look_creates_nothing_and_one_for_a_namespace_asks_every_server_and_takes_one_timestamp(cluster, client):
    cluster.highest["billing"] = 3
    found = inspect_cluster(client(cluster.urls))
    assert (found["leader"], found["quorum"], found["namespaces"]) == (cluster.urls[0], 2, ["billing"])
    assert (found["fresh_timestamp"], found["asked"], cluster.asked("/timestamp")) == (None, False, [])
    found = inspect_cluster(client(cluster.urls), "orders")
    assert (found["fresh_timestamp"], found["asked"], found["namespaces"]) == (1, True, ["billing"])
    assert len(cluster.asked("/orders/timestamp-management/ping")) == 3
    assert cluster.highest == {"billing": 3, "orders": 1}


@pytest.mark.parametrize("page", [(200, {"Content-Type": "text/html"}, "<html>"), (404, {}, "")])
def test_one_server_that_is_not_timelock_is_refused_or_reported_beside_a_fresh_timestamp(cluster, client, page):
    cluster.script(2, "", page)
    refusal = refused(inspect_cluster, client(cluster.urls))
    assert refusal.code == "timelock-not-timelock" and cluster.urls[2] in refusal.found
    found = inspect_cluster(client(cluster.urls), "orders")
    assert (found["leader"], found["fresh_timestamp"]) == (cluster.urls[0], 1)
    assert [node["code"] for node in found["nodes"]] == [None, None, "timelock-not-timelock"]


def test_a_look_refuses_two_addresses_of_one_server(cluster, client):
    cluster.uuids[2] = cluster.uuids[1]
    refusal = refused(inspect_cluster, client(cluster.urls))
    assert refusal.code == "timelock-clusters-differ"
    assert cluster.urls[1] in refusal.found
    assert cluster.urls[2] in refusal.found


@pytest.mark.parametrize(("highest", "sent"), [(0, True), (4998, True), (4999, True), (5000, False), (6000, False)])
def test_a_fast_forward_is_sent_only_where_the_next_timestamp_is_not_above(cluster, client, highest, sent):
    cluster.highest["orders"] = highest
    found = fast_forward_past_timestamp(client(cluster.urls), "orders", 5000)
    assert found["changed"] is sent
    assert len(cluster.asked(FORWARD)) == sent
    assert (found["before"], found["fresh_timestamp"]) == (highest + 1, max(highest + 1, 5000) + 2)
    assert found["leader"] == cluster.urls[0] and 0 <= proofs.age(found["taken"], proofs.stamp_now()) < 5


def test_a_fast_forward_that_was_agreed_to_and_not_done_is_noticed(cluster, client):
    cluster.script(0, FORWARD, (204, {}, ""))
    refusal = refused(fast_forward_past_timestamp, client(cluster.urls), "orders", 5000)
    assert refusal.code == "timelock-behind"
    assert all(value in refusal.found for value in (" 2 ", "orders", "5000"))


def test_a_timestamp_equal_to_the_bound_is_behind(cluster, client):
    cluster.script(0, FRESH, number(1), number(5000))
    assert refused(fast_forward_past_timestamp, client(cluster.urls), "orders", 5000).code == "timelock-behind"


def test_timestamps_that_do_not_increase_are_noticed_whatever_they_are(cluster, client):
    cluster.script(0, FRESH, number(1), number(5002), number(5001))
    assert refused(fast_forward_past_timestamp, client(cluster.urls), "orders", 5000).code == "timelock-went-backwards"
    cluster.script(0, FRESH, number(6000), number(5001))
    assert refused(fast_forward_past_timestamp, client(cluster.urls), "orders", 5000).code == "timelock-went-backwards"


@pytest.mark.parametrize("timestamp", [-1, LARGEST_BOUND + 1, 2**63 - 1, 2**64])
def test_a_timestamp_that_cannot_be_a_bound_is_refused_before_anything_is_asked(cluster, client, timestamp):
    assert refused(fast_forward_past_timestamp, client(cluster.urls), "orders", timestamp).code == "bound-out-of-range"
    assert cluster.asked("") == []


def test_servers_of_two_clusters_are_not_fast_forwarded(make_cluster, client):
    one, other = make_cluster(3), make_cluster(3)
    servers = [*one.urls[:2], other.urls[0]]
    refusal = refused(fast_forward_past_timestamp, client(servers), "orders", 5000)
    assert refusal.code == "timelock-clusters-differ"
    assert one.urls[0] in refusal.found and other.urls[0] in refusal.found
    assert one.asked(FORWARD) == other.asked(FORWARD) == []


def test_check_mode_refuses_what_it_can_see(cluster, client):
    assert refused(fast_forward_past_timestamp, client(cluster.urls), "a.b", 5, True).code == "config-namespace-illegal"
    cluster.script_all("", (404, {}, ""))
    assert refused(fast_forward_past_timestamp, client(cluster.urls), "orders", 5, True).code == "timelock-not-timelock"


def test_a_leader_lost_during_the_fast_forward_is_followed_to_the_next(cluster, client):
    def die_after_doing_it(target):
        cluster.proper(0, target)
        cluster.leader = 1
        cluster.highest["orders"] += 1000
        cluster.script(0, "", (503, {}, ""))
        return "lost"

    cluster.script(0, FORWARD, die_after_doing_it)
    found = fast_forward_past_timestamp(client(cluster.urls, deadline=10.0), "orders", 5000)
    assert (found["changed"], found["fresh_timestamp"]) == (True, 6002)
