# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The filter between a plan's file and the modules of awx.awx."""

from __future__ import annotations

from collections.abc import Callable

from ansible.errors import AnsibleFilterError

from ..module_utils.planning.outputs import workflow
from ..module_utils.refusal import Refusal


def plan_workflow(path: str, settings: workflow.Settings, found: workflow.AwxObject) -> dict[str, object]:
    """The workflow of the plan in a file, and whether the controller has it."""
    try:
        wanted = workflow.workflow(workflow.read_plan(path), settings)
        workflow.require_usable(found, settings)
    except Refusal as refusal:
        raise AnsibleFilterError(str(refusal)) from None
    return {**wanted, "is_there": workflow.matches_workflow(wanted["nodes"], found)}


class FilterModule:
    """The filter of the role timelock_workflow."""

    def filters(self) -> dict[str, Callable[..., object]]:
        return {"plan_workflow": plan_workflow}
