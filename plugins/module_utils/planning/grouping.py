# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Groups nodes or services that have the same message, so that the message is printed once."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import TypeVar

_Key = TypeVar("_Key")
_Value = TypeVar("_Value")
_MAX_NAMES_SHOWN = 6


def group_by_key(pairs: Iterable[tuple[_Key, _Value]]) -> dict[_Key, list[_Value]]:
    """Map each key of the (key, value) ``pairs`` to the list of its values, both in the order of the pairs."""
    groups: dict[_Key, list[_Value]] = {}
    for key, value in pairs:
        groups.setdefault(key, []).append(value)
    return groups


def group_by_text(texts: Mapping[str, str]) -> list[tuple[str, str]]:
    """Group the nodes that have the same text in ``texts``, as pairs of the text and a short list of node names."""
    groups = group_by_key((text, node) for node, text in texts.items())
    return [(text, abbreviate_names(nodes)) for text, nodes in groups.items()]


def describe_difference(what: str, values: Mapping[str, object]) -> str | None:
    """Return a sentence with each node's value of ``what``; None if the ``values`` are all equal."""
    first, listed = next(iter(values.values()), None), ", ".join(f"{name}: {value}" for name, value in values.items())
    return f"The nodes differ in {what} ({listed})." if any(value != first for value in values.values()) else None


def abbreviate_names(names: Sequence[str]) -> str:
    """Join the ``names`` with commas. A long list is cut short, and ends with "and N more"."""
    more = f" and {len(names) - _MAX_NAMES_SHOWN} more" if len(names) > _MAX_NAMES_SHOWN else ""
    return ", ".join(names[:_MAX_NAMES_SHOWN]) + more
