# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compares and merges the replication settings of keyspaces. ``nodes`` is the node count of each data centre."""

from __future__ import annotations

from typing import Dict

Replication = Dict[str, str]
"""A keyspace's replication settings, as CREATE KEYSPACE takes them."""

NETWORK_TOPOLOGY_STRATEGY = "org.apache.cassandra.locator.NetworkTopologyStrategy"
SIMPLE_STRATEGY = "SimpleStrategy"


def is_at_least_as_durable(replication: Replication, other: Replication, nodes: dict[str, int]) -> bool:
    """Return whether ``replication`` protects rows against loss at least as well as ``other``."""
    if replication == other:
        return True
    if len(nodes) > 1 and _is_simple_strategy(replication):
        return False
    copies = _count_replicas(replication, nodes)
    return all(copies[datacentre] >= number for datacentre, number in _count_replicas(other, nodes).items())


def merge_replications(replications: list[Replication], nodes: dict[str, int]) -> Replication:
    """Return a replication setting that is at least as durable as each of ``replications``, which must not be empty."""
    if all(replication == replications[0] for replication in replications):
        return replications[0]
    copies = [_count_replicas(replication, nodes) for replication in replications]
    most = {datacentre: max(counts[datacentre] for counts in copies) for datacentre in sorted(nodes)}
    return {
        "class": NETWORK_TOPOLOGY_STRATEGY,
        **{datacentre: str(number) for datacentre, number in most.items() if number},
    }


def list_foreign_datacentres(replication: Replication, other: Replication, nodes: dict[str, int]) -> list[str]:
    """Return the data centres that ``other`` does not use, if ``replication`` has no quorum without them."""
    if _is_simple_strategy(replication):
        return []
    factors = {name: _parse_replication_factor(factor) for name, factor in replication.items() if name != "class"}
    foreign = {name: count for name, count in factors.items() if count and not _count_replicas(other, nodes).get(name)}
    return sorted(foreign) if 2 * sum(foreign.values()) >= sum(factors.values()) else []


def _is_simple_strategy(replication: Replication) -> bool:
    return str(replication.get("class")).endswith(SIMPLE_STRATEGY)


def _count_replicas(replication: Replication, nodes: dict[str, int]) -> dict[str, int]:
    """Return the number of replicas per data centre; with SimpleStrategy, the most that each could hold."""
    simple_factor = replication.get("replication_factor") if _is_simple_strategy(replication) else None
    return {
        datacentre: min(number, _parse_replication_factor(simple_factor or replication.get(datacentre, 0)))
        for datacentre, number in nodes.items()
    }


def _parse_replication_factor(factor: object) -> int:
    """Return the number of full replicas in a replication ``factor``. Since 4.0, ``3/1`` has one transient replica."""
    total, _slash, transient = str(factor).partition("/")
    return int(total) - int(transient or 0)


def format_replication(replication: Replication) -> str:
    """Return ``replication`` as the CQL map that CREATE KEYSPACE takes."""
    return "{" + ", ".join(f"'{name}': '{value}'" for name, value in replication.items()) + "}"
