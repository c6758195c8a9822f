# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compares and merges the replication settings of keyspaces. ``nodes`` is the node count of each data centre."""

from __future__ import annotations

Replication = dict[str, str]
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


def list_nodes_in_use(replication: Replication, nodes: dict[str, int]) -> dict[str, int]:
    """Return the ``nodes`` of the data centres in which a keyspace has replicas."""
    return {name: nodes[name] for name, count in _count_replicas(replication, nodes).items() if count}


def list_other_datacentres(replication: Replication, nodes: dict[str, int]) -> list[str]:
    """Return the data centres that ``replication`` names, besides those of the ``nodes``."""
    named = [] if _is_simple_strategy(replication) else [name for name, one in _get_factors(replication).items() if one]
    return sorted(set(named) - set(nodes))


def count_spare_replicas(replication: Replication, nodes: dict[str, int]) -> int:
    """Return how many replicas on these ``nodes`` may fail without the others; below 0 if they are no quorum."""
    total = sum(_get_factors(replication).values())
    return min(sum(_count_replicas(replication, nodes).values()), total) - (total // 2 + 1)


def may_lack_writes(replication: Replication, nodes: dict[str, int]) -> bool:
    """Return whether a write may have had its quorum without any of these ``nodes``."""
    total = sum(_get_factors(replication).values())
    return 2 * sum(_count_replicas(replication, nodes).values()) < total


def narrow_replication(replication: Replication, other: Replication, nodes: dict[str, int]) -> Replication:
    """Return a setting for these ``nodes`` alone, which keeps every replica on them and is as durable as ``other``."""
    if _is_simple_strategy(replication):
        return {**replication, "replication_factor": str(sum(_count_replicas(replication, nodes).values()))}
    return merge_replications([replication, other], nodes)


def _get_factors(replication: Replication) -> dict[str, int]:
    return {name: _parse_replication_factor(factor) for name, factor in replication.items() if name != "class"}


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
    entries = (f"{_format_text(name)}: {_format_text(str(value))}" for name, value in replication.items())
    return "{" + ", ".join(entries) + "}"


def _format_text(text: str) -> str:
    """Return ``text`` as a CQL string. The name of a data centre may have any character."""
    return "'" + text.replace("'", "''") + "'"
