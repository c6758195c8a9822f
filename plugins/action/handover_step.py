# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The action handover_step, which collects the results of earlier tasks and runs one step of a handover."""

from __future__ import annotations

from typing import Any

from ..module_utils.procedures.arguments import (
    RoleSettings,
    collect_database_host_sockets,
    gather_readings,
    gather_step_arguments,
)
from ..module_utils.procedures.handover_step import ARGUMENT_SPEC, handover_step
from ..module_utils.refusal import Refusal
from ..plugin_utils.actions.operation_action import OperationAction
from ..plugin_utils.actions.preload import preload_plugins
from ..plugin_utils.inventory.option_types import read_option
from ..plugin_utils.output.call_secrets import mask_secrets_in_result

preload_plugins()


class ActionModule(OperationAction):
    """The action that runs one step of a service's handover, on the controller."""

    def perform(self, task_vars: dict[str, Any]) -> dict[str, Any]:
        _validated, params = self.validate_argument_spec(ARGUMENT_SPEC)
        options = {name: value for name, value in params.items() if value is not None}
        if known := options.get("known"):
            hostvars, names = task_vars["hostvars"], known.get("nodes", ())
            nodes: list[Any] = [hostvars.raw_get(name) if name in hostvars else {} for name in names]
            adopts = all(name in hostvars and read_option(hostvars[name], "timelock_adopt_namespace") for name in names)
            settings: RoleSettings = {"adopt_namespace": adopts}
            settings.update(known)
            return handover_step(options, self.caller(task_vars), gather_readings(settings, nodes) if nodes else None)
        if not isinstance(task_vars.get("timelock_settings"), dict):
            do = "Set the module's option 'known', or run one of the collection's playbooks."
            return Refusal("inventory-vars-invalid", "handover_step was called outside a run.", do).result()
        return handover_step(
            options, self.caller(task_vars), mask_secrets_in_result(_collect_registered_results(task_vars))
        )


def _collect_registered_results(task_vars: dict[str, Any]) -> dict[str, Any]:
    """Return the arguments of a handover step, built from the results that the role has registered on the hosts.

    Results hold no template, so they are read as they are: templating would walk through each of them again.
    """
    settings, hostvars = task_vars["timelock_settings"], task_vars["hostvars"]
    own = task_vars["inventory_hostname"]
    nodes = [task_vars if name == own else hostvars.raw_get(name) for name in settings["nodes"]]
    others = (hostvars.raw_get(host) for host in task_vars["ansible_play_batch"] if host not in settings["nodes"])
    return {
        **gather_step_arguments(settings, nodes, others),
        "host_looks": collect_database_host_sockets(settings, nodes, hostvars),
    }
