# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Make the bound of a key-value service live again, above all earlier timestamps."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import closing

from ..arguments import KVS, PROOFS
from ..bound import ACTIVE, StoreState, is_restored, out_of_range, parse_number
from ..gate.bound_rules import next_bound, require_embedded_service, require_restorable, require_serving
from ..gate.epochs import require_guard
from ..gate.live_bound import BoundRequest, decide_live_bound
from ..gate.proof_rules import Proofs
from ..proofs import SERVING, has_each, stamp_now
from ..refusal import Refusal
from ..run.operation import Caller, Result, operation
from ..stores.bound_changes import already_made, change_result, read_for_gate, require_standbys
from ..stores.interface import Change, Store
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
    of_nodes = proofs._replace(offline=node_proofs, timelock=None)
    request = BoundRequest(minimum, raise_only, guarded, timelock_lost)
    with closing(open_store(kvs)) as store:
        before = store.read()
        if not _is_opening(before, request, of_nodes):
            change = _make_live(store, before, request, proofs, of_nodes, idle_seconds, caller.check_mode)
            return change_result(change, proofs)

        guard = require_serving(before, minimum, of_nodes)
        require_embedded_service(read_for_gate(store), guard)
        clients = Clients(
            tuple(nodes), are_proved=has_each(SERVING, nodes, node_proofs), is_nobody_connected=False,
            session_names=usual_session_names(kvs), idle_seconds=idle_seconds,
        )  # fmt: skip
        return change_result(open_closed_store(store, before, guard, clients, caller.check_mode), proofs)


def _is_opening(before: StoreState, request: BoundRequest, of_nodes: Proofs) -> bool:
    """Return whether the task is to open a closed store, and to leave its bound as it is."""
    if not before.guarded or request.guarded or request.raise_only:
        return False
    if of_nodes.offline:
        return True  # The bound is never raised under nodes that are said to serve.
    return is_restored(before, request.at_least, guarded=False)


def _make_live(
    store: Store,
    before: StoreState,
    request: BoundRequest,
    proofs: Proofs,
    of_nodes: Proofs,
    idle_seconds: float,
    check_mode: bool,
) -> Change:
    """Reactivate or raise the bound, as far as the gate says."""
    require_restorable(before, request.raise_only, request.guarded)
    if is_restored(before, request.at_least, request.guarded):
        return already_made(store, before, check_mode)

    leave = decide_live_bound(read_for_gate(store, before), proofs, of_nodes, request)
    if leave.must_watch_punches:
        require_guard(store.record(), leave.guard)
        require_no_writer(store, idle_seconds)

    if check_mode:
        require_guard(store.record(), leave.guard)
        require_standbys(store)
        bound = next_bound(before, leave.at_least, store.record())
        return Change(True, before, StoreState(ACTIVE, bound, guarded=request.guarded or before.guarded))
    return store.restore(leave.at_least, leave.guard, request.raise_only, request.guarded)
