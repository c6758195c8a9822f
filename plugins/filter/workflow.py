# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The Jinja filter that turns a plan file into a workflow definition for the modules of awx.awx."""

from __future__ import annotations

from collections.abc import Callable

from ansible.errors import AnsibleFilterError

from ..module_utils.planning.outputs import workflow
from ..module_utils.refusal import Refusal


def plan_workflow(path: str, settings: workflow.WorkflowSettings, found: workflow.AwxObject) -> dict[str, object]:
    """Return the AWX workflow for the plan file at ``path``, and whether AWX has that workflow already."""
    try:
        wanted = workflow.build_awx_workflow(workflow.read_plan_file(path), settings)
        workflow.require_usable_awx_setup(found, settings)
    except Refusal as refusal:
        raise AnsibleFilterError(str(refusal)) from None
    return {**wanted, "is_there": workflow.is_awx_workflow_up_to_date(wanted["nodes"], found)}


class FilterModule:
    """The Jinja filter with which the role timelock_workflow turns a plan into an AWX workflow."""

    def filters(self) -> dict[str, Callable[..., object]]:
        return {"plan_workflow": plan_workflow}
