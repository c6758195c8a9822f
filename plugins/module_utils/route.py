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


class KubernetesDnsViewpoint(NamedTuple):
    """The Kubernetes context and namespace in which a workload's pods resolve host names.

    An empty text stands for kubectl's default. A host has no namespace.
    """

    context: str
    namespace: str | None


class NetworkRoute:
    """The direct network route, which uses every address as given. Forwarding routes derive from it."""

    keeps_source_port = True
    """Whether a server sees the same source port for a connection as this process does."""

    def get_connect_address(self, host: str, port: int) -> tuple[str, int]:
        """Return the host and port to connect to, in order to reach ``port`` of ``host`` on this route."""
        return host, port

    def resolve_host(self, host: str) -> list[str]:
        """Return the IP addresses of ``host``, a name or an address, on this route; empty if it does not resolve."""
        return addresses.addresses_of(host)

    def diagnose_unreachable(self, host: str, port: int) -> Finding | None:
        """Return the reason why this network route cannot reach ``port`` of ``host``, or None if none is known.

        The reason takes the code of the failed connection's refusal.
        """
        return None

    def adapt_to_dns_viewpoint(self, viewpoint: KubernetesDnsViewpoint | None) -> NetworkRoute:
        """Return a route that resolves names as pods in a given Kubernetes namespace do; with None, as a host does."""
        return self


_process_route = NetworkRoute()
_thread_state = threading.local()


def get_current_route() -> NetworkRoute:
    """Return the network route in use: this thread's own if it has set one, otherwise that of the process."""
    return getattr(_thread_state, "route", None) or _process_route


@contextmanager
def use_route(route: NetworkRoute) -> Iterator[None]:
    """Send all of the process's connections along ``route``, such as an SSH tunnel, inside the ``with`` block."""
    global _process_route
    before, _process_route = _process_route, route
    try:
        yield
    finally:
        _process_route = before


@contextmanager
def use_dns_viewpoint(viewpoint: KubernetesDnsViewpoint | None) -> Iterator[None]:
    """Make this thread resolve host names as pods in a given Kubernetes namespace do, inside the ``with`` block."""
    _thread_state.route = _process_route.adapt_to_dns_viewpoint(viewpoint)
    try:
        yield
    finally:
        _thread_state.route = None


def add_route_diagnosis(refusal: Refusal, endpoints: list[tuple[str, int]]) -> Refusal:
    """Return a failed connection's ``refusal``, extended by why the network route cannot reach ``endpoints``."""
    for host, port in endpoints:
        if obstacle := get_current_route().diagnose_unreachable(host, port):
            return Refusal(refusal.code, f"{refusal.found} {obstacle.found}", obstacle.do, obstacle.concerns)
    return refusal
