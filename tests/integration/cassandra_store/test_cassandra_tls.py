# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The store and TLS, on a real Cassandra: whom it trusts, what it shows, and what it says where that fails."""

from __future__ import annotations

import asyncio
import contextlib
import socket
import ssl
import time
from concurrent.futures import Future, ThreadPoolExecutor
from pathlib import Path

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.cassandra import connection
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.opening import open_store

from lab.cassandra import certificates
from lab.cassandra.cluster import Cassandra
from support.machine import cassandra_here

KEYSPACE = "orders"


@pytest.fixture(scope="module", params=cassandra_here.USUAL)
def cluster(request, tmp_path_factory):
    """Asks its clients for a certificate. Where it is `shown`, none is asked for."""
    made = Cassandra(tmp_path_factory.mktemp("cassandra"), {})
    made.create(cassandra_here.require(request.param), tls=True, client_certificates=True)
    try:
        made.start()
        made.password = made.create_keyspace(KEYSPACE)
        made.create_timestamp_table(KEYSPACE)
        yield made
    finally:
        made.stop()


@pytest.fixture
def others(tmp_path):
    """Certificates of an authority that no cluster knows."""
    certificates.write(tmp_path / "others", ["127.0.0.1"])
    return tmp_path / "others"


def kvs(cluster: Cassandra, **options) -> dict:
    return {
        "type": "cassandra",
        "hosts": cluster.addresses,
        "keyspace": KEYSPACE,
        "user": KEYSPACE,
        "password": cluster.password,
        **options,
    }


def verified(cluster: Cassandra, **options) -> dict:
    return kvs(cluster, tls=True, ca_path=str(cluster.tls_files / certificates.AUTHORITY), **options)


def of_client(files: Path) -> dict:
    return {"client_cert": str(files / certificates.CLIENT), "client_key": str(files / certificates.CLIENT_KEY)}


def state(options: dict) -> str:
    store = open_store(options)
    try:
        return store.read().state
    finally:
        store.close()


def refused(options: dict) -> Refusal:
    began = time.monotonic()
    with pytest.raises(Refusal) as raised:
        open_store(options)
    assert time.monotonic() - began < connection.LOOK_SECONDS, "it is not tried again and again"
    assert raised.value.code == "kvs-unreachable"
    assert options.get("password", "nothing") not in str(raised.value)
    return raised.value


@pytest.mark.parametrize("cluster", cassandra_here.OF_ATLASDB, indirect=True)
def test_a_node_whose_authority_and_address_are_right_is_trusted_and_wants_the_clients_certificate(cluster, others):
    own = verified(cluster, **of_client(cluster.tls_files))
    assert state(own) == "absent"
    assert state({**own, "tls": False}) == "absent"  # an authority asks for TLS
    for options in (kvs(cluster), verified(cluster), verified(cluster, **of_client(others))):
        assert refused(options).found.startswith(f"No connection to {cluster.addresses[0]}")


def test_a_node_of_another_authority_is_refused(cluster, others):
    refusal = refused(kvs(cluster, tls=True, ca_path=str(others / certificates.AUTHORITY)))
    assert "certificate verify failed" in refusal.found
    assert "certificate verify failed" in refused(kvs(cluster, tls=True)).found


@pytest.mark.parametrize(
    "hosts, certificate, names, trusted",
    [
        (["localhost"], ["localhost"], None, True),  # by the name that was given
        (["localhost"], ["127.0.0.1"], None, True),  # by the address of that
        (["127.0.0.1"], ["localhost"], None, False),
        (["localhost"], ["cassandra-1.example"], True, False),
        (["localhost"], ["cassandra-1.example"], False, True),  # as AtlasDB does unless it is told otherwise
    ],
)
def test_a_certificate_is_held_against_the_name_and_the_address_of_its_host(
    cluster, tmp_path, hosts, certificate, names, trusted
):
    certificates.write(tmp_path / "own", certificate)
    with shown(cluster, tmp_path / "own") as port:
        options = kvs(cluster, hosts=hosts, port=port, ca_path=str(tmp_path / "own" / certificates.AUTHORITY))
        options |= {} if names is None else {"verify_names": names}
        if trusted:
            assert state(options) == "absent"
        else:
            refusal = refused(options)
            assert "certificate is not valid for" in refusal.found
            assert "verify_names" in refusal.do and "validate_certs" not in refusal.do


def test_without_names_the_authority_is_still_wanted(cluster, others):
    untrusted = kvs(cluster, ca_path=str(others / certificates.AUTHORITY), verify_names=False)
    refusal = refused(untrusted)
    assert "certificate verify failed" in refusal.found
    assert "ca_path" in refusal.do and "validate_certs" not in refusal.do


def test_a_nodes_own_certificate_may_stand_for_its_authority_as_in_a_trust_store_of_java(cluster, tmp_path):
    certificates.write(tmp_path / "own", ["localhost"])
    with shown(cluster, tmp_path / "own") as port:
        own = str(tmp_path / "own" / certificates.CLIENT)
        assert state(kvs(cluster, hosts=["localhost"], port=port, ca_path=own)) == "absent"


def test_without_validation_any_certificate_will_do(cluster, others):
    untrusted = kvs(cluster, tls=True, ca_path=str(others / certificates.AUTHORITY), validate_certs=False)
    assert state({**untrusted, **of_client(cluster.tls_files)}) == "absent"


def test_where_cql_is_not_found_on_its_usual_port_its_own_is_asked_for():
    """No configuration names it, and who has moved Thrift may have moved CQL."""
    options = {"type": "cassandra", "hosts": ["127.90.42.1"], "keyspace": KEYSPACE}
    with socket.create_server(("127.90.42.1", 9042)) as listener:
        listener.close()
        assert "Thrift on 9161" in refused({**options, "thrift_port": 9161}).do
        assert "Thrift" not in refused({**options, "thrift_port": 9160}).do


@pytest.mark.parametrize("option", ["ca_path", "client_cert"])
def test_a_file_that_is_not_there_is_refused(cluster, option):
    assert "TLS files" in refused({**verified(cluster), option: "/nowhere/file.pem"}).found


@contextlib.contextmanager
def shown(cluster: Cassandra, files: Path):
    """A port of 127.0.0.1 where the first node answers with the certificate in `files` in place of its own."""
    server = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
    server.load_cert_chain(files / certificates.CLIENT, files / certificates.CLIENT_KEY)
    node = certificates.context(cluster.tls_files)

    port: Future[int] = Future()
    enough = asyncio.Event()

    async def pass_on(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.closing(writer), contextlib.suppress(OSError):
            while data := await reader.read(65536):
                writer.write(data)

    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        behind = await asyncio.open_connection(cluster.addresses[0], cluster.port, ssl=node)
        await asyncio.gather(pass_on(reader, behind[1]), pass_on(behind[0], writer))

    async def listen() -> None:
        async with await asyncio.start_server(serve, "127.0.0.1", 0, ssl=server) as listening:
            port.set_result(listening.sockets[0].getsockname()[1])
            await enough.wait()

    with asyncio.Runner() as runner, ThreadPoolExecutor(1) as thread:
        ended = thread.submit(runner.run, listen())
        try:
            yield port.result(120)
        finally:
            runner.get_loop().call_soon_threadsafe(enough.set)
            ended.result(120)
