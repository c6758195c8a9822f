# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Appends a line to the file LAB_MODULE_CALLS when a module's code starts. Python imports this file by itself."""

from __future__ import annotations

import os
import platform
import re
import sys
from typing import Any

MODULE = re.compile(r"/(?:ansible|plugins)/modules/(\w+)\.py$")

# A service that a module starts must inherit neither variable.
CALLS = os.environ.pop("LAB_MODULE_CALLS")
del os.environ["PYTHONPATH"]


def _note_module(event: str, arguments: tuple[Any, ...]) -> None:
    if event == "exec" and (found := MODULE.search(arguments[0].co_filename)) and found[1] != "__init__":
        with open(CALLS, "a", encoding="utf-8") as calls:
            calls.write(f"{found[1]} {platform.python_version()}\n")


sys.addaudithook(_note_module)
