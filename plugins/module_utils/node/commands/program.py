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
import resource
import select
import shutil
import signal
import time
from collections.abc import Sequence
from dataclasses import dataclass
from typing import NamedTuple

from ...snapshot import ProcessUser


@dataclass(frozen=True)
class ProgramResult:
    """A program's exit status (from ``wait``), standard output and standard error."""

    status: int
    output: str
    words: str


class Setting(NamedTuple):
    """The whole ``environment`` of a program, its ``limits`` (resource, soft, hard) and its ``umask``."""

    environment: dict[str, str]
    limits: Sequence[tuple[int, int, int]] = ()
    umask: int = 0o022  # the login's may shut others out of a service's files


def begin(
    arguments: list[str], folder: str, output: int, words: int, user: ProcessUser | None = None,
    setting: Setting | None = None,
) -> int:  # fmt: skip
    """Start a program in ``folder``, in a new session. Return its pid, which the caller must pass to ``wait``.

    If the caller is root, the program runs as ``user`` (from ``Processes.user``), if given. Without a ``setting`` it
    has the caller's environment and limits.

    Standard input is empty. ``output`` and ``words``, descriptors above 2, become standard output and standard error;
    no others are inherited. Raises OSError, with the unusable path as its filename, if the program cannot be run.
    """
    reader, writer = os.pipe()
    pid = os.fork()
    if pid == 0:
        try:
            _become(arguments, folder, output, words, writer, user, setting)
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


def _become(
    arguments: list[str],
    folder: str,
    output: int,
    words: int,
    failure: int,
    user: ProcessUser | None,
    setting: Setting | None,
) -> None:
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
        switches = user is not None and os.geteuid() == 0 and user["uid"] != 0
        if setting is None:
            setting = Setting({**os.environ, **(variables_of(user["uid"]) if switches else {})})
        # The plan has found the program in the login's PATH.
        program = shutil.which(used, path=setting.environment.get("PATH")) or shutil.which(used) or used
        _take(setting)
        if switches:
            os.setgroups(user["groups"])
            os.setgid(user["gid"])
            os.setuid(user["uid"])
        os.execvpe(program, arguments, {_raw(name): _raw(value) for name, value in setting.environment.items()})
    except OSError as error:
        os.write(failure, json.dumps([error.errno, used]).encode())


def _raw(text: str) -> bytes:
    return text.encode("utf-8", "surrogateescape")


def _take(setting: Setting) -> None:
    os.umask(setting.umask)
    for which, soft, hard in setting.limits:
        try:
            resource.setrlimit(which, (soft, hard))
        except (OSError, ValueError):  # this login may not raise the hard limit
            most = resource.getrlimit(which)[1]
            resource.setrlimit(which, (most if soft == resource.RLIM_INFINITY else min(soft, most), most))


def variables_of(uid: int) -> dict[str, str]:
    """The variables with a user's home and name; none if the uid has no passwd entry."""
    try:
        entry = pwd.getpwuid(uid)
    except KeyError:
        return {}
    return {"HOME": entry.pw_dir, "USER": entry.pw_name, "LOGNAME": entry.pw_name}


def wait(pid: int) -> int:
    """Wait for a process from ``begin``. Return its exit status, or the negated signal that killed it."""
    status = os.waitpid(pid, 0)[1]
    return os.WEXITSTATUS(status) if os.WIFEXITED(status) else -os.WTERMSIG(status)


def ask(arguments: list[str], seconds: float, user: ProcessUser | None = None) -> ProgramResult:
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
        return ProgramResult(wait(pid), *(text.decode("utf-8", "replace") for text in said.values()))


def _pipe(readers: contextlib.ExitStack, writers: contextlib.ExitStack) -> tuple[int, int]:
    reader, writer = os.pipe()
    readers.callback(os.close, reader)
    writers.callback(os.close, writer)
    return reader, writer
