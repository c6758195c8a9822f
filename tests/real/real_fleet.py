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

from lab import ports, processes
from lab.lab import Lab
from lab.layout import POSTGRES, NodeSettings, ServiceSettings, write_whole
from lab.real import ledger
from lab.real.node import TRUST_STORE, RealNode
from lab.service import Service
from support.fleets.fleet import Fleet, Run, of_services

CASSANDRA = "cassandra-palantir"
RATE = 20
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

    def assert_clean(self) -> None:
        """No timestamp went back, each service commits transactions, and no acknowledged write is lost or hidden."""
        for one in self.services:
            ledger.await_writes(self.lab.layout.journal, one.name)
            assert ledger.judge(self.lab.layout.journal, one.name).faults == []
        super().assert_clean()

    def add_node(self, service: Service) -> None:
        """A further node with the configuration of the first, in the inventory too. It is not started."""
        first = service.nodes[0]
        settings = NodeSettings(f"{service.name}-{len(service.nodes) + 1}", ports.free_port())
        node = RealNode(self.lab.layout, self.lab.settings.lab_id, service.settings, settings)
        node.write("", [], self.lab.layout.trust_store)
        text = first.config_path.read_text().replace(f"port: {first.port}}}", f"port: {node.port}}}")
        write_whole(node.config_path, text, 0o600)
        service.settings.nodes.append(settings)
        service.nodes.append(node)
        self.write()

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
    try:
        lab.add(list(settings))
        made = RealFleet(lab, folder, [lab.services[one.name] for one in settings])
        made.load(RATE)
        made.await_more_timestamps()
        made.assert_clean()
        yield made
    finally:
        processes.end(of_services(lab, [lab.services[one.name] for one in settings if one.name in lab.services]), 2)
