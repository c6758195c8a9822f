# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Invalidate the bound of a key-value service."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import closing

from ..arguments import KVS, PROOFS
from ..bound import ACTIVE, INVALIDATED, StoreState, another_number, parse_number
from ..gate.bound_rules import require_all_on_timelock, require_handover_of_bound, require_restorable, require_usable
from ..gate.epochs import require_guard
from ..gate.numbers import check_witnesses, is_below_final_bound, require_above_bound, require_above_record
from ..gate.proof_rules import Proofs
from ..identity import require_same_store
from ..planning.service_record import StoredRunHistory
from ..proofs import stamp_now
from ..readings import read_witnesses
from ..run.operation import Caller, Result, operation
from ..stores.bound_changes import already_made, change_result, read_for_gate, require_in_time, require_standbys
from ..stores.interface import Change, Store
from ..stores.opening import open_store

ARGUMENT_SPEC = {
    "kvs": KVS,
    "expected_bound": {"type": "str", "required": True},
    "repair": {"type": "bool", "default": False},
    "again": {"type": "bool", "default": False},
    "fresh_timestamp": {"type": "str"},
    "elapsed": {"type": "float", "default": 0.0},
    "limit": {"type": "float", "default": 0.0},
    **PROOFS,
}
RULES = {"required_by": {"fresh_timestamp": ["accept_unproven"]}}


@operation(ARGUMENT_SPEC, **RULES)
def timestamp_invalidate(
    caller: Caller,
    *,
    kvs: Result,
    expected_bound: str,
    repair: bool = False,
    again: bool = False,
    fresh_timestamp: str | None = None,
    elapsed: float = 0.0,
    limit: float = 0.0,
    nodes: Sequence[str] = (),
    offline_proofs: Sequence[Result] = (),
    timelock_proof: Result | None = None,
    accept_unproven: str | None = None,
    max_proof_age: float = 300.0,
) -> Result:
    """Invalidate the bound on condition that it is the expected one; see the module's RETURN.

    Raises Refusal: ``bound-moved``, ``bound-contradicted``, ``proof-missing``, ``timelock-behind``, ``kvs-identity``,
    ``operator-lock-lost``, ``operator-locked``, ``kvs-lock-held``, ``kvs-standby-away``, ``window-too-long``,
    ``bound-below-record``, ``second-timestamp-service``, or the state's own code.
    """
    expected = parse_number(expected_bound, "expected_bound")
    proofs = Proofs(nodes, offline_proofs, timelock_proof, accept_unproven, max_proof_age, stamp_now())
    with closing(open_store(kvs)) as store:
        before = store.read()
        if again:
            return change_result(_invalidate_again(store, before, expected, proofs, caller.check_mode), proofs)
        misplaced = repair and before.code == "bound-manual-backup"
        if not misplaced:
            require_usable(before)
        if before.state == ACTIVE:
            require_in_time(elapsed, limit)
        number = before.backup if before.state == INVALIDATED else before.bound
        if number != expected:
            if timelock_proof:
                # Another store's number says nothing about this store's clients.
                require_same_store(timelock_proof.get("kvs_identity") or {}, store.identity())
            raise another_number(number, expected)
        if before.state == INVALIDATED and not misplaced:
            return change_result(already_made(store, before, caller.check_mode), proofs)
        reading = read_for_gate(store, before)
        guard = require_handover_of_bound(reading, proofs)
        fresh = None if misplaced else _given_out(store, before, fresh_timestamp, timelock_proof, expected)
        wrong = check_witnesses(expected, read_witnesses(store.corroboration()), fresh)
        if wrong:
            raise wrong
        if not misplaced:
            require_above_record(reading, int(timelock_proof["fresh_timestamp"]) if timelock_proof else fresh)
        if caller.check_mode:
            require_guard(store.record(), guard)
            require_standbys(store)
            return change_result(Change(True, before, StoreState(INVALIDATED, backup=expected)), proofs)
        return change_result((store.repair if misplaced else store.invalidate)(expected, guard), proofs)


def _invalidate_again(store: Store, before: StoreState, expected: int, proofs: Proofs, check_mode: bool) -> Change:
    """Invalidate a restored store. If it has no number, or one below the final bound, it gets a higher one."""
    require_restorable(before)
    reading = read_for_gate(store, before)
    is_too_low = is_below_final_bound(reading)
    if before.state == INVALIDATED and not is_too_low:
        return already_made(store, before, check_mode)
    if reading.number != expected and not reading.is_as_repaired:
        raise another_number(reading.number, expected)
    guard = require_all_on_timelock(reading, proofs)
    if check_mode:
        require_guard(store.record(), guard)
        return Change(True, before, StoreState(INVALIDATED, backup=expected))
    if is_too_low or before.empty_table:
        return store.invalidate_higher(before, guard)
    return store.invalidate(reading.number, guard)


def _given_out(
    store: Store, state: StoreState, declared: str | None, proof: Result | None, expected: int
) -> int | None:
    """TimeLock's fresh timestamp, if nodes were on TimeLock while the bound was live; else None.

    An operator who invalidates by hand may declare that. Or a node was to migrate itself, or waits on a closed store.
    """
    if declared:
        fresh = parse_number(declared, "fresh_timestamp")
        require_above_bound(fresh, expected)
        return fresh
    record = store.record()
    may_have_punched = state.guarded or (record and StoredRunHistory(record.flatten()).client_may_self_migrate)
    return int(proof["fresh_timestamp"]) if proof and may_have_punched else None
