# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Programs that Debian lacks, from conda-forge. Most are kept in the user's cache."""

from __future__ import annotations

import shutil
import subprocess
from pathlib import Path

from lab.hosts import image


def installed(*packages: str) -> Path:
    """The folder in the cache that has these packages. Raises NotAvailable."""
    folder = image.cache() / f"conda-{'-'.join(packages).replace('=', '-')}"
    whole = folder / "whole"
    if not whole.exists():
        shutil.rmtree(folder, ignore_errors=True)
        install(folder, *packages)
        whole.touch()
    return folder


def install(folder: Path, *packages: str) -> None:
    """Make `folder`, with these packages. They work only at that path. Raises NotAvailable."""
    named = " and ".join(packages)
    if shutil.which("micromamba") is None:
        raise image.NotAvailable(f"Install micromamba, which gets {named} from conda-forge.")
    command = ["micromamba", "create", "--quiet", "--yes", "--prefix", str(folder), "--channel", "conda-forge"]
    done = subprocess.run([*command, *packages], capture_output=True, text=True, check=False)
    if done.returncode:
        raise image.NotAvailable(f"micromamba cannot install {named}: {done.stderr.strip()[-200:]}")
