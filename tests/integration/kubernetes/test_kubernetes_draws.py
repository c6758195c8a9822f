# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A drawn workload is rehearsed, migrated and rolled back. A refusal stops no pod, and its advice helps."""

from __future__ import annotations

import json
import os
import re
import shlex
from collections.abc import Callable
from dataclasses import replace
from typing import NamedTuple

import pytest

from lab.kubernetes.cluster import PATIENCE_SECONDS
from lab.kubernetes.shape import MOUNTED, SCHEDULED, SUSPENDED, VARIABLE, Restarts, Shape, WritesBack
from lab.kubernetes.workload import Workload
from support.fleets.drawn_shapes import chart_of, shape_of
from support.fleets.fleet import Run
from support.fleets.workloads import Workloads, cluster, lab, workloads

__all__ = ["cluster", "lab"]

pytestmark = pytest.mark.long("kubernetes")

FIRST = int(os.environ["FIRST_SEED"])
PLAYBOOKS = [f"{name}.yml" for name in os.environ.get("PROCEDURES", "rehearse migrate reverse").split()]

WAVES = [range(FIRST, FIRST + 4)]
"""The workloads of a wave share each run of a playbook, which costs a fraction of a run for each."""
if named := os.environ.get("SEEDS"):
    WAVES = [[int(seed) for seed in wave.split(",")] for wave in named.split()]


class Obstacle(NamedTuple):
    """The `code` with which a shape is refused, what the operator does then, and what the advice `names`."""

    code: str
    way_on: Callable[[Workloads, Workload, str], None]
    names: tuple[str, ...] = ()


def _pause_the_writer(services: Workloads, workload: Workload, _said: str) -> None:
    services.writers.pop(workload).close()
    if tool := workload.shape.writer.tool:
        services.own[workload]["atlasdb_kubernetes_paused"] = [tool]


def _raise_the_quota(_services: Workloads, workload: Workload, _said: str) -> None:
    workload.reshape(quota=replace(workload.shape.quota, spare_secrets=len(workload.units)))
    workload.start()


def _type_the_suspension(_services: Workloads, workload: Workload, said: str) -> None:
    (line,) = set(re.findall(r'kubectl .*"suspend":true.*', said))
    workload.cluster.run(*shlex.split(line))
    workload.reshape(job=SUSPENDED)


def _override_the_password(services: Workloads, workload: Workload, _said: str) -> None:
    services.own[workload]["atlasdb_kvs_overrides"] = {"password": workload.settings.password}


def _mount_the_file(_services: Workloads, workload: Workload, _said: str) -> None:
    workload.reshape(origin=MOUNTED)
    workload.cluster.run("kubectl", "replace", "--filename=-", given=json.dumps(workload.manifests()[-1]))


def obstacles_of(shape: Shape) -> list[Obstacle]:
    """A shape without any must go through at once."""
    writes_back = isinstance(shape.writer, WritesBack)
    possible = {
        Obstacle("workload-managed", _pause_the_writer, ("atlasdb_kubernetes_paused",)):
            writes_back and shape.writer.tool,
        Obstacle("hold-impossible", _pause_the_writer):
            writes_back and not shape.writer.tool,
        Obstacle("workload-denied", _raise_the_quota, ("quota",)):
            shape.quota and not shape.quota.spare_secrets,
        Obstacle("config-shared", _type_the_suspension, ('"suspend":true',)):
            shape.job == SCHEDULED,
        Obstacle("config-invalid", _override_the_password, ("atlasdb_kvs_overrides",)):
            shape.password_placeholder,
        Obstacle("config-not-writable", _mount_the_file):
            shape.origin == VARIABLE,
    }  # fmt: skip
    return [obstacle for obstacle, applies in possible.items() if applies]


def refusals_of(run: Run, workload: Workload) -> tuple[set[str], str]:
    """The codes with which the plan or a step has refused it, and all that was said with them."""
    if reasons := [reason for reason in run.reasons if reason.startswith(f"{workload.name}: ")]:
        return {reason.split(": ")[1] for reason in reasons}, "\n".join(reasons)
    events = [one for one in run.events if one.get("host") in workload.units and one.get("code")]
    return {one["code"] for one in events}, " ".join([*run.verdict, *(line for one in events for line in one["said"])])


def play(services: Workloads, playbook: str, wave: list[Workload]) -> Run:
    services.set(timelock_waves=[len(wave)], timelock_max_failed_services=len(wave))
    limit = ",".join(host for workload in wave for host in workload.units)
    return services.play(playbook, "--limit", limit, ANSIBLE_FORKS=str(2 * len(wave)))


def play_until_through(services: Workloads, playbook: str, obstacles: dict[Workload, list[Obstacle]]) -> None:
    """Run it, do what each refusal advises, and run it again for those that it has not taken through."""
    wave = services.workloads
    while wave:
        processes = {workload: workload.processes() for workload in wave}
        run = play(services, playbook, wave)
        refused = {workload: found for workload in wave if not run.ok and (found := refusals_of(run, workload))[0]}
        # A writer's restart may come after the start. The run's last reading then finds its rollout, or no ready pod.
        late = ("workload-rollout: {0.name}: ", "'verdict': node-unhealthy: {0.name}: ")
        restarting = [one for one in wave if isinstance(one.shape.writer, Restarts)]
        restarted = [one for one in restarting for text in late if text.format(one) in " ".join(run.verdict)]
        assert run.ok or refused or restarted, run.tail
        for workload, (codes, said) in refused.items():
            met = [obstacle for obstacle in obstacles[workload] if obstacle.code in codes]
            # The store refuses the word that stands for the password.
            besides = {"kvs-denied"} if workload.shape.password_placeholder else set()
            assert met and codes - besides == {obstacle.code for obstacle in met}, f"{workload.name}{run.tail}"
            assert workload.processes() == processes[workload], f"a pod of {workload.name} has stopped"
            for obstacle in met:
                assert all(name in said for name in obstacle.names), run.tail
                obstacles[workload].remove(obstacle)
                obstacle.way_on(services, workload, said)
        for workload in refused:
            if not workload.shape.strategy:
                workload.kubectl("rollout", "status", workload.unit, f"--timeout={PATIENCE_SECONDS}s")
        # What the plan refuses ends the whole run.
        wave = wave if run.reasons else list(refused)
    assert not any(obstacles.values()), "these were not refused"


@pytest.mark.parametrize("seeds", WAVES, ids=lambda wave: f"seeds-{wave[0]}-to-{wave[-1]}")
def test_each_drawn_workload_moves_there_and_back_and_one_that_is_refused_has_a_way_on(cluster, lab, tmp_path, seeds):
    with workloads(cluster, lab, tmp_path, *map(shape_of, seeds)) as services:
        for seed, workload in zip(seeds, services.workloads, strict=True):
            print(f"{workload.name} is seed {seed} {chart_of(seed)}: {workload.shape}")
        obstacles = {workload: obstacles_of(workload.shape) for workload in services.workloads}

        for playbook in PLAYBOOKS:
            play_until_through(services, playbook, obstacles)

            if playbook == "migrate.yml":
                services.assert_on_timelock()
            else:
                services.assert_as_before()
