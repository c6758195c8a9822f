# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A run has its last word once, after its workers have ended, whichever signals end it."""

from __future__ import annotations

import os
import signal
import subprocess
import sys
from signal import SIGHUP, SIGINT, SIGTERM

import pytest
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.output import exit_hook

RUN = """
import importlib, multiprocessing, signal, sys, time

exit_hook = importlib.import_module(sys.argv[1])

def as_ansible_does(number, frame):
    signal.signal(number, signal.SIG_DFL)
    raise KeyboardInterrupt

def last_word(was_interrupted):
    signal.raise_signal(int(sys.argv[3]))
    print("the worker lives" if worker.is_alive() else f"the last word: {was_interrupted}", flush=True)

signal.signal(signal.SIGTERM, getattr(signal, sys.argv[5]))
worker = multiprocessing.get_context("fork").Process(target=time.sleep, args=(60,))
worker.start()
signal.signal(signal.SIGINT, as_ansible_does)
signal.signal(signal.SIGTERM, as_ansible_does)
signal.signal(signal.SIGHUP, getattr(signal, sys.argv[4]))
exit_hook.register_exit_callback(last_word)
try:
    signal.raise_signal(int(sys.argv[2]))
except KeyboardInterrupt:
    sys.exit(99)
"""
NO_SIGNAL = signal.SIGWINCH


def ended(first, during_the_last_word=NO_SIGNAL, on_hangup="SIG_DFL", worker_on_sigterm="SIG_DFL"):
    arguments = [exit_hook.__name__, str(first.value), str(during_the_last_word.value), on_hangup, worker_on_sigterm]
    environment = {**os.environ, "PYTHONPATH": os.pathsep.join(sys.path)}
    command = [sys.executable, "-c", RUN, *arguments]
    run = subprocess.run(command, env=environment, capture_output=True, text=True, check=False)
    return run.stdout, run.stderr, run.returncode


@pytest.mark.parametrize(
    ("first", "during_the_last_word", "on_hangup", "status"),
    [
        (NO_SIGNAL, NO_SIGNAL, "SIG_DFL", 0),
        (SIGINT, NO_SIGNAL, "SIG_DFL", 99),
        (SIGINT, SIGINT, "SIG_DFL", -SIGINT),
        (SIGINT, SIGTERM, "SIG_DFL", -SIGTERM),
        (SIGTERM, SIGTERM, "SIG_DFL", -SIGTERM),
        (SIGHUP, SIGHUP, "SIG_DFL", -SIGHUP),
        (SIGHUP, SIGHUP, "SIG_IGN", 0),
    ],
)
def test_the_last_word_is_said_once_and_the_status_is_the_signals(first, during_the_last_word, on_hangup, status):
    assert ended(first, during_the_last_word, on_hangup) == (f"the last word: {status != 0}\n", "", status)


@pytest.mark.parametrize(("first", "status"), [(SIGINT, 99), (SIGTERM, -SIGTERM)])
def test_a_worker_that_does_not_heed_sigterm_has_ended_before_the_last_word_too(first, status):
    assert ended(first, worker_on_sigterm="SIG_IGN") == ("the last word: True\n", "", status)
