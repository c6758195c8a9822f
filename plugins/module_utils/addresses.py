# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Host names, IP addresses and TCP endpoints, whatever their spelling."""

from __future__ import annotations

import ipaddress
import re
import socket
from collections.abc import Container


def spelled(address: str) -> str:
    """``address`` in canonical form, with IPv4-mapped IPv6 as IPv4. Raises ValueError for an invalid address."""
    parsed = ipaddress.ip_address(address)
    mapped = getattr(parsed, "ipv4_mapped", None)
    return (mapped or parsed).compressed


def joined(host: str, port: int) -> str:
    """``host:port``, an IPv6 address in brackets."""
    return f"[{host}]:{port}" if ":" in host else f"{host}:{port}"


def split(endpoint: str) -> tuple:
    """Address and port of ``ip:port``, an IPv6 address without its brackets."""
    address, dummy, port = endpoint.rpartition(":")
    return address.strip("[]"), int(port)


def leads_to_server(local: str, addresses: Container[str], listening: Container[str]) -> bool:
    """Whether a connection that came in at the endpoint ``local`` is to the server that advertises ``addresses``.

    ``listening`` has the host's listeners. One on all addresses is reachable at each, as on loopback by a port forward.
    """
    address, port = split(local)
    everywhere = any(f"{wildcard}:{port}" in listening for wildcard in ("0.0.0.0", "[::]"))
    return address in addresses or (everywhere and local not in listening)


def addresses_of(host: str) -> list:
    """The addresses that this machine resolves ``host`` (a name or an address) to; empty if it does not resolve."""
    return sorted(resolve_in_order(host))


def resolve_in_order(host: str) -> list[str]:
    """Return the addresses of ``host`` in the order of this machine's resolver."""
    try:
        answers = socket.getaddrinfo(host, None, type=socket.SOCK_STREAM)
    except (OSError, UnicodeError):
        return []
    return list(dict.fromkeys(spelled(str(answer[4][0]).partition("%")[0]) for answer in answers))


class AddressSet:
    """A set of addresses, given singly or as networks: ``10.0.0.5``, ``10.1.0.0/16``."""

    def __init__(self, named: list):
        """Raises ValueError for an entry that is neither an address nor a network."""
        named = [text.strip() for text in named]
        self._addresses = {spelled(text) for text in named if "/" not in text}
        self._networks = [ipaddress.ip_network(text, strict=False) for text in named if "/" in text]

    def __contains__(self, address: str | None) -> bool:
        """An unknown address is in no set. PostgreSQL hides the addresses of other logins' sessions."""
        if not address:
            return False
        one = spelled(address)
        if one in self._addresses:
            return True
        return bool(self._networks) and any(ipaddress.ip_address(one) in network for network in self._networks)


class Endpoints:
    """All combinations of ``addresses`` and ``ports``. If ``addresses`` is empty, any address matches."""

    def __init__(self, addresses: list, ports: list):
        """Raises ValueError for an invalid address."""
        self._texts = addresses
        self._addresses = AddressSet(addresses)
        self._ports = set(ports)

    def __contains__(self, endpoint: str) -> bool:
        """Whether ``endpoint``, written ``ip:port`` as node.sockets writes it, is one of them."""
        address, port = split(endpoint)
        return port in self._ports and (not self._texts or address in self._addresses)

    def __str__(self) -> str:
        ports = ", ".join(str(port) for port in sorted(self._ports))
        return f"port {ports} of {', '.join(self._texts) or 'any host'}"


_PATTERN = re.compile(r"[\s,*?\[\]{}]|^[!&~@]")
"""Characters that make Ansible read a host name as a pattern, which matches several hosts or none."""


def unusable_host_names(names: list) -> list:
    """The host names that a play cannot use or a message cannot print."""
    return [name for name in names if _is_pattern(name) or not name.isprintable()]


def _is_pattern(name: str) -> bool:
    if ":" not in name:
        return bool(_PATTERN.search(name))
    try:
        ipaddress.ip_address(name)
    except ValueError:
        return True
    return False
