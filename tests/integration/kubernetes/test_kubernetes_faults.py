# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What works against a run on Kubernetes: deployments in the outage, pods that nobody sees, and its own death."""

from __future__ import annotations

import collections
import json
import os
import random

import pytest

from lab.kubernetes.cluster import as_list, cluster_for_a_while, until
from lab.kubernetes.lab import beside
from lab.kubernetes.shape import CONFIG_MAP, DEPLOYMENT, PARALLEL, STATEFUL_SET, Shape
from support.databases.fence_logins import for_a_fence, old_may_log_in
from support.faults.kills import usual_effects
from support.faults.samples import some
from support.fleets.fleet import ACTIVE, REVERSE_STEPS, STEPS, wait_for
from support.fleets.workloads import await_timestamps, cluster, lab, require_cluster, workloads

__all__ = ["cluster", "lab"]

pytestmark = pytest.mark.long("kubernetes")

SEED = int(os.environ["FIRST_SEED"])
KINDS = [DEPLOYMENT, STATEFUL_SET]
ONE_WRITE_IN = 1 if os.environ.get("ALL_CASES") else 12
"""Runs are killed at one change of the store or of TimeLock, at the first write to the cluster, and at some others.

The units kill a workload's modules at every write.
"""


@pytest.fixture
def lab_alone(tmp_path_factory):
    """A cluster and a lab that no other test has."""
    require_cluster()
    with cluster_for_a_while(tmp_path_factory.mktemp("alone") / "cluster") as own:
        made = beside(own, tmp_path_factory.mktemp("lab"))
        yield own, made
        made.down()


def _delete_by_force(workload, *pods: str) -> None:
    workload.kubectl("delete", "pod", "--force", "--grace-period=0", "--wait=false", *pods)


def _sessions(lab, workload) -> int:
    with lab.postgres.connect() as session:
        return session.execute("SELECT FROM pg_stat_activity WHERE usename = %s", [workload.name]).rowcount


@pytest.mark.parametrize(
    "shape", some([Shape(), Shape(STATEFUL_SET, pod_policy=PARALLEL)]), ids=lambda shape: shape.kind
)
def test_what_undoes_the_hold_is_seen_before_the_invalidation_and_an_apply_does_not_undo_it(
    cluster, lab, tmp_path, shape
):
    with workloads(cluster, lab, tmp_path, shape) as services:
        (workload,) = services.workloads

        with services.paused("end-fast_forward") as run:
            cluster.run("kubectl", "replace", "--filename=-", given=json.dumps(as_list(*workload.manifests())))
            workload.wait_healthy()
            assert await_timestamps(workload, workload.pod_names()) == {"leader"}

        assert not run.ok and services.store(workload)[0] == ACTIVE, run.tail
        services.assert_as_before()

        with services.paused("end-stop") as run:
            ever = len(workload.requests())
            workload.start()
            until(lambda: len(workload.pods()) == 2, workload.described)
            assert [pod["spec"].get("nodeName") for pod in workload.pods()] == [None, None]
            assert len(workload.requests()) == ever

        assert run.ok, run.tail
        services.assert_migrated()


def test_a_forgotten_pod_with_a_copy_of_the_configuration_is_found_by_its_sessions(cluster, lab, tmp_path):
    with workloads(cluster, lab, tmp_path, Shape()) as services:
        (workload,) = services.workloads
        pod = workload.pod()
        pod["volumes"][0]["configMap"]["name"] = "copy"
        services.set(timelock_session_wait=5)

        with services.paused("end-prepare") as run:
            copy = workload.object("v1", CONFIG_MAP, "copy", data=workload.files)
            cluster.apply(copy, workload.object("v1", "Pod", "forgotten", spec=pod))
            await_timestamps(workload, ["forgotten"])

        address = workload.get("pod/forgotten")["status"]["podIP"]
        assert "kvs-session-open" in run.codes and address in " ".join(run.verdict), run.tail
        services.assert_as_before()


def test_pods_of_a_lost_kubelet_and_those_deleted_by_force_count_as_stopped_only_behind_a_fence(lab_alone, tmp_path):
    cluster, lab = lab_alone
    with workloads(cluster, lab, tmp_path, Shape(STATEFUL_SET, pod_policy=PARALLEL)) as services:
        (workload,) = services.workloads
        pods = workload.pod_names()
        services.set(atlasdb_stop_timeout=15, timelock_session_wait=5)

        for by_force in some((False, True)):
            run = services.begin("migrate.yml", breakpoints=("begin-stop", "begin-put_back"))
            run.wait_at("begin-stop")
            with cluster.lost_kubelet():
                if by_force:
                    _delete_by_force(workload, *pods)
                run.go_on("begin-stop")
                run.wait_at("begin-put_back")
                assert await_timestamps(workload, pods) == {"leader"}
            run.go_on("begin-put_back")
            run.wait()

            assert "proof-missing" in run.codes, run.tail
            services.assert_as_before()

        services.own[workload] = for_a_fence(lab, workload)
        services.set(atlasdb_stop_timeout=15)
        run = services.begin("migrate.yml", breakpoints=("begin-stop", "begin-restart_first"))
        run.wait_at("begin-stop")
        with cluster.lost_kubelet():
            _delete_by_force(workload, pods[0])
            run.go_on("begin-stop")
            run.wait_at("begin-restart_first")
            assert not old_may_log_in(lab, workload) and _sessions(lab, workload) == 0
            # The checker cannot know that what they take from their block from now on is written nowhere.
            workload.load(0, 1)
        until(lambda: not workload.processes(), workload.described)
        services.load(2)
        run.go_on("begin-restart_first")

        assert run.wait().ok, run.tail
        services.assert_migrated()


def _kill_at_a_new_effect(services, playbook: str, moments: list[str], seen: set, is_repeat: bool = False) -> bool:
    """Run the playbook until it has a chosen effect at which no run was killed yet; whether there was one.

    A write to the cluster is known by its task, its words without names, and how many like it the task has had.
    """
    waiting = tuple(moment for moment in moments if moment not in seen)
    run, counts = services.begin(playbook, breakpoints=waiting, LAB_HOLD_WRITES="1"), collections.Counter()

    def effect():
        for file in run.folder.glob("*.written"):
            task = next(event for event in reversed(run.events) if event["event"] == "task")
            words = tuple(word.partition("/")[0] for word in file.read_text().split() if not word.startswith("-"))
            counts[write := (task["step"], task["name"], *words[:2])] += 1
            nth = (*write, counts[write])
            is_chosen = seen <= set(moments) or random.Random(f"{SEED} {nth}").randrange(ONE_WRITE_IN) == 0
            if task["step"] and nth not in seen and is_chosen:
                return nth
            file.unlink()
        return next(filter(run.waits_at, waiting), None) or run.process.poll() is not None

    try:
        found = wait_for(effect, "an effect", 1200)
    finally:
        run.kill_with_all()
    if found is True:
        # The killed run's pods may have started just while this one was planning, which makes them strangers to it.
        if "second-timestamp-service" in run.below_recap and run.begun() == [] and not is_repeat:
            return _kill_at_a_new_effect(services, playbook, moments, seen, is_repeat=True)
        assert run.ok, f"after kills at {seen}:{run.tail}"
        return False
    seen.add(found)
    return True


@pytest.mark.parametrize("kind", some(KINDS))
def test_runs_that_are_killed_at_their_effects_end_as_one_that_is_not_and_leave_nothing(cluster, lab, tmp_path, kind):
    with workloads(cluster, lab, tmp_path, Shape(kind)) as services:
        (workload,) = services.workloads
        spec = workload.get(workload.unit)["spec"]
        for playbook, steps, assert_done in (
            ("migrate.yml", STEPS, services.assert_migrated),
            ("reverse.yml", REVERSE_STEPS, services.assert_as_before),
        ):
            on_the_store = [one for one in usual_effects(steps) if one.module.startswith(("timestamp_", "timelock_"))]
            moments, seen = [effect.moment("after") for effect in some(on_the_store)], set()

            while _kill_at_a_new_effect(services, playbook, moments, seen):
                services.assert_clean()

            assert seen > set(moments)
            assert_done()
            assert workload.get(workload.unit)["spec"] == spec
