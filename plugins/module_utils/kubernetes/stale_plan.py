# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Refuses to stop a workload whose pods were replaced or scaled up since the plan."""

from __future__ import annotations

from collections.abc import Mapping

from ..refusal import Refusal
from .workload import Workload

_WAIT_FOR_PODS_ADVICE = "Wait until all its pods are ready. A new run takes them as they are then."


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
        found = f"The cluster has replaced {', '.join(sorted(leaving.values()))} since the plan"
        raise Refusal("plan-stale", f"{found}, by {successors}." if successors else f"{found}.", _WAIT_FOR_PODS_ADVICE)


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
        raise Refusal("plan-stale", found, "Find what has scaled it. Without one election, scale it to 1 at once.")


def _find_unplanned_pods(workload: Workload, planned: Mapping[str, str]) -> list[str]:
    return sorted(pod.name for pod in workload.live_pods if pod.uid not in planned)
