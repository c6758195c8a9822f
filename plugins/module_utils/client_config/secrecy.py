# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Judges by its key and its form whether a value of the service's own is a secret.

A value under a name such as ``password`` is masked before it gets here: see masking.py.
"""

from __future__ import annotations

import enum
import functools
import re

from ..masking import is_secret_name


class Secrecy(enum.IntEnum):
    """How likely a text is to be a secret."""

    NONE = 0
    """It is no secret, such as a boolean, a timeout or a host. It is shown everywhere."""
    POSSIBLE = 1
    """It is free text under an unknown key. It is shown only where a run changes it."""
    LIKELY = 2
    """It looks like a secret, and is shown nowhere."""


_SECRET_KEY_WORDS = frozenset((
    "auth", "bearer", "code", "community", "cookie", "cred", "creds", "dsn", "hash", "hmac", "jwt", "licence",
    "license", "login", "otp", "passcode", "pepper", "phrase", "pin", "psk", "salt", "sas", "seed", "session", "sig",
    "signature", "signing", "totp",
))  # fmt: skip
"""The last words of keys whose values may grant access."""
_PLAIN_KEY_WORDS = frozenset((
    "address", "algorithm", "app", "appender", "application", "bucket", "bytes", "capacity", "charset", "class",
    "cluster", "count", "cron", "currency", "datacenter", "days", "delay", "description", "dir", "directory", "domain",
    "driver", "duration", "encoding", "endpoint", "engine", "env", "environment", "file", "filename", "format",
    "frequency", "group", "host", "hostname", "hosts", "hours", "instance", "interval", "language", "level", "limit",
    "locale", "millis", "minutes", "mode", "ms", "name", "namespace", "nanos", "node", "nodes", "owner", "path",
    "pattern", "period", "policy", "port", "prefix", "profile", "protocol", "protocols", "queue", "rack", "region",
    "schedule", "schema", "seconds", "server", "servers", "service", "site", "size", "stage", "strategy", "suites",
    "team", "threshold", "timeout", "timezone", "title", "topic", "ttl", "type", "uri", "uris", "url", "urls", "vendor",
    "version", "zone",
))  # fmt: skip
"""The last words of keys whose values describe or locate something."""
_IDENTIFIER_KEY_WORDS = frozenset((
    "build", "checksum", "commit", "digest", "fingerprint", "id", "image", "revision", "sha", "tag", "uuid", "version",
))  # fmt: skip
"""The last words of keys whose values look random, and are public all the same."""

_WORD = re.compile(r"[A-Z]?[a-z]+|[A-Z]+(?![a-z])|\d+")
"""A part of a name such as maxHTTPConnections2."""
_VOWEL = re.compile("[aeiouyAEIOUY]")
_RUN_OF_LETTERS_AND_DIGITS = re.compile(r"[^\W_]{8,}")
_WITHOUT_CONTENT = re.compile(
    r"[\W_]*|[|>][-+\d]{1,2}|(?i:true|false|yes|no|on|off|null|none)|\$\{\w+\}"
    r"|--[a-z][a-z-]*|-[a-z]+"  # The name of an option tells masking.py whether the next word is a secret.
)
_WELL_KNOWN_SETTING = re.compile(
    r"(?i:enabled|disabled|required|optional|default|anonymous|stateless|kerberos|oauth2?|openid|jsessionid"
    r"|bcrypt|scrypt|argon2|(?:hmac)?sha-?\d{1,3}(?:with(?:rsa|ecdsa))?)"
    r"|(?:Apache|A?L?GPL)-\d\.\d|-X(?:ms|mx|ss)\d{1,6}[kmgKMG]"
)
"""Values that choose a method or a size. They stand under the same keys as secrets do, such as auth and hash."""
_QUANTITY = re.compile(
    r"-?(?:\d{1,5}(?:\.\d+)?|\d{1,12}000)"
    r"|\d{1,12} ?(?:[nmu]?s|[mhd]|[KMGTkmg]i?[Bb]?|(?:milli)?seconds?|minutes?|hours?|days?)"
)
_CONSTANT_OR_PATH = re.compile(r"[A-Z]{2,5}|[A-Z]+(?:_[A-Z]+)+|(?:\.{0,2}|var|service)/[\w./-]*")
_PLAIN_NAME = re.compile(r"(?:[a-z]+://)?[\w./-]+(?::\d{1,5})?/?")
_PROSE = re.compile(r"[#=*_ -]*(?:[A-Za-z][A-Za-z ,.()'-]*)?[#=*_ ]{0,120}")
_URL_THAT_GRANTS_ACCESS = re.compile(r"://[^\s/]*@|://[^\s:]*hook")
_URL_WITH_PATH = re.compile(r"://[^\s/?]*[/?]\S")
_PASSPHRASE = re.compile(r"[a-z]{4,}(?:[- ][a-z]{4,}){3,}")
_PASSWORD_WITH_SIGNS = re.compile(r"(?=.*[A-Za-z]{3})(?=.*[!#$%&?@^])[^\s/{\\(\[]{8,}")
_NUMBERED_WORDS = re.compile(r"(?:[a-z]{3,}\d{1,3})+")
"""As in the name of a machine, such as lon1app02."""
_HOST_NAME = re.compile(r"[a-z0-9.-]+(?::\d{1,5})?")
_MAIL_ADDRESS = re.compile(r"[\w.+-]+@[\w-]+(?:\.[\w-]+)+")

_MIN_PASSWORD_LENGTH = 6
_MIN_TOKEN_LENGTH = 12
_MAX_WORD_LENGTH = 20
_MAX_WORDS_WITHOUT_VOWEL = 2
_MAX_DIGITS_IN_NAME = 3
"""A name such as sha256Checksum has a few digits."""
_MIN_MEAN_WORD_LENGTH = 2.75
"""Random letters and digits change their kind about every second character, and names far less often."""


def judge_value(key: str, value: str) -> Secrecy:
    """Return how likely it is that the ``value`` under ``key``, or one line of it, is a secret."""
    if _WITHOUT_CONTENT.fullmatch(value) or _WELL_KNOWN_SETTING.fullmatch(value):
        return Secrecy.NONE

    last_word, names_hook = _read_key(key)
    if _URL_THAT_GRANTS_ACCESS.search(value) or (names_hook and "://" in value):
        return Secrecy.LIKELY
    is_pin = value.isdigit() and last_word in ("pin", "passcode")
    if is_pin or (last_word in _SECRET_KEY_WORDS and len(value) >= _MIN_PASSWORD_LENGTH):
        return Secrecy.LIKELY
    if _QUANTITY.fullmatch(value):
        return Secrecy.NONE
    if has_token(value):
        is_public = last_word in _IDENTIFIER_KEY_WORDS or (last_word in _PLAIN_KEY_WORDS and _is_short_name(value))
        return Secrecy.POSSIBLE if is_public else Secrecy.LIKELY
    if _URL_WITH_PATH.search(value):
        return Secrecy.POSSIBLE
    if _CONSTANT_OR_PATH.fullmatch(value):
        return Secrecy.NONE
    if last_word in _PLAIN_KEY_WORDS:
        return Secrecy.NONE if _PLAIN_NAME.fullmatch(value) or is_plain_prose(value) else Secrecy.POSSIBLE
    if last_word not in _IDENTIFIER_KEY_WORDS and _looks_like_password(value):
        return Secrecy.LIKELY
    return Secrecy.POSSIBLE


def is_plain_prose(text: str) -> bool:
    """Return whether ``text``, such as a comment, has only ordinary words, and does not speak of a secret."""
    words = [word.lower() for word in _WORD.findall(text)]
    speaks_of_secret = any(word in _SECRET_KEY_WORDS or is_secret_name(word) for word in words)
    return bool(_PROSE.fullmatch(text)) and not speaks_of_secret and not has_token(text)


def has_token(text: str) -> bool:
    """Return whether a part of ``text`` looks as if a machine had drawn it at random."""
    return any(map(_is_random, _RUN_OF_LETTERS_AND_DIGITS.findall(text)))


def mask_tokens(text: str, mask: str) -> str:
    """Return ``text`` with ``mask`` in the place of each part that looks random."""
    return _RUN_OF_LETTERS_AND_DIGITS.sub(lambda run: mask if _is_random(run[0]) else run[0], text)


@functools.lru_cache(maxsize=1000)
def _read_key(key: str) -> tuple[str, bool]:
    """Return the last word of a ``key``, and whether it names a webhook. A long key may stand above a long list."""
    words = [word.lower() for word in _WORD.findall(key) if word.isalpha()]
    return words[-1] if words else "", "hook" in key.lower()


def _is_random(run: str) -> bool:
    if len(run) < _MIN_TOKEN_LENGTH and (run.isalpha() or _NUMBERED_WORDS.fullmatch(run)):
        return False
    words = _WORD.findall(run)
    if len(run) < _MIN_MEAN_WORD_LENGTH * len(words) or any(len(word) > _MAX_WORD_LENGTH for word in words):
        return True
    if sum(word.isalpha() and not _VOWEL.search(word) for word in words) > _MAX_WORDS_WITHOUT_VOWEL:
        return True
    if len(run) < _MIN_TOKEN_LENGTH or run.isalpha() or run.isdigit():
        return False
    is_camel_case = not (run.islower() or run.isupper())
    return not is_camel_case or sum(map(str.isdigit, run)) > _MAX_DIGITS_IN_NAME


def _is_short_name(value: str) -> bool:
    """Return whether ``value`` may name a machine or the like, as db1prod2x does, although it looks random."""
    has_long_run = any(len(run) >= _MIN_TOKEN_LENGTH for run in _RUN_OF_LETTERS_AND_DIGITS.findall(value))
    return bool(_HOST_NAME.fullmatch(value)) and not has_long_run


def _looks_like_password(value: str) -> bool:
    """Return whether ``value`` has a form that people give their passwords."""
    mixes_letters_and_digits = not (value.isalpha() or value.isdigit())
    if _RUN_OF_LETTERS_AND_DIGITS.fullmatch(value) and mixes_letters_and_digits:
        return True
    if _PASSWORD_WITH_SIGNS.fullmatch(value):
        return not _MAIL_ADDRESS.fullmatch(value)
    return bool(_PASSPHRASE.fullmatch(value))
