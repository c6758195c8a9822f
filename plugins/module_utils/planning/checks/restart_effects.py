# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Refuses a run if a node has shown that its next start would not be the one that the run intends."""

from __future__ import annotations

from ...findings import WOULD_NOT_START
from ...node.files.rewriting import UNDONE
from ...refusal import Refusal
from ..action_plan import MIGRATE, ActionPlan
from ..facts import Findings, ServiceFacts
from ..grouping import group_by_key
from ..nodes import Node
from .manual_migration import CONFIRM_ADVICE


def check_restart_is_as_intended(service: ServiceFacts, action_plan: ActionPlan) -> Findings:
    """Return a refusal for each sign that a restart would miss the run's file, or lose a setting."""
    if not service.can_wait(action_plan):
        return []

    nodes = [node for node in service.readable_nodes if node.name in action_plan.stop]
    findings = _refuse_lost_settings(nodes)
    if service.request.rehearsal:
        return findings  # It gives the nodes their own files back, and finds out whether their start reads those.

    is_migration = action_plan.todo == MIGRATE
    proof = "rehearse, which proves that" if is_migration else CONFIRM_ADVICE.rstrip(".")
    for node in nodes:
        for file in node.switched.get("rewritten", []):
            if file["how"] == UNDONE:
                found = f"The last start of {node.name} by a run has written the previous settings into {file['path']}."
                do = f"Make the start script or unit keep the file. Then {proof}."
                findings += service.demand_proof(action_plan, Refusal("proof-missing", found, do))
        # A rehearsal's hold has kept the node from starting, and a migration's file has brought it to TimeLock.
        is_proved = not is_migration or service.record.document.get("rehearsed")
        for mismatch in () if is_proved else node.probe.get("named_instead", []):
            if mismatch["is_backup"]:
                continue  # That is refused anyway.
            found = f"{node.name} reads {mismatch['named']}, so a hold of {mismatch['path']} may not keep it down."
            do = f"Correct the path in the inventory. If the start script makes one file from the other, {proof}."
            findings += service.demand_proof(action_plan, Refusal("proof-missing", found, do))
    return findings


def _refuse_lost_settings(nodes: list[Node]) -> Findings:
    """The run cannot tell whether the start command sets them again, so the operator may accept the risk."""
    losses = group_by_key((setting, node.name) for node in nodes for setting in node.probe.get("not_carried", []))
    do = "Check that the start command sets that itself."
    found = "On {} the service would restart without {}."
    return [
        Refusal(WOULD_NOT_START, found.format(", ".join(names), setting), do, predicts_start=True)
        for setting, names in losses.items()
    ]
