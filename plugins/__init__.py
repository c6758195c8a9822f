# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Ends a run whose controller is too old, of which Ansible itself only warns.

Ansible imports this file as soon as it reads the name of any plugin or module of the collection, and before it compiles
one. A task would come too late for the callback. This file must load on an older Python, and is never sent to a node.
"""

from __future__ import annotations

import multiprocessing
import re
import sys

MIN_ANSIBLE_CORE = "2.22"
MIN_PYTHON = "3.14"


def _require_supported_controller() -> None:
    from ansible.errors import AnsibleError
    from ansible.release import __version__ as core

    python = ".".join(map(str, sys.version_info[:3]))
    if _parse_series(core) >= _parse_series(MIN_ANSIBLE_CORE) and _parse_series(python) >= _parse_series(MIN_PYTHON):
        return
    message = (
        f"The collection atlasdb.timelock needs ansible-core {MIN_ANSIBLE_CORE} or later on Python {MIN_PYTHON} or"
        f" later, not {core} on Python {python}: install both as its README says."
    )
    # A worker, which loads filters, must not exit. Elsewhere Ansible would take an error for a misspelt module.
    raise AnsibleError(message) if multiprocessing.parent_process() else SystemExit(message)


def _parse_series(version: str) -> list[int]:
    return [int(number) for number in re.findall(r"\d+", version)[:2]]


# Only a run is ended. ansible-doc imports every installed collection, and ansible-test does so with a node's Python.
if "ansible.executor.task_queue_manager" in sys.modules:
    _require_supported_controller()
