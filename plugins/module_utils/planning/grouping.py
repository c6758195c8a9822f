# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Says once what several nodes or services have in common."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import TypeVar

_Key = TypeVar("_Key")
_Value = TypeVar("_Value")
_NAMES = 6


def grouped(pairs: Iterable[tuple[_Key, _Value]]) -> dict[_Key, list[_Value]]:
    """Each key of the (key, value) ``pairs`` with the list of its values, both in the order of the pairs."""
    found: dict[_Key, list[_Value]] = {}
    for key, value in pairs:
        found.setdefault(key, []).append(value)
    return found


def group_by_text(texts: Mapping[str, str]) -> list[tuple[str, str]]:
    """Each of the nodes' ``texts`` once, with the nodes that have it."""
    groups = grouped((text, node) for node, text in texts.items())
    return [(text, abbreviate_names(nodes)) for text, nodes in groups.items()]


def abbreviate_names(names: Sequence[str]) -> str:
    """The names, or the first of them if they would fill the screen."""
    more = f" and {len(names) - _NAMES} more" if len(names) > _NAMES else ""
    return ", ".join(names[:_NAMES]) + more
