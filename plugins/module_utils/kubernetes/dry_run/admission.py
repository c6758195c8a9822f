# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Asks the cluster by dry runs, before any pod stops, whether it will accept all writes of a run and its rollback."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor

from ...findings import DRY_RUN, NOTE, Finding, FindingData
from ...refusal import Refusal
from ..kubectl import WriteRequest
from ..workload import Workload
from .next_pod import check_new_pod_admission
from .recording import DryRunConfigChange, record_writes

_MAX_PARALLEL_CALLS = 4
_CONFLICT_CODE = "config-changed"
"""The refusal code for an object that was created, changed or deleted since it was read. No rule has objected."""


def check_admission(workload: Workload, change: DryRunConfigChange) -> list[FindingData]:
    """Return the findings from server-side dry runs of the ``change`` and of a new pod. Nothing is stored.

    A workload without a ready pod is not asked about: a refusal would only keep it down.
    """
    if not workload.ready_pods:
        return []
    try:
        writes = record_writes(workload, change)
    except Refusal as refusal:
        found = f"The dry run of the run's changes to the cluster was skipped: {refusal.found}"
        write_findings = [refusal.copy_with(found=found, kind=NOTE)]
    else:
        write_findings = list(_dry_run_writes(workload, writes))
    return [
        finding.copy_with(concerns=DRY_RUN).as_stop_check_entry()
        for finding in (*write_findings, *check_new_pod_admission(workload))
    ]


def _dry_run_writes(workload: Workload, writes: Sequence[WriteRequest]) -> Iterator[Finding]:
    """Send the ``writes`` as dry runs, and yield a refusal for the first rejected write to each object."""
    with ThreadPoolExecutor(_MAX_PARALLEL_CALLS) as pool:
        rejections = list(pool.map(workload.kubectl.dry_run, writes))
    named: set[str] = set()
    for write, rejection in zip(writes, rejections):
        if rejection and rejection.refusal.code != _CONFLICT_CODE and named.isdisjoint(write.names):
            named.update(write.names)
            found = f"Kubernetes rejects a change of the run or its rollback. In a dry run, {rejection.refusal.found}"
            yield rejection.refusal.copy_with(found=found)
