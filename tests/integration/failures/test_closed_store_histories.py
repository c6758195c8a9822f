# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A rehearsal has closed the store, and one node gets its file for TimeLock early. In the simulator."""

import itertools
import re

import pytest

from histories.backups import CLOSING, STATUS
from histories.controller import simulating
from histories.history import Command, Event, History
from histories.known import RENAME, killed
from histories.simulation import Simulation
from histories.wording import find_nodes, sentences
from histories.world import BLOCK, CLOSED, CONFIG, INVALIDATED, SERVICE

OPEN_IT = "repair.yml -e timelock_repair_action=open"
ALARMS = "timestamps-went-back|bound-contradicted|bound-below-record|second-timestamp-service"


@pytest.fixture(scope="module", autouse=True)
def _in_the_simulator():
    with simulating():
        yield


def work(world, minutes):
    """Let the nodes punch at different moments, as real ones do."""
    for _third in range(3 * minutes):
        world.pass_time(21)


def restart_with(world, content):
    host = world.hosts[-1]
    world.write(host, CONFIG, content)
    host.client = None
    world.start(host)


def with_waiting_node(blocks_since_closing=0):
    simulation = Simulation(History((), waits=True))
    simulation.type(CLOSING)
    world = simulation.world
    for _block in range(blocks_since_closing):
        for host in world.hosts:
            host.client = None
        for host in world.hosts:
            world.start(host)
    work(world, 10)
    restart_with(world, world.chart[SERVICE])
    work(world, 10)
    return simulation


def names_waiting_node(simulation):
    return any("_punch" in note and find_nodes(note) == ["orders-3"] for note in simulation.screen.plan["notes"])


COUNTERS = {
    "new": lambda _world: 0,
    "restarted": lambda _world: BLOCK,
    "in an earlier block": lambda world: world.bound - 2 * BLOCK + 500_000,
    "in the present block": lambda world: world.bound - 500_000,
    "above the bound": lambda world: world.bound + 3 * BLOCK,
}


@pytest.mark.parametrize(
    ("counter", "status"), list(zip(COUNTERS, itertools.cycle([STATUS, f"{STATUS} -e timelock_history_hours=2"])))
)
def test_the_status_names_the_waiting_node_and_its_advice_leads_to_a_migration(counter, status):
    simulation = with_waiting_node(blocks_since_closing=3)
    world = simulation.world
    world.namespaces[SERVICE] += COUNTERS[counter](world)
    for minutes in (1, 9):
        work(world, minutes)
        simulation.type(status)
        assert not re.search(ALARMS, simulation.screen.text), simulation.screen.text
        assert names_waiting_node(simulation)
    assert simulation.screen.says(sentences.GIVE_EMBEDDED_FILES)

    early = world.hosts[-1]
    world.write(early, CONFIG, world.embedded_file(early))
    early.client = None
    simulation.type(status)
    assert not (re.search(ALARMS, simulation.screen.text) or simulation.screen.is_alarm), simulation.screen.text
    repairs = [offer.command for offer in simulation.screen.offers if "repair.yml" in offer.command]
    assert bool(repairs) == (counter == "above the bound")
    if repairs:
        simulation.type(repairs[0])
    else:
        assert simulation.screen.says(sentences.BRING_INTO_SERVICE), simulation.screen.text
        world.start(early)
    assert all(map(world.serves, world.hosts))
    simulation.type(status)
    assert not (re.search(ALARMS, simulation.screen.text) or simulation.screen.is_alarm), simulation.screen.text
    simulation.type("migrate.yml -e timelock_adopt_namespace=true")
    assert world.store == INVALIDATED, simulation.screen.text


def wait_after_failed_migration():
    """That migration has put TimeLock above the bound of its day, and so beyond what the rollback had skipped."""
    simulation = Simulation(History((), waits=True))
    simulation.replay([Command("migrate.yml"), Command("reverse.yml"), killed("migrate.yml", "invalidate")])
    simulation.type("abort.yml")
    restart_with(simulation.world, simulation.world.chart[SERVICE])
    return simulation


def wait_with_namespace_from_before_rename():
    simulation = Simulation(History((), waits=True))
    for command in ("migrate.yml", RENAME, "reverse.yml"):
        simulation.type(command)
    restart_with(simulation.world, simulation.world.chart[SERVICE])
    return simulation


@pytest.mark.parametrize("tell", [wait_after_failed_migration, wait_with_namespace_from_before_rename])
def test_a_node_that_waits_outside_the_range_that_a_rollback_has_skipped_raises_no_alarm(tell):
    simulation = tell()
    for _look in range(2):
        simulation.world.pass_time(1200)
        simulation.type(STATUS)
        assert not re.search(ALARMS, simulation.screen.text), simulation.screen.text
        assert names_waiting_node(simulation)


@pytest.mark.parametrize("has_waiting_node", [True, False])
def test_a_bound_that_has_fallen_on_a_closed_store_still_raises_the_alarm(has_waiting_node):
    simulation = with_waiting_node(blocks_since_closing=3)
    world = simulation.world
    world.namespaces[SERVICE] += BLOCK
    work(world, 2)
    if not has_waiting_node:
        restart_with(world, world.embedded_file(world.hosts[-1]))
    embedded = world.hosts[:-1] if has_waiting_node else world.hosts
    for host in embedded:
        host.client = None
    world.bound, world.highest = world.bound - 2 * BLOCK, 0
    for host in embedded:
        world.start(host)
    simulation.type(STATUS)
    assert "bound-contradicted" in simulation.screen.text, simulation.screen.text


def read_row(simulation):
    """Return the service's row of the status, without its numbers."""
    simulation.type("status.yml")
    return re.sub(r"\d+", "N", re.sub(" {2,}", " | ", simulation.screen.text.splitlines()[1]))


def test_a_repair_that_fails_to_open_the_store_is_not_called_a_rehearsal_or_a_rollback(snapshot):
    simulation = with_waiting_node()
    # The node has its embedded file again, and has not been restarted.
    early = simulation.world.hosts[-1]
    simulation.world.write(early, CONFIG, simulation.world.embedded_file(early))
    simulation.type(OPEN_IT)
    assert simulation.world.store == CLOSED and simulation.screen.cause == "kvs-client-waiting"
    assert read_row(simulation) == snapshot(name="row")
    assert [re.sub(r"\d+", "N", note) for note in simulation.screen.plan["notes"]] == snapshot(name="notes")

    # Release 1.1.0 has left such a record.
    del simulation.world.record.document["ending"]
    assert read_row(simulation) == snapshot(name="row of 1.1.0")


def test_the_status_says_how_the_last_run_has_ended_and_not_an_earlier_one(snapshot):
    simulation, rows = Simulation(History(())), []
    raising = "repair.yml -e timelock_repair_action=raise -e timelock_highest_issued=90000000"
    for command in (CLOSING, OPEN_IT, raising, "migrate.yml", "server_list.yml", "resume.yml", "reverse.yml"):
        if command == "resume.yml":
            simulation.happen(Event("crash", "orders-3"))
        simulation.type(command)
        rows.append(f"{command}: {read_row(simulation)}")
    assert rows == snapshot
