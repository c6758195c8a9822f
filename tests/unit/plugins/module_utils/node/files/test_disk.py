# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import errno
import os
from unittest.mock import Mock

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.files import disk
from ansible_collections.atlasdb.timelock.tests.unit.refusing import refused


@pytest.mark.parametrize("make", [os.mkfifo, os.mkdir], ids=["pipe", "folder"])
def test_what_took_the_place_of_a_file_when_it_is_opened_is_refused_and_not_waited_for(
    tmp_path, monkeypatch, make, snapshot
):
    path = tmp_path / "install.yml"
    path.write_bytes(b"atlasdb: {}\n")
    assert disk.read(str(path)) == b"atlasdb: {}\n"
    whole = os.open

    def open_another(name, flags):
        path.unlink()
        make(path)
        return whole(name, flags)

    monkeypatch.setattr(os, "open", open_another)
    assert refused(disk.read, str(path)).found.replace(str(tmp_path), "DIR") == snapshot


@pytest.mark.parametrize(("number", "code"), [(errno.EIO, "config-not-writable"), (errno.EACCES, "config-missing")])
def test_a_broken_disk_is_a_fault_of_the_node_and_no_missing_file(monkeypatch, number, code):
    monkeypatch.setattr(disk.sizes, "open_regular_file", Mock(side_effect=OSError(number, os.strerror(number))))
    assert refused(disk.read, "/etc/orders.yml").code == code
