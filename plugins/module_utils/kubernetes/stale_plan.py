# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds pods that the cluster has replaced or added since the plan."""

from __future__ import annotations

import itertools
from collections.abc import Mapping

from ..node.files.names import is_hold
from ..node.files.switching import SWITCHED
from ..refusal import Refusal
from .replaced_file import find_key_write_time
from .workload import Workload

_WAIT_FOR_PODS_ADVICE = "Wait until all pods of the workload are ready, and start a new run."
_OVERLAP_ADVICE = "If the logs show that two pods served at once, see 'Several elections' in the manual."


def warn_if_pods_overlapped(workload: Workload) -> None:
    """Warn if the only embedded pod of a Deployment has run beside another one, as after its deletion.

    A pod that was made under the hold has read that, and does not count unless it passes a readinessProbe.
    """
    if not _has_one_embedded_pod(workload):
        return
    is_held = is_hold(workload.get_config_content(workload.install))
    held_at = (is_held and find_key_write_time(workload, workload.install)) or float("inf")
    periods = {
        pod.name: period
        for pod in workload.pods
        if pod.may_run or pod.uid in workload.saved.awaited
        if pod.created_at <= held_at or (pod.is_ready and workload.is_probed)
        if (period := pod.get_run_period(workload.container["name"]))
    }
    for (one, (start, end)), (other, (other_start, other_end)) in itertools.combinations(sorted(periods.items()), 2):
        if start < other_end and other_start < end:
            found = f"Timestamps may have gone back: {one} and {other} both ran with embedded timestamps at once."
            workload.warnings.append(f"{found} {_OVERLAP_ADVICE}")


def _has_one_embedded_pod(workload: Workload) -> bool:
    """Return whether the run is stopping a Deployment whose single pod issues its own timestamps."""
    switch = workload.saved.switch
    is_migrated = workload.is_on_timelock or (switch and switch.how == SWITCHED)
    return workload.is_single_pod_deployment and bool(workload.saved.staged) and not (is_migrated or workload.siblings)


def refuse_if_pods_replaced(workload: Workload, planned: Mapping[str, str]) -> None:
    """Refuse as ``plan-stale`` if pods that the plan saw have since been evicted or deleted in an orderly way.

    They have left or are leaving, and no finalizer keeps them, so the stop could not count on seeing their end. The
    kubelet's event proves no end either. It only tells a pod that its kubelet stopped from one whose machine is lost.
    """
    switch = workload.saved.switch
    is_starting = bool(switch and not switch.served)
    # While a run's start has not succeeded, a refusal would keep the service down.
    ending = {pod.uid for pod in workload.live_pods if pod.is_terminating and not (pod.has_finalizer or is_starting)}
    kept = {pod.uid for pod in workload.pods} - ending
    leaving = {uid: name for uid, name in planned.items() if uid not in kept}
    if not leaving:
        return
    events = workload.kubectl.list_objects("events", "--field-selector=reason=Killing")
    if leaving.keys() <= {event["involvedObject"].get("uid") for event in events}:
        successors = ", ".join(_find_unplanned_pods(workload, planned))
        found = f"Kubernetes has replaced {', '.join(sorted(leaving.values()))} since the plan"
        do = f"{_OVERLAP_ADVICE} {_WAIT_FOR_PODS_ADVICE}" if _has_one_embedded_pod(workload) else _WAIT_FOR_PODS_ADVICE
        raise Refusal("plan-stale", f"{found}, by {successors}." if successors else f"{found}.", do)


def refuse_if_scaled_up_from_one(workload: Workload, planned: Mapping[str, str]) -> None:
    """Refuse if a workload that has or is to get an embedded file had one pod at the plan, and has more replicas now.

    The refusal is ``plan-stale``: the plan has required no election of it.
    """
    new = _find_unplanned_pods(workload, planned)
    staged, switch = workload.saved.staged, workload.saved.switch
    # The pods of a start that has failed may still be coming, and a refusal would keep the service down.
    goes_back = bool(staged and staged.embedded) and not (switch and not switch.served)
    if len(planned) == 1 and new and workload.replicas > 1 and (goes_back or not workload.is_on_timelock):
        found = f"{workload.name} had one pod at the plan, and has {workload.replicas} replicas now."
        raise Refusal("plan-stale", found, "Find what scaled it. Unless its pods elect one leader, scale it to 1 now.")


def _find_unplanned_pods(workload: Workload, planned: Mapping[str, str]) -> list[str]:
    return sorted(pod.name for pod in workload.live_pods if pod.uid not in planned)
