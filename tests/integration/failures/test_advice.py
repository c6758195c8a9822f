# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Nodes are added, replaced or lost, and an operator follows the advice until the service is whole."""

from __future__ import annotations

import copy

import pytest

from histories.controller import simulating
from histories.history import Command, Event, History
from histories.known import MIGRATE, ONE, RENAME, THREE, TWO, killed
from histories.reader import Reader
from histories.simulation import Simulation
from histories.wording import find_nodes, sentences
from histories.world import CASSANDRA, CONFIG, FENCE, INVALIDATED, SERVICE, Host, Violation

REVERSE = "reverse.yml"
MIGRATED = {}
"""The first migration of many histories."""

CHANGES = {
    "lost": [Event("die", THREE)],
    "lost and out of the group": [Event("die_and_drop", THREE)],
    "two lost": [Event("die", TWO), Event("die", THREE)],
    "rebuilt": [Event("rebuild", ONE)],
    "replaced under another name": [Event("replace", THREE)],
    "two rebuilt": [Event("rebuild", TWO), Event("rebuild", THREE)],
    "all rebuilt": [Event("rebuild", name) for name in (ONE, TWO, THREE)],
    "rebuilt from the old image": [Event("reimage", THREE)],
    "added": [Event("add")],
    "added as a clone": [Event("add_embedded")],
    "one added and one lost": [Event("add"), Event("die", THREE)],
    "one added and one rebuilt": [Event("add"), Event("rebuild", THREE)],
    "one rebuilt and its clone added": [Event("rebuild", ONE), Event("add_embedded")],
}
"""What can happen to the nodes. The cases below are chosen so that each sentence of advice is followed once."""


@pytest.fixture(scope="module", autouse=True)
def _in_the_simulator():
    with simulating():
        yield


def after(*entries, **shape):
    simulation = Simulation(History((), **shape))
    simulation.begin(entries, MIGRATED)
    assert simulation.history.entries == entries, "a part of the history was not possible"
    return simulation


def follow_to_the_end(simulation, begin, comes_back=True, takes_other_way=False):
    """Let a reader ``begin``, and settle each lost node by the runbook. Require a whole service with nothing to do."""
    reader = Reader(simulation, takes_other_way)
    world = simulation.world
    try:
        begin(reader)
        for host in [host for host in world.hosts if not host.is_on]:
            if comes_back and not reader.has_shut_down(host):
                simulation.happen(Event("come_back", host.name))
                reader.follow_runbook("a-lost-node-comes-back", host)
            elif host.is_listed:
                reader.follow_runbook("remove-a-lost-node", host)
        # Each node must also be able to start by itself, with the file that it was given.
        simulation.replay([Event(step, host.name) for host in world.listed for step in ("crash", "start")])
    except Violation as violation:
        pytest.fail("\n".join([*simulation.story, f"Wrong: {violation}"]))
    simulation.type("status.yml")
    story = "\n".join([*simulation.story, simulation.screen.text])
    status = simulation.screen.status
    # To an embedded service, the status always suggests its migration.
    assert (status["state"], status["do"].split()[0]) in (("migrated", "nothing"), ("embedded", "migrate.yml")), story
    assert (status["up"], status["lock"]) == (f"{len(world.listed)}/{len(world.listed)}", "free"), story
    assert all(map(world.serves, world.listed)), story
    return reader


_GOALS = {
    "migration": ((), "migrate.yml", "migrated", ["lost"]),
    "rehearsal": ((), "rehearse.yml", "rehearsed", ["lost and out of the group", "two lost"]),
    "second migration": ((MIGRATE,), "migrate.yml", "migrated", ["all rebuilt"]),
    "rollback": ((MIGRATE,), REVERSE, "reversed", ["replaced under another name"]),
    "rename": ((MIGRATE,), RENAME, "renamed", ["one added and one lost"]),
    "rollback after a rename": ((MIGRATE, Command(RENAME)), REVERSE, "reversed", ["all rebuilt"]),
}
_BEFORE_A_RUN = [
    pytest.param(earlier, CHANGES[change], command, outcome, id=f"{goal}, {change}")
    for goal, (earlier, command, outcome, changes) in _GOALS.items()
    for change in changes
]


@pytest.mark.parametrize(("earlier", "events", "command", "outcome"), _BEFORE_A_RUN)
def test_the_advice_leads_a_procedure_to_its_end_whatever_has_become_of_the_nodes(earlier, events, command, outcome):
    follow_to_the_end(after(*earlier, *events), lambda reader: reader.reach(command, outcome))


_KILLS = {
    "migration before its stop": ((killed("migrate.yml", "stop"),), ["rebuilt"]),
    "migration with held nodes": ((killed("migrate.yml", "read"),), ["two lost"]),
    "migration with a node on TimeLock": ((killed("migrate.yml", "restart_others"),), ["rebuilt from the old image"]),
    "rollback before its stop": (
        (MIGRATE, killed(REVERSE, "quiet_stop")), ["one rebuilt and its clone added", "two lost"],
    ),
    "rollback with held nodes": ((MIGRATE, killed(REVERSE, "reverse_configure")), ["added as a clone", "two rebuilt"]),
    "rollback with a live bound": ((MIGRATE, killed(REVERSE, "reverse_start_first")), ["two lost"]),
    "rename with held nodes": ((MIGRATE, killed(RENAME, "rename_read")), ["replaced under another name"]),
    "rename with a renamed node": ((MIGRATE, killed(RENAME, "restart_others")), ["one added and one rebuilt"]),
}  # fmt: skip
_DURING_A_RUN = [
    pytest.param((*earlier, *CHANGES[change]), id=f"{moment}, {change}")
    for moment, (earlier, changes) in _KILLS.items()
    for change in changes
]


@pytest.mark.parametrize("entries", _DURING_A_RUN)
def test_the_advice_finishes_a_killed_run_whatever_has_become_of_the_nodes(entries):
    follow_to_the_end(after(*entries), Reader.follow)


def test_the_offer_to_confirm_a_node_leads_out_of_a_rollback_too():
    simulation = after(MIGRATE, killed(REVERSE, "reverse_configure"), *CHANGES["lost"])
    follow_to_the_end(simulation, Reader.follow, takes_other_way=True)


def test_the_runbook_removes_a_node_that_is_gone_for_good():
    earlier, command, outcome, _changes = _GOALS["rename"]
    simulation = after(*earlier, *CHANGES["lost and out of the group"])
    follow_to_the_end(simulation, lambda reader: reader.reach(command, outcome), comes_back=False)
    assert [host.name for host in simulation.world.listed] == [ONE, TWO]


@pytest.mark.parametrize(
    ("shape", "change"),
    [
        ({"options": (FENCE,)}, "two rebuilt"),
        ({"options": (FENCE,)}, "all rebuilt"),
        ({"setup": CASSANDRA, "waits": True}, "added"),
    ],
    ids=str,
)
def test_the_advice_leads_out_of_a_rollback_with_a_fence_and_with_nodes_that_wait(shape, change):
    simulation = after(MIGRATE, *CHANGES[change], **shape)
    follow_to_the_end(simulation, lambda reader: reader.reach(REVERSE, "reversed"))


@pytest.mark.parametrize(("change", "names_itself"), [("added", False), ("added as a clone", True)])
def test_a_second_node_of_a_service_that_ran_alone_is_told_to_leave(change, names_itself):
    simulation = after(MIGRATE, *CHANGES[change], nodes=1, names_itself=names_itself)
    follow_to_the_end(simulation, lambda reader: reader.reach(REVERSE, "reversed"))
    assert [host.name for host in simulation.world.listed] == [ONE]


@pytest.mark.parametrize("change", ["rebuilt", "two rebuilt"])
def test_a_rollback_keeps_the_three_nodes_that_have_a_place_in_the_election(change):
    simulation = after(MIGRATE, *CHANGES[change])
    follow_to_the_end(simulation, lambda reader: reader.reach(REVERSE, "reversed"))
    assert [host.name for host in simulation.world.listed] == [ONE, TWO, THREE]
    assert simulation.world.store != INVALIDATED


def test_the_runbook_keeps_an_added_node_that_the_rollback_has_left_held():
    simulation = after(MIGRATE, Event("add"), Command(REVERSE))
    assert simulation.screen.says(sentences.RETIRE_OR_CHANGE_BLOCKS)
    follow_to_the_end(simulation, lambda reader: reader.follow_runbook("change-the-leader-blocks"))
    assert len(simulation.world.listed) == 4 and simulation.world.store != INVALIDATED


def test_the_advice_leads_out_after_a_deployment_has_overwritten_the_hold_of_a_rebuilt_node():
    simulation = after(MIGRATE, Event("rebuild", THREE), Command(REVERSE), Event("deploy_embedded", THREE))
    simulation.happen(Event("crash", THREE))
    reader = follow_to_the_end(simulation, Reader.follow)
    assert reader.followed[0] == sentences.RESTORE_KEPT_FILE and len(simulation.world.listed) == 3


def test_a_node_that_has_missed_a_change_of_the_leader_blocks_gets_no_place_that_is_gone():
    simulation = after(MIGRATE, Event("die", THREE), Command(f"{REVERSE} -e timelock_confirmed_down={THREE}"))
    Reader(simulation).follow_runbook("change-the-leader-blocks")
    simulation.happen(Event("come_back", THREE))
    lost = simulation.world.host(THREE)
    follow_to_the_end(simulation, lambda reader: reader.follow_runbook("a-lost-node-comes-back", lost))
    assert not lost.is_listed


def test_the_abort_of_a_rollback_asks_nothing_of_an_added_node():
    simulation = after(MIGRATE, Event("add"), killed(REVERSE, "reverse_configure"), options=(FENCE,))
    simulation.replay([killed("abort.yml", "go_back")])
    reader = follow_to_the_end(simulation, Reader.follow)
    assert not reader.followed and len(simulation.world.listed) == 4 and simulation.world.store == INVALIDATED


@pytest.mark.parametrize("new", ["added", "rebuilt"])
def test_the_advice_leads_out_for_a_held_node_whose_models_are_gone(new):
    simulation = after(MIGRATE, *CHANGES[new], killed(REVERSE, "reverse_configure"), *CHANGES["two lost"])
    follow_to_the_end(simulation, Reader.follow)


def _without_three(command):
    return Command(f"{command} -e timelock_confirmed_down={THREE}")


_DIES = Event("die", THREE)
_RENAME_AGAIN = "rename_namespace.yml -e timelock_rename_to=shop"
_ABSENCES = {
    "an abort": [killed("migrate.yml", "read"), _DIES, _without_three("abort.yml")],
    "the end of a rename": [MIGRATE, killed(RENAME, "rename_read"), _DIES, _without_three("resume.yml")],
    "a rename and a rollback": [MIGRATE, _DIES, _without_three(RENAME), _without_three(REVERSE)],
    "a rename and a part of the next": [
        MIGRATE, _DIES, _without_three(RENAME), killed(_without_three(_RENAME_AGAIN).text, "rename_read"),
    ],
    "a rollback and a migration with a fence": [
        MIGRATE, Event("add_fence"), _DIES, _without_three(REVERSE), _without_three("migrate.yml"),
    ],
}  # fmt: skip


@pytest.mark.parametrize("entries", _ABSENCES.values(), ids=_ABSENCES)
def test_a_lost_node_joins_the_others_again_whatever_it_has_missed(entries):
    simulation = after(*entries)
    follow_to_the_end(simulation, lambda _reader: None)
    assert len(simulation.world.listed) == 3


def test_a_lost_node_that_comes_back_while_the_others_are_out_of_reach_joins_them_too():
    simulation = after(*_ABSENCES["an abort"], Event("come_back", THREE), Event("isolate", ONE), Event("isolate", TWO))
    reader = follow_to_the_end(simulation, Reader.follow)
    assert sentences.COPY_FILES_OF_ANY in reader.followed
    assert len(simulation.world.listed) == 3


def test_of_an_embedded_node_and_its_clone_only_the_clone_is_told_to_leave():
    simulation = after()
    clone = _bring_machine(simulation, 0)
    simulation.world.hosts.sort(key=lambda host: host.number)
    simulation.world.write(clone, CONFIG, simulation.world.host(ONE).content)
    clone.is_listed = True
    follow_to_the_end(simulation, Reader.follow)
    assert [host.name for host in simulation.world.listed] == [ONE, TWO, THREE]


def test_of_two_nodes_that_each_run_alone_the_one_that_serves_is_kept():
    simulation = after(nodes=1)
    second = _bring_machine(simulation, 0)
    simulation.world.hosts.reverse()
    simulation.world.write(second, CONFIG, simulation.world.host(ONE).content)
    second.is_listed = True
    follow_to_the_end(simulation, Reader.follow)
    assert [host.name for host in simulation.world.listed] == [ONE]


def _bring_machine(simulation, number):
    """Return a new machine without a configuration, which is in no group yet."""
    host = Host("orders-9", number, is_listed=False)
    simulation.world.write(host, CONFIG, b"")
    simulation.world.hosts.append(host)
    return host


_ADDITIONS = {
    "embedded": ((), "change-the-leader-blocks"),
    "on TimeLock": ((MIGRATE,), "add-a-node-on-timelock"),
    "in a rename before its stop": ((MIGRATE, killed(RENAME, "quiet_stop")), "add-a-node-during-a-rename"),
    "in a rename with a renamed node": ((MIGRATE, killed(RENAME, "restart_others")), "add-a-node-during-a-rename"),
}


@pytest.mark.parametrize(("earlier", "anchor"), _ADDITIONS.values(), ids=_ADDITIONS)
def test_the_runbook_adds_a_node(earlier, anchor):
    simulation = after(*earlier)
    new = _bring_machine(simulation, 4)
    follow_to_the_end(simulation, lambda reader: reader.follow_runbook(anchor, new, [new]))
    assert len(simulation.world.listed) == 4


@pytest.mark.parametrize("earlier", [(), (MIGRATE,)], ids=["embedded", "migrated"])
def test_the_runbook_replaces_a_lost_node(earlier):
    simulation = after(*earlier, Event("die", THREE))
    lost, new = simulation.world.host(THREE), _bring_machine(simulation, 3)
    follow_to_the_end(simulation, lambda reader: reader.follow_runbook("replace-a-lost-node", lost, [new]))
    assert [host.name for host in simulation.world.listed] == [ONE, TWO, new.name]


def test_a_broken_node_is_left_out_of_a_migration_and_joins_once_it_is_repaired():
    simulation = after(Event("break_start", THREE), Event("crash", THREE))
    reader = follow_to_the_end(simulation, lambda reader: reader.reach("migrate.yml", "migrated"))
    assert sentences.REPAIR_AND_MIGRATE in reader.followed


_CONFIRM = f" -e timelock_confirmed_down={THREE}"
_CRASHED = Event("crash", THREE)
_RAISE = "repair.yml -e timelock_repair_action=raise -e timelock_highest_issued=900000000"
_CHECKS = {
    "a migration without a dead host": ((Event("die", THREE),), "migrate.yml" + _CONFIRM, [THREE]),
    "a migration that has nothing to do": ((MIGRATE, _CRASHED), "migrate.yml", [THREE]),
    "a rollback with an added node": ((MIGRATE, Event("add")), REVERSE, ["orders-107"]),
    "a rollback without a quorum": (
        (MIGRATE, Event("destroy", TWO), Event("destroy", THREE)), f"{REVERSE}{_CONFIRM},{TWO}", [ONE],
    ),
    "a new list that starts a node": ((MIGRATE, _CRASHED), "server_list.yml", []),
    "a resume without a held node": ((killed("migrate.yml", "read_back"), Event("die", THREE)), "resume.yml", [THREE]),
    "an abort of a rollback with an added node": (
        (MIGRATE, Event("add"), killed(REVERSE, "reverse_configure")), "abort.yml", [],
    ),
    "an abort with a node that was down": (
        (_CRASHED, killed("migrate.yml" + _CONFIRM, "read")), "abort.yml", [THREE],
    ),
    "a raise with a node that was down": ((_CRASHED,), _RAISE + _CONFIRM, [THREE]),
    "a repair that starts no node": (
        (MIGRATE, Command(REVERSE), _CRASHED), "repair.yml -e timelock_repair_action=open", [THREE],
    ),
}  # fmt: skip


@pytest.mark.parametrize(("earlier", "command", "down"), _CHECKS.values(), ids=_CHECKS)
def test_the_last_line_of_a_check_names_the_nodes_that_the_run_then_leaves_down(earlier, command, down):
    simulation = after(*earlier)
    checked = copy.deepcopy(simulation)
    checked.type(f"{command} --check")
    last_line = checked.screen.text.splitlines()[-1]
    assert not checked.screen.refused and checked.world.last_to_lock == simulation.world.last_to_lock
    assert ([] if last_line.startswith(f"{SERVICE}:") else find_nodes(last_line)) == down
    simulation.type(command)
    assert [host.name for host in simulation.world.listed if not simulation.world.serves(host)] == down
