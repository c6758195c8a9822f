# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What speaks against the way back of a service, and what is done on it."""

from __future__ import annotations

import re

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.status import fleet_status
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets

BACKUP = 5_000_000
MIGRATED = {"state": "invalidated", "bound": None, "backup": BACKUP}
GUARDED = {"bound": 9_000_000, "guarded": True}
BEGUN = {
    "epoch": 3, "holder": None, "unfinished": True, "direction": "reverse", "namespace": "orders",
    "servers": fleets.SERVERS,
    "identity": fleets.IDENTITY, "nodes": ["orders-1", "orders-2", "orders-3"],
}  # fmt: skip
ENDED, NAMED = {**BEGUN, "unfinished": False, "outcome": "reversed"}, {**BEGUN, "highest_issued": "9000000"}
HELD = ("held",) * 3


def nodes(*modes, **config):
    """Each one runs, also if it is held."""
    made = [fleets.node(number, look=fleets.look(number, mode)) for number, mode in enumerate(modes, 1)]
    for node in made:
        node["look"]["config"].update(config)
    return made


def plan(made, store, record=None, namespaces=("orders",), direction="reverse", fresh=None, **more):
    found = fleets.store(**{"guarded": False, **store}, record=record)
    timelock = {"refusals": [], "namespaces": list(namespaces), "fresh": {} if fresh is None else {"orders": fresh}}
    fleet = fleets.plan(made, found, timelock, direction=direction, **more)
    return fleet, fleet["services"]["orders"]


def codes(planned):
    return [refusal["code"] for refusal in planned[1]["refusals"]]


@pytest.mark.parametrize("direction", ["reverse", "rename"])
def test_nobody_is_told_to_start_a_node_with_its_old_file_on_an_invalidated_store(direction, snapshot):
    made = fleets.nodes("timelock", "leader down")
    planned = plan(made, MIGRATED, direction=direction, rename_to="shop")
    assert "proof-missing" in codes(planned)
    assert {one["code"]: one["do"] for one in planned[1]["refusals"]} == snapshot
    status = fleet_status(plan(made, MIGRATED, fleets.record(unfinished=False, nodes=[]), direction="migrate")[0])
    assert (status["services"]["orders"]["do"], status["services"]["orders"]["start"]) == ("migrate.yml", {})


@pytest.mark.parametrize("quorum", [0, 1, 2])
def test_all_nodes_are_stopped_and_started_together_whatever_their_quorum(quorum):
    made = nodes("timelock", "timelock", "timelock")
    made[0]["look"]["config"]["quorum"] = quorum
    _fleet, service = plan(made, MIGRATED)
    assert (service["refusals"], service["todo"]) == ([], "reverse")
    assert service["nodes_to_stop"] == service["start_first"] == ["orders-1", "orders-2", "orders-3"]


def test_one_whose_migration_was_cut_short_before_that_is_told_how_its_nodes_come_up_again(snapshot):
    (found,) = plan(nodes("held", "held"), {}, fleets.record(nodes=["orders-1", "orders-2"]))[1]["refusals"]
    assert found["code"] == "reverse-not-migrated"
    assert found["do"] == snapshot
    renaming = fleets.record(nodes=["orders-1", "orders-2"], direction="rename", rename_to="shop")
    refusals = plan(nodes("held", "held"), {}, renaming)[1]["refusals"]
    assert [one["code"] for one in refusals] == ["rename-unfinished", "reverse-not-migrated"]
    assert all(one["do"] != found["do"] for one in refusals) and refusals[1]["do"] == snapshot


@pytest.mark.parametrize(
    ("made", "store", "more", "refused"),
    [
        (nodes("timelock"), {**MIGRATED, "corroboration": [{"source": "punch table", "number": BACKUP + 7}]}, {}, []),
        (nodes("timelock"), MIGRATED, {"fresh": BACKUP + 1}, []),
        (nodes("timelock"), MIGRATED, {"fresh": BACKUP}, ["reverse-timelock-lost"]),
        (nodes("timelock"), MIGRATED, {"fresh": Refusal("timelock-stuck", "It answers errors.")}, ["timelock-stuck"]),
        (nodes("timelock"), MIGRATED, {"namespaces": ()}, ["reverse-timelock-lost"]),
        (nodes(*HELD), MIGRATED, {"record": NAMED, "fresh": 8_000_000}, ["reverse-timelock-lost"]),
        (nodes(*HELD), MIGRATED, {"record": NAMED, "fresh": 9_000_001}, []),
        (nodes("leader", "leader"), {}, {"namespaces": ()}, ["reverse-not-migrated"]),
        (nodes("timelock", "timelock", version="0.910.0"), MIGRATED, {}, ["reverse-multi-node"] * 2),
        (nodes("timelock", "timelock", version="0.909.9"), MIGRATED, {}, []),
        (nodes("timelock", version="0.1175.0"), MIGRATED, {}, []),
        (nodes("timelock", "timelock", former=False), MIGRATED, {}, ["config-missing"] * 2),
        (nodes("timelock", former=False), MIGRATED, {}, []),
    ],
)
def test_a_rollback_needs_a_timelock_above_all_that_is_known_and_nodes_that_elect_a_leader(made, store, more, refused):
    assert codes(plan(made, store, **more)) == refused


@pytest.mark.parametrize(
    ("made", "store", "record", "todo", "stops_all"),
    [
        (nodes("leader", "held", "timelock"), MIGRATED, BEGUN, "reverse", True),
        (fleets.three(running=False), GUARDED, BEGUN, "reverse", True),
        (fleets.three(running=False), {}, BEGUN, "reverse", True),
        (fleets.three(), GUARDED, BEGUN, "reverse", False),
        (fleets.three(), {}, ENDED, "nothing", False),
        (fleets.three(running=False), {}, ENDED, "nothing", False),
    ],
)
def test_a_rollback_that_was_cut_short_stops_every_node_again_unless_one_serves(made, store, record, todo, stops_all):
    _fleet, service = plan(made, store, record)
    assert (service["refusals"], service["todo"], service["nodes_to_stop"]) == ([], todo, BEGUN["nodes"] * stops_all)


@pytest.mark.parametrize(
    ("count", "second_has_former", "code", "left_out"),
    [(1, True, [], []), (2, True, ["reverse-multi-node"], []), (2, False, [], ["orders-2"])],
)
def test_only_one_node_gets_an_embedded_file_if_that_has_no_leader_block(
    count, second_has_former, code, left_out, snapshot
):
    made = nodes("timelock", "timelock")
    made[0]["look"]["config"]["leaderless"] = True
    made[1]["look"]["config"]["former"] = second_has_former
    planned = plan(made[:count], MIGRATED)
    assert (codes(planned), list(planned[1]["nodes_left_out"])) == (code, left_out)
    assert [why["do"] for why in planned[1]["nodes_left_out"].values()] == snapshot


@pytest.mark.parametrize(("second_has_former", "kept", "leaving"), [(True, 1, 2), (False, 2, 1)])
def test_the_node_to_keep_is_one_that_serves_alone_or_else_is_said_to_stay_down(
    second_has_former, kept, leaving, snapshot
):
    made = nodes("timelock", "timelock", version="0.910.0")
    made[1]["look"]["config"]["former"] = second_has_former
    advice = plan(made, MIGRATED)[1]["refusals"][0]["do"]
    assert re.findall(r"orders-(\d)", advice)[:2] == [str(kept), str(leaving)] and advice == snapshot


@pytest.mark.parametrize("began", ["reverse", "migrate"])
def test_it_goes_on_without_a_node_that_its_operator_says_is_gone_for_good(began):
    made, record = nodes("held", "held"), {**BEGUN, "direction": began}
    assert codes(plan(made, MIGRATED, record)) == ["inventory-changed"]
    _fleet, service = plan(made, MIGRATED, record, confirmed_down=["orders-3"])
    assert (service["refusals"], service["todo"]) == ([], "reverse")
    assert any("orders-3" in note for note in service["notes"])


@pytest.mark.parametrize(
    ("leaders", "quorum", "found"),
    [(3, 2, r"\b3\b.*\b2\b"), (0, 3, "quorumSize 3"), (2, 2, None), (None, 1, None)],
)
def test_the_way_back_counts_the_nodes_by_the_leader_block_that_they_will_get(leaders, quorum, found):
    made = nodes("timelock", "timelock", leaders_back=leaders, quorum=quorum)
    missing = [one for one in plan(made, MIGRATED)[1]["refusals"] if one["code"] == "inventory-node-missing"]
    assert [bool(re.search(found, one["found"])) for one in missing] == ([True] if found else [])
    accepted = plan(made, MIGRATED, accept_unproven="orders-3 is scrapped")[1]
    assert "inventory-node-missing" not in fleets.codes(accepted)


def test_where_fewer_nodes_are_there_than_elect_a_leader_the_plan_says_so(snapshot):
    assert plan(nodes("held", "held", quorum=3), MIGRATED)[1]["notes"] == snapshot


@pytest.mark.parametrize("mode", ["held", "embedded", "timelock"])
def test_a_way_back_ends_with_the_timelock_that_it_began_with(mode):
    """Another one's counter says nothing of what the service was given."""
    made, other = nodes(mode, mode, mode), {**BEGUN, "servers": ["https://other:8421"]}
    assert codes(plan(made, MIGRATED, BEGUN, fresh=9_000_000)) == []
    planned = plan(made, MIGRATED, other, fresh=9_000_000)
    assert codes(planned) == ["config-other-timelock"]
    assert "https://other:8421" in planned[0]["reasons"][0]


def test_a_held_node_that_was_on_another_timelock_is_refused():
    made = nodes("held", "timelock", "timelock")
    on_timelock = fleets.look(1, "timelock")["config"]
    made[0]["look"]["config"].update(shared=on_timelock["shared"], timelock={"servers": ["https://other:8421"]})
    assert codes(plan(made, MIGRATED, BEGUN)) == ["config-other-timelock"]


EMPTY = {**MIGRATED, "backup": None, "code": "bound-unreadable", "reason": "No row.", "empty_table": True}
"""As a client on PostgreSQL leaves it that began on TimeLock."""


def test_a_service_that_began_on_timelock_goes_to_embedded_timestamps_also_when_that_was_cut_short():
    assert codes(plan(nodes("timelock"), EMPTY)) == []
    begun = {**BEGUN, "nodes": ["orders-1"]}
    for mode in ("timelock", "held", "leader"):
        assert codes(plan(nodes(mode), EMPTY, begun)) == []
    assert codes(plan(nodes("held"), {**EMPTY, "empty_table": False}, begun)) == ["bound-unreadable"]
    assert codes(plan(nodes("held"), EMPTY, {**begun, "direction": "migrate"})) == ["bound-unreadable"]
    assert codes(plan(nodes("held"), EMPTY, begun, direction="migrate")) == ["reverse-unfinished"]


def test_without_a_way_back_on_record_nobody_is_told_to_stop_nodes_that_are_rightly_on_timelock(snapshot):
    """Such as where somebody restored a backup of the store."""
    (found,) = plan(nodes("timelock", "timelock"), {})[1]["refusals"]
    assert found["code"] == "config-mixed-active" and found["do"] == snapshot


@pytest.mark.parametrize("modes", [("leader", "timelock", "leader"), ("timelock",) * 3])
def test_a_node_on_timelock_beside_a_bound_that_is_live_again_alarms(modes):
    """Its client may not migrate the store again, and issue below the bound all the same."""
    fleet, service = plan(nodes(*modes), GUARDED, BEGUN, direction="migrate")
    assert "config-mixed-active" in fleets.codes(service)
    assert "config-mixed-active" in codes(plan(nodes(*modes), GUARDED, BEGUN))
    now = fleet_status(fleet)
    assert (now["alarming"], now["services"]["orders"]["do"]) == (["orders"], "see config-mixed-active")


def test_a_way_back_that_is_at_it_or_was_killed_does_not():
    held = {**BEGUN, "holder": fleets.record()["holder"]}
    looked_at_before = nodes("timelock", "held", "held")
    fleet, _service = plan(looked_at_before, GUARDED, held, direction="migrate", holder_gone=lambda holder: False)
    assert fleet_status(fleet)["alarming"] == []
    for modes in (("leader", "held", "held"), ("leader",) * 3):
        fleet, _service = plan(nodes(*modes), GUARDED, BEGUN, direction="migrate")
        assert fleet_status(fleet)["alarming"] == []
        assert fleet_status(fleet)["services"]["orders"]["do"] == "resume.yml --limit orders-1,orders-2,orders-3"


@pytest.mark.parametrize("direction", ["reverse", "rename"])
@pytest.mark.parametrize("state", ["leader down", "leader sick"])
@pytest.mark.parametrize("store", [MIGRATED, GUARDED, {}])
def test_in_the_middle_of_a_way_back_nobody_is_told_to_start_a_node(store, state, direction):
    """It may have been killed before the bound was raised above what TimeLock has given out since."""
    made = [*fleets.nodes(state, state), nodes(*HELD)[2]]
    fleet, service = plan(made, store, {**BEGUN, "direction": direction, "rename_to": "shop"}, direction="migrate")
    assert codes((fleet, service))[0] == f"{direction}-unfinished"
    assert "node-unhealthy-before" not in codes((fleet, service))
    assert not any("node-unhealthy-before" in line for line in fleet_status(fleet)["lines"])


@pytest.mark.parametrize("store", [MIGRATED, GUARDED, {}])
def test_no_service_goes_forward_from_the_middle_of_the_way_back_and_status_says_what_to_type(store):
    fleet, service = plan(nodes("leader", "leader", "leader"), store, BEGUN, direction="migrate")
    assert codes((fleet, service))[0] == "reverse-unfinished"
    status = fleet_status(fleet)["services"]["orders"]
    assert (status["state"], status["do"]) == ("on the way back", "resume.yml --limit orders-1,orders-2,orders-3")


def way_out(store=MIGRATED, timelock=fleets.NO_QUORUM, proved=False, mode="held", way="resume", **settings):
    found = fleets.store(**store, record={**BEGUN, "highest_issued": "9000000", "highest_proved": proved})
    planned = fleets.way_out(nodes(mode, mode, mode), {"orders": found}, timelock, way_out=way, **settings)
    return planned["services"]["orders"]


@pytest.mark.parametrize("way", ["resume", "abort"])
def test_the_number_that_was_said_of_a_lost_timelock_is_printed_and_must_be_typed_again(way):
    """TimeLock may have come back, issued more, and gone again."""
    refused, typed = way_out(way=way), way_out(way=way, highest_issued="9000000")
    assert fleets.codes(refused) == ["timelock-unreachable"]
    assert refused["next"]["do"].endswith(" -e timelock_lost=true -e timelock_highest_issued=9000000")
    assert (typed["todo"], typed["highest_issued"]) == ("reverse", "9000000")


@pytest.mark.parametrize(
    ("state", "number"),
    [
        ({"store": GUARDED}, "9000000"),
        ({"proved": True}, "9000000"),
        ({"timelock": fleets.LISTED}, None),
    ],
)
def test_resume_needs_no_number_once_the_bound_is_live_the_number_is_proved_or_timelock_is_back(state, number):
    resumed = way_out(**state)
    assert (resumed["todo"], resumed["highest_issued"]) == ("reverse", number)
    assert "timelock_lost" not in resumed["next"]["do"]
    assert way_out(proved=True, mode="timelock")["highest_issued"] is None, "a node has a file for TimeLock"


@pytest.mark.parametrize(
    ("record", "recalled"),
    [({"unfinished": False, "holder": None}, True), ({**BEGUN, "sessions_recalled": True}, True), (BEGUN, False)],
)
def test_that_only_a_finished_run_has_seen_the_sessions_is_still_known_when_the_rollback_is_resumed(record, recalled):
    down = fleets.three("timelock", running=False)
    assert plan(down, MIGRATED, fleets.record(**record))[1]["sessions_recalled"] == recalled


@pytest.mark.parametrize(("there", "alarming"), [(("held", "held", "held"), []), (("held", "timelock"), ["orders"])])
def test_it_does_so_too_where_a_new_timelock_answers_in_place_of_the_lost_one(there, alarming):
    """Which is an alarm only where a node runs that would take timestamps of it."""
    record = {**BEGUN, "highest_issued": "9000000", "sessions_seen": BEGUN["nodes"]}
    fleet, _service = plan(fleets.of_modes(*there), MIGRATED, record, namespaces=(), direction="migrate")
    now = fleet_status(fleet)
    assert now["alarming"] == alarming
    assert now["services"]["orders"]["do"].startswith("resume.yml") == (not alarming)


def test_a_guarded_store_without_a_way_back_on_record_is_as_ambiguous_as_it_looks(snapshot):
    planned = plan(nodes("leader"), GUARDED, namespaces=(), direction="migrate")
    assert codes(planned) == ["bound-ambiguous"]
    assert planned[1]["refusals"][0]["do"] == snapshot(name="embedded")
    mixed = plan(nodes("leader", "timelock"), GUARDED, namespaces=(), direction="migrate")
    assert codes(mixed) == ["bound-ambiguous", "config-mixed-active"]
    assert mixed[1]["refusals"][0]["do"] == snapshot(name="mixed")


@pytest.mark.parametrize(
    ("number", "record", "refused"),
    [
        ("", None, ["reverse-timelock-lost"]),
        ("5e6", None, ["reverse-timelock-lost"]),
        (str(BACKUP), None, ["reverse-timelock-lost"]),
        (str(BACKUP + 6), {"numbers": {"fresh": str(BACKUP + 6)}}, ["reverse-timelock-lost"]),
        (str(BACKUP + 7), {"numbers": {"fresh": str(BACKUP + 6)}}, []),
        (str(2**63 - 1), None, ["bound-out-of-range"]),
    ],
)
def test_a_timelock_that_is_lost_is_replaced_by_a_number_above_everything_known(number, record, refused):
    planned = plan(nodes("timelock"), MIGRATED, record, namespaces=(), highest_issued=number)
    assert codes(planned) == refused
    assert planned[1]["highest_issued"] == number


@pytest.mark.parametrize("store", [MIGRATED, GUARDED])
@pytest.mark.parametrize("fresh", [BACKUP - 1, BACKUP + 1, 20_000_000])
def test_a_timelock_that_gives_out_timestamps_is_not_lost_whatever_its_operator_says(store, fresh):
    """Not even one that has lost data: it may give out more, and is brought above what it has forgotten."""
    mode = "timelock" if store is MIGRATED else "leader"
    begun = None if store is MIGRATED else {**BEGUN, "nodes": ["orders-1"]}
    planned = plan(nodes(mode), store, begun, fresh=fresh, highest_issued="9000000")
    (refusal,) = planned[1]["refusals"]
    assert (refusal["code"], str(fresh) in refusal["found"]) == ("reverse-timelock-lost", True)
    assert "timelock_lost" in refusal["do"]
    silent = Refusal("timelock-unreachable", "No quorum.")
    assert codes(plan(nodes(mode), store, begun, fresh=silent, highest_issued="9000000")) == []


def test_where_a_new_timelock_has_other_servers_the_lost_one_is_named_for_its_way_back():
    made = nodes("timelock", "timelock")
    assert codes(plan(made, MIGRATED, highest_issued="9000000", namespaces=())) == []
    for node in made:
        node["look"]["servers"] = ["https://new-1:8421"]
    planned = plan(made, MIGRATED, highest_issued="9000000", servers=["https://new-1:8421"])
    told = {one["code"]: one["do"] for one in planned[1]["refusals"]}
    assert "timelock_server_urls" in told["config-other-timelock"]


def test_that_it_is_lost_is_noted_and_that_its_clients_are_down_must_be_accepted():
    made = fleets.nodes("timelock down")
    assert codes(plan(made, MIGRATED, highest_issued="9000000")) == ["proof-missing"]
    nobody_there = {**MIGRATED, "sessions": []}
    _fleet, service = plan(made, nobody_there, highest_issued="9000000", accept_unproven="looked")
    assert service["refusals"] == []
    down, lost = fleets.notes(service, "accepted")
    assert "looked" in down and "orders-1" in down
    assert "timelock_lost" in lost and "9000000" in lost
