# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Collects what a command prints, although it may leave a service behind that writes to the same pipe for months.

A file would grow unseen, and a pipe without a reader would stop or kill the service. So a process of its own reads the
pipe and remembers its end. Once nobody can ask for that any more it becomes ``cat``, which throws the rest away and
ends with the last writer.
"""

from __future__ import annotations

import contextlib
import os
import select
import socket

_MAX_TAIL_BYTES = 16384
_READ_BYTES = 1 << 20


def start_output_collector(requests: socket.socket) -> tuple[int, int]:
    """Fork a process that keeps the end of a command's output. Return the descriptor to write to, and its pid.

    It answers ``fetch_output`` on the socket ``requests``.
    """
    reader, writer = os.pipe()
    os.fchmod(writer, 0o666)  # a script that runs as another user may open /dev/stdout
    pid = os.fork()
    if pid == 0:
        try:
            os.setsid()
            os.chdir("/")
            os.dup2(reader, 0)
            for name in os.listdir("/proc/self/fd"):
                if int(name) > 2 and int(name) != requests.fileno():
                    with contextlib.suppress(OSError):  # the descriptor that listdir used is closed
                        os.close(int(name))
            _run_output_collector(requests)
        finally:
            os._exit(0)
    os.close(reader)
    return writer, pid


def _run_output_collector(requests: socket.socket) -> None:
    tail, sources = b"", [0, requests.fileno()]
    with contextlib.suppress(OSError):  # who asked was killed
        while True:
            ready = select.select(sources, [], [])[0]
            if 0 in ready:
                data = os.read(0, _READ_BYTES)
                tail += data
                if len(tail) > _MAX_TAIL_BYTES:
                    tail = tail[-_MAX_TAIL_BYTES:].partition(b"\n")[2]  # half a line may have half a secret
                if not data:
                    sources.remove(0)
            if requests.fileno() in ready:
                if not requests.recv(1):
                    break
                requests.send(b"\n" + tail)
    if 0 in sources:
        with contextlib.suppress(OSError):  # there is no cat
            os.execvpe("cat", ["cat"], {"PATH": os.defpath})
        while os.read(0, _READ_BYTES):
            continue


def create_socket_pair() -> tuple[socket.socket, socket.socket]:
    """Return two connected sockets: one to request a command's output, and one for the collector to answer on."""
    return socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)


def fetch_output(collector: socket.socket) -> str:
    """Return the last whole lines that the command has printed so far; empty if their collector has exited."""
    try:
        collector.settimeout(10)
        collector.send(b"?")
        return collector.recv(_MAX_TAIL_BYTES + 1).decode("utf-8", "replace").strip()
    except OSError:
        return ""
