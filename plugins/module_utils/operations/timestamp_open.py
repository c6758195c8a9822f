# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lets an AtlasDB client migrate a store by itself again, after a rollback has closed the store against that."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import closing

from ..arguments import KVS, PROOFS
from ..bound import another_number, parse_number
from ..gate.bound_rules import require_handover_of_bound, require_usable
from ..gate.proof_rules import Proofs
from ..proofs import SESSIONS, has_each, stamp_now
from ..run.operation import Caller, Result, operation
from ..stores.bound_changes import already_made, change_result, read_for_gate
from ..stores.opening import open_store
from ..stores.waiting_clients import IDLE_SECONDS, Clients, open_closed_store
from .kvs_sessions_info import usual_session_names

ARGUMENT_SPEC = {
    "kvs": KVS,
    "expected_bound": {"type": "str", "required": True},
    "idle_seconds": {"type": "float", "default": IDLE_SECONDS},
    **PROOFS,
}


@operation(ARGUMENT_SPEC)
def timestamp_open(
    caller: Caller,
    *,
    kvs: Result,
    expected_bound: str,
    idle_seconds: float = IDLE_SECONDS,
    nodes: Sequence[str] = (),
    offline_proofs: Sequence[Result] = (),
    timelock_proof: Result | None = None,
    accept_unproven: str | None = None,
    max_proof_age: float = 300.0,
) -> Result:
    """Remove the guard that keeps an AtlasDB client from migrating the store by itself.

    It has the proofs and refusals of an invalidation, and those of ``open_closed_store``.
    An invalidated store stays as it is.
    """
    expected = parse_number(expected_bound, "expected_bound")
    proofs = Proofs(nodes, offline_proofs, timelock_proof, accept_unproven, max_proof_age, stamp_now())
    with closing(open_store(kvs)) as store:
        before = store.read()
        require_usable(before)
        number = before.bound or before.backup or 0
        if number != expected:
            raise another_number(number, expected)
        if not before.guarded:
            return change_result(already_made(store, before, caller.check_mode), proofs)
        guard = require_handover_of_bound(read_for_gate(store, before), proofs)
        clients = Clients(
            tuple(nodes), are_proved=has_each("process", nodes, offline_proofs),
            is_nobody_connected=has_each(SESSIONS, [None], offline_proofs), session_names=usual_session_names(kvs),
            idle_seconds=idle_seconds,
        )  # fmt: skip
        return change_result(open_closed_store(store, before, guard, clients, caller.check_mode), proofs)
