# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the plan makes of a store that does not tell who is connected."""

from __future__ import annotations

import copy
import json

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.document import PLAN, document
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets

VIEW = {"kind": "hosts", "addresses": ["10.0.9.1", "10.0.9.2"], "ports": [9042, 9160], "hosts": ["cas-1"], "unseen": []}
BOTH = ("10.0.9.1:9160", "10.0.9.2:9160")


def session(address, port, at="10.0.9.1:9160"):
    return {"user": "", "application": "", "address": address, "port": port, "at": at}


def node(number, service="orders", address=None, **process):
    """A node that runs, connected from its address to both nodes of the store."""
    made = fleets.node(number, service)
    address = address or made["host"]
    sockets = [{"local": f"{address}:{5000 + at}", "remote": remote} for at, remote in enumerate(BOTH)]
    own = {"sockets": sockets, "connected": list(BOTH), "connected_others": []}
    made["look"]["probe"]["process"].update({**own, **process})
    made["look"]["config"]["namespace"] = service
    return made


def cluster(nodes, *more, **view):
    """A store whose hosts show all the connections of ``nodes``, and ``more``."""
    shown = [
        session(pair["local"].rpartition(":")[0], int(pair["local"].rpartition(":")[2]), pair["remote"])
        for one in nodes
        for pair in one["look"]["probe"]["process"]["sockets"]
    ]
    return fleets.store(sessions=[*shown, *more], view={**VIEW, **view})


def plan(nodes, store, others=(), **settings):
    """The plan of orders, and of users with ``others`` as nodes, at one store."""
    stores = {"orders": store, "users": {**copy.deepcopy(store), "identity": None}}
    playing = [one["name"] for one in (*nodes, *others)]
    return fleets.plan([*nodes, *others], stores, playing=playing, **settings)


def refusals(planned, service="orders"):
    return [(refusal["code"], refusal["found"]) for refusal in planned["services"][service]["refusals"]]


def codes(planned, service="orders"):
    return [code for code, _found in refusals(planned, service)]


NODES = [node(number) for number in (1, 2, 3)]


def own_hosts(*sessions):
    """A store whose hosts nobody looks at: the nodes' own hosts show their connections."""
    return fleets.store(sessions=list(sessions), view={**VIEW, "kind": "nodes", "hosts": []})


@pytest.mark.parametrize("store", [cluster(NODES), own_hosts(), own_hosts(session("10.0.0.1", 5000))])
def test_a_service_all_of_whose_nodes_are_seen_is_to_be_migrated(store):
    reason = "no other host has the file" if store["view"]["kind"] == "nodes" else ""
    service = plan(NODES, store, accept_unproven=reason)["services"]["orders"]
    assert (service["todo"], service["view"]) == ("migrate", store["view"])
    assert (
        service["sessions_seen"] == ["orders-1", "orders-2", "orders-3"] and service["proofs"]["orders-1"]["sessions"]
    )


@pytest.mark.parametrize(
    ("third", "store"),
    [
        (node(3), cluster(NODES[:2])),
        (node(3), cluster(NODES[:2], session("10.0.0.3", 5000, BOTH[0]))),
        (node(3, sockets=[]), cluster(NODES[:2])),
        (node(3, connected=[]), own_hosts()),
        (node(3, connected=["10.0.9.9:9160"]), own_hosts()),
        (node(3, connected=["10.0.9.1:9161"]), own_hosts()),
    ],
)
def test_a_node_is_refused_unless_each_of_its_connections_to_the_store_is_seen(third, store):
    planned = plan([*NODES[:2], third], store)
    ((code, found),) = refusals(planned)
    assert code == "probe-blind" and "orders-3" in found
    assert planned["services"]["orders"]["sessions_seen"] == ["orders-1", "orders-2"]


@pytest.mark.parametrize(
    ("nodes", "store", "known", "code"),
    [
        ([*NODES[:2], fleets.three(running=False)[2]], cluster(NODES[:2]), [], "node-unhealthy-before"),
        (NODES, cluster(NODES), ["10.0.0.2/32"], "proof-missing"),
        (NODES, own_hosts(session("10.0.7.7", 5000)), [], "kvs-session-open"),
        (
            fleets.three("held"),
            {**cluster([], session("10.0.7.7", 1)), "record": fleets.record()},
            [],
            "kvs-session-open",
        ),
    ],
    ids=["a node is down", "a node has a known client's address", "the store shows a client", "all nodes are held"],
)
def test_there_is_one_refusal_where(nodes, store, known, code):
    reason = "no other host has the file" if code == "kvs-session-open" else ""
    assert codes(plan(nodes, store, known_clients=known, accept_unproven=reason)) == [code]


def test_a_node_whose_idle_sessions_the_database_ends_is_refused_with_that_setting():
    ending = {"concerns": "idle sessions", "found": "It has idle_session_timeout.", "do": "Unset it.", "code": None}
    planned = plan(fleets.three(), fleets.store(sessions=[], replication=[ending]))
    (refusal,) = planned["services"]["orders"]["refusals"]
    assert (refusal["code"], refusal["do"]) == ("probe-blind", "Unset it.") and ending["found"] in refusal["found"]


def test_a_host_that_nobody_looked_at_is_refused_unless_that_is_accepted():
    store = cluster(NODES, unseen=["Nobody has looked at the sockets of 10.0.9.2."])
    assert refusals(plan(NODES, store)) == [("proof-missing", "Nobody has looked at the sockets of 10.0.9.2.")]
    accepted = plan(NODES, store, accept_unproven="firewalled")["services"]["orders"]
    assert accepted["todo"] == "migrate" and "10.0.9.2" in accepted["notes"][0]


def test_a_client_that_the_inventory_does_not_know_is_refused_and_cannot_be_accepted_unproven():
    store = cluster(NODES, session("10.0.7.7", 1))
    for settings in ({}, {"accept_unproven": "never mind"}):
        (code, found), *rest = refusals(plan(NODES, store, **settings))
        assert code == "kvs-session-open" and "10.0.7.7" in found and not rest
    assert codes(plan(NODES, store, known_clients=["10.0.7.0/24"])) == []


def test_a_session_of_another_services_host_is_theirs():
    users = [node(4, "users"), node(5, "users")]
    planned = plan(NODES, cluster([*NODES, *users]), users)
    assert codes(planned) == codes(planned, "users") == []
    assert planned["services"]["orders"]["known_clients"] == ["10.0.0.4", "10.0.0.5"]


UNSEEN = {**node(4, "users"), "look": {}, "addresses": ["10.0.0.4"]}
"""A node of another service, of which the inventory alone is known."""


def limited(*more, unseen=UNSEEN, **settings):
    """The plan of orders alone, beside a service that nobody looked at, and whose node is connected to the store."""
    stores = {"orders": cluster(NODES, session("10.0.0.4", 1), *more), "users": None}
    return fleets.plan([*NODES, unseen], stores, **settings)


def test_a_service_that_nobody_looked_at_may_be_the_same_one_under_another_name_unless_that_is_ruled_out(snapshot):
    (code, found), *rest = refusals(limited())
    assert code == "proof-missing" and found == snapshot and not rest
    assert limited()["services"]["orders"]["known_clients"] == []
    service = limited(accept_unproven="users has users_1")["services"]["orders"]
    assert service["todo"] == "migrate" and service["known_clients"] == ["10.0.0.4"]
    assert any("users has users_1" in note for note in fleets.notes(service, "accepted"))
    assert "proof-missing" in codes(limited(known_clients=["10.0.0.0/29"]))  # an address of orders' own
    assert codes(limited(known_clients=["10.0.0.4"])) == []


def test_a_service_that_nobody_looked_at_and_that_has_no_session_is_unknown_where_one_comes_later():
    planned = fleets.plan([*NODES, UNSEEN], {"orders": cluster(NODES), "users": None})
    assert codes(planned) == [] and planned["services"]["orders"]["known_clients"] == []


def kept(users, **changes):
    """The plan of both services as its file gives it back, with another store for users."""
    stores = {"orders": cluster([*NODES, *users]), "users": {**cluster([*NODES, *users], **changes), "identity": None}}
    playing = [one["name"] for one in (*NODES, *users)]
    planned = fleets.plan([*NODES, *users], stores, playing=playing)
    assert codes(planned) == codes(planned, "users") == []
    return json.loads(json.dumps(document(PLAN, {**planned, "run_id": "r1"}, "now", {})))


def test_a_plan_of_all_services_has_seen_what_a_limit_leaves_out():
    before = kept([node(4, "users", address="10.0.0.7")])
    planned = limited(session("10.0.0.7", 1), kept=before)
    assert codes(planned) == []
    assert planned["services"]["orders"]["known_clients"] == ["10.0.0.4", "10.0.0.7"]


def test_a_plan_of_all_services_has_seen_whose_sessions_cannot_be_at_a_store():
    """Of a service that stores elsewhere a session here is nobody's that is known."""
    for elsewhere in ({"kind": "store"}, {"addresses": ["10.0.5.1"], "unseen": []}):
        before = kept([node(4, "users", address="10.0.0.7")])
        before["services"]["users"]["view"].update(elsewhere)
        assert codes(limited(kept=before)) == ["kvs-session-open"]


@pytest.mark.parametrize("view", [None, "hosts", {}, {"kind": "hosts", "addresses": "10.0.9.1"}])
def test_a_kept_plan_that_did_not_see_a_service_either_says_nothing_of_it(view):
    before = kept([node(4, "users")])
    before["services"]["users"]["view"] = view
    assert codes(limited(kept=before)) == ["proof-missing"]
    before["services"]["users"] = view
    assert codes(limited(kept=before)) == ["proof-missing"]


@pytest.mark.parametrize(("keyspace", "unknown"), [("users", False), ("orders", True), (None, True)])
def test_a_service_whose_store_does_not_answer_is_told_apart_by_the_keyspace_of_its_configuration(keyspace, unknown):
    nodes = [node(number) for number in (1, 2, 3)]
    for one in nodes:
        one["look"]["config"]["shared"]["kvs"] = {"keyspace": "orders"}
    users = node(4, "users")
    users["look"]["config"]["shared"]["kvs"] = {"keyspace": keyspace} if keyspace else None
    stores = {"orders": cluster([*nodes, users]), "users": fleets.NO_STORE}
    planned = fleets.plan([*nodes, users], stores)
    assert codes(planned) == ["proof-missing"] * unknown


@pytest.mark.parametrize(
    ("state", "reason", "refused"),
    [(fleets.store, "", ["proof-missing"]), (fleets.store, "users has users_1", []), (fleets.invalidated, "", [])],
)
def test_what_was_weighed_before_the_invalidation_does_not_keep_a_run_from_its_end(state, reason, refused):
    """Until then the other service may have come since the run that was killed."""
    stores = {"orders": state(sessions=[session("10.0.0.4", 1)], view=VIEW, record=fleets.record()), "users": None}
    service = fleets.orders([*fleets.three("held"), UNSEEN], stores, fleets.LISTED, accept_unproven=reason)
    assert (fleets.codes(service), service["known_clients"]) == (refused, [] if refused else ["10.0.0.4"])


def test_two_services_whose_nodes_share_an_address_cannot_be_told_apart():
    users = [node(4, "users", address="10.0.0.2")]
    planned = plan(NODES, cluster([*NODES, *users]), users)
    for service, name, other in (("orders", "orders-2", "users"), ("users", "users-4", "orders")):
        (code, found), *rest = refusals(planned, service)
        assert code == "proof-missing" and f"{name}: " in found and other in found and not rest
    assert planned["services"]["orders"]["sessions_seen"] == ["orders-1", "orders-3"]
    assert codes(plan(NODES, cluster(NODES), users, accept_unproven="I looked")) == []


def test_services_on_one_host_that_use_different_stores_can_be_told_apart():
    users = [node(4, "users", address="10.0.0.2")]
    for other in (fleets.store(), cluster(users, addresses=["10.0.5.1"], unseen=[])):
        stores = {"orders": cluster(NODES), "users": {**other, "identity": None}}
        planned = fleets.plan([*NODES, *users], stores)
        assert codes(planned) == []
        assert ("users" in planned["clients"]) == (other["view"]["kind"] == "hosts")


def test_the_address_that_every_host_has_tells_no_service_from_another():
    users = [node(4, "users", sockets=[{"local": "127.0.0.1:1", "remote": "127.0.0.1:8421"}])]
    assert plan(NODES, cluster(NODES), users)["clients"]["users"]["addresses"] == []


def test_sessions_at_the_store_of_a_service_that_is_migrated_are_no_ones_concern():
    store = fleets.invalidated(sessions=[session("10.0.7.7", 1)], view={**VIEW, "unseen": ["x"]})
    assert fleets.orders(fleets.three("timelock"), store, fleets.LISTED)["todo"] == "nothing"


def test_another_process_that_is_connected_to_the_store_from_a_nodes_host_cannot_be_told_from_the_node():
    others = ["10.0.9.1:9042", "10.0.9.7:443"]
    (code, found), *rest = refusals(plan([NODES[0], node(2, connected_others=others), NODES[2]], own_hosts()))
    assert code == "proof-missing" and "orders-2" in found and "10.0.9.1:9042" in found and not rest
    assert "10.0.9.7" not in found


def test_where_nobody_sees_the_sessions_of_others_a_plan_says_which_services_it_has_not_looked_at(snapshot):
    planned = fleets.plan([*NODES, UNSEEN], {"orders": own_hosts(), "users": None}, accept_unproven="looked")
    _accepted, note = planned["services"]["orders"]["notes"]
    assert codes(planned) == [] and "users" in note and note == snapshot


@pytest.mark.parametrize("asked", [{}, {"rehearsal": "whole"}])
def test_without_cassandras_hosts_or_a_fence_a_whole_proof_is_missing(asked):
    (refusal,) = plan(NODES, own_hosts(), **asked)["services"]["orders"]["refusals"]
    assert refusal["code"] == "proof-missing"
    assert "cassandra_nodes" in refusal["do"] and "atlasdb_kvs_new_login" in refusal["do"]
