# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A server that the run cannot verify gets no password that the service would have kept from it."""

from __future__ import annotations

import socket
import ssl
import struct
import threading
from contextlib import suppress

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.reading import read_config
from ansible_collections.atlasdb.timelock.plugins.module_utils.operations.kvs_login_info import try_login_by_route
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.opening import open_store

from lab.cassandra import certificates

ASK_FOR_TLS = struct.pack("!II", 8, 80877103)
ASK_FOR_PASSWORD = b"R" + struct.pack("!II", 8, 3)


class FalseServer:
    """Takes TLS with a certificate of its own, and asks for the password in clear."""

    def __init__(self, folder):
        certificates.write(folder, ["127.0.0.1"])
        self._tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self._tls.load_cert_chain(folder / certificates.CLIENT, folder / certificates.CLIENT_KEY)
        self.listener, self.heard = socket.create_server(("127.0.0.1", 0)), b""
        self.port = self.listener.getsockname()[1]
        threading.Thread(target=self._serve, daemon=True).start()

    def _serve(self):
        with suppress(OSError):
            while True:
                self._answer(self.listener.accept()[0])

    def _answer(self, client):
        with suppress(OSError):
            if client.recv(4096) == ASK_FOR_TLS:
                client.sendall(b"S")
                client = self._tls.wrap_socket(client, server_side=True)
                client.recv(4096)
            client.sendall(ASK_FOR_PASSWORD)
            self.heard += client.recv(4096)
        client.close()


@pytest.fixture
def server(tmp_path):
    made = FalseServer(tmp_path / "tls")
    yield made
    made.listener.close()


def read(server, parameters, overrides=None, login="orders"):
    text = f"""
atlasdb:
  keyValueService:
    type: relational
    ddl: {{type: postgres}}
    connection:
      type: postgres
      host: 127.0.0.1
      port: {server.port}
      dbName: orders
      dbLogin: {login}
      dbPassword: hunter22
      connectionParameters: {{{parameters}}}
"""
    return read_config(text, overrides=overrides or {})


def log_in(config):
    """Return the first problem of the configuration, or else the refusal of the login."""
    if config.problems:
        return config.problems[0]
    with pytest.raises(Refusal) as refused:
        open_store(config.kvs)
    return refused.value


def test_a_service_that_verifies_nothing_would_send_its_password_too(server):
    log_in(read(server, "sslmode: require"))
    assert b"hunter22" in server.heard


OWN_FACTORY = "sslfactory: org.postgresql.ssl.DefaultJavaSSLFactory"
GUARDS = {
    f"sslmode: require, {OWN_FACTORY}": "sslfactory",
    OWN_FACTORY: "sslfactory",
    "channelBinding: require": "channel binding",
    "gssEncMode: require": "gssEncMode",
    "sslmode: disable, gssEncMode: require": "gssEncMode",
}


@pytest.mark.parametrize(("parameters", "cause"), GUARDS.items())
def test_a_service_that_verifies_its_server_keeps_its_password(server, parameters, cause):
    assert cause in log_in(read(server, parameters)).found and server.heard == b""


@pytest.mark.parametrize("parameters", GUARDS)
def test_with_the_real_servers_authority_neither_the_controller_nor_a_node_sends_it(server, tmp_path, parameters):
    certificates.write(tmp_path / "real", ["127.0.0.1"])
    config = read(server, parameters, {"ca_path": str(tmp_path / "real" / certificates.AUTHORITY)})
    assert "certificate verify failed" in log_in(config).found and server.heard == b""
    tried = try_login_by_route({}, config.way, {}, lambda _asked: pytest.fail("The node has tried the login."))
    assert tried["untried"]


@pytest.mark.parametrize("login", ["orders", "'${LOGIN}'"])
@pytest.mark.parametrize("mode", ["disable", "prefer", "require"])
def test_an_administrators_password_never_goes_in_clear_to_a_server_that_is_not_verified(server, login, mode):
    refusal = log_in(read(server, f"sslmode: {mode}", {"user": "dba", "password": "hunter23"}, login))
    assert refusal.code == "kvs-denied" and "ca_path" in refusal.do and server.heard == b""
