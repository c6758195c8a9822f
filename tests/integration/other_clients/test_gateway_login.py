# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A service that logs in as ``orders@db1`` at a gateway, which passes it on to PostgreSQL as ``orders``."""

from __future__ import annotations

import contextlib
import select
import socket
import socketserver
import threading
from collections.abc import Iterator
from pathlib import Path

import psycopg
import pytest

from lab.lab import Lab
from support.fleets.fleet import fleet, lab

__all__ = ["lab"]

SUFFIX = "@db1"
PROTOCOL_3 = b"\0\3"


def _read_startup_packet(client: socket.socket) -> bytes:
    """Decline each request for encryption, and return the packet that has the login."""
    while True:
        size = int.from_bytes(client.recv(4, socket.MSG_WAITALL))
        packet = client.recv(size - 4, socket.MSG_WAITALL) if size else b""
        if not packet or packet.startswith(PROTOCOL_3):
            return packet
        client.sendall(b"N")


@contextlib.contextmanager
def gateway(to: int) -> Iterator[int]:
    """The port of a proxy that takes the server's name off each login, and passes the connection on to ``to``."""

    class Relay(socketserver.BaseRequestHandler):
        def handle(self) -> None:
            with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", to)) as server:
                packet = _read_startup_packet(self.request).replace(SUFFIX.encode(), b"")
                server.sendall((len(packet) + 4).to_bytes(4) + packet)
                peers = {self.request: server, server: self.request}
                while data := (source := select.select(list(peers), [], [])[0][0]).recv(1 << 16):
                    peers[source].sendall(data)

    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Relay) as proxy:
        proxy.daemon_threads = True
        threading.Thread(target=proxy.serve_forever, daemon=True).start()
        try:
            yield proxy.server_address[1]
        finally:
            proxy.shutdown()


@pytest.mark.long("faults")
def test_the_service_is_migrated_once_a_forgotten_node_has_left_the_gateway(lab: Lab, tmp_path: Path) -> None:
    with gateway(lab.postgres.port) as port, fleet(lab, tmp_path, 1, rate=3) as services:
        (service,), (node,) = services.services, services.nodes
        login = service.name + SUFFIX
        service.stop()
        text = node.config_path.read_text().replace(f"port: {lab.postgres.port}\n", f"port: {port}\n")
        assert f"dbLogin: {service.name}\n" in text, text
        node.config_path.write_text(text.replace(f"dbLogin: {service.name}\n", f"dbLogin: {login}\n"))
        service.start()
        service.wait_healthy()
        services.set(timelock_session_wait=1)

        with psycopg.connect(
            host="127.0.0.1", port=port, dbname=service.name, user=login, password=service.settings.password,
            application_name="PostgreSQL JDBC Driver",
        ):  # fmt: skip
            refused = services.play("migrate.yml")
        assert "kvs-session-open" in refused.codes and node.mode() == "embedded", refused.tail

        services.migrate()
        services.assert_migrated()
