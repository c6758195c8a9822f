# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import os

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.files.plain_file import (
    is_mount,
    require_plain,
    why_not_writable,
)
from ansible_collections.atlasdb.timelock.tests.unit.refusing import refused


def test_a_mounted_file_is_told_by_the_mount_table_also_with_a_space_in_its_name(tmp_path):
    path = tmp_path / "install file.yml"
    path.touch()
    table = tmp_path / "mountinfo"
    named = str(path).replace(" ", "\\040")
    root = "36 35 98:0 /a / rw,noatime shared:1 - ext3 /dev/root rw"
    table.write_text(f"{root}\n37 36 98:0 /b {named} rw - ext3 /dev/root rw\n")
    assert is_mount(str(path), str(table))
    assert not is_mount(str(tmp_path / "other.yml"), str(table))


@pytest.mark.parametrize("kind", ["missing", "folder", "link", "fifo"])
def test_only_a_regular_file_is_plain(tmp_path, kind):
    path = tmp_path / "install.yml"
    make = {"folder": path.mkdir, "link": lambda: path.symlink_to("other"), "fifo": lambda: os.mkfifo(path)}
    make.get(kind, lambda: None)()
    assert refused(require_plain, str(path)).code == ("hold-impossible" if kind == "link" else "config-missing")


def test_a_full_disk_and_a_folder_that_is_not_writable_have_their_own_advice(tmp_path, monkeypatch, snapshot):
    path = tmp_path / "install.yml"
    path.write_text("x")
    assert why_not_writable(str(path)) is None
    real = os.statvfs(tmp_path)
    monkeypatch.setattr(os, "statvfs", lambda _folder: os.statvfs_result((*real[:4], 1, *real[5:])))
    assert why_not_writable(str(path)).do.replace(str(tmp_path), "DIR") == snapshot
    monkeypatch.setattr(os, "statvfs", lambda _folder: real)
    monkeypatch.setattr(os, "access", lambda _name, _mode: False)
    assert "ansible_become" in why_not_writable(str(path)).do
