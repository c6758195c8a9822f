# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Prints a line for each service that a task keeps waiting, among the output of Ansible's default callback.

The timer is a thread of the process that forks the workers and waits for them: the main process, or that of a service
that runs side by side. It is not in each worker, for three reasons. A service gets one line for all its nodes. Hooks
and Ansible's own modules run no code of the collection. And only the main process can flush what is printed to a pipe.
"""

from __future__ import annotations

import multiprocessing.connection
import os
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from functools import cache
from multiprocessing.process import BaseProcess
from typing import TYPE_CHECKING, NamedTuple

from ansible import context
from ansible.utils.display import Display

from ...module_utils.planning.grouping import group_by_key
from ...module_utils.printable import printable
from ..ansible_insides.objects import get_task_id
from ..ansible_insides.patches import watch_worker_starts
from .last_screen import flush_stdout, uses_default_stdout_callback
from .skipped_tasks import is_run_by_collection
from .waits import Task, Wait, build_variable_reader, is_line_due

if TYPE_CHECKING:
    from ansible.inventory.host import Host
    from ansible.playbook.task import Task as AnsibleTask

_TICK_SECONDS = 0.5

_SPEAK_FOR_THEMSELVES = ("service_play", "ansible.builtin.pause")
"""The play of a service has its own timer, and a pause may be a prompt."""


class _Worker(NamedTuple):
    process: BaseProcess
    host: Host
    began: float

    def is_running(self) -> bool:
        """Return whether the process still runs. ``is_alive`` would reap it, which only Ansible's thread may do."""
        try:
            return not multiprocessing.connection.wait([self.process.sentinel], timeout=0)
        except (ValueError, OSError):
            return False  # Ansible has closed it.


@dataclass
class _RunningTask:
    task: AnsibleTask
    began: float
    workers: list[_Worker] = field(default_factory=list)
    last_line_after: float | None = None


class WaitTimer:
    """Knows the workers of the task that this process has started last, and prints whom they wait for."""

    def __init__(self) -> None:
        self._running: _RunningTask | None = None
        # No worker is forked while the timer reads variables: it would inherit locks that nobody releases.
        self._lock = threading.Lock()

    def start_worker(self, start: Callable[[], None], process: BaseProcess, task: AnsibleTask, host: Host) -> None:
        """Call ``start``, which forks the ``process`` that runs ``task`` for ``host``, and note that."""
        with self._lock:
            now = time.monotonic()
            if self._running is None or get_task_id(self._running.task) != get_task_id(task):
                self._running = _RunningTask(task, now)
            start()
            self._running.workers.append(_Worker(process, host, now))

    def run_for_ever(self) -> None:
        while True:
            time.sleep(_TICK_SECONDS)
            with self._lock:
                self._print_if_due()

    def _print_if_due(self) -> None:
        running = self._running
        if running is None:
            return
        running.workers = [worker for worker in running.workers if worker.is_running()]
        if not running.workers:
            return
        now = time.monotonic()
        if is_line_due(now - running.began, running.last_line_after):
            running.last_line_after = now - running.began
            # A line that cannot be made or written must not end the timer, or show a traceback during an outage.
            with suppress(Exception):
                for line in _describe_waits(running, now):
                    Display().display(printable(line))
        # Ansible flushes a pipe only when it forks, so what it has printed since would stay in the buffer too.
        flush_stdout()


def _describe_waits(running: _RunningTask, now: float) -> list[str]:
    """Return a line for each service that the task still works on, or one line if it is in no step of a service."""
    task = Task.from_ansible(running.task)
    if task.module in _SPEAK_FOR_THEMSELVES or not is_run_by_collection(running.task):
        return []
    since = datetime.now(UTC) - timedelta(seconds=now - running.began)
    by_service = group_by_key((_read_service(running.task, worker.host), worker) for worker in running.workers)
    lines = []
    for service, workers in by_service.items():
        limit = task.read_limit(build_variable_reader(running.task, workers[0].host))
        wait = Wait(task, running.began, limit, {worker.host.get_name(): worker.began for worker in workers})
        who = f"{service}: the run" if service else "The run"
        lines.append(f"{who} {wait.describe(now)} (since {since:%H:%M:%S} UTC).")
    return lines


def _read_service(task: AnsibleTask, host: Host) -> str | None:
    """Return the service for which ``host`` runs ``task``; None in the plan and the verdict, which are for all."""
    if "timelock_step" not in task.get_vars():
        return None
    service: str | None = build_variable_reader(task, host)("atlasdb_service_name")
    return service


@cache
def _get_timer_of_process(_pid: int) -> WaitTimer:
    """Return the timer of this process, and start it if there is none. A fork inherits no thread."""
    timer = WaitTimer()
    threading.Thread(target=timer.run_for_ever, daemon=True).start()
    return timer


@cache
def print_long_waits() -> None:
    """Have long waits printed, if the run uses the default callback or one derived from it.

    Another callback may print one JSON document, or the waits in its own way. Call this in the main process.
    """
    # Only a run has workers: a linter imports actions too.
    if context.CLIARGS.get("forks") and uses_default_stdout_callback():
        watch_worker_starts(lambda *worker: _get_timer_of_process(os.getpid()).start_worker(*worker))
