# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads single options from a block, and refuses values of a type that the client does not expect.

AtlasDB's parser (Jackson on SnakeYAML) first gives an unquoted value a type, and then converts it back to text.
"""

from __future__ import annotations

import re

from ..refusal import Refusal
from .documents import Mapping, Scalar, Sequence, at, is_placeholder, resolved

_TRUE = ("true", "True", "TRUE", "yes", "Yes", "YES", "on", "On", "ON")
_FALSE = ("false", "False", "FALSE", "no", "No", "NO", "off", "Off", "OFF")
_NUMBER = re.compile(
    r"[-+]?(?:0x[0-9a-fA-F_]+|0b[01_]+|(?:[0-9][0-9_]*(?:\.[0-9_]*)?|\.[0-9_]+)(?:[eE][-+]?[0-9]+)?"
    r"|\.(?:inf|Inf|INF))\Z|\.(?:nan|NaN|NAN)\Z"
)
_WHOLE = re.compile(r"(?:0|-?[1-9][0-9]*)\Z")
_TEXT_TAG = "tag:yaml.org,2002:str"


def mapping_of(block: Mapping, key: str, name: str) -> Mapping | None:
    """The mapping under ``key``, None where it is absent; ``name`` is for the message."""
    value = block.get(key)
    if value is not None and not isinstance(value, Mapping):
        raise Refusal("config-invalid", f"{name} is not a block of keys{at(value)}.")
    return value


def find_servers_list(block: Mapping | None, name: str) -> Mapping | None:
    inner = mapping_of(block, name, name) if block is not None else None
    return mapping_of(inner, "serversList", "serversList") if inner is not None else None


def text_of(block: Mapping, key: str, name: str) -> str | None:
    """The single value under ``key`` as it is written, None where it is absent; ``name`` is the block's, for the
    message.
    """
    value = block.get(key)
    if value is not None and not isinstance(value, Scalar):
        raise Refusal("config-invalid", f"{key} in {name} is not a single value{at(value)}.")
    return value.value if value is not None else None


def texts_of(block: Mapping, key: str, name: str) -> list:
    """The list of scalars under ``key``, empty if absent. A placeholder for the whole list becomes its only item."""
    value = block.get(key)
    if value is None:
        return []
    if isinstance(value, Scalar) and is_placeholder(value):
        return [value.value]
    items = [resolved(item) for item in value.items] if isinstance(value, Sequence) else [None]
    if not all(isinstance(item, Scalar) for item in items):
        raise Refusal("config-invalid", f"{key} in {name} is not a list of single values{at(value)}.")
    return [item.value for item in items]


def is_typed(value: Scalar) -> bool:
    """Whether AtlasDB's parser takes ``value`` for a number or a truth value."""
    return value.plain and not value.tag and (value.value in _TRUE + _FALSE or bool(_NUMBER.match(value.value)))


def text_read(value: Scalar) -> str | None:
    """The text that AtlasDB reads from ``value``; None if that depends on its version, as with 007 and 1e3."""
    if not is_typed(value):
        return value.value if value.tag in (None, _TEXT_TAG) else None
    if value.value in _TRUE:
        return "true"
    if value.value in _FALSE:
        return "false"
    return value.value if _WHOLE.match(value.value) else None


def flag_of(block: Mapping, key: str, name: str) -> bool | None:
    """The truth value under ``key`` as AtlasDB reads it, None where it is absent; ``name`` is the block's."""
    value = block.get(key)
    said = text_read(value) if isinstance(value, Scalar) else None
    if value is None or said == "":
        return None
    if isinstance(value, Scalar) and is_typed(value) and _WHOLE.match(said or ""):
        return said != "0"
    word = (said or "").strip()
    if word not in _TRUE[:3] + _FALSE[:3]:
        raise Refusal("config-invalid", f"{key} in {name} is neither true nor false{at(value)}.")
    return word in _TRUE
