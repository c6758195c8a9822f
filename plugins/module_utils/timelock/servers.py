# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The servers of a TimeLock cluster, as the operator lists them and as the servers name each other."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from urllib.parse import urlsplit

from ..refusal import Refusal
from ..route import get_current_route

_FORM = "https://HOST:PORT or https://HOST:PORT/CONTEXT"
_LABEL = "[a-z0-9_-]{1,63}"
_HOST = re.compile(rf"^({_LABEL}(\.{_LABEL})*\.?|[0-9a-f:.]*:[0-9a-f:.]*)\Z")
_PATH = re.compile(r"^(/[A-Za-z0-9._~-]+)*\Z")
_DEFAULT_PORTS = {"http": 80, "https": 443}


@dataclass(frozen=True)
class Server:
    """One server's base: ``scheme`` http or https, ``host`` in lower case, ``port``, ``path`` "" or "/CONTEXT"."""

    scheme: str
    host: str
    port: int
    path: str

    @property
    def url(self) -> str:
        host = f"[{self.host}]" if ":" in self.host else self.host
        return f"{self.scheme}://{host}:{self.port}{self.path}"


def parse_server(url: str) -> Server:
    """The server that ``url`` names.

    Raises ValueError with a reason that repeats nothing of ``url``, which may hold a password.
    """
    if not isinstance(url, str):
        raise ValueError("it is not a string")
    if "@" in url:
        raise ValueError("it contains a user name or password, which TimeLock does not use")
    try:
        parts = urlsplit(url.strip())
        host, port = (parts.hostname or "").lower(), parts.port
    except ValueError:
        raise ValueError(f"it is not of the form {_FORM}") from None
    path = parts.path.rstrip("/")
    if parts.scheme not in _DEFAULT_PORTS or not _HOST.match(host) or port == 0 or "?" in url or "#" in url:
        raise ValueError(f"it is not of the form {_FORM}")
    if not _PATH.match(path) or ".." in path.split("/"):
        raise ValueError("its path is not a plain context path")
    return Server(parts.scheme, host, port or _DEFAULT_PORTS[parts.scheme], path)


def parse_servers(urls: list) -> tuple[Server, ...]:
    """The servers listed, in their order.

    Raises Refusal: ``inventory-empty`` for none, ``timelock-not-timelock`` for an invalid URL,
    ``timelock-clusters-differ`` for a server listed twice (it would count twice towards a quorum).
    """
    if not urls:
        do = "Put the servers into the group timelock_servers, or their URLs into timelock_server_urls."
        raise Refusal("inventory-empty", "No TimeLock server is listed.", do)
    servers = []
    for number, url in enumerate(urls, start=1):
        try:
            server = parse_server(url)
        except ValueError as error:
            found = f"{listed_as(number, url)} is not a valid URL: {error}."
            raise Refusal("timelock-not-timelock", found, how_to_list(url)) from None
        if server in servers:
            raise Refusal("timelock-clusters-differ", f"{server.url} is listed twice.", "List each server once.")
        servers.append(server)
    return tuple(servers)


def listed_as(number: int, url: object) -> str:
    """What a message calls an entry of the list. Its text is left out if it may hold a password."""
    shown = f", {url}," if isinstance(url, str) and not {*"@?#"}.intersection(url) else ""
    return f"Entry {number} of the TimeLock server list{shown}"


def how_to_list(url: object) -> str:
    """The advice for an entry that is no server's URL."""
    if isinstance(url, str) and re.search(r"""\A\[(?:http|["'])|\S[\s;]+\S""", url):
        return "Write timelock_server_urls as URL,URL,URL, without brackets or quotes, or as a list in YAML."
    return f"List it as {_FORM}."


def in_order(urls: list) -> list:
    """The URLs in a form for comparing lists: sorted, and without a slash at the end."""
    return sorted(url.rstrip("/") for url in urls)


def in_common(urls: list, others: list) -> set:
    """HOST, PORT and context path of the servers that are in both lists of URLs, however they are spelt.

    Entries that are no URL are left out. The scheme does not count.
    """
    return places(urls) & places(others)


def is_same_cluster(urls: Sequence[str], others: Sequence[str], resolve: Callable[[str], list[str]]) -> bool:
    """Return whether two lists have a server in common, if only under another name. Servers are replaced one by one."""

    def resolved(given: Sequence[str]) -> set[tuple[str, int, str]]:
        return {(address, port, path) for host, port, path in places(list(given)) for address in resolve(host)}

    return bool(in_common(list(urls), list(others)) or resolved(urls) & resolved(others))


def places(urls: list) -> set:
    """HOST, PORT and context path of each URL. Entries that are no URL are left out."""
    found = set()
    for url in urls:
        with contextlib.suppress(ValueError):
            server = parse_server(url)
            found.add((server.host, server.port, server.path))
    return found


def majority(count: int) -> int:
    """How many of ``count`` servers are a quorum."""
    return count // 2 + 1


def _addresses(server: Server) -> set:
    return {(address, server.port) for address in get_current_route().resolve_host(server.host)}


def find_listed(servers: tuple[Server, ...], named: Server) -> Server | None:
    """The listed server that another one calls ``named``, or None.

    A server names the others by host and port as its own cluster configuration has them, with a context path only if
    that configuration has one (RedirectRetryTargeter.java, 0.1175.0). So the listed path counts, and a host may go by
    another name that has the same address. An unlisted server is never asked.
    """
    if named in servers:
        return named
    here = [server for server in servers if (server.host, server.port) == (named.host, named.port)]
    if not here:
        addresses = _addresses(named)
        here = [server for server in servers if addresses & _addresses(server)]
    return here[0] if len(here) == 1 else None
