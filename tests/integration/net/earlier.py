# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Gets the recordings behind the digests, by playing their histories in the commit that has last renewed them."""

from __future__ import annotations

import io
import json
import subprocess
import sys
import tarfile
import tempfile
from collections.abc import Collection
from pathlib import Path

from run import ROOT

from .digests import FILE
from .recording import Lines


class NoEarlierRecordings(Exception):
    """They cannot be made here, for the reason that is given."""


def play_as_recorded(names: Collection[str]) -> dict[str, Lines]:
    """Return the recordings that this commit makes, with its own product, simulator and inputs."""
    commit = _run("git", "log", "-1", "--format=%H", "--", FILE).decode().strip()
    if not commit:
        raise NoEarlierRecordings(f"No commit has {FILE.name}.")
    print(f"Playing {len(names)} as of the commit {commit[:8]}.", file=sys.stderr)
    with tempfile.TemporaryDirectory(prefix="net-") as folder:
        with tarfile.open(fileobj=io.BytesIO(_run("git", "archive", commit))) as archive:
            archive.extractall(folder)
        return dict(json.loads(_run(sys.executable, Path(folder, "tests/run.py"), "net", "--print", *names)))


def _run(*command: str | Path) -> bytes:
    try:
        return subprocess.run(command, cwd=ROOT, capture_output=True, check=True).stdout
    except FileNotFoundError as error:
        raise NoEarlierRecordings(f"{command[0]} is not installed.") from error
    except subprocess.CalledProcessError as error:
        raise NoEarlierRecordings(error.stderr.decode(errors="replace")) from error
