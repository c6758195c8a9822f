# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Proves that an edited text has the planned changes and no others."""

from __future__ import annotations

from ..refusal import Refusal
from .documents import Alias, Document, DocumentNode, Mapping, Scalar, Sequence, at, parse
from .edits import edited, flow, lines_of
from .plans import Plan, unsafe


def carried_out(plan: Plan) -> str:
    """The edited text, which is ``proved``."""
    text = edited(plan)
    proved(plan, text)
    return text


def proved(plan: Plan, text: str) -> Document:
    """The parsed ``text``. Raises Refusal ``config-invalid`` unless its structure is the old one with the plan's
    changes, all anchors, tags, quoting of values and order included, and every line that the plan does not touch
    is there unchanged.
    """
    try:
        result = parse(text)
    except Refusal as refusal:
        raise unsafe(f"the edited file would be invalid. {refusal.found}") from None
    if _meaning(result.root, Plan(result)) != _meaning(plan.document.root, plan):
        _require_same_block_scalars(plan.document, result)
        raise unsafe("the edited file would not have the intended settings.")
    if result.bom != plan.document.bom or not _untouched_lines_stay(plan, result):
        raise unsafe("the edit would change other lines.")
    return result


def _require_same_block_scalars(before: Document, after: Document) -> None:
    """Refuse if a block scalar has kept its text and changed its value, which includes line breaks that follow it."""
    for scalar in before.block_scalars:
        text = before.text[scalar.start : scalar.end]
        values = [one.value for one in after.block_scalars if after.text[one.start : one.end] == text]
        if values and scalar.value not in values:
            do = (
                "Remove the + after its | or >, unless the value must end with empty lines. In that case, quote it."
                if scalar.value.endswith("\n")
                else "The file ends inside that value. Begin the value with |- or >-, which keeps it as it is."
            )
            raise unsafe(f"the edit would add a line break to a block scalar{at(scalar)}.", do)


def _meaning(node: DocumentNode | None, plan: Plan) -> tuple:
    """A comparable form of ``node`` after ``plan`` is applied."""
    root = node is plan.document.root
    if root and plan.appended and not isinstance(node, Mapping):
        return "mapping", None, None, _pairs(plan.appended)
    if node is None:
        return ("nothing",)
    if isinstance(node, Alias):
        return "alias", node.anchor
    if isinstance(node, Scalar):
        return "scalar", node.anchor, node.tag, node.plain, node.value
    if isinstance(node, Sequence):
        return "sequence", node.anchor, node.tag, tuple(_meaning(item, plan) for item in node.items)
    gone = {id(entry) for _mapping, entry in plan.removed}
    filled = {id(entry): value for _mapping, entry, value in plan.filled}
    pairs = list(_pairs({key: value for owner, key, value in plan.added if owner is node}))
    for entry in node.entries:
        if id(entry) not in gone:
            value = _intended(filled[id(entry)]) if id(entry) in filled else _meaning(entry.value, plan)
            pairs.append((_key(entry.key, plan), value))
    if root:
        pairs += _pairs(plan.appended)
    return "mapping", node.anchor, node.tag, tuple(pairs)


def _key(node: DocumentNode, plan: Plan) -> tuple:
    return ("key", node.anchor, node.value) if isinstance(node, Scalar) else _meaning(node, plan)


def _pairs(value: dict) -> tuple:
    return tuple((("key", None, key), _intended(item)) for key, item in value.items())


def _intended(value) -> tuple:
    if isinstance(value, dict):
        return "mapping", None, None, _pairs(value)
    if isinstance(value, list):
        return "sequence", None, None, tuple(_intended(item) for item in value)
    return "scalar", None, None, not isinstance(value, str), value if isinstance(value, str) else flow(value)


def _untouched_lines_stay(plan: Plan, result: Document) -> bool:
    before = plan.document
    touched = set()
    for mapping, entry in plan.removed:
        touched.update(lines_of(before, entry))
        touched.update(_lines_of_flow(before, mapping))
    for mapping, _key, _value in plan.added:
        touched.update(_lines_of_flow(before, mapping))
    for mapping, entry, _value in plan.filled:
        touched.add(before.line(entry.key.start))
        touched.update(_lines_of_flow(before, mapping))
    lines = before.lines()
    kept = [line for number, line in enumerate(lines) if number not in touched]
    if kept and len(lines) - 1 not in touched:
        kept.pop()
        kept.append(lines[-1].rstrip("\r\n"))
    after = iter(result.lines())
    return all(any(line == candidate or line == candidate.rstrip("\r\n") for candidate in after) for line in kept)


def _lines_of_flow(document: Document, mapping: Mapping) -> range:
    first = document.line(mapping.start)
    return range(first, document.line(mapping.end - 1) + 1) if mapping.flow else range(0)
