# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The action node_info, which inspects a host or a Kubernetes workload, and retries after a lost connection."""

from __future__ import annotations

from typing import Any

from ansible.plugins.action.normal import ActionModule as NormalAction

from ..plugin_utils.actions.node_action import CallsNode, is_workload


class ActionModule(CallsNode, NormalAction):  # type: ignore[misc]
    """The action that runs the module node_info on a host, or inspects a Kubernetes workload from the controller."""

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        if is_workload(self._task.args):
            return self.result_of("node_info", self._task.args, task_vars or {})
        return super().run(tmp, task_vars)
