# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Workloads whose file a deployment has replaced with a wrong one, while pods serve on with the right one."""

from __future__ import annotations

from ...findings import Finding, note
from ...node.files.switching import SWITCHED
from ...refusal import Refusal
from ..course import Course
from ..facts import Service
from ..nodes import TIMELOCK, Node
from ..service_state import Handover
from .closed_store import refuses_timelock_starts

_OF_A_FILE = ("config-mixed-active", "config-drifted", "config-other-timelock")
_PATCH_THE_CHART = "Give its chart the patch that the run has left, or the next deployment brings that file again."


def find_old_files(service: Service) -> list[Refusal]:
    """Return an alarm for each workload of a migrated service that has its embedded file again."""
    sides = "On TimeLock", "With the old file, and no timestamps"
    nodes = [node for node in service.read if node.name in service.nodes_with_old_file and not service.run_is_at_it]
    found = (f"{node.name}: the old file is back. {_describe_pods(node, *sides)}" for node in nodes)
    return [Refusal("config-drifted", sentences, _PATCH_THE_CHART) for sentences in found]


def note_spared_pods(course: Course) -> list[Finding]:
    """Return a note on the workloads that get their file back without a stop."""
    said = "a run only puts the file for TimeLock back, and deletes the pods that have the old one"
    return [note(f"{', '.join(course.in_place)}: {said}")] if course.in_place else []


def advise_by_pods(service: Service, refusals: list[Refusal]) -> list[Refusal]:
    """Return the ``refusals``, with advice that spares the right pods if a rollback or a rename was deployed over."""
    if service.record.unfinished or any(node.obeyed_epoch > service.record.epoch for node in service.nodes):
        return refusals
    namespace = service.record.document.get("namespace")
    wrong = [node for node in service.read if node.mode == TIMELOCK]
    # A workload that has missed the rollback has no embedded pods, and no embedded file to be put back.
    has_missed_it = any(node.switched.get("how") == SWITCHED for node in wrong)
    if service.live and refuses_timelock_starts(service) and not has_missed_it:
        sides = "Embedded", "With the file for TimeLock, and no timestamps"
    elif service.handover is Handover.FINISHED:
        wrong = [node for node in wrong if node.namespace != namespace]
        sides = f"On the namespace {namespace}", "On the wrong namespace, whose timestamps are old ones"
    else:
        return refusals
    if not wrong or not all(node.workload.get("replaced") for node in wrong):
        return refusals
    pods = " ".join(_describe_pods(node, *sides) for node in wrong)
    commands = " && ".join(replaced["command"] for node in wrong if (replaced := node.workload["replaced"]))
    costs_outage = any(replaced.get("costs_outage") for node in wrong if (replaced := node.workload["replaced"]))
    how = "with an outage, lest two embedded pods run" if costs_outage else "and end only the wrong pods"
    do = f"{_PATCH_THE_CHART} To put the right file back now, {how}, type: {commands}"
    return [Refusal(one.code, f"{one.found} {pods}", do) if one.code in _OF_A_FILE else one for one in refusals]


def _describe_pods(node: Node, right: str, wrong: str) -> str:
    replaced = node.workload["replaced"]
    earlier, later = (replaced["earlier"], replaced["later"]) if replaced else ([], [])
    said = [f"{right}, since before that file came: {', '.join(earlier)}."] * bool(earlier)
    return " ".join(said + [f"{wrong}: {', '.join(later)}."] * bool(later)) or "It has no pod."
