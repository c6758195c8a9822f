# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Services of real nodes as one story's fleet, with an inventory that says no more than the README's."""

from __future__ import annotations

import contextlib
import json
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest

from lab import processes
from lab.lab import Lab
from lab.layout import POSTGRES, NodeSettings, ServiceSettings
from lab.real import jars
from lab.real.node import TRUST_STORE
from lab.service import Service
from support.fleets.fleet import Fleet, Run, of_services

CASSANDRA = "cassandra-palantir"
RATE = 20
ONE_LEADER_SINCE = (0, 910, 0)
NEEDED = ("ansible_connection", "ansible_python_interpreter", "timelock_protocol", "timelock_ca_path")


class RealFleet(Fleet):
    """No health URL, no ports, and every wait as long as it is by default."""

    names_health = False

    def write(self, change: Callable[[dict[str, Any]], object] = lambda everything: None) -> None:
        def reduce(everything: dict[str, Any]) -> None:
            everything["vars"] = {name: everything["vars"][name] for name in NEEDED}
            services = everything["children"]["atlasdb_services"]
            services["vars"] = {"timelock_client_ssl": {"trustStorePath": TRUST_STORE, "trustStoreType": "PEM"}}
            change(everything)

        super().write(reduce)

    def succeed(self, playbook: str, *arguments: str) -> Run:
        run = self.play(playbook, *arguments)
        assert run.ok, run.tail
        return run

    def only(self, *services: Service) -> RealFleet:
        return RealFleet(self.lab, self.inventory.with_name("part"), list(services))

    def end_of(self, service: Service) -> dict[str, Any]:
        """How the service has ended, by the report of the last run."""
        return self.report()[0]["services"][service.name]["end"]

    def status_of(self, service: Service, *arguments: str) -> tuple[Run, dict[str, Any]]:
        file = self.inventory.with_name("status.json")
        run = self.play("status.yml", "--limit", service.name, "-e", f"timelock_status_file={file}", *arguments)
        return run, json.loads(file.read_text())["services"][service.name]["status"]


def service(
    name: str, nodes: int = 1, store: str = POSTGRES, leader: bool = False, initialize_async: bool = False
) -> ServiceSettings:
    members = [NodeSettings(f"{name}-{number}", 0) for number in range(1, nodes + 1)]
    return ServiceSettings(name, leader=leader, nodes=members, store=store, initialize_async=initialize_async)


@contextlib.contextmanager
def real_fleet(lab: Lab, folder: Path, *settings: ServiceSettings) -> Iterator[RealFleet]:
    """New services under load, ended after the block.

    At most one may be on Cassandra, where the connections of all real nodes come from one address.
    """
    if any(len(one.nodes) > 1 for one in settings) and (jars.client_version() or ()) >= ONE_LEADER_SINCE:
        pytest.skip("does not apply: from 0.910.0 on, a client refuses a leader block of several nodes")
    try:
        lab.add(list(settings))
        made = RealFleet(lab, folder, [lab.services[one.name] for one in settings])
        made.load(RATE)
        made.await_more_timestamps()
        yield made
    finally:
        processes.end(of_services(lab, [lab.services[one.name] for one in settings if one.name in lab.services]), 2)
