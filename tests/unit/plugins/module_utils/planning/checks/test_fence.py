# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The fence in the plan: which login is shut out, and every reason against it that can be known beforehand."""

from __future__ import annotations

import re

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.checks.fence import old_login, shared
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.nodes import Node
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning.fleets import codes

OLD = {"enabled": True, "shut_out": False, "own": False, "missing_rights": [], "elsewhere": []}
SHUT = {**OLD, "enabled": False, "shut_out": True}
FENCE = {"old": "orders", "new": "orders_2"}
DONE = fleets.invalidated(record=fleets.finished(fence=FENCE))
NO_FENCE = Refusal("fence-unsupported", "The servers have no authorizer.")


def seen(**more) -> dict:
    """A look at a fence with which all is well."""
    return {**FENCE, "state": OLD, "untried": None, "trial": {"identity": fleets.IDENTITY, "missing": []}, **more}


def nodes(mode="leader", login="orders") -> list:
    return fleets.three(mode, config={"login": login})


def plan(fence, members=None, its_store=None, **more) -> dict:
    view = {**(its_store or fleets.store()), **({"fence": fence} if fence else {})}
    return fleets.orders(members, view, fleets.LISTED if view["record"] else None, **more)


def test_with_all_in_order_the_plan_says_who_is_shut_out_and_who_stands_in_its_place(snapshot):
    made = plan(seen())
    assert (made["todo"], made["fence"], made["refusals"]) == ("migrate", FENCE, [])
    (note,) = made["notes"]
    assert "orders_2" in note and note == snapshot
    assert (plan(None)["todo"], plan(None)["fence"]) == ("migrate", None)


@pytest.mark.parametrize(
    ("fence", "code"),
    [
        (seen(refusal=NO_FENCE, state=None), "fence-unsupported"),
        (seen(untried="127.0.0.2 does not answer."), "fence-login"),
        (seen(new="orders"), "fence-login"),
        (seen(state=None), "fence-login"),
        (seen(state={**OLD, "own": True}), "fence-denied"),
        (seen(state={**OLD, "missing_rights": ["ALTER ROLE dba CREATEROLE"]}), "fence-denied"),
        (seen(state=SHUT), "fence-login"),
        (seen(state={**OLD, "elsewhere": ["billing"]}), "fence-shared"),
        (seen(state={**OLD, "replicas": ["standby-1"]}), "fence-shared"),
        (seen(trial={"refusal": "wrong password."}), "fence-login"),
        (seen(trial={"identity": fleets.IDENTITY, "missing": ["GRANT orders TO orders_2"]}), "fence-login"),
        (seen(trial={"identity": {**fleets.IDENTITY, "schema": "other"}, "missing": []}), "fence-login"),
    ],
)
def test_what_speaks_against_it_is_refused_with_what_to_do(fence, code, snapshot):
    made = plan(fence)
    assert codes(made) == [code] and made["refusals"][0]["msg"] == snapshot
    assert made["fence"] is None


def test_several_reasons_come_together():
    wrong = seen(state={**OLD, "missing_rights": ["A"], "elsewhere": ["billing"]}, trial={"refusal": "no."})
    assert codes(plan(wrong)) == ["fence-denied", "fence-shared", "fence-login"]


def test_nodes_with_two_logins_or_an_unknown_one_are_refused():
    differing = nodes()
    differing[2]["look"]["config"]["login"] = "orders_old"
    assert codes(plan(seen(), differing)) == ["config-nodes-disagree"]
    assert codes(plan(seen(old=None, state=None), nodes(login=None))) == ["config-secret-encrypted"]


def test_a_login_that_another_service_on_the_server_has_as_well_is_refused():
    other = fleets.node(4, "billing", look=fleets.look(1))
    other["look"]["config"]["namespace"] = "billing"
    stores = {
        "orders": {**fleets.store(), "fence": seen()},
        "billing": fleets.store(identity={**fleets.IDENTITY, "database_oid": 2, "database": "billing"}),
    }
    made = fleets.orders([*nodes(), other], stores)
    assert codes(made) == ["fence-shared"] and "billing" in made["refusals"][0]["found"]
    stores["billing"]["identity"]["system_identifier"] = "another server"
    assert codes(fleets.orders([*nodes(), other], stores)) == []


def test_a_login_that_another_service_on_the_cluster_has_as_well_is_refused():
    services = {"orders": list(map(Node.of, nodes())), "billing": list(map(Node.of, nodes()))}
    orders, billing = {"host_ids": ["a", "b"]}, {"host_ids": ["a", "b"]}
    stores = {"orders": {"identity": orders, "fence": seen()}, "billing": {"identity": billing}}
    refusals = shared(services, stores)
    assert {name: one.code for name, one in refusals.items()} == {"orders": "fence-shared"}
    billing["host_ids"] = ["c"]
    assert shared(services, stores) == {}


def test_the_plan_says_which_sessions_of_no_node_will_be_ended():
    stranger = {"user": "orders", "application": "psql", "address": "10.0.0.66", "port": 1}
    made = plan(seen(), its_store=fleets.store(sessions=[*fleets.store()["sessions"], stranger]))
    assert made["refusals"] == []
    assert any(re.search(r"\b1 .*orders \(psql\) .*10\.0\.0\.66", note) for note in made["notes"])


def test_an_unfinished_run_goes_on_with_its_own_fence_and_no_other():
    unfinished = fleets.store(record=fleets.record(fence=FENCE))
    held = nodes("held")
    made = plan(seen(state=SHUT), held, unfinished)
    assert (made["todo"], made["fence"]) == ("migrate", FENCE)
    assert codes(plan(seen(new="orders_3", state=SHUT), held, unfinished)) == ["fence-changed"]
    assert codes(plan(seen(new=None, trial=None, state=SHUT), held, unfinished)) == ["fence-changed"]
    # Nothing was shut out yet: it may be given up. Not where the run was killed midway.
    assert codes(plan(seen(new=None, trial=None), held, unfinished)) == []
    unseen = seen(new=None, trial=None, state=None, refusal=NO_FENCE)
    assert codes(plan(unseen, held, unfinished)) == []
    taken = fleets.store(
        record=fleets.record(fence=FENCE, taken={"orders": {"roles": [], "rights": {"data": ["SELECT"]}}})
    )
    assert codes(plan(unseen, held, taken)) == ["fence-changed"]
    midway = {**OLD, "enabled": False}
    assert codes(plan(seen(new=None, trial=None, state=midway), held, unfinished)) == ["fence-changed"]
    assert codes(plan(seen(state=midway), held, unfinished)) == []


def test_nodes_that_somebody_has_given_their_old_configuration_again_are_known_to_be_shut_out_by_the_handover():
    assert codes(plan(seen(state=SHUT), its_store=DONE)) == []
    made = plan(seen(new=None, trial=None, state=SHUT), its_store=DONE)
    assert codes(made) == ["fence-changed"] and "orders_2" in made["refusals"][0]["found"]
    # Whoever has shut out another login of theirs since: that is none of this run's business.
    other = seen(new=None, trial=None, old="third", state=SHUT)
    assert codes(plan(other, nodes(login="third"), DONE)) == []


def test_a_node_that_is_on_timelock_with_the_login_is_not_shut_out():
    made = plan(seen(), [*nodes("timelock")[:1], *nodes("held")[1:]], fleets.invalidated(record=fleets.record()))
    assert codes(made) == ["fence-changed"] and "orders-1" in made["refusals"][0]["found"]


@pytest.mark.parametrize(("first", "source"), [("held", "timelock:orders"), ("timelock", "embedded")])
def test_nor_is_one_if_it_or_another_node_cannot_be_read(first, source):
    members = [*fleets.nodes(first, "held"), fleets.node(3, look={"unreachable": True, "msg": "no route"})]
    sides = {"nodes": {"orders-1": "held", "orders-2": "held", "orders-3": source}, "epoch": 3, "timeline": 1}
    assert "fence-changed" in codes(plan(seen(), members, fleets.invalidated(record=fleets.record(sides=sides))))


def test_a_fence_that_is_down_after_the_handover_is_noted(snapshot):
    made = plan(seen(new=None, trial=None), nodes("timelock", "orders_2"), DONE)
    assert (made["todo"], made["fence"]) == ("nothing", FENCE), "the way back has to know whom to let in again"
    assert made["notes"] == snapshot
    assert plan(seen(new=None, trial=None, state=SHUT), nodes("timelock", "orders_2"), DONE)["notes"] == []
    unseen = seen(new=None, trial=None, state=None, refusal=NO_FENCE)
    made = plan(unseen, nodes("timelock", "orders_2"), DONE)
    assert (made["todo"], made["refusals"]) == ("nothing", [])
    assert any(NO_FENCE.found in note for note in made["notes"])


def test_the_way_back_lets_in_whom_the_handover_shut_out_and_wants_the_option_for_it():
    members = nodes("timelock", "orders_2")
    made = plan(seen(state=SHUT), members, DONE, direction="reverse")
    assert (made["todo"], made["fence"]) == ("reverse", FENCE)
    assert "fence-changed" in codes(plan(seen(new=None, state=SHUT), members, DONE, direction="reverse"))
    powerless = seen(state={**SHUT, "missing_rights": ["A"]})
    assert "fence-denied" in codes(plan(powerless, members, DONE, direction="reverse"))
    unseen = seen(state=None, refusal=Refusal("fence-denied", "What orders may do is not shown."))
    assert "fence-denied" in codes(plan(unseen, members, DONE, direction="reverse"))


def test_the_login_to_shut_out_is_that_of_the_nodes_unless_a_run_is_unfinished_or_all_are_on_timelock():
    members = list(map(Node.of, nodes()))
    there = {"fence": {"old": "first", "new": "x"}, "unfinished": False}
    assert old_login(members, {}) == "orders"
    assert old_login(members, there) == "orders"
    assert old_login(members, {**there, "unfinished": True}) == "first"
    assert old_login(list(map(Node.of, nodes("timelock", "x"))), there) == "first"


def test_a_plan_that_was_kept_with_another_fence_is_stale():
    kept = fleets.plan(found=fleets.store(fence=seen()))
    assert codes(plan(seen(), kept=kept)) == []
    assert codes(plan(None, kept=kept)) == ["plan-stale"]


@pytest.mark.parametrize(
    ("loss", "is_pooled", "is_refused"),
    [("always", False, True), ("at reset", True, True), ("at reset", False, False), (None, True, False)],
)
def test_a_new_login_whose_sessions_would_lose_the_old_role_is_refused(loss, is_pooled, is_refused):
    store = fleets.store()
    if is_pooled:
        store["view"]["pooler"] = {"ports": {}, "idle": [{"user": "orders_2"}]}
    made = plan(seen(trial={"identity": fleets.IDENTITY, "missing": [], "role_loss": loss}), its_store=store)
    assert codes(made) == ["fence-login"] * is_refused
