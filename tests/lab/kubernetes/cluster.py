# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The cluster as a test sees it: start, end, `kubectl`, and the loss of its node."""

from __future__ import annotations

import base64
import contextlib
import fcntl
import http.client
import json
import os
import secrets
import shutil
import signal
import ssl
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import IO, TypeVar

from lab import processes
from lab.hosts import image, network
from lab.hosts.host import kill_group
from lab.kubernetes import programs
from lab.kubernetes.machine import ADDRESS, API_PORT
from lab.kubernetes.shape import Manifest
from lab.lab import NoLab
from lab.layout import write_whole
from lab.processes import Process
from lab.timelock import certificates

PATIENCE_SECONDS = 900
ADMIN = "admin"
OPERATOR = "operator"
"""A user without any right until a RoleBinding gives some. Each user's context has its name."""

NAMESPACE_LABEL = "lab.invalid/namespace"
"""On a PersistentVolume that is removed with that namespace."""

Found = TypeVar("Found")


def until(condition: Callable[[], Found], what: Callable[[], str]) -> Found:
    """The first true value of `condition`. Raises RuntimeError with `what` has not happened."""
    started = time.monotonic()
    while not (value := condition()):
        if (waited := time.monotonic() - started) > PATIENCE_SECONDS:
            raise RuntimeError(f"Not within {PATIENCE_SECONDS} s: {what()}")
        # Each look may be a kubectl, which a busy machine feels.
        time.sleep(min(0.5 + waited / 10, 3))
    return value


class Cluster:
    """A cluster that runs, with its logins and logs in `folder`. Several processes may have the same."""

    def __init__(self, folder: Path):
        """Raises NoLab."""
        self.folder = folder.absolute()
        try:
            about = json.loads((self.folder / "cluster.json").read_text())
        except FileNotFoundError:
            raise NoLab(f"There is no cluster in {self.folder}.") from None
        self._keeper = Process(*about["keeper"])
        self._group = Path(about["group"])

    @classmethod
    def up(cls, folder: Path, owner: int | None) -> Cluster:
        """A new one, that takes pods; an earlier one in this folder is ended. It ends with the process `owner`.

        Raises NotAvailable, and RuntimeError with a log's end; nothing is left then.
        """
        if (reason := programs.why_not()) is not None:
            raise image.NotAvailable(reason)
        folder = folder.absolute()
        with contextlib.suppress(NoLab):
            cls(folder).down()
        shutil.rmtree(folder, ignore_errors=True)
        folder.mkdir(parents=True, mode=0o700)
        _write_logins(folder)
        group = image.control_groups() / f"atlasdb-kubernetes-{secrets.token_hex(4)}"
        with open(folder / "machine.log", "wb") as log:
            keeper = subprocess.Popen(
                [sys.executable, "-m", "lab.kubernetes.keeper", folder, group, *([str(owner)] if owner else [])],
                # The daemons spend less time on their garbage.
                env={**os.environ, **_environment(folder, ADMIN), "PYTHONPATH": str(image.TESTS), "GOGC": "300"},
                stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True,
            )  # fmt: skip
        about = {"keeper": processes.identify(keeper.pid), "group": str(group)}
        write_whole(folder / "cluster.json", json.dumps(about))
        cluster = cls(folder)
        try:
            cluster._await(lambda: (folder / "kubelet.log").exists())
            cluster._await(cluster._node_is_ready)
        except BaseException:
            cluster.down()
            raise
        return cluster

    def _await(self, condition: Callable[[], bool]) -> None:
        def holds() -> bool:
            if not processes.is_alive(self._keeper):
                raise RuntimeError(f"The cluster has ended.\n{self._ends_of_logs()}")
            return condition()

        until(holds, lambda: f"the cluster takes pods.\n{self._ends_of_logs()}")

    def _ends_of_logs(self) -> str:
        logs = sorted(self.folder.glob("*.log"))
        return "\n".join(f"{log}:\n{log.read_text(errors='replace')[-800:]}" for log in logs)

    def _node_is_ready(self) -> bool:
        return any(
            not node["spec"].get("taints")
            and any((one["type"], one["status"]) == ("Ready", "True") for one in node["status"]["conditions"])
            for node in self.get("nodes")["items"]
        )

    def down(self) -> None:
        """End all of it; the logs stay. Raises RuntimeError if a process cannot be ended."""
        processes.end([self._keeper], 60)
        kill_group(self._group)
        (self.folder / "cluster.json").unlink(missing_ok=True)

    def inside(self) -> contextlib.AbstractContextManager[None]:
        """The calling thread, and whatever it starts in the block, is in the cluster's network. Raises NoLab."""
        if not processes.is_alive(self._keeper):
            raise NoLab(f"The cluster in {self.folder} has ended.")
        return network.inside_of(Path(f"/proc/{(self.folder / 'pid').read_text()}/ns/net"))

    def environment(self, user: str = ADMIN) -> dict[str, str]:
        """The variables with which `kubectl` and `helm` are found, and log in as this user."""
        return _environment(self.folder, user)

    def run(self, *command: str | Path, given: str = "") -> str:
        """The output of a command of the admin, who has `given` it as input. Raises RuntimeError."""
        with self.inside():
            done = subprocess.run(
                command, input=given, env=os.environ | self.environment(), capture_output=True, text=True, check=False
            )
        if done.returncode:
            raise RuntimeError(f"{' '.join(map(str, command))}: {done.stderr.strip()}")
        return done.stdout

    def get(self, *arguments: str) -> Manifest:
        found: Manifest = json.loads(self.run("kubectl", "get", "--output=json", *arguments))
        return found

    def list_pods(self, namespace: str, selector: str = "") -> list[Manifest]:
        """Without kubectl, whose start would be most of what a wait for pods costs. Raises RuntimeError."""
        token = json.loads((self.folder / f"{ADMIN}.conf").read_text())["users"][0]["user"]["token"]
        tls = ssl.create_default_context(cafile=self.folder / "ca.pem")
        with self.inside(), contextlib.closing(http.client.HTTPSConnection(ADDRESS, API_PORT, context=tls)) as api:
            path = f"/api/v1/namespaces/{namespace}/pods?labelSelector={selector}"
            api.request("GET", path, headers={"Authorization": f"Bearer {token}"})
            answer = json.load(api.getresponse())
        if "items" not in answer:
            raise RuntimeError(f"{path}: {answer}")
        for pod in answer["items"]:
            # As kubectl shows them.
            pod["metadata"].pop("managedFields", None)
        return [{"kind": "Pod", **pod} for pod in answer["items"]]

    def apply(self, *objects: Manifest) -> None:
        self.run("kubectl", "apply", "--filename=-", given=json.dumps(as_list(*objects)))

    def make_namespace(self, name: str) -> None:
        """One that takes pods, if it is not there."""
        self.apply({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}})
        wanted = ("--namespace", name, "--ignore-not-found", "serviceaccount/default", "configmap/kube-root-ca.crt")
        self._await(lambda: len(self.run("kubectl", "get", "--output=name", *wanted).split()) == 2)

    def remove_namespace(self, name: str) -> None:
        """Begin to, whatever a failed test has left on its pods."""
        self.run("kubectl", "delete", "namespace", name, "--wait=false")
        self.run("kubectl", "delete", "persistentvolumes", f"--selector={NAMESPACE_LABEL}={name}", "--wait=false")
        for pod in self.list_pods(name):
            if pod["metadata"].get("finalizers"):
                patch = ("--type=merge", '--patch={"metadata": {"finalizers": null}}')
                self.run("kubectl", "patch", "pod", pod["metadata"]["name"], "--namespace", name, *patch)

    @contextlib.contextmanager
    def lost_kubelet(self) -> Iterator[None]:
        """In the block the node hears and says nothing, and its containers go on."""
        (kubelet,) = self.processes("kubelet")
        processes.send(kubelet, signal.SIGSTOP)
        try:
            yield
        finally:
            processes.send(kubelet, signal.SIGCONT)
        self._await(self._node_is_ready)

    def processes(self, word: str) -> list[Process]:
        """The daemons, and the processes in pods, that have this word on their command line."""
        pids, found = [], []
        # Groups and processes end while they are looked at.
        for group, _groups, _files in os.walk(self._group):
            with contextlib.suppress(OSError):
                pids += Path(group, "cgroup.procs").read_text().split()
        for pid in pids:
            with contextlib.suppress(OSError):
                if word.encode() in Path(f"/proc/{pid}/cmdline").read_bytes().split(b"\0"):
                    found.append(processes.identify(int(pid)))
        return [process for process in found if process is not None]


@contextlib.contextmanager
def cluster_for_a_while(folder: Path, owner: int | None = None) -> Iterator[Cluster]:
    """That in `folder`, or that of the lab which LAB_KUBERNETES names; the block runs in its network.

    Processes that name the same folder share one cluster, which runs until the last of them leaves it. The cluster also
    stops when the process `owner` exits, by default this one. Raises as `up` does.
    """
    with contextlib.ExitStack() as stack:
        if lab := os.environ.get("LAB_KUBERNETES"):
            cluster = Cluster(Path(lab, "cluster"))
        else:
            cluster = stack.enter_context(_share(folder, owner or os.getpid()))
        with cluster.inside():
            yield cluster


@contextlib.contextmanager
def _share(folder: Path, owner: int) -> Iterator[Cluster]:
    """Each user has a shared lock on one file. They come and go in turn, by the lock on another."""
    folder.parent.mkdir(parents=True, exist_ok=True)
    with open(f"{folder}.turn", "w") as turn, open(f"{folder}.users", "w") as users:
        fcntl.flock(turn, fcntl.LOCK_EX)
        cluster = Cluster.up(folder, owner) if _is_alone(users) else Cluster(folder)
        fcntl.flock(users, fcntl.LOCK_SH)
        fcntl.flock(turn, fcntl.LOCK_UN)
        try:
            yield cluster
        finally:
            fcntl.flock(turn, fcntl.LOCK_EX)
            if _is_alone(users):
                cluster.down()


def _is_alone(users: IO[str]) -> bool:
    try:
        fcntl.flock(users, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        return False
    return True


def as_list(*objects: Manifest) -> Manifest:
    return {"apiVersion": "v1", "kind": "List", "items": objects}


def _environment(folder: Path, user: str) -> dict[str, str]:
    homes = {f"HELM_{kind}_HOME": str(folder / "helm") for kind in ("CACHE", "CONFIG", "DATA")}
    return {
        "PATH": os.pathsep.join([*map(str, programs.folders()), os.environ["PATH"]]),
        "KUBECONFIG": str(folder / f"{user}.conf"), "KUBECACHEDIR": str(folder / "cache"), **homes,
        "NO_PROXY": "*", "no_proxy": "*",
    }  # fmt: skip


def _write_logins(folder: Path) -> None:
    keys = certificates.make(addresses=(ADDRESS,))
    for name, content in keys.items():
        (folder / name).write_bytes(content)
    server = {
        "server": f"https://{ADDRESS}:{API_PORT}",
        "certificate-authority-data": base64.b64encode(keys["ca.pem"]).decode(),
    }
    tokens = []
    for user, group in ((ADMIN, "system:masters"), (OPERATOR, "operators")):
        token = secrets.token_hex(16)
        tokens.append(f"{token},{user},{user},{group}\n")
        login = {
            "apiVersion": "v1", "kind": "Config", "current-context": user,
            "clusters": [{"name": "lab", "cluster": server}], "users": [{"name": user, "user": {"token": token}}],
            "contexts": [{"name": user, "context": {"cluster": "lab", "user": user}}],
        }  # fmt: skip
        write_whole(folder / f"{user}.conf", json.dumps(login, indent=2), 0o600)
    write_whole(folder / "tokens.csv", "".join(tokens), 0o600)
