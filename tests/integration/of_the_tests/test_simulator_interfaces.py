# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The simulator keeps to the interfaces in docs/maintainers/simulator.md, so that the product can move beneath it."""

from __future__ import annotations

import ast
from pathlib import Path

import pytest

import histories
from histories.controller import simulating
from histories.product import import_plugins

pytestmark = pytest.mark.quick

INTERFACES = {
    "store": {"open_store", "CassandraConnection", "read_pgbouncer_connections"},
    "TimeLock": {"create_timelock_client"},
    "a node's processes": {
        "from_parameters", "Command", "StartDiagnoser", "estimate_restarts", "resolve_hosts_as_service",
    },
    "a node's files": {
        "read", "write_json", "changed_at", "prepare", "move", "discard", "of", "require_plain", "node_lock",
        "inspect_installation",
    },
    "clock": {"time", "ThreadPoolExecutor"},
    "controller": {"holder_of_worker", "holder_gone", "build_playbook_command", "find_ansible_environment"},
    "kept results": {"read_config", "to_timelock", "to_embedded", "to_namespace"},
    "Ansible": {"AnsibleModule", "ArgumentSpecValidator"},
}  # fmt: skip
KNOW_THE_PRODUCT = {
    "product.py",
    "wording.py",  # The ids of the advice.
    "hostile.py",
    "screen.py",
    "kept_screens.py",  # It judges nothing, and needs a real journal for the screens of the manual.
}
OTHER_FILES = {
    path.name: list(ast.walk(ast.parse(path.read_text(encoding="utf-8"))))
    for path in Path(histories.__file__).parent.glob("*.py")
    if path.name not in KNOW_THE_PRODUCT
}
FILTERS = "ansible_collections.atlasdb.timelock.plugins.filter"


def read_product():
    """Return what each module and each class of the product has under each of its names."""
    modules = import_plugins().values()
    classes = [value for module in modules for value in vars(module).values() if isinstance(value, type)]
    return {(holder, name): value for holder in (*modules, *classes) for name, value in vars(holder).items()}


def test_a_simulation_replaces_only_the_interfaces():
    real = read_product()
    with simulating():
        replaced = {name for (holder, name), value in real.items() if vars(holder)[name] is not value}
    assert replaced == set().union(*INTERFACES.values())


def test_no_other_file_imports_more_of_the_product_than_its_filters():
    imports = [
        (file, name)
        for file, nodes in OTHER_FILES.items()
        for node in nodes
        if isinstance(node, ast.Import | ast.ImportFrom)
        for name in (getattr(node, "module", None) or "", *(alias.name for alias in node.names))
        if name.startswith("ansible_collections") and not name.startswith(FILTERS)
    ]
    assert imports == []


def list_foreign_targets(nodes):
    """Return what a file patches or assigns to, other than what it has from the simulator's own files."""
    imports = [node for node in nodes if isinstance(node, ast.ImportFrom)]
    own = {alias.name for node in imports if node.level and node.module != "product" for alias in node.names}
    of_product = [node for node in imports if node.module == "product" or (node.module or "").startswith(FILTERS)]
    foreign = {alias.name for node in of_product for alias in node.names}
    calls = [(ast.unparse(node.func), node) for node in nodes if isinstance(node, ast.Call) and node.args]
    patched = [ast.unparse(call.args[0]) for name, call in calls if {"patch", "setattr"} & set(name.split("."))]
    stored = [node for node in nodes if isinstance(node, ast.Attribute) and isinstance(node.ctx, ast.Store)]
    return [
        *(target for target in patched if target not in own),
        *(target for target in map(ast.unparse, stored) if target.partition(".")[0] in foreign),
        *(name for name, _call in calls if name == "replacing"),
    ]


def test_no_other_file_replaces_anything():
    found = {file: targets for file, nodes in OTHER_FILES.items() if (targets := list_foreign_targets(nodes))}
    assert found == {"controller.py": ["replacing"]}
