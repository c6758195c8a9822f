# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the nodes that run and cannot serve, because their store or their leader election gives them no timestamp.

Such a process need not fail. Behind a leader block every request hangs, and the log may be silent for three minutes.
Where a health check asks the service itself, its answer counts instead.
"""

from __future__ import annotations

from dataclasses import replace
from datetime import datetime

from ..node.failed_start.kinds import NOT_SERVING
from ..node.files.switching import PUT_BACK, REVERSED
from ..run import journal
from ..snapshot import NodeInfo
from .checks.closed_store import is_closed_to_timelock_starts, may_be_closed_on_request
from .facts import ServiceFacts
from .nodes import EMBEDDED_MODES, TIMELOCK, Node


def mark_nodes_that_cannot_serve(service: ServiceFacts) -> ServiceFacts:
    """Return the ``service`` with an ``obstacle`` on each node that would otherwise be taken to serve, and cannot."""
    assumed = [node for node in service.readable_nodes if node.serving.is_up and not node.has_health_check]
    obstacles = {node.name: obstacle for node in assumed if (obstacle := _find_obstacle(service, node))}
    if not obstacles:
        return service
    nodes = (_with_obstacle(node, obstacles[node.name]) if node.name in obstacles else node for node in service.nodes)
    return replace(service, nodes=tuple(nodes))


def _find_obstacle(service: ServiceFacts, node: Node) -> str | None:
    replaced = node.workload.get("replaced")
    if node.process.older_than_file or (replaced and (replaced["earlier"] or replaced["serving"])):
        return None  # nothing tells which file it has read
    if node.mode == TIMELOCK and is_closed_to_timelock_starts(service) and _was_stopped_for_closing(service, node):
        return "it has started with a file for TimeLock, but a run has closed the store"
    if node.mode not in EMBEDDED_MODES:
        return None
    if service.is_bound_invalidated and _began_after_invalidation(service, node):
        return "it has started with an embedded file, and the invalidated store gives it no timestamp"
    # A node that was not read, or that the inventory lacks, may be running.
    down = sum(other.replicas for other in service.nodes if other.process.seen and not other.running)
    voters = max(service.replica_count, node.config["shared"]["leader_count"] or 0) - down
    quorum = node.config.get("quorum") or 1
    if voters < quorum:
        return f"it has no leader: only {voters} of the {quorum} nodes that an election needs are running"
    return None


def _was_stopped_for_closing(service: ServiceFacts, node: Node) -> bool:
    """Return whether the run that closed the store had stopped the node, so that its process is younger than that."""
    how = node.switched.get("how")
    return how == REVERSED or (how == PUT_BACK and may_be_closed_on_request(service))


def _began_after_invalidation(service: ServiceFacts, node: Node) -> bool:
    """Return whether the node's process is known to be younger than the invalidation, so that it holds no block."""
    if node.was_switched_back:
        return True
    invalidations = [
        datetime.fromisoformat(effect["time"]).timestamp()
        for effect in service.record.document.get("journal") or ()
        if (effect["effect"], effect["came"]) == (journal.EFFECTS["timestamp_invalidate"], journal.CHANGED)
    ]
    taken = node.facts.get("taken")
    return bool(invalidations and taken and node.up_for is not None and taken["wall"] - node.up_for > invalidations[-1])


def _with_obstacle(node: Node, obstacle: str) -> Node:
    evidence = f"{node.name} does not serve: {obstacle}."
    probe: NodeInfo = {
        **node.probe,
        "obstacle": obstacle,
        "cause": {"kind": NOT_SERVING, "line": obstacle, "evidence": evidence},
    }
    if node.workload:
        probe["workload"] = {**node.workload, "ready": 0}
    return replace(node, facts={**node.facts, "probe": probe})
