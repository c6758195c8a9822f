# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Queries about a Cassandra cluster: its identity, its nodes and its schema."""

from __future__ import annotations

import json
from collections import Counter
from dataclasses import dataclass

from ...identity import Identity
from ...refusal import Refusal
from .connection import CassandraConnection, NotUnderstood


@dataclass(frozen=True)
class Member:
    """A node of the cluster, as the node that answers knows it. ``address`` is where clients reach it."""

    host_id: str
    address: str


def members(connection: CassandraConnection) -> list:
    """Every node of the cluster (Member), those that are down included, by address.

    A node lists itself and its peers separately, so both queries must go to the same node.
    """
    own, others = connection.look_at_one(
        [f"SELECT host_id, rpc_address FROM system.{table}" for table in ("local", "peers")]
    )
    return sorted(
        (Member(str(row["host_id"]), str(row["rpc_address"])) for row in own + others if row["host_id"]),
        key=lambda member: member.address,
    )


def nodes_by_datacentre(connection: CassandraConnection) -> dict:
    """How many nodes the cluster has in each data centre, those that are down included."""
    own, others = connection.look_at_one([f"SELECT data_center FROM system.{table}" for table in ("local", "peers")])
    return dict(Counter(row["data_center"] for row in own + others if row["data_center"]))


def cluster(connection: CassandraConnection) -> Identity:
    """The name of the cluster and the ids of its nodes."""
    [row] = connection.look("SELECT cluster_name, partitioner FROM system.local")
    return {
        "cluster_name": row["cluster_name"],
        "partitioner": row["partitioner"],
        "host_ids": sorted(member.host_id for member in members(connection)),
    }


def table_id(connection: CassandraConnection, keyspace: str, table: str) -> str | None:
    """The id of a table, or None where there is none."""
    try:
        rows = connection.look(
            "SELECT id FROM system_schema.tables WHERE keyspace_name = %s AND table_name = %s", (keyspace, table)
        )
    except NotUnderstood:  # before 3.0
        rows = connection.look(
            "SELECT cf_id AS id FROM system.schema_columnfamilies WHERE keyspace_name = %s AND columnfamily_name = %s",
            (keyspace, table),
        )
    return str(rows[0]["id"]) if rows else None


def tables(connection: CassandraConnection, keyspace: str) -> list:
    """The names of the tables of ``keyspace``, sorted."""
    try:
        rows = connection.look("SELECT table_name FROM system_schema.tables WHERE keyspace_name = %s", (keyspace,))
    except NotUnderstood:  # before 3.0
        rows = connection.look(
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
        rows = connection.look(
            "SELECT strategy_class, strategy_options FROM system.schema_keyspaces WHERE keyspace_name = %s",
            (keyspace,),
        )
        return {"class": rows[0]["strategy_class"], **json.loads(rows[0]["strategy_options"])} if rows else None


def keyspaces(connection: CassandraConnection) -> list:
    """The names of all keyspaces."""
    try:
        rows = connection.look("SELECT keyspace_name FROM system_schema.keyspaces")
    except NotUnderstood:  # before 3.0
        rows = connection.look("SELECT keyspace_name FROM system.schema_keyspaces")
    return [row["keyspace_name"] for row in rows]
