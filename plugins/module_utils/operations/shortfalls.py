# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps repeated plans from curing the refusal of a TimeLock that is behind.

TimeLock shows its counter only by issuing a timestamp, so each plan narrows the gap that it refuses by one. Once the
gap is small, the record counts these timestamps, and later plans leave them out. A fast-forward ends that.
"""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import closing, suppress

from ..planning.checks.numbers import issued
from ..planning.on_record import OnRecord
from ..planning.service_plan import ServicePlan
from ..planning.store_look import StoreLook
from ..proofs import Guard
from ..refusal import Refusal
from ..run.operation import Result
from ..stores.opening import open_store
from ..stores.record import Shortfall

_SMALL_GAP = 20
_BEHIND = ("timelock-behind-backup", "reverse-timelock-lost", "bound-contradicted")


def discount_own_timestamps(
    fresh: Mapping[str, int | Refusal], stores: Mapping[str, StoreLook]
) -> dict[str, int | Refusal]:
    """Return the ``fresh`` timestamp of each namespace as it would be if no refused plan had taken one."""
    discounted = dict(fresh)
    for store in stores.values():
        for namespace, shortfall in (store.get("record") or {}).get("shortfalls", {}).items():
            if fresh.get(namespace) == int(shortfall["last"]) + 1:
                discounted[namespace] = int(shortfall["first"])
    return discounted


def record_shortfalls(
    kvs: Result, plan: ServicePlan, fresh: Mapping[str, int | Refusal], discounted: Mapping[str, int | Refusal]
) -> None:
    """Record the timestamps that the ``plan`` has taken, if it refuses TimeLock for a small gap."""
    if not plan.record or not any(finding["code"] in _BEHIND for finding in plan.findings):
        return
    known = [number for _source, number in issued(plan.backup, plan.corroboration, plan.record)]
    highest = max(*known, int(plan.record.get("highest_issued") or 0))
    own = OnRecord(plan.record).namespaces
    shortfalls = {
        namespace: Shortfall(first=str(first), last=str(fresh[namespace]))
        for namespace, first in discounted.items()
        if namespace in own and isinstance(first, int) and 0 <= highest - first < _SMALL_GAP
    }
    if shortfalls:
        # No plan asks TimeLock while a live run has the lock. The refusal stands whether or not this write succeeds.
        holder = plan.record["holder"]
        guard = Guard(holder["run_id"], plan.record["epoch"]) if holder else None
        with suppress(Refusal), closing(open_store(kvs)) as store:
            store.note(guard, {"shortfalls": shortfalls}, False)
