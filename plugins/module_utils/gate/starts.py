# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Rules 3 to 6: when nodes may start on a source, and what it takes to change the source."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from ..bound import INVALIDATED
from ..proofs import SERVICE_KIND, TAKE_AGAIN
from ..readings import NodeReading, Observations, Readings, StoreReading
from ..refusal import Refusal
from ..sources import EMBEDDED, HELD, UNKNOWN, Sources, format_timelock_source, list_namespaces
from .election import choose_one_election
from .proof_rules import (
    Proofs,
    check_sessions_current,
    list_early_stops,
    require_after_holds,
    require_offline,
    require_timelock,
    require_unconnected,
)

NO_BOUND, LEFT_SOURCE, OLDER_STORE, ELSEWHERE = "no live bound", "left source", "older store", "node elsewhere"
"""What a refusal of ``check_start`` concerns."""


def check_one_source(elsewhere: Mapping[str, str]) -> Refusal | None:
    """Rule 3: return a refusal if any node may be ``elsewhere``."""
    places = {EMBEDDED: "its embedded service", UNKNOWN: "an unknown source"}
    found = "; ".join(
        f"{name} may take timestamps from {places.get(source) or 'the namespace ' + source.partition(':')[2]}"
        for name, source in elsewhere.items()
    )
    do = "Start no node by hand. The next run stops that node first, or tells you what to do."
    return Refusal("config-mixed-active", f"{found}.", do, ELSEWHERE) if elsewhere else None


def require_one_source(sources: Sources, source: str) -> None:
    if refusal := check_one_source(sources.find_elsewhere(source)):
        raise refusal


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


def require_switch(sources: Sources, store: StoreReading, seen: Observations, proofs: Proofs, source: str) -> None:
    """Rules 3 to 5: refuse unless the namespace ``source`` may take the place of all that were used."""
    if store.fault:
        raise store.fault
    require_one_source(sources, source)
    if seen.sessions.clients:
        raise Refusal("kvs-session-open", f"Other clients still have sessions at the store: {seen.sessions.clients}.")
    if refusal := check_sessions_current(store, seen, proofs.now):
        raise refusal
    if not proofs.find(SERVICE_KIND) and (early := list_early_stops(store, seen)):
        found = f"The run has not checked that {', '.join(early)} stayed down until it read the bound {store.number}."
        raise Refusal("proof-missing", found, TAKE_AGAIN)
    if can_old_source_issue(sources, store, source):
        require_offline(proofs, store)
    else:
        # An invalidated store gives no block to whoever has connected since, so these proofs do not expire.
        require_unconnected(proofs._replace(max_age=float("inf")), store.identity)
    require_above(proofs, store, source, require_last_timestamps(sources, store, proofs, source))


def list_nodes_that_may_run(sources: Sources, nodes: Readings) -> list[str]:
    """Return the nodes that are neither held nor seen to be down, or that may have been started since."""
    down = [name for name, node in nodes.items() if node.is_down and name not in sources.permitted]
    return [name for name, source in sources.nodes.items() if source != HELD and name not in down]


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
