# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compares and combines the replications of keyspaces. ``nodes`` is how many nodes each data centre has."""

from __future__ import annotations

from typing import Dict

Replication = Dict[str, str]
"""As CREATE KEYSPACE takes it."""

BY_DATACENTRE = "org.apache.cassandra.locator.NetworkTopologyStrategy"
ANYWHERE = "SimpleStrategy"


def covers(replication: Replication, other: Replication, nodes: dict[str, int]) -> bool:
    """Whether ``replication`` protects rows against loss at least as well as ``other``."""
    if replication == other:
        return True
    if len(nodes) > 1 and _is_anywhere(replication):
        return False
    copies = _copies(replication, nodes)
    return all(copies[datacentre] >= number for datacentre, number in _copies(other, nodes).items())


def together(replications: list[Replication], nodes: dict[str, int]) -> Replication:
    """A replication that covers all of ``replications``, which must not be empty."""
    if all(one == replications[0] for one in replications):
        return replications[0]
    copies = [_copies(one, nodes) for one in replications]
    most = {datacentre: max(one[datacentre] for one in copies) for datacentre in sorted(nodes)}
    return {"class": BY_DATACENTRE, **{datacentre: str(number) for datacentre, number in most.items() if number}}


def _is_anywhere(replication: Replication) -> bool:
    return str(replication.get("class")).endswith(ANYWHERE)


def _copies(replication: Replication, nodes: dict[str, int]) -> dict[str, int]:
    """The number of replicas per data centre; with SimpleStrategy, the most that each could hold."""
    anywhere = replication.get("replication_factor") if _is_anywhere(replication) else None
    return {
        datacentre: min(number, _number(anywhere or replication.get(datacentre, 0)))
        for datacentre, number in nodes.items()
    }


def _number(factor: object) -> int:
    """The number of full replicas. Since 4.0, ``3/1`` means that one of three is transient."""
    whole, _slash, passing = str(factor).partition("/")
    return int(whole) - int(passing or 0)


def as_cql(replication: Replication) -> str:
    """``replication`` in the syntax of CREATE KEYSPACE."""
    return "{" + ", ".join(f"'{name}': '{value}'" for name, value in replication.items()) + "}"
