# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lets an AtlasDB client migrate a store by itself again, after a rollback has closed the store against that."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import closing

from ..arguments import KVS, PROOFS
from ..bound import ACTIVE, StoreState, parse_number
from ..run.operation import Caller, Result, operation
from ..stores.bound_changes import Proofs, already_made, another_number, change_result, require_proofs, require_usable
from ..stores.interface import Change
from ..stores.opening import open_store

ARGUMENT_SPEC = {"kvs": KVS, "expected_bound": {"type": "str", "required": True}, **PROOFS}


@operation(ARGUMENT_SPEC)
def timestamp_open(
    caller: Caller,
    *,
    kvs: Result,
    expected_bound: str,
    nodes: Sequence[str] = (),
    offline_proofs: Sequence[Result] = (),
    timelock_proof: Result | None = None,
    accept_unproven: str | None = None,
    max_proof_age: float = 300.0,
) -> Result:
    """Remove the guard that keeps an AtlasDB client from migrating the store by itself.

    It has the proofs and refusals of an invalidation. An invalidated store stays as it is.
    """
    expected = parse_number(expected_bound, "expected_bound")
    proofs = Proofs(nodes, offline_proofs, timelock_proof, accept_unproven, max_proof_age)
    with closing(open_store(kvs)) as store:
        before = store.read()
        require_usable(before)
        number = before.bound or before.backup or 0
        if number != expected:
            raise another_number(number, expected)
        if not before.guarded:
            return change_result(already_made(store, before, caller.check_mode), proofs)
        guard = require_proofs(store, proofs, expected)
        if caller.check_mode:
            return change_result(Change(True, before, StoreState(ACTIVE, bound=expected)), proofs)
        return change_result(store.open_up(guard), proofs)
