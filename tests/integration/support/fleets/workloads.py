# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Workloads in a real cluster as one test's fleet."""

from __future__ import annotations

import contextlib
import itertools
import os
import secrets
import shlex
import shutil
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
import yaml

from lab.hosts import image
from lab.kubernetes import programs
from lab.kubernetes.cluster import ADMIN, Cluster, cluster_for_a_while, until
from lab.kubernetes.lab import add_to, beside
from lab.kubernetes.shape import Shape, WritesBack
from lab.kubernetes.workload import Workload
from lab.kubernetes.writer import Writer
from lab.lab import Lab
from support.fleets.fleet import ACTIVE, INVALIDATED, Fleet, Run

OURS = "atlasdb.timelock"
"""In the name of whatever a run adds to a workload or a pod."""

PATIENT = {
    "atlasdb_start_timeout": 600, "atlasdb_stop_timeout": 600, "timelock_max_proof_age": 1200,
    "timelock_session_wait": 120, "timelock_quiet_seconds": 1, "atlasdb_kubernetes_watch_seconds": 0,
}  # fmt: skip

KUBECTL = """\
#!/bin/sh
echo "$*" >>{calls}
GOGC=800 {kubectl} "$@"
status=$?
if [ -n "$LAB_HOLD_WRITES" ]; then
    case " $* " in *" --dry-run=server "*) ;; *" patch "*|*" create "*|*" delete "*)
        echo "$*" >"$LAB_RUN/.$$" && mv "$LAB_RUN/.$$" "$LAB_RUN/$$.written"
        while [ -e "$LAB_RUN/$$.written" ]; do sleep 0.05; done
    esac
fi
exit $status
"""
"""The real one, whose command lines are written down. It can keep back the answer to a write while a file is there."""


def require_cluster() -> None:
    """Where there can be none the test is skipped."""
    if (reason := programs.why_not()) is not None:
        pytest.skip(reason if image.may() else f"not permitted: {reason}")


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    """The tests of the file run in its network. All processes of pytest have the same one, so no test may harm it."""
    require_cluster()
    folder, owner = tmp_path_factory.getbasetemp(), os.getpid()
    if "PYTEST_XDIST_WORKER" in os.environ:
        folder, owner = folder.parent, os.getppid()
    with cluster_for_a_while(folder / "cluster", owner) as made:
        yield made


@pytest.fixture(scope="module")
def lab(cluster, tmp_path_factory):
    made = beside(cluster, tmp_path_factory.mktemp("lab"))
    yield made
    made.down()


def new_name() -> str:
    return f"s{secrets.token_hex(3)}"


class Workloads(Fleet):
    """As any fleet; `services` may have some on hosts as well. Its playbooks log in to the cluster as `user`."""

    def __init__(self, cluster: Cluster, lab: Lab, folder: Path, services: list[Workload]):
        self.cluster = cluster
        self.workloads = list(services)
        self.user = ADMIN
        self.network = cluster.inside
        """Gives the block in which its playbooks begin."""

        self.own: dict[Workload, dict] = {
            one: {"atlasdb_kubernetes_watch_seconds": 15} if isinstance(one.shape.writer, WritesBack) else {}
            for one in services
        }
        """More variables of each one's host, from the next writing of the inventory on."""

        self.writers: dict[Workload, Writer] = {}
        """Those of the shapes, from `start` on."""

        super().__init__(lab, folder, services)
        self._calls = folder / "kubectl.log"
        kubectl = shutil.which("kubectl", path=cluster.environment()["PATH"])
        (folder / "bin").mkdir()
        (folder / "bin/kubectl").write_text(KUBECTL.format(calls=shlex.quote(str(self._calls)), kubectl=kubectl))
        (folder / "bin/kubectl").chmod(0o755)

    def write(self, change: Callable[[dict], object] = lambda everything: None) -> None:
        def with_workloads(everything: dict) -> None:
            everything["vars"].update(PATIENT)
            add_to(everything, self.workloads)
            services = everything["children"]["atlasdb_services"]
            for workload, own in self.own.items():
                del services["children"][workload.name]
                for host in workload.units:
                    services["hosts"][host].update(own)
            change(everything)

        super().write(with_workloads)

    def begin(self, playbook: str, *arguments: str, breakpoints: tuple[str, ...] = (), **settings: str) -> Run:
        login = self.cluster.environment(self.user)
        login["PATH"] = f"{self._folder / 'bin'}{os.pathsep}{login['PATH']}"
        with self.network():
            return super().begin(playbook, *arguments, breakpoints=breakpoints, **(login | settings))

    def succeed(self, playbook: str, *arguments: str) -> Run:
        run = self.play(playbook, *arguments)
        assert run.ok, run.tail
        return run

    def told(self) -> str:
        """All that the runs have printed, reported, or put on a command line of kubectl."""
        files = [self._calls, *self._folder.glob("run-*/output"), *self.reports.rglob("*")]
        return "\n".join(file.read_text(errors="replace") for file in files if file.is_file())

    def start(self) -> None:
        for workload in self.workloads:
            workload.start()
        for workload in self.workloads:
            workload.wait_healthy()
            if workload.shape.writer:
                self.writers[workload] = Writer(workload)
        self.await_more_timestamps(3)

    def pause_writers(self) -> None:
        while self.writers:
            self.writers.popitem()[1].close()

    def await_more_timestamps(self, count: int = 5) -> None:
        super().await_more_timestamps(count)
        for workload in self.workloads:
            await_timestamps(workload, workload.pod_names(), count)

    def look(self) -> dict[str, object]:
        """With the version of each object that a run could write, and which pods there are."""
        kinds = "configmaps,secrets,deployments,statefulsets,pods"
        objects = {
            (one["kind"], about["name"]): (about["uid"], about.get("finalizers"), one.get("spec"), one.get("data"))
            for namespace in {workload.namespace for workload in self.workloads}
            for one in self.cluster.get(kinds, "--namespace", namespace)["items"]
            for about in [one["metadata"]]
        }
        return {**super().look(), "cluster": objects}

    def assert_serves(self, workload: Workload, mode: str) -> None:
        """All of its pods take timestamps in this mode, and nothing of a run is left on them or on it."""
        if workload in self.writers:
            self.writers[workload].settle()
        workload.wait_healthy()
        assert await_timestamps(workload, workload.pod_names()) == {mode}
        assert self.store(workload)[0] == (INVALIDATED if mode == "timelock" else ACTIVE)
        found = [workload.get(unit) for unit in workload.units.values()]
        assert [one["spec"]["replicas"] for one in found] == [workload.shape.replicas, 1][: len(found)]
        revisions = workload.get("replicasets,controllerrevisions", f"--selector=app={workload.name}")["items"]
        for one in (*found, workload.get(workload.source), *workload.pods(), *revisions):
            assert OURS not in yaml.safe_dump({**one, "data": None} if one["kind"] == "ConfigMap" else one)
        assert_one_issuer_at_a_time(workload)

    def assert_on_timelock(self) -> None:
        for workload in self.workloads:
            self.assert_serves(workload, "timelock")
        super().assert_on_timelock()

    def assert_migrated(self) -> None:
        super().await_more_timestamps()
        self.assert_on_timelock()

    def assert_as_before(self) -> None:
        for workload in self.workloads:
            self.assert_serves(workload, "leader" if workload.settings.leader else "embedded")
            assert workload.configuration() == workload.files
        super().assert_as_before()


def assert_one_issuer_at_a_time(workload: Workload) -> None:
    """No two embedded pods without a common leader have ever served at once, whatever timestamps they took.

    The leader block of a single replica names only itself.
    """
    if workload.shape.pods == 1:
        embedded = [one for one in workload.requests().values() if one and one.origin.mode != "timelock"]
        for earlier, later in itertools.pairwise(sorted(embedded, key=lambda one: min(one.end))):
            assert max(earlier.end) < min(later.end), f"{earlier.origin} and {later.origin} have served at once"


def await_timestamps(workload: Workload, pods: list[str], count: int = 3) -> set[str]:
    """Until a process in each of these pods has taken so many more; the modes of all that have taken any since."""
    before = {index: len(requests) for index, requests in workload.requests().items()}

    def modes() -> set[str]:
        more = [(one.origin, len(one) - before.get(index, 0)) for index, one in workload.requests().items()]
        done = {origin.node for origin, number in more if number >= count}
        return {origin.mode for origin, number in more if number} if done >= set(pods) else set()

    return until(modes, workload.described)


@contextlib.contextmanager
def workloads(
    cluster: Cluster, lab: Lab, folder: Path, *shapes: Shape, start: bool = True,
    workload_class: type[Workload] = Workload,
) -> Iterator[Workloads]:  # fmt: skip
    """New services of these shapes under load, in namespaces that are removed after the block."""
    common = new_name()
    namespaces = [new_name() if shape.needs_own_namespace else common for shape in shapes]
    with contextlib.ExitStack() as stack:
        for namespace in set(namespaces):
            cluster.make_namespace(namespace)
            stack.callback(cluster.remove_namespace, namespace)
        placed = zip(namespaces, shapes, strict=True)
        services = [workload_class(cluster, lab, at, new_name(), shape) for at, shape in placed]
        made = Workloads(cluster, lab, folder, services)
        stack.callback(made.pause_writers)
        made.load(2)
        if start:
            made.start()
        yield made
    # Their calls of TimeLock would count as those of the next test's run.
    until(lambda: not any(one.processes() for one in made.workloads), lambda: "the pods have ended.")
