# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Take, write and give back the record of a service."""

from __future__ import annotations

from contextlib import closing
from typing import cast

from ..arguments import KVS
from ..gate.changes import Start, decide_write
from ..gate.epochs import require_guard
from ..gate.locking import begin
from ..gate.proof_rules import expire_readings
from ..gate.restores import require_may_lock
from ..identity import Identity, require_same_store
from ..proofs import Guard, describe, stamp_now
from ..readings import Observations, StoreReading
from ..refusal import Refusal, advise_on_lock
from ..route import get_current_route
from ..run.holder import holder_gone, holder_lives, refuse_suspended
from ..run.operation import Caller, Result, operation
from ..sources import as_entry
from ..stores.bound_changes import read_bound, read_for_gate
from ..stores.interface import Store
from ..stores.lock import Claim, must_take, noted, released_by, taken
from ..stores.opening import open_store
from ..stores.record import HandoverRecord, NodeTimestampSources, RecordedRunState, RunLockHolder
from ..timelock.servers import is_same_cluster

ARGUMENT_SPEC = {
    "kvs": KVS,
    "service": {"type": "str", "required": True},
    "state": {"type": "str", "required": True, "choices": ["taken", "noted", "released", "freed"]},
    "run_id": {"type": "str", "required": True},
    "epoch": {"type": "int"},
    "holder": {"type": "dict"},
    "take_over": {"type": "str"},
    "obeyed_epoch": {"type": "int", "default": 0},
    "planned_epoch": {"type": "int"},
    "sides": {"type": "dict"},
    "planned_sides": {"type": "dict"},
    "changes": {"type": "dict", "default": {}},
    "kvs_identity": {"type": "dict"},
    "observations": {"type": "dict"},
    "start": {"type": "dict"},
}
RULES = {"required_if": [("state", "noted", ["epoch"]), ("state", "released", ["epoch"])]}


@operation(ARGUMENT_SPEC, **RULES)
def handover_record(
    caller: Caller,
    *,
    kvs: Result,
    service: str,
    state: str,
    run_id: str,
    epoch: int | None = None,
    holder: RunLockHolder | None = None,
    take_over: str | None = None,
    obeyed_epoch: int = 0,
    planned_epoch: int | None = None,
    sides: NodeTimestampSources | None = None,
    planned_sides: NodeTimestampSources | None = None,
    changes: RecordedRunState | None = None,
    kvs_identity: Identity | None = None,
    observations: Result | None = None,
    start: Result | None = None,
) -> Result:
    """Bring the record into ``state``; see the module's RETURN.

    Raises Refusal: OperatorLocked, ``operator-lock-lost``, ``plan-stale``, ``kvs-denied``, ``kvs-identity``, and as
    the gate does.
    """
    with closing(open_store(kvs)) as store:
        if kvs_identity is not None:
            require_same_store(kvs_identity, store.identity())
        before, seen = store.record(), Observations.from_data(observations) if observations else None
        if state == "taken":
            holder = {**(holder or {}), "run_id": run_id}
            reading = read_for_gate(store) if seen else None
            sides = _read_sides(reading, seen) if seen else sides
            claim = Claim(sides, planned_sides, changes if seen else None) if sides else None
            if not caller.check_mode:
                after = store.take_lock(holder, service, take_over, obeyed_epoch, planned_epoch, claim)
                return {**_result(before, after), **({"bound_read": reading.bound_reading._asdict()} if seen else {})}
            if not must_take(before, service, run_id, take_over, planned_epoch):
                return _result(before, before)
            return _result(before, taken(before, holder, obeyed_epoch, claim))
        if state == "freed":
            return _free(store, before, run_id, caller.check_mode)
        guard, release, granted = Guard(run_id, epoch), state == "released", {}
        if caller.check_mode or start:
            require_guard(before, guard)
        if seen:
            found = read_bound(store)
            reading = StoreReading.from_result(found)
            grant = decide_write(reading, seen, changes, start and Start(**start), guard, stamp_now())
            changes = grant.changes
            granted = {"permits": grant.permits, "left_out": grant.left_out, "punch_scan": found["punch_scan"]}
        after = noted(before, guard, changes, release) if caller.check_mode else store.note(guard, changes, release)
        return {**_result(before, after), **granted}


def _read_sides(reading: StoreReading, seen: Observations) -> NodeTimestampSources:
    """Return the record of the nodes with which the gate lets a run begin. The lock gives it its epoch."""
    require_may_lock(reading, seen)
    seen = seen._replace(nodes=expire_readings(seen, stamp_now()))
    servers = reading.record.get("servers")
    is_same = not servers or is_same_cluster(servers, seen.servers, get_current_route().resolve_host)
    return cast(NodeTimestampSources, as_entry(begin(reading, seen, is_same), 0, reading.identity.get("timeline")))


def _free(store: Store, before: HandoverRecord | None, dead: str, check_mode: bool) -> dict:
    """Release the lock of the run ``dead`` in that run's own epoch.

    A new epoch could hide that the record is older than what the nodes have obeyed.
    """
    if before is None or not before.holder:
        nothing = before or HandoverRecord(0, None, {})
        return {**_result(nothing, nothing), "msg": "No run has the lock."}
    holder, who = before.holder, describe(before.holder)
    if holder.get("run_id") != dead:
        do = "Correct timelock_take_over_run. If you meant another service, leave this one out with --limit."
        raise Refusal("operator-locked", f"The service is locked by {who}, not by run {dead}.", do)
    if suspended := refuse_suspended(holder, f"The service is locked by {who}."):
        raise suspended
    if holder_lives(holder):
        do = "Wait for that run to end. If it hangs, end its processes first."
        raise Refusal("operator-locked", f"The service is locked by {who}, and that run is still alive.", do)
    guard = Guard(dead, before.epoch)
    changes: RecordedRunState = {"freed": released_by(guard)}
    after = noted(before, guard, changes, True)
    if not check_mode:
        store.note(guard, changes, True)
        after = store.record() or before
        if after.holder:
            found = f"The lock was released, but the service is now locked by {describe(after.holder)}."
            raise Refusal("operator-locked", found, advise_on_lock(after.holder))
    said = f"{'Would release' if check_mode else 'Released'} the lock of {who}."
    if not holder_gone(holder):
        said += " This machine cannot see whether that run has ended."
    if after.document.get("unfinished"):
        said += " Its work is unfinished, and held nodes stay held: status.yml says how to continue."
    return {**_result(before, after), "msg": said}


def _result(before: HandoverRecord | None, after: HandoverRecord) -> dict:
    return {"changed": after != before, **vars(after)}
