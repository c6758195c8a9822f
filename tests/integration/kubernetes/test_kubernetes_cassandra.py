# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A workload on Cassandra, whose nodes are pods that the controller reaches only through the cluster's API."""

from __future__ import annotations

import contextlib
import shlex
from pathlib import Path

import pytest

from lab.kubernetes.shape import RECREATE, Shape
from support.databases import fence_logins
from support.databases.thrift_session import ThriftSession
from support.fleets.cluster_only import CassandraInPods, WaitingPod, inside
from support.fleets.fleet import CASSANDRA
from support.fleets.workloads import cluster, workloads
from support.machine import cassandra_here

__all__ = ["cluster", "inside"]

pytestmark = pytest.mark.long("kubernetes")


@pytest.fixture(scope="module")
def cassandra(inside):
    """Two nodes behind one ClusterIP, so that one is known only by the address that it announces."""
    cassandra_here.require()
    lab, settings = inside.lab, {}
    pods = [WaitingPod(inside.cluster, inside.namespace, f"cassandra-{number}", "cassandra") for number in (0, 1)]
    made = CassandraInPods(Path(lab.settings.temporary, CASSANDRA), settings, [pod.wait() for pod in pods])
    lab.cassandra[CASSANDRA], lab.settings.cassandra[CASSANDRA] = made, settings
    lab.layout.write_settings(lab.settings)
    made.start()
    ports = [{"name": "cql", "port": made.port}, {"name": "thrift", "port": made.thrift_port}]
    inside.add_service("cassandra", selector={"app": "cassandra"}, ports=ports)
    return made


@pytest.fixture
def services(inside, cassandra, tmp_path, monkeypatch):
    name, (first, second) = f"cassandra.{inside.namespace}", cassandra.addresses
    hosts = ((name, first), (inside.timelock, inside.servers.address))
    shape = Shape(replicas=1, strategy=RECREATE, store=CASSANDRA, hosts=hosts)
    with workloads(inside.cluster, inside.lab, tmp_path, shape, start=False) as made:
        (workload,) = made.workloads
        for key, text in workload.files.items():
            workload.files[key] = text.replace(f"      - {second}:9160\n", "").replace(f"{first}:", f"{name}:")
        monkeypatch.setitem(inside.lab.services, workload.name, workload)
        made.network = inside.controller.inside
        made.start()
        yield made
        # Its pods would be strangers to the next test.
        workload.kubectl("delete", workload.unit, "--cascade=foreground")


def _write(services, inside, hosts: dict, **variables: object) -> None:
    def change(everything: dict) -> None:
        everything["vars"].update(variables, timelock_via_kubernetes=[inside.namespace])
        everything["children"]["cassandra_nodes"] = {"hosts": hosts}

    services.write(change)


def _host_of(pod: WaitingPod, python: Path, folder: Path) -> dict:
    """The variables of a host whose modules run in the pod's network."""
    there = folder / f"python-{pod.name}"
    there.write_text(f'#!/bin/sh\nexec nsenter --net={pod.network} {shlex.quote(str(python))} "$@"\n')
    there.chmod(0o755)
    return {"ansible_host": pod.address, "ansible_python_interpreter": str(there)}


def test_without_a_proof_the_plan_names_both_and_with_a_fence_it_migrates(inside, services):
    (workload,) = services.workloads
    _write(services, inside, {})

    (reason,) = services.play("plan.yml").reasons

    assert all(word in reason for word in ("proof-missing", "cassandra_nodes", "atlasdb_kvs_new_login")), reason

    _write(services, inside, {}, **fence_logins.for_a_fence(inside.lab, workload))
    services.migrate()

    services.assert_migrated()
    assert not fence_logins.old_may_log_in(inside.lab, workload)


def test_the_hosts_of_cassandra_show_the_pods_and_a_stranger_and_all_are_needed(inside, cassandra, services, tmp_path):
    (workload,) = services.workloads
    hosts = {pod.name: _host_of(pod, inside.lab.layout.host_python, tmp_path) for pod in cassandra.pods}
    _write(services, inside, {"cassandra-1": hosts["cassandra-1"]})
    login = {"keyspace": workload.name, "user": workload.name, "password": workload.settings.password}

    with contextlib.closing(ThriftSession(address=cassandra.addresses[1], port=cassandra.thrift_port, **login)):
        reasons = " ".join(services.play("plan.yml").reasons)

    assert cassandra.addresses[0] in reasons and "kvs-session-open" in reasons, reasons

    _write(services, inside, hosts)
    services.migrate()

    services.assert_migrated()
