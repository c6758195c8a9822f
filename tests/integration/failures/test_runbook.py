# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An operator takes the numbered steps of the runbook's first five sections, and no timestamp goes back."""

from __future__ import annotations

import pytest

from histories.controller import simulating
from histories.faults import is_unfinished
from histories.history import Command, Event, History
from histories.kept_screens import EXAMPLE, SCREENS
from histories.known import ABORT, MIGRATE, ONE, RESUME, STRAY, THREE, TWO, killed
from histories.manual import PLAYBOOK, read_section
from histories.reader import Reader
from histories.runbook_reader import RunbookReader
from histories.simulation import Simulation
from histories.world import CASSANDRA, INVALIDATED, POSTGRES, Violation

NO_START = "a-node-does-not-start"
KILLED = "the-run-was-killed"
DEAD = "a-node-is-dead"
CONNECTED = "somebody-else-is-connected"
NO_TIMELOCK = "timelock-is-down"

ON_TIMELOCK, EMBEDDED = "on TimeLock", "embedded"
REHEARSE, STATUS = Command("rehearse.yml"), Command("status.yml")
TIMELOCK_STOPS = Event("destroy_timelock")
"""Its servers keep their data, unless a test takes that away."""


def migrate_while(fault, step, host=None):
    return Command("migrate.yml", (Event(fault, host, step),))


def break_start(*names):
    return [Event("break_start", name) for name in names]


CASES = {
    NO_START: {
        "no node on TimeLock": ([migrate_while("break_new_file", "stop")], ON_TIMELOCK),
        "no node with either file": ([*break_start(ONE, TWO, THREE), MIGRATE], EMBEDDED),
        "no quorum in a rehearsal": ([*break_start(TWO, THREE), REHEARSE], EMBEDDED),
    },
    KILLED: {
        "on another controller": ([killed("migrate.yml", "read_back"), Event("change_operator")], ON_TIMELOCK),
        "a rehearsal at its very beginning": ([killed("rehearse.yml", "prepare", 4)], EMBEDDED),
    },
    DEAD: {
        "cut off, and still running": ([Event("lose_ssh", THREE), MIGRATE], ON_TIMELOCK),
        "at stop": ([migrate_while("die", "stop", THREE)], ON_TIMELOCK),
        "after a failed start": ([*break_start(THREE), MIGRATE, Event("die", THREE), RESUME], ON_TIMELOCK),
    },
    CONNECTED: {"since the bound was read": ([Command("migrate.yml", (STRAY,))], ON_TIMELOCK)},
    NO_TIMELOCK: {
        f"at {step}": ([migrate_while("lose_timelock", step)], ON_TIMELOCK) for step in ("read_back", "restart_first")
    },
}
"""By section: the history that sends an operator there, and where the steps must leave the service."""


@pytest.fixture(scope="module", autouse=True)
def _in_the_simulator():
    with simulating():
        yield


def after(entries, setup=POSTGRES):
    simulation = Simulation(History((), setup=setup))
    simulation.replay(entries)
    assert simulation.history.entries == tuple(entries), "a part of the history was not possible"
    return simulation


def follow(simulation, anchor, **traits):
    """Take the steps under ``anchor``, and return the reader. The world itself checks that timestamps only rise."""
    reader = RunbookReader(simulation, **traits)
    try:
        reader.follow_runbook(anchor)
        simulation.world.pass_time(600)
    except Violation as violation:
        pytest.fail("\n".join([*simulation.story, f"Wrong: {violation}"]))
    return reader


def assert_up(simulation, source):
    world, story = simulation.world, "\n".join(simulation.story)
    assert all(world.serves(host) for host in world.listed if host.is_on), story
    assert (ON_TIMELOCK if world.store == INVALIDATED else EMBEDDED) == source, story
    assert not is_unfinished(world), story


@pytest.mark.parametrize(("anchor", "case"), [(anchor, case) for anchor in CASES for case in CASES[anchor]])
def test_the_steps_bring_the_service_up_and_finish_the_run(anchor, case):
    entries, source = CASES[anchor][case]
    simulation = after(entries)
    follow(simulation, anchor)
    assert_up(simulation, source)


def test_a_host_that_can_be_brought_back_is_neither_powered_off_nor_confirmed():
    entries, source = CASES[DEAD]["at stop"]
    simulation = after(entries)
    reader = follow(simulation, DEAD, can_bring_host_back=True)
    assert_up(simulation, source)
    assert simulation.world.host(THREE).is_on and "timelock_confirmed_down" not in " ".join(reader.typed)


def test_the_steps_do_not_go_on_with_a_service_beside_which_another_client_has_issued_timestamps():
    simulation = after([Event("start_stray"), MIGRATE])
    reader = follow(simulation, CONNECTED)
    assert (reader.sent_to, reader.typed, simulation.world.stray.client) == ("timestamps-went-back", [], None)


def test_the_steps_start_no_timelock_that_has_lost_its_data():
    simulation = after([MIGRATE, TIMELOCK_STOPS, STATUS])
    simulation.world.namespaces.clear()
    reader = follow(simulation, NO_TIMELOCK)
    assert (reader.sent_to, reader.typed, simulation.world.has_timelock) == ("timelock-is-lost", [], False)


def test_an_abort_starts_the_nodes_of_an_active_store_without_timelock():
    simulation = after([killed("migrate.yml", "invalidate")])
    simulation.world.has_timelock = False
    simulation.replay([ABORT])
    assert_up(simulation, EMBEDDED)


@pytest.mark.parametrize("playbook", ["resume.yml", "abort.yml"])
def test_the_nodes_of_an_invalidated_store_stay_down_until_timelock_is_back(playbook):
    simulation = after([killed("migrate.yml", "read_back"), TIMELOCK_STOPS, Command(playbook)])
    assert simulation.screen.cause == "timelock-unreachable"
    assert not any(host.client for host in simulation.world.hosts)


def test_a_host_that_has_missed_the_migration_serves_nothing_at_boot_and_joins_without_an_outage():
    without_it = Command(f"migrate.yml -e timelock_confirmed_down={THREE}")
    simulation = after([Event("die", THREE), without_it, Event("come_back", THREE)], CASSANDRA)
    world = simulation.world
    *others, late = world.hosts
    processes = [host.client for host in others]
    assert late.client and not world.serves(late)

    Reader(simulation).follow_runbook("a-lost-node-comes-back", late)

    assert_up(simulation, ON_TIMELOCK)
    assert all(host.client is process for host, process in zip(others, processes, strict=True))


@pytest.mark.parametrize("anchor", CASES)
def test_the_command_of_a_sections_example_is_the_one_that_its_steps_lead_to(anchor):
    simulation = after(SCREENS[EXAMPLE.search(read_section(anchor))[2]])
    simulation.world.has_met_stray = False  # The example goes on as if the other client had issued nothing.
    reader = follow(simulation, anchor)
    assert all(simulation.world.serves(host) for host in simulation.world.listed if host.is_on)
    typed = [PLAYBOOK + command.replace(".yml", "", 1) for command in reader.typed]
    assert typed == reader.examples
