# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The real AtlasDB client in a pod of a real cluster, under load, with the real TimeLock beside the cluster."""

from __future__ import annotations

import logging

import pytest
from real_fleet import NEEDED, RATE

from lab.kubernetes.lab import beside
from lab.kubernetes.shape import RECREATE, Shape
from lab.real import ledger
from lab.real.lab import RealLab
from lab.real.pod import RealWorkload
from support.fleets.workloads import cluster, workloads

__all__ = ["cluster"]

TELL = logging.getLogger("story").info


@pytest.fixture
def lab_beside_cluster(cluster, tmp_path_factory):
    made = beside(cluster, tmp_path_factory.mktemp("lab"), RealLab)
    yield made
    made.down()


def _keep_default_waits(everything):
    everything["vars"] = {name: everything["vars"][name] for name in NEEDED}


def _judge_ledger(lab, workload) -> ledger.Verdict:
    """After a further write is acknowledged."""
    ledger.await_writes(lab.layout.journal, workload.name)
    verdict = ledger.judge(lab.layout.journal, workload.name)
    assert verdict.faults == []
    return verdict


def test_a_real_client_in_a_pod_is_migrated_and_rolled_back_and_loses_no_write(cluster, lab_beside_cluster, tmp_path):
    lab, shape = lab_beside_cluster, Shape(replicas=1, strategy=RECREATE)
    with workloads(cluster, lab, tmp_path, shape, workload_class=RealWorkload) as services:
        (workload,) = services.workloads
        services.write(_keep_default_waits)
        services.load(RATE)
        embedded = _judge_ledger(lab, workload)

        TELL("a Deployment of the real client is migrated")
        services.migrate()
        services.assert_migrated()
        migrated = _judge_ledger(lab, workload)
        services.succeed("status.yml", "-e", "timelock_fresh=true")

        TELL("it is rolled back")
        services.succeed("reverse.yml")
        services.assert_as_before()
        rolled_back = _judge_ledger(lab, workload)
        services.succeed("status.yml")

        assert 0 < embedded.audits < migrated.audits < rolled_back.audits
        services.assert_clean()
        requests = sum(map(len, workload.requests().values()))
        TELL(f"{requests:,} requests of its pods checked, and {rolled_back.writes:,} acknowledged writes")
