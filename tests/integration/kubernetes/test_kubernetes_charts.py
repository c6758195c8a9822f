# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Files from templates, files that several workloads share, and a deployment that brings a wrong file back."""

from __future__ import annotations

import itertools
import json
import re
import time
from dataclasses import replace

import pytest

from lab.kubernetes.cluster import OPERATOR, until
from lab.kubernetes.pod import INSTALL
from lab.kubernetes.shape import DEPLOYMENT, SUSPENDED, TEMPLATE, Shape
from support.fleets.cluster_only import grant_documented_role
from support.fleets.fleet import wait_for
from support.fleets.workloads import await_timestamps, cluster, lab, workloads

__all__ = ["cluster", "lab"]

pytestmark = pytest.mark.long("kubernetes")

RENDERED = Shape(replicas=1, origin=TEMPLATE, sub_path=True, password_placeholder=True)
SHARED = Shape(replicas=1, worker=DEPLOYMENT, job=SUSPENDED)


def _has_crashed(pod) -> bool:
    return any(container["restartCount"] for container in pod["status"].get("containerStatuses", []))


def _find_commands_that_stop_no_pod(said: list[str]) -> set[str]:
    return {line.strip() for purpose, line in itertools.pairwise(said) if ": Stop no pod." in purpose}


def _deploy(workload, data: dict[str, str]) -> str:
    """Put this `data` into its source and begin a rollout, as a chart with a checksum does. Return the new pod."""
    serving = workload.pod_names()
    workload.kubectl("patch", workload.source, "--patch-file=/dev/stdin", given=json.dumps({"data": data}))
    time.sleep(1)  # The API's times are whole seconds, and a pod of the file's own second may have read either one.
    workload.kubectl("rollout", "restart", workload.unit)

    def started() -> list[str]:
        new = [pod for pod in workload.pods() if pod["metadata"]["name"] not in serving]
        return [pod["metadata"]["name"] for pod in new if pod["status"]["phase"] == "Running"]

    return until(started, workload.described)[0]


def test_the_status_tells_a_wrong_file_from_the_pods_and_its_command_costs_no_outage(cluster, lab, tmp_path):
    # A pod is ready a moment before its first request. Without a preStop, the rollout ends the old one in that moment.
    shapes = [replace(shape, pre_stop_seconds=3) for shape in (RENDERED, SHARED)]
    with workloads(cluster, lab, tmp_path, *shapes) as services:
        rendered, shared = services.workloads
        services.own[rendered]["atlasdb_kvs_overrides"] = {"password": rendered.settings.password}
        services.set(timelock_waves=[2], timelock_steady_seconds=0)
        embedded = {workload: workload.get(workload.source)["data"] for workload in services.workloads}

        run = services.migrate()

        assert f"container render generates the configuration file from {INSTALL} of {rendered.source}" in run.output
        assert len(list(services.reports.glob("*.patch"))) == 2
        migrated = {workload: workload.get(workload.source)["data"] for workload in services.workloads}
        serving = {workload: workload.pod_names() for workload in services.workloads}
        processes = shared.processes()
        wrong = {workload: _deploy(workload, data) for workload, data in embedded.items()}

        status = services.play("status.yml")

        said = status.said()
        assert not status.ok and "node-on-old-service" not in status.output, status.tail
        for workload, pod in wrong.items():
            lines = " ".join(line for line in said if line.startswith(f"{workload.name}: config-drifted: "))
            assert "embedded file again" in lines and f"get no timestamps: pod/{pod}." in lines, status.tail
            assert all(f"TimeLock (started before the file changed): pod/{one}." in lines for one in serving[workload])
        commands = _find_commands_that_stop_no_pod(said)

        typed = [services.type(command) for command in commands]

        assert [run.ok for run in typed] == [True, True], [run.tail for run in typed]
        services.assert_migrated()
        for workload in services.workloads:
            assert workload.get(workload.source)["data"] == migrated[workload]
            _assert_never_down(workload, serving[workload])
        assert set(processes) & set(shared.processes()), "the worker, which had no rollout, was stopped"

        services.succeed("reverse.yml", "--limit", ",".join(shared.units))

        # The rollback has left Recreate, with which the worker would lose its only other voter. A chart takes it away.
        shared.kubectl("patch", shared.unit, '--patch={"spec": {"strategy": {"type": "RollingUpdate"}}}')
        pod = _deploy(shared, migrated[shared])
        right = [name for name in shared.pod_names() if "worker" in name]

        status = services.play("status.yml", "--limit", ",".join(shared.units))

        (line,) = {line for line in status.said() if line.startswith(f"{shared.name}: config-mixed-active: ")}
        assert f"with the file for TimeLock, which get no timestamps: pod/{pod}." in line, status.tail
        assert await_timestamps(shared, right) == {"leader"}

        cluster.run("sh", "-c", line.partition("type: ")[2])

        shared.kubectl("rollout", "status", shared.unit)
        services.assert_serves(shared, "leader")
        assert shared.configuration() == shared.files
        services.assert_clean()


def _start_with_the_address_in_variables(services, workload) -> None:
    spec = workload.pod()
    for key in ("host", "port", "dbName", "dbLogin"):
        line = re.search(rf"^ {{6}}{key}: (.*)", workload.files[INSTALL].partition("connection:")[2], re.MULTILINE)
        workload.files[INSTALL] = workload.files[INSTALL].replace(line[0], f"      {key}: ${{DB_{key.upper()}}}")
        spec["containers"][0]["env"].append({"name": f"DB_{key.upper()}", "value": line[1]})
    workload.pod = lambda: spec
    services.start()


def test_an_unread_secret_is_named_and_a_pod_of_an_undone_deployment_is_not_misjudged(cluster, lab, tmp_path):
    shape = Shape(replicas=1, password_variable=True, pre_stop_seconds=3)
    with workloads(cluster, lab, tmp_path, shape, start=False) as services:
        (workload,), services.user = services.workloads, OPERATOR
        grant_documented_role(workload, "## Kubernetes", workload.namespace)
        _start_with_the_address_in_variables(services, workload)

        (reason,) = services.refused().reasons

        assert f"secret/{workload.name}-db" in reason and "Recreate" in reason

        workload.kubectl("create", "role", "db", "--verb=get", "--resource=secrets")
        workload.kubectl("create", "rolebinding", "db", "--role=db", f"--user={OPERATOR}")
        services.migrate()

        # As `helm upgrade`, and `helm rollback` a moment later. The new pod may get either file.
        serving = workload.pod_names()
        workload.kubectl("rollout", "restart", workload.unit)
        (pod,) = until(lambda: set(workload.pod_names()) - set(serving), workload.described)
        time.sleep(1)
        workload.kubectl("patch", workload.source, f"--patch={json.dumps({'data': workload.files})}")

        status = services.play("status.yml")

        (listed,) = {one for line in status.said() for one in line.split(". ") if f"pod/{pod}" in one}
        has_served = any(one and one.origin.node == pod for one in workload.requests().values())
        assert not has_served or "no timestamps" not in listed, status.tail
        (command,) = _find_commands_that_stop_no_pod(status.said())
        until(lambda: not has_served or workload.pod_names() == [pod], workload.described)

        typed = services.type(command)

        assert typed.ok and (not has_served or workload.pod_names() == [pod]), typed.tail
        services.assert_migrated()


def _assert_never_down(workload, earlier: list[str]) -> None:
    """A pod that came after the `earlier` ones has served before the last of those stopped."""
    on_timelock = [one for one in workload.requests().values() if one and one.origin.mode == "timelock"]
    last = max(max(one.end) for one in on_timelock if one.origin.node in earlier)
    assert min(min(one.end) for one in on_timelock if one.origin.node not in earlier) < last


def test_a_killed_run_is_aborted_although_a_pod_has_made_its_file_of_the_hold(cluster, lab, tmp_path):
    with workloads(cluster, lab, tmp_path, replace(SHARED, origin=TEMPLATE)) as services:
        (workload,) = services.workloads
        run = services.begin("migrate.yml", LAB_HOLD_WRITES="1")

        def has_held() -> bool:
            for written in list(run.folder.glob("*.written")):
                is_of_file = f"patch {workload.source}" in written.read_text()
                if is_of_file and "timelock-held" in workload.configuration()[INSTALL]:
                    return True
                written.unlink()
            return False

        try:
            wait_for(has_held, "the write of the hold", 600)
        finally:
            run.kill_with_all()
        workload.kubectl("delete", "pods", "--selector=part=worker", "--wait=false")
        until(lambda: any(map(_has_crashed, workload.pods())), workload.described)

        services.succeed("abort.yml")

        services.assert_as_before()
