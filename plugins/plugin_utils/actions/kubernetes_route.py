# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Connect to the pods of stores and TimeLock through a cluster's API, by the names that they have inside it.

Nothing is written in the cluster. A host that the cluster does not have is reached as without this route.
"""

from __future__ import annotations

import copy
import socket
import threading
import time
from collections.abc import Sequence
from contextlib import suppress
from functools import cache, partial
from typing import NamedTuple

from ...module_utils.addresses import spelled
from ...module_utils.findings import Finding
from ...module_utils.kubernetes.cluster_names import ClusterResolver, ClusterRouteError, ConnectionTarget
from ...module_utils.printable import brief
from ...module_utils.route import VIA_KUBERNETES_VARIABLE, KubernetesDnsViewpoint, NetworkRoute
from .forwarding import CLOSE_TIMEOUT_SECONDS, LoopbackListeners
from .kubectl_proxy import API_TIMEOUT_SECONDS, KubectlProxy, PodPortForward
from .node_action import run_on_controller

_PORT_CHECK_SECONDS = 2.0
_NOT_LISTENING_ADVICE = (
    "Check that the server runs on that port, and that it listens on 127.0.0.1 too, or on all addresses: a forwarded"
    " connection arrives there."
)


class _ClusterClients(NamedTuple):
    api: KubectlProxy
    names: ClusterResolver


class KubernetesRoute(NetworkRoute):
    """A network route that reaches pods in ``namespaces`` by port forwarding, and other hosts by another route.

    The cluster is that of ``viewpoint``. Closing the route ends the routes made from it too.
    """

    keeps_source_port = False

    def __init__(self, namespaces: Sequence[str], viewpoint: KubernetesDnsViewpoint) -> None:
        self._namespaces, self.viewpoint, self.outside_route = namespaces, viewpoint, NetworkRoute()
        self._clusters: dict[str, _ClusterClients] = {}
        self._listeners = LoopbackListeners()
        self._relay_threads: list[threading.Thread] = []
        self._read_default_namespace = cache(_read_default_namespace)

    def close(self) -> None:
        self._listeners.close()
        deadline = time.monotonic() + CLOSE_TIMEOUT_SECONDS
        for thread in self._relay_threads:
            thread.join(max(0.0, deadline - time.monotonic()))
        for cluster in self._clusters.values():
            cluster.api.close()

    def copy_with_non_cluster_route(self, outside: NetworkRoute) -> NetworkRoute:
        """Return a copy of this route that reaches hosts outside the cluster through the route ``outside``."""
        other = copy.copy(self)
        other.outside_route = outside
        return other

    def adapt_to_dns_viewpoint(self, viewpoint: KubernetesDnsViewpoint | None) -> NetworkRoute:
        other = copy.copy(self)
        other.viewpoint = viewpoint or self.viewpoint._replace(namespace=None)
        return other

    def get_connect_address(self, host: str, port: int) -> tuple[str, int]:
        # If the cluster cannot be asked, the host may be in it. Here its address may be another machine's.
        with suppress(ClusterRouteError):
            target = self._resolve_connection_targets(host, port)[0]
            if not target.pod:
                addresses = self.outside_route.resolve_host(target.host) if target.host != host else []
                return self.outside_route.get_connect_address(next(iter(addresses), target.host), target.port)
        return self._listeners.ensure_listener(
            (self.viewpoint, host, port), partial(self._relay_connection, host, port)
        )

    def resolve_host(self, host: str) -> list[str]:
        with suppress(ValueError):
            return [spelled(host)]
        try:
            found = self._cluster_clients.names.resolve_addresses(host, self._get_dns_namespace)
        except ClusterRouteError:
            return []
        return self.outside_route.resolve_host(found) if isinstance(found, str) else found

    def diagnose_unreachable(self, host: str, port: int) -> Finding | None:
        try:
            target = self._resolve_connection_targets(host, port)[0]
            if not target.pod:
                return self.outside_route.diagnose_unreachable(target.host, target.port)
            self._require_port_open(*self._open_port_forward(host, port))
        except ClusterRouteError as error:
            return error.copy_with(found=f"{error.found.rstrip('.')} ({VIA_KUBERNETES_VARIABLE}).")
        return None

    @property
    def _cluster_clients(self) -> _ClusterClients:
        context = self.viewpoint.context
        api = KubectlProxy(context)
        return self._clusters.setdefault(
            context, _ClusterClients(api, ClusterResolver(self._namespaces, api.list_objects))
        )

    def _get_dns_namespace(self) -> str | None:
        """Return the Kubernetes namespace in which short DNS names resolve; None for a client outside the cluster."""
        if self.viewpoint.namespace != "":
            return self.viewpoint.namespace
        api = self._cluster_clients.api
        return api.pinned_context.namespace or self._read_default_namespace(*api.kubectl_command)

    def _resolve_connection_targets(self, host: str, port: int) -> list[ConnectionTarget]:
        try:
            return self._cluster_clients.names.find_connection_targets(host, port, self._get_dns_namespace)
        except ClusterRouteError:
            self._cluster_clients.names.clear_cache()
            raise

    def _open_port_forward(self, host: str, port: int) -> tuple[PodPortForward, ConnectionTarget]:
        """Open a port forward to the first reachable pod behind ``host``; return it, and the pod and port chosen.

        If none can be reached, the next connection reads the cluster anew.
        """
        do = f"Check that its Service or pod exists, in a namespace that {VIA_KUBERNETES_VARIABLE} lists."
        failure = ClusterRouteError(f"{host} has left the cluster.", do)
        for target in self._resolve_connection_targets(host, port):
            try:
                if target.pod:
                    return self._cluster_clients.api.open_port_forward(target.pod, target.port), target
            except ClusterRouteError as error:
                failure = error
        self._cluster_clients.names.clear_cache()
        raise failure

    def _relay_connection(self, host: str, port: int, client: socket.socket) -> None:
        self._relay_threads.append(threading.current_thread())
        client.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        with suppress(ClusterRouteError):
            forward, _target = self._open_port_forward(host, port)
            forward.relay_bytes(client)
            if forward.error:
                self._cluster_clients.names.clear_cache()

    @staticmethod
    def _require_port_open(forward: PodPortForward, target: ConnectionTarget) -> None:
        """Test a port forward by using it briefly, and raise ClusterRouteError if the pod refuses the connection."""
        ours, theirs = socket.socketpair()
        with ours, theirs:
            timer = threading.Timer(_PORT_CHECK_SECONDS, ours.close)
            timer.start()
            forward.relay_bytes(theirs)
            timer.cancel()
        if forward.error:
            reason = brief(forward.error.strip().rpartition(": ")[2])
            raise ClusterRouteError(
                f"Port {target.port} of {target.pod} accepts no connection: {reason}.", _NOT_LISTENING_ADVICE
            )


def _read_default_namespace(*kubectl: str) -> str:
    """Return the namespace that kubectl uses if none is named."""
    command = [*kubectl, "config", "view", "--minify", "--output=jsonpath={.contexts[0].context.namespace}"]
    with suppress(OSError):
        answer = run_on_controller(command, "", API_TIMEOUT_SECONDS)
        if not answer.status:
            return answer.output.strip() or "default"
    raise ClusterRouteError("The namespace of kubectl is unknown.", "Set atlasdb_kubernetes_namespace.")
