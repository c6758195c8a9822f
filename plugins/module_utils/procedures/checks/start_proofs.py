# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The checks of handover_check before a node starts after a rename, or migrates itself. The roles ask the gate."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from ...gate.proof_rules import Proofs, guard_of, require_offline
from ...gate.sources import format_timelock_source
from ...gate.starts import require_above
from ...planning.service_plan import ServicePlan
from ...proofs import Guard, stamp_now
from ...readings import StoreReading
from ...refusal import Refusal
from ...run.operation import Result
from ...timelock.cluster import require_namespace_idle


class Evidence(NamedTuple):
    """Proofs that were taken under the lock of ``run_id`` in ``epoch``, and the ``store`` as it was read after them."""

    store: Result
    proofs: Sequence[Result]
    timelock_proof: Result | None
    run_id: str
    epoch: int
    max_proof_age: float
    accept_unproven: str | None


def proved(plan: ServicePlan, evidence: Evidence, is_offline: bool, ts: int) -> Result:
    """Return the ``handover`` with which a node may start: the plan's namespace is above ``ts``, and nodes are offline.

    Without ``is_offline`` an earlier run has used those proofs, and nodes may serve since.
    """
    store, guard = StoreReading.from_result(evidence.store), Guard(evidence.run_id, evidence.epoch)
    given = evidence.proofs, evidence.timelock_proof, evidence.accept_unproven, evidence.max_proof_age
    proofs = Proofs(plan.nodes, *given, stamp_now())
    if guard_of([*filter(None, [proofs.timelock]), *proofs.offline]) != guard:
        raise Refusal("operator-lock-lost", f"The proofs are not of run {guard.run_id}, epoch {guard.epoch}.")
    if is_offline:
        require_offline(proofs, store.identity)
    require_above(proofs, store, format_timelock_source(plan.namespace), ts)
    handover = {**vars(guard), "namespace": plan.namespace, "ts": str(ts)}
    return {"handover": handover, "accepted_unproven": evidence.accept_unproven if is_offline else None}


def renamed(plan: ServicePlan, evidence: Evidence, fresh: int, earlier: Result, later: Result) -> Result:
    """Nodes may start on the new namespace: its ``fresh`` timestamp is above TS, and nobody is on the old one.

    ``earlier`` (which is TS) and ``later`` are timestamps of the old namespace.
    """
    ts = earlier["fresh_timestamp"]
    start = proved(plan, evidence, True, ts)
    if fresh <= ts:
        raise Refusal(
            "timelock-behind",
            f"TimeLock's fresh timestamp {fresh} is not above TS, the store's bound after the stop, which is {ts}.",
        )
    require_namespace_idle(earlier, later)
    return start
