# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module handover_step: gathers what the role has registered, and takes the step."""

from __future__ import annotations

from typing import Any

from ..module_utils.procedures.arguments import gather_arguments, store_host_probes
from ..module_utils.procedures.handover_step import ARGUMENT_SPEC, handover_step
from ..module_utils.refusal import Refusal
from ..plugin_utils.actions.operation_action import OperationAction
from ..plugin_utils.actions.preload import preload
from ..plugin_utils.output.call_secrets import hide_in_prose

preload()


class ActionModule(OperationAction):
    """See the module's documentation."""

    def perform(self, task_vars: dict[str, Any]) -> dict[str, Any]:
        _validated, params = self.validate_argument_spec(ARGUMENT_SPEC)
        options = {name: value for name, value in params.items() if value is not None}
        if "known" in options:
            return handover_step(options, self.caller(task_vars))
        if not isinstance(task_vars.get("timelock_settings"), dict):
            do = "Give the option known, or run one of the collection's playbooks."
            return Refusal("inventory-vars-invalid", "handover_step is called outside a handover.", do).result()
        return handover_step(options, self.caller(task_vars), hide_in_prose(_of_the_role(task_vars)))


def _of_the_role(task_vars: dict[str, Any]) -> dict[str, Any]:
    """Results hold no template, so they are read as they are: a template would walk through each of them again."""
    settings, hostvars = task_vars["timelock_settings"], task_vars["hostvars"]
    nodes = [task_vars, *map(hostvars.raw_get, settings["nodes"][1:])]
    others = (hostvars.raw_get(host) for host in task_vars["ansible_play_batch"] if host not in settings["nodes"])
    return {
        **gather_arguments(settings, nodes, others),
        "host_looks": store_host_probes(settings, nodes, hostvars),
    }
