# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster's own rules and its other writers: rollouts, the order of pods, slow ends, and what undoes a hold."""

from __future__ import annotations

import json

import pytest

from lab.kubernetes.cluster import until
from lab.kubernetes.shape import RECREATE, SECRET, STATEFUL_SET, Restarts, Shape, WritesBack
from support.fleets.fleet import seconds_by
from support.fleets.workloads import await_timestamps, cluster, lab, workloads

__all__ = ["cluster", "lab"]

pytestmark = pytest.mark.long("kubernetes")

ASKS_BEFORE_IT_DELETES = {
    "apiVersion": "kubectl.config.k8s.io/v1beta1", "kind": "Preference",
    "defaults": [{"command": "delete", "options": [{"name": "interactive", "default": "true"}]}],
}  # fmt: skip


def _strategy(workload) -> dict:
    return workload.get(workload.unit)["spec"]["strategy"]


def test_no_rollout_that_a_run_sets_off_has_two_embedded_pods_however_late_it_comes(cluster, lab, tmp_path):
    # The preStop makes an overlap last.
    shapes = [Shape(replicas=1, pre_stop_seconds=3, writer=one) for one in (Restarts(), Restarts(annotated=False))]
    with workloads(cluster, lab, tmp_path, *shapes) as services:
        soon, late = services.workloads
        rolling = _strategy(late)
        services.set(timelock_waves=[2])

        run = services.succeed("rehearse.yml", "--limit", soon.name)

        assert RECREATE in run.output, run.tail
        services.assert_as_before()
        assert services.writers[soon].writes and _strategy(soon) == {"type": RECREATE}

        # Its rollout comes when the run has ended. One that met the last reading would rightly fail the run.
        with services.writers[late].gate:
            services.migrate()

        services.assert_migrated()
        assert _strategy(late) == rolling

        with services.writers[late].gate:
            services.succeed("reverse.yml")

        services.assert_as_before()
        assert services.writers[late].writes and _strategy(late) == {"type": RECREATE}


def test_ordered_pods_that_need_a_quorum_come_back_from_a_rehearsal_and_from_a_failed_start(cluster, lab, tmp_path):
    with workloads(cluster, lab, tmp_path, Shape(STATEFUL_SET, 3)) as services:
        (workload,) = services.workloads
        spec = workload.get(workload.unit)["spec"]

        services.succeed("rehearse.yml")

        services.assert_as_before()

        with services.paused("end-stop") as run:
            workload.trust_store.unlink()

        assert not run.ok and run.verdict[0].startswith(f"{workload.name}: failed, and is up"), run.tail
        services.assert_as_before()
        assert workload.get(workload.unit)["spec"] == spec


def test_a_migration_waits_for_pods_in_order_an_init_container_and_a_grace_period_whatever_kuberc_says(
    cluster, lab, tmp_path
):
    shapes = (
        Shape(STATEFUL_SET, 3, start_seconds=15),
        Shape(replicas=1, init_failures=2),
        Shape(replicas=1, grace_seconds=45, pre_stop_seconds=35),
    )
    with workloads(cluster, lab, tmp_path, *shapes) as services:
        ordered, _with_an_init_container, slow_to_end = services.workloads
        services.own |= {ordered: {"atlasdb_start_timeout": 40}, slow_to_end: {"atlasdb_stop_timeout": 15}}
        services.set(timelock_waves=[3])
        (tmp_path / "kuberc").write_text(json.dumps(ASKS_BEFORE_IT_DELETES))

        plan = services.succeed("plan.yml", "--limit", slow_to_end.name)

        assert "Its pods may take 35 s to end" in " ".join(plan.said()), plan.tail

        run = services.play("migrate.yml", KUBERC=str(tmp_path / "kuberc"))

        assert run.ok, run.tail
        services.assert_migrated()
        assert "one by one" in run.output and "one by one" in services.report()[1]


def test_a_first_pod_that_cannot_start_costs_that_pod_and_resume_restarts_no_other(cluster, lab, tmp_path):
    shape = Shape(STATEFUL_SET, 3, init_failures=0)
    with workloads(cluster, lab, tmp_path, shape, shape) as services:
        resumed, aborted = services.workloads
        faults = [workload.trust_store.with_name(f"{workload.name}-0") for workload in services.workloads]
        for workload, fault in zip(services.workloads, faults, strict=True):
            services.own[workload] = {"atlasdb_start_timeout": seconds_by(fault, 600, 60)}
            fault.touch()
        services.set(timelock_waves=[2])

        run = services.play("migrate.yml")

        assert not run.ok and "Its store is migrated, and one pod is missing. Outage" in run.output, run.tail
        for workload in services.workloads:
            assert await_timestamps(workload, [f"{workload.name}-1", f"{workload.name}-2"]) == {"timelock"}
        serving = resumed.processes()
        for fault in faults:
            fault.unlink()

        for workload, playbook in ((resumed, "resume.yml"), (aborted, "abort.yml")):
            (command,) = (one for one in run.commands if playbook in one and workload.name in one)
            typed = services.type(command)
            assert typed.ok, typed.tail

        services.assert_serves(resumed, "timelock")
        services.assert_serves(aborted, "leader")
        services.assert_clean()
        assert all(process in resumed.processes() for process in serving)


def test_a_writer_that_undoes_the_hold_is_named_and_its_second_write_is_refused_before_a_pod_stops(
    cluster, lab, tmp_path
):
    writers = (WritesBack(3, manager="stubborn"), WritesBack(3, manager="only-once", times=1))
    shapes = [Shape(replicas=1, source=SECRET, writer=one) for one in writers]
    with workloads(cluster, lab, tmp_path, *shapes) as services:
        refused, migrated = services.workloads
        services.set(timelock_waves=[2], timelock_max_failed_services=1)
        processes = refused.processes()

        run = services.play("migrate.yml")

        verdict = " ".join(line for line in run.verdict if line.startswith(f"{refused.name}: "))
        assert set(run.codes) == {"hold-impossible"} and "stubborn" in verdict and "is up" in verdict, run.tail
        services.assert_serves(refused, "embedded")
        assert refused.processes() == processes and refused.configuration() == refused.files
        assert "outage" not in verdict, run.tail
        assert "only-once" in run.output, run.tail
        services.assert_serves(migrated, "timelock")
        services.assert_clean()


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
