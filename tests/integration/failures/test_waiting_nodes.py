# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Nodes that run and do not serve, with the README's inventory: no health URL shows it."""

from __future__ import annotations

import pytest

from lab.layout import write_whole
from support.faults import failed_starts
from support.fleets.fleet import fleet, lab

__all__ = ["lab"]

pytestmark = pytest.mark.long("faults")


def initialize_async(node):
    write_whole(node.config_path, node.config_path.read_text().replace("Async: false", "Async: true"), 0o600)


def test_a_second_node_that_waits_fails_the_run_with_the_cause_from_its_log(lab, tmp_path):
    with fleet(lab, tmp_path, 2, rate=2, names_health=False) as services:
        first, second = services.nodes
        for node in services.nodes:
            initialize_async(node)
            node.stop()
            node.start()
        services.await_more_timestamps()
        failed_starts.cut_off_from_timelock(second)
        services.set_for(second, atlasdb_start_timeout=25)
        run = services.play("migrate.yml")
        assert not run.ok, run.tail
        (service,) = services.report()[0]["services"].values()
        assert service["end"]["serving"] == [first.name], run.tail
        assert "Could not contact the TimeLock Server" in service["end"]["failure"]["found"], run.tail
        assert str(second.log_path) in service["end"]["failure"]["found"]
        services.assert_clean()
