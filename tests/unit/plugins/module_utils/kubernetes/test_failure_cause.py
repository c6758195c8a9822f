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
NO_MEMORY = "OOMKilled: its last process was killed by the kernel for lack of memory"


@pytest.mark.parametrize(
    ("ended", "log", "kind", "cause"),
    [
        (FOR_MEMORY, "killed", "out-of-memory", f"{NO_MEMORY}; no cause in the log"),
        (FOR_MEMORY, "no answer", "out-of-memory", NO_MEMORY),
        (
            {"exitCode": 137, "reason": "Error"}, "killed after a request has failed", "ended",
            "its last process ended with status 137, as after SIGKILL; no cause in the log",
        ),
        (BY_ITSELF, "unknown key", "configuration", "config.yml: Unrecognized field at: atlasdb.timelok"),
        (BY_ITSELF, "unknown host", "logged-error", "java.net.UnknownHostException: timelock-9"),
    ],
)  # fmt: skip
def test_a_start_and_a_later_reading_name_the_same_cause_first(monkeypatch, ended, log, kind, cause):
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
    assert (started["cause_kind"], started["cause"]) == (read["kind"], read["line"]) == (kind, cause)
    assert started["found"].startswith(f"{cause}. ") and ("more memory" in started["do"]) == (ended is FOR_MEMORY)
