# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A Deployment in a real cluster, and an operator who has the Role of docs/privileges.md and no other right."""

from __future__ import annotations

import json

import yaml

from lab.kubernetes.cluster import OPERATOR, until
from lab.kubernetes.pod import INSTALL, TRUST_STORE
from lab.kubernetes.shape import Shape
from support.fleets.cluster_only import grant_documented_role
from support.fleets.fleet import ACTIVE
from support.fleets.workloads import await_timestamps, cluster, lab, workloads

__all__ = ["cluster", "lab"]

CLOSED = "last_allocated column still exists"
"""What AtlasDB logs when it finds a closed store."""


def _besides_the_migrations_keys(text: str) -> dict:
    document = yaml.safe_load(text)
    for key in ("leader", "timelock", "namespace"):
        document["atlasdb"].pop(key, None)
    document["atlasdb-runtime"].pop("timelockRuntime", None)
    return document


def _logs(workload) -> str:
    try:
        return workload.kubectl("logs", f"--selector=app={workload.name}", "--tail=-1")
    except RuntimeError:
        return ""  # a container has not started yet


def test_a_deployment_comes_back_from_a_failed_start_is_migrated_and_rolled_back(cluster, lab, tmp_path):
    with workloads(cluster, lab, tmp_path, Shape(), start=False) as services:
        (workload,) = services.workloads
        grant_documented_role(workload, "kubernetes-role", workload.namespace)
        services.user = OPERATOR
        services.start()
        spec = workload.get(workload.unit)["spec"]

        trusted = workload.trust_store.read_bytes()
        workload.trust_store.unlink()

        run = services.play("migrate.yml")

        end = services.report()[0]["services"][workload.name]["end"]
        assert not run.ok and (end["outcome"], end["turned_back"]) == ("failed", True), run.tail
        assert str(TRUST_STORE) in end["failure"]["cause"], run.tail
        services.assert_as_before()

        workload.trust_store.write_bytes(trusted)

        run = services.migrate()

        services.assert_migrated()
        old, new = workload.files[INSTALL], workload.configuration()[INSTALL]
        assert _besides_the_migrations_keys(new) == _besides_the_migrations_keys(old)
        assert workload.get(workload.unit)["spec"] == spec
        patch = max(services.reports.glob("*.patch"), key=lambda path: path.stat().st_mtime)
        assert "+  timelock:" in patch.read_text() and patch.name in "".join(run.last_screen), run.tail

        services.succeed("reverse.yml")

        services.assert_as_before()
        assert workload.get(workload.unit)["spec"] == spec
        assert workload.settings.password not in services.told()

        # The chart still has the file for TimeLock, and is deployed again.
        serving = workload.pod_names()
        patched = json.dumps({"data": {INSTALL: new}})
        workload.kubectl("patch", workload.source, "--patch-file=/dev/stdin", given=patched)
        workload.kubectl("rollout", "restart", workload.unit)

        until(lambda: CLOSED in _logs(workload), lambda: "the failure of the new pod")
        assert await_timestamps(workload, serving) == {"leader"} and services.store(workload)[0] == ACTIVE
        services.assert_clean()
