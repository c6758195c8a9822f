# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Take a service through its steps in a play of its own, while others go through theirs.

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
from ..module_utils.procedures.table import steps_for_role
from ..modules.service_play import ARGUMENT_SPEC
from ..plugin_utils.actions.preload import preload
from ..plugin_utils.inner_play import listen, run_play
from ..plugin_utils.inventory.task_variables import parameters_of

if TYPE_CHECKING:
    from ansible.playbook.task import Task

preload("action.handover_step")
listen()

_AS_AROUND = ("gather_facts", "strategy", "timeout", "debugger")
"""The keywords that a service's play inherits from the outer play, besides the variables."""

_FAILED = mmap.mmap(-1, 1 << 16)
"""A byte for each service, by its number in the plan: 1 where it has failed. All workers share it, since Ansible loads
an action before it forks them."""

_NOTED_IN = "timelock_failed_"
"""The prefix of the variable in which the role notes that a service has failed."""


class ActionModule(ActionBase):  # type: ignore[misc]
    """See the module's documentation."""

    _supports_check_mode = False
    _supports_async = False

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result = super().run(tmp, task_vars)
        _validated, params = self.validate_argument_spec(ARGUMENT_SPEC)
        if _FAILED[:].count(1) > params["max_failed"]:
            return {**result, "changed": False, "voice": {}}
        return {**result, **self._go(params["plan"], (task_vars or {})["hostvars"])}

    def _go(self, plan: dict[str, Any], facts: Mapping[str, Any]) -> dict[str, Any]:
        """Run the service's play, and return its result.

        An exception is reported as a failure of this service alone. Otherwise it would end the run without a verdict.
        """
        service, changed, failure = ServicePlan.of(plan), False, {}
        try:
            changed = self._play(service, facts["localhost"]["timelock_procedures"].get(service.service))
        except Exception as error:
            msg = f"unexpected: {printable(str(error))}"
            failure = {"timelock_failure": {"step": "play", "code": "unexpected", "msg": msg}}
        voice = {**failure, **recorded_results(service, facts)}
        if outcome(service, voice) == FAILED:
            _FAILED[service.number] = 1
        return {"changed": changed, "voice": voice}

    def _play(self, plan: ServicePlan, procedure: str | None) -> bool:
        """Run the play, and return whether anything changed. ``procedure`` is None if the plan moves nothing."""
        if not procedure:
            return False
        (entry_point,) = steps_for_role(procedure)["files"]
        around = self._task.get_play()
        role = {"name": "atlasdb.timelock.timelock", "tasks_from": f"{entry_point}.yml", "rolespec_validate": False}
        marks = {"timelock_service_nodes": plan.nodes}
        told = {
            **{key: getattr(around, key) for key in _AS_AROUND},
            "any_errors_fatal": False,
            "tags": self._task.tags,
            "name": plan.service,
            "hosts": plan.nodes,
            "vars": {**around.get_vars(), **marks},
            "vars_files": around.get_vars_files(),
            "tasks": [
                {"name": around.get_name(), "ansible.builtin.include_role": role, "vars": parameters_of(self._task)}
            ],
        }

        def on_task(task: Task) -> None:
            """Let the other services know of a failure when the role does, which is before the service is put back."""
            if any(name.startswith(_NOTED_IN) for name in task.args):
                _FAILED[plan.number] = 1

        return run_play(around, told, marks, on_task)
