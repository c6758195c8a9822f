# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Restored backups and their repairs, in the simulator."""

import itertools
import re

import pytest

from histories.backups import (
    CLOSING,
    NOT_CLOSING,
    RAISE,
    STATUS,
    Backup,
    Restore,
    back_up,
    follow_status,
    restore,
    work_for_a_month,
)
from histories.controller import simulating
from histories.held_files import follow_held_files
from histories.history import Command, Event, History
from histories.known import ONE, RENAME, THREE, killed
from histories.restores import DUMP, FILES, HOSTS, STORE, TABLE, TABLES, TABLES_ALONE, TIMELOCK
from histories.search import replay
from histories.simulation import Simulation
from histories.world import (
    BLIND,
    CASSANDRA,
    CLOSED,
    CONFIG,
    INVALIDATED,
    OPEN,
    OPENS_STORE,
    OWN_MIGRATION,
    POSTGRES,
    WENT_BACK,
    Violation,
)

MIGRATE, REVERSE, REPAIR = "migrate.yml", "reverse.yml", "repair.yml -e timelock_repair_action="
MIGRATED = {}


@pytest.fixture(scope="module", autouse=True)
def _in_the_simulator():
    with simulating():
        yield


def after(*commands, **shape):
    simulation = Simulation(History((), **shape))
    simulation.begin([Command(command) for command in commands], MIGRATED)
    return simulation


def restored(before, later, parts, **shape):
    simulation = after(*before, **shape)
    backup = back_up(simulation.world)
    for command in later:
        simulation.type(command)
    back_up(simulation.world)
    restore(simulation, dict.fromkeys(parts, backup))
    return simulation


RESTORES = {
    "store and files from before the migration": ((), [MIGRATE], [STORE, FILES], "raise", False, CASSANDRA),
    "all three from before the migration": ((), [MIGRATE], [STORE, FILES, TIMELOCK], "raise", True, POSTGRES),
    "the store from before the migration": ((), [MIGRATE], [STORE], "invalidate", False, POSTGRES),
    "the store from before the rollback": ([MIGRATE], [REVERSE], [STORE], "raise", True, POSTGRES),
    "store and files from before the rollback": ([MIGRATE], [REVERSE], [STORE, FILES], "invalidate", True, CASSANDRA),
    "the table of an embedded service": ((), (), [TABLE], "raise", False, POSTGRES),
    "TimeLock": ([MIGRATE], (), [TIMELOCK], "fast-forward", False, CASSANDRA),
}


@pytest.mark.parametrize("name", RESTORES)
def test_the_status_fails_before_any_start_and_prints_a_repair_that_is_needed_once(name):
    *story, action, needs_number, setup = RESTORES[name]
    simulation = restored(*story, setup=setup)
    world, record = simulation.world, simulation.world.record
    simulation.type("repair.yml" if action != "raise" or world.store != INVALIDATED else STATUS)
    assert world.record == record
    simulation.type(STATUS)
    assert simulation.screen.is_alarm
    command = follow_status(simulation)[0]
    assert f"timelock_repair_action={action}" in command and ("highest_issued" in command) == needs_number
    record = world.record
    simulation.type(re.sub(r" -e timelock_confirmed_down=\S+", "", command))
    assert simulation.screen.outcome == "left alone" and world.record == record


@pytest.mark.parametrize(
    ("events", "options"),
    [([Event("lose_ssh", THREE)], ""), ([], " -e timelock_accept_identity=failover")],
    ids=["no SSH", "waiver"],
)
def test_neither_a_lost_host_nor_a_waiver_hides_that_the_store_is_an_older_copy(events, options):
    simulation = restored([MIGRATE], [REVERSE], [STORE, FILES])
    simulation.replay([*events, Command(STATUS + options)])
    assert simulation.screen.is_alarm
    simulation.type("resume.yml" + options)
    assert not any(host.client for host in simulation.world.hosts)


def test_the_status_still_fails_once_somebody_has_started_one_node_on_the_older_copy():
    simulation = restored([MIGRATE], [REVERSE], [STORE, FILES])
    simulation.world.highest = 0
    simulation.replay([Event("start", ONE), Command(STATUS)])
    assert simulation.screen.is_alarm


def test_a_repair_allows_for_all_the_time_since_the_backups_of_store_and_timelock():
    simulation = after()
    embedded = back_up(simulation.world)
    simulation.type(MIGRATE)
    migrated = back_up(simulation.world)
    work_for_a_month(simulation.world)
    restore(simulation, {STORE: embedded, TIMELOCK: migrated})
    assert "highest_issued" not in follow_status(simulation)[0]


@pytest.mark.parametrize("then", ["resume.yml", "abort.yml"])
def test_a_repair_that_dies_after_its_lock_has_not_wiped_out_the_evidence(then):
    simulation = restored([MIGRATE], [REVERSE], [STORE, FILES])
    simulation.replay([killed(f"{REPAIR}invalidate -e timelock_highest_issued=90000000", "repair")])
    simulation.type(then)
    follow_status(simulation)
    assert all(map(simulation.world.serves, simulation.world.hosts))


def test_a_repair_that_needs_a_number_takes_none_that_cannot_be_right():
    simulation = restored([MIGRATE], [RENAME], [STORE, FILES])
    for number in ("", "1", "many", "9" * 19):
        simulation.type(f"{REPAIR}invalidate -e timelock_highest_issued={number}")
        assert simulation.screen.refused and "timelock_highest_issued" in simulation.screen.text, number


@pytest.mark.parametrize("commands", [(), (MIGRATE,)], ids=["embedded", "migrated"])
def test_no_repair_touches_a_sound_service(commands):
    repairs = [REPAIR + action for action in ("invalidate", "raise", "fast-forward", "open", "accept")]
    assert after(*commands, *repairs).counts["acted"] == len(commands)


@pytest.mark.parametrize("setup", [POSTGRES, BLIND])
def test_a_raise_restarts_serving_nodes_but_not_beside_a_job_that_has_taken_a_block(setup):
    command = f"{REPAIR}raise -e timelock_highest_issued=90000000"
    world = after(command, setup=setup).world
    assert all(map(world.serves, world.hosts)) and world.highest > 90000000
    simulation = after(setup=setup)
    simulation.replay([Command(command, (Event("start_stray", None, "raise_bound", 3),))])
    assert not any(host.client for host in simulation.world.hosts)


@pytest.mark.parametrize(("setup", "options"), [(POSTGRES, (OWN_MIGRATION,)), (CASSANDRA, ())])
def test_a_store_is_closed_before_the_night_opened_again_and_migrated(setup, options):
    simulation = after(CLOSING + " -e timelock_rehearse_rolling=true", setup=setup, options=options, waits=True)
    world, early = simulation.world, simulation.world.hosts[-1]
    assert (simulation.screen.refused, world.store) == ((), OPEN)
    for command, state in ((CLOSING, CLOSED), (REPAIR + "open", OPEN), (NOT_CLOSING, OPEN), (CLOSING, CLOSED)):
        simulation.type(command)
        assert world.store == state, simulation.screen.text
    for content, serves in ((world.chart["orders"], False), (early.content, True)):
        world.write(early, CONFIG, content)
        early.client = None
        world.start(early)
        world.pass_time(600)
        assert world.serves(early) == serves and world.serves(world.hosts[0])
    simulation.type("migrate.yml -e timelock_adopt_namespace=true")
    assert world.store == INVALIDATED, simulation.screen.text


def test_the_alarm_at_a_clients_own_migration_ends_with_the_printed_command():
    simulation = after(MIGRATE, REVERSE, nodes=1, options=(OPENS_STORE,))
    world = simulation.world
    world.write(world.hosts[0], CONFIG, world.chart["orders"])
    world.hosts[0].client = None
    world.start(world.hosts[0])
    assert follow_status(simulation) == ["repair.yml --limit orders -e timelock_repair_action=accept"]


EACH_KIND_OF_RUN = {
    "migration": ([], [Command(MIGRATE)]),
    "rehearsal": ([], [Command(NOT_CLOSING)]),
    "rolling rehearsal": ([], [Command("rehearse.yml -e timelock_rehearse_rolling=true")]),
    "closing": ([], [Command(CLOSING)]),
    "opening": ([Command(CLOSING)], [Command(REPAIR + "open")]),
    "raise": ([], [Command(f"{RAISE} -e timelock_highest_issued=NUMBER")]),
    "abort": ([], [killed(MIGRATE, "fast_forward"), Command("abort.yml")]),
    "resume": ([], [killed(MIGRATE, "read_back"), Command("resume.yml")]),
    "rollback": ([Command(MIGRATE)], [Command(REVERSE)]),
    "rename": ([Command(MIGRATE)], [Command(RENAME)]),
    "server list": ([Command(MIGRATE)], [Command("server_list.yml")]),
}
"""What goes before each, and its own commands."""
AS_PEOPLE_RESTORE = [(STORE,), (DUMP,), (TABLES,), (TABLES_ALONE,), (TABLES, TIMELOCK, FILES)]


@pytest.mark.long("draws")
@pytest.mark.parametrize(("run", "setup"), list(zip(EACH_KIND_OF_RUN, itertools.cycle([CASSANDRA, POSTGRES]))))
def test_each_restore_from_before_and_after_each_kind_of_run_ends_well(run, setup):
    earlier, commands = EACH_KIND_OF_RUN[run]
    entries = (*earlier, Backup("before"), *commands, Backup("after", is_busy=True))
    restores = [
        Restore(tuple((part, backup) for part in parts))
        for parts in AS_PEOPLE_RESTORE
        for backup in ("before", "after")
    ]
    findings = [replay(History((*entries, one), setup=setup)) for one in restores]
    assert [finding.story for finding in findings if finding] == []


@pytest.mark.parametrize(
    ("before", "later", "parts", "setup", "is_excused"),
    [
        ([CLOSING], [], [STORE], POSTGRES, True),
        ([CLOSING], [], [TABLES], CASSANDRA, True),
        ([CLOSING], [], [TABLES], POSTGRES, False),
        ([], [NOT_CLOSING], [TABLES], CASSANDRA, False),
        ([], [NOT_CLOSING], [STORE], POSTGRES, False),
        ([], [NOT_CLOSING], [STORE, HOSTS], POSTGRES, True),
        ([MIGRATE], [], [STORE, TIMELOCK], POSTGRES, True),
        ([MIGRATE], [], [TIMELOCK], POSTGRES, False),
        ([MIGRATE], [REVERSE], [TABLES_ALONE, FILES], POSTGRES, False),
        ([MIGRATE], [REVERSE, MIGRATE], [TABLES_ALONE, TIMELOCK], POSTGRES, False),
    ],
)
def test_the_judge_excuses_only_a_restore_that_leaves_no_sign(before, later, parts, setup, is_excused):
    simulation = restored(before, later, parts, setup=setup)
    assert bool(simulation.counts["unseen restores"]) == is_excused


def test_the_judge_compares_the_punches_with_the_nodes_namespace_if_the_record_names_none():
    simulation = after(MIGRATE, RENAME)
    world = simulation.world
    backup = back_up(world)
    restore(simulation, {TABLES_ALONE: backup})
    follow_status(simulation)
    del world.record.document["namespace"]  # As a run of 1.2.0 left it, which went on without a record.

    restore(simulation, {TABLES: backup, TIMELOCK: backup})

    assert simulation.counts["unseen restores"] == 1


def test_a_refused_fast_forward_is_printed_again_in_place_of_a_run_that_would_start_the_nodes():
    simulation = restored([MIGRATE], [], [STORE, TIMELOCK])
    simulation.world.servers = [*simulation.world.servers, "https://127.0.9.4:8421"]
    simulation.type(f"{REPAIR}fast-forward -e timelock_highest_issued=90000000")
    assert "config-other-timelock" in simulation.screen.refused
    assert [offer.command for offer in simulation.screen.offers] == [
        "repair.yml --limit orders -e timelock_repair_action=fast-forward -e timelock_highest_issued=NUMBER"
    ]


def test_the_held_files_of_a_migration_release_the_nodes_unless_the_store_was_restored_since():
    simulation = after()
    simulation.replay([killed(MIGRATE, "fast_forward")])
    follow_held_files(simulation)
    assert all(map(simulation.world.serves, simulation.world.hosts))

    simulation = after()
    backup = back_up(simulation.world)
    simulation.replay([killed(MIGRATE, "fast_forward")])
    restore(simulation, {TABLES: backup})
    follow_held_files(simulation)
    assert not any(host.client for host in simulation.world.hosts)


def test_a_node_with_the_file_from_before_a_rename_is_not_turned_away_but_repeats_timestamps():
    world = after(MIGRATE, RENAME).world
    world.pass_time(600)
    node = world.hosts[0]
    node.client = None
    world.write(node, CONFIG, world.chart["orders"])
    with pytest.raises(Violation) as raised:
        world.start(node)
    assert raised.value.kind == WENT_BACK


def test_a_backup_without_the_record_from_before_a_rollback_gets_a_repair_and_no_start():
    simulation = restored(["migrate.yml"], ["reverse.yml"], [TABLES_ALONE, HOSTS])
    simulation.type("resume.yml")
    assert simulation.screen.refused and not any(host.client for host in simulation.world.hosts)
    simulation.type(STATUS)
    assert simulation.screen.is_alarm and "timelock_repair_action=invalidate" in simulation.screen.text
    follow_status(simulation)
    assert all(map(simulation.world.serves, simulation.world.hosts))
