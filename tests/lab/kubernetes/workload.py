# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A service as a Deployment or a StatefulSet of the lab's nodes: its manifests, and what a test asks of it."""

from __future__ import annotations

import base64
import json
import shutil
import sys
from dataclasses import dataclass
from pathlib import Path

from lab import templates
from lab.hosts.image import TESTS
from lab.journal import Requests, read_file
from lab.kubernetes import programs
from lab.kubernetes.cluster import Cluster, until
from lab.lab import Lab
from lab.layout import DEFAULT_VERSION, ServiceSettings
from lab.processes import Process
from lab.service import Service

DEPLOYMENT, STATEFUL_SET = "Deployment", "StatefulSet"
CONFIG_MAP, SECRET = "ConfigMap", "Secret"
PORT = 8080
CONF = "/etc/service"
INSTALL, RUNTIME = "install.yml", "runtime.yml"
TRUST_STORE = Path("/etc/security/ca.pem")


@dataclass(frozen=True)
class Shape:
    """`source`: the kind of object with the configuration. `runtime_file`: the runtime block has a key of its own.
    `password_variable`: the file has `${DB_PASSWORD}`, which a Secret gives to the container's environment.

    Several replicas have a leader block, with the pod's name as `${POD_NAME}`; in a Deployment with `${POD_IP}`.
    """

    kind: str = DEPLOYMENT
    replicas: int = 2
    source: str = CONFIG_MAP
    sub_path: bool = False
    runtime_file: bool = False
    password_variable: bool = False


class Workload(Service):
    """Its `nodes` are none: pods come and go. It has a database, and is in the cluster once it is applied."""

    def __init__(self, cluster: Cluster, lab: Lab, namespace: str, name: str, shape: Shape):
        super().__init__(lab.layout, "", ServiceSettings(name, "kubernetes", leader=shape.replicas > 1))
        self.cluster = cluster
        self.namespace = namespace
        self.shape = shape
        self.unit = f"{shape.kind.lower()}/{name}"
        self.source = f"{shape.source.lower()}/{name}"
        self.trust_store = lab.layout.services / name / "security" / TRUST_STORE.name
        """The file on this machine that its pods have as TRUST_STORE."""

        for folder in (lab.layout.shared(name), self.trust_store.parent, lab.layout.journal):
            folder.mkdir(parents=True, exist_ok=True)
        shutil.copyfile(lab.layout.trust_store, self.trust_store)
        self.files = self._files(lab.make_database(self.settings))
        """The configuration before any migration, by key."""

    def _files(self, key_value_service: str) -> dict[str, str]:
        if self.shape.password_variable:
            key_value_service = key_value_service.replace(self.settings.password, "${DB_PASSWORD}")
        install = templates.INSTALL.format(
            node=self.name, port=PORT, service=self.name, root="atlasdb", key_value_service=key_value_service,
            leader=self._leader_block() if self.settings.leader else "",
        )  # fmt: skip
        runtime = templates.RUNTIME.format(root="atlasdb-runtime")
        return {INSTALL: install, RUNTIME: runtime} if self.shape.runtime_file else {INSTALL: f"{install}\n{runtime}"}

    def _leader_block(self) -> str:
        if self.shape.kind == DEPLOYMENT:
            own = f"http://${{POD_IP}}:{PORT}"
            return templates.leader_block([own], own, TRUST_STORE)
        urls = [f"http://{self.name}-{number}.{self.name}:{PORT}" for number in range(self.shape.replicas)]
        return templates.leader_block(urls, f"http://${{POD_NAME}}.{self.name}:{PORT}", TRUST_STORE)

    def variables(self) -> dict:
        """The workload's host has these variables in an inventory."""
        return {
            "ansible_connection": "local", "atlasdb_service_name": self.name, "atlasdb_service_manager": "kubernetes",
            "atlasdb_service_unit": self.unit, "atlasdb_kubernetes_namespace": self.namespace,
            "atlasdb_config_path": f"{CONF}/{INSTALL}", "atlasdb_version": DEFAULT_VERSION,
            "timelock_client_ssl": {"trustStorePath": str(TRUST_STORE)},
            **({"atlasdb_runtime_config_path": f"{CONF}/{RUNTIME}"} if self.shape.runtime_file else {}),
        }  # fmt: skip

    def manifests(self) -> list[dict]:
        """As its repository has them: the configuration first, the workload last."""
        content = {"stringData" if self.shape.source == SECRET else "data": dict(self.files)}
        objects = [self.object("v1", self.shape.source, self.name, **content)]
        if self.shape.password_variable:
            password = {"password": self.settings.password}
            objects.append(self.object("v1", SECRET, f"{self.name}-db", stringData=password))
        labels = {"app": self.name}
        template = {"metadata": {"labels": labels}, "spec": self.pod()}
        spec = {"replicas": self.shape.replicas, "selector": {"matchLabels": dict(labels)}, "template": template}
        if self.shape.kind == STATEFUL_SET:
            # No pod is ready without a quorum.
            spec |= {"serviceName": self.name, "podManagementPolicy": "Parallel"}
        elif not self.settings.leader:
            spec["strategy"] = {"type": "Recreate"}
        return [*objects, self.object("apps/v1", self.shape.kind, self.name, spec=spec)]

    def object(self, version: str, kind: str, name: str, **content: object) -> dict:
        """One in its namespace."""
        return {"apiVersion": version, "kind": kind, "metadata": {"name": name, "namespace": self.namespace}, **content}

    def pod(self) -> dict:
        """The `spec` of one. Python, its libraries and the lab's code are this machine's."""
        compiled = sys.pycache_prefix or str(self._layout.folder / "compiled")
        read = sorted({"/usr", str(TESTS), *(one for one in (sys.prefix, sys.base_prefix) if one != "/usr")})
        written = [str(self._layout.journal), str(self._layout.shared(self.name)), compiled]
        places = {**{one: one for one in (*read, *written)}, str(TRUST_STORE.parent): str(self.trust_store.parent)}
        volumes, mounts = [self._volume()], self._mounts()
        for number, (place, outside) in enumerate(places.items()):
            volumes.append({"name": f"lab-{number}", "hostPath": {"path": outside, "type": "DirectoryOrCreate"}})
            mounts.append({"name": f"lab-{number}", "mountPath": place, "readOnly": place not in written})
        container = {
            "name": "service", "image": programs.IMAGE, "imagePullPolicy": "Never", "command": self._command(),
            "env": self._environment(compiled), "ports": [{"containerPort": PORT}], "volumeMounts": mounts,
            "readinessProbe": {
                "httpGet": {"path": "/health", "port": PORT}, "periodSeconds": 1, "timeoutSeconds": 30,
                "failureThreshold": 5,
            },
        }  # fmt: skip
        return {"containers": [container], "volumes": volumes, "dnsPolicy": "Default"}

    def _volume(self) -> dict:
        if self.shape.source == SECRET:
            return {"name": "config", "secret": {"secretName": self.name}}
        return {"name": "config", "configMap": {"name": self.name}}

    def _mounts(self) -> list[dict]:
        if self.shape.sub_path:
            return [{"name": "config", "mountPath": f"{CONF}/{key}", "subPath": key} for key in self.files]
        return [{"name": "config", "mountPath": CONF}]

    def _command(self) -> list[str]:
        options = {
            "config": f"{CONF}/{INSTALL}", **({"runtime": f"{CONF}/{RUNTIME}"} if self.shape.runtime_file else {}),
            "service": self.name, "node": "$(POD_NAME)", "shared": self._layout.shared(self.name),
            "journal": self._layout.journal, "listen": "$(POD_IP)", "reached-at": f"http://$(POD_IP):{PORT}",
        }  # fmt: skip
        words = [word for name, value in options.items() for word in (f"--{name}", str(value))]
        return [programs.INIT, "--", sys.executable, "-m", "lab.node", "--substitute", *words]

    def _environment(self, compiled: str) -> list[dict]:
        fields = {"POD_NAME": "metadata.name", "POD_IP": "status.podIP"}
        variables = [{"name": name, "valueFrom": {"fieldRef": {"fieldPath": path}}} for name, path in fields.items()]
        variables += [{"name": "PYTHONPATH", "value": str(TESTS)}, {"name": "PYTHONPYCACHEPREFIX", "value": compiled}]
        if self.shape.password_variable:
            key = {"secretKeyRef": {"name": f"{self.name}-db", "key": "password"}}
            variables.append({"name": "DB_PASSWORD", "valueFrom": key})
        return variables

    def kubectl(self, *arguments: str) -> str:
        """In its namespace. Raises RuntimeError."""
        return self.cluster.run("kubectl", "--namespace", self.namespace, *arguments)

    def get(self, *arguments: str) -> dict:
        return json.loads(self.kubectl("get", "--output=json", *arguments))

    def pods(self) -> list[dict]:
        return self.get("pods", f"--selector=app={self.name}")["items"]

    def start(self) -> None:
        """`kubectl apply` of its manifests."""
        self.cluster.apply(*self.manifests())

    def wait_healthy(self) -> None:
        """Until it has the pods of its shape, all ready, and no other. Raises RuntimeError."""
        until(lambda: [*map(is_ready, self.pods())] == [True] * self.shape.replicas, self.described)

    def described(self) -> str:
        events = self.kubectl("events").splitlines()[-15:]
        return "\n".join([f"{self.unit} serves.", self.kubectl("get", "pods"), *events])

    def configuration(self) -> dict[str, str]:
        """As the cluster has it now, by key."""
        data = self.get(self.source)["data"]
        if self.shape.source == SECRET:
            return {key: base64.b64decode(value).decode() for key, value in data.items()}
        return data

    def requests(self) -> dict[Path, Requests]:
        """Each process that has ever served in one of its pods has a journal with these requests."""
        read = {path: read_file(path) for path in (self._layout.journal / self.name).glob("*.journal")}
        return {path: requests for path, requests in read.items() if requests is not None}

    def processes(self) -> list[Process]:
        """Those that run in its pods, whatever the API says."""
        return self.cluster.processes(self.name)


def is_ready(pod: dict) -> bool:
    conditions = {one["type"]: one["status"] for one in pod["status"].get("conditions", [])}
    return conditions.get("Ready") == "True" and "deletionTimestamp" not in pod["metadata"]
