# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The oldest PostgreSQL, Pythons and ansible-core that the manual allows, all at once."""

from __future__ import annotations

import re
import sys
import tempfile
from pathlib import Path

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.postgres.connection import OLDEST_VERSION
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.supported_core import MIN_CORE_VERSION_FOR_STEPS
from tools.checks.low_ends import ANSIBLE_CORE, CONTROLLER_PYTHON, NODE_PYTHON, POSTGRESQL

from lab import by_hand, playbooks
from lab.hosts import conda
from lab.watched_python import WatchedPython
from support.databases import fence_logins
from support.fleets.fleet import ACTIVE, fleet, new_lab
from support.machine.other_core import install_core
from support.node_parts.booted import or_skip

LOW_END = r"(\d[\d.]*)(?:\+| or later)"
ROWS = {
    "README.md": (
        (r"controller \|.*ansible-core ", ANSIBLE_CORE),
        (r"controller \|.*Python ", CONTROLLER_PYTHON),
        (r"nodes \|.*Python ", NODE_PYTHON),
        (r"store \|.*PostgreSQL ", POSTGRESQL),
    ),
    "docs/approval.md": (
        (r"controller \|.*ansible-core ", ANSIBLE_CORE),
        (r"controller \|.*Python ", CONTROLLER_PYTHON),
        (r"nodes \|.*Python ", NODE_PYTHON),
        (r"PostgreSQL \| ", POSTGRESQL),
    ),
    "docs/development.md": (
        (r"ansible-core \| ", ANSIBLE_CORE),
        (r"Python, controller \| ", CONTROLLER_PYTHON),
        (r"Python, nodes \| ", NODE_PYTHON),
        (r"PostgreSQL \| ", POSTGRESQL),
    ),
}
"""For each page, what comes before a low end in a row of its table, and the version that must follow."""


@pytest.mark.parametrize("page", ROWS)
def test_the_manual_states_the_low_ends_that_are_tested(page):
    text = (playbooks.ROOT / page).read_text()
    for row, tested in ROWS[page]:
        assert set(re.findall(rf"^\| {row}{LOW_END}", text, re.MULTILINE)) == {tested}, row


def test_the_collection_refuses_versions_below_the_low_ends_that_are_tested():
    assert MIN_CORE_VERSION_FOR_STEPS == ANSIBLE_CORE
    assert int(POSTGRESQL) * 10_000 == OLDEST_VERSION


def series_of(version):
    return version.rpartition(".")[0]


@pytest.fixture
def lab(tmp_path):
    if series_of(sys.version.split()[0]) != CONTROLLER_PYTHON:
        pytest.skip(f"needs Python {CONTROLLER_PYTHON}, which `make test-long PART=oldest` uses")
    # If we are root, PostgreSQL runs as nobody, who reaches neither our cache nor tmp_path.
    with tempfile.TemporaryDirectory() as public:
        Path(public).chmod(0o755)
        postgres = Path(public, "postgres")
        or_skip(conda.install, postgres, f"postgresql={POSTGRESQL}")
        with new_lab(tmp_path / "lab", postgres_binaries=postgres / "bin") as made:
            yield made


class OldestAnsible:
    """Runs playbooks with the oldest ansible-core and the oldest Python on each node, without the lab's shortcuts."""

    def __init__(self, services, folder):
        self._services = services
        self._core = folder / "core"
        install_core(ANSIBLE_CORE, self._core)
        python = or_skip(conda.installed, f"python={NODE_PYTHON}") / "bin/python"
        self.pythons = {node: WatchedPython(folder / f"python-{node.name}", python) for node in services.nodes}

    def play(self, chosen, playbook, *arguments):
        """The run must succeed, and its report and its nodes must name the oldest versions."""
        limit = ",".join(service.name for service in chosen)
        run = self._services.play(playbook, "--limit", limit, *arguments, PYTHONPATH=str(self._core))
        assert run.ok, run.tail

        report = self._services.report()[0]
        assert report["playbook"] == playbook
        assert (report["by"]["ansible"], series_of(report["by"]["python"])) == (ANSIBLE_CORE, CONTROLLER_PYTHON)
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

        ansible = OldestAnsible(services, tmp_path)
        # The rights that a fence needs differ between versions of PostgreSQL.
        fence = fence_logins.for_a_fence(lab, fenced)

        def name_pythons_and_fence(everything):
            everything["vars"].update(timelock_waves=[2], timelock_quiet_seconds=1)
            groups = everything["children"]["atlasdb_services"]["children"]
            groups[fenced.name]["vars"].update(fence)
            for node, python in ansible.pythons.items():
                groups[node.service.name]["hosts"][node.name]["ansible_python_interpreter"] = str(python.path)

        services.write(name_pythons_and_fence)
        files = services.read_configurations()

        ansible.play(both, "rehearse.yml")
        ansible.play(both, "migrate.yml")
        services.assert_migrated()
        assert not fence_logins.old_may_log_in(lab, fenced)

        # A backup from before the migration is restored.
        table, old_bound = by_hand.store(lab, restored.name), services.store(restored)[1] - 1
        table.put_back()
        table.write_bound(old_bound)
        assert services.store(restored) == (ACTIVE, old_bound)
        ansible.play([restored], "repair.yml", "-e", "timelock_repair_action=invalidate")
        services.assert_migrated()

        ansible.play(both, "reverse.yml")
        services.assert_as_before()
        assert fence_logins.old_may_log_in(lab, fenced)
        assert services.read_configurations() == files
