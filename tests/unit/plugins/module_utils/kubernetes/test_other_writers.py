# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Whoever answers a write of a run, and whenever, no two embedded pods run, and the writer is named."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.kubernetes.cluster import (
    NEW,
    OLD,
    ROLLING,
    Cluster,
    Run,
    is_killed_at,
)
from hypothesis import example, given, strategies

WRITERS = {
    "restarts": lambda cluster: cluster.restart(),
    "writes the file back": lambda cluster: cluster.write_file(OLD, "syncer"),
    "applies": lambda cluster: cluster.deploy(OLD, replicas=1),
    "replaces": lambda cluster: cluster.deploy(OLD, replicas=1, replace=True),
}


def run_of(epoch):
    return Run(epoch, watch_seconds=5, stop_timeout=60, start_timeout=60)


def answer(cluster, writer, seconds):
    cluster.answers.append((seconds, lambda: WRITERS[writer](cluster)))


def rehearse(run):
    """The first refusal, if there is one."""
    steps = (run.stage, run.stop, lambda: run.stop(state="tried"))
    refusal = next((result for step in steps if (result := step()).get("failed")), None)
    return refusal, run.put_back()


@given(strategies.sampled_from(list(WRITERS)), strategies.integers(0, 90), strategies.sampled_from([0, 3, 35]))
@example("restarts", 1, 3)
@example("restarts", 80, 3)
@example("replaces", 10, 35)
def test_no_answer_to_a_rehearsal_makes_two_embedded_pods_and_one_serves_in_the_end(writer, late, slow_to_end):
    with pytest.MonkeyPatch.context() as monkeypatch:
        cluster = Cluster(replicas=1).stand_in(monkeypatch)
        cluster.end_seconds = slow_to_end
        answer(cluster, writer, late)
        _refusal, put_back = rehearse(run_of(1))
        cluster.sleep(200)
        assert cluster.most_embedded == 1 and not put_back.get("failed")
        assert run_of(2).info()["health"]["ok"] and cluster.files == OLD


def test_a_lone_pod_that_is_still_starting_keeps_its_place_until_it_has_ended(monkeypatch):
    cluster, run = Cluster(replicas=1).stand_in(monkeypatch), run_of(1)
    (pod,) = cluster.pods
    # Its kubelet has the old file, and may start the container at any moment.
    pod["status"] = {"phase": "Pending"}
    cluster.lost.add(f"pod/{pod['metadata']['name']}")
    run.stage()
    deleted = []
    cluster.later(20, lambda: deleted.append("deletionTimestamp" in pod["metadata"]) or cluster.lost.clear())
    assert not run.stop().get("failed") and deleted == [False]


def test_the_strategy_is_given_back_on_timelock_and_stays_recreate_after_a_rollback(monkeypatch):
    cluster = Cluster(replicas=1).stand_in(monkeypatch)
    assert run_of(1).info()["workload"]["can_surge"]
    assert not any(result.get("warnings") for result in run_of(1).migrate())
    assert cluster.workload["spec"] == cluster.deployed and len(cluster.pods) == 1
    answer(cluster, "restarts", 30)
    assert "Recreate" in run_of(2).roll_back()[-1]["warnings"][0]
    cluster.sleep(100)
    assert cluster.most_embedded == 1 and cluster.workload["spec"]["strategy"] == {"type": "Recreate"}


@pytest.mark.parametrize("write", range(1, 19))
def test_a_lone_pod_has_its_strategy_in_the_end_wherever_a_run_was_killed(monkeypatch, write):
    cluster = Cluster(replicas=1).stand_in(monkeypatch)
    assert is_killed_at(cluster, write, run_of(1).migrate)
    assert not any(result.get("failed") or result.get("warnings") for result in run_of(2).migrate())
    assert [pod["read"] for pod in cluster.pods] == [NEW] and cluster.workload["spec"]["strategy"] == ROLLING


@pytest.mark.parametrize("each_write_takes", [0, 40])
@pytest.mark.parametrize("late", [0, 1, 3])
def test_who_answers_each_hold_is_named_before_any_pod_has_stopped(monkeypatch, late, each_write_takes):
    cluster = Cluster().stand_in(monkeypatch)
    cluster.before_write = lambda: cluster.sleep(each_write_takes)
    answer(cluster, "writes the file back", late)
    before = run_of(1).info()["process"]["pids"]
    refusal, put_back = rehearse(run_of(1))
    assert refusal["code"] == "hold-impossible" and "syncer" in refusal["found"]
    assert refusal["still_serves"] and put_back["proof"]["pids"] == before
    assert run_of(2).info()["hold"] is None


def test_a_slower_one_is_named_by_the_stop_before_the_invalidation(monkeypatch):
    cluster, run = Cluster().stand_in(monkeypatch), run_of(1)
    answer(cluster, "writes the file back", 20)
    assert not any(result.get("failed") for result in (run.stage(), run.stop()))
    cluster.sleep(20)
    assert "syncer" in run.stop()["found"] and not run.put_back().get("failed")


def test_one_deployment_in_the_outage_is_undone_and_told_of(monkeypatch):
    cluster, run = Cluster().stand_in(monkeypatch), run_of(1)
    run.stage()
    assert run.stop()["served_for"] >= 5
    cluster.deploy(OLD, replicas=2)
    again = run.stop()
    assert again["proofs"] and all(name in again["warnings"][0] for name in ("deployer", "install.yml"))


def test_the_hold_is_proved_by_a_reading_and_not_by_the_runs_own_write(monkeypatch):
    cluster, run = Cluster().stand_in(monkeypatch), Run(1)
    run.stage(), run.stop()
    cluster.write_file(OLD)
    answer(cluster, "writes the file back", 0)
    assert run.stop().get("code") == "hold-impossible"


def test_another_file_that_comes_while_the_pods_still_serve_ends_the_hold(monkeypatch):
    cluster, run, other = Cluster().stand_in(monkeypatch), run_of(1), {"install.yml": "rotated: {}\n"}
    cluster.answers.append((2, lambda: cluster.write_file(other, "rotator")))
    refusal, put_back = rehearse(run)
    assert refusal["code"] == "config-changed" and "rotator" in refusal["found"] and not put_back.get("failed")
    facts = run.info()
    assert facts["health"]["ok"] and facts["hold"] is None and cluster.files == {**OLD, **other}
    assert not any(pod["metadata"].get("finalizers") for pod in cluster.pods)


@pytest.mark.parametrize("strategy", [ROLLING, {"type": "Recreate"}])
def test_the_warning_and_the_patch_of_a_rollback_say_what_the_chart_needs(monkeypatch, tmp_path, strategy):
    Cluster(replicas=1, strategy=strategy).stand_in(monkeypatch)
    Run(1).migrate()
    (warning,), (patch,) = Run(2, reports=str(tmp_path)).roll_back()[-1]["warnings"], tmp_path.iterdir()
    assert "'replicas: 1', 'strategy: {type: Recreate}'" in warning and warning in patch.read_text()


@pytest.mark.parametrize("write", range(1, 9))
def test_a_lone_pod_that_is_deleted_during_the_stop_is_reported_if_it_has_run_beside_another(monkeypatch, write):
    cluster, run = Cluster(replicas=1).stand_in(monkeypatch), run_of(1)
    cluster.end_seconds, (pod,) = 8, cluster.pods
    run.stage()

    def delete(at=cluster.writes + write):
        if cluster.writes == at:
            pod["metadata"]["deletionTimestamp"] = "now"
            cluster.settle()

    cluster.before_write = delete
    warnings = run.stop().get("warnings", [])
    assert sum("pod/orders-1" in one and "pod/orders-2" in one for one in warnings) == cluster.most_embedded - 1
