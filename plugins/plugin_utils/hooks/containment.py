# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keep what goes wrong in a hook to the nodes that run it, as a failed task that a rescue can follow.

Ansible would drop the node, fail all hosts of the wave, or end the run. Nobody would then start the held nodes.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from ansible.plugins.loader import action_loader
from ansible.template import trust_as_template

from ..ansible_insides import patches
from ..ansible_insides.features import BLOCK, TASK_INCLUDE
from ..ansible_insides.objects import get_task_id, load_task_beside

if TYPE_CHECKING:
    from ansible.playbook.block import Block
    from ansible.playbook.play import Play
    from ansible.playbook.task import Task

_MARK = "atlasdb_is_hook"
"""The variable that the role gives to all tasks of a hook."""
_FAIL = "ansible.builtin.fail"


def contain_hooks() -> None:
    """Change how this process, and the workers that it forks, run the tasks of hooks."""
    patches.fail_if_unreachable(_MARK)
    patches.fail_if_handler_is_missing(_MARK)
    patches.rewrite_included_blocks(_MARK, _rewrite)


def why_forbidden(task: Task) -> str | None:
    """Return why no hook may have ``task``, if that takes hosts out of the play."""
    action = task.action.rpartition(".")[2] == "meta" and task.args.get("_raw_params")
    return f"meta: {action} is not allowed in a hook" if action in ("end_host", "end_batch", "end_play") else None


def _rewrite(block: Block, play: Play) -> None:
    handlers = [handler for own in play.handlers if _MARK in own.get_vars() for handler in own.block]
    for task in (*block.get_tasks(), *handlers):
        if why := why_forbidden(task):
            task.action, task.args = _FAIL, {"msg": why}
    _defer_failures(block)


def _defer_failures(block: Block) -> None:
    """Have each task whose failure would fail all hosts ignore it, and add a task that fails in its place."""
    for tasks in (block.block, block.rescue, block.always):
        for position, task in reversed(list(enumerate(tasks))):
            if isinstance(task, BLOCK.look_up()):
                _defer_failures(task)
            elif _fails_all_hosts(task):
                task.ignore_errors = True
                tasks.insert(position + 1, _failing_after(task, _register_result(task)))


def _fails_all_hosts(task: Task) -> bool:
    """Return whether the failure of ``task`` is fatal for the play, as with ``run_once`` or ``pause``."""
    if task.ignore_errors or isinstance(task, TASK_INCLUDE.look_up()):
        return False
    action = action_loader.get(task.action, class_only=True, collection_list=task.collections)
    return bool(task.run_once or task.any_errors_fatal or getattr(action, "BYPASS_HOST_LOOP", False))


def _register_result(task: Task) -> str:
    """Have ``task`` register its result, and return the name of that variable."""
    if isinstance(task.register, str):
        return task.register
    name = f"atlasdb_hook_{get_task_id(task).replace('-', '_')}"
    # From ansible-core 2.21 on, a loaded task has a dictionary of all that it registers.
    added = load_task_beside(task, {_FAIL: {}, "register": name}).register
    task.register = {**task.register, **added} if task.register else added
    return name


def _failing_after(task: Task, result: str) -> Task:
    """Return a task that fails on each host for which ``task`` has registered a failed ``result``."""
    failing = {
        "name": "Fail if the task before has failed",
        _FAIL: {"msg": trust_as_template(f"{{{{ {result}.msg | default('no reason given') }}}}")},
        "when": trust_as_template(f"{result} | default({{}}) is failed"),
        "no_log": task.no_log,
        "run_once": False,
        "any_errors_fatal": False,
    }
    return load_task_beside(task, failing)
