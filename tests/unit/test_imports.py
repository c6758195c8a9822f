# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The structure of plugins/, beyond the layers that pyproject.toml has for import-linter."""

from __future__ import annotations

import ast
from collections import defaultdict
from collections.abc import Iterator
from graphlib import CycleError, TopologicalSorter
from importlib.util import resolve_name
from pathlib import Path

import pytest
from ansible_collections.atlasdb.timelock.tests.unit.sources import PLUGINS, ROOT, parse_nodes

COLLECTION = "ansible_collections.atlasdb.timelock"


def name_of(path: Path) -> str:
    return ".".join((COLLECTION, *path.relative_to(ROOT).with_suffix("").parts))


def imported_by(path: Path) -> Iterator[str]:
    for node in parse_nodes(path):
        if isinstance(node, ast.Import):
            yield from (alias.name for alias in node.names)
        elif isinstance(node, ast.ImportFrom):
            source = resolve_name("." * node.level + (node.module or ""), name_of(path.parent))
            yield from (source, *(f"{source}.{alias.name}" for alias in node.names))


def test_imports_go_in_no_circle() -> None:
    imports = {name_of(path): set(imported_by(path)) for path in PLUGINS}
    try:
        TopologicalSorter(imports).prepare()
    except CycleError as error:
        pytest.fail(" is imported by ".join(name.removeprefix(f"{COLLECTION}.") for name in error.args[1]))


GATE = sorted((ROOT / "plugins/module_utils/gate").rglob("*.py"))
RECORDS = [ROOT / f"plugins/module_utils/{name}.py" for name in ("readings", "voters", "sources", "older_records")]
"""What the gate takes. It is as pure as the gate."""


def test_the_gate_imports_no_other_folder_and_reads_no_clock_file_or_network() -> None:
    domain = f"{COLLECTION}.plugins.module_utils."
    names = {name.removeprefix(domain) for path in GATE + RECORDS for name in imported_by(path)}
    pure = {"__future__", "collections", "dataclasses", "enum", "functools", "itertools", "re", "typing"}
    of_the_domain = {"gate", "bound", "identity", "proofs", "refusal", *(path.stem for path in RECORDS)}
    assert {name.partition(".")[0] for name in names} - pure - of_the_domain == set()
    used = {node.id for path in GATE + RECORDS for node in parse_nodes(path) if isinstance(node, ast.Name)}
    assert not used & {"open", "__import__"}
    assert not names & {"proofs.stamp_now", "proofs.since", "proofs.boot_id", "proofs.time"}


CLASSES_NAMED_BY_ANSIBLE = {"ActionModule", "CallbackModule", "FilterModule", "ModuleDocFragment"}


def test_no_two_classes_share_a_name() -> None:
    files_by_name = defaultdict(list)
    for path in PLUGINS:
        for node in parse_nodes(path):
            if isinstance(node, ast.ClassDef) and node.name not in CLASSES_NAMED_BY_ANSIBLE:
                files_by_name[node.name.lstrip("_")].append(str(path.relative_to(ROOT)))
    assert {name: files for name, files in files_by_name.items() if len(files) > 1} == {}
