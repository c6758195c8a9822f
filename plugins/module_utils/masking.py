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
TEXT_OF_A_LINE = re.compile(r"\S[^\n\r\v\f\x1c-\x1e\x85\u2028\u2029]*")
"""Matches a line without its indentation, up to any line break that str.splitlines knows."""

_SECRET_WORDS = ("passw", "passphrase", "pwd", "secret", "token", "credential", "private", "authorization")
_SECRET_SUFFIXES = ("key", "keys", "pass", "pw")
_ENCRYPTED_VALUE = re.compile(r"\$\{enc:[^}\n]*\}?")
_PRIVATE_KEY = re.compile(r"(-----BEGIN [A-Z ]{0,20}PRIVATE KEY-----)(.*?)(?=-----END|\Z)", re.DOTALL)
_URL_PASSWORD = re.compile(r"(://[^\s/:@]*):[^\s/@]+@")
_WORD = re.compile(r"""[^\s"']+""")
_UNESCAPED_URL_PASSWORD = re.compile(r"(://[^/:@]*:|:(?:thin|oci):(?:(?!:(?:thin|oci):)[^/@])*/).*")
_KEY_OR_OPTION = re.compile(
    r"""(?P<key>"[^"\n]*"|'[^'\n]*'|(?<![A-Za-z0-9_.$-])[A-Za-z0-9_.$-]*[A-Za-z0-9_$])"""
    r"""[ \t]*(?::(?=\s|["']|$)|(?<=["']):|=)[ \t]*"""
    r"""|(?<![\w.$-])(?P<option>--?[A-Za-z][\w.-]*)["']?(?:[ \t]*,[ \t]*|[ \t]+|$)"""
)
"""Matches a key, or an option whose value is the next word, up to the start of the value.

Matching starts only at the beginning of a word, because a line may be a megabyte long.
"""
_QUOTED_VALUE = re.compile(r""""(?:[^"\\]|\\.)*"|'(?:[^']|'')*'""")
_INDENT = re.compile(r"([ +\-\t]*)(#[# +\-\t]*)?")


@functools.lru_cache(maxsize=1000)
def is_secret_name(key: str) -> bool:
    """Return whether the name of a configuration ``key`` suggests that its value is a secret."""
    name = re.sub("[^a-z0-9]", "", key.lower())
    return name.endswith(_SECRET_SUFFIXES) or any(word in name for word in _SECRET_WORDS)


def redact(text: str) -> str:
    """Return ``text``, a piece of configuration or a diff of it, with its secrets masked.

    It goes by lines, so it hides too much rather than too little: after a secret's key everything up to the end of the
    line, and the deeper lines after it. For a whole file redaction.mask() is more exact. Every line break stays.
    """
    return _redact_lines(_PRIVATE_KEY.sub(lambda key: key[1] + TEXT_OF_A_LINE.sub(MASK, key[2]), text))


def _redact_lines(text: str) -> str:
    lines: list[str] = []
    hidden_below: re.Match[str] | None = None
    option_at: int | None = None
    for line in text.splitlines(keepends=True):
        body = line.splitlines()[0]
        if not body:
            lines.append(line)
            continue
        indent = next(_INDENT.finditer(body))
        margin = len(body) - len(body.lstrip(" \t#"))
        words = body[indent.end() :]
        hidden = hidden_below is not None and (not words or _is_indented_deeper(indent, hidden_below))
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


def _is_indented_deeper(indent: re.Match[str], other: re.Match[str]) -> bool:
    """Return whether a line is indented deeper than another. If both are comments, spaces after the # count too."""
    return indent.end(1) > other.end(1) or bool(indent[2] and other[2] and indent.end() > other.end())


def _redact_line(body: str) -> tuple[str, bool, bool]:
    """Mask the secrets in one line, and report whether a secret may continue in the following lines.

    Returns the line, whether a secret may continue in deeper lines, and whether the line ends in a secret option. The
    value of such an option is the next word, for example the next element of a list.
    """
    parts, position, continues, ends_in_option = [], 0, False, False
    while True:
        match = _KEY_OR_OPTION.search(body, position)
        if not match:
            parts.append(body[position:])
            break
        parts.append(body[position : match.end()])
        position = match.end()
        if not is_secret_name((match["key"] or match["option"]).strip("\"'")):
            continue
        if match["option"] and position == len(body):
            ends_in_option = True
            break
        quoted = _QUOTED_VALUE.match(body, position)
        if not quoted:
            parts.append(MASK if body[position:].strip() else "")
            continues = True
            break
        parts.append(MASK)
        position = quoted.end()
    shown = _ENCRYPTED_VALUE.sub(f"${{enc:{MASK}}}", "".join(parts))
    if "@" in shown:
        shown = _WORD.sub(_mask_url_password, _URL_PASSWORD.sub(rf"\1:{MASK}@", shown))
    return shown, continues, ends_in_option


def _mask_url_password(word: re.Match[str]) -> str:
    """Return the matched word with the password of a URL masked, even one with an unescaped @ or slash."""
    login, at, rest = word.group().rpartition("@")
    return _UNESCAPED_URL_PASSWORD.sub(rf"\1{MASK}", login) + at + rest


_FIRST_WORD = re.compile(r"[^\s,;&}\]]+")
_YAML_ALIAS = re.compile(r"\*([\w-]+)")
_MIN_SUBSTRING_LENGTH = 6
"""The length from which a secret is masked anywhere. A shorter one is masked only as a whole word."""


def find_secrets(text: str) -> set[str]:
    """Return the secret values that ``redact`` masks in ``text``, in each spelling that a program may print."""
    secrets: set[str] = set()
    for line, shown in zip(text.splitlines(), _redact_lines(text).splitlines()):
        for hidden in _find_masked_parts(line, shown):
            if shown.strip(" \t-#+") == MASK and re.match(r"""["']?[\w-]+["']?:\s""", hidden):
                secrets |= find_secrets(hidden)  # a mapping below a secret's key also has names, such as the login's
                continue
            alias = _YAML_ALIAS.match(hidden)
            anchored = re.search(rf"&{alias[1]}\s+(.+)", text) if alias else None
            secrets.update(_list_secret_spellings(anchored[1] if anchored else hidden))
            # A value without quotes hides the rest of its line, which may have more secrets.
            later = (
                key
                for key in _KEY_OR_OPTION.finditer(hidden)
                if is_secret_name((key["key"] or key["option"]).strip("\"'"))
            )
            secrets.update(spelt for key in later for spelt in _list_secret_spellings(hidden[key.end() :]))
    return {secret for secret in secrets if any(map(str.isalnum, secret))}


def _find_masked_parts(line: str, shown: str) -> Iterator[str]:
    """Yield the parts of the original ``line`` that are masked in its redacted form ``shown``."""
    first, *others = shown.split(MASK)
    start = len(first)
    for number, after in enumerate(others, 1):
        end = len(line) - len(after) if number == len(others) else line.find(after, start + 1)
        yield line[start:end].strip()
        start = end + len(after)


def _list_secret_spellings(value: str) -> set[str]:
    quoted = _QUOTED_VALUE.match(value)
    if quoted:
        values = {quoted[0][1:-1], quoted[0][1:-1].replace("''", "'")}
        with contextlib.suppress(ValueError):  # YAML has more quotes and escapes than JSON
            values.add(json.loads(quoted[0]))
    else:
        values = {value.partition(" #")[0].strip(), *value.split()[:1], *_FIRST_WORD.findall(value)[:1]}
    return {spelt for plain in values for spelt in (plain, unquote(plain), quote(plain, "", errors="replace"))}


_HARMLESS_VARIABLES = re.compile(r"(SUDO_)?USER(NAME)?|LOGNAME|HOSTNAME|LANG|LC_\w+|TZ|TERM")
_MIN_SUSPECT_LENGTH = 8


def find_environment_secrets(environment: Mapping[str, str]) -> set[str]:
    """Return the values of environment variables that may be secrets.

    A secret's name need not show it, so only paths and short words count as harmless.
    """
    secrets: set[str] = set()
    for name, value in environment.items():
        secrets |= find_secrets(value)
        if value.startswith("/") and os.path.exists(os.path.dirname(value.partition(":")[0]).rstrip("/") or value):
            continue
        if is_secret_name(name) or (len(value) >= _MIN_SUSPECT_LENGTH and not _HARMLESS_VARIABLES.fullmatch(name)):
            secrets.update(value.splitlines())
    return secrets


def mask_known_and_likely_secrets(text: str, secrets: Iterable[str]) -> str:
    """Return ``text`` with the given ``secrets`` masked, and also all that looks like a secret to ``redact``."""
    return redact(mask_known_secrets(text, secrets))


def mask_known_secrets(text: str, secrets: Iterable[str]) -> str:
    """Return ``text`` with each occurrence of the given ``secrets`` masked."""
    for secret in sorted(filter(None, secrets), key=len, reverse=True):
        if secret not in text:
            continue  # Python keeps only some hundred compiled patterns, and would compile each anew for each text.
        pattern = (
            re.escape(secret) if len(secret) >= _MIN_SUBSTRING_LENGTH else rf"(?<![^\W_]){re.escape(secret)}(?![^\W_])"
        )
        text = re.sub(pattern, MASK, text)
    return text
