# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs a node module as Ansible would, in a process of its own, and can kill it between two of its effects."""

from __future__ import annotations

import contextlib
import errno
import gc
import importlib
import json
import os
import signal
import subprocess
import sys
import time
from collections.abc import Callable
from dataclasses import dataclass
from typing import BinaryIO

from ansible.module_utils import _internal
from ansible.module_utils.testing import patch_module_args
from ansible_collections.atlasdb.timelock.plugins.module_utils.node import offline, online
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.commands import program
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.files import disk
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.managers import systemd
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.memory_files import open_memory_file

MODULES = "ansible_collections.atlasdb.timelock.plugins.modules"
EFFECTS = ("create", "fill", "adopt", "flush", "rename", "remove", "make_folder", "remove_folder", "flush_folder")
PATIENCE = 120
"""Seconds for what is to succeed. A busy machine needs many, and an idle one does not wait for them."""


@dataclass(frozen=True)
class Fault:
    """What goes wrong at the effect number ``at`` (from 0): ``how`` is "before", "torn" (half of the bytes are
    written) or "after", when the module is killed there, or "full", when the disk is."""

    at: int
    how: str


@dataclass
class Clock:
    """The time of a stop or a start, for a test in which a short timeout is to run out, but not too early.

    It stands until ``starts_when`` is true, for PATIENCE at most.
    """

    starts_when: Callable[[], object]
    sleep = staticmethod(time.sleep)

    def __post_init__(self):
        self._made = time.monotonic()
        self._started = None

    def monotonic(self) -> float:
        if time.monotonic() > self._made + PATIENCE:
            return time.monotonic()
        if self._started is None:
            if not self.starts_when():
                return self._made
            self._started = time.monotonic()
        return self._made + time.monotonic() - self._started


class Running:
    """A module that has been begun."""

    def __init__(self, pid: int, answer: int, trace: BinaryIO):
        self.pid = pid
        self._answer = answer
        self._trace = trace

    def result(self) -> dict:
        """Its result; ``killed`` if it left none. ``effects`` names what it did."""
        with open(self._answer, "rb") as file:
            answer = file.read()
        os.waitpid(self.pid, 0)
        with self._trace:
            self._trace.seek(0)
            effects = self._trace.read().decode().split()
        if not answer:
            return {"killed": True, "effects": effects}
        told = json.loads(answer.decode().strip().splitlines()[-1])
        return {"failed": False, "killed": False, **told, "effects": effects}


def ask_without_fork(arguments: list[str], seconds: float, user=None, ask=program.ask) -> program.ProgramResult:
    """Stands for ``program.ask``, whose fork copies the page tables of all of pytest for each short program."""
    if user:
        return ask(arguments, seconds, user)
    ran = subprocess.run(arguments, stdin=subprocess.DEVNULL, capture_output=True, check=False, timeout=PATIENCE)
    return program.ProgramResult(ran.returncode, *(text.decode(errors="replace") for text in (ran.stdout, ran.stderr)))


def begin(
    name: str, options: dict, fault: Fault | None = None, check: bool = False, units: str = "",
    clock: Clock | None = None,
) -> Running:  # fmt: skip
    """Begin module ``name``; ``units`` stands for /etc/systemd/system."""
    module = importlib.import_module(f"{MODULES}.{name}")
    for lazy in ("..processes.health", "ansible.utils.display", "ansible.vars.hostvars"):
        importlib.import_module(lazy, systemd.__package__)  # Each child would import it again.
    answer, answer_writer = os.pipe()
    trace = os.fdopen(open_memory_file(), "w+b")
    pid = os.fork()
    if pid == 0:
        try:
            gc.disable()  # it would copy every page of pytest's memory
            os.dup2(answer_writer, 1)
            os.dup2(trace.fileno(), 3)
            os.closerange(4, 10000)  # as a module has nothing open; least of all a lock of the test's
            sys.stdout = os.fdopen(1, "w", closefd=False)
            # Where other tests have imported the controller, a warning would go to its display, not into the result.
            _internal.is_controller = False
            systemd.UNIT_FOLDER, systemd.CONTROL_FOLDER = units, f"{units}.control"
            program.ask, os.fsync = ask_without_fork, bool  # A kill loses nothing that the kernel has.
            offline.time = online.time = clock or time
            _instrument(fault, 3)
            with patch_module_args({**options, "_ansible_check_mode": check, "_ansible_remote_tmp": "/tmp"}):
                module.main()
        except SystemExit:
            sys.stdout.flush()
        finally:
            os._exit(0)
    os.close(answer_writer)
    return Running(pid, answer, trace)


def _instrument(fault: Fault | None, trace: int) -> None:
    count = 0

    def wrapped(name, real):
        def effect(*arguments, **named):
            nonlocal count
            number, count = count, count + 1
            os.write(trace, f"{name}\n".encode())
            if fault is None or number != fault.at:
                return real(*arguments, **named)
            if fault.how == "full":
                raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))
            if fault.how == "torn" and name == "fill":
                real(arguments[0], arguments[1][: len(arguments[1]) // 2])
            if fault.how == "after":
                with contextlib.suppress(OSError):
                    real(*arguments, **named)
            return os.kill(os.getpid(), signal.SIGKILL)

        return effect

    for name in EFFECTS:
        setattr(disk, name, wrapped(name, getattr(disk, name)))
    offline.Command = online.Command = wrapped("command", online.Command)
