# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Another ansible-core than the environment's."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path


def install_core(version: str, folder: Path) -> None:
    """Install it in `folder`. A run that has this folder as its PYTHONPATH uses it."""
    pip = [sys.executable, "-m", "pip", "install", "-q", "--no-deps", "--no-compile", f"--target={folder}"]
    subprocess.run([*pip, f"ansible-core=={version}"], check=True)
