# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Rule 2: keeps the record of the nodes true while a run goes on, and checks every write of it as a transition."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from typing import Any

from ..bound import INVALIDATED
from ..proofs import Guard, Stamp
from ..readings import Observations, Readings, StoreReading
from ..refusal import Refusal, Unproved
from ..sources import EMBEDDED, HELD, UNKNOWN, Sources
from . import second_service, starts
from .locking import begin
from .proof_rules import Proofs, is_probe_trusted


def update_sources(store: StoreReading, seen: Observations, guard: Guard, now: Stamp) -> Sources:
    """Return the record of the nodes, with the stops that the run of ``guard`` has proved, and with its failures."""
    # If a failover has lost this run's entry, the run begins again from what it has read. That the inventory names the
    # TimeLock cluster on record is then one of the plan's checks that the gate trusts.
    recorded = Sources.of_run(store, guard) or begin(store, seen, is_same_cluster=True)
    proofs = Proofs.of_run(seen, guard, now)

    sources = after_stop(recorded, store, seen.nodes, list_proved_stopped(proofs, store))
    # This comes second, so that a later failure outweighs an earlier proof of a stop.
    sources = _after_failures(sources, seen.nodes)
    return _update_bounds(recorded, sources, store, seen, proofs)


def list_proved_stopped(proofs: Proofs, store: StoreReading) -> list[str]:
    """Return the nodes that are proved to have no process, and to be unable to start one.

    One call on the node gives both proofs, and it holds first. Their age does not matter for the record, since no run
    ends a hold without a permit. ``require_offline`` judges the age before the source changes.
    """
    stopped = []
    for name in proofs.nodes:
        gone = proofs.find("process", name)
        if not gone or not proofs.find("hold", name):
            continue
        # A probe that never saw the node run may look in the wrong place. Then only the operator's word counts.
        if is_probe_trusted(gone, proofs, store):
            stopped.append(name)
    return stopped


def after_stop(sources: Sources, store: StoreReading, nodes: Readings, stopped: Collection[str]) -> Sources:
    """Return the record of the nodes once those in ``stopped`` are proved to be held and gone.

    That is rule 2: each becomes HELD, unless it has a permit. If no node can ever have used TimeLock, the invalidated
    store is noted as the only used source.
    """
    # A delayed command may still use a permit of this epoch. So a node that has one stays on its permit's source.
    entries = {name: sources.permitted.get(name, HELD) for name in stopped}
    updated = sources._replace(nodes={**sources.nodes, **entries})

    if _is_timelock_proved_unused(sources, store, nodes, stopped):
        return updated._replace(used=[EMBEDDED])  # A rollback then needs no last timestamp of TimeLock.
    return updated


def _is_timelock_proved_unused(
    sources: Sources, store: StoreReading, nodes: Readings, stopped: Collection[str]
) -> bool:
    """Return whether the store is invalidated, and it is proved that no node has taken a timestamp from TimeLock.

    The invalidated bound is then still above every timestamp of the service.
    """
    if store.state != INVALIDATED:
        return False
    if store.highest != store.number:
        return False  # The store or its record knows a higher timestamp, which only TimeLock can have issued.
    if sources.permitted:
        return False  # A node may start at any moment.

    # Every node must show it, also one that the operator has confirmed to be down: it may have served before it died.
    # Only a retired one need not, since it left the inventory as an embedded node. A node shows it if it is proved
    # stopped, its file is embedded, and it has no note that a run ever gave it one for TimeLock.
    must_show = {*sources.nodes, *sources.confirmed_down} - set(sources.retired)
    never_moved = {name for name, node in nodes.items() if node.is_held_and_down and not node.was_on_timelock}
    return must_show <= never_moved.intersection(stopped)


def _after_failures(sources: Sources, nodes: Readings) -> Sources:
    """Return the record of the nodes, widened for each node that may not be where the record says.

    That is rule 2: a wrong HELD would let the source change beside a node that runs. An UNKNOWN node blocks permits.
    """
    for name, node in nodes.items():
        if node.is_in_doubt:
            # The change of its file, or its start, has failed in a way after which nobody knows what runs.
            sources = sources.with_nodes([name], UNKNOWN)
        elif node.was_told and name not in sources.permitted:
            # The run has told it to start, and the record has no permit for that. So the store has lost a write.
            sources = sources.with_nodes([name], UNKNOWN)
        elif node.has_failed_stop and sources.nodes.get(name) == HELD:
            # It was proved stopped, but this run's stop has failed, so it may run again. It has not been told to take a
            # new file, so that would be with the file from before its hold, which names ``node.source``.
            sources = sources.with_nodes([name], node.source or UNKNOWN)
    return sources


def _update_bounds(before: Sources, after: Sources, store: StoreReading, seen: Observations, proofs: Proofs) -> Sources:
    """Return the record ``after`` this write, with what it must remember of the store's last block (rule 6).

    ``before`` is the record as it stands in the store. Blocks up to its ``bound`` are explained, and those up to its
    ``own_bound`` may be the nodes' own. ``is_foreign`` says that an unknown client has one, and may still live.
    """
    if not store.is_live:
        # These fields only guard starts on a live bound, so they are cleared. Rule 4 has dealt with old blocks before
        # the invalidation. ``bound`` becomes the lowest number that a rollback can set, one above all that is known. If
        # a backup makes the store live below that, no node starts (rule 5).
        return after._replace(bound=store.highest + 1, own_bound=0, is_foreign=False)

    if second_service.is_client_gone(store, seen, proofs.now):
        return after.with_bound_explained(store.number)  # Whoever has taken a block can no longer use it.
    if second_service.is_noted_behind_fence(store):
        # The fence locks that client out, and the record has it as ``fenced_service``. That field allows no start until
        # the operator says that the client has ended. So the two bounds need not remember its block.
        return after.with_bound_explained(store.number)

    # A block that the nodes may have taken raises ``own_bound``. Any other stays above it, and so is foreign.
    updated = after._replace(own_bound=second_service.find_own_bound(before, after, store, seen, proofs))

    # The record remembers an unknown client, since a later run may be unable to see it. Sessions from before a hold
    # are no evidence of one, because they may be that node's own.
    taken = seen.sessions.taken
    are_sessions_of_others = taken and proofs.follows_holds(taken)
    was_client_seen = are_sessions_of_others and second_service.find_second_service(updated, store, seen)
    # This is also true if ``is_foreign`` is set already. So only the cases above ever clear an earlier finding.
    has_foreign_block = second_service.has_foreign_block(updated, store)
    return updated._replace(is_foreign=bool(was_client_seen) or has_foreign_block)


def require_transition(before: Mapping[str, Any], after: Mapping[str, Any]) -> None:
    """Refuse a write of the entry on the nodes that forgets a node, takes a permit back, or permits a second source.

    Every write of the record comes by here, also a user's own. It sees only the entry ``before`` and ``after``, so the
    proofs behind a HELD are judged earlier, by ``decide_write``.
    """
    nodes = after.get("nodes", {})
    permitted = after.get("permitted", {})

    # Rule 2: a node leaves the record only by a confirmation. Otherwise no later run would wait for its stop.
    forgotten = set(before.get("nodes", ())) - set(nodes) - set(after.get("confirmed_down", ()))
    if forgotten:
        found = f"An earlier run has recorded {', '.join(sorted(forgotten))}, which the service's group now lacks."
        raise Refusal("inventory-changed", found)

    # Rule 2: a permit lasts as long as its epoch, because a delayed command may still use it. So it stays on record,
    # and the node's entry must allow for its source.
    is_same_epoch = before.get("epoch") == after.get("epoch")
    still_valid = before.get("permitted", {}) if is_same_epoch else {}
    revoked = [name for name, source in still_valid.items() if permitted.get(name) != source]
    contradicted = [name for name, source in permitted.items() if nodes.get(name) not in (source, UNKNOWN)]
    if wrong := revoked or contradicted:
        found = f"The run stopped, because {', '.join(wrong)} may still start with another timestamp source."
        raise Unproved(found)

    # Rule 3: a new permit needs every node to be held, or on the permit's source.
    record = Sources(nodes, used=(), permitted={}, retired=after.get("retired", ()))
    for source in sorted({source for name, source in permitted.items() if name not in still_valid}):
        starts.require_one_source(record, source)
