# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Two nodes have one file, whose leader block names only the node itself. No run starts both with it."""

from __future__ import annotations

import re

import pytest

from lab.checker import check_folder
from lab.service import Node
from support.faults import failed_starts
from support.fleets.fleet import ACTIVE, Fleet, fleet, lab, wait_for

__all__ = ["lab"]

pytestmark = pytest.mark.long("faults")


def _let_each_lead_itself(services: Fleet) -> tuple[Node, Node]:
    """Return the two nodes, of which only the first runs."""
    first, second = services.nodes
    for node in (first, second):
        node.stop()
    for node, other in ((first, second), (second, first)):
        text = node.config_path.read_text().replace("quorumSize: 2", "quorumSize: 1")
        node.config_path.write_text(re.sub(rf"(?m)^ *- .*:{other.port}\n", "", text))
    first.start()
    first.wait_healthy()
    return first, second


def test_a_second_node_that_has_joined_on_timelock_is_not_rolled_back_beside_the_first(lab, tmp_path):
    with fleet(lab, tmp_path, 2) as services:
        _first, second = _let_each_lead_itself(services)
        group = services.services[0].name
        services.write(lambda all_: all_["children"]["atlasdb_services"]["children"][group]["hosts"].pop(second.name))
        services.migrate()
        second.start()
        wait_for(second.mode, "the second node does not listen")
        services.set(timelock_quiet_seconds=1)
        services.migrate()
        services.assert_migrated()

        run = services.play("reverse.yml")

        services.await_more_timestamps()
        services.assert_clean()
        assert any("reverse-multi-node" in reason and "names only one node" in reason for reason in run.reasons)
        services.assert_on_timelock()


def test_two_that_serve_are_an_alarm_and_a_failed_migration_brings_back_only_one(lab, tmp_path):
    with fleet(lab, tmp_path, 2) as services:
        (service,), (first, second) = services.services, _let_each_lead_itself(services)
        services.set(timelock_quiet_seconds=1)
        second.start()

        def has_gone_back() -> bool:
            return any(not one.ok for one in check_folder(lab.layout.journal) if one.service == service.name)

        wait_for(has_gone_back, "the checker finds no timestamp that went back")
        status = services.play("status.yml")
        assert not status.ok and "second-timestamp-service" in " ".join(status.said()), status.tail
        for node in (first, second):
            failed_starts.fail(node)

        run = services.play("migrate.yml")

        assert f"So {second.name} must stay held" in " ".join(run.verdict), run.tail
        assert (services.store(service)[0], first.mode(), second.process()) == (ACTIVE, "leader", None)
