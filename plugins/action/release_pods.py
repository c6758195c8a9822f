# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The action release_pods, which removes a run's finalizers from the pods of a deleted Kubernetes workload."""

from __future__ import annotations

from typing import Any

from ansible.plugins.action import ActionBase

from ..module_utils.operations.on_kubernetes import RELEASE_PODS
from ..plugin_utils.actions.node_action import call_workload


class ActionModule(ActionBase):  # type: ignore[misc]
    """The action that removes a run's finalizers from the pods of a deleted Kubernetes workload."""

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        return call_workload(RELEASE_PODS, self._task.args, self._task.check_mode)
