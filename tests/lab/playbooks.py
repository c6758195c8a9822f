# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the collection's playbooks on a lab, as its user would."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
CALLBACKS = Path(__file__).resolve().parent / "callback"


def command(inventory: Path, playbook: str, *arguments: str) -> list[str]:
    """The command line: ansible-playbook -i INVENTORY playbooks/PLAYBOOK."""
    program = str(Path(sys.executable).parent / "ansible-playbook")
    return [program, "-i", str(inventory), str(Path("playbooks", playbook)), *arguments]


def environment(**more: str) -> dict[str, str]:
    """The environment of a run: that of this process, without what only Python's own tests need."""
    return {key: value for key, value in os.environ.items() if key != "PYTHONPATH"} | more


def unpack_release(commit: str, folder: Path) -> Path | None:
    """Make `folder` a collections path with that commit. Return the collection, or None if the clone lacks it."""
    archive = subprocess.run(["git", "archive", commit], cwd=ROOT, capture_output=True, check=False)
    if archive.returncode != 0:
        return None
    collection = folder / "ansible_collections/atlasdb/timelock"
    collection.mkdir(parents=True)
    subprocess.run(["tar", "-x"], input=archive.stdout, cwd=collection, check=True)
    return collection


def run_in_steps(inventory: Path, playbook: str, log: Path) -> bool:
    """Run a playbook, with its steps written to the end of ``log`` as they happen; whether it ended well."""
    settings = environment(ANSIBLE_STDOUT_CALLBACK="atlasdb.timelock.progress")
    with log.open("a", encoding="utf-8") as output:
        run = subprocess.run(
            command(inventory, playbook), cwd=ROOT, env=settings, check=False, stdout=output, stderr=subprocess.STDOUT
        )
    return run.returncode == 0
