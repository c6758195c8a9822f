# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Of which namespaces a plan takes a timestamp: of a service's own, and of none that somebody may be watching."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.checks.timelock_checks import (
    find_namespaces_of_services,
)
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets

ENDED = {"unfinished": False, "holder": None}
ELSEWHERE = {"servers": ["https://other:8421"]}


def asked(nodes, store, gone=True, take_over=None):
    return find_namespaces_of_services(nodes, {"orders": store}, fleets.SERVERS, take_over, lambda holder: gone)


@pytest.mark.parametrize(
    ("service", "store"),
    [
        (fleets.three(), fleets.store(record=fleets.record())),
        (fleets.three(), fleets.store(record=fleets.record(**ENDED))),
        (fleets.three(), fleets.invalidated()),
        (fleets.three("timelock"), fleets.store()),
        (fleets.three(adopt_namespace=True), fleets.store()),
        (fleets.three("timelock"), fleets.invalidated(record=fleets.record(**ELSEWHERE))),
    ],
    ids=["an unfinished run", "one that ended", "an invalidated store", "nodes", "the inventory", "both"],
)
def test_a_namespace_is_the_services_own_by(service, store):
    assert asked(service, store) == ["orders"]


def test_both_namespaces_of_an_unfinished_rename_are_its_own_though_its_nodes_have_only_one():
    record = fleets.record(direction="rename", namespace="shop", rename_to="orders")
    assert asked(fleets.three("held"), fleets.invalidated(record=record)) == ["orders", "shop"]


@pytest.mark.parametrize(
    ("service", "store"),
    [
        (fleets.three(), fleets.store()),
        (fleets.three(), {"refusal": "kvs-unreachable"}),
        (fleets.three(), None),
        ([fleets.node(1, look=None)], fleets.invalidated()),
        (fleets.three("timelock"), fleets.invalidated(record=fleets.record(namespace="shop"))),
        (fleets.three(), fleets.invalidated(record=fleets.record(**ELSEWHERE))),
    ],
    ids=["no handover", "a store that is not read", "no store", "no look", "another namespace", "another TimeLock"],
)
def test_none_is_asked_with(service, store):
    assert asked(service, store) == []


@pytest.mark.parametrize(("as_switched", "epoch", "expected"), [(True, 9, ["orders"]), (False, 9, []), (True, 3, [])])
def test_a_namespace_that_a_run_gave_its_nodes_is_the_services_own_though_an_older_record_knows_another(
    as_switched, epoch, expected
):
    service = fleets.three("timelock", probe={"as_switched": as_switched, "epoch": {"epoch": epoch}})
    assert asked(service, fleets.invalidated(record=fleets.record(namespace="shop", **ENDED))) == expected


def test_the_namespace_of_a_service_that_another_run_holds_is_left_alone():
    held = fleets.store(record=fleets.record())
    assert asked(fleets.three(), held, gone=False) == []
    assert asked(fleets.three(), held, gone=False, take_over="earlier") == ["orders"]
