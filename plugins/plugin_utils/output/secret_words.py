# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Extracts the possible secrets from a setting's value, in each spelling in which another program may echo them."""

from __future__ import annotations

import json
import os
import re
import shlex
import shutil
from collections.abc import Iterator, Mapping
from contextlib import suppress
from enum import IntEnum
from itertools import filterfalse
from urllib.parse import quote, unquote

from ...module_utils.masking import find_secrets, is_secret_name

_MIN_SECRET_LENGTH = 4
"""The length of the shortest secret that is masked. Masking a shorter word would only garble the text."""
_ANSIBLE_PREFIXES = ("ansible_", "ANSIBLE_")
_ROLE_PREFIXES = ("atlasdb_", "timelock_")
_FREE_FORM_SUFFIXES = ("_command", "_options", "_headers")
"""The name suffixes of the roles' variables in which any word may be a secret.

In their other variables, such as a store's address and login, a key or a URL shows what is secret.
"""
_URL = re.compile(r"://(?:(?P<login>\S*)@)?[^\s?]*(?:\?(?P<query>[^\s\"']+))?")
_SHELL_TOKEN = re.compile(r"""[^\s"'\\=;|&()<>,`]+(?![^\s"'\\=;|&()<>,`]*=[^\s=])""")
"""Matches what stands between a shell's punctuation, unless it is the name in NAME=VALUE."""
_WORDS_BEFORE_PASSWORD = ("-p", "-P", "-w", "echo", "printf")
_NEVER_SECRET = re.compile(r"-.*|[~.]*/.*|.*(://|%[hpr]|[{}]{2}).*|(?i:true|false|none|null)")
_ORDINARY_WORD = re.compile(r"[a-z]{1,7}|[\d.]{1,5}")


class SecretLikelihood(IntEnum):
    """How certain it is that a word is a secret: not at all, possibly, or surely."""

    PUBLIC = 0
    POSSIBLE = 1
    SURE = 2


def find_secret_words(name: str, value: object) -> dict[str, SecretLikelihood]:
    """Return the words in a setting's ``value`` that are to be masked, each with how certain it is to be a secret.

    The setting is one that is not known to be safe to print. A word in a variable of the user's own is only a possible
    secret, unless a key or a URL marks it as one.
    """
    is_user_variable = not name.startswith((*_ANSIBLE_PREFIXES, *_ROLE_PREFIXES))
    found: dict[str, SecretLikelihood] = {}
    for key, text in _flatten_to_key_value_pairs(name, value):
        if not name.startswith(_ROLE_PREFIXES) or name.endswith(_FREE_FORM_SUFFIXES):
            for word in _find_possibly_secret_arguments(text, is_strict=name.startswith(_ANSIBLE_PREFIXES)):
                found.setdefault(
                    word,
                    SecretLikelihood.POSSIBLE
                    if is_user_variable or _ORDINARY_WORD.fullmatch(word)
                    else SecretLikelihood.SURE,
                )
        whole = (
            [text, *filterfalse(_ORDINARY_WORD.fullmatch, _SHELL_TOKEN.findall(text))] if is_secret_name(key) else []
        )
        sure = [*whole, *find_secrets(text), *_find_url_secrets(text)]
        found.update((word, SecretLikelihood.SURE) for word in sure if not (os.sep in word and os.path.exists(word)))
    return {
        spelling: secrecy
        for word, secrecy in found.items()
        if len(word) >= _MIN_SECRET_LENGTH
        for spelling in (word, json.dumps(word)[1:-1], quote(word, "", errors="replace"), unquote(word))
    }


def _flatten_to_key_value_pairs(key: str, value: object) -> Iterator[tuple[str, str]]:
    """Yield each string and integer in a nested ``value`` as text, with the key that it is stored under.

    Everything below a key that names a secret is yielded with that key.
    """
    if isinstance(value, Mapping):
        for inner_key, inner in value.items():
            yield from _flatten_to_key_value_pairs(key if is_secret_name(key) else str(inner_key), inner)
    elif isinstance(value, list):
        for inner in value:
            yield from _flatten_to_key_value_pairs(key, inner)
    elif isinstance(value, (str, int)) and not isinstance(value, bool):
        yield key, str(value)


def _find_url_secrets(text: str) -> Iterator[str]:
    for url in _URL.finditer(text):
        user, _colon, password = (url["login"] or "").partition(":")
        yield password or user
        yield url["query"] or ""
        values = (parameter.rpartition("=")[2] for parameter in (url["query"] or "").split("&"))
        yield from filterfalse(_ORDINARY_WORD.fullmatch, values)


def _find_possibly_secret_arguments(command: str, is_strict: bool) -> Iterator[str]:
    """Yield the arguments of a shell ``command`` that may be secrets: all but its options, paths and programs.

    Unless ``is_strict``, short ordinary words are left out too.
    """
    for words in (*_split_like_a_shell(command), _SHELL_TOKEN.findall(command)):
        for before, word in zip(["", *words], words, strict=False):
            if before in _WORDS_BEFORE_PASSWORD and not word.startswith(("-", "%", "/")):
                yield word
            elif word.startswith(_WORDS_BEFORE_PASSWORD[:2]):
                yield word[2:]
            elif _SHELL_TOKEN.fullmatch(word) and not (_NEVER_SECRET.fullmatch(word) or shutil.which(word)):
                parts = (word, word.partition(":")[2])
                yield from (part for part in parts if is_strict or not _ORDINARY_WORD.fullmatch(part))


def _split_like_a_shell(command: str) -> Iterator[list[str]]:
    """Split a shell ``command`` and yield its list of words, and then those of each command quoted inside it."""
    with suppress(ValueError):
        yield (words := shlex.split(command))
        for word in words:
            if word != command and " " in word:
                yield from _split_like_a_shell(word)
