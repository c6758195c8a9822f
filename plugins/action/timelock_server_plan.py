# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module timelock_server_plan, in the controller's own process."""

from __future__ import annotations

from ansible.utils.display import Display

from ..module_utils.operations.timelock_server_plan import timelock_server_plan
from ..plugin_utils.actions.operation_action import OperationAction
from ..plugin_utils.inventory.internal_variables import refuse_internal


class ActionModule(OperationAction):
    """See the module's documentation."""

    operation = timelock_server_plan
    needs_the_delegate = False

    def perform(self, task_vars: dict) -> dict:
        """The plan, or a refusal if an internal variable is set."""
        internal = refuse_internal(self._loader)
        result = internal.result() if internal else super().perform(task_vars)
        for caution in result.get("cautions", []):
            Display().warning(caution)
        return result
