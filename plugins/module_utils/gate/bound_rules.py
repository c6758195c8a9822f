# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decides when the bound may be invalidated, reactivated or opened, and when the fence may be lifted.

A waiver replaces a proof that is missing. It counts for nothing against what the store and its record show.

A function that returns a Guard returns the lock under which its proofs were taken. The store makes the change only
while that lock is still held (rule 1).
"""

from __future__ import annotations

from ..bound import ACTIVE, INVALIDATED, StoreState, out_of_range
from ..proofs import SERVICE_KIND, Guard
from ..readings import StoreReading
from ..refusal import Refusal
from ..sources import EMBEDDED, Sources, format_timelock_source, list_namespaces
from . import second_service, starts
from .epochs import Record
from .numbers import covers, is_below_final_bound
from .proof_rules import ANY_TIMESTAMP, Proofs, require_offline, require_timelock, require_unconnected
from .recording import after_stop, list_proved_stopped


def require_usable(state: StoreState) -> None:
    """Refuse a store whose bound is missing, ambiguous or out of range. No number can be proved to be above that."""
    if state.code:
        raise Refusal(state.code, str(state.reason))


def require_openable(state: StoreState) -> None:
    """Refuse to open a store unless its bound is live. Opening only removes the mark that closes the store."""
    require_usable(state)
    if state.bound is None:
        raise Refusal("bound-moved", f"The store is {state.state}, so embedded nodes cannot use it.")


def require_restorable(state: StoreState, raise_only: bool = False, guarded: bool = False) -> None:
    """Refuse to write a live bound unless the store is in the state that the caller's proofs are for.

    With ``raise_only`` the caller has read a live bound, and wants it higher. With ``guarded`` it wants the store
    closed afterwards, as a rollback does.
    """
    if guarded and state.guarded:
        return  # The store is live and closed already, so the write only raises the bound.

    if not state.empty_table:
        require_usable(state)  # An empty table is no fault here: a service that began on TimeLock has one.

    if raise_only:
        if state.state == ACTIVE:
            return
        # An invalidation that was in flight has been applied. A write that undoes it could also arrive late, after a
        # later run has moved the service to TimeLock.
        found = f"The store was active when the run read it, and is {state.state} now. The run does not reactivate it."
        raise Refusal("bound-moved", found, "Start nothing. The next run finishes the migration.")

    if guarded and state.state == ACTIVE:
        # A rollback closes the store with the write that makes it live. So somebody else has made this bound live.
        found = f"The store is already active, with the bound {state.bound}: embedded nodes may use it."
        raise Refusal("bound-moved", found)


def next_bound(state: StoreState, at_least: int, record: Record | None) -> int:
    """Rule 5: return the new live bound: ``at_least``, and above the store's number and every number on record.

    An old number is never written again, because a leftover process resumes as soon as it finds the one that it has in
    memory.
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
    """
    guard = require_proofs(store, proofs, above=store.number)

    if of_run := Sources.of_run(store, guard):
        # The caller may have left a node out of its proofs. The record has them all (rule 3).
        namespace = require_timelock(proofs, store.identity, store.number)["namespace"]
        sources = after_stop(of_run, store, {}, list_proved_stopped(proofs, store))
        starts.require_one_source(sources, format_timelock_source(namespace))
        second_service.require_no_hidden_service(sources, store, proofs)
        return guard

    # A user's own task keeps no record of the nodes. But an unknown client that an earlier run has recorded still
    # counts, unless a check of the sessions shows that it is gone.
    of_earlier_run = Sources.on_record(store)
    if of_earlier_run and of_earlier_run.is_foreign and not proofs.find(SERVICE_KIND):
        second_service.require_no_hidden_service(of_earlier_run, store, proofs)
    return guard


def require_all_on_timelock(store: StoreReading, proofs: Proofs) -> Guard | None:
    """Refuse to invalidate a restored store without a stop, unless the service is wholly on TimeLock already.

    The invalidation then changes no source, and only keeps embedded nodes out again.
    """
    # Rule 5. The 1 allows for a store whose bound is raised by one before it is invalidated. Nodes that serve keep
    # writing to _punch, so that is not compared.
    proof = require_timelock(proofs, store.identity, store.highest_on_record + 1)
    guard = proofs.find_guard()

    # Rule 3.
    sources = Sources.of_run(store, guard)
    namespace = format_timelock_source(proof["namespace"])
    if not sources or set(sources.nodes.values()) != {namespace}:
        raise Refusal("config-mixed-active", "Not every node is on record as using TimeLock, and no other source.")

    # Any of these nodes would invalidate an open store at its start, so doing it here adds no risk. A closed store
    # keeps them out, so there the source does change (rule 4).
    if store.is_closed:
        require_unconnected(proofs, store.identity)
    return guard


def is_renewal(store: StoreReading, at_least: int) -> bool:
    """Return whether a task only raises a restored store by one, in order to invalidate it again.

    The runbook of 1.0.0 does that while the nodes serve on TimeLock. No node is to start on that bound, so it need not
    be above TimeLock's timestamps. ``at_least`` is the bound that the task asks for.
    """
    if at_least != store.number + 1:
        return False
    # A restored store is live again, or has an older number than the final bound on record.
    return store.is_live or is_below_final_bound(store)


def has_moved_to_timelock(store: StoreReading) -> bool:
    """Return whether the store is invalidated, and TimeLock may have served since. Its own number is then too low."""
    if store.state != INVALIDATED:
        return False

    # Only TimeLock can have issued a timestamp above the invalidated bound.
    if max([store.get_recorded("fresh"), *store.witnesses]) > store.number:
        return True
    # A node that is on record with a namespace may have taken some, and not have written any down.
    return bool(list_namespaces(store.entry.get("nodes", {}).values()))


def require_above_issued(store: StoreReading, at_least: int) -> None:
    """Rule 5: refuse a new live bound of ``at_least`` if the store shows that higher timestamps were issued.

    The gate cannot simply take the highest that it sees instead, since clients have issued more than they wrote down.
    """
    if is_renewal(store, at_least):
        return

    if has_moved_to_timelock(store):
        what_happened = "The service has moved to TimeLock"
        issued = max(store.highest, store.number + 1)  # TimeLock began above the invalidated bound.
    else:
        what_happened = "Clients have used the store"
        issued = max([0, *store.witnesses])

    new_bound = max(at_least, store.number)  # The bound is never lowered.
    if not covers(new_bound, issued):
        found = f"{what_happened}, and its timestamps have reached {issued}."
        found += f" The task asks for a bound of only {at_least}."
        do = "Check that the task names the right service. Then set at_least as in 'A safe number' in the runbook."
        raise Refusal("bound-contradicted", found, do)


def require_reactivation(store: StoreReading, proofs: Proofs, at_least: int, is_timelock_lost: bool) -> Guard | None:
    """Refuse to make the bound live again ``at_least`` there, unless TimeLock has issued its last timestamp below that.

    This write is a rollback's change of the source. If TimeLock is lost, the number is the operator's word.
    """
    sources = Sources.of_run(store, proofs.find_guard())
    if sources is None:
        # A user's own task keeps no record of the nodes, so only its proofs can be checked.
        return require_proofs(store, proofs, above=None if is_timelock_lost else store.number)

    # Rule 4. A node with a permit may have an embedded file, and serves once the bound is live. So it needs its proofs
    # too, whether the caller has named it or not.
    if not store.is_live:
        proofs = proofs._replace(nodes=sorted({*proofs.nodes, *sources.permitted}))

    # A TimeLock that is not even above the old bound has lost its data, and its last timestamp would be too low.
    must_ask_timelock = list_namespaces(sources.used) and not is_timelock_lost
    guard = require_proofs(store, proofs, above=store.number if must_ask_timelock else None)

    # Rule 3: no node is left on TimeLock.
    starts.require_one_source(sources, EMBEDDED)

    # Rule 5. A lost TimeLock has no last timestamp, so only the store's own numbers are compared then.
    askable = sources._replace(used=()) if is_timelock_lost else sources
    issued = starts.require_last_timestamps(askable, store, proofs, EMBEDDED)
    if not covers(at_least, issued):
        found = f"The rollback would set the bound to {at_least}, but TimeLock has already issued {issued}."
        raise Refusal("reverse-timelock-lost", found, "Start nothing. The next run sets a higher bound.")
    return guard


def require_embedded_service(store: StoreReading, guard: Guard | None) -> None:
    """Refuse to open the store or to lift the fence, unless the service is wholly on its embedded timestamps.

    Both let in clients that were kept out. So they need what a start of embedded nodes needs.
    """
    # Rule 6: no second timestamp service waits behind the fence.
    if refusal := second_service.check_fenced_service(store):
        raise refusal

    # Rules 3 and 5. A user's own task keeps no record of the nodes, so these rules are the user's to keep.
    sources = Sources.of_run(store, guard)
    if sources and (refusal := starts.check_source_in_use(sources, store, {}, EMBEDDED)):
        raise refusal
