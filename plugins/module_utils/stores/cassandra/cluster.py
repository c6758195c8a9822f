# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Queries about a Cassandra cluster: its identity, its nodes and its schema."""

from __future__ import annotations

import contextlib
import json
from collections import Counter
from dataclasses import dataclass, replace
from typing import Any

from ...identity import Identity
from ...refusal import Refusal
from .connection import CassandraConnection, NotUnderstood

_WILDCARDS = ("0.0.0.0", "::")
_OF_A_MEMBER = "host_id, rpc_address, data_center, rack, schema_version"


@dataclass(frozen=True)
class Member:
    """A node of the cluster, as the node that answers knows it. Clients and peers reach it at its ``addresses``."""

    host_id: str
    addresses: tuple[str, ...]
    datacentre: str
    schema_version: str | None


def members(connection: CassandraConnection) -> list[Member]:
    """Every node of the cluster, those that are down included, by address.

    A node lists itself and its peers separately, so both queries must go to the same node. The rows are read as the
    driver reads them: an incomplete one is left over from a former node, and a wildcard is no address.
    """
    own, others = connection.look_at_one([
        f"SELECT {_OF_A_MEMBER}, broadcast_address AS peer FROM system.local",
        f"SELECT {_OF_A_MEMBER}, peer, tokens FROM system.peers",
    ])  # fmt: skip
    reached = {str(host.host_id): host.address for host in connection.hosts()}
    found: dict[str, Member] = {}
    for row in own + [row for row in others if all(row[key] for key in ("host_id", "data_center", "rack", "tokens"))]:
        host_id, version = str(row["host_id"]), row["schema_version"] and str(row["schema_version"])
        for_clients = reached.get(host_id) if row["rpc_address"] in _WILDCARDS else row["rpc_address"]
        # A node that has changed its address may have a row for each.
        known = found.get(host_id, Member(host_id, (), row["data_center"], version))
        addresses = dict.fromkeys(filter(None, (*known.addresses, for_clients, row["peer"])))
        found[host_id] = replace(known, addresses=tuple(addresses))
    return sorted(found.values(), key=lambda member: member.addresses)


def nodes_by_datacentre(connection: CassandraConnection) -> dict:
    """How many nodes the cluster has in each data centre, those that are down included."""
    return dict(Counter(member.datacentre for member in members(connection)))


def cluster(connection: CassandraConnection) -> Identity:
    """The name of the cluster and the ids of its nodes."""
    [row] = connection.look("SELECT cluster_name, partitioner FROM system.local")
    return {
        "cluster_name": row["cluster_name"],
        "partitioner": row["partitioner"],
        "host_ids": sorted(member.host_id for member in members(connection)),
    }


def look_in_turn(connection: CassandraConnection, statement: str, parameters: tuple = (), **options: Any) -> list:
    """The rows of a query for a table that only some nodes may have. The driver asks the nodes in turn.

    A node lacks a table that was just made. During an upgrade, the nodes also keep the schema in different tables.
    """
    for _host in connection.hosts()[1:]:
        with contextlib.suppress(NotUnderstood):
            return connection.look(statement, parameters, **options)
    return connection.look(statement, parameters, **options)


def table_id(connection: CassandraConnection, keyspace: str, table: str, host=None) -> str | None:
    """The id of a table, or None where there is none, as any node or this ``host`` knows it."""
    query = "SELECT {} FROM {} WHERE keyspace_name = %s AND {}_name = %s"
    try:
        rows = connection.look(query.format("id", "system_schema.tables", "table"), (keyspace, table), host=host)
    except NotUnderstood:  # before 3.0
        query = query.format("cf_id AS id", "system.schema_columnfamilies", "columnfamily")
        rows = look_in_turn(connection, query, (keyspace, table), host=host)
    return str(rows[0]["id"]) if rows else None


def has_table(connection: CassandraConnection, keyspace: str, table: str) -> bool:
    """Whether any node that answers knows a table. One that was away when it was made learns of it a minute later."""
    if table_id(connection, keyspace, table):
        return True
    versions = {member.schema_version for member in members(connection)} - {None}
    for host in connection.hosts() if len(versions) > 1 else ():
        with contextlib.suppress(Refusal):
            if host.is_up and table_id(connection, keyspace, table, host):
                return True
    return False


def default_ttl(connection: CassandraConnection, keyspace: str, table: str) -> int:
    """After how many seconds a write to a table expires; 0 for never, and where there is no such table."""
    query = "SELECT default_time_to_live FROM {} WHERE keyspace_name = %s AND {}_name = %s"
    try:
        rows = connection.look(query.format("system_schema.tables", "table"), (keyspace, table))
    except NotUnderstood:  # before 3.0
        rows = look_in_turn(connection, query.format("system.schema_columnfamilies", "columnfamily"), (keyspace, table))
    return rows[0]["default_time_to_live"] if rows else 0


def skips_commit_log(connection: CassandraConnection, keyspace: str) -> bool:
    query = "SELECT durable_writes FROM {} WHERE keyspace_name = %s"
    try:
        rows = connection.look(query.format("system_schema.keyspaces"), (keyspace,))
    except NotUnderstood:  # before 3.0
        rows = look_in_turn(connection, query.format("system.schema_keyspaces"), (keyspace,))
    return any(not row["durable_writes"] for row in rows)


def tables(connection: CassandraConnection, keyspace: str) -> list:
    """The names of the tables of ``keyspace``, sorted."""
    try:
        rows = connection.look("SELECT table_name FROM system_schema.tables WHERE keyspace_name = %s", (keyspace,))
    except NotUnderstood:  # before 3.0
        rows = look_in_turn(
            connection,
            "SELECT columnfamily_name AS table_name FROM system.schema_columnfamilies WHERE keyspace_name = %s",
            (keyspace,),
        )
    return sorted(row["table_name"] for row in rows)


def filled_table(connection: CassandraConnection, keyspace: str) -> str | None:
    """A table of ``keyspace`` that has rows, or None. A table that the login may not read counts as having rows."""
    for name in tables(connection, keyspace):
        if _has_rows(connection, f'"{keyspace}"."{name}"'):
            return f"{keyspace}.{name}"
    return None


def _has_rows(connection: CassandraConnection, table: str) -> bool:
    try:
        return bool(connection.look(f"SELECT * FROM {table} LIMIT 1", quorum=True))
    except Refusal as refusal:
        if refusal.code != "kvs-denied":
            raise
        return True


def replication(connection: CassandraConnection, keyspace: str) -> dict | None:
    """How a keyspace is replicated, as CREATE KEYSPACE takes it, or None where there is no such keyspace."""
    try:
        rows = connection.look("SELECT replication FROM system_schema.keyspaces WHERE keyspace_name = %s", (keyspace,))
        return dict(rows[0]["replication"]) if rows else None
    except NotUnderstood:  # before 3.0
        rows = look_in_turn(
            connection,
            "SELECT strategy_class, strategy_options FROM system.schema_keyspaces WHERE keyspace_name = %s",
            (keyspace,),
        )
        return {"class": rows[0]["strategy_class"], **json.loads(rows[0]["strategy_options"])} if rows else None


def keyspaces(connection: CassandraConnection) -> list:
    """The names of all keyspaces."""
    try:
        rows = connection.look("SELECT keyspace_name FROM system_schema.keyspaces")
    except NotUnderstood:  # before 3.0
        rows = look_in_turn(connection, "SELECT keyspace_name FROM system.schema_keyspaces")
    return [row["keyspace_name"] for row in rows]
