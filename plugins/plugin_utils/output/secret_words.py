# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the words of a value that may be secret, in the form in which another program would repeat them."""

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

from ...module_utils.masking import is_secret, secrets_in

_SHORTEST = 4
"""Hiding a shorter word would only garble the text."""
_OF_ANSIBLE = ("ansible_", "ANSIBLE_")
_OF_THE_ROLES = ("atlasdb_", "timelock_")
_FREE_FORM = ("_command", "_options", "_headers")
"""In any other variable of the roles, such as a store's address and login, a key or a URL says what is secret."""
_URL = re.compile(r"://(?:(?P<login>\S*)@)?[^\s?]*(?:\?(?P<query>[^\s\"']+))?")
_PIECE = re.compile(r"""[^\s"'\\=;|&()<>,`]+(?![^\s"'\\=;|&()<>,`]*=[^\s=])""")
"""Matches what stands between a shell's punctuation, unless it is the name in NAME=VALUE."""
_BEFORE_A_PASSWORD = ("-p", "-P", "-w", "echo", "printf")
_NO_SECRET = re.compile(r"-.*|[~.]*/.*|.*(://|%[hpr]|[{}]{2}).*|(?i:true|false|none|null)")
_EVERYDAY = re.compile(r"[a-z]{1,7}|[\d.]{1,5}")


class Secrecy(IntEnum):
    """How sure it is that a word is a secret."""

    PUBLIC = 0
    POSSIBLE = 1
    SURE = 2


def find_secret_words(name: str, value: object) -> dict[str, Secrecy]:
    """Return the secrets in the ``value`` of a setting that is not public. The team's own variables only may be one."""
    is_teams = not name.startswith((*_OF_ANSIBLE, *_OF_THE_ROLES))
    found: dict[str, Secrecy] = {}
    for key, text in _flatten(name, value):
        if not name.startswith(_OF_THE_ROLES) or name.endswith(_FREE_FORM):
            for word in _find_arguments(text, is_strict=name.startswith(_OF_ANSIBLE)):
                found.setdefault(word, Secrecy.POSSIBLE if is_teams or _EVERYDAY.fullmatch(word) else Secrecy.SURE)
        whole = [text, *filterfalse(_EVERYDAY.fullmatch, _PIECE.findall(text))] if is_secret(key) else []
        sure = [*whole, *secrets_in(text), *_find_in_urls(text)]
        found.update((word, Secrecy.SURE) for word in sure if not (os.sep in word and os.path.exists(word)))
    return {
        spelling: secrecy
        for word, secrecy in found.items()
        if len(word) >= _SHORTEST
        for spelling in (word, json.dumps(word)[1:-1], quote(word, "", errors="replace"), unquote(word))
    }


def _flatten(key: str, value: object) -> Iterator[tuple[str, str]]:
    """Yield each text and number with its key. Below a secret's key, that one counts."""
    if isinstance(value, Mapping):
        for inner_key, inner in value.items():
            yield from _flatten(key if is_secret(key) else str(inner_key), inner)
    elif isinstance(value, list):
        for inner in value:
            yield from _flatten(key, inner)
    elif isinstance(value, (str, int)) and not isinstance(value, bool):
        yield key, str(value)


def _find_in_urls(text: str) -> Iterator[str]:
    for url in _URL.finditer(text):
        user, _colon, password = (url["login"] or "").partition(":")
        yield password or user
        yield url["query"] or ""
        values = (parameter.rpartition("=")[2] for parameter in (url["query"] or "").split("&"))
        yield from filterfalse(_EVERYDAY.fullmatch, values)


def _find_arguments(command: str, is_strict: bool) -> Iterator[str]:
    """Yield the words of a ``command`` but its options, paths and programs, and unless ``is_strict`` everyday words."""
    for words in (*_split_like_a_shell(command), _PIECE.findall(command)):
        for before, word in zip(["", *words], words):
            if before in _BEFORE_A_PASSWORD and not word.startswith(("-", "%", "/")):
                yield word
            elif word.startswith(_BEFORE_A_PASSWORD[:2]):
                yield word[2:]
            elif _PIECE.fullmatch(word) and not (_NO_SECRET.fullmatch(word) or shutil.which(word)):
                parts = (word, word.partition(":")[2])
                yield from (part for part in parts if is_strict or not _EVERYDAY.fullmatch(part))


def _split_like_a_shell(command: str) -> Iterator[list[str]]:
    """Yield the words of a ``command``, and those of each command that is quoted in it."""
    with suppress(ValueError):
        yield (words := shlex.split(command))
        for word in words:
            if word != command and " " in word:
                yield from _split_like_a_shell(word)
