# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Nodes that an unfinished migration has switched, and that have not come to serve."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets

LISTED = {"refusals": [], "namespaces": ["orders"], "fresh": {"orders": 9_000_000}}
WITH_DEAD = [*fleets.SERVERS, "https://tl-9:8421"]
SERVED = [{"source": "punch table", "number": 2_000_005}]
HELD = ["orders-2", "orders-3"]


def plan(state="down", changed=False, servers=fleets.SERVERS, direction="migrate", store=None, **settings):
    """The first node is switched and is down, hangs or serves. The others are held."""
    first = fleets.look(1, "timelock", running=state != "down")
    first["anew"] = {"diff": "+ right", "changed": changed, "problems": []}
    first["probe"].update(as_switched=True, seen_before=True)
    first["config"]["timelock"] = {"servers": servers}
    first["config"]["shared"]["timelock_servers"] = servers
    if state == "hangs":
        first["probe"]["health"]["ok"] = False
        first["probe"]["process"].update(listening=[], listening_own=[], sockets=[])
    looks = [first, fleets.look(2, "held", running=False), fleets.look(3, "held", running=False)]
    nodes = [fleets.node(number, look=look) for number, look in enumerate(looks, 1)]
    found = fleets.invalidated(**{"record": fleets.record(), **(store or {})})
    return fleets.orders(nodes, found, LISTED, direction=direction, **settings)


@pytest.mark.parametrize(
    ("state", "changed", "store", "again", "corrected"),
    [
        ("down", False, {}, False, False),
        ("down", True, {}, True, True),
        ("hangs", False, {}, True, False),
        ("hangs", True, {"corroboration": SERVED}, True, True),
        ("serves", True, {"corroboration": SERVED}, False, False),
    ],
)
def test_a_node_is_stopped_again_if_it_hangs_or_gets_other_files_and_never_if_it_serves(
    state, changed, store, again, corrected
):
    planned = plan(state, changed, store=store)
    assert (planned["refusals"], planned["nodes_to_stop"]) == ([], ["orders-1"] * again + HELD)
    assert planned["corrected"] == ["orders-1"] * corrected
    assert (planned["diffs"]["orders-1"] == "+ right") == corrected
    assert planned["has_served"] == bool(store)


def test_no_file_is_made_anew_once_a_migration_has_ended_since_the_service_may_have_been_renamed():
    ended = fleets.record(numbers={"bound": "2000000", "fresh": "2000009"})
    planned = plan(changed=True, store={"record": ended})
    assert (planned["corrected"], planned["nodes_to_stop"], planned["has_served"]) == ([], HELD, True)


@pytest.mark.parametrize("direction", ["migrate", "reverse"])
@pytest.mark.parametrize("state", ["down", "hangs", "serves"])
def test_an_unfinished_run_goes_on_after_a_dead_server_was_taken_off_the_list(direction, state):
    planned = plan(state, True, WITH_DEAD, direction, {"corroboration": SERVED})
    assert (planned["todo"], planned["refusals"]) == (direction, [])


def test_the_way_back_stops_a_hanging_node_whose_sessions_were_accepted_unseen():
    store = {"record": fleets.record(sessions_seen=[])}
    assert plan("hangs", direction="reverse", store=store, accept_unproven="behind a gateway")["refusals"] == []


def test_a_node_that_may_have_served_is_not_led_to_servers_of_which_it_knows_none():
    other = ["https://elsewhere:8421"]
    assert plan(changed=True, servers=other)["refusals"] == []
    refused = plan(changed=True, servers=other, store={"corroboration": SERVED})
    assert fleets.codes(refused) == ["config-other-timelock"]


@pytest.mark.parametrize(("address", "codes"), [("tl-1", []), ("10.9.9.9", ["timelock-namespace-used"])])
def test_the_namespace_stays_the_services_own_when_its_servers_are_listed_by_other_names(address, codes):
    record = fleets.record(servers=["https://old-name:8421"])
    planned = plan(store={"record": record}, resolve=lambda host: [address if host == "old-name" else host])
    assert fleets.codes(planned) == codes
