# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Another host's options are those that the task would have there, wherever the user has set them."""

from __future__ import annotations

import pytest
from ansible._internal._task import TaskContext
from ansible.inventory.manager import InventoryManager
from ansible.parsing.dataloader import DataLoader
from ansible.playbook.block import Block
from ansible.playbook.play import Play
from ansible.playbook.task import Task
from ansible.template import trust_as_template
from ansible.vars.hostvars import HostVars
from ansible.vars.manager import VariableManager
from ansible_collections.atlasdb.timelock.plugins.filter import fleet
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.inventory.internal_variables import COLLECTION

HOSTS = ["one", "two"]


@pytest.fixture
def hostvars(monkeypatch):
    """``hostvars`` in a task of the role timelock, with the variables that each place gives."""

    def in_task(one=None, two=None, play=None, role=None, extra=None):
        loader = DataLoader()
        inventory = InventoryManager(loader, ["one,two"])
        for host, variables in zip(HOSTS, (one, two), strict=True):
            inventory.get_host(host).vars.update(variables or {})
        manager = VariableManager(loader, inventory)
        manager._extra_vars = extra or {}
        roles = [{"role": str(COLLECTION / "roles/timelock"), **(role or {})}]
        # The role's tasks need the plugins of a real run.
        monkeypatch.setattr("ansible.playbook.role.load_list_of_blocks", lambda *arguments, **named: [])
        loaded = Play.load({"hosts": "all", "vars": play or {}, "roles": roles}, manager, loader)
        task = Task(block=Block(play=loaded, role=loaded.roles[0]), role=loaded.roles[0])
        monkeypatch.setattr(TaskContext, "current", lambda optional: type("Running", (), {"task": task}))
        return HostVars(inventory, manager, loader)

    return in_task


@pytest.mark.parametrize("place", ["play", "role", "extra"])
def test_an_option_counts_wherever_it_is_set(hostvars, place):
    options = {
        "atlasdb_service_name": trust_as_template("{{ inventory_hostname }}-service"),
        "timelock_migration": "manual",
        "timelock_kvs_known_clients": ["10.0.3.17"],
        "atlasdb_before_stop_tasks": "leave.yml",
        "timelock_port": 9000,
    }
    own = {"timelock_migration": "automated", "timelock_port": 8000, "atlasdb_look": {"kvs": {"type": "cassandra"}}}
    given = hostvars(own, own, **{place: options})
    nodes = fleet.fleet_nodes(HOSTS, given)
    assert [(node["service"], node["migration"]) for node in nodes] == [(f"{host}-service", "manual") for host in HOSTS]
    assert [store["known_clients"] for store in fleet.fleet_stores(HOSTS, given)] == [["10.0.3.17"]] * 2
    assert fleet.server_urls(HOSTS, given, "http", 1, "") == ["http://one:9000", "http://two:9000"]


def test_a_port_that_the_inventory_gives_one_server_alone_stays_its_own(hostvars):
    given = hostvars({"timelock_port": 8000}, play={"timelock_port": 9000})
    assert fleet.server_urls(HOSTS, given, "http", 9000, "") == ["http://one:8000", "http://two:9000"]


def test_the_role_s_own_variables_do_not_take_the_place_of_the_user_s(hostvars):
    own = {"timelock_connection": {"path": "api"}}
    own["timelock_context_path"] = trust_as_template("{{ timelock_connection.path }}")
    urls = fleet.server_urls(HOSTS, hostvars(own, own), "http", 9000, "")
    assert urls == ["http://one:9000/api", "http://two:9000/api"]
