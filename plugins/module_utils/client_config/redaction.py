# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Hides the secrets of a whole configuration file, which it finds by parsing it."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable

from ..masking import MASK, is_secret_name, redact
from ..refusal import Refusal
from .documents import Document, Mapping, Scalar, Sequence, is_null, parse, resolved

_MARKS_OF_A_BLOCK = ("keyValueService", "timelockRuntime")
_OWN_KEYS = (*_MARKS_OF_A_BLOCK, "initializeAsync", "leader", "namespace", "timelock")
"""The keys of AtlasDB's blocks that bear on a run. All other values are the service's, and any may be a secret."""
_NAME_DIGITS = 3
"""A key with more digits than a name such as sha256Checksum may itself be a token."""
_COMMENT = re.compile(r"(?<!\S)#.*")
_VALUE_IN_COMMENT = re.compile(r"(^#[# ]*(?:- )?[\w.-]+: +(?=\S+\s*$)|(?<=\w)://)(\S+)")
"""The value of a setting that is commented out, or the rest of a URL. Other words of a comment are taken for prose."""
_TOKEN = re.compile(r"(?<![^\W_])(?=[^\W_]*\d)(?=\d*[^\W\d_])[^\W_]{12,}")


def mask_change(
    before: Document, after: Document, is_harmless: Callable[[str], object] = lambda _value: False
) -> tuple[str, str]:
    """The texts of a file before and after a change, without secrets and without the service's unchanged values."""
    old, new = _find_foreign_values(before), _find_foreign_values(after)
    hidden = {value for value in {one.value for one in old} & {one.value for one in new} if not is_harmless(value)}
    comments = set(_COMMENT.findall(before.text)) & set(_COMMENT.findall(after.text))

    def show_value(value: re.Match[str]) -> str:
        return value[0] if is_harmless(value[2]) else value[1] + MASK

    def show_comment(comment: re.Match[str]) -> str:
        return _TOKEN.sub(MASK, _VALUE_IN_COMMENT.sub(show_value, comment[0]) if comment[0] in comments else comment[0])

    def show(document: Document, values: list[Scalar]) -> str:
        return _COMMENT.sub(show_comment, masked(document, [one for one in values if one.value in hidden]))

    return show(before, old), show(after, new)


def _find_foreign_values(document: Document) -> list[Scalar]:
    values, waiting = [], [document.root]
    while waiting:
        node = waiting.pop()
        if isinstance(node, Mapping):
            own = list(map(node.entry, _OWN_KEYS)) if any(map(node.entry, _MARKS_OF_A_BLOCK)) else []
            foreign = [entry for entry in node.entries if entry not in own]
            waiting += [entry.value for entry in foreign]
            keys = [entry.key for entry in foreign if isinstance(entry.key, Scalar) and _TOKEN.match(entry.key.value)]
            values += [key for key in keys if sum(map(str.isdigit, key.value)) > _NAME_DIGITS]
        elif isinstance(node, Sequence):
            waiting += node.items
        elif isinstance(node, Scalar):
            values.append(node)
    return values


def mask(text: str) -> str:
    """A whole configuration file without its secrets, found by parsing it. Invalid YAML goes through redact()."""
    try:
        return masked(parse(text))
    except Refusal:
        return redact(text)


def masked(document: Document, more: Iterable[Scalar] = ()) -> str:
    """The text of a parsed file without its secrets, and without ``more`` of its values."""
    spans, hidden = [], set()
    # No recursion: a chain of aliases may be as long as the file.
    waiting = [] if document.root is None else [(document.root, False), *((one, True) for one in more)]
    while waiting:
        node, secret = waiting.pop()
        if secret:
            # The target of an alias may be under a key that does not look secret.
            node = resolved(node)
            if node in hidden:
                continue
            hidden.add(node)
        if isinstance(node, Mapping):
            for entry in node.entries:
                waiting.append(
                    (entry.value, secret or (isinstance(entry.key, Scalar) and is_secret_name(entry.key.value)))
                )
        elif isinstance(node, Sequence):
            waiting += [(item, secret) for item in node.items]
        elif secret and not is_null(node):
            spans.append((node.start, node.end))
    parts, at = [document.bom], 0
    for start, end in sorted(spans):
        parts += [document.text[at:start], MASK]
        at = end
    return redact("".join(parts) + document.text[at:])
