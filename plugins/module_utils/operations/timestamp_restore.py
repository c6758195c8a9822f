# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Make the bound of a key-value service live again, above all earlier timestamps."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import closing

from ..arguments import KVS, PROOFS
from ..bound import ACTIVE, StoreState, is_restored, out_of_range, parse_number
from ..gate.bound_rules import (
    has_moved_to_timelock,
    is_renewal,
    next_bound,
    require_above_issued,
    require_embedded_service,
    require_proofs,
    require_reactivation,
    require_restorable,
)
from ..gate.epochs import require_guard
from ..gate.proof_rules import Proofs, guard_of, require_each
from ..gate.second_service import require_no_hidden_service
from ..proofs import CONFIGURED, LOCK, NAME_NODES, ONE_RUN, SERVING, Guard, has_each, stamp_now
from ..refusal import Refusal
from ..run.operation import Caller, Result, operation
from ..sources import Sources
from ..stores.bound_changes import already_made, change_result, read_for_gate, require_standbys
from ..stores.interface import Change
from ..stores.opening import open_store
from ..stores.waiting_clients import IDLE_SECONDS, Clients, open_closed_store, require_no_writer
from .kvs_sessions_info import usual_session_names

ARGUMENT_SPEC = {
    "kvs": KVS,
    "at_least": {"type": "str", "required": True},
    "raise_only": {"type": "bool", "default": False},
    "guarded": {"type": "bool", "default": False},
    "node_proofs": {"type": "list", "elements": "dict", "default": []},
    "timelock_lost": {"type": "bool", "default": False},
    "idle_seconds": {"type": "float", "default": IDLE_SECONDS},
    **PROOFS,
}


@operation(ARGUMENT_SPEC)
def timestamp_restore(
    caller: Caller,
    *,
    kvs: Result,
    at_least: str,
    raise_only: bool = False,
    guarded: bool = False,
    node_proofs: Sequence[Result] = (),
    timelock_lost: bool = False,
    idle_seconds: float = IDLE_SECONDS,
    nodes: Sequence[str] = (),
    offline_proofs: Sequence[Result] = (),
    timelock_proof: Result | None = None,
    accept_unproven: str | None = None,
    max_proof_age: float = 300.0,
) -> Result:
    """Make the bound live at the largest of at_least, TimeLock's proof, backup + 1 and each number on record + 1.

    Raises Refusal: ``bound-out-of-range``, ``bound-moved``, ``proof-missing``, ``timelock-behind``, ``kvs-identity``,
    ``operator-lock-lost``, ``operator-locked``, ``kvs-lock-held``, ``kvs-standby-away``,
    ``kvs-client-waiting``, ``bound-contradicted``, ``timelock-not-quiet``, or the state's own code.
    """
    minimum = parse_number(at_least, "at_least")
    problem = out_of_range(minimum)
    if problem:
        raise Refusal("bound-out-of-range", problem)
    proofs = Proofs(nodes, offline_proofs, timelock_proof, accept_unproven, max_proof_age, stamp_now())
    with closing(open_store(kvs)) as store:
        before = store.read()
        # The bound is never raised under nodes that are said to serve.
        only_raises = raise_only or not (node_proofs or is_restored(before, minimum, guarded))
        if before.guarded and not (guarded or only_raises):
            guard = _require_serving(before, minimum, proofs._replace(offline=node_proofs))
            require_embedded_service(read_for_gate(store), guard)
            clients = Clients(
                tuple(nodes), are_proved=has_each(SERVING, nodes, node_proofs), is_nobody_connected=False,
                session_names=usual_session_names(kvs), idle_seconds=idle_seconds,
            )  # fmt: skip
            return change_result(open_closed_store(store, before, guard, clients, caller.check_mode), proofs)
        require_restorable(before, raise_only, guarded)
        if is_restored(before, minimum, guarded):
            return change_result(already_made(store, before, caller.check_mode), proofs)
        if guarded and not raise_only:
            # When the store becomes live, no node may have a file for TimeLock, not even a kept one.
            require_each(proofs._replace(offline=node_proofs), CONFIGURED)
        reading = read_for_gate(store, before)
        if before.state == ACTIVE:
            # Outside a rollback nobody has used TimeLock while the store is active, so a raise asks nothing of that.
            guard = require_proofs(reading, proofs, 0 if guarded and not (timelock_lost or raise_only) else None)
            if (sources := Sources.of_run(reading, guard)) and minimum == reading.get_recorded("repair"):
                require_no_hidden_service(sources, reading, proofs)  # The new bound would hide its block.
        else:
            guard = require_reactivation(reading, proofs, minimum, timelock_lost)
        if guarded and guard_of(node_proofs) not in (None, guard):
            raise Refusal("operator-lock-lost", "Another run made the checks of the nodes' files.", ONE_RUN)
        if timelock_proof:
            minimum = max(minimum, int(timelock_proof["fresh_timestamp"]))
        require_above_issued(reading, minimum)
        if has_moved_to_timelock(reading):
            if not (is_renewal(reading, minimum) or has_each("process", nodes, offline_proofs)):
                require_guard(store.record(), guard)
                require_no_writer(store, idle_seconds)
            minimum = max(minimum, reading.highest)
        if caller.check_mode:
            require_guard(store.record(), guard)
            require_standbys(store)
            after = StoreState(ACTIVE, next_bound(before, minimum, store.record()), guarded=guarded or before.guarded)
            return change_result(Change(True, before, after), proofs)
        return change_result(store.restore(minimum, guard, raise_only, guarded), proofs)


def _require_serving(before: StoreState, at_least: int, proofs: Proofs) -> Guard | None:
    """Refuse to open a guarded store unless every node is proved to serve on it; return the lock of those proofs."""
    if before.bound < at_least:
        raise Refusal("bound-moved", f"The store's bound is {before.bound}, below the required minimum {at_least}.")
    if proofs.find(LOCK):  # A repair has its record of the nodes, and counts the clients that write.
        return guard_of(proofs.offline)
    if not proofs.nodes and not proofs.accept_unproven:
        raise Refusal("proof-missing", "The option nodes is empty, so no node is known to serve.", NAME_NODES)
    require_each(proofs, SERVING)
    return guard_of(proofs.offline)
