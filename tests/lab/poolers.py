# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Debian's PgBouncer and HAProxy before the lab's PostgreSQL, each on a port of 127.0.0.1."""

from __future__ import annotations

import contextlib
import fcntl
import os
import pwd
import shutil
import signal
import socket
import subprocess
import tempfile
import time
from collections.abc import Iterator
from contextvars import ContextVar
from pathlib import Path

from lab import ports

START_SECONDS = 60

_HAS_TURN = ContextVar("has_turn", default=False)

_PGBOUNCER = """\
[databases]
* = host=127.0.0.1 port={to}
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = {port}
unix_socket_dir =
auth_type = scram-sha-256
auth_file = {folder}/users
pool_mode = {mode}
max_client_conn = 200
{more}
"""

_HAPROXY = """\
global
    maxconn 200
    nbthread 1
defaults
    mode tcp
    timeout connect 30s
    timeout client 1h
    timeout server 1h
listen postgres
    bind 127.0.0.1:{port}{more}
    server primary 127.0.0.1:{to}
"""


def program(name: str) -> str | None:
    """Where the machine has that program; a user's PATH lacks the folders of daemons."""
    return shutil.which(name, path=f"{os.environ['PATH']}:/usr/sbin")


class PgBouncer:
    """One that runs, for all databases of a server."""

    def __init__(self, port: int, folder: Path, process: subprocess.Popen[bytes]):
        self.port = port
        self._folder = folder
        self._process = process

    def add(self, login: str, password: str) -> None:
        """Have it know another login."""
        with open(self._folder / "users", "a", encoding="utf-8") as users:
            users.write(f'"{login}" "{password}"\n')
        self._process.send_signal(signal.SIGHUP)


@contextlib.contextmanager
def pgbouncer(to: int, logins: dict[str, str], mode: str, more: str) -> Iterator[PgBouncer]:
    """Before the port `to`. `more` is added to its settings."""
    with _turn(), _folder() as folder:
        port = ports.free_port()
        (folder / "users").write_text("".join(f'"{login}" "{password}"\n' for login, password in logins.items()))
        settings = _PGBOUNCER.format(to=to, port=port, folder=folder, mode=mode, more=more)
        (folder / "pgbouncer.ini").write_text(settings)
        with running([str(program("pgbouncer")), str(folder / "pgbouncer.ini")], port, folder) as process:
            yield PgBouncer(port, folder, process)


@contextlib.contextmanager
def haproxy(to: int, also_at: str | None = None) -> Iterator[int]:
    """The port of one that passes each connection on to the port `to`. At the address `also_at` it has that port."""
    port, more = ports.free_port(), f",{also_at}:{to}" if also_at else ""
    with _folder() as folder:
        (folder / "haproxy.cfg").write_text(_HAPROXY.format(port=port, to=to, more=more))
        with running([str(program("haproxy")), "-db", "-f", str(folder / "haproxy.cfg")], port, folder):
            yield port


@contextlib.contextmanager
def _turn() -> Iterator[None]:
    """One process at a time runs PgBouncers: all labs have the same host of poolers, and a run finds each one there."""
    if _HAS_TURN.get():
        yield
        return
    with open(str(program("pgbouncer")), "rb") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        before = _HAS_TURN.set(True)
        try:
            yield
        finally:
            _HAS_TURN.reset(before)


@contextlib.contextmanager
def _folder() -> Iterator[Path]:
    """One that `nobody` reads: PgBouncer does not run as root."""
    with tempfile.TemporaryDirectory(prefix="pooler-") as name:
        Path(name).chmod(0o755)
        yield Path(name)


@contextlib.contextmanager
def running(command: list[str], port: int, folder: Path, **environment: str) -> Iterator[subprocess.Popen[bytes]]:
    """A server that listens on `port`, ended after the block. Raises RuntimeError with its log if it does not."""
    user = pwd.getpwnam("nobody").pw_uid if os.geteuid() == 0 else None
    with open(folder / "log", "wb") as log:
        process = subprocess.Popen(
            command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, cwd="/", user=user, env=environment
        )
    try:
        deadline = time.monotonic() + START_SECONDS
        while not _listens(port):
            if process.poll() is not None or time.monotonic() > deadline:
                raise RuntimeError(f"{command[0]} does not listen:\n{(folder / 'log').read_text()}")
            time.sleep(0.02)
        yield process
    finally:
        process.kill()
        process.wait()


def _listens(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0
