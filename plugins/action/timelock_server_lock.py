# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The action timelock_server_lock, which takes, checks or releases this run's lock on a TimeLock cluster."""

from __future__ import annotations

from typing import Any

from ..module_utils.operations.timelock_server_lock import ARGUMENT_SPEC
from ..module_utils.run.holder import holder_gone, holder_of_worker
from ..plugin_utils.actions.node_action import NodeAction
from ..plugin_utils.output.last_screen import save_server_failure_for_exit, save_server_lock_state_for_exit


class ActionModule(NodeAction):
    """The action that takes, checks or releases the lock that lets one run at a time change TimeLock's servers."""

    argument_spec = ARGUMENT_SPEC

    def act(self, params: dict[str, Any], task_vars: dict[str, Any]) -> dict[str, Any]:
        """Take, check or release the lock on a TimeLock server, by default with this run as its holder.

        Take the lock over from a dead run of this machine and user.
        """
        has_failed = len(task_vars["ansible_play_hosts"]) < len(task_vars["ansible_play_hosts_all"])
        if has_failed:
            save_server_failure_for_exit()
        arguments = {**params, "holder": params["holder"] or holder_of_worker(params["run_id"])}
        result = self.on_node("timelock_server_lock", arguments, task_vars)
        if result.get("code") == "operator-locked" and holder_gone(result["holder"]):
            arguments["take_over"] = result["holder"]["run_id"]
            result = self.on_node("timelock_server_lock", arguments, task_vars)
        if not (has_failed or result.get("failed")):
            save_server_lock_state_for_exit(params["state"] != "released")
        return result
