# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What one server's answer, or its silence, means."""

from __future__ import annotations

import contextlib
import os
import socket
import ssl
import subprocess
import sys
import threading

import pytest
import requests
import urllib3
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.plugins.module_utils.timelock import exchange, transport
from ansible_collections.atlasdb.timelock.plugins.module_utils.timelock.servers import parse_server
from ansible_collections.atlasdb.timelock.plugins.module_utils.timelock.transport import Deadline

FRESH = transport.Request("POST", "/orders/timestamp/fresh-timestamp", 200, transport.parse_long)
JSON = {"Content-Type": "application/json"}
HTML = {"Content-Type": "text/html; charset=utf-8"}


@pytest.fixture
def answer_to(make_cluster):
    """What the client makes of one scripted reply to a fresh timestamp."""
    cluster = make_cluster(1)

    def ask(reply, seconds=10.0, request=FRESH):
        cluster.script(0, "fresh-timestamp", reply)
        return transport.Transport(None, seconds).ask(parse_server(cluster.urls[0]), request, Deadline(20.0))

    ask.cluster = cluster
    return ask


@pytest.fixture
def raw_server():
    """Serves the pieces given to every connection, and closes it; with ``stays``, only after the client has."""
    listening = socket.create_server(("127.0.0.1", 0))
    script = {}

    def serve():
        while True:
            try:
                connection, _address = listening.accept()
            except OSError:
                return
            with connection, contextlib.suppress(OSError):
                connection.recv(65536)
                for piece in script["pieces"]:
                    connection.sendall(piece)
                if script["stays"]:
                    connection.recv(1)

    threading.Thread(target=serve, daemon=True).start()

    def ask(*pieces, stays=False, seconds=10.0):
        script.update(pieces=pieces, stays=stays)
        server = parse_server(f"http://127.0.0.1:{listening.getsockname()[1]}")
        return transport.Transport(None, seconds).ask(server, FRESH, Deadline(600.0))

    yield ask
    listening.shutdown(socket.SHUT_RDWR)
    listening.close()


@pytest.mark.parametrize(
    "body",
    ["1.0", "1e6", "true", "null", '"5"', "", "[5]", "0x10", "+5", "05", "5 6", "1_000", "٥", str(2**63), "9" * 10000],
)
def test_a_body_that_is_no_64_bit_integer_is_not_timelock(answer_to, body):
    answer = answer_to((200, {"Content-Length": str(len(body.encode())), **JSON}, body))
    assert answer.kind == transport.NOT_TIMELOCK
    assert answer.value is None


KINDS = {
    transport.NOT_TIMELOCK: [201, 204, 301, 302, 307, 400, 401, 403, 404, 405, 406],
    transport.NOT_LEADING: [429, 503],
    transport.FAILED: [500],
    transport.SILENT: [502, 504],
}


@pytest.mark.parametrize(("kind", "status"), [(kind, status) for kind in KINDS for status in KINDS[kind]])
def test_a_status_says_whether_it_is_timelock_and_may_be_asked_again(answer_to, kind, status):
    assert answer_to((status, {"Location": "https://sso.example/login", **HTML}, "")).kind == kind


@pytest.mark.parametrize("body", ["<html>", "[]", '{"errorName": 5}', '{"errorName": "a b\\n"}', "5"])
def test_an_error_body_of_another_form_is_not_told(answer_to, body, snapshot):
    assert answer_to((500, JSON, body)).words == snapshot


@pytest.mark.parametrize(
    "headers",
    [
        {},
        {"Location": "/login"},
        {"Location": "https://sso.example/login?token=hunter2"},
        {"Location": "https://user:hunter2@tl-2:8421"},
        {"Location": "https://tl-2:8421/orders/timestamp/fresh-timestamp"},
    ],
)
def test_a_308_that_timelock_would_not_send_is_not_followed(answer_to, headers):
    answer = answer_to((308, headers, ""))
    assert (answer.kind, answer.target) == (transport.NOT_TIMELOCK, None)
    assert "hunter2" not in answer.words


def test_a_server_that_stays_silent_is_left_in_time(raw_server, monkeypatch, snapshot):
    monkeypatch.setattr(transport, "send_http_request", exchange.send_http_request)
    answer = raw_server(stays=True, seconds=0.05)
    assert answer.kind == transport.SILENT and answer.words == snapshot


def test_no_request_is_sent_after_the_deadline(answer_to):
    server = parse_server(answer_to.cluster.urls[0])
    answer = transport.Transport(None, 1.0).ask(server, FRESH, Deadline(0.0))
    assert answer.kind == transport.SILENT
    assert answer_to.cluster.asked("") == []


def test_a_body_that_drips_is_left_in_time(raw_server, clock, took, monkeypatch, snapshot):
    """Each byte takes 100 s, and no read may wait for longer than the time that is left."""
    read = urllib3.HTTPResponse.read1

    def drip(response, _most):
        assert response.connection.sock.gettimeout() == max(150.0 - took(), 0.001)
        found = read(response, 1)
        clock.sleep(100.0)
        return found

    monkeypatch.setattr(urllib3.HTTPResponse, "read1", drip)
    monkeypatch.setattr(transport, "send_http_request", exchange.send_http_request)
    answer = raw_server(b"HTTP/1.1 200 OK\r\nContent-Length: 1000\r\n\r\n11", stays=True, seconds=150.0)
    assert (answer.kind, took()) == (transport.SILENT, 200.0) and answer.words == snapshot


def test_a_body_without_end_is_not_read_to_its_end(raw_server):
    head = b"HTTP/1.1 200 OK\r\nContent-Length: 1000000000\r\n\r\n"
    answer = raw_server(head, *[b" " * 1000000] * 900)
    assert answer.kind == transport.SILENT and "IncompleteRead" in answer.words


@pytest.mark.parametrize(
    "sent",
    [
        b"",
        b"HTTP/1.1 200 OK\r\nContent-Length: 7\r\n\r\n5000",
        b"HTTP/1.1 200 OK\r\n\r\n5000",
        b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n4\r\n5000\r\n",
        b"HTTP/1.1 200 OK\r\nTransfer-Encoding: gzip, chunked\r\n\r\n4",
        b"HTTP/1.0 200 OK\r\nConnection: close\r\n\r\n5000",
    ],
)
def test_half_a_number_is_never_taken_for_a_number(raw_server, sent):
    assert raw_server(sent).kind == transport.SILENT


def test_a_chunked_number_is_read(raw_server):
    answer = raw_server(b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n4\r\n5000\r\n3\r\n001\r\n0\r\n\r\n")
    assert answer.value == 5000001


def test_another_protocol_and_two_lengths_are_not_timelock_but_a_503_needs_no_body(raw_server):
    assert raw_server(b"SSH-2.0-OpenSSH_9.2\r\n").kind == transport.NOT_TIMELOCK
    two_lengths = b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\nContent-Length: 4\r\n\r\n5000"
    assert raw_server(two_lengths).kind == transport.NOT_TIMELOCK
    assert raw_server(b"HTTP/1.1 503 No\r\nContent-Length: 70\r\n\r\n{").kind == transport.NOT_LEADING


def test_a_request_whose_answer_is_lost_is_sent_once_and_told_from_one_that_was_not_sent(answer_to):
    assert "RemoteDisconnected" in answer_to("lost").words
    assert len(answer_to.cluster.asked("")) == 1


def test_neither_a_netrc_nor_a_proxy_of_the_environment_is_used(answer_to, closed_url, tmp_path, monkeypatch):
    (tmp_path / "netrc").write_text("machine 127.0.0.1 login operator password hunter2\n")
    monkeypatch.setenv("NETRC", str(tmp_path / "netrc"))
    for name in ("http_proxy", "HTTP_PROXY", "all_proxy", "ALL_PROXY"):
        monkeypatch.setenv(name, closed_url)
    assert answer_to((200, JSON, "5")).value == 5
    assert "Authorization" not in answer_to.cluster.servers[0].headers


def test_authorities_are_loaded_once_and_only_if_certificates_are_checked(answer_to, monkeypatch):
    loaded = []
    for name in ("load_default_certs", "load_verify_locations"):
        monkeypatch.setattr(ssl.SSLContext, name, lambda *args, **kwargs: loaded.append(args))
    answer_to((200, JSON, "5"))
    transport.tls_context(None, None, None, False)
    assert loaded == []
    assert transport.tls_context(None, None, None, True) is transport.tls_context(None, None, None, True)
    transport.tls_context(None, None, None, False)  # The one without authorities must not stay for other tests.
    assert len(loaded) == 1


WITHOUT_REQUESTS = """
import sys
sys.modules["requests"] = None
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.plugins.module_utils.operations import fleet_plan, timelock_server_plan
from ansible_collections.atlasdb.timelock.plugins.module_utils.timelock.client import TimeLock
def ask(caller):
    TimeLock(["http://127.0.0.1:1"])
for operation in (fleet_plan.fleet_plan.__wrapped__, timelock_server_plan.timelock_server_plan.__wrapped__, ask):
    try:
        operation(None)
    except Refusal as refusal:
        print(refusal.result()["msg"])
"""


def test_without_requests_both_plans_are_refused_even_if_timelock_is_said_to_be_lost():
    environment = {**os.environ, "PYTHONPATH": os.pathsep.join(sys.path)}
    done = subprocess.run(
        [sys.executable, "-c", WITHOUT_REQUESTS], env=environment, capture_output=True, text=True, check=False
    )
    assert len(said := done.stdout.splitlines()) == 3, done.stderr
    for line in said:
        assert line.startswith("controller-requirements: ") and "requests" in line
        assert f"{sys.executable} -m pip install" in line


def test_a_requests_that_would_connect_by_itself_is_refused(monkeypatch):
    monkeypatch.delattr(requests.adapters.HTTPAdapter, "get_connection_with_tls_context")
    with pytest.raises(Refusal, match="controller-requirements: .*requests"):
        transport.Transport(None, 1.0)


UUID = "c30124be-d44f-48ba-9573-bf4f0464d315"


@pytest.mark.parametrize(
    ("parse", "read", "refused"),
    [
        (transport.parse_pong, {"pong": "pong"}, ["pong!", ""]),
        (transport.parse_bool, {"true": True, "false": False}, ["True", "1"]),
        (transport.parse_uuid, {f'"{UUID.upper()}"': UUID}, ["c30124be"]),
        (transport.parse_names, {'["tom","alpha"]': ["tom", "alpha"]}, ['{"tom": 1}', '["tom", 1]', "<html>"]),
        (transport.parse_nothing, {"": None}, ["ok"]),
    ],
)
def test_only_a_body_of_the_right_form_is_read(parse, read, refused):
    assert {body: parse(body) for body in read} == read
    for body in refused:
        with pytest.raises(ValueError):
            parse(body)
