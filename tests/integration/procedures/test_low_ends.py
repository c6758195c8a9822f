# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The oldest PostgreSQL, and the oldest Python on nodes, that the manual allows."""

from __future__ import annotations

import tempfile
from pathlib import Path

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.postgres.connection import OLDEST_VERSION

from lab import by_hand
from lab.hosts import conda
from lab.watched_python import WatchedPython
from support.databases import fence_logins
from support.fleets.fleet import ACTIVE, fleet, new_lab
from support.node_parts.booted import or_skip

NODE_PYTHON = "3.9"
POSTGRESQL = str(OLDEST_VERSION // 10_000)


def series_of(version):
    return version.rpartition(".")[0]


@pytest.fixture
def lab(tmp_path):
    # If we are root, PostgreSQL runs as nobody, who reaches neither our cache nor tmp_path.
    with tempfile.TemporaryDirectory() as public:
        Path(public).chmod(0o755)
        postgres = Path(public, "postgres")
        or_skip(conda.install, postgres, f"postgresql={POSTGRESQL}")
        with new_lab(tmp_path / "lab", postgres_binaries=postgres / "bin") as made:
            yield made


class OldestNodes:
    """Runs playbooks with the oldest Python on each node, and without the lab's shortcuts."""

    def __init__(self, services, folder):
        self._services = services
        python = or_skip(conda.installed, f"python={NODE_PYTHON}") / "bin/python"
        self.pythons = {node: WatchedPython(folder / f"python-{node.name}", python) for node in services.nodes}

    def play(self, chosen, playbook, *arguments):
        """The run must succeed, and its nodes must have run their modules with the oldest Python."""
        limit = ",".join(service.name for service in chosen)
        run = self._services.play(playbook, "--limit", limit, *arguments, PYTHONPATH="")
        assert run.ok, run.tail

        for node in (node for service in chosen for node in service.nodes):
            calls = self.pythons[node].take_calls()
            assert "node_call" in {call.module for call in calls}, node.name
            assert {series_of(call.python_version) for call in calls} == {NODE_PYTHON}, node.name


@pytest.mark.long("oldest")
def test_two_services_are_migrated_repaired_and_rolled_back_on_the_oldest_versions(lab, tmp_path):
    with fleet(lab, tmp_path, 2, 1, managers=("sls", "command"), names_health=False) as services:
        both = fenced, restored = services.services
        for service in both:
            ((version,),) = fence_logins.as_superuser(lab, service, "SHOW server_version")
            assert series_of(version) == POSTGRESQL

        oldest = OldestNodes(services, tmp_path)
        # The rights that a fence needs differ between versions of PostgreSQL.
        fence = fence_logins.for_a_fence(lab, fenced)

        def name_pythons_and_fence(everything):
            everything["vars"].update(timelock_waves=[2], timelock_quiet_seconds=1)
            groups = everything["children"]["atlasdb_services"]["children"]
            groups[fenced.name]["vars"].update(fence)
            for node, python in oldest.pythons.items():
                groups[node.service.name]["hosts"][node.name]["ansible_python_interpreter"] = str(python.path)

        services.write(name_pythons_and_fence)
        files = services.read_configurations()

        oldest.play(both, "rehearse.yml")
        oldest.play(both, "migrate.yml")
        services.assert_migrated()
        assert not fence_logins.old_may_log_in(lab, fenced)

        # A backup from before the migration is restored.
        table, old_bound = by_hand.store(lab, restored.name), services.store(restored)[1] - 1
        table.put_back()
        table.write_bound(old_bound)
        assert services.store(restored) == (ACTIVE, old_bound)
        oldest.play([restored], "repair.yml", "-e", "timelock_repair_action=invalidate")
        services.assert_migrated()

        oldest.play(both, "reverse.yml")
        services.assert_as_before()
        assert fence_logins.old_may_log_in(lab, fenced)
        assert services.read_configurations() == files
