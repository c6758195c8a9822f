# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The ansible-core of a distribution, which is too old."""

import subprocess
import sys

import pytest

from lab import playbooks

INVENTORY = "[atlasdb_services]\norders-1\n[timelock_servers]\ntl-1\n[all:vars]\nansible_connection=local\n"
INVENTORY += "timelock_plan_file=plan.json\ntimelock_workflow_job_template=migrate\n"


@pytest.mark.long("lab")
@pytest.mark.parametrize("version", ["2.14.18", "2.16.14", "2.18.6"])
def test_every_playbook_names_the_version_that_it_needs(version, tmp_path):
    core, inventory = tmp_path / "core", tmp_path / "inventory.ini"
    pip = [sys.executable, "-m", "pip", "install", "-q", "--no-deps", "--no-compile", f"--target={core}"]
    subprocess.run([*pip, f"ansible-core=={version}"], check=True)
    inventory.write_text(INVENTORY)
    for playbook in sorted((playbooks.ROOT / "playbooks").glob("*.yml")):
        run = subprocess.run(
            [sys.executable, "-m", "ansible.cli.playbook", "-i", inventory, f"atlasdb.timelock.{playbook.stem}"],
            env=playbooks.environment(PYTHONPATH=str(core)), cwd=tmp_path, input="", capture_output=True, text=True,
        )  # fmt: skip
        said = run.stdout + run.stderr
        assert run.returncode and said.count(f"or later, not {version}") == 1 and "a bug" not in said, (playbook, said)
