# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Makes each change of the record of the nodes, and checks it as a transition. A permit is given with such a change."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from typing import Any, NamedTuple

from ..bound import BUFFER, INVALIDATED
from ..older_records import infer_bounds
from ..proofs import Guard, Stamp
from ..readings import NodeReading, Observations, Readings, StoreReading
from ..refusal import Refusal
from ..sources import EMBEDDED, HELD, UNKNOWN, Sources, as_entry
from . import second_service, starts
from .epochs import OWN, STAGED, Permit
from .proof_rules import Proofs, expire_readings
from .reconcile import list_confirmed, read_sources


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


def begin(store: StoreReading, seen: Observations, is_same_cluster: bool) -> Sources:
    """Return the sources with which a run takes the lock. No permit of an earlier run is among them."""
    confirmed = list_confirmed(store, seen.nodes, seen.confirmed_down, seen.accept_unproven)
    if seen.repairs and store.count_lost_runs(seen.nodes):
        # A restored record says only which nodes there were. The repair goes above every source that they have used.
        store = store._replace(record={"sides": {"nodes": store.entry.get("nodes", {})}})
    sources = read_sources(store, seen.nodes, confirmed, is_same_cluster)
    if not store.is_live or second_service.may_nodes_serve(sources, seen.nodes):
        return sources._replace(bound=store.number, own_bound=store.number if store.is_live else 0)
    if not store.record.get("epoch") and store.number > BUFFER:  # Nothing shows that a node has taken the last block.
        return sources._replace(bound=store.number - BUFFER, own_bound=store.number)
    last = Sources.on_record(store) if store.entry.get("epoch") == store.record.get("epoch") else None
    last = last or infer_bounds(store, sources.nodes)
    # A run that died during the stop has not recorded the nodes' last block. An unused one is taken for that.
    is_own = second_service.may_nodes_elect(last, {}) and not store.may_have_punch_above(last.own_bound)
    is_own = is_own or not (last.own_bound and store.unfinished) or second_service.may_nodes_elect(sources, seen.nodes)
    own = store.number if is_own else last.own_bound
    sources = sources._replace(bound=last.bound, own_bound=own, is_foreign=last.is_foreign)
    return sources.with_bound_explained(store.number) if second_service.is_noted_behind_fence(store) else sources


def list_proved_stopped(proofs: Proofs) -> list[str]:
    """Return the nodes that are held and gone, by a probe that saw them run or else by the operator's word."""
    gone = {name: proofs.find("process", name) for name in proofs.nodes if proofs.find("hold", name)}
    return [name for name, proof in gone.items() if proof and (proof.get("seen_before") or proofs.accept_unproven)]


def decide_write(
    store: StoreReading, seen: Observations, changes: Mapping[str, Any], start: Start | None, guard: Guard, now: Stamp
) -> Grant:
    """Return the ``changes`` that a run may write into the record, with the permits for a ``start``; or refuse."""
    seen = seen._replace(nodes=expire_readings(seen, now))
    proofs, sources = Proofs.of_run(seen, guard, now), update_sources(store, seen, guard, now)
    # Behind a fence no run can see a second service. So it stays on record until the operator says that it has ended.
    allowed = {key: value for key, value in changes.items() if key != "fenced_service" or value or seen.accept_unproven}
    is_hidden = changes.get("fence") or (store.is_fenced and "numbers" in changes)
    if is_hidden and (second := second_service.find_second_service(sources, store, seen)):
        allowed["fenced_service"] = second.found
    sources, left_out = _permit(sources, store, seen, proofs, start) if start else (sources, {})
    permits = {
        name: Permit(run_id=guard.run_id, epoch=guard.epoch, files=_find_files(seen.nodes[name], source))
        for name, source in sources.permitted.items()
        if name in seen.nodes
    }
    timeline = store.entry.get("timeline", store.identity.get("timeline"))
    return Grant({**allowed, "sides": as_entry(sources, guard.epoch, timeline)}, permits, left_out)


def update_sources(store: StoreReading, seen: Observations, guard: Guard, now: Stamp) -> Sources:
    """Return the sources on record, with what the run of ``guard`` has proved since, or has lost sight of."""
    recorded, proofs = Sources.of_run(store, guard) or begin(store, seen, True), Proofs.of_run(seen, guard, now)
    sources = after_stop(recorded, store, seen.nodes, list_proved_stopped(proofs))
    for name, node in seen.nodes.items():
        # A start without a permit on record shows that the store has lost a write.
        if node.is_in_doubt or (node.was_told and name not in sources.permitted):
            sources = sources.with_nodes([name], UNKNOWN)
        elif node.has_failed_stop and sources.nodes.get(name) == HELD:
            sources = sources.with_nodes([name], node.source or UNKNOWN)
    if not store.is_live:
        return sources._replace(bound=store.highest + 1, own_bound=0, is_foreign=False)
    if second_service.is_client_gone(store, seen, now) or second_service.is_noted_behind_fence(store):
        return sources.with_bound_explained(store.number)
    sources = sources._replace(own_bound=second_service.find_own_bound(recorded, sources, store, seen, proofs))
    was_seen = seen.sessions.taken and proofs.follows_holds(seen.sessions.taken)
    is_found = was_seen and second_service.find_second_service(sources, store, seen)
    return sources._replace(is_foreign=bool(is_found) or second_service.has_foreign_block(sources, store))


def after_stop(sources: Sources, store: StoreReading, nodes: Readings, stopped: Collection[str]) -> Sources:
    """Return the ``sources`` once these nodes are proved ``stopped``. A permit of this epoch could still start one.

    If all are, and none has ever had a file for TimeLock, then no namespace was used.
    """
    unused = {name for name in nodes if nodes[name].is_held_and_down and not nodes[name].was_on_timelock}
    is_unused = {*sources.nodes, *sources.confirmed_down} - set(sources.retired) <= unused.intersection(stopped)
    if is_unused and store.state == INVALIDATED and store.highest == store.number and not sources.permitted:
        sources = sources._replace(used=[EMBEDDED])
    return sources._replace(nodes={**sources.nodes, **{name: sources.permitted.get(name, HELD) for name in stopped}})


def _permit(
    sources: Sources, store: StoreReading, seen: Observations, proofs: Proofs, start: Start
) -> tuple[Sources, dict[str, str]]:
    """Return the sources with the permits for a ``start``, and the nodes that are outside the election; or refuse."""
    source, nodes = start.source, seen.nodes
    is_change = start.may_change and not starts.is_in_use(sources, store, nodes, source)
    if not (is_change and starts.can_old_source_issue(sources, store, source)):
        # The source stays, or the store refuses embedded nodes. So a stop counts that no probe has borne out.
        unseen = [name for name in proofs.nodes if sources.nodes[name] in (EMBEDDED, UNKNOWN)]
        sources = sources.with_nodes((name for name in unseen if not nodes[name].was_told), source)
    if is_change and source != EMBEDDED:
        starts.require_switch(sources, store, seen, proofs, source)
        second_service.require_no_hidden_service(sources, store, proofs)
        sources = sources._replace(bound=store.number) if store.is_live else sources
    elif is_change and store.state == INVALIDATED:
        # The store refuses an embedded node until its bound is reactivated, and that is the change of the source.
        starts.require_one_source(sources, source)
    elif refusal := check_start(sources, store, seen, source, proofs.now):
        raise refusal
    elif source != EMBEDDED and proofs.timelock:
        starts.require_above(proofs, store, source, store._replace(witnesses=()).highest)
    # Workloads that share a file get it, and start, together.
    shared = {name: (node.voter or {}).get("shared_file") or name for name, node in nodes.items()}
    wanted = [name for name in nodes if shared[name] in map(shared.get, start.nodes)]
    wanted = [name for name in wanted if nodes[name].source is None or _find_files(nodes[name], source)]
    left_out = starts.find_outside_election(sources, store, nodes, wanted) if source == EMBEDDED else {}
    permitted = {**sources.permitted, **{name: source for name in wanted if name not in left_out}}
    sources = sources._replace(permitted=permitted, used=sources.used if source == EMBEDDED else [source])
    return sources.with_nodes(set(wanted) - set(left_out), source), left_out


def check_start(sources: Sources, store: StoreReading, seen: Observations, source: str, now: Stamp) -> Refusal | None:
    """Return why a run may not start nodes on ``source`` without a change of the source; None if it may."""
    refusal = starts.check_start(sources, store, seen.nodes, source)
    if source != EMBEDDED or not store.is_live:
        return refusal
    fenced = second_service.check_fenced_service(store) if store.record.get("fence") else None
    return fenced or second_service.check_second_service(sources, store, seen, now) or refusal


def _find_files(node: NodeReading, source: str) -> dict[str, str]:
    known = {OWN: (node.source, node.sha256), STAGED: (node.staged_source, node.staged_sha256)}
    return {kind: sha256 for kind, (named, sha256) in known.items() if named == source and sha256}


def require_transition(before: Mapping[str, Any], after: Mapping[str, Any]) -> None:
    """Refuse a write that turns one entry on the nodes into another, if that breaks what a later run relies on.

    Every write of the record comes by here, whoever has made the entry.
    """
    nodes, permitted = after.get("nodes", {}), after.get("permitted", {})
    if lost := set(before.get("nodes", ())) - set(nodes) - set(after.get("confirmed_down", ())):
        found = f"An earlier run has recorded {', '.join(sorted(lost))}, which the service's group now lacks."
        raise Refusal("inventory-changed", found)
    earlier = before.get("permitted", {}) if before.get("epoch") == after.get("epoch") else {}
    revoked = [name for name, source in earlier.items() if source != permitted.get(name)]
    if wrong := revoked or [name for name, source in permitted.items() if nodes.get(name) not in (source, UNKNOWN)]:
        found = f"The run stopped, because {', '.join(wrong)} may still start with another timestamp source."
        raise Refusal("proof-missing", found, "Nothing needs fixing: the printed command cancels that start.")
    for source in {permitted[name] for name in permitted if name not in earlier}:
        starts.require_one_source(Sources(nodes, (), {}, after.get("retired", ())), source)
