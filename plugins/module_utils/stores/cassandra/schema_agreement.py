# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks that a cluster's nodes agree on the schema. A starting AtlasDB waits for that, and a new table needs it."""

from __future__ import annotations

import socket
import time
from collections.abc import Callable, Mapping, Sequence
from contextlib import closing, suppress
from typing import Any

from ...findings import NOTE, Finding
from ...refusal import Refusal
from ...route import get_current_route
from ..interface import ANY_RUN, REJECTED, SPLIT_SCHEMA
from .cluster import Member, members
from .connection import CassandraConnection

_SPREAD_SECONDS = 5
"""How long a change of the schema may take to reach every node."""
_KNOCK_SECONDS = 1


def check_schema_agreement(connection: CassandraConnection, kvs: Mapping[str, Any]) -> list[Finding]:
    """Return a finding if nodes have different schema versions. It concerns SPLIT_SCHEMA if living nodes keep them.

    One node's list of its peers gives the suspicion. It includes dead nodes, so the nodes are then asked themselves.
    """
    nodes = [node for node in members(connection) if node.schema_version]
    listed = _read_versions(nodes, lambda node: node.schema_version)
    if len(listed) <= 1:
        return []

    def read_living() -> dict[str, str]:
        return _read_versions(nodes, lambda node: _ask_for_version(node, connection, kvs))

    if len(living := read_living()) > 1:
        time.sleep(_SPREAD_SECONDS)
        if read_living() == living:
            found = f"Cassandra's living nodes disagree on the schema: {_describe(living)}."
            do = (
                "Finish any upgrade of Cassandra, or else restart the nodes that differ, until nodetool describecluster"
                " shows one schema version."
            )
            return [Finding(REJECTED, found, do, NOTE, SPLIT_SCHEMA)]
    found = f"Cassandra's nodes may disagree on the schema, and a starting AtlasDB would wait: {_describe(listed)}."
    do = "Before a run, check with nodetool describecluster that all reachable nodes have one schema version."
    return [Finding("", found, do, NOTE, ANY_RUN)]


def _read_versions(nodes: Sequence[Member], read: Callable[[Member], str | None]) -> dict[str, str]:
    """Return each version that ``read`` gives, with one node's address. A version once seen is not asked for again."""
    found: dict[str, str] = {}
    for node in nodes:
        if node.schema_version not in found and (version := read(node)):
            found.setdefault(version, node.addresses[0])
    return found


def _ask_for_version(node: Member, connection: CassandraConnection, kvs: Mapping[str, Any]) -> str | None:
    """Return the schema version that a node tells of itself, or None if it does not answer.

    The ``connection`` lacks the nodes of other data centres, and during an upgrade those with another version of the
    protocol. Such a node gets a connection of its own.
    """
    with suppress(Refusal, OSError):
        if version := _select_version(connection, node):
            return version
        # The driver would wait much longer for a dead host, and the service may be down meanwhile.
        address = get_current_route().get_connect_address(node.addresses[0], connection.port)
        socket.create_connection(address, _KNOCK_SECONDS).close()
        with closing(CassandraConnection({**kvs, "hosts": [node.addresses[0]]})) as own:
            return _select_version(own, node)
    return None


def _select_version(connection: CassandraConnection, node: Member) -> str | None:
    for host in connection.hosts():
        if str(host.host_id) == node.host_id:
            with suppress(Refusal):
                return str(connection.look("SELECT schema_version FROM system.local", host=host)[0]["schema_version"])
    return None


def _describe(addresses_by_version: Mapping[str, str]) -> str:
    return ", ".join(f"{address} has the version {version}" for version, address in addresses_by_version.items())
