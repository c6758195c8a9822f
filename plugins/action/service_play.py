# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The action service_play, which runs one service's steps in a play of its own, in parallel with other services.

Ansible forks a worker for each host of a task, and that worker runs the play. It inherits the run's options, passwords
and results.
"""

from __future__ import annotations

import mmap
from collections.abc import Mapping
from typing import TYPE_CHECKING, Any

from ansible.plugins.action import ActionBase

from ..module_utils.planning.outputs.verdict import FAILED, outcome, recorded_results
from ..module_utils.planning.service_plan import ServicePlan
from ..module_utils.printable import printable
from ..module_utils.procedures.table import get_task_file_and_step_titles
from ..plugin_utils.actions.preload import preload_plugins
from ..plugin_utils.inner_play import install_worker_call_receiver, run_inner_play
from ..plugin_utils.inventory.task_variables import collect_inherited_variables

if TYPE_CHECKING:
    from ansible.playbook.task import Task

preload_plugins("action.handover_step")
install_worker_call_receiver()

ARGUMENT_SPEC = {
    "plan": {"type": "dict", "required": True},
    "max_failed": {"type": "int", "default": 0},
}

_INHERITED_PLAY_KEYWORDS = ("gather_facts", "strategy", "timeout", "debugger")
"""The keywords that a service's play inherits from the outer play, besides the variables."""

_FAILED_SERVICE_FLAGS = mmap.mmap(-1, 1 << 16)
"""Shared memory with one byte for each service, by its number in the plan: 1 if the service has failed.

All workers share it, since Ansible loads an action before it forks them.
"""

_FAILURE_VARIABLE_PREFIX = "timelock_failed_"
"""The prefix of the variable in which the role notes that a service has failed."""


class ActionModule(ActionBase):  # type: ignore[misc]
    """The action that runs one service's steps in a nested play, unless too many services have failed already."""

    _supports_check_mode = False

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result = super().run(tmp, task_vars)
        _validated, params = self.validate_argument_spec(ARGUMENT_SPEC)
        if _FAILED_SERVICE_FLAGS[:].count(1) > params["max_failed"]:
            return {**result, "changed": False, "voice": {}}
        return {**result, **self._run_play_and_collect_results(params["plan"], (task_vars or {})["hostvars"])}

    def _run_play_and_collect_results(self, plan: dict[str, Any], hostvars: Mapping[str, Any]) -> dict[str, Any]:
        """Run one service's play, and return whether it changed anything and the results that it registered.

        An exception is reported as a failure of this service alone. Otherwise it would end the run without a verdict.
        """
        service, changed, failure = ServicePlan.from_result(plan), False, {}
        try:
            changed = self._run_service_play(service, hostvars["localhost"]["timelock_procedures"].get(service.service))
        except Exception as error:
            msg = f"unexpected: {printable(str(error))}"
            failure = {"timelock_failure": {"step": "play", "code": "unexpected", "msg": msg}}
        results = {**failure, **recorded_results(service, hostvars)}
        # A second attempt may have made up for a failure.
        _FAILED_SERVICE_FLAGS[service.number] = int(outcome(service, results) == FAILED)
        return {"changed": changed, "voice": results}

    def _run_service_play(self, plan: ServicePlan, procedure: str | None) -> bool:
        """Build and run the play of one service's ``procedure``, and return whether anything changed.

        ``procedure`` is None if the plan moves nothing.
        """
        if not procedure:
            return False
        (entry_point,) = get_task_file_and_step_titles(procedure)["files"]
        outer_play = self._task.get_play()
        role = {"name": "atlasdb.timelock.timelock", "tasks_from": f"{entry_point}.yml", "rolespec_validate": False}
        marker_vars = {"timelock_service_nodes": plan.nodes}
        play_data = {
            **{key: getattr(outer_play, key) for key in _INHERITED_PLAY_KEYWORDS},
            "any_errors_fatal": False,
            "tags": self._task.tags,
            "name": plan.service,
            "hosts": plan.nodes,
            "vars": {**outer_play.get_vars(), **marker_vars},
            "vars_files": outer_play.get_vars_files(),
            "tasks": [
                {
                    "name": outer_play.get_name(),
                    "ansible.builtin.include_role": role,
                    "vars": collect_inherited_variables(self._task),
                }
            ],
        }

        def flag_service_if_failed(task: Task) -> None:
            """Tell the parallel workers that this service has failed, if ``task`` sets the role's failure variable.

            So they learn of it before the service is restored.
            """
            if any(name.startswith(_FAILURE_VARIABLE_PREFIX) for name in task.args):
                _FAILED_SERVICE_FLAGS[plan.number] = 1

        return run_inner_play(outer_play, play_data, marker_vars, flag_service_if_failed)
