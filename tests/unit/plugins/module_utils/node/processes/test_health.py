# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import socket
import threading

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.processes.health import health


@pytest.mark.parametrize(
    ("answer", "ok"), [("200 OK", True), ("204 No", False), ("302 Found", False), ("500 X", False)]
)
def test_only_200_is_well(answer, ok):
    with socket.create_server(("127.0.0.1", 0)) as server:

        def serve():
            client = server.accept()[0]
            with client:
                client.recv(1000)
                client.sendall(f"HTTP/1.1 {answer}\r\nLocation: /elsewhere\r\nContent-Length: 0\r\n\r\n".encode())

        thread = threading.Thread(target=serve)
        thread.start()
        port = server.getsockname()[1]
        found = health(f"http://127.0.0.1:{port}/health?deep=1")
        thread.join()
    assert found == {"ok": ok, "detail": f"http://127.0.0.1:{port}/health: status {answer.split()[0]}"}


@pytest.mark.parametrize(
    "url", ["http://127.0.0.1:1/", "not a url", "http://127.0.0.1:notaport/", "http://-nowhere.invalid/"]
)
def test_what_does_not_answer_is_not_well(url):
    assert not health(url)["ok"]


@pytest.mark.parametrize(
    "url",
    [
        "http://me:s3cret@127.0.0.1:1/health", "http://127.0.0.1:1/health?token=s3cret",
        "http://127.0.0.1:1/health?token=s3cret now", "http://127.0.0.1:1/health#s3cret", "http://me:s3cret/@127.0.0.1/",
        "http://me:s3cret@[127.0.0.1/", "127.0.0.1:1/health?token=s3cret",
    ],
)  # fmt: skip
def test_what_may_be_a_secret_in_the_url_is_not_told(url):
    found = health(url)
    assert not found["ok"] and "s3cret" not in found["detail"]


def test_without_a_url_there_is_nothing_to_say():
    assert health("") is None
