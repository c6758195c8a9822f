# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Rules 3 to 6: when nodes may start on a source, and what it takes to change the source."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from ..bound import INVALIDATED
from ..proofs import SESSIONS
from ..readings import NOT_READ, Observations, Readings, StoreReading
from ..refusal import Refusal, Unproved
from ..sources import EMBEDDED, HELD, UNKNOWN, Sources, format_timelock_source, get_namespace, list_namespaces
from .election import choose_one_election
from .numbers import covers
from .proof_rules import (
    ANY_TIMESTAMP,
    Proofs,
    check_sessions_current,
    list_early_stops,
    require_after_holds,
    require_offline,
    require_timelock,
    require_unconnected,
)

# What a refusal of ``check_source_in_use`` concerns. The recovery after a failure is chosen by that.
NO_BOUND = "no live bound"
LEFT_SOURCE = "left source"
OLDER_STORE = "older store"
ELSEWHERE = "node elsewhere"


def check_one_source(elsewhere: Mapping[str, str]) -> Refusal | None:
    """Rule 3: return a refusal if any node may be on another source than the one on which nodes are to start.

    ``elsewhere`` has those nodes, each with its source, which may be UNKNOWN. Two sources that serve at once know
    nothing of each other, so their timestamps overlap.
    """
    if not elsewhere:
        return None
    found = "; ".join(f"{name} may take timestamps from {_describe(source)}" for name, source in elsewhere.items())
    do = "Start no node by hand. The next run stops that node first, or tells you what to do."
    return Refusal("config-mixed-active", f"{found}.", do, ELSEWHERE)


def _describe(source: str) -> str:
    """Return what a message calls the ``source`` of a node."""
    if source == EMBEDDED:
        return "its embedded service"
    if source == UNKNOWN:
        return "an unknown source"
    return f"the namespace {get_namespace(source)}"


def require_one_source(sources: Sources, source: str) -> None:
    """Rule 3: refuse unless each node on record is held, on this ``source``, or retired.

    The record is an upper bound, so no known node is then on another source. Retired ones count as unknown clients.
    """
    if refusal := check_one_source(sources.find_elsewhere(source)):
        raise refusal


def is_in_use(sources: Sources, store: StoreReading, nodes: Readings, source: str) -> bool:
    """Return whether the service is on ``source`` already, so that a start there is no change of the source.

    A yes spares the proofs of rules 4 and 5. So it needs a sign that no other source can have issued more.
    """
    is_only_used_source = list(sources.used) == [source]
    if source == EMBEDDED:
        return store.is_live and is_only_used_source
    if is_only_used_source:
        return True  # No other source may have issued a higher timestamp, so a start there goes on from the last one.

    if store.is_live:
        return False  # No run has moved the service there, and the store could still serve embedded nodes.

    # No run has recorded the change, as after a migration by hand. But if a node runs on the namespace, by its file and
    # by the record, it has happened anyway. A further node there adds no source, and rule 3 still refuses any other.
    # The gate cannot tell whether that change was sound. It trusts the plan, which refuses files that name another
    # namespace than the record does, and a namespace that is below what the store shows.
    return any(
        node.is_running and not node.is_held and node.source == source and sources.nodes.get(name) == source
        for name, node in nodes.items()
    )


def check_source_in_use(sources: Sources, store: StoreReading, nodes: Readings, source: str) -> Refusal | None:
    """Rules 3 and 5: return why nodes may not start on ``source`` as things are; None if they may.

    Such a start needs no proof of a stop, because the source stays, and one source never goes back by itself.

    It refuses a store with a fault, a source that is not in use, and a node on another source. For embedded nodes it
    also refuses a bound that is not live, or that has fallen below a known timestamp.
    """
    if store.fault:
        return store.fault  # The bound is unreadable or contradictory, so nothing can be compared with it.

    if source == EMBEDDED:
        refusal = _check_store_in_use(sources, store, nodes)
    else:
        refusal = _check_namespace_in_use(sources, store, nodes, source)
    return refusal or check_one_source(sources.find_elsewhere(source))


def _check_store_in_use(sources: Sources, store: StoreReading, nodes: Readings) -> Refusal | None:
    """Rule 5: return a refusal unless the bound is live, and at or above every timestamp that may have been issued."""
    if not store.is_live:
        return Refusal("bound-moved", f"The store is {store.state}, so embedded nodes cannot use it.", None, NO_BOUND)

    if not is_in_use(sources, store, nodes, EMBEDDED):
        # A namespace may have issued timestamps above the bound. Embedded nodes would issue them again.
        found = "The store is active, but a node was given its file for TimeLock, and may have used it."
        do = "It is too late to abort. Finish the migration: you can roll it back afterwards."
        return Refusal("reverse-not-migrated", found, do, LEFT_SOURCE)

    highest = max(store.highest, sources.bound)
    if not covers(store.number, highest):
        # The bound has fallen, by a restored backup or a failover.
        found = f"The store's bound is {store.number}, but the timestamp {highest} may have been issued."
        return Refusal("bound-contradicted", found, None, OLDER_STORE)
    return None


def _check_namespace_in_use(sources: Sources, store: StoreReading, nodes: Readings, source: str) -> Refusal | None:
    """Rule 5: return a refusal unless the namespace ``source`` is in use. Any other may be below what was issued.

    It is in use if it is the only used source. It also is if the store is invalidated and a node runs on it, as after
    a migration by hand, which the plan has checked.
    """
    if is_in_use(sources, store, nodes, source):
        return None
    found = f"Nothing shows that the namespace {get_namespace(source)} is above every timestamp issued so far."
    return Refusal("proof-missing", found, "Start no node by hand, and resume the unfinished run.", LEFT_SOURCE)


def _list_namespaces_left(sources: Sources, source: str) -> list[str]:
    """Return the namespaces that the service leaves if it moves to ``source``.

    Rule 5 puts the new counter above each. And each would still serve an overlooked node, so rule 4 needs full proofs.
    """
    return [namespace for namespace in list_namespaces(sources.used) if namespace != source]


def can_old_source_issue(sources: Sources, store: StoreReading, source: str) -> bool:
    """Return whether a source that the service leaves for ``source`` would still serve a node that was overlooked.

    A live bound would, and so would any namespace, which cannot be invalidated. ``require_offline`` must then pass. An
    invalidated store gives no new block, and processes with an old one were ruled out before the invalidation.
    """
    return store.is_live or bool(_list_namespaces_left(sources, source))


def require_last_timestamps(sources: Sources, store: StoreReading, proofs: Proofs, source: str) -> int:
    """Rule 5: return a number that no timestamp of any other source than ``source`` exceeds; or refuse.

    A namespace cannot be invalidated. So its last timestamp counts only if it was taken after every hold, at the end
    of a period in which nobody else took one.
    """
    # A run may leave two namespaces, so their proofs are in the list of all proofs too.
    after_idle_period = [proof for proof in (*proofs.offline, proofs.timelock) if proof and proof.get("was_idle")]
    last_by_source = {format_timelock_source(proof["namespace"]): proof for proof in after_idle_period}

    highest = store.highest  # That is the highest of the bound, the store's other timestamps, and all on record.
    for namespace in _list_namespaces_left(sources, source):
        if namespace not in last_by_source:
            found = f"The run has not checked that the namespace {get_namespace(namespace)} is no longer in use."
            raise Unproved(found)

        # This checks the proof's age and its store. Its number may be any.
        last = require_timelock(proofs._replace(timelock=last_by_source[namespace]), store.identity, ANY_TIMESTAMP)
        require_after_holds(last, proofs)
        highest = max(highest, int(last["fresh_timestamp"]))
    return highest


def require_above(proofs: Proofs, store: StoreReading, source: str, number: int) -> None:
    """Rule 5: refuse unless the namespace ``source`` is proved to be above ``number``.

    Each namespace has a counter of its own, so a fresh timestamp of another one proves nothing.

    The proof must also be recent, and of this store. No waiver replaces it.
    """
    namespace = require_timelock(proofs, store.identity, number)["namespace"]
    if format_timelock_source(namespace) != source:
        found = f"The namespace {namespace} was fast-forwarded, but the nodes would use {get_namespace(source)}."
        raise Unproved(found)


def require_switch(sources: Sources, store: StoreReading, seen: Observations, proofs: Proofs, source: str) -> None:
    """Rules 3 to 5: refuse unless the namespace ``source`` may take the place of all sources that were used.

    It may if those have issued their last timestamp, and it begins above that.
    """
    if store.fault:
        raise store.fault  # The bound is unreadable or contradictory, so nothing can be proved to be above it.

    # Rule 3: no known node is on an old source.
    require_one_source(sources, source)

    # Rule 4: nobody else is, either. The latest look at the sessions shows no client, as far as it could see.
    _require_no_session(store, seen, proofs)
    if can_old_source_issue(sources, store, source):
        # And there are recent proofs that each node is held and gone, and that nobody was connected after the holds.
        require_offline(proofs, store)
    else:
        # The store is invalidated, and has given no block to anybody since. So a proof that nobody was connected after
        # the holds is enough, however old it is.
        require_unconnected(proofs._replace(max_age=float("inf")), store.identity)

    # Rule 5: the new counter is above the last timestamp of each old source.
    last_timestamp = require_last_timestamps(sources, store, proofs, source)
    require_above(proofs, store, source, last_timestamp)


def _require_no_session(store: StoreReading, seen: Observations, proofs: Proofs) -> None:
    """Rule 4: refuse if anybody is connected to the store, or may have taken its last block after the run looked."""
    if seen.sessions.clients:
        raise Refusal("kvs-session-open", f"Other clients still have sessions at the store: {seen.sessions.clients}.")
    if refusal := check_sessions_current(store, seen, proofs.now):
        raise refusal

    if proofs.find(SESSIONS):
        return  # That check covers other hosts too, and would have shown a node that somebody has started again.

    # The check had a gap, and gave no proof. Only the nodes' own stops cover them, so each must follow the last block.
    if early := list_early_stops(store, seen):
        found = f"The run has not checked that {', '.join(early)} stayed down until it read the bound {store.number}."
        raise Unproved(found)


def list_nodes_that_may_run(sources: Sources, nodes: Readings) -> list[str]:
    """Return the nodes on record that may have a process. A node that was not read is among them, unless it is HELD.

    Only rule 6 asks this, and no change of the source rests on it. These nodes count in the election, where one too few
    could hide a second leader. And if enough of them may run, and one serves, they explain a new block.
    """
    may_run = []
    for name, source in sources.nodes.items():
        if source == HELD:
            continue
        # The nodes were read before the lock. One that has got a permit since may have been started.
        is_still_down = nodes.get(name, NOT_READ).is_down and name not in sources.permitted
        if not is_still_down:
            may_run.append(name)
    return may_run


def _list_nodes_that_may_start(sources: Sources, nodes: Readings) -> list[str]:
    """Return the nodes that are down with an embedded file and no hold. A reboot may start each at any time."""
    return [
        name
        for name, node in nodes.items()
        if node.is_down and node.source == EMBEDDED and not node.is_held
        # The nodes were read before the lock, so the run may have held one since.
        and sources.nodes.get(name, HELD) != HELD and name not in sources.confirmed_down
    ]


def find_outside_election(
    sources: Sources, store: StoreReading, nodes: Readings, wanted: Sequence[str]
) -> dict[str, str]:
    """Rule 6: return which of the ``wanted`` nodes must not get an embedded file, each with the reason.

    Those that are not returned add no second leader, as far as the files show, beside the nodes that may run or start.
    """
    running = [*list_nodes_that_may_run(sources, nodes), *_list_nodes_that_may_start(sources, nodes)]
    if store.state != INVALIDATED:
        # Ignore retired nodes, which count as unknown clients. An invalidated store is the exception: it means a
        # rollback, whose live bound would let them serve again.
        running = [name for name in running if name not in sources.retired]

    # Nodes that have served come first, so that a newcomer is left out rather than one of them.
    readings = {name: nodes.get(name, NOT_READ) for name in (*wanted, *running)}
    names = sorted(readings, key=lambda name: not readings[name].was_running)
    left_out = choose_one_election([sources.get_voter(name, readings[name]) for name in names], running)
    return {name: reason for name, reason in left_out.items() if name in wanted}
