# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Stores and TimeLock in pods, and a controller that reaches nothing of the cluster but its API.

The pods only wait. The lab starts its servers in their networks.
"""

from __future__ import annotations

import contextlib
import json
from collections.abc import Iterator
from pathlib import Path

import pytest
import yaml

from lab.cassandra.cluster import Cassandra
from lab.hosts import network
from lab.kubernetes import programs
from lab.kubernetes.cluster import OPERATOR, Cluster, until
from lab.kubernetes.machine import ADDRESS
from lab.kubernetes.workload import Workload, is_ready
from lab.lab import Lab
from support.fleets.workloads import new_name
from support.snippets import read_snippet


class WaitingPod:
    """The pod `name` of the headless Service `service`, with `ports` by their names."""

    def __init__(self, cluster: Cluster, namespace: str, name: str, service: str, **ports: int):
        self.cluster, self.namespace, self.name = cluster, namespace, name
        self._word = f"LAB_POD={new_name()}"
        container = {
            "name": "waits", "image": programs.IMAGE, "imagePullPolicy": "Never",
            "command": [programs.INIT, "--", "/usr/bin/env", self._word, "/usr/bin/sleep", "infinity"],
            "volumeMounts": [{"name": "usr", "mountPath": "/usr", "readOnly": True}],
            "ports": [{"name": called, "containerPort": port} for called, port in ports.items()],
        }  # fmt: skip
        spec = {
            "containers": [container], "volumes": [{"name": "usr", "hostPath": {"path": "/usr"}}],
            "hostname": name, "subdomain": service, "dnsPolicy": "Default",
        }  # fmt: skip
        about = {"name": name, "namespace": namespace, "labels": {"app": service}}
        cluster.apply({"apiVersion": "v1", "kind": "Pod", "metadata": about, "spec": spec})

    def wait(self) -> WaitingPod:
        def address() -> str | None:
            pod = self.cluster.get("pod", self.name, "--namespace", self.namespace)
            return pod["status"]["podIP"] if is_ready(pod) else None

        self.address = until(address, lambda: f"{self.name} runs")
        self.network = Path(f"/proc/{self.cluster.processes(self._word)[0].pid}/ns/net")
        return self

    def inside(self) -> contextlib.AbstractContextManager[None]:
        return network.inside_of(self.network)


class Inside:
    """A `lab` whose PostgreSQL and TimeLock are in the pod `servers`, and a `controller` without a route to any pod."""

    def __init__(self, cluster: Cluster, namespace: str, folder: Path):
        self.cluster, self.namespace = cluster, namespace
        pods = [WaitingPod(cluster, namespace, f"{name}-0", name) for name in ("timelock", "controller")]
        self.servers, self.controller = (pod.wait() for pod in pods)
        with self.controller.inside():
            network.ip("route", "flush", "dev", "eth0")
            network.ip("route", "add", f"{ADDRESS}/32", "dev", "eth0")
        with self.servers.inside():
            self.lab = Lab.up(folder, [], address=self.servers.address, everywhere=True)
        self.timelock = f"timelock-0.timelock.{namespace}.svc.cluster.local"
        urls = self.lab.settings.timelock_urls
        urls[:] = [url.replace(self.servers.address, self.timelock) for url in urls]
        self.add_service("timelock", clusterIP="None", selector={"app": "timelock"})

    def add_service(self, name: str, namespace: str = "", **spec: object) -> dict:
        """The Service, once it has its pods."""
        where = ("--namespace", namespace or self.namespace)
        about = {"name": name, "namespace": where[1]}
        self.cluster.apply({"apiVersion": "v1", "kind": "Service", "metadata": about, "spec": spec})
        slices = ("endpointslices", *where, f"--selector=kubernetes.io/service-name={name}")
        until(
            lambda: "selector" not in spec or any(one["endpoints"] for one in self.cluster.get(*slices)["items"]),
            lambda: f"the Service {name} has pods",
        )
        return self.cluster.get("service", name, *where)

    def grant(self, workload: Workload, *namespaces: str) -> None:
        """The Roles of the manual to OPERATOR: that for the `workload`, and that for the route in `namespaces`."""
        grant_documented_role(workload, "kubernetes-role", workload.namespace)
        grant_documented_role(workload, "kubernetes-route", *namespaces)


def grant_documented_role(workload: Workload, snippet: str, *namespaces: str) -> None:
    """Give OPERATOR the Role that the manual has as this `snippet`, in each of the `namespaces`."""
    text = read_snippet("privileges.md", snippet).replace("orders", workload.name)
    if workload.unit.startswith("statefulset/"):
        text = text.replace("[deployments]", "[statefulsets]").replace("-deployment-", "-statefulset-")
        text = text.replace("replicasets", "controllerrevisions")
    role = next(one for one in yaml.safe_load_all(text) if one["kind"] == "Role")
    name = f"{role['metadata']['name']}-{workload.name}"
    reference = {"apiGroup": "rbac.authorization.k8s.io", "kind": "Role", "name": name}
    about = {"apiVersion": role["apiVersion"], "kind": "RoleBinding", "roleRef": reference}
    for one in (role, {**about, "subjects": [{"kind": "User", "name": OPERATOR}]}):
        workload.cluster.apply(*({**one, "metadata": {"name": name, "namespace": place}} for place in namespaces))


class CassandraInPods(Cassandra):
    """A node in each of `pods`. As in the usual images, it listens on all addresses, and announces its pod's."""

    def __init__(self, folder: Path, settings: dict, pods: list[WaitingPod]):
        super().__init__(folder, settings)
        self.pods = pods
        self.create(nodes=len(pods), at=[pod.address for pod in pods])
        for node, pod in enumerate(pods):
            path = self._home(node) / "conf/cassandra.yaml"
            everywhere = {"rpc_address": "0.0.0.0", "broadcast_rpc_address": pod.address}
            path.write_text(json.dumps(json.loads(path.read_text()) | everywhere))

    def _launch(self, node: int) -> None:
        with self.pods[node].inside():
            super()._launch(node)


@pytest.fixture(scope="module")
def inside(cluster, tmp_path_factory) -> Iterator[Inside]:
    namespace = new_name()
    cluster.make_namespace(namespace)
    with contextlib.ExitStack() as stack:
        stack.callback(cluster.remove_namespace, namespace)
        made = Inside(cluster, namespace, tmp_path_factory.mktemp("lab"))
        stack.callback(made.lab.down)
        yield made
