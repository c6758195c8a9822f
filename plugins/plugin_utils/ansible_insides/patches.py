# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Change how the run's process, and the workers that it forks, behave where Ansible has no setting for it.

A patch does nothing if its feature is not available. Some wrappers check that only when they are called, since the
instances that they read do not exist before.
"""

from __future__ import annotations

from collections.abc import Callable
from contextlib import suppress
from functools import partial
from types import CodeType
from typing import TYPE_CHECKING, Any

from ansible import constants
from ansible.errors import AnsibleConnectionFailure, AnsibleError
from ansible.utils.display import Display

from . import features
from .names import NameMoved
from .objects import find_running_task, get_role

if TYPE_CHECKING:
    from ansible.executor.play_iterator import PlayIterator
    from ansible.executor.task_executor import TaskExecutor
    from ansible.playbook.block import Block
    from ansible.playbook.play import Play

_Original = Callable[..., Any]
"""The method of Ansible that a wrapper stands in front of."""


def display_through(edit: Callable[[str, str | None], str]) -> bool:
    """Pass each message that Ansible displays or logs to ``edit``, with its colour. Return whether that is possible."""
    display = Display().display

    def display_edited(msg: str, color: str | None = None, *args: Any, **kwargs: Any) -> None:
        display(edit(msg, color) if isinstance(msg, str) else msg, color, *args, **kwargs)

    with suppress(AttributeError):
        Display().display = display_edited
    return Display().display is display_edited


def compile_through(code_of: Callable[[str, Callable[[], CodeType]], CodeType]) -> None:
    """Have the tasks of the collection's roles get a template's code from ``code_of``.

    It is given a text that stands for the template, and the function that compiles it.
    """

    def compile_or_recall(compile_template: _Original, environment: Any, source: Any, *args: Any, **kwargs: Any) -> Any:
        compile_anew, task = partial(compile_template, environment, source, *args, **kwargs), find_running_task()
        role = task and get_role(task)
        # A condition comes parsed. What a backslash means, and an overlay's syntax, depend on more than the text.
        text = f"text {source}" if isinstance(source, str) else f"tree {source!r}"
        is_plain = not (args or kwargs or environment.overlayed or "\\" in text)
        is_ours = role and role._role_collection == "atlasdb.timelock"
        return code_of(text, compile_anew) if is_plain and is_ours else compile_anew()

    if features.SHARED_TEMPLATES.is_available():
        features.COMPILE_TEMPLATE.patch(compile_or_recall)


def fail_if_unreachable(mark: str) -> None:
    """Have a task with the variable ``mark`` fail if its host cannot be reached, so that a rescue can follow.

    Ansible would drop the host from the play, also if only its delegate is unavailable. With ``ignore_unreachable`` it
    would go on with the next task, and nothing would tell that one was left out.
    """

    def execute_or_fail(execute: _Original, executor: TaskExecutor, *args: Any, **kwargs: Any) -> Any:
        try:
            return execute(executor, *args, **kwargs)
        except AnsibleConnectionFailure as error:
            task = executor._task if features.HOOK_UNREACHABLE.is_available() else None
            if not task or task.ignore_unreachable or mark not in task.get_vars():
                raise
            message = f"{task.delegate_to or 'The node'} cannot be reached: {error}"
        # Ansible looks for a failed connection among the causes of an error too.
        raise AnsibleError(message)

    with suppress(NameMoved):
        features.EXECUTE_TASK.patch(execute_or_fail)


def rewrite_included_blocks(mark: str, rewrite: Callable[[Block, Play], None]) -> None:
    """Pass each included block with the variable ``mark`` to ``rewrite``, before any host runs it."""

    def select_and_rewrite(select: _Original, block: Block, *args: Any, **kwargs: Any) -> Block:
        selected = select(block, *args, **kwargs)
        if mark in selected.get_vars():
            rewrite(selected, selected._play)
        return selected

    if features.HOOK_REWRITING.is_available():
        features.FILTER_TASKS.patch(select_and_rewrite)


def fail_if_handler_is_missing(mark: str) -> None:
    """Give a task with the variable ``mark`` a handler that fails, if the one that it notifies is missing.

    Ansible would end the whole run at once.
    """

    def search_or_add(search: _Original, strategy: object, name: str, iterator: PlayIterator) -> list[Any]:
        found = list(search(strategy, name, iterator))
        if found or not constants.ERROR_ON_MISSING_HANDLER or not features.HOOK_MISSING_HANDLER.is_available():
            return found
        task, play = iterator.all_tasks[iterator.cur_task - 1], iterator._play
        if mark not in task.get_vars():
            return found
        failing = {"name": name, "ansible.builtin.fail": {"msg": f"there is no handler '{name}'"}}
        block = features.BLOCK.look_up().load([failing], play, use_handlers=True, loader=play.get_loader())
        play.handlers = [*play.handlers, block]
        iterator.handlers.extend(block.block)
        return list(block.block)

    with suppress(NameMoved):
        features.SEARCH_HANDLERS.patch(search_or_add)
