# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Hides passwords, secrets, tokens, keys and encrypted values in configuration and its diffs."""

from __future__ import annotations

import functools
import re

from ..refusal import Refusal
from .documents import Document, Mapping, Node, Scalar, Sequence, is_null, parse, resolved

MASK = "********"

_SECRET_WORDS = ("passw", "passphrase", "pwd", "secret", "token", "credential", "private", "authorization")
_SECRET_ENDS = ("key", "keys", "pass", "pw")
_ENCRYPTED = re.compile(r"\$\{enc:[^}\n]*\}?")
_PRIVATE_KEY = re.compile(r"(-----BEGIN [A-Z ]{0,20}PRIVATE KEY-----).*?(?=-----END|\Z)", re.DOTALL)
_IN_URL = re.compile(r"(://[^\s/:@]*):[^\s/@]+@")
_WORD = re.compile(r"""[^\s"']+""")
_LOGIN = re.compile(r"(://[^/:@]*:|:(?:thin|oci):[^/@]*/).*")
_KEY = re.compile(
    r"""(?P<key>"[^"\n]*"|'[^'\n]*'|(?<![A-Za-z0-9_.$-])[A-Za-z0-9_.$-]*[A-Za-z0-9_$])"""
    r"""[ \t]*(?::(?=\s|["']|$)|(?<=["']):|=)[ \t]*"""
    r"""|(?<![\w.$-])(?P<option>--?[A-Za-z][\w.-]*)["']?(?:[ \t]*,[ \t]*|[ \t]+|$)"""
)
"""Matches a key, or an option whose value is the next word, up to the start of the value.

Matching starts only at the beginning of a word, because a line may be a megabyte long.
"""
_QUOTED = re.compile(r""""(?:[^"\\]|\\.)*"|'(?:[^']|'')*'""")
_INDENT = re.compile(r"([ +\-\t]*)(#[# +\-\t]*)?")
_MARGIN = re.compile(r"[ \t#]*")


@functools.lru_cache(maxsize=1000)
def is_secret(key: str) -> bool:
    """Whether the value of ``key`` is a secret."""
    name = re.sub("[^a-z0-9]", "", key.lower())
    return name.endswith(_SECRET_ENDS) or any(word in name for word in _SECRET_WORDS)


def redact(text: str) -> str:
    """``text``, a piece of configuration or a diff of it, without its secrets.

    It goes by lines, so it hides too much rather than too little: after a secret's key everything up to the end
    of the line, and the deeper lines after it. For a whole file mask() is more exact.
    """
    lines, hidden_below, option_at = [], None, None
    for line in _PRIVATE_KEY.sub(rf"\1{MASK}", text).splitlines(keepends=True):
        body = line.rstrip("\r\n")
        indent = _INDENT.match(body)
        words = body[indent.end() :]
        hidden = hidden_below is not None and (not words or _is_deeper(indent, hidden_below))
        if words and option_at is not None:
            hidden, option_at = hidden or _MARGIN.match(body).end() >= option_at, None
        if hidden:
            lines.append((body[: indent.end()] + MASK if words else body) + line[len(body) :])
            continue
        shown, secret, ends_in_option = _redact_line(body)
        hidden_below = indent if secret else None
        option_at = _MARGIN.match(body).end() if ends_in_option else option_at
        lines.append(shown + line[len(body) :])
    return "".join(lines)


def _is_deeper(indent: re.Match, other: re.Match) -> bool:
    """Whether a line is indented deeper than another. If both are comments, indentation after the # counts too."""
    return indent.end(1) > other.end(1) or bool(indent[2] and other[2] and indent.end() > other.end())


def _redact_line(body: str) -> tuple:
    """The redacted line, whether a secret may continue in deeper lines, and whether the line ends in a secret option.

    The value of such an option is the next word, for example the next element of a list.
    """
    shown, at, goes_on, ends_in_option = "", 0, False, False
    while True:
        found = _KEY.search(body, at)
        if not found:
            shown += body[at:]
            break
        shown += body[at : found.end()]
        at = found.end()
        if not is_secret((found["key"] or found["option"]).strip("\"'")):
            continue
        if found["option"] and at == len(body):
            ends_in_option = True
            break
        quoted = _QUOTED.match(body, at)
        if not quoted:
            shown += MASK if body[at:].strip() else ""
            goes_on = True
            break
        shown += MASK
        at = quoted.end()
    shown = _IN_URL.sub(rf"\1:{MASK}@", _ENCRYPTED.sub(f"${{enc:{MASK}}}", shown))
    return _WORD.sub(_without_login, shown), goes_on, ends_in_option


def _without_login(word: re.Match) -> str:
    """A word without the password of a URL in it, which may hold an @ or a slash that nobody has escaped."""
    login, at, rest = word.group().rpartition("@")
    return _LOGIN.sub(rf"\1{MASK}", login) + at + rest


def mask(text: str) -> str:
    """A whole configuration file without its secrets, found by parsing it. Invalid YAML goes through redact()."""
    try:
        return masked(parse(text))
    except Refusal:
        return redact(text)


def masked(document: Document) -> str:
    """The text of a parsed file without its secrets."""
    spans, hidden = [], set()

    def visit(node: Node, secret: bool) -> None:
        if secret:
            # The target of an alias may be under a key that does not look secret.
            node = resolved(node)
            if node in hidden:
                return
            hidden.add(node)
        if isinstance(node, Mapping):
            for entry in node.entries:
                visit(entry.value, secret or (isinstance(entry.key, Scalar) and is_secret(entry.key.value)))
        elif isinstance(node, Sequence):
            for item in node.items:
                visit(item, secret)
        elif secret and not is_null(node):
            spans.append((node.start, node.end))

    if document.root is not None:
        visit(document.root, False)
    shown, at = document.bom, 0
    for start, end in sorted(spans):
        shown += document.text[at:start] + MASK
        at = end
    return redact(shown + document.text[at:])
