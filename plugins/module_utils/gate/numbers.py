# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Rule 5: compares a counter with the timestamps that are known to have been issued.

The plan asks before the stop, a step asks again with what it has read since, and a module asks before its effect. All
of them ask here, so that they cannot differ.

``fresh`` is always a timestamp that TimeLock has just issued to the run. ``backup`` is the bound at which the store was
invalidated. The *final bound* is the one that a run has read, and recorded, after it had stopped all nodes.
"""

from __future__ import annotations

from collections.abc import Sequence

from ..bound import ACTIVE, INVALIDATED
from ..readings import KnownNumbers, StoreReading, Witness
from ..refusal import Refusal


def is_above(fresh: int, issued: int) -> bool:
    """Return whether a counter that has just given out ``fresh`` may take over from one that has reached ``issued``.

    Equal is not enough: that timestamp would then have been issued twice.
    """
    return fresh > issued


def covers(bound: int, issued: int) -> bool:
    """Return whether embedded nodes that start on this ``bound`` stay above the timestamp ``issued``.

    Equal is enough: their first timestamp is above the bound.
    """
    return bound >= issued


def require_above_bound(fresh: int, bound: int, name: str = "bound") -> None:
    """Refuse unless TimeLock's ``fresh`` timestamp is above the store's ``bound``, which a message calls ``name``.

    The bound is at or above every embedded timestamp, so TimeLock then repeats none of them.
    """
    if not is_above(fresh, bound):
        raise Refusal("timelock-behind", f"TimeLock's fresh timestamp {fresh} is not above the {name} {bound}.")


def is_below_final_bound(store: StoreReading) -> bool:
    """Return whether the store's number is below the final bound, if one is on record.

    Neither clients nor runs lower a bound. So the store is from a backup, and its number does not cover what was
    issued.
    """
    return not covers(store.number, store.final_bound)


def list_not_below(known: KnownNumbers, number: int) -> list[Witness]:
    """Return the ``known`` timestamps that are at or above this ``number``.

    A counter that went on from ``number`` could repeat them, so the caller refuses unless the list is empty.
    """
    return [issued for issued in known.issued if not is_above(number, issued.number)]


def check_witnesses(bound: int, witnesses: Sequence[Witness], fresh: int | None) -> Refusal | None:
    """Return a refusal if one of the store's other timestamps shows that the ``bound`` is below what was issued.

    ``fresh`` is a timestamp that TimeLock has just issued. It is given only if nodes have been on TimeLock already.
    """
    for witness in witnesses:
        if covers(bound, witness.number):
            continue

        limits = f"the bound {bound}"
        if witness.is_punch and fresh is not None:
            # Those nodes write TimeLock's timestamps into _punch. That does no harm while TimeLock is above them.
            if is_above(fresh, witness.number):
                continue
            limits += f" and TimeLock's fresh timestamp {fresh}"
        return Refusal("bound-contradicted", f"{_describe(witness)}, above {limits}.")
    return None


def _describe(witness: Witness) -> str:
    """Return the words with which a refusal names a timestamp that was found in the store."""
    where = "table _punch, where clients record their timestamps," if witness.is_punch else witness.source
    return f"The {where} has the timestamp {witness.number}"


def _refuse_fallen_bound(bound: int, recorded: int) -> Refusal:
    """Return the refusal for a ``bound`` that is below a timestamp that an earlier run has ``recorded``.

    It only chooses the words. Its callers refuse to hand such a bound over, since TimeLock would be put too low.
    """
    found = f"The store's bound is {bound}, but an earlier run has recorded the higher timestamp {recorded}."
    return Refusal("bound-below-record", found)


def require_above_record(store: StoreReading, fresh: int | None) -> None:
    """Refuse to invalidate a bound that has fallen below a number on record, as in a restored backup.

    Such a bound does not cover what was issued. That does no harm if TimeLock's ``fresh`` timestamp does. Equal is
    enough here, since the run has used up ``fresh`` itself, and clients get only higher ones.
    """
    recorded = store.highest_of_bound_and_record
    if not covers(max(store.number, fresh or 0), recorded):
        raise _refuse_fallen_bound(store.number, recorded)


def check_bound_is_highest(known: KnownNumbers, fresh: int | None, may_be_on_timelock: bool) -> Refusal | None:
    """Return a refusal if the store or its record shows that the bound does not cover every embedded timestamp.

    TimeLock is put above the bound, so a bound that has fallen would put it too low. ``may_be_on_timelock`` says that
    nodes may have used TimeLock although the bound is live. ``fresh`` is None if TimeLock was not asked.
    """
    is_live = known.state == ACTIVE
    bound = known.bound if is_live else known.backup
    if bound is None:
        return None  # There is no bound to compare. ``require_usable`` refuses an effect on such a store.

    if is_live and not may_be_on_timelock:
        # Every timestamp in the store is an embedded one.
        refusal = check_witnesses(bound, known.witnesses, fresh=None)
    elif is_live and fresh is not None:
        # _punch may have TimeLock's timestamps, and is compared with TimeLock too.
        refusal = check_witnesses(bound, known.witnesses, fresh)
    else:
        # _punch may have TimeLock's timestamps, which say nothing about the bound. They are compared with TimeLock
        # instead, before any node gets a permit for it (``require_switch``).
        refusal = check_witnesses(bound, known.without_punches().witnesses, fresh=None)
    if refusal:
        return refusal

    # A live bound must cover all that runs have recorded. An invalidated one need only cover the final bound.
    recorded = max([0, *known.recorded.values()]) if is_live else known.recorded.get("bound", 0)
    if known.recorded and not covers(bound, recorded):
        return _refuse_fallen_bound(bound, recorded)
    return None


def check_timelock_is_highest(known: KnownNumbers, fresh: int, is_repair: bool = False) -> Refusal | None:
    """Return a refusal if a TimeLock that has just issued ``fresh`` is not above all that the service has issued.

    It has then lost its data, or is another cluster, and would repeat timestamps. ``is_repair`` says that the run is
    about to fast-forward it above the invalidated bound. A later step reads that back, and asks here again.
    """
    if known.state == ACTIVE:
        # The run has yet to fast-forward TimeLock, which may be new. ``check_bound_is_highest`` checks the live bound,
        # and this is asked again after the invalidation.
        return None

    reached = fresh
    if known.state == INVALIDATED:
        backup = known.backup or 0
        if is_repair:
            reached = max(fresh, backup + 1)  # That is where the fast-forward will leave it.
        if not is_above(reached, backup):
            found = f"TimeLock's fresh timestamp {fresh} is not above {backup}, the bound at which the store was"
            return _refuse_timelock(f"{found} invalidated.")

        # Clients have written down some of the timestamps that they have had since.
        for witness in known.witnesses:
            if not is_above(reached, witness.number):
                return _refuse_timelock(f"{_describe(witness)}, but TimeLock's fresh timestamp is only {fresh}.")

        # Tables from before a rollback have lost the bound from which embedded nodes have issued timestamps since.
        if not is_above(reached, known.recorded_bound):
            found = f"TimeLock's fresh timestamp is {fresh}, but an earlier run has left the bound at"
            return _refuse_timelock(f"{found} {known.recorded_bound}.")

    # The record counts even if the store has no bound at all, as when its service began on TimeLock.
    earlier = known.recorded.get("fresh", 0)
    if not is_above(reached, earlier):
        found = f"TimeLock's fresh timestamp is {fresh}, but it gave an earlier run the timestamp {earlier}."
        return _refuse_timelock(found)

    # A repair records its number first. If it has died before its fast-forward, TimeLock is still too low.
    wanted = known.recorded.get("repair", 0)
    if not is_above(reached, wanted):
        return _refuse_timelock(f"TimeLock is at {fresh}, but a repair was to go above {wanted}.")
    return None


def _refuse_timelock(found: str) -> Refusal:
    """Return the refusal for a TimeLock that is behind what the service has issued. It only chooses the code."""
    return Refusal("timelock-behind-backup", found)


def highest_of_rename(old: int, new: int, backup: int | None) -> int:
    """Return the higher of a fresh timestamp of the ``old`` namespace and one of the ``new``, in an unfinished rename.

    Nodes may have used both. The callers refuse the result unless it is above all that the store and its record show.
    """
    if not is_above(old, backup or 0):
        return old  # It is not even above the invalidated bound, so TimeLock has lost data. ``new`` must not hide that.
    return max(old, new)  # Either may have issued the highest timestamp.
