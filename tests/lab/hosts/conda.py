# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Programs that Debian lacks, from conda-forge. They are kept in the user's cache."""

from __future__ import annotations

import shutil
import subprocess
from pathlib import Path

from lab.hosts import image


def installed(*packages: str) -> Path:
    """The folder that has these packages. Raises NotAvailable."""
    folder = image.cache() / f"conda-{'-'.join(packages).replace('=', '-')}"
    whole, named = folder / "whole", " and ".join(packages)
    if not whole.exists():
        if shutil.which("micromamba") is None:
            raise image.NotAvailable(f"Install micromamba, which gets {named} from conda-forge.")
        shutil.rmtree(folder, ignore_errors=True)
        command = ["micromamba", "create", "--quiet", "--yes", "--prefix", str(folder), "--channel", "conda-forge"]
        done = subprocess.run([*command, *packages], capture_output=True, text=True, check=False)
        if done.returncode:
            raise image.NotAvailable(f"micromamba cannot install {named}: {done.stderr.strip()[-200:]}")
        whole.touch()
    return folder
