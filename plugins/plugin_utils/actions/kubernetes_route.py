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
from ...module_utils.kubernetes.cluster_names import ClusterNames, Obstacle, Target
from ...module_utils.printable import brief
from ...module_utils.route import INTO_KUBERNETES, Route, Viewpoint
from .forwarding import END_SECONDS, Listeners
from .kubectl_proxy import ANSWER_SECONDS, Forward, KubectlProxy
from .node_action import run_on_controller

_TRIAL_SECONDS = 2.0
_LISTEN = (
    "See that the server runs at that port, and that it listens on 127.0.0.1 too, or on all addresses: a forwarded"
    " connection arrives there."
)


class _Cluster(NamedTuple):
    api: KubectlProxy
    names: ClusterNames


class KubernetesRoute(Route):
    """Leads into ``namespaces`` of the cluster of ``viewpoint``. Closing it ends the routes made from it too."""

    is_straight = False

    def __init__(self, namespaces: Sequence[str], viewpoint: Viewpoint) -> None:
        self._namespaces, self.viewpoint, self.outside = namespaces, viewpoint, Route()
        self._clusters: dict[str, _Cluster] = {}
        self._listeners = Listeners()
        self._carriers: list[threading.Thread] = []
        self._own_namespace = cache(_own_namespace)

    def close(self) -> None:
        self._listeners.close()
        deadline = time.monotonic() + END_SECONDS
        for carrier in self._carriers:
            carrier.join(max(0.0, deadline - time.monotonic()))
        for cluster in self._clusters.values():
            cluster.api.close()

    def beside(self, outside: Route) -> Route:
        """This route, with the route ``outside`` to each host that the cluster does not have."""
        other = copy.copy(self)
        other.outside = outside
        return other

    def seen_from(self, viewpoint: Viewpoint | None) -> Route:
        other = copy.copy(self)
        other.viewpoint = viewpoint or self.viewpoint._replace(namespace=None)
        return other

    def end_of(self, host: str, port: int) -> tuple[str, int]:
        # If the cluster cannot be asked, the host may be in it. Here its address may be another machine's.
        with suppress(Obstacle):
            target = self._targets(host, port)[0]
            if not target.pod:
                addresses = self.outside.addresses_of(target.host) if target.host != host else []
                return self.outside.end_of(next(iter(addresses), target.host), target.port)
        return self._listeners.end_of((self.viewpoint, host, port), partial(self._carry, host, port))

    def addresses_of(self, host: str) -> list[str]:
        with suppress(ValueError):
            return [spelled(host)]
        try:
            found = self._cluster.names.addresses_of(host, self._home)
        except Obstacle:
            return []
        return self.outside.addresses_of(found) if isinstance(found, str) else found

    def hindrance(self, host: str, port: int) -> Finding | None:
        try:
            target = self._targets(host, port)[0]
            if not target.pod:
                return self.outside.hindrance(target.host, target.port)
            self._try(*self._forward(host, port))
        except Obstacle as obstacle:
            return obstacle.copy_with(found=f"{obstacle.found.rstrip('.')} ({INTO_KUBERNETES}).")
        return None

    @property
    def _cluster(self) -> _Cluster:
        context = self.viewpoint.context
        api = KubectlProxy(context)
        return self._clusters.setdefault(context, _Cluster(api, ClusterNames(self._namespaces, api.list)))

    def _home(self) -> str | None:
        if self.viewpoint.namespace != "":
            return self.viewpoint.namespace
        api = self._cluster.api
        return api.context.namespace or self._own_namespace(*api.kubectl)

    def _targets(self, host: str, port: int) -> list[Target]:
        try:
            return self._cluster.names.targets(host, port, self._home)
        except Obstacle:
            self._cluster.names.forget()
            raise

    def _forward(self, host: str, port: int) -> tuple[Forward, Target]:
        """To the first pod that can be reached. If none can, the next connection reads the cluster anew."""
        obstacle = Obstacle(f"{host} has left the cluster.", f"Check {INTO_KUBERNETES}.")
        for target in self._targets(host, port):
            try:
                if target.pod:
                    return self._cluster.api.forward(target.pod, target.port), target
            except Obstacle as found:
                obstacle = found
        self._cluster.names.forget()
        raise obstacle

    def _carry(self, host: str, port: int, end: socket.socket) -> None:
        self._carriers.append(threading.current_thread())
        end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        with suppress(Obstacle):
            forward, _target = self._forward(host, port)
            forward.carry(end)
            if forward.error:
                self._cluster.names.forget()

    @staticmethod
    def _try(forward: Forward, target: Target) -> None:
        """Raise Obstacle if the pod refuses the connection. One that it takes is closed after a moment."""
        ours, theirs = socket.socketpair()
        with ours, theirs:
            ending = threading.Timer(_TRIAL_SECONDS, ours.close)
            ending.start()
            forward.carry(theirs)
            ending.cancel()
        if forward.error:
            why = brief(forward.error.strip().rpartition(": ")[2])
            raise Obstacle(f"Port {target.port} of {target.pod} takes no connection: {why}.", _LISTEN)


def _own_namespace(*kubectl: str) -> str:
    """The namespace that kubectl takes if none is named."""
    command = [*kubectl, "config", "view", "--minify", "--output=jsonpath={.contexts[0].context.namespace}"]
    with suppress(OSError):
        answer = run_on_controller(command, "", ANSWER_SECONDS)
        if not answer.status:
            return answer.output.strip() or "default"
    raise Obstacle("kubectl does not tell its namespace.", "Set atlasdb_kubernetes_namespace.")
