# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Connections to stores and to TimeLock take the way of the process, and keep the names of their servers."""

from __future__ import annotations

import threading
from concurrent.futures import ThreadPoolExecutor
from http.server import BaseHTTPRequestHandler, HTTPServer

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.findings import Finding
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.plugins.module_utils.route import (
    KubernetesDnsViewpoint,
    NetworkRoute,
    add_route_diagnosis,
    get_current_route,
    use_dns_viewpoint,
    use_route,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.postgres.parameters import (
    build_connection_parameters,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.timelock import transport
from ansible_collections.atlasdb.timelock.plugins.module_utils.timelock.servers import find_listed, parse_servers

KVS = {"hosts": ["db-1", "db-2:5433"], "user": "orders", "database": "orders"}


class Detour(NetworkRoute):
    """Everything is at one port of this machine, and names are known elsewhere."""

    keeps_source_port = False

    def __init__(self, port=0):
        self.port = port
        self.asked = []

    def get_connect_address(self, host, port):
        self.asked.append((host, port))
        return "127.0.0.1", self.port + len(self.asked) - 1

    def resolve_host(self, host):
        return ["10.1.0.7"]

    def diagnose_unreachable(self, host, port):
        return Finding("", "gate has no way there.", "Give it one.") if host == "db-2" else None


def test_a_database_keeps_its_names_and_is_connected_to_where_the_way_begins():
    straight = build_connection_parameters(KVS)
    assert (straight["host"], straight["port"], straight["hostaddr"]) == ("db-1,db-2", "5432,5433", "")
    with use_route(Detour(4000)):
        found = build_connection_parameters(KVS)
    assert (found["host"], found["port"], found["hostaddr"]) == ("db-1,db-2", "4000,4001", "127.0.0.1,127.0.0.1")


def test_timelock_is_asked_by_its_name_wherever_the_way_begins():
    heard = []

    class Answering(BaseHTTPRequestHandler):
        def do_GET(self):
            heard.append(self.headers["Host"])
            self.send_response(200)
            self.send_header("Content-Length", "4")
            self.end_headers()
            self.wfile.write(b"true")

        def log_message(self, *_words):
            pass

    (server,) = parse_servers(["http://timelock-1.invalid:8421"])
    with HTTPServer(("127.0.0.1", 0), Answering) as here:
        threading.Thread(target=here.handle_request, daemon=True).start()
        with use_route(Detour(here.server_port)):
            request = transport.Request("GET", "/leader/ping", 200, transport.parse_bool)
            answer = transport.Transport(None, 5).ask(server, request, transport.Deadline(5))
    assert (answer.kind, answer.value, heard) == (transport.ANSWERED, True, ["timelock-1.invalid:8421"])


def test_a_server_that_another_one_names_is_known_by_the_addresses_that_the_way_gives():
    servers = parse_servers(["https://10.1.0.7:8421"])
    (named,) = parse_servers(["https://timelock-1.invalid:8421"])
    assert find_listed(servers, named) is None
    with use_route(Detour()):
        assert find_listed(servers, named) == servers[0]


def test_a_refusal_tells_what_is_in_the_way_and_what_to_do_about_it():
    lost = Refusal("kvs-unreachable", "No connection.")
    places = [("db-1", 5432), ("db-2", 5433)]
    assert add_route_diagnosis(lost, places) is lost
    with use_route(Detour()):
        told = add_route_diagnosis(lost, places)
    assert (told.code, told.found, told.do) == (
        "kvs-unreachable", "No connection. gate has no way there.", "Give it one.",
    )  # fmt: skip


def test_the_way_before_is_taken_again_after_an_error():
    before = get_current_route()
    with pytest.raises(ValueError), use_route(Detour()):
        raise ValueError
    assert get_current_route() is before


def test_each_thread_sees_names_from_its_own_workload():
    class Seeing(NetworkRoute):
        def adapt_to_dns_viewpoint(self, viewpoint):
            return Detour(viewpoint.namespace)

    both = threading.Barrier(2)

    def look(namespace):
        with use_dns_viewpoint(KubernetesDnsViewpoint("", namespace)):
            both.wait(60)
            seen = get_current_route().port
            both.wait(60)
        return seen, type(get_current_route())

    with use_route(Seeing()), ThreadPoolExecutor(2) as pool:
        assert list(pool.map(look, ["shop", "bank"])) == [("shop", Seeing), ("bank", Seeing)]
