# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module handover_step: gathers what the role has registered, and runs the actions of the step's modules."""

from __future__ import annotations

import traceback
from functools import partial
from typing import Any

from ansible.plugins.action import ActionBase

from ..module_utils.procedures.arguments import registered, store_host_looks
from ..module_utils.procedures.handover_step import ARGUMENT_SPEC, handover_step
from ..module_utils.procedures.table import TASKS
from ..module_utils.refusal import Refusal
from ..module_utils.run.journal import EFFECTS, LOOKS
from ..plugin_utils.actions.node_action import COLLECTION
from ..plugin_utils.actions.preload import preload

preload(f"action.{module}" for module in (*EFFECTS, *LOOKS))


class ActionModule(ActionBase):
    """See the module's documentation."""

    _supports_check_mode = True
    _supports_async = False

    def run(self, tmp: None = None, task_vars: dict | None = None) -> dict:
        result, variables = super().run(tmp, task_vars), task_vars or {}
        _validated, params = self.validate_argument_spec(ARGUMENT_SPEC)
        options = {name: value for name, value in params.items() if value is not None}
        if "known" not in options:
            if not isinstance(variables.get("timelock_settings"), dict):
                do = "Give the option known, or run one of the collection's playbooks."
                return Refusal("inventory-vars-invalid", "handover_step is called outside a handover.", do).result()
            options = {**_of_the_role(TASKS[params["step"]].nodes, variables), **options}
        return {**result, **handover_step(options, partial(self._run_action, variables))}

    def _run_action(self, task_vars: dict, module: str, arguments: dict[str, Any], step: str | None) -> dict:
        """Run a module's action as if it were a separate task with these arguments.

        An exception, such as a driver's, leaves the outcome unknown. It fails the step like a refusal, and the step's
        earlier observations are kept.
        """
        task = self._task.copy(exclude_tasks=True)
        task.action, task.args = f"{COLLECTION}.{module}", arguments
        action = self._shared_loader_obj.action_loader.get(
            task.action, task=task, connection=self._connection, play_context=self._play_context,
            loader=self._loader, templar=self._templar, shared_loader_obj=self._shared_loader_obj,
        )  # fmt: skip
        try:
            return action.run(task_vars={**task_vars, "timelock_step": step} if step else task_vars)
        except Exception as error:
            return {"failed": True, "msg": f"{module}: {error}", "exception": traceback.format_exc()}


def _of_the_role(whose: str, task_vars: dict) -> dict:
    """Results hold no template, so they are read as they are: a template would walk through each of them again."""
    settings, hostvars = task_vars["timelock_settings"], task_vars["hostvars"]
    nodes = [task_vars, *map(hostvars.raw_get, settings["nodes"][1:])]
    others = (hostvars.raw_get(host) for host in task_vars["ansible_play_batch"] if host not in settings["nodes"])
    return {**registered(whose, settings, nodes, others), "host_looks": store_host_looks(settings, nodes, hostvars)}
