# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""No screen offers a start that the gate would refuse, and a sound store raises no alarm. In the simulator."""

from __future__ import annotations

import copy

import pytest

from histories.backups import CLOSING, NOT_CLOSING, RAISE, STATUS, back_up, follow_status, restore
from histories.controller import simulating
from histories.held_files import read_release
from histories.history import Command, Event, History
from histories.known import ONE, THREE, TWO, killed
from histories.restores import DUMP, TABLE, TABLES, TIMELOCK, restore_part
from histories.screen import Screen
from histories.simulation import Simulation
from histories.wording import CODES, sentences
from histories.world import CASSANDRA, CLOSED, CONFIG, OPEN, POSTGRES
from support.faults.blind_plan import list_refusals_of_gate

MOVED = " -e timelock_accept_identity=moved"
INVALIDATE = "repair.yml --limit orders -e timelock_repair_action=invalidate"
ACCEPT = "repair.yml --limit orders -e timelock_repair_action=accept"
ROLLED_BACK = ("migrate.yml", "reverse.yml")
MIGRATED = {}


@pytest.fixture(scope="module", autouse=True)
def _in_the_simulator():
    with simulating():
        yield


def after(*commands: str, **shape) -> Simulation:
    simulation = Simulation(History((), **shape))
    simulation.begin([Command(command) for command in commands], MIGRATED)
    return simulation


def read_status(simulation: Simulation, options: str = "") -> Screen:
    simulation.type(STATUS + options)
    return simulation.screen


def list_starts(screen: Screen) -> list[str]:
    return [name for offer in screen.offers for name in offer.starts]


def offers_start(screen: Screen) -> bool:
    return bool(list_starts(screen)) or screen.says(
        sentences.BRING_INTO_SERVICE, CODES["node-unhealthy-before"], sentences.RESTART, sentences.RESTART_IDLE_NODES,
        sentences.START_STOPPED_NODES,
    )  # fmt: skip


def stop(simulation: Simulation, *names: str) -> None:
    for host in simulation.world.hosts:
        if host.name in names or not names:
            host.client = None


def move_database(simulation: Simulation) -> None:
    """Dump and load the database with every commit. Only the identity of its table changes."""
    simulation.world.table_oid += 1
    simulation.world.was_restored = True


@pytest.mark.parametrize(("runs", "setup"), [([NOT_CLOSING], CASSANDRA), (ROLLED_BACK, POSTGRES)])
def test_tables_from_before_a_run_get_the_raise_and_no_start_on_any_screen(runs, setup, snapshot):
    simulation = after(setup=setup)
    backup = copy.deepcopy(simulation.world)
    for command in runs:
        simulation.type(command)
    restore(simulation, {TABLES: backup})
    for command in ("plan.yml", "migrate.yml", "rehearse.yml", "resume.yml", "abort.yml", STATUS + MOVED, STATUS):
        simulation.type(command)
        assert not offers_start(simulation.screen), command
    assert simulation.screen.is_alarm
    assert simulation.screen.plan["notes"] == snapshot
    assert follow_status(simulation)[0].endswith("timelock_repair_action=raise")


@pytest.mark.parametrize("setup", [POSTGRES, CASSANDRA])
def test_a_run_that_dies_before_it_has_recorded_its_raise_leaves_no_alarm(setup):
    def kill_in_between(run, call):
        is_unrecorded = run.world.store == CLOSED and int(run.world.record.document["seen_bound"]) < run.world.bound
        return [Event("kill", None, run.step, call)] if is_unrecorded else []

    simulation = after(setup=setup)
    simulation.type(CLOSING, kill_in_between)
    assert simulation.history.entries[-1].events
    assert not read_status(simulation).is_alarm
    simulation.type("abort.yml")
    assert all(map(simulation.world.serves, simulation.world.hosts))


def test_a_store_that_was_opened_by_hand_is_said_to_be_open_and_needs_no_repair(snapshot):
    simulation = after(*ROLLED_BACK)
    stop(simulation)
    of_closed_store = read_status(simulation).plan["notes"]
    simulation.world.store = OPEN
    assert [note for note in read_status(simulation).plan["notes"] if note not in of_closed_store] == snapshot
    assert follow_status(simulation) == []


def test_a_store_that_a_repair_has_opened_gets_no_note():
    opened = after(CLOSING, "repair.yml -e timelock_repair_action=open")
    assert read_status(opened).plan["notes"] == read_status(after()).plan["notes"]


def test_a_database_that_has_moved_whole_raises_an_alarm_only_while_no_node_serves():
    simulation = after("rehearse.yml")
    move_database(simulation)
    stop(simulation, THREE)
    screen = read_status(simulation)
    assert not screen.is_alarm
    assert list_starts(screen) == [THREE]

    stop(simulation)
    screen = read_status(simulation)
    assert screen.is_alarm
    assert not offers_start(screen)

    screen = read_status(simulation, MOVED)
    assert not screen.is_alarm
    assert list_starts(screen) == [ONE, TWO, THREE]


@pytest.mark.parametrize(("runs", "is_rebuilt"), [(["migrate.yml"], False), (ROLLED_BACK, True)])
def test_the_status_prints_a_repair_that_records_a_move_without_an_outage(runs, is_rebuilt, snapshot):
    simulation = after(*runs)
    world = simulation.world
    move_database(simulation)
    for name in (ONE, TWO, THREE) if is_rebuilt else ():
        simulation.happen(Event("rebuild", name))
    world.pass_time(120)
    assert ACCEPT in read_status(simulation).text
    notes = simulation.screen.plan["notes"]
    assert notes == snapshot
    clients, store = [host.client for host in world.hosts], (world.store, world.bound)

    simulation.type(ACCEPT)
    assert [host.client for host in world.hosts] == clients and (world.store, world.bound) == store
    assert ACCEPT not in read_status(simulation).text and len(simulation.screen.plan["notes"]) < len(notes)
    epoch = world.record.epoch
    simulation.type(ACCEPT)
    assert world.record.epoch == epoch

    stop(simulation)
    assert not read_status(simulation).is_alarm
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
    assert read_status(simulation).is_alarm and ACCEPT not in simulation.screen.text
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
    assert ACCEPT not in read_status(simulation).text
    simulation.type(ACCEPT)
    assert simulation.screen.refused == ("repair-unsuitable",)


def test_no_repair_records_a_move_once_the_nodes_are_down():
    simulation = after(CLOSING)
    move_database(simulation)
    stop(simulation)
    recorded = simulation.world.record
    simulation.type(ACCEPT)
    assert simulation.screen.refused and simulation.world.record is recorded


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


def test_an_older_store_whose_timelock_was_restored_with_it_gets_the_repair_and_no_other_run():
    simulation = after("migrate.yml", setup=CASSANDRA)
    backup = back_up(simulation.world)
    simulation.type("server_list.yml")
    restore(simulation, {DUMP: backup, TIMELOCK: backup})
    assert read_status(simulation).is_alarm
    assert [offer.command for offer in simulation.screen.offers] == [INVALIDATE]
    for command in ("resume.yml", "reverse.yml", "server_list.yml"):
        simulation.type(command)
        assert "bound-below-record" in simulation.screen.refused, command
    assert follow_status(simulation) == [INVALIDATE, "resume.yml --limit orders"]


def test_an_older_store_raises_no_alarm_while_a_node_serves_on_timelock_and_no_note_waives_its_repair(snapshot):
    simulation = after("migrate.yml")
    backup = back_up(simulation.world)
    simulation.type("server_list.yml")
    restore_part(simulation.world, DUMP, backup)
    stop(simulation, THREE)
    simulation.world.pass_time(700)
    screen = read_status(simulation)
    assert not screen.is_alarm
    assert INVALIDATE in screen.text
    assert screen.plan["notes"] == snapshot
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
    assert any("timelock_accept_identity" in advice.do for advice in screen.advice)
    assert not offers_start(screen)


def test_advice_to_give_nodes_their_former_file_offers_their_start_only_on_a_sound_store():
    simulation = after(CLOSING)
    world = simulation.world
    stop(simulation)
    world.write(world.host(ONE), CONFIG, world.chart["orders"])
    assert read_status(simulation).says(sentences.RESTART_IDLE_NODES)
    move_database(simulation)
    assert not offers_start(read_status(simulation))


def test_no_start_is_offered_beside_a_lost_node_that_no_run_has_seen_until_it_is_confirmed_down():
    simulation = after()
    simulation.replay([Event("die", THREE), Event("crash", ONE)])
    assert not offers_start(read_status(simulation))
    assert offers_start(read_status(simulation, f" -e timelock_confirmed_down={THREE}"))


def test_no_start_is_offered_for_a_node_whose_file_names_another_store():
    """The gate sees nothing wrong here: it trusts the plan that every file names the store that was read."""
    simulation = after()
    stop(simulation, TWO)
    assert list_starts(read_status(simulation)) == [TWO]
    node = simulation.world.host(TWO)
    simulation.world.write(node, CONFIG, node.content.replace(b"127.0.8.1", b"127.0.8.2"))
    assert list_starts(read_status(simulation)) == []


def test_no_start_is_offered_beside_a_job_that_has_taken_a_block():
    simulation = after()
    stop(simulation)
    simulation.happen(Event("start_stray"))
    assert not offers_start(read_status(simulation))
    simulation.happen(Event("stop_stray"))
    assert offers_start(read_status(simulation))


def test_a_repair_that_takes_over_the_holds_of_a_migration_leaves_no_checklist_in_them():
    simulation = after()
    world = simulation.world
    backup = copy.deepcopy(world)
    simulation.type("rehearse.yml")
    simulation.replay([killed("migrate.yml", "read")])
    assert all(map(read_release, world.hosts))
    restore(simulation, {TABLE: backup})
    simulation.replay([killed(RAISE, "raise_bound")])
    assert all(host.marker and not read_release(host) for host in world.hosts)
    follow_status(simulation)


def test_the_gate_refuses_the_lock_of_a_restored_store_also_if_the_plan_does_not():
    simulation = after()
    simulation.replay([killed("migrate.yml", "read")])
    move_database(simulation)
    epoch = simulation.world.record.epoch
    codes = list_refusals_of_gate(simulation, "resume.yml", lambda world: world.record.epoch == epoch)
    assert "bound-below-record" in codes
