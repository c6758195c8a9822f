# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The cause of a pod whose log ends with requests. This cluster limits no memory, so OOMKilled is left to a unit."""

from __future__ import annotations

import pytest

from lab.dropwizard import read_logs
from lab.kubernetes.pod import CONF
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
