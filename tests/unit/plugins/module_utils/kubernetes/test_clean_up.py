# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A clean-up that the cluster rejects keeps no service down."""

from __future__ import annotations

import json
import shlex

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.kubernetes.kubectl import RetryableRefusal
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.kubernetes.cluster import (
    NEW,
    OLD,
    Cluster,
    Run,
)

DENIED = Refusal("workload-denied", "A rule says no.")
WEBHOOK_DOWN = RetryableRefusal("node-unreachable", "A webhook does not answer.")
REMOVAL = "$deleteFromPrimitiveList"


class Rejecting(Cluster):
    """It answers each patch that has the text ``rejected`` with its ``refusal``."""

    rejected, refusal = None, DENIED

    def _admit(self, *request):
        if self.rejected and self.rejected in str(request):
            raise self.refusal

    def patch(self, found, patch):
        self._admit(patch)
        return super().patch(found, patch)

    def patch_objects(self, names, patch):
        self._admit(names, patch)
        super().patch_objects(names, patch)

    def type(self, text):
        """Lift the rule, and run the kubectl patch with which the ``text`` ends."""
        *names, patch = shlex.split(text.rpartition("kubectl patch ")[2])
        self.rejected = None
        self.patch_objects(names, json.loads(patch.removeprefix("--patch=")))
        self.sleep(5)


@pytest.mark.parametrize("refusal", [DENIED, WEBHOOK_DOWN])
@pytest.mark.parametrize(("replicas", "rejected"), [(1, REMOVAL), (2, REMOVAL), (1, "RollingUpdate")])
def test_a_deployment_is_migrated_with_one_warning_of_what_is_left(monkeypatch, replicas, rejected, refusal):
    cluster = Rejecting(replicas).stand_in(monkeypatch)
    cluster.rejected, cluster.refusal = rejected, refusal
    results = Run(1).migrate()
    assert not any(result.get("failed") for result in results) and Run(2).info()["health"]["ok"]
    (warning,) = (one for result in results for one in result.get("warnings", ()))
    assert refusal.found in warning
    if rejected == REMOVAL:
        cluster.type(warning)
    assert [pod["read"] for pod in cluster.pods] == [NEW] * replicas


def test_a_deployment_is_restored_under_a_rule_against_updates_that_comes_while_its_pods_end(monkeypatch):
    cluster, run = Rejecting().stand_in(monkeypatch), Run(1, stop_timeout=60)
    cluster.end_seconds = 8
    cluster.later(4, lambda: setattr(cluster, "rejected", "pod/"))
    run.stage(), run.stop()
    assert run.put_back().get("proof") and cluster.files == OLD


def test_a_statefulset_whose_pods_could_not_leave_is_not_stopped(monkeypatch):
    cluster, run = Rejecting(1, "StatefulSet").stand_in(monkeypatch), Run(1, unit="statefulset/orders")
    cluster.rejected = REMOVAL
    refusal = run.stop()
    assert refusal["code"] == "workload-denied" and refusal["still_serves"] and cluster.files == OLD
    assert "finalizer" in run.put_back()["warnings"][0]


def test_a_statefulset_that_meets_the_rule_later_starts_with_the_printed_command(monkeypatch):
    cluster, run = Rejecting(1, "StatefulSet").stand_in(monkeypatch), Run(1, unit="statefulset/orders")
    cluster.answers = [(0, lambda: setattr(cluster, "rejected", REMOVAL))]
    assert run.stop()["code"] == "workload-denied"
    cluster.type(run.put_back()["do"])
    assert run.info()["health"]["ok"]


def test_the_start_by_hand_needs_only_a_patch_and_leaves_no_gate(monkeypatch):
    cluster, run = Rejecting().stand_in(monkeypatch), Run(1)
    run.stop(), run.call("node_online", state="embedded", start=False)
    facts = run.info()
    cluster.type(facts["start_command"])
    assert run.info()["health"]["ok"] and facts["switched"]["was_running"]
