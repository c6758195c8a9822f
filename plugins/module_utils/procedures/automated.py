# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps in which the client of the first node invalidates the store itself (timelock_migration: automated)."""

from __future__ import annotations

from ..bound import ACTIVE
from ..operations.timestamp_info import timestamp_info
from ..operations.timestamp_open import timestamp_open
from .checks.migration import prove_may_migrate_itself, require_within_limit
from .checks.start_proofs import Evidence
from .coordinator import Coordinator, ask_timelock, await_store, lock_arguments, prove_offline, seconds_down
from .leave_namespace import idle_from_now, read_store_to_watch
from .migrate import let_start, restart_first
from .results import FirstStart, ReadBackWithFirstHandover
from .standing import taking_part
from .step_input import StepInput


def let_migrate(caller: Coordinator, inputs: StepInput) -> ReadBackWithFirstHandover:
    """Record that a client may now invalidate the store itself, provided that the collection could do so.

    The service can be restored until this step. The client pings TimeLock, invalidates its store and fast-forwards, in
    this order. TimeLock is above TS already, so no timestamp goes back even if the client does less. The client's node
    needs ``first_handover`` to start.
    """
    context, before, found = inputs.context, inputs.bound.store, caller.begin(ReadBackWithFirstHandover())
    found.proofs = prove_offline(caller, inputs)
    fresh = ask_timelock(caller, context, kvs_identity=before["identity"], **lock_arguments(context))
    found.fresh_timestamp, found.leader = fresh["fresh_timestamp"], fresh["leader"]
    # The store is read again, since the sessions were checked at a later position than TS was read at.
    found.store = read_store_to_watch(caller, context, fresh)
    found.idle = idle_from_now(fresh, found.store)
    require_within_limit(inputs.plan, seconds_down(context), context.window_limit)
    plan = inputs.plan._replace(nodes=taking_part(inputs, context.nodes))
    start = prove_may_migrate_itself(plan, Evidence.of(context, found, fresh["timelock_proof"]), before)
    found.nodes = let_start(caller, inputs, {"own_migration": True})
    found.first_handover, found.accepted_unproven = start
    found.timelock_proof = fresh["timelock_proof"]
    return found


def open_for_client(caller: Coordinator, inputs: StepInput) -> None:
    """Open a store that a rollback has closed. After ``let_migrate`` no node is restored, so none finds it open."""
    context, allowed = inputs.context, inputs.read_back
    if allowed.store["guarded"]:
        timestamp_open(
            caller, kvs=context.kvs, expected_bound=inputs.bound.ts, nodes=taking_part(inputs, context.nodes),
            offline_proofs=allowed.proofs, timelock_proof=allowed.timelock_proof,
            accept_unproven=context.accept_unproven, max_proof_age=context.max_proof_age,
        )  # fmt: skip


def migrated(caller: Coordinator, inputs: StepInput) -> FirstStart:
    """Wait until the first node serves on TimeLock and has invalidated the store. The invalidation is checked later."""
    context, first = inputs.context, restart_first(caller, inputs)
    if first.next:
        return first
    first.store = await_store(caller, context, lambda store: store["state"] != ACTIVE)
    timestamp_info(caller, kvs=context.kvs, await_standbys=True)
    first.fresh_timestamp = ask_timelock(caller, context)["fresh_timestamp"]
    return first
