# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decides each write of the record by a run, and gives the permits to start that such a write records (rule 2)."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple

from ..bound import INVALIDATED
from ..proofs import Guard, Stamp
from ..readings import NodeReading, Observations, Readings, StoreReading
from ..refusal import Refusal
from ..sources import EMBEDDED, HELD, UNKNOWN, Sources, as_entry, list_namespaces
from . import restores, second_service, starts
from .epochs import OWN, STAGED, Permit
from .missing_nodes import count_nodes
from .proof_rules import Proofs, expire_readings, require_other_hosts_covered
from .recording import update_sources


class Start(NamedTuple):
    """The request to let ``nodes`` start on ``source``. Only one that ``may_change`` it can name a new source."""

    source: str
    nodes: Sequence[str]
    may_change: bool = False


class Grant(NamedTuple):
    """The ``changes`` to record, the ``permits`` that hold once they are, and why nodes are outside the election."""

    changes: dict[str, Any]
    permits: dict[str, Permit]
    left_out: dict[str, str]


def decide_write(
    store: StoreReading, seen: Observations, changes: Mapping[str, Any], start: Start | None, guard: Guard, now: Stamp
) -> Grant:
    """Return what the run of ``guard`` may write into the record, with the permits for a ``start``; or refuse.

    ``changes`` are the fields that the run wants to write. The gate adds the entry on the nodes, which the record
    calls ``sides``, and the bound that the store has. The caller hands out the permits only after the write has
    succeeded, so a node's source is on record before the node can start on it.
    """
    seen = seen._replace(nodes=expire_readings(seen, now))
    sources = update_sources(store, seen, guard, now)
    counted = _require_whole_inventory(changes, sources, store, seen)
    _require_no_pending_reactivation(changes, sources, store)
    allowed = _keep_fenced_service_on_record(changes, sources, store, seen)

    left_out: dict[str, str] = {}
    if start:
        # Rules 3 to 6 for the source, which may refuse the whole write. Then rule 6, which only leaves nodes out.
        sources = _admit_source(sources, store, seen, Proofs.of_run(seen, guard, now), start)
        wanted = _list_wanted_nodes(seen.nodes, start)
        if start.source == EMBEDDED:
            left_out = starts.find_outside_election(sources, store, seen.nodes, wanted)
        sources = _record_permits(sources, start.source, [name for name in wanted if name not in left_out])

    # A permit lasts as long as its epoch, so earlier ones are given again. Each names only files for its own source.
    permits = {
        name: Permit(run_id=guard.run_id, epoch=guard.epoch, files=_find_files(seen.nodes[name], source))
        for name, source in sources.permitted.items()
        if name in seen.nodes
    }
    # PostgreSQL's timeline grows with each failover. The entry keeps the one from the lock, so that after a failover
    # the next run sees the difference, and distrusts the entry.
    timeline = store.entry.get("timeline", store.identity.get("timeline"))
    of_store = restores.build_store_notes(store, changes, guard)
    entry = as_entry(sources, guard.epoch, timeline)
    return Grant({**allowed, **counted, **of_store, "sides": entry}, permits, left_out)


def _require_whole_inventory(
    changes: Mapping[str, Any], sources: Sources, store: StoreReading, seen: Observations
) -> dict[str, int]:
    """Rule 3: refuse to record the beginning of a procedure if the leader block names nodes that the run lacks.

    A run holds no node before this write has succeeded. So the refusal costs no outage, and every unfinished run has
    passed the check, or had the operator's waiver.

    Return the fields to add to the record. ``leaders_counted`` lets a resumed run tell whether the block has grown.
    """
    # Each run that is to stop the service, also a resumed one, first records its ``direction``. Later writes do not.
    begins_procedure = changes.get("unfinished") and "direction" in changes
    if not begins_procedure:
        return {}
    count = count_nodes(changes.get("service", "the service"), changes["direction"], sources, store, seen.nodes)
    if count.refusal and not seen.accept_unproven:
        raise count.refusal
    if store.unfinished and not count.leaders:
        return {}  # Nothing was compared, so the unfinished run's number stands.
    return {"leaders_counted": count.leaders}


def _require_no_pending_reactivation(changes: Mapping[str, Any], sources: Sources, store: StoreReading) -> None:
    """Rule 3: refuse to give up an unfinished rollback that may have sent its reactivation of the bound.

    Cassandra cannot tie that write to the lock, so it may still arrive. It would then make the bound live beside nodes
    on TimeLock. No rollback has sent it while a node on record is still on a namespace (``require_reactivation``).
    """
    gives_up_rollback = store.unfinished == "reverse" and changes.get("direction", "reverse") != "reverse"
    if gives_up_rollback and store.state == INVALIDATED and not list_namespaces(sources.nodes.values()):
        found = "The unfinished rollback has taken every node off TimeLock, and may be about to reactivate the bound."
        raise Refusal("reverse-unfinished", found)


def _keep_fenced_service_on_record(
    changes: Mapping[str, Any], sources: Sources, store: StoreReading, seen: Observations
) -> dict[str, Any]:
    """Return the ``changes``, corrected so that a second timestamp service behind a fence is on record (rule 6).

    No run can see such a client, and it would go on from memory if the fence were lifted. The field ``fenced_service``
    is the only trace of it.
    """
    allowed = dict(changes)

    # Only the operator can say that the client has ended. The refusal asks for that in timelock_accept_unproven.
    clears_note = "fenced_service" in changes and not changes["fenced_service"]
    if clears_note and not seen.accept_unproven:
        del allowed["fenced_service"]

    # Two writes are the last chances to notice it. After the first, the fence ends its sessions. After the second,
    # which has the final bound among its ``numbers``, the run goes on to the invalidation.
    announces_fence = changes.get("fence")
    records_bound_behind_fence = store.is_fenced and "numbers" in changes
    if announces_fence or records_bound_behind_fence:
        evidence = second_service.find_second_service(sources, store, seen)
        if evidence:
            allowed["fenced_service"] = evidence.found
    return allowed


def _admit_source(sources: Sources, store: StoreReading, seen: Observations, proofs: Proofs, start: Start) -> Sources:
    """Refuse unless nodes may start on the source of ``start``. Return the record of the nodes that this rests on.

    Only the step that moves a service asks with ``may_change``, so a restore can never change the source.

    There are three kinds of start. One on a new namespace needs rules 3 to 6. A rollback's embedded files need only
    rule 3. One on the source in use needs ``check_start``.
    """
    source = start.source
    is_change = start.may_change and not starts.is_in_use(sources, store, seen.nodes, source)

    # A stop that no probe has borne out is a danger only if the service leaves a source that would still serve.
    needs_proved_stops = is_change and starts.can_old_source_issue(sources, store, source)
    if not needs_proved_stops:
        sources = _believe_unproved_stops(sources, seen.nodes, proofs, source)

    if is_change and source != EMBEDDED:
        # A migration or a rename: with the first permit, the new namespace takes over.
        starts.require_switch(sources, store, seen, proofs, source)
        require_other_hosts_covered(proofs, store)
        second_service.require_no_hidden_service(sources, store, proofs)
        if store.is_live:
            # The node is to invalidate the store itself. Record every block so far as explained, so that a later one
            # shows a second timestamp service.
            return sources._replace(bound=store.number)
        return sources

    if is_change and store.state == INVALIDATED:
        # A rollback hands out embedded files. The store refuses them until its bound is live again, and that write is
        # the change of the source (``require_reactivation``).
        starts.require_one_source(sources, source)
        return sources

    # Any other start must be on the source in use, as in a restore, or when further nodes join those that serve.
    if refusal := check_start(sources, store, seen, source, proofs.now):
        raise refusal
    if source != EMBEDDED and proofs.timelock:
        # TimeLock is trusted to keep its counter, so no proof is needed. But one that is there must not show a loss.
        starts.require_above(proofs, store, source, store.highest_of_bound_and_record)
    return sources


def _believe_unproved_stops(sources: Sources, nodes: Readings, proofs: Proofs, source: str) -> Sources:
    """Return the record in which each node with a weak proof of its stop is on ``source``, so that rule 3 passes.

    ``proofs.nodes`` are those in which a probe has found no process. That proof is weak if the probe never saw the node
    run. A node with a full proof is HELD by now, so the loop meets only weak ones.

    This is the one place where the gate trusts such a probe, so that a node which was down all along does not keep the
    service down. The caller allows it only where no source that is left would serve the node: the source stays, or the
    old one is an invalidated store, and the sessions are checked too (rule 4). The node does not become HELD, so no
    later change of the source can rest on this.
    """
    believed = []
    for name in proofs.nodes:
        if sources.nodes[name] not in (EMBEDDED, UNKNOWN):
            continue  # It is HELD, or was last known on a namespace. A weak proof does not outweigh that entry.
        if nodes[name].was_told:
            continue  # The run has told it to start, so the proof of its stop is outdated.
        believed.append(name)
    return sources.with_nodes(believed, source)


def check_start(sources: Sources, store: StoreReading, seen: Observations, source: str, now: Stamp) -> Refusal | None:
    """Return why a run may not start nodes on ``source`` without a change of the source; None if it may.

    It refuses:

    - embedded nodes beside a second timestamp service, whether that is behind the fence or has an unexplained block.
      For such a block the sessions must be current and show nobody, and a foreign one also allows no gap unless the
      operator confirms that client to be down (rule 6);
    - any start if the store has a fault, or if the source is not the one in use (rule 5);
    - embedded nodes on a bound that is not live, or has fallen below a known timestamp (rule 5);
    - embedded nodes on a store that may be from a backup, until that is settled (rule 5);
    - any start while a node that is not retired may be on another source (rule 3).
    """
    if source == EMBEDDED and store.is_live:
        # Rule 6: an unknown client with a block of the bound would issue timestamps beside the nodes. One behind the
        # fence would come back with them, since a restore lifts the fence that the unfinished run has on record.
        if store.record.get("fence") and (behind_fence := second_service.check_fenced_service(store)):
            return behind_fence
        if in_the_open := second_service.check_second_service(sources, store, seen, now):
            return in_the_open

    # Rules 3 and 5: the source must be the one in use, which an invalidated store is not. No node may be on another.
    refusal = starts.check_source_in_use(sources, store, seen.nodes, source)
    if refusal or source != EMBEDDED:
        return refusal

    # Rule 5. The nodes were read before the lock, so one that is held by now settles no sign of a restore.
    held = {name for name, entry in sources.nodes.items() if entry == HELD}
    nodes = {name: node._replace(serves=node.serves and name not in held) for name, node in seen.nodes.items()}
    return restores.check_store_not_restored(store, seen._replace(nodes=nodes))


def _list_wanted_nodes(nodes: Readings, start: Start) -> list[str]:
    """Return the nodes that the ``start`` would bring up. Each must be on record before that, whether named or not.

    That is rule 2. A node that started with its group, and was not on record, could be missed at the next change.
    """
    # Workloads that share a file get it, and start, together.
    groups = {name: (node.voter or {}).get("shared_file") or name for name, node in nodes.items()}
    named_groups = {groups[name] for name in start.nodes if name in groups}

    wanted = []
    for name, node in nodes.items():
        if groups[name] not in named_groups:
            continue
        if _find_files(node, start.source):
            wanted.append(name)  # It has a file for this source. A node that has none gets no permit.
        elif node.source is None:
            # Its file was not read, and it may start with its group. So the record must allow for this source. Its
            # permit names no file, so no order of the run starts it.
            wanted.append(name)
    return wanted


def _record_permits(sources: Sources, source: str, names: Sequence[str]) -> Sources:
    """Return the record of the nodes in which the ``names`` are on ``source``, and have a permit for it.

    That is rule 2: this is written before any of them can start.
    """
    permitted = {**sources.permitted, **dict.fromkeys(names, source)}
    updated = sources.with_nodes(names, source)._replace(permitted=permitted)
    if source == EMBEDDED:
        return updated  # An embedded file changes no source. Only the write that makes the bound live does.

    # The caller has shown that this namespace is above all earlier sources, and from now on it may issue timestamps.
    # So it is the only used one, and no node can be restored to an earlier source any more.
    return updated._replace(used=[source])


def _find_files(node: NodeReading, source: str) -> dict[str, str]:
    """Return the hashes of those files of the ``node`` that name the ``source``. Its permit allows no other file.

    That is rule 2: with any other file, the node would be on a source that the record does not give it.
    """
    files = {}
    if node.source == source and node.sha256:
        files[OWN] = node.sha256
    if node.staged_source == source and node.staged_sha256:
        files[STAGED] = node.staged_sha256
    return files
