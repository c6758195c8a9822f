# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.cassandra.replication import (
    count_spare_replicas,
    is_at_least_as_durable,
    may_lack_writes,
    merge_replications,
    narrow_replication,
)

LOCATOR = "org.apache.cassandra.locator."
ONE, TWO = {"east": 6}, {"east": 6, "west": 6}


def by_datacentre(**copies):
    return {"class": f"{LOCATOR}NetworkTopologyStrategy", **{name: str(number) for name, number in copies.items()}}


def anywhere(copies):
    return {"class": f"{LOCATOR}SimpleStrategy", "replication_factor": str(copies)}


EAST, WEST, BOTH = by_datacentre(east=3), by_datacentre(west=3), by_datacentre(east=3, west=3)


@pytest.mark.parametrize(
    ("record", "service", "nodes", "enough"),
    [
        (EAST, EAST, ONE, True),
        (by_datacentre(east=1), EAST, ONE, False),
        (by_datacentre(east=5), EAST, ONE, True),
        (by_datacentre(east=1), EAST, {"east": 1}, True),
        (EAST, BOTH, TWO, False),
        (BOTH, EAST, TWO, True),
        (EAST, WEST, TWO, False),
        (EAST, by_datacentre(east=3, gone=3), ONE, True),
        (anywhere(3), EAST, ONE, True),
        (anywhere(2), EAST, ONE, False),
        (EAST, anywhere(3), ONE, True),
        (anywhere(6), EAST, TWO, False),
        (anywhere(3), anywhere(3), TWO, True),
        (EAST, anywhere(3), TWO, False),
        (BOTH, anywhere(3), TWO, True),
        (by_datacentre(east="3/1"), EAST, ONE, False),
    ],
)
def test_records_have_as_many_copies_as_the_service_in_each_datacentre_or_are_at_risk(record, service, nodes, enough):
    assert is_at_least_as_durable(record, service, nodes) == enough
    assert is_at_least_as_durable(merge_replications([record, service], nodes), record, nodes)
    assert is_at_least_as_durable(merge_replications([record, service], nodes), service, nodes)


def test_services_that_are_kept_alike_have_their_records_kept_in_the_same_words():
    assert merge_replications([EAST, EAST], TWO) == EAST
    merged = merge_replications([by_datacentre(east=3, west=1), by_datacentre(west=2)], TWO)
    assert merged == by_datacentre(east=3, west=2)


@pytest.mark.parametrize(
    ("record", "nodes", "spare", "narrowed", "may_lack"),
    [
        (BOTH, ONE, -1, EAST, False),
        (by_datacentre(east=3, gone=2), ONE, 0, EAST, False),
        (by_datacentre(east=3, west=6), ONE, -2, EAST, True),
        (by_datacentre(gone=3), ONE, -2, by_datacentre(east=1), True),
        (EAST, {"east": 1}, -1, by_datacentre(east=1), True),
        (anywhere(3), {"east": 2}, 0, anywhere(2), False),
    ],
)
def test_a_record_that_needs_more_than_the_services_nodes_keeps_every_replica_that_it_has_there(
    record, nodes, spare, narrowed, may_lack
):
    assert count_spare_replicas(record, nodes) == spare and may_lack_writes(record, nodes) == may_lack
    assert narrow_replication(record, by_datacentre(east=1), nodes) == narrowed
