# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the services that share one runtime configuration file, each with a block of its own.

Each stages the whole file, made from what it finds at its turn. So they move one after the other.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Mapping
from typing import TypedDict

from ..nodes import FleetNode, Node, config_of


class SharedRuntimeFileInfo(TypedDict):
    """The fields of a ServicePlan that say which other services share its runtime configuration file."""

    shares_with: list[str]
    own_digests: dict[str, str | None]
    from_template: bool


def find_shared_runtime_files(services: Mapping[str, list[FleetNode]]) -> dict[str, SharedRuntimeFileInfo]:
    """Return, for each service, the other services that share its runtime configuration file.

    ``services`` has the nodes of each service, by its name. The result also has the digest of the service's own part.
    """
    readers = defaultdict(list)
    for name, nodes in services.items():
        for node in filter(config_of, nodes):
            if file_id := Node.of(node).probe.get("same_runtime_file"):
                readers[file_id].append((name, config_of(node).get("runtime_root")))
    others: dict[str, set[str]] = defaultdict(set)
    for file_readers in readers.values():
        for name, block in file_readers:
            others[name] |= {other for other, other_block in file_readers if other != name and other_block != block}
    return {
        name: {
            "shares_with": sorted(others[name]),
            "own_digests": {node["name"]: config_of(node).get("own_digest") for node in nodes},
            "from_template": all(config_of(node).get("from_template") for node in nodes),
        }
        for name, nodes in services.items()
    }
