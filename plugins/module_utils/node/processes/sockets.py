# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""TCP sockets from /proc/net/tcp and /proc/net/tcp6 (proc(5)), and the clients of this host's servers."""

from __future__ import annotations

import functools
import ipaddress
import os
import socket
import struct
import time
from dataclasses import dataclass, field

from ...addresses import AddressSet, addresses_of, joined, leads_to_server, spelled, split
from ...refusal import Refusal

_ESTABLISHED = "01"
_LISTEN = "0A"
_spelled = functools.lru_cache(maxsize=4096)(spelled)


@dataclass(frozen=True)
class Socket:
    """``local`` and ``remote`` are ``ip:port``, with IPv6 in brackets and IPv4-mapped addresses as IPv4."""

    local: str
    remote: str
    port: int
    inode: int
    unaccepted: int = field(default=0, compare=False)
    """How many connections wait for a listening socket's process."""


@dataclass(frozen=True)
class Table:
    """The TCP sockets of a network namespace at one moment, whoever holds them."""

    listening: list[Socket]
    established: list[Socket]

    def outgoing(self) -> list[Socket]:
        """The established sockets that no local listener accepted."""
        listening = {found.local for found in self.listening}
        return [
            found
            for found in self.established
            if not listening & {found.local, f"0.0.0.0:{found.port}", f"[::]:{found.port}"}
        ]

    def incoming(self, ports: list[int]) -> list[Socket]:
        """The established ones whose local port is one of ``ports``."""
        wanted = set(ports)
        return [found for found in self.established if found.port in wanted]


class Sockets:
    """Reads TCP sockets from proc(5), mounted at ``root``.

    The kernel walks through its whole table for each reading, which takes it some ten milliseconds.
    """

    def __init__(self, root: str = "/proc"):
        self._root = root

    def table(self) -> Table:
        """The sockets of our network namespace. Raises Refusal probe-blind where it cannot be read."""
        return self._table("self")

    def table_of(self, pid: int, own: Table) -> Table:
        """The sockets of the network namespace of process ``pid``; ``own`` if that is our namespace."""
        ours, its = self._namespace("self"), self._namespace(str(pid))
        return own if ours and ours == its else self._table(str(pid))

    def _namespace(self, pid: str) -> str | None:
        try:
            return os.readlink(os.path.join(self._root, pid, "ns/net"))
        except OSError:
            return None  # the process has ended, or access is denied

    def addresses(self) -> list[str]:
        """The addresses that our own network namespace has, without those of the loopback interface's network."""
        found = set()
        for name, read in (("fib_trie", own_ipv4), ("if_inet6", own_ipv6)):
            try:
                found |= read(self._read(f"self/net/{name}"))
            except OSError:
                continue  # no such protocol here, or the kernel does not tell
        return sorted(address for address in found if not ipaddress.ip_address(address).is_loopback)

    def _table(self, pid: str) -> Table:
        found = []
        for name in ("tcp", "tcp6"):
            try:
                found += parse(self._read(f"{pid}/net/{name}"))
            except OSError as error:
                if (pid, name) == ("self", "tcp"):
                    found = f"The sockets of this host cannot be read: {error}."
                    raise Refusal("probe-blind", found, "Run the task with become, as root.") from error
                continue  # no IPv6 here, or the process has just ended
        return Table(*([one for state, one in found if state == wanted] for wanted in (_LISTEN, _ESTABLISHED)))

    def _read(self, name: str) -> str:
        with open(os.path.join(self._root, name), encoding="ascii") as file:
            return file.read()


def parse(text: str) -> list[tuple[str, Socket]]:
    """Parse /proc/net/tcp or tcp6 into listening and established sockets, each with its state (two hex digits)."""
    found = []
    for line in text.splitlines()[1:]:
        fields = line.split()
        if fields[3] in (_LISTEN, _ESTABLISHED):
            local, port = _address(fields[1])
            remote, remote_port = _address(fields[2])
            queued = int(fields[4].rpartition(":")[2], 16) if fields[3] == _LISTEN else 0
            ends = endpoint(local, port), endpoint(remote, remote_port)
            found.append((fields[3], Socket(*ends, port, int(fields[9]), queued)))
    return found


def own_ipv4(text: str) -> set[str]:
    """Parse the host's addresses from /proc/net/fib_trie."""
    found = set()
    address = ""
    for line in text.splitlines():
        words = line.split()
        if words[:1] == ["|--"]:
            address = words[1]
        elif words[-2:] == ["host", "LOCAL"] and words[0] == "/32":
            found.add(address)
    return found


def own_ipv6(text: str) -> set[str]:
    """Parse the host's addresses from /proc/net/if_inet6."""
    return {ipaddress.IPv6Address(int(line.split()[0], 16)).compressed for line in text.splitlines()}


def _address(text: str) -> tuple[str, int]:
    address, port = text.split(":")
    return _from_hex(address), int(port, 16)


@functools.lru_cache(maxsize=4096)
def _from_hex(address: str) -> str:
    words = [int(address[at : at + 8], 16) for at in range(0, len(address), 8)]
    packed = struct.pack(f"={len(words)}I", *words)
    family = socket.AF_INET if len(words) == 1 else socket.AF_INET6
    return socket.inet_ntop(family, packed)


def endpoint(address: str, port: int) -> str:
    """``ip:port`` in canonical form."""
    return joined(_spelled(address), port)


def resolve(endpoints: list[str]) -> set[str]:
    """Every address of every ``host:port``, as this host resolves it; names that do not resolve are left out."""
    found = set()
    for text in endpoints:
        host, port = split(text)
        found |= {endpoint(address, port) for address in addresses_of(host)}
    return found


_POLL_SECONDS = 0.1


class Waiting:
    """Which connections to wait for, and for how many seconds.

    Connections from ``known`` clients are ignored. If ``addresses`` are given, only connections to the server that
    has these local addresses count.
    """

    def __init__(self, seconds: float, known: list, addresses: list):
        """Raises ValueError for an invalid address."""
        self.seconds = seconds
        self._known = AddressSet(known)
        self._everywhere = not addresses
        self._addresses = AddressSet(addresses)

    def is_for(self, connection: Socket, listening: set[str]) -> bool:
        """Whether to wait for this connection to close. ``listening`` has the local ends of the host's listeners."""
        if split(connection.remote)[0] in self._known:
            return False
        return self._everywhere or leads_to_server(connection.local, self._addresses, listening)


def look(sockets: Sockets, ports: list[int], waiting: Waiting) -> tuple[dict, float]:
    """Wait for connections to close as ``waiting`` says. Return the last look, and the time.monotonic before it.

    ``sockets``: the established sockets on the local ``ports`` (on any listening port if ``ports`` is empty);
    ``listening``: the local ends of the listeners on those ports; ``addresses``: the host's addresses.
    """
    deadline = time.monotonic() + waiting.seconds
    while True:
        looked_at = time.monotonic()
        table = sockets.table()
        listening = {found.local for found in table.listening if not ports or found.port in ports}
        incoming = table.incoming(ports or [found.port for found in table.listening])
        left = [found for found in incoming if waiting.is_for(found, listening)]
        if not left or time.monotonic() >= deadline:
            break
        time.sleep(_POLL_SECONDS)
    return {
        "sockets": sorted(
            ({"local": found.local, "remote": found.remote} for found in incoming),
            key=lambda pair: (pair["local"], pair["remote"]),
        ),
        "listening": sorted(listening),
        "addresses": sockets.addresses(),
    }, looked_at
