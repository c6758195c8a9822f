# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the product's sentences on a screen by their ids, whatever their words are.

An id is a name in the product's sentences.py, or a code, whose usual advice is in CODES.
"""

from __future__ import annotations

import functools
import re
from collections.abc import Iterable
from string import Formatter

from ansible_collections.atlasdb.timelock.plugins.module_utils import sentences
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import CODES, SECOND_SERVICE_IS_LIVE

from .world import SERVICE

__all__ = ["CODES", "SECOND_SERVICE_IS_LIVE", "find", "find_nodes", "read_first", "says", "sentences"]

_NODE = rf"{SERVICE}-\d+"
_FIELDS = {"node": _NODE, "model": _NODE, "nodes": rf"{_NODE}(?:, {_NODE})*[^)\n]*?", "namespace": r"\w+"}


@functools.cache
def _compile(sentence: str) -> re.Pattern[str]:
    pattern = ""
    for words, field, _format, _conversion in Formatter().parse(sentence):
        pattern += re.escape(words)
        if field:
            is_repeated = f"(?P<{field}>" in pattern
            pattern += f"(?P={field})" if is_repeated else f"(?P<{field}>{_FIELDS.get(field, '.+?')})"
    return re.compile(pattern)


def find(sentence: str, text: str) -> re.Match[str] | None:
    """Return where the ``text`` has the ``sentence``. The match has a group for each of the sentence's fields."""
    return _compile(sentence).search(text)


def says(text: str, *wanted: str) -> bool:
    """Return whether the ``text`` has any of the ``wanted`` sentences."""
    return any(find(sentence, text) for sentence in wanted)


def read_first(text: str, known: Iterable[str]) -> tuple[str, re.Match[str]] | None:
    """Return the longest of the ``known`` sentences with which the ``text`` begins, and its match."""
    matches = [(sentence, match) for sentence in known if (match := _compile(sentence).match(text))]
    return max(matches, key=lambda pair: pair[1].end(), default=None)


def find_nodes(text: str) -> list[str]:
    """Return the nodes that the ``text`` names, each once."""
    return list(dict.fromkeys(re.findall(_NODE, text)))
