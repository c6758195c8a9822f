# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Collect what a command prints, although it may leave a service behind that writes to the same place for months.

A file would grow unseen, and a pipe without a reader would stop or kill the service. So a process of its own reads the
pipe and remembers its end. Once nobody can ask for that any more it becomes ``cat``, which throws the rest away and
ends with the last writer.
"""

from __future__ import annotations

import contextlib
import os
import select
import socket

_KEPT = 16384
_PIPE = 1 << 20


def collect(asked: socket.socket) -> tuple[int, int]:
    """Start the reader, which answers ``output_so_far`` on ``asked``. Return its input and its pid."""
    reader, writer = os.pipe()
    os.fchmod(writer, 0o666)  # a script that runs as another user may open /dev/stdout
    pid = os.fork()
    if pid == 0:
        try:
            os.setsid()
            os.chdir("/")
            os.dup2(reader, 0)
            for name in os.listdir("/proc/self/fd"):
                if int(name) > 2 and int(name) != asked.fileno():
                    with contextlib.suppress(OSError):  # the descriptor that listdir used is closed
                        os.close(int(name))
            _read(asked)
        finally:
            os._exit(0)
    os.close(reader)
    return writer, pid


def _read(asked: socket.socket) -> None:
    kept, sources = b"", [0, asked.fileno()]
    with contextlib.suppress(OSError):  # who asked was killed
        while True:
            ready = select.select(sources, [], [])[0]
            if 0 in ready:
                data = os.read(0, _PIPE)
                kept += data
                if len(kept) > _KEPT:
                    kept = kept[-_KEPT:].partition(b"\n")[2]  # half a line may have half a secret
                if not data:
                    sources.remove(0)
            if asked.fileno() in ready:
                if not asked.recv(1):
                    break
                asked.send(b"\n" + kept)
    if 0 in sources:
        with contextlib.suppress(OSError):  # there is no cat
            os.execvpe("cat", ["cat"], {"PATH": os.defpath})
        while os.read(0, _PIPE):
            continue


def socket_pair() -> tuple[socket.socket, socket.socket]:
    """One socket for ``output_so_far``, and one for ``collect``."""
    return socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)


def output_so_far(asking: socket.socket) -> str:
    """The last whole lines that were written; empty if the reader is gone."""
    try:
        asking.settimeout(10)
        asking.send(b"?")
        return asking.recv(_KEPT + 1).decode("utf-8", "replace").strip()
    except OSError:
        return ""
