# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs a nested play inside an Ansible worker, and forwards its events and state changes to the main process.

The worker sends the run each event for its callbacks, each message, and each change of facts, inventory and recap. It
does not wait for the run: neither a slow callback nor a prompt of another play makes an outage longer. A ``pause`` with
a time sleeps in its own worker; a prompt goes to the run's terminal.
"""

from __future__ import annotations

import contextvars
import os
import pickle
import queue
import signal
import threading
import time
from collections.abc import Callable
from functools import partial
from typing import TYPE_CHECKING, Any, NamedTuple

from ansible.errors import AnsiblePromptNoninteractive
from ansible.utils.display import Display

from .ansible_insides import worker_play
from .ansible_insides.features import STATE_CHANGES
from .ansible_insides.objects import get_task_id
from .output.last_screen import flush_stdout

if TYPE_CHECKING:
    from ansible.executor.task_queue_manager import TaskQueueManager
    from ansible.playbook.play import Play
    from ansible.playbook.task import Task

_TASK_START = "v2_playbook_on_task_start"
_PLAY_START = "v2_playbook_on_play_start"
_CALLBACKS, _DISPLAY = "callbacks", "display"
_PARENT_POLL_SECONDS = 0.2

_RECEIVER_METHOD = "atlasdb_timelock_receive"
"""The name of the method, added to the main process's Display, that receives the workers' calls.

A worker can have no other code called in the main process.
"""

_DISPATCH_LOCK = threading.RLock()
"""The lock by which the main process handles one call or event at a time, and forks only between them.

A new worker has no thread that would release the locks that a callback or an import held at that moment, and would wait
for them for ever.
"""


class _ForwardedCall(NamedTuple):
    """A method call that a worker forwards to the main process.

    ``target`` is _CALLBACKS, _DISPLAY or a part of the run's state.
    """

    target: str
    method: str
    args: tuple[Any, ...]
    kwargs: dict[str, Any]


def run_inner_play(
    outer_play: Play, play_data: dict[str, Any], marker_vars: dict[str, Any], on_task: Callable[[Task], None]
) -> bool:
    """Run the play that ``play_data`` defines inside this worker, and return whether anything changed.

    Callbacks get its tasks among those of ``outer_play``. The play of such a task has the variables ``marker_vars``.
    """

    def forward_callback_event(method: str, *args: Any, **kwargs: Any) -> None:
        if method == _TASK_START:
            on_task(args[0])
        # Callbacks take the beginning of a play for the end of the one before.
        if method != _PLAY_START:
            sender.send(_ForwardedCall(_CALLBACKS, method, args, kwargs))

    threading.Thread(target=_exit_with_parent, args=(os.getppid(),), daemon=True).start()
    inner = worker_play.InnerPlayQueueManager(outer_play, play_data, forward_callback_event)
    inventory = inner.get_inventory()
    inventory.restrict_to_hosts([inventory.get_host(name) for name in play_data["hosts"]])
    state = worker_play.get_state_shared_across_plays(inner)
    with _WorkerCallSender(worker_play.CallbackPickler(inner.play, marker_vars)) as sender:
        for part, methods in STATE_CHANGES.items():
            for method in methods:
                sender.mirror_method_calls(part, state[part], method.attribute)
        try:
            inner.run(inner.play)
        finally:
            inner.cleanup()
    return bool(state["recap"].changed)


def _exit_with_parent(parent_pid: int) -> None:
    """Wait until the parent process has ended, and then exit this process too."""
    while os.getppid() == parent_pid:
        time.sleep(_PARENT_POLL_SECONDS)
    os._exit(1)


class _WorkerCallSender:
    """Sends a worker's calls to the main process, in their order and from a background thread.

    Meanwhile it stands in for the queue of this process's Display.
    """

    def __init__(self, pickler: worker_play.CallbackPickler):
        self._pickler = pickler
        self._pickle_lock = threading.RLock()
        self._owner_pid = os.getpid()
        self._is_in_mirrored_call = False
        self._main_queue = worker_play.get_queue_to_main_process()
        self._pending_sends: queue.SimpleQueue[Callable[[], None] | None] = queue.SimpleQueue()
        # With the worker's context, Ansible sends the run each new secret before a message that has it.
        self._thread = threading.Thread(
            target=contextvars.copy_context().run, args=(self._send_until_closed,), daemon=True
        )

    def __enter__(self) -> _WorkerCallSender:
        self._thread.start()
        Display().set_queue(self)
        return self

    def __exit__(self, kind: type | None, *_error: object) -> None:
        self._pending_sends.put(None)
        self._thread.join()
        Display().set_queue(self._main_queue)
        if kind is KeyboardInterrupt:
            # End as every interrupted worker does, without a traceback.
            signal.signal(signal.SIGINT, signal.SIG_DFL)
            signal.raise_signal(signal.SIGINT)

    def _send_until_closed(self) -> None:
        for send in iter(self._pending_sends.get, None):
            send()

    def send(self, call: _ForwardedCall) -> None:
        with self._pickle_lock:
            try:
                self._pending_sends.put(
                    partial(self._main_queue.send_display, _RECEIVER_METHOD, self._pickler.pickle_to_bytes(call))
                )
            except Exception as error:  # The service may be down: it must go on.
                self._pending_sends.put(
                    partial(self._main_queue.send_display, _DISPLAY, _describe_lost_event(error), stderr=True)
                )

    def mirror_method_calls(self, part: str, owner: object, method: str) -> None:
        """Wrap a ``method`` of ``owner``, so that each call is also replayed in the main process."""
        original = getattr(owner, method)

        def send_and_call(*args: Any, **kwargs: Any) -> Any:
            # What a worker of this play changes is lost with it. What one such call does by another, the run does too.
            if os.getpid() != self._owner_pid or self._is_in_mirrored_call:
                return original(*args, **kwargs)
            self.send(_ForwardedCall(part, method, args, kwargs))
            self._is_in_mirrored_call = True
            try:
                return original(*args, **kwargs)
            finally:
                self._is_in_mirrored_call = False

        setattr(owner, method, send_and_call)

    def send_display(self, method: str, *args: Any, **kwargs: Any) -> None:
        self.send(_ForwardedCall(_DISPLAY, method, args, kwargs))

    def send_prompt(self, **prompt: Any) -> None:
        # The run has one terminal, and would do one pause after the other. Without a terminal, pause sleeps by itself.
        if prompt["seconds"] is not None:
            raise AnsiblePromptNoninteractive("Other services use the terminal too.")
        self._pending_sends.put(partial(self._main_queue.send_prompt, **prompt))


class _WorkerCallReceiver:
    """Receives the workers' calls in the main process, and merges them with that process's own callback events.

    It replaces the queue manager's ``send_callback`` until the run's next play.
    """

    def __init__(self, queue_manager: TaskQueueManager):
        self._queue_manager = queue_manager
        self._send_callback = queue_manager.send_callback
        self._pending_changes: list[_ForwardedCall] = []
        self._task_starts: dict[str, _ForwardedCall] = {}
        self._last_started = ""

    def dispatch_call(self, call: _ForwardedCall) -> None:
        if call.target == _CALLBACKS:
            self._notify_callbacks(call)
        elif call.target == _DISPLAY:
            getattr(Display(), call.method)(*call.args, **call.kwargs)
        else:
            self._pending_changes.append(call)

    def __call__(self, method: str, *args: Any, **kwargs: Any) -> None:
        """Pass one of the main process's own events, such as a task's start or result, to the callbacks."""
        with _DISPATCH_LOCK:
            # The main thread reads the state without a lock, so no other may change it.
            if threading.current_thread() is threading.main_thread():
                self._apply_queued_state_changes()
            if method in (_PLAY_START, "v2_playbook_on_stats"):
                del self._queue_manager.send_callback
                worker_play.UNPICKLED_OBJECTS.clear()
            self._notify_callbacks(_ForwardedCall(_CALLBACKS, method, args, kwargs))
        flush_stdout()

    def _apply_queued_state_changes(self) -> None:
        state = worker_play.get_state_shared_across_plays(self._queue_manager)
        changes, self._pending_changes = self._pending_changes, []
        for call in changes:
            try:
                getattr(state[call.target], call.method)(*call.args, **call.kwargs)
            except Exception as error:  # It would end the run, and with it the services that are down.
                Display().warning(_describe_lost_event(error))

    def _notify_callbacks(self, call: _ForwardedCall) -> None:
        """Send an event to the callbacks, and first announce its task again if another task has started since.

        Callbacks attribute a result to the task that started last.
        """
        if call.method in (_TASK_START, "v2_playbook_on_handler_task_start"):
            self._last_started = get_task_id(call.args[0])
            self._task_starts[self._last_started] = call
        # The polls of an async task are results of a task that never starts.
        elif "async" not in call.method and call.args and (task := getattr(call.args[0], "task", None)):
            start = _ForwardedCall(_CALLBACKS, _TASK_START, (task,), {"is_conditional": False})
            if get_task_id(task) != self._last_started:
                self._notify_callbacks(self._task_starts.get(get_task_id(task), start))
        self._send_callback(call.method, *call.args, **call.kwargs)


def install_worker_call_receiver() -> None:
    """Prepare the main process to receive calls from nested plays in its workers. Call it before any fork."""
    setattr(Display(), _RECEIVER_METHOD, _receive_pickled_call)
    worker_play.hold_lock_while_forking(_DISPATCH_LOCK)


def _receive_pickled_call(packed: bytes) -> None:
    with _DISPATCH_LOCK:
        try:
            queue_manager = worker_play.get_main_queue_manager()
            if not isinstance(queue_manager.send_callback, _WorkerCallReceiver):
                queue_manager.send_callback = _WorkerCallReceiver(queue_manager)
            queue_manager.send_callback.dispatch_call(pickle.loads(packed))
        except Exception as error:  # It would end the thread that reads the workers' results, and the run would hang.
            Display().warning(_describe_lost_event(error))
        flush_stdout()


def _describe_lost_event(error: Exception) -> str:
    return f"The run has missed an event of a service that runs side by side ({type(error).__name__}). It continues."
