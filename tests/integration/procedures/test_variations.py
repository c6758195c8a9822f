# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Variations of the procedures that the simulator decides. It judges every timestamp and every last screen."""

from __future__ import annotations

import itertools
import pickle

import pytest

from histories.controller import simulating
from histories.history import Command, Event, History
from histories.known import MIGRATE, RENAME, THREE, TWO, killed
from histories.simulation import VOUCHING, Simulation
from histories.world import CONFIG, INVALIDATED, OPENS_STORE, OWN_MIGRATION

REVERSE = Command("reverse.yml")
WITHOUT_TIMELOCK = "reverse.yml -e timelock_lost=true -e timelock_highest_issued=NUMBER"


@pytest.fixture(scope="module", autouse=True)
def _in_the_simulator():
    with simulating():
        yield


def after(*entries: Command | Event, options: tuple[str, ...] = ()) -> Simulation:
    simulation = Simulation(History((), options=options))
    simulation.replay(entries)
    assert simulation.history.entries == entries, "a part of the history was not possible"
    return simulation


def assert_at_rest_on(simulation: Simulation, namespace: str | None) -> None:
    """Every node serves on that namespace, or with embedded timestamps, and no run is unfinished."""
    world = simulation.world
    sources = [host.client.configuration.namespace for host in world.hosts if world.serves(host)]
    assert sources == [namespace] * 3 and not world.record.document["unfinished"], simulation.story


PROCEDURES = {
    "automated": ((OWN_MIGRATION,), (), "migrate.yml", "orders"),
    "rehearsal": ((), (), "rehearse.yml", None),
    "rolling rehearsal": ((), (), "rehearse.yml -e timelock_rehearse_rolling=true", None),
    "repair": ((OPENS_STORE,), (MIGRATE, REVERSE, Event("invalidate_by_hand")), f"repair.yml{VOUCHING}", "orders"),
    "rename": ((), (MIGRATE,), RENAME, "sales"),
    "server list": ((), (MIGRATE,), "server_list.yml", "orders"),
    "lost TimeLock": ((), (MIGRATE, Event("destroy_timelock")), WITHOUT_TIMELOCK, None),
}
"""For each its options, what comes before it, its command, and the namespace on which it ends."""


@pytest.mark.long("kills")
@pytest.mark.parametrize(("options", "before", "command", "goal"), PROCEDURES.values(), ids=PROCEDURES)
def test_a_run_that_is_killed_before_any_one_of_its_calls_is_finished_by_the_next(options, before, command, goal):
    ready, calls = pickle.dumps(after(*before, options=options)), []
    pickle.loads(ready).type(command, lambda run, call: calls.append(Event("kill", None, run.step, call)) or ())
    assert len(calls) > 10
    for kill in calls:
        simulation = pickle.loads(ready)
        simulation.replay([Command(command, (kill,)), Command(command)])
        assert_at_rest_on(simulation, goal)


@pytest.mark.long("kills")
@pytest.mark.parametrize(("command", "goal"), [("reverse.yml", None), (RENAME, "sales")], ids=["rollback", "rename"])
def test_a_run_that_is_killed_while_it_gives_up_is_finished_by_the_next(command, goal):
    for call in itertools.count():
        events = Event("lose_timelock", None, "quiet_stop"), Event("kill", None, "put_back", call)
        simulation = after(MIGRATE)
        simulation.replay([Command(command, events)])
        if simulation.history.entries[-1].events != events:
            break
        simulation.type(command)
        assert_at_rest_on(simulation, goal)
    assert call > 3


@pytest.mark.parametrize("command", [RENAME, "server_list.yml"], ids=["rename", "server list"])
def test_a_second_run_leaves_the_nodes_and_the_record_alone(command):
    simulation = after(MIGRATE, Command(command))
    world = simulation.world
    before = world.record, [(host.client, dict(host.files)) for host in world.hosts]
    simulation.replay([Command(command), MIGRATE])
    assert not simulation.screen.refused
    assert (world.record, [(host.client, host.files) for host in world.hosts]) == before


def test_a_rollback_whose_nodes_were_long_in_stopping_and_in_starting_proves_again_what_it_needs():
    """As in a large wave, which waits for its slowest."""
    waits = Event("wait", None, "quiet_stop", 3), Event("wait", None, "reverse_start_first", 3)
    assert_at_rest_on(after(MIGRATE, Command("reverse.yml", waits), options=(OPENS_STORE,)), None)


def test_a_node_whose_embedded_file_was_mended_is_started_beside_those_that_serve_on_the_live_bound():
    simulation = after(MIGRATE, killed("reverse.yml", "reverse_report"), Event("crash", THREE))
    *serving, other = simulation.world.hosts
    clients, mended = [host.client for host in serving], other.content + b"# mended by hand\n"
    simulation.world.write(other, CONFIG, mended)
    simulation.replay([REVERSE])
    assert_at_rest_on(simulation, None)
    assert ([host.client for host in serving], other.content) == (clients, mended)


def test_a_rename_that_was_killed_before_it_held_a_node_is_given_up_by_one_that_fails_as_well():
    simulation = after(MIGRATE, killed(RENAME, "prepare", 6))
    assert simulation.world.record.document["unfinished"]
    simulation.replay([Command(RENAME, (Event("lose_timelock", None, "prepare", 4),))])
    assert simulation.screen.outcome == "failed"
    assert_at_rest_on(simulation, "orders")


def test_a_client_may_not_migrate_itself_once_another_node_was_let_up_while_the_proofs_grew_old():
    def let_up(run, _call: int) -> list[Event]:
        if run.step != "fast_forward":
            return []
        other = run.world.host(TWO)
        run.world.write(other, CONFIG, run.world.embedded_file(other) + b"# from configuration management\n")
        return [Event("wait", None, run.step)]

    simulation = after(options=(OWN_MIGRATION,))
    simulation.type("migrate.yml", let_up)
    assert "hold-impossible" in simulation.screen.text and simulation.world.store != INVALIDATED
    assert not any(host.client and host.client.configuration.namespace for host in simulation.world.hosts)
