# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""timelock_confirmed_down, in a fleet of two services of which one has a dead host before its first run."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets

DEAD = {"unreachable": True, "msg": "no route"}


def plan(confirmed, looks):
    """The plans of orders and users. ``looks`` replace those of healthy nodes; --limit leaves out an empty one."""
    nodes, stores = [], {}
    for oid, service in enumerate(("orders", "users")):
        own = [fleets.node(number, service, confirmed_down=confirmed) for number in (1, 2, 3)]
        for node in own:
            node["look"] = look = looks.get(node["name"], node["look"])
            if config := look.get("config"):
                config["namespace"] = look["unit"] = service
                config["shared"].update(namespace=service, kvs={"hosts": ["db"], "database": service}, leader_count=3)
        store = stores[service] = fleets.store(identity={**fleets.IDENTITY, "database": service, "database_oid": oid})
        store["sessions"] = [one for one, node in zip(store["sessions"], own, strict=True) if node["name"] not in looks]
        nodes += own
    services = fleets.plan(nodes, stores, playing=[node["name"] for node in nodes if node["look"]])["services"]
    return services["orders"], services["users"]


@pytest.mark.parametrize("look", [DEAD, {}], ids=["unreachable", "left out by --limit"])
def test_the_printed_command_selects_the_whole_service_and_confirms_only_the_dead_node(look):
    orders, _users = plan([], {"orders-3": look})
    command = "migrate.yml --limit orders-1,orders-2,orders-3 -e timelock_confirmed_down=orders-3"
    assert orders["todo"] == "refused"
    assert orders["next"]["do"] == ("migrate.yml" if look else command.partition(" -e")[0])
    assert orders["next"]["otherwise"] == (command if look else None), "a node that --limit leaves out may serve"


@pytest.mark.parametrize("look", [DEAD, {}])
def test_the_others_are_migrated_and_only_their_plan_tells_of_it(look):
    orders, users = plan(["orders-3"], {"orders-3": look})
    assert (orders["todo"], orders["nodes"]) == ("migrate", ["orders-1", "orders-2"]), orders["refusals"]
    assert any("orders-3" in note for note in orders["notes"])
    assert (users["todo"], users["confirmed_down"], users["notes"]) == ("migrate", [], plan([], {})[1]["notes"])


@pytest.mark.parametrize("other", ["orders-2", "users-3"])
@pytest.mark.parametrize("is_read", [False, True])
def test_it_counts_for_no_other_node(other, is_read):
    look = fleets.look(int(other[-1]), running=False) if is_read else DEAD
    orders, users = plan(["orders-3"], {"orders-3": DEAD, other: look})
    assert any(other in one["found"] for one in (*orders["refusals"], *users["refusals"]))


def test_nor_for_one_that_is_seen_to_run():
    orders, _users = plan(["orders-3"], {})
    assert (orders["confirmed_down"], orders["nodes_to_stop"]) == ([], ["orders-1", "orders-2", "orders-3"])
