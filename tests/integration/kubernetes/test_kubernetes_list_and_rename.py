# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A workload that is on TimeLock gets another list of servers, and another namespace."""

from __future__ import annotations

import pytest

from lab.kubernetes.machine import ADDRESS
from lab.kubernetes.pod import CONF
from lab.kubernetes.shape import Shape
from support.fleets.workloads import cluster, lab, workloads

__all__ = ["cluster", "lab"]

pytestmark = pytest.mark.long("kubernetes")

FATAL = "fatal"
"""The service does not start while its configuration has this word."""


def _start_choosy(services) -> None:
    (workload,) = services.workloads
    spec = workload.pod()
    (container,) = spec["containers"]
    container["command"] = ["/bin/sh", "-c", f'! grep -q {FATAL} {CONF}/* && exec "$@"', "sh", *container["command"]]
    workload.pod = lambda: spec
    services.start()


def test_a_workload_gets_a_list_and_a_namespace_and_its_former_ones_if_it_does_not_start(cluster, lab, tmp_path):
    with workloads(cluster, lab, tmp_path, Shape(replicas=1, runtime_file=True), start=False) as services:
        (workload,), right = services.workloads, list(lab.settings.timelock_urls)
        _start_choosy(services)
        silent = f"https://{ADDRESS}:9"
        services.set(timelock_server_urls=[*right, silent])
        services.migrate()
        migrated = workload.configuration()

        services.set(timelock_server_urls=[*right, f"{silent}/{FATAL}"])
        run = services.play("server_list.yml")

        assert not run.ok and "node-unhealthy" in run.output, run.tail
        assert workload.configuration() == migrated
        services.assert_migrated()

        services.set(timelock_server_urls=right)
        run = services.succeed("server_list.yml")

        assert f"the new list costs {workload.name} an outage" in run.output
        assert silent in str(migrated) and silent not in str(workload.configuration())
        services.assert_migrated()

        run = services.play("rename_namespace.yml", "-e", f"timelock_rename_to={FATAL}-{workload.name}")

        assert not run.ok and run.verdict[0].startswith(f"{workload.name}: failed, and is up"), run.tail
        assert FATAL not in str(workload.configuration())
        services.assert_migrated()

        services.succeed("rename_namespace.yml", "-e", f"timelock_rename_to=new-{workload.name}")

        assert f"new-{workload.name}" in str(workload.configuration())
        services.assert_migrated()

        services.succeed("reverse.yml")

        services.assert_serves(workload, "embedded")
        services.assert_clean()
