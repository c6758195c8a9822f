# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import base64
import contextlib
import http.client
import re
import socket
import threading
from http.server import BaseHTTPRequestHandler, HTTPServer
from types import SimpleNamespace

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.processes import health as module
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.processes.health import Health
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.service import Service
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.tests.lab.timelock import certificates, tls

LOGIN = "monitor:s3cret/ü"
BASIC = f"Basic {base64.b64encode(LOGIN.encode()).decode()}"


def health(url: str) -> dict:
    return Health(url).ask()


@pytest.fixture
def serve():
    """Starts a server whose paths have a status, or a redirect. /guarded wants BASIC. ``heard`` has the headers."""
    with contextlib.ExitStack() as stack:

        def start(paths: dict, address: str = "127.0.0.1", context=None) -> SimpleNamespace:
            heard = []

            class Handler(BaseHTTPRequestHandler):
                def do_GET(self):
                    heard.append(dict(self.headers))
                    guarded = 200 if self.headers["Authorization"] == BASIC else 401
                    answer = {"/guarded": guarded, **paths}[self.path.partition("?")[0]]
                    self.send_response_only(answer if isinstance(answer, int) else 301)
                    self.send_header("Location", str(answer))
                    self.end_headers()

            family = socket.AF_INET6 if ":" in address else socket.AF_INET
            server = stack.enter_context(type("S", (HTTPServer,), {"address_family": family})((address, 0), Handler))
            if context:
                server.socket = context.wrap_socket(server.socket, server_side=True)
            threading.Thread(target=server.serve_forever, args=(0.01,)).start()
            stack.callback(server.shutdown)
            host = f"[{address}]" if ":" in address else address
            return SimpleNamespace(url=f"http{'s' * bool(context)}://{host}:{server.server_port}", heard=heard)

        yield start


@pytest.mark.parametrize("status", [200, 204, 304, 500])
def test_only_200_is_well(serve, status):
    url = f"{serve({'/health': status}).url}/health"
    found = health(f"{url}?deep=1")
    assert re.fullmatch(rf"{url}: \D*{status}", found.pop("detail"))
    assert found == {"ok": status == 200, "status": status}


def test_a_redirect_on_the_same_host_is_followed_with_the_login(serve):
    admin = serve({"/moved": "guarded?token=s3cret"})
    found = Health(f"{serve({'/': f'{admin.url}/moved'}).url}/", login=LOGIN).ask()
    assert found["ok"] and re.search(rf" 301 .*{admin.url}/guarded, \D*200$", found["detail"])


@pytest.mark.parametrize("target", ["/login", "/"])
def test_a_redirect_to_a_login_page_or_in_a_circle_is_not_well(serve, target, snapshot):
    url = serve({"/": target, "/login": 200}).url
    found = health(url)
    assert not found["ok"] and found["detail"].replace(url, "URL") == snapshot


def test_a_redirect_to_another_host_is_not_followed(serve):
    other = serve({"/": 200}, "127.0.0.2")
    found = Health(serve({"/": f"{other.url}/"}).url, headers={"X-Token": "s3cret"}).ask()
    assert not found["ok"] and re.search(f" 301 .*{other.url}/", found["detail"])
    assert not other.heard


def test_a_login_may_be_a_header_or_stand_in_the_url(serve, snapshot):
    url = f"{serve({}).url}/guarded"
    assert health(url)["detail"].replace(url, "URL") == snapshot
    assert Health(url, headers={"Authorization": BASIC}).ask()["ok"]
    assert re.fullmatch(rf"{url}: \D*200", health(url.replace("//", "//monitor:s3cret%2F%C3%BC@"))["detail"])


@pytest.mark.parametrize("status", [401, 403])
@pytest.mark.parametrize(("was_accepted", "sent"), [(False, [0, 300]), (True, [0, 30, 300])])
def test_a_refused_login_is_sent_again_at_the_end_and_before_only_if_it_was_right(
    serve, monkeypatch, status, was_accepted, sent
):
    server, now, heard_at = serve({"/": status}), 0, []
    monkeypatch.setattr(module, "time", SimpleNamespace(monotonic=lambda: now))
    asking = Health(server.url, login=LOGIN)
    for now in range(400):
        answer = asking.ask(now >= 300, was_accepted)
        assert answer["login_refused"] and f" {status}" in answer["detail"]
        heard_at += [now] * (len(server.heard) - len(heard_at))
    assert heard_at == sent


def test_an_answer_that_does_not_come_in_time_names_the_limit():
    with socket.create_server(("127.0.0.1", 0)) as silent:
        found = Health(f"http://127.0.0.1:{silent.getsockname()[1]}/", timeout=0.05).ask()
    assert not found["ok"] and found["timeout"] == 0.05 and "0.05 s (atlasdb_health_timeout)" in found["detail"]


@pytest.mark.parametrize("seconds", [0, -1, 1e12, float("nan")])
def test_a_limit_that_no_socket_takes_is_refused(seconds):
    options = {"manager": "sls", "unit": "/o", "ports": [], "health_timeout": seconds}
    empty = ("pid_file", "health_url", "stop_timeout", "start_timeout", "stop_kill", "start_command", "stop_command")
    with pytest.raises(Refusal, match="atlasdb_health_timeout"):
        Service.from_options("orders", {**dict.fromkeys(empty), **options})


def test_a_header_that_is_not_valid_is_not_told(serve):
    found = Health(serve({"/": 200}).url, headers={"X-Token": "s3cret\nmore"}).ask()
    assert not found["ok"] and "s3cret" not in found["detail"]


def test_a_certificate_is_checked_if_its_authority_is_named_and_no_login_leaves_tls(serve, tmp_path, snapshot):
    for name in ("ours", "theirs"):
        (tmp_path / name / "tls").mkdir(parents=True)
        for file, content in certificates.make(("127.0.0.9",)).items():
            (tmp_path / name / "tls" / file).write_bytes(content)
    ours, theirs = (tls.authority_path(tmp_path / name) for name in ("ours", "theirs"))
    plain, context = serve({}), tls.server_context(tmp_path / "ours")
    server, misnamed = serve({"/": f"{plain.url}/guarded"}, context=context), serve({}, "127.0.0.2", context)

    def detail(url: str, ca_path: str) -> str:
        return Health(url, ca_path, login=LOGIN).ask()["detail"]

    assert "certificate verify failed" in detail(f"{server.url}/guarded", theirs) and not server.heard
    assert "mismatch" in detail(f"{misnamed.url}/guarded", ours) and not misnamed.heard
    assert "/no/ca.pem" in detail(server.url, "/no/ca.pem")
    assert all(detail(f"{server.url}/guarded", ca_path).endswith(" 200") for ca_path in (ours, ""))
    assert detail(server.url, ours).replace(server.url, "TLS").replace(plain.url, "PLAIN") == snapshot
    assert not plain.heard


def test_an_address_of_ipv6_is_asked_with_its_port_or_the_usual_one(serve, monkeypatch):
    try:
        server = serve({"/": "/health", "/health": 200}, "::1")
    except OSError:
        pytest.skip("not permitted: IPv6")
    assert health(server.url)["ok"]
    own = ("::1", int(server.url.rpartition(":")[2]))
    connect, asked = socket.create_connection, []
    monkeypatch.setattr(http.client.socket, "create_connection", lambda to, *_more: asked.append(to) or connect(own))
    assert health("http://[::1]/health")["ok"] and asked == [("::1", 80)]


@pytest.mark.parametrize(
    "url",
    [
        "http://me:s3cret@127.0.0.1:1/health", "http://127.0.0.1:1/health?token=s3cret",
        "http://127.0.0.1:1/health?token=s3cret now", "http://127.0.0.1:1/health#s3cret", "http://me:s3cret/@127.0.0.1/",
        "http://me:s3cret@[127.0.0.1/", "127.0.0.1:1/health?token=s3cret",
        "http://127.0.0.1:1/", "not a url", "http://127.0.0.1:notaport/", "http://-nowhere.invalid/",
    ],
)  # fmt: skip
def test_what_does_not_answer_is_not_well_and_what_may_be_a_secret_in_its_url_is_not_told(url):
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        found = health(url.replace(":1/", f":{closed.getsockname()[1]}/"))
    assert not found["ok"] and "s3cret" not in found["detail"]
