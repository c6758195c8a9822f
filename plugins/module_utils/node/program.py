# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run programs as child processes.

ansible-test forbids Python's own module for this in module_utils, and run_command supports neither a timeout nor a new
session.
"""

from __future__ import annotations

import contextlib
import json
import os
import pwd
import select
import signal
import time
from dataclasses import dataclass


@dataclass(frozen=True)
class Answer:
    """A program's exit status (from ``wait``), standard output and standard error."""

    status: int
    output: str
    words: str


def begin(arguments: list[str], folder: str, output: int, words: int, user: dict | None = None) -> int:
    """Start a program in ``folder``, in a new session. Return its pid, which the caller must pass to ``wait``.

    If the caller is root, the program runs as ``user`` (from ``Processes.user``), if given.

    Standard input is empty. ``output`` and ``words``, descriptors above 2, become standard output and standard error;
    no others are inherited. Raises OSError, with the unusable path as its filename, if the program cannot be run.
    """
    reader, writer = os.pipe()
    pid = os.fork()
    if pid == 0:
        try:
            _become(arguments, folder, output, words, writer, user)
        finally:
            os._exit(127)
    os.close(writer)
    with open(reader, "rb") as failure:
        told = failure.read()  # empty on success: exec closes the other end
    if told:
        wait(pid)
        number, filename = json.loads(told)
        raise OSError(number, os.strerror(number), filename)
    return pid


def _become(arguments: list[str], folder: str, output: int, words: int, failure: int, user: dict | None) -> None:
    used = folder
    try:
        os.setsid()
        os.chdir(folder)
        used = arguments[0]
        os.dup2(os.open(os.devnull, os.O_RDONLY), 0)
        os.dup2(output, 1)
        os.dup2(words, 2)
        for name in os.listdir("/proc/self/fd"):
            if int(name) > 2:
                with contextlib.suppress(OSError):  # the descriptor that listdir used is closed
                    os.set_inheritable(int(name), False)
        for number in (signal.SIGPIPE, signal.SIGXFSZ):  # Python ignores them, and a program would inherit that
            signal.signal(number, signal.SIG_DFL)
        os.umask(0o022)  # a service inherits the umask, and the login's may shut others out of its files
        if user is not None:
            _become_user(user)
        os.execvp(arguments[0], arguments)
    except OSError as error:
        os.write(failure, json.dumps([error.errno, used]).encode())


def _become_user(user: dict) -> None:
    """Switch to ``user``, and set its home and name in the environment. Only root switches, and only to non-root."""
    if os.geteuid() != 0 or user["uid"] == 0:
        return
    with contextlib.suppress(KeyError):  # the uid may have no passwd entry
        entry = pwd.getpwuid(user["uid"])
        os.environ.update(HOME=entry.pw_dir, USER=entry.pw_name, LOGNAME=entry.pw_name)
    os.setgroups(user["groups"])
    os.setgid(user["gid"])
    os.setuid(user["uid"])


def wait(pid: int) -> int:
    """Wait for a process from ``begin``. Return its exit status, or the negated signal that killed it."""
    status = os.waitpid(pid, 0)[1]
    return os.WEXITSTATUS(status) if os.WIFEXITED(status) else -os.WTERMSIG(status)


def ask(arguments: list[str], seconds: float, user: dict | None = None) -> Answer:
    """Run a program with ``begin``, and capture its output.

    Raises OSError as ``begin`` does. Kills the program and raises TimeoutError if its output has not ended after
    ``seconds``.
    """
    deadline = time.monotonic() + seconds
    with contextlib.ExitStack() as readers:
        with contextlib.ExitStack() as writers:
            output, words = _pipe(readers, writers), _pipe(readers, writers)
            pid = begin(arguments, "/", output[1], words[1], user)
        said = {output[0]: b"", words[0]: b""}
        talking = list(said)
        while talking:
            ready = select.select(talking, [], [], max(0.0, deadline - time.monotonic()))[0]
            if not ready:
                os.killpg(pid, signal.SIGKILL)
                wait(pid)
                raise TimeoutError
            for reader in ready:
                data = os.read(reader, 65536)
                said[reader] += data
                if not data:
                    talking.remove(reader)
        return Answer(wait(pid), *(text.decode("utf-8", "replace") for text in said.values()))


def _pipe(readers: contextlib.ExitStack, writers: contextlib.ExitStack) -> tuple[int, int]:
    reader, writer = os.pipe()
    readers.callback(os.close, reader)
    writers.callback(os.close, writer)
    return reader, writer
