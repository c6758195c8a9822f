# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Nodes that are lost or have left the inventory, with the record as release 0.5.0 has left it."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.fleet import plan_fleet
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning.fleets import codes
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning.test_timestamp_sources import (
    HELD,
    MIGRATED,
    NAMES,
    ORDERS,
    RENAME,
    RENAMING,
    REVERSE,
    SHOP,
    noted,
)

LOST = {"look": {"unreachable": True, "msg": "no route"}}


def plan(state, record, *, third=None, store=fleets.invalidated, told=None, fresh=None, **asked):
    """The plan for two nodes in that ``state``. Without a ``third`` the inventory has no other."""
    nodes = [*fleets.nodes(state, state), *([fleets.node(3, **third)] if third else [])]
    found = store(record=fleets.record(**record))
    found["sessions"] = [] if HELD in state else found["sessions"][:2]
    timelock = {"refusals": [], "namespaces": ["orders", "shop"] if "rename_to" in record else ["orders"]}
    read = [{**node, **(told or {})} for node in nodes], {"orders": found}, {**timelock, "fresh": fresh}
    planned = fleets.way_out(*read, **asked) if "way_out" in asked else plan_fleet(*read, fleets.settings(**asked))
    return planned["services"]["orders"]


@pytest.mark.parametrize("asked", [RENAME, REVERSE])
@pytest.mark.parametrize("epoch", [3, 4], ids=["migrated", "a new list since"])
def test_a_namespace_is_left_without_a_dropped_node_only_if_that_is_confirmed_to_be_down(epoch, asked):
    record = {**MIGRATED, "outcome": "migrated", "epoch": epoch, **noted(ORDERS, ORDERS, ORDERS, open=ORDERS)}
    for told in ({}, {"accept_unproven": "orders-30 is gone"}, {"confirmed_down": NAMES[:2]}):
        assert codes(plan("timelock", record, told=told, **asked)) == ["inventory-changed"]
    for told in ({"accept_unproven": "orders-3 is gone"}, {"confirmed_down": NAMES[2:]}):
        planned = plan("timelock", record, told=told, **asked)
        assert (codes(planned), list(planned["sides"])) == ([], NAMES[:2])


@pytest.mark.parametrize("asked", [RENAME, REVERSE])
@pytest.mark.parametrize("side", [HELD, "embedded"])
def test_a_node_that_a_finished_run_has_left_behind_may_have_joined_the_others(side, asked):
    record = {**MIGRATED, "outcome": "migrated", **noted(ORDERS, ORDERS, side, open=ORDERS)}
    assert codes(plan("timelock", record, **asked)) == ["inventory-changed"]
    assert codes(plan("timelock", record, told={"confirmed_down": NAMES[2:]}, **asked)) == []


@pytest.mark.parametrize("old", [2_000_010, 2_000_900])
def test_a_rename_is_renamed_back_though_the_only_node_that_had_the_new_namespace_is_gone(old):
    def store(**more):
        return fleets.invalidated(corroboration=[{"source": "punch table", "number": 2_000_400}], **more)

    record = {**RENAMING, "numbers": MIGRATED["numbers"], **noted(SHOP, SHOP, SHOP, open=SHOP)}
    asked = {"store": store, "fresh": {"orders": old, "shop": 2_000_500}}
    assert codes(plan("held timelock", record, way_out="resume", **asked)) == []
    assert codes(plan("held timelock", record, way_out="abort", **asked)) == ["inventory-changed"]
    back = plan("held timelock", record, way_out="abort", told={"confirmed_down": NAMES[2:]}, **asked)
    assert (back["todo"], back["renamed_from"], back["namespace"]) == ("rename", "shop", "orders"), back["refusals"]


def test_abort_finishes_a_rename_if_neither_record_nor_nodes_show_how_far_it_has_come():
    asked = {"way_out": "abort", "told": {"confirmed_down": NAMES[2:]}, "fresh": {"orders": 2_000_900, "shop": 3}}
    planned = plan("held timelock", {**RENAMING, "numbers": MIGRATED["numbers"]}, **asked)
    assert (planned["todo"], planned["renamed_from"], planned["namespace"]) == ("rename", "orders", "shop")
    assert "how far its rename" in " ".join(planned["notes"])


def test_a_resume_keeps_a_dropped_node_on_record_so_that_an_abort_stays_refused():
    record = noted(ORDERS, ORDERS, ORDERS, open=ORDERS)
    resumed = plan("held", record, way_out="resume")
    assert (resumed["todo"], resumed["sides"]["orders-3"]) == ("migrate", ORDERS)
    for left in (record, {"nodes": NAMES[:2], **noted(HELD, HELD, ORDERS)}):
        assert codes(plan("held", left, way_out="abort")) == ["inventory-changed"]


@pytest.mark.parametrize("way_out", ["resume", "abort"])
def test_a_rollback_of_a_migration_turns_around_if_a_lost_node_may_be_on_timelock(way_out):
    planned = plan("held", {**REVERSE, **noted(ORDERS, ORDERS, ORDERS)}, third=LOST, way_out=way_out)
    assert (planned["todo"], planned["turns_around"], planned["absent"]) == ("migrate", True, NAMES[2:])


@pytest.mark.parametrize(("way_out", "todo"), [("resume", "migrate"), ("abort", "put back")])
@pytest.mark.parametrize(("written", "counts"), [(3, True), (2, False)])
def test_the_sides_of_an_earlier_epoch_count_while_no_node_has_obeyed_a_later_run(way_out, todo, written, counts):
    record = {"epoch": 4, **noted(HELD, HELD, HELD, epoch=written)}
    planned = plan("held", record, third=LOST, store=fleets.store, way_out=way_out)
    assert planned["todo"] == (todo if counts else "refused"), planned["refusals"]
