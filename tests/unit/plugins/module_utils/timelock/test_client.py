# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The TimeLock client against clusters that fail, lie, or are not one."""

from __future__ import annotations

import functools
import re

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.bound import LARGEST_BOUND
from ansible_collections.atlasdb.timelock.plugins.module_utils.timelock import remedies
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.timelock.asking import FORWARD, FRESH, number
from ansible_collections.atlasdb.timelock.tests.unit.refusing import refused

PING = "/timestamp-management/ping"
LOST = "lost"
NOT_LEADING = (503, {}, "")
INTERNAL = (500, {"Content-Type": "application/json"}, '{"errorName":"Default:Internal"}')
LOGIN = (200, {"Content-Type": "text/html"}, "<html>login</html>")
TRUE = (200, {"Content-Type": "application/json"}, "true")
PONG = (200, {"Content-Type": "text/plain"}, "pong")


def test_the_largest_number_passes_exactly(cluster, client):
    timelock = client(cluster.urls)
    timelock.fast_forward("orders", LARGEST_BOUND - 1)
    assert timelock.fresh_timestamp("orders") == LARGEST_BOUND
    assert timelock.fresh_timestamp("billing") == 1, "each namespace counts for itself"


@pytest.mark.parametrize("timestamp", [-1, LARGEST_BOUND + 1, 2**63])
def test_a_fast_forward_out_of_range_is_never_sent(cluster, client, timestamp):
    assert refused(client(cluster.urls).fast_forward, "orders", timestamp).code == "bound-out-of-range"
    assert cluster.asked("orders") == []


def test_a_namespace_that_timelock_would_misread_is_never_sent(cluster, client):
    timelock = client(cluster.urls)
    for call, args in ((timelock.ping, ()), (timelock.fresh_timestamp, ()), (timelock.fast_forward, (5,))):
        assert refused(call, "orders;x", *args).code == "config-namespace-illegal"
    assert cluster.asked("") == []


def test_a_lost_answer_is_asked_for_again_and_a_lost_timestamp_is_never_given(cluster, client):
    proper = functools.partial(cluster.proper, 0)
    for path in (FORWARD, FRESH):
        cluster.script(0, path, lambda target: proper(target) and LOST, proper)
    timelock = client(cluster.urls, deadline=10.0)
    timelock.fast_forward("orders", 100)
    assert timelock.fresh_timestamp("orders") == 102
    assert len(cluster.servers[0].asked) == 4


def test_a_leader_that_hangs_costs_one_time_out(cluster, client, took):
    timelock = client(cluster.urls, deadline=10.0, request_timeout=1.0)
    timelock.fresh_timestamp("orders")
    cluster.script(0, FRESH, 30.0)
    cluster.leader = 1
    assert timelock.fresh_timestamp("orders") == 2
    assert took() < 3.0


def test_a_server_that_hangs_is_asked_last_afterwards(cluster, client):
    cluster.leader = 1
    cluster.script(0, FRESH, 30.0)
    cluster.script(1, FRESH, NOT_LEADING, lambda target: cluster.proper(1, target))
    cluster.script(2, FRESH, NOT_LEADING)
    assert client(cluster.urls, deadline=10.0, request_timeout=1.0).fresh_timestamp("orders") == 1
    assert len(cluster.servers[0].asked) == 1


def test_redirects_in_a_circle_end_at_the_deadline(cluster, client, took):
    for index in range(3):
        cluster.script(index, FRESH, (308, {"Location": cluster.urls[(index + 1) % 3]}, ""))
    refusal = refused(client(cluster.urls).fresh_timestamp, "orders")
    assert refusal.code == "timelock-no-leader"
    assert took() < 3.0


def test_a_redirect_to_a_server_that_is_not_listed_is_refused_and_not_followed(cluster, make_cluster, client):
    stranger = make_cluster(1)
    cluster.script_all(FRESH, (308, {"Location": stranger.urls[0]}, ""))
    refusal = refused(client(cluster.urls).fresh_timestamp, "orders")
    assert refusal.code == "timelock-clusters-differ"
    assert stranger.urls[0] in refusal.found
    assert stranger.asked("") == []


def test_a_smaller_timestamp_than_the_last_is_refused(cluster, client):
    cluster.script(0, FRESH, number(100), number(100), number(99))
    timelock = client(cluster.urls)
    assert timelock.fresh_timestamp("orders") == 100
    refusal = refused(timelock.fresh_timestamp, "orders")
    assert refusal.code == "timelock-went-backwards"
    assert re.search(r"\b100\b.*\b100\b", refusal.found)
    assert refused(timelock.fresh_timestamp, "orders").code == "timelock-went-backwards"


@pytest.mark.parametrize("value", [0, -1, -(2**63), LARGEST_BOUND + 1, 2**63 - 1])
def test_a_timestamp_that_atlasdb_never_issues_is_refused(cluster, client, value):
    cluster.script(0, FRESH, number(value))
    refusal = refused(client(cluster.urls).fresh_timestamp, "orders")
    assert refusal.code == "bound-out-of-range"
    assert str(value) in refusal.found


@pytest.mark.parametrize("passing", [INTERNAL, NOT_LEADING])
def test_an_error_that_passes_and_an_election_are_waited_out(cluster, client, passing):
    cluster.script_all(FRESH, passing, passing, number(8))
    assert client(cluster.urls, deadline=10.0).fresh_timestamp("orders") == 8


@pytest.mark.parametrize("answer", [INTERNAL, NOT_LEADING])
def test_a_namespace_that_is_not_created_has_met_the_client_limit_and_asking_why_creates_none(cluster, client, answer):
    cluster.script_all(PING, answer)
    assert refused(client(cluster.urls).ping, "orders").code == "timelock-client-limit"
    others = {target for target in cluster.asked("") if "orders" not in target}
    assert others <= {"/tl/management/getNamespaces", "/leader/ping"}


@pytest.mark.parametrize("third", [NOT_LEADING, (404, {}, "")])
def test_no_leader_in_time_is_told_also_beside_a_server_that_is_not_timelock(cluster, client, took, third):
    cluster.leader = None
    cluster.script_all(FRESH, NOT_LEADING)
    cluster.script(2, FRESH, third)
    refusal = refused(client(cluster.urls).fresh_timestamp, "orders")
    assert refusal.code == "timelock-no-leader" and f" {third[0]}" in refusal.found and took() < 3.0


def test_less_than_a_quorum_is_told(cluster, client):
    cluster.script(0, FRESH, NOT_LEADING)
    for gone in (1, 2):
        cluster.servers[gone].stop()
    cluster.servers = cluster.servers[:1]
    timelock = client(cluster.urls)
    refusal = refused(timelock.fresh_timestamp, "orders")
    assert refusal.code == "timelock-unreachable"
    assert "Connection refused" in refusal.found
    assert refused(client(cluster.urls).nodes).code == "timelock-unreachable"
    assert refused(client(cluster.urls).namespaces).code == "timelock-unreachable"


@pytest.mark.parametrize("page", [LOGIN, (404, {}, ""), (302, {"Location": "https://sso/"}, ""), (403, {}, "")])
def test_what_is_not_timelock_is_told_at_once(cluster, client, page, took):
    cluster.script_all("", page)
    for call, args in (("nodes", ()), ("namespaces", ()), ("ping", ("orders",)), ("fresh_timestamp", ("orders",))):
        assert refused(getattr(client(cluster.urls, deadline=30.0), call), *args).code == "timelock-not-timelock"
    assert took() < 3.0


def test_one_node_that_is_down_is_reported_beside_the_quorum(cluster, client, closed_url):
    *up, down = client([*cluster.urls[:2], closed_url]).nodes()
    assert [(node["is_leader"], node["uuid"]) for node in up] == [(True, cluster.uuids[0]), (False, cluster.uuids[1])]
    assert (down["url"], down["reachable"], down["code"]) == (closed_url, False, "timelock-unreachable")
    assert down["is_leader"] is down["uuid"] is down["clock_ahead"] is None and "Connection refused" in down["error"]
    assert (down["do"], down["concerns"]) == (remedies.CLOSED_PORT_REMEDY, "closed port")
    assert refused(client([closed_url], 0.2).nodes).concerns == "closed port"


def test_a_quorum_that_comes_back_in_time_is_enough(cluster, client):
    cluster.script_all("/leader/ping", LOST, lambda target: cluster.proper(0, target), TRUE)
    cluster.script(1, "/leader/ping", LOST, NOT_LEADING, (200, {}, "false"))
    cluster.script(2, "/leader/ping", LOST, (200, {}, "false"))
    assert len(client(cluster.urls).nodes()) == 3


def test_a_leader_that_is_listed_by_two_names_is_not_taken_for_two_leaders(cluster, client):
    leader, follower, _other = cluster.urls
    refusal = refused(client([leader, follower, leader.replace("127.0.0.1", "localhost")]).nodes)
    assert refusal.code == "timelock-clusters-differ"
    assert cluster.uuids[0] in refusal.found


@pytest.mark.parametrize("late", [(), (1,), (1, 2), (0, 1, 2)])
def test_two_lasting_leaders_are_both_named_also_if_the_deadline_cuts_the_last_round_short(cluster, client, late):
    cluster.script(1, "/leader/ping", TRUE)
    for index in late:
        cluster.script(index, "/leader/ping", TRUE if index < 2 else number("false"), 30.0)
    refusal = refused(client(cluster.urls, deadline=3.0).nodes)
    assert refusal.code == "timelock-many-leaders" and re.search(
        f"{cluster.urls[0]} .*{cluster.urls[1]} ", refusal.found
    )


def test_two_leaders_during_an_election_are_waited_out(cluster, client):
    cluster.script(1, "/leader/ping", TRUE, TRUE, (200, {}, "false"))
    assert [node["is_leader"] for node in client(cluster.urls, deadline=10.0).nodes()] == [True, False, False]


def test_the_namespaces_of_all_servers_are_joined(cluster, client):
    cluster.script(0, "getNamespaces", (200, {}, '["tom","alpha"]'))
    cluster.script(1, "getNamespaces", (200, {}, '["tom","beta"]'))
    cluster.script(2, "getNamespaces", LOST)
    assert client(cluster.urls).namespaces() == ["alpha", "beta", "tom"]
    cluster.script(1, "getNamespaces", LOST)
    assert refused(client(cluster.urls).namespaces).code == "timelock-unreachable", "less than a quorum may lack one"


@pytest.mark.parametrize(("status", "code"), [(404, "timelock-too-old"), (403, "timelock-not-timelock")])
def test_servers_that_have_no_list_of_namespaces_are_too_old(cluster, client, status, code):
    cluster.script_all("/getNamespaces", (status, {}, ""))
    assert refused(client(cluster.urls).namespaces).code == code


def test_a_ping_waits_until_the_followers_know_the_leader(cluster, client):
    cluster.script(1, PING, NOT_LEADING, NOT_LEADING, lambda target: cluster.proper(1, target))
    found = client(cluster.urls, deadline=10.0).ping("orders")
    assert [answer["answer"] for answer in found["answers"]] == ["answered", "redirected", "redirected"]


@pytest.mark.parametrize("deadline", [30.0, 0.9])
def test_a_follower_that_never_knows_the_leader_does_not_hold_up_a_ping_for_long(cluster, client, took, deadline):
    cluster.script(1, PING, NOT_LEADING)
    assert client(cluster.urls, deadline=deadline).ping("orders")["leader"] == cluster.urls[0] and took() < 4.0


def test_a_follower_of_another_cluster_is_refused_by_where_it_points(make_cluster, client):
    one, other = make_cluster(3), make_cluster(3)
    refusal = refused(client([*one.urls[:2], other.urls[1]]).ping, "orders")
    assert refusal.code == "timelock-clusters-differ"
    assert other.urls[0] in refusal.found
    assert other.asked("orders") == [f"/orders{PING}"]


def test_a_change_of_leader_seen_half_way_is_no_second_cluster(cluster, client):
    cluster.script(1, PING, PONG, lambda target: cluster.proper(1, target))
    assert client(cluster.urls, deadline=10.0).ping("orders")["leader"] == cluster.urls[0]


@pytest.mark.parametrize("last", [INTERNAL, 30.0])
def test_a_namespace_that_exists_and_answers_500_is_stuck_even_if_the_last_round_was_cut_short(cluster, client, last):
    cluster.highest["orders"] = 7
    cluster.script(0, FRESH, INTERNAL, INTERNAL, last)
    refusal = refused(client(cluster.urls, deadline=4.0).fresh_timestamp, "orders")
    assert refusal.code == "timelock-stuck" and "500 Default:Internal" in refusal.found


def test_everything_together_ends_by_the_deadline(cluster, client, took):
    cluster.script_all("", 30.0)
    timelock = client(cluster.urls, deadline=1.0, request_timeout=10.0)
    assert refused(timelock.ping, "orders").code == "timelock-unreachable"
    assert refused(timelock.fresh_timestamp, "orders").code == "timelock-unreachable"
    assert took() < 3.0
