# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The network route from this process to key-value services and TimeLock: direct, or through a host or a cluster."""

from __future__ import annotations

import threading
from collections.abc import Iterator
from contextlib import contextmanager
from typing import NamedTuple

from . import addresses
from .findings import Finding
from .refusal import Refusal

VIA_KUBERNETES_VARIABLE = "timelock_via_kubernetes"
"""The name of the Ansible variable that lists the Kubernetes namespaces into which connections are forwarded."""


class DnsViewpoint(NamedTuple):
    """The Kubernetes context and namespace in which a workload's pods resolve host names.

    An empty text stands for kubectl's default. A host has no namespace.
    """

    context: str
    namespace: str | None


class Route:
    """The direct network route, which uses every address as given. Forwarding routes derive from it."""

    keeps_source_port = True
    """Whether a server sees the same source port for a connection as this process does."""

    def get_connect_address(self, host: str, port: int) -> tuple[str, int]:
        """Return the host and port to connect to, in order to reach ``port`` of ``host`` on this route."""
        return host, port

    def resolve_host(self, host: str) -> list[str]:
        """Return the IP addresses of ``host``, a name or an address, on this route; empty if it does not resolve."""
        return addresses.addresses_of(host)

    def find_obstacle(self, host: str, port: int) -> Finding | None:
        """Return a known reason why this route cannot reach ``port`` of ``host``, with the failed connection's code."""
        return None

    def adapt_to_viewpoint(self, viewpoint: DnsViewpoint | None) -> Route:
        """Return a route that resolves names as the workload at ``viewpoint`` does, or with None as a host does."""
        return self


_process_route = Route()
_thread_state = threading.local()


def get_current_route() -> Route:
    """Return the network route in use: this thread's own if it has a viewpoint, otherwise that of the process."""
    return getattr(_thread_state, "route", None) or _process_route


@contextmanager
def use_route(route: Route) -> Iterator[None]:
    """Make ``route`` the network route of the whole process inside the ``with`` block."""
    global _process_route
    before, _process_route = _process_route, route
    try:
        yield
    finally:
        _process_route = before


@contextmanager
def resolve_names_from(viewpoint: DnsViewpoint | None) -> Iterator[None]:
    """Make this thread resolve host names as the workload at ``viewpoint`` does, inside the ``with`` block."""
    _thread_state.route = _process_route.adapt_to_viewpoint(viewpoint)
    try:
        yield
    finally:
        _thread_state.route = None


def add_route_obstacle(refusal: Refusal, endpoints: list[tuple[str, int]]) -> Refusal:
    """Return a failed connection's ``refusal``, with the first known obstacle on the route to ``endpoints`` added."""
    for host, port in endpoints:
        if obstacle := get_current_route().find_obstacle(host, port):
            return Refusal(refusal.code, f"{refusal.found} {obstacle.found}", obstacle.do, obstacle.concerns)
    return refusal
