# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The TimeLock simulator answers as the real TimeLock 0.905.0 was recorded to answer."""

from __future__ import annotations

import json
import re
from pathlib import Path

import pytest

from lab.timelock.cluster import Cluster
from lab.timelock.java import hash_set_order
from lab.timelock.probe import BEARER, CURL, Connection

pytestmark = pytest.mark.long("lab")

RECORDED = json.loads((Path(__file__).parents[2] / "lab" / "data" / "timelock-exchanges.json").read_text())
UUID = re.compile("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")
TOKEN = {**BEARER, "Content-Type": "application/json"}

# What was sent between two recorded exchanges without being in the file, as far as the recorded numbers need it.
UNRECORDED = {
    121: ("leader", "POST", "/edge1/timestamp/fresh-timestamps?number=10000", CURL, ""),
    277: ("leader", "POST", "/timelock/api/alpha/timestamp/fresh-timestamp", CURL, ""),
    296: ("leader", "POST", "/timelock/api/tl/ts/alpha", TOKEN, '{"numTimestamps":1}'),
}


class Replay:
    """A cluster of one flavour, whose base URLs stand for the recorded ones."""

    def __init__(self, cluster, leader_before):
        leader = cluster.wake("tom")
        follower = (leader + 1) % cluster.size
        roots = [url.removesuffix("/timelock/api") for url in cluster.urls]
        self.connections = {
            "leader": Connection(roots[leader]),
            "follower": Connection(roots[follower]),
            "admin": Connection(cluster.admin_urls[leader]),
        }
        self.leader_url = cluster.urls[leader]
        self.other_urls = [url for url in cluster.urls if url != self.leader_url]
        self.leader_recorded = leader_before

    def send(self, node, method, target, headers, body):
        headers = {name: value for name, value in headers.items() if name != "Content-Length" or not body}
        return self.connections[node].send(method, target, headers, body)

    def locations(self, recorded):
        """The base URLs that a recorded Location stands for: the leader's, or any other node's."""
        return [self.leader_url] if recorded == self.leader_recorded else self.other_urls


@pytest.fixture(scope="module")
def dropwizard(tmp_path_factory):
    with Cluster(tmp_path_factory.mktemp("dropwizard")) as cluster:
        yield cluster


@pytest.fixture(scope="module")
def undertow(tmp_path_factory):
    with Cluster(tmp_path_factory.mktemp("undertow"), flavour="undertow", context_path="/timelock/api") as cluster:
        yield cluster


@pytest.fixture(params=["dropwizard", "undertow"])
def either(request):
    return request.getfixturevalue(request.param)


def leading(cluster):
    return Connection(cluster.urls[cluster.wake("tom")])


def following(cluster):
    return Connection(cluster.urls[(cluster.wake("tom") + 1) % cluster.size])


def body_form(body):
    """A body without what differs from run to run: ids and times; lists of namespaces keep their order."""
    body = UUID.sub("<uuid>", body)
    if body.startswith("<html>"):
        return re.search("<title>(.*)</title>", body)[1]
    if '"deadlocks"' in body:
        return re.sub('"timestamp":"[-0-9T:.]+Z"', "<time>", body)
    return re.sub('"currentTime":[0-9]+', "<time>", body)


def same_namespaces(body, recorded):
    """Java's order of a set is reproduced, except among names that share a bucket."""
    return sorted(json.loads(body)) == sorted(json.loads(recorded))


def differences(replay, exchange):
    request, recorded = exchange["request"], exchange["response"]
    response = replay.send(
        exchange["node"], request["method"], request["target"], request["headers"], request["body"])
    found = []
    if response.status != recorded["status"]:
        found.append(f"status {response.status}, recorded {recorded['status']}")
    for name in ("content-type", "allow"):
        expected = {key.lower(): value for key, value in recorded["headers"].items()}.get(name)
        if response.headers.get(name) != expected:
            found.append(f"{name} {response.headers.get(name)!r}, recorded {expected!r}")
    location = recorded["headers"].get("Location")
    if (location is None) != ("location" not in response.headers):
        found.append(f"location {response.headers.get('location')!r}, recorded {location!r}")
    elif location is not None and response.headers["location"] not in replay.locations(location):
        found.append(f"location {response.headers['location']!r} is not what {location!r} stands for")
    if "retry-after" in response.headers:
        found.append("a Retry-After")
    if "characters in all>" in recorded["body"]:
        return found
    if request["target"].endswith("/getNamespaces") and recorded["status"] == 200:
        if not same_namespaces(response.body, recorded["body"]):
            found.append(f"namespaces {response.body}, recorded {recorded['body']}")
    elif body_form(response.body) != body_form(recorded["body"]):
        found.append(f"body {response.body!r}, recorded {recorded['body']!r}")
    return found


def replay_all(replay, sets):
    exchanges = {exchange["n"]: exchange for exchange in RECORDED if exchange["set"] in sets}
    found = []
    for number in sorted({*exchanges, *(n for n in UNRECORDED if min(exchanges) < n < max(exchanges))}):
        if number in exchanges:
            label = f"#{number} {exchanges[number]['title']}: "
            found += [label + difference for difference in differences(replay, exchanges[number])]
        else:
            replay.send(*UNRECORDED[number])
    return len(exchanges), found


def test_every_recorded_exchange_with_the_dropwizard_server_is_answered_alike(tmp_path):
    with Cluster(tmp_path) as dropwizard:
        count, found = replay_all(Replay(dropwizard, "https://127.0.0.1:9421"), ("basic", "edge", "overflow"))
    assert found == []
    assert count == 245


def test_every_recorded_exchange_with_the_undertow_server_is_answered_alike(tmp_path):
    with Cluster(tmp_path, flavour="undertow", context_path="/timelock/api") as undertow:
        replay = Replay(undertow, "https://127.0.0.1:9431/timelock/api")
        replay.send("leader", "POST", "/timelock/api/tom/timestamp/fresh-timestamps?number=11", CURL, "")
        count, found = replay_all(replay, ("undertow",))
    assert found == []
    assert count == 147


def test_asking_creates_a_namespace_and_a_mistake_in_asking_does_not(either):
    leader = leading(either)

    def known():
        return leader.send("POST", "/tl/management/getNamespaces", TOKEN).json

    leader.send("POST", "/made1/timestamp-management/fast-forward?currentTimestamp=x")
    leader.send("POST", "/made1/timestamp/nope")
    leader.send("POST", "/made1/timestamp-management/ping")
    leader.send("POST", "/tl/ts/made1", CURL, '{"numTimestamps":1}')
    leader.send("GET", "/leader/ping")
    assert "made1" not in known()
    assert leader.send("GET", "/made1/timestamp-management/ping").body == "pong"
    assert leader.send("POST", "/made2/timestamp-management/fast-forward").status == 400
    assert leader.send("POST", "/tl/ts/made3", TOKEN, '{"numTimestamps":0}').status == 400
    assert {"made1", "made2", "made3"} <= set(known())
    assert {"made1", "made2"} <= set(following(either).send("POST", "/tl/management/getNamespaces", TOKEN).json)
    assert leader.fresh("made2") == 1


def test_a_follower_that_was_asked_for_a_namespace_keeps_nothing_of_it(either):
    follower = following(either)
    assert follower.fresh("unheard") == -503
    assert "unheard" not in follower.send("POST", "/tl/management/getNamespaces", TOKEN).json


def test_a_blank_in_the_target_is_a_bad_request_to_the_server_itself(either):
    """As Jetty 9.4 and Undertow 2.2 answer it, under Dropwizard's and Palantir's own TimeLock; both hang up then."""
    for blank in "/a b/timestamp/fresh-timestamp", "/tom/timestamp-management/fast-forward?currentTimestamp= 5":
        answer = Connection(either.urls[0]).send("POST", blank)
        assert (answer.status, answer.headers["connection"]) == (400, "close")
        is_jetty = "/timelock/api" not in either.urls[0]
        assert answer.headers.get("content-type") == ("text/html;charset=iso-8859-1" if is_jetty else None)


def test_namespaces_come_in_the_order_of_a_java_set():
    recorded = next(exchange for exchange in RECORDED if exchange["n"] == 203)["response"]["body"]
    names = json.loads(recorded)
    assert hash_set_order(names) == names
    assert hash_set_order(["alpha", "tom"]) == ["tom", "alpha"]
