# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What has become of a workload's pods between the plan and the stop."""

from __future__ import annotations

from collections.abc import Mapping

from ..refusal import Refusal
from .workload import Workload

_AWAIT_THEM = "Wait until all its pods are ready. A new run takes them as they are then."


def refuse_replaced_pods(workload: Workload, planned: Mapping[str, str]) -> None:
    """Refuse as ``plan-stale`` if pods of the plan have left, or are leaving, and their kubelets have stopped them.

    No finalizer keeps such a pod, so the stop could not count on seeing its end. The kubelet's event proves no end
    either. It only tells a pod that was evicted or deleted in order from one whose machine is lost.
    """
    switch = workload.notes.switch
    is_starting = bool(switch and not switch.served)
    # While a run's start has not succeeded, a refusal would keep the service down.
    ending = {pod.uid for pod in workload.live_pods if pod.is_deleted and not (pod.has_finalizer or is_starting)}
    kept = {pod.uid for pod in workload.pods} - ending
    leaving = {uid: name for uid, name in planned.items() if uid not in kept}
    if not leaving:
        return
    events = workload.kubectl.find("events", "--field-selector=reason=Killing")
    if leaving.keys() <= {event["involvedObject"].get("uid") for event in events}:
        successors = ", ".join(_find_new_pods(workload, planned))
        found = f"The cluster has replaced {', '.join(sorted(leaving.values()))} since the plan"
        raise Refusal("plan-stale", f"{found}, by {successors}." if successors else f"{found}.", _AWAIT_THEM)


def refuse_second_pod(workload: Workload, planned: Mapping[str, str]) -> None:
    """Refuse as ``plan-stale`` if a lone embedded pod has got company. The plan has asked it for no leader block."""
    new = _find_new_pods(workload, planned)
    if len(planned) == 1 and new and workload.replicas > 1 and not workload.is_on_timelock:
        found = f"{workload.name} had one pod at the plan, and has {workload.replicas} replicas now."
        raise Refusal("plan-stale", found, "Find what has scaled it. Without a leader block, scale it to 1 at once.")


def _find_new_pods(workload: Workload, planned: Mapping[str, str]) -> list[str]:
    return sorted(pod.name for pod in workload.live_pods if pod.uid not in planned)
