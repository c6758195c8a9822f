# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The proofs needed to start a node after a rename, or for a client's own migration. No effect checks them there."""

from __future__ import annotations

from ..proofs import Guard, guard_of, require_offline, require_timelock
from ..refusal import Refusal
from ..timelock.cluster import require_quiet
from .reverse_checks import require_above_known


def proved(params: dict, nodes: list | None, ts: int) -> dict:
    """The handover with which a node may start: ``nodes`` are offline, and the plan's namespace is above ``ts``.

    ``nodes`` is None if the store is invalidated, so no node needs a proof. All proofs must be taken under the lock of
    ``run_id`` in ``epoch``, and ``store`` must be read after them.

    Raises Refusal as require_offline and require_timelock do, and ``operator-lock-lost``.
    """
    proof, proofs, limit = params["timelock_proof"], params["proofs"], params["max_proof_age"]
    identity, namespace = params["store"]["identity"], params["plan"]["namespace"]
    guard = Guard(params["run_id"], params["epoch"])
    if guard_of([*([proof] if proof else []), *proofs]) != guard:
        raise Refusal("operator-lock-lost", f"The proofs are not of run {guard.run_id}, epoch {guard.epoch}.")
    if nodes is not None:
        require_offline(nodes, proofs, identity, limit, bool(params["accept_unproven"]))
    require_timelock(proof, identity, ts, limit)
    if proof["namespace"] != namespace:
        found = f"The namespace {proof['namespace']} was fast-forwarded, and the nodes are to have {namespace}."
        raise Refusal("proof-missing", found)
    accepted = params["accept_unproven"] if nodes is not None else None
    return {
        "handover": {**vars(guard), "namespace": namespace, "ts": str(ts)},
        "accepted_unproven": accepted,
    }


def rename_at(params: dict) -> dict:
    """TS, the last timestamp of the old namespace, as decimal text.

    Raises Refusal ``timelock-behind-backup`` where TimeLock is below what is known to have been given out.
    """
    return {"ts": str(require_above_known(params, "timelock-behind-backup"))}


def renamed(params: dict) -> dict:
    """The handover with which nodes may start on the new namespace: it is above TS, and nobody is on the old one.

    ``earlier`` (which is TS) and ``later`` are timestamps of the old namespace. ``store`` was read back.
    """
    ts = params["earlier"]["fresh_timestamp"]
    given = proved(params, params["plan"]["nodes"], ts)
    fresh = int(params["fresh_timestamp"])
    if fresh <= ts:
        raise Refusal("timelock-behind", f"TimeLock's fresh timestamp {fresh} is not above {ts}.")
    require_quiet(params["earlier"], params["later"])
    return given
