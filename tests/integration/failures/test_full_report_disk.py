# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A migration whose report folder is on a full disk."""

from __future__ import annotations

from pathlib import Path

import pytest

from lab.lab import Lab
from support.fleets.fleet import fleet, lab
from support.machine import mounts

__all__ = ["lab"]


@pytest.mark.long("faults")
@pytest.mark.skipif(not mounts.MAY_MOUNT, reason="not permitted: a mount")
def test_the_run_ends_well_and_names_the_node_that_has_no_patch(lab: Lab, tmp_path: Path) -> None:
    with fleet(lab, tmp_path, 1, rate=2) as services:
        services.reports.mkdir()
        unmount = mounts.disk_of_its_own(services.reports)
        try:
            mounts.filled(services.reports)
            run = services.migrate()
            assert not list(services.reports.glob("*.patch"))
        finally:
            unmount()
        screen = "\n".join(run.last_screen)
        assert "No space left on device" in screen, run.tail
        assert any(services.nodes[0].name in line for line in run.said("Show the result of each service")), run.tail
