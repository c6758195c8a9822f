# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decides what a run records when it takes the lock: where each node may be, and whose the last block of the bound is.

The second answer is two numbers, from which second_service.py tells later whether an unknown client has taken a block:

- ``bound``: every block up to it was taken while the nodes served, and needs no check;
- ``own_bound``: every block up to it may be the nodes' own. A block above it is somebody else's. It is 0 if no live
  bound is on record, and then no block counts as somebody else's.
"""

from __future__ import annotations

from ..bound import BUFFER
from ..older_records import infer_bounds
from ..readings import Observations, Readings, StoreReading
from ..sources import Sources
from . import second_service
from .reconcile import list_confirmed, read_sources


def begin(store: StoreReading, seen: Observations, is_same_cluster: bool) -> Sources:
    """Return the record of the nodes with which a run takes the lock. No permit of an earlier run is in it.

    ``is_same_cluster`` says whether the inventory names the TimeLock cluster that is on record.

    That is rule 2's upper bound. Each node gets the source that the old record and its readings allow, or UNKNOWN. Only
    a confirmed node leaves the record. The record also says whether the last block needs a check (rule 6).
    """
    confirmed = list_confirmed(store, seen.nodes, seen.confirmed_down)
    trusted = _without_restored_record(store, seen)
    sources = read_sources(trusted, seen.nodes, confirmed, is_same_cluster)
    return _account_for_last_block(sources, trusted, seen.nodes)


def _without_restored_record(store: StoreReading, seen: Observations) -> StoreReading:
    """Return the ``store`` as it is, or for the repair of a restored backup with only the nodes of its record.

    If a node has obeyed a run that the record lacks, the record is from a backup. A repair keeps its list of nodes, so
    that none is forgotten. The entry loses its epoch, so its sources are not trusted. The repair needs no more, since
    it sets a number above all that was issued: the safety page lists that number among what the rules trust. Any other
    run keeps the whole record, and needs the sign of the restore to be settled (restores.py).
    """
    if seen.repairs and store.count_lost_runs(seen.nodes):
        return store._replace(record={"sides": {"nodes": store.entry.get("nodes", {})}})
    return store


def _account_for_last_block(sources: Sources, store: StoreReading, nodes: Readings) -> Sources:
    """Return the ``sources`` with the two bounds that say whether the store's last block needs a check (rule 6)."""
    if not store.is_live:
        # Nobody can take a block, so there is nothing to compare later. An ``own_bound`` of 0 says that.
        return sources._replace(bound=store.number, own_bound=0)

    if second_service.may_nodes_serve(sources, nodes):
        # Their own leader takes blocks, so nobody can tell whose the last one is, and every block so far counts as
        # theirs. A client that runs beside them is found by its sessions, once this run has stopped them (rule 4).
        return sources._replace(bound=store.number, own_bound=store.number)

    # From here on the nodes do not serve.
    is_first_run = not store.record.get("epoch")
    has_issued_a_block = store.number > BUFFER  # A block has BUFFER timestamps, and a new store's bound is lower.
    if is_first_run and has_issued_a_block:
        # Nothing shows that one of the nodes has taken the last block. That block is in doubt.
        return sources._replace(bound=store.number - BUFFER, own_bound=store.number)

    # What the last run has found still holds, also an unknown client. Otherwise a second try would excuse its block.
    last = _recall_last_run(sources, store)
    own_bound = store.number if _may_block_be_own(sources, last, store, nodes) else last.own_bound
    recalled = sources._replace(bound=last.bound, own_bound=own_bound, is_foreign=last.is_foreign)
    if second_service.is_noted_behind_fence(store):
        # The fence locks that client out, and the record has it as ``fenced_service``. That field allows no start until
        # the operator says that the client has ended. So the two bounds need not remember its block.
        return recalled.with_bound_explained(store.number)
    return recalled


def _recall_last_run(sources: Sources, store: StoreReading) -> Sources:
    """Return the record of the nodes as the last run has left it, for its two bounds.

    A run of an older release has left no such entry, or has left it at an earlier epoch. The bounds are then inferred
    from the numbers that it has recorded. Without any, nothing dates the last block, and it counts as explained: a
    known limit. Only the bounds are taken, so a failover, after which the nodes' sources are in doubt, does not matter.
    """
    is_entry_of_last_run = store.entry.get("epoch") == store.record.get("epoch")
    if is_entry_of_last_run and (recorded := Sources.on_record(store)):
        return recorded
    return infer_bounds(store, sources.nodes)


def _may_block_be_own(sources: Sources, last: Sources, store: StoreReading, nodes: Readings) -> bool:
    """Return whether the nodes themselves may have taken the store's last block, since the ``last`` run's record.

    ``sources`` is this run's record. A yes leaves the block in doubt, so a session of another client still blocks the
    start. A no makes it an unknown client's, so the check of the sessions must also have no gap.
    """
    # The steps say whether a run has finished, and may be wrong. So the record must also show the nodes as released.
    were_free = second_service.may_nodes_elect(last, nodes={})
    if were_free and not store.unfinished:
        return True  # Between two runs anybody may start the nodes.
    if not last.own_bound:
        return True  # No live bound is on record, so the last block may be from when the nodes served.
    if second_service.may_nodes_elect(sources, nodes):
        return True  # Enough nodes are not held to elect a leader, which takes a block.

    # The nodes are held now. But the last run may have died before it could record that. Its record, without today's
    # readings, then has enough unheld nodes for an election, which may have taken a block before they stopped. That is
    # believed unless _punch shows the block in use, or was not read.
    return were_free and not store.may_have_punch_above(last.own_bound)
