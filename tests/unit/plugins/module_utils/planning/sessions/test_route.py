# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the plan makes of poolers on hosts of their own, and of sessions and locks that are of no node."""

from __future__ import annotations

import re

import pytest
from ansible.parsing.dataloader import DataLoader
from ansible.template import Templar
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.nodes import Node
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.procedure import get_procedure
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.sessions.route import (
    RouteTracingInputs,
    trace_route_to_store,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.sessions.spare_poolers import (
    SharedPoolerScanData,
    UnusedPoolerClientScanner,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.proofs import later_stamp, stamp_now
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.clients.messages import (
    format_ignore_sessions_yaml,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.clients.pgbouncer import PgBouncerConnections
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.clients.sessions import StoreHosts, sessions_of
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning.fleets import codes

DRIVER = "PostgreSQL JDBC Driver"
DATABASE, POOLER = "10.0.9.9:5432", "10.0.5.1:6432"
KVS = {"user": "orders", "database": "orders"}
OWN = {"user": "orders", "application": DRIVER}
CLIENTS = [f"10.0.0.{number}:5000" for number in (1, 2, 3)]
FENCE = {
    "old": "orders", "new": "orders_2", "untried": None, "trial": {"identity": fleets.IDENTITY, "missing": []},
    "state": {"enabled": True, "shut_out": False, "own": False, "missing_rights": [], "elsewhere": []},
}  # fmt: skip
ARRIVED = {"at": POOLER, "as_itself": True, "system_identifier": "7", "database_oid": 16384}


def session(end, user="orders", application=DRIVER, seconds=900.0):
    address, _colon, port = end.rpartition(":")
    named = {"user": user, "application": application}
    return {**named, "address": address, "port": int(port), "seconds": seconds, "pid": int(port)}


def nodes(through=POOLER, mode="leader", running=True, database="orders", **look):
    made = [fleets.node(number, look={**fleets.look(number, mode, running), **look}) for number in (1, 2, 3)]
    for node in made:
        address, _colon, port = through.rpartition(":")
        way = {"hosts": [address], "ports": [int(port)], "database": database, "application": DRIVER}
        node["look"]["config"].update(login="orders", way=way)
        for pair in node["look"]["probe"]["process"]["sockets"]:
            pair["remote"] = through
    return made


def host(clients, onward, at=POOLER, name="pooler-1", program="pgbouncer", beside=False, **more):
    """The look at a pooler's host, ten seconds ago."""
    address, _colon, port = at.rpartition(":")
    return {
        "host": name, "address": name, "failed": None, "pooler": True, "addresses": [address], "listening": [at],
        "sockets": [{"local": at, "remote": client} for client in clients], "taken": later_stamp(stamp_now(), -10),
        "servers": [{"program": program, "ports": [int(port)], "onward": onward, "beside_postgres": beside}], **more,
    }  # fmt: skip


class Postgres:
    def __init__(self, sessions, server):
        self._sessions = sessions
        self._server = {"address": "10.0.9.9", "entries": [DATABASE], "straight": [DATABASE], "locks": [], **server}

    def session_view(self):
        return {"complete": True, "server": self._server}

    def sessions(self):
        return self._sessions


def unreachable(_kvs, server, _database):
    raise Refusal("kvs-unreachable", f"{server} does not answer.")


def plan(
    members, sessions, *looks, ignore=(), server=None, store=None, console=unreachable, named=(), others=(), **settings
):
    read = {
        **fleets.store(**(store or {})),
        **sessions_of(Postgres(sessions, server or {}), list(ignore), StoreHosts([])),
    }
    asked = RouteTracingInputs(get_procedure(settings.get("direction", "migrate")), False, KVS, [], console)
    own = [Node.of(one) for one in members]
    read.update(trace_route_to_store(read, own, looks, asked))
    fleet = SharedPoolerScanData([*own, *map(Node.of, others)], looks, settings.get("kept"))
    read.update(UnusedPoolerClientScanner("orders", read, own, fleet, asked).scan(named))
    timelock = {"refusals": [], "namespaces": ["orders"] if read["record"] or read["backup"] else []}
    members = fleets.telling(members, settings)
    return fleets.orders(members, read, timelock, **settings)


def in_the_way(service):
    assert codes(service) == []
    return [f"{one['address']}:{one['port']}" for one in service["in_the_way"]["sessions"]]


IDLE = [session("10.0.5.1:41000")]
BOUNCER = host(CLIENTS, ["10.0.5.1:41000"])
DIRECT = [session(client) for client in CLIENTS]


def test_a_pooler_on_each_node_is_asked_for_by_the_names_of_the_nodes():
    (refusal,) = plan(nodes("127.0.0.1:6432"), [session("10.0.0.1:41000")])["refusals"]
    assert re.search("orders-1, orders-2, orders-3 .*postgres_poolers", refusal["do"])


def test_a_role_with_an_at_sign_in_its_name_is_not_taken_for_the_shorter_one():
    members = nodes(DATABASE)
    for node in members:
        node["look"]["config"]["login"] = "orders@db1"
    lock = {**OWN, "transaction": "3/7", "pid": 7, "address": "10.0.7.7"}
    service = plan(members, [session(client, "orders@db1") for client in CLIENTS], server={"locks": [lock]})
    assert service["in_the_way"]["locks"] == [lock]


POOL = [f"10.0.0.1:{port}" for port in range(5000, 5012)]


def node_with_a_pool(through, size):
    node = nodes(through)[0]
    node["look"]["probe"]["process"]["sockets"] = [{"local": end, "remote": through} for end in POOL[:size]]
    return node


@pytest.mark.parametrize("ends", [POOL[:1], POOL[:3], ["10.0.0.1:7000"]])
def test_a_pooler_is_noticed_although_its_sessions_have_source_ports_that_the_node_has_too(ends):
    beside = "10.0.0.1:6432"
    node, sessions = node_with_a_pool(beside, 8), list(map(session, ends))
    node["look"]["probe"]["process"]["sockets"].append({"local": "10.0.0.1:7000", "remote": "10.0.0.2:8080"})
    assert codes(plan([node], sessions)) == ["probe-blind"]
    assert in_the_way(plan([node], sessions, host([*POOL[:8], "10.0.8.8:1"], ends, beside))) == ["10.0.8.8:1"]


@pytest.mark.parametrize(("same", "forgotten"), [(1, 0), (3, 0), (1, 1)])
def test_a_proxy_whose_sessions_have_source_ports_of_the_node_is_not_taken_for_a_forgotten_node(same, forgotten):
    beside, ends = "10.0.0.1:6432", POOL[:same] + [f"10.0.0.1:{port}" for port in range(same, 8 + forgotten)]
    service = plan([node_with_a_pool(beside, 8)], list(map(session, ends)), server={"straight": [beside]})
    assert len(in_the_way(service)) == forgotten


@pytest.mark.parametrize(
    ("through", "size", "shown"),
    [(DATABASE, 12, 1), ("10.0.9.1:15432", 1, 1), ("10.0.9.1:15432", 4, 2), ("10.0.9.1:15432", 12, 4)],
)
def test_a_part_of_its_pool_shows_a_node_also_where_the_servers_port_is_translated(through, size, shown):
    assert in_the_way(plan([node_with_a_pool(through, size)], list(map(session, POOL[:shown])))) == []


def test_only_a_session_from_the_poolers_host_that_is_newer_than_the_look_is_taken_for_the_poolers():
    newer = [session("10.0.5.1:41001", application="", seconds=2.0), session("10.0.8.8:1", seconds=2.0)]
    past_the_pooler = session("10.0.5.1:41002")
    assert in_the_way(plan(nodes(), [*IDLE, past_the_pooler, *newer], BOUNCER)) == ["10.0.5.1:41002", "10.0.8.8:1"]


def test_a_known_clients_address_counts_at_the_pooler_and_not_in_the_database():
    bouncer = host([*CLIENTS, "10.0.7.7:1", "10.0.8.8:1"], ["10.0.5.1:41000"])
    service = plan(nodes(), [*IDLE, session("10.0.7.7:2")], bouncer, known_clients=["10.0.7.7"])
    assert in_the_way(service) == ["10.0.7.7:2", "10.0.8.8:1"]


def test_an_idle_client_of_the_poolers_twin_is_found_and_a_twin_that_nobody_reaches_is_refused():
    twin = host(["10.0.8.8:1"], [], "10.0.5.2:6432", "pooler-2")
    assert in_the_way(plan(nodes(), IDLE, BOUNCER, twin)) == ["10.0.8.8:1"]
    lost = {"host": "pooler-2", "pooler": True, "failed": "no route"}
    (refusal,) = plan(nodes(), IDLE, BOUNCER, lost)["refusals"]
    assert refusal["code"] == "proof-missing" and "pooler-2" in refusal["found"]


def test_clients_are_found_at_both_of_a_proxy_and_the_pooler_behind_it():
    relayed = [f"10.0.4.1:{port}" for port in (1, 2, 3)]
    proxy = host(CLIENTS, relayed, "10.0.4.1:5000", "proxy-1", "haproxy")
    bouncer = host([*relayed, "10.0.8.8:1"], ["10.0.5.1:41000"])
    assert in_the_way(plan(nodes("10.0.4.1:5000"), IDLE, proxy, bouncer)) == ["10.0.8.8:1"]
    assert codes(plan(nodes("10.0.4.1:5000"), IDLE, proxy)) == ["probe-blind"]


def test_a_client_on_the_poolers_host_is_found_although_a_session_of_the_pooler_has_its_source_port():
    bouncer = host([*CLIENTS, "10.0.5.1:41000"], ["10.0.5.1:41000"])
    assert in_the_way(plan(nodes(), IDLE, bouncer)) == ["10.0.5.1:41000"]


def test_a_proxy_is_no_client_although_a_session_of_the_pooler_behind_it_has_its_source_port():
    relayed = [f"10.0.5.1:{port}" for port in (41000, 41002, 41004)]
    proxy = host(CLIENTS, relayed, "10.0.5.1:5000", "proxy-1", "haproxy")
    assert in_the_way(plan(nodes("10.0.5.1:5000"), IDLE, proxy, host(relayed, ["10.0.5.1:41000"]))) == []


def test_a_pooler_on_the_databases_own_host_may_use_the_local_socket():
    local = [{**IDLE[0], "address": "", "port": -1}]
    assert in_the_way(plan(nodes("10.0.9.9:6432"), local, host(CLIENTS, [], "10.0.9.9:6432"))) == []
    assert codes(plan(nodes(), local, host(CLIENTS, []))) == ["probe-blind"]


@pytest.mark.parametrize("address", ["127.0.0.1", None])
def test_a_pooler_on_another_host_cannot_claim_a_session_on_the_local_socket(address):
    sessions, server = [*IDLE, {**IDLE[0], "address": "", "port": -1, "application": "x"}], {"address": address}
    assert in_the_way(plan(nodes(), sessions, BOUNCER, server=server)) == [":-1"]
    assert in_the_way(plan(nodes(), sessions, host(CLIENTS, ["10.0.5.1:41000"], beside=True), server=server)) == []


def test_a_client_of_the_pooler_is_in_the_way_only_if_both_plans_have_seen_it():
    visited = host([*CLIENTS, "10.0.7.7:1"], ["10.0.5.1:41000"])
    for first, expected in ((BOUNCER, []), (visited, ["10.0.7.7:1"])):
        kept = {"servers": fleets.SERVERS, "services": {"orders": plan(nodes(), IDLE, first)}}
        assert in_the_way(plan(nodes(), IDLE, visited, kept=kept)) == expected


def test_an_unfinished_run_keeps_its_pooler_while_a_node_hangs_without_a_connection():
    hanging = nodes(mode="timelock")
    for node in hanging:
        node["look"]["probe"]["process"]["sockets"] = []
    record = fleets.record(pooler=plan(nodes(), IDLE, BOUNCER)["view"]["pooler"])
    store = {"state": "invalidated", "bound": None, "backup": 2_000_000, "record": record}
    back = plan(hanging, IDLE, host([], ["10.0.5.1:41000"]), store=store, direction="reverse")
    assert codes(back) == [] and back["view"]["hosts"] == ["pooler-1"]


@pytest.mark.parametrize(("name", "refused"), [("orders", []), (DRIVER, ["probe-blind"])])
def test_an_entry_is_judged_by_the_nodes_own_name_while_they_are_held(name, refused):
    held = nodes(DATABASE, mode="held", running=False)
    for node in held:
        node["look"]["config"]["way"]["application"] = name
    assert codes(plan(held, [], ignore=[OWN], store={"record": fleets.record()})) == refused


def test_a_pooler_that_is_not_seen_to_lead_to_this_database_proves_nothing(snapshot):
    (refusal,) = plan(nodes(), [], BOUNCER)["refusals"]
    assert refusal["found"] == snapshot
    assert codes(plan(nodes(), [], BOUNCER, server={"entries": [POOLER]})) == []
    assert codes(plan(nodes(database="other"), [], BOUNCER, server={"entries": [POOLER]})) == ["probe-blind"]


def test_a_login_that_does_not_see_the_poolers_process_is_told_to_become_root(snapshot):
    (refusal,) = plan(nodes(), IDLE, {**BOUNCER, "servers": []})["refusals"]
    assert refusal["code"] == "proof-missing" and refusal["found"] == snapshot


def test_an_unfinished_run_goes_on_only_with_a_look_at_the_pooler_that_showed_its_nodes():
    held = nodes(mode="held", running=False)
    store = {"record": fleets.record(pooler=plan(nodes(), IDLE, BOUNCER)["view"]["pooler"])}
    resumed = plan(held, IDLE, host([], ["10.0.5.1:41000"]), store=store)
    assert codes(resumed) == [] and resumed["view"]["hosts"] == ["pooler-1"]
    assert codes(plan(held, [], store=store)) == ["proof-missing"]


def listing(clients, pids=(41000,)):
    return lambda *_asked: PgBouncerConnections(clients, set(pids))


def test_a_poolers_list_counts_only_if_it_has_the_nodes_and_leads_to_this_database():
    assert in_the_way(plan(nodes(), [*IDLE, session("10.0.8.8:1")], console=listing(DIRECT))) == ["10.0.8.8:1"]
    assert codes(plan(nodes(), IDLE, console=listing(DIRECT[:2]))) == ["probe-blind"]
    for named in ([], [POOLER]):
        assert codes(plan(nodes(), IDLE, console=listing(DIRECT, pids=[1]), named=named)) == ["probe-blind"]
    assert codes(plan(nodes("127.0.0.1:6432"), IDLE, console=listing(DIRECT))) == ["probe-blind"]


def test_a_list_with_more_clients_from_a_proxy_than_the_nodes_have_connections_shows_a_forgotten_node():
    relayed = [session(f"10.0.4.1:{port}") for port in (1, 2, 3, 4)]
    assert in_the_way(plan(nodes(), IDLE, console=listing(relayed[:3]))) == []
    assert len(in_the_way(plan(nodes(), IDLE, console=listing(relayed)))) == 1


def test_an_unfinished_run_goes_on_only_with_the_list_that_showed_its_nodes():
    held = nodes(mode="held", running=False)
    store = {"record": fleets.record(pooler=plan(nodes(), IDLE, console=listing(DIRECT))["view"]["pooler"])}
    assert codes(plan(held, IDLE, store=store, console=listing([]))) == []
    assert codes(plan(held, IDLE, store=store)) == ["proof-missing"]


SECOND, FORGOTTEN = "10.0.5.2:6433", "10.0.8.8:1"
WAYS = {
    "straight": (DATABASE, DIRECT, [], {}),
    "by a pooler's host": (POOLER, IDLE, [BOUNCER], {}),
    "by a pooler's list": (POOLER, IDLE, [], {POOLER: PgBouncerConnections(DIRECT, {41000})}),
}
each_way = pytest.mark.parametrize(("through", "sessions", "looks", "lists"), WAYS.values(), ids=WAYS)


def consoles(lists):
    def read(kvs, server, database):
        if isinstance(lists.get(server), Refusal):
            raise lists[server]
        return lists.get(server) or unreachable(kvs, server, database)

    return read


def second(clients, onward=(), **more):
    return host(clients, list(onward), SECOND, "pooler-2", **more)


def said(service):
    return " ".join(service["notes"])


@each_way
@pytest.mark.parametrize("how", ["named", "named, by its host", "found, by its list", "found, by its host"])
def test_a_forgotten_node_behind_a_pooler_that_no_node_uses_is_found(through, sessions, looks, lists, how):
    for clients in ([], [FORGOTTEN]):
        listed = {} if "host" in how else {SECOND: PgBouncerConnections([session(one) for one in clients], set())}
        hosts = looks if how == "named" else [*looks, second(clients)]
        named = [SECOND] if "named" in how else []
        service = plan(nodes(through), sessions, *hosts, console=consoles({**lists, **listed}), named=named)
        assert in_the_way(service) == clients and ":6433" in said(service)


@each_way
def test_a_pooler_that_is_named_and_gives_no_list_refuses_the_plan_with_its_own_remedy(through, sessions, looks, lists):
    closed = Refusal("kvs-denied", "It is closed.", "Add orders to stats_users.")
    for answer, do in (({}, "timelock_kvs_poolers"), ({SECOND: closed}, "stats_users")):
        service = plan(nodes(through), sessions, *looks, console=consoles({**lists, **answer}), named=[SECOND])
        (refusal,) = service["refusals"]
        assert refusal["code"] == "proof-missing" and do in refusal["do"] and "atlasdb_kvs_new_login" in refusal["do"]


def test_the_nodes_own_pooler_may_be_named_too_under_any_name():
    relayed = listing([session(f"10.0.4.1:{port}") for port in (1, 2, 3)])
    for console in (listing(DIRECT), relayed):
        assert in_the_way(plan(nodes(), IDLE, console=console, named=[POOLER, "bouncer:6432"])) == []


def test_a_pooler_of_the_group_that_serves_others_refuses_nothing_and_the_plan_says_so():
    users = fleets.node(4, "users")
    theirs = users["look"]["probe"]["process"]["sockets"][0]["local"]
    same_name = consoles({SECOND: PgBouncerConnections([session(theirs)], set())})
    for look, more in (
        (second([theirs]), {"others": [users]}),
        (second([theirs]), {"others": [users], "console": same_name}),
        (second([FORGOTTEN], ["10.0.5.2:41000"]), {}),
        (second([FORGOTTEN], servers=[]), {}),
    ):
        service = plan(nodes(DATABASE), DIRECT, look, **more)
        assert in_the_way(service) == [] and service["view"]["kind"] == "store"
        assert any("pooler-2" in note for note in fleets.notes(service, "unchecked"))


def test_a_pooler_of_the_group_that_cannot_be_read_is_a_missing_proof():
    lost = {"host": "pooler-2", "address": "pooler-2", "pooler": True, "failed": "no route"}
    (refusal,) = plan(nodes(DATABASE), DIRECT, lost)["refusals"]
    assert refusal["code"] == "proof-missing" and "pooler-2" in refusal["found"]


def test_a_session_that_has_closed_since_the_look_does_not_excuse_a_pooler_that_knows_the_login():
    closed = consoles({SECOND: Refusal("kvs-denied", "It is closed.")})
    look = second([FORGOTTEN], ["10.0.5.2:41000"])
    assert in_the_way(plan(nodes(DATABASE), DIRECT, look, console=closed)) == [FORGOTTEN]


def test_the_plan_at_a_services_turn_asks_the_poolers_that_the_first_plan_has_found():
    first = plan(nodes(DATABASE), DIRECT, second([]), console=listing([], []))
    kept = {"servers": fleets.SERVERS, "services": {"orders": first}}
    assert in_the_way(plan(nodes(DATABASE), DIRECT, console=listing([session(FORGOTTEN)], []), kept=kept)) == [
        FORGOTTEN
    ]


def test_an_unfinished_run_goes_on_without_a_spare_pooler_that_was_taken_away():
    pooler = plan(nodes(DATABASE), DIRECT, console=listing([], []), named=[SECOND])["view"]["pooler"]
    assert codes(plan(nodes(mode="held", running=False), [], store={"record": fleets.record(pooler=pooler)})) == []


def test_the_plan_says_what_only_a_fence_covers_and_with_one_asks_no_pooler(snapshot):
    (left,) = plan(nodes(DATABASE), DIRECT)["notes"]
    assert left == snapshot
    fenced = plan(nodes(DATABASE), DIRECT, store={"fence": FENCE}, named=[SECOND])
    assert codes(fenced) == [] and fenced["notes"] == snapshot


def test_the_address_that_pgbouncer_adds_to_a_name_is_no_part_of_it():
    exporter = session("10.0.7.7:1", "monitor", "exporter - 10.0.7.7:50122")
    assert "application: 'exporter'}" in said(plan(nodes(DATABASE), [*DIRECT, exporter]))
    for name in ("exporter", exporter["application"]):
        ignore = [{"user": "monitor", "application": name}]
        assert in_the_way(plan(nodes(DATABASE), [*DIRECT, exporter], ignore=ignore)) == []


def test_nodes_whose_addresses_are_translated_are_seen_unless_their_database_is_another():
    translated = [session(f"10.0.6.1:{port}") for port in (1, 2, 3)]
    assert in_the_way(plan(nodes(DATABASE), translated)) == []
    assert len(in_the_way(plan(nodes(DATABASE), [*translated, session("10.0.6.1:4")]))) == 1
    assert codes(plan(nodes(DATABASE, database="other"), translated)) == ["probe-blind"]
    assert codes(plan(nodes(DATABASE), DIRECT[:2])) == ["probe-blind"]


@pytest.mark.parametrize(
    ("tried", "refused"),
    [
        ({"sessions": [ARRIVED]}, []),
        ({"sessions": [{**ARRIVED, "as_itself": False}]}, ["fence-login"]),
        ({"sessions": [{**ARRIVED, "database_oid": 1}]}, ["fence-login"]),
        ({"sessions": [ARRIVED], "denied": ["10.0.5.2:6432 says: no such user"]}, ["fence-login"]),
        ({"untried": ["10.0.5.1:6432: timed out"]}, ["probe-blind"]),
    ],
)
def test_a_fence_stands_for_a_look_at_the_pooler_only_if_the_new_login_arrives_as_itself(tried, refused):
    members = nodes(login_tried={"sessions": [], "denied": [], "untried": [], **tried})
    assert codes(plan(members, IDLE, store={"fence": FENCE})) == refused


@pytest.mark.parametrize(("driver", "refused"), [("9.4.1209", ["fence-login"]), ("42.2.1", [])])
def test_a_new_login_that_needs_scram_is_refused_for_a_driver_without_it(driver, refused):
    members = nodes(login_tried={"sessions": [{**ARRIVED, "uses_scram": True}], "denied": [], "untried": []})
    for member in members:
        member["look"]["probe"]["atlasdb_version"] = {"postgres_driver": driver}
    assert codes(plan(members, IDLE, store={"fence": FENCE})) == refused


def test_an_unfinished_run_that_left_the_pooler_to_its_fence_does_not_go_on_without_it():
    members = nodes(login_tried={"sessions": [ARRIVED], "denied": [], "untried": []})
    store = {"record": fleets.record(pooler=plan(members, IDLE, store={"fence": FENCE})["view"]["pooler"])}
    assert codes(plan(nodes(mode="held", running=False), [], store=store)) == ["proof-missing"]


@pytest.mark.parametrize(("through", "sessions"), [(DATABASE, DIRECT), (POOLER, IDLE), (POOLER, [])])
def test_the_nodes_own_sessions_cannot_be_ignored_on_the_way_to_timelock(through, sessions, snapshot):
    (refusal,) = plan(nodes(through), sessions, ignore=[OWN], accept_unproven="a pooler")["refusals"]
    assert refusal["found"] == snapshot


def test_the_way_back_accepts_such_an_entry_as_before_and_counts_no_node_as_seen():
    store = {"state": "invalidated", "bound": None, "backup": 2_000_000}
    back = {"ignore": [OWN], "store": store, "direction": "reverse", "accept_unproven": "a pooler"}
    service = plan(nodes(mode="timelock"), IDLE, **back)
    assert (service["todo"], service["sessions_seen"]) == ("reverse", [])
    assert any("a pooler" in note and "timelock_ignore_sessions" in note for note in fleets.notes(service, "accepted"))


def test_another_program_with_the_services_login_can_be_ignored():
    exporter = {"user": "orders", "application": ""}
    assert in_the_way(plan(nodes(DATABASE), [*DIRECT, session("10.0.7.7:1", **exporter)], ignore=[exporter])) == []


def test_a_second_pool_of_the_nodes_can_be_ignored():
    members, metrics = nodes(DATABASE), {"user": "metrics", "application": DRIVER}
    members[0]["look"]["probe"]["process"]["sockets"].append({"local": "10.0.0.1:1", "remote": DATABASE})
    assert in_the_way(plan(members, [*DIRECT, session("10.0.0.1:1", **metrics)], ignore=[metrics])) == []


def test_what_the_run_itself_may_end_is_not_in_its_way():
    sessions = [*DIRECT, session("10.0.0.1:1", "monitor"), session("10.0.7.7:1", "monitor"), session("10.0.8.8:1")]
    assert in_the_way(plan(nodes(DATABASE), sessions)) == ["10.0.0.1:1", "10.0.7.7:1", "10.0.8.8:1"]
    assert in_the_way(plan(nodes(DATABASE, has_stop_hook=True), sessions)) == []
    assert in_the_way(plan(nodes(DATABASE), sessions, store={"fence": FENCE})) == ["10.0.0.1:1", "10.0.7.7:1"]
    members = nodes(DATABASE)
    members[0]["look"]["probe"]["stops_along"] = ["exporter.service"]
    assert in_the_way(plan(members, sessions)) == ["10.0.7.7:1", "10.0.8.8:1"]


def test_a_lock_of_a_node_is_not_in_the_way_and_that_of_a_prepared_transaction_is():
    prepared = {"transaction": "-1/7", "pid": None, "user": "", "application": "", "address": ""}
    locks = [{**prepared, "pid": 7, **OWN}, prepared]
    assert plan(nodes(DATABASE), DIRECT, server={"locks": locks})["in_the_way"]["locks"] == [prepared]


@pytest.mark.parametrize("name", ["", "no", "it's", "a: b, c]", "{{ 6 * 7 }}", "{% x", "two\nlines"])
def test_the_line_to_paste_names_the_session_whatever_it_calls_itself(name, tmp_path):
    wanted = [{"user": "007", "application": name}]
    (tmp_path / "vars.yml").write_text(f"pasted: {format_ignore_sessions_yaml(wanted)}")
    loaded = DataLoader().load_from_file(str(tmp_path / "vars.yml"), trusted_as_template=True)
    assert Templar(loader=DataLoader()).template(loaded["pasted"]) == wanted
