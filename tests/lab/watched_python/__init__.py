# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A Python for one node, which writes down its own version for each of Ansible's modules that it runs."""

from __future__ import annotations

import shlex
from pathlib import Path
from typing import NamedTuple

SCRIPT = """\
#!/bin/sh
PYTHONPATH={watcher} LAB_MODULE_CALLS={calls} exec {python} "$@"
"""


class ModuleCall(NamedTuple):
    module: str
    python_version: str


class WatchedPython:
    """Runs `python`. Name `path` as ansible_python_interpreter."""

    def __init__(self, path: Path, python: Path):
        self.path = path
        self._calls = path.with_name(f"{path.name}.calls")
        self._calls.touch()
        words = {"watcher": Path(__file__).parent, "calls": self._calls, "python": python}
        path.write_text(SCRIPT.format_map({name: shlex.quote(str(word)) for name, word in words.items()}))
        path.chmod(0o755)

    def take_calls(self) -> set[ModuleCall]:
        """Return the calls since this was last asked."""
        lines = self._calls.read_text().splitlines()
        self._calls.write_text("")
        return {ModuleCall(*line.split()) for line in lines}
