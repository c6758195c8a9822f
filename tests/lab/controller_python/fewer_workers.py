# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Tasks of the roles that do nothing outside Ansible get no worker in a test's run.

Those are includes, `set_fact`, and any task that its `when` skips: most tasks of a run. A fork costs several times what
they do. Ansible's own executor takes them all the same, on copies of what it would change, and the result goes through
the workers' queue.
"""

from __future__ import annotations

import multiprocessing
import re
from types import ModuleType
from typing import NoReturn

from ansible._internal._task import TaskContext
from ansible.executor.process.worker import WorkerProcess
from ansible.executor.task_executor import TaskExecutor
from ansible.playbook.task import Task

WITHIN_ANSIBLE = ("ansible.builtin.include_tasks", "ansible.builtin.include_role", "ansible.builtin.set_fact")
OF_THE_ROLES = re.compile(r"/atlasdb/timelock/roles/(atlasdb|timelock|timelock_server)/")
"""A user's hook may do anything in a lookup, and the role of the workflow does."""


class _NotSkipped(BaseException):
    """The executor makes a failed task of any Exception."""


def _stop(templar: object) -> NoReturn:
    raise _NotSkipped


class WorkerIfNeeded(WorkerProcess):  # type: ignore[misc]
    def start(self) -> None:
        if not self._has_run_here():
            super().start()

    def _has_run_here(self) -> bool:
        task = self._task
        is_within = task.action in WITHIN_ANSIBLE
        may_be_skipped = task.when and task.loop is None and not task.loop_with
        if multiprocessing.parent_process() or not (is_within or may_be_skipped):
            return False
        if not OF_THE_ROLES.search(task.get_path()):
            return False
        # With its parents, whose templates the executor resolves in place.
        task = task.copy(exclude_tasks=True)
        task.squash()
        if not is_within:
            # The executor's next call after the conditions.
            task.post_validate = _stop
        try:
            with TaskContext.create(task=task, task_vars=dict(self._task_vars), host_name=self._host.name):
                self._execute(task)
        except _NotSkipped:
            return False
        return True

    def _execute(self, task: Task) -> None:
        """Do what a worker does with its task, without changing the host."""
        result = TaskExecutor(
            self._host, self._play_context.copy(), self._loader, self._shared_loader_obj, self._final_q,
            self._variable_manager,
        ).run()  # fmt: skip
        result.finalize_registered_values()
        task.ignore_errors, task.ignore_unreachable = result.ignore_errors, result.ignore_unreachable
        self._final_q.send_task_result(self._host, task, result)


def use_in(strategies: ModuleType) -> None:
    vars(strategies)["WorkerProcess"] = WorkerIfNeeded
