# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which sources may have issued the highest timestamp, if a held node's saved file names a further one."""

from __future__ import annotations

from ansible_collections.atlasdb.timelock.plugins.module_utils.bound import INVALIDATED
from ansible_collections.atlasdb.timelock.plugins.module_utils.gate.used_sources import find_used_sources
from ansible_collections.atlasdb.timelock.plugins.module_utils.readings import NodeReading, StoreReading

ENTRY = {"nodes": {"one": "timelock:orders", "two": "held"}, "used": ["timelock:orders"]}
STORE = StoreReading(INVALIDATED, 1000, False, None, [], {}, {"namespace": "orders", "sides": ENTRY})
NODES = {"one": NodeReading("timelock:orders"), "two": NodeReading("timelock:sales", is_held=True)}


def test_the_file_of_a_held_node_counts_if_the_record_may_lack_a_write():
    assert set(find_used_sources(STORE, {}, NODES, NODES)) == {"timelock:orders", "timelock:sales"}


def test_a_trusted_record_says_where_a_held_node_has_been():
    assert find_used_sources(STORE, ENTRY, NODES, NODES) == ["timelock:orders"]
