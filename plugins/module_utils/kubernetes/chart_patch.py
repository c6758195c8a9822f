# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The change that a run has made to a workload's configuration, for the patch of its chart or repository."""

from __future__ import annotations

from ..client_config.patch import FileChange
from ..node.files.switching import PUT_BACK, REVERSED
from .workload import Workload


def list_chart_changes(workload: Workload) -> list[FileChange]:
    """Return the files that differ between the deployed configuration and the one that the run wrote.

    Of several workloads with one file, only the first has any.
    """
    switch = workload.saved.switch
    if not switch or any(sibling.name < workload.name for sibling in workload.siblings):
        return []
    read, needs = workload.get_file_by_hash, describe_chart_needs(workload)
    return [
        FileChange(key.key, f"{key}. {needs}" if needs else str(key), read(deployed), read(new), key.is_secret)
        for key, deployed, new in zip(workload.config_keys, switch.deployed, switch.new)
        if deployed != new
    ]


def describe_chart_needs(workload: Workload) -> str | None:
    """Return what the chart of a single embedded pod must have besides the file; None if the run gives no cause.

    After a rollback the cluster does not show what the chart has: replicas and strategy may have been set by hand.
    """
    how = workload.saved.switch and workload.saved.switch.how
    has_cause = how == REVERSED or (how == PUT_BACK and "strategy" in workload.saved.former)
    if not has_cause or workload.target_replicas != 1:
        return None
    kept = " and keeps the strategy Recreate" if workload.is_single_pod_deployment else ""
    strategy = ", 'strategy: {type: Recreate}'" if kept else ""
    return (
        f"Before the next deployment, make sure that the chart has 'replicas: 1'{strategy} and no autoscaler."
        f" Timestamps go back unless {workload.name} has one pod{kept}."
    )
