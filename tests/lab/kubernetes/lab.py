# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""PostgreSQL and TimeLock beside a cluster, and the inventory of its workloads."""

from __future__ import annotations

from collections.abc import Iterable
from pathlib import Path
from typing import Any

import yaml

from lab import inventory
from lab.kubernetes.cluster import Cluster
from lab.kubernetes.machine import ADDRESS
from lab.kubernetes.workload import Workload
from lab.lab import Lab


def beside(cluster: Cluster, folder: Path, lab_class: type[Lab] = Lab) -> Lab:
    """A lab without services in the cluster's network, which pods reach. Raises as Lab.up does."""
    with cluster.inside():
        return lab_class.up(folder, [], address=ADDRESS)


def add_to(everything: dict[str, Any], workloads: Iterable[Workload]) -> None:
    """To the group `all` of a lab's inventory: one host for each workload."""
    hosts = everything["children"]["atlasdb_services"].setdefault("hosts", {})
    for workload in workloads:
        hosts |= {host: workload.variables() | {"atlasdb_service_unit": unit} for host, unit in workload.units.items()}


def write_inventory(path: Path, lab: Lab, workloads: Iterable[Workload]) -> None:
    document = yaml.safe_load(inventory.render(lab.layout, [], lab.settings.timelock_urls))
    add_to(document["all"], workloads)
    path.write_text("# written by the lab\n" + yaml.safe_dump(document, sort_keys=False))
