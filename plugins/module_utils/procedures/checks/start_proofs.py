# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The proofs needed to start a node after a rename, or for a client's own migration. No effect checks them there."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from ...planning.service_plan import ServicePlan
from ...proofs import TAKE_AGAIN, Guard, guard_of, require_offline, require_timelock
from ...refusal import Refusal
from ...run.operation import Result
from ...timelock.cluster import require_namespace_idle
from ..results import StateBeforeFirstStart
from ..step_input import ServiceContext
from .rollback import require_above_known


class Evidence(NamedTuple):
    """Proofs that were taken under the lock of ``run_id`` in ``epoch``, and the ``store`` as it was read after them."""

    store: Result
    proofs: Sequence[Result]
    timelock_proof: Result | None
    run_id: str
    epoch: int
    max_proof_age: float
    accept_unproven: str | None

    @classmethod
    def of(cls, known: ServiceContext, found: StateBeforeFirstStart, timelock_proof: Result | None) -> Evidence:
        """From what a step has ``found`` under the lock of this run."""
        lock = known.run_id, known.epoch
        return cls(found.store, found.proofs, timelock_proof, *lock, known.max_proof_age, known.accept_unproven)


class Start(NamedTuple):
    """The ``handover`` with which a node may start, and the reason if a missing proof was accepted."""

    handover: Result
    accepted_unproven: str | None


def proved(plan: ServicePlan, evidence: Evidence, nodes: Sequence[str] | None, ts: int) -> Start:
    """A node may start: ``nodes`` are offline, and the plan's namespace is above ``ts``.

    ``nodes`` is None if an earlier run has used these proofs, and nodes may serve since.

    Raises Refusal as require_offline and require_timelock do, and ``operator-lock-lost``.
    """
    proof, proofs, limit = evidence.timelock_proof, list(evidence.proofs), evidence.max_proof_age
    identity, namespace = evidence.store["identity"], plan.namespace
    guard = Guard(evidence.run_id, evidence.epoch)
    if guard_of([*([proof] if proof else []), *proofs]) != guard:
        raise Refusal("operator-lock-lost", f"The proofs are not of run {guard.run_id}, epoch {guard.epoch}.")
    if nodes is not None:
        require_offline(list(nodes), proofs, identity, limit, bool(evidence.accept_unproven))
    require_timelock(proof, identity, ts, limit)
    forwarded = (proof or {})["namespace"]
    if forwarded != namespace:
        found = f"The namespace {forwarded} was fast-forwarded, but the nodes would use {namespace}."
        raise Refusal("proof-missing", found, TAKE_AGAIN)
    accepted = evidence.accept_unproven if nodes is not None else None
    return Start({**vars(guard), "namespace": namespace, "ts": str(ts)}, accepted)


def rename_at(plan: ServicePlan, last: int) -> int:
    """TS, which is the ``last`` timestamp of the old namespace.

    Raises Refusal ``timelock-behind-backup`` where TimeLock is below what is known to have been given out.
    """
    require_above_known(plan, last, "timelock-behind-backup")
    return last


def renamed(
    plan: ServicePlan, evidence: Evidence, nodes: Sequence[str] | None, fresh: int, earlier: Result, later: Result
) -> Start:
    """Nodes may start on the new namespace: its ``fresh`` timestamp is above TS, and nobody is on the old one.

    ``earlier`` (which is TS) and ``later`` are timestamps of the old namespace. ``nodes`` as in ``proved``.
    """
    ts = earlier["fresh_timestamp"]
    start = proved(plan, evidence, nodes, ts)
    if fresh <= ts:
        raise Refusal(
            "timelock-behind",
            f"TimeLock's fresh timestamp {fresh} is not above TS, the store's bound after the stop, which is {ts}.",
        )
    require_namespace_idle(earlier, later)
    return start
