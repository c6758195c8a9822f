# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""No code decides by the wording of one of our messages, so that any message can be reworded."""

from __future__ import annotations

import ast
import re
from collections.abc import Iterable, Iterator

import pytest
from ansible_collections.atlasdb.timelock.tests.unit.sources import PLUGINS, ROOT, parse_nodes

MESSAGES = {"found", "do", "msg", "note", "outcome", "left", "description", "otherwise", "fallback", "source"}
"""The fields and keys that hold our sentences and commands."""
LOOKS_INTO = {"startswith", "endswith", "partition", "rpartition", "split", "removeprefix", "removesuffix"}
SEARCHES = {"search", "match", "fullmatch", "findall"}
IN_JINJA = re.compile(
    r"""\.(found|do|msg|words|outcome)\b[^,~\n]*(\.(starts|ends)with|\.split|is (not )?(search|match|regex)|regex_)"""
    r"""|['"] (not )?in [\w.]+\.(found|do|msg|words|outcome)\b"""
)

ALLOWED = {
    # The words are Ansible's.
    "module_utils/planning/ansible_errors.py": ["msg"],
    # These texts are names, and are stored: of a number's source, of the objects that we have made in AWX.
    "module_utils/planning/checks/manual_migration.py": ["MANUAL_BACKUP"],
    "module_utils/planning/outputs/workflow.py": ["DESCRIPTION"],
    # This field holds no message.
    "module_utils/kubernetes/mounts.py": ["source"],
}
"""By file, the fields and constants whose tests are no such decision."""


def name_of(node: ast.AST) -> str | None:
    """Return the constant, field or key that `node` reads, also through str(), get() and `or`."""
    match node:
        case ast.Name(id=name) if name.isupper():
            return name
        case ast.Attribute(attr=name) | ast.Subscript(slice=ast.Constant(value=name)):
            return name
        case ast.Call(func=ast.Attribute(attr="get"), args=[ast.Constant(value=name), *_]):
            return name
        case ast.Call(func=ast.Name(id="str"), args=[inner]) | ast.BoolOp(values=[inner, *_]):
            return name_of(inner)
    return None


def count_words(node: ast.AST) -> int:
    """Return the number of words in a literal text, or 0 for anything else."""
    parts = node.values if isinstance(node, ast.JoinedStr) else [node]
    texts = [part.value for part in parts if isinstance(part, ast.Constant) and isinstance(part.value, str)]
    return len("".join(texts).split(" ")) if texts else 0


def find_sentences(trees: list[ast.Module]) -> set[str]:
    """Return the names of the constants that hold a sentence."""
    assignments = (node for tree in trees for node in tree.body if isinstance(node, ast.Assign))
    return {name_of(node.targets[0]) for node in assignments if count_words(node.value) > 4} - {None}


def find_decisions(nodes: Iterable[ast.AST], sentences: set[str]) -> Iterator[str]:
    """Yield each message that the code looks into, and each sentence with which it compares something."""
    for node in nodes:
        match node:
            case ast.Call(func=ast.Attribute(value=text, attr=method)) if method in LOOKS_INTO:
                yield from {name_of(text)} & MESSAGES
            case ast.Call(func=ast.Attribute(attr=method), args=[*_, text]) if method in SEARCHES:
                yield from {name_of(text)} & MESSAGES
            case ast.Compare(left=part, ops=[ast.In() | ast.NotIn()], comparators=[text]):
                if count_words(part) > 0 or str(name_of(part)).isupper():
                    yield from {name_of(text)} & MESSAGES
            case ast.Compare(left=one, ops=[ast.Eq() | ast.NotEq()], comparators=[other]):
                yield from {name_of(one), name_of(other)} & sentences
                yield from (ast.unparse(side) for side in (one, other) if count_words(side) > 4)


def test_no_plugin_decides_by_the_wording_of_a_message():
    sentences = find_sentences([parse_nodes(path)[0] for path in PLUGINS])
    found = {
        str(path.relative_to(ROOT / "plugins")): decisions
        for path in PLUGINS
        if path.name != "old_texts.py" and (decisions := sorted(find_decisions(parse_nodes(path), sentences)))
    }
    assert found == ALLOWED, "Decide by a finding's code, kind or concerns, or by a field of its own."


def test_no_task_decides_by_the_wording_of_a_message():
    files = [*ROOT.glob("roles/**/*.yml"), *ROOT.glob("playbooks/**/*.yml")]
    assert [str(path) for path in files if IN_JINJA.search(path.read_text(encoding="utf-8"))] == []


@pytest.mark.parametrize(
    "code",
    [
        "one.found.startswith('It')",
        "'lock' in one['msg']",
        "re.search('lock', one.do)",
        "one == SAID",
        "one == 'a b c d e'",
    ],
)
def test_code_that_reads_a_message_is_noticed(code):
    assert list(find_decisions(ast.walk(ast.parse(code)), {"SAID"}))


@pytest.mark.parametrize("condition", ["result.msg is search('lock')", "'lock' in result.found"])
def test_a_condition_that_reads_a_message_is_noticed(condition):
    assert IN_JINJA.search(condition)
