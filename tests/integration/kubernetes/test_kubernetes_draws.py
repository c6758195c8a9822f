# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A drawn workload is rehearsed, migrated and rolled back, or it is refused before any of its pods has stopped."""

from __future__ import annotations

import collections
import os

import pytest

from lab.kubernetes.shape import Shape, WritesBack
from lab.kubernetes.workload import Workload
from support.fleets.drawn_shapes import shape_of
from support.fleets.fleet import Run
from support.fleets.workloads import Workloads, cluster, lab, workloads

__all__ = ["cluster", "lab"]

FIRST = int(os.environ.get("FIRST_SEED", "15"))
"""CI then has a single replica that surges, and ordered pods. A writer restarts both."""

IN_CI, LONG, AT_ONCE = 2, 40, 8
WAVES = [
    range(FIRST, FIRST + IN_CI),
    *(range(first, first + AT_ONCE) for first in range(FIRST + IN_CI, FIRST + IN_CI + LONG, AT_ONCE)),
]
"""The workloads of a wave share each run of a playbook, which costs a fraction of a run for each."""


@pytest.fixture(scope="module")
def outcomes(pytestconfig):
    """How many draws have ended in each way. That is printed at the end."""
    counts = collections.Counter()
    yield counts
    with pytestconfig.pluginmanager.getplugin("capturemanager").global_and_fixture_disabled():
        print("", *(f"{count} of {counts.total()} drawn workloads: {how}" for how, count in counts.items()), sep="\n")


def refusal_of(shape: Shape) -> str | None:
    """The code with which it is to be refused. All others must go through."""
    writes_back = isinstance(shape.writer, WritesBack)
    if writes_back and shape.writer.tool:
        return "workload-managed"
    if shape.quota and not shape.quota.spare_secrets:
        return "workload-denied"
    return "hold-impossible" if writes_back else None


def codes_of(run: Run, workload: Workload) -> set[str]:
    by_the_plan = {reason.split(": ")[1] for reason in run.reasons if reason.startswith(f"{workload.name}: ")}
    return by_the_plan or {one["code"] for one in run.events if one.get("host") == workload.name and one.get("code")}


def play(services: Workloads, playbook: str, wave: list[Workload]) -> Run:
    limit = ",".join(workload.name for workload in wave)
    return services.play(playbook, "--limit", limit, ANSIBLE_FORKS=str(AT_ONCE))


@pytest.mark.parametrize(
    "seeds",
    [
        pytest.param(one, id=f"seeds-{one[0]}-to-{one[-1]}", marks=pytest.mark.long("kubernetes") if number else ())
        for number, one in enumerate(WAVES)
    ],
)
def test_each_drawn_workload_moves_there_and_back_or_is_refused_before_a_pod_stops(
    cluster, lab, tmp_path, outcomes, seeds
):
    with workloads(cluster, lab, tmp_path, *map(shape_of, seeds)) as services:
        for seed, workload in zip(seeds, services.workloads, strict=True):
            print(f"{workload.name} is seed {seed}: {workload.shape}")
        services.set(timelock_waves=[AT_ONCE], timelock_max_failed_services=AT_ONCE)
        refused = {one: code for one in services.workloads if (code := refusal_of(one.shape))}
        processes = {workload: workload.processes() for workload in refused}
        moving = [one for one in services.workloads if one not in refused]

        wave = services.workloads
        # What the plan refuses ends the whole run.
        while wave:
            run = play(services, "rehearse.yml", wave)
            found = {one: codes for one in wave if (codes := codes_of(run, one) if not run.ok else None)}
            assert run.ok or found, run.tail
            for workload, codes in found.items():
                assert codes == {refused.get(workload)}, f"{workload.name}{run.tail}"
                if "workload-denied" in codes:
                    assert f"exceeded quota: {workload.name}" in " ".join(run.verdict), run.tail
            assert run.reasons or all(one in found for one in wave if one in refused), run.tail
            wave = [one for one in wave if one not in found] if run.reasons else []

        services.assert_as_before()
        for workload, code in refused.items():
            assert workload.processes() == processes[workload], f"a pod of {workload.name} has stopped"
            outcomes[f"refused before any pod had stopped ({code})"] += 1
        if not moving:
            return

        run = play(services, "migrate.yml", moving)

        assert run.ok, run.tail
        for workload in moving:
            services.assert_serves(workload, "timelock")
        services.assert_clean()

        run = play(services, "reverse.yml", moving)

        assert run.ok, run.tail
        services.assert_as_before()
        outcomes["rehearsed, migrated and rolled back"] += len(moving)
