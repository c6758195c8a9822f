# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A Deployment in memory, in the place of kubectl, for orders of events that a real cluster gives only by chance."""

from __future__ import annotations

import base64
import copy
import itertools
import json

from ansible_collections.atlasdb.timelock.plugins.module_utils.kubernetes.kubectl import Unsettled, name_of
from ansible_collections.atlasdb.timelock.plugins.module_utils.kubernetes.pods import is_gated
from ansible_collections.atlasdb.timelock.plugins.module_utils.operations.on_kubernetes import on_kubernetes

OLD = {"install.yml": "leader: {}\npassword: hunter22\n", "runtime.yml": "sweep: {}\n"}
NEW = {"install.yml": "timelock: {}\npassword: hunter22\n", "runtime.yml": "sweep: {}\nservers: [a]\n"}
SPEC = {
    "containers": [
        {"name": "orders", "readinessProbe": {}, "volumeMounts": [{"name": "config", "mountPath": "/etc/o"}]}
    ],
    "volumes": [{"name": "config", "configMap": {"name": "orders"}}],
}


class Killed(BaseException):
    pass


def merged(found, patch):
    for key, value in patch.items():
        if value is None or key.startswith("$") or (isinstance(value, list) and "$patch" in json.dumps(value)):
            found.pop(key.rpartition("/")[2] if key.startswith("$") else key, None)
        elif isinstance(value, dict):
            merged(found.setdefault(key, {}), value)
        else:
            found[key] = value


class Cluster:
    """Its controllers act before each call. ``lost`` are the pods whose kubelet is silent."""

    def __init__(self, replicas=2):
        self.objects, self.lost, self.writes, self.before_write = {}, set(), 0, lambda: None
        self._numbers = itertools.count(1)
        self._add("ConfigMap", "orders", data=dict(OLD))
        spec = {"replicas": replicas, "selector": {}, "template": {"spec": copy.deepcopy(SPEC)}}
        self.workload = self._add("Deployment", "orders", spec=spec, status={"observedGeneration": 1})
        self.settle()

    def _add(self, kind, name, **fields):
        metadata = {"name": name, "namespace": "shop", "uid": name, "resourceVersion": 0, "generation": 1}
        metadata["creationTimestamp"] = "2026-01-01T00:00:00Z"
        return self.objects.setdefault(f"{kind.lower()}/{name}", {**fields, "kind": kind, "metadata": metadata})

    @property
    def pods(self):
        return [one for one in self.objects.values() if one["kind"] == "Pod"]

    @property
    def files(self):
        return self.objects["configmap/orders"]["data"]

    def deploy(self, files, replicas, replace=False):
        self.files.update(files)
        self.workload["spec"]["replicas"] = replicas
        if replace:
            self.workload["spec"]["template"]["spec"] = copy.deepcopy(SPEC)
        for name in ("configmap/orders", "deployment/orders"):
            self.objects[name]["metadata"]["resourceVersion"] += 1
        self.settle()

    def settle(self):
        spec = self.workload["spec"]
        own = [pod for pod in self.pods if "ownerReferences" in pod["metadata"]]
        staying = [pod for pod in own if "deletionTimestamp" not in pod["metadata"]]
        for pod in staying[spec["replicas"] :]:
            pod["metadata"]["deletionTimestamp"] = "now"
        for _missing in range(spec["replicas"] - len(staying)):
            pod = self._add("Pod", f"orders-{next(self._numbers)}", spec=copy.deepcopy(spec["template"]["spec"]))
            pod["metadata"]["labels"] = {"pod-template-hash": "1"}
            pod["metadata"]["ownerReferences"] = [{"kind": "ReplicaSet", "name": "orders-1"}]
            if not is_gated(pod["spec"]):
                pod["spec"]["nodeName"], pod["read"] = "machine", dict(self.files)
                pod["status"] = {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}
        for pod in self.pods:
            if "deletionTimestamp" in pod["metadata"] and name_of(pod) not in self.lost:
                pod["status"] = {"phase": "Failed"}
                if not pod["metadata"].get("finalizers"):
                    del self.objects[name_of(pod)]

    def __call__(self, _context, _namespace, _check_mode, _runner):
        return self

    command = ("kubectl",)

    def get(self, names):
        self.settle()
        return {name: copy.deepcopy(self.objects[name]) for name in names if name in self.objects}

    def find(self, kinds, *_selectors):
        return copy.deepcopy(self.pods) if kinds == "pods" else []

    def may(self, requests):
        return [True] * len(requests)

    def _write(self):
        self.writes += 1
        self.before_write()

    def create(self, new):
        self._write()
        return copy.deepcopy(self._add(new["kind"], new["metadata"]["name"], data=new["data"]))

    def patch(self, found, patch):
        self._write()
        now = self.objects[name_of(found)]
        if now["metadata"]["resourceVersion"] != found["metadata"]["resourceVersion"]:
            raise Unsettled("config-changed", "It has changed.")
        merged(now, patch)
        now["metadata"]["resourceVersion"] += 1
        return copy.deepcopy(now)

    def patch_each(self, names, patch):
        self._write()
        for name in names:
            merged(self.objects[name], patch)

    def delete(self, names):
        self._write()
        for name in names:
            self.objects[name]["metadata"]["deletionTimestamp"] = "now"


class Run:
    """The calls that a run makes of its node."""

    def __init__(self, epoch, **service):
        self.lock = {"epoch": epoch, "run_id": f"run-{epoch}"}
        self.service = {"unit": "deployment/orders", "stop_timeout": 1, "start_timeout": 1, "host": "orders", **service}

    def call(self, module, **more):
        paths = {"path": "/etc/o/install.yml", "runtime_path": "/etc/o/runtime.yml"}
        lock = {} if module == "node_info" else {**self.lock, "operator": "alice"}
        arguments = {**paths, "service_name": "orders", "service": self.service, **lock, **more}
        return on_kubernetes(module, arguments, check_mode=False, runner=None)

    def info(self):
        return self.call("node_info")

    def stage(self, files=NEW, **more):
        facts = self.info()
        install, runtime = (base64.b64encode(text.encode()).decode() for text in files.values())
        return self.call(
            "node_stage", content_b64=install, source_sha256=(facts["hold"] or facts["files"]["install"])["sha256"],
            runtime_content_b64=runtime, runtime_source_sha256=facts["files"]["runtime"]["sha256"], **more,
        )  # fmt: skip

    def stop(self, **more):
        return self.call("node_offline", **more)

    def start(self, **more):
        return self.call("node_online", state="timelock", handover=self.lock, **more)

    def put_back(self):
        return self.call("node_online", state="embedded")

    def migrate(self):
        """As the plan chooses: a workload that has its new files is only started."""
        facts = self.info()
        if facts["as_switched"] and not facts["hold"]:
            return [self.start(looked_at={name: file["sha256"] for name, file in facts["files"].items()})]
        assert not facts["hold"] or facts["hold_intact"] or facts["hold_undone"]
        return [self.stage(), self.stop(planned=facts["process"]["pids"]), self.start()]
