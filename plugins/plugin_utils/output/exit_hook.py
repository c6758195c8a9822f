# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs a final callback when Ansible's main process exits, also if a signal ends it.

Ctrl-C makes Ansible exit in order. A second Ctrl-C, SIGTERM and SIGHUP would end it at once, without ``atexit``.

A signal may end a worker while it has the lock of Ansible's queue. Whoever needs that lock next waits for ever, be it
the run or a service's play, so each wait for an end has a limit.
"""

from __future__ import annotations

import atexit
import functools
import multiprocessing
import os
import signal
import sys
import threading
import time
from collections.abc import Callable
from multiprocessing.process import BaseProcess
from types import FrameType

from ansible.errors import ExitCode

_EXIT_SIGNALS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)
_WORKER_EXIT_SECONDS = 2.0
_GRACEFUL_EXIT_SECONDS = 10
"""How long Ansible may take to end its play after Ctrl-C. Then it exits, and still removes its temporary files."""
_FORCED_EXIT_SECONDS = 20
"""How long after a fatal signal the process ends at the latest, even if nobody reads its output."""


def register_exit_callback(callback: Callable[[bool], None]) -> None:
    """Have ``callback`` called when the process exits, after its workers, with whether a signal has ended it.

    The exit status stays that of the signal.

    Does nothing outside the main process of a run. A SIGHUP that is ignored, as by ``nohup``, stays ignored.
    """
    main_pid, on_ctrl_c = os.getpid(), signal.getsignal(signal.SIGINT)
    # Ansible handles SIGTERM from the moment that it has made the queue of a run.
    if multiprocessing.parent_process() or not (callable(on_ctrl_c) and callable(signal.getsignal(signal.SIGTERM))):
        return

    received: list[int] = []

    @functools.cache
    def stop_workers_then_run_callback() -> None:
        _terminate_workers()
        callback(bool(received))

    def handle_fatal_signal(number: int, _frame: FrameType | None) -> None:
        received.append(number)
        try:
            if os.getpid() == main_pid:
                # A terminal that closes, and the command timeout, send their signal twice.
                for other in _EXIT_SIGNALS:
                    signal.signal(other, signal.SIG_IGN)
                signal.signal(signal.SIGALRM, signal.SIG_DFL)
                signal.alarm(_FORCED_EXIT_SECONDS)
                stop_workers_then_run_callback()
        finally:
            signal.signal(number, signal.SIG_DFL)
            signal.raise_signal(number)

    def handle_first_ctrl_c(number: int, frame: FrameType | None) -> None:
        received.append(number)
        signal.signal(signal.SIGALRM, lambda *_alarm: sys.exit(ExitCode.KEYBOARD_INTERRUPT))
        signal.alarm(_GRACEFUL_EXIT_SECONDS)
        try:
            on_ctrl_c(number, frame)
        finally:
            signal.signal(number, handle_fatal_signal)

    @atexit.register
    def handle_normal_exit() -> None:
        signal.alarm(0)
        stop_workers_then_run_callback()

    if threading.current_thread() is threading.main_thread():
        for number in _EXIT_SIGNALS:
            if signal.getsignal(number) != signal.SIG_IGN:
                signal.signal(number, handle_first_ctrl_c if number == signal.SIGINT else handle_fatal_signal)


def _terminate_workers() -> None:
    """Terminate Ansible's worker processes, and kill those that do not exit in time.

    Workers have sessions of their own, and would go on with their effects.
    """
    for stop in (BaseProcess.terminate, BaseProcess.kill):
        workers = multiprocessing.active_children()
        deadline = time.monotonic() + _WORKER_EXIT_SECONDS
        for worker in workers:
            stop(worker)
        for worker in workers:
            worker.join(max(0.0, deadline - time.monotonic()))
