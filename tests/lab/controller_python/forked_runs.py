# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Starts a test's ansible-playbook as a fork of `fork_server.py`. Each environment and network has one."""

from __future__ import annotations

import functools
import json
import os
import signal
import socket
import subprocess
import threading
import weakref
from multiprocessing import Pipe
from multiprocessing.connection import Connection
from pathlib import Path
from typing import BinaryIO

from ansible.release import __version__

from lab import controller_python, playbooks

OF_ONE_RUN = ("LAB_RUN", "LAB_BREAKPOINTS", "PYTEST_CURRENT_TEST")
"""The variables that no import reads. Runs that differ in any other have different servers."""


class ForkedRun:
    """What the tests need of a Popen, for a process that is not our child. `news` gives its pid, then its status."""

    def __init__(self, news: Connection):
        self._news, self._reading = news, threading.Lock()
        self.pid: int = news.recv()
        self.returncode: int | None = None

    def poll(self, seconds: float | None = 0) -> int | None:
        if self.returncode is None and self._news.poll(seconds):
            with self._reading:
                if self.returncode is None:
                    self.returncode = self._news.recv()
        return self.returncode

    def wait(self, timeout: float | None = None) -> int:
        if (status := self.poll(timeout)) is None:
            raise subprocess.TimeoutExpired("ansible-playbook", timeout or 0)
        return status

    def send_signal(self, number: signal.Signals) -> None:
        if self.poll() is None:
            os.kill(self.pid, number)

    def terminate(self) -> None:
        self.send_signal(signal.SIGTERM)


class _Server:
    """It ends when this object does. Its runs go on. `_network` only tells servers apart in the cache."""

    def __init__(self, program: str, environment: frozenset[tuple[str, str]], _network: str):
        self.requests, other = socket.socketpair(type=socket.SOCK_SEQPACKET)
        with other:
            process = subprocess.Popen(
                [program], cwd=playbooks.ROOT, env=dict(environment, LAB_FORK_SERVER=str(other.fileno())),
                pass_fds=[other.fileno()], start_new_session=True, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL,
            )  # fmt: skip
        weakref.finalize(self, _end, self.requests, process)


def _end(requests: socket.socket, process: subprocess.Popen[bytes]) -> None:
    requests.close()
    process.wait()


_get_server = functools.lru_cache(3)(_Server)


def start(command: list[str], environment: dict[str, str], output: BinaryIO) -> ForkedRun | subprocess.Popen[bytes]:
    """Start `command` in the checkout, in a session of its own: as a fork, if it is the tests' ansible-playbook."""
    is_ours = controller_python.environment().items() <= environment.items() and __version__.startswith("2.22.")
    if not is_ours or Path(command[0]).name != "ansible-playbook":
        return subprocess.Popen(
            command, cwd=playbooks.ROOT, env=environment, start_new_session=True,
            stdin=subprocess.DEVNULL, stdout=output, stderr=subprocess.STDOUT,
        )  # fmt: skip
    own = {name: value for name, value in environment.items() if name in OF_ONE_RUN}
    network = os.readlink("/proc/thread-self/ns/net")
    server = _get_server(command[0], frozenset(environment.items() - own.items()), network)
    news, of_run = Pipe(duplex=False)
    with of_run:
        request = json.dumps([command, own], default=os.fspath).encode()
        socket.send_fds(server.requests, [request], [output.fileno(), of_run.fileno()])
    return ForkedRun(news)
