# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Ask the cluster, while the pods still serve, whether it will accept all that a run and its rollback need."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor

from ...findings import DRY_RUN, NOTE, Finding, FindingData
from ...refusal import Refusal
from ..kubectl import Write
from ..workload import Workload
from .next_pod import check_next_pod
from .recording import Change, record_writes

_CALLS_AT_ONCE = 4
_OVERTAKEN = "config-changed"
"""The code for an object that has come, changed or gone since it was read. That says nothing of the cluster's rules."""


def check_admission(workload: Workload, change: Change) -> list[FindingData]:
    """Return what server-side dry runs find against the ``change``. They store nothing.

    A workload without a ready pod is not asked about: a refusal would only keep it down.
    """
    if not workload.ready_pods:
        return []
    try:
        writes = record_writes(workload, change)
    except Refusal as refusal:
        found = f"The cluster was not asked whether it accepts the run's writes: {refusal.found}"
        of_writes = [refusal.copy_with(found=found, kind=NOTE)]
    else:
        of_writes = list(_check_writes(workload, writes))
    return [finding.copy_with(concerns=DRY_RUN).as_objection() for finding in (*of_writes, *check_next_pod(workload))]


def _check_writes(workload: Workload, writes: Sequence[Write]) -> Iterator[Finding]:
    """Object to the first write to each object that the cluster rejects."""
    with ThreadPoolExecutor(_CALLS_AT_ONCE) as pool:
        rejections = list(pool.map(workload.kubectl.dry_run, writes))
    named: set[str] = set()
    for write, rejection in zip(writes, rejections):
        if rejection and rejection.refusal.code != _OVERTAKEN and named.isdisjoint(write.names):
            named.update(write.names)
            found = f"The cluster rejects a write of the run or its rollback. In a dry run, {rejection.refusal.found}"
            yield rejection.refusal.copy_with(found=found)
