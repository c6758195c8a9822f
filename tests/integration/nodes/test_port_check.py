# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Whether a process answers at a port, on the kernel's own sockets."""

import contextlib
import socket
import struct
from concurrent.futures import ThreadPoolExecutor

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.processes.port_check import ask_ports
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.processes.sockets import Sockets


@pytest.fixture
def server():
    with socket.create_server(("127.0.0.1", 0), backlog=1) as made:
        yield made


def answers(server, timeout):
    port = server.getsockname()[1]
    return ask_ports([one for one in Sockets().table().listening if one.local == f"127.0.0.1:{port}"], timeout)[port]


def test_a_port_that_accepts_nobody_is_silent_also_once_its_queue_is_full(server):
    assert [answers(server, 0.1) for _client in range(4)] == [False] * 4


@pytest.mark.parametrize(("greeting", "resets"), [(b"", 0), (b"", 1), (b"SSH-2.0\r\n", 0)])
def test_a_server_of_any_protocol_answers_and_is_sent_nothing(server, greeting, resets):
    def serve():
        with server.accept()[0] as client, contextlib.suppress(ConnectionResetError):
            client.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", resets, 0))
            client.sendall(greeting)
            return client.recv(1)

    with ThreadPoolExecutor() as pool:
        received = pool.submit(serve)
        assert answers(server, 120) and not received.result()
