# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Hides the secrets of a whole configuration file, which it finds by parsing it."""

from __future__ import annotations

from ..masking import MASK, is_secret_name, redact
from ..refusal import Refusal
from .documents import Document, Mapping, Scalar, Sequence, is_null, parse, resolved


def mask(text: str) -> str:
    """A whole configuration file without its secrets, found by parsing it. Invalid YAML goes through redact()."""
    try:
        return masked(parse(text))
    except Refusal:
        return redact(text)


def masked(document: Document) -> str:
    """The text of a parsed file without its secrets."""
    spans, hidden = [], set()
    # No recursion: a chain of aliases may be as long as the file.
    waiting = [] if document.root is None else [(document.root, False)]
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
