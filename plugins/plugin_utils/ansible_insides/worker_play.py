# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Ansible's private API for a nested play in a worker: its own queue manager, and the pickling of its events.

Only a run that moves services side by side imports this file, after its plan has found all names of ``SIDE_BY_SIDE``.
"""

from __future__ import annotations

import copy
import io
import os
import pickle
import secrets
from collections.abc import Callable
from contextlib import AbstractContextManager
from typing import Any

from ansible import context
from ansible._internal._rpc_host import LocalManager, _server_ready
from ansible.executor.task_queue_manager import TaskQueueManager
from ansible.inventory.host import Host
from ansible.playbook.block import Block
from ansible.playbook.play import Play
from ansible.playbook.role import Role
from ansible.playbook.task import Task
from ansible.utils import vars as unique_ids

from .features import RUN_QUEUE_MANAGER, START_WORKER, WORKER_PLAY_CONTEXT, WORKER_QUEUE
from .objects import find_inventory

_ObjectKey = tuple[int, str]
"""The key of a pickled play, role or task: the worker's process id, and the object's UUID in that worker."""


def get_state_shared_across_plays(queue: TaskQueueManager) -> dict[str, Any]:
    """Return the state that outlives a play: the variable manager, the inventory and the recap statistics.

    The keys are those of ``STATE_CHANGES``.
    """
    return {"variables": queue.get_variable_manager(), "inventory": queue.get_inventory(), "recap": queue._stats}


def get_queue_to_main_process() -> Any:
    """Return the queue by which this worker sends messages and prompts to the Display of the main process.

    Its methods for that are ``send_display`` and ``send_prompt``.
    """
    return WORKER_QUEUE.look_up()


def get_main_queue_manager() -> TaskQueueManager:
    """Return the TaskQueueManager of the main process. Call it in the thread that reads the workers' queue."""
    return RUN_QUEUE_MANAGER.look_up()


def hold_lock_while_forking(lock: AbstractContextManager[object]) -> None:
    """Patch Ansible to hold ``lock`` whenever it forks a worker process.

    Ansible takes it before the lock of its Display.
    """

    def start_with_lock(start: Callable[[object], None], worker: object) -> None:
        with lock:
            start(worker)

    START_WORKER.patch(start_with_lock)


class InnerPlayQueueManager(TaskQueueManager):  # type: ignore[misc]
    """A TaskQueueManager that runs a nested play inside a worker, and calls ``on_event`` instead of any callback."""

    def __init__(self, outer_play: Play, play_data: dict[str, Any], on_event: Callable[..., None]):
        # Each worker would go on counting where the run was, and callbacks tell tasks apart by these ids.
        unique_ids.random_int = secrets.token_hex(4)
        # add_host and group_by ask a server in the process that started it. This play needs its own.
        LocalManager._shared_instance = None
        _server_ready.clear()
        # The action's own context has the passwords of the task's host. The worker's has those that were typed.
        play_context = WORKER_PLAY_CONTEXT.look_up()
        passwords = {"conn_pass": play_context.password, "become_pass": play_context.become_pass}
        manager, loader = outer_play.get_variable_manager(), outer_play.get_loader()
        super().__init__(find_inventory(manager), manager, loader, passwords, forks=context.CLIARGS["forks"])
        self.play = Play.load(play_data, variable_manager=manager, loader=loader)
        self.play._uuid = outer_play._uuid
        self.send_callback = on_event
        # The run has passed the task of --start-at-task. This play would skip all of its own in search of it.
        self._start_at_done = True

    def load_callbacks(self) -> None:
        pass


class CallbackPickler(pickle.Pickler):
    """Pickles the callback arguments of a nested ``play`` compactly, for the main process to unpickle.

    A task refers to its whole playbook, and a host to its whole inventory. So a host goes by name, and a task with what
    it inherits in place of its parents. Play, roles and tasks are described once, and named from then on. Call
    ``pickle.loads`` in the thread that reads the workers' queue.
    """

    def __init__(self, play: Play, play_variables: dict[str, Any]):
        self._packed = io.BytesIO()
        super().__init__(self._packed)
        self._play, self._play_variables = play, play_variables
        self._described: set[_ObjectKey] = set()
        self._describing: set[_ObjectKey] = set()

    def pickle_to_bytes(self, value: object) -> bytes:
        self._packed.seek(0)
        self._packed.truncate()
        self._describing.clear()
        self.clear_memo()
        self.dump(value)
        self._described |= self._describing
        return self._packed.getvalue()

    def reducer_override(self, value: Any) -> Any:
        if isinstance(value, Host):
            return _unpickle_host, (value.name,)
        if not isinstance(value, (Play, Role, Task)):
            return NotImplemented
        key = (os.getpid(), value._uuid)
        if key in self._described:
            return _get_already_unpickled_object, (
                key,
                value.dump_attrs() if isinstance(value, Task) and value.finalized else None,
            )
        self._describing.add(key)
        if isinstance(value, Play):
            return _unpickle_play, (key, {"name": value.name, "hosts": value.hosts, "vars": self._play_variables})
        attributes = {name: vars(value)[name] for name in _NON_KEYWORD_ATTRIBUTES if name in vars(value)}
        if isinstance(value, Role):
            return _unpickle_role, (key, {**attributes, "_default_vars": value.get_default_vars(value.get_dep_chain())})
        return _unpickle_task, (key, type(value), attributes, value.dump_attrs(), value.get_vars(), self._play)


_NON_KEYWORD_ATTRIBUTES = ("_uuid", "_origin", "implicit", "_role", "_role_name", "_role_collection", "_role_path")
"""The attributes of a task or a role that a callback may read, besides its playbook keywords."""

UNPICKLED_OBJECTS: dict[_ObjectKey, Any] = {}
"""The plays, roles and tasks that the main process has unpickled so far, by their worker and their id."""


def _unpickle_host(name: str) -> Host:
    return get_main_queue_manager().get_inventory().get_host(name) or Host(name)


def _get_already_unpickled_object(key: _ObjectKey, keywords: dict[str, Any] | None) -> Any:
    """Return the Ansible play, role or task that was unpickled earlier and cached under ``key``.

    With ``keywords``, return an updated copy. They are those of a task that has run, with their templates resolved.
    """
    if keywords is None:
        return UNPICKLED_OBJECTS[key]
    task = copy.copy(UNPICKLED_OBJECTS[key])
    task.from_attrs(keywords)
    return task


def _unpickle_play(key: _ObjectKey, play_data: dict[str, Any]) -> Play:
    queue = get_main_queue_manager()
    play = UNPICKLED_OBJECTS[key] = Play.load(
        play_data, variable_manager=queue.get_variable_manager(), loader=queue.get_loader()
    )
    play._uuid = key[1]
    return play


def _unpickle_role(key: _ObjectKey, attributes: dict[str, Any]) -> Role:
    role = UNPICKLED_OBJECTS[key] = Role()
    vars(role).update(attributes)
    return role


def _unpickle_task(
    key: _ObjectKey,
    kind: type[Task],
    attributes: dict[str, Any],
    keywords: dict[str, Any],
    variables: dict[str, Any],
    play: Play,
) -> Task:
    block = Block(play=play)
    block.vars = variables
    task = kind(block=block)
    task.from_attrs(keywords)
    vars(task).update(attributes, _loader=play.get_loader(), _variable_manager=play.get_variable_manager())
    return UNPICKLED_OBJECTS.setdefault(key, task)
