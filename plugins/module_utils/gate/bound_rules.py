# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decides when the bound may be invalidated, the store opened, and the fence put up or lifted. See also live_bound.py.

A waiver replaces a proof that is missing. It counts for nothing against what the store and its record show.

A function that returns a Guard returns the lock under which its proofs were taken. The store makes the change only
while that lock is still held (rule 1).
"""

from __future__ import annotations

from ..bound import ACTIVE, StoreState, out_of_range
from ..proofs import LOCK, NAME_NODES, NODE_KINDS, ONE_RUN, SERVING, SESSIONS, Guard
from ..readings import StoreReading
from ..refusal import Refusal
from ..sources import EMBEDDED, Sources, format_timelock_source
from . import second_service, starts
from .epochs import Record
from .numbers import covers
from .proof_rules import (
    ANY_TIMESTAMP,
    Proofs,
    require_each,
    require_offline,
    require_other_hosts_covered,
    require_timelock,
    require_unconnected,
)
from .recording import after_stop, list_proved_stopped


def require_usable(state: StoreState) -> None:
    """Refuse a store whose bound is missing, ambiguous or out of range. No number can be proved to be above that."""
    if state.code:
        raise Refusal(state.code, str(state.reason))


def require_unchanged(state: StoreState, expected: StoreState) -> None:
    """Refuse a change that was decided for a store in the ``expected`` state, if somebody has written to it since."""
    if state != expected:
        raise Refusal("bound-moved", f"The store has changed since the run read it, and is {state.state} now.")


def require_openable(state: StoreState) -> None:
    """Refuse to open a store unless its bound is live. Opening only removes the mark that closes the store.

    So an opening cannot stand in for a rollback, which needs the proofs of rules 4 and 5 to make a bound live.
    """
    require_usable(state)
    if state.bound is None:
        raise Refusal("bound-moved", f"The store is {state.state}, so embedded nodes cannot use it.")


def require_restorable(state: StoreState, raise_only: bool = False, guarded: bool = False) -> None:
    """Refuse to write a live bound if the store has a fault, or is not in the state that the caller expects.

    With ``raise_only`` the caller has read a live bound, and wants it higher. With ``guarded`` it wants the store
    closed afterwards, as a rollback does. With neither it expects nothing. ``decide_live_bound`` judges the proofs.
    """
    if guarded and state.guarded:
        return  # Only a sound, live bound is ever read as closed. So the write only raises it.

    if not state.empty_table:
        require_usable(state)  # An empty table is no fault here: a service that began on TimeLock has one.

    if raise_only:
        if state.state == ACTIVE:
            return
        # Most likely a killed run's invalidation has arrived. A write that undoes it could also arrive late, after a
        # later run has moved the service to TimeLock.
        found = f"The store was active when the run read it, and is {state.state} now. The run does not reactivate it."
        raise Refusal("bound-moved", found, "Start nothing. The next run finishes the migration.")

    if guarded and state.state == ACTIVE:
        # A rollback closes the store with the write that makes it live. So somebody else has made this bound live.
        found = f"The store is already active, with the bound {state.bound}: embedded nodes may use it."
        raise Refusal("bound-moved", found)


def next_bound(state: StoreState, at_least: int, record: Record | None) -> int:
    """Rule 5: return the new live bound: ``at_least``, and above the store's number and every number on record.

    ``at_least`` covers _punch and TimeLock's last timestamp (``decide_live_bound``), and ``state.backup`` is the bound
    at which the store was invalidated. An old number is never written again, because a leftover process resumes as soon
    as it finds the one that it has in memory.
    """
    on_record = record.get_highest_timestamp() if record else 0
    highest_known = max(state.bound or 0, state.backup or 0, on_record)
    number = max(at_least, highest_known + 1)
    if problem := out_of_range(number):
        raise Refusal("bound-out-of-range", problem)
    return number


def require_proofs(store: StoreReading, proofs: Proofs, above: int | None) -> Guard | None:
    """Rules 4 and 5: refuse unless the nodes are proved offline, and TimeLock is proved to be ``above`` a number.

    ``above`` is None for a change that does not depend on TimeLock.

    Offline means held, gone and unconnected. The proofs must be recent, and all of one run. A waiver replaces a missing
    one.
    """
    guard = proofs.find_guard()

    # A waiver stands in only for a proof that is missing. One that is given is always checked.
    is_needed = above is not None and not proofs.accept_unproven
    if proofs.timelock or is_needed:
        require_timelock(proofs, store.identity, ANY_TIMESTAMP if above is None else above)

    require_offline(proofs, store)
    return guard


def require_handover_of_bound(store: StoreReading, proofs: Proofs) -> Guard | None:
    """Refuse to invalidate the store, or to open it for a client to do so, unless TimeLock may take over.

    From then on any node with a file for TimeLock serves. So the store must have issued its last timestamp, and
    TimeLock must be above that.

    Every caller needs proofs that its nodes are offline and that TimeLock is above the bound, or a waiver. A run is
    also refused:

    - without the proof of TimeLock, even with a waiver;
    - if a node on record that is not retired is neither held nor on that namespace;
    - if a foreign block is on record, unless the fence is up;
    - if the leader block has a quorum of nodes that no proof covers, unless the fence is up or a waiver is given.
    """
    # Rules 4 and 5, for every caller.
    guard = require_proofs(store, proofs, above=store.number)
    require_other_hosts_covered(proofs, store)

    # A run has written the record of the nodes in its own epoch.
    if of_run := Sources.of_run(store, guard):
        # A run needs the proof of TimeLock even with a waiver. It also tells which namespace takes over.
        namespace = require_timelock(proofs, store.identity, store.number)["namespace"]
        # Rules 3 and 6. The caller may have left a node out of its proofs, but the record has them all.
        sources = after_stop(of_run, store, nodes={}, stopped=list_proved_stopped(proofs, store))
        starts.require_one_source(sources, format_timelock_source(namespace))
        second_service.require_no_hidden_service(sources, store, proofs)
        return guard

    # A user's own task keeps no record of the nodes. But an unknown client that an earlier run has recorded still
    # counts, unless the fence is up, or the task has a proof of the sessions. ``require_proofs`` has judged that proof.
    # It may rest on the operator's waiver or confirmation, which the gate then trusts.
    of_earlier_run = Sources.on_record(store)
    if of_earlier_run and of_earlier_run.is_foreign and not proofs.find(SESSIONS):
        second_service.require_no_hidden_service(of_earlier_run, store, proofs)
    return guard


def require_all_on_timelock(store: StoreReading, proofs: Proofs) -> Guard | None:
    """Refuse to invalidate a restored store without a stop, unless the service is wholly on TimeLock already.

    A backup has brought the live bound back under nodes that are on TimeLock. The invalidation moves none of them.
    """
    # Rule 5: TimeLock is above the store's own number and all on record. The 1 leaves room for the caller, which gives
    # an empty or fallen store a number that is one higher. _punch is left out, since nodes that serve
    # keep writing later timestamps there.
    proof = require_timelock(proofs, store.identity, store.highest_of_bound_and_record + 1)
    guard = proofs.find_guard()

    # Rule 3.
    sources = Sources.of_run(store, guard)
    namespace = format_timelock_source(proof["namespace"])
    if not sources or set(sources.nodes.values()) != {namespace}:
        raise Refusal("config-mixed-active", "Not every node is on record as using TimeLock, and no other source.")

    # Any of these nodes would invalidate an open store at its next start, so doing it here adds no risk. A closed store
    # has kept them from that, and an unknown embedded client may be using it. So nobody may have a session (rule 4).
    if store.is_closed:
        require_unconnected(proofs, store.identity)
    return guard


def require_embedded_service(store: StoreReading, guard: Guard | None) -> None:
    """Refuse to open the store or to lift the fence, unless the service is wholly on its embedded timestamps.

    Both let in clients that were kept out. Neither starts a node: each start needs a permit, and with it the check for
    a second timestamp service.

    A run is refused unless the bound is live and has not fallen, the store is the only used source, and no node is on
    another. Any caller is refused while a second timestamp service is on record behind the fence.
    """
    # Rule 6: no second timestamp service waits behind the fence.
    if refusal := second_service.check_fenced_service(store):
        raise refusal

    # Rules 3 and 5. A user's own task keeps no record of the nodes, so these rules are the user's to keep.
    sources = Sources.of_run(store, guard)
    if sources and (refusal := starts.check_source_in_use(sources, store, nodes={}, source=EMBEDDED)):
        raise refusal


def require_serving(state: StoreState, at_least: int, proofs: Proofs) -> Guard | None:
    """Refuse to open a closed store after a rollback, unless each node is proved to serve on a bound of ``at_least``.

    A node that does not serve may be waiting with a file for TimeLock. It would migrate the open store beside the
    embedded nodes.
    """
    if not covers(state.bound or 0, at_least):
        raise Refusal("bound-moved", f"The store's bound is {state.bound}, below the required minimum {at_least}.")

    if proofs.find(LOCK):
        # A repair starts no node, so it sends only a proof that names its lock. ``open_closed_store`` then watches
        # _punch, and refuses unless every client is seen to write embedded timestamps there. A waiting one does not.
        return proofs.find_guard()

    if not proofs.nodes and not proofs.accept_unproven:
        # With no node named, the check below would pass.
        raise Refusal("proof-missing", "The option nodes is empty, so no node is known to serve.", NAME_NODES)
    require_each(proofs, SERVING)
    return proofs.find_guard()


def require_stopped_before_fence(proofs: Proofs, guard: Guard) -> None:
    """Refuse to put up the fence unless the run of ``guard`` has proved each node that it names held and gone.

    The fence would cut off a node that still runs, and would hide its session from every later check. A task may name
    no node, and then has no proofs and no lock in them. That is allowed, since a fence lets no timestamp go back.
    """
    if proofs.find_guard() not in (None, guard):
        raise Refusal("operator-lock-lost", "Another run made the checks that the nodes have stopped.", ONE_RUN)
    require_each(proofs, *NODE_KINDS)
