# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The rules for a change of the bound in any store: which state and which proofs it needs, and what it returns."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import asdict
from typing import NamedTuple

from ..bound import ACTIVE, StoreState, out_of_range
from ..proofs import Guard, guard_of, require_offline, require_timelock
from ..refusal import CODES, Refusal
from .interface import Change, Store
from .record import HandoverRecord


class Proofs(NamedTuple):
    """The options of arguments.PROOFS. ``accept_unproven`` is the operator's reason to do without missing proofs."""

    nodes: Sequence[str]
    offline: Sequence[dict]
    timelock: dict | None
    accept_unproven: str | None
    max_age: float


def require_usable(state: StoreState) -> None:
    """Refuse with the state's own code where there is one."""
    if state.code:
        raise Refusal(state.code, str(state.reason))


def another_number(number: int, expected: int) -> Refusal:
    """The refusal for a bound that has changed since it was read. Clients only ever raise it."""
    do = CODES["bound-below-record"].do if number < expected else None
    return Refusal("bound-moved", f"The store's bound is {number}, but it was {expected} when the run read it.", do)


def is_restored(state: StoreState, at_least: int, guarded: bool) -> bool:
    """Whether the bound is live at ``at_least`` or higher, and guarded where that is wanted."""
    live = state.guarded if guarded else state.state == ACTIVE
    return live and state.bound is not None and state.bound >= at_least


def require_openable(state: StoreState) -> None:
    """Refuse unless the bound is live, guarded or not."""
    require_usable(state)
    if state.bound is None:
        raise Refusal("bound-moved", f"The store is {state.state}: there is no live bound.")


def require_restorable(state: StoreState, raise_only: bool = False, guarded: bool = False) -> None:
    """Refuse with the state's own code, unless the table is merely empty.

    With ``guarded`` a live bound is accepted only if it is guarded: an unguarded one belongs to embedded nodes. With
    ``raise_only`` a bound that is not live is refused as ``bound-moved``: an invalidation in flight was applied, and a
    write that undoes it could also arrive late, after a later run has gone forward.
    """
    if guarded and state.guarded:
        return
    if not state.empty_table:
        require_usable(state)
    if guarded and state.state == ACTIVE:
        raise Refusal("bound-moved", f"The bound is live already, at {state.bound}: embedded nodes may use it.")
    if raise_only and state.state != ACTIVE:
        raise Refusal(
            "bound-moved",
            f"The bound was live when it was read, and the store is {state.state} now. It is not made live again.",
            "Start nothing. The next run goes forward.",
        )


def next_bound(state: StoreState, at_least: int, record: HandoverRecord | None) -> int:
    """The number to restore: at least what is asked, and above the store's number and every number on record.

    An old number is never restored, because a leftover process resumes as soon as it finds the number it has in memory.
    Raises Refusal ``bound-out-of-range`` where no headroom is left.
    """
    known = max(state.bound or 0, state.backup or 0, record.get_highest_timestamp() if record else 0)
    number = max(at_least, known + 1)
    problem = out_of_range(number)
    if problem:
        raise Refusal("bound-out-of-range", problem)
    return number


def require_proofs(store: Store, proofs: Proofs, above: int | None) -> Guard | None:
    """Refuse unless the ``proofs`` show all nodes offline, and TimeLock above ``above``.

    ``above`` is None if no proof of TimeLock is required. ``accept_unproven`` waives missing proofs, but given proofs
    are still checked. Returns the lock under which the proofs were taken, or None without proofs.
    """
    waived = bool(proofs.accept_unproven)
    timelock, offline = proofs.timelock, list(proofs.offline)
    guard = guard_of(([timelock] if timelock else []) + offline)
    identity = store.identity()
    if timelock or (above is not None and not waived):
        require_timelock(timelock, identity, -1 if above is None else above, proofs.max_age)
    require_offline(list(proofs.nodes), offline, identity, proofs.max_age, waived)
    return guard


def describe(state: StoreState) -> dict:
    """A state as a module returns it."""
    return {"state": state.state, "bound": state.bound, "backup": state.backup, "guarded": state.guarded}


def change_result(change: Change, proofs: Proofs) -> dict:
    """What an effect did, as a module returns it."""
    return {
        "changed": change.changed,
        "before": describe(change.before),
        **describe(change.after),
        "diff": {"before": describe(change.before), "after": describe(change.after)},
        "accepted_unproven": proofs.accept_unproven,
        "standbys": [asdict(standby) for standby in change.standbys],
    }


def already_made(store: Store, state: StoreState, check_mode: bool) -> Change:
    """The change that an earlier run has made. That run may have left it on the primary alone."""
    if check_mode:
        require_standbys(store)
    return Change(False, state, state, () if check_mode else store.await_standbys())


def require_standbys(store: Store) -> None:
    """Refuse, without writing, if a change would wait for a standby that is away."""
    for finding in store.replication():
        if finding.code == "kvs-standby-away":
            raise Refusal(finding.code, finding.found)


def require_in_time(elapsed: float, limit: float) -> None:
    """Raise Refusal window-too-long if a service has been down for more than ``limit`` seconds; 0 is no limit."""
    if limit and elapsed > limit:
        found = f"The service has been down for {elapsed:.1f} s, and the limit is {limit:.1f} s."
        raise Refusal("window-too-long", found)
