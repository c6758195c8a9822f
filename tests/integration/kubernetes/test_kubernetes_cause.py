# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The cause of a pod that does not serve. This cluster limits no memory, so OOMKilled is left to a unit."""

from __future__ import annotations

import pytest

from lab.dropwizard import read_logs
from lab.kubernetes.pod import CONF, PORT
from lab.kubernetes.shape import Shape
from support.fleets.workloads import cluster, lab, workloads

__all__ = ["cluster", "lab"]

pytestmark = pytest.mark.long("kubernetes")


def test_how_the_container_has_ended_is_the_cause_and_no_request_before_it(cluster, lab, tmp_path):
    with workloads(cluster, lab, tmp_path, Shape(replicas=1), start=False) as services:
        (workload,) = services.workloads
        spec = workload.pod()
        (container,) = spec["containers"]
        script = f'if grep -q serversList {CONF}/*; then printf %s "$0"; exit 137; fi; exec "$@"'
        container["command"] = ["/bin/sh", "-c", script, read_logs("4.0.16-text")["killed"], *container["command"]]
        workload.pod = lambda: spec
        services.start()
        services.set(timelock_reverse_on_failure=False)

        run = services.play("migrate.yml")

        screen = run.output.rpartition("PLAY RECAP")[2].splitlines()
        (cause,) = [line.strip() for line in screen if "status 137" in line]
        assert cause.startswith(f"Cause (node-unhealthy): {workload.name}: its last process ended"), run.tail
        assert cause.endswith("no cause in the log") and "/healthcheck" not in run.output
        assert services.report()[0]["services"][workload.name]["end"]["failure"]["cause_kind"] == "ended"


def test_a_pod_that_passes_its_probe_and_waits_for_timelock_is_not_said_to_serve(cluster, lab, tmp_path):
    with workloads(cluster, lab, tmp_path, Shape(replicas=1), start=False) as services:
        (workload,) = services.workloads
        spec = workload.pod()
        (container,) = spec["containers"]
        script = f'sed "s/Async: false/Async: true/" {CONF}/install.yml >"$0"; exec "$@" --config "$0"'
        copy = str(lab.layout.shared(workload.name) / "install.yml")
        container["command"] = ["/bin/sh", "-c", script, copy, *container["command"], "--distrust-timelock"]
        container["readinessProbe"] = {"tcpSocket": {"port": PORT}, "periodSeconds": 1}
        workload.pod = lambda: spec
        services.start()
        services.set(timelock_reverse_on_failure=False, atlasdb_start_timeout=30)

        run = services.play("migrate.yml")

        end = services.report()[0]["services"][workload.name]["end"]
        assert (end["outcome"], end["serving"]) == ("failed", []), run.tail
        assert "AtlasDbDependencyException" in end["failure"]["cause"] and "initializeAsync" in end["failure"]["found"]
