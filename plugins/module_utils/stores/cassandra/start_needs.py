# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Makes the checks of a keyspace that AtlasDB makes only at its start (CassandraVerifier, 0.905.0)."""

from __future__ import annotations

from collections.abc import Collection

from ...findings import NOTE, REFUSAL, WOULD_NOT_START, Finding
from .cluster import members, replication
from .connection import CassandraConnection


def check_keyspace_for_start(connection: CassandraConnection, keyspace: str, factors: Collection[int]) -> list[Finding]:
    """Return findings if the nodes disagree on the schema, or the keyspace has other replication ``factors``."""
    nodes = members(connection)
    findings, settings = [], replication(connection, keyspace) or {}
    # The tables do not say which nodes are down, and AtlasDB does not count those.
    versions = {node.schema_version: node.addresses[0] for node in nodes if node.schema_version}
    if len(versions) > 1:
        found = f"The Cassandra nodes {' and '.join(versions.values())} have different schema versions"
        found += ", and a starting AtlasDB waits until they agree."
        do = "Before a run, check with nodetool describecluster that all reachable nodes have one schema version."
        findings.append(Finding(WOULD_NOT_START, found, do, NOTE))
    copies = {name: str(settings[name]) for node in nodes if (name := node.datacentre) in settings}
    for factor in sorted(factor for factor in factors if {*copies.values()} - {str(factor)}):
        listed = ", ".join(f"{number} in {name}" for name, number in sorted(copies.items()))
        found = f"The configuration has replicationFactor {factor}, but the keyspace {keyspace} has {listed}."
        # Later versions accept a second data centre that is being filled.
        kind = NOTE if str(factor) in copies.values() else REFUSAL
        do = "Correct replicationFactor in every node's configuration. AtlasDB may not start unless it matches."
        findings.append(Finding(WOULD_NOT_START, found, do, kind))
    return findings
