# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module timelock_server_plan, in the controller's own process."""

from __future__ import annotations

from ..module_utils.operations.timelock_server_plan import timelock_server_plan
from ..module_utils.planning.ansible_errors import refuse_failed_or_unreachable_host
from ..module_utils.refusal import Refusal
from ..module_utils.run.operation import went_wrong
from ..plugin_utils.actions.operation_action import OperationAction
from ..plugin_utils.inventory.internal_variables import refuse_internal


def _unread_server(task_vars: dict) -> Refusal | None:
    """One such server ends the first play for all, so that the others would seem to be left out."""
    for name in task_vars["groups"].get("timelock_servers", []):
        if went_wrong(look := task_vars["hostvars"][name].get("timelock_server_look", {})):
            return refuse_failed_or_unreachable_host(name, look)
    return None


class ActionModule(OperationAction):
    """See the module's documentation."""

    operation = timelock_server_plan
    needs_the_delegate = False

    def perform(self, task_vars: dict) -> dict:
        """The plan, or a refusal if an internal variable is set or a server has not answered."""
        refusal = refuse_internal(self._loader) or _unread_server(task_vars)
        return refusal.result() if refusal else super().perform(task_vars)
