# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A play that runs in a worker, and is part of the run all the same.

The worker sends the run each event for its callbacks, each message, and each change of facts, inventory and recap. It
does not wait for the run: neither a slow callback nor a prompt of another play makes an outage longer. A ``pause``
with a time sleeps in its own worker; a prompt goes to the run's terminal.
"""

from __future__ import annotations

import contextvars
import os
import pickle
import queue
import signal
import sys
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from typing import TYPE_CHECKING, Any, NamedTuple

from ansible.errors import AnsiblePromptNoninteractive
from ansible.utils.display import Display

from .ansible_insides import worker_play
from .ansible_insides.features import STATE_CHANGES
from .ansible_insides.objects import get_task_id

if TYPE_CHECKING:
    from ansible.executor.task_queue_manager import TaskQueueManager
    from ansible.playbook.play import Play
    from ansible.playbook.task import Task

_TASK_START = "v2_playbook_on_task_start"
_PLAY_START = "v2_playbook_on_play_start"
_CALLBACKS, _DISPLAY = "callbacks", "display"
_LOOK_SECONDS = 0.2

_RECEIVER = "atlasdb_timelock_receive"
"""The method of the run's Display that gets the calls. A worker can have no other code called in the run."""

_TURN = threading.RLock()
"""The run takes one call or event at a time, and forks only between them: a new worker has no thread that would release
the locks that a callback or an import held at that moment, and would wait for them for ever."""


class _Call(NamedTuple):
    """``of`` is _CALLBACKS, _DISPLAY or a part of the run's state."""

    of: str
    method: str
    args: tuple[Any, ...]
    kwargs: dict[str, Any]


def run_play(around: Play, told: dict[str, Any], marks: dict[str, Any], on_task: Callable[[Task], None]) -> bool:
    """Run the play ``told`` in this worker of the play ``around``. Returns whether anything changed.

    Callbacks get its tasks among those of ``around``. The play of such a task has the variables ``marks``.
    """

    def on_event(method: str, *args: Any, **kwargs: Any) -> None:
        if method == _TASK_START:
            on_task(args[0])
        # Callbacks take the beginning of a play for the end of the one before.
        if method != _PLAY_START:
            sender.send(_Call(_CALLBACKS, method, args, kwargs))

    threading.Thread(target=_end_with, args=(os.getppid(),), daemon=True).start()
    inner = worker_play.PlayInWorker(around, told, on_event)
    inventory = inner.get_inventory()
    inventory.restrict_to_hosts([inventory.get_host(name) for name in told["hosts"]])
    state = worker_play.get_state(inner)
    with _Sender(worker_play.Packer(inner.play, marks)) as sender:
        for part, methods in STATE_CHANGES.items():
            for method in methods:
                sender.repeat(part, state[part], method.attribute)
        try:
            inner.run(inner.play)
        finally:
            inner.cleanup()
    return bool(state["recap"].changed)


def _end_with(run: int) -> None:
    """Exit this process soon after the run's process ends, as if they were one."""
    while os.getppid() == run:
        time.sleep(_LOOK_SECONDS)
    os._exit(1)


class _Sender:
    """Sends calls to the run, in their order. Meanwhile it stands in for the queue of this process's Display."""

    def __init__(self, packer: worker_play.Packer):
        self._packer = packer
        self._packing = threading.RLock()
        self._process = os.getpid()
        self._repeating = False
        self._run = worker_play.get_queue_to_run()
        self._waiting: queue.SimpleQueue[Callable[[], None] | None] = queue.SimpleQueue()
        # With the worker's context, Ansible tells the run of each new secret before a message that has it.
        self._thread = threading.Thread(target=contextvars.copy_context().run, args=(self._send_all,), daemon=True)

    def __enter__(self) -> _Sender:
        self._thread.start()
        Display().set_queue(self)
        return self

    def __exit__(self, kind: type | None, *_error: object) -> None:
        self._waiting.put(None)
        self._thread.join()
        Display().set_queue(self._run)
        if kind is KeyboardInterrupt:
            # End as every interrupted worker does, without a traceback.
            signal.signal(signal.SIGINT, signal.SIG_DFL)
            signal.raise_signal(signal.SIGINT)

    def _send_all(self) -> None:
        for send in iter(self._waiting.get, None):
            send()

    def send(self, call: _Call) -> None:
        with self._packing:
            try:
                self._waiting.put(partial(self._run.send_display, _RECEIVER, self._packer.pack(call)))
            except Exception as error:  # The service may be down: it must go on.
                self._waiting.put(partial(self._run.send_display, _DISPLAY, _lost(error), stderr=True))

    def repeat(self, part: str, owner: object, method: str) -> None:
        """From now on, have the run repeat each call of this method."""
        original = getattr(owner, method)

        def both(*args: Any, **kwargs: Any) -> Any:
            # What a worker of this play changes is lost with it. What one such call does by another, the run does too.
            if os.getpid() != self._process or self._repeating:
                return original(*args, **kwargs)
            self.send(_Call(part, method, args, kwargs))
            self._repeating = True
            try:
                return original(*args, **kwargs)
            finally:
                self._repeating = False

        setattr(owner, method, both)

    def send_display(self, method: str, *args: Any, **kwargs: Any) -> None:
        self.send(_Call(_DISPLAY, method, args, kwargs))

    def send_prompt(self, **prompt: Any) -> None:
        # The run has one terminal, and would do one pause after the other. Without a terminal, pause sleeps by itself.
        if prompt["seconds"] is not None:
            raise AnsiblePromptNoninteractive("Other services use the terminal too.")
        self._waiting.put(partial(self._run.send_prompt, **prompt))


class _Receiver:
    """In the run's process, until its next play: takes the workers' calls, and passes on the run's own events too."""

    def __init__(self, run: TaskQueueManager):
        self._run = run
        self._send_callback = run.send_callback
        self._changes: list[_Call] = []
        self._starts: dict[str, _Call] = {}
        self._last_started = ""

    def take(self, call: _Call) -> None:
        if call.of == _CALLBACKS:
            self._tell(call)
        elif call.of == _DISPLAY:
            getattr(Display(), call.method)(*call.args, **call.kwargs)
        else:
            self._changes.append(call)

    def __call__(self, method: str, *args: Any, **kwargs: Any) -> None:
        """An event of the run itself, such as the beginning or the result of a worker."""
        with _TURN:
            # The main thread reads the state without a lock, so no other may change it.
            if threading.current_thread() is threading.main_thread():
                self._change_state()
            if method in (_PLAY_START, "v2_playbook_on_stats"):
                del self._run.send_callback
                worker_play.UNPACKED.clear()
            self._tell(_Call(_CALLBACKS, method, args, kwargs))
        _flush()

    def _change_state(self) -> None:
        state = worker_play.get_state(self._run)
        changes, self._changes = self._changes, []
        for call in changes:
            try:
                getattr(state[call.of], call.method)(*call.args, **call.kwargs)
            except Exception as error:  # It would end the run, and with it the services that are down.
                Display().warning(_lost(error))

    def _tell(self, call: _Call) -> None:
        """Callbacks take a result for one of the task that started last, so another task is started anew for them."""
        if call.method in (_TASK_START, "v2_playbook_on_handler_task_start"):
            self._last_started = get_task_id(call.args[0])
            self._starts[self._last_started] = call
        # The polls of an async task are results of a task that never starts.
        elif "async" not in call.method and (task := _task_of_result(call)):
            start = _Call(_CALLBACKS, _TASK_START, (task,), {"is_conditional": False})
            if get_task_id(task) != self._last_started:
                self._tell(self._starts.get(get_task_id(task), start))
        self._send_callback(call.method, *call.args, **call.kwargs)


def _task_of_result(call: _Call) -> Task | None:
    return getattr(call.args[0], "task", None) if call.args else None


def listen() -> None:
    """Let the run take calls from ``run_play``. For the run's own process, before it forks."""
    setattr(Display(), _RECEIVER, _receive)
    worker_play.fork_only_with(_TURN)


def _receive(packed: bytes) -> None:
    with _TURN:
        try:
            run = worker_play.get_run_queue_manager()
            if not isinstance(run.send_callback, _Receiver):
                run.send_callback = _Receiver(run)
            run.send_callback.take(pickle.loads(packed))
        except Exception as error:  # It would end the thread that reads the workers' results, and the run would hang.
            Display().warning(_lost(error))
        _flush()


def _flush() -> None:
    """Ansible writes to a file or a pipe only when it forks, which the run does not while services are on their way."""
    with suppress(OSError):
        sys.stdout.flush()


def _lost(error: Exception) -> str:
    return f"The run has missed an event of a service that moves side by side ({type(error).__name__}). It goes on."
