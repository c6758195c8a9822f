# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Makes the checks of a keyspace that AtlasDB makes only at its start (CassandraVerifier), by the client's version."""

from __future__ import annotations

from collections.abc import Collection, Mapping

from ...findings import NOTE, REFUSAL, WOULD_NOT_START, Finding
from ..interface import KeyspaceDemand
from .cluster import members, replication
from .connection import CassandraConnection

_CHECKS_EACH_FACTOR_SINCE = (0, 105, 0)
"""Earlier versions compare the factor of only one data centre, which they choose by chance."""
_ALLOWS_UNUSED_DATACENTRE_SINCE = (0, 526, 0)
_CAN_IGNORE_FACTOR_SINCE = (0, 540, 0)
_ALLOWS_SMALLER_DATACENTRE_SINCE = (0, 1095, 0)
"""From here on, the second of two data centres may have fewer replicas, as it has while it is being filled."""


def check_keyspace_for_start(
    connection: CassandraConnection, keyspace: str, demands: Collection[KeyspaceDemand]
) -> list[Finding]:
    """Return findings if a client with these ``demands`` rejects the keyspace."""
    findings = []
    settings = replication(connection, keyspace) or {}
    datacentres = {node.datacentre for node in members(connection)}
    for demand in sorted(demands):
        finding = judge_replication(keyspace, settings, datacentres, demand)
        if finding and finding not in findings:
            findings.append(finding)
    return findings


def judge_replication(
    keyspace: str, settings: Mapping[str, object], datacentres: Collection[str], demand: KeyspaceDemand
) -> Finding | None:
    """Return why a client would not start on a keyspace with these ``settings``, in a cluster of ``datacentres``."""
    copies = {name: str(settings[name]) for name in sorted(datacentres) if name in settings}
    if not copies:
        # SimpleStrategy names no data centre.
        return None
    unused = sorted(set(datacentres) - set(copies))
    if unused and demand.version < _ALLOWS_UNUSED_DATACENTRE_SINCE:
        found = (
            f"The keyspace {keyspace} has no replicas in the data centre {', '.join(unused)}, and AtlasDB before"
            " 0.526.0 does not start then."
        )
        do = (
            f"Give the keyspace {demand.factor} replicas in each data centre (ALTER KEYSPACE, and then nodetool rebuild"
            " on the new nodes), or upgrade the service to AtlasDB 0.526.0 or later."
        )
        return Finding(WOULD_NOT_START, found, do, REFUSAL)
    return _judge_factors(keyspace, copies, demand)


def _judge_factors(keyspace: str, copies: Mapping[str, str], demand: KeyspaceDemand) -> Finding | None:
    factors = set(copies.values())
    if factors == {str(demand.factor)} or _is_filling_second_datacentre(copies, demand):
        return None
    listed = ", ".join(f"{number} in {name}" for name, number in copies.items())
    found = f"The configuration has replicationFactor {demand.factor}, but the keyspace {keyspace} has {listed}."
    if len(factors) == 1:
        do = "Correct replicationFactor in every node's configuration. AtlasDB does not start unless it matches."
        return Finding(WOULD_NOT_START, found, do, REFUSAL)
    do = f"Give the keyspace {demand.factor} replicas in each of these data centres, and repair it."
    if demand.version >= _CAN_IGNORE_FACTOR_SINCE:
        do += " If they are meant to differ, set ignoreDatacenterConfigurationChecks in every node's configuration."
    may_compare_the_right_one = demand.version < _CHECKS_EACH_FACTOR_SINCE and str(demand.factor) in factors
    return Finding(WOULD_NOT_START, found, do, NOTE if may_compare_the_right_one else REFUSAL)


def _is_filling_second_datacentre(copies: Mapping[str, str], demand: KeyspaceDemand) -> bool:
    if demand.version < _ALLOWS_SMALLER_DATACENTRE_SINCE or len(copies) != 2:
        return False
    numbers = [int(number) for number in copies.values() if number.isdecimal()]
    return len(numbers) == 2 and max(numbers) == demand.factor
