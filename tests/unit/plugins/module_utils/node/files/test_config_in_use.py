# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A real process names its configuration files, and the inventory names the same or others."""

from __future__ import annotations

import subprocess

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.files.config_in_use import (
    find_config_path_mismatches,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.processes.procfs import Processes


@pytest.mark.parametrize(
    ("paths", "expected"),
    [
        (["install.yml", "runtime.yml"], []),
        (["current/install.yml"], []),
        (["read-without-being-named.yml"], []),
        (["install.yml.bak", "runtime.yml"], [("install.yml", True)]),
        (["install.yml", "../another-node/runtime.yml"], [("runtime.yml", False)]),
    ],
)
def test_the_file_that_a_service_names_in_place_of_the_inventorys_is_found(tmp_path, paths, expected):
    for name in ("install.yml", "runtime.yml"):
        (tmp_path / name).touch()
    (tmp_path / "current").symlink_to(tmp_path)
    command = ["sh", "-c", "echo; read line", "install.yml", f"--runtime={tmp_path}/runtime.yml"]
    with subprocess.Popen(command, cwd=tmp_path, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as service:
        service.stdout.readline()
        found = find_config_path_mismatches(Processes(), [service.pid], [str(tmp_path / path) for path in paths])
    assert [(one["named"], one["is_backup"]) for one in found] == [(str(tmp_path / n), is_it) for n, is_it in expected]
