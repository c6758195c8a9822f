# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which pods a name or an address leads to inside a cluster, as its DNS and its Services would have it."""

from __future__ import annotations

import threading
from collections.abc import Callable, Iterator, Sequence
from typing import NamedTuple

from ..addresses import spelled
from ..findings import CLUSTER_ROUTE, Finding
from .kubectl import Object

_USUAL_DOMAIN = "cluster.local"
_MOST_ALIASES = 8

Lister = Callable[[str, str, str], Sequence[Object]]
"""The objects of a resource in a namespace that match a field selector, which may be empty. Raises Obstacle."""


class Obstacle(Finding, Exception):
    """Why a connection into the cluster cannot be made, and what to do, both as sentences.

    It has no code: that depends on who wanted the connection.
    """

    do: str

    def __init__(self, found: str, do: str) -> None:
        Finding.__init__(self, "", found, do, concerns=CLUSTER_ROUTE)
        Exception.__init__(self, found)


class PodName(NamedTuple):
    namespace: str
    name: str

    def __str__(self) -> str:
        return f"the pod {self.name} in {self.namespace}"


class Target(NamedTuple):
    """Where a connection arrives. Without a ``pod`` that is outside the cluster, and ``host`` may be a name."""

    host: str
    port: int
    pod: PodName | None = None


class _Entry(NamedTuple):
    """What a host stands for: its ``addresses``, and the ``service`` that translates them, if one does."""

    addresses: list[str]
    service: Object | None = None


class ClusterNames:
    """The Services and pods of some ``namespaces``, each given as NAME, or as NAME.svc.DOMAIN for an unusual domain.

    A name of another domain may be that of another cluster, and so is outside. ``home`` gives the namespace of the pod
    that has a name in its configuration, or None. Each list is read once. All methods raise Obstacle.
    """

    def __init__(self, namespaces: Sequence[str], lister: Lister) -> None:
        named = [one.lower().rstrip(".").partition(".svc.") for one in namespaces]
        self._domains = {name: domain or _USUAL_DOMAIN for name, _svc, domain in named}
        self._lister = lister
        self._lock = threading.Lock()
        self._lists: dict[tuple[str, str, str], Sequence[Object]] = {}

    def forget(self) -> None:
        """Read anew from now on: a pod may have been replaced."""
        self._lists = {}

    def addresses_of(self, host: str, home: Callable[[], str | None]) -> list[str] | str:
        """The addresses that a pod gets for ``host``; or the name that it stands for outside the cluster."""
        found = self._entry(host, home)
        return found if isinstance(found, str) else found.addresses

    def targets(self, host: str, port: int, home: Callable[[], str | None]) -> list[Target]:
        """Where a pod's connection to ``port`` of ``host`` may arrive; never empty."""
        found = self._entry(host, home)
        if isinstance(found, str):
            return [Target(found, port)]
        if found.service:
            targets = list(self._behind(found.service, port))
        else:
            targets = [Target(address, port, self._pod_at(address)) for address in found.addresses]
        if not targets:
            raise Obstacle(f"No pod that is ready stands behind {host}.", "Bring its pods up.")
        return targets

    def _entry(self, host: str, home: Callable[[], str | None]) -> _Entry | str:
        for _alias in range(_MOST_ALIASES):
            try:
                return self._of_address(spelled(host))
            except ValueError:
                found = next(self._of_name(host.lower(), home), None)
            if not isinstance(found, str):
                return found or host
            host = found
        raise Obstacle(f"The Services of type ExternalName lead in a circle, through {host}.", "Correct them.")

    def _of_address(self, address: str) -> _Entry:
        services = (one for namespace in self._domains for one in self._list("services", namespace))
        return _Entry([address], next((one for one in services if address in _cluster_addresses(one)), None))

    def _of_name(self, name: str, home: Callable[[], str | None]) -> Iterator[_Entry | str]:
        """What each spelling stands for that a pod's resolver would try, in its order."""
        labels = name.split(".")
        own = home() if len(labels) <= 2 and name != "localhost" else None
        if own in self._domains:
            yield from self._of_service(labels, own)
        for namespace, domain in self._domains.items():
            for ending in ("", ".svc", f".svc.{domain}", f".svc.{domain}."):
                if name.endswith(suffix := f".{namespace}{ending}"):
                    yield from self._of_service(name[: -len(suffix)].split("."), namespace)

    def _of_service(self, labels: Sequence[str], namespace: str) -> Iterator[_Entry | str]:
        """``labels`` are a Service's name, alone or after that of one of its pods."""
        *member, name = labels
        for service in self._list("services", namespace) if len(member) <= 1 else ():
            if service["metadata"]["name"] != name:
                continue
            if service["spec"].get("externalName") and not member:
                yield service["spec"]["externalName"]
            elif _cluster_addresses(service) and not member:
                yield _Entry(_cluster_addresses(service), service)
            else:
                ready = [one for part in self._slices(service) for one in _ready(part)]
                named = [one for one in ready if not member or member[0] in _host_names(one)]
                yield _Entry(sorted({spelled(one["addresses"][0]) for one in named}))

    def _behind(self, service: Object, port: int) -> Iterator[Target]:
        """A slice has the number that a named target port has in its pods."""
        ports = {one["port"]: one.get("name", "") for one in service["spec"]["ports"] if one["protocol"] == "TCP"}
        if port not in ports:
            about, has = service["metadata"], ", ".join(map(str, ports)) or "none"
            found = f"The Service {about['name']} in {about['namespace']} has no port {port}, but {has}."
            raise Obstacle(found, "Correct the port, or add it to the Service.")
        for part in self._slices(service):
            for number in (one["port"] for one in part.get("ports") or [] if one.get("name", "") == ports[port]):
                for address in sorted(spelled(one["addresses"][0]) for one in _ready(part)):
                    yield Target(address, number, self._pod_at(address))

    def _pod_at(self, address: str) -> PodName | None:
        """A pod that has ended keeps its address in the API, while another one may have it."""
        for namespace in self._domains:
            for endpoint in (one for part in self._list("endpointslices", namespace) for one in _ready(part)):
                pod = endpoint.get("targetRef", {})
                if pod.get("kind") == "Pod" and address in map(spelled, endpoint["addresses"]):
                    return PodName(pod.get("namespace", namespace), pod["name"])
        for namespace in self._domains:
            for one in self._list("pods", namespace, f"status.podIP={address},status.phase=Running"):
                return PodName(namespace, one["metadata"]["name"])
        return None

    def _slices(self, service: Object) -> list[Object]:
        about = service["metadata"]
        return [
            one
            for one in self._list("endpointslices", about["namespace"])
            if one["metadata"].get("labels", {}).get("kubernetes.io/service-name") == about["name"]
        ]

    def _list(self, resource: str, namespace: str, selector: str = "") -> Sequence[Object]:
        with self._lock:
            lists, key = self._lists, (resource, namespace, selector)
            if key not in lists:
                lists[key] = self._lister(*key)
            return lists[key]


def _cluster_addresses(service: Object) -> list[str]:
    """Empty for a headless Service."""
    return [spelled(one) for one in service["spec"].get("clusterIPs", []) if one != "None"]


def _ready(part: Object) -> list[Object]:
    """The endpoints of a slice that get connections."""
    endpoints = (part.get("endpoints") or []) if part["addressType"] != "FQDN" else []
    return [one for one in endpoints if one.get("conditions", {}).get("ready", True)]


def _host_names(endpoint: Object) -> tuple[str | None, str]:
    return endpoint.get("hostname"), endpoint["addresses"][0].replace(".", "-").replace(":", "-")
