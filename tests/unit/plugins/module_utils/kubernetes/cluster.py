# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A workload in memory, in the place of kubectl, for orders of events that a real cluster gives only by chance."""

from __future__ import annotations

import base64
import itertools
import json
import pickle
import time

from ansible_collections.atlasdb.timelock.plugins.module_utils.kubernetes import offline, online, workload
from ansible_collections.atlasdb.timelock.plugins.module_utils.kubernetes.kubectl import (
    RetryableRefusal,
    get_kind_and_name,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.kubernetes.pods import is_gated
from ansible_collections.atlasdb.timelock.plugins.module_utils.operations.on_kubernetes import run_module_on_workload

OLD = {"install.yml": "leader: {}\npassword: hunter22\n", "runtime.yml": "sweep: {}\n"}
NEW = {"install.yml": "timelock: {}\npassword: hunter22\n", "runtime.yml": "sweep: {}\nservers: [a]\n"}
SPEC = {
    "containers": [
        {"name": "orders", "readinessProbe": {}, "volumeMounts": [{"name": "config", "mountPath": "/etc/o"}]}
    ],
    "volumes": [{"name": "config", "configMap": {"name": "orders"}}],
}
ROLLING = {"type": "RollingUpdate", "rollingUpdate": {"maxSurge": "25%", "maxUnavailable": "25%"}}


class Killed(BaseException):
    pass


def copy_of(found):
    """As copy.deepcopy, on which a run would spend much of its time."""
    return pickle.loads(pickle.dumps(found))


def merged(found, patch):
    for key, value in patch.items():
        if value is None or key.startswith("$") or (isinstance(value, list) and "$patch" in json.dumps(value)):
            found.pop(key.rpartition("/")[2] if key.startswith("$") else key, None)
        elif isinstance(value, dict):
            merged(found.setdefault(key, {}), value)
        else:
            found[key] = value


def _delete(pod):
    pod["metadata"]["deletionTimestamp"] = "now"


def _is_deleted(pod):
    return "deletionTimestamp" in pod["metadata"]


def _has_ended(pod):
    return pod.get("status", {}).get("phase") == "Failed"


def _runs(pod):
    return any("running" in one["state"] for one in pod.get("status", {}).get("containerStatuses", []))


def _is_ready(pod):
    return {"type": "Ready", "status": "True"} in pod.get("status", {}).get("conditions", [])


def _report(pod, phase, state, restarts=0, ready=False):
    container = {"name": "orders", "state": state, "restartCount": restarts, "ready": ready}
    conditions = [{"type": "Ready", "status": str(ready)}]
    pod["status"] = {"phase": phase, "containerStatuses": [container], "conditions": conditions}


class Cluster:
    """Its controllers and kubelets act before each call, and while time passes. It can stand in for ``time``.

    ``lost`` are the pods whose kubelet is silent, and ``broken`` those whose container crashes. An embedded pod is
    ready while ``quorum`` run. ``answers`` are functions that follow each write to the ConfigMap, after their seconds.
    """

    def __init__(self, replicas=2, kind="Deployment", **more):
        self.objects, self.lost, self.writes, self.before_write = {}, set(), 0, lambda: None
        self.broken, self.quorum, self.start_seconds, self.end_seconds, self.answers = set(), 1, 0, 0, []
        self.now, self.most_embedded, self._due, self._numbers = 0.0, 0, [], itertools.count(1)
        self._add("ConfigMap", "orders", data=dict(OLD))
        ways = {"strategy": ROLLING} if kind == "Deployment" else {"podManagementPolicy": "OrderedReady"}
        self.deployed = {"replicas": replicas, "selector": {}, "template": {"spec": SPEC}, **ways, **more}
        self.workload = self._add(kind, "orders", spec=copy_of(self.deployed), status={"observedGeneration": 1})
        self.settle()

    def stand_in(self, monkeypatch):
        """For kubectl and for the clock."""
        monkeypatch.setattr(workload, "Kubectl", self)
        for module in (workload, offline, online):
            monkeypatch.setattr(module, "time", self)
        return self

    strftime = staticmethod(time.strftime)

    def monotonic(self):
        return self.now

    time = monotonic

    def gmtime(self):
        return time.gmtime(self.now)

    def sleep(self, seconds):
        for _step in range(steps := int(seconds * 2) + 1):
            self.now += seconds / steps
            self.settle()

    def later(self, seconds, event):
        self._due.append((self.now + seconds, event))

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

    def write_file(self, files, manager="deployer"):
        metadata = self.objects["configmap/orders"]["metadata"]
        if {**self.files, **files} != self.files:
            self.files.update(files)
            metadata["resourceVersion"] += 1
            metadata["managedFields"] = [
                {"manager": manager, "fieldsV1": {"f:data": {f"f:{key}": {} for key in files}}}
            ]

    def deploy(self, files, replicas, replace=False):
        self.write_file(files)
        if replace:
            self.workload["spec"] = copy_of(self.deployed)
        self.workload["spec"]["replicas"] = replicas
        self.workload["metadata"]["resourceVersion"] += 1
        self.settle()

    def restart(self):
        """As kubectl rollout restart does."""
        self.workload["spec"]["template"]["metadata"] = {"annotations": {"restartedAt": str(self.now)}}
        self.workload["metadata"]["resourceVersion"] += 1

    def settle(self):
        due, self._due = ([one for one in self._due if (one[0] <= self.now) == is_due] for is_due in (True, False))
        for _moment, event in due:
            event()
        for _round in range(2):
            if get_kind_and_name(self.workload) in self.objects:
                own = [pod for pod in self.pods if "ownerReferences" in pod["metadata"]]
                (self._roll if self.workload["kind"] == "Deployment" else self._count_up)(self.workload["spec"], own)
            for pod in self.pods:
                self._run_pod(pod)

    def _roll(self, spec, pods):
        """As the controllers of a Deployment and of its ReplicaSets do."""
        old = [pod for pod in pods if pod.get("template", spec["template"]) != spec["template"] and not _has_ended(pod)]
        new = [pod for pod in pods if pod not in old and not (_is_deleted(pod) or _has_ended(pod))]
        recreates = spec.get("strategy", ROLLING)["type"] == "Recreate"
        for pod in [
            *new[spec["replicas"] :],
            *(old if recreates or sum(map(_is_ready, new)) >= spec["replicas"] else ()),
        ]:
            _delete(pod)
        for _missing in range(0 if old and recreates else spec["replicas"] - len(new)):
            self._make(next(self._numbers), {"kind": "ReplicaSet", "name": "orders-1"})

    def _count_up(self, spec, pods):
        """As the controller of a StatefulSet does with OrderedReady."""
        first = spec.get("ordinals", {}).get("start", 0)
        there = {int(pod["metadata"]["name"].partition("-")[2]): pod for pod in pods}
        for number in range(first, first + spec["replicas"]):
            if (pod := there.pop(number, None)) is None:
                return self._make(number, {"kind": "StatefulSet", "name": "orders"})
            if _is_deleted(pod) or not _is_ready(pod):
                return None
        return there and _delete(there[max(there)])

    def _make(self, number, owner):
        template = copy_of(self.workload["spec"]["template"])
        pod = self._add("Pod", f"orders-{number}", spec=copy_of(template["spec"]), template=template, made=self.now)
        pod["metadata"].update(
            labels={"pod-template-hash": "1"}, ownerReferences=[owner], uid=f"{number}@{self.writes}"
        )
        if not is_gated(pod["spec"]):
            pod["spec"]["nodeName"], pod["read"] = "machine", dict(self.files)

    def _run_pod(self, pod):
        """As its kubelet does."""
        if get_kind_and_name(pod) in self.lost or not ("read" in pod or _is_deleted(pod)):
            return
        told = _is_deleted(pod) or "activeDeadlineSeconds" in pod["spec"]
        if told and (not _runs(pod) or self.now >= pod.setdefault("told", self.now) + self.end_seconds):
            _report(pod, "Failed", {"terminated": {"exitCode": 0}})
            if _is_deleted(pod) and not pod["metadata"].get("finalizers"):
                del self.objects[get_kind_and_name(pod)]
        elif get_kind_and_name(pod) in self.broken or "timelock-held" in pod["read"]["install.yml"]:
            _report(pod, "Running", {"waiting": {}}, restarts=2)
        elif not told:
            running = {"running": {"startedAt": "2026-01-02T00:00:00Z"}}
            _report(pod, "Running", running, ready=_is_ready(pod))
            embedded = [one for one in self.pods if _runs(one) and one["read"] == OLD]
            self.most_embedded = max(self.most_embedded, len(embedded))
            has_started = _is_ready(pod) or self.now >= pod.get("made", 0) + self.start_seconds
            _report(pod, "Running", running, ready=has_started and (pod["read"] != OLD or len(embedded) >= self.quorum))

    def __call__(self, _context, _namespace, _check_mode, _runner):
        return self

    command = ("kubectl",)

    def get(self, names):
        self.settle()
        return {name: copy_of(self.objects[name]) for name in names if name in self.objects}

    def list_objects(self, kinds, *_selectors):
        return copy_of(self.pods) if kinds == "pods" else []

    def read_log(self, *_arguments):
        return ""

    def query_permissions(self, requests):
        return [True] * len(requests)

    def _write(self):
        self.writes += 1
        self.before_write()

    def create(self, new):
        self._write()
        return copy_of(self._add(new["kind"], new["metadata"]["name"], data=new["data"]))

    def patch(self, found, patch):
        self._write()
        now = self.objects[get_kind_and_name(found)]
        if now["metadata"]["resourceVersion"] != found["metadata"]["resourceVersion"]:
            raise RetryableRefusal("config-changed", "It has changed.")
        merged(now, patch)
        now["metadata"]["resourceVersion"] += 1
        if now["kind"] == "ConfigMap":
            for seconds, answer in self.answers:
                self.later(seconds, answer)
        return copy_of(now)

    def patch_objects(self, names, patch):
        self._write()
        for name in names:
            merged(self.objects[name], patch)

    def delete(self, names):
        self._write()
        for name in self.objects.keys() & names:  # as with --ignore-not-found
            _delete(self.objects[name])


class Run:
    """The calls that a run makes of its node."""

    def __init__(self, epoch, **service):
        self.lock = {"epoch": epoch, "run_id": f"run-{epoch}"}
        seconds = {"stop_timeout": 1, "start_timeout": 1, "watch_seconds": 0}
        self.service = {"unit": "deployment/orders", "host": "orders", **seconds, **service}

    def call(self, module, **more):
        paths = {"path": "/etc/o/install.yml", "runtime_path": "/etc/o/runtime.yml"}
        lock = {} if module in ("node_info", "release_pods") else {**self.lock, "operator": "alice"}
        arguments = {**paths, "service_name": "orders", "service": self.service, **lock, **more}
        return run_module_on_workload(module, arguments, check_mode=False, runner=None)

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

    def roll_back(self):
        return [self.stage(OLD, embedded=True, from_timelock=True), self.stop(), self.start()]

    def migrate(self):
        """As the plan chooses: a workload that has its new files is only started."""
        facts = self.info()
        if facts["as_switched"] and not facts["hold"]:
            return [self.start(looked_at={name: file["sha256"] for name, file in facts["files"].items()})]
        assert not facts["hold"] or facts["hold_intact"] or facts["hold_undone"]
        return [self.stage(), self.stop(planned=facts["process"]["pids"]), self.start()]


def is_killed_at(cluster, write, work):
    """Whether the ``work`` has had so many writes, before the last of which it was killed."""

    def kill(last=cluster.writes + write):
        if cluster.writes == last:
            raise Killed

    cluster.before_write = kill
    try:
        work()
    except Killed:
        return True
    finally:
        cluster.before_write = lambda: None
    return False
