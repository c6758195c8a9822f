# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""All that the collection uses of ansible-core's private names. Any release may change them.

tests/unit/plugins/plugin_utils/test_ansible_insides.py says which one has changed, and keeps them out of other files.
"""

from __future__ import annotations

import copy
import io
import multiprocessing
import multiprocessing.connection
import os
import pickle
import secrets
import sys
import threading
from argparse import ArgumentParser
from collections.abc import Callable, Mapping
from contextlib import AbstractContextManager
from functools import partial
from types import CodeType
from typing import Any

from ansible import constants, context
from ansible._internal._task import TaskContext
from ansible._internal._templating._jinja_bits import AnsibleEnvironment
from ansible.errors import AnsibleConnectionFailure, AnsibleError
from ansible.executor.play_iterator import PlayIterator
from ansible.executor.process.worker import WorkerProcess
from ansible.executor.task_executor import TaskExecutor
from ansible.executor.task_queue_manager import TaskQueueManager
from ansible.inventory.host import Host
from ansible.inventory.manager import InventoryManager
from ansible.playbook.block import Block
from ansible.playbook.handler import Handler
from ansible.playbook.play import Play
from ansible.playbook.role import Role
from ansible.playbook.role_include import IncludeRole
from ansible.playbook.task import Task
from ansible.plugins.strategy import StrategyBase
from ansible.release import __version__
from ansible.utils import vars as unique_ids
from ansible.utils.display import Display
from ansible.vars.manager import VariableManager

_Key = tuple[int, str]
"""A worker's process, and the id that a play, role or task has in it."""

STATE_CHANGES = {
    "variables": ("set_host_facts", "set_nonpersistent_facts", "set_host_variable", "clear_facts"),
    "inventory": ("add_dynamic_host", "add_dynamic_group"),
    "recap": ("increment", "set_custom_stats", "update_custom_stats"),
}
"""The methods by which a play changes what outlives it, for each part of ``state_of``."""


def running_task() -> Task | None:
    """The task of this worker; None in the run's own process."""
    running = TaskContext.current(optional=True)
    return running.task if running else None


def id_of(task: Task) -> str:
    """What callbacks know a task by. Its copies have the same."""
    return str(task._uuid)


def role_of(task: Task) -> Role:
    """None for a task outside of roles."""
    return task._role


def folder_of(role: Role) -> str:
    return str(role._role_path)


def block_of(task: Task) -> Block:
    return task._parent


def load_task_beside(task: Task, keywords: dict[str, Any]) -> Task:
    """Return a new task with the block, the role and the place in a file that ``task`` has."""
    loaded = Task.load(keywords, block=task._parent, role=task._role, loader=task.get_loader())
    loaded._origin = task._origin
    return loaded


def role_and_files(include: IncludeRole) -> list[str]:
    """The name of the role that is included, and then those of its files, such as ``tasks_from``."""
    return [include._role_name, *include._from_files.values()]


def with_role_and_files(include: IncludeRole, role: str, files: list[str]) -> IncludeRole:
    """A copy of ``include`` with other names in place of ``role_and_files``."""
    named = include.copy()
    named._role_name, named._from_files = role, dict(zip(include._from_files, files))
    return named


def inventory_of(manager: VariableManager) -> InventoryManager:
    return manager._inventory


def sources_of(inventory: InventoryManager) -> list[str]:
    """The inventory's sources as they were given."""
    return list(inventory._sources)


def files_of(inventory: InventoryManager) -> list[str]:
    """The sources that were read: of a folder, each file."""
    return list(inventory._inventory.processed_sources)


def variables_of(task: Task, host: str, like: Mapping[str, Any] | None) -> dict[str, Any]:
    """A host's variables for ``task``. ``like`` are another host's, which saves listing the play's hosts anew."""
    play = task.get_play()
    manager = play.get_variable_manager()
    playing = {"_hosts": like["ansible_play_batch"], "_hosts_all": like["ansible_play_hosts_all"]} if like else {}
    variables: dict[str, Any] = manager.get_vars(play, inventory_of(manager).get_host(host), task, **playing)
    return variables


def options_of(parser: ArgumentParser) -> dict[str, str]:
    """Return the first long spelling of each option, by the key under which ``context.CLIARGS`` has its value."""
    spellings = {action.dest: action.option_strings for action in parser._actions if action.option_strings}
    return {key: min(options, key=lambda option: not option.startswith("--")) for key, options in spellings.items()}


def state_of(queue: TaskQueueManager) -> dict[str, Any]:
    return {"variables": queue.get_variable_manager(), "inventory": queue.get_inventory(), "recap": queue._stats}


def queue_to_run() -> Any:
    """In a worker: the queue by which it has the run's Display called, with ``send_display`` and ``send_prompt``."""
    return vars(multiprocessing.current_process())["_final_q"]


def queue_manager_of_run() -> TaskQueueManager:
    """In the thread of the run that reads ``queue_to_run``."""
    (strategy,) = vars(threading.current_thread())["_args"]
    return strategy._tqm


def fork_only_with(lock: AbstractContextManager[object]) -> None:
    """From now on, Ansible holds ``lock`` while it starts a worker. It takes it before the lock of its Display."""
    start = WorkerProcess.start

    def start_with_lock(worker: WorkerProcess) -> None:
        with lock:
            start(worker)

    WorkerProcess.start = start_with_lock


def sleep_while_forks_are_busy() -> None:
    """From now on Ansible sleeps until a worker ends. It would ask each of them thousands of times a second.

    Later versions than 2.19 answer their workers' calls in that loop, and are left as they are.
    """
    if not __version__.startswith("2.19."):
        return
    queue_task = StrategyBase._queue_task

    def queue_when_free(strategy: StrategyBase, *args: Any, **kwargs: Any) -> None:
        while all(worker and worker.is_alive() for worker in strategy._workers):
            # What a worker has forked may keep its sentinel open.
            multiprocessing.connection.wait([worker.sentinel for worker in strategy._workers], timeout=0.05)
        queue_task(strategy, *args, **kwargs)

    StrategyBase._queue_task = queue_when_free


def display_through(edit: Callable[[str, str | None], str]) -> None:
    """From now on each message that Ansible displays or logs goes through ``edit``, which is also given its colour."""
    display = Display().display

    def display_edited(msg: str, color: str | None = None, *args: Any, **kwargs: Any) -> None:
        display(edit(msg, color) if isinstance(msg, str) else msg, color, *args, **kwargs)

    Display().display = display_edited


def compile_through(code_of: Callable[[str, Callable[[], CodeType]], CodeType]) -> None:
    """From now on the tasks of the collection's roles get a template's code from ``code_of``.

    It is given a text that stands for the template, and the function that compiles it.
    """
    compile_template = AnsibleEnvironment.compile

    def compile_or_recall(environment: AnsibleEnvironment, source: Any, *args: Any, **kwargs: Any) -> Any:
        compile_anew, task = partial(compile_template, environment, source, *args, **kwargs), running_task()
        role = task and role_of(task)
        # A condition comes parsed. What a backslash means, and an overlay's syntax, depend on more than the text.
        text = f"text {source}" if isinstance(source, str) else f"tree {source!r}"
        is_plain = not (args or kwargs or environment.overlayed or "\\" in text)
        is_ours = role and role._role_collection == "atlasdb.timelock"
        return code_of(text, compile_anew) if is_plain and is_ours else compile_anew()

    AnsibleEnvironment.compile = compile_or_recall


def fail_if_unreachable(mark: str) -> None:
    """From now on a task with the variable ``mark`` fails if its host cannot be reached, so that a rescue can follow.

    Ansible would drop the host from the play, also if only its delegate is away. With ``ignore_unreachable`` it would
    go on with the next task, and nothing would tell that one was left out.
    """
    execute = TaskExecutor._execute_internal

    def execute_or_fail(executor: TaskExecutor, *args: Any, **kwargs: Any) -> Any:
        try:
            return execute(executor, *args, **kwargs)
        except AnsibleConnectionFailure as error:
            task = executor._task
            if task.ignore_unreachable or mark not in task.get_vars():
                raise
            said = f"{task.delegate_to or 'The node'} cannot be reached: {error}"
        # Ansible looks for a failed connection among the causes of an error too.
        raise AnsibleError(said)

    TaskExecutor._execute_internal = execute_or_fail


def rewrite_included_blocks(mark: str, rewrite: Callable[[Block, Play], None]) -> None:
    """From now on ``rewrite`` gets each included block with the variable ``mark``, before any host runs it."""
    select = Block.filter_tagged_tasks

    def select_and_rewrite(block: Block, *args: Any, **kwargs: Any) -> Block:
        selected = select(block, *args, **kwargs)
        if mark in selected.get_vars():
            rewrite(selected, selected._play)
        return selected

    Block.filter_tagged_tasks = select_and_rewrite


def fail_if_handler_is_missing(mark: str) -> None:
    """From now on a task with the variable ``mark`` gets a handler that fails, if the one that it notifies is missing.

    Ansible would end the whole run at once.
    """
    search = StrategyBase.search_handlers_by_notification

    def search_or_add(strategy: StrategyBase, name: str, iterator: PlayIterator) -> list[Handler]:
        found = list(search(strategy, name, iterator))
        task, play = iterator.all_tasks[iterator.cur_task - 1], iterator._play
        if found or not constants.ERROR_ON_MISSING_HANDLER or mark not in task.get_vars():
            return found
        failing = {"name": name, "ansible.builtin.fail": {"msg": f"there is no handler '{name}'"}}
        block = Block.load([failing], play, use_handlers=True, loader=play.get_loader())
        play.handlers = [*play.handlers, block]
        iterator.handlers.extend(block.block)
        return list(block.block)

    StrategyBase.search_handlers_by_notification = search_or_add


class PlayInWorker(TaskQueueManager):  # type: ignore[misc]
    """Runs a play in a worker of the play ``around``. It loads no callback, and calls ``on_event`` in their place."""

    def __init__(self, around: Play, told: dict[str, Any], on_event: Callable[..., None]):
        # Each worker would go on counting where the run was, and callbacks tell tasks apart by these ids.
        unique_ids.random_int = secrets.token_hex(4)
        # From 2.21 on, add_host and group_by ask a server in the process that started it. This play needs its own.
        if server := sys.modules.get("ansible._internal._rpc_host"):
            server.LocalManager._shared_instance = None
            server._server_ready.clear()
        # The action's own context has the passwords of the task's host. The worker's has those that were typed.
        typed = vars(multiprocessing.current_process())["_play_context"]
        passwords = {"conn_pass": typed.password, "become_pass": typed.become_pass}
        manager, loader = around.get_variable_manager(), around.get_loader()
        super().__init__(inventory_of(manager), manager, loader, passwords, forks=context.CLIARGS["forks"])
        self.play = Play.load(told, variable_manager=manager, loader=loader)
        self.play._uuid = around._uuid
        self.send_callback = on_event
        # The run has passed the task of --start-at-task. This play would skip all of its own in search of it.
        self._start_at_done = True

    def load_callbacks(self) -> None:
        pass


class Packer(pickle.Pickler):
    """Pickles what the callbacks of ``play`` get, for ``pickle.loads`` in the thread of ``queue_manager_of_run``.

    A task refers to its whole playbook, and a host to its whole inventory. So a host goes by name, and a task with what
    it inherits in place of its parents. Play, roles and tasks are described once, and named from then on.
    """

    def __init__(self, play: Play, play_variables: dict[str, Any]):
        self._packed = io.BytesIO()
        super().__init__(self._packed)
        self._play, self._play_variables = play, play_variables
        self._described: set[_Key] = set()
        self._describing: set[_Key] = set()

    def pack(self, value: object) -> bytes:
        self._packed.seek(0)
        self._packed.truncate()
        self._describing.clear()
        self.clear_memo()
        self.dump(value)
        self._described |= self._describing
        return self._packed.getvalue()

    def reducer_override(self, value: Any) -> Any:
        if isinstance(value, Host):
            return _host, (value.name,)
        if not isinstance(value, (Play, Role, Task)):
            return NotImplemented
        key = (os.getpid(), value._uuid)
        if key in self._described:
            return _named, (key, value.dump_attrs() if isinstance(value, Task) and value.finalized else None)
        self._describing.add(key)
        if isinstance(value, Play):
            return _play, (key, {"name": value.name, "hosts": value.hosts, "vars": self._play_variables})
        own = {name: vars(value)[name] for name in _NO_KEYWORDS if name in vars(value)}
        if isinstance(value, Role):
            return _role, (key, {**own, "_default_vars": value.get_default_vars(value.get_dep_chain())})
        return _task, (key, type(value), own, value.dump_attrs(), value.get_vars(), self._play)


_NO_KEYWORDS = ("_uuid", "_origin", "implicit", "_role", "_role_name", "_role_collection", "_role_path")
"""What a callback may read of a task or a role, besides its keywords."""

UNPACKED: dict[_Key, Any] = {}
"""In the run's process: the plays, roles and tasks that were described, by their worker and their id."""


def _host(name: str) -> Host:
    return queue_manager_of_run().get_inventory().get_host(name) or Host(name)


def _named(key: _Key, keywords: dict[str, Any] | None) -> Any:
    """``keywords`` are those of a task that has run, with their templates resolved."""
    if keywords is None:
        return UNPACKED[key]
    task = copy.copy(UNPACKED[key])
    task.from_attrs(keywords)
    return task


def _play(key: _Key, told: dict[str, Any]) -> Play:
    queue = queue_manager_of_run()
    play = UNPACKED[key] = Play.load(told, variable_manager=queue.get_variable_manager(), loader=queue.get_loader())
    play._uuid = key[1]
    return play


def _role(key: _Key, own: dict[str, Any]) -> Role:
    role = UNPACKED[key] = Role()
    vars(role).update(own)
    return role


def _task(
    key: _Key, kind: type[Task], own: dict[str, Any], keywords: dict[str, Any], variables: dict[str, Any], play: Play
) -> Task:
    block = Block(play=play)
    block.vars = variables
    task = kind(block=block)
    task.from_attrs(keywords)
    vars(task).update(own, _loader=play.get_loader(), _variable_manager=play.get_variable_manager())
    return UNPACKED.setdefault(key, task)
