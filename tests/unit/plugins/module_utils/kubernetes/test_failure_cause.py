# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The kind and the cause of a workload that does not serve, from real logs and from how its container has ended."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.tests.lab.dropwizard import read_logs
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.kubernetes.cluster import NEW, Cluster, Run

LOGS = read_logs("2.1.2-text")
FOR_MEMORY, BY_ITSELF = {"exitCode": 137, "reason": "OOMKilled"}, {"exitCode": 1, "reason": "Error"}


@pytest.mark.parametrize(
    ("ended", "log", "kind"),
    [
        (FOR_MEMORY, "killed", "out-of-memory"),
        (FOR_MEMORY, "no answer", "out-of-memory"),
        ({"exitCode": 137, "reason": "Error"}, "killed after a request has failed", "ended"),
        (BY_ITSELF, "unknown key", "configuration"),
    ],
)  # fmt: skip
def test_a_start_and_a_later_reading_name_the_same_cause_first(monkeypatch, ended, log, kind, snapshot):
    cluster, run = Cluster().stand_in(monkeypatch), Run(1)
    run.stage(), run.stop()

    def crash(pod):
        if pod.get("read") != NEW:
            Cluster._run_pod(cluster, pod)
            return
        status = {"name": "orders", "state": {"waiting": {}}, "lastState": {"terminated": ended}}
        pod["status"] = {"phase": "Running", "containerStatuses": [{**status, "restartCount": 2, "ready": False}]}

    monkeypatch.setattr(cluster, "_run_pod", crash)
    monkeypatch.setattr(cluster, "read_log", lambda *_arguments: LOGS[log])
    started, read = run.start(), run.info()["cause"]
    assert started["code"] == "node-unhealthy", started
    assert started["cause_kind"] == read["kind"] == kind and started["cause"] == read["line"]
    assert started["found"].startswith(f"{started['cause']}. ")
    assert [started["cause"], started["do"]] == snapshot


def test_a_cause_shows_the_paths_in_the_container_and_no_other_variable(monkeypatch):
    cluster = Cluster().stand_in(monkeypatch)
    container = cluster.workload["spec"]["template"]["spec"]["containers"][0]
    container["volumeMounts"].append({"name": "keys", "mountPath": "/not-here/keys"})
    shown = {"CONFIG": "/etc/o/install.yml", "FILE": "install.yml", "STORE": "/not-here/keys/a.jks"}
    values = {**shown, "ID": "/x9Z/qq+Abc", "PASSWORD": "runtime"}
    container["env"] = [{"name": name, "value": value} for name, value in values.items()]
    cluster.broken = {f"pod/orders-{number}" for number in range(9)}
    monkeypatch.setattr(cluster, "read_log", lambda *_arguments: " ".join(values.values()))
    assert f"[{' '.join(shown.values())} ******** ********]" in Run(1).info()["cause"]["evidence"]


def test_a_ready_pod_whose_client_waits_does_not_serve_until_it_is_initialized(monkeypatch):
    cluster, run = Cluster().stand_in(monkeypatch), Run(1)
    run.stage(), run.stop()
    logger = "INFO  [2027-01-01 00:00:00,000] com.palantir.async.initializer.AsyncInitializer:"
    log = [f"{logger} Failed to initialize TimeLockMigrator on the attempt 1", "! java.net.ConnectException: refused"]
    monkeypatch.setattr(cluster, "read_log", lambda *_arguments: "\n".join(log))
    started, read = run.start(), run.info()
    assert (started["code"], started["serves_in_part"]) == ("node-unhealthy", False)
    assert started["cause"] == read["cause"]["line"] == "java.net.ConnectException: refused"
    assert read["workload"]["ready"] == 0 and "initializeAsync" in read["health"]["detail"]
    log.append(f"{logger} Initialized TimeLockMigrator on the attempt 2 in 10401 milliseconds")
    assert run.start()["proof"] and run.info()["health"]["ok"]


@pytest.mark.parametrize(
    ("probe", "is_probed"), [({"httpGet": {}}, True), ({"exec": {}}, True), ({"tcpSocket": {}}, False), (None, False)]
)
def test_only_a_probe_that_asks_the_service_shows_that_it_serves(monkeypatch, probe, is_probed):
    cluster = Cluster().stand_in(monkeypatch)
    container = cluster.workload["spec"]["template"]["spec"]["containers"][0]
    del container["readinessProbe"]
    container.update({"readinessProbe": probe} if probe else {})
    assert Run(1).info()["workload"]["is_probed"] == is_probed
