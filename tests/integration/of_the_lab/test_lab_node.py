# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The lab's node is held to what the real AtlasDB client 0.905.0 was seen to do, on both stores.

These are the habits without which a wrong migration could pass for a right one.
"""

from __future__ import annotations

import contextlib
import itertools

import pytest

from lab import by_hand, clusters, processes
from lab.by_hand_cassandra import INVALIDATED, OLD_TS, TS, encode
from lab.lab import Lab, services_named
from lab.layout import POSTGRES, write_whole
from support.fleets.fleet import wait_for
from support.machine import cassandra_here

pytestmark = pytest.mark.long("lab")

CASSANDRA = clusters.DEFAULT
MAX_LONG = 2**63 - 1
NAMES = (f"s{number}" for number in itertools.count(1))

on_both_stores = pytest.mark.parametrize("store", [POSTGRES, CASSANDRA])


@pytest.fixture(scope="module")
def lab(tmp_path_factory):
    made = Lab.up(tmp_path_factory.mktemp("lab"), [])
    yield made
    made.down()


@pytest.fixture
def service(lab):
    """Makes services, whose processes are ended after the test."""
    made = []

    def make(store=POSTGRES, nodes=1, leader=False):
        if store == CASSANDRA:
            cassandra_here.require()
        name = next(NAMES)
        lab.add(services_named([name], nodes, ["sls"], "0.905.0", leader, [store]))
        made.append(lab.services[name])
        return made[-1]

    yield make
    for node in (node for one in made for node in one.nodes):
        with contextlib.suppress(RuntimeError):
            node.kill()


def burn(node):
    """Ranges of 10,000 until the node gives no more; how many numbers it gave, the last, what it said then."""
    count, last = 0, 0
    for _ignored in range(250):
        try:
            lower, last = node.fresh_range(10_000)
        except RuntimeError as error:
            return count, last, str(error)
        count += last - lower + 1
    raise AssertionError(f"It still gives: {last}")


def start_and_fail(node):
    """Start a node that cannot start; what its log says about it."""
    before = len(node.log())
    node.start()
    process = node.process()
    assert process is None or not processes.wait_gone([process], 120), "it did not end"
    return node.log()[before:]


# Embedded


@on_both_stores
def test_an_embedded_node_stores_a_bound_a_million_ahead_and_a_restart_throws_its_block_away(lab, service, store):
    (node,) = service(store).nodes
    rows = by_hand.store(lab, node.service.name)
    assert node.fresh() in (10_001, 10_002, 10_003)
    while (upper := node.fresh_range(10_000)[1]) <= 1_010_001:
        assert rows.bound() == 1_010_001
    bound = rows.bound()
    assert bound == upper + 1_000_000
    node.stop()
    node.start()
    node.wait_healthy()
    assert node.fresh() in (bound + 1, bound + 2, bound + 3)


@pytest.mark.parametrize(
    ("store", "words"), [(POSTGRES, 'column "last_allocated" does not exist'), (CASSANDRA, "array too small: 1 < 8")]
)
def test_it_uses_up_its_block_after_an_invalidation_revives_with_its_own_bound_and_dies_of_another(
    lab, service, store, words
):
    (node,) = service(store).nodes
    rows = by_hand.store(lab, node.service.name)
    node.fresh()
    bound = rows.bound()
    rows.invalidate()
    count, last, said = burn(node)
    assert 970_000 <= count <= 1_000_000 and last <= bound
    assert "Could not allocate more timestamps" in said and words in said

    rows.put_back()
    assert node.fresh() > bound

    bound = rows.bound()
    rows.write_bound(bound + 5)
    said = burn(node)[2]
    assert "This server is no longer usable" in said and f"limit in memory: {bound}," in said
    rows.write_bound(bound)
    with pytest.raises(RuntimeError, match="no longer usable"):
        node.fresh()
    assert "another timestamp server" in node.health()


@pytest.mark.parametrize(
    ("store", "words"),
    [(POSTGRES, 'column "last_allocated" does not exist'), (CASSANDRA, "convert the stored value to a long")],
)
def test_on_an_invalidated_store_the_old_configuration_does_not_start_or_fails_every_call(lab, service, store, words):
    (node,) = service(store).nodes
    node.stop()
    by_hand.store(lab, node.service.name).invalidate()
    assert words in start_and_fail(node)
    text = node.config_path.read_text()
    write_whole(node.config_path, text.replace("initializeAsync: false", "initializeAsync: true"))
    node.start()
    wait_for(lambda: "not initialized" in (node.health() or ""), "its health says that it is not initialized")
    with pytest.raises(RuntimeError, match="NotInitializedException"):
        node.fresh()


@on_both_stores
def test_the_old_configuration_with_a_leader_block_starts_there_and_hangs(lab, service, store):
    node = service(store, leader=True).nodes[0]
    node.stop()
    by_hand.store(lab, node.service.name).invalidate()
    node.start()
    wait_for(lambda: "cannot read its bound" in (node.health() or ""), "its health says that it cannot read its bound")
    wait_for(lambda: "problem creating delegate" in node.log(), "its log tells why")
    with pytest.raises(TimeoutError):
        node.fresh(timeout=2)
    assert node.process() is not None


def test_of_several_nodes_one_issues_while_a_quorum_lives_and_a_new_leader_reads_the_bound_again(lab, service):
    three = service(nodes=3, leader=True)
    numbers = [node.fresh() for _ignored in range(5) for node in three.nodes]
    assert numbers == sorted(set(numbers)) and numbers[-1] - numbers[0] < 100
    assert by_hand.bound(lab, three.name) == 1_010_001

    old = three.leader()
    old.kill()
    left = [node for node in three.nodes if node is not old]
    before = min(node.fresh() for node in left)
    assert before > 1_010_001

    leader = three.leader()
    next(node for node in left if node is not leader).kill()
    wait_for(lambda: leader.health() == "no quorum", "it stays healthy")
    with pytest.raises(TimeoutError):
        leader.fresh(timeout=0.5)
    old.start()
    assert leader.fresh() > before


# TimeLock


def switched(lab, service):
    (node,) = service.nodes
    node.fresh()
    node.stop()
    by_hand.switch_to_timelock(lab, node)
    return node


def assert_invalidated_at(bound, lab, name, store):
    if store == POSTGRES:
        assert by_hand.read_store(lab, name) == [{by_hand.BACKUP: bound}]
    else:
        assert by_hand.store(lab, name).cells() == {TS: INVALIDATED, OLD_TS: encode(bound)}


def requests_for(lab, namespace):
    def mentions(target):
        return namespace in target.replace("?", "/").split("/")

    return [request for request in lab.timelock.requests() if mentions(request["target"])]


@on_both_stores
def test_each_start_on_timelock_migrates_as_the_real_client_does(lab, service, store):
    node = switched(lab, service(store))
    name = node.service.name
    bound = by_hand.bound(lab, name)
    for _start in range(2):
        seen = len(requests_for(lab, name))
        node.start()
        node.wait_healthy()
        answered = [request for request in requests_for(lab, name)[seen:] if request["status"] in (200, 204)]
        assert [(request["method"], request["target"]) for request in answered[:6]] == [
            ("GET", f"/{name}/timestamp-management/ping"),
            ("POST", f"/{name}/timestamp-management/fast-forward?currentTimestamp={bound}"),
            ("POST", f"/tl/ts1/{name}"),
            ("POST", f"/{name}/timelock/current-time-millis"),
            ("POST", f"/{name}/timelock/current-time-millis"),
            ("POST", f"/tl/ts1/{name}"),
        ]
        agents = [request["user_agent"] for request in answered[:3]]
        begin = f"{name}/1.0.0 atlasdb-http-client/2.0 "
        assert agents[0] == begin + "TimestampManagementRpcClient/7.45.0 dialogue/3.78.0"
        assert agents[2] == begin + "ConjureTimelockService/0.0.0 dialogue/3.78.0"
        assert_invalidated_at(bound, lab, name, store)
        assert bound + 3 <= node.fresh() <= bound + 12
        node.stop()


def test_it_does_not_start_and_leaves_the_store_alone_while_timelock_is_down(lab, service):
    node = switched(lab, service())
    bound = by_hand.bound(lab, node.service.name)
    killed = lab.timelock.lose_quorum()
    try:
        assert "Could not contact the TimeLock Server." in start_and_fail(node)
    finally:
        for index in killed:
            lab.timelock.start_node(index)
    assert by_hand.bound(lab, node.service.name) == bound


@on_both_stores
def test_a_fast_forward_that_fails_leaves_the_store_invalidated_and_the_node_down(lab, service, store):
    node = switched(lab, service(store))
    by_hand.store(lab, node.service.name).write_bound(MAX_LONG)
    assert "UnknownRemoteException: Response status: 500" in start_and_fail(node)
    assert_invalidated_at(MAX_LONG, lab, node.service.name, store)


def test_it_does_not_start_on_a_store_that_was_invalidated_by_the_documented_manual_procedure(lab, service):
    node = switched(lab, service(CASSANDRA))
    by_hand.store(lab, node.service.name).invalidate_as_documented()
    assert "We had an unreadable active timestamp bound with no backup" in start_and_fail(node)
