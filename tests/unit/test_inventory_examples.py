# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The inventories of the README and of the page of examples are ones that the roles take."""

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
PAGE = (ROOT / "docs/inventory.md").read_text(encoding="utf-8")
EXAMPLES = dict(re.findall(r"^## ([^\n]+)\n(?:(?!^## ).)*?^```yaml\n(.*?)^```", PAGE, re.MULTILINE | re.DOTALL))
(OF_README,) = re.findall(
    r"^```yaml\n(.*?)^```", (ROOT / "README.md").read_text(encoding="utf-8"), re.MULTILINE | re.DOTALL
)
ALLOWED_GROUPS = {"all", "ungrouped", "atlasdb_services", "cassandra_nodes", "postgres_poolers", "timelock_servers"}
SECRETS = {f"vault_{name}_password": "secret" for name in ("orders", "orders_2", "dba", "key_store", "monitor")}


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


@pytest.fixture(params=["README", *sorted(EXAMPLES)])
def inventory(request, tmp_path):
    """Each listing adds to that of the README."""
    texts = [OF_README, EXAMPLES[request.param]] if request.param in EXAMPLES else [OF_README]
    loader = DataLoader()
    made = InventoryManager(loader=loader, parse=False)
    for number, text in enumerate(texts):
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
    assert nodes and len(EXAMPLES) > 10
    for name in services:
        assert {nodes[host]["atlasdb_service_name"] for host in made.get_hosts(name)} == {name}
    for given in nodes.values():
        assert ArgumentSpecValidator({**NODE, **RUN}).validate(given).error_messages == []
        assert made.groups.get("timelock_servers") or given.get("timelock_server_urls")
        assert given["timelock_client_ssl"]["trustStorePath"]
        assert given.get("atlasdb_stop_timeout", 120) >= 120, "the last node of an election needs that time to stop"


@pytest.mark.parametrize("inventory", ["README"], indirect=True)
def test_the_first_example_says_who_becomes_root_on_the_nodes_and_on_no_other_host(inventory):
    made, manager, _loader = inventory
    nodes = made.get_hosts("atlasdb_services")
    for host in [*made.get_hosts(), made.get_host("localhost")]:
        found = manager.get_vars(host=host, include_hostvars=False)
        assert ("ansible_user" in found, found.get("ansible_become", False)) == (host in nodes, host in nodes)


def first_column(heading):
    """The names in the first column of the first table under a heading."""
    rows = re.search(rf"^## {heading}\n.*?^\|-[^\n]*\n(.*?)\n\n", PAGE, re.MULTILINE | re.DOTALL)[1]
    return [name for row in rows.splitlines() for name in re.findall(r"`(\w+)`", row.split("|")[1])]


def test_the_first_table_has_every_required_variable_and_none_that_the_roles_lack():
    named = {name for name in first_column("Basic variables") if not name.startswith("ansible_")}
    known = {**NODE, **RUN}
    assert {name for name, spec in known.items() if spec.get("required")} <= named <= known.keys()
    assert "timelock_server_urls" in named


def test_each_manager_is_explained_and_the_example_has_all_that_commands_need():
    assert sorted(first_column("Service managers")) == sorted(NODE["atlasdb_service_manager"]["choices"])
    example = yaml_load(EXAMPLES["Service managers"])["orders"]["vars"]
    assert {"atlasdb_start_command", "atlasdb_stop_command", "atlasdb_pid_file"} <= example.keys()
