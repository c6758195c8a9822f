# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reports workloads whose configuration a deployment has overwritten, while older pods serve with the right one."""

from __future__ import annotations

from ...findings import Finding, build_note
from ...node.files.switching import SWITCHED
from ...refusal import Refusal
from ..action_plan import ActionPlan
from ..facts import ServiceFacts
from ..nodes import TIMELOCK, Node
from ..start_by_hand import offer_start_after_edit
from .closed_store import is_closed_to_timelock_starts

_WRONG_CONFIG_CODES = ("config-mixed-active", "config-drifted", "config-other-timelock")
_PATCH_CHART_ADVICE = (
    "Apply the last run's patch, from its report folder, to the chart, or each deployment brings the wrong file back."
)
_ONE_ELECTION_ADVICE = (
    "First remove any autoscaler that may add pods. In the chart, keep the present number of replicas, and set the "
    "strategy Recreate for a single-pod Deployment. "
)


def find_reverted_workloads(service: ServiceFacts) -> list[Refusal]:
    """Return an alarm for each workload of a migrated service that has its pre-migration configuration again."""
    labels = "Pods on TimeLock", "Pods with the old file, which get no timestamps"
    nodes = [
        node
        for node in service.readable_nodes
        if node.name in service.workloads_with_reverted_config and not service.is_locked_by_live_run
    ]
    messages = (
        f"{node.name} has its old, embedded file again. {_describe_pod_configs(node, *labels)}" for node in nodes
    )
    return [Refusal("config-drifted", message, _PATCH_CHART_ADVICE) for message in messages]


def note_config_fix_without_outage(action_plan: ActionPlan) -> list[Finding]:
    """Return a note on the workloads that get their TimeLock configuration back without being stopped."""
    message = (
        "a deployment has brought the embedded file back. The printed command restores the file for TimeLock, and "
        "deletes only the pods that have the old file. Put the file for TimeLock into the chart too"
    )
    return [build_note(f"{', '.join(action_plan.in_place)}: {message}")] if action_plan.in_place else []


def add_pod_details_to_refusals(service: ServiceFacts, refusals: list[Refusal]) -> list[Refusal]:
    """Extend the wrong-configuration ``refusals`` with the affected pods, and a command that fixes their file.

    This applies if a deployment has overwritten the file of a rollback or a rename. The advice spares the right pods.
    """
    if service.record.has_unfinished_run or any(node.obeyed_epoch > service.record.epoch for node in service.nodes):
        return refusals
    namespace = service.record.document.get("namespace")
    wrong = [node for node in service.readable_nodes if node.mode == TIMELOCK]
    # A workload that has missed the rollback has no embedded pods, and no embedded file to be put back.
    missed_rollback = any(node.switched.get("how") == SWITCHED for node in wrong)
    if service.is_bound_live and is_closed_to_timelock_starts(service) and not missed_rollback:
        labels = "Embedded", "Pods with the file for TimeLock, which get no timestamps"
    elif service.was_handed_over:
        wrong = [node for node in wrong if node.namespace != namespace]
        labels = f"Pods on the namespace {namespace}", "Pods on the wrong namespace, which get old timestamps"
    else:
        return refusals
    if not wrong or not all(node.workload.get("replaced") for node in wrong):
        return refusals
    pods = " ".join(_describe_pod_configs(node, *labels) for node in wrong)
    commands = " && ".join(replaced["command"] for node in wrong if (replaced := node.workload["replaced"]))
    costs_outage = any(replaced.get("costs_outage") for node in wrong if (replaced := node.workload["replaced"]))
    how = "with an outage so that two embedded pods never run" if costs_outage else "and delete only the wrong pods"
    offer = f"To restore the right file now, {how}, type: {commands}"
    if service.is_bound_live:
        # The deleted pods start again with the embedded file.
        do = f"{_ONE_ELECTION_ADVICE}{_PATCH_CHART_ADVICE} {offer_start_after_edit(service, offer)}"
    else:
        do = f"{_PATCH_CHART_ADVICE} {offer}"
    return [
        Refusal(refusal.code, f"{refusal.found} {pods}", do) if refusal.code in _WRONG_CONFIG_CODES else refusal
        for refusal in refusals
    ]


def _describe_pod_configs(node: Node, right: str, wrong: str) -> str:
    replaced = node.workload["replaced"]
    if not replaced:
        return "It has no pod."
    unknown = replaced.get("unknown", [])
    groups = {
        f"{right} (started before the file changed)": replaced["earlier"],
        "Pods with an unknown timestamp source (they may have read either file)": unknown,
        wrong: [name for name in replaced["later"] if name not in unknown],
    }
    return " ".join(f"{label}: {', '.join(pods)}." for label, pods in groups.items() if pods) or "It has no pod."
