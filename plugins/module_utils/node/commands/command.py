# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run a service manager's command so that it has no effect after the node's lock is released.

A command keeps running if its module is killed. So a small helper process runs the command and holds the inherited lock
until the command ends, which makes the next module wait. The command does not inherit the lock. It has its own session,
so it outlives the module and the connection.
"""

from __future__ import annotations

import contextlib
import json
import os
import select
import signal
import socket
import time
from dataclasses import dataclass

from ...masking import find_environment_secrets, mask_known_and_likely_secrets
from . import logind, output, program
from .launch import LaunchOptions

_WORDS = 400


@dataclass(frozen=True)
class Outcome:
    """A command's exit status (from ``program.wait``; None if it could not be run), and its last words if kept."""

    status: int | None
    words: str

    def __str__(self) -> str:
        said = f": {self.words}" if self.words else ""
        return f"could not be run{said}" if self.status is None else f"exit status {self.status}{said}"


class Command:
    """A running command. Without a ``launch`` it runs as the login does.

    With ``keep_words`` its outcome has the end of its output. ``printed`` has more of it, with any secret in it.
    """

    def __init__(self, arguments: list[str], folder: str, keep_words: bool, launch: LaunchOptions | None = None):
        self.launch = launch or LaunchOptions()
        self._outcome: Outcome | None = None
        self._pid: int | None = None
        self._buffer = b""
        self._keep_words = keep_words
        self._reader, writer = os.pipe()
        self._asking, asked = output.create_socket_pair()
        self._keeper = os.fork()
        if self._keeper == 0:
            try:
                _run(arguments, folder, asked, writer, self.launch)
            finally:
                os._exit(0)
        os.close(writer)
        asked.close()

    def printed(self) -> str:
        """The last lines that the command, and whatever it has left behind, have printed so far."""
        return output.fetch_output(self._asking)

    def poll(self, seconds: float) -> Outcome | None:
        """The outcome, after at most ``seconds``; None while it runs."""
        deadline = time.monotonic() + seconds
        while self._outcome is None:
            if not select.select([self._reader], [], [], max(0.0, deadline - time.monotonic()))[0]:
                return None
            self._read()
        return self._outcome

    def _read(self) -> None:
        data = os.read(self._reader, 65536)
        self._buffer += data
        *lines, self._buffer = self._buffer.split(b"\n")
        for line in lines:
            told = json.loads(line)
            if "pid" in told:
                self._pid = told["pid"]
            elif told["status"] is None or not self._keep_words:
                self._outcome = Outcome(told["status"], told["words"])
            else:
                secrets = find_environment_secrets(
                    self.launch.setting.environment if self.launch.setting else os.environ
                )
                self._outcome = Outcome(
                    told["status"], mask_known_and_likely_secrets(self.printed(), secrets)[-_WORDS:]
                )
        if not data and self._outcome is None:
            self._outcome = Outcome(None, "the process that ran it was killed")
        if self._outcome is not None:
            self._end()

    def kill(self) -> None:
        """Kill the command and its children, except those that have detached."""
        if self.poll(0) is None and self._pid is not None:
            with contextlib.suppress(ProcessLookupError):  # it ended meanwhile
                os.killpg(self._pid, signal.SIGKILL)
            self.poll(5)

    def leave(self) -> None:
        """Leave the command running without the lock, because it is the service itself."""
        if self._outcome is None:
            os.kill(self._keeper, signal.SIGKILL)
            self._outcome = Outcome(0, "")
            self._end()

    def _end(self) -> None:
        os.close(self._reader)
        os.waitpid(self._keeper, 0)


def _run(arguments: list[str], folder: str, asked: socket.socket, writer: int, launch: LaunchOptions) -> None:
    os.setsid()
    null = os.open(os.devnull, os.O_RDWR)
    for descriptor in (0, 1, 2):
        os.dup2(null, descriptor)
    try:
        words, reader = output.start_output_collector(asked)
        if launch.scope:
            logind.move_to_new_scope(launch.scope, [reader] if launch.opens_session else [reader, os.getpid()])
        pid = program.begin(arguments, folder, words, words, launch.user, launch.setting)
        _tell(writer, {"pid": pid})
        _tell(writer, {"status": program.wait(pid), "words": ""})
    except OSError as error:
        _tell(writer, {"status": None, "words": f"{error.filename}: {error.strerror}"})


def _tell(writer: int, what: dict) -> None:
    with contextlib.suppress(BrokenPipeError):  # the module was killed: there is nobody to tell
        os.write(writer, json.dumps(what).encode() + b"\n")
