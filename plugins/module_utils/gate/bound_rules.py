# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decides when the bound may be invalidated, reactivated or opened, and when the fence may be lifted.

A waiver replaces a proof that is missing. It counts for nothing against what the store and its record show.
"""

from __future__ import annotations

from ..bound import ACTIVE, INVALIDATED, StoreState, out_of_range
from ..proofs import SERVICE_KIND, Guard
from ..readings import StoreReading
from ..refusal import Refusal
from ..sources import EMBEDDED, Sources, format_timelock_source, list_namespaces
from . import second_service, starts
from .changes import after_stop, list_proved_stopped
from .epochs import Record
from .proof_rules import Proofs, guard_of, require_offline, require_timelock, require_unconnected


def require_usable(state: StoreState) -> None:
    """Refuse with the state's own code where there is one."""
    if state.code:
        raise Refusal(state.code, str(state.reason))


def require_openable(state: StoreState) -> None:
    """Refuse unless the bound is live, guarded or not."""
    require_usable(state)
    if state.bound is None:
        raise Refusal("bound-moved", f"The store is {state.state}, so embedded nodes cannot use it.")


def require_restorable(state: StoreState, raise_only: bool = False, guarded: bool = False) -> None:
    """Refuse with the state's own code, unless the table is merely empty.

    With only ``guarded``, a live bound must be guarded already: an unguarded one belongs to embedded nodes. With
    ``raise_only`` a bound that is not live is refused as ``bound-moved``: an invalidation in flight was applied, and a
    write that undoes it could also arrive late, after a later run has gone forward.
    """
    if guarded and state.guarded:
        return
    if not state.empty_table:
        require_usable(state)
    if guarded and state.state == ACTIVE and not raise_only:
        raise Refusal(
            "bound-moved", f"The store is already active, with the bound {state.bound}: embedded nodes may use it."
        )
    if raise_only and state.state != ACTIVE:
        raise Refusal(
            "bound-moved",
            f"The store was active when the run read it, and is {state.state} now. The run does not reactivate it.",
            "Start nothing. The next run finishes the migration.",
        )


def next_bound(state: StoreState, at_least: int, record: Record | None) -> int:
    """The number to restore: at least what is asked, and above the store's number and every number on record.

    An old number is never restored, because a leftover process resumes as soon as it finds the number it has in memory.
    """
    known = max(state.bound or 0, state.backup or 0, record.get_highest_timestamp() if record else 0)
    number = max(at_least, known + 1)
    if problem := out_of_range(number):
        raise Refusal("bound-out-of-range", problem)
    return number


def require_proofs(store: StoreReading, proofs: Proofs, above: int | None) -> Guard | None:
    """Return the lock of the ``proofs``. Refuse unless they show the nodes offline, and TimeLock ``above`` a number."""
    guard = guard_of([*filter(None, [proofs.timelock]), *proofs.offline])
    if proofs.timelock or (above is not None and not proofs.accept_unproven):
        require_timelock(proofs, store.identity, -1 if above is None else above)
    require_offline(proofs, store)
    return guard


def require_handover_of_bound(store: StoreReading, proofs: Proofs) -> Guard | None:
    """Refuse to invalidate the store, or to open it for a client to do so, unless TimeLock may take over.

    From then on any node with a file for TimeLock serves.
    """
    guard = require_proofs(store, proofs, store.number)
    if sources := Sources.of_run(store, guard):
        namespace = require_timelock(proofs, store.identity, store.number)["namespace"]
        sources = after_stop(sources, store, {}, list_proved_stopped(proofs))
        starts.require_one_source(sources, format_timelock_source(namespace))
        second_service.require_no_hidden_service(sources, store, proofs)
    elif (recorded := Sources.on_record(store)) and recorded.is_foreign and not proofs.find(SERVICE_KIND):
        second_service.require_no_hidden_service(recorded, store, proofs)
    return guard


def require_all_on_timelock(store: StoreReading, proofs: Proofs) -> Guard | None:
    """Refuse to invalidate a store without a stop, unless every node is on a namespace that is above all on record.

    Any such node would invalidate an open store at its start. A closed one keeps it out, so nobody may have a session.
    """
    proof = require_timelock(proofs, store.identity, store._replace(witnesses=()).highest + 1)
    guard, source = guard_of([proof, *proofs.offline]), format_timelock_source(proof["namespace"])
    if not (sources := Sources.of_run(store, guard)) or set(sources.nodes.values()) != {source}:
        raise Refusal("config-mixed-active", "Not every node is on record as using TimeLock, and no other source.")
    if store.is_closed:
        require_unconnected(proofs, store.identity)
    return guard


def require_above_record(store: StoreReading, fresh: int | None) -> None:
    """Refuse to invalidate a bound that has fallen, unless TimeLock's ``fresh`` timestamp is above all on record."""
    if max(store.number, fresh or 0) < (recorded := store._replace(witnesses=()).highest):
        found = f"The store's bound is {store.number}, but an earlier run has recorded the higher timestamp {recorded}."
        raise Refusal("bound-below-record", found)


def is_renewal(store: StoreReading, at_least: int) -> bool:
    """Return whether a task raises a restored store by one, to invalidate it again while nodes serve on TimeLock."""
    return at_least == store.number + 1 and (store.is_live or store.number < store.get_recorded("bound"))


def has_moved_to_timelock(store: StoreReading) -> bool:
    """Return whether the store is invalidated, and it or its record shows a client on TimeLock."""
    has_issued = max([store.get_recorded("fresh"), *store.witnesses]) > store.number
    return store.state == INVALIDATED and (has_issued or bool(list_namespaces(store.entry.get("nodes", {}).values())))


def require_above_issued(store: StoreReading, at_least: int) -> None:
    """Refuse a new bound if the store shows its number to be too low.

    The store's own numbers cannot stand in for it, since clients have issued more than they wrote down.
    """
    known = max(store.highest, store.number + 1) if has_moved_to_timelock(store) else max([0, *store.witnesses])
    if max(at_least, store.number) < known and not is_renewal(store, at_least):
        where = "The service has moved to TimeLock" if has_moved_to_timelock(store) else "Clients have used the store"
        found = f"{where}, and its timestamps have reached {known}. The task asks for a bound of only {at_least}."
        do = "Check that the task names the right service. Then set at_least as in 'A safe number' in the runbook."
        raise Refusal("bound-contradicted", found, do)


def require_reactivation(store: StoreReading, proofs: Proofs, at_least: int, is_timelock_lost: bool) -> Guard | None:
    """Refuse to make the bound live ``at_least`` there, unless that is above all and no node is left on TimeLock.

    If TimeLock is lost, that number is the operator's word.
    """
    sources = Sources.of_run(store, guard_of([*filter(None, [proofs.timelock]), *proofs.offline]))
    if sources and not store.is_live:
        proofs = proofs._replace(nodes=sorted({*proofs.nodes, *sources.permitted}))  # Each may have an embedded file.
    is_unused = sources is not None and not list_namespaces(sources.used)
    guard = require_proofs(store, proofs, None if is_timelock_lost or is_unused else store.number)
    if sources:
        starts.require_one_source(sources, EMBEDDED)
        issued = starts.require_last_timestamps(
            sources._replace(used=()) if is_timelock_lost else sources, store, proofs, EMBEDDED
        )
        if at_least < issued:
            found = f"The rollback would set the bound to {at_least}, but TimeLock has already issued {issued}."
            raise Refusal("reverse-timelock-lost", found, "Start nothing. The next run sets a higher bound.")
    return guard


def require_embedded_service(store: StoreReading, guard: Guard | None) -> None:
    """Refuse to open the store or to lift the fence, unless the service is on its embedded timestamps."""
    sources, fenced = Sources.of_run(store, guard), second_service.check_fenced_service(store)
    if refusal := fenced or (sources and starts.check_start(sources, store, {}, EMBEDDED)):
        raise refusal
