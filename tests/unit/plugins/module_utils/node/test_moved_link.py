# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A deployment moves the link to the current release."""

from __future__ import annotations

import os
import re
from dataclasses import replace
from pathlib import Path

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.node import info
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.files.epoch import obey
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.moved_link import check_release_link_not_moved
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.node.hosts import OLD, RUN


def deploy(host, release: str) -> None:
    (host.folder / "releases" / release / "conf").mkdir(parents=True, exist_ok=True)
    (host.folder / "current").unlink(missing_ok=True)
    (host.folder / "current").symlink_to(f"releases/{release}")
    host.config = host.folder / "current/conf/install.yml"
    if not host.config.exists():
        host.config.write_bytes(OLD)


@pytest.fixture
def deployed(host):
    deploy(host, "1")
    obey(host.node().install, RUN)
    return host


def test_a_hold_that_stays_behind_is_named_until_the_link_is_back(deployed):
    deployed.hold()
    deploy(deployed, "2")
    refusal = check_release_link_not_moved(deployed.node(), RUN.run_id)
    assert re.search("/releases/1 .*/releases/2", refusal.found) and "/releases/1" in refusal.do
    assert [(one["found"], one["is_grave"]) for one in info.look(deployed.node(), [], [])["objections"]] == [
        (refusal.found, False)
    ]
    assert check_release_link_not_moved(deployed.node(), "a later run") is None
    deploy(deployed, "1")
    assert check_release_link_not_moved(deployed.node(), RUN.run_id) is None


def test_a_staged_file_that_stays_behind_counts_before_the_stop_alone(deployed):
    Path(deployed.node().install.staged).touch()
    deploy(deployed, "2")
    assert check_release_link_not_moved(deployed.node(), RUN.run_id, is_staged_enough=True)
    assert check_release_link_not_moved(deployed.node(), RUN.run_id) is None


def test_a_neighbour_that_is_held_in_the_next_folder_is_no_earlier_release(deployed):
    deployed.hold()
    marker = os.path.realpath(deployed.node().install.marker)
    deploy(deployed, "2")
    node = deployed.node()
    assert check_release_link_not_moved(replace(node, service=replace(node.service, name="billing")), None) is None
    os.utime(marker, (os.lstat(deployed.folder / "current").st_ctime + 1,) * 2)
    assert check_release_link_not_moved(node, RUN.run_id) is None
