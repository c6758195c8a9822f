# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster's own rules and its other writers: rollouts and deletions."""

from __future__ import annotations

import pytest

from lab.kubernetes.cluster import until
from lab.kubernetes.shape import RECREATE, Restarts, Shape
from support.fleets.fleet import wait_for
from support.fleets.workloads import cluster, lab, workloads

__all__ = ["cluster", "lab"]

pytestmark = pytest.mark.long("kubernetes")


def _strategy(workload) -> dict:
    return workload.get(workload.unit)["spec"]["strategy"]


def test_no_rollout_that_a_run_sets_off_has_two_embedded_pods_however_late_it_comes(cluster, lab, tmp_path):
    # The preStop makes an overlap last.
    shape = Shape(replicas=1, pre_stop_seconds=3, writer=Restarts(annotated=False))
    with workloads(cluster, lab, tmp_path, shape) as services:
        (late,) = services.workloads
        rolling = _strategy(late)

        # Its rollout comes when the run has ended. One that met the last reading would rightly fail the run.
        with services.writers[late].gate:
            services.migrate()

        services.assert_migrated()
        assert _strategy(late) == rolling

        with services.writers[late].gate:
            services.succeed("reverse.yml")

        services.assert_as_before()
        assert services.writers[late].writes and _strategy(late) == {"type": RECREATE}


def test_a_repair_lets_the_pods_go_of_a_workload_that_was_deleted_while_it_was_held(cluster, lab, tmp_path):
    with workloads(cluster, lab, tmp_path, Shape()) as services:
        (workload,) = services.workloads
        services.set(atlasdb_kubernetes_watch_seconds=600)
        run = services.begin("migrate.yml")
        try:
            until(lambda: workload.configuration() != workload.files, lambda: f"the hold{run.tail}")
        finally:
            run.kill_with_all()
        workload.kubectl("delete", workload.unit)
        until(lambda: not workload.processes(), workload.described)
        assert [bool(pod["metadata"].get("finalizers")) for pod in workload.pods()] == [True, True]

        run = services.play("repair.yml")

        assert not any(pod["metadata"].get("finalizers") for pod in workload.pods()), run.tail
        until(lambda: not workload.pods(), workload.described)


def test_a_lone_pod_that_is_deleted_just_before_the_hold_is_named_with_its_successor(cluster, lab, tmp_path):
    with workloads(cluster, lab, tmp_path, Shape(replicas=1, pre_stop_seconds=25)) as services:
        (workload,) = services.workloads
        (first,), run = workload.pod_names(), services.begin("migrate.yml", LAB_HOLD_WRITES="1")

        def has_ended() -> bool:
            for written in run.folder.glob("*.written"):
                if f"patch pod/{first}" in written.read_text() and len(workload.requests()) == 1:
                    workload.kubectl("delete", f"pod/{first}", "--wait=false")
                    until(lambda: len(workload.requests()) == 2, workload.described)
                written.unlink()
            return "PLAY RECAP" in run.output

        try:
            wait_for(has_ended, "the end of the run", 600)
            run.wait()
        finally:
            run.kill_with_all()

        warnings = services.report()[0]["services"][workload.name]["end"]["warnings"]
        assert any(first in one for one in warnings) and any(first in line for line in run.last_screen), run.tail
