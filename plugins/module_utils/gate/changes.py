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
from ..sources import EMBEDDED, UNKNOWN, Sources, as_entry
from . import second_service, starts
from .epochs import OWN, STAGED, Permit
from .missing_nodes import count_nodes
from .proof_rules import Proofs, expire_readings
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

    ``changes`` are the fields that the run wants to write. The gate adds the entry on the nodes. The caller hands out
    the permits only after the write has succeeded, so a node's source is on record before the node can start on it.
    """
    seen = seen._replace(nodes=expire_readings(seen, now))
    sources = update_sources(store, seen, guard, now)
    _require_whole_inventory(changes, sources, store, seen)
    allowed = _keep_fenced_service_on_record(changes, sources, store, seen)

    left_out: dict[str, str] = {}
    if start:
        sources = _admit_source(sources, store, seen, Proofs.of_run(seen, guard, now), start)
        wanted = _list_wanted_nodes(seen.nodes, start)
        if start.source == EMBEDDED:
            left_out = starts.find_outside_election(sources, store, seen.nodes, wanted)
        sources = _record_permits(sources, start.source, [name for name in wanted if name not in left_out])

    permits = {
        name: Permit(run_id=guard.run_id, epoch=guard.epoch, files=_find_files(seen.nodes[name], source))
        for name, source in sources.permitted.items()
        if name in seen.nodes
    }
    # The entry keeps its timeline. If the store has failed over during this run, the next one then distrusts it.
    timeline = store.entry.get("timeline", store.identity.get("timeline"))
    return Grant({**allowed, "sides": as_entry(sources, guard.epoch, timeline)}, permits, left_out)


def _require_whole_inventory(
    changes: Mapping[str, Any], sources: Sources, store: StoreReading, seen: Observations
) -> None:
    """Rule 3: refuse to record the beginning of a procedure if the leader block names nodes that the run lacks.

    A run holds no node before this write has succeeded. So the refusal costs no outage, and every unfinished run has
    passed the check, or had the operator's waiver.
    """
    begins_procedure = changes.get("unfinished") and "direction" in changes
    if not begins_procedure or seen.accept_unproven:
        return
    count = count_nodes(changes.get("service", "the service"), changes["direction"], sources, store, seen.nodes)
    if count.refusal:
        raise count.refusal


def _keep_fenced_service_on_record(
    changes: Mapping[str, Any], sources: Sources, store: StoreReading, seen: Observations
) -> dict[str, Any]:
    """Return the ``changes``, corrected so that a second timestamp service behind a fence is on record (rule 6).

    No run can see such a client, and it would go on from memory if the fence were lifted. The field ``fenced_service``
    is the only trace of it.
    """
    allowed = dict(changes)

    # Only the operator can say that the client has ended.
    clears_note = "fenced_service" in changes and not changes["fenced_service"]
    if clears_note and not seen.accept_unproven:
        del allowed["fenced_service"]

    # These two writes are the last chances to notice it: the fence hides its sessions, and the final bound its block.
    announces_fence = changes.get("fence")
    records_bound_behind_fence = store.is_fenced and "numbers" in changes
    if announces_fence or records_bound_behind_fence:
        evidence = second_service.find_second_service(sources, store, seen)
        if evidence:
            allowed["fenced_service"] = evidence.found
    return allowed


def _admit_source(sources: Sources, store: StoreReading, seen: Observations, proofs: Proofs, start: Start) -> Sources:
    """Refuse unless nodes may start on the source of ``start``. Return the record of the nodes that this rests on."""
    source = start.source
    is_change = start.may_change and not starts.is_in_use(sources, store, seen.nodes, source)

    # A stop that no probe has borne out is a danger only if the service leaves a source that would still serve.
    needs_proved_stops = is_change and starts.can_old_source_issue(sources, store, source)
    if not needs_proved_stops:
        sources = _believe_unproved_stops(sources, seen.nodes, proofs, source)

    if is_change and source != EMBEDDED:
        # A migration or a rename: with the first permit, the new namespace takes over.
        starts.require_switch(sources, store, seen, proofs, source)
        second_service.require_no_hidden_service(sources, store, proofs)
        if store.is_live:
            # The node will invalidate the store itself. All blocks so far are checked, and a further one is not.
            return sources._replace(bound=store.number)
        return sources

    if is_change and store.state == INVALIDATED:
        # A rollback hands out embedded files. The store refuses them until its bound is live again, and that write is
        # the change of the source (``require_reactivation``).
        starts.require_one_source(sources, source)
        return sources

    # The source stays, as in a restore, or when further nodes join those that serve.
    if refusal := check_start(sources, store, seen, source, proofs.now):
        raise refusal
    if source != EMBEDDED and proofs.timelock:
        # If the run has asked the namespace, its answer must not show that TimeLock has lost the counter.
        starts.require_above(proofs, store, source, store.highest_on_record)
    return sources


def _believe_unproved_stops(sources: Sources, nodes: Readings, proofs: Proofs, source: str) -> Sources:
    """Return the record in which nodes that a probe found stopped are on ``source``, though it never saw them run.

    The caller has made sure that no other source would serve them: the source stays, or the old one is an invalidated
    store. So if such a node comes up at all, it is on ``source``. It does not become HELD, which needs a real proof.
    """
    believed = []
    for name in proofs.nodes:
        if sources.nodes[name] not in (EMBEDDED, UNKNOWN):
            continue  # It is held already, or on a namespace, which cannot be invalidated and would still serve it.
        if nodes[name].was_told:
            continue  # The run has told it to start, so the proof of its stop is outdated.
        believed.append(name)
    return sources.with_nodes(believed, source)


def check_start(sources: Sources, store: StoreReading, seen: Observations, source: str, now: Stamp) -> Refusal | None:
    """Return why a run may not start nodes on ``source`` without a change of the source; None if it may."""
    if source == EMBEDDED and store.is_live:
        # Rule 6: an unknown client with a block of the bound would issue timestamps beside the nodes.
        if store.record.get("fence") and (behind_fence := second_service.check_fenced_service(store)):
            return behind_fence
        if in_the_open := second_service.check_second_service(sources, store, seen, now):
            return in_the_open

    # Rules 3 and 5: the source must be the one in use, and no node may be on another.
    return starts.check_source_in_use(sources, store, seen.nodes, source)


def _list_wanted_nodes(nodes: Readings, start: Start) -> list[str]:
    """Return the nodes that the ``start`` would bring up. Each must be on record before that, whether named or not."""
    # Workloads that share a file get it, and start, together.
    groups = {name: (node.voter or {}).get("shared_file") or name for name, node in nodes.items()}
    named_groups = {groups[name] for name in start.nodes if name in groups}

    wanted = []
    for name, node in nodes.items():
        if groups[name] not in named_groups:
            continue
        # A node with files for other sources only gets no permit. One that was not read is recorded on the source, to
        # be safe, although its permit names no unread file.
        was_not_read = node.source is None
        if was_not_read or _find_files(node, start.source):
            wanted.append(name)
    return wanted


def _record_permits(sources: Sources, source: str, names: Sequence[str]) -> Sources:
    """Return the record of the nodes in which the ``names`` are on ``source``, and have a permit for it."""
    permitted = {**sources.permitted, **dict.fromkeys(names, source)}
    updated = sources.with_nodes(names, source)._replace(permitted=permitted)
    if source == EMBEDDED:
        return updated  # An embedded file changes no source. Only the write that makes the bound live does.

    # The namespace is above all earlier sources, and may issue at any moment. No restore is possible from now on.
    return updated._replace(used=[source])


def _find_files(node: NodeReading, source: str) -> dict[str, str]:
    """Return the hashes of those files of the ``node`` that name the ``source``. Its permit allows no other file."""
    files = {}
    if node.source == source and node.sha256:
        files[OWN] = node.sha256
    if node.staged_source == source and node.staged_sha256:
        files[STAGED] = node.staged_sha256
    return files
