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

from ...findings import NOT_CHECKED, UNCHECKED, Finding
from ...printable import brief
from ...refusal import Refusal
from ...route import current_route
from ..interface import ANY_RUN
from .connection import ANSWER_SECONDS, CQL_PORT, THRIFT_PORT, CassandraConnection

CONNECT_SECONDS = 2
_MOST_HOSTS = 2
_MOST_BYTES = 1 << 20
_CALL, _REPLY = 0x80010001, 0x80010002


def check_same_cluster(connection: CassandraConnection, hosts: Sequence[str], port: int) -> list[Finding]:
    """A note if the Thrift ``port`` does not answer, unless both ports are the usual ones.

    Raises Refusal ``kvs-identity`` if it is of another cluster. Many clusters have one name, so the version of the
    schema is compared too. That is read before and after, since it may change.
    """
    name, versions = _by_cql(connection)
    why = ""
    for host in hosts[:_MOST_HOSTS]:
        try:
            theirs, their_versions = _by_thrift(connection.tls, host, port)
        except (OSError, UnicodeError) as error:
            why = f"{host} does not tell the controller ({brief(str(error))})"
            continue
        if theirs == name and any(one.encode() in their_versions for one in versions | _by_cql(connection)[1]):
            return []
        other = f"the cluster {brief(theirs)}" if theirs != name else "a cluster of that name with another schema"
        raise Refusal(
            "kvs-identity",
            f"CQL on {connection.where} is the cluster {name}. Thrift on port {port} of {host}, which the service"
            f" uses, is {other}.",
            "Give the CQL port of the service's cluster (its native_transport_port) as port in atlasdb_kvs_overrides.",
        )
    found = f"{NOT_CHECKED}whether Thrift on port {port} and CQL on port {connection.port} are one cluster: {why}."
    do = "If these hosts have several clusters, see that port in atlasdb_kvs_overrides is that of the service's."
    return [] if (connection.port, port) == (CQL_PORT, THRIFT_PORT) else [Finding("", found, do, UNCHECKED, ANY_RUN)]


def _by_cql(connection: CassandraConnection) -> tuple[str, set[str]]:
    """The cluster's name, and the versions of the schema that its nodes have."""
    own, others = connection.look_at_one(
        ["SELECT cluster_name, schema_version FROM system.local", "SELECT schema_version FROM system.peers"]
    )
    return own[0]["cluster_name"], {str(row["schema_version"]) for row in own + others if row["schema_version"]}


def _by_thrift(tls: ssl.SSLContext | None, host: str, port: int) -> tuple[str, bytes]:
    """The cluster's name, and a reply with the versions of its schema in it, as text. Neither call needs a login."""
    plain = socket.create_connection(current_route().end_of(host, port), CONNECT_SECONDS)
    with plain, tls.wrap_socket(plain, server_hostname=host) if tls else plain as wire:
        name = _call(wire, b"describe_cluster_name")[4:-1].decode(errors="replace")
        return name, _call(wire, b"describe_schema_versions")


def _call(wire: socket.socket, method: bytes) -> bytes:
    """The result of a method without arguments, in Thrift's framed binary protocol. Raises OSError."""
    head = struct.pack(">I", len(method)) + method + struct.pack(">I", 1)
    message = struct.pack(">I", _CALL) + head + b"\0"
    wire.sendall(struct.pack(">I", len(message)) + message)
    deadline = time.monotonic() + ANSWER_SECONDS
    (size,) = struct.unpack(">I", _read(wire, 4, deadline))
    reply = _read(wire, size, deadline) if size <= _MOST_BYTES else b""
    expected = struct.pack(">I", _REPLY) + head
    field = reply[len(expected) :]
    # A field begins with its type and its number. The result has the number 0, and an exception another.
    if not reply.startswith(expected) or field[1:3] != b"\0\0":
        raise ConnectionError(f"no answer to {method.decode()}")
    return field[3:]


def _read(wire: socket.socket, count: int, deadline: float) -> bytes:
    found = b""
    while len(found) < count:
        wire.settimeout(max(deadline - time.monotonic(), 0.001))
        part = wire.recv(count - len(found))
        if not part:
            raise ConnectionError("it has closed the connection")
        found += part
    return found
