# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps of an automated migration, in which the first node's AtlasDB client invalidates the store itself."""

from __future__ import annotations

from ..bound import ACTIVE, another_number
from ..operations.timestamp_info import timestamp_info
from ..operations.timestamp_open import timestamp_open
from .checks.migration import get_bound_or_backup, require_outage_within_limit
from .coordinator import (
    StepModuleCaller,
    get_lock_arguments,
    get_outage_seconds,
    poll_store_until,
    query_timelock,
    require_no_other_sessions,
)
from .leave_namespace import build_new_idle_period, read_store_and_client_writes
from .migrate import allow_first_start, restart_first
from .node_progress import exclude_dropped_nodes, prove_nodes_stopped
from .permits import collect_observations
from .results import FirstStartResult, SelfMigrationApproval
from .step_input import StepInput


def let_migrate(caller: StepModuleCaller, inputs: StepInput) -> SelfMigrationApproval:
    """Prove it safe for the first node's AtlasDB client to migrate by itself, and record that it may do so.

    That takes all proofs that an invalidation needs. The service can be restored until this step. The client pings
    TimeLock, invalidates its store and fast-forwards, in this order. TimeLock is above TS already, so no timestamp goes
    back even if the client does less.
    """
    context, before, result = inputs.context, inputs.bound.store, caller.track_result(SelfMigrationApproval())
    stops, sessions = prove_nodes_stopped(inputs), require_no_other_sessions(caller, inputs)
    result.proofs = [*stops, *filter(None, [sessions["proof"]])]
    fresh = query_timelock(caller, context, kvs_identity=before["identity"], **get_lock_arguments(context))
    result.fresh_timestamp, result.leader = fresh["fresh_timestamp"], fresh["leader"]
    result.store = read_store_and_client_writes(caller, context, fresh)
    result.idle = build_new_idle_period(inputs, fresh, result.store)
    require_outage_within_limit(inputs.plan, get_outage_seconds(context), context.window_limit)
    if (number := get_bound_or_backup(result.store)) != int(inputs.bound.ts):
        raise another_number(number, int(inputs.bound.ts))
    seen = collect_observations(inputs, sessions, fresh["timelock_proof"])
    allow_first_start(caller, inputs, result, seen, {"own_migration": True})
    result.first_handover = {
        "run_id": context.run_id,
        "epoch": context.epoch,
        "namespace": context.namespace,
        "ts": inputs.bound.ts,
    }
    result.timelock_proof = fresh["timelock_proof"]
    result.accepted_unproven = context.accept_unproven if result.store["state"] == ACTIVE else None
    return result


def open_for_client(caller: StepModuleCaller, inputs: StepInput) -> None:
    """Remove the guard, left by an earlier rollback, that keeps the AtlasDB client from migrating by itself.

    After ``let_migrate`` no node is restored, so no restored node finds the store open.
    """
    context, allowed = inputs.context, inputs.read_back
    if allowed.store["guarded"]:
        timestamp_open(
            caller, kvs=context.kvs, expected_bound=inputs.bound.ts, nodes=exclude_dropped_nodes(inputs, context.nodes),
            offline_proofs=allowed.proofs, timelock_proof=allowed.timelock_proof, idle_seconds=context.idle_seconds,
            accept_unproven=context.accept_unproven, max_proof_age=context.max_proof_age,
        )  # fmt: skip


def migrated(caller: StepModuleCaller, inputs: StepInput) -> FirstStartResult:
    """Wait until the first node serves on TimeLock and its client has invalidated the store.

    The invalidation is verified later. If no node serves yet, the result names the ``next`` one to try.
    """
    context, first = inputs.context, restart_first(caller, inputs)
    if first.next:
        return first
    first.store = poll_store_until(
        caller, context, lambda store: store["state"] != ACTIVE, "the node to invalidate the bound"
    )
    timestamp_info(caller, kvs=context.kvs, await_standbys=True)
    first.fresh_timestamp = query_timelock(caller, context)["fresh_timestamp"]
    return first
