# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Turns any error in a user's hook into a failed task on the nodes that run it, so that a rescue can follow.

Ansible would drop the node, fail all hosts of the wave, or end the run. Nobody would then start the held nodes.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from ansible.plugins.loader import action_loader
from ansible.template import trust_as_template

from ..ansible_insides import patches
from ..ansible_insides.features import BLOCK, TASK_INCLUDE
from ..ansible_insides.objects import create_task_in_same_block, get_task_id

if TYPE_CHECKING:
    from ansible.playbook.block import Block
    from ansible.playbook.play import Play
    from ansible.playbook.task import Task

_HOOK_MARKER_VARIABLE = "atlasdb_is_hook"
"""The name of the variable that the role sets on all tasks of a hook."""
_FAIL_ACTION = "ansible.builtin.fail"


def limit_hook_failures_to_host() -> None:
    """Patch Ansible, here and in later workers, so that an error in a user's hook fails only the nodes that run it."""
    patches.patch_unreachable_to_fail(_HOOK_MARKER_VARIABLE)
    patches.patch_missing_handler_to_fail(_HOOK_MARKER_VARIABLE)
    patches.rewrite_included_blocks(_HOOK_MARKER_VARIABLE, _rewrite_hook_block)


def describe_forbidden_task(task: Task) -> str | None:
    """Return an error message if ``task`` would take hosts out of the play, which no hook may do; otherwise None."""
    action = task.action.rpartition(".")[2] == "meta" and task.args.get("_raw_params")
    return f"meta: {action} is not allowed in a hook" if action in ("end_host", "end_batch", "end_play") else None


def _rewrite_hook_block(block: Block, play: Play) -> None:
    handlers = [
        handler
        for handler_block in play.handlers
        if _HOOK_MARKER_VARIABLE in handler_block.get_vars()
        for handler in handler_block.block
    ]
    for task in (*block.get_tasks(), *handlers):
        if reason := describe_forbidden_task(task):
            task.action, task.args = _FAIL_ACTION, {"msg": reason}
    _make_fatal_tasks_fail_per_host(block)


def _make_fatal_tasks_fail_per_host(block: Block) -> None:
    """Make each task that would fail all hosts ignore its error, and add a task after it that fails host by host."""
    for tasks in (block.block, block.rescue, block.always):
        for position, task in reversed(list(enumerate(tasks))):
            if isinstance(task, BLOCK.look_up()):
                _make_fatal_tasks_fail_per_host(task)
            elif _fails_all_hosts(task):
                task.ignore_errors = True
                tasks.insert(position + 1, _build_per_host_fail_task(task, _ensure_result_registered(task)))


def _fails_all_hosts(task: Task) -> bool:
    """Return whether the failure of ``task`` is fatal for the play, as with ``run_once`` or ``pause``."""
    if task.ignore_errors or isinstance(task, TASK_INCLUDE.look_up()):
        return False
    action = action_loader.get(task.action, class_only=True, collection_list=task.collections)
    return bool(task.run_once or task.any_errors_fatal or getattr(action, "BYPASS_HOST_LOOP", False))


def _ensure_result_registered(task: Task) -> str:
    """Have ``task`` register its result, and return the name of that variable."""
    if isinstance(task.register, str):
        return task.register
    name = f"atlasdb_hook_{get_task_id(task).replace('-', '_')}"
    # A loaded task has a dictionary of all that it registers.
    added = create_task_in_same_block(task, {_FAIL_ACTION: {}, "register": name}).register
    task.register = {**task.register, **added} if task.register else added
    return name


def _build_per_host_fail_task(task: Task, result: str) -> Task:
    """Return a task that fails on each host for which ``task`` has registered a failed ``result``."""
    failing = {
        "name": "Fail if the task before has failed",
        _FAIL_ACTION: {"msg": trust_as_template(f"{{{{ {result} | atlasdb.timelock.failure_reason }}}}")},
        "when": trust_as_template(f"{result} | default({{}}) is failed"),
        "no_log": task.no_log,
        "run_once": False,
        "any_errors_fatal": False,
    }
    return create_task_in_same_block(task, failing)
