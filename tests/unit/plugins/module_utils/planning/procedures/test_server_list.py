# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Who gets another list of TimeLock's servers, and who may not."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.instructions import list_instructions
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.status import find_way_out, status_of
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.service_plan import ServicePlan
from ansible_collections.atlasdb.timelock.plugins.module_utils.playbook_command import format_command
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets

LISTED = {"refusals": [], "namespaces": ["orders"], "fresh": {"orders": 3_000_000}}


def service(*lists, store=None, timelock=LISTED, direction="new list"):
    """The plan of a service on TimeLock, whose nodes have these lists of servers."""
    nodes = fleets.of_modes(*["timelock"] * len(lists))
    for node, servers in zip(nodes, lists, strict=True):
        node["look"]["config"]["timelock"]["servers"] = servers
        node["look"]["config"]["shared"]["timelock_servers"] = servers
    return fleets.orders(nodes, store or fleets.invalidated(), timelock, direction=direction)


OLD = [*fleets.SERVERS[:2], "https://tl-9:8421"]


@pytest.mark.parametrize(("lists", "todo"), [((OLD, OLD), "new list"), ((fleets.SERVERS, OLD), "new list"),
                                             ((fleets.SERVERS, fleets.SERVERS[::-1]), "nothing")])  # fmt: skip
def test_nodes_with_another_list_get_the_new_one(lists, todo):
    planned = service(*lists)
    other = [[f"orders-{number}"] for number, used in enumerate(lists, 1) if used == OLD]
    assert (planned["todo"], planned["refusals"], planned["turns"]) == (todo, [], other)


@pytest.mark.parametrize(("servers", "codes"), [(OLD, ["kvs-denied"]), (fleets.SERVERS, [])])
def test_the_plan_refuses_a_new_list_if_its_run_could_not_take_the_lock(servers, codes):
    store = {**fleets.invalidated(), "first_lock_refusal": Refusal("kvs-denied", "No rights.", "Grant them.")}
    assert fleets.codes(service(servers, servers, store=store)) == codes


def test_a_list_that_has_reached_only_some_nodes_is_finished_by_the_next_command():
    record = fleets.finished(outcome="migrated", new_list=fleets.SERVERS)
    read = service(fleets.SERVERS, OLD, store=fleets.invalidated(record=record), direction="migrate")
    status = status_of(ServicePlan.from_result(read))
    assert "config-nodes-disagree" in status["codes"] and status["first"] is None
    plan = ServicePlan.from_result(read)
    typed = list_instructions(plan, find_way_out(plan), after_failure=True)
    assert [format_command(one.do) for one in typed] == ["resume.yml --limit orders-1,orders-2"]


@pytest.mark.parametrize(
    ("lists", "changes", "code"),
    [
        ((["https://other:1"],) * 2, {}, "config-other-timelock"),
        ((OLD, OLD), {"store": fleets.store()}, "rename-not-migrated"),
        ((OLD, OLD), {"store": fleets.invalidated(record=fleets.record())}, "rename-not-migrated"),
        ((OLD, OLD), {"timelock": {**LISTED, "fresh": {"orders": 1_999_999}}}, "timelock-behind-backup"),
        ((OLD, OLD), {"timelock": {**LISTED, "namespaces": []}}, "timelock-behind-backup"),
    ],
)
def test_a_list_of_another_cluster_and_a_service_that_is_not_on_timelock_are_refused(lists, changes, code):
    assert code in fleets.codes(service(*lists, **changes))


def test_a_node_that_a_run_has_left_held_is_taken_up_again():
    held = fleets.look(2, "held", running=False)
    nodes = [fleets.node(1, look=fleets.look(1, "timelock")), fleets.node(2, look=held)]
    held["config"]["shared"] |= {"mode": "timelock", "leader_count": 0}
    held["config"]["timelock"] = {"servers": OLD}
    held["probe"]["hold"] = {"run_id": "earlier", "playbook": "server_list.yml", "since": "2026-12-21T01:02:03Z"}
    store = fleets.invalidated(record={"epoch": 3, "unfinished": False, "namespace": "orders", "servers": OLD})
    for direction, todo in (("new list", "new list"), ("migrate", "refused")):
        planned = fleets.orders(nodes, store, LISTED, direction=direction)
        assert planned["todo"] == todo, planned["refusals"]
        assert planned["held_since"] == {"orders-2": "2026-12-21T01:02:03Z"}


def test_nodes_that_do_not_serve_come_first_and_one_that_is_only_down_is_not_held():
    nodes = fleets.nodes("timelock", "timelock sick", "timelock down")
    nodes[0]["look"]["config"]["timelock"]["servers"] = OLD
    planned = fleets.orders(nodes, fleets.invalidated(), LISTED, direction="new list")
    assert planned["turns"] == [["orders-2", "orders-3"], ["orders-1"]]
    assert planned["nodes_to_stop"] == ["orders-1", "orders-2"]

    nodes[2]["look"]["probe"]["process"]["listening"] = [8080]
    planned = fleets.orders(nodes, fleets.invalidated(), LISTED, direction="new list")
    assert fleets.codes(planned) == ["probe-blind"]


def _down_beside(first, store):
    nodes = [fleets.node(1, look=first), fleets.node(2, look=fleets.look(2, "timelock", running=False))]
    return fleets.orders(nodes, store, LISTED, direction="new list")


def test_no_node_is_started_beside_a_process_from_before_its_file_for_timelock():
    old = fleets.look(1, "timelock")
    old["probe"]["process"]["older_than_file"] = True
    old["probe"]["timelock_addresses"] = ["10.9.9.1:8421"]
    assert fleets.codes(_down_beside(old, fleets.invalidated())) == ["node-on-old-service"]


def test_a_service_that_never_had_a_timestamp_table_is_started_too():
    planned = _down_beside(fleets.look(1, "timelock", running=False), fleets.absent())
    assert (planned["refusals"], planned["turns"]) == ([], [["orders-1", "orders-2"]])
