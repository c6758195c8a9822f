# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Rules 3 to 6: when nodes may start on a source, and what it takes to change the source."""

from __future__ import annotations

from collections.abc import Sequence

from ..bound import INVALIDATED
from ..proofs import SERVICE_KIND, TAKE_AGAIN, UNCONNECTED
from ..readings import NodeReading, Readings, StoreReading
from ..refusal import Refusal
from .election import choose_one_election
from .proof_rules import Proofs, require_after_holds, require_offline, require_proof, require_timelock
from .sources import (
    EMBEDDED,
    HELD,
    Sources,
    check_one_source,
    format_timelock_source,
    list_namespaces,
    require_one_source,
)

NO_BOUND, LEFT_SOURCE, OLDER_STORE = "no live bound", "left source", "older store"
"""What a refusal of ``check_start`` concerns, besides sources.ELSEWHERE."""

SECOND_SERVICE_CODE = "second-timestamp-service"


def is_in_use(sources: Sources, store: StoreReading, nodes: Readings, source: str) -> bool:
    """Return whether a start on ``source`` is no change: it has issued the highest timestamp, or a node runs on it."""
    if source == EMBEDDED:
        return store.is_live and list(sources.used) == [EMBEDDED]
    running = [name for name, node in nodes.items() if node.is_running and not node.is_held and node.source == source]
    return list(sources.used) == [source] or (not store.is_live and source in map(sources.nodes.get, running))


def check_start(sources: Sources, store: StoreReading, nodes: Readings, source: str) -> Refusal | None:
    """Return why nodes may not start on ``source`` as things are; None if they may. A way back is such a start."""
    if store.fault:
        return store.fault
    if source == EMBEDDED and not store.is_live:
        return Refusal("bound-moved", f"The store is {store.state}, so embedded nodes cannot use it.", None, NO_BOUND)
    if not is_in_use(sources, store, nodes, source):
        if source == EMBEDDED:
            found = "The store is active, but a node was given its file for TimeLock, and may have used it."
            do = "It is too late to abort. Finish the migration: you can roll it back afterwards."
            return Refusal("reverse-not-migrated", found, do, LEFT_SOURCE)
        found = f"Nothing shows that the namespace {source.partition(':')[2]} is above every timestamp issued so far."
        return Refusal("proof-missing", found, "Start no node by hand, and resume the unfinished run.", LEFT_SOURCE)
    if source == EMBEDDED and store.number < (highest := max(store.highest, sources.bound)):
        found = f"The store's bound is {store.number}, but the timestamp {highest} may have been issued."
        return Refusal("bound-contradicted", found, None, OLDER_STORE)
    return check_one_source(sources.find_elsewhere(source))


def can_old_source_issue(sources: Sources, store: StoreReading, source: str) -> bool:
    """Return whether a source that the service leaves for this one would still serve a node that was overlooked."""
    return store.is_live or bool(set(list_namespaces(sources.used)) - {source})


def require_last_timestamps(sources: Sources, store: StoreReading, proofs: Proofs, source: str) -> int:
    """Rule 5: return a number that no timestamp of any other source than this one exceeds, or refuse.

    A namespace cannot be invalidated. So its last timestamp counts only if it was taken after every hold, at the end
    of a period in which nobody else took one.
    """
    given = [proof for proof in (*proofs.offline, proofs.timelock) if proof and proof.get("was_idle")]
    by_source, highest = {format_timelock_source(proof["namespace"]): proof for proof in given}, store.highest
    for left in set(list_namespaces(sources.used)) - {source}:
        if left not in by_source:
            found = f"The run has not checked that the namespace {left.partition(':')[2]} is no longer in use."
            raise Refusal("proof-missing", found, TAKE_AGAIN)
        last = require_timelock(proofs._replace(timelock=by_source[left]), store.identity, -1)
        require_after_holds(last, proofs)
        highest = max(highest, int(last["fresh_timestamp"]))
    return highest


def require_above(proofs: Proofs, store: StoreReading, source: str, number: int) -> None:
    """Rule 5: refuse unless the namespace ``source`` is proved to be above ``number``."""
    namespace = require_timelock(proofs, store.identity, number)["namespace"]
    if format_timelock_source(namespace) != source:
        found = f"The namespace {namespace} was fast-forwarded, but the nodes would use {source.partition(':')[2]}."
        raise Refusal("proof-missing", found, TAKE_AGAIN)


def require_switch(sources: Sources, store: StoreReading, proofs: Proofs, sessions: str | None, source: str) -> None:
    """Rules 3 to 5: refuse unless the namespace ``source`` may take the place of all that were used.

    ``sessions`` describes those that others have at the store, and is None if nobody has looked.
    """
    if store.fault:
        raise store.fault
    require_one_source(sources, source)
    if sessions is None:
        raise Refusal("proof-missing", "The run has not checked the store's sessions.", TAKE_AGAIN)
    if sessions:
        raise Refusal("kvs-session-open", f"Other clients still have sessions at the store: {sessions}.")
    if can_old_source_issue(sources, store, source):
        require_offline(proofs, store.identity)
    elif not proofs.find(UNCONNECTED):
        require_proof(proofs, SERVICE_KIND)
    require_above(proofs, store, source, require_last_timestamps(sources, store, proofs, source))


def list_nodes_that_may_run(sources: Sources, nodes: Readings) -> list[str]:
    """Return the nodes that are neither held nor seen to be down, or that may have been started since."""
    down = [name for name, node in nodes.items() if node.is_down and name not in sources.permitted]
    return [name for name, source in sources.nodes.items() if source != HELD and name not in down]


def may_nodes_serve(sources: Sources, nodes: Readings) -> bool:
    """Return whether the service's own nodes may be taking blocks of the bound. A minority elects no leader."""
    may_run = list_nodes_that_may_run(sources, nodes)
    is_one_up = any(name in sources.permitted or nodes.get(name, NodeReading()).serves for name in may_run)
    return is_one_up and 2 * len(may_run) >= len(nodes)


def has_stranger_taken_block(sources: Sources, store: StoreReading, nodes: Readings) -> bool:
    """Return whether the bound has moved while the service's own nodes could not move it.

    A node may have taken a block in an election during the stop. So until the final bound is on record, a block counts
    only if a client has written one of its timestamps into the store.
    """
    before = sources.bound
    if not store.is_live or store.number <= before or may_nodes_serve(sources, nodes):
        return False
    return before == store.get_recorded("bound") or any(witness > before for witness in store.witnesses)


def check_second_service(
    sources: Sources, store: StoreReading, nodes: Readings, sessions: str | None
) -> Refusal | None:
    """Rule 6: return a refusal if a client outside the election may be issuing timestamps from the store.

    ``sessions`` describes those that are not from the nodes which may run, and is None if nobody has looked.
    """
    if sessions == "" or not has_stranger_taken_block(sources, store, nodes):
        return None
    may_run = ", ".join(list_nodes_that_may_run(sources, nodes))
    state = f"may be live, unless it is {may_run}: the other" if may_run else "is live: the"
    seen = f", and other clients have sessions at the store: {sessions}" if sessions else ""
    found = f"A second timestamp service {state} nodes were stopped, but the bound has moved to {store.number}{seen}."
    return Refusal(SECOND_SERVICE_CODE, found)


def check_fenced_service(store: StoreReading) -> Refusal | None:
    """Rules 4 and 6: return a refusal while a second service may live behind the fence, where no run can see it."""
    if not (seen := store.record.get("fenced_service")):
        return None
    login = (store.record.get("fence") or {}).get("old")
    found = f"Enabling the login {login} again could revive a second timestamp service. A run found: {seen}"
    do = "Stop that client, check that its process is gone, and say so in a sentence in timelock_accept_unproven."
    return Refusal("proof-missing", found, do, SECOND_SERVICE_CODE)


def find_outside_election(
    sources: Sources, store: StoreReading, nodes: Readings, wanted: Sequence[str]
) -> dict[str, str]:
    """Rule 6: return which of the ``wanted`` nodes must not get an embedded file, each with the reason.

    Nodes that have served are preferred. A rollback counts the retired ones, which the bound lets serve again.
    """
    ignored = () if store.state == INVALIDATED else sources.retired
    running = [name for name in list_nodes_that_may_run(sources, nodes) if name not in ignored]
    readings = {name: nodes.get(name, NodeReading()) for name in (*wanted, *running)}
    voters = [sources.get_voter(*one) for one in sorted(readings.items(), key=lambda one: not one[1].was_running)]
    return {name: why for name, why in choose_one_election(voters, running).items() if name in wanted}
