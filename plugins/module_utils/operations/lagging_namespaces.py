# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps repeated plans from advancing a lagging TimeLock namespace until it is no longer refused.

TimeLock shows its counter only by issuing a timestamp, so each plan narrows the gap that it refuses by one. Once the
gap is small, the record counts these timestamps, and later plans leave them out. A fast-forward ends that.
"""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import closing, suppress

from ..planning.service_plan import ServicePlan
from ..planning.service_record import StoredRunHistory
from ..planning.store_snapshot import StoreSnapshot
from ..proofs import Guard
from ..refusal import Refusal
from ..run.operation import Result
from ..stores.opening import open_store
from ..stores.record import TimestampsConsumedByPlans

_SMALL_GAP_TIMESTAMPS = 20
_TIMELOCK_BEHIND_CODES = ("timelock-behind-backup", "reverse-timelock-lost", "bound-contradicted")


def subtract_timestamps_used_by_plans(
    fresh: Mapping[str, int | Refusal], stores: Mapping[str, StoreSnapshot]
) -> dict[str, int | Refusal]:
    """Return each namespace's current TimeLock timestamp, minus those that earlier plans used up just by reading it.

    ``fresh`` has the timestamps as read. Only the plans that refused TimeLock for being behind count.
    """
    discounted = dict(fresh)
    for store in stores.values():
        for namespace, lag in (store.get("record") or {}).get("shortfalls", {}).items():
            if fresh.get(namespace) == int(lag["last"]) + 1:
                discounted[namespace] = int(lag["first"])
    return discounted


def record_timestamps_used_by_plans(
    kvs: Result, plan: ServicePlan, fresh: Mapping[str, int | Refusal], discounted: Mapping[str, int | Refusal]
) -> None:
    """Record the timestamps that planning has drawn from a TimeLock namespace that is slightly behind the store.

    This happens only if the ``plan`` refuses TimeLock for being behind.
    """
    if not plan.record or not any(
        finding["code"] in _TIMELOCK_BEHIND_CODES for finding in plan.refusals_and_drift_findings
    ):
        return
    known = [issued.number for issued in plan.known_numbers.issued]
    highest = max(*known, int(plan.record.get("highest_issued") or 0))
    own_namespaces = StoredRunHistory(plan.record).namespaces
    lagging = {
        namespace: TimestampsConsumedByPlans(first=str(first), last=str(fresh[namespace]))
        for namespace, first in discounted.items()
        if namespace in own_namespaces and isinstance(first, int) and 0 <= highest - first < _SMALL_GAP_TIMESTAMPS
    }
    if lagging:
        # No plan asks TimeLock while a live run has the lock. The refusal stands whether or not this write succeeds.
        holder = plan.record["holder"]
        guard = Guard(holder["run_id"], plan.record["epoch"]) if holder else None
        with suppress(Refusal), closing(open_store(kvs)) as store:
            store.note(guard, {"shortfalls": lagging}, False)
