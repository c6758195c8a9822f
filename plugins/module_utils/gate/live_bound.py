# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decides when a bound may be made live again or be raised, and how high it must be. Embedded nodes then serve on it.

A *closed* store, which the code calls ``guarded``, refuses clients with a file for TimeLock. A rollback leaves it so.
"""

from __future__ import annotations

from typing import NamedTuple

from ..bound import ACTIVE, INVALIDATED
from ..proofs import CONFIGURED, ONE_RUN, Guard, has_each
from ..readings import StoreReading
from ..refusal import Refusal
from ..sources import EMBEDDED, Sources, list_namespaces
from . import second_service, starts
from .bound_rules import require_proofs
from .numbers import covers
from .proof_rules import Proofs, guard_of, require_each


class BoundRequest(NamedTuple):
    """What a step, or a user's own task, asks of the bound."""

    at_least: int
    raise_only: bool
    """Whether the caller has read a live bound, and only wants it higher."""
    guarded: bool
    """Whether the store is to be closed afterwards."""
    is_timelock_lost: bool
    """Whether the operator says that TimeLock cannot be asked, and vouches for ``at_least``."""

    @property
    def is_rollback(self) -> bool:
        """Whether this is a rollback's request, for which the gate also demands a proof of each node's embedded file.

        A rollback asks for a closed store (``guarded``). So does a rehearsal, but that only raises a live bound
        (``raise_only``), and changes no file. An invalidated store needs ``require_reactivation`` whoever asks.
        """
        return self.guarded and not self.raise_only


class LiveBound(NamedTuple):
    """The gate's leave to write a live bound of ``at_least``, while the lock of ``guard`` is held."""

    at_least: int
    guard: Guard | None
    must_watch_punches: bool
    """Whether the caller must first watch _punch, and refuse if a client writes there."""


def decide_live_bound(store: StoreReading, proofs: Proofs, of_files: Proofs, request: BoundRequest) -> LiveBound:
    """Return how high the live bound must be; or refuse unless the old source is unused, and the bound above it.

    ``proofs`` show the nodes offline, and have TimeLock's last timestamp. ``of_files`` has a ``configured`` proof for
    each node that has got its embedded file. Only a rollback needs those. A waiver replaces a missing proof.
    """
    if request.is_rollback:
        # When the store becomes live, no node may have a file for TimeLock, not even saved behind a hold.
        require_each(of_files, CONFIGURED)

    if store.state == ACTIVE:
        guard = _require_raise(store, proofs, request)
    else:
        guard = require_reactivation(store, proofs, request.at_least, request.is_timelock_lost)

    # Rule 1: whoever closes the store may give proofs of the files, and they must be this run's. Another run's may have
    # been undone since.
    if request.guarded and guard_of(of_files.offline) not in (None, guard):
        raise Refusal("operator-lock-lost", "Another run made the checks of the nodes' files.", ONE_RUN)

    # Rule 5: the bound covers TimeLock's last timestamp, even if the caller has asked for less.
    at_least = request.at_least
    if proofs.timelock:
        at_least = max(at_least, int(proofs.timelock["fresh_timestamp"]))
    require_above_issued(store, at_least)

    if not _may_timelock_have_served(store):
        return LiveBound(at_least, guard, must_watch_punches=False)

    # A waiver may have replaced the proofs of the stops. The caller must then watch _punch, and refuse if a client
    # writes there.
    must_watch_punches = not has_each("process", proofs.nodes, proofs.offline)

    # In any case the bound covers the highest timestamp that the store or its record shows.
    return LiveBound(max(at_least, store.highest), guard, must_watch_punches)


def _require_raise(store: StoreReading, proofs: Proofs, request: BoundRequest) -> Guard | None:
    """Rule 4: refuse to raise a live bound unless the nodes are offline. One that ran on would keep its lower block."""
    # A rollback that raises its bound needs a fresh timestamp of TimeLock, which the caller makes the new bound cover.
    # Any above 0 will do. A rehearsal or a repair needs none, since its service is not on TimeLock.
    must_ask_timelock = request.is_rollback and not request.is_timelock_lost
    guard = require_proofs(store, proofs, above=0 if must_ask_timelock else None)

    # Rule 6. A bound at the repair's recorded number counts as the nodes' own, and would hide that an unknown client
    # has taken a block of the old one. No other number is treated so (``has_foreign_block``).
    sources = Sources.of_run(store, guard)
    is_repair = request.at_least == store.get_recorded("repair")
    if sources and is_repair:
        second_service.require_no_hidden_service(sources, store, proofs)
    return guard


def require_reactivation(store: StoreReading, proofs: Proofs, at_least: int, is_timelock_lost: bool) -> Guard | None:
    """Refuse to make the bound live again, unless nobody uses TimeLock and ``at_least`` covers its last timestamp.

    This write is a rollback's change of the source. If TimeLock is lost, ``at_least`` is the operator's word.
    """
    sources = Sources.of_run(store, proofs.find_guard())
    if sources is None:
        # A user's own task keeps no record of the nodes, so only its proofs can be checked.
        return require_proofs(store, proofs, above=None if is_timelock_lost else store.number)

    # Rule 4. A node with a permit may have an embedded file, and serves once the bound is live. So it needs its proofs
    # too, whether the caller has named it or not. If the store is live already, this write lets no further node serve.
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


def _is_renewal(store: StoreReading, at_least: int) -> bool:
    """Return whether a task asks for a bound of ``at_least`` that is just one above a live one.

    That bound serves no worse than the present one, so it is exempt from rule 5. No run starts a node on a bound that
    is below what the store shows (``check_start``).
    """
    return store.is_live and at_least == store.number + 1


def _may_timelock_have_served(store: StoreReading) -> bool:
    """Return whether the store is invalidated, and it or its record has a sign that TimeLock may have served since.

    If so, a new live bound must cover all that the store shows, even if a waiver has replaced TimeLock's last
    timestamp. Without a sign the gate has only the task's proofs, or its waiver, which ``require_reactivation`` judges.
    """
    if store.state != INVALIDATED:
        return False

    # Only TimeLock can have issued a timestamp above the invalidated bound. Runs record the highest that they have seen
    # as ``fresh``, and the witnesses are those that clients have written into the store.
    if max([store.get_recorded("fresh"), *store.witnesses]) > store.number:
        return True
    # A node that is on record with a namespace may have taken some, and not have written any down.
    return bool(list_namespaces(store.entry.get("nodes", {}).values()))


def require_above_issued(store: StoreReading, at_least: int) -> None:
    """Rule 5: refuse a new live bound of ``at_least`` if the store shows that higher timestamps were issued.

    This catches only a number that is provably too low. The gate refuses it, and does not quietly take the highest that
    it sees, because clients have issued more than they wrote down.
    """
    if _is_renewal(store, at_least):
        return

    if _may_timelock_have_served(store):
        what_happened = "The service has moved to TimeLock"
        # ``highest`` covers the store and its record. And TimeLock began above the invalidated bound.
        issued = max(store.highest, store.number + 1)
    else:
        what_happened = "Clients have used the store"
        issued = max([0, *store.witnesses])  # ``next_bound`` goes above the record's numbers by itself.

    new_bound = max(at_least, store.number)  # The bound is never lowered.
    if not covers(new_bound, issued):
        found = f"{what_happened}, and its timestamps have reached {issued}."
        found += f" The task asks for a bound of only {at_least}."
        do = "Check that the task names the right service. Then set at_least as in 'A safe number' in the manual."
        raise Refusal("bound-contradicted", found, do)
