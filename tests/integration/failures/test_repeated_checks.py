# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A check that has proved nothing is repeated by the run itself, and one that has found a client is not. Simulated."""

from __future__ import annotations

import pytest

from histories.controller import simulating
from histories.history import Command, Event, History
from histories.known import MIGRATE, RENAME
from histories.simulation import Simulation
from histories.wording import sentences
from histories.world import CASSANDRA, INVALIDATED, POSTGRES

REVERSE = "reverse.yml"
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
    """Return the step and the number of each call to TimeLock from the last stop of the nodes to their start."""
    simulation, calls = before(command, setup), []

    def note(run, call):
        if run.step == "quiet_stop" and not call:
            calls.clear()
        if run.module.startswith("timelock") and not any(host.client for host in simulation.world.hosts):
            calls.append((run.step, call))
        return Command(command, events).get_events_at(run, call)

    simulation.type(command, note)
    return calls


def is_up(simulation):
    return all(map(simulation.world.serves, simulation.world.hosts))


def has_ended_as_planned(simulation, events):
    """A migration whose starts fail is to roll back. Any other run is to succeed."""
    return (simulation.screen.has_given_up if events else simulation.screen.is_success) and is_up(simulation)


@pytest.mark.parametrize(
    ("command", "events", "setup", "fault"),
    [
        (RENAME, (), POSTGRES, "elect"),
        ("migrate.yml", FAILING_STARTS, CASSANDRA, "restart_leader"),
    ],
)
def test_a_leader_that_is_killed_at_any_moment_of_the_watch_costs_only_another(command, events, setup, fault):
    warnings = []
    for step, call in list_calls_in_outage(command, events, setup):
        simulation = after(command, *events, Event(fault, None, step, call), setup=setup)
        assert has_ended_as_planned(simulation, events), (step, call)
        assert not simulation.screen.says(sentences.HAS_REPEATED_STEPS)
        warnings.append(len(simulation.screen.end["warnings"]))
    assert max(warnings) > min(warnings), "a run tells of a repeated watch"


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
    assert simulation.screen.cause == "timelock-not-quiet"
    assert is_up(simulation) and world.store == INVALIDATED and world.now - began < 330


@pytest.mark.parametrize("is_hidden_by_election", [False, True])
def test_a_client_that_comes_after_the_watch_is_not_retried_away(is_hidden_by_election):
    faults = ["start_stray_in_outage", *["elect"] * is_hidden_by_election]
    simulation = after(REVERSE, *(Event(fault, None, "reverse_configure") for fault in faults))
    assert simulation.screen.cause == ("kvs-session-open" if is_hidden_by_election else "timelock-not-quiet")
    assert simulation.world.store == INVALIDATED and not simulation.screen.says(sentences.HAS_REPEATED_STEPS)


@pytest.mark.parametrize(
    ("command", "events", "step"),
    [
        ("migrate.yml", (), ("read_back", 3)),
        (REVERSE, (), ("reverse_configure", 0)),
        ("migrate.yml", FAILING_STARTS, ("reverse_configure", 0)),
    ],
)
def test_a_run_whose_proofs_expire_past_the_point_of_no_return_takes_its_steps_again(command, events, step):
    simulation = after(command, *events, Event("wait", None, *step))
    assert has_ended_as_planned(simulation, events) and simulation.screen.says(sentences.HAS_REPEATED_STEPS)
    assert not simulation.world.record.holder


def test_a_run_takes_its_steps_twice_at_most():
    simulation = before(REVERSE)
    epoch = simulation.world.record.epoch
    simulation.type(REVERSE, lambda run, _call: [Event("wait", None, run.step)] * (run.step == "reverse_configure"))
    assert simulation.world.record.epoch == epoch + 2 and "timelock_max_proof_age" in simulation.screen.text


def test_a_second_attempt_that_cannot_begin_does_not_say_that_nothing_was_touched(snapshot):
    simulation = before(REVERSE)
    recovery = []

    def lose_timelock_in_second_attempt(run, call):
        recovery.extend([call] * (run.step == "put_back"))
        fault = "wait" if run.step == "reverse_configure" else "lose_timelock" if recovery else None
        return [Event(fault, None, run.step)] if fault else []

    simulation.type(REVERSE, lose_timelock_in_second_attempt)
    assert simulation.screen.outcome == "failed" and simulation.screen.end["serving"] == []
    assert "resume.yml" in simulation.screen.text
    assert simulation.screen.end["left"] == snapshot
