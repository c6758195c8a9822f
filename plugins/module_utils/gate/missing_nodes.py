# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Rule 3: the record must know every node. Compares the inventory with the leader block, which lists them all.

A node that no run has seen is in no record. It is neither held nor stopped, and only its sessions give it away. A fence
ends even those, and the node then goes on from memory once a rollback lets its login in again.

This only counts, and compares no names. It catches an inventory that is too short.
"""

from __future__ import annotations

from typing import NamedTuple

from ..bound import ACTIVE, INVALIDATED
from ..readings import NodeReading, Readings, StoreReading
from ..refusal import Refusal
from ..sources import EMBEDDED, Sources
from ..voters import Voter


class Headcount(NamedTuple):
    """What the comparison has found. No field is set if nothing was to be compared."""

    refusal: Refusal | None = None
    """Why a node must be missing. The operator's waiver lifts it."""
    is_partial: bool = False
    """Whether a placeholder hides a list of leaders, so that only its quorum was compared."""
    leaders: int = 0
    """How many nodes the leader block has at least. A run records that as ``leaders_counted``."""


def count_nodes(service: str, direction: str, sources: Sources, store: StoreReading, nodes: Readings) -> Headcount:
    """Compare the number of the inventory's ``nodes`` with the leader block, before a run holds the first one.

    The result has a ``refusal`` if nodes are missing, which the caller drops for a waiver. With ``is_partial`` the plan
    says that it could not check all. A migration goes by the nodes' files, and a rollback by those that it brings back.
    """
    if not _is_before_first_hold(direction, store, nodes):
        return Headcount()

    # In a migration, a node that is on TimeLock already has no part in the election any more.
    members = [node for node in nodes.values() if direction == "reverse" or node.source == EMBEDDED]
    # ``leader_count`` is None without a leader block, and 0 if a placeholder hides the list.
    listed = max([0, *(node.leader_count or 0 for node in members)])
    quorums_of_hidden_lists = [node.quorum for node in members if node.leader_count == 0]
    # A list has at least as many nodes as its quorum.
    quorum = max([0, *quorums_of_hidden_lists])
    leaders = max(listed, quorum)

    if _has_unfinished_run_counted(store, leaders):
        return Headcount()

    in_inventory = sum(map(_count_processes, nodes.values()))
    # The operator answers for a node that is confirmed to be down, also if the inventory lacks it.
    accounted_for = in_inventory + len(set(sources.confirmed_down) - set(nodes))

    if listed > accounted_for:
        found = f"The leader block of {service} lists {listed} nodes, but the inventory has {in_inventory}."
        return Headcount(Refusal("inventory-node-missing", found), leaders=leaders)

    if quorum > accounted_for:
        found = f"The leader block of {service} has the quorumSize {quorum}."
        found += f" The inventory has only {in_inventory} of its nodes."
        return Headcount(Refusal("inventory-node-missing", found), leaders=leaders)

    return Headcount(is_partial=bool(quorums_of_hidden_lists), leaders=leaders)


def _is_before_first_hold(direction: str, store: StoreReading, nodes: Readings) -> bool:
    """Return whether a migration, a rehearsal or a rollback is about to stop a service that no run has stopped.

    Only then are the nodes counted, because a later refusal might keep a stopped service down.
    """
    if direction == "migrate" and store.state == ACTIVE:  # A rehearsal has that direction too.
        was_embedded = True
    elif direction == "reverse" and store.state == INVALIDATED:
        was_embedded = False
    else:
        return False  # The source has changed already. Or this is a rename, in which no node has a leader block.

    if not store.unfinished:
        return True

    # The unfinished run has died before its first hold only if every node shows that.
    for node in nodes.values():
        if node.has_marker or node.was_restarted:
            return False  # That run has held it.
        if not node.serves:
            return False  # That run may have stopped it.
        if (node.source == EMBEDDED) != was_embedded:
            return False  # It has been moved already.
    return True


def _has_unfinished_run_counted(store: StoreReading, leaders: int) -> bool:
    """Return whether an unfinished run has found that many ``leaders`` in the inventory, or had a waiver for them.

    Nodes that have left the inventory since are on record, and reconcile.py deals with them. So only a leader block
    that has grown can name a node for which nobody has answered.
    """
    # A release before 1.2.0 has counted too, but has not recorded the number.
    return bool(store.unfinished) and leaders <= store.record.get("leaders_counted", leaders)


def _count_processes(node: NodeReading) -> int:
    """Return for how many entries of a leader block the ``node`` stands: a host for one, a workload for its replicas.

    To count too many would hide a missing node. So these are only the replicas that it is set to have, which a run
    stops.
    """
    if node.voter is None:
        return 1  # Its file was not read. To count too few can only cause a refusal.
    return Voter.from_data(node.voter).processes  # ``voter`` is the node's part in the election.
