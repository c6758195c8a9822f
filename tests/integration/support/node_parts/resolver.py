# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Resolve names as the node modules do for a container: ``resolver.py ROOT NAME...``, in namespaces of its own.

The container has only the files of ROOT. On its loopback address a DNS server knows by-dns.shop.example.
"""

from __future__ import annotations

import codecs
import json
import os
import socket
import sys
import threading

from ansible_collections.atlasdb.timelock.plugins.module_utils.addresses import addresses_of
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.commands.as_service import (
    ExecutionContext,
    run_in_service_context,
)

QUESTION = b"\x06by-dns\x04shop\x07example\x00\x00\x01\x00\x01"
ANSWER = b"\xc0\x0c\x00\x01\x00\x01\x00\x00\x00\x3c\x00\x04" + socket.inet_aton("192.0.2.53")


def serve(server: socket.socket) -> None:
    while True:
        asked, client = server.recvfrom(512)
        answer = ANSWER if asked[12:] == QUESTION else b""
        counts = bytes([0, 1, 0, bool(answer), 0, 0, 0, 0])
        server.sendto(asked[:2] + b"\x81\x80" + counts + asked[12:] + answer, client)


def resolve(names: list[str]) -> dict:
    """In a thread, as the servers of TimeLock are tried."""
    found: dict = {}
    thread = threading.Thread(target=lambda: found.update({name: addresses_of(name) for name in names}))
    thread.start()
    thread.join()
    return found


def main() -> None:
    root, *names = sys.argv[1:]
    server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    server.bind(("127.0.0.11", 53))
    reader, writer = os.pipe()
    container = os.fork()
    if container == 0:
        os.chroot(root)
        os.write(writer, b".")
        serve(server)
    os.read(reader, 1)
    codecs.lookup("idna")
    addresses_of("localhost")  # a module may have asked the host's resolver before
    print(json.dumps(run_in_service_context(ExecutionContext(container, None, None), lambda: resolve(names), 60)))


main()
