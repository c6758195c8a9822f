# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module timelock_server_lock on its server, for the run that this process belongs to."""

from __future__ import annotations

from typing import Any

from ..module_utils.operations.timelock_server_lock import ARGUMENT_SPEC
from ..module_utils.run.holder import holder_gone, holder_of_worker
from ..plugin_utils.actions.node_action import NodeAction
from ..plugin_utils.output.last_screen import note_servers_failed, note_servers_lock


class ActionModule(NodeAction):
    """See the module's documentation."""

    argument_spec = ARGUMENT_SPEC

    def act(self, params: dict[str, Any], task_vars: dict[str, Any]) -> dict[str, Any]:
        """Add the lock's holder to the arguments. Take the lock over from a dead run of this machine and user."""
        has_failed = len(task_vars["ansible_play_hosts"]) < len(task_vars["ansible_play_hosts_all"])
        if has_failed:
            note_servers_failed()
        arguments = {**params, "holder": params["holder"] or holder_of_worker(params["run_id"])}
        result = self.on_node("timelock_server_lock", arguments, task_vars)
        if result.get("code") == "operator-locked" and holder_gone(result["holder"]):
            arguments["take_over"] = result["holder"]["run_id"]
            result = self.on_node("timelock_server_lock", arguments, task_vars)
        if not (has_failed or result.get("failed")):
            note_servers_lock(params["state"] != "released")
        return result
