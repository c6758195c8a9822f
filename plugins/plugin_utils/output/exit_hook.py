# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lets the run's process have a last word, also if a signal ends it.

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

_SIGNALS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)
_WORKERS_SECONDS = 2.0
_IN_ORDER_SECONDS = 10
"""After Ctrl-C, Ansible has this long to end its play. Then it exits, and still removes its temporary files."""
_LONGEST_SECONDS = 20
"""The process ends after this long even if nobody reads its output."""


def before_exit(last_word: Callable[[bool], None]) -> None:
    """Call ``last_word`` when the process ends, after its workers, and tell it whether a signal has ended the process.

    The exit status stays that of the signal.

    Does nothing outside the main process of a run. A SIGHUP that is ignored, as by ``nohup``, stays ignored.
    """
    run, on_ctrl_c = os.getpid(), signal.getsignal(signal.SIGINT)
    # Ansible handles SIGTERM from the moment that it has made the queue of a run.
    if multiprocessing.parent_process() or not (callable(on_ctrl_c) and callable(signal.getsignal(signal.SIGTERM))):
        return

    received: list[int] = []

    @functools.cache
    def finish() -> None:
        _end_workers()
        last_word(bool(received))

    def end(number: int, _frame: FrameType | None) -> None:
        received.append(number)
        try:
            if os.getpid() == run:
                # A terminal that closes, and the command timeout, send their signal twice.
                for other in _SIGNALS:
                    signal.signal(other, signal.SIG_IGN)
                signal.signal(signal.SIGALRM, signal.SIG_DFL)
                signal.alarm(_LONGEST_SECONDS)
                finish()
        finally:
            signal.signal(number, signal.SIG_DFL)
            signal.raise_signal(number)

    def interrupt(number: int, frame: FrameType | None) -> None:
        received.append(number)
        signal.signal(signal.SIGALRM, lambda *_alarm: sys.exit(ExitCode.KEYBOARD_INTERRUPT))
        signal.alarm(_IN_ORDER_SECONDS)
        try:
            on_ctrl_c(number, frame)
        finally:
            signal.signal(number, end)

    @atexit.register
    def in_order() -> None:
        signal.alarm(0)
        finish()

    if threading.current_thread() is threading.main_thread():
        for number in _SIGNALS:
            if signal.getsignal(number) != signal.SIG_IGN:
                signal.signal(number, interrupt if number == signal.SIGINT else end)


def _end_workers() -> None:
    """Workers have sessions of their own, and would go on with their effects."""
    for end in (BaseProcess.terminate, BaseProcess.kill):
        workers = multiprocessing.active_children()
        deadline = time.monotonic() + _WORKERS_SECONDS
        for worker in workers:
            end(worker)
        for worker in workers:
            worker.join(max(0.0, deadline - time.monotonic()))
