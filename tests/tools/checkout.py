# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The files of the checkout: what git tracks, and what it would track if it were added."""

from __future__ import annotations

import shutil
import subprocess
from pathlib import Path

from run import ROOT

# The checkout may belong to another user than the one who tests it.
GIT = ("git", "-c", "safe.directory=*")


def files() -> list[str]:
    """Paths relative to ROOT, sorted. Raises CalledProcessError where git fails."""
    return _listed("ls-files", "--cached", "--others", "--exclude-standard")


def added_since(commit: str) -> list[str]:
    """The files that the commit did not have, under any name. Raises LookupError where git does not know it."""
    known = subprocess.run([*GIT, "cat-file", "-e", f"{commit}^{{commit}}"], cwd=ROOT, capture_output=True, check=False)
    if known.returncode != 0:
        raise LookupError(f"this clone has no history back to {commit[:7]}")
    old = set(_lines("ls-tree", "-r", "--name-only", commit))
    # Each move is followed in its own commit, where the file is still nearly the same.
    changes = ("--find-renames", "--diff-filter=R", "--name-status")
    for line in _lines("log", "--reverse", "--format=", *changes, f"{commit}..") + _lines("diff", *changes, "HEAD"):
        _likeness, before, after = line.split("\t")
        if before in old:
            old.add(after)
    return [name for name in files() if name not in old]


def _lines(*command: str) -> list[str]:
    said = subprocess.run([*GIT, *command], cwd=ROOT, stdout=subprocess.PIPE, check=True, text=True).stdout
    return [line for line in said.splitlines() if line]


def _listed(*command: str) -> list[str]:
    listed = subprocess.run([*GIT, *command, "-z"], cwd=ROOT, stdout=subprocess.PIPE, check=True).stdout.decode()
    return sorted(name for name in set(listed.split("\0")) if name and (ROOT / name).is_file())


UNSHIPPED = (".ci/", "collections/", "extensions/", "tests/")


def shipped() -> list[str]:
    """Those of the files that are in the collection as its users get it."""
    return [name for name in files() if not name.startswith(UNSHIPPED)]


def copy_shipped_to(destination: Path) -> None:
    """Replace destination by a copy of the shipped files, without anything that tools have made beside them."""
    shutil.rmtree(destination, ignore_errors=True)
    for name in shipped():
        target = destination / name
        target.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy2(ROOT / name, target, follow_symlinks=False)
