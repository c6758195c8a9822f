# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The controller loses one of two nodes of each service: one before the invalidation, and one after it.

Once the run has ended the nodes are reached again, and a second run must end it for all of them.
"""

from __future__ import annotations

import pytest

from lab.hosts import network
from support.fleets.fleet import ACTIVE, INVALIDATED
from support.fleets.host_fleet import HostFleet, host_fleet

pytestmark = pytest.mark.long("hosts")

SERVICES = {step.replace("_", "-"): step for step in ("stop", "restart_others")}
"""Services by the step in which a node of theirs is lost."""
ENDS = {
    "stop": (ACTIVE, ["leader", "leader"], []),
    "restart-others": (INVALIDATED, ["timelock", None], ["restart-others-2"]),
}
"""Of each service its store, how its nodes serve, and which are held."""


def _look(fleet: HostFleet, name: str) -> tuple:
    service = fleet.lab.services[name]
    held = [node.name for node in service.nodes if node.config_path.read_bytes().startswith(b"# held by")]
    return fleet.store(service)[0], [node.mode() for node in service.nodes], held


def test_a_lost_node_has_its_service_put_back_before_the_point_of_no_return_and_costs_only_itself_after(tmp_path):
    with host_fleet(tmp_path, dict.fromkeys(SERVICES, 2), rate=2) as fleet:
        fleet.set(
            timelock_waves=[len(SERVICES)], timelock_max_failed_services=len(SERVICES), timelock_session_wait=5,
            ansible_timeout=5, ansible_ssh_retries=1,
        )  # fmt: skip
        run = fleet.begin("migrate.yml", breakpoints=tuple(f"begin-{step}" for step in SERVICES.values()))
        try:
            for name, step in SERVICES.items():
                run.wait_at(f"begin-{step}")
                fleet.lab.services[name].nodes[1].on.forget(network.HUB_ADDRESS)
                run.go_on(f"begin-{step}")
            run.wait()
        finally:
            run.kill()
        for service in fleet.services:
            service.nodes[1].on.remember(network.HUB_ADDRESS)

        assert {name: _look(fleet, name) for name in SERVICES} == ENDS, run.tail
        said = {name: " ".join(line for line in run.verdict if line.startswith(f"{name}:")) for name in SERVICES}
        ends = [service["end"]["outcome"] for service in fleet.report()[0]["services"].values()]
        assert ends == ["failed"] * len(SERVICES) and all(f"{name}-2" in said[name] for name in SERVICES), said

        fleet.migrate()

        fleet.assert_migrated()
