# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A service as a Deployment or a StatefulSet of the lab's nodes: its manifests, and what a test asks of it."""

from __future__ import annotations

import base64
import hashlib
import json
import shutil
from dataclasses import replace
from pathlib import Path
from typing import Any

from lab import templates
from lab.journal import Requests, read_file
from lab.kubernetes.cluster import NAMESPACE_LABEL, PATIENCE_SECONDS, Cluster, until
from lab.kubernetes.pod import CONF, INSTALL, PASSWORD_PLACEHOLDER, PORT, RUNTIME, TRUST_STORE, PodTemplate
from lab.kubernetes.shape import (
    DEPLOYMENT,
    FINISHED,
    LABELS,
    SECRET,
    STATEFUL_SET,
    SUSPENDED,
    Manifest,
    Restarts,
    Shape,
    WritesBack,
)
from lab.lab import Lab
from lab.layout import DEFAULT_VERSION, NO_QUORUM, ServiceSettings
from lab.processes import Process
from lab.service import Service


class Workload(Service):
    """Its `nodes` are none: pods come and go. It has a database, and is in the cluster once it is applied."""

    template_class = PodTemplate

    def __init__(self, cluster: Cluster, lab: Lab, namespace: str, name: str, shape: Shape):
        settings = ServiceSettings(name, "kubernetes", leader=shape.has_leader_block, store=shape.store)
        super().__init__(lab.layout, "", settings)
        self.cluster = cluster
        self.namespace = namespace
        self.shape = shape
        self.unit = f"{shape.kind.lower()}/{name}"
        worker = {f"{name}-worker": f"{shape.worker.lower()}/{name}-worker"} if shape.worker else {}
        self.units = {name: self.unit, **worker}
        """Each workload of the service, by the name of its host in an inventory."""

        self.trust_store = lab.layout.services / name / "security" / TRUST_STORE.name
        """The file on this machine that its pods have as TRUST_STORE."""

        for folder in (lab.layout.shared(name), self.trust_store.parent, lab.layout.journal / name):
            folder.mkdir(parents=True, exist_ok=True)
            if shape.restricted:
                folder.chmod(0o777)
        shutil.copyfile(lab.layout.trust_store, self.trust_store)
        self.files = self._files(lab.make_database(self.settings))
        """The configuration before any migration, by key."""

        source = f"{name}-{digest(json.dumps(self.files))}" if shape.hashed_name else name
        self.source = f"{shape.source.lower()}/{source}"
        self._template = self.template_class(lab.layout, name, shape, source, self.trust_store.parent)

    def reshape(self, **changes: Any) -> None:
        """Change its manifests, as its repository would. Nothing is applied."""
        self.shape = replace(self.shape, **changes)
        self._template = replace(self._template, shape=self.shape)

    def _files(self, key_value_service: str) -> dict[str, str]:
        if self.shape.password_variable:
            key_value_service = key_value_service.replace(self.settings.password, "${DB_PASSWORD}")
        if self.shape.password_placeholder:
            key_value_service = key_value_service.replace(self.settings.password, PASSWORD_PLACEHOLDER)
        install = templates.INSTALL.format(
            node=self.name, port=PORT, service=self.name, root="atlasdb", key_value_service=key_value_service,
            leader=self._leader_block() if self.settings.leader else "",
        )  # fmt: skip
        runtime = templates.RUNTIME.format(root="atlasdb-runtime")
        return {INSTALL: install, RUNTIME: runtime} if self.shape.runtime_file else {INSTALL: f"{install}\n{runtime}"}

    def _leader_block(self) -> str:
        if self.shape.seats:
            block = templates.LEADER.format(
                quorum=self.shape.seats // 2 + 1, leaders="${LEADERS}", trust_store=TRUST_STORE,
                local_server=f"http://seat-${{SEAT}}.{self.name}:{PORT}",
            )  # fmt: skip
            return block.replace("leaders:\n", "leaders: ")
        if self.shape.kind == DEPLOYMENT:
            own = f"http://${{POD_IP}}:{PORT}"
            return templates.leader_block([own], own, TRUST_STORE)
        urls = [f"http://{self.name}-{number}.{self.name}:{PORT}" for number in range(self.shape.replicas)]
        return templates.leader_block(urls, f"http://${{POD_NAME}}.{self.name}:{PORT}", TRUST_STORE)

    def variables(self) -> dict[str, object]:
        """The workload's host has these variables in an inventory."""
        return {
            "ansible_connection": "local", "atlasdb_service_name": self.name, "atlasdb_service_manager": "kubernetes",
            "atlasdb_service_unit": self.unit, "atlasdb_kubernetes_namespace": self.namespace,
            "atlasdb_config_path": f"{CONF}/{INSTALL}", "atlasdb_version": DEFAULT_VERSION,
            "timelock_client_ssl": {"trustStorePath": str(TRUST_STORE)},
            **({"atlasdb_runtime_config_path": f"{CONF}/{RUNTIME}"} if self.shape.runtime_file else {}),
        }  # fmt: skip

    def manifests(self) -> list[Manifest]:
        """As its repository has them: the configuration first, the workload last."""
        shape, writer = self.shape, self.shape.writer
        data = self.files
        if shape.source == SECRET:
            data = {key: base64.b64encode(text.encode()).decode() for key, text in data.items()}
        objects = [self.object("v1", shape.source, self._template.source, data=dict(data))]
        if shape.password_variable or shape.password_placeholder:
            password = {"password": self.settings.password}
            objects.append(self.object("v1", SECRET, f"{self.name}-db", stringData=password))
        objects += [*self._worker(dict(data)), *self._job()]
        spec = self._spec(shape.kind, shape.replicas, self.pod(), {"part": "web"} if shape.worker else {})
        if shape.pod_policy:
            spec["podManagementPolicy"] = shape.pod_policy
        if shape.strategy:
            spec["updateStrategy" if shape.kind == STATEFUL_SET else "strategy"] = {"type": shape.strategy}
        workload = self.object("apps/v1", shape.kind, self.name, spec=spec)
        if isinstance(writer, Restarts) and writer.annotated:
            workload["metadata"]["annotations"] = {"reloader.stakater.com/auto": "true"}
        if isinstance(writer, WritesBack) and writer.tool:
            for written in (objects[0], workload) if writer.everything else objects[:1]:
                written["metadata"]["labels"] = {LABELS[writer.tool]: "true"}
        return [*objects, workload]

    def _spec(self, kind: str, replicas: int, pod: Manifest, more_labels: dict[str, str]) -> Manifest:
        labels = {"app": self.name, **more_labels}
        checksum = {"annotations": {"checksum/config": digest(json.dumps(self.files))}} if self.shape.checksum else {}
        template = {"metadata": {"labels": labels, **checksum}, "spec": pod}
        spec = {"replicas": replicas, "selector": {"matchLabels": dict(labels)}, "template": template}
        return spec | ({"serviceName": self.name} if kind == STATEFUL_SET else {})

    def _worker(self, data: dict[str, str]) -> list[Manifest]:
        shape, name = self.shape, f"{self.name}-worker"
        if not shape.worker:
            return []
        own = [self.object("v1", shape.source, name, data=data)] if shape.worker_has_own_file else []
        pod = replace(self._template, source=name).spec() if own else self.pod()
        spec = self._spec(shape.worker, 1, pod, {"part": "worker"})
        return [*own, self.object("apps/v1", shape.worker, name, spec=spec)]

    def _job(self) -> list[Manifest]:
        job, name = {"template": {"spec": self._template.job_spec()}}, f"{self.name}-job"
        if self.shape.job == FINISHED:
            return [self.object("batch/v1", "Job", name, spec=job)]
        cron = {"schedule": "0 0 29 2 *", "suspend": self.shape.job == SUSPENDED, "jobTemplate": {"spec": job}}
        return [self.object("batch/v1", "CronJob", name, spec=cron)] if self.shape.job else []

    def _surroundings(self) -> list[Manifest]:
        """What the cluster's administrator has made for it."""
        shape, objects = self.shape, []
        if shape.quota:
            secrets = sum(one["kind"] == SECRET for one in self.manifests()) + shape.quota.spare_secrets
            hard = {"pods": shape.pods + shape.quota.spare_pods, "secrets": secrets, "requests.memory": "1Gi"}
            objects.append(self.object("v1", "ResourceQuota", self.name, spec={"hard": hard}))
        if shape.restricted:
            enforced = {"name": self.namespace, "labels": {"pod-security.kubernetes.io/enforce": "restricted"}}
            objects.append({"apiVersion": "v1", "kind": "Namespace", "metadata": enforced})
            for name, folder in self._template.folders().items():
                objects += self._claimed(name, folder)
        return objects

    def _claimed(self, name: str, folder: Manifest) -> list[Manifest]:
        both, size = {"accessModes": ["ReadWriteMany"], "storageClassName": ""}, {"storage": "1Gi"}
        volume = {
            "apiVersion": "v1", "kind": "PersistentVolume",
            "metadata": {"name": name, "labels": {NAMESPACE_LABEL: self.namespace}},
            "spec": {**both, "capacity": size, "hostPath": folder, "persistentVolumeReclaimPolicy": "Retain"},
        }  # fmt: skip
        claim = {**both, "volumeName": name, "resources": {"requests": size}}
        return [volume, self.object("v1", "PersistentVolumeClaim", name, spec=claim)]

    def object(self, version: str, kind: str, name: str, **content: object) -> Manifest:
        """One in its namespace."""
        return {"apiVersion": version, "kind": kind, "metadata": {"name": name, "namespace": self.namespace}, **content}

    def pod(self) -> Manifest:
        """The `spec` of one."""
        return self._template.spec()

    def kubectl(self, *arguments: str, given: str = "") -> str:
        """In its namespace. Raises RuntimeError."""
        return self.cluster.run("kubectl", "--namespace", self.namespace, *arguments, given=given)

    def get(self, *arguments: str) -> Manifest:
        return self.cluster.get("--namespace", self.namespace, *arguments)

    def pods(self) -> list[Manifest]:
        return self.cluster.list_pods(self.namespace, f"app={self.name}")

    def pod_names(self) -> list[str]:
        return [pod["metadata"]["name"] for pod in self.pods()]

    def start(self) -> None:
        """`kubectl apply` of its manifests.

        Ordered pods would never come to a quorum. They need none until `wait_healthy` has seen them all.
        """
        if self.shape.is_ordered and not self.requests():
            self.need_no_quorum()
        self.cluster.apply(*self._surroundings(), *self.manifests())

    def wait_healthy(self) -> None:
        """Until it has the pods of its shape, all ready, and no other. Raises RuntimeError."""
        until(lambda: [*map(is_ready, self.pods())] == [True] * self.shape.pods, self.described)
        if self.shape.job == FINISHED:
            self.kubectl("wait", f"job/{self.name}-job", "--for=condition=Complete", f"--timeout={PATIENCE_SECONDS}s")
        (self._layout.shared(self.name) / NO_QUORUM).unlink(missing_ok=True)

    def described(self) -> str:
        events = self.kubectl("events").splitlines()[-15:]
        return "\n".join([f"{self.unit} serves.", self.kubectl("get", "pods"), *events])

    def configuration(self) -> dict[str, str]:
        """As the cluster has it now, by key."""
        return self.decoded(self.get(self.source)["data"])

    def decoded(self, data: dict[str, str]) -> dict[str, str]:
        """The texts in the `data` of its source."""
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


def digest(text: str) -> str:
    return hashlib.sha256(text.encode()).hexdigest()[:10]


def is_ready(pod: Manifest) -> bool:
    conditions = {one["type"]: one["status"] for one in pod["status"].get("conditions", [])}
    return conditions.get("Ready") == "True" and "deletionTimestamp" not in pod["metadata"]
