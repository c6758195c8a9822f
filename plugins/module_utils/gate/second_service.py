# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Rule 6: no node starts beside a second timestamp service, an unknown client that has taken a block of the bound.

A block above ``Sources.own_bound`` is *foreign*: the nodes were held when it was taken. One between ``Sources.bound``
and that is *in doubt*: mostly an election during the stop has taken it. Both need a current check of the sessions. For
a foreign block that check must have no gap, or the operator must confirm that the client is down.
"""

from __future__ import annotations

import re

from ..proofs import SERVICE_KIND, Stamp
from ..readings import NodeReading, Observations, Readings, StoreReading
from ..refusal import CODES, Refusal
from ..sources import EMBEDDED, UNKNOWN, Sources
from .proof_rules import Proofs, check_sessions_current
from .starts import list_nodes_that_may_run

SECOND_SERVICE_CODE, UNKNOWN_CLIENT = "second-timestamp-service", "unknown client"
"""The code of this rule's refusals, and what they concern."""

_FIND_IT = (
    "Start no node. Run ss -tn on each host of the store or its pooler, and stop any job, console or forgotten node"
    " that has the service's old file. Check that its process is gone, and then name {} in timelock_confirmed_down."
)


def may_nodes_serve(sources: Sources, nodes: Readings) -> bool:
    """Return whether the service's own nodes may be taking blocks of the bound. A minority elects no leader."""
    may_run = list_nodes_that_may_run(sources, nodes)
    is_one_up = any(name in sources.permitted or nodes.get(name, NodeReading()).serves for name in may_run)
    return is_one_up and 2 * len(may_run) >= len(nodes)


def may_nodes_elect(sources: Sources, nodes: Readings) -> bool:
    """Return whether enough embedded nodes are free to take a block, if somebody starts them."""
    held = {name for name, node in nodes.items() if node.is_held_and_down or (node.has_marker and node.is_down)}
    free = {name for name, own in sources.nodes.items() if own in (EMBEDDED, UNKNOWN)} - (held - {*sources.permitted})
    quorums = [one.block.quorum if one.block else 1 for one in sources.list_voters(sources.nodes)]
    votes = len(free) + sum(max(one.processes - 1, 0) for one in sources.list_voters(free))
    return votes >= (min(quorums, default=0) or len(sources.nodes) / 2)


def find_own_bound(before: Sources, after: Sources, store: StoreReading, seen: Observations, proofs: Proofs) -> int:
    """Return the highest bound that the nodes may have set, when their record goes from ``before`` to ``after``."""
    if has_foreign_block(before, store) and not may_nodes_elect(before, seen.nodes):
        return before.own_bound
    if not has_foreign_block(before, store) or may_nodes_elect(after, seen.nodes):
        return store.number
    # The nodes have just stopped. Their own clocks have dated their punches, so a later one is somebody else's.
    clocks = [(proofs.find("process", name) or {}).get("clock") or store.punched for name in after.nodes]
    later = [one.number for one in seen.bounds if proofs.follows_holds(one.taken)]
    return before.own_bound if store.punched > max(clocks) else min([store.number, *later])


def has_foreign_block(sources: Sources, store: StoreReading) -> bool:
    has_moved = store.has_moved_from(sources.own_bound or store.number) and not store.is_as_repaired
    return store.is_live and (sources.is_foreign or has_moved)


def has_unexplained_block(sources: Sources, store: StoreReading, nodes: Readings) -> bool:
    """Return whether a block is foreign or in doubt. Before the final bound, only a used one is in doubt."""
    if not (store.is_live and store.has_moved_from(sources.bound)) or may_nodes_serve(sources, nodes):
        return has_foreign_block(sources, store)
    is_after_final = sources.bound == store.get_recorded("bound")
    return has_foreign_block(sources, store) or is_after_final or store.may_have_punch_above(sources.bound)


def name_client(store: StoreReading) -> str:
    """Return the name of whoever has taken the last block. No confirmation can have it before that has happened."""
    return re.sub(r"[^\w.-]", "_", f"{store.record.get('service')}-client-{store.number}")


def is_noted_behind_fence(store: StoreReading) -> bool:
    """Return whether ``check_fenced_service`` answers for whoever has taken a block."""
    return store.is_fenced and bool(store.record.get("fenced_service"))


def _list_gaps(store: StoreReading, seen: Observations) -> list[str]:
    fence = ["The fence hides a client with the old login."] if store.is_fenced else []
    blind = ["No check has ever shown a node's session."] if store.record.get("sessions_seen") == [] else []
    return [*seen.sessions.gaps, *fence] or blind


def is_client_gone(store: StoreReading, seen: Observations, now: Stamp) -> bool:
    """Return whether no unknown client still has a block: by the sessions, and for their gaps the operator."""
    if seen.sessions.clients or check_sessions_current(store, seen, now):
        return False
    return not _list_gaps(store, seen) or seen.confirmed_client == name_client(store)


def find_second_service(sources: Sources, store: StoreReading, seen: Observations) -> Refusal | None:
    """Return a refusal if a block is unexplained and a client is connected, or is foreign and one may be."""
    if not has_unexplained_block(sources, store, seen.nodes):
        return None
    moved, name = f"nodes were stopped, but the bound has moved to {store.number}", name_client(store)
    gaps, may_run = _list_gaps(store, seen), ", ".join(list_nodes_that_may_run(sources, seen.nodes))
    if seen.sessions.clients:
        unless = f", unless it is {may_run}: the other" if may_run else ": the"
        found = f"A second timestamp service {'may be' if may_run or seen.sessions.gaps else 'is'} live{unless} {moved}"
        found = " ".join([f"{found}, and other clients have sessions at the store: {seen.sessions.clients}.", *gaps])
        do = f"{CODES[SECOND_SERVICE_CODE]} If you find none, stop {may_run}." if may_run else None
        return Refusal(SECOND_SERVICE_CODE, found, do, UNKNOWN_CLIENT)
    if not (gaps and has_foreign_block(sources, store)) or seen.confirmed_client == name:
        return None
    found = f"A second timestamp service may be live: the {moved}. {' '.join(gaps)}"
    return Refusal(SECOND_SERVICE_CODE, found, _FIND_IT.format(name), UNKNOWN_CLIENT)


def check_second_service(sources: Sources, store: StoreReading, seen: Observations, now: Stamp) -> Refusal | None:
    """Return a refusal as ``find_second_service`` does, and also if the sessions are too old to tell."""
    old = check_sessions_current(store, seen, now) if has_unexplained_block(sources, store, seen.nodes) else None
    return find_second_service(sources, store, seen) or (old and Refusal(old.code, old.found, old.do, UNKNOWN_CLIENT))


def require_no_hidden_service(sources: Sources, store: StoreReading, proofs: Proofs) -> None:
    """Refuse to leave a live bound of which an unknown client may have a block, unless a fence locks that client out.

    The nodes' own sockets do not cover the other members of their election.
    """
    if store.is_fenced or not store.is_live:
        return
    if has_foreign_block(sources, store):
        found = f"A client has moved the bound to {store.number} while the nodes were held, and may still run."
        raise Refusal(SECOND_SERVICE_CODE, found, None, UNKNOWN_CLIENT)
    if proofs.find(SERVICE_KIND) or proofs.accept_unproven:
        return
    voters = sources.list_voters(name for name in sources.nodes if name not in sources.retired)
    covered = sum(voter.processes for voter in voters) + len({*sources.confirmed_down} - {*sources.voters})
    for block in (voter.block for voter in voters):
        if block and 0 < block.quorum <= block.size - covered:
            raise Refusal("proof-missing", f"The leader block has {block.size} nodes, but only {covered} were checked.")


def check_fenced_service(store: StoreReading) -> Refusal | None:
    """Rules 4 and 6: return a refusal while a second service may live behind the fence, where no run can see it."""
    if not (seen := store.record.get("fenced_service")):
        return None
    login = (store.record.get("fence") or {}).get("old")
    found = f"Enabling the login {login} again could revive a second timestamp service. A run found: {seen}"
    do = "Stop that client, check that its process is gone, and say so in a sentence in timelock_accept_unproven."
    return Refusal("proof-missing", found, do, SECOND_SERVICE_CODE)
