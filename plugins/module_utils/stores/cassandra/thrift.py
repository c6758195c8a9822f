# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Asks a Cassandra node on its Thrift port which cluster it belongs to.

AtlasDB uses that port, and the collection uses CQL's. On hosts with two clusters, each port may be of another one.
"""

from __future__ import annotations

import socket
import ssl
import struct
import time
from collections.abc import Sequence

from ...findings import NOT_CHECKED_PREFIX, UNCHECKED, Finding
from ...printable import brief
from ...refusal import Refusal
from ...route import get_current_route
from ..interface import ANY_RUN
from .connection import ANSWER_SECONDS, CQL_PORT, THRIFT_PORT, CassandraConnection

CONNECT_SECONDS = 2
_MAX_HOSTS_TRIED = 2
_MAX_REPLY_BYTES = 1 << 20
_CALL_HEADER, _REPLY_HEADER = 0x80010001, 0x80010002


def check_same_cluster(connection: CassandraConnection, hosts: Sequence[str], port: int) -> list[Finding]:
    """Check that the Thrift ``port`` of ``hosts`` belongs to the same Cassandra cluster as the CQL ``connection``.

    Returns a note if that port does not answer, unless both ports are the usual ones. Raises Refusal ``kvs-identity``
    if it is of another cluster. Many clusters have one name, so the version of the schema is compared too. That is read
    before and after, since it may change.
    """
    name, versions = _identify_cluster_by_cql(connection)
    reason = ""
    for host in hosts[:_MAX_HOSTS_TRIED]:
        try:
            thrift_name, thrift_versions = _identify_cluster_by_thrift(connection.tls, host, port)
        except (OSError, UnicodeError) as error:
            reason = f"the controller got no answer from {host} ({brief(str(error))})"
            continue
        if thrift_name == name and any(
            version.encode() in thrift_versions for version in versions | _identify_cluster_by_cql(connection)[1]
        ):
            return []
        other = (
            f"the cluster {brief(thrift_name)}" if thrift_name != name else "a cluster of that name with another schema"
        )
        raise Refusal(
            "kvs-identity",
            f"The run reaches the Cassandra cluster {name} (CQL on {connection.where}), but the service uses {other}"
            f" (Thrift on port {port} of {host}).",
            "Set port in atlasdb_kvs_overrides to the CQL port (native_transport_port) of the service's cluster.",
        )
    found = (
        f"{NOT_CHECKED_PREFIX}whether Thrift on port {port} and CQL on port {connection.port} belong to the"
        f" same Cassandra cluster: {reason}."
    )
    found += " If these hosts run only one cluster, no action is needed."
    do = "If they run several clusters, set port in atlasdb_kvs_overrides to the service's CQL port."
    return [] if (connection.port, port) == (CQL_PORT, THRIFT_PORT) else [Finding("", found, do, UNCHECKED, ANY_RUN)]


def _identify_cluster_by_cql(connection: CassandraConnection) -> tuple[str, set[str]]:
    """Return the cluster's name and the schema versions of its nodes, read over CQL."""
    own, others = connection.look_at_one(
        ["SELECT cluster_name, schema_version FROM system.local", "SELECT schema_version FROM system.peers"]
    )
    return own[0]["cluster_name"], {str(row["schema_version"]) for row in own + others if row["schema_version"]}


def _identify_cluster_by_thrift(tls: ssl.SSLContext | None, host: str, port: int) -> tuple[str, bytes]:
    """Return the cluster's name, and a raw reply with its schema versions as text, read over Thrift without a login."""
    plain = socket.create_connection(get_current_route().get_connect_address(host, port), CONNECT_SECONDS)
    with plain, tls.wrap_socket(plain, server_hostname=host) if tls else plain as wire:
        name = _call_thrift_method(wire, b"describe_cluster_name")[4:-1].decode(errors="replace")
        return name, _call_thrift_method(wire, b"describe_schema_versions")


def _call_thrift_method(wire: socket.socket, method: bytes) -> bytes:
    """Call a Thrift method without arguments, in the framed binary protocol, and return its result. Raises OSError."""
    head = struct.pack(">I", len(method)) + method + struct.pack(">I", 1)
    message = struct.pack(">I", _CALL_HEADER) + head + b"\0"
    wire.sendall(struct.pack(">I", len(message)) + message)
    deadline = time.monotonic() + ANSWER_SECONDS
    (size,) = struct.unpack(">I", _receive_exactly(wire, 4, deadline))
    reply = _receive_exactly(wire, size, deadline) if size <= _MAX_REPLY_BYTES else b""
    expected = struct.pack(">I", _REPLY_HEADER) + head
    field = reply[len(expected) :]
    # A field begins with its type and its number. The result has the number 0, and an exception another.
    if not reply.startswith(expected) or field[1:3] != b"\0\0":
        raise ConnectionError(f"no answer to {method.decode()}")
    return field[3:]


def _receive_exactly(wire: socket.socket, count: int, deadline: float) -> bytes:
    received = b""
    while len(received) < count:
        wire.settimeout(max(deadline - time.monotonic(), 0.001))
        part = wire.recv(count - len(received))
        if not part:
            raise ConnectionError("the server closed the connection")
        received += part
    return received
