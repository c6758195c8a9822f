# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The inputs that users can have much of, each with its usual size."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import NamedTuple

from bench.growth import controller, fleets, nodes, outage
from bench.growth.controller import Work, planning, reporting


class Case(NamedTuple):
    """``prepare(size, folder)`` makes an input of ``what``, and returns the work on it, which alone is measured."""

    what: str
    usual: int
    prepare: Callable[[int, Path], Work]


_build_wide_migrated_service = partial(fleets.build_wide_service, is_migrated=True)
_build_cassandra_with_sessions = partial(fleets.build_service_with_sessions, cassandra="172.0.0.1")

CASES = {
    "services": Case("embedded services: plan, status and their JSON", 100, planning(fleets.build_embedded_fleet)),
    "migrated": Case("migrated services, each with a namespace", 100, planning(fleets.build_migrated_fleet)),
    "rollback": Case("services to roll back", 100, planning(fleets.build_migrated_fleet, direction="reverse")),
    "stores": Case("services, half of them on Cassandra, ten to a cluster", 100, planning(fleets.build_mixed_fleet)),
    "dependents": Case("services, half of which depend on another", 100, planning(fleets.build_fleet_with_dependents)),
    "saved": Case("services, compared with a saved plan", 100, controller.prepare_applying_saved_plan),
    "report": Case("services: verdict, and report with its page", 20, reporting(fleets.build_embedded_fleet)),
    "failures": Case("the same, all failed", 20, reporting(fleets.build_embedded_fleet, has_failed=True)),
    "hosts": Case("hosts in the inventory: their variables", 150, controller.prepare_inventory),
    "namespaces": Case("other namespaces on TimeLock, beside 20 services", 1000, planning(fleets.build_busy_timelock)),
    "nodes": Case("nodes of one service: plan", 20, planning(fleets.build_wide_service)),
    "nodes-back": Case("the same for a rollback", 20, planning(_build_wide_migrated_service, direction="reverse")),
    "nodes-report": Case("the same for the report", 20, reporting(fleets.build_wide_service)),
    "sessions": Case("sessions at PostgreSQL", 600, controller.prepare_sessions),
    "connections": Case("connections to Cassandra", 600, planning(_build_cassandra_with_sessions)),
    "punches": Case("rows in a `_punch` that must be scanned: a whole migration", 15_000, outage.prepare_punches),
    "record": Case("rollbacks in a record", 10, controller.prepare_record),
    "runs": Case("earlier runs in the report folder", 100, controller.prepare_report_folder),
    "journal": Case("lines of a service in a journal", 400, controller.prepare_journal_summary),
    "keys": Case("keys in a configuration: read, edit and patch", 400, nodes.prepare_configuration_with_keys),
    "scalar": Case("lines of a block scalar in it", 400, nodes.prepare_configuration_with_block_scalar),
    "processes": Case("processes on a host", 300, nodes.prepare_processes),
    "sockets": Case("sockets on a host", 2000, nodes.prepare_sockets),
    "pods": Case("pods of a workload, with 20 sessions each", 20, nodes.prepare_pods),
    "log": Case("lines of a log", 1000, nodes.prepare_log),
    "jars": Case("jars of a service", 500, nodes.prepare_jars),
    "certificates": Case("certificates in a trust store", 150, nodes.prepare_certificates),
    "secrets": Case("secrets to mask", 100, nodes.prepare_secrets),
}
