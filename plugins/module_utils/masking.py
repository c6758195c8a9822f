# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Hides passwords, secrets, tokens, keys and encrypted values in any text. Needs no parser, so it runs on a node."""

from __future__ import annotations

import contextlib
import functools
import json
import os
import re
from collections.abc import Iterable, Iterator, Mapping
from urllib.parse import quote, unquote

MASK = "********"

_SECRET_WORDS = ("passw", "passphrase", "pwd", "secret", "token", "credential", "private", "authorization")
_SECRET_ENDS = ("key", "keys", "pass", "pw")
_ENCRYPTED = re.compile(r"\$\{enc:[^}\n]*\}?")
_PRIVATE_KEY = re.compile(r"(-----BEGIN [A-Z ]{0,20}PRIVATE KEY-----).*?(?=-----END|\Z)", re.DOTALL)
_IN_URL = re.compile(r"(://[^\s/:@]*):[^\s/@]+@")
_WORD = re.compile(r"""[^\s"']+""")
_LOGIN = re.compile(r"(://[^/:@]*:|:(?:thin|oci):(?:(?!:(?:thin|oci):)[^/@])*/).*")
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


@functools.lru_cache(maxsize=1000)
def is_secret(key: str) -> bool:
    """Whether the value of ``key`` is a secret."""
    name = re.sub("[^a-z0-9]", "", key.lower())
    return name.endswith(_SECRET_ENDS) or any(word in name for word in _SECRET_WORDS)


def redact(text: str) -> str:
    """``text``, a piece of configuration or a diff of it, without its secrets.

    It goes by lines, so it hides too much rather than too little: after a secret's key everything up to the end
    of the line, and the deeper lines after it. For a whole file redaction.mask() is more exact.
    """
    return _redact_lines(_PRIVATE_KEY.sub(rf"\1{MASK}", text))


def _redact_lines(text: str) -> str:
    lines: list[str] = []
    hidden_below: re.Match[str] | None = None
    option_at: int | None = None
    for line in text.splitlines(keepends=True):
        body = line.rstrip("\r\n")
        if not body:
            lines.append(line)
            continue
        indent = next(_INDENT.finditer(body))
        margin = len(body) - len(body.lstrip(" \t#"))
        words = body[indent.end() :]
        hidden = hidden_below is not None and (not words or _is_deeper(indent, hidden_below))
        if words and option_at is not None:
            hidden, option_at = hidden or margin >= option_at, None
        if hidden:
            lines.append((body[: indent.end()] + MASK if words else body) + line[len(body) :])
            continue
        shown, secret, ends_in_option = _redact_line(body)
        hidden_below = indent if secret else None
        option_at = margin if ends_in_option else option_at
        lines.append(shown + line[len(body) :])
    return "".join(lines)


def _is_deeper(indent: re.Match[str], other: re.Match[str]) -> bool:
    """Whether a line is indented deeper than another. If both are comments, indentation after the # counts too."""
    return indent.end(1) > other.end(1) or bool(indent[2] and other[2] and indent.end() > other.end())


def _redact_line(body: str) -> tuple[str, bool, bool]:
    """The redacted line, whether a secret may continue in deeper lines, and whether the line ends in a secret option.

    The value of such an option is the next word, for example the next element of a list.
    """
    parts, at, goes_on, ends_in_option = [], 0, False, False
    while True:
        found = _KEY.search(body, at)
        if not found:
            parts.append(body[at:])
            break
        parts.append(body[at : found.end()])
        at = found.end()
        if not is_secret((found["key"] or found["option"]).strip("\"'")):
            continue
        if found["option"] and at == len(body):
            ends_in_option = True
            break
        quoted = _QUOTED.match(body, at)
        if not quoted:
            parts.append(MASK if body[at:].strip() else "")
            goes_on = True
            break
        parts.append(MASK)
        at = quoted.end()
    shown = _ENCRYPTED.sub(f"${{enc:{MASK}}}", "".join(parts))
    if "@" in shown:
        shown = _WORD.sub(_without_login, _IN_URL.sub(rf"\1:{MASK}@", shown))
    return shown, goes_on, ends_in_option


def _without_login(word: re.Match[str]) -> str:
    """A word without the password of a URL in it, which may hold an @ or a slash that nobody has escaped."""
    login, at, rest = word.group().rpartition("@")
    return _LOGIN.sub(rf"\1{MASK}", login) + at + rest


_FIRST_WORD = re.compile(r"[^\s,;&}\]]+")
_ALIAS = re.compile(r"\*([\w-]+)")
_SHORT = 6
"""A shorter secret is hidden only where it stands as a word."""


def secrets_in(text: str) -> set[str]:
    """The values that ``redact`` hides in ``text``, in the spellings in which a program may print them."""
    found: set[str] = set()
    for line, shown in zip(text.splitlines(), _redact_lines(text).splitlines()):
        for hidden in _hidden_parts(line, shown):
            if shown.strip(" \t-#+") == MASK and re.match(r"""["']?[\w-]+["']?:\s""", hidden):
                found |= secrets_in(hidden)  # a mapping below a secret's key also has names, such as the login's
                continue
            alias = _ALIAS.match(hidden)
            anchored = re.search(rf"&{alias[1]}\s+(.+)", text) if alias else None
            found.update(_spellings(anchored[1] if anchored else hidden))
            # A value without quotes hides the rest of its line, which may have more secrets.
            later = (key for key in _KEY.finditer(hidden) if is_secret((key["key"] or key["option"]).strip("\"'")))
            found.update(spelt for key in later for spelt in _spellings(hidden[key.end() :]))
    return {secret for secret in found if any(map(str.isalnum, secret))}


def _hidden_parts(line: str, shown: str) -> Iterator[str]:
    """What stands in ``line`` where ``shown`` has a mask."""
    first, *others = shown.split(MASK)
    at = len(first)
    for number, after in enumerate(others, 1):
        end = len(line) - len(after) if number == len(others) else line.find(after, at + 1)
        yield line[at:end].strip()
        at = end + len(after)


def _spellings(value: str) -> set[str]:
    quoted = _QUOTED.match(value)
    if quoted:
        values = {quoted[0][1:-1], quoted[0][1:-1].replace("''", "'")}
        with contextlib.suppress(ValueError):  # YAML has more quotes and escapes than JSON
            values.add(json.loads(quoted[0]))
    else:
        values = {value.partition(" #")[0].strip(), *value.split()[:1], *_FIRST_WORD.findall(value)[:1]}
    return {spelt for one in values for spelt in (one, unquote(one), quote(one, "", errors="replace"))}


_PLAIN_VARIABLES = re.compile(r"(SUDO_)?USER(NAME)?|LOGNAME|HOSTNAME|LANG|LC_\w+|TZ|TERM")
_PLAIN_LENGTH = 8


def secrets_in_environment(environment: Mapping[str, str]) -> set[str]:
    """The values of an environment that may be secrets. A name need not tell, so only paths and short words are not."""
    found: set[str] = set()
    for name, value in environment.items():
        found |= secrets_in(value)
        if value.startswith("/") and os.path.exists(os.path.dirname(value.partition(":")[0]).rstrip("/") or value):
            continue
        if is_secret(name) or (len(value) >= _PLAIN_LENGTH and not _PLAIN_VARIABLES.fullmatch(name)):
            found.update(value.splitlines())
    return found


def hide_secrets(text: str, secrets: Iterable[str]) -> str:
    """``text`` without these ``secrets``, wherever they stand, and without what ``redact`` hides."""
    return redact(hide_words(text, secrets))


def hide_words(text: str, secrets: Iterable[str]) -> str:
    """Return ``text`` without these ``secrets``, wherever they stand."""
    for secret in sorted(filter(None, secrets), key=len, reverse=True):
        pattern = re.escape(secret) if len(secret) >= _SHORT else rf"(?<![^\W_]){re.escape(secret)}(?![^\W_])"
        text = re.sub(pattern, MASK, text)
    return text
