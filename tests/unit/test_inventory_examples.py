# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The inventories of the README and of the pages of the set-ups are ones that the roles take."""

from __future__ import annotations

import re
from pathlib import Path

import pytest
from ansible.inventory.manager import InventoryManager
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator
from ansible.module_utils.common.yaml import yaml_load
from ansible.parsing.dataloader import DataLoader
from ansible.template import Templar
from ansible.vars.manager import VariableManager

ROOT = Path(__file__).parents[2]
DOCS = ROOT / "docs"
SETUPS = sorted(str(path.relative_to(DOCS)) for path in DOCS.glob("setups/*.md"))
KUBERNETES = ["kubernetes.md", "kubernetes-run.md"]
PAGES = [*SETUPS, *KUBERNETES, "execution-environment.md", "replication.md", "timelock-servers.md"]
KEYS_OF_OTHER_FILES = {"atlasdb", "configMapGenerator", "additional_build_files"}
"""Each marks a listing as something other than an inventory."""


def read_listings(page):
    return re.findall(r"^```yaml\n(.*?)^```", (DOCS / page).read_text(encoding="utf-8"), re.MULTILINE | re.DOTALL)


def is_inventory(listing):
    content = yaml_load(listing)
    return isinstance(content, dict) and not KEYS_OF_OTHER_FILES & content.keys()


EXAMPLES = {
    (page, number): listing
    for page in ["inventory.md", *PAGES]
    for number, listing in enumerate(filter(is_inventory, read_listings(page)))
}
(OF_README,) = read_listings("../README.md")
ALLOWED_GROUPS = {"all", "ungrouped", "atlasdb_services", "cassandra_nodes", "postgres_poolers", "timelock_servers"}
SECRETS = {
    f"vault_{name}_password": "secret" for name in ("orders", "orders_2", "dba", "key_store", "timelock_keystore")
}


def options(role):
    """What the role says of its variables, without their defaults, which are its own templates."""
    specs = yaml_load((ROOT / f"roles/{role}/meta/argument_specs.yml").read_text(encoding="utf-8"))
    *_procedures, entry = specs["argument_specs"].values()
    return {
        name: {key: value for key, value in spec.items() if key in {"type", "elements", "choices", "required"}}
        for name, spec in entry["options"].items()
    }


NODE = options("atlasdb")
RUN = options("timelock")
SERVER = options("timelock_server")


def list_sources(example):
    """An example adds to the inventory of the README, or on Kubernetes to the first one of that page."""
    if example == "README":
        return [OF_README]
    page, _number = example
    return [EXAMPLES["kubernetes.md", 0] if page in KUBERNETES else OF_README, EXAMPLES[example]]


@pytest.fixture(params=["README", *EXAMPLES], ids=str)
def inventory(request, tmp_path):
    loader = DataLoader()
    made = InventoryManager(loader=loader, parse=False)
    for number, text in enumerate(list_sources(request.param)):
        path = tmp_path / f"{number}.yml"
        path.write_text(text, encoding="utf-8")
        assert made.parse_source(str(path))
    made.reconcile_inventory()
    return made, VariableManager(loader=loader, inventory=made), loader


def variables(inventory, host):
    made, manager, loader = inventory
    found = {**manager.get_vars(host=host, include_hostvars=False), **SECRETS, "inventory_dir": "/etc/inventory"}
    named = {name: value for name, value in found.items() if name.startswith(("atlasdb_", "timelock_"))}
    return Templar(loader=loader, variables=found).template(named)


def test_every_example_gives_each_node_its_service_timelock_and_only_variables_that_the_roles_take(inventory):
    made = inventory[0]
    services = {group.name for group in made.groups["atlasdb_services"].child_groups}
    assert set(made.groups) <= ALLOWED_GROUPS | services, "only groups that mean something hold hosts"
    nodes = {host: variables(inventory, host) for host in made.get_hosts("atlasdb_services")}
    assert nodes and len(EXAMPLES) > 25
    for name in services:
        assert {nodes[host]["atlasdb_service_name"] for host in made.get_hosts(name)} == {name}
    for given in nodes.values():
        assert ArgumentSpecValidator({**NODE, **RUN}).validate(given).error_messages == []
        assert made.groups.get("timelock_servers") or given.get("timelock_server_urls")
        assert given["timelock_client_ssl"]["trustStorePath"]
        assert given.get("atlasdb_stop_timeout", 120) >= 120, "the last node of an election needs that time to stop"


@pytest.mark.parametrize("inventory", [("timelock-servers.md", 0)], indirect=True)
def test_the_example_of_timelocks_servers_gives_them_only_variables_that_the_roles_take(inventory):
    servers = inventory[0].get_hosts("timelock_servers")
    assert servers
    for host in servers:
        assert ArgumentSpecValidator({**RUN, **SERVER}).validate(variables(inventory, host)).error_messages == []


def test_the_playbook_of_your_own_imports_a_playbook_that_exists_with_variables_that_it_takes():
    (listing,) = read_listings("setups/own-playbook.md")
    ours = yaml_load(listing)[-1]
    assert (ROOT / f"playbooks/{ours['import_playbook'].removeprefix('atlasdb.timelock.')}.yml").is_file()
    assert ArgumentSpecValidator(RUN).validate(ours["vars"]).error_messages == []


@pytest.mark.parametrize("inventory", ["README"], indirect=True)
def test_the_first_example_says_who_becomes_root_on_the_nodes_and_on_no_other_host(inventory):
    made, manager, _loader = inventory
    nodes = made.get_hosts("atlasdb_services")
    for host in [*made.get_hosts(), made.get_host("localhost")]:
        found = manager.get_vars(host=host, include_hostvars=False)
        assert ("ansible_user" in found, found.get("ansible_become", False)) == (host in nodes, host in nodes)


def read_table(page, having):
    """The rows of a page's first table that has this name or link."""
    tables = re.findall(r"(?ms)^\|-[^\n]*\n(.*?)\n\n", (DOCS / page).read_text(encoding="utf-8"))
    return next(table for table in tables if having in table)


def first_column(page, having):
    """The names in the first column of a page's first table that has this name."""
    rows = read_table(page, f"`{having}`").splitlines()
    return [name for row in rows for name in re.findall(r"`(\w+)`", row.split("|")[1])]


def test_the_table_of_set_ups_leads_to_the_page_of_each():
    assert set(PAGES) <= set(re.findall(r"\]\((.*?)\)", read_table("inventory.md", f"]({SETUPS[0]})")))


def test_the_basic_table_has_every_required_variable_and_none_that_the_roles_lack():
    listed = first_column("inventory.md", "timelock_server_urls")
    named = {name for name in listed if not name.startswith("ansible_")}
    known = {**NODE, **RUN}
    assert {name for name, spec in known.items() if spec.get("required")} <= named <= known.keys()
    assert "timelock_server_urls" in named


def test_each_manager_is_explained_and_the_example_has_all_that_commands_need():
    page = "setups/service-managers.md"
    explained = first_column(page, "supervisord")
    assert sorted(explained) == sorted(NODE["atlasdb_service_manager"]["choices"])
    examples = [yaml_load(listing)["orders"]["vars"] for listing in read_listings(page)]
    (example,) = [each for each in examples if each.get("atlasdb_service_manager") == "command"]
    assert {"atlasdb_start_command", "atlasdb_stop_command", "atlasdb_pid_file"} <= example.keys()
