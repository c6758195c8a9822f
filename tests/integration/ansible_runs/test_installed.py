# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Both installations of the README migrate a service, without the checkout."""

from __future__ import annotations

import shutil
import subprocess
from pathlib import Path

import pytest
import yaml

from lab.playbooks import ROOT, environment
from support.fleets.fleet import Run, fleet, lab

__all__ = ["lab"]

NEEDED = ("meta", "playbooks", "plugins", "roles")
"""The Ansible community package requires that a collection works with only these folders."""


def build_tarball(folder: Path) -> str:
    subprocess.run(["ansible-galaxy", "collection", "build", "--output-path", folder], cwd=ROOT, check=True)
    return str(next(folder.iterdir()))


def commit_checkout(folder: Path) -> str:
    """Return the URL of a new repository with the checkout as it is now."""
    git = ["git", f"--git-dir={folder}", f"--work-tree={ROOT}", "-c", "user.name=test", "-c", "user.email="]
    for command in (["init"], ["add", "--all"], ["commit", "--quiet", "--message=Test"]):
        subprocess.run([*git, *command], env=environment(GIT_CONFIG_GLOBAL="/dev/null"), check=True)
    return f"git+file://{folder}"


@pytest.mark.parametrize("publish", [build_tarball, pytest.param(commit_checkout, marks=pytest.mark.long("faults"))])
def test_an_installed_collection_migrates_with_only_its_four_folders(lab, tmp_path, publish):
    home = tmp_path / "home"
    home.mkdir()
    shell = ["env", "-C", str(home), "-u", "ANSIBLE_CONFIG", "-u", "ANSIBLE_COLLECTIONS_PATH", f"ANSIBLE_HOME={home}"]
    install = ["ansible-galaxy", "collection", "install", publish(tmp_path / "published")]
    subprocess.run([*shell, *install], env=environment(), check=True)
    for path in (home / "collections/ansible_collections/atlasdb/timelock").iterdir():
        if path.name not in NEEDED:
            shutil.rmtree(path) if path.is_dir() else path.unlink()
    with fleet(lab, tmp_path, 1) as services:
        services.set(timelock_quiet_seconds=1)
        migrate = ["ansible-playbook", "-i", str(services.inventory), "atlasdb.timelock.migrate"]
        run = Run(tmp_path / "run", [*shell, *migrate], (), {}).wait()
        assert run.ok, run.tail
        services.assert_migrated()
        assert services.report()[0]["by"]["collection"] == yaml.safe_load((ROOT / "galaxy.yml").read_text())["version"]
