# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The plugins' source files, parsed once for all tests that search them."""

from __future__ import annotations

import ast
import functools
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
PLUGINS = sorted((ROOT / "plugins").rglob("*.py"))


@functools.cache
def parse_nodes(path: Path) -> list[ast.AST]:
    """Return every node of a file's syntax tree, the module first."""
    return list(ast.walk(ast.parse(path.read_bytes())))


@functools.cache
def find_texts(path: Path) -> list[str]:
    """Return the texts in a file, but for its docstrings."""
    docstrings = {node.value for node in parse_nodes(path) if isinstance(node, ast.Expr)}
    values = [node.value for node in parse_nodes(path) if isinstance(node, ast.Constant) and node not in docstrings]
    return [value for value in values if isinstance(value, str)]
