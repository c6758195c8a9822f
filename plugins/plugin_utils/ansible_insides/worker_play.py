# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a play in a worker needs of Ansible's insides: its own queue manager, and a way to send its events to the run.

Only a run that moves services side by side imports this file, after its plan has found all names of ``SIDE_BY_SIDE``.
"""

from __future__ import annotations

import copy
import io
import os
import pickle
import secrets
import sys
from collections.abc import Callable
from contextlib import AbstractContextManager
from typing import Any

from ansible import context
from ansible.executor.task_queue_manager import TaskQueueManager
from ansible.inventory.host import Host
from ansible.playbook.block import Block
from ansible.playbook.play import Play
from ansible.playbook.role import Role
from ansible.playbook.task import Task
from ansible.utils import vars as unique_ids

from .features import RUN_QUEUE_MANAGER, START_WORKER, WORKER_PLAY_CONTEXT, WORKER_QUEUE
from .objects import find_inventory

_Key = tuple[int, str]
"""A worker's process, and the id that a play, role or task has in it."""


def get_state(queue: TaskQueueManager) -> dict[str, Any]:
    """Return what outlives a play of ``queue``, by the keys of ``STATE_CHANGES``."""
    return {"variables": queue.get_variable_manager(), "inventory": queue.get_inventory(), "recap": queue._stats}


def get_queue_to_run() -> Any:
    """Return the queue by which this worker has the run's Display called, with ``send_display`` and ``send_prompt``."""
    return WORKER_QUEUE.look_up()


def get_run_queue_manager() -> TaskQueueManager:
    """Return the run's queue manager. Call it in the thread that reads the workers' queue."""
    return RUN_QUEUE_MANAGER.look_up()


def fork_only_with(lock: AbstractContextManager[object]) -> None:
    """Have Ansible hold ``lock`` while it starts a worker. It takes it before the lock of its Display."""

    def start_with_lock(start: Callable[[object], None], worker: object) -> None:
        with lock:
            start(worker)

    START_WORKER.patch(start_with_lock)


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
        typed = WORKER_PLAY_CONTEXT.look_up()
        passwords = {"conn_pass": typed.password, "become_pass": typed.become_pass}
        manager, loader = around.get_variable_manager(), around.get_loader()
        super().__init__(find_inventory(manager), manager, loader, passwords, forks=context.CLIARGS["forks"])
        self.play = Play.load(told, variable_manager=manager, loader=loader)
        self.play._uuid = around._uuid
        self.send_callback = on_event
        # The run has passed the task of --start-at-task. This play would skip all of its own in search of it.
        self._start_at_done = True

    def load_callbacks(self) -> None:
        pass


class Packer(pickle.Pickler):
    """Pickles what the callbacks of ``play`` get, for ``pickle.loads`` in the run's thread that reads the queue.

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
    return get_run_queue_manager().get_inventory().get_host(name) or Host(name)


def _named(key: _Key, keywords: dict[str, Any] | None) -> Any:
    """``keywords`` are those of a task that has run, with their templates resolved."""
    if keywords is None:
        return UNPACKED[key]
    task = copy.copy(UNPACKED[key])
    task.from_attrs(keywords)
    return task


def _play(key: _Key, told: dict[str, Any]) -> Play:
    queue = get_run_queue_manager()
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
