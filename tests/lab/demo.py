# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Services move to TimeLock under load, and a checker judges every timestamp they took."""

from __future__ import annotations

import json
import os
import shutil
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

from lab import clusters
from lab.checker import ServiceReport, check_folder
from lab.kubernetes import programs
from lab.kubernetes.cluster import cluster_for_a_while
from lab.kubernetes.lab import beside, write_inventory
from lab.kubernetes.shape import STATEFUL_SET, Shape
from lab.kubernetes.workload import Workload
from lab.lab import Lab, services_named, take_down
from lab.layout import DEFAULT_VERSION, MANAGERS, POSTGRES
from lab.playbooks import run_in_steps

LOAD_SECONDS = 3
MIXED = "mixed"
KUBERNETES = "kubernetes"


class DemoFailed(Exception):
    """A part of the demonstration did not do what it shows."""


def demonstrate(folder: Path, store: str) -> int:
    """Run the demonstration in ``folder``; 0 where all of it did what it shows.

    ``store``: of both services, or MIXED for one of each kind. Raises RuntimeError when it cannot be had here.
    """
    stores = [POSTGRES, clusters.DEFAULT] if store == MIXED else [store]
    clusters.require([name for name in stores if name != POSTGRES])
    return _exit_code(folder, lambda: _on_hosts(folder, stores))


def demonstrate_on_kubernetes(folder: Path, store: str) -> int:
    """The same with one StatefulSet. Raises NotAvailable and RuntimeError when it cannot be had here."""
    if store != POSTGRES:
        raise RuntimeError("The demo on Kubernetes has PostgreSQL alone: leave out STORE.")
    return _exit_code(folder, lambda: _on_kubernetes(folder))


def _exit_code(folder: Path, demonstration: Callable[[], None]) -> int:
    try:
        demonstration()
    except DemoFailed as error:
        print(f"\nFAILED: {error}\nThe lab's logs are in {folder}.", file=sys.stderr)
        return 1
    finally:
        take_down(folder)
    return 0


def _on_hosts(folder: Path, stores: list[str]) -> None:
    services = services_named(["orders", "users"], 3, list(MANAGERS), DEFAULT_VERSION, stores=stores)
    placed = " and ".join(f"{service.name} on {clusters.described(service.store)}" for service in services)
    _say(f"Making a fleet: three TimeLock servers, and the services {placed}, of three nodes each")
    _migrate(Lab.up(folder, services), "both services to TimeLock. They take")


def _on_kubernetes(folder: Path) -> None:
    _say(f"Starting Kubernetes {programs.VERSION} in namespaces of its own. The first time downloads its programs")
    with cluster_for_a_while(folder / "cluster") as cluster:
        _say("Making three TimeLock servers, PostgreSQL, and the StatefulSet orders of three pods")
        lab = beside(cluster, folder)
        os.environ.update(cluster.environment())
        cluster.make_namespace("demo")
        orders = lab.services["orders"] = Workload(cluster, lab, "demo", "orders", Shape(STATEFUL_SET, 3))
        orders.start()
        orders.wait_healthy()
        write_inventory(lab.layout.inventory, lab, [orders])
        _migrate(lab, "the service to TimeLock. It takes")


def _migrate(lab: Lab, who: str) -> None:
    _load(lab)
    _say("plan.yml: says what would be done, and changes nothing")
    _play(lab, "plan.yml")
    _say(f"migrate.yml: moves {who} timestamps before and after")
    _play(lab, "migrate.yml")
    _load(lab)
    _say("migrate.yml once more: nothing is left to do")
    _play(lab, "migrate.yml")
    _say("status.yml: says where each service is")
    _play(lab, "status.yml")
    lab.load_off()
    _say("Checking every timestamp that a node took")
    _judge(lab)


def _say(text: str) -> None:
    print(text, flush=True)


def _load(lab: Lab) -> None:
    lab.load_on()
    time.sleep(LOAD_SECONDS)


def _play(lab: Lab, playbook: str) -> None:
    if not run_in_steps(lab.layout.inventory, playbook, _log(lab)):
        raise DemoFailed(f"{playbook} failed: see the end of {_log(lab)}.")


def _log(lab: Lab) -> Path:
    return lab.layout.folder / "demo.log"


def _judge(lab: Lab) -> None:
    reports = lab.check()
    ends = _report_of_the_migration(lab)
    for report in reports:
        end = ends[report.service]
        if not report.ok or report.first_after is None or report.first_after <= int(end["ts"]):
            raise DemoFailed("\n".join(["Timestamps are not what they must be.", *report.lines()]))
        _say(
            f"  {report.service}: {report.timestamps} timestamps, none twice and none after a larger one. "
            f"It was down for {end['outage_seconds']:.1f} s"
        )
    if {report.service for report in reports} != set(lab.services):
        raise DemoFailed("The checker has not seen every service.")
    _control(lab)
    _say(f"The report of the migration: {min(lab.layout.reports.glob('*.html'))}")
    _say(f"What the playbooks said: {_log(lab)}")


def _report_of_the_migration(lab: Lab) -> dict:
    """The services as the first run of migrate.yml left them."""
    first = min(lab.layout.reports.glob("*.json"))
    services = json.loads(first.read_text(encoding="utf-8"))["services"]
    return {name: service["end"] for name, service in services.items()}


def _control(lab: Lab) -> None:
    """The same history with one timestamp put back must not pass: a checker that cannot fail proves nothing."""
    with tempfile.TemporaryDirectory() as place:
        copy = Path(place) / "journal"
        shutil.copytree(lab.layout.journal, copy)
        falsified = max(copy.rglob("*.journal"), key=lambda path: path.stat().st_size)
        lines = falsified.read_text(encoding="utf-8").splitlines()
        start, end, _lower, _upper = lines[-1].split()
        lines[-1] = f"{start} {end} 1 1"
        falsified.write_text("\n".join(lines) + "\n", encoding="utf-8")
        caught: list[ServiceReport] = [report for report in check_folder(copy) if not report.ok]
    if not caught:
        raise DemoFailed("The checker passes a history in which a timestamp went back.")
    _say("  With one of them put back, the same check finds it")
