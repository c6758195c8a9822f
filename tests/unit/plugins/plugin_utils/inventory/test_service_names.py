# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Inventories that Ansible reads, and the services that the plan refuses since one of them has lost a node by that."""

from __future__ import annotations

import pytest
import yaml
from ansible.inventory.manager import InventoryManager
from ansible.parsing.dataloader import DataLoader
from ansible.playbook.block import Block
from ansible.playbook.play import Play
from ansible.playbook.task import Task
from ansible.template import Templar
from ansible.vars.hostvars import HostVars
from ansible.vars.manager import VariableManager
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.checks.inventory import disputed_nodes
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.procedure import MIGRATION
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.inventory.service_names import (
    SERVICE_NAME_VARIABLE,
    annotate_nodes_with_services,
)
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.inventory.task_variables import TaskVariables
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.inventory.variable_origins import VariableOriginReader


@pytest.fixture
def refused(tmp_path):
    """The services that the plan refuses for files of these names and contents; hosts.yml has what is below
    atlasdb_services. ``extra`` is given with -e, ``play`` by the playbook. Each leader block names ``leaders``
    nodes, and ``moved`` has the nodes with which a run has moved services."""

    def read(services, extra=None, play=None, sources=("hosts.yml",), leaders=2, moved=None, **files):
        files = {"hosts.yml": {"all": {"children": {"atlasdb_services": {"children": services}}}}, **files}
        for name, content in files.items():
            path = tmp_path / name
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(content if isinstance(content, str) else yaml.safe_dump(content, sort_keys=False))
        loader = DataLoader()
        (tmp_path / "playbooks").mkdir(exist_ok=True)
        loader.set_basedir(str(tmp_path / "playbooks"))
        sources = [str(tmp_path / source) for source in sources]
        inventory = InventoryManager(loader, sources)
        manager = VariableManager(loader, inventory)
        manager._extra_vars = extra or {}
        hostvars = HostVars(inventory, manager, loader)
        given = Play.load({"hosts": "all", "vars": play or {}}, variable_manager=manager, loader=loader)
        places = VariableOriginReader(given, loader, sources)
        hosts = inventory.get_groups_dict()["atlasdb_services"]
        seen = TaskVariables(hostvars, Task(block=Block(play=given)))
        look = {"config": {"shared": {"mode": "leader", "leader_count": leaders}}}
        nodes = [{"name": host, "service": seen[host].get(SERVICE_NAME_VARIABLE, ""), "look": look} for host in hosts]
        stores = {service: {"record": {"nodes": names}} for service, names in (moved or {}).items()}
        read.named = annotate_nodes_with_services(nodes, places, seen, Templar(loader))
        disputes = disputed_nodes(read.named, stores, MIGRATION)
        return {service: one.found for service, one in disputes.items() if one.is_refusal}

    return read


def group(hosts, service=None, **more):
    named = {"vars": {SERVICE_NAME_VARIABLE: service}} if service else {}
    return {"hosts": dict.fromkeys(hosts) if isinstance(hosts, list) else hosts, **named, **more}


ORDERS = group(["o1", "o2", "o3"], "orders")
USERS = group(["u1"], "users")


@pytest.mark.parametrize("inventory", [
    {"orders": ORDERS, "users": USERS},
    {"apps": {"vars": {SERVICE_NAME_VARIABLE: "unnamed"}, "children": {"orders": ORDERS, "users": USERS}}},
    {"orders": group(["o1"], "orders", children={"users": USERS})},
    {"orders": group({"o1": None, "u1": {SERVICE_NAME_VARIABLE: "users"}}, "orders")},
    {"app": group({"o1": {SERVICE_NAME_VARIABLE: "{{ 'orders' }}"},
                    "u1": {SERVICE_NAME_VARIABLE: "users"}}, "{{ 'app' }}")},
    {"orders": ORDERS, "users": USERS, "common": group(["o1", "u1"], "unnamed")},
    {"orders": group(["o1"]), "prod": group(["o1"], "{{ group_names[1] }}")},
    {"nodes": group({"o1": {SERVICE_NAME_VARIABLE: "orders"}, "o2": {SERVICE_NAME_VARIABLE: "orders"},
                     "u1": {SERVICE_NAME_VARIABLE: "users"}})},
    {"orders": {"children": {"eu": group(["o1"]), "us": group(["o2"])}, "vars": {SERVICE_NAME_VARIABLE: "orders"}},
     "users": USERS},
    {"orders": ORDERS, "users": USERS, "eu": group(["o1", "u1"], vars={"region": "eu"}), "us": group(["o2", "o3"])},
    {"orders": ORDERS, "again": group(["o1"], "orders")},
    {"search": group(["s1"], "search", children={"search_index": group(["s2"])}), "team": group(["s1", "s2"])},
    {"search": group({"s1": {SERVICE_NAME_VARIABLE: "search"}, "s2": {SERVICE_NAME_VARIABLE: "search-index"}})},
    {"search": {"children": {"main": group(["s1"], "search"), "search_index": group(["s2"], "search-index")}}},
    {"orders": group(["o1"], vars={"app": "orders"}), "eu": group(["o1"], vars={"region": "eu"}),
     "apps": {"vars": {SERVICE_NAME_VARIABLE: "{{ app }}-{{ region }}", "region": "us"},
              "children": {"orders": {}, "eu": {}}}},
    {"orders": group(["o1"]), "eu": group(["o1"]),
     "apps": {"vars": {SERVICE_NAME_VARIABLE: "{{ 'orders-eu' if 'eu' in group_names else 'orders-us' }}"},
              "children": {"orders": {}}}},
])  # fmt: skip
def test_an_ordinary_inventory_is_not_refused(refused, inventory):
    assert refused(inventory) == {}


def test_what_a_vault_keeps_is_not_opened(refused):
    """It takes long for a fleet, and whoever plans may not have the key of every file."""
    kept = {f"group_vars/{name}.yml": f"password: !vault |\n  $ANSIBLE_VAULT;1.1;AES256\n  {name.encode().hex()}\n"
            for name in ("orders", "eu")}  # fmt: skip
    assert refused({"orders": group(["o1"], "{{ 'orders' }}"), "eu": group(["o1"])}, **kept) == {}


BOTH = {"service3": group(["h1", "h2"], "service3"), "service4": group(["h1"], "service4")}
CONSTRUCTED = {"plugin": "constructed", "groups": {"service3": "true", "service4": "label == 'both'"}}


@pytest.mark.parametrize("inventory", [
    BOTH,
    {**BOTH, "service4": {"children": {"deeper": {"children": {"deepest": group(["h1"], "service4")}}}}},
    {**BOTH, "service3": group(["h1", "h2"], vars={SERVICE_NAME_VARIABLE: "service3", "ansible_group_priority": 10})},
    {"service3": group({"h1": {SERVICE_NAME_VARIABLE: "service3"}}),
     "service4": group({"h1": {SERVICE_NAME_VARIABLE: "service4"}})},
    {"service3": group(["h1"], vars={"app": "service3"}), "service4": group(["h1"], vars={"app": "service4"}),
     "all_of_them": group(["h1"], "{{ app }}")},
    {"service3": group({"h1": {"app": "service3"}}), "service4": group({"h1": {"app": "service4"}}),
     "all_of_them": group(["h1"], "{{ app }}")},
    {"service3": group({"h1": {SERVICE_NAME_VARIABLE: "service3"}}),
     "service4": group({"h1": {}, "h2": {SERVICE_NAME_VARIABLE: "service4"}})},
])  # fmt: skip
def test_a_host_that_two_places_call_a_node_of_different_services_is_refused(refused, inventory):
    found = refused(inventory)
    assert set(found) == {"service3", "service4"}
    assert "h1" in found["service3"]


def test_a_service_that_is_seen_to_have_all_its_nodes_has_lost_none(refused):
    assert refused(BOTH, leaders=1) == {}
    assert refused(BOTH, moved={"service3": ["h2"]}) == {}
    assert set(refused(BOTH, leaders=0)) == {"service3", "service4"}, "a placeholder hides how many they are"
    assert set(refused(BOTH, moved={"service3": ["h1", "h2"], "service4": ["h1"]})) == {"service3"}


SERVICE3 = {"service3": group(["h1", "h2"], "service3")}


@pytest.mark.parametrize("more", [
    {"extra": {SERVICE_NAME_VARIABLE: "service4"}},
    {"play": {SERVICE_NAME_VARIABLE: "service4"}},
    {"host_vars/h1.yml": {SERVICE_NAME_VARIABLE: "service4"}},
    {"group_vars/service3.yml": {SERVICE_NAME_VARIABLE: "service4"}},
    {"group_vars/all.yml": {SERVICE_NAME_VARIABLE: "service4"}},
    {"playbooks/group_vars/service3/names.yml": {SERVICE_NAME_VARIABLE: "service4"}},
    {"playbooks/host_vars/h1.yml": {SERVICE_NAME_VARIABLE: "service4"}},
    {"sources": ["hosts.yml", "more.ini"], "more.ini": f"[service3:vars]\n{SERVICE_NAME_VARIABLE}=service4"},
    {"sources": ["hosts.yml", "more.ini"], "more.ini": f"h1 {SERVICE_NAME_VARIABLE}=service4"},
])  # fmt: skip
def test_a_name_may_be_overridden_wherever_ansible_allows_it(refused, more):
    assert refused(SERVICE3, **more) == {}


@pytest.mark.parametrize(("service", "more"), [
    ({"service3": group({"h1": {SERVICE_NAME_VARIABLE: "service3"}})},
     {"sources": ["hosts.yml", "more.toml"], "more.toml": f"[x.hosts.h1]\n{SERVICE_NAME_VARIABLE} = 'service4'"}),
    ({"nodes": group({"h1": {"label": "both"}, "h2": {"label": ""}})},
     {"sources": ["hosts.yml", "constructed.yml"], "constructed.yml": CONSTRUCTED,
      "group_vars/service3.yml": {SERVICE_NAME_VARIABLE: "service3"},
      "group_vars/service4.yml": {SERVICE_NAME_VARIABLE: "service4"}}),
])  # fmt: skip
def test_it_does_not_matter_in_which_files_the_two_groups_stand(refused, tmp_path, service, more, snapshot):
    found = refused(service, **more)
    assert set(found) == {"service3", "service4"}
    assert found["service3"].replace(str(tmp_path), "DIR") == snapshot


@pytest.mark.parametrize(("services", "own"), [
    ({"orders": ORDERS, "users": USERS}, "orders"),
    ({"my_orders": group(["o1"], "my-orders")}, "my_orders"),
    ({"shop": ORDERS}, None),
    ({"orders": group(["o1"], "orders"), "more": group(["o2"], "orders")}, None),
    ({"orders": group({"o1": None, "u1": {SERVICE_NAME_VARIABLE: "users"}}, "orders")}, None),
    ({"orders": group(["orders", "o2"], "orders")}, None),
])  # fmt: skip
def test_the_name_of_a_service_stands_for_its_nodes_only_where_it_selects_just_those(refused, services, own):
    refused(services)
    assert refused.named[0]["group"] == own
