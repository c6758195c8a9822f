# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Hides the secrets of a whole configuration file, which it finds by parsing it.

Masking keeps every line break. So a diff compares the true lines, and shows each as the masked text has it.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from typing import NamedTuple

from ..masking import MASK, TEXT_OF_A_LINE, is_secret_name, redact
from ..refusal import Refusal
from .documents import Document, DocumentNode, Mapping, Scalar, Sequence, is_null, parse, resolved
from .secrecy import Secrecy, has_token, is_plain_prose, judge_value, mask_tokens
from .store_settings import is_unresolved

_MARKS_OF_A_BLOCK = ("keyValueService", "timelockRuntime")
_OWN_KEYS = ("initializeAsync", "leader", "lock", "namespace", "timelock", "timelockRuntime", "timestamp")
"""The keys of AtlasDB's blocks that a run writes or removes. All other values are foreign, and any may be a secret."""
_KEYS_OF_A_LOGIN = ("dbLogin", "keyspace", "user", "username")
"""The keys below keyValueService whose values a run prints anyway."""
_COMMENT = re.compile(r"(?<!\S)#[^\n\r\x85\u2028\u2029]*")
_VALUE_IN_COMMENT = re.compile(r"(?:^#[# ]*(?:- )?(?P<key>[\w.-]+): +(?=\S+\s*$)|(?<=\w)(?=://))(?P<value>\S+)")
"""The value of a setting that is commented out, or the rest of a URL. Other words of a comment are taken for prose."""


class _Value(NamedTuple):
    """A foreign value, or one line of it, with its offsets in the file."""

    start: int
    end: int
    text: str
    secrecy: Secrecy


class MaskedChange:
    """A file before and after a change, as it may be shown."""

    def __init__(self, before: Document, after: Document) -> None:
        self._before = before
        self._after = after
        self._old_values = list(_find_foreign_values(before))
        self._new_values = list(_find_foreign_values(after))
        self._kept_values = {value.text for value in self._old_values} & {value.text for value in self._new_values}
        self._kept_comments = set(_COMMENT.findall(before.text)) & set(_COMMENT.findall(after.text))

    def show_before(self) -> str:
        """Return the old text without its secrets, and without all that stays and is not known to be harmless."""
        return self._show(self._before, self._old_values)

    def show_after(self) -> str:
        """Return the new text, masked in the same way."""
        return self._show(self._after, self._new_values)

    def _show(self, document: Document, values: list[_Value]) -> str:
        def is_hidden(secrecy: Secrecy, is_kept: bool) -> bool:
            # A reviewer must see what changes, so a changed value is masked only if it looks like a secret.
            return secrecy >= (Secrecy.POSSIBLE if is_kept else Secrecy.LIKELY)

        def show_comment(comment: re.Match[str]) -> str:
            def show_value(found: re.Match[str]) -> str:
                if judge_value(found["key"] or "", found["value"]) < Secrecy.LIKELY:
                    return found[0]
                return (found[0][: -len(found["value"])] or "://") + MASK

            if comment[0] in self._kept_comments:
                return comment[0] if is_plain_prose(comment[0]) else f"# {MASK}"
            return mask_tokens(_VALUE_IN_COMMENT.sub(show_value, comment[0]), MASK)

        secrets = _find_named_secrets(document)
        hidden = [(one.start, one.end) for one in values if is_hidden(one.secrecy, one.text in self._kept_values)]
        without_secrets = _mask_spans(document, secrets).splitlines(keepends=True)
        without_values = _mask_spans(document, [*secrets, *hidden]).splitlines(keepends=True)
        # A masked value may have been the sign that the next line is a secret, as the first line of a private key is.
        lines = [
            line if line.strip().lstrip("-+# \t") == MASK else other
            for line, other in zip(without_secrets, without_values)
        ]
        return _COMMENT.sub(show_comment, "".join(lines))


def mask(text: str) -> str:
    """A whole configuration file without its secrets, found by parsing it. Invalid YAML goes through redact()."""
    try:
        document = parse(text)
    except Refusal:
        return redact(text)
    return _mask_spans(document, _find_named_secrets(document))


def count_plain_secrets(text: str) -> int:
    """Return how many values of a file have the name of a secret, and are neither placeholders nor encrypted."""
    document = parse(text)
    return sum(not is_unresolved(document.text[start:end]) for start, end in _find_named_secrets(document))


def _find_foreign_values(document: Document) -> Iterator[_Value]:
    """Yield the values that are not AtlasDB's, and the keys that may be secrets themselves."""
    waiting: list[tuple[str, DocumentNode | None, bool]] = [("", document.root, False)]
    while waiting:
        key, node, is_of_store = waiting.pop()
        if isinstance(node, Scalar):
            yield from _judge_scalar(document, key, node)
        elif isinstance(node, Sequence):
            waiting += [(key, item, is_of_store) for item in node.items]
        elif isinstance(node, Mapping):
            own_keys = _OWN_KEYS if any(map(node.entry, _MARKS_OF_A_BLOCK)) else ()
            for entry in node.entries:
                name = entry.key.value if isinstance(entry.key, Scalar) else ""
                if name not in own_keys and not (is_of_store and name in _KEYS_OF_A_LOGIN):
                    waiting.append((name, entry.value, is_of_store or name == "keyValueService"))
                if name.isalnum() and has_token(name):
                    yield _Value(entry.key.start, entry.key.end, name, Secrecy.LIKELY)


def _judge_scalar(document: Document, key: str, scalar: Scalar) -> Iterator[_Value]:
    """Yield a value of one line whole, and a longer one line by line, since a change may leave most of it alone."""
    lines = list(TEXT_OF_A_LINE.finditer(document.text, scalar.start, scalar.end))
    for line in lines:
        text = scalar.value if len(lines) == 1 else line[0]
        yield _Value(line.start(), line.end(), text, judge_value(key, text))


def _find_named_secrets(document: Document) -> list[tuple[int, int]]:
    """Return the start and end of each value that stands below a key with the name of a secret."""
    spans = []
    hidden = set()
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
    return spans


def _mask_spans(document: Document, spans: Iterable[tuple[int, int]]) -> str:
    """Return the file's text with each line of the ``spans`` masked, and all else that redact() takes for a secret."""
    parts = [document.bom]
    position = 0
    # Of spans that overlap, the outermost comes first.
    for start, end in sorted(spans, key=lambda span: (span[0], -span[1])):
        if start >= position:
            parts += [document.text[position:start], TEXT_OF_A_LINE.sub(MASK, document.text[start:end])]
            position = end
    return redact("".join(parts) + document.text[position:])
