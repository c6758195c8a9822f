# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The route from this process to key-value services and TimeLock: direct, or through a host or a cluster."""

from __future__ import annotations

import threading
from collections.abc import Iterator
from contextlib import contextmanager
from typing import NamedTuple

from . import addresses
from .findings import Finding
from .refusal import Refusal

INTO_KUBERNETES = "timelock_via_kubernetes"
"""The variable that names the namespaces into which the route leads."""


class Viewpoint(NamedTuple):
    """Where a workload's pods look names up. An empty text is what kubectl takes by itself; a host has no namespace."""

    context: str
    namespace: str | None


class Route:
    """The direct route, which uses every address as given."""

    is_straight = True
    """Whether a server sees the same source port for a connection as this process does."""

    def end_of(self, host: str, port: int) -> tuple[str, int]:
        """Where to connect to, in order to reach ``port`` of ``host``."""
        return host, port

    def addresses_of(self, host: str) -> list[str]:
        """The addresses of ``host`` (a name or an address) on this route; empty if it does not resolve."""
        return addresses.addresses_of(host)

    def hindrance(self, host: str, port: int) -> Finding | None:
        """Return a known obstacle on the route to ``port`` of ``host``. Its code is that of the failed connection."""
        return None

    def seen_from(self, viewpoint: Viewpoint | None) -> Route:
        """This route, with names that mean what they mean to the workload at ``viewpoint``, or with None to a host."""
        return self


_current = Route()
_of_thread = threading.local()


def current_route() -> Route:
    """The route that this process takes, in all its threads but those that look from another viewpoint."""
    return getattr(_of_thread, "route", None) or _current


@contextmanager
def using_route(route: Route) -> Iterator[None]:
    """Take that ``route`` in the block."""
    global _current
    before, _current = _current, route
    try:
        yield
    finally:
        _current = before


@contextmanager
def looking_from(viewpoint: Viewpoint | None) -> Iterator[None]:
    """In the block, this thread takes the route as it is seen from ``viewpoint``."""
    _of_thread.route = _current.seen_from(viewpoint)
    try:
        yield
    finally:
        _of_thread.route = None


def with_route_obstacle(refusal: Refusal, places: list[tuple[str, int]]) -> Refusal:
    """The ``refusal`` of a connection to ``places``, extended by the first known obstacle on the route to them."""
    for host, port in places:
        if obstacle := current_route().hindrance(host, port):
            return Refusal(refusal.code, f"{refusal.found} {obstacle.found}", obstacle.do, obstacle.concerns)
    return refusal
