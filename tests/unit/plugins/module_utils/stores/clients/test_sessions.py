# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Whose sessions there are at a store, by what it says itself and by the sockets of its hosts."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.operations import kvs_sessions_info as operation
from ansible_collections.atlasdb.timelock.plugins.module_utils.proofs import later_stamp, stamp_now
from ansible_collections.atlasdb.timelock.plugins.module_utils.run.operation import Caller
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.clients.sessions import (
    StoreHosts,
    list_unconfirmed_gaps,
    sessions_of,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.session_names import describe_sessions

CQL = {"user": "orders", "application": "DataStax", "address": "10.0.0.1", "port": 5001}
MONITOR = {"user": "monitor", "application": "exporter", "address": "10.0.7.7", "port": 5002}


class Cluster:
    """A Cassandra of two nodes that shows its CQL clients; ours is at 10.0.8.8:6000."""

    def __init__(self, told=(), complete=False):
        self.told = list(told)
        self.complete = complete

    def identity(self):
        return {"cluster_name": "c"}

    def sessions(self):
        return self.told

    def session_view(self):
        return {
            "complete": self.complete,
            "own": [{"address": "10.0.8.8", "port": 6000}],
            "addresses": ["10.0.1.1", "10.0.1.2"],
            "ports": [9042, 9160],
        }

    def close(self):
        pass


def look(number, *sockets, **more):
    """What was seen on the host of node ``number``, where all is as it should be."""
    own = f"10.0.1.{number}"
    return {
        "host": f"cas-{number}",
        "address": f"cas-{number}.example.com",
        "failed": None,
        "sockets": [{"local": local, "remote": remote} for local, remote in sockets],
        "listening": [f"{own}:9042", f"{own}:9160", "0.0.0.0:22"],
        "addresses": [own],
        "taken": stamp_now(),
        **more,
    }


def thrift(remote, number=1):
    return (f"10.0.1.{number}:9160", remote)


def seen(told, *looks, ignore=()):
    return sessions_of(Cluster(told), list(ignore), StoreHosts(list(looks)))


def ends(found):
    return [f"{one['address']}:{one['port']}" for one in found["sessions"]]


def test_a_store_that_tells_all_its_sessions_is_believed_alone():
    found = sessions_of(Cluster([CQL], complete=True), [], StoreHosts([look(1, thrift("10.0.0.9:1"))]))
    assert (found["sessions"], found["view"]["kind"], found["view"]["hosts"]) == ([CQL], "store", [])


def test_connections_on_the_hosts_are_sessions_besides_those_that_the_store_tells():
    found = seen([CQL], look(1, thrift("10.0.0.1:7001"), ("10.0.1.1:9042", "10.0.0.1:5001")), look(2))
    assert ends(found) == ["10.0.0.1:5001", "10.0.0.1:7001"]
    assert (found["view"]["kind"], found["view"]["hosts"], found["view"]["unseen"]) == ("hosts", ["cas-1", "cas-2"], [])


def test_a_session_is_a_connection_to_the_store_that_is_not_our_own_and_counts_once():
    own, stranger = ("10.0.1.1:9042", "10.0.8.8:6000"), thrift("10.0.8.8:6001")
    elsewhere = ("10.0.1.1:7000", "10.0.1.2:1"), ("10.0.1.1:22", "10.0.0.1:2"), ("10.0.5.5:9160", "10.0.0.1:3")
    assert ends(seen([], look(1, own, stranger, *elsewhere), look(2))) == ["10.0.8.8:6001"]
    assert ends(seen([], look(1, stranger), look(2, stranger))) == ["10.0.8.8:6001"]


def test_a_server_that_listens_on_all_addresses_is_reached_by_every_one():
    everywhere = {"listening": ["[::]:9160", "0.0.0.0:9042", "127.0.0.1:9160"]}
    sockets = [("192.168.0.1:9160", "10.0.0.1:1"), ("10.0.1.1:9042", "10.0.0.1:2"), ("127.0.0.1:9160", "127.0.0.1:3")]
    assert ends(seen([], look(1, *sockets, **everywhere), look(2))) == ["10.0.0.1:1", "10.0.0.1:2"]


def test_a_session_that_is_ignored_by_its_name_is_not_found_again_by_its_socket():
    ignore = [{"user": "monitor", "application": "exporter"}]
    looks = (look(1, ("10.0.1.1:9042", "10.0.7.7:5002")), look(2))
    assert ends(seen([MONITOR], *looks, ignore=ignore)) == []
    assert ends(seen([MONITOR], ignore=ignore)) == []
    assert ends(seen([MONITOR], *looks)) == ["10.0.7.7:5002"]


def test_a_node_of_the_store_whose_host_was_not_looked_at_is_named_with_the_reason_if_there_is_one():
    (missing,) = seen([], look(1))["view"]["unseen"]
    assert "10.0.1.2" in missing and "10.0.1.1" not in missing
    failed = {"host": "cas-2", "address": "10.0.1.2", "failed": "no route to host"}
    missing, reason = seen([], look(1), failed)["view"]["unseen"]
    assert "10.0.1.2" in missing and "cas-2: no route to host" in reason
    view = seen([], failed)["view"]
    assert (view["kind"], len(view["unseen"])) == ("hosts", 2), "no reason to do without the hosts"


@pytest.mark.parametrize("more", [{"addresses": ["10.0.1.2"]}, {"addresses": [], "address": "10.0.1.2"}])
def test_a_host_whose_server_is_down_is_looked_at_all_the_same(more):
    assert seen([], look(1), look(2, listening=["0.0.0.0:22"], **more))["view"]["unseen"] == []


def test_a_host_on_which_a_node_of_the_store_listens_is_that_nodes():
    listens = {"addresses": [], "listening": ["10.0.1.2:9042", "10.0.1.1:22"]}
    view = seen([], {**look(2), **listens})["view"]
    assert view["hosts"] == ["cas-2"] and " 10.0.1.1." in view["unseen"][0]


def test_a_host_of_another_cluster_does_not_count():
    other = {"listening": ["10.0.2.1:9042"], "addresses": ["10.0.2.1"]}
    view = seen([], look(3, ("10.0.2.1:9042", "10.0.0.1:1"), **other))["view"]
    assert (view["kind"], view["hosts"], view["ports"]) == ("nodes", [], [9042, 9160])


def test_sessions_are_counted_for_a_person(snapshot):
    found = seen([CQL, {**CQL, "port": 5002}], look(1, thrift("10.0.9.9:1"), thrift("10.0.9.9:2")), look(2))
    assert describe_sessions(found["sessions"]) == snapshot


# The proof


def proof_of(monkeypatch, told, *looks, **more):
    monkeypatch.setattr(operation, "open_store", lambda kvs: Cluster(told))
    params = {name: spec.get("default") for name, spec in operation.ARGUMENT_SPEC.items()}
    params.update(service="orders", run_id="one", epoch=3, seen_before=True, host_looks=list(looks), **more)
    return operation.kvs_sessions_info.__wrapped__(Caller(), **params)


def test_a_proof_is_as_old_as_the_oldest_look_that_it_rests_on(monkeypatch):
    now = stamp_now()
    old, older = later_stamp(now, -5), later_stamp(now, -9)
    elsewhere = look(3, listening=[], addresses=["10.0.2.1"], taken=older)
    result = proof_of(monkeypatch, [], look(1), look(2, taken=old), elsewhere)
    assert result["proof"]["taken"] == old and result["complete"]
    assert result["proof"]["kvs_identity"] == {"cluster_name": "c"}


def test_a_known_client_is_no_reason_against_a_proof_and_an_unknown_one_is(monkeypatch):
    looks = (look(1, thrift("10.0.7.7:1")), look(2))
    assert proof_of(monkeypatch, [MONITOR], *looks, known_clients=["10.0.7.7"])["proof"]
    result = proof_of(monkeypatch, [MONITOR], *looks, known_clients=["10.0.7.8"])
    assert result["proof"] is None and len(result["sessions"]) == 2


@pytest.mark.parametrize("looks", [(), (look(1),), (look(1), {"host": "c", "address": "c", "failed": "timed out"})])
def test_what_was_not_looked_at_is_not_proved(monkeypatch, looks):
    result = proof_of(monkeypatch, [], *looks)
    assert (result["proof"], result["complete"], result["sessions"]) == (None, False, [])


@pytest.mark.parametrize(("address", "name"), [("10.0.1.2", "cas-9"), ("10.9.9.9", "10.0.1.2")])
def test_the_word_for_a_lost_host_covers_only_the_node_that_has_its_address(address, name):
    view = sessions_of(Cluster(), [], StoreHosts([look(1), look(9, address=address, failed="no route")]))["view"]
    assert (view["lost_hosts"], view["lost_nodes"]) == (["cas-9"], [name]) and list_unconfirmed_gaps(view, [name]) == []
    assert list_unconfirmed_gaps(view, {"cas-9", "10.0.1.2"} - {name})
