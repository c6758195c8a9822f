# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A controller that is too old gets one sentence, before any plugin is loaded."""

import subprocess
import sys

import pytest

from lab import playbooks
from lab.hosts import conda
from support.node_parts.booted import or_skip

PLAYBOOKS = sorted(path.stem for path in (playbooks.ROOT / "playbooks").glob("*.yml"))
ROLES = sorted(path.name for path in (playbooks.ROOT / "roles").iterdir())
CALLBACK = {"ANSIBLE_STDOUT_CALLBACK": "atlasdb.timelock.progress"}
INVENTORY = "[atlasdb_services]\norders-1\n[timelock_servers]\ntl-1\n[all:vars]\nansible_connection=local\n"
INVENTORY += "timelock_plan_file=plan.json\ntimelock_workflow_job_template=migrate\n"
PRETENDING = """
import sys, ansible.release
from ansible.cli.playbook import main
ansible.release.__version__, sys.version_info = {core!r}, {python!r}
main(["ansible-playbook", *sys.argv[1:]])
"""


def pretend(core, python):
    """The command of an ansible-playbook that says it has these versions."""
    return [sys.executable, "-c", PRETENDING.format(core=core, python=python)]


def play(command, folder, playbook, **settings):
    (folder / "inventory.ini").write_text(INVENTORY)
    return subprocess.run(
        [*command, "-i", "inventory.ini", playbook], env=playbooks.environment(**settings), cwd=folder, input="",
        capture_output=True, text=True,
    )  # fmt: skip


def write_play(folder, keywords):
    (folder / "site.yml").write_text(f"- {{hosts: localhost, gather_facts: false, {keywords}}}")
    return "site.yml"


@pytest.mark.parametrize(
    ("core", "python", "settings"),
    [pytest.param("2.21.7", (3, 15, 1), {}, id="core"), pytest.param("2.22.1", (3, 13, 9), CALLBACK, id="python")],
)
def test_an_older_core_or_python_ends_the_run_at_once(tmp_path, core, python, settings, snapshot):
    run = play(pretend(core, python), tmp_path, "atlasdb.timelock.migrate", **settings)
    assert (run.returncode, run.stdout) == (1, "")
    assert run.stderr.splitlines()[-1] == snapshot


@pytest.mark.parametrize(("core", "is_refused"), [("2.9.27", True), ("2.22.0rc1", False), ("3.0.0.dev0", False)])
def test_a_filter_alone_fails_only_on_an_older_core(tmp_path, core, is_refused):
    tasks = """tasks: [debug: {msg: '{{ [] | atlasdb.timelock.base_urls("http") }}'}]"""
    run = play(pretend(core, (3, 14, 0)), tmp_path, write_play(tmp_path, tasks))
    said = run.stdout + run.stderr
    assert (bool(run.returncode), core in said) == (is_refused, is_refused) and "Traceback" not in said, said


@pytest.mark.long("oldest")
def test_every_playbook_and_role_names_the_versions_on_a_python_that_cannot_compile_the_plugins(tmp_path):
    command = [or_skip(conda.installed, "python=3.9", "ansible-core=2.15.2") / "bin/ansible-playbook"]
    runs = [play(command, tmp_path, f"atlasdb.timelock.{playbook}") for playbook in PLAYBOOKS]
    runs += [play(command, tmp_path, write_play(tmp_path, f"roles: [atlasdb.timelock.{role}]")) for role in ROLES]
    runs += [play(command, tmp_path, "atlasdb.timelock.plan", **CALLBACK)]
    for run in runs:
        last = run.stderr.splitlines()[-1]
        assert run.returncode == 1 and all(version in last for version in ("2.22", "3.14", "2.15.2", "3.9.")), run
        assert "Traceback" not in run.stderr and "ERROR" not in run.stderr, run
