# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The ansible-core of a distribution, which is too old."""

import subprocess
import sys

import pytest

from lab import playbooks
from support.fleets.fleet import fleet, lab
from support.machine.other_core import install_core

__all__ = ["lab"]

INVENTORY = "[atlasdb_services]\norders-1\n[timelock_servers]\ntl-1\n[all:vars]\nansible_connection=local\n"
INVENTORY += "timelock_plan_file=plan.json\ntimelock_workflow_job_template=migrate\n"


def play_with(core, inventory, playbook):
    """The exit status and the output of a playbook, with the ansible-core in that folder."""
    run = subprocess.run(
        [sys.executable, "-m", "ansible.cli.playbook", "-i", inventory, f"atlasdb.timelock.{playbook}"],
        env=playbooks.environment(PYTHONPATH=str(core)), cwd=core.parent, input="", capture_output=True, text=True,
    )  # fmt: skip
    return run.returncode, run.stdout + run.stderr


@pytest.mark.long("oldest")
@pytest.mark.parametrize("version", ["2.14.18", "2.16.14", "2.18.6"])
def test_every_playbook_names_the_version_that_it_needs(version, tmp_path):
    core, inventory = tmp_path / "core", tmp_path / "inventory.ini"
    install_core(version, core)
    inventory.write_text(INVENTORY)
    for playbook in sorted((playbooks.ROOT / "playbooks").glob("*.yml")):
        status, said = play_with(core, inventory, playbook.stem)
        assert status and said.count(f"or later, not {version}") == 1 and "a bug" not in said, (playbook, said)


@pytest.mark.long("oldest")
def test_a_core_that_cannot_load_the_steps_still_plans_and_names_the_one_that_migrates(lab, tmp_path):
    early, named = tmp_path / "early", tmp_path / "named"
    install_core("2.19.3", early)
    with fleet(lab, tmp_path, 1) as services:
        status, said = play_with(early, services.inventory, "plan")
        assert status == 0 and "needs ansible-core 2.19.4 or later" in said, said
        status, said = play_with(early, services.inventory, "status")
        assert status == 0 and "embedded" in said and "2.19.4" not in said, said

        status, said = play_with(early, services.inventory, "migrate")
        assert status and "pip install --upgrade 'ansible-core>=2.19.4'" in said and "a bug" not in said, said
        services.assert_as_before()

        install_core("2.19.4", named)
        status, said = play_with(named, services.inventory, "migrate")
        assert status == 0, said
        services.assert_migrated()
