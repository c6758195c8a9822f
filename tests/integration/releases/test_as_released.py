# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Inventories, playbooks and module calls that a release has carried out still work.

`as_released/VERSION` has what was new in that version, for these services. Nothing there is ever changed. What belongs
to one lab comes from the variable `lab`.
"""

from __future__ import annotations

import json
import os
import shutil
from pathlib import Path
from urllib.parse import urlsplit

import pytest
import yaml

from lab import playbooks
from lab.layout import DEFAULT_VERSION, NodeSettings, ServiceSettings
from support.fleets.fleet import Fleet, Run, lab

__all__ = ["lab"]

AS_RELEASED = Path(__file__).with_name("as_released")
NODES = ("orders-1", "orders-2", "users-1")


@pytest.fixture
def services(lab, tmp_path):
    """orders and users, with embedded timestamps."""
    *orders, users = (NodeSettings(name, 0) for name in NODES)
    lab.add([
        ServiceSettings("orders", "sls", DEFAULT_VERSION, True, orders),
        ServiceSettings("users", "command", DEFAULT_VERSION, False, [users]),
    ])  # fmt: skip
    made = Fleet(lab, tmp_path / "fleet", list(lab.services.values()))
    path = made.nodes[-1].config_path
    parameters = "      connectionParameters: {application_name: users}\n      dbName:"
    path.write_text(path.read_text().replace("      dbName:", parameters))
    made.load(2)
    made.await_more_timestamps(3)
    return made


class User:
    """Somebody with the files of ``version`` in ``folder``, and the ``inventory`` among them."""

    def __init__(self, services: Fleet, folder: Path, version: str, inventory: str):
        shutil.copytree(AS_RELEASED / version, folder, dirs_exist_ok=True)
        self.folder, self._inventory = folder, folder / inventory
        layout = services.lab.layout
        self._lab = {
            "python": str(layout.host_python),
            "trust_store": str(layout.trust_store),
            "timelock_ports": [urlsplit(url).port for url in services.lab.settings.timelock_urls],
            "homes": {node.name: str(node.unit) for node in services.nodes},
            "ports": {node.name: node.port for node in services.nodes},
            "tasks": str(folder),
        }

    def play(self, playbook: str, *arguments: str) -> Run:
        """A playbook in the folder, or else the collection's. It must succeed."""
        own = self.folder / playbook
        name = os.path.relpath(own, playbooks.ROOT / "playbooks") if own.exists() else playbook
        # The lab's nodes take a timestamp every few seconds, and one that is to die does so at once.
        variables = {"lab": self._lab, "timelock_idle_seconds": 1, "timelock_steady_seconds": 2}
        command = playbooks.command(self._inventory, name, "-e", json.dumps(variables), *arguments)
        run = Run(self.folder / f"run-{playbook}", command, (), {}).wait()
        assert run.ok, run.tail
        return run


SAID = {
    "0.3.0": ["leader, active, logins: 1"],
    "0.4.0": ["leader, asked: True, runs: True", "orders-1 joins, on Linux", "orders-2 joins, on Linux"],
    "0.5.0": ["coming: False, ended: False, timed: True"],
    "0.6.0": ["runs: True, guarded is known: True, hook faults: 0, on record: embedded"],
    "1.0.0": ["obstacles: 0, wrong password: True, unreached: 0, active"],
    "1.1.0": ["answered: True, gaps: 0, fenced: False, in order: True"],
    "1.2.0": ["store: postgres, resolved: True"],
}
"""What the modules and hooks of each version's site.yml tell."""


def migrate_as_with_the_releases(services: Fleet, folder: Path) -> None:
    """With the variables of all their inventories, and the module calls of each site.yml before the migration."""
    *earlier, newest = SAID
    user = User(services, folder, newest, "inventory.yml")
    shutil.copy(AS_RELEASED / "0.4.0/join.yml", folder)
    copies = [shutil.copy(AS_RELEASED / one / "inventory.yml", folder / f"{one}.yml") for one in earlier]
    inventories = [f"--inventory={copy}" for copy in copies]

    sites = [yaml.safe_load((AS_RELEASED / version / "site.yml").read_text()) for version in SAID]
    migration = {key: value for site in sites for key, value in site[-1].items()}
    assert all(site[-1].items() <= migration.items() for site in sites)
    (folder / "all.yml").write_text(yaml.safe_dump([*(play for site in sites for play in site[:-1]), migration]))
    told = user.play("all.yml", *inventories).said("Say what they found", "Tell the load balancer")
    assert sorted(told) == sorted(line for lines in SAID.values() for line in lines)
    services.assert_migrated()


def plan_with_options_that_only_an_import_sets(services: Fleet, folder: Path) -> None:
    user = User(services, folder, "0.1.0", "prod/hosts.yml")
    options = {
        "atlasdb_service_name": "{{ team }}-{{ inventory_hostname.partition('-')[0] }}",
        "team": "shop",
        "timelock_step": "of our own",
        "timelock_server_address": "localhost",
        "timelock_port": 1,
        "timelock_migration": "automated",
        "timelock_adopt_namespace": True,
        "atlasdb_restart_seconds": 600,
        "timelock_waves": [1],
        "timelock_plan_file": str(folder / "plan.json"),
    }
    wrapper = [{"ansible.builtin.import_playbook": "atlasdb.timelock.plan", "vars": options}]
    (folder / "wrapper.yml").write_text(yaml.safe_dump(wrapper))
    run = user.play("wrapper.yml", "--limit", "users-1", "-e", "timelock_migration=manual")
    plan = json.loads((folder / "plan.json").read_text())
    assert {name: one["migration"] for name, one in plan["services"].items()} == {"shop-users": "manual"}
    assert plan["servers"] == [url.replace("127.0.0.1", "localhost") for url in services.lab.settings.timelock_urls]
    assert plan["expected"]["outage_seconds"]["shop-users"] >= 600
    assert any("note: " in line and "application_name" in line for line in run.said()), run.tail


def test_what_was_written_for_each_release_is_carried_out(services, tmp_path):
    plan_with_options_that_only_an_import_sets(services, tmp_path / "plan")
    migrate_as_with_the_releases(services, tmp_path / "migration")
