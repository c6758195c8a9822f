# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A simulated migration on a Cassandra whose _punch must be scanned. Only the product and its playbooks are real."""

from __future__ import annotations

from pathlib import Path
from typing import Any
from unittest import mock

from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.punch import encode_time_as_punch_key

from bench.growth.controller import Work
from histories import servers
from histories.controller import simulating
from histories.history import Command, History
from histories.simulation import Simulation
from histories.world import CASSANDRA, INVALIDATED


def prepare_punches(count: int, _folder: Path) -> Work:
    old_rows = [{"key": encode_time_as_punch_key(60_000 * minute), "column2": ~1} for minute in range(count)]
    scan_new_rows = servers.Cassandra.scan

    def scan(cassandra: servers.Cassandra, *arguments: object) -> list[Any]:
        return [*scan_new_rows(cassandra, *arguments), *old_rows]

    def migrate() -> None:
        with simulating(), mock.patch.multiple(servers.Cassandra, partitioner="Murmur3Partitioner", scan=scan):
            simulation = Simulation(History((), setup=CASSANDRA))
            simulation.replay([Command("migrate.yml")])
        if simulation.world.store != INVALIDATED:
            raise RuntimeError(f"The migration has failed: {simulation.screen.text}")

    return migrate
