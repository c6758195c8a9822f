# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The collection as its users get it: built, accepted by Galaxy's importer, its playbooks read by name."""

from __future__ import annotations

import io
import json
import os
import re
import subprocess
import sys
import tarfile
from pathlib import Path

import pytest
import yaml
from packaging.requirements import Requirement

from lab import playbooks
from run import ROOT
from tools import checkout

INVENTORY = """
all:
  children:
    timelock_servers:
      hosts: {tl-1: , tl-2: , tl-3: }
    atlasdb_services:
      children:
        orders:
          hosts: {orders-1: , orders-2: , orders-3: }
          vars: {atlasdb_service_name: orders}
"""
MADE_BY_BUILD = {"MANIFEST.json", "FILES.json"}
EXECUTION_ENVIRONMENT = "meta/execution-environment.yml"
COMMAND = re.compile(r"ansible-playbook (?:-i \S+ )+([^\s`]+)")
IMPORTER = {
    "GALAXY_IMPORTER_CHECK_REQUIRED_TAGS": "yes",
    "GALAXY_IMPORTER_REQUIRE_V1_OR_GREATER": "yes",
    # `make lint` runs these.
    "GALAXY_IMPORTER_RUN_ANSIBLE_DOC": "no",
    "GALAXY_IMPORTER_RUN_ANSIBLE_LINT": "no",
    "GALAXY_IMPORTER_RUN_ANSIBLE_TEST": "no",
}
COMPLAINT = re.compile(r"^(?:WARNING|ERROR): .*", re.MULTILINE)


def unexpected(tarball: Path) -> list[str]:
    """Files in the tarball that the checkout's git does not know: leftovers of tools."""
    with tarfile.open(tarball) as archive:
        shipped = {member.name for member in archive.getmembers() if not member.isdir()}
    return sorted(shipped - set(checkout.files()) - MADE_BY_BUILD)


def unbuildable(installed: Path) -> list[str]:
    """What an execution environment with the collection, and with others, could not be built of."""
    definition = yaml.safe_load((installed / EXECUTION_ENVIRONMENT).read_text(encoding="utf-8"))
    dependencies = definition["dependencies"]
    wrong = [f"{name}, which is not there" for name in dependencies.values() if not (installed / name).is_file()]
    if wrong:
        return wrong
    lines = "".join((installed / name).read_text() for name in (dependencies["python"], "requirements.txt")).split("\n")
    needed = [Requirement(line) for line in lines if line[:1].isalpha()]
    return [f"{each}, which leaves no choice" for each in needed if "==" in str(each.specifier)]


def unknown_commands(installed: Path, known: list[str]) -> list[str]:
    """Playbooks that a page says to type, and that whoever has installed the collection does not have.

    The README also shows the call by file, for a clone.
    """
    pages = sorted(installed.rglob("*.md"))
    named = [(page, name) for page in pages for name in COMMAND.findall(page.read_text(encoding="utf-8"))]
    named = [(page, name) for page, name in named if not (page.name == "README.md" and (installed / name).is_file())]
    return [f"{name} in {page.relative_to(installed)}" for page, name in named if name not in known]


def copy_with_repository(tarball: Path, copy: Path) -> None:
    """Galaxy requires the address of a repository, which only the publisher can give."""
    with tarfile.open(tarball) as built, tarfile.open(copy, "w:gz", compresslevel=1) as filled:
        for member in built:
            content = built.extractfile(member)
            if content and member.name == "MANIFEST.json":
                manifest = json.load(content)
                info = manifest["collection_info"]
                info["repository"] = info["repository"] or "https://git.example.com/atlasdb-timelock.git"
                content = io.BytesIO(json.dumps(manifest).encode())
                member.size = len(content.getvalue())
            filled.addfile(member, content)


def run(*command, **options):
    done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False, **options)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout + done.stderr


@pytest.fixture(scope="module")
def tarball(tmp_path_factory):
    folder = tmp_path_factory.mktemp("built")
    run("ansible-galaxy", "collection", "build", "--output-path", folder, cwd=ROOT)
    (built,) = folder.iterdir()
    return built


@pytest.fixture(scope="module")
def installed(tarball, tmp_path_factory):
    folder = tmp_path_factory.mktemp("installed")
    settings = playbooks.environment(ANSIBLE_COLLECTIONS_PATH=str(folder))
    run("ansible-galaxy", "collection", "install", "--offline", tarball, env=settings)
    return folder / "ansible_collections/atlasdb/timelock"


def test_the_tarball_holds_nothing_that_git_does_not(tarball):
    assert unexpected(tarball) == []


def test_the_importer_of_galaxy_has_no_complaint(tarball, tmp_path):
    copy_with_repository(tarball, tmp_path / tarball.name)
    said = run(sys.executable, "-m", "galaxy_importer.main", tarball.name, cwd=tmp_path, env=os.environ | IMPORTER)
    assert COMPLAINT.findall(said) == []


def test_an_execution_environment_can_have_it_beside_other_collections(installed):
    assert unbuildable(installed) == []


def test_each_playbook_is_read_by_its_name_and_the_manual_names_no_other(installed, tmp_path):
    names = [f"atlasdb.timelock.{path.stem}" for path in sorted((ROOT / "playbooks").glob("*.yml"))]
    assert unknown_commands(installed, names) == []
    (tmp_path / "inventory.yml").write_text(INVENTORY)
    settings = playbooks.environment(ANSIBLE_COLLECTIONS_PATH=str(installed.parents[2]))
    # This checks their syntax too.
    run("ansible-playbook", "-i", "inventory.yml", *names, "--list-hosts", cwd=tmp_path, env=settings)
