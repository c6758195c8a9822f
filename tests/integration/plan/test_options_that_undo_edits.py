# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A run is refused before the stop if a Java option of a running node would undo its edit."""

from __future__ import annotations

import pytest

from lab.service import Node
from support.fleets.fleet import fleet, lab, wait_for

__all__ = ["lab"]

pytestmark = pytest.mark.long("faults")

LEADER_OPTION = "dw.atlasdb.leader.localServer"
SERVERS_OPTION = "dw.atlasdb-runtime.timelockRuntime.serversList.servers"


def _restart(node: Node, java_options: str) -> None:
    node.stop()
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("JAVA_TOOL_OPTIONS", java_options)
        node.start()
    wait_for(lambda: node.health() is None, f"{node.name} does not serve")


@pytest.mark.refuses("config-invalid")
def test_the_option_is_named_although_it_is_declared_harmless_and_the_run_works_without_it(lab, tmp_path):
    with fleet(lab, tmp_path, 1, rate=2) as services:
        (node,) = services.nodes
        services.set(atlasdb_config_harmless_keys=[LEADER_OPTION])
        _restart(node, f"-D{LEADER_OPTION}=https://localhost:3828")
        services.rest()
        assert any("config-invalid: " in reason and LEADER_OPTION in reason for reason in services.refused().reasons)

        _restart(node, "")
        services.load(2)
        services.migrate()

        _restart(node, f"-D{SERVERS_OPTION}={','.join(lab.timelock.urls)}")
        services.set(atlasdb_config_harmless_keys=[SERVERS_OPTION], timelock_server_urls=lab.timelock.urls[:2])
        process = node.process()
        run = services.play("server_list.yml")
        assert not run.ok and SERVERS_OPTION in " ".join(run.reasons), run.tail
        assert node.process() == process
