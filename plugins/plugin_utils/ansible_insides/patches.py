# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Monkey patches of Ansible's main process and its workers, for behaviour that no setting offers.

A patch does nothing if its feature is not available. Some wrappers check that only when they are called, since the
instances that they read do not exist before.
"""

from __future__ import annotations

import re
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from multiprocessing.process import BaseProcess
from types import CodeType
from typing import TYPE_CHECKING, Any

from ansible import constants
from ansible.errors import AnsibleConnectionFailure, AnsibleError
from ansible.utils.display import Display

from . import features
from .names import PrivateApiMissing, find_in_call_stack
from .objects import find_running_task, get_task_role

if TYPE_CHECKING:
    from ansible.executor.play_iterator import PlayIterator
    from ansible.executor.task_executor import TaskExecutor
    from ansible.inventory.host import Host
    from ansible.playbook.block import Block
    from ansible.playbook.play import Play
    from ansible.playbook.task import Task

_OriginalMethod = Callable[..., Any]
"""The original method of Ansible, which a patch wraps."""
_OWN_VARIABLE = re.compile(r"\b(atlasdb|timelock)_")


def install_display_filter(edit: Callable[[str, str | None], str]) -> bool:
    """Patch Ansible to pass each message that it displays or logs through ``edit``, and return whether that worked.

    ``edit`` also gets the message's colour.
    """
    display = Display().display

    def display_filtered_message(msg: str, color: str | None = None, *args: Any, **kwargs: Any) -> None:
        display(edit(msg, color) if isinstance(msg, str) else msg, color, *args, **kwargs)

    with suppress(AttributeError):
        Display().display = display_filtered_message
    return Display().display is display_filtered_message


def install_template_cache(cache: Callable[[str, Callable[[], CodeType]], CodeType]) -> None:
    """Patch Ansible so that tasks of the collection's roles get their compiled templates from ``cache``.

    It is given a text that stands for the template, and the function that compiles it.
    """

    def compile_with_cache(
        compile_template: _OriginalMethod, environment: Any, source: Any, *args: Any, **kwargs: Any
    ) -> Any:
        compile_anew, task = partial(compile_template, environment, source, *args, **kwargs), find_running_task()
        role = task and get_task_role(task)
        # A condition comes parsed. What a backslash means, and an overlay's syntax, depend on more than the text.
        text = f"text {source}" if isinstance(source, str) else f"tree {source!r}"
        is_plain = not (args or kwargs or environment.overlayed or "\\" in text)
        # The main process runs no task, but renders each task's name and run_once, the latter for every host.
        is_ours = (role and role._role_collection == "atlasdb.timelock") if task else _OWN_VARIABLE.search(text)
        return cache(text, compile_anew) if is_plain and is_ours else compile_anew()

    if features.SHARED_TEMPLATES.is_available():
        features.COMPILE_TEMPLATE.patch(compile_with_cache)


def watch_worker_starts(start_worker: Callable[[Callable[[], None], BaseProcess, Task, Host], None]) -> None:
    """Patch Ansible to start each worker through ``start_worker``.

    That gets the function that forks, which it must call, and the worker with its task and its host.
    """

    def start_watched(start: _OriginalMethod, worker: BaseProcess) -> None:
        task = find_in_call_stack(features.TASK.look_up())
        host = find_in_call_stack(features.HOST.look_up())
        if task is None or host is None:
            start(worker)
            return
        start_worker(partial(start, worker), worker, task, host)

    if features.WAIT_LINES.is_available():
        features.START_WORKER.patch(start_watched)


def patch_unreachable_to_fail(marker: str) -> None:
    """Patch Ansible so that a task with the variable ``marker`` fails, and can be rescued, if its host is unreachable.

    Ansible would drop the host from the play, also if only its delegate is unavailable. With ``ignore_unreachable`` it
    would go on with the next task, and nothing would show that one was left out.
    """

    def execute_and_fail_if_unreachable(
        execute: _OriginalMethod, executor: TaskExecutor, *args: Any, **kwargs: Any
    ) -> Any:
        try:
            return execute(executor, *args, **kwargs)
        except AnsibleConnectionFailure as error:
            task = executor._task if features.HOOK_UNREACHABLE.is_available() else None
            if not task or task.ignore_unreachable or marker not in task.get_vars():
                raise
            message = f"{task.delegate_to or 'The node'} cannot be reached: {error}"
        # Ansible looks for a failed connection among the causes of an error too.
        raise AnsibleError(message)

    with suppress(PrivateApiMissing):
        features.EXECUTE_TASK.patch(execute_and_fail_if_unreachable)


def rewrite_included_blocks(marker: str, rewrite: Callable[[Block, Play], None]) -> None:
    """Patch Ansible to pass each included block with the variable ``marker`` to ``rewrite``, before a host runs it."""

    def filter_and_rewrite_block(select: _OriginalMethod, block: Block, *args: Any, **kwargs: Any) -> Block:
        selected = select(block, *args, **kwargs)
        if marker in selected.get_vars():
            rewrite(selected, selected._play)
        return selected

    if features.HOOK_REWRITING.is_available():
        features.FILTER_TASKS.patch(filter_and_rewrite_block)


def patch_missing_handler_to_fail(marker: str) -> None:
    """Patch Ansible so that notifying a missing handler just fails the host, in tasks with the variable ``marker``.

    A handler that fails is added in its place. Ansible would end the whole run at once.
    """

    def find_or_add_failing_handler(
        search: _OriginalMethod, strategy: object, name: str, iterator: PlayIterator
    ) -> list[Any]:
        found = list(search(strategy, name, iterator))
        if found or not constants.ERROR_ON_MISSING_HANDLER or not features.HOOK_MISSING_HANDLER.is_available():
            return found
        task, play = iterator.all_tasks[iterator.cur_task - 1], iterator._play
        if marker not in task.get_vars():
            return found
        failing = {"name": name, "ansible.builtin.fail": {"msg": f"there is no handler '{name}'"}}
        block = features.BLOCK.look_up().load([failing], play, use_handlers=True, loader=play.get_loader())
        play.handlers = [*play.handlers, block]
        iterator.handlers.extend(block.block)
        return list(block.block)

    with suppress(PrivateApiMissing):
        features.SEARCH_HANDLERS.patch(find_or_add_failing_handler)
