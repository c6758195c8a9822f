# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Applies a plan to the text by position, leaving all other bytes unchanged."""

from __future__ import annotations

import json
import re
from dataclasses import dataclass

from .documents import LINE_BREAK, Document, Entry, Mapping
from .plans import Plan, unsafe

STEP = "  "


@dataclass(frozen=True)
class Unquoted:
    """A number or boolean as written in a file. AtlasDB would read it as a string if it were quoted."""

    text: str


def block_lines(value: dict, indent: str) -> list:
    """The lines of ``value``, a dict of dicts, lists and single values, without line endings."""
    lines = []
    for key, item in value.items():
        if isinstance(item, dict) and item:
            lines += [f"{indent}{key}:", *block_lines(item, indent + STEP)]
        elif isinstance(item, list) and item:
            lines += [f"{indent}{key}:", *(f"{indent}{STEP}- {flow(element)}" for element in item)]
        else:
            lines.append(f"{indent}{key}: {flow(item)}")
    return lines


def flow(value) -> str:
    """``value`` in one line. Text is always quoted, so that AtlasDB gets it as it is."""
    if isinstance(value, dict):
        return f"{{{', '.join(f'{flow(key)}: {flow(item)}' for key, item in value.items())}}}"
    if isinstance(value, list):
        return f"[{', '.join(map(flow, value))}]"
    return value.text if isinstance(value, Unquoted) else json.dumps(value, ensure_ascii=False)


_PROPERTIES_AND_BRACE = re.compile(r"(?:[&!]\S*\s+)*\{")
_BLANKS_AND_COMMENTS = re.compile(r"(?:\s|(?<=\s)#[^\r\n]*)*")


def edited(plan: Plan) -> str:
    """The document's text with ``plan`` carried out.

    New keys go at the top of their block, above the comments of its first key. Comments inside a removed key are
    removed; those above and below it stay. Raises Refusal ``config-invalid`` for text that cannot be changed safely.
    """
    document = plan.document
    edits = []
    for mapping in _unique(plan.removed):
        gone = [entry for owner, entry in plan.removed if owner is mapping]
        if mapping.flow:
            edits += _flow_removals(document, mapping, gone)
        else:
            edits += [_block_removal(document, entry) for entry in gone]
    for mapping in _unique(plan.added):
        new = {key: value for owner, key, value in plan.added if owner is mapping}
        if mapping.flow:
            stays = sum(owner is mapping for owner, _entry in plan.removed) < len(mapping.entries)
            edits.append(_flow_addition(document, mapping, new, stays))
        else:
            edits.append(_block_addition(document, mapping, new))
    for mapping, entry, value in plan.filled:
        edits += _filling(document, mapping, entry, value)
    if plan.appended:
        edits.append(_appendix(document, plan.appended))
    pieces, at = [], 0
    for start, end, new in sorted(edits, key=lambda edit: edit[:2]):
        if start < at:
            raise unsafe("two of the edits overlap.")
        pieces += [document.text[at:start], new]
        at = end
    return document.bom + "".join(pieces) + document.text[at:]


def lines_of(document: Document, entry: Entry) -> range:
    """The lines that belong to an entry of a block: its own, and the comments right below that are indented
    deeper than its key.
    """
    first = document.line(entry.key.start)
    last = document.line(_end(entry))
    depth = entry.key.start - document.line_start(first)
    after = last + 1
    while document.line_start(after) < len(document.text):
        line = document.line_text(after)
        words = line.strip()
        if words.startswith("#") and len(line) - len(line.lstrip(" ")) > depth:
            last = after
        elif words:
            break
        after += 1
    return range(first, last + 1)


def _unique(changes: list) -> list:
    return list({id(change[0]): change[0] for change in changes}.values())


def _indent(document: Document, offset: int) -> str:
    indent = document.text[document.line_start(document.line(offset)) : offset]
    if indent.strip(" "):
        raise unsafe(f"in line {document.line(offset) + 1} of {document.name} there is text before the key.")
    return indent


def _block_removal(document: Document, entry: Entry) -> tuple:
    _indent(document, entry.key.start)
    lines = lines_of(document, entry)
    return document.line_start(lines.start), document.line_start(lines.stop), ""


def _block_addition(document: Document, mapping: Mapping, new: dict) -> tuple:
    first = mapping.entries[0].key.start
    indent = _indent(document, first)
    line = document.line(first)
    if mapping is not document.root:
        while document.line_text(line - 1).strip()[:1] in ("", "#"):
            line -= 1
    at = document.line_start(line)
    return at, at, "".join(text + document.line_break for text in block_lines(new, indent))


def _flow_removals(document: Document, mapping: Mapping, gone: list) -> list:
    entries = list(mapping.entries)
    last = None
    while entries and entries[-1] in gone:
        last = entries.pop()
    edits = []
    if last is not None:
        start = _end(entries[-1]) if entries else last.key.start
        if "#" in document.text[start : last.key.start]:
            start = last.key.start
        edits.append((start, _end(mapping.entries[-1]), ""))
    for entry in entries:
        if entry in gone:
            edits.append(_flow_removal(document, entry))
    return edits


def _end(entry: Entry) -> int:
    return max(entry.value.end, entry.key.end)


def _flow_removal(document: Document, entry: Entry) -> tuple:
    text, start = document.text, entry.key.start
    comma = _BLANKS_AND_COMMENTS.match(text, _end(entry)).end()
    if text[comma : comma + 1] != ",":
        raise unsafe(f"no comma follows {entry.key.value} ({entry.key.place}).")
    end = comma + 1
    while text[end : end + 1] in (" ", "\t"):
        end += 1
    line_start = document.line_start(document.line(start))
    newline = LINE_BREAK.match(text, end)
    if newline and not text[line_start:start].strip():
        return line_start, newline.end(), ""
    return start, end, ""


def _flow_addition(document: Document, mapping: Mapping, new: dict, a_key_stays: bool) -> tuple:
    brace = _PROPERTIES_AND_BRACE.match(document.text, mapping.start)
    if not brace:
        raise unsafe(f"a block does not begin with a brace ({mapping.place}).")
    pairs = [f"{flow(key)}: {flow(value)}" for key, value in new.items()]
    if not a_key_stays:
        return brace.end(), brace.end(), ", ".join(pairs)
    first = mapping.entries[0].key.start
    between = document.text[brace.end() : first]
    if LINE_BREAK.search(between) and not between.strip():
        at = document.line_start(document.line(first))
        indent = document.text[at:first]
        return at, at, "".join(f"{indent}{pair},{document.line_break}" for pair in pairs)
    return brace.end(), brace.end(), "".join(f"{pair}, " for pair in pairs)


def _filling(document: Document, mapping: Mapping, entry: Entry, value) -> list:
    text = document.text
    colon = _BLANKS_AND_COMMENTS.match(text, entry.key.end).end()
    if text[colon : colon + 1] != ":" or entry.value.anchor:
        raise unsafe(f"{entry.key.value} has an unusual form ({entry.key.place}).")
    end = entry.value.end if entry.value.value else colon + 1
    if mapping.flow or not value or not isinstance(value, dict):
        return [(colon + 1, end, f" {flow(value)}")]
    indent = _indent(document, entry.key.start) + STEP
    at = document.line_start(document.line(end - 1) + 1)
    edits = [_whole_lines(document, at, block_lines(value, indent))]
    return edits if end == colon + 1 else [(colon + 1, end, ""), *edits]


def _appendix(document: Document, new: dict) -> tuple:
    root = document.root
    indent = _indent(document, root.entries[0].key.start) if isinstance(root, Mapping) else ""
    return _whole_lines(document, document.end, block_lines(new, indent))


def _whole_lines(document: Document, at: int, lines: list) -> tuple:
    """The edit that inserts ``lines`` at the start of a line or at the end of the text.

    A text without a final line ending stays without one.
    """
    line_break = document.line_break
    unended = at == len(document.text) and at > 0 and document.line_start(document.line(at)) != at
    return at, at, line_break + line_break.join(lines) if unended else "".join(line + line_break for line in lines)
