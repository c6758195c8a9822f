# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A check that has proved nothing is repeated by the run itself, and one that has found a client is not. Simulated."""

from __future__ import annotations

import pytest

from histories.controller import CLOCK, simulating
from histories.history import Command, Event, History
from histories.known import MIGRATE, ONE, RENAME
from histories.simulation import Simulation
from histories.world import CASSANDRA, INVALIDATED, POSTGRES

REVERSE = "reverse.yml"
WATCHED_AGAIN, TAKEN_AGAIN = "The run has watched it again", "The run has taken its steps again"
FAILING_STARTS = (Event("break_new_file", None, "prepare"),)
MIGRATED = {}


@pytest.fixture(scope="module", autouse=True)
def _in_the_simulator():
    with simulating():
        yield


def before(command, setup=POSTGRES):
    simulation = Simulation(History((), setup=setup))
    simulation.begin([] if command == "migrate.yml" else [MIGRATE], MIGRATED)
    return simulation


def after(command, *events, setup=POSTGRES):
    simulation = before(command, setup)
    simulation.replay([Command(command, events)])
    return simulation


def list_calls_in_outage(command, events=(), setup=POSTGRES):
    """Return the step and the number of each call from the last stop of the nodes to their start."""
    simulation, calls = before(command, setup), []

    def note(run, call):
        if run.step == "quiet_stop" and not call:
            calls.clear()
        if not any(host.client for host in simulation.world.hosts):
            calls.append((run.step, call))
        return Command(command, events).get_events_at(run, call)

    simulation.type(command, note)
    return calls


def is_up(simulation):
    return all(map(simulation.world.serves, simulation.world.hosts))


@pytest.mark.parametrize(
    ("command", "events", "setup", "fault", "ending"),
    [
        (REVERSE, (), POSTGRES, "elect", "orders: rolled back"),
        (REVERSE, (), CASSANDRA, "restart_leader", "orders: rolled back"),
        (RENAME, (), POSTGRES, "elect", "orders: renamed"),
        ("migrate.yml", FAILING_STARTS, POSTGRES, "elect", "the run has rolled it back"),
    ],
)
def test_a_leader_that_is_killed_at_any_moment_of_the_watch_costs_only_another(command, events, setup, fault, ending):
    screens = []
    for step, call in list_calls_in_outage(command, events, setup):
        simulation = after(command, *events, Event(fault, None, step, call), setup=setup)
        assert ending in simulation.screen.text and is_up(simulation), (step, call)
        screens.append(simulation.screen.text)
    assert any(WATCHED_AGAIN in screen for screen in screens) and not any(TAKEN_AGAIN in screen for screen in screens)


def test_a_repeated_watch_lasts_as_long_as_the_first():
    def measure(*events):
        simulation = before(REVERSE)
        began = simulation.world.now
        simulation.replay([Command(REVERSE, events)])
        return simulation.world.now - began

    assert measure(Event("elect", None, "reverse_restore")) - measure() == pytest.approx(15, abs=1)


def test_a_leader_that_keeps_changing_ends_the_watches_in_time_and_the_service_comes_back():
    simulation = before(REVERSE)
    world, began = simulation.world, simulation.world.now

    def elect_during_each_watch(run, _call):
        is_due = run.step == "quiet_stop" and run.module == "timelock_info"
        return [Event("elect", None, run.step)] * is_due

    simulation.type(REVERSE, elect_during_each_watch)
    assert "There is no time for another watch" in simulation.screen.text
    assert is_up(simulation) and world.store == INVALIDATED and world.now - began < 330


@pytest.mark.parametrize("is_hidden_by_election", [False, True])
def test_a_client_that_comes_after_the_watch_is_not_retried_away(is_hidden_by_election):
    faults = ["start_stray_in_outage", *["elect"] * is_hidden_by_election]
    simulation = after(REVERSE, *(Event(fault, None, "reverse_configure") for fault in faults))
    assert f"Cause ({'kvs-session-open' if is_hidden_by_election else 'timelock-not-quiet'})" in simulation.screen.text
    assert simulation.world.store == INVALIDATED and TAKEN_AGAIN not in simulation.screen.text


@pytest.mark.parametrize(
    ("command", "events", "step", "ending"),
    [
        ("migrate.yml", (), ("read_back", 3), "orders: migrated"),
        (REVERSE, (), ("reverse_configure", 0), "orders: rolled back"),
        ("migrate.yml", FAILING_STARTS, ("reverse_configure", 0), "the run has rolled it back"),
    ],
)
def test_a_run_whose_proofs_expire_past_the_point_of_no_return_takes_its_steps_again(command, events, step, ending):
    simulation = after(command, *events, Event("wait", None, *step))
    assert ending in simulation.screen.text and TAKEN_AGAIN in simulation.screen.text and is_up(simulation)
    assert not simulation.world.record.holder


def test_a_run_takes_its_steps_twice_at_most():
    simulation = before(REVERSE)
    epoch = simulation.world.record.epoch
    simulation.type(REVERSE, lambda run, _call: [Event("wait", None, run.step)] * (run.step == "reverse_configure"))
    assert simulation.world.record.epoch == epoch + 2 and "timelock_max_proof_age" in simulation.screen.text


def test_a_second_attempt_that_cannot_begin_does_not_say_that_nothing_was_touched():
    simulation = before(REVERSE)
    recovery = []

    def lose_timelock_in_second_attempt(run, call):
        recovery.extend([call] * (run.step == "put_back"))
        fault = "wait" if run.step == "reverse_configure" else "lose_timelock" if recovery else None
        return [Event(fault, None, run.step)] if fault else []

    simulation.type(REVERSE, lose_timelock_in_second_attempt)
    assert simulation.screen.text.startswith("orders is down") and "resume.yml" in simulation.screen.text
    assert "its second could not begin" in CLOCK.run.hostvars[ONE]["timelock_recovery"]["words"]
