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
"""The variables, fields and keys that hold our sentences and commands."""
LOOKS_INTO = {"startswith", "endswith", "partition", "rpartition", "split", "removeprefix", "removesuffix"}
SEARCHES = {"search", "match", "fullmatch", "findall"}
IN_JINJA = re.compile(
    r"""\.(found|do|msg|words|outcome)\b[^,~\n]*(\.(starts|ends)with|\.split|is (not )?(search|match|regex)|regex_)"""
    r"""|['"] (not )?in [\w.]+\.(found|do|msg|words|outcome)\b"""
)

ALLOWED = {
    # The words are Ansible's, and a server's.
    "module_utils/planning/ansible_errors.py": ["_BECOME_TIMED_OUT.search(str(result.get('msg', '')))"],
    "module_utils/timelock/transport.py": ["_MEDIA_TYPE.match(found)"],
    # These texts are names, and are stored: of a number's source, of the objects that we have made in AWX.
    "module_utils/planning/checks/manual_migration.py": ["entry['source'] == MANUAL_BACKUP"],
    "module_utils/planning/outputs/workflow.py": ["other['description'] != DESCRIPTION"],
    # These variables hold no message.
    "module_utils/kubernetes/mounts.py": ["self.source.startswith('secret/')"],
    "module_utils/sources.py": ["source.partition(':')"],
    "module_utils/planning/node_state.py": ["UNKNOWN in found"],
}
"""By file, the tests of a text that are no such decision."""


def name_of(node: ast.AST) -> str | None:
    """Return the variable, field or key that `node` reads, also through str(), get() and `or`."""
    match node:
        case ast.Name(id=name) | ast.Attribute(attr=name) | ast.Subscript(slice=ast.Constant(value=name)):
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
    return {name_of(node.targets[0]) for node in assignments if count_words(node.value) > 4}


def find_decisions(nodes: Iterable[ast.AST], sentences: set[str]) -> Iterator[str]:
    """Yield each expression that looks into a message, or compares something with a sentence."""
    for node in nodes:
        match node:
            case ast.Call(func=ast.Attribute(value=text, attr=method)) if method in LOOKS_INTO:
                decides = name_of(text) in MESSAGES
            case ast.Call(func=ast.Attribute(attr=method), args=[*_, text]) if method in SEARCHES:
                decides = name_of(text) in MESSAGES
            case ast.Compare(left=part, ops=[ast.In() | ast.NotIn()], comparators=[text]):
                # A plain variable may be a dictionary, in which a single word is a key.
                is_text = count_words(part) > 1 if isinstance(text, ast.Name) else count_words(part) > 0
                decides = name_of(text) in MESSAGES and (is_text or str(name_of(part)).isupper())
            case ast.Compare(left=one, ops=[ast.Eq() | ast.NotEq()], comparators=[other]):
                decides = any(name_of(side) in sentences or count_words(side) > 4 for side in (one, other))
            case _:
                decides = False
        if decides:
            yield ast.unparse(node)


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


@pytest.mark.parametrize("condition", ["result.msg is search('lock')", "'lock' in result.found"])
def test_a_condition_that_reads_a_message_is_noticed(condition):
    assert IN_JINJA.search(condition)
