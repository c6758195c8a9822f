# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""No screen offers a start that the gate would refuse, and a sound store raises no alarm. In the simulator."""

from __future__ import annotations

import copy
import re

import pytest

from histories.backups import CLOSING, NOT_CLOSING, RAISE, STATUS, back_up, follow_status, restore
from histories.controller import Run, simulating
from histories.history import Event, History
from histories.known import ONE, THREE, TWO, Edit, killed
from histories.mutants import edited
from histories.restores import DUMP, TABLE, TABLES, TIMELOCK, restore_part
from histories.simulation import Simulation
from histories.world import CASSANDRA, CLOSED, CONFIG, OPEN, POSTGRES, Violation

OFFERS_START = re.compile(r"On the host of|into service first|Then (re)?start")
IS_OPEN = "the store is open, although the last run left it closed"
MOVED = " -e timelock_accept_identity=moved"
INVALIDATE = "repair.yml --limit orders -e timelock_repair_action=invalidate"
ACCEPT = "repair.yml --limit orders -e timelock_repair_action=accept"
ROLLED_BACK = ("migrate.yml", "reverse.yml")


@pytest.fixture(scope="module", autouse=True)
def _in_the_simulator():
    with simulating():
        yield


def after(*commands: str, **shape) -> Simulation:
    simulation = Simulation(History((), **shape))
    for command in commands:
        simulation.type(command)
    return simulation


def read_status(simulation: Simulation, options: str = "") -> str:
    simulation.type(STATUS + options)
    return simulation.screen.text


def is_alarm(screen: str) -> bool:
    return bool(re.search(r"(?m)^orders +wrong", screen))


def stop(simulation: Simulation, *names: str) -> None:
    for host in simulation.world.hosts:
        if host.name in names or not names:
            host.client = None


def move_database(simulation: Simulation) -> None:
    """Dump and load the database with every commit. Only the identity of its table changes."""
    simulation.world.table_oid += 1
    simulation.world.was_restored = True


@pytest.mark.parametrize("setup", [POSTGRES, CASSANDRA])
@pytest.mark.parametrize("runs", [[CLOSING], [NOT_CLOSING], ROLLED_BACK])
def test_tables_from_before_a_run_get_the_raise_and_no_start_on_any_screen(runs, setup):
    simulation = after(setup=setup)
    backup = copy.deepcopy(simulation.world)
    for command in runs:
        simulation.type(command)
    restore(simulation, {TABLES: backup})
    for command in ("plan.yml", "migrate.yml", "rehearse.yml", "resume.yml", "abort.yml", STATUS + MOVED, STATUS):
        simulation.type(command)
        assert not OFFERS_START.search(simulation.screen.text), command
    assert is_alarm(simulation.screen.text)
    assert "no action is needed" not in simulation.screen.text
    assert (IS_OPEN in simulation.screen.text) == (runs != [NOT_CLOSING])
    assert follow_status(simulation)[0].endswith("timelock_repair_action=raise")


@pytest.mark.parametrize("setup", [POSTGRES, CASSANDRA])
def test_a_run_that_dies_before_it_has_recorded_its_raise_leaves_no_alarm(setup):
    has_died_in_between = False
    for call in range(16):
        simulation = after(setup=setup)
        simulation.replay([killed(CLOSING, "start_as_before", call)])
        world = simulation.world
        has_died_in_between |= world.store == CLOSED and int(world.record.document["seen_bound"]) < world.bound
        assert not is_alarm(read_status(simulation))
        simulation.type("abort.yml")
        assert all(map(world.serves, world.hosts))
    assert has_died_in_between


@pytest.mark.parametrize("runs", [[CLOSING], ROLLED_BACK])
def test_a_store_that_was_opened_by_hand_is_said_to_be_open_and_needs_no_repair(runs):
    simulation = after(*runs)
    assert IS_OPEN not in read_status(simulation)
    stop(simulation)
    simulation.world.store = OPEN
    screen = read_status(simulation)
    assert IS_OPEN in screen
    assert follow_status(simulation) == []


def test_a_store_that_a_repair_has_opened_gets_no_note():
    assert IS_OPEN not in read_status(after(CLOSING, "repair.yml -e timelock_repair_action=open"))


def test_a_database_that_has_moved_whole_raises_an_alarm_only_while_no_node_serves():
    simulation = after("rehearse.yml")
    move_database(simulation)
    stop(simulation, THREE)
    screen = read_status(simulation)
    assert not is_alarm(screen)
    assert f"On the host of {THREE}" in screen

    stop(simulation)
    screen = read_status(simulation)
    assert is_alarm(screen)
    assert not OFFERS_START.search(screen)

    screen = read_status(simulation, MOVED)
    assert not is_alarm(screen)
    assert f"On the host of {ONE}, {TWO}, {THREE}" in screen


@pytest.mark.parametrize("is_rebuilt", [False, True], ids=["the same nodes", "rebuilt nodes"])
@pytest.mark.parametrize("runs", [[CLOSING], ["migrate.yml"], ROLLED_BACK])
def test_the_status_prints_a_repair_that_records_a_move_without_an_outage(runs, is_rebuilt):
    simulation = after(*runs)
    world = simulation.world
    move_database(simulation)
    for name in (ONE, TWO, THREE) if is_rebuilt else ():
        simulation.happen(Event("rebuild", name))
    world.pass_time(120)
    assert ACCEPT in read_status(simulation) and "no action is needed" not in simulation.screen.text
    clients, store = [host.client for host in world.hosts], (world.store, world.bound)

    simulation.type(ACCEPT)
    assert [host.client for host in world.hosts] == clients and (world.store, world.bound) == store
    assert "moved" not in read_status(simulation)
    epoch = world.record.epoch
    simulation.type(ACCEPT)
    assert world.record.epoch == epoch

    stop(simulation)
    assert not is_alarm(read_status(simulation))
    assert follow_status(simulation) == ["resume.yml --limit orders"] * (runs == ["migrate.yml"])


@pytest.mark.parametrize("is_backup_from_before", [True, False])
def test_a_restore_after_a_recorded_move_raises_the_alarm(is_backup_from_before):
    simulation = after(CLOSING)
    before = back_up(simulation.world)
    move_database(simulation)
    simulation.world.pass_time(120)
    simulation.type(ACCEPT)
    assert not simulation.screen.refused
    restore(simulation, {DUMP: before if is_backup_from_before else back_up(simulation.world)})
    assert is_alarm(read_status(simulation)) and ACCEPT not in simulation.screen.text
    simulation.type(ACCEPT)
    assert simulation.screen.refused == ("repair-unsuitable",)


@pytest.mark.parametrize("has_punched_since", [False, True])
def test_a_restore_under_serving_nodes_is_not_recorded_as_a_move(has_punched_since):
    simulation = after(CLOSING)
    world = simulation.world
    backup = back_up(world)
    simulation.happen(Event("use_up_block"))
    world.pass_time(3600)
    restore_part(world, DUMP, backup)
    if has_punched_since:
        world.pass_time(120)
    assert ACCEPT not in read_status(simulation)
    simulation.type(ACCEPT)
    assert simulation.screen.refused == ("repair-unsuitable",)


def test_the_gate_lets_no_repair_record_a_move_once_the_nodes_are_down():
    simulation = after(CLOSING)
    world = simulation.world
    move_database(simulation)
    stop(simulation)
    recorded = world.record
    plan = "planning/procedures/repair.py"
    is_blind = Edit(plan, "why := _explain_why_unsuitable(service)")
    with edited([is_blind, Edit(plan, " or backup.has_move_to_record(service),", " or True,")]):
        run = Run(world, {"timelock_repair_action": "accept"}, lambda _run: None)
        run.play("repair.yml")
    assert [refusal.code for _step, refusal in run.refused_by_gate] == ["bound-below-record"]
    assert world.record is recorded


def test_a_run_beside_serving_nodes_settles_a_move_for_good():
    simulation = after("rehearse.yml")
    move_database(simulation)
    simulation.type("rehearse.yml")
    stop(simulation)
    assert follow_status(simulation) == []


def test_an_abort_with_a_reason_settles_a_move_for_good():
    simulation = after()
    simulation.replay([killed("migrate.yml", "read")])
    move_database(simulation)
    simulation.type("abort.yml")
    assert simulation.screen.refused
    simulation.type("abort.yml" + MOVED)
    assert all(map(simulation.world.serves, simulation.world.hosts))
    stop(simulation)
    assert follow_status(simulation) == []


@pytest.mark.parametrize("setup", [POSTGRES, CASSANDRA])
@pytest.mark.parametrize("later", [["server_list.yml"], ["reverse.yml", "migrate.yml"]])
def test_an_older_store_whose_timelock_was_restored_with_it_gets_the_repair_and_no_other_run(later, setup):
    simulation = after("migrate.yml", setup=setup)
    backup = back_up(simulation.world)
    for command in later:
        simulation.type(command)
    restore(simulation, {DUMP: backup, TIMELOCK: backup})
    assert is_alarm(read_status(simulation))
    assert [offer.command for offer in simulation.screen.offers] == [INVALIDATE]
    for command in ("resume.yml", "reverse.yml", "server_list.yml"):
        simulation.type(command)
        assert "bound-below-record" in simulation.screen.refused, command
    assert follow_status(simulation) == [INVALIDATE, "resume.yml --limit orders"]


def test_an_older_store_raises_no_alarm_while_a_node_serves_on_timelock_and_no_note_calls_its_repair_needless():
    simulation = after("migrate.yml")
    backup = back_up(simulation.world)
    simulation.type("server_list.yml")
    restore_part(simulation.world, DUMP, backup)
    stop(simulation, THREE)
    simulation.world.pass_time(700)
    screen = read_status(simulation)
    assert not is_alarm(screen)
    assert INVALIDATE in screen
    assert "no action is needed" not in screen
    simulation.type("resume.yml")
    assert all(map(simulation.world.serves, simulation.world.hosts))


def test_the_operators_reason_lets_a_run_start_the_nodes_of_an_older_store_on_timelock():
    simulation = after("migrate.yml")
    backup = back_up(simulation.world)
    simulation.type("server_list.yml")
    restore(simulation, {DUMP: backup})
    simulation.type("resume.yml" + MOVED)
    assert all(map(simulation.world.serves, simulation.world.hosts))


def test_nodes_that_serve_from_before_a_restore_get_no_further_node_started():
    simulation = after("rehearse.yml")
    world = simulation.world
    backup = copy.deepcopy(world)
    world.pass_time(3600)
    stop(simulation, THREE)
    restore_part(world, TABLES, backup)
    screen = read_status(simulation)
    assert "No node is seen to have used it since" in screen
    assert not OFFERS_START.search(screen)


def test_advice_to_give_nodes_their_former_file_offers_their_start_only_on_a_sound_store():
    simulation = after(CLOSING)
    world = simulation.world
    stop(simulation)
    world.write(world.host(ONE), CONFIG, world.chart["orders"])
    assert "Then restart each node" in read_status(simulation)
    move_database(simulation)
    assert not OFFERS_START.search(read_status(simulation))


def test_no_start_is_offered_beside_a_lost_node_that_no_run_has_seen_until_it_is_confirmed_down():
    simulation = after()
    simulation.replay([Event("die", THREE), Event("crash", ONE)])
    assert not OFFERS_START.search(read_status(simulation))
    assert OFFERS_START.search(read_status(simulation, f" -e timelock_confirmed_down={THREE}"))


def test_no_start_is_offered_beside_a_job_that_has_taken_a_block():
    simulation = after()
    stop(simulation)
    simulation.happen(Event("start_stray"))
    assert not OFFERS_START.search(read_status(simulation))
    simulation.happen(Event("stop_stray"))
    assert OFFERS_START.search(read_status(simulation))


def test_a_repair_that_takes_over_the_holds_of_a_migration_leaves_no_checklist_in_them():
    simulation = after()
    world = simulation.world
    backup = copy.deepcopy(world)
    simulation.type("rehearse.yml")
    simulation.replay([killed("migrate.yml", "read")])
    assert all(b" mv " in host.content for host in world.hosts)
    restore(simulation, {TABLE: backup})
    simulation.replay([killed(RAISE, "raise_bound")])
    assert all(b"Never release" in host.content and b" mv " not in host.content for host in world.hosts)
    follow_status(simulation)


def test_the_gate_refuses_the_lock_of_a_restored_store_also_if_the_plan_does_not():
    simulation = after()
    simulation.replay([killed("migrate.yml", "read")])
    move_database(simulation)
    epoch = simulation.world.record.epoch
    blind_plan = [
        Edit("planning/checks/record_checks.py", "_check_store_identity(service) or ", ""),
        Edit("planning/service.py", "_once([check_restore_is_settled(service)])", "[]"),
    ]
    with edited(blind_plan), pytest.raises(Violation, match="the gate refuses .*bound-below-record"):
        simulation.type("resume.yml")
    assert simulation.world.record.epoch == epoch
