# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Services that have blocks of their own in one runtime file.

Each stages the whole file, made from what it finds at its turn. So they move one after the other.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Mapping
from typing import TypedDict

from ..nodes import FleetNode, Node, config_of


class SharedFiles(TypedDict):
    """These fields of a ServicePlan."""

    shares_with: list[str]
    own_digests: dict[str, str | None]
    from_template: bool


def shared_file_facts(services: Mapping[str, list[FleetNode]]) -> dict[str, SharedFiles]:
    """``services`` are their nodes by name."""
    readers = defaultdict(list)
    for name, nodes in services.items():
        for node in filter(config_of, nodes):
            if same := Node.of(node).probe.get("same_runtime_file"):
                readers[same].append((name, config_of(node).get("runtime_root")))
    others: dict[str, set[str]] = defaultdict(set)
    for found in readers.values():
        for name, block in found:
            others[name] |= {other for other, its_block in found if other != name and its_block != block}
    return {
        name: {
            "shares_with": sorted(others[name]),
            "own_digests": {node["name"]: config_of(node).get("own_digest") for node in nodes},
            "from_template": all(config_of(node).get("from_template") for node in nodes),
        }
        for name, nodes in services.items()
    }
