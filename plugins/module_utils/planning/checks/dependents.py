# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Services that take their timestamps from another service of the inventory."""

from __future__ import annotations

from collections.abc import Callable
from urllib.parse import urlsplit

from ...bound import INVALIDATED
from ...client_config.versions import parse_version
from ...findings import Finding, build_unchecked_note
from ...refusal import Refusal
from ..grouping import group_by_key
from ..nodes import FleetNode, config_of
from ..service_plan import ServiceTimestampDependency
from ..store_snapshot import StoreSnapshots

NO_ENDPOINTS_SINCE = (0, 903, 0)
"""From this version on, a service issues no timestamps to other services (release notes 0.903.0)."""


def depends(services: dict[str, list[FleetNode]], servers: list, resolve: Callable) -> list[ServiceTimestampDependency]:
    """The timestamp dependencies. ``services`` has the nodes by service.

    ``servers`` are TimeLock's URLs from the inventory: they never count as nodes, even behind a proxy on loopback.
    ``resolve`` gives the addresses of a host.
    """
    found: list = []
    listeners = _Listeners(services, resolve)
    of_timelock = _endpoints(servers)
    for dependent, nodes in services.items():
        remote = set().union(*(_servers(node) for node in nodes))
        supposed = set().union(*(_named_as_timelock(node) for node in nodes)) - of_timelock
        for host, port in sorted(remote | supposed):
            providers = [provider for provider in listeners.find_services(host, port) if provider != dependent]
            server = f"{host}:{port}"
            nobody = [None] if (host, port) in remote else []
            found += [{"dependent": dependent, "server": server, "provider": one} for one in providers or nobody]
    return found


def dependents(edges: list[ServiceTimestampDependency], bounds: dict, stores: StoreSnapshots, forward: bool) -> dict:
    """Refusals, by service, if a dependent would be or was left behind, or if one service would be split.

    ``bounds`` has the identifier of each service's bound, or None. ``stores`` has what could be read of each store.
    ``forward`` says whether services are to go to TimeLock. A provider on TimeLock no longer answers its dependents. A
    dependent that shares its provider's key-value service is the same service.
    """
    refusals: dict = {}
    by_provider = group_by_key((edge["provider"], edge["dependent"]) for edge in edges if edge["provider"])
    for provider, of_each_server in by_provider.items():
        named = list(dict.fromkeys(of_each_server))
        one = [name for name in named if bounds.get(name) and bounds[name] == bounds.get(provider)]
        for name in one:
            found = (
                f"The service {name} takes its timestamps from {provider}, and both have the same store:"
                f" {bounds[name]}."
            )
            for each in (name, provider):
                refusals.setdefault(each, []).append(Refusal("service-is-one-instance", found))
        others = [name for name in named if name not in one]
        store = stores.get(provider) or {}
        if store.get("state") == INVALIDATED:
            for name in others:
                found = (
                    f"The service {name} takes its timestamps from {provider}, which issues none: its store is"
                    " invalidated."
                )
                do = _order_behind(provider, name, store["backup"])
                refusals.setdefault(name, []).append(Refusal("config-remote-timestamps", found, do))
        elif others and forward:
            found = f"{', '.join(others)} would get no timestamps from {provider} after its migration."
            do = _order(provider, others, store.get("bound"))
            refusals.setdefault(provider, []).append(Refusal("config-has-dependents", found, do))
    return refusals


def unseen(left_out: list, version: str) -> Finding | None:
    """A note that services ``left_out`` of the play may take timestamps from a client of this ``version``.

    Returns None if they cannot.
    """
    if not left_out or parse_version(version) >= NO_ENDPOINTS_SINCE:
        return None
    return build_unchecked_note(
        f"whether a service outside --limit ({', '.join(left_out)}) takes its timestamps from this one. To find out, "
        "plan all services"
    )


def words(edges: list[ServiceTimestampDependency]) -> list:
    """The graph, a line for each dependent and provider."""
    lines = group_by_key(((edge["dependent"], edge["provider"]), edge["server"]) for edge in edges)
    return [
        f"{dependent} takes its timestamps from {provider or 'a server outside the inventory'} ({', '.join(servers)})"
        for (dependent, provider), servers in lines.items()
    ]


def _order(provider: str, others: list, number: int | None) -> str:
    """Advice on the order of steps, which matters because the dependents' data carries the provider's timestamps."""
    names = ", ".join(others)
    bound = f"the bound of {provider}" + (f" ({number} now)" if number is not None else "")
    return (
        f"In this order: stop {provider} and {names}; read {bound} again; fast-forward the namespace of each of "
        f"{names} on TimeLock to at least that bound (timelock_fast_forward); configure {names} for TimeLock, and "
        f"start them; start {provider} with its unchanged configuration when the status says so, and migrate it."
    )


def _order_behind(provider: str, name: str, number: int | None) -> str:
    """Advice on the order of steps if the provider has already moved. It issued nothing above its backup."""
    kept = f"at least the final bound of {provider}" + (f" ({number})" if number is not None else "")
    return (
        f"In this order: stop {name}; fast-forward its namespace on TimeLock to {kept} (timelock_fast_forward);"
        f" configure {name} for TimeLock, and start it. Or roll {provider} back."
    )


def _servers(node: FleetNode) -> set:
    """Host and port of each server from which ``node`` takes timestamps, as its configuration names them."""
    return _endpoints((config_of(node).get("shared") or {}).get("remote_timestamp_servers") or [])


def _named_as_timelock(node: FleetNode) -> set:
    """Host and port of each server that ``node`` has configured as TimeLock. They may be another service's nodes."""
    return _endpoints((config_of(node).get("timelock") or {}).get("servers") or [])


def _endpoints(urls: list) -> set:
    found = set()
    for url in urls:
        try:
            parts = urlsplit(url if "//" in url else f"//{url}")
            port = parts.port or (443 if parts.scheme == "https" else 80)
        except ValueError:
            continue
        found.add((parts.hostname or "", port))
    return found


class _Listeners:
    """Finds the ``services`` that have a node at a host and port, without asking each node for each of those."""

    def __init__(self, services: dict[str, list[FleetNode]], resolve: Callable) -> None:
        self._resolve = resolve
        self._positions = {name: position for position, name in enumerate(services)}
        self._by_port = group_by_key(
            (port, (name, node)) for name, nodes in services.items() for node in nodes for port in _list_ports(node)
        )
        self._by_port_and_host: dict[int, dict[str, list[str]]] = {}

    def find_services(self, host: str, port: int) -> list[str]:
        """Return them in the inventory's order. A loopback address may lead to any node through a local proxy."""
        if port not in self._by_port:
            return []
        addresses = self._resolve(host)
        if any(address == "::1" or address.startswith("127.") for address in addresses):
            found = {name for name, _node in self._by_port[port]}
        else:
            by_host = self._index_hosts(port)
            found = {name for spelling in (host, *addresses) for name in by_host.get(spelling, ())}
        return sorted(found, key=self._positions.__getitem__)

    def _index_hosts(self, port: int) -> dict[str, list[str]]:
        """Return the services on ``port`` by each name and address of their nodes. No other node is resolved."""
        if port not in self._by_port_and_host:
            self._by_port_and_host[port] = group_by_key(
                (spelling, name)
                for name, node in self._by_port[port]
                for spelling in (node["name"], node["host"], *self._resolve(node["host"]))
            )
        return self._by_port_and_host[port]


def _list_ports(node: FleetNode) -> list[int]:
    look = node["look"] or {}
    return look.get("ports") or (look.get("probe") or {}).get("process", {}).get("fixed_ports", [])
