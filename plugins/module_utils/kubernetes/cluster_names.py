# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Resolves a host name or an address to pods, as a cluster's DNS and Services would."""

from __future__ import annotations

import threading
from collections.abc import Callable, Iterator, Sequence
from typing import NamedTuple

from ..addresses import spelled
from ..findings import CLUSTER_ROUTE, Finding
from .kubectl import ApiObject

_DEFAULT_CLUSTER_DOMAIN = "cluster.local"
_MAX_EXTERNAL_NAME_HOPS = 8

ObjectLister = Callable[[str, str, str], Sequence[ApiObject]]
"""A function that lists a resource in a namespace, by a field selector that may be empty. Raises ClusterRouteError."""


class ClusterRouteError(Finding, Exception):
    """Raised if a connection into the Kubernetes cluster cannot be made. It has the reason and advice.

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


class ConnectionTarget(NamedTuple):
    """The host, port and pod at which a connection arrives.

    ``pod`` is None for a target outside the cluster, whose ``host`` may be a name.
    """

    host: str
    port: int
    pod: PodName | None = None


class _ResolvedHost(NamedTuple):
    """The ``addresses`` to which a host name resolves, and the ``service`` whose ClusterIPs they are, if any."""

    addresses: list[str]
    service: ApiObject | None = None


class ClusterResolver:
    """Resolves host names and addresses to the Services and pods of some ``namespaces`` of a cluster.

    Each namespace is given as NAME, or as NAME.svc.DOMAIN for an unusual domain. A name of another domain may be that
    of another cluster, and so is outside. ``home`` gives the namespace of the pod that has a name in its configuration,
    or None. Each list is read once. All methods raise ClusterRouteError.
    """

    def __init__(self, namespaces: Sequence[str], lister: ObjectLister) -> None:
        named = [namespace.lower().rstrip(".").partition(".svc.") for namespace in namespaces]
        self._domains = {name: domain or _DEFAULT_CLUSTER_DOMAIN for name, _svc, domain in named}
        self._lister = lister
        self._lock = threading.Lock()
        self._lists: dict[tuple[str, str, str], Sequence[ApiObject]] = {}

    def clear_cache(self) -> None:
        """Drop the cached lists of Services, endpoints and pods, since a pod may have been replaced."""
        self._lists = {}

    def resolve_addresses(self, host: str, home: Callable[[], str | None]) -> list[str] | str:
        """Return the addresses that a pod would get for ``host``, or the name that it has outside the cluster."""
        resolved = self._resolve_host(host, home)
        return resolved if isinstance(resolved, str) else resolved.addresses

    def find_connection_targets(self, host: str, port: int, home: Callable[[], str | None]) -> list[ConnectionTarget]:
        """Return the targets at which a pod's connection to ``host`` and ``port`` may arrive; never empty."""
        resolved = self._resolve_host(host, home)
        if isinstance(resolved, str):
            return [ConnectionTarget(resolved, port)]
        if resolved.service:
            targets = list(self._list_service_targets(resolved.service, port))
        else:
            targets = [
                ConnectionTarget(address, port, self._find_pod_by_address(address)) for address in resolved.addresses
            ]
        if not targets:
            raise ClusterRouteError(f"The Kubernetes Service {host} has no ready pod.", "Start its pods.")
        return targets

    def _resolve_host(self, host: str, home: Callable[[], str | None]) -> _ResolvedHost | str:
        for _alias in range(_MAX_EXTERNAL_NAME_HOPS):
            try:
                return self._resolve_ip_address(spelled(host))
            except ValueError:
                resolved = next(self._resolve_dns_name(host.lower(), home), None)
            if not isinstance(resolved, str):
                return resolved or host
            host = resolved
        raise ClusterRouteError(f"The Services of type ExternalName form a loop through {host}.", "Correct them.")

    def _resolve_ip_address(self, address: str) -> _ResolvedHost:
        services = (
            service for namespace in self._domains for service in self._list_objects_cached("services", namespace)
        )
        return _ResolvedHost(
            [address], next((service for service in services if address in _get_cluster_ips(service)), None)
        )

    def _resolve_dns_name(self, name: str, home: Callable[[], str | None]) -> Iterator[_ResolvedHost | str]:
        """Yield what ``name`` resolves to under each search domain that a pod's resolver would try, in order."""
        labels = name.split(".")
        home_namespace = home() if len(labels) <= 2 and name != "localhost" else None
        if home_namespace in self._domains:
            yield from self._resolve_service_name(labels, home_namespace)
        for namespace, domain in self._domains.items():
            for ending in ("", ".svc", f".svc.{domain}", f".svc.{domain}."):
                if name.endswith(suffix := f".{namespace}{ending}"):
                    yield from self._resolve_service_name(name[: -len(suffix)].split("."), namespace)

    def _resolve_service_name(self, labels: Sequence[str], namespace: str) -> Iterator[_ResolvedHost | str]:
        """Yield the addresses or the external name for a DNS name SERVICE or POD.SERVICE, split into ``labels``."""
        *member, name = labels
        for service in self._list_objects_cached("services", namespace) if len(member) <= 1 else ():
            if service["metadata"]["name"] != name:
                continue
            if service["spec"].get("externalName") and not member:
                yield service["spec"]["externalName"]
            elif _get_cluster_ips(service) and not member:
                yield _ResolvedHost(_get_cluster_ips(service), service)
            else:
                ready = [
                    endpoint for part in self._list_endpoint_slices(service) for endpoint in _list_ready_endpoints(part)
                ]
                named = [
                    endpoint for endpoint in ready if not member or member[0] in _get_endpoint_host_names(endpoint)
                ]
                yield _ResolvedHost(sorted({spelled(endpoint["addresses"][0]) for endpoint in named}))

    def _list_service_targets(self, service: ApiObject, port: int) -> Iterator[ConnectionTarget]:
        """Yield the address, port and pod of each ready endpoint behind a Service's ``port``.

        The port's number is taken from the EndpointSlices, since the Service may only name its target port.
        """
        ports = {
            entry["port"]: entry.get("name", "") for entry in service["spec"]["ports"] if entry["protocol"] == "TCP"
        }
        if port not in ports:
            metadata, offered = service["metadata"], ", ".join(map(str, ports)) or "none"
            found = f"The Service {metadata['name']} in {metadata['namespace']} has no port {port} (ports: {offered})."
            raise ClusterRouteError(found, "Correct the port, or add it to the Service.")
        for part in self._list_endpoint_slices(service):
            for number in (entry["port"] for entry in part.get("ports") or [] if entry.get("name", "") == ports[port]):
                for address in sorted(spelled(endpoint["addresses"][0]) for endpoint in _list_ready_endpoints(part)):
                    yield ConnectionTarget(address, number, self._find_pod_by_address(address))

    def _find_pod_by_address(self, address: str) -> PodName | None:
        """Return the ready or running pod with this IP address, or None.

        A pod that has ended keeps its address in the API, while another one may have it.
        """
        for namespace in self._domains:
            for endpoint in (
                ready
                for part in self._list_objects_cached("endpointslices", namespace)
                for ready in _list_ready_endpoints(part)
            ):
                pod = endpoint.get("targetRef", {})
                if pod.get("kind") == "Pod" and address in map(spelled, endpoint["addresses"]):
                    return PodName(pod.get("namespace", namespace), pod["name"])
        for namespace in self._domains:
            for running_pod in self._list_objects_cached(
                "pods", namespace, f"status.podIP={address},status.phase=Running"
            ):
                return PodName(namespace, running_pod["metadata"]["name"])
        return None

    def _list_endpoint_slices(self, service: ApiObject) -> list[ApiObject]:
        metadata = service["metadata"]
        return [
            endpoint_slice
            for endpoint_slice in self._list_objects_cached("endpointslices", metadata["namespace"])
            if endpoint_slice["metadata"].get("labels", {}).get("kubernetes.io/service-name") == metadata["name"]
        ]

    def _list_objects_cached(self, resource: str, namespace: str, selector: str = "") -> Sequence[ApiObject]:
        with self._lock:
            lists, key = self._lists, (resource, namespace, selector)
            if key not in lists:
                lists[key] = self._lister(*key)
            return lists[key]


def _get_cluster_ips(service: ApiObject) -> list[str]:
    """Return the ClusterIPs of a Service; none for a headless one."""
    return [spelled(address) for address in service["spec"].get("clusterIPs", []) if address != "None"]


def _list_ready_endpoints(endpoint_slice: ApiObject) -> list[ApiObject]:
    """Return the endpoints of an EndpointSlice that are ready for connections."""
    endpoints = (endpoint_slice.get("endpoints") or []) if endpoint_slice["addressType"] != "FQDN" else []
    return [endpoint for endpoint in endpoints if endpoint.get("conditions", {}).get("ready", True)]


def _get_endpoint_host_names(endpoint: ApiObject) -> tuple[str | None, str]:
    return endpoint.get("hostname"), endpoint["addresses"][0].replace(".", "-").replace(":", "-")
