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
from histories.known import ABORT, MIGRATE, ONE, RENAME, RESUME, STRAY, THREE, TWO, killed
from histories.reader import Reader, read_section
from histories.runbook_reader import PLAYBOOK, RunbookReader
from histories.simulation import Simulation
from histories.world import CASSANDRA, INVALIDATED, POSTGRES, Violation

NO_START = "A node does not start"
KILLED = "The run was killed"
DEAD = "A node is dead"
CONNECTED = "Somebody else is connected"
NO_TIMELOCK = "TimeLock is down"

ON_TIMELOCK, EMBEDDED = "on TimeLock", "embedded"
REHEARSE, REVERSE, STATUS = Command("rehearse.yml"), Command("reverse.yml"), Command("status.yml")
TIMELOCK_STOPS = Event("destroy_timelock")
"""Its servers keep their data, unless a test takes that away."""


def migrate_while(fault, step, host=None):
    return Command("migrate.yml", (Event(fault, host, step),))


def break_start(*names):
    return [Event("break_start", name) for name in names]


_STEPS_OF_A_MIGRATION = ("stop", "read", "fast_forward", "invalidate", "read_back", "restart_first", "restart_others")
CASES = {
    NO_START: {
        "the first node": ([*break_start(ONE), MIGRATE], ON_TIMELOCK),
        "the last node": ([*break_start(THREE), MIGRATE], ON_TIMELOCK),
        "two nodes": ([*break_start(ONE, TWO), MIGRATE], ON_TIMELOCK),
        "no node on TimeLock": ([migrate_while("break_new_file", "stop")], ON_TIMELOCK),
        "no node with either file": ([*break_start(ONE, TWO, THREE), MIGRATE], EMBEDDED),
        "in a rehearsal": ([*break_start(THREE), REHEARSE], EMBEDDED),
        "no quorum in a rehearsal": ([*break_start(TWO, THREE), REHEARSE], EMBEDDED),
        "in a rollback": ([MIGRATE, *break_start(THREE), REVERSE], EMBEDDED),
    },
    KILLED: {
        **{f"at {step}": ([killed("migrate.yml", step)], ON_TIMELOCK) for step in _STEPS_OF_A_MIGRATION},
        "on another controller": ([killed("migrate.yml", "read_back"), Event("change_operator")], ON_TIMELOCK),
        "a rehearsal at its very beginning": ([killed("rehearse.yml", "prepare", 4)], EMBEDDED),
        "a rehearsal": ([killed("rehearse.yml", "read")], EMBEDDED),
        "a rollback": ([MIGRATE, killed("reverse.yml", "reverse_configure")], EMBEDDED),
    },
    DEAD: {
        "before the run": ([Event("die", THREE), MIGRATE], ON_TIMELOCK),
        "cut off, and still running": ([Event("lose_ssh", THREE), MIGRATE], ON_TIMELOCK),
        **{f"at {step}": ([migrate_while("die", step, THREE)], ON_TIMELOCK) for step in _STEPS_OF_A_MIGRATION},
        "after a failed start": ([*break_start(THREE), MIGRATE, Event("die", THREE), RESUME], ON_TIMELOCK),
        "before a rollback": ([MIGRATE, Event("die", THREE), REVERSE], EMBEDDED),
    },
    CONNECTED: {
        "since the stop": ([Command("migrate.yml", (STRAY._replace(step="read"),))], ON_TIMELOCK),
        "since the bound was read": ([Command("migrate.yml", (STRAY,))], ON_TIMELOCK),
    },
    NO_TIMELOCK: {
        **{
            f"at {step}": ([migrate_while("lose_timelock", step)], ON_TIMELOCK)
            for step in ("prepare", "fast_forward", "invalidate", "read_back", "restart_first")
        },
        "for a resume": ([killed("migrate.yml", "read_back"), TIMELOCK_STOPS, RESUME], ON_TIMELOCK),
        "for an abort": ([killed("migrate.yml", "restart_others"), TIMELOCK_STOPS, ABORT], EMBEDDED),
        "after the migration": ([MIGRATE, TIMELOCK_STOPS, STATUS], ON_TIMELOCK),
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


def follow(simulation, heading, **traits):
    """Take the steps under ``heading``, and return the reader. The world itself checks that timestamps only rise."""
    reader = RunbookReader(simulation, **traits)
    try:
        reader.follow_runbook(heading)
        simulation.world.pass_time(600)
    except Violation as violation:
        pytest.fail("\n".join([*simulation.story, f"Wrong: {violation}"]))
    return reader


def assert_up(simulation, source):
    world, story = simulation.world, "\n".join(simulation.story)
    assert all(world.serves(host) for host in world.listed if host.is_on), story
    assert (ON_TIMELOCK if world.store == INVALIDATED else EMBEDDED) == source, story
    assert not is_unfinished(world), story


@pytest.mark.parametrize("setup", [POSTGRES, CASSANDRA])
@pytest.mark.parametrize(("heading", "case"), [(heading, case) for heading in CASES for case in CASES[heading]])
def test_the_steps_bring_the_service_up_and_finish_the_run(heading, case, setup):
    entries, source = CASES[heading][case]
    simulation = after(entries, setup)
    follow(simulation, heading)
    assert_up(simulation, source)


def test_the_steps_finish_a_killed_rename():
    simulation = after([MIGRATE, killed(RENAME, "restart_others")])
    follow(simulation, KILLED)
    assert_up(simulation, ON_TIMELOCK)


@pytest.mark.parametrize("case", [case for case in CASES[DEAD] if case != "after a failed start"])
def test_a_host_that_can_be_brought_back_is_neither_powered_off_nor_confirmed(case):
    entries, source = CASES[DEAD][case]
    simulation = after(entries)
    reader = follow(simulation, DEAD, can_bring_host_back=True)
    assert_up(simulation, source)
    assert simulation.world.host(THREE).is_on and "timelock_confirmed_down" not in " ".join(reader.typed)


def test_the_steps_do_not_go_on_with_a_service_beside_which_another_client_has_issued_timestamps():
    simulation = after([Event("start_stray"), MIGRATE])
    reader = follow(simulation, CONNECTED)
    assert (reader.sent_to, reader.typed, simulation.world.stray.client) == ("Timestamps went back", [], None)


def test_the_steps_start_no_timelock_that_has_lost_its_data():
    simulation = after([MIGRATE, TIMELOCK_STOPS, STATUS])
    simulation.world.namespaces.clear()
    reader = follow(simulation, NO_TIMELOCK)
    assert (reader.sent_to, reader.typed, simulation.world.has_timelock) == ("TimeLock is lost", [], False)


def test_an_abort_starts_the_nodes_of_an_active_store_without_timelock():
    simulation = after([killed("migrate.yml", "invalidate")])
    simulation.world.has_timelock = False
    simulation.replay([ABORT])
    assert_up(simulation, EMBEDDED)


@pytest.mark.parametrize("playbook", ["resume.yml", "abort.yml"])
def test_the_nodes_of_an_invalidated_store_stay_down_until_timelock_is_back(playbook):
    simulation = after([killed("migrate.yml", "read_back"), TIMELOCK_STOPS, Command(playbook)])
    assert "Cause (timelock-unreachable)" in simulation.screen.text
    assert not any(host.client for host in simulation.world.hosts)


@pytest.mark.parametrize("setup", [POSTGRES, CASSANDRA])
def test_a_host_that_has_missed_the_migration_serves_nothing_at_boot_and_joins_without_an_outage(setup):
    without_it = Command(f"migrate.yml -e timelock_confirmed_down={THREE}")
    simulation = after([Event("die", THREE), without_it, Event("come_back", THREE)], setup)
    world = simulation.world
    *others, late = world.hosts
    processes = [host.client for host in others]
    assert late.client and not world.serves(late)

    Reader(simulation).follow_runbook("A lost node comes back", late)

    assert_up(simulation, ON_TIMELOCK)
    assert all(host.client is process for host, process in zip(others, processes, strict=True))


@pytest.mark.parametrize("heading", CASES)
def test_the_command_of_a_sections_example_is_the_one_that_its_steps_lead_to(heading):
    simulation = after(SCREENS[EXAMPLE.search(read_section(heading))[2]])
    simulation.world.has_met_stray = False  # The example goes on as if the other client had issued nothing.
    reader = follow(simulation, heading)
    typed = [PLAYBOOK + command.replace(".yml", "", 1) for command in reader.typed]
    assert typed == reader.examples
